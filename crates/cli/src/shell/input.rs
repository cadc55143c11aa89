//! Values from arguments and standard input: numbers of persons, names, dates, places. Every fault is gathered.

use std::io::{self, BufRead, Read as _};

use banyan_domain::PersonRef;
use banyan_domain::values::limits::GET_PERSONS_MAX;
use banyan_wire::{text, v1};

use crate::shell::failure::{Failure, Fault};

/// The argument that most commands call so.
pub(crate) const PIN: &str = "pin";

/// Longest line that is taken for a number.
const NUMBER_LINE_MAX: usize = 64;
/// Bytes of standard input that are taken for numbers. More than the most numbers need, blank lines and all.
const NUMBERS_BYTES_MAX: u64 = 64 * (GET_PERSONS_MAX as u64 + 1);

/// A personal identification number from an argument, or from standard input where the argument is `-`: arguments can
/// be read by everybody on the machine in the list of processes.
pub(crate) fn pin(argument: &str) -> Result<String, Failure> {
    pin_from(argument, PIN, io::stdin().lock())
}

/// As [`pin`], of somebody who may have no number: then `R` and the number of the record, for instance `R4711`.
pub(crate) fn whose(argument: &str) -> Result<String, Failure> {
    whose_from(argument, PIN, io::stdin().lock())
}

/// As [`whose`], with the input given, and with the name under which a fault is told. Takes one line of the input at most.
pub(crate) fn whose_from(
    argument: &str,
    field: &str,
    input: impl BufRead,
) -> Result<String, Failure> {
    let word = word_from(argument, field, input)?;
    check_whose(&word).map_err(|rule| wrong_pin(field, rule))?;
    Ok(word)
}

fn check_whose(word: &str) -> Result<(), &'static str> {
    match PersonRef::parse(word) {
        Ok(_) => Ok(()),
        Err(_) if word.len() == 9 && text::is_digits(word) => {
            Err("must be 12 digits; for a CMND of 9 digits, use `banyan person get --cmnd`")
        }
        Err(_) => Err(
            "must be 12 digits, or R and the record number for a person without a PIN, for instance R4711",
        ),
    }
}

/// As [`pin`], with the input given, and with the name under which a fault is told. Takes one line of the input at most.
pub(crate) fn pin_from(
    argument: &str,
    field: &str,
    input: impl BufRead,
) -> Result<String, Failure> {
    let number = word_from(argument, field, input)?;
    if is_pin(&number) {
        return Ok(number);
    }
    Err(wrong_pin(field, "must be 12 digits"))
}

fn word_from(argument: &str, field: &str, input: impl BufRead) -> Result<String, Failure> {
    if argument == "-" {
        first_line(field, input)
    } else {
        Ok(text::compact(argument))
    }
}

/// Several numbers from arguments, or from standard input, one on a line, where the only argument is `-`. Empty lines are left out. A single one may name somebody
/// without a number, as for [`whose`].
pub(crate) fn pins(arguments: &[String]) -> Result<Vec<String>, Failure> {
    pins_from(arguments, io::stdin().lock())
}

/// As [`pins`], with the input given.
fn pins_from(arguments: &[String], input: impl BufRead) -> Result<Vec<String>, Failure> {
    let words: Vec<String> = match arguments {
        [only] if only == "-" => lines(input)?,
        _ => arguments.to_vec(),
    };
    let words: Vec<String> = words.iter().map(|word| text::compact(word)).collect();
    if words.is_empty() || words.len() > GET_PERSONS_MAX {
        let count = words.len();
        let rule = format!("expected 1 to {GET_PERSONS_MAX} numbers, got {count}");
        return Err(wrong_pin(PIN, &rule));
    }
    if let [only] = &words[..] {
        check_whose(only).map_err(|rule| wrong_pin(PIN, rule))?;
        return Ok(words);
    }
    let mut faults = Faults::default();
    for (place, word) in words.iter().enumerate() {
        if !is_pin(word) {
            faults.add(&format!("pin {}", place + 1), "must be 12 digits");
        }
    }
    faults.check()?;
    Ok(words)
}

