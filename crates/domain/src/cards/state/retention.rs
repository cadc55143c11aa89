//! Decides which applications have lost their images. Reads, collection and backups all ask here.

use crate::cards::{Capture, Card, CardKey, CardState, CardView as _};
use crate::{Timestamp, VersionNumber, View, ViewFault};

const DAY_MS: i64 = 86_400_000;

/// The longest retention period.
pub const RETENTION_DAYS_MAX: u32 = 36_500;

/// The states in which an application loses its images.
pub const EXPIRING_STATES: [CardState; 3] = [
    CardState::Rejected,
    CardState::Withdrawn,
    CardState::Cancelled,
];

/// Applications that were abandoned before the returned time have lost their images.
/// A longer period does not move it back.
pub fn image_cutoff(view: &dyn View) -> Result<Timestamp, ViewFault> {
    let earlier = view.card_number(&CardKey::ImagesExpired)?.cast_signed();
    Ok(Timestamp(
        match view.card_number(&CardKey::ImageRetention)?.cast_signed() {
            0 => earlier,
            days => earlier.max(view.counters()?.last_time.get() - days * DAY_MS),
        },
    ))
}

/// When an application was rejected, withdrawn or cancelled; `None` in any other state.
pub fn abandoned_at(view: &dyn View, card: &Card) -> Result<Option<Timestamp>, ViewFault> {
    let mut time = None;
    if EXPIRING_STATES.contains(&card.state) {
        for version in (1..=card.version.get()).rev().map(VersionNumber) {
            let event = view.card_event(card.id, version)?;
            if event.state != card.state {
                break;
            }
            time = Some(event.provenance.time);
        }
    }
    Ok(time)
}

/// Whether the retention period of a file's images has ended.
pub fn have_images_expired(view: &dyn View, card: &Card) -> Result<bool, ViewFault> {
    match abandoned_at(view, card)? {
        Some(time) => Ok(time < image_cutoff(view)?),
        None => Ok(false),
    }
}

/// The captures of a file whose images must exist.
pub fn kept_captures(view: &dyn View, card: &Card) -> Result<Vec<Capture>, ViewFault> {
    match have_images_expired(view, card)? {
        true => Ok(Vec::new()),
        false => view.captures(card),
    }
}
