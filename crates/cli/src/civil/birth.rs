//! `banyan birth register`: registers a birth from flags or from a JSON file.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufRead, Read};
use std::path::PathBuf;

use banyan_domain::FieldKind;
use banyan_import::values::has_lost_letters;
use banyan_wire::cards::given;
use banyan_wire::person::{Entry, take_birth};
use banyan_wire::v1;
use clap::{ArgGroup, Args, Subcommand};
use serde::de::{Deserializer as _, MapAccess, Visitor};
use serde_json::Value;

use crate::outbox::queue::Queue;
use crate::shell::exit::Exit;
use crate::shell::failure::{Failure, Fault};
use crate::shell::field_flags::{FieldFlags, GROUP, flag};
use crate::shell::global::Global;
use crate::shell::input::{Faults, pin_from};
use crate::shell::write::Write;

/// A form is a few hundred bytes; this keeps a wrong file out of memory.
const FORM_BYTES_MAX: u64 = 64 * 1024;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Register a birth and assign the child a PIN
    #[command(after_help = PLACES)]
    Register(Box<Register>),
}

/// How places and names are written.
pub(crate) const PLACES: &str = "\
A place is a code of 2 (province), 3 (district) or 5 (ward) digits, or all three as 40/412/16681, \
optionally followed by `:address`. The parents of a known ward are filled in. For a place abroad, \
use a country code such as FR, then `:address`.
A name is `Family Middle Given`, or `family|middle|given` to separate the parts explicitly.";

#[derive(Debug, Args)]
pub(crate) struct Register {
    /// Read the fields from a JSON file instead; `-` is standard input
    #[arg(long, value_name = "FILE", conflicts_with = GROUP)]
    file: Option<PathBuf>,
    #[command(flatten)]
    items: Items,
    #[command(flatten)]
    write: Write,
    #[command(flatten)]
    queue: Queue,
}

/// The child's fields, the office and the certificate, as text.
#[derive(Debug, Default, Args)]
#[group(skip)]
#[command(group = ArgGroup::new(GROUP).multiple(true))]
pub(crate) struct Items {
    #[command(flatten)]
    fields: FieldFlags<true>,
    /// Code of the registering office; defaults to `BANYAN_OFFICE`
    #[arg(long, value_name = "CODE", group = GROUP)]
    office: Option<String>,
    /// Number of the birth certificate
    #[arg(long, visible_alias = "document", value_name = "NUMBER", group = GROUP)]
    certificate: Option<String>,
    /// Issue date of the certificate
    #[arg(long, value_name = "DATE", group = GROUP)]
    issued: Option<String>,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let Command::Register(register) = command;
    let mut items = match &register.file {
        Some(path) => read_items(path)?,
        None => register.items.with_numbers_of(io::stdin().lock())?,
    };
    #[expect(
        clippy::disallowed_methods,
        reason = "read by clap, it would conflict with --file"
    )]
    let office = std::env::var("BANYAN_OFFICE");
    items.office = items.office.or(office.ok());
    let mut faults = Faults::default();
    let command = command_of(&items, &mut faults);
    let (queue, write) = (&register.queue, &register.write);
    queue.submit(global, write, command, faults).await
}

impl Items {
    /// Reads each PIN given as `-` from a line of the input: father, mother, legal representative.
    fn with_numbers_of(mut self, mut input: impl BufRead) -> Result<Self, Failure> {
        for (entry, text) in &mut self.fields.0 {
            if entry.part == "pin" && text == "-" {
                *text = pin_from("-", &format!("--{}", flag(*entry)), &mut input)?;
            }
        }
        Ok(self)
    }
}

