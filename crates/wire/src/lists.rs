//! Rows of a list and the registry's verdicts on them, between the wire and the domain.

use std::collections::BTreeSet;

use banyan_domain::person::{RIVALS_MAX, RowClass, RowDoubt, RowKey, RowTerms, RowVerdict};
use banyan_domain::values::{Fault, FaultReason};
use banyan_domain::{BirthDate, Office, PersonField, Text, Timestamp, VersionNumber};

use crate::errors::Code;
use crate::gather::Gather;
use crate::person::{person_data_to_wire, read_person_data};
use crate::v1::{self, Cause, command::Kind};

/// The row that a command is, if it is one.
#[must_use]
pub fn row_of(command: &v1::Command) -> Option<&v1::ListRow> {
    match &command.kind {
        Some(Kind::RegisterPerson(form)) => form.row.as_deref(),
        _ => None,
    }
}

/// The household on a row that may register its person.
#[must_use]
pub fn household_of_row(command: &v1::Command) -> Option<&v1::Household> {
    match &command.kind {
        Some(Kind::RegisterPerson(form)) if form.row.iter().any(|it| !it.update) => {
            form.data.as_ref()?.household.as_ref()
        }
        _ => None,
    }
}

/// Reads names of fields, in their order and without repeats.
pub(crate) fn read_fields(gather: &mut Gather, path: &str, names: &[String]) -> Vec<PersonField> {
    let fields: Result<BTreeSet<_>, FaultReason> =
        names.iter().map(|it| PersonField::parse(it)).collect();
    Vec::from_iter(gather.value(path, fields).unwrap_or_default())
}

/// The names by which the protocol knows these fields.
#[must_use]
pub fn field_names(fields: &[PersonField]) -> Vec<String> {
    fields.iter().map(|it| it.info().name.to_owned()).collect()
}

/// Reads what is known of a row.
///
/// # Errors
/// Every fault, each with its path.
pub fn terms_from_wire(row: &v1::ListRow) -> Result<RowTerms, Vec<Fault>> {
    let mut gather = Gather::default();
    let assumed = read_fields(&mut gather, "row.assumed", &row.assumed);
    let assumed_units = read_fields(&mut gather, "row.assumed_units", &row.assumed_units);
    let assumed_streets = read_fields(&mut gather, "row.assumed_streets", &row.assumed_streets);
    let inferred = read_fields(&mut gather, "row.inferred", &row.inferred);
    let born = row.head_birth_date.and_then(|it| {
        let born = BirthDate::from_parts(it.year, it.month, it.day);
        gather.value("row.head_birth_date", born)
    });
    let repeats = gather.maybe_code("row.repeats", row.repeats, RowKey::from_code);
    let update = row
        .update
        .then(|| gather.value("row.reason", Text::new(&row.reason)));
    let office = gather.optional("row.office", &row.office, Office::new);
    let list_number = gather.optional("row.list_number", &row.list_number, Text::new);
    let rival = |it: &v1::RivalRow| {
        let born = it.birth_date?;
        let born = BirthDate::from_parts(born.year, born.month, born.day).ok()?;
        Some((crate::person::read_name(it.name.as_ref()?).ok()?, born))
    };
    let rivals = row.rivals.iter().take(RIVALS_MAX).filter_map(rival);
    gather.finish(Some(RowTerms {
        is_numbered_by_position: row.numbered_by_position,
        exported_version: (row.exported_version > 0).then_some(VersionNumber(row.exported_version)),
        exported_time: (row.exported_time_ms > 0).then_some(Timestamp(row.exported_time_ms)),
        is_head_inferred: row.head_inferred,
        assumed,
        assumed_units,
        assumed_streets,
        inferred,
        is_exported: row.exported,
        head_birth_date: born,
        repeats,
        rivals: rivals.collect(),
        is_distinct: row.distinct,
        update: update.flatten(),
        office,
        list_number,
    }))
}

