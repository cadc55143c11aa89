//! Bounds the memory that a JSON or XML document takes once it is parsed.
//!
//! A limit on length is not enough: the seven bytes `{"a":0}` become a B-tree node of 640. So each
//! part is charged before it is built. Text is free, because the limit on length bounds it.

use std::fmt;

/// The usual limit for JSON. Any document of 32 KiB, the size of a draft, is within it.
pub const JSON_BYTES_MAX: usize = 6 << 20;

// What the parts of a `serde_json::Value` allocate at most.
/// The first B-tree node of an object with members.
const OBJECT_BYTES: usize = 640;
/// A member's share of further nodes, beyond the charge for its comma.
const MEMBER_BYTES: usize = 80;
/// The first four slots of an array.
const ARRAY_BYTES: usize = 128;
/// A slot in a vector that has just doubled.
const ELEMENT_BYTES: usize = 64;
/// The smallest allocation.
const STRING_BYTES: usize = 16;

/// The memory that one document may still take.
pub struct Allowance {
    used: usize,
    max: usize,
}

/// A document has too many parts.
#[derive(Debug)]
pub struct Exceeded {
    offset: u64,
    max: usize,
}

impl Allowance {
    /// An allowance of `max` bytes.
    #[must_use]
    pub const fn new(max: usize) -> Self {
        Self { used: 0, max }
    }

    /// Charges for the part at `offset` in the document.
    ///
    /// # Errors
    /// The allowance is used up.
    pub fn charge(&mut self, bytes: usize, offset: u64) -> Result<(), Exceeded> {
        self.used = self.used.saturating_add(bytes);
        if self.used > self.max {
            return Err(Exceeded {
                offset,
                max: self.max,
            });
        }
        Ok(())
    }
}

impl fmt::Display for Exceeded {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (offset, mib) = (self.offset, self.max >> 20);
        write!(
            formatter,
            "too many values: those up to byte {offset} need over {mib} MiB of memory"
        )
    }
}

impl std::error::Error for Exceeded {}

/// Returns the most memory that the structure of a JSON document can take, without allocating.
/// The syntax is not checked: a parser builds nothing beyond the first error.
///
/// # Errors
/// It is more than `max`.
pub fn check_json(json: &[u8], max: usize) -> Result<usize, Exceeded> {
    let (mut allowance, mut at, mut previous) = (Allowance::new(max), 0, 0);
    while let Some(&byte) = json.get(at) {
        let bytes = match byte {
            b'"' if previous == b'{' => OBJECT_BYTES + STRING_BYTES,
            b'"' => STRING_BYTES,
            b':' => MEMBER_BYTES,
            b'[' => ARRAY_BYTES,
            b',' => ELEMENT_BYTES,
            _ => 0,
        };
        allowance.charge(bytes, at as u64)?;
        at += 1;
        if byte == b'"' {
            while at < json.len() && json[at] != b'"' {
                at += if json[at] == b'\\' { 2 } else { 1 };
            }
            at += 1;
        }
        if !byte.is_ascii_whitespace() {
            previous = byte;
        }
    }
    Ok(allowance.used)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shape_fits_at_the_size_of_a_draft_and_none_without_bound() {
        let nested = |open: &str, close: &str| open.repeat(100) + "0" + &close.repeat(100);
        let deep = [
            nested("[", "]"),
            nested(r#"{"":"#, "}"),
            nested(r#"[{"":"#, "}]"),
        ];
        let flat = ["0", "{}", "[]", r#""a""#, r#"{"a":0}"#, "{\n\"a\":0}"].map(String::from);
        for element in deep.into_iter().chain(flat) {
            let check = |bytes: usize| {
                let list = format!("{element},").repeat(bytes / (element.len() + 1));
                check_json(format!("[{list}0]").as_bytes(), JSON_BYTES_MAX)
            };
            assert!(check(32 << 10).is_ok(), "{element}");
            assert!(check(512 << 10).is_err(), "{element}");
        }
    }

    #[test]
    fn text_and_white_space_neither_count_nor_hide_what_follows() {
        let cost = |json: &str| check_json(json.as_bytes(), JSON_BYTES_MAX).unwrap();
        for text in ["[{,:", r"\\", r#"\""#, r#"\\\"[["#, r"\u0022", "ễ"] {
            let json = format!(r#"["{text}", {{ "{text}" : [0]}}]"#);
            assert_eq!(cost(&json), cost(r#"["",{"":[0]}]"#), "{text}");
            for end in 0..json.len() {
                assert!(check_json(&json.as_bytes()[..end], cost(&json)).is_ok());
            }
        }
    }
}
