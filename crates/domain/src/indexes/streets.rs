//! Terms that tell apart the heads of households with one short number in a ward.
//!
//! Lists often count households from 1 in each hamlet, so such a number does not identify a
//! household at another address.

use super::{Numbers, Term, hash};
use crate::{Household, PersonData, PersonField, PersonVersion, Place, fold};

/// Stands for the street of a head whom a form from any street can mean.
const ANY_STREET: &str = "";

/// The term of a version whose form claims to head a household with a short number.
pub(super) fn street_term(version: &PersonVersion) -> Option<Term> {
    let household = version.stating(PersonField::Household).household.as_ref()?;
    if version.is_test() || version.is_closed() {
        return None;
    }
    of_head(household, &version.data.permanent_residence)
}

/// Like [`street_term`], for a form.
pub(super) fn of_head(household: &Household, place: &Place) -> Option<Term> {
    if household.head().is_some() {
        return None;
    }
    let street = only_at(household, place, Numbers::ByMeaning);
    term(household, place, street.as_deref().unwrap_or(ANY_STREET))
}

/// The terms of the heads whom a form can mean, unless it can mean those of every street.
pub(crate) fn searched(data: &PersonData) -> Option<[Term; 2]> {
    let (household, place) = (data.household.as_ref()?, &data.permanent_residence);
    let street = only_at(household, place, Numbers::ByMeaning)?;
    let own = term(household, place, &street)?;
    Some([own, term(household, place, ANY_STREET)?])
}

/// The folded street address, if the number identifies a household only there.
pub(crate) fn only_at(household: &Household, place: &Place, numbers: Numbers) -> Option<String> {
    has_short_number(household, numbers).then(|| folded_street(place))?
}

pub(crate) fn has_short_number(household: &Household, numbers: Numbers) -> bool {
    household.number().is_some_and(|number| match numbers {
        Numbers::Folded => is_short(number.as_str()),
        Numbers::ByMeaning => is_short(&numbers.key(number.as_str())),
    })
}

pub(crate) fn folded_street(place: &Place) -> Option<String> {
    Some(fold(place.detail.as_ref()?.as_str()))
}

fn is_short(number: &str) -> bool {
    number.parse::<u16>().is_ok_and(|it| it < 1_000)
}

fn term(household: &Household, place: &Place, street: &str) -> Option<Term> {
    let ward = place.ward?;
    let number = Numbers::ByMeaning.key(household.number()?.as_str());
    is_short(&number).then(|| Term(hash(&["street", ward.as_str(), &number, street])))
}
