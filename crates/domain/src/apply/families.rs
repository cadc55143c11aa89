//! Makes families from forms that corroborate each other (feature level 3, ADR 0048).
//!
//! This runs after every accepted command, on the records that it changes. Each is compared with
//! the records that it names, and with those that named it earlier, so the order of registration
//! does not matter. What agrees becomes a link or a household; what disagrees becomes a finding.

mod dates;
mod household;
mod kinship;
mod relatives;

use std::collections::BTreeMap;

use super::change::{Change, Staged};
use super::kin;
use super::reciprocal_links::differs;
use super::work::{Work, history};
use crate::indexes::Term;
use crate::internal::Feature;
use crate::limits::NAMED_BY_MAX;
use crate::{
    CalendarDate, EventKind, Finding, FindingCode, PersonData, PersonId, PersonName, PersonVersion,
    Pin, RelatedPerson, VersionNumber, View, ViewFault,
};

/// A record's position in [`Change::records`].
type At = usize;

/// A change while the families of its records are brought up to date.
struct Family<'a, V> {
    work: &'a Work<'a, V>,
    change: &'a mut Change,
    /// The number of records that the command itself changed. They come first.
    given: usize,
    /// Records to compare again with those that they name.
    pending: Vec<At>,
    /// The heads under each term read so far. Linking changes no form's household or address.
    heads: BTreeMap<Term, Vec<household::Head>>,
}

/// Adds the effects of a command on the families of the records that it changes.
pub(super) fn follow<V: View>(work: &Work<'_, V>, change: &mut Change) -> Result<(), ViewFault> {
    if !work.has(Feature::FamiliesFromForms)
        || change.records.first().is_none_or(|it| it.after.is_test())
    {
        return Ok(());
    }
    let given = change.records.len();
    let mut family = Family {
        work,
        change,
        given,
        pending: Vec::new(),
        heads: BTreeMap::new(),
    };
    for at in 0..given {
        let Staged { before, after, .. } = &family.change.records[at];
        let valid =
            |version: &PersonVersion| version.links.iter().filter(|it| !it.is_void()).count();
        match before {
            None => family.introduce(at)?,
            Some(before) if is_changed(before, after) => {
                family.recheck_relatives(at)?;
                family.recheck_household(at)?;
                family.recheck_dates(at)?;
                family.introduce(at)?;
            }
            Some(before)
                if valid(after) != valid(before) && !after.findings.is_empty()
                    || valid(after) < valid(before) =>
            {
                family.pending.push(at)
            }
            Some(_) => {}
        }
    }
    family.finish()
}

/// Returns the change that gives a record of feature level 2 its family. It may have no records.
pub(super) fn migrate<V: View>(work: &Work<'_, V>, person: PersonId) -> Result<Change, ViewFault> {
    let mut change = Change::default();
    let mut family = Family {
        work,
        change: &mut change,
        given: 0,
        pending: Vec::new(),
        heads: BTreeMap::new(),
    };
    let at = family.stage(person)?;
    family.introduce(at)?;
    family.finish()?;
    Ok(change)
}

/// Whether a new version differs in anything that relatives' forms are compared with.
fn is_changed(before: &PersonVersion, after: &PersonVersion) -> bool {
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

impl<V: View> Family<'_, V> {
    /// Queues a new or changed record, and those that wait for it.
    fn introduce(&mut self, at: At) -> Result<(), ViewFault> {
        self.pending.push(at);
        let Staged { before, after, .. } = &self.change.records[at];
        let merged = after.closed_records().filter_map(|link| link.pin);
        let mut terms: Vec<_> = after
            .pin
            .into_iter()
            .chain(merged)
            .map(Term::of_named)
            .collect();
        for version in before
            .iter()
            .chain([after])
            .filter(|it| household::claims_headship(it))
        {
            terms.extend(Term::of_heads(&version.data));
            terms.extend(Term::of_members(&version.data, &version.data.name));
        }
        terms.sort_unstable();
        terms.dedup();
        for term in terms {
            for person in self.work.by_term(&term, NAMED_BY_MAX)? {
                let waiting = self.stage(person)?;
                self.pending.push(waiting);
            }
        }
        Ok(())
    }

    /// Settles the queued records, and drops those that were read but not changed.
    fn finish(mut self) -> Result<(), ViewFault> {
        let mut settled = Vec::new();
        for at in std::mem::take(&mut self.pending) {
            if settled.contains(&at) {
                continue;
            }
            settled.push(at);
            self.after_mut(at)
                .findings
                .retain(|it| !it.code.is_of_family());
            if !self.after(at).is_closed() && !self.after(at).is_test() {
                self.link_relatives(at)?;
                self.settle_household(at)?;
            }
        }
        self.recheck_kinship(settled)?;
        let added = self.change.records.split_off(self.given).into_iter();
        let changed = added.filter(|it| it.before.iter().any(|before| differs(before, &it.after)));
        self.change.records.extend(changed);
        Ok(())
    }

    /// The position of a person's next version. The record is read on first use.
    fn stage(&mut self, person: PersonId) -> Result<At, ViewFault> {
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
        Ok(records.len() - 1)
    }

    /// The person to whom a PIN leads once this change is applied.
    fn holder(&self, pin: Pin) -> Result<Option<PersonId>, ViewFault> {
        let bound = self.change.bound_pins().find(|(bound, _)| *bound == pin);
        bound.map_or_else(
            || self.work.view.person_by_pin(&pin),
            |(_, person)| Ok(Some(person)),
        )
    }

    /// The record under a relative's PIN, if there is one.
    fn named(&mut self, relative: &RelatedPerson) -> Result<Option<At>, ViewFault> {
        let holder = relative.pin.map_or(Ok(None), |pin| self.holder(pin))?;
        holder.map(|person| self.stage(person)).transpose()
    }

    /// Whether a form's description fits a record: its present or a former name, and its old card
    /// number if both have one.
    fn describes(&self, relative: &RelatedPerson, at: At) -> Result<bool, ViewFault> {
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
        let is_named = |version: &PersonVersion| {
            let (one, other) = (&relative.name, &version.data.name);
            kin::names_agree(one, other)
                || without_title(one).is_some_and(|one| kin::names_agree(&one, other))
                || without_title(other).is_some_and(|other| kin::names_agree(one, &other))
        };
        Ok(is_named(person) || history(self.work.view, person.person)?.iter().any(is_named))
    }

    /// The date of the earliest document since which the record has said what it says now.
    fn stated_on(
        &self,
        at: At,
        same: fn(&PersonData, &PersonData) -> bool,
    ) -> Result<CalendarDate, ViewFault> {
        let date = |version: &PersonVersion| {
            let source = &version.provenance;
            source
                .document
                .issued
                .unwrap_or_else(|| CalendarDate::in_viet_nam(source.time))
        };
        let after = self.after(at);
        let mut day = date(after);
        for number in (1..after.version.get()).rev() {
            let earlier = self.work.version_at(after.person, VersionNumber(number))?;
            if !same(&earlier.data, &after.data) {
                break;
            }
            day = date(&earlier);
        }
        Ok(day)
    }

    fn flag(&mut self, at: At, code: FindingCode, field: &str) {
        let (findings, finding) = (&mut self.after_mut(at).findings, Finding::new(code, field));
        if !findings.contains(&finding) {
            findings.push(finding);
        }
    }

    fn after(&self, at: At) -> &PersonVersion {
        &self.change.records[at].after
    }

    fn after_mut(&mut self, at: At) -> &mut PersonVersion {
        &mut self.change.records[at].after
    }
}
