//! Administrative units and their reforms.

pub(crate) mod places;
pub(crate) mod preview;

pub use places::office as office_name;

use banyan_domain::units::{Area, NamedPlace};
use banyan_domain::values::Fault;
use banyan_domain::values::limits::{GET_UNITS_MAX, REFORMS_PAGE_MAX};
use banyan_domain::{AreaCode, CalendarDate, Place, ReformNumber, UnitName, UnitsOn, fold};
use banyan_storage::ReadView;
use banyan_wire::command::reform_to_wire;
use banyan_wire::person::{date_from_wire, place_from_wire, provenance_to_wire};
use banyan_wire::v1::{
    DecidedReform, ErrorDetail, GetUnitsRequest, GetUnitsResponse, ListReformsRequest,
    ListReformsResponse, PlaceUnits, Unit, WrittenPlace,
};

use crate::pipeline::long_work::Size;
use crate::pipeline::redaction::ResponseBudget;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

/// Returns no personal data, so no access record is written.
pub(crate) async fn get_units(
    service: &Service,
    context: &CallContext,
    request: &GetUnitsRequest,
) -> Result<GetUnitsResponse, ErrorDetail> {
    let mut faults = Faults::default();
    // Whose parts are listed is asked for one by one: each takes a look at all units.
    let most = if request.parts { 1 } else { GET_UNITS_MAX };
    for (field, asked, most) in [
        ("units", request.units.len(), most),
        ("places", request.places.len(), GET_UNITS_MAX),
    ] {
        if asked > most {
            let rule = format!("must have at most {most} elements, has {asked}");
            faults.0.push(Fault::new(field, rule));
        }
    }
    // Before each of them gets a fault of its own.
    let mut faults = match faults.0.is_empty() {
        true => faults,
        false => return Err(ErrorDetail::invalid_fields(&faults.0)),
    };
    let codes = request.units.iter().enumerate();
    let codes: Vec<Option<AreaCode>> = codes
        .map(|(at, code)| faults.take(&format!("units[{at}]"), AreaCode::parse(code)))
        .collect();
    let places = request.places.iter().enumerate();
    let places: Vec<Option<Written>> = places
        .map(|(at, place)| Written::read(place, &format!("places[{at}]"), &mut faults))
        .collect();
    let on = request.on.as_ref();
    let on = on.and_then(|on| faults.take_all(date_from_wire(on, "on")));
    let name = faults
        .take("name", UnitName::optional(&request.name))
        .flatten();
    faults.none(())?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let list = match on {
        None => reading.units()?,
        Some(day) => reading.units()?.of_day(day),
    };
    let asked: Vec<AreaCode> = match (codes.is_empty(), places.is_empty()) {
        (true, true) if name.is_none() => list
            .provinces()
            .map(|(code, _)| AreaCode::Province(code))
            .collect(),
        _ => codes.into_iter().flatten().collect(),
    };
    let mut units = Vec::new();
    for unit in asked {
        units.extend(told(list, unit));
        if request.parts {
            let mut parts: Vec<AreaCode> = Area::new(list, Some(unit)).parts().collect();
            parts.sort_unstable();
            units.extend(parts.into_iter().filter_map(|part| told(list, part)));
        }
    }
    let actor = context.actor();
    if let Some(name) = name {
        let search = || named(list, name.as_str());
        let found = service.compute(actor, Size::Large, search).await;
        units.extend(found);
    }
    let size = Size::Records(places.len());
    let resolve = || Vec::from_iter(places.iter().flatten().map(|it| it.told(list)));
    let places = service.compute(actor, size, resolve).await;
    Ok(GetUnitsResponse {
        units,
        places,
        as_of: Some(service.close_reading(reading)?),
    })
}

