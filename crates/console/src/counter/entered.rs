//! Turns a command back into its form's values, or describes it. Queued commands and applications
//! both wait as commands.

use std::collections::BTreeSet;

use banyan_wire::moves::as_request;
use banyan_wire::person::birth_data;
use banyan_wire::text::split_name;
use banyan_wire::v1::{self, command::Kind};

use super::jobs::Job;
use super::{guests, households, person_form, tenants};
use crate::person::{self, ByNumber, Row, word};
use crate::places::Naming;
use crate::{Input, Page, relation, ui};

/// The form that makes a command.
pub(crate) fn job(kind: &Kind) -> Option<&'static Job> {
    Job::at(match kind {
        Kind::RegisterBirth(_) => "birth",
        Kind::RecordDeath(_) => "death",
        Kind::RegisterMarriage(_) => "marriage",
        Kind::RegisterStay(it) if it.absence != 0 => "absence",
        Kind::EndStay(it) if it.absence => "end-absence",
        Kind::EndStay(_) => "end-stay",
        Kind::NotifyStay(_) => "short-stay",
        _ => super::moves::form_of(&as_request(kind)?).0,
    })
}

/// The values of the form at [`job`]. `received_ms` is when the office first got the command.
pub(crate) fn answers(kind: &Kind, received_ms: i64) -> Input {
    let mut input = Input::default();
    match kind {
        Kind::RegisterBirth(it) => {
            input = person_form::filled(birth_data((**it).clone()));
            // The form would split a family or given name of two words differently.
            if let Some(name) = &it.name
                && split_name(input.get("name")).as_ref() != Some(name)
            {
                input.set(
                    "name",
                    format!("{}|{}|{}", name.family, name.middle, name.given),
                );
            }
        }
        Kind::RecordDeath(it) => {
            let death = it.death.clone().unwrap_or_default();
            input.set("pin", &it.pin);
            input.set("death.kind", death.kind.to_string());
            input.set("death.date", ui::date(death.date.as_ref()));
            input.set_place("death.place", death.place.as_ref());
        }
        Kind::RegisterMarriage(it) => {
            input.set("pin", &it.pin);
            input.set("other_pin", &it.other_pin);
            input.set("date", ui::date(it.date.as_ref()));
            input.set_place("place", it.place.as_ref());
        }
        Kind::EndStay(it) => tenants::restore_ending(&mut input, it),
        Kind::NotifyStay(it) => {
            // The host gave notice at the first intake, so a later entry must not make it late.
            let told_ms = if it.told_ms == 0 {
                received_ms
            } else {
                it.told_ms
            };
            input.set("told_ms", ui::time(told_ms));
            input.set("arrived_ms", ui::time(it.arrived_ms));
            input.set("until", ui::date(it.until.as_ref()));
            input.set("reason", &it.reason);
            guests::restore(&mut input, it);
            input.set_place("place", it.place.as_ref());
        }
        Kind::RegisterStay(it) if it.absence != 0 => input.set("absence", it.absence.to_string()),
        _ => {}
    }
    if let Some(request) = as_request(kind) {
        let first_day = if request.until.is_some() {
            "from"
        } else {
            "date"
        };
        input.set(first_day, ui::date(request.date.as_ref()));
        // The form of a stay has no such box, so its confirmation would differ from its review.
        let consented = request.consented && request.until.is_none();
        input.set("consented", if consented { "on" } else { "" });
        households::restore(&mut input, request);
    }
    input
}

/// The persons whom a command names by number.
pub(crate) fn numbers(kind: &Kind) -> BTreeSet<String> {
    let mut all: Vec<String> = match kind {
        Kind::RegisterBirth(it) => [&it.mother, &it.father]
            .into_iter()
            .flatten()
            .map(|it| it.pin.clone())
            .collect(),
        Kind::RecordDeath(it) => vec![it.pin.clone()],
        Kind::RegisterMarriage(it) => vec![it.pin.clone(), it.other_pin.clone()],
        Kind::EndStay(it) => it.others.iter().chain([&it.pin]).cloned().collect(),
        Kind::NotifyStay(it) => it.all_guests().into_iter().map(|it| it.pin).collect(),
        _ => Vec::new(),
    };
    if let Some(request) = as_request(kind) {
        all.extend(request.members.into_iter().map(|it| it.pin));
        all.push(request.other_pin);
    }
    all.into_iter().filter(|it| !it.is_empty()).collect()
}

