//! Compares prints that a caller presents with the captures of delivered cards.

use std::collections::BTreeSet;

use banyan_abis_client::{Kind, Sample};
use banyan_card::image;
use banyan_domain::PersonId;
use banyan_domain::cards::{CardView as _, ImagePosition};
use banyan_domain::values::{Fault, FaultReason, reasons};
use banyan_wire::cards::IMAGE_BYTES_PER_CALL;
use banyan_wire::v1::{self, ErrorDetail};

use super::gallery::{Gallery, Result, incomplete, kept_record};
use crate::Service;
use crate::cards::image_faults::ImageFaults;
use crate::cards::images::{decode_apart, decoder_error};

/// More than a caller gets, because a person has several captures and not all were delivered.
const CANDIDATES_MAX: usize = 100;
/// How many new applications may await enrolment during a search.
const UNENROLLED_MAX: u64 = 2 * super::matcher::SCREENING_CONCURRENCY_MAX as u64;

pub(super) fn invalid(field: &str, rule: impl Into<FaultReason>) -> ErrorDetail {
    ErrorDetail::invalid_fields(&[Fault::new(field, rule)])
}

/// Validates prints of single fingers. Position 0 stands for an unknown finger.
pub(crate) async fn probe(images: &[v1::CardImage]) -> Result<Vec<Sample>> {
    let bytes: usize = images.iter().map(|it| it.content.len()).sum();
    if !(1..=10).contains(&images.len()) || bytes > IMAGE_BYTES_PER_CALL {
        return Err(invalid(
            "images",
            reasons::PRINTS_COUNT.with(&[&IMAGE_BYTES_PER_CALL]),
        ));
    }
    decode_apart(images, |images| {
        let (mut faults, mut samples) = (ImageFaults::default(), Vec::<Sample>::new());
        for (at, image) in images.iter().enumerate() {
            let kind = Kind::Finger(image.position as u8);
            let fault = if !(0..=ImagePosition::LeftLittle.code()).contains(&image.position) {
                Some(reasons::PRINT_SINGLE.to_owned())
            } else if samples
                .iter()
                .any(|it| it.image == image.content || image.position != 0 && it.kind == kind)
            {
                Some(reasons::PRINT_TWICE.to_owned())
            } else {
                let checked = image::check(image::Kind::Fingerprint, &image.content);
                if let Err(error) = checked.map_err(decoder_error)? {
                    faults.add(format!("images[{at}]"), &error);
                }
                None
            };
            faults
                .faults
                .0
                .extend(fault.map(|rule| Fault::new(format!("images[{at}]"), rule)));
            samples.push(Sample {
                kind,
                image: image.content.to_vec(),
            });
        }
        faults.none(samples)
    })
    .await
}

/// Whether the fingers are those of the person's last delivered card; `None` if not comparable.
pub(crate) async fn verify(
    service: &Service,
    person: PersonId,
    fingers: &[Sample],
) -> Result<Option<bool>> {
    let gallery = Gallery::open(service)?;
    let Some(reference) =
        service.read_local(|view| view.reference_card(&kept_record(view, person)?))?
    else {
        return Ok(None);
    };
    let fingers = gallery.without_repeats(fingers).await?;
    Ok(Box::pin(gallery.verify(&reference, &fingers))
        .await?
        .map(|it| it.matched))
}

/// The persons, living or dead, to whom a card with these fingers was delivered; best first.
pub(crate) async fn identify(
    service: &Service,
    fingers: &[Sample],
    max: usize,
) -> Result<Vec<(PersonId, f32)>> {
    let gallery = Gallery::open(service)?;
    let fingers = gallery.without_repeats(fingers).await?;
    let progress = gallery.progress()?;
    let captures = service.read_local(|view| view.capture_count())?;
    for number in progress.enrolled + 1..=captures {
        let card = service
            .read_local(|view| view.referenced_card(view.enrolment(number)?.capture.card))?;
        if card.state.was_delivered() || captures - number >= UNENROLLED_MAX {
            return Err(incomplete());
        }
    }
    // Before and after: the gallery can be refilled, or lost, during the search.
    gallery.require_intact(progress).await?;
    let found = Box::pin(gallery.search(&fingers, CANDIDATES_MAX)).await?;
    gallery.require_intact(progress).await?;
    let search = found.ok_or_else(|| invalid("images", reasons::PRINTS_POOR))?;
    let mut seen = BTreeSet::new();
    let hits = search
        .hits
        .into_iter()
        .filter(|hit| hit.delivered && seen.insert(hit.person));
    Ok(hits.take(max).map(|hit| (hit.person, hit.score)).collect())
}
