//! A person's record as labelled text, for display and for comparison.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::units::PlaceOf;
use banyan_domain::values::limits::GET_PERSONS_MAX;
use banyan_domain::{FieldInfo, FindingCode, Section};
use banyan_service::access::AsRelatives;
use banyan_wire::person::{Entry, Slot, slot};
use banyan_wire::text::CodeList;
use banyan_wire::v1;
use maud::{Html, html};

use crate::places::Naming;
use crate::{Page, relation, ui};

/// A translated label and a value, which is empty if it is not recorded.
pub(crate) type Row = (&'static str, String);

/// Persons by the PIN or record number under which they were requested.
pub(crate) type ByNumber = BTreeMap<String, v1::PersonVersion>;

/// Reads the relatives on another person's page, as far as the caller may see them.
pub(crate) async fn read_all(
    page: &Page,
    numbers: BTreeSet<String>,
) -> Result<ByNumber, v1::ErrorDetail> {
    let (records, pins): (Vec<_>, Vec<_>) = numbers.into_iter().partition(|it| it.starts_with('R'));
    let mut found = ByNumber::new();
    for pins in pins.chunks(GET_PERSONS_MAX) {
        let request = v1::GetPersonsRequest {
            pins: pins.to_vec(),
            purpose: page.purpose(),
            consistency: None,
            inferred: false,
        };
        let answers = page
            .call(AsRelatives(request))
            .await?
            .answers
            .into_iter()
            .zip(pins);
        found.extend(answers.filter_map(|(it, pin)| Some((pin.clone(), it.person?))));
    }
    for number in records {
        found.extend(page.relative(&number).await?.map(|it| (number, it)));
    }
    Ok(found)
}

/// The links that are new or different in `after`.
pub(crate) fn changed_links<'a>(
    before: &'a v1::PersonVersion,
    after: &'a v1::PersonVersion,
) -> impl Iterator<Item = &'a v1::Link> {
    after.links.iter().filter(|it| !before.links.contains(it))
}

/// A PIN, or the record number in words if there is none.
pub(crate) fn pin_or_record(page: &Page, pin: &str, record: u64) -> String {
    match pin {
        "" => page.tf("kin.record", &[&record]),
        _ => pin.to_owned(),
    }
}

pub(crate) fn name(person: &v1::PersonVersion) -> String {
    ui::name(person.data.as_ref().and_then(|data| data.name.as_ref()))
}

pub(crate) fn birth_date(person: &v1::PersonVersion) -> String {
    ui::date(
        person
            .data
            .as_ref()
            .and_then(|data| data.birth_date.as_ref()),
    )
}

pub(crate) fn sex(person: &v1::PersonVersion) -> v1::Sex {
    let data = person.data.as_ref();
    data.map_or(v1::Sex::Unspecified, v1::PersonData::sex)
}

/// The PIN, or the record number if no PIN leads to this record.
pub(crate) fn number(person: &v1::PersonVersion) -> String {
    if person.pin.is_empty() || is_closed(person) {
        format!("R{}", person.person_id)
    } else {
        person.pin.clone()
    }
}

/// Whether the record was merged into another, or voided.
pub(crate) fn is_closed(person: &v1::PersonVersion) -> bool {
    person.life_status() == v1::LifeStatus::Voided
        || person
            .links
            .iter()
            .any(|link| link.tie() == v1::Tie::KeptRecord && link.ended.is_none())
}

pub(crate) fn identity(person: &v1::PersonVersion) -> String {
    ui::join(" · ", [name(person), birth_date(person), number(person)])
}

/// The name, linked to the record if the caller may read all of it.
pub(crate) fn link(person: &v1::PersonVersion) -> Html {
    html! {
        @if person.withheld.is_empty() { a href=(ui::person_path(person.person_id)) { (name(person)) } } @else { (name(person)) }
    }
}

pub(crate) fn status(page: &Page, person: &v1::PersonVersion) -> Html {
    let status = person.life_status();
    if is_closed(person) && status != v1::LifeStatus::Voided {
        return html! { span.tag { (page.t("TIE_CLOSED_RECORD")) } };
    }
    html! { span.tag.good[status == v1::LifeStatus::Alive] { (word(page, status.as_str_name())) } }
}

