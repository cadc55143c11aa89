//! The order of residents whose addresses carry different codes of one ward.

use std::convert::Infallible;
use std::pin::pin;
use std::task::{Context, Waker};

use banyan_wire::v1::{self, Relation};

use super::resident;
use crate::{Seat, Source, UnitNames, sort_by_household};

/// A registry in which ward 00008 has been merged into 00004.
struct Merged;

impl Source for Merged {
    type Error = Infallible;

    async fn units(
        &self,
        request: v1::GetUnitsRequest,
    ) -> Result<v1::GetUnitsResponse, Infallible> {
        let places = request.places.into_iter().map(|written| {
            let ward = written.place.unwrap_or_default().ward;
            v1::PlaceUnits {
                today: vec![v1::Unit {
                    unit: ward.replace("00008", "00004"),
                    ..Default::default()
                }],
                ..Default::default()
            }
        });
        Ok(v1::GetUnitsResponse {
            places: places.collect(),
            ..Default::default()
        })
    }

    async fn residence(
        &self,
        _: v1::GetResidenceRequest,
    ) -> Result<v1::GetResidenceResponse, Infallible> {
        Ok(v1::GetResidenceResponse::default())
    }

    async fn history(
        &self,
        _: v1::GetHistoryRequest,
    ) -> Result<Option<v1::GetHistoryResponse>, Infallible> {
        Ok(None)
    }
}

#[test]
fn the_households_of_a_merged_ward_are_in_one_sequence() {
    let residents = [
        ("e", "00006", "1", Relation::Head),
        ("d", "00004", "10", Relation::Head),
        ("c", "00004", "9", Relation::Child),
        ("b", "00008", "9", Relation::Head),
        ("a", "00008", "2", Relation::Head),
    ];
    let persons = residents.map(|(name, ward, number, relation)| {
        let mut person = resident(name, number, relation, "");
        let data = person.data.as_mut().unwrap();
        ward.clone_into(&mut data.permanent_residence.as_mut().unwrap().ward);
        person
    });
    let page = v1::ScanPersonsResponse {
        persons: persons.into(),
        ..Default::default()
    };
    let (mut units, mut context) = (UnitNames::default(), Context::from_waker(Waker::noop()));
    let learned = pin!(units.learn_page(&Merged, &page))
        .poll(&mut context)
        .is_ready();
    assert!(learned);
    let mut rows = Vec::from_iter(page.persons.iter().map(|person| {
        let household = person.data.as_ref().unwrap().household.as_ref().unwrap();
        (
            Seat::of(person, household, None, &units),
            person.pin.as_str(),
        )
    }));
    sort_by_household(&mut rows);
    let order = Vec::from_iter(rows.into_iter().map(|(_, name)| name));
    assert_eq!(order, ["a", "b", "c", "d", "e"]);
}
