//! Applications in the state: their index entries and typed reads.

use super::{
    Application, ApplicationAction, ApplicationId, ApplicationList, ApplicationState, HistoryEntry,
};
use crate::mistakes::revision::Standing;
use crate::person::state::history;
use crate::registers::state::parents::{has_parental_access, kept_record};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{CalendarDate, EventSequence, PersonId, PersonVersion, View, ViewFault};

impl Application {
    /// Its entries in its office's lists, the timers and the index of move requests.
    #[must_use]
    pub fn index(&self) -> Vec<(DirectoryKey, DirectoryValue)> {
        let list = match self.state {
            ApplicationState::Received => None,
            ApplicationState::Submitted => Some(ApplicationList::Queue),
            state if state.is_open() => Some(ApplicationList::Waiting),
            _ => Some(ApplicationList::Closed),
        };
        let awaited = self
            .move_number
            .filter(|_| self.state == ApplicationState::Transferred);
        let keys = [
            list.map(|list| {
                DirectoryKey::ListedApplication(list, self.locality(), self.until, self.id)
            }),
            self.timer()
                .map(|(_, day)| DirectoryKey::ApplicationTimer(day, self.id)),
            awaited.map(DirectoryKey::ApplicationOfMove),
        ];
        let entry = |key| (key, DirectoryValue::Applications(vec![self.id]));
        keys.into_iter().flatten().map(entry).collect()
    }

    /// Whether what its approval registered has since been reverted, annulled or voided.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn is_taken_back(&self, view: &dyn View) -> Result<bool, ViewFault> {
        let registers = |entry: &&HistoryEntry| {
            matches!(
                entry.action,
                ApplicationAction::Approve | ApplicationAction::Complete
            )
        };
        let (ApplicationState::Approved, Some(record), Some(step)) = (
            self.state,
            self.result,
            self.history.iter().rfind(registers),
        ) else {
            return Ok(false);
        };
        let versions = history(view, record)?;
        let ends = |made: &PersonVersion, later: &PersonVersion| {
            let lives_again = made.death.is_some() && later.death.is_none() && !later.is_closed();
            later.version > made.version && lives_again
        };
        let mut made = versions
            .iter()
            .filter(|version| version.provenance.time == step.time);
        Ok(versions.first().is_some_and(PersonVersion::is_voided)
            || made.any(|made| {
                Standing::of(made, &versions) == Standing::Reverted
                    || versions.iter().any(|later| ends(made, later))
            }))
    }
}

/// Typed reads of applications. Each fails only if the state cannot be read.
pub trait ApplicationView: View {
    /// The application with a tracking number.
    fn application(&self, id: ApplicationId) -> Result<Option<Application>, ViewFault> {
        Ok(
            match self.directory_value(&DirectoryKey::Application(id))? {
                Some(DirectoryValue::Application(application)) => Some(*application),
                _ => None,
            },
        )
    }

    /// The tracking numbers that a key lists, oldest first.
    fn application_ids(&self, key: &DirectoryKey) -> Result<Vec<ApplicationId>, ViewFault> {
        Ok(match self.directory_value(key)? {
            Some(DirectoryValue::Applications(ids)) => ids,
            _ => Vec::new(),
        })
    }

    /// The applications that a key lists, oldest first.
    fn applications(&self, key: &DirectoryKey) -> Result<Vec<Application>, ViewFault> {
        let missing = || ViewFault::Unreadable("a listed application is missing".into());
        let ids = self.application_ids(key)?.into_iter();
        ids.map(|id| self.application(id)?.ok_or_else(missing))
            .collect()
    }

    /// A person's latest applications, including those of merged records.
    fn filed_by(&self, person: &PersonVersion) -> Result<Vec<Application>, ViewFault> {
        let mut all = Vec::new();
        for record in person.all_records() {
            all.extend(self.applications(&DirectoryKey::FiledBy(record))?);
        }
        Ok(all)
    }

    /// The application that an `ApplicationChanged` event is about, and its shown state then.
    fn application_event(
        &self,
        sequence: EventSequence,
    ) -> Result<Option<(ApplicationId, ApplicationState)>, ViewFault> {
        Ok(
            match self.directory_value(&DirectoryKey::ApplicationEvent(sequence))? {
                Some(DirectoryValue::ApplicationEvent(id, state)) => Some((id, state)),
                _ => None,
            },
        )
    }
}

impl<V: View + ?Sized> ApplicationView for V {}

/// Whether a record is the citizen's own, or that of a minor for whom the citizen acts.
///
/// # Errors
/// The state cannot be read.
pub fn speaks_for(
    view: &dyn View,
    citizen: &PersonVersion,
    record: PersonId,
    day: CalendarDate,
) -> Result<bool, ViewFault> {
    if citizen.all_records().any(|own| own == record) {
        return Ok(true);
    }
    kept_record(view, record)?.map_or(Ok(false), |child| {
        has_parental_access(view, citizen, &child, day)
    })
}
