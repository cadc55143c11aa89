//! Decides whether a reversal is exact, and gives a task to each record for which it may not be.
//!
//! A reversal is exact if no record that the event changed, and none that the rules read together
//! with those, has changed since. Each record must then be as it was before the event, and that is
//! checked. Otherwise later events were decided on wrong facts, and nothing here guesses how else
//! they would have turned out.

mod spread;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use self::spread::{Spread, reseated};
use super::event::{HouseholdPast, is_part_of, standing};
use crate::civil::entered::{Words, as_entered};
use crate::civil::rules::families::{neighbours, opened};
use crate::engine::gates::Feature;
use crate::engine::rules::candidates::Search;
use crate::engine::rules::change::{Change, Staged};
use crate::engine::rules::reads::History;
use crate::engine::rules::work::Work;
use crate::indexes::Term;
use crate::mistakes::revision::EventEffect;
use crate::person::rules::findings;
use crate::residence::moves::MoveView as _;
use crate::{
    Command, CommandName, EventKind, FIELDS, Finding, FindingCode, Link, PersonData, PersonField,
    PersonId, PersonVersion, VersionNumber, ViewFault,
};

/// The fields on which no rule decides anything, except what a merge takes.
const INERT: [PersonField; 7] = [
    PersonField::NativePlace,
    PersonField::Ethnicity,
    PersonField::Religion,
    PersonField::BloodGroup,
    PersonField::OtherName,
    PersonField::BirthPlace,
    PersonField::Contact,
];

/// A record's history, divided at the event.
struct Since {
    versions: History,
    /// How many versions follow the event.
    later: usize,
    /// The event made a version of the record.
    is_party: bool,
    /// A later request is open, to move or to take back another event.
    has_other_request: bool,
}

impl Since {
    /// `earlier` holds versions whose commands are known to precede the event. Any other command
    /// in the event's log entry may have followed it, unless both have their place in an update.
    fn read(
        work: &Work<'_>,
        person: PersonId,
        event: &PersonVersion,
        earlier: &[PersonVersion],
    ) -> Result<Self, ViewFault> {
        let versions = work.history(person)?;
        let made = versions.iter().position(|it| is_part_of(it, event));
        let follows = |version: &&PersonVersion| {
            let marks = version.revision.update.zip(event.revision.update);
            version.provenance.position.index >= event.provenance.position.index
                && marks.is_none_or(|(own, reverted)| own.sequence >= reverted.sequence)
                && !earlier.iter().any(|other| is_part_of(version, other))
        };
        let later = made.unwrap_or_else(|| versions.iter().take_while(follows).count());
        let request = versions[0].revision.request;
        let has_other_request = request.is_some_and(|(asked, by)| {
            versions[..later].iter().any(|it| it.version == by)
                && made.is_none_or(|at| versions[at].version != asked.event)
        });
        // Where the person lived decided which ward must confirm, but made no version.
        let open_move = work.view.open_move(person)?;
        // A request that is open cannot have been open during another move of the same person.
        let home = |at: usize| versions.get(at).map(PersonVersion::official_residence);
        let has_moved = event.provenance.command == CommandName::ConfirmMove
            && made.is_some_and(|at| home(at) != home(at + 1));
        let waits_to_move =
            open_move.is_some_and(|it| has_moved || it.requested.time > event.provenance.time);
        Ok(Self {
            later,
            has_other_request: has_other_request || waits_to_move,
            is_party: made.is_some(),
            versions,
        })
    }

    /// The record just after the event, unless it was registered later.
    fn then(&self) -> Option<&PersonVersion> {
        self.versions.get(self.later)
    }

    /// The record just before the event.
    fn before(&self) -> Option<&PersonVersion> {
        self.versions.get(self.later + usize::from(self.is_party))
    }

    /// The versions from [`Self::before`] on.
    fn span(&self) -> impl Iterator<Item = &PersonVersion> {
        let count = self.later + usize::from(self.is_party) + 1;
        self.versions.iter().take(count)
    }

    /// The later versions, with the values that the event replaced.
    fn without_event(&self) -> Vec<PersonVersion> {
        let Some((before, made)) = self.before().zip(self.then()) else {
            return Vec::new();
        };
        let fields = FIELDS.iter().map(|info| info.field);
        let changed = fields.filter(|field| before.data.value(*field) != made.data.value(*field));
        let mut later = self.versions[..self.later].to_vec();
        for field in changed {
            for version in &mut later {
                Arc::make_mut(&mut version.data).copy_field(field, &before.data);
            }
        }
        later
    }

