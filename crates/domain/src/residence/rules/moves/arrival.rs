//! Applies the rules of residence to a move request, and registers its persons together.

use super::{field, refused};
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::{Held, Rule};
use crate::residence::moves::{Destination, Move, MoveRule, MoverState};
use crate::residence::rules::{numbers, permanent, stay};
use crate::values::limits::HOUSEHOLD_MEMBERS_MAX;
use crate::{CalendarDate, EventKind, Member, PersonVersion, RegisterStay, Rejection, ViewFault};

/// Returns the registration of everybody, or an empty change while somebody waits.
///
/// A refusal tells nothing about a waiting person beyond the identity fields. The rules that need
/// the rest of the record are checked when the person's ward confirms.
pub(super) fn decide(work: &Work<'_>, request: &Move, persons: &[PersonVersion]) -> Decided {
    let command = &request.request;
    let joined = request
        .joins
        .map(|(it, _)| work.household(it))
        .transpose()?;
    let head = request.joins.map(|(_, head)| head);
    if joined
        .iter()
        .any(|it| it.head() != head || it.place != request.place)
    {
        return refused(MoveRule::HouseholdChanged, "other_pin");
    }
    let residents: Vec<&Member> = joined.iter().flat_map(|it| it.living()).collect();
    let until = match command.destination {
        Destination::Temporary(_, until) => Some(until),
        _ => None,
    };
    if persons.is_empty() {
        return Ok(Err(Rejection::PersonNotFound));
    }
    if until.is_none() && command.date > work.today() {
        return Ok(Err(permanent::in_future()));
    }
    for (at, (person, mover)) in persons.iter().zip(&request.movers).enumerate() {
        // An office may confirm a member whom only a form names.
        let is_repeated = persons[..at].iter().any(|it| it.person == person.person)
            || head == Some(person.person)
            || residents
                .iter()
                .any(|it| it.person == person.person && !it.from_form);
        let is_early = match (until, mover.state) {
            (Some(_), _) | (_, MoverState::Waiting) => {
                person.data.birth_date.certainly_after(command.date)
            }
            _ => !permanent::is_newest(person, command.date),
        };
        let rules = [
            (MoveRule::Gone, person.death.is_some()),
            (MoveRule::Repeated, is_repeated),
            (MoveRule::TooEarly, is_early),
        ];
        if let Some((rule, _)) = rules.into_iter().find(|(_, is_broken)| *is_broken) {
            return refused(rule, field(at));
        }
    }
    let waits = request
        .movers
        .iter()
        .any(|it| it.state == MoverState::Waiting);
    let decided = match until {
        Some(until) => visit(work, request, persons, until),
        None => match broken(work, request, persons, &residents, waits)? {
            rules if rules.is_empty() => Ok(settle(work, request, persons)?),
            rules => Err(rules),
        },
    };
    Ok(match decided {
        Ok(_) if waits => Ok(Change::default()),
        Ok(change) => Ok(change),
        Err(rules) => Err(Rejection::ResidenceRefused { rules }),
    })
}

/// The rules that the household would break.
fn broken(
    work: &Work<'_>,
    request: &Move,
    persons: &[PersonVersion],
    residents: &[&Member],
    waits: bool,
) -> Result<Vec<Rule>, ViewFault> {
    let mut held = Held::on(work.today());
    let is_new = matches!(request.request.destination, Destination::NewHousehold(_));
    if is_new {
        permanent::head_is_of_age(&mut held, persons);
        let is_livable = |it| permanent::is_livable(work.units, &request.place, it);
        held.to(Rule::InVietNam, persons.iter().all(is_livable));
        let given = request.request.number.as_ref();
        let is_free = numbers::is_free(work, given, persons, &request.place)?;
        held.to(Rule::NumberIsFree, is_free);
    } else {
        held.to(Rule::HeadIsThere, request.joins.is_some());
    }
    if let Some((household, _)) = request.joins {
        let exists = permanent::is_founded_by(work, household, request.request.date)?;
        held.to(Rule::EndsAfterBeginning, exists);
    }
    let others = residents
        .iter()
        .filter(|it| persons.iter().all(|new| new.person != it.person));
    held.to(
        Rule::HouseholdSize,
        others.count() + persons.len() <= HOUSEHOLD_MEMBERS_MAX,
    );
    if !request.request.consented {
        let is_needed = waits
            || !is_new
            || permanent::parts_a_household(work, persons)?
            || permanent::has_child_alone(work, persons, work.today())?;
        held.to(Rule::ResidenceConsent, !is_needed);
    }
    Ok(held.broken)
}

fn settle(work: &Work<'_>, request: &Move, persons: &[PersonVersion]) -> Result<Change, ViewFault> {
    let (mut change, place, command) = (Change::default(), &request.place, &request.request);
    let household = match request.joins {
        Some((household, _)) => household,
        None => {
            let founded = change.households.found(work, place.clone());
            let number = command
                .number
                .clone()
                .or(numbers::kept(work, persons, place)?);
            change.households.of(work, founded)?.number = number;
            founded
        }
    };
    for (person, member) in persons.iter().zip(&command.members) {
        let mut version = work.successor(person);
        change.households.leave(work, &version)?;
        permanent::enter(work.units, &mut version, household, place, command.date);
        change
            .households
            .enter(work, &version, member.to_head.clone())?;
        change.also(person, version, EventKind::ResidenceRegistered);
    }
    Ok(change)
}

fn visit(
    work: &Work<'_>,
    request: &Move,
    persons: &[PersonVersion],
    until: CalendarDate,
) -> Result<Change, Vec<Rule>> {
    let mut change = Change::default();
    let named = request.request.members.iter().zip(&request.movers);
    for (person, (member, mover)) in persons.iter().zip(named) {
        let command = RegisterStay {
            pin: member.pin,
            absence: None,
            place: request.place.clone(),
            from: request.request.date,
            until,
            host: request.request.host.clone(),
        };
        match stay::registered(work, &command, person) {
            Ok(version) => change.also(person, version, EventKind::StayChanged),
            Err(mut rules) => {
                let waits = mover.state == MoverState::Waiting;
                let of_record = [Rule::EndsAfterBeginning, Rule::StayCount];
                rules.retain(|rule| !waits || !of_record.contains(rule));
                if !rules.is_empty() {
                    return Err(rules);
                }
            }
        }
    }
    Ok(change)
}
