//! Verifies the person who collects a card.

use banyan_domain::cards::{
    Card, CardRule, CardState, CardStep, CardView as _, FindingKind, Serial,
};
use banyan_domain::values::reasons;
use banyan_domain::{Command, DocumentNumber, Office, Pin, Reason, Rejection, View as _};
use banyan_wire::cards::image_hash;
use banyan_wire::v1;

use super::gallery::{Gallery, Result, require_on};
use super::probes::{invalid, probe};
use super::record::{self, rejected};
use crate::cards::viewer::Viewer;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::errors;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

pub(crate) async fn verify_card_holder(
    service: &Service,
    context: &CallContext,
    request: &v1::VerifyCardHolderRequest,
) -> Result<Logged<v1::VerifyCardHolderResponse>> {
    let mut faults = Faults::default();
    let pin = faults.take("pin", Pin::parse(&request.pin));
    let office = faults.take("office", Office::new(&request.office));
    let reason = faults.take("reason", Reason::optional(&request.reason));
    let document = faults.take("document", DocumentNumber::optional(&request.document));
    let (Some(pin), Some(office), Some(reason), Some(document)) = (pin, office, reason, document)
    else {
        return Err(v1::ErrorDetail::invalid_fields(&faults.0));
    };
    if request.images.is_empty() == reason.is_none() {
        return Err(invalid("images", reasons::PRINTS_OR_EXCUSE));
    }
    let (viewer, card) = produced_card(service, context, &pin, Serial(request.serial)).await?;
    let finding = if request.images.is_empty() {
        Some(FindingKind::HolderUnverified)
    } else {
        Box::pin(compare(service, &card, &request.images)).await?
    };
    // Logged first, because the file shows the result once it is recorded.
    let mut access = Access::new("VerifyCardHolder", None, vec![card.person]);
    access
        .checked
        .extend((!request.images.is_empty()).then_some("fingerprints"));
    access.mismatch = finding == Some(FindingKind::HolderMismatch);
    let logged = service
        .disclose(context, viewer.reading, access, drop)
        .await?;
    let findings = Vec::from_iter(finding.map(Into::into));
    let mut command = record::result(&card, CardStep::RecordHolderCheck, findings);
    command.reason = reason;
    // The caller learns the result only once it is recorded.
    record::propose(
        service,
        service.recorded_actor(context)?,
        office,
        document,
        Command::Card(command),
    )
    .await?;
    Ok(logged.with(v1::VerifyCardHolderResponse {
        matched: finding.is_none(),
    }))
}

async fn produced_card(
    service: &Service,
    context: &CallContext,
    pin: &Pin,
    serial: Serial,
) -> Result<(Viewer, Card)> {
    if !service.consensus.leads() {
        return Err(errors::no_leader());
    }
    let viewer = Viewer::new(service, context, service.open_reading(context, None).await?);
    let person = viewer.reading.read(|view| view.person_by_pin(pin))?;
    let person = person.ok_or_else(|| rejected(Rejection::PersonNotFound))?;
    let card = viewer.reading.read(|view| view.latest_card(person))?;
    if !viewer.covers(person, card.as_ref().and_then(Card::processed_in))? {
        return Err(viewer.outside_area());
    }
    require_on(service)?;
    let rule = match card {
        None => CardRule::NoApplication,
        Some(card) if card.serial() != Some(serial) => CardRule::Serial,
        Some(card) if card.state != CardState::Produced => CardRule::State,
        Some(card) => return Ok((viewer, card)),
    };
    Err(rejected(Rejection::CardRefused { rule, state: None }))
}

async fn compare(
    service: &Service,
    card: &Card,
    images: &[v1::CardImage],
) -> Result<Option<FindingKind>> {
    let fingers = probe(images).await?;
    let mut is_comparable = false;
    for image in images {
        let hash = image_hash(&image.content);
        for (position, captured) in card.capture.iter().flat_map(|it| &it.images) {
            if *captured == hash {
                return Err(invalid("images", reasons::PRINTS_OLD));
            }
            is_comparable |= position.is_finger() && [0, position.code()].contains(&image.position);
        }
    }
    if !is_comparable {
        return Err(invalid("images", reasons::PRINTS_OTHER));
    }
    let gallery = Gallery::open(service)?;
    let fingers = gallery.without_repeats(&fingers).await?;
    Ok(match gallery.verify(card, &fingers).await? {
        Some(evidence) => (!evidence.matched).then_some(FindingKind::HolderMismatch),
        None => Some(FindingKind::HolderUnverified),
    })
}
