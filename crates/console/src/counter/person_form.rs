//! Form controls for a person's fields, and the conversion of their values to and from a record.

use banyan_domain::{FieldKind, Section};
use banyan_wire::person::{Entry, Slot, drop_empty};
use banyan_wire::v1;
use maud::{Html, html};

use super::relatives;
use crate::form::Field;
use crate::{Input, Page, person, ui};

pub(crate) fn control(page: &Page, input: &Input, entry: Entry) -> Field {
    let (info, path) = (entry.field.info(), &entry.path());
    let label = &match info.kind {
        FieldKind::Contact => format!("field.{}", entry.part),
        _ => format!("field.{path}"),
    };
    let control = match entry.slot(&mut v1::PersonData::default()) {
        Slot::Name(_) => Field::name(path, label),
        Slot::Date(_) => Field::date(path, label),
        Slot::Choice(_, words) => {
            let choices = words.iter();
            let choices = choices.map(|it| (it.1.to_string(), person::choice(page, info, it.0)));
            let control = if info.required {
                Field::radios
            } else {
                Field::select
            };
            control(path, label, choices.collect())
        }
        Slot::Code(_, list) => {
            let codes = list.entries().map(|(code, _)| code);
            let choices = codes.map(|code| (code.clone(), person::coded(page, list, &code)));
            Field::select(path, label, choices.collect())
        }
        Slot::Number(_) if entry.part == "pin" => relatives::number_field(input, info),
        Slot::Number(_) if entry.part == "head.pin" => Field::person(path, label),
        Slot::Country(_) => Field::country(path, label),
        Slot::Number(_) => Field::digits(path, label),
        Slot::Countries(_) => Field::countries(path, label),
        Slot::Place(_) if info.section == Section::Residence => Field::place(path, label),
        Slot::Place(_) => Field::place(path, label).dated_by("birth_date"),
        _ => Field::text(path, label),
    };
    if info.required {
        control
    } else {
        control.optional()
    }
}

/// The names that a form has for the person, their relatives and their head.
fn typed_names(input: &Input) -> Vec<String> {
    let entries = Entry::all().filter(|entry| matches!(entry.name(), "name" | "head.name"));
    let names = entries.filter_map(|entry| input.name(&entry.path()));
    names.map(|name| ui::name(Some(&name))).collect()
}

/// Warns of each typed name that has a word in lower case, or cannot be printed.
pub(super) fn name_warnings(page: &Page, input: &Input) -> Html {
    let capitalised = |word: &str| -> String {
        let first = word.chars().take(1).flat_map(char::to_uppercase);
        first.chain(word.chars().skip(1)).collect()
    };
    html! {
        @for typed in typed_names(input) {
            @let usual = ui::join(" ", typed.split(' ').map(capitalised));
            @if usual != typed { p.notice.warn { (page.tf("civil.lower_case", &[&typed, &usual])) } }
            @if let Some(character) = banyan_card::unprintable_character(&typed) {
                p.notice.warn { (page.tf("civil.unprintable", &[&typed, &character])) }
            }
        }
    }
}

/// The form's values for a record.
pub(crate) fn filled(mut data: v1::PersonData) -> Input {
    let mut input = Input::default();
    for entry in Entry::all() {
        let path = &entry.path();
        match entry.slot(&mut data) {
            Slot::Name(name) => input.set(path, ui::name(name.as_ref())),
            Slot::Date(date) => input.set(path, ui::date(date.as_ref())),
            Slot::Choice(0, _) => {}
            Slot::Choice(code, _) => input.set(path, code.to_string()),
            Slot::Place(place) => input.set_place(path, place.as_ref()),
            other => input.set(path, other.text()),
        }
    }
    input
}

/// Copies into `data` those of the entries that the officer has changed.
pub(crate) fn apply_edits(
    data: &mut v1::PersonData,
    input: &Input,
    entries: impl Iterator<Item = Entry>,
) {
    let original = filled(data.clone());
    for entry in entries {
        let path = &entry.path();
        if input.under(path).eq(original.under(path)) {
            continue;
        }
        match entry.slot(data) {
            Slot::Name(name) => *name = renamed(name.take(), input, path),
            Slot::Date(date) => *date = input.date(path),
            Slot::Choice(code, _) => *code = input.number(path),
            Slot::Place(place) => *place = input.place(path),
            Slot::Number(number) => *number = input.digits(path),
            // Text that does not parse is stored as typed, and the dry run refuses it.
            text => drop(text.set(input.get(path))),
        }
    }
    drop_empty(data);
}

