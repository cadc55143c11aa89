//! Amends a move, the end of a permanent residence, or the appointment of a head.

use std::sync::Arc;

use super::event::{Event, HouseholdPast, Party, standing};
use super::{Stop, blocked_by, stays};
use crate::civil::entered::household_number;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::reads::History;
use crate::engine::rules::work::Work;
use crate::law::Rule;
use crate::mistakes::revision::{EventEffect, Standing};
use crate::person::timeline::Item;
use crate::residence::rules::households::Households;
use crate::residence::rules::permanent::{is_founded_by, is_newest};
use crate::values::address::streets_agree;
use crate::values::limits::HOUSEHOLD_MEMBERS_MAX;
use crate::{
    CalendarDate, EventKind, HouseholdId, HouseholdVersion, Member, PersonField as Field,
    PersonVersion, Rejection, RelationToHead, RelationshipRole, Residence, RevertRule, Text,
    VersionNumber,
};

fn refused(rule: Rule) -> Stop {
    Rejection::ResidenceRefused { rules: vec![rule] }.into()
}

fn kind(after: &PersonVersion) -> EventKind {
    match after.data.permanent_residence.is_empty() {
        true => EventKind::ResidenceEnded,
        false => EventKind::ResidenceRegistered,
    }
}

fn later_move(party: &Party) -> Option<&PersonVersion> {
    party
        .later(|old, new| old.official_residence() != new.official_residence() && !new.is_upgrade())
}

/// Returns everybody who moved to their earlier residence. Later entries about the households
/// refuse this only if `is_strict`; otherwise they stand.
pub(super) fn revert(work: &Work<'_>, mut event: Event, is_strict: bool) -> Result<Change, Stop> {
    for party in event.own().filter(|_| is_strict) {
        blocked_by(later_move(party))?;
        blocked_by(party.later(|old, new| {
            let is_changed = old.data.temporary_residence != new.data.temporary_residence;
            let mut terms = new.data.stay_terms().filter(|_| is_changed);
            terms.any(|it| {
                party.next.data.temporary_residence.is_some()
                    && work
                        .units
                        .is_same_commune(it.place(), &party.before.data.permanent_residence)
            })
        }))?;
        let person = Some(party.next.person);
        if let Some(id) = party.next.household() {
            let past = HouseholdPast::read(work, id, &party.made)?;
            if past.before.is_none() || work.household(id)?.last_head() == person {
                check_household(work, id, &past)?;
            }
        }
        if let Some(id) = party.before.household() {
            let past = HouseholdPast::read(work, id, &party.made)?;
            let was_head = past.before.iter().any(|it| it.head() == person);
            // An appointment has entered a new relation for a member whom the event only confirmed.
            let has_stayed = party.next.household() == Some(id);
            blocked_by(past.appointment().filter(|_| was_head || has_stayed))?;
        }
    }
    for party in event.parties.iter_mut().filter(|it| it.is_own) {
        event.households.leave(work, &party.next)?;
        if party.next.data.current_residence == party.next.data.permanent_residence {
            party.restore(Item::Field(Field::CurrentResidence));
        }
        match work.has(Feature::StayTerms) {
            true => stays::restore(work, party),
            false => party.restore_unchanged(Item::Field(Field::TemporaryResidence)),
        }
        for field in [Field::CurrentResidence, Field::TemporaryAbsence] {
            party.restore_unchanged(Item::Field(field));
        }
        party.restore(Item::Field(Field::PermanentResidence));
        party.restore(Item::Field(Field::Household));
        reseat(work, party, &mut event.households)?;
    }
    restore_forms(work, &mut event)?;
    let kind = kind(&event.subject().next);
    Ok(event.into_change(kind, None))
}

/// Restores the forms that the event rewrote, and the seats that it gave them or took from them.
pub(super) fn restore_forms(work: &Work<'_>, event: &mut Event) -> Result<(), Stop> {
    for party in event.parties.iter_mut().filter(|it| !it.next.is_closed()) {
        party.restore_unchanged(Item::Field(Field::Household));
        let [before, made, now] = [&party.before, &party.made, &party.next];
        if !party.is_own
            && before.residence != made.residence
            && made.residence == now.residence
            && (&before.data.household, &before.data.permanent_residence)
                == (&now.data.household, &now.data.permanent_residence)
            && !stays_head(work, party)?
        {
            event.households.leave(work, now)?;
            reseat(work, party, &mut event.households)?;
        }
    }
    Ok(())
}