/// The lines of an input that are not empty: one more at most than numbers are taken, so that too many are noticed.
fn lines(input: impl BufRead) -> Result<Vec<String>, Failure> {
    let mut input = input.take(NUMBERS_BYTES_MAX);
    let mut text = String::new();
    input.read_to_string(&mut text).map_err(unreadable)?;
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let found: Vec<String> = lines.take(GET_PERSONS_MAX + 1).map(str::to_owned).collect();
    if found.is_empty() {
        return Err(wrong_pin(
            PIN,
            "standard input is empty: write the numbers to it, one on a line",
        ));
    }
    Ok(found)
}

fn unreadable(error: io::Error) -> Failure {
    if error.kind() == io::ErrorKind::InvalidData {
        return Failure::usage("standard input must be UTF-8 text");
    }
    Failure::fault(&anyhow::Error::new(error).context("cannot read standard input"))
}

/// A fault of the numbers given. Never repeats them.
pub(crate) fn wrong_pin(field: &str, rule: &str) -> Failure {
    let mut faults = Faults::default();
    faults.add(field, rule);
    Failure::invalid("the request has invalid fields", faults.0)
}

fn is_pin(text: &str) -> bool {
    text.len() == 12 && text::is_digits(text)
}

fn first_line(field: &str, input: impl BufRead) -> Result<String, Failure> {
    let mut line = String::new();
    let read = input
        .take(NUMBER_LINE_MAX as u64)
        .read_line(&mut line)
        .map_err(unreadable)?;
    if read == 0 {
        return Err(wrong_pin(
            field,
            "standard input is empty: write the number to it, followed by a line feed",
        ));
    }
    Ok(text::compact(&line))
}

/// Collects faults while values are read, so that all of them are told at once.
#[derive(Debug, Default)]
pub(crate) struct Faults(pub(crate) Vec<Fault>);

impl Faults {
    /// Notes a fault.
    pub(crate) fn add(&mut self, field: &str, message: impl Into<String>) {
        self.0.push(Fault {
            field: field.to_owned(),
            message: message.into(),
        });
    }

    /// Nothing, or one failure that lists all.
    pub(crate) fn check(self) -> Result<(), Failure> {
        if self.0.is_empty() {
            Ok(())
        } else {
            Err(Failure::invalid("the request has invalid fields", self.0))
        }
    }

    /// A name: `family|middle|given` exactly, or words of which the first is the family name and the last the given.
    pub(crate) fn name(&mut self, field: &str, text: &str) -> Option<v1::PersonName> {
        self.parsed(field, text::name(text))
    }

    /// A date or, where the law allows it, a year.
    pub(crate) fn date(&mut self, field: &str, text: &str) -> Option<v1::Date> {
        self.parsed(field, text::date(text))
    }

    /// A place, in the notation of [`text::place`].
    pub(crate) fn place(&mut self, field: &str, text: &str) -> Option<v1::Place> {
        self.parsed(field, text::place(text))
    }

    /// Returns a parsed value, or notes why there is none.
    pub(crate) fn parsed<T>(&mut self, field: &str, result: Result<T, impl ToString>) -> Option<T> {
        result
            .map_err(|cause| self.add(field, cause.to_string()))
            .ok()
    }

    /// One of a list of words with their numbers in the protocol.
    pub(crate) fn word(&mut self, field: &str, text: &str, words: &[(&str, i32)]) -> i32 {
        self.parsed(field, text::word(text, words)).unwrap_or(0)
    }

