//! The document signers of cards, and their revocation.

use std::collections::BTreeSet;
use std::fmt;

use super::{Card, CardKey, CardValue, Queue};
use crate::values::faults::FaultReason;
use crate::values::reasons;
use crate::{View, ViewFault};

/// The first 8 bytes of the SHA-256 fingerprint of a signer's certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SignerId(pub u64);

impl SignerId {
    /// Reads an id.
    ///
    /// # Errors
    /// The text is not 16 hexadecimal digits.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        u64::from_str_radix(text, 16)
            .ok()
            .filter(|_| text.len() == 16 && !text.starts_with('+'))
            .map(Self)
            .ok_or(reasons::SIGNER_ID)
    }
}

impl fmt::Display for SignerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// Every revoked signer. They are few, so one entry holds them all.
///
/// # Errors
/// The state cannot be read.
pub fn revoked_signers(view: &dyn View) -> Result<BTreeSet<SignerId>, ViewFault> {
    Ok(match view.card_entry(&CardKey::RevokedSigners)? {
        Some(CardValue::Signers(signers)) => signers,
        _ => BTreeSet::new(),
    })
}

/// Whether the signer of a file's current serial is revoked.
///
/// # Errors
/// The state cannot be read.
pub fn has_revoked_signer(view: &dyn View, card: &Card) -> Result<bool, ViewFault> {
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