/// Whether a person heads a household, other than an unchanged one that the event gave them in
/// place of their seat.
fn stays_head(work: &Work<'_>, party: &Party) -> Result<bool, Stop> {
    let Some(id) = party.next.household() else {
        return Ok(false);
    };
    if work.household(id)?.head() != Some(party.next.person) {
        return Ok(false);
    }
    let past = HouseholdPast::read(work, id, &party.made)?;
    Ok(party.before.residence.is_none() || past.before.is_some() || !past.later.is_empty())
}

/// Gives a person the residence and the place in a household that they had before the event.
pub(super) fn reseat(
    work: &Work<'_>,
    party: &mut Party,
    households: &mut Households,
) -> Result<(), Stop> {
    let next = &mut party.next;
    next.residence = party.before.residence;
    next.entered_mut().household_number = party
        .before
        .entered
        .as_ref()
        .and_then(|it| it.household_number.clone());
    let Some(id) = next.household() else {
        return Ok(());
    };
    let then = HouseholdPast::read(work, id, party.left.as_ref().unwrap_or(&party.made))?
        .before
        .ok_or(RevertRule::NoEvent)?;
    let place = |person| then.members.iter().position(|it| it.person == person);
    let at = place(next.person).ok_or(RevertRule::NoEvent)?;
    let now = households.of(work, id)?;
    if now.living().count() >= HOUSEHOLD_MEMBERS_MAX {
        return Err(refused(Rule::HouseholdSize));
    }
    // The migration finds no number for a household once those whose forms gave it have left.
    let may_have_lost_number = now.members.is_empty() || then.number.is_none();
    if may_have_lost_number && now.number.is_none() && work.has(Feature::HouseholdNumbers) {
        now.number = household_number(&party.before).and_then(|it| Text::new(it).ok());
    }
    let mut seat = Member {
        gone: next.is_gone(),
        ..then.members[at].clone()
    };
    let head = |it: &HouseholdVersion| {
        it.last_head()
            .map(|it| work.record(it).map(|head| head.merged_into().unwrap_or(it)))
            .transpose()
    };
    let (old_head, new_head) = (head(&then)?, head(now)?);
    // A parting may have given the household back to the record that a merge had closed.
    let old_links = old_head
        .map(|it| work.record(it))
        .transpose()?
        .map(|it| it.links);
    let is_same_head = new_head == old_head
        || old_links
            .iter()
            .flatten()
            .any(|it| it.tie == RelationshipRole::ClosedRecord && Some(it.person) == new_head);
    if seat.to_head == RelationToHead::HEAD && now.head().is_some() && !seat.gone {
        (seat.to_head, seat.entered) = (RelationToHead::former_head(), None);
    } else if seat.to_head != RelationToHead::HEAD && new_head.is_some() && !is_same_head {
        (seat.to_head, seat.entered) = (RelationToHead::member(), None);
    }
    // The household's address may have been corrected since. A former spouse does not follow.
    let data = Arc::make_mut(&mut next.data);
    let follows = !seat.from_form
        || seat.to_head != RelationToHead::former_spouse()
            && streets_agree(&data.permanent_residence, &then.place);
    if now.place != then.place
        && !follows
        && !work
            .units
            .is_same_commune(&data.permanent_residence, &now.place)
    {
        next.residence = None;
        return Ok(());
    }
    if now.place != then.place && follows {
        if data.current_residence == data.permanent_residence {
            data.current_residence.clone_from(&now.place);
        }
        data.permanent_residence.clone_from(&now.place);
    }
    let earlier = now
        .members
        .iter()
        .take_while(|it| place(it.person).is_some_and(|it| it < at))
        .count();
    now.members.insert(earlier, seat);
    Ok(())
}

/// Refuses if the household has got another head, or a member who is still there, since the event.
fn check_household(work: &Work<'_>, id: HouseholdId, past: &HouseholdPast) -> Result<(), Stop> {
    blocked_by(past.appointment())?;
    for member in &work.household(id)?.members {
        let lists = |it: &HouseholdVersion| {
            it.members
                .iter()
                .any(|it| (it.person, it.from_form) == (member.person, member.from_form))
        };
        if !past.made.as_deref().is_some_and(lists) {
            blocked_by(past.later.iter().rfind(|it| lists(&it.0)).map(|it| &*it.1))?;
        }
    }
    Ok(())
}

