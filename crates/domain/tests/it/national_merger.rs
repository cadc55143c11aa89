//! The merger of July 2025, from the file that an operator sends: 63 provinces become 34, and 696 districts end.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::units::{NamedPlace, may_be_unsettled_in};
use banyan_domain::{AreaCode, CalendarDate, Place, Reform, UnitChange, UnitName, Units};

use crate::words::codes;

const MERGER: &str = include_str!("../../../../cluster/reforms/2025-07.csv");

pub(crate) fn reforms() -> Vec<Reform> {
    let mut reforms: BTreeMap<&str, Reform> = BTreeMap::new();
    for line in MERGER.lines().skip(1) {
        let cells: Vec<&str> = line.split(',').collect();
        let [reform, unit, name, above, heir_of, part_of] = cells[..] else {
            panic!("six cells: {line}");
        };
        let reform = reforms.entry(reform).or_insert_with(|| Reform {
            since: CalendarDate::parse("2025-07-01").unwrap(),
            units: Vec::new(),
            ended: Vec::new(),
            countries: Vec::new(),
        });
        let unit = AreaCode::parse(unit).unwrap();
        if name.is_empty() {
            reform.ended.push(unit);
            continue;
        }
        reform.units.push(UnitChange {
            unit,
            name: UnitName::optional(name).unwrap(),
            above: codes(above).first().copied(),
            heir_of: codes(heir_of),
            part_of: codes(part_of),
        });
    }
    reforms.into_values().collect()
}

#[test]
fn every_address_of_before_is_found_in_the_units_of_after() {
    let mut units = Units::clone(Units::first());
    for reform in reforms() {
        units = units
            .reformed(&reform)
            .unwrap_or_else(|faults| panic!("{:?}: {faults:?}", reform.units[0]));
    }
    let day = |text| CalendarDate::parse(text).unwrap();
    let (before, after) = (units.on(day("2025-06-30")), units.on(day("2025-07-01")));
    let count = |level: fn(&AreaCode) -> bool| after.all().filter(level).count();
    assert_eq!(count(|unit| matches!(unit, AreaCode::Province(_))), 34);
    assert_eq!(count(|unit| matches!(unit, AreaCode::District(_))), 0);
    assert_eq!(count(|unit| matches!(unit, AreaCode::Ward(_))), 3_321);

    let mut lost = Vec::new();
    let mut taken = BTreeSet::new();
    for (ward, district, province) in before.wards() {
        let written = Place {
            province: Some(province),
            district: Some(district),
            ward: Some(ward),
            ..Place::default()
        };
        let around: Vec<AreaCode> = after.of(&written).collect();
        let of_province = after.today(AreaCode::Province(province));
        assert_eq!(around.last().copied(), of_province, "{ward} of {province}");
        match around[..] {
            [AreaCode::Ward(_), AreaCode::Province(_)] => {
                taken.insert(around[0]);
            }
            _ => lost.push(ward),
        }
        assert_eq!(
            after.province_of(&written).map(AreaCode::Province),
            of_province
        );
    }
    // Merged between January and July, and the file's sources do not say with whom.
    assert_eq!(lost.len(), 19, "{lost:?}");
    // Five islands were districts without wards.
    assert!(taken.len() >= 3_321 - 5 - 3, "{}", taken.len());
    // A province may keep the code of one of those that it was made of, and the name of another one: not Yên Bái, Bắc Giang, Kiên Giang.
    for (code, name) in [
        ("15", "Lào Cai"),
        ("24", "Bắc Ninh"),
        ("79", "Hồ Chí Minh"),
        ("91", "An Giang"),
    ] {
        assert_eq!(after.name(AreaCode::parse(code).unwrap()), Some(name));
    }
}

/// A code that passed to another area means what it means today, unless a district stands beside it.
#[test]
fn a_code_that_passed_to_another_area_is_read_with_what_stands_beside_it() {
    let mut units = Units::clone(Units::first());
    for reform in reforms() {
        units = units.reformed(&reform).unwrap();
    }
    let after = units.on(CalendarDate::parse("2026-01-01").unwrap());
    let first = Units::first_list();
    let mut passed = 0;
    for (ward, district, province) in first.wards() {
        let today = Place {
            province: match after.today(AreaCode::Province(province)) {
                Some(AreaCode::Province(province)) => Some(province),
                _ => None,
            },
            ward: Some(ward),
            ..Place::default()
        };
        let before = Place {
            province: Some(province),
            district: Some(district),
            ..today.clone()
        };
        if after.has(AreaCode::Ward(ward)) {
            assert_eq!(after.of(&today).next(), Some(AreaCode::Ward(ward)));
            passed += usize::from(!after.is_same_commune(&today, &before));
        }
    }
    assert_eq!(passed, 27);
}

#[test]
fn a_ward_without_its_district_is_read_by_the_date_of_its_document() {
    let after = reforms().iter().fold(Units::default(), |units, reform| {
        units.reformed(reform).unwrap()
    });
    let [march, july] = ["2025-03-04", "2025-07-01"].map(|day| CalendarDate::parse(day).unwrap());
    let today = after.on(july);
    for (ward, district, province) in Units::first_list().wards() {
        let full = Place {
            district: Some(district),
            ward: Some(ward),
            ..Place::default()
        };
        for province in [None, Some(province)] {
            let written = Place {
                province,
                district: None,
                ..full.clone()
            };
            // The form may be entered before the reform is, or after.
            for units in [Units::first_list(), today] {
                let stored = units
                    .disambiguated(&written, march)
                    .unwrap_or(written.clone());
                assert!(today.of(&stored).eq(today.of(&full)), "{ward}");
                assert_eq!(units.disambiguated(&written, july), None, "{ward}");
            }
        }
    }
}

#[test]
fn every_old_ward_keeps_its_name_and_a_split_one_has_no_certain_successor() {
    let reforms = reforms();
    let units = reforms
        .iter()
        .fold(Units::default(), |units, it| units.reformed(it).unwrap());
    let (before, after) = (Units::first_list(), units.on(reforms[0].since));
    let mut takers: BTreeMap<AreaCode, BTreeSet<AreaCode>> = BTreeMap::new();
    for change in reforms.iter().flat_map(|it| &it.units) {
        for old in change.heir_of.iter().chain(&change.part_of) {
            takers.entry(*old).or_default().insert(change.unit);
        }
    }
    for (ward, district, province) in before.wards() {
        let takers = takers.remove(&AreaCode::Ward(ward)).unwrap_or_default();
        for district in [Some(district), None] {
            let place = Place {
                province: Some(province),
                district,
                ward: Some(ward),
                ..Place::default()
            };
            let place = after
                .disambiguated(&place, Units::FIRST_DAY)
                .unwrap_or(place);
            let named = NamedPlace::of(after, &place, Some(Units::FIRST_DAY));
            let old = Vec::from_iter(before.of(&place).map(|it| (it, before.name(it).unwrap())));
            assert_eq!(named.recorded, old);
            let successors = BTreeSet::from_iter(named.successors.iter().map(|it| it.0));
            if takers.len() > 1 {
                assert_eq!((&successors, named.address()), (&takers, &old[..]));
                assert!(named.certain.iter().all(|it| !takers.contains(&it.0)));
                assert!(
                    takers
                        .iter()
                        .all(|it| may_be_unsettled_in(after, &place, *it))
                );
            } else {
                assert!(successors.is_empty(), "{ward}");
                assert!(
                    takers.iter().all(|it| named.address()[0].0 == *it),
                    "{ward}"
                );
            }
        }
    }
}
