//! Derives the monthly figures, and the events for portals, from what a command has changed.

use std::collections::BTreeMap;

use super::{filing, set};
use crate::applications::{
    Application, ApplicationState as State, ApplicationView as _, DecidingOffice, Figures, Month,
    Procedure,
};
use crate::cards::Calendar;
use crate::engine::rules::work::Work;
use crate::registers::rules::Read;
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{Accepted, Counters, Domicile, Event, EventKind, EventSequence, Locality, Mutation};

pub(super) fn follow(
    work: &Work<'_>,
    accepted: &Accepted,
    mutations: &mut Vec<Mutation>,
    counters: &mut Counters,
) -> Read<()> {
    let changed = Vec::from_iter(mutations.iter().filter_map(|mutation| match mutation {
        Mutation::SetDirectory(_, Some(DirectoryValue::Application(after))) => Some(after.clone()),
        _ => None,
    }));
    let mut added: BTreeMap<(Locality, Procedure), Figures> = BTreeMap::new();
    let mut is_registered = false;
    for after in changed {
        let (before, applicant) = (
            work.view.application(after.id)?,
            work.record(after.applicant)?,
        );
        if applicant.is_test() {
            continue;
        }
        let mut figures = figures(work, before.as_ref(), &after)?;
        // Both partners may have applied for one marriage.
        if figures.registered > 0 && std::mem::replace(&mut is_registered, true) {
            (figures.registered, figures.registered_online) = (0, 0);
        }
        let procedure = Procedure::of(&after.filing.command).unwrap_or(after.filing.procedure);
        *added.entry((after.locality(), procedure)).or_default() += figures;
        let state = after.shown_state();
        if after.portal.is_some() && before.is_none_or(|before| before.shown_state() != state) {
            let sequence = EventSequence(counters.next_event);
            counters.next_event += 1;
            mutations.push(set(
                DirectoryKey::ApplicationEvent(sequence),
                DirectoryValue::ApplicationEvent(after.id, state),
            ));
            mutations.push(Mutation::AppendEvent(Event {
                sequence,
                kind: EventKind::ApplicationChanged,
                person: applicant.person,
                version: applicant.version,
                log_index: work.position.index,
                time: work.time,
            }));
        }
    }
    if !is_registered && let Some(key) = at_the_counter(work, accepted)? {
        added.entry(key).or_default().registered += 1;
    }
    for ((locality, procedure), mut figures) in added {
        if figures == Figures::default() {
            continue;
        }
        let key = DirectoryKey::ApplicationFigures(Month::of(work.today()), locality, procedure);
        if let Some(DirectoryValue::Figures(stored)) = work.view.directory_value(&key)? {
            figures += *stored;
        }
        mutations.push(set(key, DirectoryValue::Figures(Box::new(figures))));
    }
    Ok(())
}

/// What one change of an application adds.
fn figures(work: &Work<'_>, before: Option<&Application>, after: &Application) -> Read<Figures> {
    let is_carried_out = matches!(
        after.state,
        State::Approved | State::Transferred | State::Received
    );
    let registered =
        u64::from(is_carried_out && before.is_none_or(|before| before.state.is_pending()));
    let mut figures = Figures {
        filed: before.is_none().into(),
        registered,
        registered_online: registered,
        ..Figures::default()
    };
    if let Some(before) =
        before.filter(|before| before.state.is_pending() && before.state != State::Invited)
        && (is_carried_out || matches!(after.state, State::Refused | State::Invited))
    {
        figures.decided = 1;
        figures.refused = (after.state == State::Refused).into();
        // The office's time runs only while nobody else has to act.
        if before.state == State::Submitted {
            let calendar = Calendar::from_year(work.view, before.since.year())?;
            figures.late = (work.today() > before.until).into();
            figures.working_days = calendar.between(before.since, work.today());
        }
    }
    Ok(figures)
}

/// Where and under which procedure a registration without an application counts. The rows of an
/// update from a list, and test persons, do not count.
fn at_the_counter(work: &Work<'_>, accepted: &Accepted) -> Read<Option<(Locality, Procedure)>> {
    let command = &work.envelope.command;
    let Some(procedure) = Procedure::of(command).filter(|_| work.sent.command.update().is_none())
    else {
        return Ok(None);
    };
    let person = match (command.joined(), command.birth()) {
        (Some(member), _) => work.person(&member)?,
        (None, None) => accepted
            .person()
            .map(|person| work.record(person))
            .transpose()?,
        (None, Some(_)) => None,
    };
    let address = command.address();
    if person.as_ref().is_some_and(crate::PersonVersion::is_test)
        || address.is_some_and(crate::Place::is_of_tests)
    {
        return Ok(None);
    }
    let address = address.map(|place| Locality::of(place, place));
    let home = person
        .as_ref()
        .map(|person| Domicile::of(&person.data).locality);
    let locality = match procedure.row().office {
        DecidingOffice::Address => address
            .filter(|units| *units != Locality::default())
            .or(home),
        DecidingOffice::Stay => person.and_then(|person| filing::stay_of(work, command, &person)),
        DecidingOffice::Stated | DecidingOffice::Home => home,
    };
    Ok(Some((locality.unwrap_or_default(), procedure)))
}
