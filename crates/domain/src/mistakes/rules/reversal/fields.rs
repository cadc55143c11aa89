//! Amends an event that entered values into a record: a correction, a dated change, a stay, or a
//! relative who has no record. A family's stay is one event in several records.

use std::sync::Arc;

use super::event::{Event, HouseholdPast, Party};
use super::{Stop, blocked_by, stays};
use crate::civil::rules::link_eligibility;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::Work;
use crate::law::Rule;
use crate::mistakes::revision::Amendment;
use crate::mistakes::rules::duplicate;
use crate::person::rules::findings;
use crate::person::timeline::Item;
use crate::residence::rules::stay;
use crate::{
    CalendarDate, CommandName, DeathDate, EventKind, PersonField as Field, PersonVersion,
    RegisterStay, Rejection, RelationshipRole, RevertRule,
};

fn changes(item: Item, old: &PersonVersion, new: &PersonVersion) -> bool {
    item.value(&old.data) != item.value(item.stated_by(new))
}

/// Returns the items that the event entered.
pub(super) fn items(party: &Party) -> Vec<Item> {
    Item::all()
        .filter(|it| changes(*it, &party.before, &party.made))
        .collect()
}

/// Returns the command that would register the event's stay or absence, if it entered one.
pub(super) fn stay_begun(party: &Party) -> Option<RegisterStay> {
    let (old, new) = (&party.before.data, &party.made.data);
    let stay = if old.temporary_residence != new.temporary_residence {
        let is_end = party.made.provenance.command == CommandName::EndStay;
        stays::term(&party.before, &party.made).filter(|_| !is_end)?
    } else if old.temporary_absence != new.temporary_absence {
        new.temporary_absence.as_ref()?
    } else {
        return None;
    };
    Some(RegisterStay {
        pin: super::parting::pin_of(party)?,
        absence: stay.absence(),
        place: stay.place().clone(),
        from: party.date()?,
        until: stay.until()?,
        host: stay.host().cloned(),
    })
}

pub(super) fn revert(work: &Work<'_>, mut event: Event) -> Result<Change, Stop> {
    for party in event.own_mut() {
        for item in items(party) {
            check_later(party, item)?;
            check_users(work, party, item)?;
            match item {
                Item::Field(Field::TemporaryResidence) => stays::restore(work, party),
                _ => party.restore(item),
            }
            if matches!(item, Item::Field(Field::PermanentResidence)) {
                forget_later_lists(party);
            }
        }
    }
    finish(work, event, None)
}

/// Withdraws the relations to heads whom a form matched only at its wrong address. The derivation
/// reads the form again.
fn forget_later_lists(party: &mut Party) {
    let (known, entered) = (party.made.listed(), party.next.entered_mut());
    let count = entered.listed.len();
    entered.listed.retain(|it| known.contains(it));
    entered.is_list_read &= entered.listed.len() == count;
}

pub(super) fn redate(work: &Work<'_>, mut event: Event, day: CalendarDate) -> Result<Change, Stop> {
    for party in event.own_mut() {
        redate_one(work, party, day)?;
    }
    finish(work, event, Some(day.into()))
}

fn redate_one(work: &Work<'_>, party: &mut Party, day: CalendarDate) -> Result<(), Stop> {
    let earlier =
        Vec::from_iter(party.stored.iter().rev().filter(|it| {
            it.revision.amends.map_or(it.version, |it| it.event) < party.made.version
        }));
    let command = party.made.provenance.command;
    for item in items(party) {
        check_later(party, item)?;
        let has_order = matches!(
            item,
            Item::Field(Field::Spouse | Field::TemporaryResidence | Field::TemporaryAbsence)
        );
        // A stay may precede one that was registered ahead.
        let has_terms =
            matches!(item, Item::Field(Field::TemporaryResidence)) && work.has(Feature::StayTerms);
        let (timeline, entered) = (item.timeline(&earlier), party.made.day_entered());
        let mut later = timeline.since(day).iter().skip(1);
        if has_order && later.any(|span| !has_terms || span.from <= Some(entered)) {
            let rules = vec![Rule::EndsAfterBeginning];
            return Err(match command.is_of_links() {
                true => Rejection::LinkRefused { rules },
                false => Rejection::ResidenceRefused { rules },
            }
            .into());
        }
    }
    if command == CommandName::RegisterMarriage
        && link_eligibility::is_under(Rule::MarriageAge, &party.next, day)
    {
        return Err(Rejection::LinkRefused {
            rules: vec![Rule::MarriageAge],
        }
        .into());
    }
    if let Some(stay) = stay_begun(party) {
        let field = if stay.absence.is_some() {
            Field::TemporaryAbsence
        } else {
            Field::TemporaryResidence
        };
        let right = stay::registered(work, &RegisterStay { from: day, ..stay }, &party.before);
        let right = right.map_err(|rules| Rejection::ResidenceRefused { rules })?;
        Arc::make_mut(&mut party.next.data).copy_field(field, &right.data);
    }
    Ok(())
}

