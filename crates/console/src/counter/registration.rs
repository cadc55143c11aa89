//! Forms that create a record: a birth, and the first registration of an older person.

use banyan_domain::PersonField::{self, *};
use banyan_domain::PersonRef;
use banyan_domain::units::PlaceOf;
use banyan_wire::person::{Entry, Slot, birth_date_from_wire, date_from_wire, slot, take_birth};
use banyan_wire::v1::{self, command::Kind};
use maud::{Html, html};

use super::events::Draft;
use super::{newborn, person_form, relatives};
use crate::form::{Field, own_place};
use crate::{Input, Page, person, ui};

const CARERS: [PersonField; 3] = [Mother, Father, LegalRepresentative];
/// A hidden field: the mother for whom the child's origin was filled in. It is done only once, so
/// that the officer can clear it.
const ORIGIN_OF: &str = "origin_of";
/// A child born this long after a marriage has ended is still the husband's (Law 52/2014/QH13
/// Art. 88).
const PRESUMPTION_DAYS: u16 = 300;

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

fn lacks_father(input: &Input) -> bool {
    input.digits("father.pin").is_empty() && input.part("father", "name").is_empty()
}

/// Returns what a mother's record says of a husband who may be the father of a child born on that
/// day. It is empty if she may have had one whom the record does not show.
fn husband(mother: &v1::PersonVersion, born: Option<v1::Date>) -> Option<String> {
    let born = born.and_then(|date| date_from_wire(&date, "").ok());
    let is_recent = |end: &v1::LinkEnd| {
        let ended = end.date.and_then(|it| birth_date_from_wire(&it, "").ok());
        matches!(end.how(), v1::LinkEnding::Death | v1::LinkEnding::Divorce)
            && ended
                .zip(born)
                .is_none_or(|(ended, born)| born <= ended.latest().days_later(PRESUMPTION_DAYS))
    };
    let links = mother.links.iter();
    let mut marriages = links.filter(|link| link.tie() == v1::Tie::Spouse);
    let has_dates = marriages.clone().next().is_some();
    let linked = marriages.rfind(|link| link.ended.as_ref().is_none_or(is_recent));
    let data = mother.data.as_ref()?;
    let named = data.spouse.clone().unwrap_or_default();
    let may_have_one = match data.marital_status() {
        _ if !mother.withheld.is_empty() => true,
        v1::MaritalStatus::Married => true,
        v1::MaritalStatus::DivorcedOrWidowed => !has_dates,
        _ => !has_dates && data.spouse.is_some(),
    };
    match linked {
        Some(link) if link.pin != named.pin => Some(link.pin.clone()),
        None if !may_have_one => None,
        _ => Some(ui::join(" · ", [ui::name(named.name.as_ref()), named.pin])),
    }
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
pub(super) async fn complete_birth(page: &Page, input: &mut Input) -> Html {
    let mother = input.digits("mother.pin");
    let is_empty = |input: &Input, name: &str| input.under(name).next().is_none();
    let origin = ["ethnicity", "native_place"];
    let lacks_origin =
        mother != input.get(ORIGIN_OF) && origin.iter().any(|name| is_empty(input, name));
    let mut omitted = None;
    // After a failed read, the review warns of what is still empty.
    if matches!(input.get("step"), "check" | "review")
        && !mother.is_empty()
        && (lacks_origin || lacks_father(input))
        && let Ok(Some(record)) = page.relative(&mother).await
        && person::sex(&record) != v1::Sex::Male
    {
        omitted = husband(&record, input.date("birth_date")).filter(|_| lacks_father(input));
        // Of an ended marriage, her record keeps only his number.
        if let Some(number) = &omitted
            && PersonRef::parse(number).is_ok()
            && let Ok(Some(holder)) = Box::pin(page.relative(number)).await
        {
            omitted = Some(person::identity(&holder));
        }
        if lacks_origin && inherit(page, &record, input).is_ok() {
            input.set(ORIGIN_OF, mother);
        }
    }
    let today = page.today();
    let old = input.date("birth_date").filter(|born| {
        born.month > 0
            && (born.year + 1, born.month, born.day) <= (today.year, today.month, today.day)
    });
    html! {
        @if old.is_some() { p.notice.warn { (page.tf("civil.old_birth", &[&ui::date(old.as_ref())])) } }
        @if let Some(husband) = omitted {
            p.notice.warn {
                (page.t("civil.no_father"))
                @if !husband.is_empty() { " " (page.tf("civil.husband", &[&husband])) }
            }
        }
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

#[cfg(test)]
mod tests {
    use banyan_wire::text::{date, split_name};

    use super::*;

    fn mother(status: v1::MaritalStatus, spouse: Option<&str>) -> v1::PersonVersion {
        let spouse = spouse.map(|name| v1::RelatedPerson {
            name: split_name(name),
            ..Default::default()
        });
        v1::PersonVersion {
            data: Some(v1::PersonData {
                marital_status: status.into(),
                spouse,
                ..Default::default()
            }),
            ..Default::default()
        }
    }

    #[test]
    fn a_named_husband_may_be_the_father_and_a_single_mother_has_none() {
        let born = date("2026-11-01").ok();
        let married = mother(v1::MaritalStatus::Married, Some("Lê Văn Hùng"));
        assert_eq!(husband(&married, born).as_deref(), Some("Lê Văn Hùng"));
        let single = mother(v1::MaritalStatus::NeverMarried, None);
        assert_eq!(husband(&single, born), None);
    }

    #[test]
    fn a_dead_husband_may_be_the_father_for_300_days() {
        let mut widow = mother(v1::MaritalStatus::DivorcedOrWidowed, None);
        widow.links.push(v1::Link {
            tie: v1::Tie::Spouse.into(),
            pin: "040090000001".into(),
            ended: Some(v1::LinkEnd {
                how: v1::LinkEnding::Death.into(),
                date: date("2026-01-01").ok(),
                ..Default::default()
            }),
            ..Default::default()
        });
        let found = |born: &str| husband(&widow, date(born).ok());
        assert_eq!(found("2026-10-28").as_deref(), Some("040090000001"));
        assert_eq!(found("2026-10-29"), None);
    }

    #[test]
    fn a_father_is_missing_unless_he_is_named_or_numbered() {
        let mut input = Input::default();
        input.set("father.nationality", "VN");
        assert!(lacks_father(&input));
        for (name, value) in [
            ("father.name", "Lê Văn Hùng"),
            ("father.pin", "040090000001"),
        ] {
            let mut input = input.clone();
            input.set(name, value);
            assert!(!lacks_father(&input));
        }
    }
}
