//! Finds the persons who share a temporary residence, without reading the ward's register.

use banyan_domain::law::policy::{Action, Fields, Resource, decide};
use banyan_domain::values::limits::{BATCH_COMMANDS_MAX, HOUSEHOLD_MEMBERS_MAX};
use banyan_domain::{
    Actor, CalendarDate, CommandName, EventKind, EventSequence, PersonId, PersonVersion,
    TemporaryStay, View as _, ViewFault,
};
use banyan_storage::ReadView;

use crate::mistakes::amendments::visit_standing;

/// The others at the address of a person's `term` during it, whom the actor may see. They are
/// household members, relatives, or were registered in the same request.
pub(super) fn of(
    view: &ReadView,
    (actor, day): (&Actor, CalendarDate),
    person: &PersonVersion,
    term: &TemporaryStay,
) -> Result<Vec<PersonVersion>, ViewFault> {
    let mut candidates = match request_of(view, person, term)? {
        Some(made) => changed_with(view, &made)?,
        None => Vec::new(),
    };
    if let Some(id) = person.residence.and_then(|it| it.household())
        && let Some(household) = view.household(id)?
    {
        candidates.extend(household.living().map(|member| member.person));
    }
    let links = person.links.iter().filter(|link| link.holds());
    let kin = links.filter(|link| !link.tie.is_of_records());
    candidates.extend(kin.map(|link| link.person));
    candidates.sort_unstable();
    candidates.dedup();
    let units = view.units()?.on(day);
    let mut lodgers = Vec::new();
    for id in candidates.into_iter().filter(|id| *id != person.person) {
        let Some(other) = view.version(id)? else {
            continue;
        };
        let is_shared = |theirs: &TemporaryStay| {
            theirs.overlaps(term)
                && theirs.is_at(units, term.place())
                && (term.is_over(day) || !theirs.is_over(day))
        };
        let record = Resource::record(actor, &other, day);
        if other.data.stay_terms().any(is_shared)
            && other.pin.is_some()
            && other.death.is_none()
            && !other.is_closed()
            && decide(units, actor, Action::ReadPerson, &record) == Ok(Fields::All)
        {
            lodgers.push(other);
        }
    }
    lodgers.truncate(HOUSEHOLD_MEMBERS_MAX - 1);
    Ok(lodgers)
}

/// The latest version by which a move request registered or renewed the term.
fn request_of(
    view: &ReadView,
    person: &PersonVersion,
    term: &TemporaryStay,
) -> Result<Option<PersonVersion>, ViewFault> {
    let mut made = None;
    visit_standing(view, person, |before, version, since| {
        let command = version.provenance.command;
        if matches!(command, CommandName::RequestMove | CommandName::ConfirmMove)
            && before
                .is_some_and(|it| it.data.temporary_residence != version.data.temporary_residence)
            && since.is_some_and(|day| term.from() <= Some(day) && !term.is_over(day))
        {
            made = Some(version.clone());
        }
    })?;
    Ok(made)
}

/// The persons whose stays changed in the same command. Events are in the order of the log, so a
/// binary search finds those of its entry.
fn changed_with(view: &ReadView, made: &PersonVersion) -> Result<Vec<PersonId>, ViewFault> {
    let entry = (made.provenance.time, made.provenance.position.index);
    let (mut low, mut high) = (0, view.counters()?.next_event);
    while low < high {
        let middle = low + (high - low) / 2;
        match view.events_from(EventSequence(middle), 1)?.first() {
            Some(event) if (event.time, event.log_index) < entry => low = middle + 1,
            _ => high = middle,
        }
    }
    let events = view.events_from(EventSequence(low), BATCH_COMMANDS_MAX)?;
    let mut persons = Vec::new();
    for event in events {
        if (event.log_index, event.kind) == (entry.1, EventKind::StayChanged)
            && let Some(version) = view.version_at(event.person, event.version)?
            && version.key == made.key
        {
            persons.push(event.person);
        }
    }
    Ok(persons)
}
