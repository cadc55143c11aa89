//! The units that reforms have ended or renamed, and the other names by which pickers find a unit.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::units::NamedPlace;
use banyan_domain::{AreaCode, CalendarDate, UnitsOn};
use banyan_wire::person::place_from_wire;
use banyan_wire::v1;

use crate::{places, ui};

/// Everyday names of provinces. The script matches initials, such as HCM, without a list.
const EVERYDAY: [(&str, &str); 5] = [
    ("06", "Bắc Cạn"),
    ("46", "Thừa Thiên Huế"),
    ("62", "Kontum"),
    ("66", "Đắc Lắc"),
    ("79", "Sài Gòn"),
];

/// A province or ward as it was before a reform.
pub(super) struct Former<'a> {
    pub(super) last_day: CalendarDate,
    pub(super) place: v1::Place,
    /// Its name, then those of the units above it.
    pub(super) names: Vec<&'a str>,
    successors: Vec<AreaCode>,
}

/// The former wards of a province, or without one, the former provinces. `eves` are the days
/// before the reforms, newest first.
pub(super) fn units<'a>(
    list: UnitsOn<'a>,
    eves: &[CalendarDate],
    province: Option<AreaCode>,
) -> Vec<Former<'a>> {
    let chain = |list: UnitsOn<'a>, unit| {
        let units = std::iter::successors(Some(unit), |it| list.above(*it));
        Vec::from_iter(units.map(|it| (it, list.name(it).unwrap_or_default())))
    };
    let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
    for &last_day in eves {
        let then = list.of_day(last_day);
        for unit in then.all() {
            let is_wanted = match (unit, province) {
                (AreaCode::Province(_), None) => true,
                (AreaCode::Ward(_), Some(wanted)) => {
                    let own = then.province_around(unit);
                    own == wanted || list.province_around(own) == wanted
                }
                _ => false,
            };
            if !is_wanted {
                continue;
            }
            let units = chain(then, unit);
            let place = places::in_units(units.iter().map(|it| it.0));
            let parsed = place_from_wire(&place, "").unwrap_or_default();
            let now = NamedPlace::of(list, &parsed, Some(last_day));
            if (now.certain != units || !now.successors.is_empty()) && seen.insert(units.clone()) {
                let whole = now.certain.first().filter(|_| now.successors.is_empty());
                found.push(Former {
                    last_day,
                    place,
                    names: units.iter().map(|it| it.1).collect(),
                    successors: now.successors.iter().chain(whole).map(|it| it.0).collect(),
                });
            }
        }
    }
    found
}

/// The other names of today's units by their codes, each followed by `|`.
pub(super) fn aliases(list: UnitsOn<'_>, former: &[Former<'_>]) -> BTreeMap<String, String> {
    let everyday = EVERYDAY.iter().filter_map(|(code, name)| {
        Some((list.today(AreaCode::parse(code).ok()?)?, (*name).to_owned()))
    });
    let earlier = former.iter().flat_map(|it| {
        // A ward is named with its district, which tells numbered wards apart.
        let name = ui::join(", ", it.names.iter().take(2).copied());
        it.successors.iter().map(move |unit| (*unit, name.clone()))
    });
    let mut all = BTreeMap::<String, String>::new();
    for (unit, name) in earlier.chain(everyday) {
        let names = all.entry(unit.as_str().to_owned()).or_default();
        names.push_str(&name);
        names.push('|');
    }
    all
}

/// Whether a place names a unit that had ended by `day`.
pub(super) fn had_ended(list: UnitsOn<'_>, place: &v1::Place, day: CalendarDate) -> bool {
    let then = list.of_day(day);
    let codes = [&place.province, &place.district, &place.ward].into_iter();
    codes
        .filter_map(|code| AreaCode::parse(code).ok())
        .any(|unit| then.knows(unit) && !then.has(unit) && !list.has(unit))
}
