//! Decides which card files a caller may see, and how they appear today.

use banyan_domain::cards::{
    BiometricStop, Card, CardObjection, CardState, CardValidity, CardView as _, MatchingMode,
    has_revoked_signer,
};
use banyan_domain::law::policy::{Action, Denial, Fields, Resource, decide};
use banyan_domain::{Actor, AreaCode, CalendarDate, PersonId, Role, Timestamp, View as _};
use banyan_wire::cards::card_to_wire;
use banyan_wire::v1::{self, ErrorDetail};

use crate::cards::biometrics::gallery::kept_record;
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::redaction::denied;
use crate::{CallContext, Service};

/// A caller reading one snapshot.
pub(crate) struct Viewer {
    pub(crate) reading: ReadSnapshot,
    pub(crate) actor: Actor,
    /// By the node's clock: cards expire even while nothing is committed.
    pub(crate) today: CalendarDate,
    now: Timestamp,
}

impl Viewer {
    pub(crate) fn new(service: &Service, context: &CallContext, reading: ReadSnapshot) -> Self {
        let now = Timestamp(service.clock.now_ms());
        let today = CalendarDate::in_viet_nam(now).max(reading.day());
        Self {
            reading,
            actor: context.actor().clone(),
            today,
            now,
        }
    }

    /// Whether the person's record, or the office in `filed_in`, is in the caller's area.
    pub(crate) fn covers(
        &self,
        person: PersonId,
        filed_in: Option<AreaCode>,
    ) -> Result<bool, ErrorDetail> {
        if self.actor.role == Role::Centre {
            return Ok(true);
        }
        let record = self.reading.read(|view| {
            let record = view.version(person)?;
            let kept = record.as_ref().and_then(|record| record.merged_into());
            kept.map_or(Ok(record), |kept| view.version(kept))
        })?;
        let (units, day) = (self.reading.units()?, self.reading.day());
        Ok(record.is_some_and(|record| {
            if let Some(own) = self.actor.citizen() {
                return own == record.person;
            }
            let resource = Resource::Card {
                data: &record.data,
                filed_in,
                day,
            };
            decide(units, &self.actor, Action::ReadPerson, &resource) == Ok(Fields::All)
        }))
    }

    pub(crate) fn may_see(&self, card: &Card) -> Result<bool, ErrorDetail> {
        self.covers(card.person, card.processed_in())
    }

    pub(crate) fn outside_area(&self) -> ErrorDetail {
        denied(&self.actor, Denial::OutsideArea)
    }

    pub(crate) fn show(&self, card: &Card) -> Result<v1::Card, ErrorDetail> {
        let mode = self.reading.read(|view| view.matching_mode())?;
        let required = mode == Some(MatchingMode::Required);
        let retake = card
            .checks
            .open()
            .map(|it| it.kind)
            .filter(|it| it.is_quality());
        let on_hold = self.reading.read(|view| match card.serial() {
            Some(serial) if card.state == CardState::Active => {
                Ok(view.card_validity(card, serial, self.today)? == CardValidity::Held)
            }
            _ if card.state == CardState::Produced => {
                Ok(!view.holds(&kept_record(view, card.person)?)?.is_empty())
            }
            _ => view.is_on_hold(card),
        })?;
        let signer_revoked = self.reading.read(|view| has_revoked_signer(view, card))?;
        let can_be_stopped = card.state.is_open()
            || card.awaits_review()
            || card.checks.unresolved().next().is_some();
        let stop = match can_be_stopped {
            true => self
                .reading
                .read(|view| BiometricStop::of(view, &kept_record(view, card.person)?))?,
            false => None,
        };
        Ok(v1::Card {
            screening: screening(card, required, stop).into(),
            stopped_by: match stop {
                Some(_) if card.awaits_review() => card.id.get(),
                _ => stop.map_or(0, |it| it.file().get()),
            },
            stop_confirmed: matches!(stop, Some(BiometricStop::Confirmed(_))),
            objection: card
                .objection_for_applicant()
                .map_or(0, CardObjection::code),
            retake: retake.map(|it| it.code()).collect(),
            needs_holder_check: required && card.awaits_holder(self.now),
            on_hold,
            signer_revoked,
            overdue: card.state.is_open() && card.due < self.today,
            expired: card.expires().is_some_and(|last| last < self.today),
            ..card_to_wire(card)
        })
    }
}

/// Whether the caller may learn whose fingerprints an applicant's matched.
pub(crate) fn may_see_candidate(actor: &Actor) -> bool {
    actor.role == Role::Centre
}

fn screening(card: &Card, required: bool, stop: Option<BiometricStop>) -> v1::Screening {
    if card.awaits_review() {
        v1::Screening::Review
    } else if required && card.awaits_screening() {
        v1::Screening::Waiting
    } else if stop.is_some() && (card.state.is_open() || card.state.was_delivered()) {
        v1::Screening::Review
    } else if card.checks.screened && (card.state.is_open() || card.state.was_delivered()) {
        v1::Screening::Passed
    } else {
        v1::Screening::Unspecified
    }
}
