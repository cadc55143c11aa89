//! Flags for a person's fields, derived from the field table.

use banyan_domain::{FieldKind, PersonField};
use banyan_wire::person::{Entry, Slot, drop_empty, slot};
use banyan_wire::{text, v1};
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};

use crate::shell::input::Faults;

/// The argument group that the flags join. The command declares it.
pub(crate) const GROUP: &str = "items";

/// The order of the released flags in the help. Flags of new fields follow them.
const BIRTH_ORDER: &str = "name birth-date sex birth-registration-place birth-place";
const CORRECTION_ORDER: &str = "name birth-date sex birth-registration-place native-place \
    permanent-residence current-residence ethnicity religion nationality marital-status \
    blood-group other-name birth-place mobile email";

/// The text of each flag that was given, for a birth or else for a correction.
#[derive(Debug, Default)]
pub(crate) struct FieldFlags<const BIRTH: bool>(pub(crate) Vec<(Entry, String)>);

impl<const BIRTH: bool> FieldFlags<BIRTH> {
    /// The entries that have a flag.
    pub(crate) fn entries() -> Vec<Entry> {
        let is_offered = |entry: &Entry| match entry.field.info().kind {
            _ if BIRTH => entry.is_at_birth(),
            FieldKind::Relative => {
                let is_parent = matches!(entry.field, PersonField::Father | PersonField::Mother);
                is_parent && matches!(entry.part, "name" | "pin")
            }
            _ => true,
        };
        let order = if BIRTH { BIRTH_ORDER } else { CORRECTION_ORDER };
        let mut entries: Vec<_> = Entry::all().filter(is_offered).collect();
        entries.sort_by_cached_key(|entry| {
            let at = order.split(' ').position(|it| it == flag(*entry));
            at.unwrap_or(usize::MAX)
        });
        entries
    }

    pub(crate) fn has(&self, wanted: impl Fn(Entry) -> bool) -> bool {
        self.0.iter().any(|(entry, _)| wanted(*entry))
    }

    /// Parses the given values into `data`, and leaves its other fields alone.
    pub(crate) fn apply(&self, data: &mut v1::PersonData, faults: &mut Faults) {
        for (entry, typed) in &self.0 {
            let argument = &format!("--{}", flag(*entry));
            // In a correction, an empty value clears the field.
            let clears = !BIRTH && typed.is_empty();
            if !BIRTH && let Slot::Relative(relative) = slot(data, entry.field) {
                if clears && entry.part == "name" {
                    *relative = None;
                    continue;
                }
                // Another PIN means another person, to whom the other details do not apply.
                let is_replaced = |pin: &str| entry.part == "pin" && pin != text::compact(typed);
                if let Some(other) = relative.as_mut().filter(|it| is_replaced(&it.pin)) {
                    (other.cmnd, other.nationality) = Default::default();
                }
            }
            match Self::narrowed(*entry, entry.slot(data)) {
                Slot::Choice(code, _) if clears => *code = 0,
                Slot::Place(place) if clears => *place = None,
                Slot::Countries(_) if typed.split(',').any(|it| it.trim().is_empty()) => {
                    faults.add(argument, "must be a country code");
                }
                slot => drop(faults.parsed(argument, slot.set(typed))),
            }
        }
        drop_empty(data);
    }