/// Reads `--file`: an object whose members are the flags with `_` for `-`, except that the list of
/// `--nationality` is `nationalities`.
impl<'de> Visitor<'de> for Items {
    type Value = Result<Self, Vec<Fault>>;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<Self::Value, A::Error> {
        let entries = FieldFlags::<true>::entries();
        let name = |entry: &Entry| entry.path().replace(".name", "").replace('.', "_");
        let (mut seen, mut faults) = (BTreeSet::new(), Faults::default());
        while let Some((key, value)) = members.next_entry::<String, Value>()? {
            let entry = entries.iter().find(|entry| name(entry) == key);
            let is_list = entry.is_some_and(|it| it.field.info().kind == FieldKind::Countries);
            let text = faults.parsed(&key, text_of(value, is_list)).flatten();
            match (key.as_str(), entry) {
                _ if !seen.insert(key.replace("document", "certificate")) => {
                    faults.add(&key, "is given twice");
                }
                ("office", _) => self.office = text,
                ("certificate" | "document", _) => self.certificate = text,
                ("issued", _) => self.issued = text,
                (_, Some(&entry)) => self.fields.0.extend(text.map(|text| (entry, text))),
                (_, None) => {
                    let known = Vec::from_iter(entries.iter().map(name)).join(", ");
                    let rule = format!(
                        "unknown field `{key}`, expected one of {known}, office, certificate, issued"
                    );
                    faults.add(&key, rule);
                }
            }
        }
        Ok(if faults.0.is_empty() {
            Ok(self)
        } else {
            Err(faults.0)
        })
    }
}

/// A member's value as its flag would have it.
fn text_of(value: Value, is_list: bool) -> Result<Option<String>, &'static str> {
    match value {
        Value::Null => Ok(None),
        Value::String(text) if has_lost_letters(&text) => Err(
            "seems to have question marks for letters: save the original as UTF-8, or remove them",
        ),
        Value::String(text) => Ok(Some(text)),
        _ if !is_list => Err("must be a string in quotation marks"),
        list => serde_json::from_value::<Vec<String>>(list)
            .map(|texts| given(texts).map(|texts| texts.join(",")))
            .or(Err("must be a list of strings")),
    }
}

fn read_items(path: &PathBuf) -> Result<Items, Failure> {
    let text = if path.as_os_str() == "-" {
        io::read_to_string(io::stdin().take(FORM_BYTES_MAX))
    } else {
        File::open(path).and_then(|file| io::read_to_string(file.take(FORM_BYTES_MAX)))
    };
    let text = text.map_err(|error| {
        let (exit, cause) = match error.kind() {
            io::ErrorKind::NotFound => (Exit::NotFound, error.to_string()),
            io::ErrorKind::InvalidData => (Exit::Usage, "save it as UTF-8".to_owned()),
            _ => (Exit::Usage, error.to_string()),
        };
        Failure::new(exit, format!("cannot read {}: {cause}", path.display()))
    })?;
    let mut reader = serde_json::Deserializer::from_str(text.trim_start_matches('\u{feff}'));
    let items = reader.deserialize_map(Items::default());
    let items = items.and_then(|items| reader.end().map(|()| items));
    let items = items.unwrap_or_else(|error| {
        // The library's message may quote a value, which is personal data.
        let message = match error.is_data() {
            true => "must be one JSON object",
            false => "JSON syntax error",
        };
        let (line, column) = (error.line(), error.column());
        Err(vec![Fault {
            field: format!("{} line {line} character {column}", path.display()),
            message: message.to_owned(),
        }])
    });
    items.map_err(|faults| Failure::invalid("the form cannot be read", faults))
}

