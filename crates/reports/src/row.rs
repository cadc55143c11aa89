//! The columns of a resident list. Those that `banyan import` knows have its names.

use banyan_domain::AreaCode;
use banyan_wire::json::full_name;
use banyan_wire::text::{CodeList, DEATH_KINDS, ETHNICITIES, MARITAL_STATUSES, RELIGIONS, SEXES};
use banyan_wire::v1;

use super::unit_names::UnitNames;
use crate::{STAY_COLUMNS, Wording};

/// Each column's key and value.
#[derive(Default)]
pub(crate) struct Row {
    pub(crate) keys: Vec<String>,
    pub(crate) cells: Vec<String>,
}

/// A place, and the day on which it was recorded.
pub(crate) type Dated = (v1::Place, Option<v1::Date>);

/// The places whose units a row names: the home, the birth registration and the office's area.
pub(crate) fn places(person: &v1::PersonVersion) -> [Dated; 3] {
    let dated = |field: &str, place: Option<v1::Place>| {
        let date = person.place_dates.iter().find(|it| it.field == field);
        (place.unwrap_or_default(), date.and_then(|it| it.written))
    };
    let data = person.data.as_ref();
    [
        dated(
            "permanent_residence",
            data.and_then(|it| it.permanent_residence.clone()),
        ),
        dated(
            "birth_registration_place",
            data.and_then(|it| it.birth_registration_place.clone()),
        ),
        (office_area(person).unwrap_or_default(), None),
    ]
}

/// The area of the office that last changed a record. The centre has none.
fn office_area(person: &v1::PersonVersion) -> Option<v1::Place> {
    let (code, mut place) = (&person.provenance.as_ref()?.area, v1::Place::default());
    let unit = match AreaCode::parse(code).ok()? {
        AreaCode::Province(_) => &mut place.province,
        AreaCode::District(_) => &mut place.district,
        AreaCode::Ward(_) => &mut place.ward,
    };
    unit.clone_from(code);
    Some(place)
}

impl Row {
    pub(crate) fn of(
        person: &v1::PersonVersion,
        household: v1::Household,
        stay: Option<&v1::Stay>,
        units: &UnitNames,
        wording: Wording,
    ) -> Self {
        let data = person.data.clone().unwrap_or_default();
        let [relation, relation_text] = wording.relation(&household, data.sex());
        let name = data.name.unwrap_or_default();
        let ([home, birth_place, area], death) = (places(person), person.death.as_ref());
        let mut row = Self::default();
        row.put("household_number", household.number);
        row.put("household_relation", relation);
        row.put("household_relation_text", relation_text);
        row.put("family_name", name.family);
        row.put("middle_name", name.middle);
        row.put("given_name", name.given);
        row.put("other_name", data.other_name);
        row.put("birth_date", wording.date(data.birth_date));
        row.put("sex", wording.word(&SEXES, data.sex));
        row.put("pin", &person.pin);
        row.put("cmnd", data.cmnd);
        if wording == Wording::Vietnamese {
            row.put("mobile", data.contact.unwrap_or_default().mobile);
        }
        row.put("ethnicity", name_in(&ETHNICITIES, data.ethnicity));
        row.put("religion", name_in(&RELIGIONS, data.religion));
        let countries = data.nationalities.iter().map(|it| wording.country(it));
        row.put("nationalities", Vec::from_iter(countries).join(";"));
        row.put(
            "marital_status",
            wording.word(&MARITAL_STATUSES, data.marital_status),
        );
        row.put_place("permanent", &home, units, wording);
        row.put("permanent_today", units.today(&home));
        row.put_place("birth_registration", &birth_place, units, wording);
        row.put_relative("father", data.father);
        row.put_relative("mother", data.mother);
        row.put_relative("spouse", data.spouse);
        row.put_relative("head", household.head);
        row.put(
            "death_kind",
            wording.word(&DEATH_KINDS, death.map_or(0, |death| death.kind)),
        );
        row.put("death_date", wording.date(death.and_then(|it| it.date)));
        row.put("form_number", format!("R{}", person.person_id));
        let office = person.provenance.as_ref().map_or("", |it| &it.office);
        row.put("office", office);
        row.put("office_area_name", units.today(&area));
        row.put("inferred", person.inferred.join(";"));
        let recorded = person.provenance.as_ref().map_or(0, |it| it.time_ms);
        row.put("record_version", format!("{}_{recorded}", person.version));
        for (column, _) in STAY_COLUMNS {
            if let Some((key, stay)) = column.key().zip(stay) {
                row.put(key, column.cell(person, stay, units, wording));
            }
        }
        row
    }

    fn put(&mut self, column: impl Into<String>, value: impl Into<String>) {
        self.keys.push(column.into());
        self.cells.push(value.into());
    }

    fn put_place(&mut self, prefix: &str, dated: &Dated, units: &UnitNames, wording: Wording) {
        let place = &dated.0;
        self.put(format!("{prefix}_detail"), &place.detail);
        for (level, code) in [
            ("ward", &place.ward),
            ("district", &place.district),
            ("province", &place.province),
        ] {
            self.put(format!("{prefix}_{level}"), code);
            self.put(format!("{prefix}_{level}_name"), units.name(dated, code));
        }
        self.put(format!("{prefix}_country"), wording.country(&place.country));
    }

    fn put_relative(&mut self, prefix: &str, relative: Option<v1::RelatedPerson>) {
        let relative = relative.unwrap_or_default();
        let name = relative.name.as_ref().map(full_name);
        self.put(format!("{prefix}_full_name"), name.unwrap_or_default());
        self.put(format!("{prefix}_pin"), relative.pin);
    }
}

/// Returns the name of a code, or the code if the list has none.
fn name_in(list: &CodeList, code: String) -> String {
    let entry = list.entries().find(|(known, _)| *known == code);
    entry.map_or(code, |(_, name)| name.to_owned())
}