/// Refuses if a later event has replaced the value. Dated changes do not depend on each other.
fn check_later(party: &Party, item: Item) -> Result<(), Stop> {
    let is_dated = |it: &PersonVersion| it.provenance.command == CommandName::ChangePerson;
    blocked_by(
        party
            .later(|old, new| changes(item, old, new) && !(is_dated(&party.made) && is_dated(new))),
    )
}

/// Refuses if a later event has relied on the value.
fn check_users(work: &Work<'_>, party: &Party, item: Item) -> Result<(), Stop> {
    use CommandName::{MergeRecords, RecordDeath};
    let Item::Field(field) = item else {
        return Ok(());
    };
    let is_of_marriage = |it: &PersonVersion| {
        let link = it
            .link_made()
            .or(it.link_ended())
            .map(|at| &party.next.links[at]);
        link.is_some_and(|it| it.tie == RelationshipRole::Spouse && !it.is_void())
    };
    blocked_by(party.later(|old, new| {
        let has_moved = old.official_residence() != new.official_residence();
        let is_new_home = |it| {
            work.units
                .is_same_commune(it, &new.data.permanent_residence)
        };
        match (field, new.provenance.command) {
            (Field::Name | Field::BirthDate | Field::Sex, MergeRecords) => true,
            (Field::BirthDate, RecordDeath) => party
                .next
                .death
                .iter()
                .any(|it| it.date.certainly_before(party.before.data.birth_date)),
            (Field::BirthDate, CommandName::RegisterMarriage) => new.since.is_some_and(|day| {
                link_eligibility::is_under(Rule::MarriageAge, &party.before, day)
            }),
            (Field::Sex | Field::MaritalStatus | Field::Spouse, _) => is_of_marriage(new),
            (Field::Nationalities, CommandName::EndResidence) => {
                new.residence.and_then(|it| it.ending())
                    == Some(crate::ResidenceEnding::NationalityLost)
            }
            (Field::PermanentResidence | Field::Household, _) => has_moved,
            // The move would have ended the stay that returns.
            (Field::TemporaryResidence, _) => {
                let mut stay = party.before.data.stay_terms();
                has_moved && stay.any(|it| is_new_home(it.place()))
            }
            (Field::TemporaryAbsence, _) => {
                has_moved
                    && party.before.data.temporary_absence.is_some()
                    && !is_new_home(&old.data.permanent_residence)
            }
            _ => false,
        }
    }))?;
    if let (Field::Household | Field::PermanentResidence, Some(id)) =
        (field, party.next.household())
    {
        blocked_by(HouseholdPast::read(work, id, &party.made)?.appointment())?;
    }
    Ok(())
}

fn finish(work: &Work<'_>, mut event: Event, date: Option<DeathDate>) -> Result<Change, Stop> {
    let party = &mut event.parties[0];
    let (items, current) = (items(party), party.stored[0].clone());
    if items.is_empty() && !party.made.is_confirmation() {
        return Err(RevertRule::NoEvent.into());
    }
    // Of the dated changes that remain, the latest gives the value.
    let mut marked = party.next.clone();
    marked.revision.amends = Some(Amendment {
        event: party.made.version,
        date,
    });
    let versions = Vec::from_iter(party.stored.iter().rev().chain([&marked]));
    for item in items.into_iter().filter(|it| it.is_changeable()) {
        if let Some(last) = item.timeline(&versions).last() {
            item.copy(
                item.stated_by(last.source),
                Arc::make_mut(&mut party.next.data),
            );
        }
    }
    party
        .next
        .findings
        .extend(findings::due(work.units, &current, &party.next.data));
    let mut rebound = None;
    if current.data.cmnd != party.next.data.cmnd && !current.is_test() {
        if let Some(cmnd) = &party.next.data.cmnd
            && let Some(holder) = work.view.person_by_cmnd(cmnd)?
            && work.record(holder)?.merged_into() != Some(current.person)
        {
            return Err(Rejection::CmndAlreadyRegistered.into());
        }
        rebound = current
            .data
            .cmnd
            .map_or(Ok(None), |it| duplicate::card_of_closed(work, &current, it))?;
    }
    let kind = match (party.made.provenance.command, date.is_some()) {
        (CommandName::CorrectPerson, _) => EventKind::PersonCorrected,
        (CommandName::ChangePerson, _) => EventKind::PersonChanged,
        (CommandName::RegisterMarriage, true) | (CommandName::EndMarriage, false) => {
            EventKind::MarriageRegistered
        }
        (CommandName::RegisterMarriage | CommandName::EndMarriage, _) => EventKind::MarriageEnded,
        (CommandName::RecogniseParent, true) => EventKind::ParentageRegistered,
        (CommandName::RecogniseParent, false) => EventKind::ParentageEnded,
        _ => EventKind::StayChanged,
    };
    let mut change = event.into_change(kind, date);
    change.then(rebound);
    Ok(change)
}
