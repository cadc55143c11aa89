//! The terms of a person's temporary residences.
//!
//! A record holds the stay that begins last, which carries the earlier ones. Terms never overlap.
//! Below feature level 5, there is at most one.

use std::sync::Arc;

use super::{Host, PersonData, TemporaryStay};
use crate::units::UnitsOn;
use crate::values::address::streets_agree;
use crate::values::date::CalendarDate;
use crate::values::faults::Fault;
use crate::values::limits::STAY_TERMS_MAX;
use crate::values::places::Place;
use crate::values::reasons;

/// What few stays have. It is behind a pointer to keep every record small.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Extras {
    host: Option<Host>,
    /// Oldest first. They have no earlier terms of their own.
    earlier: Vec<TemporaryStay>,
}

impl TemporaryStay {
    /// The same, with this host.
    #[must_use]
    pub fn hosted_by(self, host: Option<Host>) -> Self {
        let earlier = self.earlier().to_vec();
        self.with_extras(host, earlier)
    }

    /// The same, after these terms, which come oldest first.
    ///
    /// # Errors
    /// There are too many terms, or one does not end before the next begins.
    pub fn after(self, earlier: &[Self]) -> Result<Self, Vec<Fault>> {
        if earlier.len() >= STAY_TERMS_MAX {
            let reason = reasons::LIST_TOO_LONG.with(&[&(STAY_TERMS_MAX - 1)]);
            return Err(vec![Fault::new("earlier", reason)]);
        }
        let following = earlier.iter().skip(1).chain(std::iter::once(&self));
        let mut pairs = earlier.iter().zip(following);
        if !pairs.all(|(term, next)| term.precedes(next)) {
            return Err(vec![Fault::new("earlier", reasons::TERMS_OVERLAP)]);
        }
        let host = self.host().cloned();
        Ok(self.with_extras(host, earlier.iter().map(Self::alone).collect()))
    }

    /// Who lodges the person, if that is known.
    #[must_use]
    pub fn host(&self) -> Option<&Host> {
        self.extras.as_ref()?.host.as_ref()
    }

    /// The terms before this one, oldest first.
    #[must_use]
    pub fn earlier(&self) -> &[Self] {
        match &self.extras {
            Some(extras) => &extras.earlier,
            None => &[],
        }
    }

    /// All terms, oldest first and this one last.
    pub fn terms(&self) -> impl DoubleEndedIterator<Item = &Self> + Clone {
        self.earlier().iter().chain([self])
    }

    /// The term in force on a day.
    #[must_use]
    pub fn on(&self, day: CalendarDate) -> Option<&Self> {
        self.terms()
            .find(|term| term.has_begun(day) && !term.is_over(day))
    }

    /// The term in force on a day, or else the next one.
    #[must_use]
    pub fn on_or_after(&self, day: CalendarDate) -> Option<&Self> {
        self.terms().find(|term| !term.is_over(day))
    }

    /// This term without the earlier ones.
    #[must_use]
    pub fn alone(&self) -> Self {
        self.clone().with_extras(self.host().cloned(), Vec::new())
    }

    /// Whether both terms have a day in common.
    #[must_use]
    pub fn overlaps(&self, other: &Self) -> bool {
        !self.precedes(other) && !other.precedes(self)
    }

    /// Whether this term is at that address, under any code of its ward.
    #[must_use]
    pub fn is_at(&self, units: UnitsOn<'_>, place: &Place) -> bool {
        self.place == *place
            || self.place.detail.is_some() == place.detail.is_some()
                && units.is_same_commune(&self.place, place)
                && streets_agree(&self.place, place)
    }

    /// Whether this says more than feature level 4 can store.
    pub(crate) const fn has_extras(&self) -> bool {
        self.extras.is_some()
    }

    pub(crate) fn has_begun(&self, day: CalendarDate) -> bool {
        self.from.is_none_or(|from| from <= day)
    }

    /// The last term that has begun by a day, even if it is over, and those that are to come.
    pub(crate) fn live_terms(&self, day: CalendarDate) -> impl Iterator<Item = &Self> {
        let begun = self.terms().filter(|term| term.has_begun(day)).count();
        self.terms().skip(begun.saturating_sub(1))
    }

    /// The terms that no other one follows on the next day.
    pub(crate) fn open_ends(&self) -> impl Iterator<Item = &Self> {
        let pairs = self.earlier().iter().zip(self.terms().skip(1));
        pairs
            .filter(|(term, next)| term.until.map(CalendarDate::next) != next.from)
            .map(|(term, _)| term)
            .chain([self])
    }

