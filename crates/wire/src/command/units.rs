//! Reforms of administrative units, between the wire and the domain.

use banyan_domain::values::limits::{REFORM_GIVERS_MAX, REFORM_UNITS_MAX};
use banyan_domain::values::reasons;
use banyan_domain::{
    AreaCode, Command, CountryChange, CountryCode, CountryNumber, Reform, UnitChange, UnitName,
};

use super::Faults;
use crate::gather::Gather;
use crate::person::{date_to_wire, read_date};
use crate::v1::{self, command::Kind};

pub(super) fn read_command(reform: &v1::ReformUnits) -> Result<Command, Faults> {
    read_reform(reform).map(|reform| Command::ReformUnits(Box::new(reform)))
}

pub(crate) fn read_reform(reform: &v1::ReformUnits) -> Result<Reform, Faults> {
    let mut gather = Gather::default();
    let since = gather.required("since", reform.since.as_ref(), read_date);
    // Before any of them is read.
    let changes = reform.units.len() + reform.ended.len() + reform.countries.len();
    let givers = reform.units.iter();
    let givers: usize = givers
        .map(|one| one.heir_of.len() + one.part_of.len())
        .sum();
    for (what, named, least, most) in [
        (
            "units, with those that end, and countries",
            changes,
            1,
            REFORM_UNITS_MAX,
        ),
        ("units that give area", givers, 0, REFORM_GIVERS_MAX),
    ] {
        if !(least..=most).contains(&named) {
            let text = reasons::UNIT_COUNT.with(&[&least, &most, &what, &named]);
            gather.add("units", text);
            return gather.finish(None);
        }
    }
    let units = reform.units.iter().enumerate().map(|(at, change)| {
        let read = read_change(change);
        gather.nested(&format!("units[{at}]"), read)
    });
    let units: Vec<Option<UnitChange>> = units.collect();
    let ended = read_codes(&mut gather, "ended", &reform.ended);
    let units = units.into_iter().collect::<Option<Vec<_>>>();
    let countries = read_countries(&mut gather, &reform.countries);
    let whole = since.zip(units).zip(ended.zip(countries));
    gather.finish(whole.map(|((since, units), (ended, countries))| Reform {
        since,
        units,
        ended,
        countries,
    }))
}

fn read_countries(
    gather: &mut Gather,
    changes: &[v1::CountryChange],
) -> Option<Vec<CountryChange>> {
    let mut read = Vec::with_capacity(changes.len());
    for (at, change) in changes.iter().enumerate() {
        let field = |name: &str| format!("countries[{at}].{name}");
        let country = gather.value(&field("country"), CountryCode::new(&change.country));
        let number = gather.value(&field("number"), CountryNumber::parse(&change.number));
        if country == Some(CountryCode::VN) {
            gather.add(&field("country"), reasons::NOT_ABROAD);
        }
        let named = changes[..at].iter();
        if named.filter(|one| one.country == change.country).count() > 0 {
            gather.add(&field("country"), reasons::NAMED_TWICE);
        }
        let whole = country.zip(number);
        read.push(whole.map(|(country, number)| CountryChange { country, number }));
    }
    read.into_iter().collect()
}

fn read_change(change: &v1::UnitChange) -> Result<UnitChange, Faults> {
    let mut gather = Gather::default();
    let unit = gather.value("unit", AreaCode::parse(&change.unit));
    let name = gather.optional("name", &change.name, UnitName::new);
    let above = gather.optional("above", &change.above, AreaCode::parse);
    let heir_of = read_codes(&mut gather, "heir_of", &change.heir_of);
    let part_of = read_codes(&mut gather, "part_of", &change.part_of);
    let whole = move || {
        Some(UnitChange {
            unit: unit?,
            name,
            above,
            heir_of: heir_of?,
            part_of: part_of?,
        })
    };
    gather.finish(whole())
}

fn read_codes(gather: &mut Gather, field: &str, codes: &[String]) -> Option<Vec<AreaCode>> {
    let codes = codes.iter().enumerate();
    let read =
        codes.map(|(at, code)| gather.value(&format!("{field}[{at}]"), AreaCode::parse(code)));
    let read: Vec<_> = read.collect();
    read.into_iter().collect()
}

pub(super) fn to_kind(reform: &Reform) -> Kind {
    Kind::ReformUnits(Box::new(reform_to_wire(reform)))
}

/// A reform for the wire.
#[must_use]
pub fn reform_to_wire(reform: &Reform) -> v1::ReformUnits {
    let change = |change: &UnitChange| v1::UnitChange {
        unit: change.unit.as_str().to_owned(),
        name: change
            .name
            .as_ref()
            .map_or_else(String::new, |name| name.as_str().to_owned()),
        above: change.above.as_ref().map_or_else(String::new, written),
        heir_of: change.heir_of.iter().map(written).collect(),
        part_of: change.part_of.iter().map(written).collect(),
    };
    v1::ReformUnits {
        since: Some(date_to_wire(reform.since)),
        units: reform.units.iter().map(change).collect(),
        ended: reform.ended.iter().map(written).collect(),
        countries: reform.countries.iter().map(numbered).collect(),
    }
}

fn numbered(change: &CountryChange) -> v1::CountryChange {
    v1::CountryChange {
        country: change.country.as_str().to_owned(),
        number: change.number.to_string(),
    }
}

fn written(unit: &AreaCode) -> String {
    unit.as_str().to_owned()
}
