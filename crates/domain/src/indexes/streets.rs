//! Terms that tell apart the heads of households with one short number in a ward.
//!
//! Lists often count households from 1 in each hamlet, so such a number does not identify a
//! household at another address.

use super::{Numbers, Term, hash};
use crate::values::address::words;
use crate::{Household, PersonData, PersonField, PersonVersion, Place, fold};

/// Stands for the street of a head whom a form from any street can mean.
const ANY_STREET: &str = "";

/// What [`words`] leaves out of an address only if it has its diacritics or a space behind it.
const FILLERS: [&str; 6] = ["so", "nha", "sn", "duong", "pho", "dan"];

/// A street address, prepared for comparison.
pub(crate) struct Street {
    folded: String,
    /// Empty below feature level 5, which compares only the letters and digits.
    words: String,
}

impl Street {
    pub(crate) fn of(place: &Place, numbers: Numbers) -> Option<Self> {
        let written = place.detail.as_ref()?.as_str();
        let words = match numbers {
            Numbers::Folded => String::new(),
            Numbers::ByMeaning => words(written),
        };
        let folded = fold(written);
        Some(Self { folded, words })
    }

    /// Whether both are spellings of one address, such as `Số 5 đường Lê Lợi` and `5 Lê Lợi`.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.folded == other.folded || !self.words.is_empty() && self.words == other.words
    }

    /// What the spellings of an address have in common. Other addresses may share it.
    fn key(&self) -> String {
        let words = self.words.split_whitespace();
        words
            .filter(|word| !FILLERS.contains(word))
            .map(fold)
            .collect()
    }
}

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
    let street = only_at(household, place, Numbers::ByMeaning).map(|street| street.key());
    term(household, place, street.as_deref().unwrap_or(ANY_STREET))
}

/// The terms of the heads whom a form can mean, unless it can mean those of every street.
pub(crate) fn searched(data: &PersonData) -> Option<[Term; 2]> {
    let (household, place) = (data.household.as_ref()?, &data.permanent_residence);
    let street = only_at(household, place, Numbers::ByMeaning)?;
    let own = term(household, place, &street.key())?;
    Some([own, term(household, place, ANY_STREET)?])
}

/// The street address, if the number identifies a household only there.
pub(crate) fn only_at(household: &Household, place: &Place, numbers: Numbers) -> Option<Street> {
    has_short_number(household, numbers).then(|| Street::of(place, numbers))?
}

pub(crate) fn has_short_number(household: &Household, numbers: Numbers) -> bool {
    household.number().is_some_and(|number| match numbers {
        Numbers::Folded => is_short(number.as_str()),
        Numbers::ByMeaning => is_short(&numbers.key(number.as_str())),
    })
}

fn is_short(number: &str) -> bool {
    number.parse::<u16>().is_ok_and(|it| it < 1_000)
}

fn term(household: &Household, place: &Place, street: &str) -> Option<Term> {
    let ward = place.ward?;
    let number = Numbers::ByMeaning.key(household.number()?.as_str());
    is_short(&number).then(|| Term(hash(&["street", ward.as_str(), &number, street])))
}
