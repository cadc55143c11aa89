//! The revoked document signers, and the files that they signed.
//!
//! A signer is its key, but a card records a certificate. Leases tell the registry the key of each
//! certificate, which also covers the cards that it signed before keys were recorded. The revoked
//! set holds every known certificate of a revoked key: a revocation adds them, and no lease adds a
//! certificate to a revoked key. A restore therefore only has to carry that set forward.

use std::collections::BTreeSet;

use crate::cards::{Card, CardKey, CardValue, Queue, SignerId};
use crate::{View, ViewFault};

/// Every revoked certificate and key. They are few, so one entry holds them all.
///
/// # Errors
/// The state cannot be read.
pub fn revoked_signers(view: &(impl View + ?Sized)) -> Result<BTreeSet<SignerId>, ViewFault> {
    Ok(match view.card_entry(&CardKey::RevokedSigners)? {
        Some(CardValue::Signers(signers)) => signers,
        _ => BTreeSet::new(),
    })
}

/// The known certificates, each with its key.
///
/// # Errors
/// The state cannot be read.
pub fn signer_keys(view: &dyn View) -> Result<BTreeSet<(SignerId, SignerId)>, ViewFault> {
    Ok(match view.card_entry(&CardKey::SignerKeys)? {
        Some(CardValue::SignerKeys(keys)) => keys,
        _ => BTreeSet::new(),
    })
}

/// The given certificates and keys, the keys of those certificates, and all their certificates.
///
/// # Errors
/// The state cannot be read.
pub fn same_signers(
    view: &dyn View,
    ids: &BTreeSet<SignerId>,
) -> Result<BTreeSet<SignerId>, ViewFault> {
    let (known, mut all) = (signer_keys(view)?, ids.clone());
    all.extend(
        known
            .iter()
            .filter_map(|(certificate, key)| ids.contains(certificate).then_some(key)),
    );
    for (certificate, key) in known {
        if all.contains(&key) {
            all.insert(certificate);
        }
    }
    Ok(all)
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