    /// The later events that still count.
    fn events(&self) -> impl Iterator<Item = (&PersonVersion, EventEffect)> {
        let then = self.then().map(|it| it.version);
        standing(&self.versions).take_while(move |(made, _)| Some(made.version) > then)
    }

    /// Whether anything has happened to the record since that could have turned out otherwise.
    fn is_touched(&self) -> bool {
        let is_significant = |(made, effect): (&PersonVersion, EventEffect)| {
            let previous = self.versions.iter().find(|it| it.version < made.version);
            effect != EventEffect::Fields
                || made.late_change.is_some()
                || previous.is_some_and(|it| !have_same_data(&it.data, &made.data))
        };
        self.then().is_none_or(|then| {
            !read_alike(then, &self.versions[0])
                || has_merged_since(then, &self.versions[0])
                || self.has_other_request
                || self.events().any(is_significant)
        })
    }
}

fn have_same_data(one: &PersonData, other: &PersonData) -> bool {
    let mut fields = FIELDS.iter().map(|info| info.field);
    fields.all(|field| INERT.contains(&field) || one.value(field) == other.value(field))
}

fn has_merged_since(then: &PersonVersion, now: &PersonVersion) -> bool {
    let mut added = now.links.iter().skip(then.links.len());
    added.any(|link| link.tie.is_of_records())
}

/// Whether two versions of a record say the same to the rules.
fn read_alike(one: &PersonVersion, other: &PersonVersion) -> bool {
    let links = |version: &PersonVersion| {
        let valid = version.links.iter().filter(|link| !link.is_void());
        let facts = |link: &Link| {
            let end = link.ended.as_ref().map(|end| (end.how, end.date));
            (link.tie, link.person, link.since, link.from_forms, end)
        };
        let mut links = Vec::from_iter(valid.map(facts));
        links.sort_by_key(|&(tie, person, since, ..)| (tie, person, since));
        links
    };
    let queries = |version: &PersonVersion| {
        let findings = version.findings.iter().cloned();
        BTreeSet::from_iter(findings.filter(|it| it.code.is_of_family()))
    };
    let are_entered = one.entered.is_some() && other.entered.is_some();
    (one.pin, &one.death, one.residence, one.is_voided())
        == (other.pin, &other.death, other.residence, other.is_voided())
        && have_same_data(&one.data, &other.data)
        && (!are_entered || have_same_data(&as_entered(one), &as_entered(other)))
        && links(one) == links(other)
        && queries(one) == queries(other)
}

/// Completes a derived change that takes an event back: reopens what the event closed, and flags
/// the records that may differ from a history without the event.
pub(crate) fn check(work: &Work<'_>, change: &mut Change) -> Result<(), ViewFault> {
    let is_checked = matches!(work.envelope.command, Command::RevertEvent(_))
        && work.has(Feature::CheckedReversals);
    let reverted = change.amends.as_ref().filter(|it| it.date.is_none());
    let Some(event) = reverted.filter(|_| is_checked).map(|it| it.event.clone()) else {
        return Ok(());
    };
    let records = around(work, &event, change)?;
    for (person, since) in records.iter().filter(|(_, since)| since.is_party) {
        // A voiding has also closed the task of each namesake who might be the same person.
        let mut findings = since.before().into_iter().flat_map(|it| &it.findings);
        if event.is_voided() && findings.any(|it| it.duplicate() == Some(event.person)) {
            stage(work, change, *person)?;
        }
    }
    for staged in &mut change.records {
        if let Some(since) = records.get(&staged.after.person) {
            reopen(work, since, staged);
        }
    }
    let subject = &records[&event.person];
    let mut inexact = BTreeSet::new();
    if is_inert(subject, &event) {
        inexact.extend(has_merged_since(&event, &subject.versions[0]).then_some(event.person));
    } else {
        let touched = records.iter().filter(|(_, since)| since.is_touched());
        let mut touched = BTreeSet::from_iter(touched.map(|(person, _)| *person));
        if !touched.is_empty() {
            touched.extend(later_namesakes(work, &event, &records)?);
        }
        let spread = Spread::of(work, &event, &touched)?;
        let is_disturbed = !spread.reached.is_empty();
        inexact.extend(unrestored(&records, change, is_disturbed));
        inexact.extend(unrestored_seats(
            work,
            &event,
            &records,
            change,
            is_disturbed,
        )?);
        inexact.extend(spread.reached.into_keys());
        if spread.is_cut_short {
            flag(work, change, event.person, FindingCode::TooManyCandidates)?;
        }
    }
    if !inexact.is_empty() {
        // The officer learns of the tasks from this record's finding.
        inexact.insert(event.person);
    }
    inexact
        .into_iter()
        .try_for_each(|person| flag(work, change, person, FindingCode::ReversalToCheck))
}

