//! Corrects the street address of a temporary residence.

use std::iter::once;

use crate::v1;

/// Sets the street address of the last term that has begun by `day`, or else of the first one, and
/// of the other terms at the same address.
pub fn set_stay_street(stay: &mut v1::TemporaryStay, day: Option<v1::Date>, street: &str) {
    let order = |date: Option<v1::Date>| date.map(|it| (it.year, it.month, it.day));
    let mut terms = stay.earlier.iter().chain(once(&*stay));
    let begun = terms.rfind(|it| order(it.from) <= order(day));
    let wrong = begun
        .or(stay.earlier.first())
        .unwrap_or(&*stay)
        .place
        .clone();
    let earlier = stay.earlier.iter_mut().map(|it| &mut it.place);
    for place in earlier.chain(once(&mut stay.place)) {
        if *place == wrong {
            street.clone_into(&mut place.get_or_insert_default().detail);
        }
    }
}
