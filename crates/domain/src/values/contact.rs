//! Mobile numbers and e-mail addresses (Law 26/2023/QH15 Art. 9(25)).
//!
//! The rules are few and never change: every replica reads by them what any earlier release has written.

use std::fmt;

use crate::values::faults::FaultReason;
use crate::values::limits::EMAIL_BYTES_MAX;
use crate::values::reasons;

/// Digits of an international number, with those of the country (ITU-T E.164).
const DIGITS: std::ops::RangeInclusive<usize> = 8..=15;
/// Digits of a mobile number in Viet Nam, with the zero that it opens with at home.
const DIGITS_AT_HOME: usize = 10;

/// A mobile number in its international form, `+` and 8 to 15 digits (ITU-T E.164). Its `Debug` hides it.
#[derive(Clone, PartialEq, Eq)]
pub struct MobileNumber(String);

impl MobileNumber {
    /// Reads a number as people write it: spaces, dots and hyphens do not count, and ten digits that open with 0 are one of Viet Nam.
    ///
    /// # Errors
    /// Anything else.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        let fault = || reasons::MOBILE;
        if text.len() > 2 * DIGITS.end() {
            return Err(fault());
        }
        let written: String = text
            .chars()
            .filter(|character| !matches!(character, ' ' | '.' | '-'))
            .collect();
        let digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
        // Some write the zero of home behind the country.
        let written = match written.strip_prefix("+840") {
            Some(rest) => format!("+84{rest}"),
            None => written,
        };
        if let Some(abroad) = written.strip_prefix('+') {
            let fits = DIGITS.contains(&abroad.len()) && digits(abroad) && !abroad.starts_with('0');
            return fits.then_some(Self(written)).ok_or_else(fault);
        }
        let at_home = written.strip_prefix('0');
        let at_home = at_home.filter(|_| written.len() == DIGITS_AT_HOME && digits(&written));
        at_home
            .map(|rest| Self(format!("+84{rest}")))
            .ok_or_else(fault)
    }

    /// The number, for those who may see it.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for MobileNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<mobile number>")
    }
}

/// An e-mail address, of which only the form is checked: whether it is somebody's, a letter tells. Its `Debug` hides it.
#[derive(Clone, PartialEq, Eq)]
pub struct EmailAddress(String);

impl EmailAddress {
    /// Reads an address: something, `@`, and a name with a dot inside.
    ///
    /// # Errors
    /// Anything else, white space or a control character in it, or more than [`EMAIL_BYTES_MAX`] bytes.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        if text.len() > EMAIL_BYTES_MAX {
            let text = reasons::EMAIL_TOO_LONG.with(&[&EMAIL_BYTES_MAX]);
            return Err(text);
        }
        let printed = !text
            .chars()
            .any(|one| one.is_whitespace() || one.is_control());
        let (name, host) = text.rsplit_once('@').unwrap_or_default();
        let hosted = host.contains('.') && host.split('.').all(|label| !label.is_empty());
        if printed && hosted && !name.is_empty() {
            Ok(Self(text.to_owned()))
        } else {
            Err(reasons::EMAIL)
        }
    }

    /// The address, for those who may see it.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for EmailAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<e-mail address>")
    }
}

/// How to reach a person, as far as he has said. Nothing is.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Contact {
    /// Mobile number.
    pub mobile: Option<MobileNumber>,
    /// E-mail address.
    pub email: Option<EmailAddress>,
}

impl Contact {
    /// Whether nothing is said.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.mobile.is_none() && self.email.is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_read_as_people_write_it() {
        for text in [
            "0912345678",
            "0912 345 678",
            "091.234.5678",
            "+84 912-345-678",
            "+84 0912 345 678",
        ] {
            let number = MobileNumber::parse(text).unwrap();
            assert_eq!(number.as_str(), "+84912345678");
            assert_eq!(MobileNumber::parse(number.as_str()).unwrap(), number);
            assert_eq!(format!("{number:?}"), "<mobile number>");
        }
        for text in [
            "",
            "912345678",
            "09123456789",
            "+0912345678",
            "+84",
            "+84912345678901234",
            "0912x45678",
            "0912\u{A0}345678",
            &"0".repeat(1_000),
        ] {
            assert!(MobileNumber::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn an_address_has_a_name_and_a_host() {
        for text in ["lan@example.vn", "a.b+c@mail.example.com", "lan@ví-dụ.vn"] {
            assert_eq!(EmailAddress::parse(text).unwrap().as_str(), text);
        }
        let long = format!("{}@example.vn", "a".repeat(EMAIL_BYTES_MAX));
        for text in [
            "",
            "@",
            "lan",
            "lan@",
            "@a.vn",
            "lan@vn",
            "lan@a..vn",
            "l n@a.vn",
            "lan@a.vn\n",
            &long,
        ] {
            assert!(EmailAddress::parse(text).is_err(), "{text}");
        }
    }
}