pub(crate) async fn list_reforms(
    service: &Service,
    context: &CallContext,
    request: &ListReformsRequest,
) -> Result<ListReformsResponse, ErrorDetail> {
    let mut faults = Faults::default();
    let limit = faults.limit("limit", request.limit, REFORMS_PAGE_MAX, REFORMS_PAGE_MAX);
    faults.none(())?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let (mut reforms, mut more, mut room) = (Vec::new(), false, ResponseBudget::default());
    let first = ReformNumber(request.after.saturating_add(1));
    let visit = |view: &ReadView| {
        view.visit_reforms(first, |record| {
            let reform = DecidedReform {
                number: record.number.0,
                reform: Some(reform_to_wire(&record.reform)),
                provenance: Some(provenance_to_wire(&record.provenance)),
                withdrawn: view
                    .withdrawal(record.number)?
                    .as_ref()
                    .map(provenance_to_wire),
            };
            more = reforms.len() == limit || !room.takes(&reform);
            if !more {
                reforms.push(reform);
            }
            Ok(!more)
        })
    };
    service.read_apart(context, || reading.read(visit)).await?;
    Ok(ListReformsResponse {
        reforms,
        more,
        as_of: Some(service.close_reading(reading)?),
    })
}

/// The units in force with this name, exact spellings first.
fn named(list: UnitsOn<'_>, name: &str) -> Vec<Unit> {
    const KINDS: [&str; 8] = [
        "", "thanhpho", "quan", "huyen", "thixa", "phuong", "xa", "thitran",
    ];
    let typed = fold(name);
    let fits = |unit: &AreaCode| {
        let known = fold(list.name(*unit).unwrap_or_default());
        match unit {
            AreaCode::Province(_) => matches!(
                typed.strip_suffix(&known),
                Some("" | "tinh" | "thanhpho" | "tp")
            ),
            _ => known
                .strip_suffix(&typed)
                .is_some_and(|kind| KINDS.contains(&kind)),
        }
    };
    let mut units: Vec<Unit> = list
        .all()
        .filter(fits)
        .filter_map(|unit| told(list, unit))
        .collect();
    units.sort_by_key(|unit| !unit.name.ends_with(name));
    units
}

/// A place as somebody wrote it, and when.
struct Written {
    place: Place,
    day: Option<CalendarDate>,
}

impl Written {
    fn read(written: &WrittenPlace, path: &str, faults: &mut Faults) -> Option<Self> {
        let place = written.place.clone().unwrap_or_default();
        let place = faults.take_all(place_from_wire(&place, &format!("{path}.place")));
        let day = written.written.as_ref();
        let day =
            day.and_then(|day| faults.take_all(date_from_wire(day, &format!("{path}.written"))));
        place.map(|place| Self { place, day })
    }

    fn told(&self, list: UnitsOn<'_>) -> PlaceUnits {
        let named = NamedPlace::of(list, &self.place, self.day);
        let written = named.recorded.iter().rev().map(|(unit, name)| Unit {
            name: (*name).to_owned(),
            ..told(list, *unit).unwrap_or_default()
        });
        // `today` has the main successor of a split unit, and `or_in` the others.
        let today = match named.successors.first() {
            Some(main) => std::iter::successors(Some(main.0), |it| list.above(*it)).collect(),
            None => Vec::from_iter(named.certain.iter().map(|it| it.0)),
        };
        let or_in = named.successors.iter().skip(1);
        PlaceUnits {
            written: written.collect(),
            today: today
                .iter()
                .rev()
                .filter_map(|it| told(list, *it))
                .collect(),
            or_in: or_in.filter_map(|it| told(list, it.0)).collect(),
        }
    }
}

/// What is told of a unit; nothing of a code that no list ever had.
pub(crate) fn told(list: UnitsOn<'_>, unit: AreaCode) -> Option<Unit> {
    let code = |unit: Option<AreaCode>| unit.map(|unit| unit.as_str().to_owned());
    Some(Unit {
        unit: unit.as_str().to_owned(),
        name: list.name(unit)?.to_owned(),
        above: code(list.above(unit)).unwrap_or_default(),
        today: code(list.today(unit)).unwrap_or_default(),
    })
}
