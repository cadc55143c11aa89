//! Forms for births, deaths and marriages.

use banyan_domain::{PersonField, Section};
use banyan_wire::person::{Entry, Slot, slot, take_birth};
use banyan_wire::text::birth_default;
use banyan_wire::v1::{self, command::Kind};

use super::events::Draft;
use super::person_form;
use crate::form::{Field, choices, own_place};
use crate::{Input, Page, ui};

pub(super) fn birth(page: &Page, input: &mut Input) -> Draft {
    let entries = || Entry::all().filter(|entry| entry.is_at_birth());
    let mut data = v1::PersonData::default();
    person_form::apply_edits(&mut data, input, entries());
    for entry in entries() {
        // The default that this form filled in does not keep a relative who was then removed.
        if let Slot::Relative(relative) = slot(&mut data, entry.field) {
            let default = birth_default("nationality");
            relative.take_if(|it| {
                it.name.is_none() && it.pin.is_empty() && Some(&*it.nationality) == default
            });
        }
    }
    Entry::fill_birth_defaults(&mut data, |entry| !input.get(&entry.path()).is_empty());
    // Shows each default that applies, so that the officer reviews what will be saved.
    let filled = person_form::filled(data.clone());
    for entry in entries().filter(|entry| birth_default(entry.name()).is_some()) {
        input.set(&entry.path(), filled.get(&entry.path()));
    }
    if input.is_new() {
        input.set_place("birth_registration_place", own_place(page).as_ref());
    }
    let control = |entry: Entry| {
        let control = person_form::control(page, entry);
        match (entry.field, entry.part) {
            (PersonField::BirthRegistrationPlace, _) => control.required(),
            (_, "nationality") => control.hint("counter.default_country_hint"),
            _ => control,
        }
    };
    let mut fields = Vec::new();
    for (heading, sections) in [
        ("counter.child", &[Section::Personal, Section::Origin][..]),
        ("counter.parents", &[Section::Family]),
    ] {
        let entries = person_form::entries(sections).filter(|entry| entry.is_at_birth());
        fields.push(Field::heading(heading));
        fields.extend(entries.map(control));
    }
    (fields, Kind::RegisterBirth(take_birth(&mut data).into()))
}

pub(super) fn death(page: &Page, input: &mut Input) -> Draft {
    input.suggest("death.kind", v1::DeathKind::Deceased as i32);
    let fields = vec![
        Field::person("pin", "field.pin"),
        Field::radios(
            "death.kind",
            "field.death",
            choices(page, 1.., v1::DeathKind::as_str_name),
        ),
        Field::date("death.date", "counter.death_date"),
        Field::place("death.place", "counter.death_place").optional(),
    ];
    let death = v1::Death {
        kind: input.number("death.kind"),
        date: input.date("death.date"),
        place: input.place("death.place"),
    };
    (
        fields,
        Kind::RecordDeath(
            v1::RecordDeath {
                pin: input.digits("pin"),
                death: Some(death),
            }
            .into(),
        ),
    )
}

pub(super) fn marriage(page: &Page, input: &mut Input) -> Draft {
    input.suggest("date", ui::date(Some(&page.today())));
    if input.is_new() {
        input.set_place("place", own_place(page).as_ref());
    }
    let fields = vec![
        Field::person("pin", "field.pin"),
        Field::person("other_pin", "field.spouse.pin"),
        Field::date("date", "counter.marriage_date"),
        Field::place("place", "counter.marriage_place").optional(),
    ];
    let link = v1::LinkPersons {
        pin: input.digits("pin"),
        other_pin: input.digits("other_pin"),
        date: input.date("date"),
        place: input.place("place"),
        ..Default::default()
    };
    (fields, Kind::RegisterMarriage(link.into()))
}

pub(super) fn divorce(page: &Page, input: &mut Input) -> Draft {
    let endings = [v1::LinkEnding::Divorce, v1::LinkEnding::Annulment].map(i32::from);
    let fields = vec![
        Field::person("pin", "field.pin"),
        Field::person("other_pin", "field.spouse.pin"),
        Field::radios(
            "how",
            "counter.ground",
            choices(page, endings, v1::LinkEnding::as_str_name),
        ),
        Field::date("date", "counter.effective"),
    ];
    let end = v1::EndLink {
        pin: input.digits("pin"),
        other_pin: input.digits("other_pin"),
        how: input.number("how"),
        date: input.date("date"),
    };
    (fields, Kind::EndMarriage(end.into()))
}
