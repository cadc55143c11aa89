//! The names of the units in a list.

use std::collections::{BTreeSet, HashMap};

use banyan_domain::AreaCode;
use banyan_wire::v1;

use crate::row::{self, Dated};
use crate::{Source, Wording, stays};

/// The most places that a node names in one answer.
const PLACES_MAX: usize = 1000;
/// The most places that are kept from earlier pages.
const KEPT_MAX: usize = 50_000;

/// The codes of a place, and the day on which it was recorded.
type Key = ([String; 3], Option<[u32; 3]>);

/// The units of the places in a list, each asked for once.
#[derive(Default)]
pub struct UnitNames(HashMap<Key, v1::PlaceUnits>);

impl UnitNames {
    /// Asks for the units that the persons and temporary residences of a page name.
    pub async fn learn_page<S: Source>(
        &mut self,
        source: &S,
        page: &v1::ScanPersonsResponse,
    ) -> Result<(), S::Error> {
        let mut places = Vec::from_iter(page.persons.iter().flat_map(row::places));
        places.extend(page.stays.iter().map(stays::place));
        self.learn_places(source, &places).await
    }

    /// Asks for the units that are not known yet. Only their codes are sent.
    pub(crate) async fn learn_places<S: Source>(
        &mut self,
        source: &S,
        places: &[Dated],
    ) -> Result<(), S::Error> {
        if self.0.len() > KEPT_MAX {
            self.0.clear();
        }
        for chunk in self.unknown(places).chunks(PLACES_MAX) {
            let places = chunk
                .iter()
                .cloned()
                .map(|([province, district, ward], day)| v1::WrittenPlace {
                    place: Some(v1::Place {
                        province,
                        district,
                        ward,
                        ..v1::Place::default()
                    }),
                    written: day.map(|[year, month, day]| v1::Date { year, month, day }),
                });
            let request = v1::GetUnitsRequest {
                places: places.collect(),
                ..v1::GetUnitsRequest::default()
            };
            let named = source.units(request).await?;
            self.0.extend(chunk.iter().cloned().zip(named.places));
        }
        Ok(())
    }

    fn unknown(&self, places: &[Dated]) -> Vec<Key> {
        let unknown = places.iter().map(key).filter(|it| !self.0.contains_key(it));
        Vec::from_iter(BTreeSet::from_iter(unknown))
    }

    /// Returns the wards that may contain a place after all reforms, the main successor first. If
    /// none is known, returns the code as written.
    pub(crate) fn wards<'a>(&'a self, place: &'a Dated) -> Vec<&'a str> {
        let named = self.0.get(&key(place)).into_iter();
        let units = named.flat_map(|it| it.today.iter().chain(&it.or_in));
        let mut wards = Vec::from_iter(units.map(|it| it.unit.as_str()));
        wards.retain(|it| matches!(AreaCode::parse(it), Ok(AreaCode::Ward(_))));
        if wards.is_empty() {
            wards.push(&place.0.ward);
        }
        wards
    }

    /// Returns the recorded name of one of a place's codes; empty if no list has it.
    pub(crate) fn name(&self, place: &Dated, code: &str) -> String {
        let mut units = self
            .0
            .get(&key(place))
            .into_iter()
            .flat_map(|it| &it.written);
        let unit = units.find(|unit| unit.unit == code);
        unit.map(|unit| unit.name.clone()).unwrap_or_default()
    }

    /// Returns the units that contain a place after all reforms, smallest first. Of a split unit,
    /// it names every successor.
    pub(crate) fn today(&self, place: &Dated) -> String {
        let Some(named) = self.0.get(&key(place)) else {
            return String::new();
        };
        let mut names = Vec::from_iter(named.today.iter().rev().map(|it| it.name.clone()));
        if let Some(smallest) = names.first_mut() {
            smallest.extend(
                named
                    .or_in
                    .iter()
                    .flat_map(|it| [" hoặc ", it.name.as_str()]),
            );
        }
        names.join(", ")
    }

    /// Returns a whole address under today's units. A split ward keeps its recorded name, followed
    /// by its successors, and a unit that no list has is given by its code.
    pub(crate) fn address(&self, dated: &Dated, wording: Wording) -> String {
        let (place, today) = (&dated.0, self.today(dated));
        let named = self.0.get(&key(dated));
        let is_split = named.is_some_and(|it| !it.or_in.is_empty());
        let mut parts = vec![place.detail.clone()];
        let codes = [&place.ward, &place.district, &place.province].into_iter();
        parts.extend(codes.filter(|it| self.name(dated, it).is_empty()).cloned());
        if is_split {
            let written = named.into_iter().flat_map(|it| it.written.iter().rev());
            let written = Vec::from_iter(written.map(|it| it.name.as_str())).join(", ");
            parts.push(format!("{written} (nay là {today})"));
        } else {
            parts.push(today);
        }
        if place.country != "VN" {
            parts.push(wording.country(&place.country).to_owned());
        }
        parts.retain(|it| !it.is_empty());
        parts.join(", ")
    }
}

fn key((place, day): &Dated) -> Key {
    let codes = [&place.province, &place.district, &place.ward].map(String::clone);
    (codes, day.map(|it| [it.year, it.month, it.day]))
}
