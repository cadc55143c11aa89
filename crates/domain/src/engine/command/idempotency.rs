//! Idempotency keys and their validity window.
//!
//! ```text
//! | milliseconds since 1970, 48 bits | version 7, 4 | random, 12 | variant 0b10, 2 | random, 62 |
//! ```
//!
//! A key carries the time at which it was made, so that the registry can forget what it answered and still never carry out a
//! command twice: a key older than the window is refused for what it is, whether or not anything was ever stored under it
//! (ADR 0022). All is judged by replicated time, which only an operator can move back (ADR 0062).

use std::fmt;

use crate::values::faults::FaultReason;
use crate::values::ids::Timestamp;
use crate::values::limits::{KEY_AHEAD_MAX_MS, KEY_WINDOW_MS};

/// The latest time that 48 bits can say, in the year 10889.
const TIME_MAX: i64 = (1 << 48) - 1;
/// The start of a version 8 UUID that [`IdempotencyKey::once`] made.
const ONCE: &[u8; 6] = b"banyan";

/// Names one request of one principal: a retry carries the same key and gets the first outcome.
/// Made by the client, a UUIDv7 (RFC 9562 §5.7); holds nothing about a person. Keys sort by the time at which they were made.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct IdempotencyKey([u8; 16]);

crate::values::order::order_as_number!(IdempotencyKey);

/// What a key's age says at a moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyValidity {
    /// Within the window: its first outcome, if there is one, is on record.
    Current,
    /// Older than [`KEY_WINDOW_MS`]: its outcome may be forgotten, and nothing is done under it any more.
    Expired,
    /// More than [`KEY_AHEAD_MAX_MS`] ahead: it would stay for longer than the window.
    Ahead,
}

impl IdempotencyKey {
    /// A key made at a time, from 80 bits of which 74 are used. A time outside the 48 bits is brought to the nearer end.
    #[must_use]
    pub fn new(made: Timestamp, random: [u8; 10]) -> Self {
        let [.., a, b, c, d, e, f] = made.get().clamp(0, TIME_MAX).to_be_bytes();
        let mut bytes = [0; 16];
        bytes[..6].copy_from_slice(&[a, b, c, d, e, f]);
        bytes[6..].copy_from_slice(&random);
        bytes[6] = 0x70 | (bytes[6] & 0x0f);
        bytes[8] = 0x80 | (bytes[8] & 0x3f);
        Self(bytes)
    }

    /// Reads a key.
    ///
    /// # Errors
    /// Not 16 bytes, not of version 7, or not of the variant of RFC 9562.
    pub fn parse(bytes: &[u8]) -> Result<Self, FaultReason> {
        let Ok(bytes) = <[u8; 16]>::try_from(bytes) else {
            return Err(FaultReason::from(format!(
                "must be 16 bytes, got {}",
                bytes.len()
            )));
        };
        if bytes[8] >> 6 != 0b10 {
            return Err(FaultReason::from(
                "must be a UUID of version 7, this is not an RFC 9562 UUID",
            ));
        }
        match bytes[6] >> 4 {
            7 => Ok(Self(bytes)),
            version => Err(FaultReason::from(format!(
                "must be a UUID of version 7, this one is of version {version}"
            ))),
        }
    }

    /// Reads a key of any kind: dated, random (a UUIDv4) or [`Self::once`].
    ///
    /// # Errors
    /// The bytes are none of these.
    pub fn parse_any(bytes: &[u8]) -> Result<Self, FaultReason> {
        let Ok(key) = <[u8; 16]>::try_from(bytes).map(Self) else {
            return Self::parse(bytes);
        };
        match Some(key).filter(|it| it.0[8] >> 6 == 0b10) {
            Some(key) if matches!(key.0[6] >> 4, 4 | 7) || key.is_once() => Ok(key),
            _ => Err(FaultReason::from("must be a UUID of version 4 or 7")),
        }
    }

    /// A key under which at most one person is ever registered, by whichever principal. Rejected
    /// attempts do not use it up.
    #[must_use]
    pub fn once(name: [u8; 10]) -> Self {
        let mut key = Self::new(Timestamp(0), name);
        key.0[..6].copy_from_slice(ONCE);
        key.0[6] = 0x80 | (key.0[6] & 0x0f);
        key
    }

    pub(crate) fn is_once(&self) -> bool {
        self.0.starts_with(ONCE) && self.0[6] >> 4 == 8
    }

