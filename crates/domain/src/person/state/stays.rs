//! The temporary residences that a person has had, from the standing history of the record.
//!
//! A record drops a stay when it is ended or replaced, and below feature level 5 also when a later
//! one is registered. Only the history says on which days such a stay held.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Bound::{Excluded, Unbounded};

use super::{history, merges};
use crate::mistakes::parted::Parted;
use crate::mistakes::revision::Standing;
use crate::person::timeline::merged::Merge;
use crate::person::valid_time::at;
use crate::{
    CalendarDate, CommandName, Host, LifeStatus, PersonId, PersonVersion, Place, Provenance,
    TemporaryStay, Timestamp, View, ViewFault,
};

/// A stay is ending if its last day is at most this many days away.
const ENDING_DAYS: u16 = 30;

/// Which stays the register of a day lists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StayFilter {
    /// Those that hold on the day.
    InForce,
    /// Those that hold on the day, and are over within 30 days unless they are renewed.
    Ending,
    /// Those past their last day that were neither renewed, replaced nor ended.
    Lapsed,
    /// Those that begin after the day.
    Coming,
}

/// A temporary residence, with the days on which it holds.
#[derive(Clone)]
pub struct HeldStay {
    /// The address.
    pub place: Place,
    /// The first day, if known.
    pub from: Option<CalendarDate>,
    /// The last day: the registered one, unless an end, a death or another stay came first.
    pub until: Option<CalendarDate>,
    /// Who lodges the person, if known.
    pub host: Option<Host>,
    /// The latest registration, renewal or correction of the stay.
    pub provenance: Provenance,
    /// A record of the person that has had the stay. It may have been merged since.
    pub record: PersonId,
    /// The first day on which an end, a move or a death had taken the stay away.
    ended: Option<CalendarDate>,
}

impl HeldStay {
    fn new(term: &TemporaryStay, source: &PersonVersion) -> Self {
        Self {
            place: term.place().clone(),
            from: term.from(),
            until: term.until(),
            host: term.host().cloned(),
            provenance: source.provenance.clone(),
            record: source.person,
            ended: None,
        }
    }

    /// Renewals keep the address and the first day, so these identify a stay.
    fn is(&self, term: &TemporaryStay) -> bool {
        self.from == term.from() && self.place == *term.place()
    }

    fn is_over(&self, day: CalendarDate) -> bool {
        self.until.is_some_and(|until| until < day)
    }

    fn end(&mut self, day: CalendarDate) {
        self.ended = Some(self.ended.map_or(day, |ended| ended.min(day)));
    }

    /// Takes away `day` and all later days. Returns whether any day is left.
    fn cut(&mut self, day: Option<CalendarDate>) -> bool {
        if let Some(day) = day.filter(|day| !self.is_over(*day)) {
            self.until = Some(day.previous());
        }
        self.from.is_none_or(|from| !self.is_over(from))
    }
}

impl fmt::Debug for HeldStay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<held stay>")
    }
}

/// A person's temporary residences, oldest first. They never overlap.
#[derive(Debug)]
pub struct Stays(Vec<HeldStay>);

impl Stays {
    /// Reads the history up to a stored version, with the records that are merged into it.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn of(view: &dyn View, record: &PersonVersion) -> Result<Self, ViewFault> {
        let mut versions = history(view, record.person)?;
        versions.retain(|it| it.version <= record.version);
        versions.reverse();
        let merges = merges(view, Some(record), Timestamp(i64::MAX))?;
        let mut entered = replay(view, &versions, &merges)?;

        // What is on the record holds as it stands. The others get the days that are left, the
        // latest entry first.
        let mut held = BTreeMap::new();
        for term in terms(record) {
            let found = entered.iter().rposition(|it| it.is(term));
            let mut stay = HeldStay::new(term, record);
            if let Some(found) = found.map(|index| entered.remove(index)) {
                stay.provenance = found.provenance;
            }
            held.insert(stay.from, stay);
        }
        for mut stay in entered.into_iter().rev() {
            let before = held.range(..=stay.from).next_back();
            let is_taken =
                before.is_some_and(|(_, it)| stay.from.is_none_or(|from| !it.is_over(from)));
            let mut later = held.range((Excluded(stay.from), Unbounded));
            let (next, ended) = (later.next().and_then(|(from, _)| *from), stay.ended);
            if !is_taken && stay.cut(next) && stay.cut(ended) {
                held.insert(stay.from, stay);
            }
        }

