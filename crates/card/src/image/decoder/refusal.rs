//! Carries an [`ImageError`] out of the decoder. The compiler checks that no variant is missing.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use banyan_fingerprint::{capture, wsq};
use serde::{Deserialize, Deserializer, Serialize};

use crate::image::ImageError;

#[derive(Serialize, Deserialize)]
pub(super) struct Refusal(#[serde(with = "Error")] pub(super) ImageError);

/// The alias keeps serde from borrowing the text from its input.
type Literal = &'static str;

#[derive(Serialize, Deserialize)]
#[serde(remote = "ImageError")]
enum Error {
    TooLarge(usize),
    Dimensions {
        width: u32,
        height: u32,
    },
    Unsupported(#[serde(deserialize_with = "intern")] Literal),
    Corrupt,
    Wsq(#[serde(with = "WsqError")] wsq::DecodeError),
    Resolution(u32, u32),
    /// Ridges are checked after decoding.
    #[serde(skip)]
    NotFingerprint(capture::Refusal),
    PhotoTooLarge(usize),
    TinyPortrait(usize, usize),
    BlankPortrait,
    ChipShare(usize),
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "wsq::DecodeError")]
struct WsqError {
    offset: usize,
    #[serde(with = "WsqCause")]
    cause: wsq::Cause,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "wsq::Cause")]
enum WsqCause {
    Truncated,
    Missing(#[serde(deserialize_with = "intern")] Literal),
    Corrupt(#[serde(deserialize_with = "intern")] Literal),
    Unsupported(#[serde(deserialize_with = "intern")] Literal),
    Dimensions { width: u16, height: u16 },
    CoefficientCount,
}

/// Leaks each distinct text once. The texts are literals of this program, so there are few.
fn intern<'de, D: Deserializer<'de>>(input: D) -> Result<Literal, D::Error> {
    static SEEN: Mutex<BTreeSet<Literal>> = Mutex::new(BTreeSet::new());
    let text = String::deserialize(input)?;
    let mut seen = SEEN.lock().unwrap_or_else(PoisonError::into_inner);
    let literal: Literal = seen
        .get(text.as_str())
        .copied()
        .unwrap_or_else(|| text.leak());
    seen.insert(literal);
    Ok(literal)
}
