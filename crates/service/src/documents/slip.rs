//! The slip for a queued command. It states nothing about the registry, so a cut-off node signs it.

use banyan_document::SLIP;
use banyan_domain::mistakes::Standing;
use banyan_domain::outbox::{Tracking, receipt};
use banyan_domain::{
    AreaCode, CalendarDate, CommandName, Principal, Timestamp, Verdict, View as _,
};
use banyan_wire::v1::{self, ErrorDetail};

use super::keys::Signer;
use super::{issue, print};
use crate::Service;
use crate::mistakes::amendments::Amendments;
use crate::units::places;

/// Returns the code and the PDF. A reprint still names the officer who took the item in.
pub(crate) fn slip(
    service: &Service,
    signer: &Signer,
    item: &v1::OutboxItem,
) -> Result<(String, Vec<u8>), ErrorDetail> {
    let day = CalendarDate::in_viet_nam(Timestamp(item.intake_ms));
    let minutes = item
        .intake_ms
        .saturating_sub(day.midnight_in_viet_nam().get())
        / 60_000;
    let facts = [
        ("name", item.person_name.clone()),
        ("tracking", item.tracking.clone()),
        (
            "intake_time",
            format!("{day} {:02}:{:02}", minutes / 60, minutes % 60),
        ),
        ("procedure", item.kind.clone()),
        ("legal_effect", "none".into()),
    ];
    let facts = facts.map(|(name, value)| v1::DocumentFact {
        name: name.into(),
        value,
    });
    let head = service.read_local(|view| {
        Ok(v1::IssuedDocument {
            number: item.tracking.clone(),
            office: places::office(view.units()?.on(day), AreaCode::parse(&item.area).ok()),
            officer: match Principal::new(&item.officer) {
                Ok(officer) => print::officer_name(view, &officer)?,
                Err(_) => item.officer.clone(),
            },
            facts: facts.into(),
            ..Default::default()
        })
    })?;
    let now = Timestamp(service.clock.now_ms());
    let (document, claims, code) = issue::seal(
        service,
        signer,
        SLIP,
        item.tracking.clone(),
        head,
        false,
        now,
    )?;
    let pdf = print::draw(&print::sheet(&document, Some(&claims), &code), &document)?;
    Ok((code, pdf))
}

/// What anybody who has a tracking number may learn: the state, and nothing about the person.
pub(super) fn track(
    service: &Service,
    tracking: Tracking,
) -> Result<v1::VerifyDocumentResponse, ErrorDetail> {
    let state = crate::outbox::state_of(service, tracking)?;
    let reason = match state {
        Some(v1::OutboxState::Accepted) if service.is_cancelled(tracking)? => "cancelled",
        _ if service.is_cut_off() => "cut_off",
        _ => "",
    };
    Ok(v1::VerifyDocumentResponse {
        reason: reason.into(),
        outbox_state: Some(state.unwrap_or_default().into()),
        ..Default::default()
    })
}

impl Service {
    /// Whether the record of an accepted item has since been voided, or its event taken back.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn is_cancelled(&self, tracking: Tracking) -> Result<bool, ErrorDetail> {
        self.read_local(|view| {
            let Some(receipt) = receipt(view, tracking)?.filter(|it| it.is_accepted()) else {
                return Ok(false);
            };
            if let Verdict::Accepted {
                person, version, ..
            } = receipt.stored.verdict
                && let Some(event) = view.version_at(person, version)?
                && Amendments::after(view, person, version)?.standing(&event) == Standing::Reverted
            {
                return Ok(true);
            }
            let is_death = receipt.kind == CommandName::RecordDeath;
            let person = receipt.person(view)?;
            Ok(person.is_some_and(|it| it.is_voided() || is_death && it.death.is_none()))
        })
    }
}