    /// One of the values of a list of the domain, by its label in small letters: `co-tenant` for CO_TENANT.
    pub(crate) fn one_of<T: Copy>(
        &mut self,
        field: &str,
        text: &str,
        all: &[T],
        told: fn(T) -> (&'static str, i32),
    ) -> i32 {
        let words = all.iter().map(|value| {
            let (label, code) = told(*value);
            (label.to_lowercase().replace('_', "-"), code)
        });
        let words: Vec<(String, i32)> = words.collect();
        let words: Vec<(&str, i32)> = words
            .iter()
            .map(|(word, code)| (word.as_str(), *code))
            .collect();
        self.word(field, text, &words)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pin_may_have_spaces_and_a_cmnd_gets_a_hint() {
        let read = |text: &str| pins_from(&[text.to_owned()], io::empty());
        assert_eq!(read("040 187 000 001").unwrap(), ["040187000001"]);
        assert!(
            read("187000001").unwrap_err().faults[0]
                .message
                .contains("--cmnd")
        );
    }

    #[test]
    fn a_number_may_come_from_standard_input() {
        assert_eq!(
            pin_from("-", PIN, &b"040187000001\n"[..]).unwrap(),
            "040187000001"
        );
        assert_eq!(
            pin_from("-", PIN, &b"040187000001"[..]).unwrap(),
            "040187000001"
        );
        assert_eq!(
            pin_from(" 040187000001 ", PIN, &b""[..]).unwrap(),
            "040187000001"
        );
    }

    #[test]
    fn a_number_that_is_none_is_refused_without_being_repeated() {
        for (argument, input) in [
            ("-", ""),
            ("-", "12345\n"),
            ("0401870000010", ""),
            ("04018700000x", ""),
        ] {
            let failure = pin_from(argument, PIN, input.as_bytes()).unwrap_err();
            assert_eq!(failure.exit, crate::shell::exit::Exit::Usage);
            let shown = format!("{failure:?}");
            assert!(!shown.contains("12345") && !shown.contains("0187"));
        }
    }

    #[test]
    fn many_numbers_come_as_arguments_or_line_by_line() {
        let words = |words: &[&str]| {
            words
                .iter()
                .map(|word| (*word).to_owned())
                .collect::<Vec<_>>()
        };
        let two = words(&["040187000001", "040187000002"]);
        assert_eq!(pins_from(&two, &b""[..]).unwrap(), two);
        let input = "\u{feff}040187000001\n\n  040187000002\r\n".as_bytes();
        assert_eq!(pins_from(&words(&["-"]), input).unwrap(), two);

        let wrong = words(&["040187000001", "4", "-"]);
        let failure = pins_from(&wrong, &b""[..]).unwrap_err();
        let fields: Vec<&str> = failure
            .faults
            .iter()
            .map(|one| one.field.as_str())
            .collect();
        assert_eq!(fields, ["pin 2", "pin 3"]);
        for input in [
            String::new(),
            "040187000001\n".repeat(1_001),
            "\n".repeat(1 << 20),
        ] {
            assert!(pins_from(&words(&["-"]), input.as_bytes()).is_err());
        }
    }

    #[test]
    fn an_endless_line_on_standard_input_is_not_read_to_its_end() {
        let endless = vec![b'1'; 1 << 20];
        assert!(pin_from("-", PIN, &endless[..]).is_err());
    }

    #[test]
    fn names_are_split_by_words_or_by_bars() {
        let name = text::split_name("Nguyễn Thị Minh Khai").unwrap();
        assert_eq!(
            (
                name.family.as_str(),
                name.middle.as_str(),
                name.given.as_str()
            ),
            ("Nguyễn", "Thị Minh", "Khai")
        );
        let name = text::split_name("Tôn Nữ|Thị|Huệ").unwrap();
        assert_eq!(
            (
                name.family.as_str(),
                name.middle.as_str(),
                name.given.as_str()
            ),
            ("Tôn Nữ", "Thị", "Huệ")
        );
        let name = text::split_name("Y").unwrap();
        assert_eq!((name.family.as_str(), name.given.as_str()), ("", "Y"));
        assert!(text::split_name("  ").is_none());
        assert!(text::split_name("a|b").is_none());
    }

    #[test]
    fn places_are_read_from_codes() {
        let place = text::place("40/412/99999: Thôn 3").unwrap();
        assert_eq!(
            (
                place.province.as_str(),
                place.district.as_str(),
                place.ward.as_str()
            ),
            ("40", "412", "99999")
        );
        assert_eq!(place.detail, "Thôn 3");
        let abroad = text::place("FR:Paris").unwrap();
        assert_eq!(
            (abroad.country.as_str(), abroad.detail.as_str()),
            ("FR", "Paris")
        );
        for wrong in ["", "4", "Nghệ An", "40//", "40/41x"] {
            assert!(text::place(wrong).is_err(), "{wrong}");
        }
    }
}
