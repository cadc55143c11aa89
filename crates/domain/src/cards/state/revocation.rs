//! The revoked document signers, and the files that they signed.

use std::collections::BTreeSet;

use crate::cards::{Card, CardKey, CardValue, Queue, SignerId};
use crate::{View, ViewFault};

/// Every revoked signer. They are few, so one entry holds them all.
///
/// # Errors
/// The state cannot be read.
pub fn revoked_signers(view: &(impl View + ?Sized)) -> Result<BTreeSet<SignerId>, ViewFault> {
    Ok(match view.card_entry(&CardKey::RevokedSigners)? {
        Some(CardValue::Signers(signers)) => signers,
        _ => BTreeSet::new(),
    })
}

/// Whether the signer of a file's current serial is revoked.
///
/// # Errors
/// The state cannot be read.
pub fn has_revoked_signer(view: &(impl View + ?Sized), card: &Card) -> Result<bool, ViewFault> {
    card.signer
        .map_or(Ok(false), |it| Ok(revoked_signers(view)?.contains(&it)))
}

/// [`Card::queue_keys`], and the file's entry under its signer.
#[must_use]
pub fn card_queue_keys(card: &Card) -> Vec<CardKey> {
    let key = |it| CardKey::Queued(Queue::Signer(it), card.state, card.queue_day(), card.id);
    card.queue_keys()
        .into_iter()
        .chain(card.signer.map(key))
        .collect()
}