/// Returns the records that the event or its reversal changes, and their neighbours.
fn around(
    work: &Work<'_>,
    event: &PersonVersion,
    change: &Change,
) -> Result<BTreeMap<PersonId, Since>, ViewFault> {
    let result = |person| {
        let mut results = change.records.iter().map(|staged| &staged.after);
        results.find(|after| after.person == person)
    };
    let mut queue = Vec::from_iter(change.records.iter().rev().map(|it| it.after.person));
    let (mut records, mut earlier, mut homes) = (BTreeMap::new(), Vec::new(), BTreeSet::new());
    while let Some(person) = queue.pop() {
        if records.contains_key(&person) {
            continue;
        }
        let since = Since::read(work, person, event, &earlier)?;
        if since.is_party {
            let older = since.versions[since.later + 1..].iter();
            let position = event.provenance.position;
            earlier.extend(
                older
                    .filter(|it| it.provenance.position == position)
                    .cloned(),
            );
        }
        if since.is_party || result(person).is_some() {
            let versions = Vec::from_iter(since.span().chain(result(person)));
            queue.extend(neighbours(work, &versions)?);
            if person == event.person {
                // Namesakes are found by every name and ward that the record has or would have had.
                let unchanged = since.without_event();
                let versions = since.versions.iter().chain(&unchanged);
                queue.extend(neighbours(work, &Vec::from_iter(versions))?);
            }
            for home in versions.iter().filter_map(|it| it.household()) {
                // A household that the reversal founds is not stored yet.
                if home.get() < work.counters.next_household && homes.insert(home) {
                    queue.extend(HouseholdPast::read(work, home, event)?.members);
                }
            }
        }
        records.insert(person, since);
    }
    Ok(records)
}

/// Returns the records that were entered after the event, and might have been taken for duplicates
/// of its persons. Without the event, those might have followed a neighbour or lost their address.
fn later_namesakes(
    work: &Work<'_>,
    event: &PersonVersion,
    records: &BTreeMap<PersonId, Since>,
) -> Result<Vec<PersonId>, ViewFault> {
    let versions = records.values().flat_map(Since::span);
    let wards = BTreeSet::from_iter(versions.filter_map(|it| it.data.permanent_residence.ward));
    let mut namesakes = Vec::new();
    for party in records.values().filter(|since| since.is_party) {
        let data = &party.versions[0].data;
        for ward in wards.iter().chain(&data.birth_registration_place.ward) {
            for person in work.candidates(&Term::of_resident(data, *ward), Search::Namesakes)? {
                let first = work.version_at(person, VersionNumber(1))?;
                let is_later = first.provenance.position.index > event.provenance.position.index;
                namesakes.extend(is_later.then_some(person));
            }
        }
    }
    Ok(namesakes)
}

/// Whether the event changed only fields on which no rule decides.
fn is_inert(subject: &Since, event: &PersonVersion) -> bool {
    event.late_change.is_none()
        && subject.before().is_some_and(|before| {
            EventEffect::of(Some(before), event) == Some(EventEffect::Fields)
                && read_alike(before, event)
        })
}

/// Returns the records that the reversal does not leave as they were before the event. If later
/// commands have disturbed their neighbours, that cannot be known of any record of the event.
fn unrestored(
    records: &BTreeMap<PersonId, Since>,
    change: &Change,
    is_disturbed: bool,
) -> Vec<PersonId> {
    let unrestored = records.iter().filter(|(person, since)| {
        let mut results = change.records.iter().map(|staged| &staged.after);
        let result = results.find(|after| after.person == **person);
        let result = result.unwrap_or(&since.versions[0]);
        is_disturbed && since.is_party || !since.before().is_some_and(|it| read_alike(it, result))
    });
    unrestored.map(|(person, _)| *person).collect()
}