        let mut stays = Vec::from_iter(held.into_values());
        if record.life_status() == LifeStatus::Deceased
            && let Some(died) = record.day_of_death(&Vec::from_iter(&versions))
        {
            stays.retain_mut(|stay| {
                stay.end(died);
                stay.cut(Some(died))
            });
        }
        Ok(Self(stays))
    }

    /// The stay in force on a day.
    #[must_use]
    pub fn on(&self, day: CalendarDate) -> Option<&HeldStay> {
        self.listed(day, StayFilter::InForce, |_| true)
    }

    /// The one stay under which the register of some places lists the person on a day.
    #[must_use]
    pub fn listed(
        &self,
        day: CalendarDate,
        filter: StayFilter,
        is_here: impl Fn(&Place) -> bool,
    ) -> Option<&HeldStay> {
        let count = self.0.partition_point(|it| it.from <= Some(day));
        let (begun, coming) = self.0.split_at(count);
        let latest = begun.last().filter(|it| is_here(&it.place));
        let in_force = latest.filter(|it| !it.is_over(day));
        match filter {
            StayFilter::InForce => in_force,
            StayFilter::Coming => coming.iter().find(|it| is_here(&it.place)),
            StayFilter::Ending => in_force.filter(|stay| {
                let goes_on = coming.first().is_some_and(|next| {
                    next.place == stay.place && next.from == stay.until.map(CalendarDate::next)
                });
                !goes_on && stay.is_over(day.days_later(ENDING_DAYS).next())
            }),
            StayFilter::Lapsed => latest.filter(|stay| {
                let is_replaced = coming
                    .iter()
                    .any(|it| CalendarDate::in_viet_nam(it.provenance.time) <= day);
                stay.is_over(day) && !is_replaced && stay.ended.is_none_or(|ended| day < ended)
            }),
        }
    }
}

fn terms(version: &PersonVersion) -> impl Iterator<Item = &TemporaryStay> {
    version.data.stay_terms()
}

/// How a version came to have other stays than the one before it.
#[derive(Clone, Copy, PartialEq)]
enum Cause {
    Registration,
    /// What it removes never held.
    Correction,
    /// An end or a permanent registration, with the first day without the stay.
    End(CalendarDate),
    /// An event gets another date than this one.
    Redating(Option<CalendarDate>),
    Merge,
}

/// The stays that a record's standing events have entered, in that order. They may overlap.
fn replay(
    view: &dyn View,
    versions: &[PersonVersion],
    merges: &[Merge],
) -> Result<Vec<HeldStay>, ViewFault> {
    use CommandName::{ChangePerson, CorrectPerson, EndStay, MergeRecords, PartRecords};
    let amendments = Vec::from_iter(versions.iter().filter(|it| it.revision.amends.is_some()));
    let standing = |event: &PersonVersion| Standing::of(event, amendments.iter().copied());
    let parted = Parted::of(versions.iter());
    let mut stays = Vec::new();
    if let Some(first) = versions.first() {
        stays.extend(terms(first).map(|term| HeldStay::new(term, first)));
    }
    for (before, after) in versions.iter().zip(versions.iter().skip(1)) {
        let amended = after.revision.amends.and_then(|it| at(versions, it.event));
        let is_parted = |it: &Parted| [it.merged, it.filled.start].contains(&after.version);
        if parted.iter().any(is_parted) {
            continue;
        }
        if standing(amended.unwrap_or(after)) == Standing::Reverted {
            // A parting may have entered the stay of the skipped event again.
            stays.retain(|stay: &HeldStay| {
                let has = |version| terms(version).any(|term| stay.is(term));
                let is_taken_back = amended.is_some() && has(before) && !has(after);
                !is_taken_back || stay.provenance.command != PartRecords
            });
            continue;
        }
        let day = standing(after).date().unwrap_or(after.day_entered());
        let home = &after.data.permanent_residence;
        let has_moved = before.data.permanent_residence != *home
            || before.official_residence() != after.official_residence();
        let cause = match (amended, after.provenance.command) {
            (Some(event), _) => {
                let earlier = amendments.iter().filter(|it| it.version < after.version);
                Cause::Redating(Standing::of(event, earlier.copied()).date())
            }
            _ if after.is_upgrade() => Cause::Correction,
            (_, CorrectPerson | ChangePerson | PartRecords) => Cause::Correction,
            (_, MergeRecords) => Cause::Merge,
            (_, command) if command == EndStay || has_moved => Cause::End(day),
            _ => Cause::Registration,
        };
        for merge in merges.iter().filter(|it| it.version == after.version) {
            join(&mut stays, replay(view, &merge.closed, &[])?);
        }
        let has_changed = before.data.temporary_residence != after.data.temporary_residence;
        if has_changed {
            follow(&mut stays, before, after, cause);
        }
        // No command can name a stay that the record has dropped, so it ends with the others.
        let is_emptied = has_changed && !has_moved && terms(after).next().is_none();
        let is_decided = cause == Cause::Merge && terms(after).all(|it| it.from() <= Some(day));
        let has_settled = has_moved && cause == Cause::End(day);
        if is_emptied || is_decided || has_settled {
            let units = view.units()?.on(after.day_entered());
            for stay in &mut stays {
                let is_meant = !has_settled || units.is_same_commune(home, &stay.place);
                if is_meant && !terms(after).any(|term| stay.is(term)) {
                    stay.end(day);
                }
            }
        }
    }
    Ok(stays)
}

