//! One centre officer cannot give a purpose to an account that may be their own.
//!
//! An account reaches a purpose through three entries: its own, its organisation's and the
//! purpose's. Each names its *grantor*, who last widened it. Until a second officer approves an
//! account, it cannot use what its sponsor has granted.

use super::{Details, EntryVersion, Purpose};
use crate::{Principal, Role};

impl EntryVersion {
    /// Returns the grantor of this version, which replaces `before`.
    pub(crate) fn next_grantor(&self, before: Option<&Self>) -> Option<Principal> {
        let is_agency = |it: &super::Officer| it.role == Role::Agency;
        let widens = match (before, &self.entry.details) {
            (_, Details::Officer(it)) if !is_agency(it) => return None,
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
                        it.exceeds(old) || self.terms.narrowed(&before.terms) != self.terms
                    }
                    _ => true,
                };
                is_wider || before.entry.suspended && !self.entry.suspended
            }
        };
        match widens {
            true => Some(self.provenance.actor.principal.clone()),
            false => before?.grantor.clone(),
        }
    }

    /// Whether this account needs approval before it can use a purpose of its organisation.
    #[doc(hidden)]
    #[must_use]
    pub fn awaits_approval(&self, organisation: &Self, purpose: &Self) -> bool {
        let entries = [self, organisation, purpose];
        self.sponsor.is_some() && entries.iter().any(|it| it.grantor == self.sponsor)
    }
}

impl Purpose {
    /// Whether this allows anything that `old` does not.
    fn exceeds(&self, old: &Self) -> bool {
        let has_wider_feed = self.feed.as_ref().is_some_and(|it| {
            old.feed.as_ref().is_none_or(|old| {
                !it.kinds.is_subset(&old.kinds)
                    || old.area.is_some() && it.area != old.area
                    || it.daily_limit > old.daily_limit
            })
        });
        has_wider_feed
            || !self.released.is_subset(&old.released)
            || !self.verified.is_subset(&(&old.released | &old.verified))
            || old.identity_required && !self.identity_required
            || self.daily_limit > old.daily_limit
            || self.miss_limit > old.miss_limit
            || self.disclosure_delay_days > old.disclosure_delay_days
            || self.biometric_verify && !old.biometric_verify
            || self.biometric_identify && !old.biometric_identify
    }
}
