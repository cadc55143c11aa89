//! Turns the cells of a row into the step that imports its card.

use banyan_domain::values::{Fault, FaultReason};
use banyan_domain::{CalendarDate, Pin};
use banyan_wire::person::{birth_date_from_wire, date_from_wire, name_from_wire};
use banyan_wire::v1::{self, CardState};

use super::columns::{Field, REQUIRED};
use crate::forms::placeholder::is_placeholder;
use crate::forms::{Column, RowFault};
use crate::values::{self, hamlet, is_one_of, same_words};

#[rustfmt::skip]
const STATES: [(CardState, &str); 5] = [
    (CardState::Active, "active|valid|đang sử dụng|đang dùng|còn hiệu lực|có hiệu lực|còn hạn|\
        còn giá trị|hợp lệ|đã cấp"),
    (CardState::Held, "held|on hold|suspended|tạm giữ|bị giữ|đang bị giữ|bị tạm giữ"),
    (CardState::Replaced, "replaced|đã đổi|đã cấp đổi|đã thay thế"),
    (CardState::Lost, "lost|mất|đã mất|bị mất|mất thẻ|báo mất|đã báo mất"),
    (CardState::Revoked, "revoked|thu hồi|đã thu hồi|bị thu hồi|đã hủy"),
];
const EXPIRED: &str = "expired|hết hạn|đã hết hạn";
const NEVER: &str = "never|no expiry|không thời hạn|vô thời hạn|31/12/9999|9999-12-31";

/// Whether a title, a heading or a footer names a state in which a card is not valid.
pub(super) fn tells_of_invalidity(text: &str) -> bool {
    let words = hamlet::words(text);
    let states = STATES
        .iter()
        .filter(|(state, _)| *state != CardState::Active);
    let lists = states.map(|(_, names)| *names).chain([EXPIRED]);
    lists.flat_map(|names| names.split('|')).any(|name| {
        let mut phrases = words.windows(name.split(' ').count());
        phrases.any(|phrase| same_words(&phrase.join(" "), name))
    })
}

/// The cells come with their columns, as text or as the reason why they have none.
pub(super) fn command(
    mut cells: Vec<(Field, Result<String, FaultReason>)>,
    needs_holder: bool,
) -> Result<v1::CardCommand, Vec<RowFault>> {
    // A state needs the expiry, a remark needs the state, and a name its parts in order.
    cells.sort_by_key(|(field, _)| match field {
        Field::Name(rank) => *rank,
        Field::State => 1,
        Field::Remark => 2,
        _ => 0,
    });
    let (mut row, mut faults) = (Values::default(), Vec::new());
    let mut note = |field: Field, result: Result<(), FaultReason>| {
        let column = if field.is_read() { field.name() } else { "row" };
        faults.extend(result.err().map(|it| RowFault::named(column, it)));
    };
    for (field, cell) in cells {
        note(field, cell.and_then(|text| row.set(field, &text)));
    }
    row.card.name = values::split_name(&row.name);
    if let Some(name) = &row.card.name {
        note(
            Field::Name(0),
            name_from_wire(name, "").map(drop).map_err(cause),
        );
    }
    // A year alone would not catch a mistyped PIN, which itself contains the year.
    let has_birthday = row.card.birth_date.is_some_and(|it| it.day != 0);
    if needs_holder && faults.is_empty() && row.card.name.is_none() && !has_birthday {
        let rule = FaultReason::from("is required, unless birth_date has a day and a month");
        faults.push(RowFault::named(Field::Name(0).name(), rule));
    }
    if !faults.is_empty() {
        return Err(faults);
    }
    Ok(v1::CardCommand {
        pin: row.pin,
        step: v1::CardStep::Import.into(),
        existing: Some(row.card),
        ..Default::default()
    })
}

#[derive(Default)]
struct Values {
    pin: String,
    name: String,
    card: v1::ExistingCard,
}

impl Values {
    fn set(&mut self, field: Field, text: &str) -> Result<(), FaultReason> {
        let card = &mut self.card;
        match field {
            _ if text.is_empty() && REQUIRED.contains(&field) => return Err("is required".into()),
            _ if text.is_empty() => {}
            Field::Pin => {
                self.pin = values::personal_number(text, 12)?;
                Pin::parse(&self.pin)?;
            }
            Field::Issued => card.issued = Some(day(text)?),
            Field::Expires if is_one_of(text, NEVER) => card.never_expires = true,
            Field::Expires | Field::BirthDate if is_placeholder(Column::BirthDate, text) => {}
            Field::Expires => card.expires = Some(day(text)?),
            Field::BirthDate => {
                let date = card.birth_date.insert(values::date(text)?);
                birth_date_from_wire(date, "").map_err(cause)?;
            }
            Field::Name(_) => self.name.extend([text, " "]),
            Field::State => card.state = state(text, card)?.into(),
            // No list of words could cover the ways of saying that a card is not valid.
            Field::Remark if card.state == 0 && text.contains(char::is_alphabetic) => {
                let cause = "a remark may affect the card's validity: give its state, or ignore \
                             the column with --map";
                return Err(cause.into());
            }
            Field::Unnamed => return Err("a column has no name: name it, or use --map".into()),
            Field::Remark | Field::Ignored => {}
        }
        Ok(())
    }
}

fn cause(faults: Vec<Fault>) -> FaultReason {
    Vec::from_iter(faults.into_iter().map(|it| it.reason.to_string()))
        .join("; ")
        .into()
}

fn day(text: &str) -> Result<v1::Date, FaultReason> {
    let date = values::date(text)?;
    if date.month == 0 {
        return Err("must have a day and a month".into());
    }
    date_from_wire(&date, "").map(|_| date).map_err(cause)
}

fn state(text: &str, card: &mut v1::ExistingCard) -> Result<CardState, &'static str> {
    if is_one_of(text, EXPIRED) {
        if card.expires.is_none() && !card.never_expires {
            card.expired = true;
            return Ok(CardState::Active);
        }
        // Expiry is not a state, so only the date keeps such a card from being valid.
        let today = CalendarDate::in_viet_nam(banyan_client::new_key().made());
        let last = card.expires.and_then(|it| date_from_wire(&it, "").ok());
        return last
            .filter(|it| *it < today)
            .map(|_| CardState::Active)
            .ok_or("an expired card needs an expiry date in the past");
    }
    let known = STATES.iter().find(|(_, names)| is_one_of(text, names));
    known
        .map(|it| it.0)
        .ok_or("must be one of active, expired, held, replaced, lost, revoked")
}
