//! Terms that lead from a number to a household that an office has registered, and no form states.

use super::{Term, hash};
use crate::civil::entered::household_number;
use crate::residence::number::canonical;
use crate::{PersonVersion, WardCode};

/// The term of a version that an office has registered in a household with a number.
#[must_use]
pub fn registered_term(version: &PersonVersion) -> Option<Term> {
    if version.official_residence().is_none() || version.is_test() || version.is_closed() {
        return None;
    }
    let ward = version.data.permanent_residence.ward?;
    Some(term(ward, household_number(version)?))
}

pub(crate) fn term(ward: WardCode, number: &str) -> Term {
    Term(hash(&["number", ward.as_str(), &canonical(number)]))
}
