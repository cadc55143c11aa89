//! One centre officer cannot give a purpose to an account that may be their own.
//!
//! An account reaches a purpose through three entries: its own, its organisation's and the
//! purpose's. Each names its *grantor*, who last widened it. Until a second officer approves an
//! account, it cannot use what its sponsor has granted. An approval does not cover what the
//! former sponsor widens later.

use crate::sharing::directory::{Details, DirectoryView as _, EntryVersion, Officer, Purpose};
use crate::{Principal, Role, VersionNumber, View, ViewFault};

impl EntryVersion {
    /// Returns the grantor of this version, which replaces `before`.
    pub(crate) fn next_grantor(&self, before: Option<&Self>) -> Option<Principal> {
        match self.entry.officer() {
            Some(it) if it.role != Role::Agency => None,
            _ if self.widens(before) => Some(self.provenance.actor.principal.clone()),
            _ => before?.grantor.clone(),
        }
    }

    fn widens(&self, before: Option<&Self>) -> bool {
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
                        it.exceeds(old) || self.terms.narrowed(&before.terms) != self.terms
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

    /// The time of the latest version that passes a test against its predecessor, or of the first.
    fn last_time(
        &self,
        view: &dyn View,
        test: impl Fn(&Self, &Self) -> bool,
    ) -> Result<i64, ViewFault> {
        let mut it = self.clone();
        for number in (1..self.version.get()).rev() {
            match view.entry_at(
                self.entry.kind(),
                &self.entry.id,
                Some(VersionNumber(number)),
            )? {
                Some(before) if !test(&it, &before) => it = before,
                _ => break,
            }
        }
        Ok(it.provenance.time.get())
    }

    /// Whether this account needs approval before it can use a purpose of its organisation.
    pub fn awaits_approval(
        &self,
        view: &dyn View,
        organisation: &Self,
        purpose: &Self,
    ) -> Result<bool, ViewFault> {
        let entries = [self, organisation, purpose];
        if self.sponsor.is_some() {
            return Ok(entries.iter().any(|it| it.grantor == self.sponsor));
        }
        let first = view.entry_at(self.entry.kind(), &self.entry.id, Some(VersionNumber(1)))?;
        let Some(creator) = first.and_then(|it| it.sponsor) else {
            return Ok(false);
        };
        let approved = self.last_time(view, |it, before| {
            let confirms =
                before.pending.is_some() && before.pending.as_ref() == it.entry.officer();
            it.provenance.actor.principal != creator
                && (confirms || it.repeats(before) && !it.entry.suspended)
        })?;
        for entry in entries {
            if entry.grantor.as_ref() == Some(&creator)
                && entry.last_time(view, |it, before| it.widens(Some(before)))? > approved
            {
                return Ok(true);
            }
        }
        Ok(false)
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
