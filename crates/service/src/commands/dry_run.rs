//! Keeps dry runs from confirming guesses about records outside the caller's area.

use banyan_domain::policy::{Action, Fields, Resource, decide};
use banyan_domain::{
    Accepted, CalendarDate, Envelope, FindingCode, Mutation, Outcome, PersonId, PersonVersion,
    View as _, ViewFault,
};
use banyan_storage::ReadView;

/// Removes a registration's findings that rest on records which the caller cannot read in full.
/// Returns the probable duplicate if its finding stays, for the access record.
pub(super) fn withhold_findings(
    view: &ReadView,
    envelope: &Envelope,
    mutations: &[Mutation],
    outcome: &mut Outcome,
) -> Result<Option<PersonId>, ViewFault> {
    let new = mutations.iter().find_map(|mutation| match mutation {
        Mutation::PutVersion(version) if version.version.get() == 1 => Some(version),
        _ => None,
    });
    let (Some(new), Ok(Accepted::Version(made))) = (new, &mut outcome.result) else {
        return Ok(None);
    };
    let day = CalendarDate::in_viet_nam(outcome.time);
    let units = view.units()?.on(day);
    let readable = |record: Option<Option<PersonVersion>>| {
        record.flatten().filter(|it| {
            decide(
                units,
                &envelope.actor,
                Action::ReadPerson,
                &Resource::Record {
                    data: &it.data,
                    day,
                },
            ) == Ok(Fields::All)
        })
    };
    let duplicate = readable(
        new.possible_duplicate()
            .map(|id| view.version(id))
            .transpose()?,
    );
    let mother = new.data.mother.as_ref().and_then(|mother| mother.pin);
    let mother = readable(mother.map(|pin| view.get_by_pin(&pin)).transpose()?);
    made.findings.retain(|finding| match finding.code {
        FindingCode::PossibleDuplicate => duplicate.is_some(),
        FindingCode::BirthsTooClose => mother.is_some(),
        _ => true,
    });
    Ok(duplicate.map(|other| other.person))
}
