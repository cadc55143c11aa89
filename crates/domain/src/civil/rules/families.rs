//! Derives families from entered facts (ADR 0048).
//!
//! A command only enters facts: a form, a link, a ruling, a death or a merge. [`follow`] then
//! derives the links, marital status, relatives and household of everybody affected. A court comes
//! before an office, and an office before a form. Forms that disagree give a finding.

mod assumed;
mod close_marriages;
mod corrections;
mod couples;
pub(crate) mod dates;
mod derive;
mod dropped;
mod entry;
mod heads;
mod household;
mod lifted;
mod marriages;
mod members;
mod nationality;
mod neighbours;
mod numbers;
mod origin;
mod parents;
mod parted;
mod registered;
mod relations;
mod relinked;
pub(crate) mod waiting;

pub(crate) use assumed::may_rest_on_assumption;
pub(crate) use dropped::may_lack_details;
pub(crate) use entry::RELATIVES;
pub(crate) use lifted::may_have_met_limit;
pub(crate) use members::{lacks_number, listed_tie};
pub(crate) use neighbours::neighbours;
pub(crate) use numbers::is_member;
pub(crate) use relinked::may_lack_relative;

use std::collections::{BTreeMap, VecDeque};

use super::naming;
use crate::engine::gates::Feature;
use crate::engine::rules::candidates::Search;
use crate::engine::rules::change::{Change, Staged};
use crate::engine::rules::work::Work;
use crate::indexes::Term;
use crate::legacy::level_3::families;
use crate::legacy::migration::Repair;
use crate::mistakes::revision::Standing;
use crate::{
    CalendarDate, EventKind, Finding, FindingCode, PersonData, PersonId, PersonName, PersonVersion,
    Pin, Rejection, RelatedPerson, VersionNumber, ViewFault,
};

/// A record's position in [`Change::records`].
pub(crate) type At = usize;

/// A change while the families of its records are brought up to date.
pub(crate) struct Family<'a> {
    pub(crate) work: &'a Work<'a>,
    pub(crate) change: &'a mut Change,
    /// The number of records that the command itself changed. They come first.
    pub(crate) given: usize,
    /// Records to compare again with those that they name.
    pub(crate) pending: Vec<At>,
    /// The heads that these searches have found. Linking changes no form's household or address.
    heads: BTreeMap<Vec<(Term, Search)>, heads::Heads<heads::Head>>,
    /// Whether records are opened when they are staged.
    is_open: bool,
    /// One entry for each opened record.
    open: Vec<derive::Open>,
    /// Records to derive.
    queue: VecDeque<At>,
    /// Records that need a version even if their derived values stay.
    restated: Vec<At>,
    /// The command has confirmed an inferred value of its first record, or corrected its seat.
    has_confirmed: bool,
    /// Records whose implied partner is looked for in earlier households too.
    survivors: Vec<At>,
}

/// Adds the effects of a command on families, or refuses a value that the derivation overrules.
pub(crate) fn follow(
    work: &Work<'_>,
    change: &mut Change,
) -> Result<Result<(), Rejection>, ViewFault> {
    if change.records.is_empty() {
        Ok(Ok(()))
    } else if work.has(Feature::DerivedFamily) {
        Family::new(work, change).follow_command()
    } else {
        families::follow(work, change).map(Ok)
    }
}

/// Returns the change that makes a stored record equal to its derivation. It may have no records.
pub(crate) fn repair(work: &Work<'_>, person: PersonId) -> Result<Change, ViewFault> {
    let mut change = Change::default();
    Family::new(work, &mut change).follow_record(person)?;
    Ok(change)
}

/// Like [`repair`], for only what a repair restores.
pub(crate) fn restore(
    work: &Work<'_>,
    person: PersonId,
    repair: Repair,
) -> Result<Change, ViewFault> {
    let mut change = Change::default();
    let family = Family::new(work, &mut change);
    match repair {
        Repair::HouseholdNumberKept => family.follow_stored_number(person)?,
        Repair::RelativeRelinked => family.follow_lost_relatives(person)?,
        Repair::LimitLifted => family.follow_lifted_limits(person)?,
        Repair::FamilyRechecked => family.follow_assumptions(person)?,
        Repair::WaitingMemberSettled => family.follow_waiting(person)?,
        _ => family.follow_repair(person, repair)?,
    }
    Ok(change)
}

/// Returns a stored version with the entered values in its data.
pub(crate) fn opened(work: &Work<'_>, version: &PersonVersion) -> Result<PersonVersion, ViewFault> {
    let mut version = version.clone();
    if work.has(Feature::DerivedFamily) {
        entry::open(work, &mut version)?;
    }
    Ok(version)
}

fn document_date(version: &PersonVersion) -> CalendarDate {
    let source = &version.provenance;
    source
        .document
        .issued
        .unwrap_or_else(|| CalendarDate::in_viet_nam(source.time))
}