/// A person's name, birth date and number, or only the number if the record is not at hand.
pub(crate) fn name(known: &ByNumber, number: &str) -> String {
    known
        .get(number)
        .map_or_else(|| number.to_owned(), person::identity)
}

/// Describes a command. Its places are read by the units on the day `issued`.
pub(crate) fn rows(
    page: &Page,
    kind: &Kind,
    issued: Option<v1::Date>,
    known: &ByNumber,
) -> Vec<Row> {
    let place = |place: &Option<v1::Place>| page.dated_place(place.as_ref(), issued);
    let names = |pins: Vec<&String>| ui::join("\n", pins.into_iter().map(|it| name(known, it)));
    let rows = match kind {
        Kind::RegisterBirth(it) => {
            let data = birth_data((**it).clone());
            return [person::personal, person::family]
                .map(|of| of(page, &Default::default(), &data))
                .concat();
        }
        Kind::RecordDeath(it) if let Some(death) = &it.death => vec![
            ("counter.person", name(known, &it.pin)),
            ("field.death", word(page, death.kind().as_str_name())),
            ("counter.death_date", ui::date(death.date.as_ref())),
            (
                "counter.death_place",
                page.dated_place_as(Naming::Recorded, death.place.as_ref(), issued),
            ),
        ],
        Kind::RegisterMarriage(it) => vec![
            ("counter.persons", names(vec![&it.pin, &it.other_pin])),
            ("counter.marriage_place", place(&it.place)),
        ],
        Kind::EndStay(it) => vec![
            (
                "counter.persons",
                names([&it.pin].into_iter().chain(&it.others).collect()),
            ),
            ("counter.first_day", ui::date(it.from.as_ref())),
            ("homes.last_day", ui::date(it.last_day.as_ref())),
        ],
        Kind::NotifyStay(it) => {
            let guests = it
                .all_guests()
                .into_iter()
                .map(|guest| match &guest.passport {
                    Some(it) => ui::join(" · ", [&it.name, &guests::paper(page, &guest)]),
                    None => name(known, &guest.pin),
                });
            vec![
                ("job.guests", ui::join("\n", guests)),
                ("job.stay_place", place(&it.place)),
                ("job.arrived", ui::time(it.arrived_ms)),
                ("counter.last_day", ui::date(it.until.as_ref())),
                ("job.stay_reason", it.reason.clone()),
                ("job.lodger_name", tenants::host_text(it.host.as_ref())),
            ]
        }
        Kind::RegisterStay(it) if it.absence != 0 => vec![
            ("counter.person", name(known, &it.pin)),
            ("counter.ground", word(page, it.absence().as_str_name())),
            ("counter.destination", place(&it.place)),
            ("counter.first_day", ui::date(it.from.as_ref())),
            ("counter.last_day", ui::date(it.until.as_ref())),
        ],
        _ if let Some(it) = as_request(kind) => vec![
            ("counter.persons", newcomers(page, &it, known)),
            ("outbox.place", place(&it.place)),
            ("moves.host", name(known, &it.other_pin)),
            ("field.household_number", it.number.clone()),
            ("homes.host", tenants::host_text(it.host.as_ref())),
            ("counter.first_day", ui::date(it.date.as_ref())),
            ("counter.last_day", ui::date(it.until.as_ref())),
        ],
        _ => Vec::new(),
    };
    rows.into_iter()
        .map(|(key, value)| (page.t(key), value))
        .collect()
}

/// One line for each person, with the relation to the head in a permanent move.
fn newcomers(page: &Page, request: &v1::RequestMove, known: &ByNumber) -> String {
    let line = |(at, it): (usize, &v1::Newcomer)| {
        let is_head = at == 0 && request.until.is_none() && request.other_pin.is_empty();
        let tie = if is_head {
            v1::Relation::Head
        } else {
            it.relation()
        };
        let label = relation::label(page, tie, &it.relation_text, relation::sex_in_pin(&it.pin));
        ui::join(" · ", [name(known, &it.pin), label])
    };
    ui::join("\n", request.members.iter().enumerate().map(line))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_of_two_family_words_survives_the_form() {
        for (entered, shown) in [
            ("Âu Dương|Thị|Mai", "Âu Dương|Thị|Mai"),
            ("Lê|Thị|Mai", "Lê Thị Mai"),
        ] {
            let birth = v1::RegisterBirth {
                name: split_name(entered),
                ..Default::default()
            };
            let input = answers(&Kind::RegisterBirth(birth.into()), 0);
            assert_eq!(
                (input.get("name"), input.name("name")),
                (shown, split_name(entered))
            );
        }
    }
}
