//! One centre officer cannot give a purpose to an account that may be their own.
//!
//! An account reaches a purpose through three entries: its own, its organisation's and the
//! purpose's. A version of these is *covered* unless the account's creator is the grantor of it or
//! of an earlier one, and no second officer has approved the account since. The account may use
//! what the last covered version and every later one allow. So a narrowing applies at once, and
//! undoing it needs approval.
//!
//! An officer who widens an organisation or a purpose has not looked at the account, and so
//! approves nothing. One who moves or resumes the account has, and covers its own entry.

use crate::sharing::directory::{Details, DirectoryView as _, EntryVersion};
use crate::{CalendarDate, Principal, Timestamp, VersionNumber, View, ViewFault};

/// An account whose sign-in one centre officer has created.
#[derive(Debug)]
pub struct TokenAccount {
    /// Its entry.
    pub entry: EntryVersion,
    /// The officer who may hold it.
    pub creator: Principal,
    /// When another officer last approved it.
    approved: Option<Timestamp>,
}

impl TokenAccount {
    /// Returns the account of an officer's entry, if its grants need a second officer.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn of(view: &dyn View, entry: EntryVersion) -> Result<Option<Self>, ViewFault> {
        let (creator, approved) = match &entry.sponsor {
            Some(sponsor) => (sponsor.clone(), None),
            None if entry.entry.subject().is_none() => return Ok(None),
            None => {
                let Some(creator) = entry.earlier(view, 1)?.and_then(|it| it.sponsor) else {
                    return Ok(None);
                };
                let approved = entry.last_approval(view, &creator)?;
                (creator, Some(approved))
            }
        };
        Ok(Some(Self {
            entry,
            creator,
            approved,
        }))
    }

    /// Returns a purpose of the account's organisation as the account may use it, or `None` if all
    /// of it waits for approval.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn usable(
        &self,
        view: &dyn View,
        organisation: &EntryVersion,
        purpose: &EntryVersion,
    ) -> Result<Option<EntryVersion>, ViewFault> {
        let (Some(own), Some(organisations), Some(purposes)) = (
            self.back_to_covered(view, &self.entry)?,
            self.back_to_covered(view, organisation)?,
            self.back_to_covered(view, purpose)?,
        ) else {
            return Ok(None);
        };
        let mut steps = std::iter::once(&self.entry).chain(&own).zip(&own);
        let grants = |it: &EntryVersion| match &it.entry.details {
            Details::Organisation(it) => it.purposes.contains(&purpose.entry.id),
            _ => false,
        };
        let is_active = |it: &EntryVersion| !it.entry.suspended;
        if steps.any(|(newer, older)| newer.widens(Some(older)))
            || self.has_opened(organisation, &organisations, grants)
            || self.has_opened(organisation, &organisations, is_active)
            || self.has_opened(purpose, &purposes, is_active)
        {
            return Ok(None);
        }
        let mut usable = purpose.clone();
        let day = CalendarDate::in_viet_nam(purpose.provenance.time);
        for older in &purposes {
            usable.terms = usable.terms.narrowed(&older.terms);
            if let (Details::Purpose(it), Details::Purpose(old)) =
                (&mut usable.entry.details, &older.entry.details)
            {
                let units = view.units()?.on(day);
                it.restrict(old, |inner, outer| units.is_within(inner, outer));
                it.disclosure_delay_days = it.disclosure_delay_days.min(old.disclosure_delay_days);
            }
        }
        Ok(Some(usable))
    }

    fn is_grantor(&self, version: &EntryVersion) -> bool {
        version.grantor.as_ref() == Some(&self.creator)
    }

    /// Whether `newest` passes a test, and the creator has made an `older` version pass it.
    fn has_opened(
        &self,
        newest: &EntryVersion,
        older: &[EntryVersion],
        is_open: impl Fn(&EntryVersion) -> bool,
    ) -> bool {
        let mut steps = std::iter::once(newest).chain(older).zip(older);
        is_open(newest)
            && steps.any(|(new, old)| self.is_grantor(new) && is_open(new) && !is_open(old))
    }

    /// The versions before `newest`, back to the last covered one. `None` if none is covered.
    fn back_to_covered(
        &self,
        view: &dyn View,
        newest: &EntryVersion,
    ) -> Result<Option<Vec<EntryVersion>>, ViewFault> {
        let (mut versions, mut count) = (Vec::<EntryVersion>::new(), 0);
        loop {
            let oldest = versions.last().unwrap_or(newest);
            let is_own = self.is_grantor(oldest);
            let is_approved = self.approved.is_some_and(|it| oldest.provenance.time <= it);
            if is_approved || !is_own && oldest.entry.officer().is_some() {
                break;
            }
            match oldest.previous(view)? {
                Some(older) => versions.push(older),
                None if is_own => return Ok(None),
                None => break,
            }
            if is_own {
                count = versions.len();
            }
        }
        versions.truncate(count);
        Ok(Some(versions))
    }
}

impl EntryVersion {
    /// Another version of the entry. A dry run's version is not stored, so the one before it is
    /// still the current one.
    fn earlier(&self, view: &dyn View, number: u32) -> Result<Option<Self>, ViewFault> {
        let (kind, id, number) = (self.entry.kind(), &self.entry.id, VersionNumber(number));
        Ok(match view.entry_at(kind, id, Some(number))? {
            None => view.entry(kind, id)?.filter(|it| it.version == number),
            found => found,
        })
    }

    fn previous(&self, view: &dyn View) -> Result<Option<Self>, ViewFault> {
        self.earlier(view, self.version.get().saturating_sub(1))
    }

    /// When an officer other than its creator last approved this account, or else when it was made.
    fn last_approval(&self, view: &dyn View, creator: &Principal) -> Result<Timestamp, ViewFault> {
        let mut it = self.clone();
        while let Some(before) = it.previous(view)? {
            let confirms =
                before.pending.is_some() && before.pending.as_ref() == it.entry.officer();
            if it.provenance.actor.principal != *creator
                && (confirms || it.repeats(&before) && !it.entry.suspended)
            {
                break;
            }
            it = before;
        }
        Ok(it.provenance.time)
    }
}
