//! Places and offices as documents name them.

use banyan_domain::{AreaCode, Place, Text, UnitsOn};
use banyan_wire::text::country_names;

/// A home, by the units of the day of issue.
pub(super) fn current(units: UnitsOn<'_>, place: &Place) -> String {
    join(place, units.of(place).filter_map(|unit| units.name(unit)))
}

/// The place of an event, as it was recorded. A reform does not change it.
pub(super) fn historical(units: UnitsOn<'_>, place: &Place) -> String {
    join(place, units.written(place).into_iter().rev().map(|it| it.1))
}

fn join<'a>(place: &'a Place, units: impl Iterator<Item = &'a str>) -> String {
    let country = place
        .country
        .iter()
        .filter(|_| place.is_abroad())
        .map(|code| {
            country_names()
                .find(|it| it.0 == code.as_str())
                .map_or(code.as_str(), |it| it.1)
        });
    let parts = place
        .detail
        .iter()
        .map(Text::as_str)
        .chain(units)
        .chain(country);
    Vec::from_iter(parts).join(", ")
}

/// The office of an area, or of its successor after a reform. Without an area, the centre.
pub(super) fn office(units: UnitsOn<'_>, area: Option<AreaCode>) -> String {
    let Some(area) = area else {
        return "Trung tâm dữ liệu quốc gia về dân cư".into();
    };
    let chain = std::iter::successors(units.today(area).or(Some(area)), |it| units.above(*it));
    let names = chain.map(|it| units.name(it).unwrap_or(it.as_str()).to_owned());
    format!("Cơ quan đăng ký {}", Vec::from_iter(names).join(", "))
}
