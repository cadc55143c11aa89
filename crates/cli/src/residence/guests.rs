//! The guests and the host of a notice: the arguments that name them, and their table.

use banyan_wire::json::date;
use banyan_wire::{text, v1};
use clap::Args;

use crate::person::record;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, pins};
use crate::shell::output::{bare_table, put, text_of};
use crate::shell::session::Session;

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

/// The headings of the cells of [`of_record`] and [`of_passport`].
pub(super) const HEADINGS: [&str; 3] = ["name", "born", "PIN or passport"];

pub(super) fn of_record(person: &v1::PersonVersion) -> [String; 3] {
    let [number, name, born, ..] = record::identity(person);
    [name, born, number]
}

pub(super) fn of_passport(passport: &v1::Passport) -> [String; 3] {
    [
        passport.name.clone(),
        passport.birth_date.as_ref().map(date).unwrap_or_default(),
        format!("{} ({})", passport.number, passport.country),
    ]
}

/// The guests to show after a command. Only a notice has any, and JSON output does not name them.
pub(crate) struct Notified(Vec<v1::StayGuest>);

impl Notified {
    pub(crate) fn of(global: &Global, command: &v1::Command) -> Self {
        Self(match &command.kind {
            Some(v1::command::Kind::NotifyStay(notice)) if !global.output().json => {
                notice.all_guests()
            }
            _ => Vec::new(),
        })
    }

    /// Prints the guests, with their stays if the notice is `saved`. The command has succeeded, so
    /// a failed look-up only leaves names out.
    pub(crate) async fn print(&self, session: &Session, saved: Option<&v1::Outcome>) {
        if self.0.is_empty() {
            return;
        }
        let with_pin = self.0.iter().filter(|guest| guest.passport.is_none());
        let request = v1::GetPersonsRequest {
            pins: with_pin.map(|guest| guest.pin.clone()).collect(),
            ..Default::default()
        };
        let mut answers = Vec::new();
        if !request.pins.is_empty() {
            let read = session.client.get_persons(session.node.as_deref(), request);
            if let Ok(read) = Box::pin(read).await {
                answers = read.answer.answers;
            }
        }
        let stays = match saved.and_then(|outcome| outcome.result.as_ref()) {
            Some(v1::outcome::Result::Accepted(accepted)) => accepted.stays.as_slice(),
            _ => &[],
        };
        put(&format!("\n{}", self.table(&answers, stays)));
    }

    /// `answers` has one entry for each guest with a PIN, and `stays` one for each guest.
    fn table(&self, answers: &[v1::PersonAnswer], stays: &[u64]) -> String {
        let (mut table, mut header) = (bare_table(), Vec::from(HEADINGS));
        header.extend((!stays.is_empty()).then_some("stay"));
        table.set_header(header);
        let mut answers = answers.iter();
        for (row, guest) in self.0.iter().enumerate() {
            let mut cells = Vec::from(match &guest.passport {
                Some(passport) => of_passport(passport),
                None => match answers.next().and_then(|answer| answer.person.as_ref()) {
                    Some(person) => of_record(person),
                    None => [String::new(), String::new(), guest.pin.clone()],
                },
            });
            cells.extend(stays.get(row).map(u64::to_string));
            table.add_row(cells);
        }
        text_of(&table)
    }
}

/// The numbers of a notice's stays, or that of an amended one.
pub(crate) fn stay_numbers(accepted: &v1::Accepted) -> String {
    match accepted.stays.as_slice() {
        [] => accepted.stay.to_string(),
        stays => Vec::from_iter(stays.iter().map(u64::to_string)).join(", "),
    }
}
