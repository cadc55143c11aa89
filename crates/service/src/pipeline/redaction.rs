//! Redacts records according to policy and bounds the size of a response.

use banyan_domain::law::policy::{Action, Denial, Fields, Resource, decide};
use banyan_domain::units::may_settle;
use banyan_domain::{Actor, CalendarDate, PersonRef, PersonVersion, UnitsOn, ViewFault};
use banyan_storage::ReadView;
pub(crate) use banyan_wire::person::with_fields;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{self, ErrorDetail};
use prost::Message;

use super::consistency::ReadSnapshot;
use crate::MESSAGE_BYTES_MAX;

/// Bytes that the persons of one answer may take. What is left of the largest message is far more than the rest of an answer and one
/// more person need.
const PERSONS_BYTES_MAX: usize = MESSAGE_BYTES_MAX / 4 * 3;
/// Bytes around each element of an answer: tags and lengths of the element and of a person inside it, five at most for each.
const FRAME_BYTES: usize = 10;

/// The room that an answer has for persons.
///
/// The first always fits, so that a caller who asks for the rest again and again comes to an end: the domain bounds every text and
/// list of a record, the largest is below 100 KiB.
#[derive(Debug, Default)]
pub(crate) struct ResponseBudget {
    bytes: usize,
}

impl ResponseBudget {
    /// Whether one more element fits; takes its room if so.
    pub(crate) fn takes(&mut self, element: &impl Message) -> bool {
        let bytes = self.bytes + element.encoded_len() + FRAME_BYTES;
        let fits = self.bytes == 0 || bytes <= PERSONS_BYTES_MAX;
        if fits {
            self.bytes = bytes;
        }
        fits
    }
}

/// Which fields this caller may see of a person and of its history, judged by the record as it stands on a day.
pub(crate) fn judge(
    units: UnitsOn<'_>,
    actor: &Actor,
    action: Action,
    newest: &PersonVersion,
    day: CalendarDate,
) -> Result<Fields, ErrorDetail> {
    decide(units, actor, action, &Resource::record(actor, newest, day))
        .map_err(|denial| denied(actor, denial))
}

/// [`judge`] for a look-up, in which every successor of a split ward sees its unsettled residents.
pub(crate) fn judge_look_up(
    reading: &ReadSnapshot,
    actor: &Actor,
    action: Action,
    newest: &PersonVersion,
) -> Result<Fields, ErrorDetail> {
    let units = reading.units()?;
    Ok(match judge(units, actor, action, newest, reading.day())? {
        Fields::Identity if reading.read(|view| is_successor(view, units, actor, newest))? => {
            Fields::All
        }
        fields => fields,
    })
}

/// Whether the actor's office may settle this person's home after a split.
pub(crate) fn is_successor(
    view: &ReadView,
    units: UnitsOn<'_>,
    actor: &Actor,
    newest: &PersonVersion,
) -> Result<bool, ViewFault> {
    let area = actor.role.area();
    area.map_or(Ok(false), |area| may_settle(view, units, newest, area))
}

/// Whether whoever was asked for so may be found. Records have their numbers in their order: whoever may not see all of one learns nothing of anybody by counting.
pub(crate) fn is_found(whose: &PersonRef, fields: Fields) -> bool {
    whose.pin().is_some() || fields == Fields::All
}

/// What a reader is told whom policy refuses.
pub(crate) fn denied(actor: &Actor, denial: Denial) -> ErrorDetail {
    let principal = actor.principal.as_str();
    tracing::warn!(principal, reason = denial.reason(), "read denied");
    ErrorDetail::denied(denial)
}

/// A person as this caller may see it.
pub(crate) fn show(
    units: UnitsOn<'_>,
    actor: &Actor,
    action: Action,
    person: &PersonVersion,
    day: CalendarDate,
) -> Result<v1::PersonVersion, ErrorDetail> {
    judge(units, actor, action, person, day).map(|fields| with_fields(person, fields))
}

/// Removes what may concern a stranger from a citizen's own data: officers' notes and documents,
/// suspected duplicates, and the PINs of hosts. A relative's move or divorce also changes the
/// citizen's record and household, so those two do not name the office, and links do not name the
/// place of their registration: either would show where the relative lives.
pub(crate) fn for_citizen(mut answer: Answer) -> Answer {
    let (mut sources, mut shared) = (Vec::new(), None);
    match &mut answer {
        Answer::GetPerson(v1::GetPersonResponse {
            person: Some(person),
            ..
        }) => {
            person.links.retain(|link| link.tie() != v1::Tie::MayBeSame);
            person.links.iter_mut().for_each(|link| link.place = None);
            person.findings.clear();
            let data = person.data.as_mut();
            if let Some(stay) = data.and_then(|it| it.temporary_residence.as_mut()) {
                hide_pin(&mut stay.host);
                for term in &mut stay.earlier {
                    hide_pin(&mut term.host);
                }
            }
            shared = Some(&mut person.provenance);
        }
        Answer::GetResidence(v1::GetResidenceResponse {
            residence: Some(it),
            ..
        }) => {
            let stays = [&mut it.permanent, &mut it.temporary, &mut it.absence];
            for stay in stays.into_iter().flatten().chain(&mut it.stays) {
                hide_pin(&mut stay.host);
                sources.push(&mut stay.provenance);
            }
            for visit in &mut it.short_stays {
                hide_pin(&mut visit.host);
            }
            shared = it.household.as_mut().map(|it| &mut it.provenance);
        }
        Answer::GetCards(it) => {
            let events = it.cards.iter_mut().flat_map(|card| &mut card.history);
            sources.extend(events.map(|it| &mut it.provenance));
        }
        _ => {}
    }
    if let Some(Some(source)) = &mut shared {
        source.office.clear();
    }
    for source in sources.into_iter().chain(shared).flatten() {
        *source = v1::Provenance {
            time_ms: source.time_ms,
            office: std::mem::take(&mut source.office),
            ..Default::default()
        };
    }
    answer
}

fn hide_pin(host: &mut Option<v1::StayHost>) {
    if let Some(host) = host {
        host.pin.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn person_of(bytes: usize) -> v1::PersonVersion {
        v1::PersonVersion {
            pin: "0".repeat(bytes),
            ..v1::PersonVersion::default()
        }
    }

    #[test]
    fn an_answer_takes_the_first_and_then_what_fits() {
        let mut room = ResponseBudget::default();
        assert!(room.takes(&person_of(MESSAGE_BYTES_MAX)), "the first fits");
        assert!(!room.takes(&person_of(0)));

        let mut room = ResponseBudget::default();
        let mut answer = v1::GetHistoryResponse::default();
        while room.takes(&person_of(600)) {
            answer.versions.push(person_of(600));
        }
        let bytes = answer.encoded_len();
        assert!(bytes <= PERSONS_BYTES_MAX, "{bytes}");
        assert!(bytes > PERSONS_BYTES_MAX / 100 * 98, "{bytes}");
    }
}
