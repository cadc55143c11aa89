//! The name search index: names without diacritics, by province and birth date.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::name_forms::NameForm;
use crate::engine::gates::Feature;
use crate::{
    AreaCode, BirthDate, FeatureLevel, Locality, PersonData, PersonId, PersonVersion,
    TemporaryStay, Units, UnitsOn,
};

/// A key of the search index, in storage order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SearchKey {
    /// A hash of a folded full or given name. Readers must check the record for collisions.
    pub name: [u8; 4],
    /// The number of a province as written in the record, or [`Self::ANYWHERE`].
    pub province: u8,
    /// Year (two bytes), month and day of birth; the last two are zero if unknown.
    pub born: [u8; 4],
    /// The person.
    pub person: PersonId,
}

/// What a search needs to filter and rank an entry without reading the record.
#[derive(Clone, PartialEq, Eq)]
pub struct SearchValue {
    /// A hash of the name with its diacritics.
    pub spelling: [u8; 2],
    /// The record's places in the key's province. Empty for a former name.
    pub places: Vec<Locality>,
}

impl fmt::Debug for SearchKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<search key>")
    }
}

impl fmt::Debug for SearchValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<search value>")
    }
}

impl SearchKey {
    /// The province of former names, which therefore need no update when a person moves.
    pub const ANYWHERE: u8 = 100;

    /// The name and spelling hashes of a full or given name.
    #[must_use]
    pub fn hashes(name: &str) -> ([u8; 4], [u8; 2]) {
        NameForm::Whole.hashes(name)
    }

    /// Encodes a birth date for [`Self::born`].
    #[must_use]
    pub fn date(born: BirthDate) -> [u8; 4] {
        let [high, low] = born.year().to_be_bytes();
        born.day()
            .map_or([high, low, 0, 0], |day| [high, low, day.month(), day.day()])
    }

    /// The provinces under which the records of an area can be indexed.
    #[must_use]
    pub fn provinces(units: &Units, today: UnitsOn<'_>, area: AreaCode) -> BTreeSet<u8> {
        let own = [units.origin(area), today.province_around(area)];
        let all = units.origins_around(area).iter().copied().chain(own);
        all.map(number).chain([0, Self::ANYWHERE]).collect()
    }

    /// The full and given names of a record, given the data of its earlier versions, newest first.
    pub fn entries<'a>(
        version: &PersonVersion,
        earlier: impl IntoIterator<Item = &'a PersonData>,
    ) -> BTreeMap<Self, SearchValue> {
        search_entries(Feature::TermIndex.level(), version, earlier)
    }
}

/// A record's entries in the index of `level`, given the data of its earlier versions, newest first.
pub fn search_entries<'a>(
    level: FeatureLevel,
    version: &PersonVersion,
    earlier: impl IntoIterator<Item = &'a PersonData>,
) -> BTreeMap<SearchKey, SearchValue> {
    let mut entries = BTreeMap::new();
    if version.is_closed() {
        return entries;
    }
    let data = &version.data;
    let has_all = level >= Feature::PartialNames.level();
    let mut add = |form: NameForm, named: &PersonData, provinces: &BTreeMap<u8, Vec<Locality>>| {
        if !has_all && form != NameForm::Whole {
            return;
        }
        for text in form.texts(named) {
            let (name, spelling) = form.hashes(&text);
            for (&province, places) in provinces {
                let key = SearchKey {
                    name,
                    province,
                    born: SearchKey::date(data.birth_date),
                    person: version.person,
                };
                entries.entry(key).or_insert_with(|| SearchValue {
                    spelling,
                    places: places.clone(),
                });
            }
        }
    };
    let provinces = places_by_province(data);
    for form in NameForm::ALL {
        add(form, data, &provinces);
    }
    for former in earlier.into_iter().filter(|it| it.name != data.name) {
        let anywhere = BTreeMap::from([(SearchKey::ANYWHERE, Vec::new())]);
        add(NameForm::Whole, former, &anywhere);
        add(NameForm::Partial, former, &anywhere);
    }
    entries
}

/// Groups the places that put a record in a registrar's area. Zero is the unknown province.
fn places_by_province(data: &PersonData) -> BTreeMap<u8, Vec<Locality>> {
    let places = [
        &data.birth_registration_place,
        &data.permanent_residence,
        &data.current_residence,
    ];
    let stays = data.stay_terms().map(TemporaryStay::place);
    let places = places.into_iter().chain(stays);
    let mut places = Vec::from_iter(places.map(|place| Locality::of(place, place)));
    places.sort_unstable();
    places.dedup();
    let mut provinces = BTreeMap::<u8, Vec<Locality>>::new();
    for place in places {
        let largest = place
            .province
            .map(AreaCode::Province)
            .or(place.district.map(AreaCode::District))
            .or(place.ward.map(AreaCode::Ward));
        if let Some(unit) = largest {
            provinces
                .entry(number(Units::first().origin(unit)))
                .or_default()
                .push(place);
        }
    }
    if provinces.is_empty() {
        provinces.insert(0, Vec::new());
    }
    provinces
}

fn number(area: AreaCode) -> u8 {
    match area {
        AreaCode::Province(code) => code.number().to_le_bytes()[0],
        _ => 0,
    }
}