/// The report on a row, without its change.
#[must_use]
pub fn report_to_wire(verdict: &RowVerdict) -> v1::RowReport {
    let class = match verdict.class {
        RowClass::New(..) => v1::RowClass::New,
        RowClass::Same => v1::RowClass::Same,
        RowClass::Changed(_) => v1::RowClass::Changed,
        RowClass::Stale => v1::RowClass::Stale,
        RowClass::Ambiguous(..) => v1::RowClass::Ambiguous,
    };
    v1::RowReport {
        class: class.into(),
        person_id: verdict.record.as_ref().map_or(0, |it| it.person.get()),
        outdated: verdict.outdated.iter().map(|it| (*it).to_owned()).collect(),
        replaced: verdict.replaced.iter().map(|it| (*it).to_owned()).collect(),
        confirmed: verdict
            .confirmed
            .iter()
            .map(|it| (*it).to_owned())
            .collect(),
        queried: matches!(verdict.class, RowClass::Ambiguous(RowDoubt::Namesake, _)),
        ..Default::default()
    }
}

/// The code under which a registration with this key is refused, and the key's field.
const fn of_key(key: RowKey) -> (Code, &'static str) {
    match key {
        RowKey::Pin => (Code::PinAlreadyRegistered, "pin"),
        RowKey::Cmnd => (Code::CmndAlreadyRegistered, "data.cmnd"),
        RowKey::FormNumber => (Code::FormAlreadyRegistered, "document.number"),
        RowKey::Content => (Code::RowNeedsDecision, ""),
    }
}

fn rejected((code, field): (Code, &str), cause: Cause, message: String) -> v1::Rejected {
    let fault = v1::FieldFault {
        field: field.to_owned(),
        message: message.clone(),
        cause: Some(cause.clone()),
    };
    v1::Rejected {
        code: code.label().to_owned(),
        name: code.name().to_owned(),
        message,
        faults: vec![fault],
        causes: vec![cause],
    }
}

/// Refuses a row that an officer must decide on.
#[must_use]
pub fn doubt_to_wire(doubt: RowDoubt, key: RowKey, field: Option<&str>) -> v1::Rejected {
    let about = field.map_or(of_key(key), |it| (Code::RowNeedsDecision, it));
    rejected(about, Cause::of("row", &doubt), doubt.to_string())
}

/// Refuses to import a row that would change a record.
#[must_use]
pub fn change_refused(verdict: &RowVerdict) -> v1::Rejected {
    let fields = verdict.changed.join(", ");
    let message =
        format!("is of a registered person, but differs in {fields}: enter that with --update");
    let cause = Cause {
        arguments: verdict.changed.iter().map(|it| (*it).to_owned()).collect(),
        ..Cause::new("row.changed", &[])
    };
    rejected(of_key(verdict.key), cause, message)
}

/// Refuses to update from a row of somebody who has no record.
#[must_use]
pub fn update_refused() -> v1::Rejected {
    let message = "is not registered: import the row without --update";
    let cause = Cause::new("row.unknown", &[]);
    rejected((Code::PersonNotFound, "pin"), cause, message.to_owned())
}

/// Refuses a row that the centre has declined with the same values.
#[must_use]
pub fn referral_declined() -> v1::Rejected {
    let message = "was declined by the centre: read why with `banyan import --referrals`, and \
                   correct the row";
    let cause = Cause::new("row.declined", &[]);
    rejected((Code::RowNeedsDecision, ""), cause, message.to_owned())
}

/// Refuses a row of an update because of another row of its household.
#[must_use]
pub fn household_refused() -> v1::Rejected {
    let message = "is not entered, because another row of the same household is refused";
    let cause = Cause::new("row.household", &[]);
    rejected((Code::RowNeedsDecision, ""), cause, message.to_owned())
}

/// A row's record as it was, with only the values that the row adds, and with those that it
/// replaces too. `None` if the row changes nothing.
#[must_use]
pub fn stages_of(report: &v1::RowReport) -> Option<[v1::PersonVersion; 3]> {
    let change = report.change.as_ref()?;
    let (before, after) = (change.before.clone()?, change.after.clone()?);
    let read = |it: &v1::PersonVersion| read_person_data(it.data.as_ref()?).ok();
    // A later release may have values that this one cannot read.
    let Some((old, mut data)) = read(&before).zip(read(&after)) else {
        return Some([before.clone(), before, after]);
    };
    for field in report.replaced.iter().flat_map(|it| PersonField::parse(it)) {
        data.copy_field(field, &old);
    }
    let added = v1::PersonVersion {
        data: Some(person_data_to_wire(&data)),
        ..after.clone()
    };
    Some([before, added, after])
}
