//! Whatever reforms follow each other, units stand in provinces, and every address lies somewhere.

use banyan_domain::{
    AreaCode, CalendarDate, Place, ProvinceCode, Reform, UnitChange, UnitName, Units, UnitsOn,
};
use proptest::collection::vec;
use proptest::option::of;
use proptest::prelude::*;
use proptest::sample::Index;

/// Three provinces, six districts, some of their wards, and codes that nobody has yet.
const CODES: [&str; 22] = [
    "74", "77", "79", "97", "98", "718", "719", "747", "748", "760", "761", "997", "998", "25747",
    "25750", "26506", "26509", "26734", "26737", "40000", "40001", "40002",
];

pub(crate) fn codes() -> Vec<AreaCode> {
    let codes = CODES.iter();
    codes.map(|code| AreaCode::parse(code).unwrap()).collect()
}

/// What a decision does, with places in the list of the codes that fit there.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Step {
    /// One takes another one of its level.
    Merge(Index, Index),
    /// A new one, or one that was gone, takes one of its level, whole or in part.
    Replace(Index, Index, bool),
    /// It goes elsewhere.
    Move(Index, Index),
    End(Index),
    /// Whatever: most of these are refused.
    Any(Index, Index, Option<Index>),
}

fn step() -> impl Strategy<Value = Step> {
    let place = any::<Index>;
    prop_oneof![
        (place(), place()).prop_map(|(unit, other)| Step::Merge(unit, other)),
        (place(), place(), any::<bool>())
            .prop_map(|(unit, other, all)| Step::Replace(unit, other, all)),
        (place(), place()).prop_map(|(unit, above)| Step::Move(unit, above)),
        place().prop_map(Step::End),
        (place(), place(), of(place()))
            .prop_map(|(unit, other, above)| Step::Any(unit, other, above)),
    ]
}

fn level(unit: AreaCode) -> usize {
    unit.as_str().len()
}

/// One of those that fit, if there are any.
fn pick(place: Index, fits: impl Fn(AreaCode) -> bool) -> Option<AreaCode> {
    let fitting: Vec<AreaCode> = codes().into_iter().filter(|unit| fits(*unit)).collect();
    (!fitting.is_empty()).then(|| *place.get(&fitting))
}

fn add(reform: &mut Reform, list: UnitsOn<'_>, step: Step) -> Option<()> {
    let there = |unit| list.has(unit);
    let (unit, above, heir_of, part_of) = match step {
        Step::Merge(unit, other) => {
            let unit = pick(unit, there)?;
            let fits = |other| there(other) && other != unit && level(other) == level(unit);
            (unit, None, vec![unit, pick(other, fits)?], vec![])
        }
        Step::Replace(unit, other, all) => {
            let unit = pick(unit, |unit| !there(unit))?;
            let other = pick(other, |other| there(other) && level(other) == level(unit))?;
            let (all, part) = if all {
                (Some(other), None)
            } else {
                (None, Some(other))
            };
            (unit, None, Vec::from_iter(all), Vec::from_iter(part))
        }
        Step::Move(unit, above) => {
            let unit = pick(unit, |unit| there(unit) && level(unit) > 2)?;
            let above = pick(above, |above| there(above) && level(above) < level(unit))?;
            (unit, Some(above), vec![unit], vec![])
        }
        Step::End(unit) => {
            reform
                .ended
                .push(pick(unit, |unit| there(unit) && level(unit) > 2)?);
            return Some(());
        }
        Step::Any(unit, other, above) => {
            let any = |place| pick(place, |_| true);
            (any(unit)?, above.and_then(any), vec![any(other)?], vec![])
        }
    };
    let name = (!there(unit)).then(|| UnitName::new("Vùng mới").unwrap());
    reform.units.push(UnitChange {
        unit,
        name,
        above,
        heir_of,
        part_of,
    });
    Some(())
}

/// Reforms on the first three days of 2026. Several may share a day.
pub(crate) fn reforms() -> impl Strategy<Value = Vec<(u8, Vec<Step>)>> {
    vec((1_u8..4, vec(step(), 1..3)), 1..30)
}

/// The units after those reforms that are possible.
pub(crate) fn reformed(mut reforms: Vec<(u8, Vec<Step>)>) -> Units {
    reforms.sort_by_key(|(day, _)| *day);
    let mut units = Units::clone(Units::first());
    for (day, steps) in reforms {
        let since = CalendarDate::new(2026, 1, day).unwrap();
        let mut reform = Reform {
            since,
            units: vec![],
            ended: vec![],
            countries: vec![],
        };
        for step in steps {
            let _ = add(&mut reform, units.on(since), step);
        }
        if let Ok(after) = units.reformed(&reform) {
            units = after;
        }
    }
    units
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn units_stand_in_provinces_and_addresses_in_units(reforms in reforms()) {
        let units = reformed(reforms);
        let known = codes();
        for day in 1..4 {
            let list = units.on(CalendarDate::new(2026, 1, day).unwrap());
            for unit in known.iter().copied().filter(|unit| list.has(*unit)) {
                let mut up = unit;
                while let Some(above) = list.above(up) {
                    prop_assert!(level(above) < level(up), "{unit}: {above} above {up}");
                    up = above;
                }
                prop_assert_eq!(level(up), 2, "{} ends at {}", unit, up);
                prop_assert!(list.is_within(unit, up) && list.is_within(unit, unit));
            }
            // Every address of before has a province, and lies in each unit that is told of it.
            let wards = Units::first_list().wards();
            let wards = wards.filter(|(ward, ..)| known.contains(&AreaCode::Ward(*ward)));
            for (ward, district, province) in wards {
                let written = Place {
                    province: Some(province),
                    district: Some(district),
                    ward: Some(ward),
                    ..Place::default()
                };
                let around: Vec<AreaCode> = list.of(&written).collect();
                prop_assert_eq!(around.last().copied().map(level), Some(2), "{}", ward);
                for unit in &around {
                    prop_assert!(list.lies_in(&written, *unit), "{ward} in {unit}");
                }
                let now = list.province_of(&written);
                prop_assert_eq!(now.map(AreaCode::Province), around.last().copied());
                // Whoever has a certificate of a unit that is gone is asked, too.
                for area in known.iter().copied() {
                    let _ = list.lies_in(&written, area);
                }
                let _ = list.or_in(&written, Units::FIRST_DAY);
            }
            let papers = AreaCode::Province(ProvinceCode::new("79").unwrap());
            prop_assert!(units.reforms().is_empty() || !units.origins_around(papers).is_empty());
        }
    }
}

#[test]
#[ignore = "slow"]
fn units_stand_in_provinces_after_more_reforms() {
    (0..4).for_each(|_| units_stand_in_provinces_and_addresses_in_units());
}
