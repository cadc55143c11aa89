//! Decides which applications have lost their images. Reads, collection and backups all ask here.
//!
//! Expiry is permanent, so an open review postpones it only for images that still exist.

use crate::cards::{Capture, Card, CardId, CardKey, CardState, CardValue, CardView as _};
use crate::{Mutation, Timestamp, VersionNumber, View, ViewFault};

const DAY_MS: i64 = 86_400_000;
/// The [`CardKey::RetainedFrom`] of a file that an open review needs. No cutoff reaches it.
const UNDER_REVIEW: u64 = i64::MAX.cast_unsigned();

/// The longest retention period.
pub const RETENTION_DAYS_MAX: u32 = 36_500;

/// The states in which an application loses its images.
pub const EXPIRING_STATES: [CardState; 3] = [
    CardState::Rejected,
    CardState::Withdrawn,
    CardState::Cancelled,
];

/// Applications whose period began before the returned time have lost their images.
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
fn abandoned_at(view: &dyn View, card: &Card) -> Result<Option<Timestamp>, ViewFault> {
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

/// When the retention period of a file's images begins; `None` unless it is abandoned.
pub fn retained_from(view: &dyn View, card: &Card) -> Result<Option<Timestamp>, ViewFault> {
    let Some(abandoned) = abandoned_at(view, card)? else {
        return Ok(None);
    };
    let postponed = view.card_number(&CardKey::RetainedFrom(card.id))?;
    Ok(Some(abandoned.max(Timestamp(postponed.cast_signed()))))
}

/// Keeps a file's images while a review needs them. If their period has passed by the last
/// decision, it ends then, so that incremental scans for expired images find them.
pub(super) fn follow_reviews(
    view: &dyn View,
    id: CardId,
    is_needed: bool,
) -> Result<Option<Mutation>, ViewFault> {
    let Some(card) = view.card(id)? else {
        return Ok(None);
    };
    if have_images_expired(view, &card)? {
        return Ok(None);
    }
    let from = if is_needed {
        Some(UNDER_REVIEW)
    } else {
        let cutoff = image_cutoff(view)?;
        let is_overdue = abandoned_at(view, &card)?.is_some_and(|it| it < cutoff);
        is_overdue.then_some(cutoff.get().unsigned_abs())
    };
    let key = CardKey::RetainedFrom(id);
    Ok(Some(Mutation::SetCardEntry(
        key,
        from.map(CardValue::Number),
    )))
}

/// Whether the retention period of a file's images has ended.
pub fn have_images_expired(view: &dyn View, card: &Card) -> Result<bool, ViewFault> {
    match retained_from(view, card)? {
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
