//! The person's record between the wire and the domain.
//!
//! Reading gathers every fault, each with the dotted path of its field; messages say the rule and never the value. An
//! absent place means an empty one, an empty text a value that is not given.

mod claim;
mod data;
mod redact;
pub(crate) mod revision;
mod slot;
mod street;
mod write;

use banyan_domain::values::limits::{NATIONALITIES_MAX, STAY_TERMS_MAX};
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{
    AbsenceCase, BirthDate, CalendarDate, Cmnd, CountryCode, Death, DeathKind, DistrictCode,
    DocumentKind, DocumentNumber, Host, Household, Nationalities, PersonData, PersonName, Pin,
    Place, ProvinceCode, RelatedPerson, Relation, SourceDocument, TemporaryStay, Text, WardCode,
};

pub use claim::claim_from_wire;
pub(crate) use data::read_person_data;
pub use data::{birth_data, person_data_to_wire, places_mut, slot, take_birth};
pub use redact::with_fields;
pub use slot::{Entry, Slot, drop_empty, select};
pub use street::set_stay_street;
pub use write::{
    birth_date_to_wire, date_to_wire, death_to_wire, document_to_wire, finding_to_wire,
    host_to_wire, household_to_wire, link_to_wire, name_to_wire, person_version_to_wire,
    pin_to_wire, place_to_wire, provenance_to_wire, related_to_wire, residence_to_wire,
    role_to_wire, stay_to_wire,
};
pub(crate) use write::{nationalities_to_wire, officer_to_wire};

use crate::gather::{Gather, at_path};
use crate::v1;

/// Faults of a message, with paths relative to it.
type Faults = Vec<Fault>;

/// Reads the items of a record that stands at `path`, for instance `data`.
///
/// # Errors
/// Every fault, each with its dotted path.
pub fn person_data_from_wire(data: &v1::PersonData, path: &str) -> Result<PersonData, Faults> {
    at_path(path, read_person_data(data))
}

/// Reads a name that stands at `path`.
///
/// # Errors
/// Every fault, each with its dotted path.
pub fn name_from_wire(name: &v1::PersonName, path: &str) -> Result<PersonName, Faults> {
    at_path(path, read_name(name))
}

/// Reads a date that may be a year alone and stands at `path`.
///
/// # Errors
/// The fault with the path of `year`, `month` or `day`.
pub fn birth_date_from_wire(date: &v1::Date, path: &str) -> Result<BirthDate, Faults> {
    at_path(path, read_birth_date(date))
}

/// Reads a full date that stands at `path`.
///
/// # Errors
/// The fault with the path of `year`, `month` or `day`.
pub fn date_from_wire(date: &v1::Date, path: &str) -> Result<CalendarDate, Faults> {
    at_path(path, read_date(date))
}

/// Reads a place that stands at `path`. Codes are checked for their form only.
///
/// # Errors
/// Every fault, each with its dotted path.
pub fn place_from_wire(place: &v1::Place, path: &str) -> Result<Place, Faults> {
    at_path(path, read_place(place))
}

pub(crate) fn read_name(name: &v1::PersonName) -> Result<PersonName, Faults> {
    PersonName::new(&name.family, &name.middle, &name.given)
}

pub(crate) fn read_birth_date(date: &v1::Date) -> Result<BirthDate, Faults> {
    BirthDate::from_parts(date.year, date.month, date.day)
        .map_err(|fault| vec![fault.at(faulty_part(date))])
}

pub(crate) fn read_date(date: &v1::Date) -> Result<CalendarDate, Faults> {
    match read_birth_date(date)? {
        BirthDate::Full(date) => Ok(date),
        BirthDate::YearOnly(_) => Err(vec![Fault::new("month", reasons::YEAR_ONLY)]),
    }
}

/// The first part of a date that cannot be right.
fn faulty_part(date: &v1::Date) -> &'static str {
    let year_only = date.month == 0 && date.day == 0;
    if year_only || BirthDate::from_parts(date.year, 0, 0).is_err() {
        "year"
    } else if (1..=12).contains(&date.month) {
        "day"
    } else {
        "month"
    }
}

pub(crate) fn read_place(place: &v1::Place) -> Result<Place, Faults> {
    let mut gather = Gather::default();
    let read = Place {
        province: gather.optional("province", &place.province, ProvinceCode::new),
        district: gather.optional("district", &place.district, DistrictCode::new),
        ward: gather.optional("ward", &place.ward, WardCode::new),
        detail: gather
            .value("detail", Text::optional(&place.detail))
            .flatten(),
        country: gather.optional("country", &place.country, CountryCode::new),
    };
    gather.finish(Some(read))
}

/// A place, empty where the message is absent.
pub(crate) fn read_place_or_none(
    gather: &mut Gather,
    field: &str,
    place: Option<&v1::Place>,
) -> Place {
    gather.maybe(field, place, read_place).unwrap_or_default()
}

pub(crate) fn read_nationalities(gather: &mut Gather, codes: &[String]) -> Option<Nationalities> {
    if codes.len() > NATIONALITIES_MAX {
        // Said before the codes are read: a list of thousands gets one fault, not thousands.
        gather.add(
            "nationalities",
            reasons::NATIONALITIES_MAX.with(&[&codes.len(), &NATIONALITIES_MAX]),
        );
        return None;
    }
    let mut read = Vec::with_capacity(codes.len());
    for (place, code) in codes.iter().enumerate() {
        match CountryCode::new(code) {
            Ok(code) => read.push(code),
            Err(fault) => gather.add(&format!("nationalities[{place}]"), fault),
        }
    }
    if read.len() < codes.len() {
        return None;
    }
    gather.value("nationalities", Nationalities::new(read))
}

