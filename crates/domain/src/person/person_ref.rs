//! A reference to a person, by PIN or by record number.

use crate::person::pin::Pin;
use crate::values::faults::FaultReason;
use crate::values::ids::PersonId;
use crate::values::reasons;

/// Whom a command or a read is about: by number, or, as long as there is none, by record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PersonRef {
    /// Who has this number, or once had it.
    Pin(Pin),
    /// Who is registered without a number. Records are numbered one after another, so that whoever has a number is found by that alone: nobody learns of
    /// people by counting.
    Record(PersonId),
}

impl PersonRef {
    /// What a record's number opens with in writing.
    const RECORD: char = 'R';

    /// Reads 12 digits, or `R` and the number of a record, for instance `R4711`.
    ///
    /// # Errors
    /// Anything else.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        let Some(record) = text.strip_prefix(Self::RECORD) else {
            return Pin::parse(text).map(Self::Pin);
        };
        let digits = record.bytes().all(|byte| byte.is_ascii_digit());
        match record.parse() {
            Ok(number) if digits && number > 0 => Ok(Self::Record(PersonId(number))),
            _ => Err(reasons::RECORD_NUMBER),
        }
    }

    /// As [`PersonRef::parse`] reads it, for those who may see it.
    #[must_use]
    pub fn text(&self) -> String {
        match self {
            Self::Pin(pin) => pin.as_str().to_owned(),
            Self::Record(person) => format!("{}{person}", Self::RECORD),
        }
    }

    /// The number, if that is what names the person.
    #[must_use]
    pub const fn pin(&self) -> Option<&Pin> {
        match self {
            Self::Pin(pin) => Some(pin),
            Self::Record(_) => None,
        }
    }
}

impl From<Pin> for PersonRef {
    fn from(pin: Pin) -> Self {
        Self::Pin(pin)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_person_is_named_by_number_or_by_record() {
        for text in ["040217583109", "R1", "R18446744073709551615"] {
            assert_eq!(PersonRef::parse(text).unwrap().text(), text);
        }
        for text in [
            "",
            "R",
            "R0",
            "R+1",
            "r1",
            "R18446744073709551616",
            "1",
            "R 1",
        ] {
            assert!(PersonRef::parse(text).is_err(), "{text}");
        }
    }
}
