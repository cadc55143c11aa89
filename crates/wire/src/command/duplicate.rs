//! Two records of one person.

use std::collections::BTreeSet;

use banyan_domain::values::reasons;
use banyan_domain::{
    Command, Duplicate, DuplicateStep, PersonField, PersonRef, Pin, Text, VersionNumber,
};

use super::Faults;
use crate::gather::Gather;
use crate::v1::{self, command::Kind};

pub(super) fn read(step: DuplicateStep, two: &v1::Duplicate) -> Result<Command, Faults> {
    read_records(step, two).map(|two| Command::Duplicate(Box::new(two)))
}

pub(super) fn read_choices(merge: &v1::MergeWithChoices) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let records = gather.required("records", merge.records.as_ref(), |two| {
        read_records(DuplicateStep::Merge, two)
    });
    let [take, keep] = [("take", &merge.take), ("keep", &merge.keep)].map(|(list, names)| {
        let fields: Result<BTreeSet<_>, _> =
            names.iter().map(|name| PersonField::parse(name)).collect();
        Vec::from_iter(gather.value(list, fields).unwrap_or_default())
    });
    if take.contains(&PersonField::Cmnd) {
        gather.add("take", reasons::TAKE_CMND);
    }
    if take.iter().any(|field| keep.contains(field)) {
        gather.add("keep", reasons::TAKE_AND_KEEP);
    }
    gather.finish(records.map(|two| Command::Duplicate(Box::new(Duplicate { take, keep, ..two }))))
}

fn read_records(step: DuplicateStep, two: &v1::Duplicate) -> Result<Duplicate, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&two.pin));
    let other = gather.value("other_pin", PersonRef::parse(&two.other_pin));
    let versions = [
        ("expected_version", two.expected_version),
        ("other_version", two.other_version),
    ];
    // Who merges two records has read both; of all else none, or both.
    let told = step == DuplicateStep::Merge || versions.iter().any(|(_, version)| *version > 0);
    for (field, version) in versions {
        if told && version == 0 {
            gather.missing(field);
        }
    }
    let reason = gather.value("reason", Text::new(&two.reason));
    let whole = move || {
        Some(Duplicate {
            step,
            pin: pin?,
            other: other?,
            expected: told.then_some(versions.map(|(_, version)| VersionNumber(version))),
            reason: reason?,
            take: Vec::new(),
            keep: Vec::new(),
        })
    };
    gather.finish(whole())
}

pub(super) fn to_kind(two: &Duplicate) -> Kind {
    let [expected_version, other_version] = two
        .expected
        .map_or([0, 0], |versions| versions.map(VersionNumber::get));
    let message = Box::new(v1::Duplicate {
        pin: two.pin.as_str().to_owned(),
        other_pin: two.other.text(),
        expected_version,
        other_version,
        reason: two.reason.as_str().to_owned(),
    });
    let names =
        |fields: &[PersonField]| fields.iter().map(|it| it.info().name.to_owned()).collect();
    match two.step {
        DuplicateStep::Merge if !two.take.is_empty() || !two.keep.is_empty() => {
            Kind::MergeWithChoices(Box::new(v1::MergeWithChoices {
                records: Some(*message),
                take: names(&two.take),
                keep: names(&two.keep),
            }))
        }
        DuplicateStep::Report => Kind::ReportDuplicate(message),
        DuplicateStep::Merge => Kind::MergeRecords(message),
        DuplicateStep::Dismiss => Kind::DismissDuplicate(message),
        DuplicateStep::Part => Kind::PartRecords(message),
    }
}
