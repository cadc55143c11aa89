//! The stored form of card entries.

use banyan_domain::cards::{
    CaptureRef, CardCause, CardEvent, CardId, CardKey, CardState, CardValue, Checks, Enrolment,
    Serial, SignerId, SubjectId,
};
use banyan_domain::values::Fault;
use banyan_domain::{Timestamp, VersionNumber};
use prost::Message as _;

use super::{DecodeError, decode, read_provenance, stored_provenance};
use crate::cards::{
    card_to_wire, event_to_wire, finding_to_wire, given, read_capture, read_card, read_finding,
};
use crate::command::{actor_to_wire, read_actor};
use crate::gather::Gather;
use crate::internal_v1::{
    StoredCard, StoredCardEvent, StoredEnrolment, StoredSignerKey, StoredSignerKeys, StoredSigners,
};
use crate::person::{date_to_wire, read_date};
use crate::v1;

/// Encodes the value of a card entry.
#[must_use]
pub fn encode_card_value(value: &CardValue) -> Vec<u8> {
    match value {
        CardValue::Card(card) => StoredCard {
            card: Some(card_to_wire(card)),
            enrolment: card.checks.enrolment,
            screened: card.checks.screened,
            exempt: card.checks.exempt,
            has_dated_places: card.has_dated_places,
            holder_until_ms: card.checks.holder_until.unwrap_or_default().get(),
            findings: card.checks.findings.iter().map(finding_to_wire).collect(),
        }
        .encode_to_vec(),
        CardValue::Enrolment(enrolment) => StoredEnrolment {
            subject: enrolment.subject.0.to_be_bytes().to_vec().into(),
            card: enrolment.capture.card.get(),
            round: enrolment.capture.round,
        }
        .encode_to_vec(),
        CardValue::Event(event) => StoredCardEvent {
            event: Some(v1::CardEvent {
                provenance: Some(stored_provenance(&event.provenance)),
                ..event_to_wire(VersionNumber(0), event)
            }),
            actor: Some(actor_to_wire(&event.provenance.actor)),
            term: event.provenance.position.term,
        }
        .encode_to_vec(),
        CardValue::Signers(signers) => StoredSigners {
            ids: signers.iter().map(|it| it.0).collect(),
        }
        .encode_to_vec(),
        CardValue::SignerKeys(keys) => {
            let stored = |(certificate, key): &(SignerId, SignerId)| StoredSignerKey {
                certificate: certificate.0,
                key: key.0,
            };
            let keys = keys.iter().map(stored).collect();
            StoredSignerKeys { keys }.encode_to_vec()
        }
        CardValue::Number(number) => number.encode_to_vec(),
        CardValue::Days(days) => {
            let days = days.iter().copied().map(date_to_wire).collect();
            v1::HolidayYear {
                days,
                ..Default::default()
            }
            .encode_to_vec()
        }
    }
}

/// Decodes the value stored under a key of this kind.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_card_value(key: &CardKey, bytes: &[u8]) -> Result<CardValue, DecodeError> {
    match key {
        CardKey::Card(_) => decode("card", bytes, read_file),
        CardKey::Enrolment(_) => decode("enrolment", bytes, read_enrolment),
        CardKey::RevokedSigners => decode("signers", bytes, |stored: StoredSigners| {
            Ok(CardValue::Signers(
                stored.ids.into_iter().map(SignerId).collect(),
            ))
        }),
        CardKey::SignerKeys => decode("signer keys", bytes, |stored: StoredSignerKeys| {
            let read = |it: &StoredSignerKey| (SignerId(it.certificate), SignerId(it.key));
            Ok(CardValue::SignerKeys(
                stored.keys.iter().map(read).collect(),
            ))
        }),
        CardKey::Event(..) => decode("card event", bytes, read_event),
        CardKey::Holidays(_) | CardKey::WorkingDays(_) => {
            decode("holidays", bytes, |year: v1::HolidayYear| {
                year.days
                    .iter()
                    .map(read_date)
                    .collect::<Result<_, _>>()
                    .map(CardValue::Days)
            })
        }
        _ => decode("card count", bytes, |number| Ok(CardValue::Number(number))),
    }
}

fn read_file(stored: StoredCard) -> Result<CardValue, Vec<Fault>> {
    let checks = Checks {
        enrolment: stored.enrolment,
        screened: stored.screened,
        exempt: stored.exempt,
        holder_until: given(stored.holder_until_ms).map(Timestamp),
        findings: stored
            .findings
            .iter()
            .map(read_finding)
            .collect::<Result<_, _>>()?,
    };
    let mut card = read_card(&stored.card.unwrap_or_default(), checks)?;
    card.has_dated_places = stored.has_dated_places;
    Ok(CardValue::Card(Box::new(card)))
}

fn read_enrolment(stored: StoredEnrolment) -> Result<CardValue, Vec<Fault>> {
    let subject = stored.subject[..]
        .try_into()
        .map_err(|_| vec![Fault::new("subject", "must be 16 bytes")])?;
    Ok(CardValue::Enrolment(Enrolment {
        subject: SubjectId(u128::from_be_bytes(subject)),
        capture: CaptureRef {
            card: CardId(stored.card),
            round: stored.round,
        },
    }))
}

fn read_event(stored: StoredCardEvent) -> Result<CardValue, Vec<Fault>> {
    let event = stored.event.unwrap_or_default();
    let actor = read_actor(&stored.actor.unwrap_or_default())?;
    let provenance = read_provenance(&event.provenance.unwrap_or_default(), actor, stored.term)?;
    let mut gather = Gather::default();
    let state = gather.code("state", event.state, CardState::from_code);
    let event = state.map(|state| CardEvent {
        state,
        cause: gather.maybe_code("cause", event.cause, CardCause::from_code),
        spoiled: given(event.spoiled_serial).map(Serial),
        superseded: gather.maybe("superseded", event.superseded.as_ref(), read_capture),
        provenance,
    });
    gather.finish(event.map(Box::new).map(CardValue::Event))
}
