//! Card files between the wire and the domain.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::cards::{
    Approval, BiometricFinding, Capture, CaptureRef, Card, CardCause, CardEvent, CardGround,
    CardId, CardObjection, CardState, Checks, FindingKind, Hash, ImagePosition, MadeCard,
    MissingReason, ReviewDecision, SignerId,
};
use banyan_domain::values::{Fault, FaultReason, reasons};
use banyan_domain::{
    AreaCode, Office, PersonId, Pin, Principal, ProvinceCode, Text, Timestamp, VersionNumber,
};
use bytes::Bytes;

use crate::gather::Gather;
use crate::person::{date_to_wire, provenance_to_wire, read_date};
use crate::v1;

/// The most image data in one request or response.
pub const IMAGE_BYTES_PER_CALL: usize = 3 << 20;

/// Files whose images share a directory.
pub const FILES_PER_PAGE: u64 = 100;

/// The directory of a page's images.
#[must_use]
pub fn page_prefix(page: u64) -> String {
    format!("cards/{}/{}", page / 1_000, page % 1_000)
}

/// An image's name includes its file and round, so that the replicated state alone decides when
/// it is an orphan.
#[must_use]
pub fn object_name(card: CardId, round: u32, position: ImagePosition, hash: &Hash) -> String {
    let prefix = page_prefix(card.get() / FILES_PER_PAGE);
    let hash = blake3::Hash::from(*hash);
    format!("{prefix}/{card}.{round}.{}.{hash}", position.word())
}

/// The hash by which a capture names an image.
#[must_use]
pub fn image_hash(content: &[u8]) -> Hash {
    blake3::hash(content).into()
}

/// A protobuf scalar, unless it has its default value.
pub fn given<T: Default + PartialEq>(value: T) -> Option<T> {
    (value != T::default()).then_some(value)
}

pub(crate) fn read_hash(bytes: &[u8]) -> Result<Hash, FaultReason> {
    bytes.try_into().map_err(|_| reasons::HASH)
}

pub(crate) fn read_capture(message: &v1::CardCapture) -> Result<Capture, Vec<Fault>> {
    let mut gather = Gather::default();
    if message.round == 0 {
        gather.missing("round");
    }
    let mut capture = Capture {
        round: message.round,
        images: BTreeMap::new(),
        missing: BTreeMap::new(),
        features: gather.optional("features", &message.features, Text::new),
    };
    let mut seen = BTreeSet::new();
    for image in &message.images {
        let Some(position) =
            gather.code("images.position", image.position, ImagePosition::from_code)
        else {
            continue;
        };
        let field = position.word();
        if !seen.insert((position, image.hash.is_empty())) {
            gather.add(&field, reasons::GIVEN_TWICE);
        }
        let reason = gather.maybe_code(&field, image.missing, MissingReason::from_code);
        capture
            .missing
            .extend(reason.map(|reason| (position, reason)));
        if !image.hash.is_empty() {
            let hash = gather.value(&field, read_hash(&image.hash));
            capture.images.extend(hash.map(|hash| (position, hash)));
        }
    }
    for fault in capture.faults(false) {
        gather.add(&fault.field, fault.reason);
    }
    gather.finish(Some(capture))
}

/// A capture for the wire.
#[must_use]
pub fn capture_to_wire(capture: &Capture) -> v1::CardCapture {
    let present = capture
        .images
        .iter()
        .map(|(position, hash)| v1::CapturedImage {
            position: position.code(),
            hash: Bytes::copy_from_slice(hash),
            missing: 0,
        });
    let missing = capture
        .missing
        .iter()
        .map(|(position, reason)| v1::CapturedImage {
            position: position.code(),
            hash: Bytes::new(),
            missing: reason.code(),
        });
    v1::CardCapture {
        round: capture.round,
        images: present.chain(missing).collect(),
        features: capture
            .features
            .as_ref()
            .map_or("", Text::as_str)
            .to_owned(),
    }
}

/// A card file for the wire and the store.
#[must_use]
pub fn card_to_wire(card: &Card) -> v1::Card {
    v1::Card {
        card: card.id.get(),
        person_id: card.person.get(),
        pin: card.pin.as_str().to_owned(),
        version: card.version.get(),
        state: card.state.code(),
        cause: card.cause.map_or(0, CardCause::code),
        ground: card.ground.code(),
        office: card.office.as_str().to_owned(),
        area: card.area.as_ref().map_or("", AreaCode::as_str).to_owned(),
        province: card
            .province
            .as_ref()
            .map_or("", ProvinceCode::as_str)
            .to_owned(),
        applied: Some(date_to_wire(card.applied)),
        due: Some(date_to_wire(card.due)),
        previous: card.previous.unwrap_or_default().get(),
        replaces: card.replaces.unwrap_or_default().get(),
        capture: card.capture.as_ref().map(capture_to_wire),
        captured_by: card
            .captured_by
            .as_ref()
            .map_or("", Principal::as_str)
            .to_owned(),
        issued: card.approval.map(|approval| date_to_wire(approval.issued)),
        expires: card.expires().map(date_to_wire),
        person_version: card
            .approval
            .map_or(0, |approval| approval.person_version.get()),
        prints: card.prints,
        lease_until_ms: card.lease_until.unwrap_or_default().get(),
        digest: card.digest.map(Vec::from).unwrap_or_default().into(),
        outdated: card.outdated,
        imported: card.imported,
        signer: card.signer.map(|it| it.to_string()).unwrap_or_default(),
        specimen: card.specimen,
        objection: card.objection.map_or(0, CardObjection::code),
        serial: card.serial().unwrap_or_default().get(),
        ..Default::default()
    }
}