/// Whether a new version differs in anything that relatives' forms are compared with.
pub(crate) fn is_changed(before: &PersonVersion, after: &PersonVersion) -> bool {
    before.data != after.data
        || before.death != after.death
        || before.residence != after.residence
        || before.is_closed() != after.is_closed()
        || before.closed_records().count() != after.closed_records().count()
}

/// The rest of a name that may start with a title. An import cannot tell the title "Ông" from the
/// family name.
fn without_title(name: &PersonName) -> Option<PersonName> {
    let full = name.full().to_lowercase();
    let rest = ["ông ", "bà ", "cụ "]
        .iter()
        .find_map(|it| full.strip_prefix(it))?;
    PersonName::parse(rest).ok()
}

impl<'a> Family<'a> {
    pub(crate) fn new(work: &'a Work<'a>, change: &'a mut Change) -> Self {
        Self {
            work,
            given: change.records.len(),
            change,
            pending: Vec::new(),
            heads: BTreeMap::new(),
            is_open: work.has(Feature::DerivedFamily),
            open: Vec::new(),
            queue: VecDeque::new(),
            restated: Vec::new(),
            has_confirmed: false,
            survivors: Vec::new(),
        }
    }

    /// Queues a new or changed record, and those that wait for it.
    pub(crate) fn introduce(&mut self, at: At) -> Result<(), ViewFault> {
        self.pending.push(at);
        let searches = self.searches_for_waiting(at)?;
        self.queue_waiting(&searches)
    }

    fn queue_waiting(&mut self, searches: &[(Term, Search)]) -> Result<(), ViewFault> {
        for person in self.find(searches)? {
            let waiting = self.stage(person)?;
            self.pending.push(waiting);
        }
        Ok(())
    }

    fn find(&self, searches: &[(Term, Search)]) -> Result<Vec<PersonId>, ViewFault> {
        let mut persons = Vec::new();
        for (term, search) in searches {
            persons.extend(self.work.candidates(term, *search)?);
        }
        Ok(persons)
    }

    /// The searches for the forms that name a record, or that claim the household which it heads.
    fn searches_for_waiting(&self, at: At) -> Result<Vec<(Term, Search)>, ViewFault> {
        let Staged { before, after, .. } = &self.change.records[at];
        let named = |pin| (Term::of_named(pin), Search::Relatives);
        let members = |home: &PersonVersion, head: &PersonVersion| {
            let terms = self.members_terms(&home.data, &head.data.name).into_iter();
            Vec::from_iter(terms.map(|it| (it, Search::Household)))
        };
        let merged = after.closed_records().filter_map(|link| link.pin);
        let mut searches: Vec<_> = after.pin.into_iter().chain(merged).map(named).collect();
        for version in before
            .iter()
            .chain([after])
            .filter(|it| household::claims_headship(it))
        {
            searches.extend(self.searches_for_heads(&version.data, heads::Streets::Own));
            searches.extend(members(version, version));
        }
        if self.is_open
            && before
                .iter()
                .any(|it| household::claims_headship(it) || household::claims_headship(after))
        {
            // A form may name its head by a former name or PIN.
            let history = self.work.history(after.person)?;
            let mut versions = Vec::from_iter(&history);
            searches.extend(versions.iter().filter_map(|it| it.pin).map(named));
            versions.dedup_by(|one, other| one.data.name == other.data.name);
            for home in before.iter().chain([after]) {
                searches.extend(versions.iter().flat_map(|it| members(home, it)));
            }
        }
        searches.sort_unstable();
        searches.dedup();
        Ok(searches)
    }

    /// The position of a person's next version. The record is read on first use.
    pub(crate) fn stage(&mut self, person: PersonId) -> Result<At, ViewFault> {
        let records = &mut self.change.records;
        if let Some(at) = records.iter().position(|it| it.after.person == person) {
            return Ok(at);
        }
        let before = self.work.record(person)?;
        records.push(Staged {
            after: self.work.successor(&before),
            before: Some(before),
            event: EventKind::KinChanged,
        });
        let at = records.len() - 1;
        if self.is_open {
            self.open(at)?;
        }
        Ok(at)
    }

    /// The person to whom a PIN leads once this change is applied.
    pub(crate) fn holder(&self, pin: Pin) -> Result<Option<PersonId>, ViewFault> {
        let bound = self.change.bound_pins().find(|(bound, _)| *bound == pin);
        bound.map_or_else(
            || self.work.view.person_by_pin(&pin),
            |(_, person)| Ok(Some(person)),
        )
    }

    /// The record under a relative's PIN, if there is one.
    pub(crate) fn named(&mut self, relative: &RelatedPerson) -> Result<Option<At>, ViewFault> {
        let holder = relative.pin.map_or(Ok(None), |pin| self.holder(pin))?;
        holder.map(|person| self.stage(person)).transpose()
    }

