//! Parsing of a scanned QR string or MRZ. A scan identifies a card but does not authenticate it.

use std::fmt;

use time::Date;
use unicode_normalization::UnicodeNormalization;

use crate::{CardData, PartialDate, Sex, data::is_digits, mrz, qr};

const BYTES_MAX: usize = 8_192;

/// The identifiers in a scan.
#[derive(Clone, PartialEq, Eq)]
pub struct Scan {
    pub pin: String,
    /// `None` for a card from another system.
    pub serial: Option<u64>,
    /// `None` for an MRZ.
    pub holder: Option<Holder>,
}

/// The details in a QR string, which identify a card without a serial.
#[derive(Clone, PartialEq, Eq)]
pub struct Holder {
    /// In NFC, with single spaces.
    pub name: String,
    /// `None` if unreadable.
    pub birth: Option<PartialDate>,
    /// `None` if unreadable.
    pub sex: Option<Sex>,
    /// As scanned.
    pub residence: String,
    pub issued: Date,
}

impl fmt::Debug for Scan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Scan").finish_non_exhaustive()
    }
}

/// Why a scan was refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ScanError {
    #[error("the scan is neither a QR string of 7 or more fields nor an MRZ of 90 characters")]
    Format,
    #[error("the scan has an invalid {0}")]
    Field(&'static str),
    #[error("the {0} check digit of the MRZ is wrong; scan the card again")]
    CheckDigit(&'static str),
}

/// Parses a QR string or an MRZ, ignoring case, whitespace and byte order marks.
pub fn parse(text: &str) -> Result<Scan, ScanError> {
    if text.len() > BYTES_MAX {
        return Err(ScanError::Format);
    }
    if text.contains('|') {
        parse_qr(text)
    } else {
        parse_mrz(&compact(text))
    }
}

/// Whether a scanned MRZ is the one that is printed for this data. Its name has no check digit, and
/// anyone can compute the others.
#[must_use]
pub fn is_mrz_of(text: &str, data: &CardData) -> bool {
    let lines = data.normalized().and_then(|data| mrz::lines(&data));
    lines.is_ok_and(|lines| lines.concat() == compact(text))
}

fn compact(text: &str) -> String {
    let mut text = text.to_ascii_uppercase();
    text.retain(|c| !c.is_whitespace() && !c.is_control() && c != '\u{feff}');
    text
}

fn parse_qr(scanned: &str) -> Result<Scan, ScanError> {
    let as_scanned = |at| scanned.split('|').nth(at).unwrap_or_default();
    let (name, text) = (as_scanned(2), compact(scanned));
    let fields: Vec<_> = text.split('|').collect();
    let [pin, _, _, birth, sex, _, issued, extra @ ..] = fields.as_slice() else {
        return Err(ScanError::Format);
    };
    require(is_digits(pin, 12), "PIN")?;
    let issued = date(issued).and_then(|PartialDate { year, month, day }| {
        Date::from_calendar_date(year.into(), month?.try_into().ok()?, day?).ok()
    });
    let holder = Holder {
        name: Vec::from_iter(name.split_whitespace())
            .join(" ")
            .nfc()
            .collect(),
        birth: date(&birth.replace(['/', '-', '.'], "")).or_else(|| date(&format!("0000{birth}"))),
        sex: [Sex::Male, Sex::Female, Sex::Unspecified]
            .into_iter()
            .find(|it| {
                sex.to_lowercase()
                    .nfc()
                    .eq(it.text().to_lowercase().chars())
            }),
        residence: as_scanned(5).to_owned(),
        issued: issued.ok_or(ScanError::Field("issue date"))?,
    };
    let mut serials = extra
        .iter()
        .filter_map(|field| field.strip_prefix(qr::SERIAL_PREFIX));
    let serial = serials.next();
    require(
        serial.is_none_or(|digits| is_digits(digits, 11)) && serials.next().is_none(),
        "serial",
    )?;
    Ok(Scan {
        pin: (*pin).to_owned(),
        serial: serial.and_then(|digits| digits.parse().ok()),
        holder: Some(holder),
    })
}

/// Reads `ddMMyyyy`, with `00` for an unknown part.
fn date(text: &str) -> Option<PartialDate> {
    let text = is_digits(text, 8).then_some(text)?;
    let part = |digits: &str| digits.parse().ok().filter(|part| *part > 0);
    let date = PartialDate {
        year: text[4..].parse().ok()?,
        month: part(&text[2..4]),
        day: part(&text[..2]),
    };
    date.is_valid().then_some(date)
}

fn parse_mrz(text: &str) -> Result<Scan, ScanError> {
    if text.len() != 90 || !text.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'<') {
        return Err(ScanError::Format);
    }
    require(text.starts_with("IDVNM"), "document type or issuing state")?;
    let (first, second) = (&text[..30], &text[30..60]);
    let (number, pin, serial) = (&first[5..14], &first[15..27], &second[18..29]);
    for (name, covered, rest) in [
        ("document number", number, &first[14..]),
        ("PIN", pin, &first[29..]),
        ("birth date", &second[..6], &second[6..]),
        ("expiry date", &second[8..14], &second[14..]),
        ("composite", &mrz::composite(first, second), &second[29..]),
    ] {
        if !rest.starts_with(mrz::check_digit(covered)) {
            return Err(ScanError::CheckDigit(name));
        }
    }
    require(is_digits(pin, 12) && pin.ends_with(number), "PIN")?;
    require(is_digits(serial, 11) || serial == "<<<<<<<<<<<", "serial")?;
    Ok(Scan {
        pin: pin.to_owned(),
        serial: serial.parse().ok(),
        holder: None,
    })
}

fn require(valid: bool, field: &'static str) -> Result<(), ScanError> {
    valid.then_some(()).ok_or(ScanError::Field(field))
}