/// Adds the stays of a merged record. One that both records had is over once either has ended it.
fn join(stays: &mut Vec<HeldStay>, theirs: Vec<HeldStay>) {
    for stay in theirs {
        let is_same = |it: &&mut HeldStay| it.from == stay.from && it.place == stay.place;
        match stays.iter_mut().rfind(is_same) {
            Some(ours) => {
                ours.until = ours.until.max(stay.until);
                ours.ended = ours.ended.into_iter().chain(stay.ended).min();
            }
            None => stays.push(stay),
        }
    }
}

/// Applies the difference between the stays of two successive versions.
fn follow(stays: &mut Vec<HeldStay>, before: &PersonVersion, after: &PersonVersion, cause: Cause) {
    let is_same = |one: &TemporaryStay, other: &TemporaryStay| {
        one.from() == other.from() && one.place() == other.place()
    };
    for old in terms(before).filter(|old| !terms(after).any(|new| is_same(old, new))) {
        let Some(index) = stays.iter().rposition(|it| it.is(old)) else {
            continue;
        };
        let never_held = match cause {
            Cause::Correction => true,
            Cause::Redating(wrong) => old.from() == wrong,
            Cause::Registration => terms(after).any(|new| {
                let is_renewed_over = old.from().is_some_and(|from| !new.is_over(from));
                new.from() <= old.from()
                    && (is_renewed_over || !terms(before).any(|it| is_same(it, new)))
            }),
            Cause::End(day) => {
                stays[index].end(day);
                // The stays that it replaced do not return if it is left without a day.
                if let Some(from) = old.from()
                    && (day..=after.day_entered()).contains(&from)
                {
                    let replaced = stays[..index].iter_mut().filter(|it| it.from < Some(from));
                    replaced.for_each(|stay| stay.end(from));
                }
                false
            }
            Cause::Merge => false,
        };
        if never_held {
            stays.remove(index);
        }
    }
    for new in terms(after) {
        let old = terms(before).find(|old| is_same(old, new));
        if old.is_some_and(|old| old.until() == new.until() && old.host() == new.host()) {
            continue;
        }
        let Some(stay) = stays.iter_mut().rfind(|it| it.is(new)) else {
            stays.push(HeldStay::new(new, after));
            continue;
        };
        // A registration that only shortens a stay, to make room, is not its source.
        let is_shortened = old.is_some() && new.until().is_some_and(|it| !stay.is_over(it.next()));
        match cause {
            Cause::Registration if is_shortened => stay.until = new.until(),
            Cause::Registration | Cause::Correction => *stay = HeldStay::new(new, after),
            Cause::Merge => (stay.until, stay.ended) = (new.until(), None),
            Cause::End(_) | Cause::Redating(_) => stay.until = new.until(),
        }
    }
}