    /// Whether a form's description fits a record: its present or a former name, and its old card
    /// number if both have one.
    pub(crate) fn describes(&self, relative: &RelatedPerson, at: At) -> Result<bool, ViewFault> {
        let person = self.after(at);
        let is_other = relative
            .cmnd
            .zip(person.data.cmnd)
            .is_some_and(|(one, other)| one != other);
        if person.is_closed()
            || person.is_test()
            || is_other && person.closed_records().next().is_none()
        {
            return Ok(false);
        }
        self.has_borne_name(&relative.name, at)
    }

    /// Whether a record has shown a name, even by mistake.
    fn has_had_name(&self, name: &PersonName, at: At) -> Result<bool, ViewFault> {
        self.finds_name(name, at, true)
    }

    /// Whether a record has had a name, other than by an event that was taken back.
    fn has_borne_name(&self, name: &PersonName, at: At) -> Result<bool, ViewFault> {
        self.finds_name(name, at, false)
    }

    fn finds_name(&self, name: &PersonName, at: At, or_reverted: bool) -> Result<bool, ViewFault> {
        let fits = |other: &PersonName| {
            name == other
                || naming::names_agree(name, other)
                || without_title(name).is_some_and(|name| naming::names_agree(&name, other))
                || without_title(other).is_some_and(|other| naming::names_agree(name, &other))
        };
        let person = self.after(at);
        if fits(&person.data.name) {
            return Ok(true);
        } else if person.version.get() == 1 {
            return Ok(false);
        }
        let versions = self.work.history(person.person)?;
        let reverting = self.change.amends.as_ref().filter(|it| it.date.is_none());
        let stands = |it: &PersonVersion| {
            let is_it =
                |event: &PersonVersion| (event.person, event.version) == (it.person, it.version);
            Standing::of(it, &versions) != Standing::Reverted
                && !reverting.is_some_and(|amends| is_it(&amends.event))
        };
        // An amendment brings back an earlier name, which may be that of a superseded change.
        let counts = |it: &PersonVersion| match it.revision.amends {
            _ if or_reverted => true,
            None => stands(it),
            Some(_) => versions.iter().any(|late| {
                late.late_change
                    .iter()
                    .any(|data| data.name == it.data.name)
                    && stands(late)
            }),
        };
        // The oldest version of each run introduced the name.
        let runs = versions.chunk_by(|one, other| one.data.name == other.data.name);
        Ok(runs
            .filter_map(<[_]>::last)
            .any(|it| counts(it) && fits(&it.data.name)))
    }

    /// Whether the new version of a record, or any stored one, fits.
    fn has_had(&self, at: At, fits: impl Fn(&PersonVersion) -> bool) -> Result<bool, ViewFault> {
        let person = self.after(at);
        Ok(fits(person)
            || person.version.get() > 1 && self.work.history(person.person)?.iter().any(fits))
    }

    /// The version of a record that the command takes back.
    fn reverted_in(&self, at: At) -> Option<&PersonVersion> {
        let amends = self.change.amends.as_ref()?;
        let is_own = amends.date.is_none() && amends.event.person == self.after(at).person;
        (is_own && self.work.has(Feature::CheckedReversals)).then_some(&amends.event)
    }

    /// The date of the earliest document since which the record has said what it says now.
    pub(crate) fn stated_on(
        &self,
        at: At,
        same: fn(&PersonData, &PersonData) -> bool,
    ) -> Result<CalendarDate, ViewFault> {
        let after = self.after(at);
        let mut day = document_date(after);
        let version = |number| self.work.version_at(after.person, VersionNumber(number));
        let mut number = after.version.get() - 1;
        // An event that is taken back is no interruption, now or in an earlier version.
        if let Some(event) = self.reverted_in(at)
            && let before @ 1.. = event.version.get() - 1
            && same(&version(before)?.data, &after.data)
        {
            number = before;
        }
        while number > 0 {
            let earlier = version(number)?;
            if !same(&earlier.data, &after.data) {
                break;
            }
            (day, number) = (document_date(&earlier), number - 1);
            if let Some(amends) = earlier.revision.amends.filter(|it| it.date.is_none())
                && self.work.has(Feature::CheckedReversals)
                && let before @ 1.. = amends.event.get() - 1
                && same(&version(before)?.data, &after.data)
            {
                number = before;
            }
        }
        Ok(day)
    }

    pub(crate) fn flag(&mut self, at: At, code: FindingCode, field: &str) {
        let (findings, finding) = (&mut self.after_mut(at).findings, Finding::new(code, field));
        if !findings.contains(&finding) {
            findings.push(finding);
        }
    }

    pub(crate) fn after(&self, at: At) -> &PersonVersion {
        &self.change.records[at].after
    }

    pub(crate) fn after_mut(&mut self, at: At) -> &mut PersonVersion {
        &mut self.change.records[at].after
    }
}