/// Every recorded item.
pub(crate) fn details(page: &Page, person: &v1::PersonVersion) -> Html {
    recorded(rows_as(Naming::Both, page, person))
}

pub(crate) fn recorded(rows: Vec<Row>) -> Html {
    ui::summary(rows.into_iter().filter(|(_, value)| !value.is_empty()))
}

/// The same rows in the same order for every record.
pub(crate) fn rows(page: &Page, person: &v1::PersonVersion) -> Vec<Row> {
    rows_as(Naming::Today, page, person)
}

/// [`rows`] with a choice of units for addresses.
pub(crate) fn rows_as(naming: Naming, page: &Page, person: &v1::PersonVersion) -> Vec<Row> {
    let data = person.data.clone().unwrap_or_default();
    let death = person.death.as_ref().map(|death| {
        ui::join(
            " · ",
            [
                word(page, death.kind().as_str_name()),
                ui::date(death.date.as_ref()),
                page.place_of(person, PlaceOf::Death, death.place.as_ref()),
            ],
        )
    });
    let head = vec![
        (page.t("field.pin"), person.pin.clone()),
        (page.t("field.death"), death.unwrap_or_default()),
    ];
    [
        head,
        personal(page, person, &data),
        section(page, person, &data, Section::Residence, naming),
        family(page, person, &data),
    ]
    .concat()
}

pub(crate) fn personal(page: &Page, person: &v1::PersonVersion, data: &v1::PersonData) -> Vec<Row> {
    let sections = [Section::Personal, Section::Origin];
    sections
        .map(|it| section(page, person, data, it, Naming::Both))
        .concat()
}

pub(crate) fn residence(
    page: &Page,
    person: &v1::PersonVersion,
    data: &v1::PersonData,
) -> Vec<Row> {
    let mut data = data.clone();
    if person.current_address.is_some() {
        data.current_residence = person.known_address().cloned();
    }
    section(page, person, &data, Section::Residence, Naming::Both)
}

pub(crate) fn family(page: &Page, person: &v1::PersonVersion, data: &v1::PersonData) -> Vec<Row> {
    section(page, person, data, Section::Family, Naming::Both)
}

/// The marital status, as exactly as the registry knows it.
pub(crate) fn marital_status(page: &Page, person: &v1::PersonVersion) -> String {
    let stored = person.data.as_ref().map(v1::PersonData::marital_status);
    let key = match person.marriage_ended() {
        v1::LinkEnding::Death => "field.widowed",
        v1::LinkEnding::Divorce => "field.divorced",
        v1::LinkEnding::Remarriage => "field.marriage_ended",
        _ => stored.unwrap_or_default().as_str_name(),
    };
    word(page, key)
}

fn section(
    page: &Page,
    person: &v1::PersonVersion,
    data: &v1::PersonData,
    section: Section,
    naming: Naming,
) -> Vec<Row> {
    let (mut data, mut rows) = (data.clone(), Vec::new());
    let mut row = |name: &str, value| rows.push((page.t(&format!("field.{name}")), value));
    for info in section.fields() {
        match slot(&mut data, info.field) {
            Slot::Household(household) => {
                let it = household.take().unwrap_or_default();
                row("household_number", it.number.clone());
                row("head", related(page, &it.head));
                row(
                    "relation",
                    relation::label(page, it.relation(), &it.relation_text, sex(person)),
                );
                row("members", related(page, &it.members));
            }
            Slot::Contact(_) => {
                for entry in Entry::of(info) {
                    row(entry.part, entry.slot(&mut data).text());
                }
            }
            single => row(info.name, value(page, person, info, single, naming)),
        }
    }
    rows
}

/// One field that a purpose can release.
pub(crate) fn field(page: &Page, person: &v1::PersonVersion, info: &FieldInfo) -> String {
    let mut data = person.data.clone().unwrap_or_default();
    value(
        page,
        person,
        info,
        slot(&mut data, info.field),
        Naming::Both,
    )
}

