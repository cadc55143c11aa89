//! The document signers of cards.

use std::fmt;

use crate::values::faults::FaultReason;
use crate::values::reasons;

/// The first 8 bytes of the SHA-256 fingerprint of a signer's certificate, or of its public key.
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