    /// A newborn gets a PIN, which cannot encode an unknown sex.
    fn narrowed(entry: Entry, slot: Slot<'_>) -> Slot<'_> {
        match slot {
            Slot::Choice(code, words) if BIRTH && entry.field == PersonField::Sex => {
                Slot::Choice(code, &words[..2])
            }
            other => other,
        }
    }

    fn help(entry: Entry) -> String {
        let is_child = BIRTH && entry.field == PersonField::Name;
        let title = if is_child {
            "Child's name".into()
        } else {
            title(entry)
        };
        let default = text::birth_default(entry.name()).filter(|_| BIRTH);
        let default = default.map_or(String::new(), |it| format!(" [default: {it}]"));
        let detail = match Self::narrowed(entry, entry.slot(&mut v1::PersonData::default())) {
            Slot::Choice(_, words) => {
                let words = words.iter().map(|(word, _)| word.replace('_', "-"));
                format!(": {}", Vec::from_iter(words).join(", "))
            }
            Slot::Date(_) if BIRTH => ": dd/mm/yyyy or yyyy-mm-dd".into(),
            Slot::Date(_) => ", or only the year".into(),
            Slot::Code(..) => ": two digits or a name".into(),
            Slot::Countries(_) if BIRTH => ", may be repeated".into(),
            Slot::Countries(_) => ", may be repeated; replaces all recorded nationalities".into(),
            Slot::Number(_) if BIRTH && entry.part == "pin" => {
                "; `-` reads it from standard input".into()
            }
            Slot::Name(_) if !BIRTH && entry.part == "name" => {
                "; keeps the PIN, and empty removes the parent".into()
            }
            _ => String::new(),
        };
        let first_law = banyan_domain::law::ITEM_LISTS[0].items;
        let is_recent =
            entry.field != PersonField::Cmnd && !first_law.contains(&entry.field.info().item);
        let recent = if is_recent && !BIRTH {
            "; not from forms issued before July 2024"
        } else {
            ""
        };
        format!("{title}{detail}{recent}{default}")
    }
}

/// The flag without its dashes, such as `birth-date` or `father-pin`.
pub(crate) fn flag(entry: Entry) -> String {
    let info = entry.field.info();
    let name = match (info.kind, entry.part) {
        _ if entry.field == PersonField::Nationalities => "nationality".to_owned(),
        (FieldKind::Contact, part) => part.to_owned(),
        (FieldKind::Household, "head.name") => "head".to_owned(),
        (FieldKind::Household, "head.pin") => "head_pin".to_owned(),
        (_, "" | "name") => info.name.to_owned(),
        (_, part) => format!("{}_{part}", info.name),
    };
    name.replace('_', "-")
}

fn title(entry: Entry) -> String {
    let mut field = entry.field.info().name.replace('_', " ");
    field[..1].make_ascii_uppercase();
    match (entry.name(), entry.part) {
        ("birth_date", _) => "Date of birth".into(),
        ("birth_place", _) => "Place of birth".into(),
        ("birth_registration_place", _) => "Place of birth registration".into(),
        ("native_place", _) => "Native place (quê quán)".into(),
        ("nationalities", _) => "Nationality".into(),
        ("marital_status", _) => "Marital status, unless a recorded marriage determines it".into(),
        ("cmnd", "") => "Number of the old identity card (CMND)".into(),
        ("mobile", _) => "Mobile number: 0912345678, or with + and the country code".into(),
        ("email", _) => "E-mail address".into(),
        (_, "head.name") => "Head of the household that the collection form names".into(),
        (_, "head.pin") => "That head's PIN; empty removes it".into(),
        (_, "number") => "Household number on the collection form".into(),
        (_, "") => field,
        (_, "pin") => format!("{field}'s PIN"),
        (_, part) => format!("{field}'s {part}"),
    }
}

fn value_name(entry: Entry) -> String {
    let name = match entry.slot(&mut v1::PersonData::default()) {
        Slot::Code(..) => "code",
        Slot::Country(_) | Slot::Countries(_) => "country",
        Slot::Place(_) => "place",
        _ if matches!(entry.name(), "cmnd" | "mobile") => "number",
        _ if entry.name() == "email" => "address",
        _ => entry.name().rsplit(['_', '.']).next().unwrap_or_default(),
    };
    name.to_uppercase()
}

impl<const BIRTH: bool> Args for FieldFlags<BIRTH> {
    fn augment_args(command: Command) -> Command {
        command.args(Self::entries().into_iter().map(|entry| {
            let is_list = entry.field.info().kind == FieldKind::Countries;
            let name = (!BIRTH && entry.part == "pin").then(|| {
                flag(Entry {
                    part: "name",
                    ..entry
                })
            });
            Arg::new(flag(entry))
                .requires_all(name)
                .long(flag(entry))
                .value_name(value_name(entry))
                .help(Self::help(entry))
                .action(if is_list {
                    ArgAction::Append
                } else {
                    ArgAction::Set
                })
                .group(GROUP)
        }))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl<const BIRTH: bool> FromArgMatches for FieldFlags<BIRTH> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let given = Self::entries().into_iter().filter_map(|entry| {
            let values = matches.get_many::<String>(&flag(entry))?;
            Some((entry, Vec::from_iter(values.cloned()).join(",")))
        });
        Ok(Self(given.collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
