//! What is kept under an idempotency key, as bytes.

use banyan_domain::cards::{CardId, CardState, MadeCard, Serial};
use banyan_domain::values::Fault;
use banyan_domain::values::limits::NOTICE_GUESTS_MAX;
use banyan_domain::{
    AuthorisedScope, Fingerprint, MadeStay, PersonId, Position, ReformNumber, StayId,
    StoredOutcome, Timestamp, Verdict, VersionNumber,
};
use bytes::Bytes;
use prost::Message;

use super::{DecodeError, decode, rejection};
use crate::cards::{given, made_to_wire};
use crate::gather::Gather;
use crate::internal_v1;

/// The value of an idempotency outcome. Principal and key stand in the key.
#[must_use]
pub fn encode_outcome(stored: &StoredOutcome) -> Vec<u8> {
    let fingerprint = Bytes::copy_from_slice(stored.fingerprint.as_bytes());
    match &stored.verdict {
        Verdict::Accepted {
            person,
            version,
            other,
        } => internal_v1::StoredOutcome {
            fingerprint,
            person_id: person.get(),
            version: version.get(),
            other_person_id: other.map_or(0, |(person, _)| person.get()),
            other_version: other.map_or(0, |(_, version)| version.get()),
            ..internal_v1::StoredOutcome::default()
        },
        Verdict::Stayed {
            made,
            judged,
            position,
            time,
        } => internal_v1::StoredOutcome {
            fingerprint,
            stay: Some(internal_v1::StoredStayMade {
                person_id: made.person.get(),
                stay: made.stay.get(),
                version: made.version.get(),
                late: made.late,
                others: made.others,
            }),
            ..decided(*judged, *position, *time)
        },
        Verdict::Card {
            made,
            judged,
            position,
            time,
        } => internal_v1::StoredOutcome {
            fingerprint,
            card: Some(made.as_ref().map(made_to_wire).unwrap_or_default()),
            ..decided(*judged, *position, *time)
        },
        Verdict::Recorded {
            number,
            judged,
            position,
            time,
        } => internal_v1::StoredOutcome {
            fingerprint,
            recorded: *number,
            ..decided(*judged, *position, *time)
        },
        Verdict::Reformed {
            reform,
            position,
            time,
        } => internal_v1::StoredOutcome {
            fingerprint,
            reform: reform.0,
            position: position.index,
            term: position.term,
            time_ms: time.get(),
            ..internal_v1::StoredOutcome::default()
        },
        Verdict::Rejected {
            rejection,
            judged,
            position,
            time,
        } => {
            let (person_id, version, other) = match judged {
                AuthorisedScope::Record {
                    person,
                    version,
                    other,
                } => (person.get(), version.get(), *other),
                AuthorisedScope::Nothing | AuthorisedScope::Command => (0, 0, None),
            };
            internal_v1::StoredOutcome {
                fingerprint,
                rejection: Some(rejection::to_stored(rejection)),
                person_id,
                version,
                judged: *judged != AuthorisedScope::Nothing,
                position: position.index,
                term: position.term,
                time_ms: time.get(),
                other_person_id: other.map_or(0, |(person, _)| person.get()),
                other_version: other.map_or(0, |(_, version)| version.get()),
                ..internal_v1::StoredOutcome::default()
            }
        }
    }
    .encode_to_vec()
}

fn decided(
    judged: Option<(PersonId, VersionNumber)>,
    position: Position,
    time: Timestamp,
) -> internal_v1::StoredOutcome {
    internal_v1::StoredOutcome {
        person_id: judged.map_or(0, |(person, _)| person.get()),
        version: judged.map_or(0, |(_, version)| version.get()),
        position: position.index,
        term: position.term,
        time_ms: time.get(),
        ..internal_v1::StoredOutcome::default()
    }
}

/// An idempotency outcome from its value.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_outcome(bytes: &[u8]) -> Result<StoredOutcome, DecodeError> {
    decode("outcome", bytes, |stored: internal_v1::StoredOutcome| {
        read_outcome(&stored)
    })
}

fn read_outcome(stored: &internal_v1::StoredOutcome) -> Result<StoredOutcome, Vec<Fault>> {
    let mut gather = Gather::default();
    let fingerprint = Fingerprint::from_slice(&stored.fingerprint);
    if fingerprint.is_none() {
        gather.add("fingerprint", "must be 16 bytes");
    }
    let (person, version) = (PersonId(stored.person_id), VersionNumber(stored.version));
    let named = stored.person_id != 0 && stored.version != 0;
    if !named && (stored.person_id, stored.version) != (0, 0) {
        gather.add("version", "must go with a person");
    }
    let other = (stored.other_person_id != 0).then_some((
        PersonId(stored.other_person_id),
        VersionNumber(stored.other_version),
    ));
    let position = Position {
        term: stored.term,
        index: stored.position,
    };
    let time = Timestamp(stored.time_ms);
    let made = stored.stay.as_ref().map(|made| MadeStay {
        person: PersonId(made.person_id),
        stay: StayId(made.stay),
        version: VersionNumber(made.version),
        late: made.late,
        others: made.others,
    });
    if made.is_some_and(|made| made.others as usize >= NOTICE_GUESTS_MAX) {
        gather.add("stay.others", "exceeds the guests of a notice");
    }
    let verdict = match &stored.rejection {
        None if let Some(made) = made => Some(Verdict::Stayed {
            made,
            judged: named.then_some((person, version)),
            position,
            time,
        }),
        None if let Some(card) = stored.card => Some(Verdict::Card {
            made: gather
                .maybe_code("card.state", card.state, CardState::from_code)
                .map(|state| MadeCard {
                    person,
                    card: CardId(card.card),
                    version: VersionNumber(card.version),
                    state,
                    serial: given(card.serial).map(Serial),
                }),
            judged: named.then_some((person, version)),
            position,
            time,
        }),
        None if stored.recorded != 0 => Some(Verdict::Recorded {
            number: stored.recorded,
            judged: named.then_some((person, version)),
            position,
            time,
        }),
        None if stored.reform != 0 && !named => Some(Verdict::Reformed {
            reform: ReformNumber(stored.reform),
            position,
            time,
        }),
        None if named => Some(Verdict::Accepted {
            person,
            version,
            other,
        }),
        None => {
            gather.add("rejection", "must be there where no version is named");
            None
        }
        Some(rejection) => {
            let judged = match (stored.judged, named) {
                (false, false) => Some(AuthorisedScope::Nothing),
                (true, false) => Some(AuthorisedScope::Command),
                (true, true) => Some(AuthorisedScope::Record {
                    person,
                    version,
                    other,
                }),
                (false, true) => {
                    gather.add("judged", "must be set where a version is named");
                    None
                }
            };
            let rejection = gather.nested("rejection", rejection::from_stored(rejection));
            rejection
                .zip(judged)
                .map(|(rejection, judged)| Verdict::Rejected {
                    rejection,
                    judged,
                    position,
                    time,
                })
        }
    };
    let whole = fingerprint
        .zip(verdict)
        .map(|(fingerprint, verdict)| StoredOutcome {
            fingerprint,
            verdict,
        });
    gather.finish(whole)
}
