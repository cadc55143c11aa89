//! The names of the units in a list, each asked for once.

use std::collections::{BTreeSet, HashMap};

use banyan_wire::v1;

use crate::{Source, row};

/// The most places that a node names in one answer.
const PLACES_MAX: usize = 1000;

#[derive(Default)]
pub(crate) struct UnitNames(HashMap<[String; 3], v1::PlaceUnits>);

impl UnitNames {
    /// Asks for the units that are not known yet. Only their codes are sent.
    pub(crate) async fn learn<S: Source>(
        &mut self,
        source: &S,
        persons: &[v1::PersonVersion],
    ) -> Result<(), S::Error> {
        for chunk in self.unknown(persons).chunks(PLACES_MAX) {
            let places = chunk
                .iter()
                .cloned()
                .map(|[province, district, ward]| v1::WrittenPlace {
                    place: Some(v1::Place {
                        province,
                        district,
                        ward,
                        ..v1::Place::default()
                    }),
                    written: None,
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

    fn unknown(&self, persons: &[v1::PersonVersion]) -> Vec<[String; 3]> {
        let places = persons.iter().flat_map(|it| &it.data).flat_map(row::places);
        let offices = persons
            .iter()
            .filter_map(row::office_area)
            .map(|it| codes(&it));
        let unknown = places
            .map(codes)
            .chain(offices)
            .filter(|it| !self.0.contains_key(it));
        Vec::from_iter(BTreeSet::from_iter(unknown))
    }

    /// Returns the name of one of a place's codes; empty if no list has it.
    pub(crate) fn name(&self, place: &v1::Place, code: &str) -> String {
        let mut units = self
            .0
            .get(&codes(place))
            .into_iter()
            .flat_map(|it| &it.written);
        let unit = units.find(|unit| unit.unit == code);
        unit.map(|unit| unit.name.clone()).unwrap_or_default()
    }

    /// Returns the units that contain a place after all reforms, smallest first.
    pub(crate) fn today(&self, place: &v1::Place) -> String {
        let units = self
            .0
            .get(&codes(place))
            .into_iter()
            .flat_map(|it| &it.today);
        Vec::from_iter(units.rev().map(|unit| unit.name.as_str())).join(", ")
    }
}

fn codes(place: &v1::Place) -> [String; 3] {
    [&place.province, &place.district, &place.ward].map(String::clone)
}