/// Keeps unedited family and given names whole, because either may have two words.
fn renamed(old: Option<v1::PersonName>, input: &Input, field: &str) -> Option<v1::PersonName> {
    let text = input.get(field);
    if ui::name(old.as_ref()) == text {
        return old;
    }
    let (old, new) = (old.unwrap_or_default(), input.name(field)?);
    if text.contains('|') {
        return Some(new);
    }
    let family = if text.starts_with(&format!("{} ", old.family)) {
        old.family
    } else {
        new.family
    };
    let rest = text.strip_prefix(&family)?;
    let given = if rest.ends_with(&format!(" {}", old.given)) {
        old.given
    } else {
        new.given
    };
    let middle = rest.strip_suffix(&given)?.trim().to_owned();
    Some(v1::PersonName {
        family,
        middle,
        given,
    })
}

#[cfg(test)]
mod tests {
    use banyan_wire::text::{date, split_name};

    use super::*;

    #[test]
    fn the_names_of_relatives_are_checked_too() {
        for path in [
            "name",
            "father.name",
            "mother.name",
            "spouse.name",
            "legal_representative.name",
            "household.head.name",
        ] {
            let mut input = Input::default();
            input.set(path, "Chu 明 An");
            assert!(typed_names(&input).contains(&"Chu 明 An".into()), "{path}");
        }
    }

    #[test]
    fn editing_one_part_of_a_name_keeps_the_others_whole() {
        for (typed, parts) in [
            ("Âu Dương Thị Mai", "Âu Dương|Thị|Mai"),
            ("Lê Ví Dụ", "Lê||Ví Dụ"),
            ("Âu Dương", "Âu||Dương"),
            ("Mai", "||Mai"),
            ("Âu|Dương Thị Ví|Dụ", "Âu|Dương Thị Ví|Dụ"),
        ] {
            let mut input = Input::default();
            input.set("name", typed);
            assert_eq!(
                renamed(split_name("Âu Dương|Thị|Ví Dụ"), &input, "name"),
                split_name(parts),
                "{typed}"
            );
        }
    }

    #[test]
    fn the_head_and_number_of_a_form_are_edited_and_its_relation_stays() {
        let form = |name: &str, pin: &str, number: &str| v1::PersonData {
            household: Some(v1::Household {
                number: number.into(),
                relation: v1::Relation::Child.into(),
                head: Some(v1::RelatedPerson {
                    name: split_name(name),
                    pin: pin.into(),
                    ..Default::default()
                }),
                ..Default::default()
            }),
            ..Default::default()
        };
        let mut data = form("Lò Văn San", "", "H-1");
        let mut input = filled(data.clone());
        assert_eq!(input.get("household.head.name"), "Lò Văn San");
        input.set("household.head.name", "Lò Văn Sơn");
        input.set("household.head.pin", "001060000001");
        input.set("household.number", "H-2");
        apply_edits(&mut data, &input, Entry::all());
        assert_eq!(data, form("Lò Văn Sơn", "001060000001", "H-2"));
    }

    #[test]
    fn only_edited_items_change() {
        let father = v1::RelatedPerson {
            name: split_name("Âu Dương||Mẫu"),
            cmnd: "123456789".into(),
            ..Default::default()
        };
        let before = v1::PersonData {
            name: split_name("Âu Dương|Thị|Ví Dụ"),
            birth_date: date("1950").ok(),
            sex: 2,
            nationalities: vec!["VN".into(), "LA".into()],
            native_place: Some(v1::Place {
                ward: "99998".into(),
                country: "VN".into(),
                ..Default::default()
            }),
            household: Some(v1::Household {
                number: "H-1".into(),
                ..Default::default()
            }),
            father: Some(father.clone()),
            ..Default::default()
        };
        let (mut input, mut after) = (filled(before.clone()), before.clone());
        input.set("father.pin", "001020123456");
        apply_edits(&mut after, &input, Entry::all());
        let father = Some(v1::RelatedPerson {
            pin: "001020123456".into(),
            ..father
        });
        assert_eq!(after, v1::PersonData { father, ..before });
    }
}