    /// These terms with a new one. A term that it overlaps keeps the days before it, or, if that
    /// term begins later, the days after it.
    pub(crate) fn with_term(&self, new: &Self) -> Option<Self> {
        let before = self.terms().filter(|term| term.from < new.from);
        let after = self.terms().filter(|term| term.from > new.from);
        let before = before.filter_map(|term| term.cut_before(new));
        let after = after.filter_map(|term| term.cut_after(new));
        Self::joined(before.chain([new.alone()]).chain(after))
    }

    /// Only the terms that `keeps` accepts.
    pub(crate) fn retain(&self, keeps: impl Fn(&Self) -> bool) -> Option<Self> {
        Self::joined(self.terms().filter(|term| keeps(term)).map(Self::alone))
    }

    /// Drops the terms that a later one has superseded by `today`. A version answers for every day
    /// from its date `since` on, so it keeps those that reach that day.
    pub(crate) fn pruned(&self, today: CalendarDate, since: CalendarDate) -> Option<Self> {
        let first = self.live_terms(today).next()?;
        self.retain(|term| term.from >= first.from || !term.is_over(since))
    }

    /// These terms, after the one of `other` that is in force today, if none of them has begun.
    pub(crate) fn after_current(&self, other: &Self, today: CalendarDate) -> Option<Self> {
        let current = other.on(today)?.alone();
        let are_coming = self.terms().all(|term| !term.has_begun(today));
        let all = self
            .terms()
            .try_fold(current, |all, term| all.with_term(term));
        all.filter(|all| are_coming && all.terms().count() <= STAY_TERMS_MAX)
    }

    /// The terms of `now` without the change from `before` to `made`, although they have changed
    /// since. A removed term returns if it lasts until `today`, on the days that later ones leave.
    pub(crate) fn without_change(
        now: &PersonData,
        before: &PersonData,
        made: &PersonData,
        today: CalendarDate,
    ) -> Option<Self> {
        let [now, before, made] = [now, before, made].map(|it| it.temporary_residence.as_ref());
        let find = |stay: Option<&Self>, term: &Self| {
            let mut terms = stay?.terms();
            let found = terms.find(|it| it.from == term.from && it.place == term.place);
            found.map(Self::alone)
        };
        let is_removed = |term: &Self| find(made, term).is_none() && !term.is_over(today);
        let mut all = before.and_then(|stay| stay.retain(is_removed));
        for term in now.into_iter().flat_map(Self::terms) {
            // Of a term that the change added, only the days of a later renewal stay.
            let kept = match (find(before, term), find(made, term)) {
                (None, Some(added)) => term.cut_after(&added),
                (Some(old), Some(new)) if new == term.alone() => Some(old),
                _ => Some(term.alone()),
            };
            if let Some(kept) = kept {
                all = all.map_or(Some(kept.clone()), |all| all.with_term(&kept));
            }
        }
        match all {
            Some(all) if all.terms().count() > STAY_TERMS_MAX => now.cloned(),
            all => all,
        }
    }

    /// Completes a corrected stay with what its sender may not know of: the host of the same term,
    /// and the earlier terms.
    pub(crate) fn completed_from(&self, stored: &Self) -> Self {
        let is_same = |term: &&Self| term.place == self.place || term.from == self.from;
        let known_host = stored.terms().rfind(is_same).and_then(Self::host);
        let earlier = match self.earlier() {
            [] => {
                let terms = stored.earlier().iter();
                terms.filter_map(|term| term.cut_before(self)).collect()
            }
            sent => sent.to_vec(),
        };
        self.clone()
            .with_extras(self.host().or(known_host).cloned(), earlier)
    }

    fn precedes(&self, other: &Self) -> bool {
        other.from.is_some_and(|from| self.is_over(from))
    }

    /// The part of this term before another begins.
    fn cut_before(&self, other: &Self) -> Option<Self> {
        let last = other.from?.previous();
        let until = Some(self.until.map_or(last, |until| until.min(last)));
        let cut = Self {
            until,
            ..self.alone()
        };
        (cut.from <= until && cut.precedes(other)).then_some(cut)
    }

    /// The part of this term after another ends.
    fn cut_after(&self, other: &Self) -> Option<Self> {
        let first = other.until?.next();
        let cut = Self {
            from: self.from.max(Some(first)),
            ..self.alone()
        };
        (!cut.is_over(first) && other.precedes(&cut)).then_some(cut)
    }

    /// `terms` are single, in order, and do not overlap.
    fn joined(terms: impl Iterator<Item = Self>) -> Option<Self> {
        let mut earlier = Vec::from_iter(terms);
        let last = earlier.pop()?;
        let host = last.host().cloned();
        Some(last.with_extras(host, earlier))
    }

    fn with_extras(self, host: Option<Host>, earlier: Vec<Self>) -> Self {
        let is_needed = host.is_some() || !earlier.is_empty();
        Self {
            extras: is_needed.then(|| Arc::new(Extras { host, earlier })),
            ..self
        }
    }
}
