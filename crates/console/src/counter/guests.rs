//! The guests of a notice of a short stay: their rows in the form, and their table.

use banyan_domain::engine::Feature;
use banyan_domain::values::limits::NOTICE_GUESTS_MAX;
use banyan_wire::v1;
use maud::{Html, html};

use crate::form::Field;
use crate::{Input, Page, person, ui};

const PIN: &str = "pin";
const NUMBER: &str = "passport.number";
const COUNTRY: &str = "passport.country";
const NAME: &str = "passport.name";
const BIRTH_DATE: &str = "passport.birth_date";
const PARTS: [&str; 5] = [PIN, NUMBER, COUNTRY, NAME, BIRTH_DATE];

/// The first guest's PIN is the form's `pin`, which a record fills in.
fn path(row: usize, part: &str) -> String {
    match (row, part) {
        (0, PIN) => PIN.to_owned(),
        _ => format!("guests[{row}].{part}"),
    }
}

/// Drops empty rows and renumbers the rest, so that rows match the indexes in faults.
pub(crate) fn take(input: &mut Input) -> Vec<v1::StayGuest> {
    let mut kept = 0;
    for row in 0..NOTICE_GUESTS_MAX {
        let values = PARTS.map(|part| input.get(&path(row, part)).to_owned());
        if values.iter().any(|value| !value.is_empty()) {
            for (part, value) in PARTS.into_iter().zip(values) {
                input.clear(&path(row, part));
                input.set(&path(kept, part), value);
            }
            kept += 1;
        }
    }
    read(input)
}

/// The guests in the rows that [`take`] has left.
pub(super) fn read(input: &Input) -> Vec<v1::StayGuest> {
    let guest = |row: usize| {
        let is_given = |part: &&str| input.checked(&path(row, part));
        let text = |part: &str| input.get(&path(row, part)).to_owned();
        let passport = PARTS[1..].iter().any(is_given).then(|| v1::Passport {
            number: text(NUMBER),
            country: text(COUNTRY),
            name: text(NAME),
            birth_date: input.date(&path(row, BIRTH_DATE)),
        });
        PARTS.iter().any(is_given).then(|| v1::StayGuest {
            pin: input.digits(&path(row, PIN)),
            passport,
        })
    };
    (0..NOTICE_GUESTS_MAX).map_while(guest).collect()
}

/// Fills in the host and the guests of a notice that is entered again.
pub(super) fn restore(input: &mut Input, notice: &v1::NotifyStay) {
    if let Some(host) = &notice.host {
        input.set("host.name", &host.name);
        input.set("host.pin", &host.pin);
    }
    for (row, guest) in notice.all_guests().into_iter().enumerate() {
        let passport = guest.passport.unwrap_or_default();
        let born = ui::date(passport.birth_date.as_ref());
        let values = [
            guest.pin,
            passport.number,
            passport.country,
            passport.name,
            born,
        ];
        for (part, value) in PARTS.into_iter().zip(values) {
            input.set(&path(row, part), value);
        }
    }
}

/// The rows of the guests, an empty one if the officer asked for it, and the buttons that add one.
pub(crate) fn fields(page: &Page, input: &Input, guests: &[v1::StayGuest]) -> Vec<Field> {
    let mut rows = guests.to_vec();
    let adds_passport = input.get("step") == "add_passport";
    if adds_passport || rows.is_empty() || input.get("step") == "add" {
        rows.push(v1::StayGuest {
            pin: String::new(),
            passport: adds_passport.then(Default::default),
        });
    }
    let (mut fields, mut follows_pin) = (Vec::new(), false);
    for (row, guest) in rows.iter().enumerate() {
        if guest.passport.is_none() || !guest.pin.is_empty() {
            fields.extend((!follows_pin).then(|| Field::heading("job.guests")));
            let pin = Field::person(&path(row, PIN), "job.guest");
            fields.push(match row {
                0 if guests.len() > 1 => pin.sent_as(|_| "guests[0].pin".to_owned()),
                _ => pin,
            });
        }
        if guest.passport.is_some() {
            fields.extend([
                Field::heading("job.passport_guest"),
                Field::text(&path(row, NUMBER), "job.passport_number"),
                Field::country(&path(row, COUNTRY), "job.passport_country"),
                Field::text(&path(row, NAME), "job.passport_name"),
                Field::date(&path(row, BIRTH_DATE), "field.birth_date").optional(),
            ]);
        }
        follows_pin = guest.passport.is_none();
    }
    if page.service().enables(Feature::GuestLists) && rows.len() < NOTICE_GUESTS_MAX {
        fields.extend([
            Field::button("add", "job.add_guest"),
            Field::button("add_passport", "job.add_passport_guest"),
        ]);
    }
    fields.into_iter().map(Field::in_subject_table).collect()
}

/// A guest's PIN, or the number and country of the passport.
pub(crate) fn paper(page: &Page, guest: &v1::StayGuest) -> String {
    match &guest.passport {
        Some(it) => page.tf("job.passport_of", &[&it.number, &page.country(&it.country)]),
        None => guest.pin.clone(),
    }
}

/// The guests with their names, and with the numbers of their stays if there are any yet.
pub(super) async fn table(page: &Page, guests: &[v1::StayGuest], stays: &[u64]) -> Html {
    let mut rows = Vec::new();
    for (row, guest) in guests.iter().enumerate() {
        let (name, born) = match &guest.passport {
            Some(it) => (it.name.clone(), ui::date(it.birth_date.as_ref())),
            None => Box::pin(page.holder(&guest.pin))
                .await
                .map(|it| (person::name(&it), person::birth_date(&it)))
                .unwrap_or_default(),
        };
        rows.push(html! {
            tr {
                td { (name) }
                td { (born) }
                td { (paper(page, guest)) }
                @if let Some(stay) = stays.get(row) { td { (stay) } }
            }
        });
    }
    let mut heads = vec!["job.guest_name", "field.birth_date", "job.guest_paper"];
    heads.extend((!stays.is_empty()).then_some("job.stay_number"));
    let heads = Vec::from_iter(heads.into_iter().map(|key| page.t(key)));
    let rows = html! { @for row in rows { (row) } };
    html! {
        h2 { (page.t("job.guests")) }
        (ui::table(page.t("job.guests"), &heads, rows))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn emptied_rows_are_dropped_and_a_notice_fills_the_same_rows_again() {
        let mut input = Input::default();
        input.set(&path(1, NUMBER), "19AB12345");
        input.set(&path(1, BIRTH_DATE), "02/03/1990");
        input.set(&path(3, PIN), "040090123456");
        let guests = take(&mut input);
        assert_eq!(guests.len(), 2);
        assert_eq!(input.get(&path(0, NUMBER)), "19AB12345");
        assert_eq!(input.get(&path(1, PIN)), "040090123456");
        assert_eq!(input.get(&path(1, NUMBER)), "");

        let mut again = Input::default();
        restore(
            &mut again,
            &v1::NotifyStay::default().with_guests(guests.clone()),
        );
        assert_eq!(read(&again), guests);
    }
}
