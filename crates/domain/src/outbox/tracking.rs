//! Tracking numbers, such as `Q-7K3M-9XWD-2HRT-B5NC`.

use std::fmt::{self, Write as _};

use crate::values::faults::FaultReason;
use crate::{IdempotencyKey, Principal};

/// Crockford's base 32.
const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const SYMBOLS: usize = 16;

/// The tracking number of a queued command.
pub type Tracking = Number<'Q'>;

/// Identifies a request on every node and across retries. It holds no personal data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Number<const PREFIX: char>([u8; 10]);

impl<const PREFIX: char> Number<PREFIX> {
    /// The number of the request that a principal first sent under a key.
    #[must_use]
    pub fn of(principal: &Principal, key: IdempotencyKey) -> Self {
        let mut bytes = [0; 10];
        blake3::Hasher::new()
            .update(b"tracking")
            .update(key.as_bytes())
            .update(principal.as_str().as_bytes())
            .finalize_xof()
            .fill(&mut bytes);
        Self(bytes)
    }

    /// Reads a typed number. Case, spaces, dashes and the prefix are optional, and O, I and L are
    /// read as digits.
    ///
    /// # Errors
    /// The text is not a tracking number.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        let fault = || {
            FaultReason::from(format!(
                "must be a tracking number such as {PREFIX}-7K3M-9XWD-2HRT-B5NC"
            ))
        };
        let is_gap = |it: char| it.is_whitespace() || matches!(it, '-' | '\u{2010}'..='\u{2015}');
        let text = text.trim().to_ascii_uppercase();
        let mut symbols = text.replace(is_gap, "");
        // The prefix is also a symbol. It counts if it stands alone, so a missing symbol is noticed.
        if let Some(rest) = text.strip_prefix(PREFIX)
            && (rest.starts_with(is_gap) || symbols.len() > SYMBOLS)
        {
            symbols.remove(0);
        }
        if symbols.len() != SYMBOLS {
            return Err(fault());
        }
        let mut bits = 0_u128;
        for symbol in symbols.replace('O', "0").replace(['I', 'L'], "1").bytes() {
            let value = ALPHABET.iter().position(|it| *it == symbol);
            bits = bits << 5 | value.ok_or_else(fault)? as u128;
        }
        let [_, _, _, _, _, _, bytes @ ..] = bits.to_be_bytes();
        Ok(Self(bytes))
    }

    /// The inverse of [`Self::as_bytes`].
    #[must_use]
    pub const fn from_bytes(bytes: [u8; 10]) -> Self {
        Self(bytes)
    }

    /// The bytes, for codecs.
    #[must_use]
    pub const fn as_bytes(&self) -> &[u8; 10] {
        &self.0
    }
}

impl<const PREFIX: char> fmt::Display for Number<PREFIX> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bits = self
            .0
            .iter()
            .fold(0, |bits, it| bits << 8 | u128::from(*it));
        f.write_char(PREFIX)?;
        for at in (0..SYMBOLS).rev() {
            if at % 4 == 3 {
                f.write_char('-')?;
            }
            f.write_char(ALPHABET[(bits >> (5 * at) & 31) as usize].into())?;
        }
        Ok(())
    }
}
