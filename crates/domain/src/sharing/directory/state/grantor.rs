//! The grantor of an entry: the officer who last granted or widened a purpose through it.

use crate::sharing::directory::{Details, EntryVersion, Officer};
use crate::{Principal, Role};

impl EntryVersion {
    /// Returns the grantor of this version, which replaces `before`.
    pub(crate) fn next_grantor(&self, before: Option<&Self>) -> Option<Principal> {
        match self.entry.officer() {
            Some(it) if it.role != Role::Agency => None,
            _ if self.widens(before) => Some(self.provenance.actor.principal.clone()),
            _ => before?.grantor.clone(),
        }
    }

    pub(super) fn widens(&self, before: Option<&Self>) -> bool {
        let is_agency = |it: &Officer| it.role == Role::Agency;
        match (before, &self.entry.details) {
            (None, _) => true,
            (Some(before), details) => {
                let is_wider = match (details, &before.entry.details) {
                    (Details::Officer(it), Details::Officer(old)) => {
                        !is_agency(old) || it.organisation != old.organisation
                    }
                    (Details::Organisation(it), Details::Organisation(old)) => {
                        !it.purposes.is_subset(&old.purposes)
                    }
                    (Details::Purpose(it), Details::Purpose(old)) => {
                        !it.beyond(old).is_empty()
                            || self.terms.narrowed(&before.terms) != self.terms
                    }
                    _ => true,
                };
                is_wider || before.entry.suspended && !self.entry.suspended
            }
        }
    }

    /// Whether this version changes nothing, and neither proposes nor discards a change.
    pub(crate) fn repeats(&self, before: &Self) -> bool {
        (&before.entry, &before.terms) == (&self.entry, &self.terms)
            && before.pending.is_none()
            && self.pending.is_none()
    }
}
