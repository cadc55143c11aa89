//! The guests of a notice of a short stay.

use banyan_domain::values::limits::NOTICE_GUESTS_MAX;
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{CountryCode, Passport, Pin, StayGuest, Text};

use crate::gather::Gather;
use crate::person::{date_to_wire, pin_to_wire, read_date};
use crate::v1;

/// Reads `guests`, or else `pin`. The result is whole only if no fault was gathered.
pub(crate) fn read_guests(gather: &mut Gather, notice: &v1::NotifyStay) -> Vec<StayGuest> {
    if notice.guests.is_empty() {
        let pin = gather.value("pin", Pin::parse(&notice.pin));
        return Vec::from_iter(pin.map(StayGuest::Pin));
    }
    if !notice.pin.is_empty() {
        gather.add("pin", reasons::PIN_AND_GUESTS);
    }
    if notice.guests.len() > NOTICE_GUESTS_MAX {
        gather.add("guests", reasons::LIST_TOO_LONG.with(&[&NOTICE_GUESTS_MAX]));
        return Vec::new();
    }
    let mut guests: Vec<StayGuest> = Vec::new();
    for (row, guest) in notice.guests.iter().enumerate() {
        let path = format!("guests[{row}]");
        let Some(guest) = gather.nested(&path, read_guest(guest)) else {
            continue;
        };
        if guests.iter().any(|earlier| earlier.is_same(&guest)) {
            let part = guest.pin().map_or("passport.number", |_| "pin");
            gather.add(&format!("{path}.{part}"), reasons::NAMED_TWICE);
        }
        guests.push(guest);
    }
    guests
}

fn read_guest(guest: &v1::StayGuest) -> Result<StayGuest, Vec<Fault>> {
    let mut gather = Gather::default();
    let read = match (guest.pin.is_empty(), &guest.passport) {
        (false, None) => gather
            .value("pin", Pin::parse(&guest.pin))
            .map(StayGuest::Pin),
        (true, Some(passport)) => gather
            .nested("passport", read_passport(passport))
            .map(StayGuest::Passport),
        _ => {
            gather.add("pin", reasons::PIN_OR_PASSPORT);
            None
        }
    };
    gather.finish(read)
}

pub(crate) fn read_passport(passport: &v1::Passport) -> Result<Passport, Vec<Fault>> {
    let mut gather = Gather::default();
    let number = gather.value("number", Passport::parse_number(&passport.number));
    let country = gather.value("country", CountryCode::new(&passport.country));
    let name = gather.value("name", Text::new(&passport.name));
    let birth_date = gather.maybe("birth_date", passport.birth_date.as_ref(), read_date);
    let whole = move || {
        Some(Passport {
            number: number?,
            country: country?,
            name: name?,
            birth_date,
        })
    };
    gather.finish(whole())
}

pub(crate) fn guest_to_wire(guest: &StayGuest) -> v1::StayGuest {
    v1::StayGuest {
        pin: pin_to_wire(guest.pin()),
        passport: match guest {
            StayGuest::Pin(_) => None,
            StayGuest::Passport(passport) => Some(passport_to_wire(passport)),
        },
    }
}

pub(crate) fn passport_to_wire(passport: &Passport) -> v1::Passport {
    v1::Passport {
        number: passport.number.as_str().to_owned(),
        country: passport.country.as_str().to_owned(),
        name: passport.name.as_str().to_owned(),
        birth_date: passport.birth_date.map(date_to_wire),
    }
}

impl v1::NotifyStay {
    /// The guests, whether the notice names them in `guests` or in `pin`.
    #[must_use]
    pub fn all_guests(&self) -> Vec<v1::StayGuest> {
        if !self.guests.is_empty() {
            return self.guests.clone();
        }
        vec![v1::StayGuest {
            pin: self.pin.clone(),
            passport: None,
        }]
    }

    /// Names the guests. A single PIN goes into `pin`, which nodes of every release read.
    #[must_use]
    pub fn with_guests(mut self, guests: Vec<v1::StayGuest>) -> Self {
        match guests.as_slice() {
            [only] if only.passport.is_none() => self.pin.clone_from(&only.pin),
            _ => self.guests = guests,
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passport(number: &str, name: &str) -> v1::StayGuest {
        v1::StayGuest {
            pin: String::new(),
            passport: Some(v1::Passport {
                number: number.into(),
                country: "FR".into(),
                name: name.into(),
                birth_date: None,
            }),
        }
    }

    fn faults(guests: Vec<v1::StayGuest>) -> Vec<String> {
        let mut gather = Gather::default();
        let guests = read_guests(&mut gather, &v1::NotifyStay::default().with_guests(guests));
        let faults = gather.finish(Some(guests)).err().unwrap_or_default();
        faults.into_iter().map(|fault| fault.field).collect()
    }

    #[test]
    fn a_fault_names_the_row_of_a_repeated_or_incomplete_guest() {
        let citizen = v1::StayGuest {
            pin: "040090123456".into(),
            passport: None,
        };
        assert!(faults(vec![citizen.clone(), passport("12AB345", "Léa Roux")]).is_empty());
        let guests = vec![
            citizen.clone(),
            passport("12AB345", "Léa Roux"),
            passport("12 ab 345", "ROUX LEA"),
            citizen.clone(),
            v1::StayGuest::default(),
        ];
        assert_eq!(
            faults(guests),
            [
                "guests[2].passport.number",
                "guests[3].pin",
                "guests[4].pin"
            ]
        );
        assert_eq!(faults(vec![citizen; NOTICE_GUESTS_MAX + 1]), ["guests"]);
    }
}
