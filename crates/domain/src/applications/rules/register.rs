//! The life cycle of a person's applications.

use super::store;
use crate::applications::{
    Agreement, Application, ApplicationAction, ApplicationCommand, ApplicationId, ApplicationList,
    ApplicationState, ApplicationView as _, HistoryEntry, Party,
};
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::engine::state::tables::Tables;
use crate::registers::attachments::AttachmentView as _;
use crate::registers::rules::open_work::WorkEntry;
use crate::registers::rules::{Changed, Effects, Expect, Read, Register, Restriction, by_restore};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{
    CalendarDate, Command, Locality, Mutation, PersonId, PersonVersion, Reason, Timestamp, View,
    VoidRule,
};

const ANY: ApplicationId = ApplicationId::from_bytes([0; 10]);
/// The note that the applicant reads.
const CLOSED_AGAIN: &str = "Hồ sơ được đóng sau khi khôi phục dữ liệu. Hãy nộp lại nếu cần. \
    Closed after the registry was restored. Apply again if needed.";

pub(crate) struct Applications;

impl Register for Applications {
    fn name(&self) -> &'static str {
        "applications"
    }

    /// Voiding makes the pending ones lapse.
    fn void_obstacle(&self, _: &dyn View, _: &PersonVersion) -> Read<Option<VoidRule>> {
        Ok(None)
    }

    fn is_in_use(&self, work: &Work<'_>, person: &PersonVersion) -> Read<bool> {
        let filed = DirectoryKey::FiledBy(person.person);
        Ok(work.has(Feature::Applications) && !work.view.application_ids(&filed)?.is_empty())
    }

    fn used_since(&self, view: &dyn View, kept: &PersonVersion, since: Timestamp) -> Read<bool> {
        let filed = view.applications(&DirectoryKey::FiledBy(kept.person))?;
        Ok(filed.iter().any(|application| application.filed() >= since))
    }

    /// The pending applications of a person who dies, or whose record is voided, lapse.
    fn follow(&self, work: &Work<'_>, changed: &Changed<'_>, effects: &mut Effects) -> Read<()> {
        let has_ended = |person: &PersonVersion| {
            person.is_voided() || person.death.is_some() && !person.is_closed()
        };
        for (_, person) in changed {
            if !work.has(Feature::Applications) || !has_ended(person) {
                continue;
            }
            for before in work.view.filed_by(person)? {
                if before.state.is_pending() && !before.is_report() {
                    let mut after = before.clone();
                    after.enter(work, ApplicationState::Lapsed)?;
                    after.history.push(HistoryEntry {
                        action: ApplicationAction::Lapse,
                        time: work.time,
                        by: None,
                        note: None,
                        party: None,
                    });
                    effects.last.extend(store(Some(&before), after));
                }
            }
        }
        Ok(())
    }

    /// Applications have their own lists, because they belong to an office and not to a home.
    fn open_work(&self, _: &dyn View, _: &PersonVersion) -> Read<Vec<WorkEntry>> {
        Ok(Vec::new())
    }

    fn affected(&self, _: &Mutation) -> Vec<PersonId> {
        Vec::new()
    }

    /// Refuses those that somebody has said no to after the restore point.
    fn carry(
        &self,
        own: &dyn Tables,
        later: &dyn Tables,
        _: Timestamp,
    ) -> Read<Option<Restriction>> {
        let declines = |party: &Party| party.agreement == Agreement::Declined;
        let mut found = Vec::new();
        later.visit_table(&DirectoryKey::Application(ANY), &mut |value| {
            if let DirectoryValue::Application(later) = value
                && let is_closed = matches!(
                    later.state,
                    ApplicationState::Withdrawn | ApplicationState::Refused
                )
                && (is_closed || later.parties.iter().any(declines))
                && let Some(own) = own
                    .application(later.id)?
                    .filter(|own| own.state.is_pending())
            {
                let mut answers = own.parties.iter().zip(&later.parties);
                if is_closed || answers.any(|(then, now)| then.has_agreed() && declines(now)) {
                    found.push(later.id);
                }
            }
            Ok(true)
        })?;
        Ok((!found.is_empty()).then(|| by_restore(|view| refusals(view, found))))
    }

    fn tables(&self) -> Vec<DirectoryKey> {
        let day = CalendarDate::MAX;
        vec![
            DirectoryKey::Application(ANY),
            DirectoryKey::ListedApplication(ApplicationList::Queue, Locality::default(), day, ANY),
            DirectoryKey::ApplicationTimer(day, ANY),
            DirectoryKey::ApplicationOfMove(0),
        ]
    }

    /// Also checks that each has its scans, and that each open one is on its applicant's list.
    fn verify(&self, view: &dyn Tables, expect: &mut Expect<'_>) -> Read<bool> {
        let mut is_whole = true;
        view.visit_table(&DirectoryKey::Application(ANY), &mut |value| {
            let DirectoryValue::Application(application) = value else {
                return Ok(true);
            };
            is_whole &= is_complete(view, &application)?;
            for (key, value) in application.index() {
                expect(key, Some(value))?;
            }
            expect(DirectoryKey::Application(application.id), None)
        })?;
        Ok(is_whole)
    }
}

fn is_complete(view: &dyn Tables, application: &Application) -> Read<bool> {
    for scan in &application.scans {
        if view.attachment(scan.id)?.is_none() {
            return Ok(false);
        }
    }
    let list = DirectoryKey::FiledBy(application.applicant);
    Ok(!application.shown_state().is_open()
        || view.application_ids(&list)?.contains(&application.id))
}

fn refusals(view: &dyn Tables, ids: Vec<ApplicationId>) -> Read<Vec<(String, Command)>> {
    let mut commands = Vec::new();
    for id in ids {
        // An earlier history may have closed it.
        if let Some(pending) = view.application(id)?.filter(|own| own.state.is_pending()) {
            let refusal = ApplicationCommand {
                note: Reason::new(CLOSED_AGAIN).ok(),
                expected_version: pending.version(),
                ..ApplicationCommand::new(id, ApplicationAction::Refuse)
            };
            commands.push((
                format!("application {id}: closed"),
                Command::Application(Box::new(refusal)),
            ));
        }
    }
    Ok(commands)
}
