//! The guests and the host of a short stay.

use banyan_domain::{Passport, StayGuest};
use proptest::collection::vec;
use proptest::option::of;
use proptest::prelude::*;

use super::{country, date, pin, text};

pub(super) fn passport() -> BoxedStrategy<Passport> {
    ("[A-Z0-9]{1,20}", country(), text(), of(date()))
        .prop_map(|(number, country, name, birth_date)| Passport {
            number: Passport::parse_number(&number).unwrap(),
            country,
            name,
            birth_date,
        })
        .boxed()
}

pub(super) fn list() -> BoxedStrategy<Vec<StayGuest>> {
    let guest = prop_oneof![
        pin().prop_map(StayGuest::Pin),
        passport().prop_map(StayGuest::Passport)
    ];
    vec(guest, 1..4)
        .prop_filter("no guest is named twice", |guests| {
            let mut rows = guests.iter().enumerate();
            rows.all(|(row, guest)| !guests[..row].iter().any(|it| it.is_same(guest)))
        })
        .boxed()
}
