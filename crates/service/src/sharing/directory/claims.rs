//! Compares what an agency claims about a person with the record.

use banyan_domain::person::{Doubt, DoubtCause, Reading};
use banyan_domain::sharing::directory::SharedField as Field;
use banyan_domain::units::PlaceOf;
use banyan_domain::values::Fault;
use banyan_domain::{
    AreaCode, Cmnd, CountryCode, FIELDS, FieldInfo, FieldKind, FieldValue, PersonField,
    PersonVersion, Pin, Place, UnitsOn, View, ViewFault, fold,
};
use banyan_wire::cards::given;
use banyan_wire::person::{
    Slot, birth_date_from_wire, date_from_wire, name_from_wire, person_data_to_wire,
    place_from_wire, select, slot,
};
use banyan_wire::v1;

use super::identity::names_match;
use crate::pipeline::validation::Faults;

type Check = Box<dyn Fn(&PersonVersion, Rules<'_>) -> bool + Send + Sync>;
type ValueCheck = Box<dyn Fn(FieldValue<'_>, Rules<'_>) -> bool + Send + Sync>;

/// How places and names are compared.
#[derive(Clone, Copy)]
pub(super) struct Rules<'a> {
    pub(super) facts: &'a Reading,
    pub(super) units: UnitsOn<'a>,
    pub(super) fold_names: bool,
    /// Each claimed PIN with its holder's current one.
    pub(super) current_pins: &'a [(Pin, Option<Pin>)],
}

/// The claimed fields. They are parsed before the look-up, so no error depends on the record.
#[derive(Default)]
pub(super) struct Claims(pub(super) Vec<(Field, Check)>);

impl Claims {
    pub(super) fn parse(request: &v1::QueryPersonRequest, faults: &mut Faults) -> Self {
        let claimed = request.claimed.as_deref().cloned().unwrap_or_default();
        let mut checks = Vec::new();
        for info in FIELDS {
            if let Some(code) = info.shared
                && let Some(check) = check(info, &claimed, faults)
            {
                checks.push((rank(info.kind), code, check));
            }
        }
        if let Some(status) = given(request.claimed_life_status) {
            let check: Check = Box::new(move |it, _| it.life_status().code() == status);
            checks.push((rank(FieldKind::Date), Field::LifeStatus, check));
        }
        if let Some(date) = &request.claimed_death_date {
            let parsed = birth_date_from_wire(date, "claimed_death_date");
            if let Some(date) = faults.take_all(parsed) {
                let check: Check = Box::new(move |it, _| it.death_date() == Some(date));
                checks.push((rank(FieldKind::Date), Field::DeathDate, check));
            }
        }
        if select(claimed, |info| info.shared.is_none()) != v1::PersonData::default() {
            let names = FIELDS.iter().filter(|info| info.shared.is_none());
            let names: Vec<_> = names.map(|info| info.name).collect();
            let rule = format!("{} cannot be verified", names.join(", "));
            faults.0.push(Fault::new("claimed", rule));
        }
        checks.sort_by_key(|(rank, code, _)| (*rank, *code));
        Self(
            checks
                .into_iter()
                .map(|(_, code, check)| (code, check))
                .collect(),
        )
    }
}

/// The doubts about claims that name a ward in which a place only may lie.
pub(super) fn unsettled(
    view: &impl View,
    units: UnitsOn<'_>,
    person: &PersonVersion,
    request: &v1::QueryPersonRequest,
) -> Result<Vec<Doubt>, ViewFault> {
    let mut claimed = request.claimed.as_deref().cloned().unwrap_or_default();
    let mut doubts = Vec::new();
    for info in FIELDS {
        let place = match slot(&mut claimed, info.field) {
            Slot::Place(place) => place.take(),
            Slot::Stay(stay) => stay.take().and_then(|it| it.place),
            _ => None,
        };
        let of = PlaceOf::Field(info.field);
        // A successor may have kept the recorded code. Only a former district tells the two apart.
        let is_recorded =
            |it: &v1::Place| AreaCode::parse(&it.district).is_ok_and(|it| !units.has(it));
        if let Some(place) = place
            && let Ok(ward) = AreaCode::parse(&place.ward)
            && !(is_recorded(&place)
                && of
                    .get(person)
                    .is_some_and(|held| areas(held).any(|it| it == ward)))
            && of.named(view, units, person)?.is_unsettled_in(units, ward)
        {
            doubts.push(Doubt {
                field: info.name,
                cause: DoubtCause::UnsettledWard,
            });
        }
    }
    Ok(doubts)
}

/// Responses list the checked fields in this order of kinds, then by sharing code.
const fn rank(kind: FieldKind) -> u8 {
    match kind {
        FieldKind::Name | FieldKind::Date => 0,
        FieldKind::Countries => 1,
        FieldKind::Place => 3,
        FieldKind::Relative => 4,
        FieldKind::Stay => 5,
        _ => 2,
    }
}

