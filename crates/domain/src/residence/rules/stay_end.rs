//! Ends a declared absence, or the temporary residence of one person or a family (Law 68/2020/QH14
//! Art. 29).

use std::sync::Arc;

use super::stay::leave;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::Rule;
use crate::law::policy::Resource;
use crate::{EndStay, EventKind, PersonData, PersonVersion, Rejection, TemporaryStay};

/// Why the stays cannot end.
pub(crate) struct Obstacle {
    /// The place of the person concerned, among those whom the command names.
    pub(crate) at: usize,
    rejection: Rejection,
}

pub(crate) fn decide(work: &Work<'_>, command: &EndStay) -> Decided {
    let current = match work.on_record(&command.pin.into())? {
        Ok(current) => current,
        Err(rejection) => return Ok(Err(rejection)),
    };
    if command.absence {
        return Ok(end_absence(work, &current));
    }
    if command.last_day > Some(work.today()) {
        let field = String::from("last_day");
        return Ok(Err(Rejection::DateInFuture { field }));
    }
    let mut persons = vec![current];
    for (at, pin) in command.others.iter().enumerate() {
        let Some(person) = work.person(pin)? else {
            let field = format!("others[{at}]");
            return Ok(Err(Rejection::MemberNotFound { field }));
        };
        persons.push(person);
    }
    let terms = match terms(work, command, &persons) {
        Ok(terms) => terms,
        Err(obstacle) => return Ok(Err(obstacle.rejection)),
    };
    let (mut change, today) = (Change::default(), work.today());
    let since = command.since(today);
    for (person, ended) in persons.iter().zip(terms) {
        let mut version = work.successor(person);
        let data = Arc::make_mut(&mut version.data);
        leave(work.units, data, ended.place());
        // A term that the ended one had superseded must not return as lapsed.
        let is_superseded = |term: &TemporaryStay| {
            term.from() < ended.from() && ended.has_begun(today) && term.is_over(since)
        };
        let stay = data.temporary_residence.take();
        data.temporary_residence = stay.and_then(|stay| {
            stay.retain(|term| term.from() != ended.from() && !is_superseded(term))
        });
        change.also(person, version, EventKind::StayChanged);
    }
    Ok(Ok(change))
}

fn end_absence(work: &Work<'_>, current: &PersonVersion) -> Result<Change, Rejection> {
    if current.data.temporary_absence.is_none() {
        return Err(Rejection::NotResident);
    }
    let mut version = work.successor(current);
    Arc::make_mut(&mut version.data).temporary_absence = None;
    let event = EventKind::StayChanged;
    Ok(Change::new(Vec::new(), Some(current), version, event))
}

/// Returns the term that ends for each person.
pub(crate) fn terms<'a>(
    work: &Work<'_>,
    command: &EndStay,
    persons: &'a [PersonVersion],
) -> Result<Vec<&'a TemporaryStay>, Obstacle> {
    let mut terms: Vec<&TemporaryStay> = Vec::new();
    for (at, person) in persons.iter().enumerate() {
        let term = match persons[..at].iter().any(|it| it.person == person.person) {
            true => Err(refused(Rule::NamedOnce)),
            false => term_of(work, command, person, terms.first().copied()),
        };
        terms.push(term.map_err(|rejection| Obstacle { at, rejection })?);
    }
    Ok(terms)
}

/// Chooses among the terms that the actor may end. `shared` is that of the first person.
fn term_of<'a>(
    work: &Work<'_>,
    command: &EndStay,
    person: &'a PersonVersion,
    shared: Option<&TemporaryStay>,
) -> Result<&'a TemporaryStay, Rejection> {
    let day = work.today();
    let may_end = |data: &PersonData| work.allowed(&Resource::Record { data, day });
    may_end(&person.data)?;
    let is_meant = |term: &&TemporaryStay| match shared {
        Some(shared) => term.overlaps(shared) && term.is_at(work.units, shared.place()),
        None => command.from.is_none() || term.from() == command.from,
    };
    let stay = person.data.temporary_residence.iter();
    let meant = stay.flat_map(TemporaryStay::terms).filter(is_meant);
    let (mut allowed, mut refusal) = (Vec::new(), Rejection::NotResident);
    for term in meant {
        match may_end(&with_only(&person.data, term)) {
            Ok(()) => allowed.push(term),
            Err(rejection) => refusal = rejection,
        }
    }
    let is_in_force = |term: &&TemporaryStay| term.has_begun(day) && !term.is_over(day);
    let in_force = allowed.iter().copied().find(is_in_force);
    let term = in_force.or(allowed.last().copied()).ok_or(refusal)?;
    match command.last_day.is_none_or(|last| term.has_begun(last)) {
        true => Ok(term),
        false => Err(refused(Rule::EndsAfterBeginning)),
    }
}

/// The record as policy judges it for one term: each office answers for the terms in its area.
pub(crate) fn with_only(data: &PersonData, term: &TemporaryStay) -> PersonData {
    PersonData {
        temporary_residence: Some(term.alone()),
        ..data.clone()
    }
}

fn refused(rule: Rule) -> Rejection {
    Rejection::ResidenceRefused { rules: vec![rule] }
}