pub(super) fn revert_head(work: &Work<'_>, mut event: Event) -> Result<Change, Stop> {
    let made = &event.subject().made;
    let id = made.household().ok_or(RevertRule::NoEvent)?;
    let past = HouseholdPast::read(work, id, made)?;
    // Versions of a household from below level 5 have no number, but its members' records do.
    let earlier = VersionNumber(made.version.get().saturating_sub(1));
    let earlier = work.version_at(made.person, earlier)?;
    let appointed = work.version_at(made.person, made.version)?;
    if let (Some(before), Some(after)) = (&past.before, &past.made) {
        check_household(work, id, &past)?;
        let now = event.households.of(work, id)?;
        let number = now.number.as_ref().map(Text::as_str);
        if work.has(Feature::HouseholdNumbers) && number == household_number(&appointed) {
            now.number = household_number(&earlier).and_then(|it| Text::new(it).ok());
        }
        // A member who has left since took the new relation along.
        for member in &after.members {
            let lacks =
                |it: &HouseholdVersion| it.members.iter().all(|it| it.person != member.person);
            blocked_by(
                past.later
                    .iter()
                    .rfind(|it| lacks(now) && lacks(&it.0))
                    .map(|it| &*it.1),
            )?;
        }
        let readdressed = past.later.iter().rfind(|it| it.0.place != after.place);
        blocked_by(
            readdressed
                .filter(|_| now.place != after.place)
                .map(|it| &*it.1),
        )?;
        for member in &mut now.members {
            let earlier = before.members.iter().find(|it| it.person == member.person);
            (member.to_head, member.entered) = match earlier {
                Some(it)
                    if it.to_head != RelationToHead::HEAD
                        || member.gone
                        || before.last_head() == Some(it.person) =>
                {
                    (it.to_head.clone(), it.entered.clone())
                }
                _ if before.last_head() == Some(member.person) => (RelationToHead::HEAD, None),
                _ => (RelationToHead::member(), None),
            };
        }
        // A household that lost its head below level 4 does not name that one.
        let founder = work.view.first_household(id)?.and_then(|it| it.last_head());
        (now.place, now.former_head) = (before.place.clone(), before.last_head().or(founder));
    }
    restore_forms(work, &mut event)?;
    Ok(event.into_change(EventKind::HeadChanged, None))
}

pub(super) fn redate(work: &Work<'_>, mut event: Event, day: CalendarDate) -> Result<Change, Stop> {
    if event.effect == EventEffect::Head {
        check_term(work, event.subject(), day)?;
        return Ok(event.into_change(EventKind::HeadChanged, Some(day.into())));
    }
    for party in event.own_mut() {
        blocked_by(later_move(party))?;
        if !is_newest(&party.before, day) {
            return Err(refused(Rule::EndsAfterBeginning));
        }
        if party
            .next
            .death
            .iter()
            .any(|it| it.date.certainly_before(day.into()))
            && Some(day) > party.date()
        {
            return Err(refused(Rule::ResidentsLive));
        }
        if let Some(id) = party.made.household() {
            let past = HouseholdPast::read(work, id, &party.made)?;
            if past.before.is_some() && !is_founded_by(work, id, day)? {
                return Err(refused(Rule::EndsAfterBeginning));
            }
            for (_, later) in past
                .later
                .iter()
                .filter(|it| past.before.is_none() && it.1.provenance.command.is_of_residence())
            {
                let date = Standing::of(later, &work.history(later.person)?).date();
                blocked_by(
                    (party.date()..Some(day))
                        .contains(&date)
                        .then_some(&**later),
                )?;
            }
        }
        // A new household at the same address keeps the date of the residence.
        let stays = party.before.official_residence().is_some()
            && party.before.data.permanent_residence == party.made.data.permanent_residence;
        if let Some(
            Residence::Registered { since, .. }
            | Residence::Ended { since, .. }
            | Residence::Emigrated { since },
        ) = &mut party.next.residence
            && !stays
        {
            *since = day;
        }
    }
    let kind = kind(&event.subject().next);
    Ok(event.into_change(kind, Some(day.into())))
}

/// Checks that an appointment keeps its place among those of the household.
fn check_term(work: &Work<'_>, head: &Party, day: CalendarDate) -> Result<(), Stop> {
    let id = head.made.household().ok_or(RevertRule::NoEvent)?;
    let past = HouseholdPast::read(work, id, &head.made)?;
    blocked_by(past.appointment())?;
    let previous = past.before.and_then(|it| it.last_head());
    let versions = previous.map_or(Ok(History::default()), |it| work.history(it))?;
    let overtakes = standing(&versions).any(|(it, effect)| {
        effect == EventEffect::Head
            && it.household() == Some(id)
            && (it.person, it.version) != (head.made.person, head.made.version)
            && Standing::of(it, &versions).date() > Some(day)
    });
    let seated = if head.next.household() == Some(id) {
        &head.next
    } else {
        &head.made
    };
    if overtakes || !is_newest(seated, day) {
        return Err(refused(Rule::EndsAfterBeginning));
    }
    Ok(())
}