/// Returns the check of one field, unless the field is not claimed or the claim is invalid.
fn check(info: &FieldInfo, claimed: &v1::PersonData, faults: &mut Faults) -> Option<Check> {
    let (field, path) = (info.field, format!("claimed.{}", info.name));
    let only = move |data| select(data, |info| info.field == field);
    let mut claimed = given(only(claimed.clone()))?;
    let agrees: ValueCheck = match slot(&mut claimed, field) {
        Slot::Name(name) => {
            let name = faults.take_all(name_from_wire(name.as_ref()?, &path))?;
            Box::new(
                move |held, rules| matches!(held, FieldValue::Name(held) if names_match(held, &name, rules.fold_names)),
            )
        }
        Slot::Date(date) => {
            let date = faults.take_all(birth_date_from_wire(date.as_ref()?, &path))?;
            Box::new(move |held, _| held == FieldValue::Date(date))
        }
        Slot::Countries(codes) => {
            let codes = std::mem::take(codes);
            Box::new(move |held, _| {
                matches!(held, FieldValue::Countries(held) if codes
                        .iter()
                        .all(|code| held.codes().iter().any(|it| it.as_str() == code)))
            })
        }
        Slot::Place(claimed) => place(faults, &path, claimed.as_ref()?)?,
        Slot::Stay(claimed) => stay(faults, &path, claimed.take()?)?,
        Slot::Relative(claimed) => relative(faults, &path, field, claimed.take()?)?,
        _ => {
            let is_equal = move |it: &PersonVersion| only(person_data_to_wire(&it.data)) == claimed;
            return Some(Box::new(move |it, _| is_equal(it)));
        }
    };
    Some(Box::new(move |it, rules| {
        agrees(it.data.value(field), rules)
    }))
}

/// A linked relative is also compared with their own record, which may have more numbers.
fn relative(
    faults: &mut Faults,
    path: &str,
    field: PersonField,
    claimed: v1::RelatedPerson,
) -> Option<ValueCheck> {
    let path = |part| format!("{path}.{part}");
    let name = name_from_wire(&claimed.name.unwrap_or_default(), &path("name"));
    let name = faults.take_all(name);
    let pin = given(claimed.pin).and_then(|it| faults.take(&path("pin"), Pin::parse(&it)));
    let cmnd = given(claimed.cmnd).and_then(|it| faults.take(&path("cmnd"), Cmnd::parse(&it)));
    let country = given(claimed.nationality);
    let country = country.and_then(|it| faults.take(&path("nationality"), CountryCode::new(&it)));
    let name = name?;
    Some(Box::new(move |held, rules| {
        let FieldValue::Relative(Some(held)) = held else {
            return false;
        };
        let own = rules.facts.linked(field);
        let is_named = |it| names_match(it, &name, rules.fold_names);
        let held_pin = own.and_then(|it| it.pin).or(held.pin);
        (is_named(&held.name) || own.is_some_and(|it| is_named(&it.data.name)))
            && pin.is_none_or(|pin| {
                held_pin
                    .is_some_and(|it| it == pin || rules.current_pins.contains(&(pin, held_pin)))
            })
            && (cmnd.is_none() || cmnd == held.cmnd.or(own.and_then(|it| it.data.cmnd)))
            && (country.is_none() || country == held.nationality)
    }))
}

/// A date that is given must be the stay's own first or last day.
fn stay(faults: &mut Faults, path: &str, claimed: v1::TemporaryStay) -> Option<ValueCheck> {
    let v1::TemporaryStay {
        place: at,
        from,
        until,
        absence,
    } = claimed;
    let [from, until] = [("from", from), ("until", until)]
        .map(|(part, date)| faults.take_all(date_from_wire(&date?, &format!("{path}.{part}"))));
    let is_there = place(faults, path, &at.unwrap_or_default())?;
    Some(Box::new(move |held, rules| {
        matches!(held, FieldValue::Stay(Some(it)) if (from.is_none() || from == it.from())
            && (until.is_none() || until == it.until())
            && (absence == 0 || it.absence().is_some_and(|it| it.code() == absence)))
            && is_there(held, rules)
    }))
}

fn place(faults: &mut Faults, path: &str, claimed: &v1::Place) -> Option<ValueCheck> {
    let place = faults.take_all(place_from_wire(claimed, path))?;
    if areas(&place).next().is_none() && !place.is_abroad() {
        faults
            .0
            .push(Fault::new(path, "must name a unit or a foreign country"));
    }
    Some(Box::new(move |held, Rules { units, .. }| match held {
        FieldValue::Place(held) => is_at(held, &place, units),
        FieldValue::Stay(Some(stay)) => is_at(stay.place(), &place, units),
        _ => false,
    }))
}

fn areas(place: &Place) -> impl Iterator<Item = AreaCode> {
    [
        place.province.map(AreaCode::Province),
        place.district.map(AreaCode::District),
        place.ward.map(AreaCode::Ward),
    ]
    .into_iter()
    .flatten()
}

/// Whether a place agrees with every part that is claimed, under today's units or as written.
fn is_at(place: &Place, claimed: &Place, units: UnitsOn<'_>) -> bool {
    let detail = |place: &Place| place.detail.as_ref().map(|it| fold(it.as_str()));
    areas(claimed).all(|area| areas(place).chain(units.of(place)).any(|it| it == area))
        && (claimed.detail.is_none() || detail(claimed) == detail(place))
        && (!claimed.is_abroad() || claimed.country == place.country)
}
