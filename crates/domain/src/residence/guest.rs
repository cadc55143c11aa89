//! The guests whom a notice of a short stay names.

use std::fmt;

use crate::person::pin::Pin;
use crate::values::date::CalendarDate;
use crate::values::faults::FaultReason;
use crate::values::limits::{NAME_CHARS_MAX, PASSPORT_NUMBER_CHARS_MAX};
use crate::values::places::CountryCode;
use crate::values::reasons;
use crate::values::text::Text;

/// One row of a notice.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StayGuest {
    /// A person who has a record.
    Pin(Pin),
    /// A person who has none, and gets none.
    Passport(Passport),
}

impl StayGuest {
    /// The PIN of a guest who has a record.
    #[must_use]
    pub const fn pin(&self) -> Option<&Pin> {
        match self {
            Self::Pin(pin) => Some(pin),
            Self::Passport(_) => None,
        }
    }

    /// Whether both have the same PIN, or the same passport under whatever name.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Passport(one), Self::Passport(other)) => {
                one.number == other.number && one.country == other.country
            }
            _ => self == other,
        }
    }
}

/// The passport of a guest who has no record. Its `Debug` hides it.
#[derive(Clone, PartialEq, Eq)]
pub struct Passport {
    /// As [`Self::parse_number`] returns it.
    pub number: Text<PASSPORT_NUMBER_CHARS_MAX>,
    /// The issuing country.
    pub country: CountryCode,
    /// The holder's name as printed.
    pub name: Text<NAME_CHARS_MAX>,
    /// The holder's date of birth, if the host gave it.
    pub birth_date: Option<CalendarDate>,
}

impl Passport {
    /// Returns a passport's number in upper case and without spaces.
    ///
    /// # Errors
    /// It is empty or too long, or has other characters than ASCII letters and digits.
    pub fn parse_number(raw: &str) -> Result<Text<PASSPORT_NUMBER_CHARS_MAX>, FaultReason> {
        let number: String = raw.split_whitespace().collect();
        if !number.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            return Err(reasons::PASSPORT_NUMBER);
        }
        Text::new(&number.to_ascii_uppercase())
    }
}

impl fmt::Debug for Passport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<passport>")
    }
}