pub(crate) fn read_card(card: &v1::Card, checks: Checks) -> Result<Card, Vec<Fault>> {
    let mut gather = Gather::default();
    let read = || {
        let expires = gather.maybe("expires", card.expires.as_ref(), read_date);
        let issued = gather.maybe("issued", card.issued.as_ref(), read_date);
        Some(Card {
            id: CardId(card.card),
            person: PersonId(card.person_id),
            pin: gather.value("pin", Pin::parse(&card.pin))?,
            version: VersionNumber(card.version),
            state: gather.code("state", card.state, CardState::from_code)?,
            cause: gather.maybe_code("cause", card.cause, CardCause::from_code),
            ground: gather.code("ground", card.ground, CardGround::from_code)?,
            office: gather.value("office", Office::new(&card.office))?,
            area: gather.optional("area", &card.area, AreaCode::parse),
            province: gather.optional("province", &card.province, ProvinceCode::new),
            applied: gather.required("applied", card.applied.as_ref(), read_date)?,
            due: gather.required("due", card.due.as_ref(), read_date)?,
            previous: given(card.previous).map(CardId),
            replaces: given(card.replaces).map(CardId),
            capture: gather.maybe("capture", card.capture.as_ref(), read_capture),
            captured_by: gather.optional("captured_by", &card.captured_by, Principal::new),
            approval: issued.map(|issued| Approval {
                issued,
                expires,
                person_version: VersionNumber(card.person_version),
            }),
            prints: card.prints,
            lease_until: given(card.lease_until_ms).map(Timestamp),
            digest: given(&card.digest[..])
                .and_then(|digest| gather.value("digest", read_hash(digest))),
            outdated: card.outdated,
            imported: card.imported,
            checks,
            has_dated_places: false,
            signer: gather.optional("signer", &card.signer, SignerId::parse),
            specimen: card.specimen,
            objection: gather.maybe_code("objection", card.objection, CardObjection::from_code),
        })
    };
    let card = read();
    gather.finish(card)
}

/// A history entry for the wire.
#[must_use]
pub fn event_to_wire(version: VersionNumber, event: &CardEvent) -> v1::CardEvent {
    v1::CardEvent {
        version: version.get(),
        state: event.state.code(),
        cause: event.cause.map_or(0, CardCause::code),
        spoiled_serial: event.spoiled.unwrap_or_default().get(),
        superseded: event.superseded.as_ref().map(capture_to_wire),
        provenance: Some(provenance_to_wire(&event.provenance)),
    }
}

pub(crate) fn made_to_wire(made: &MadeCard) -> v1::CardOutcome {
    v1::CardOutcome {
        card: made.card.get(),
        version: made.version.get(),
        state: made.state.code(),
        serial: made.serial.unwrap_or_default().get(),
    }
}

/// A finding for the wire and the store. It identifies the other file.
#[must_use]
pub fn finding_to_wire(finding: &BiometricFinding) -> v1::BiometricFinding {
    v1::BiometricFinding {
        kind: finding.kind.code(),
        round: finding.round,
        other_card: finding.other.map_or(0, |it| it.card.get()),
        other_round: finding.other.map_or(0, |it| it.round),
        score_milli: finding.score_milli,
        officer: finding
            .officer
            .as_ref()
            .map_or("", Principal::as_str)
            .to_owned(),
        decision: finding.decision.map_or(0, ReviewDecision::code),
        ..Default::default()
    }
}

/// Reads what [`finding_to_wire`] wrote.
///
/// # Errors
/// Every fault.
pub fn read_finding(finding: &v1::BiometricFinding) -> Result<BiometricFinding, Vec<Fault>> {
    let mut gather = Gather::default();
    let kind = gather.code("kind", finding.kind, FindingKind::from_code);
    let finding = kind.map(|kind| BiometricFinding {
        kind,
        other: given(finding.other_card).map(|card| CaptureRef {
            card: CardId(card),
            round: finding.other_round,
        }),
        score_milli: finding.score_milli,
        round: finding.round,
        officer: gather.optional("officer", &finding.officer, Principal::new),
        decision: gather.maybe_code("decision", finding.decision, ReviewDecision::from_code),
    });
    gather.finish(finding)
}