pub(crate) fn read_related(related: &v1::RelatedPerson) -> Result<RelatedPerson, Faults> {
    let mut gather = Gather::default();
    let name = gather.required("name", related.name.as_ref(), read_name);
    let pin = gather.optional("pin", &related.pin, Pin::parse);
    let cmnd = gather.optional("cmnd", &related.cmnd, Cmnd::parse);
    let nationality = gather.optional("nationality", &related.nationality, CountryCode::new);
    gather.finish(name.map(|name| RelatedPerson {
        name,
        pin,
        cmnd,
        nationality,
    }))
}

fn read_household(household: &v1::Household) -> Result<Household, Faults> {
    let mut gather = Gather::default();
    let number = gather
        .value("number", Text::optional(&household.number))
        .flatten();
    let relation = gather.code("relation", household.relation, Relation::from_code);
    let relation_text = gather
        .value("relation_text", Text::optional(&household.relation_text))
        .flatten();
    let head = gather.maybe("head", household.head.as_ref(), read_related);
    let bound = banyan_domain::values::limits::HOUSEHOLD_MEMBERS_MAX;
    if household.members.len() > bound {
        gather.add(
            "members",
            reasons::MEMBERS_MAX.with(&[&household.members.len(), &bound]),
        );
        return gather.finish(None);
    }
    let mut members = Vec::with_capacity(household.members.len());
    for (place, member) in household.members.iter().enumerate() {
        match read_related(member) {
            Ok(member) => members.push(member),
            Err(faults) => {
                gather.nested::<()>(&format!("members[{place}]"), Err(faults));
            }
        }
    }
    // A head that was named and is at fault must not be reported as missing as well.
    let head_is_whole = household.head.is_some() == head.is_some();
    let built = match relation {
        Some(relation) if head_is_whole => gather.nested(
            "",
            Household::new(number, relation, relation_text, head, members),
        ),
        _ => None,
    };
    gather.finish(built)
}

/// Reads the host of a stay that stands at `path`.
///
/// # Errors
/// Every fault, with the path of its field.
pub fn host_from_wire(host: &v1::StayHost, path: &str) -> Result<Host, Faults> {
    at_path(path, read_host(host))
}

pub(crate) fn read_host(host: &v1::StayHost) -> Result<Host, Faults> {
    let mut gather = Gather::default();
    let name = gather.value("name", Text::new(&host.name));
    let pin = gather.optional("pin", &host.pin, Pin::parse);
    gather.finish(name.map(|name| Host { name, pin }))
}

/// Reads a temporary residence with its earlier terms.
pub(crate) fn read_stay(stay: &v1::TemporaryStay) -> Result<TemporaryStay, Faults> {
    let (mut gather, mut earlier) = (Gather::default(), Vec::new());
    // One term too many is enough for the refusal.
    for (at, term) in stay.earlier.iter().take(STAY_TERMS_MAX).enumerate() {
        let field = format!("earlier[{at}]");
        if !term.earlier.is_empty() {
            gather.add(&field, reasons::TERMS_OVERLAP);
        }
        earlier.extend(gather.nested(&field, read_term(term)));
    }
    let last = gather.nested("", read_term(stay));
    gather.finish(last)?.after(&earlier)
}

pub(crate) fn read_absence(absence: &v1::TemporaryStay) -> Result<TemporaryStay, Faults> {
    match (&absence.host, absence.earlier.is_empty()) {
        (Some(_), _) => Err(vec![Fault::new("host", reasons::STAY_ONLY)]),
        (None, false) => Err(vec![Fault::new("earlier", reasons::STAY_ONLY)]),
        (None, true) => read_term(absence),
    }
}

fn read_term(stay: &v1::TemporaryStay) -> Result<TemporaryStay, Faults> {
    let mut gather = Gather::default();
    let place = read_place_or_none(&mut gather, "place", stay.place.as_ref());
    let from = gather.maybe("from", stay.from.as_ref(), read_date);
    let until = gather.maybe("until", stay.until.as_ref(), read_date);
    let absence = gather.maybe_code("absence", stay.absence, AbsenceCase::from_code);
    let host = gather.maybe("host", stay.host.as_ref(), read_host);
    let built = gather.nested("", TemporaryStay::new(place, from, until));
    let built = built.map(|stay| stay.hosted_by(host));
    gather.finish(built.map(|stay| match absence {
        Some(case) => stay.declared_as(case),
        None => stay,
    }))
}

pub(crate) fn read_death(death: &v1::Death) -> Result<Death, Faults> {
    let mut gather = Gather::default();
    let kind = gather.code("kind", death.kind, DeathKind::from_code);
    let date = gather.required("date", death.date.as_ref(), read_birth_date);
    let place = read_place_or_none(&mut gather, "place", death.place.as_ref());
    let whole = move || {
        Some(Death {
            kind: kind?,
            date: date?,
            place,
        })
    };
    gather.finish(whole())
}

pub(crate) fn read_document(document: &v1::SourceDocument) -> Result<SourceDocument, Faults> {
    let mut gather = Gather::default();
    let kind = gather.code("kind", document.kind, DocumentKind::from_code);
    let number = gather.value("number", DocumentNumber::new(&document.number));
    let issued = gather.maybe("issued", document.issued.as_ref(), read_date);
    let whole = move || {
        Some(SourceDocument {
            kind: kind?,
            number: number?,
            issued,
        })
    };
    gather.finish(whole())
}
