//! The columns of a resident list. Those that `banyan import` knows have its names.

use banyan_domain::AreaCode;
use banyan_wire::json::{date, full_name};
use banyan_wire::text::{
    CodeList, DEATH_KINDS, ETHNICITIES, MARITAL_STATUSES, RELATIONS, RELIGIONS, SEXES,
};
use banyan_wire::v1;

use super::unit_names::UnitNames;

/// Each column's name and value.
#[derive(Default)]
pub(crate) struct Row {
    pub(crate) header: Vec<String>,
    pub(crate) cells: Vec<String>,
}

/// The places whose units a row names.
pub(crate) fn places(data: &v1::PersonData) -> impl Iterator<Item = &v1::Place> {
    [&data.permanent_residence, &data.birth_registration_place]
        .into_iter()
        .flatten()
}

/// The area of the office that last changed a record. The centre has none.
pub(crate) fn office_area(person: &v1::PersonVersion) -> Option<v1::Place> {
    let (code, mut place) = (&person.provenance.as_ref()?.area, v1::Place::default());
    let unit = match AreaCode::parse(code).ok()? {
        AreaCode::Province(_) => &mut place.province,
        AreaCode::District(_) => &mut place.district,
        AreaCode::Ward(_) => &mut place.ward,
    };
    unit.clone_from(code);
    Some(place)
}

/// The household columns of a member, as the registry has them.
pub(crate) fn membership(
    member: &v1::HouseholdMember,
    all: &[v1::HouseholdMember],
) -> [(&'static str, String); 4] {
    let head = all
        .iter()
        .find(|it| it.relation() == v1::Relation::Head && *it != member);
    [
        (
            "household_relation",
            word(&RELATIONS, member.relation).to_owned(),
        ),
        ("household_relation_text", member.relation_text.clone()),
        (
            "head_full_name",
            head.and_then(|it| it.name.as_ref())
                .map(full_name)
                .unwrap_or_default(),
        ),
        (
            "head_pin",
            head.map(|it| it.pin.clone()).unwrap_or_default(),
        ),
    ]
}

impl Row {
    pub(crate) fn of(person: &v1::PersonVersion, units: &UnitNames) -> Self {
        let data = person.data.clone().unwrap_or_default();
        let (name, household) = (
            data.name.unwrap_or_default(),
            data.household.unwrap_or_default(),
        );
        let (home, death) = (
            data.permanent_residence.unwrap_or_default(),
            person.death.as_ref(),
        );
        let mut row = Self::default();
        row.put("household_number", household.number);
        row.put("household_relation", word(&RELATIONS, household.relation));
        row.put("household_relation_text", household.relation_text);
        row.put("family_name", name.family);
        row.put("middle_name", name.middle);
        row.put("given_name", name.given);
        row.put("other_name", data.other_name);
        row.put(
            "birth_date",
            data.birth_date.as_ref().map(date).unwrap_or_default(),
        );
        row.put("sex", word(&SEXES, data.sex));
        row.put("pin", &person.pin);
        row.put("cmnd", data.cmnd);
        row.put("ethnicity", name_in(&ETHNICITIES, data.ethnicity));
        row.put("religion", name_in(&RELIGIONS, data.religion));
        row.put("nationalities", data.nationalities.join(";"));
        row.put(
            "marital_status",
            word(&MARITAL_STATUSES, data.marital_status),
        );
        row.put_place("permanent", &home, units);
        row.put("permanent_today", units.today(&home));
        let birth_place = data.birth_registration_place.unwrap_or_default();
        row.put_place("birth_registration", &birth_place, units);
        row.put_relative("father", data.father);
        row.put_relative("mother", data.mother);
        row.put_relative("spouse", data.spouse);
        row.put_relative("head", household.head);
        row.put(
            "death_kind",
            word(&DEATH_KINDS, death.map_or(0, |death| death.kind)),
        );
        let missing_since = death.and_then(|death| death.date.as_ref());
        row.put("death_date", missing_since.map(date).unwrap_or_default());
        row.put("form_number", format!("R{}", person.person_id));
        let office = person.provenance.as_ref().map_or("", |it| &it.office);
        row.put("office", office);
        let area = office_area(person).map(|it| units.today(&it));
        row.put("office_area_name", area.unwrap_or_default());
        row
    }

    fn put(&mut self, column: impl Into<String>, value: impl Into<String>) {
        self.header.push(column.into());
        self.cells.push(value.into());
    }

    fn put_place(&mut self, prefix: &str, place: &v1::Place, units: &UnitNames) {
        self.put(format!("{prefix}_detail"), &place.detail);
        for (level, code) in [
            ("ward", &place.ward),
            ("district", &place.district),
            ("province", &place.province),
        ] {
            self.put(format!("{prefix}_{level}"), code);
            self.put(format!("{prefix}_{level}_name"), units.name(place, code));
        }
        self.put(format!("{prefix}_country"), &place.country);
    }

    fn put_relative(&mut self, prefix: &str, relative: Option<v1::RelatedPerson>) {
        let relative = relative.unwrap_or_default();
        let name = relative.name.as_ref().map(full_name);
        self.put(format!("{prefix}_full_name"), name.unwrap_or_default());
        self.put(format!("{prefix}_pin"), relative.pin);
    }
}

fn word(words: &[(&'static str, i32)], number: i32) -> &'static str {
    let found = words.iter().find(|(_, known)| *known == number);
    found.map_or("", |(word, _)| word)
}

/// Returns the name of a code, or the code if the list has none.
fn name_in(list: &CodeList, code: String) -> String {
    let entry = list.entries().find(|(known, _)| *known == code);
    entry.map_or(code, |(_, name)| name.to_owned())
}
