//! The arguments that name the guests and the host of a short stay.

use banyan_wire::{text, v1};
use clap::Args;

use crate::shell::failure::Failure;
use crate::shell::input::{Faults, pins};

#[derive(Debug, Args)]
pub(crate) struct Guests {
    /// Personal identification numbers of the guests; `-` reads them from standard input, one on a
    /// line
    #[arg(value_name = "PIN", required_unless_present = "passport")]
    pin: Vec<String>,
    /// A guest who has no record: `NUMBER:COUNTRY:NAME`, optionally followed by `:yyyy-mm-dd` for
    /// the date of birth; may be repeated
    #[arg(long, value_name = "PASSPORT")]
    passport: Vec<String>,
    /// Name of the person or business that lodges the guests
    #[arg(long, value_name = "NAME")]
    host: Option<String>,
    /// The host's personal identification number
    #[arg(long, value_name = "PIN", requires = "host")]
    host_pin: Option<String>,
}

impl Guests {
    /// A notice with only the host and the guests, of whom those with a PIN come first.
    pub(super) fn notice(&self, faults: &mut Faults) -> Result<v1::NotifyStay, Failure> {
        let mut guests = Vec::new();
        if !self.pin.is_empty() {
            guests.extend(pins(&self.pin)?.into_iter().map(|pin| v1::StayGuest {
                pin,
                passport: None,
            }));
        }
        guests.extend(self.passport.iter().map(|words| v1::StayGuest {
            pin: String::new(),
            passport: passport(words, faults),
        }));
        let notice = v1::NotifyStay {
            host: self.host.clone().map(|name| v1::StayHost {
                name,
                pin: text::compact(self.host_pin.as_deref().unwrap_or_default()),
            }),
            ..Default::default()
        };
        Ok(notice.with_guests(guests))
    }
}

fn passport(words: &str, faults: &mut Faults) -> Option<v1::Passport> {
    let mut parts = words.splitn(4, ':');
    let (Some(number), Some(country), Some(name)) = (parts.next(), parts.next(), parts.next())
    else {
        faults.add("--passport", "must read NUMBER:COUNTRY:NAME");
        return None;
    };
    Some(v1::Passport {
        number: number.to_owned(),
        country: text::country(country),
        name: name.to_owned(),
        birth_date: parts.next().and_then(|day| faults.date("--passport", day)),
    })
}

/// A guest's PIN, or the name and the passport.
pub(crate) fn describe(guest: &v1::StayGuest) -> String {
    match &guest.passport {
        Some(it) => format!("{}, passport {} of {}", it.name, it.number, it.country),
        None => guest.pin.clone(),
    }
}

/// The numbers of a notice's stays, or that of an amended one.
pub(crate) fn stay_numbers(accepted: &v1::Accepted) -> String {
    match accepted.stays.as_slice() {
        [] => accepted.stay.to_string(),
        stays => Vec::from_iter(stays.iter().map(u64::to_string)).join(", "),
    }
}
