//! Forms that create a record: a birth, and the first registration of an older person.

use banyan_domain::PersonField::{self, *};
use banyan_domain::units::PlaceOf;
use banyan_wire::person::{Entry, Slot, slot, take_birth};
use banyan_wire::v1::{self, command::Kind};
use maud::{Markup, html};

use super::events::Draft;
use super::{newborn, person_form, relatives};
use crate::form::{Field, own_place};
use crate::{Input, Page, person, ui};

const CARERS: [PersonField; 3] = [Mother, Father, LegalRepresentative];
/// A hidden field: the mother for whom the child's origin was filled in. It is done only once, so
/// that the officer can clear it.
const ORIGIN_OF: &str = "origin_of";

/// Starts a birth from a parent's record, with the spouse as the other parent.
pub(super) fn suggest_parents(
    page: &Page,
    parent: &v1::PersonVersion,
    input: &mut Input,
) -> Result<(), v1::ErrorDetail> {
    let data = parent.data.clone().unwrap_or_default();
    let [own, other] = match data.sex() {
        v1::Sex::Male => ["father.pin", "mother.pin"],
        _ => ["mother.pin", "father.pin"],
    };
    let spouse = parent
        .links
        .iter()
        .find(|it| it.tie() == v1::Tie::Spouse && it.ended.is_none());
    input.set("pin", "");
    input.set(own, person::number(parent));
    input.set(other, spouse.map_or("", |it| &it.pin));
    if own == "mother.pin" {
        input.set(ORIGIN_OF, person::number(parent));
    }
    inherit(page, parent, input)
}

/// Fills in the child's ethnic group and native place from a parent, where they are empty.
fn inherit(
    page: &Page,
    parent: &v1::PersonVersion,
    input: &mut Input,
) -> Result<(), v1::ErrorDetail> {
    let Some(data) = &parent.data else {
        return Ok(());
    };
    if !input.checked("ethnicity") {
        input.set("ethnicity", &data.ethnicity);
    }
    if let (Some(native), None) = (&data.native_place, input.place("native_place")) {
        let today = page.place_today(parent, PlaceOf::Field(NativePlace), native)?;
        input.set_place("native_place", Some(&today));
    }
    Ok(())
}

/// Takes the child's origin from the mother, and returns the warnings for the review.
pub(super) async fn complete_birth(page: &Page, input: &mut Input) -> Markup {
    let mother = input.digits("mother.pin");
    let is_empty = |input: &Input, name: &str| input.under(name).next().is_none();
    let origin = ["ethnicity", "native_place"];
    // After a failed read, the review warns of what is still empty.
    if matches!(input.get("step"), "check" | "review")
        && !mother.is_empty()
        && mother != input.get(ORIGIN_OF)
        && origin.iter().any(|name| is_empty(input, name))
        && let Ok(Some(record)) = page.relative(&mother).await
        && person::sex(&record) != v1::Sex::Male
        && inherit(page, &record, input).is_ok()
    {
        input.set(ORIGIN_OF, mother);
    }
    let today = page.today();
    let old = input.date("birth_date").filter(|born| {
        born.month > 0
            && (born.year + 1, born.month, born.day) <= (today.year, today.month, today.day)
    });
    html! {
        @if old.is_some() { p.notice.warn { (page.tf("civil.old_birth", &[&ui::date(old.as_ref())])) } }
        @for name in origin {
            @if is_empty(input, name) {
                @let label = page.t(&format!("field.{name}"));
                p.notice.warn { (page.tf("civil.left_empty", &[&label])) }
            }
        }
    }
}

pub(super) fn birth(page: &Page, input: &mut Input) -> Draft {
    let mut data = v1::PersonData::default();
    person_form::apply_edits(&mut data, input, Entry::all().filter(|it| it.is_at_birth()));
    let mut is_named = false;
    for field in CARERS {
        let path = format!("{}.nationality", field.info().name);
        if input.part(field.info().name, "name").is_empty() {
            // The default that this form filled in does not keep a relative who was then removed.
            if input.get(&path) == "VN"
                && let Slot::Relative(relative) = slot(&mut data, field)
            {
                relative.take_if(|it| it.pin.is_empty());
                input.set(&path, "");
            }
        } else {
            is_named = true;
        }
    }
    Entry::fill_birth_defaults(&mut data, |entry| input.checked(&entry.path()));
    // Shows each default that applies, so that the officer reviews what will be saved.
    let filled = person_form::filled(data.clone());
    input.set("nationalities", filled.get("nationalities"));
    for name in CARERS.map(|it| it.info().name) {
        if !input.part(name, "name").is_empty() {
            input.set(
                &format!("{name}.nationality"),
                filled.part(name, "nationality"),
            );
        }
    }
    relatives::fill_in(&mut data, input);
    if input.is_new() && input.place("birth_registration_place").is_none() {
        input.set_place("birth_registration_place", own_place(page).as_ref());
    }
    (
        birth_fields(page, input, is_named),
        Kind::RegisterBirth(take_birth(&mut data).into()),
    )
}

