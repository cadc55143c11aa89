//! Places: validated administrative unit codes and free text.

use std::fmt;

use crate::values::faults::FaultReason;
use crate::values::limits::PLACE_DETAIL_CHARS_MAX;
use crate::values::reasons;
use crate::values::text::Text;

macro_rules! digits {
    ($(#[$doc:meta])* $name:ident, $length:literal, $rule:expr) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Hash)]
        pub struct $name([u8; $length]);

        super::order::order_as_number!($name);

        impl $name {
            /// Reads exactly the digits; whether such a unit exists is another question.
            ///
            /// # Errors
            /// Another length, or a character that is no ASCII digit.
            pub fn new(text: &str) -> Result<Self, FaultReason> {
                let digits: [u8; $length] =
                    text.as_bytes().try_into().map_err(|_| $rule)?;
                if digits.iter().all(u8::is_ascii_digit) { Ok(Self(digits)) } else { Err($rule) }
            }

            /// The code with this number, or `None` if the number has too many digits.
            #[must_use]
            pub fn from_number(mut number: usize) -> Option<Self> {
                let mut digits = [b'0'; $length];
                for digit in digits.iter_mut().rev() {
                    *digit += (number % 10) as u8;
                    number /= 10;
                }
                (number == 0).then_some(Self(digits))
            }

            /// The digits as a number.
            pub(crate) fn number(self) -> usize {
                self.0.iter().fold(0, |number, digit| number * 10 + usize::from(digit - b'0'))
            }

            /// The digits.
            #[must_use]
            pub fn as_str(&self) -> &str {
                std::str::from_utf8(&self.0).unwrap_or_default()
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.as_str())
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.as_str())
            }
        }
    };
}

digits! {
    /// Code of a province or a city under the central government: 2 digits (General Statistics Office).
    ProvinceCode, 2, reasons::PROVINCE_CODE
}
impl ProvinceCode {
    /// Where persons are born who do not exist: whoever rehearses something registers them there (ADR 0040). No province has this code, and the
    /// statistical office gives codes up to 96.
    pub const TEST: Self = Self(*b"99");
}

digits! {
    /// Code of a district: 3 digits (General Statistics Office).
    DistrictCode, 3, reasons::DISTRICT_CODE
}
digits! {
    /// Code of a ward, commune or town: 5 digits (General Statistics Office).
    WardCode, 5, reasons::WARD_CODE
}

/// ISO 3166-1 alpha-2 code of a country, upper case. Its form is checked, not its membership in the list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CountryCode([u8; 2]);

impl CountryCode {
    /// Viet Nam.
    pub const VN: Self = Self(*b"VN");

    /// Two upper-case ASCII letters.
    ///
    /// # Errors
    /// Anything else.
    pub fn new(text: &str) -> Result<Self, FaultReason> {
        match text.as_bytes() {
            [first, second] if first.is_ascii_uppercase() && second.is_ascii_uppercase() => {
                Ok(Self([*first, *second]))
            }
            _ => Err(reasons::COUNTRY),
        }
    }

    /// The two letters.
    #[must_use]
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.0).unwrap_or_default()
    }
}

impl fmt::Debug for CountryCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// The three digits, 100 to 999, with which the numbers of those open whose birth was registered in a country (Decree 137/2015/ND-CP Art. 13; Circular 59/2021/TT-BCA).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct CountryNumber(u16);

impl CountryNumber {
    /// Reads three digits.
    ///
    /// # Errors
    /// Anything else, and what lies below 100: those are provinces.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        let digits = text.len() == 3 && text.bytes().all(|byte| byte.is_ascii_digit());
        let number = text.parse().ok().filter(|number| digits && *number >= 100);
        number.map(Self).ok_or(reasons::COUNTRY_NUMBER)
    }

    /// The number.
    #[must_use]
    pub const fn get(self) -> u16 {
        self.0
    }
}

impl fmt::Display for CountryNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:03}", self.0)
    }
}

/// A place as the law's items name it: codes where they are known, words for the rest.
///
/// Codes that are in no known list are kept as written: forms of 2021 name wards that are gone since. See
/// [`crate::UnitsOn::findings`].
#[derive(Clone, PartialEq, Eq, Default)]
pub struct Place {
    /// Province, 2 digits.
    pub province: Option<ProvinceCode>,
    /// District, 3 digits.
    pub district: Option<DistrictCode>,
    /// Ward or commune, 5 digits.
    pub ward: Option<WardCode>,
    /// Street, hamlet, hospital; at most [`PLACE_DETAIL_CHARS_MAX`] characters.
    pub detail: Option<Text<PLACE_DETAIL_CHARS_MAX>>,
    /// Country; none means Viet Nam.
    pub country: Option<CountryCode>,
}

impl Place {
    /// Whether the place lies outside Viet Nam.
    #[must_use]
    pub fn is_abroad(&self) -> bool {
        self.country
            .is_some_and(|country| country != CountryCode::VN)
    }

    /// Whether test persons are born there: [`ProvinceCode::TEST`], and nothing below it.
    #[must_use]
    pub fn is_of_tests(&self) -> bool {
        let below = self.district.is_some() || self.ward.is_some();
        self.province == Some(ProvinceCode::TEST) && !below && !self.is_abroad()
    }

    /// Whether nothing at all is said.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// Where somebody lives is personal data.
impl fmt::Debug for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<place>")
    }
}

/// An area that an actor is responsible for: a province, a district or a ward.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum AreaCode {
    /// A whole province.
    Province(ProvinceCode),
    /// A district.
    District(DistrictCode),
    /// A ward or commune.
    Ward(WardCode),
}

impl AreaCode {
    /// Reads 2, 3 or 5 digits.
    ///
    /// # Errors
    /// Another length, or a character that is no ASCII digit.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        match text.len() {
            2 => ProvinceCode::new(text).map(Self::Province),
            3 => DistrictCode::new(text).map(Self::District),
            5 => WardCode::new(text).map(Self::Ward),
            _ => Err(reasons::UNIT_CODE),
        }
    }

    /// The digits.
    #[must_use]
    pub fn as_str(&self) -> &str {
        match self {
            Self::Province(code) => code.as_str(),
            Self::District(code) => code.as_str(),
            Self::Ward(code) => code.as_str(),
        }
    }
}

impl fmt::Display for AreaCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