    /// Whether this is a UUIDv7. Otherwise [`Self::made`] and [`Self::standing`] mean nothing.
    #[must_use]
    pub const fn is_dated(&self) -> bool {
        self.0[6] >> 4 == 7
    }

    /// The bytes, for codecs.
    #[must_use]
    pub const fn as_bytes(&self) -> &[u8; 16] {
        &self.0
    }

    /// When its client made it, by the client's clock.
    #[must_use]
    pub const fn made(&self) -> Timestamp {
        let [a, b, c, d, e, f, ..] = self.0;
        Timestamp(i64::from_be_bytes([0, 0, a, b, c, d, e, f]))
    }

    /// What its age says at a moment of replicated time.
    #[must_use]
    pub fn standing(&self, now: Timestamp) -> KeyValidity {
        let made = self.made();
        if made < Self::window_start(now) {
            KeyValidity::Expired
        } else if made.get() > now.get().saturating_add(KEY_AHEAD_MAX_MS) {
            KeyValidity::Ahead
        } else {
            KeyValidity::Current
        }
    }

    /// When the oldest keys that are answered at a moment were made.
    #[must_use]
    pub const fn window_start(now: Timestamp) -> Timestamp {
        Timestamp(now.get().saturating_sub(KEY_WINDOW_MS))
    }
}

impl fmt::Display for IdempotencyKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for IdempotencyKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "IdempotencyKey({self})")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example of RFC 9562, appendix A.6: 2022-02-22 19:22:22 UTC.
    const EXAMPLE: [u8; 16] = [
        0x01, 0x7f, 0x22, 0xe2, 0x79, 0xb0, 0x7c, 0xc3, 0x98, 0xc4, 0xdc, 0x0c, 0x0c, 0x07, 0x39,
        0x8f,
    ];

    #[test]
    fn example_of_the_rfc_is_read() {
        let key = IdempotencyKey::parse(&EXAMPLE).unwrap();
        assert_eq!(key.made(), Timestamp(1_645_557_742_000));
        let random = EXAMPLE[6..].try_into().unwrap();
        assert_eq!(IdempotencyKey::new(key.made(), random), key);
    }

    #[test]
    fn other_versions_variants_and_lengths_are_refused() {
        let fault = |change: fn(&mut [u8; 16])| {
            let mut bytes = EXAMPLE;
            change(&mut bytes);
            IdempotencyKey::parse(&bytes).unwrap_err().to_string()
        };
        assert!(fault(|bytes| bytes[6] = 0x4c).contains("this one is of version 4"));
        assert!(fault(|bytes| bytes[8] = 0x18).contains("not an RFC 9562 UUID"));
        assert!(fault(|bytes| bytes[8] = 0xd8).contains("not an RFC 9562 UUID"));
        for length in [0, 15] {
            let fault = IdempotencyKey::parse(&EXAMPLE[..length]).unwrap_err();
            assert!(
                fault
                    .to_string()
                    .contains(&format!("must be 16 bytes, got {length}"))
            );
        }
    }

    #[test]
    fn window_ends_where_it_says_to_the_millisecond() {
        let made = Timestamp(1_700_000_000_000);
        let key = IdempotencyKey::new(made, [9; 10]);
        let after = |ms: i64| key.standing(Timestamp(made.get() + ms));
        assert_eq!(after(0), KeyValidity::Current);
        assert_eq!(after(KEY_WINDOW_MS), KeyValidity::Current);
        assert_eq!(after(KEY_WINDOW_MS + 1), KeyValidity::Expired);
        assert_eq!(after(-KEY_AHEAD_MAX_MS), KeyValidity::Current);
        assert_eq!(after(-KEY_AHEAD_MAX_MS - 1), KeyValidity::Ahead);
    }

    #[test]
    fn extreme_times_are_judged_without_overflow() {
        for random in [[0; 10], [0xff; 10]] {
            let first = IdempotencyKey::new(Timestamp(i64::MIN), random);
            assert_eq!(first.made(), Timestamp(0));
            assert_eq!(first.standing(Timestamp(i64::MAX)), KeyValidity::Expired);
            let last = IdempotencyKey::new(Timestamp(i64::MAX), random);
            assert_eq!(last.made(), Timestamp(TIME_MAX));
            assert_eq!(last.standing(Timestamp(i64::MIN)), KeyValidity::Ahead);
            assert_eq!(last.standing(Timestamp(i64::MAX)), KeyValidity::Expired);
            assert!(first < last);
            for key in [first, last] {
                assert_eq!(IdempotencyKey::parse(key.as_bytes()).unwrap(), key);
            }
        }
    }
}
