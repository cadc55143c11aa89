//! Commands that are judged against records outside the caller's area.
//!
//! Whether such a command is accepted can depend on facts that the caller may not read, so it is
//! logged as a read of those records before it is proposed.

use banyan_domain::law::Rule;
use banyan_domain::{
    ApplyContext, CalendarDate, Command, Envelope, Mutation, Outcome, PersonData, PersonId,
    PersonRef, Recording, Rejection, RelatedPerson, RelationshipKind, View as _, ViewFault, apply,
};
use banyan_storage::ReadView;

use super::effects::Reader;

/// The rules of relationships that depend on more than identity fields.
const PRIVATE_RULES: [Rule; 7] = [
    Rule::OneSpouse,
    Rule::CloseKin,
    Rule::NoInLaws,
    Rule::OneParentOfASex,
    Rule::AdoptedByOthers,
    Rule::OneAdoptiveFamily,
    Rule::OneGuardian,
];

/// The records that a command is judged against and that its actor may not read in full.
pub(crate) fn of(
    view: &ReadView,
    context: &ApplyContext,
    envelope: &Envelope,
) -> Result<Vec<PersonId>, ViewFault> {
    // The centre reads everything, and a citizen's commands name only the citizen.
    if envelope.actor.role.area().is_none() {
        return Ok(Vec::new());
    }
    let mut persons = named(view, envelope.command.plain())?;
    let recording = Recording::new(view);
    let transition = apply(&recording, context, envelope)?;
    if envelope.command.registration().is_none() {
        persons.extend(recording.into_persons());
    }
    // A registration also reads namesakes, which are logged only if the response shows them.
    for mutation in &transition.mutations {
        if let Mutation::PutVersion(changed) = mutation {
            persons.push(changed.person);
        }
    }
    persons.sort_unstable();
    persons.dedup();
    let reader = Reader::new(
        view,
        &envelope.actor,
        CalendarDate::in_viet_nam(context.time),
    )?;
    let mut strangers = Vec::new();
    for person in persons {
        if reader.record(person)?.is_none() && view.version(person)?.is_some() {
            strangers.push(person);
        }
    }
    Ok(strangers)
}

/// The persons whose own matter a command is. Anybody else whom it names or affects, such as a
/// newborn's father or the household that a mover leaves, is logged as a relative.
pub(crate) fn subjects(
    view: &ReadView,
    envelope: &Envelope,
    strangers: &[PersonId],
) -> Result<Vec<PersonId>, ViewFault> {
    let command = envelope.command.plain();
    let mut whose = Vec::from_iter(command.subject());
    let issued = command.registration().and_then(|it| it.number.issued());
    whose.extend(issued.copied().map(PersonRef::Pin));
    match command {
        Command::LinkPersons(it) if it.bond == RelationshipKind::Marriage => {
            whose.push(PersonRef::Pin(it.other))
        }
        Command::NotifyStay(_) => whose.extend(command.others().copied().map(PersonRef::Pin)),
        Command::Duplicate(it) => whose.push(it.other),
        Command::AllotPin(it) => whose.extend(it.pin.map(PersonRef::Pin)),
        Command::RegisterHousehold(_) | Command::RequestMove(_) | Command::EndStay(_) => {
            whose.extend(command.others().copied().map(PersonRef::Pin));
        }
        _ => {}
    }
    let mut persons = holders(view, whose)?;
    // One party can register a divorce alone, and the command may name either first.
    if matches!(command, Command::EndLink(_)) {
        persons.retain(|it| !strangers.contains(it));
    }
    Ok(persons)
}

fn holders(view: &ReadView, whose: Vec<PersonRef>) -> Result<Vec<PersonId>, ViewFault> {
    let mut persons = Vec::new();
    for it in whose {
        persons.extend(match it {
            PersonRef::Pin(pin) => view.person_by_pin(&pin)?,
            PersonRef::Record(person) => Some(person),
        });
    }
    Ok(persons)
}

/// The holders of every number in a command.
fn named(view: &ReadView, command: &Command) -> Result<Vec<PersonId>, ViewFault> {
    let mut whose = Vec::from_iter(command.subject().into_iter().chain(command.judged_with()));
    whose.extend(command.others().map(|pin| PersonRef::Pin(*pin)));
    let data: Option<&PersonData> = match command {
        Command::CorrectPerson(it) => Some(&it.data),
        _ => command.registration().map(|it| &*it.data),
    };
    let issued = command.registration().and_then(|it| it.number.issued());
    whose.extend(issued.map(|pin| PersonRef::Pin(*pin)));

    let mut relatives: Vec<&RelatedPerson> = Vec::new();
    if let Command::BirthWithPin(_, pin) = command {
        whose.push(PersonRef::Pin(*pin));
    }
    if let Command::AllotPin(it) = command {
        whose.extend(it.pin.map(PersonRef::Pin));
    }
    if let Some(it) = command.birth() {
        relatives.extend(
            [&it.father, &it.mother, &it.legal_representative]
                .into_iter()
                .flatten(),
        );
    }
    if let Some(it) = data {
        let kin = [&it.father, &it.mother, &it.spouse, &it.legal_representative];
        relatives.extend(kin.into_iter().flatten());
        relatives.extend(it.household.as_ref().and_then(|it| it.head()));
    }
    whose.extend(relatives.iter().filter_map(|it| it.pin).map(PersonRef::Pin));

    let mut persons = holders(view, whose)?;
    let own = data.and_then(|it| it.cmnd);
    for cmnd in relatives.iter().filter_map(|it| it.cmnd).chain(own) {
        persons.extend(view.person_by_cmnd(&cmnd)?);
    }
    Ok(persons)
}

/// Drops the private rules from a refusal that stands without them.
pub(super) fn withhold_rules(outcome: &mut Outcome) {
    if let Err(Rejection::LinkRefused { rules }) = &mut outcome.result
        && rules.iter().any(|it| !PRIVATE_RULES.contains(it))
    {
        rules.retain(|it| !PRIVATE_RULES.contains(it));
    }
}
