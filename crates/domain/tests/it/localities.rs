//! Seeking an area's localities finds the same ones as testing every locality.

use std::collections::BTreeSet;

use banyan_domain::units::{Area, NamedPlace, may_be_unsettled_in};
use banyan_domain::{AreaCode, CalendarDate, Locality, Units, UnitsOn};
use proptest::strategy::{Strategy as _, ValueTree as _};
use proptest::test_runner::TestRunner;

use crate::{any_reforms, national_merger};

/// Walks an index as storage does, checks that it skips nothing, and returns the number of seeks.
fn seeks(index: &BTreeSet<Locality>, list: UnitsOn<'_>, code: AreaCode) -> usize {
    let area = Area::new(list, Some(code));
    let next = |it: &Locality| index.range(area.candidate_after(*it)?..).next().copied();
    let visited = BTreeSet::from_iter(std::iter::successors(index.first().copied(), next));
    for it in index {
        let (place, codes) = (it.place(), (it.province, it.district, it.ward));
        let mut is_needed = it.lies_in(list, code);
        if may_be_unsettled_in(list, &place, code) {
            let named = NamedPlace::of(list, &place, Some(Units::FIRST_DAY));
            let may_settle = area.may_settle(*it);
            assert!(
                may_settle || !named.is_unsettled_in(list, code),
                "{code} omits {codes:?}"
            );
            is_needed |= may_settle;
        }
        assert!(!is_needed || visited.contains(it), "{code} skips {codes:?}");
    }
    visited.len()
}

/// Every way to write a place with these codes, including incomplete and contradictory ones.
fn spellings(codes: &[AreaCode]) -> BTreeSet<Locality> {
    let mut all = BTreeSet::from([Locality::default()]);
    for code in codes {
        for mut locality in all.clone() {
            match *code {
                AreaCode::Province(code) => locality.province = Some(code),
                AreaCode::District(code) => locality.district = Some(code),
                AreaCode::Ward(code) => locality.ward = Some(code),
            }
            all.insert(locality);
        }
    }
    all
}

#[test]
fn no_locality_is_skipped_after_random_reforms() {
    let mut codes = any_reforms::codes();
    codes.extend(["99", "999", "00000", "99999"].map(|it| AreaCode::parse(it).unwrap()));
    let (index, mut runner) = (spellings(&codes), TestRunner::deterministic());
    for _ in 0..20 {
        let reforms = any_reforms::reforms().new_tree(&mut runner).unwrap();
        let units = any_reforms::reformed(reforms.current());
        for day in [1, 3] {
            let list = units.on(CalendarDate::new(2026, 1, day).unwrap());
            for code in &codes {
                seeks(&index, list, *code);
            }
        }
    }
}

#[test]
fn a_ward_of_2025_is_found_with_few_seeks() {
    let reforms = national_merger::reforms();
    let units = reforms
        .iter()
        .fold(Units::default(), |units, it| units.reformed(it).unwrap());
    let lists = [Units::first_list(), units.on(reforms[0].since)];
    let wards =
        |list: UnitsOn<'_>| Vec::from_iter(list.all().filter(|it| matches!(it, AreaCode::Ward(_))));
    let mut index = BTreeSet::new();
    for list in lists {
        for ward in wards(list) {
            let codes = std::iter::successors(Some(ward), |it| list.above(*it));
            index.extend(spellings(&Vec::from_iter(codes)));
        }
    }
    // These codes passed to other areas.
    let reused = ["00103", "26737"].map(|it| AreaCode::parse(it).unwrap());
    for list in lists {
        for ward in wards(list).into_iter().step_by(2_000).chain(reused) {
            let seeks = seeks(&index, list, ward);
            assert!(seeks < index.len() / 200, "{ward}: {seeks} seeks");
        }
    }
}
