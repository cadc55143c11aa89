//! Online applications, their steps and their stored values.

use banyan_domain::applications::{
    Agreement, Application, ApplicationAction as Action, ApplicationCommand, ApplicationId,
    ApplicationState, Approval, Figures, Filing, HistoryEntry, Month, NewbornHousehold, Party,
    PartyRole, Portal, Procedure,
};
use banyan_domain::registers::attachments::{Hour, ScanFile, ScanFormat, Upload};
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::{Command, CommandName, EventSequence, Locality, PersonId, VersionNumber};
use proptest::collection::vec;
use proptest::option::of;
use proptest::prelude::*;
use proptest::sample::select;

use super::{code, date, of_the_counter, pin, place, residence, text, time};

fn id() -> BoxedStrategy<ApplicationId> {
    any::<[u8; 10]>()
        .prop_map(ApplicationId::from_bytes)
        .boxed()
}

fn person() -> BoxedStrategy<PersonId> {
    (1_u64..).prop_map(PersonId).boxed()
}

/// A command that citizens can apply for.
pub(crate) fn applied() -> BoxedStrategy<Command> {
    of_the_counter()
        .prop_filter("a command with a procedure", |it| {
            Procedure::of(it).is_some()
        })
        .boxed()
}

fn household() -> BoxedStrategy<NewbornHousehold> {
    (pin(), residence::to_head())
        .prop_map(|(with, to_head)| NewbornHousehold { with, to_head })
        .boxed()
}

fn filing() -> BoxedStrategy<Filing> {
    (select(Procedure::ALL), applied(), of(household()), place())
        .prop_map(|(procedure, command, household, place)| Filing {
            procedure,
            command,
            household,
            place,
        })
        .boxed()
}

fn portal() -> BoxedStrategy<Portal> {
    (code(), code())
        .prop_map(|(organisation, purpose)| Portal {
            organisation,
            purpose,
        })
        .boxed()
}

fn scans() -> BoxedStrategy<Vec<Upload>> {
    let upload = (any::<u32>(), person(), 1_u32..).prop_map(|(hour, person, version)| {
        let file = ScanFile::of(ScanFormat::Pdf, &version.to_be_bytes());
        Upload::new(Hour(hour), (person, VersionNumber(version)), file, &[])
    });
    vec(upload, 0..3).boxed()
}

pub(super) fn step() -> BoxedStrategy<Command> {
    let action = prop_oneof![Just(Action::File), select(Action::ALL)];
    (
        id(),
        action,
        pin(),
        of(portal()),
        filing(),
        text(),
        scans(),
        1_u32..,
        any::<u32>(),
    )
        .prop_map(
            |(id, action, citizen, portal, filing, note, mut scans, version, party)| {
                scans.retain(|_| matches!(action, Action::File | Action::Supply));
                Command::Application(Box::new(ApplicationCommand {
                    id,
                    action,
                    citizen: (action.name() != CommandName::DecideApplication).then_some(citizen),
                    portal,
                    filing: (action == Action::File).then_some(filing),
                    note: Some(note),
                    scans,
                    expected_version: VersionNumber(version),
                    party,
                }))
            },
        )
        .boxed()
}

pub(crate) fn approval() -> BoxedStrategy<Approval> {
    (id(), 1_u32.., of(household()))
        .prop_map(|(id, version, household)| Approval {
            id,
            expected_version: VersionNumber(version),
            household,
        })
        .boxed()
}

fn application() -> BoxedStrategy<Application> {
    let party = (
        select(PartyRole::ALL),
        pin(),
        of(person()),
        select(Agreement::ALL),
    )
        .prop_map(|(role, pin, person, agreement)| Party {
            role,
            pin,
            person,
            agreement,
        });
    let entry = (
        select(Action::ALL),
        time(),
        of(code()),
        of(text()),
        of(0..3_u32),
    )
        .prop_map(|(action, time, by, note, party)| HistoryEntry {
            action,
            time,
            by,
            note,
            party,
        });
    let filed = (id(), person(), of(portal()), filing(), scans());
    let state = (
        select(ApplicationState::ALL),
        date(),
        date(),
        of(person()),
        of(1_u32..),
    );
    (filed, state, vec(party, 0..3), vec(entry, 1..4))
        .prop_map(|(filed, state, parties, history)| {
            let (id, applicant, portal, filing, scans) = filed;
            let (state, since, until, result, move_number) = state;
            Application {
                id,
                applicant,
                portal,
                filing,
                state,
                since,
                until,
                parties,
                scans,
                history,
                result,
                move_number,
                entered_guests: Vec::from_iter(move_number),
            }
        })
        .boxed()
}

/// An application with its index entries, and one value of each other kind.
pub(crate) fn stored() -> BoxedStrategy<Vec<(DirectoryKey, DirectoryValue)>> {
    (application(), vec(id(), 0..4), any::<[u64; 7]>())
        .prop_map(|(application, ids, counts)| {
            let [
                filed,
                decided,
                refused,
                late,
                working_days,
                registered,
                registered_online,
            ] = counts;
            let figures = Figures {
                filed,
                decided,
                refused,
                late,
                working_days,
                registered,
                registered_online,
            };
            let (id, applicant) = (application.id, application.applicant);
            let (month, procedure) = (Month::of(application.since), application.filing.procedure);
            let mut entries = application.index();
            entries.extend([
                (
                    DirectoryKey::FiledBy(applicant),
                    DirectoryValue::Applications(ids.clone()),
                ),
                (
                    DirectoryKey::AskedOf(applicant),
                    DirectoryValue::Applications(ids),
                ),
                (
                    DirectoryKey::Declined(applicant, applicant),
                    DirectoryValue::Number(late),
                ),
                (
                    DirectoryKey::ApplicationEvent(EventSequence(filed)),
                    DirectoryValue::ApplicationEvent(id, application.state),
                ),
                (
                    DirectoryKey::ApplicationFigures(month, Locality::default(), procedure),
                    DirectoryValue::Figures(Box::new(figures)),
                ),
                (
                    DirectoryKey::Application(id),
                    DirectoryValue::Application(Box::new(application)),
                ),
            ]);
            entries
        })
        .boxed()
}
