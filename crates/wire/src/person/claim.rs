//! Reads what a request claims about a person.

use banyan_domain::sharing::{Claim, ClaimedRelative};
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{Cmnd, CountryCode, PersonField, Pin};

use super::{
    Faults, Slot, read_birth_date, read_date, read_name, read_place, read_place_or_none, slot,
};
use crate::gather::{Gather, at_path};
use crate::v1;

/// Reads the claim about the field that stands at `path`, if there is one. An invalid code or
/// number is a wrong claim, not a fault.
///
/// # Errors
/// Every fault of a name, date, place or relative, each with its dotted path.
pub fn claim_from_wire(
    data: &mut v1::PersonData,
    field: PersonField,
    path: &str,
) -> Result<Option<Claim>, Faults> {
    let or_impossible = |claim: Option<Claim>| Ok(claim.unwrap_or(Claim::Impossible(field)));
    let claim = match slot(data, field) {
        Slot::Name(Some(name)) => read_name(name).map(Claim::Name),
        Slot::Date(Some(date)) => read_birth_date(date).map(Claim::BirthDate),
        Slot::Choice(code, _) if *code != 0 => Ok(Claim::Code(field, *code)),
        Slot::Code(text, _) if !text.is_empty() => {
            let code = text.parse::<i32>().ok();
            let code = code.filter(|it| format!("{it:02}") == *text);
            or_impossible(code.map(|it| Claim::Code(field, it)))
        }
        Slot::Number(text) if !text.is_empty() => {
            or_impossible(Cmnd::parse(text).ok().map(Claim::Cmnd))
        }
        Slot::Countries(codes) if !codes.is_empty() => {
            let codes = codes.iter().map(|it| CountryCode::new(it).ok());
            or_impossible(codes.collect::<Option<_>>().map(Claim::Nationalities))
        }
        Slot::Place(Some(place)) => read_place(place).map(|it| Claim::Place(field, it)),
        Slot::Stay(Some(stay)) if stay.absence != 0 => or_impossible(None),
        Slot::Stay(Some(stay)) => read_stay(stay),
        Slot::Relative(Some(it)) => read_relative(it).map(|it| Claim::Relative(field, it)),
        _ => return Ok(None),
    };
    at_path(path, claim).map(Some)
}

fn read_stay(stay: &v1::TemporaryStay) -> Result<Claim, Faults> {
    // A claim about what agencies cannot see must not count as matched.
    if stay.host.is_some() || !stay.earlier.is_empty() {
        return Err(vec![Fault::new("", reasons::CLAIMED_TERM)]);
    }
    let mut gather = Gather::default();
    let claim = Claim::Stay {
        place: read_place_or_none(&mut gather, "place", stay.place.as_ref()),
        from: gather.maybe("from", stay.from.as_ref(), read_date),
        until: gather.maybe("until", stay.until.as_ref(), read_date),
    };
    gather.finish(Some(claim))
}

fn read_relative(relative: &v1::RelatedPerson) -> Result<ClaimedRelative, Faults> {
    let mut gather = Gather::default();
    let claimed = ClaimedRelative {
        name: gather.maybe("name", relative.name.as_ref(), read_name),
        pin: gather.optional("pin", &relative.pin, Pin::parse),
        cmnd: gather.optional("cmnd", &relative.cmnd, Cmnd::parse),
        nationality: gather.optional("nationality", &relative.nationality, CountryCode::new),
    };
    gather.finish(Some(claimed))
}