fn birth_fields(page: &Page, input: &Input, is_named: bool) -> Vec<Field> {
    let control = |field, part| person_form::control(page, input, Entry { field, part });
    let mut fields = vec![
        Field::heading("counter.child"),
        Field::hidden(relatives::FOUND),
    ];
    fields.extend(
        [Name, BirthDate, Ethnicity, Sex, BirthPlace, NativePlace].map(|it| match it {
            Ethnicity | NativePlace => control(it, "").hint("civil.from_mother"),
            _ => control(it, ""),
        }),
    );
    fields.push(Field::hidden(ORIGIN_OF));
    fields.push(Field::heading("civil.parents"));
    fields.extend([Mother, Father].map(|it| control(it, "pin")));
    fields.push(Field::folded(
        "civil.by_name",
        is_named || input.checked("legal_representative.pin"),
    ));
    fields.extend(
        CARERS
            .into_iter()
            .flat_map(|it| ["name", "nationality"].map(|part| control(it, part))),
    );
    fields.extend([
        control(LegalRepresentative, "pin"),
        Field::folded(
            "civil.registration",
            input.part("birth_registration_place", "ward").is_empty(),
        ),
        Field::unit("birth_registration_place", "field.birth_registration_place")
            .dated_by("birth_date"),
        control(Nationalities, ""),
    ]);
    fields.extend(newborn::fields(page, input));
    fields
}

pub(super) fn adult(page: &Page, input: &mut Input) -> Draft {
    const PERSONAL: &[PersonField] = &[
        Name,
        BirthDate,
        Sex,
        Cmnd,
        Ethnicity,
        Religion,
        MaritalStatus,
        Nationalities,
    ];
    const PLACES: &[PersonField] = &[PermanentResidence, NativePlace];
    const FAMILY: &[PersonField] = &[Mother, Father, Spouse, LegalRepresentative];
    input.suggest("nationalities", "VN");
    if input.is_new() {
        input.set_place("permanent_residence", own_place(page).as_ref());
    }
    let mut data = v1::PersonData::default();
    person_form::apply_edits(&mut data, input, Entry::all());
    relatives::fill_in(&mut data, input);
    let entries = |all: &'static [PersonField]| all.iter().flat_map(|it| Entry::of(it.info()));
    let control = |entry| person_form::control(page, input, entry);
    let mut fields = vec![
        Field::heading("counter.personal"),
        Field::hidden(relatives::FOUND),
        Field::digits("pin", "field.pin")
            .optional()
            .hint("civil.pin_hint"),
    ];
    fields.extend(entries(PERSONAL).map(control));
    fields.extend([
        Field::heading("counter.places"),
        Field::unit("birth_registration_place", "field.birth_registration_place")
            .optional()
            .dated_by("birth_date")
            .hint("civil.birth_place_hint"),
    ]);
    fields.extend(entries(PLACES).map(control));
    // The household is registered afterwards, in its own form.
    let placed = [
        PERSONAL,
        PLACES,
        FAMILY,
        &[BirthRegistrationPlace, Household],
    ]
    .concat();
    let rest: Vec<_> = Entry::all()
        .filter(|it| !placed.contains(&it.field))
        .collect();
    for (heading, entries) in [
        ("counter.family", entries(FAMILY).collect()),
        ("civil.more", rest),
    ] {
        let is_used = |entry: &Entry| input.under(&entry.path()).next().is_some();
        fields.push(Field::folded(heading, entries.iter().any(is_used)));
        fields.extend(entries.into_iter().map(control));
    }
    let person = v1::RegisterPerson {
        data: Some(data),
        pin: input.digits("pin"),
        ..Default::default()
    };
    (fields, Kind::RegisterPerson(person.into()))
}
