//! Commands about records as such: duplicates, officers, voiding, and persons without one.

use banyan_domain::mistakes::{Amendment, Revision, UpdateMark};
use banyan_domain::registers::attachments::{
    AttachmentCommand, AttachmentStep, Hour, ScanFile, ScanFormat, Upload,
};
use banyan_domain::{
    BirthDate, Command, CountryCode, Duplicate, DuplicateStep, EndNamedMarriage, ImportId,
    LinkEnding, NameForeigner, NameOfficer, PersonField, Principal, RecordUnidentifiedDeath,
    ReformNumber, RelatedPerson, RevertEvent, RevertStep, Sex, VersionNumber, VoidRecord, VoidStep,
    WithdrawReform,
};
use proptest::option::of;
use proptest::prelude::*;
use proptest::sample::select;

use super::{birth_date, date, name, pin, place, text, whose};

pub(super) fn principal() -> impl Strategy<Value = Principal> {
    "[a-z]{1,9}@[a-z]{1,9}".prop_map(|name| Principal::new(&name).unwrap())
}

fn amendment() -> impl Strategy<Value = Amendment> {
    ((1_u32..).prop_map(VersionNumber), of(birth_date()))
        .prop_map(|(event, date)| Amendment { event, date })
}

pub(super) fn revision() -> BoxedStrategy<Revision> {
    let request = (amendment(), (1_u32..).prop_map(VersionNumber));
    let update = (1_u64.., any::<u64>()).prop_map(|(id, sequence)| UpdateMark {
        id: ImportId(id.try_into().unwrap()),
        sequence,
    });
    (
        of(amendment()),
        of(request),
        of(pin()),
        any::<bool>(),
        of(update),
    )
        .prop_map(
            |(amends, request, entered_under, releases_pin, update)| Revision {
                amends,
                request,
                entered_under,
                releases_pin,
                corrects_document: request.map(|(_, version)| version),
                update,
            },
        )
        .boxed()
}

pub(super) fn command() -> BoxedStrategy<Command> {
    prop_oneof![
        (select(RevertStep::ALL), whose(), amendment(), text()).prop_map(
            |(step, whose, amendment, reason)| {
                let mut command = RevertEvent::new(step, whose, amendment.event, reason);
                command.date = amendment.date;
                Command::RevertEvent(Box::new(command))
            }
        ),
        (pin(), pin(), any::<bool>(), text()).prop_map(|(child, parent, barred, reason)| {
            Command::ParentBar(Box::new(banyan_domain::registers::ParentBarCommand {
                child: child.into(),
                parent,
                barred,
                reason,
            }))
        }),
        (1_u32.., text()).prop_map(|(number, reason)| {
            let number = ReformNumber(number);
            Command::WithdrawReform(Box::new(WithdrawReform { number, reason }))
        }),
        (pin(), 1_u32.., of(principal()), text()).prop_map(|(pin, version, principal, reason)| {
            let expected_version = VersionNumber(version);
            Command::NameOfficer(Box::new(NameOfficer {
                pin,
                expected_version,
                principal,
                reason,
            }))
        }),
        (
            select(DuplicateStep::ALL),
            pin(),
            whose(),
            any::<bool>(),
            [1_u32.., 1_u32..],
            text()
        )
            .prop_map(|(step, pin, other, read, versions, reason)| {
                let chosen =
                    |field| Vec::from_iter((read && step == DuplicateStep::Merge).then_some(field));
                let (take, keep) = (chosen(PersonField::Religion), chosen(PersonField::Father));
                let read = read || step == DuplicateStep::Merge;
                Command::Duplicate(Box::new(Duplicate {
                    step,
                    pin,
                    other,
                    expected: read.then_some(versions.map(VersionNumber)),
                    reason,
                    take,
                    keep,
                }))
            }),
        (whose(), any::<[u32; 2]>(), any::<bool>(), text()).prop_map(
            |(whose, [hour, version], withdraws, note)| {
                let event = (banyan_domain::PersonId(1), VersionNumber(version));
                let file = ScanFile::of(ScanFormat::Png, &hour.to_be_bytes());
                let upload = Upload::new(Hour(hour), event, file, &[]);
                let step = match withdraws {
                    true => AttachmentStep::Withdraw(upload.id),
                    false => AttachmentStep::Attach(upload),
                };
                let note = Some(note);
                Command::Attachment(Box::new(AttachmentCommand { whose, step, note }))
            }
        ),
        (select(VoidStep::ALL), whose(), of(1_u64..), text()).prop_map(
            |(step, whose, import, reason)| {
                let import = import.map(|id| ImportId(id.try_into().unwrap()));
                Command::VoidRecord(Box::new(VoidRecord {
                    step,
                    whose,
                    import,
                    reason,
                }))
            }
        ),
        (
            pin(),
            name(),
            of(select(&[Sex::Male, Sex::Female])),
            date(),
            place()
        )
            .prop_map(|(pin, name, parent, date, place)| {
                let nationality = CountryCode::new("KR").ok();
                let foreigner = RelatedPerson {
                    name,
                    pin: None,
                    cmnd: None,
                    nationality,
                };
                Command::NameForeigner(Box::new(NameForeigner {
                    pin,
                    foreigner,
                    parent,
                    date,
                    place,
                }))
            }),
        (
            pin(),
            name(),
            select(&[LinkEnding::Death, LinkEnding::Divorce]),
            date()
        )
            .prop_map(|(pin, spouse, how, date)| {
                Command::EndNamedMarriage(Box::new(EndNamedMarriage {
                    pin,
                    spouse,
                    how,
                    date,
                }))
            }),
        (select(Sex::ALL), birth_date(), place(), text()).prop_map(
            |(sex, date, place, description)| {
                let born = BirthDate::YearOnly(1950);
                Command::RecordUnidentifiedDeath(Box::new(RecordUnidentifiedDeath {
                    sex,
                    born,
                    date,
                    place,
                    description,
                }))
            }
        ),
    ]
    .boxed()
}