/// The same for the members of the households that the event changed.
fn unrestored_seats(
    work: &Work<'_>,
    event: &PersonVersion,
    records: &BTreeMap<PersonId, Since>,
    change: &Change,
    is_disturbed: bool,
) -> Result<Vec<PersonId>, ViewFault> {
    let parties = records.values().filter(|since| since.is_party);
    let homes = parties.filter_map(|since| since.before()?.household());
    let mut members = Vec::new();
    for home in BTreeSet::from_iter(homes) {
        let past = HouseholdPast::read(work, home, event)?;
        if let Some((before, made)) = past.before.zip(past.made) {
            let stored = work.household(home)?;
            let result = change.households.staged(home).unwrap_or(&stored);
            members.extend(reseated(&before, if is_disturbed { &made } else { result }));
        }
    }
    Ok(members)
}

/// Restores the findings that the event closed, unless a later correction would have closed them.
fn reopen(work: &Work<'_>, since: &Since, staged: &mut Staged) {
    let is_corrected = since.events().any(|(made, _)| {
        let command = made.provenance.command;
        matches!(
            command,
            CommandName::CorrectPerson | CommandName::ChangePerson
        )
    });
    let Some((before, made)) = since.before().zip(since.then()).filter(|_| !is_corrected) else {
        return;
    };
    let Staged {
        before: current,
        after,
        event,
    } = staged;
    let open = findings::of(work, current.as_ref(), after, *event, Vec::new());
    let closed = before.findings.iter().filter(|finding| {
        !made.findings.contains(finding)
            && !open.contains(finding)
            && !finding.code.is_of_family()
            && finding.code != FindingCode::VoidRequested
    });
    after.findings.extend(closed.cloned());
}

/// Gives a task to a person's record, or to the one that it was merged into.
fn flag(
    work: &Work<'_>,
    change: &mut Change,
    person: PersonId,
    code: FindingCode,
) -> Result<(), ViewFault> {
    let person = work.history(person)?[0].merged_into().unwrap_or(person);
    let finding = Finding::new(code, "history");
    let is_staged = change.records.iter().any(|it| it.after.person == person);
    if (is_staged || !work.record(person)?.findings.contains(&finding))
        && let Some(result) = stage(work, change, person)?
        && !result.findings.contains(&finding)
    {
        result.findings.push(finding);
    }
    Ok(())
}

/// Returns a record's next version, which is added to the change unless the record is closed.
fn stage<'c>(
    work: &Work<'_>,
    change: &'c mut Change,
    person: PersonId,
) -> Result<Option<&'c mut PersonVersion>, ViewFault> {
    if change.records.iter().all(|it| it.after.person != person) {
        let current = work.record(person)?;
        if !current.is_closed() {
            let (mut next, entered) = (work.successor(&current), opened(work, &current)?);
            next.entered = entered.entered;
            next.entered_mut().words = Words::between(&entered.data, &current.data);
            change.also(&current, next, EventKind::KinChanged);
        }
    }
    let mut results = change.records.iter_mut().map(|staged| &mut staged.after);
    Ok(results.find(|after| after.person == person))
}

/// The finding of a kept record that stands for the task of a closed one.
fn inherited() -> Finding {
    Finding::new(FindingCode::ReversalToCheck, "links.closed_record")
}

/// Passes the task of a record that a merge closes to the kept one.
pub(crate) fn inherit_task(closed: &PersonVersion, kept: &mut PersonVersion) {
    if closed.has_finding(FindingCode::ReversalToCheck) && !kept.findings.contains(&inherited()) {
        kept.findings.push(inherited());
    }
}

/// Takes from a kept record the task that it inherited with the version `merged`.
pub(crate) fn return_task(
    work: &Work<'_>,
    merged: VersionNumber,
    kept: &mut PersonVersion,
) -> Result<(), ViewFault> {
    let finding = inherited();
    if kept.findings.contains(&finding) {
        let before = work.version_at(kept.person, VersionNumber(merged.get() - 1))?;
        (kept.findings).retain(|it| *it != finding || before.findings.contains(it));
    }
    Ok(())
}