fn value(
    page: &Page,
    person: &v1::PersonVersion,
    info: &FieldInfo,
    slot: Slot<'_>,
    naming: Naming,
) -> String {
    let named = |place: Option<&v1::Place>| {
        page.place_of_as(naming, person, PlaceOf::Field(info.field), place)
    };
    match slot {
        Slot::Name(name) => ui::name(name.as_ref()),
        Slot::Date(date) => ui::date(date.as_ref()),
        Slot::Choice(..) => choice(page, info, &slot.text()),
        Slot::Code(code, list) => coded(page, list, code),
        Slot::Countries(codes) => ui::join(", ", codes.iter().map(|it| page.country(it))),
        Slot::Place(place) => named(place.as_ref()),
        Slot::Stay(Some(stay)) => {
            let period = period(page, stay.from.as_ref(), stay.until.as_ref());
            let case = word(page, stay.absence().as_str_name());
            ui::join(" · ", [named(stay.place.as_ref()), period, case])
        }
        Slot::Relative(relative) => related(page, &*relative),
        other => other.text(),
    }
}

/// Translates one of a field's choices. Its key is the name of the protobuf enum value.
pub(crate) fn choice(page: &Page, info: &FieldInfo, word: &str) -> String {
    match word {
        "" => String::new(),
        _ => page
            .t(&format!("{}_{word}", info.name).to_uppercase())
            .to_owned(),
    }
}

pub(crate) fn findings(page: &Page, findings: &[v1::Finding]) -> Html {
    html! {
        @if !findings.is_empty() {
            .notice.warn {
                h2 { (page.t("field.findings")) }
                ul { @for finding in findings { li { (finding_text(page, finding)) } } }
            }
        }
    }
}

/// Names the details that no source has stated.
pub(crate) fn inferred(page: &Page, person: &v1::PersonVersion) -> Html {
    let labels = person.inferred.iter();
    let labels = ui::join(
        ", ",
        labels.map(|it| page.t(&format!("field.{it}")).to_owned()),
    );
    html! { @if !labels.is_empty() { p.notice { (page.tf("documents.inferred", &[&labels])) } } }
}

pub(crate) fn finding_text(page: &Page, finding: &v1::Finding) -> String {
    // These name the death themselves.
    let is_complete = [
        FindingCode::DeathRecordedElsewhere,
        FindingCode::DeathNotReviewed,
    ]
    .iter()
    .any(|code| finding.code == code.label());
    let item = finding
        .field
        .split('.')
        .next()
        .filter(|_| !is_complete)
        .and_then(|item| page.language.find(&format!("field.{item}")));
    ui::join(
        ": ",
        [
            item.unwrap_or_default(),
            page.label("finding", &finding.code),
        ],
    )
}

pub(crate) fn period(page: &Page, from: Option<&v1::Date>, until: Option<&v1::Date>) -> String {
    let ends = [("shell.from", from), ("shell.until", until)].into_iter();
    ui::join(
        " ",
        ends.filter(|(_, date)| date.is_some())
            .map(|(key, date)| page.tf(key, &[&ui::date(date)])),
    )
}

/// Translates an enum value. An unspecified one is empty.
pub(crate) fn word(page: &Page, key: &str) -> String {
    if key.ends_with("_UNSPECIFIED") {
        String::new()
    } else {
        page.t(key).to_owned()
    }
}

pub(crate) fn coded(page: &Page, list: &CodeList, code: &str) -> String {
    match list.entries().find(|(known, _)| known == code) {
        Some((_, name)) => page.label("coded", name).to_owned(),
        None if code.is_empty() => String::new(),
        None => page.tf("shell.code", &[&code]),
    }
}

pub(crate) fn related<'a>(
    page: &Page,
    persons: impl IntoIterator<Item = &'a v1::RelatedPerson>,
) -> String {
    let line = |person: &v1::RelatedPerson| {
        let foreign = match person.nationality.as_str() {
            "" | "VN" => String::new(),
            code => page.country(code),
        };
        ui::join(
            " · ",
            [
                &ui::name(person.name.as_ref()),
                &person.pin,
                &person.cmnd,
                &foreign,
            ],
        )
    };
    ui::join("\n", persons.into_iter().map(line))
}

/// `before` without the household from its form, if `after` replaces that with a registered one.
pub(crate) fn comparable(
    before: &v1::PersonVersion,
    after: &v1::PersonVersion,
) -> v1::PersonVersion {
    let mut compared = before.clone();
    if let (Some(old), Some(new)) = (&mut compared.data, &after.data) {
        old.household
            .take_if(|_| new.household.is_none() && after.residence.is_some());
    }
    compared
}
