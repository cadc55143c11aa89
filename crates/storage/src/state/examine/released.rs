//! The released form of an examination, whose list of invariants cannot grow.

use std::path::Path;

use banyan_domain::{PersonId, ViewFault};

use super::Invariant;
use crate::state::records::Records;
use crate::state::view::StateView;

/// How far an examination has come, and what it has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IntegrityReport {
    /// Persons, test persons included.
    pub persons: u64,
    /// Their versions.
    pub versions: u64,
    /// The first [`BREACHES_TOLD_MAX`](crate::BREACHES_TOLD_MAX) breaches.
    pub breaches: Vec<Violation>,
    /// All of them.
    pub breaches_total: u64,
    /// So many persons were looked at by an earlier examination of the same state, which was interrupted.
    pub seen_before: u64,
    /// Everything was looked at.
    pub finished: bool,
}

/// A promise that is not kept.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Violation {
    /// Which.
    pub promise: Invariant,
    /// Whose record it is about, where it is about one.
    pub person: Option<PersonId>,
    /// What was found; no personal data.
    pub what: String,
}

impl super::IntegrityReport {
    /// Converts the report for callers of the released API.
    #[must_use]
    pub fn released(&self) -> IntegrityReport {
        let breaches = self.breaches.iter().map(|it| Violation {
            promise: it.promise.released(),
            person: it.person,
            what: it.what.clone(),
        });
        IntegrityReport {
            persons: self.persons,
            versions: self.versions,
            breaches: breaches.collect(),
            breaches_total: self.breaches_total,
            seen_before: self.seen_before,
            finished: self.finished,
        }
    }
}

impl<S: Records + Sync> StateView<S> {
    /// Checks the integrity of the whole state, and blocks meanwhile. `goes_on` receives the
    /// progress, and stops the check by returning `false`.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn examine(
        &self,
        threads: usize,
        goes_on: impl FnMut(&IntegrityReport) -> bool,
    ) -> Result<IntegrityReport, ViewFault> {
        self.examine_noting(threads, None, goes_on)
    }

    /// Also saves the progress in the file `notes`, so that an interrupted check of the same state
    /// resumes. The file is removed at the end, and ignored if it cannot be read or written.
    ///
    /// # Errors
    /// As [`examine`](Self::examine).
    pub fn examine_noting(
        &self,
        threads: usize,
        notes: Option<&Path>,
        mut goes_on: impl FnMut(&IntegrityReport) -> bool,
    ) -> Result<IntegrityReport, ViewFault> {
        super::examine(self, threads, notes, |it| goes_on(&it.released())).map(|it| it.released())
    }
}