/// Builds the command. Missing fields are found later, by the check of the whole command.
fn command_of(items: &Items, faults: &mut Faults) -> v1::Command {
    let (fields, mut data) = (&items.fields, v1::PersonData::default());
    fields.apply(&mut data, faults);
    Entry::fill_birth_defaults(&mut data, |entry| fields.has(|given| given == entry));
    for name in Entry::all().filter(|entry| entry.part == "name") {
        if fields.has(|it| it.field == name.field) && !fields.has(|it| it == name) {
            let rule = "is needed where the person's number or nationality is given";
            faults.add(&format!("--{}", flag(name)), rule);
        }
    }
    let registration = take_birth(&mut data);
    v1::Command {
        office: items.office.clone().unwrap_or_default(),
        legal_basis: v1::LegalBasis::BirthRegistration.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::BirthCertificate.into(),
            number: items.certificate.clone().unwrap_or_default(),
            issued: items
                .issued
                .as_deref()
                .and_then(|date| faults.date("--issued", date)),
        }),
        kind: Some(v1::command::Kind::RegisterBirth(Box::new(registration))),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::shell::write;

    /// A valid birth, with these members replaced.
    fn items(changes: Value) -> Items {
        let mut form = json!({
            "name": "Nguyễn Minh Anh", "birth_date": "2026-11-01", "sex": "female",
            "birth_registration_place": "00001", "native_place": "00001", "ethnicity": "01",
            "mother": "Trần Thị Lan", "office": "HT.01.001.00001", "certificate": "KS-1",
            "issued": "2026-11-02",
        });
        let changes = changes.as_object().unwrap().clone();
        form.as_object_mut().unwrap().extend(changes);
        form.deserialize_map(Items::default()).unwrap().unwrap()
    }

    #[test]
    fn a_member_of_the_wrong_type_is_named_without_its_value() {
        let form = json!({"ethnicity": 41, "nationalities": [41], "mother_nationality": null});
        let faults = form.deserialize_map(Items::default()).unwrap().unwrap_err();
        let fields = Vec::from_iter(faults.iter().map(|fault| &fault.field));
        assert_eq!(fields, ["ethnicity", "nationalities"]);
        assert!(!format!("{faults:?}").contains("41"));
    }

    #[test]
    fn an_address_that_has_lost_letters_is_refused() {
        let form =
            json!({"native_place": "00001:S? 5", "birth_registration_place": "00001:Thôn 3 (?)"});
        let faults = form.deserialize_map(Items::default()).unwrap().unwrap_err();
        let fields = Vec::from_iter(faults.iter().map(|fault| &fault.field));
        assert_eq!(fields, ["native_place"]);
    }

    #[test]
    fn vietnamese_values_give_the_same_valid_command() {
        let vietnamese = items(json!({
            "birth_date": "01/11/2026", "issued": "02112026", "sex": "Nữ", "ethnicity": "Kinh",
            "nationalities": ["Việt Nam"], "mother_nationality": "vn", "father": null,
        }));
        let mut faults = Faults::default();
        let command = command_of(&items(json!({})), &mut faults);
        assert_eq!(command_of(&vietnamese, &mut faults), command);
        assert!(write::check(&command, faults.0).is_ok());
    }

    #[test]
    fn an_empty_value_is_not_taken_for_an_omitted_one() {
        for change in [
            json!({"native_place": ""}),
            json!({"sex": ""}),
            json!({"nationalities": [""]}),
        ] {
            let mut faults = Faults::default();
            command_of(&items(change.clone()), &mut faults);
            assert_eq!(faults.0.len(), 1, "{change}");
        }
    }

    #[test]
    fn numbers_of_parents_come_line_by_line() {
        let dashes = || items(json!({"father": "Lê Bình", "father_pin": "-", "mother_pin": "-"}));
        let input = &b"001085000001\n001187000002\n"[..];
        let read = dashes().with_numbers_of(input).unwrap().fields.0;
        let pins = read.iter().filter(|(entry, _)| entry.part == "pin");
        let pins: Vec<_> = pins.map(|it| format!("{} {}", it.0.path(), it.1)).collect();
        assert_eq!(pins, ["father.pin 001085000001", "mother.pin 001187000002"]);
        // A missing or empty line must not silently drop a parent's PIN.
        for input in ["001085000001\n", "001085000001\n\n"] {
            let failure = dashes().with_numbers_of(input.as_bytes()).unwrap_err();
            assert_eq!(failure.faults[0].field, "--mother-pin");
        }
    }

    #[test]
    fn every_fault_is_reported_once() {
        let items = items(json!({
            "birth_date": "2026-02-30", "sex": "năm", "native_place": "Nghệ An",
            "certificate": null, "ethnicity": "Kinhh", "father_pin": "001085000001",
        }));
        let mut faults = Faults::default();
        let command = command_of(&items, &mut faults);
        let failure = write::check(&command, faults.0).unwrap_err();
        assert_eq!(failure.exit, Exit::Usage);
        for wanted in [
            "birth_date",
            "sex",
            "native",
            "document",
            "ethnicity",
            "father",
        ] {
            let count = failure
                .faults
                .iter()
                .filter(|fault| fault.field.replace('-', "_").contains(wanted))
                .count();
            assert_eq!(count, 1, "{wanted}: {:?}", failure.faults);
        }
    }

    #[test]
    fn the_certificate_has_the_flag_that_other_documents_have() {
        for flag in ["--document", "--certificate"] {
            let command = Items::augment_args(clap::Command::new("birth"));
            let matches = command
                .try_get_matches_from(["birth", flag, "KS-1"])
                .unwrap();
            assert_eq!(matches.get_one::<String>("certificate").unwrap(), "KS-1");
        }
    }
}
