//! Forms that register, renew and end the temporary residence of a person or a family.

use banyan_domain::engine::Feature;
use banyan_wire::v1::{self, command::Kind};

use super::events::Draft;
use super::households::members::{pin_or_name, set_member, take_members, with_members};
use super::households::{address, is_in_area};
use super::record::read_residence;
use super::residence::period;
use crate::form::Field;
use crate::{Input, Page, person, ui};

/// The step that fills in the form from the stay on record.
pub(super) const RENEW: &str = "renew";
/// A hidden field: the PIN for which [`offer_ending`] has made its offer.
const OFFERED: &str = "offered";

fn has_terms(page: &Page) -> bool {
    page.service().enables(Feature::StayTerms)
}

pub(super) fn stay(page: &Page, input: &mut Input) -> Draft {
    // The home office may enter one person's stay elsewhere.
    let is_family = !take_members(input).is_empty();
    let fields = vec![
        Field::button(RENEW, "homes.renew"),
        address(page, input, "field.temporary_residence", is_family),
    ];
    let (mut fields, kind) = period(page, input, 0, fields);
    if has_terms(page) {
        fields.extend([
            Field::heading("report.host"),
            Field::text("host.name", "homes.host").optional(),
            Field::person("host.pin", "homes.host_pin").optional(),
        ]);
    }
    with_members(page, input, (fields, kind))
}

pub(super) fn host(input: &Input) -> Option<v1::StayHost> {
    let host = v1::StayHost {
        name: input.get("host.name").to_owned(),
        pin: input.digits("host.pin"),
    };
    (host != v1::StayHost::default()).then_some(host)
}

pub(super) fn set_host(input: &mut Input, host: Option<&v1::StayHost>) {
    let host = host.cloned().unwrap_or_default();
    input.set("host.name", host.name);
    input.set("host.pin", host.pin);
}

pub(super) fn host_text(host: Option<&v1::StayHost>) -> String {
    host.map(|it| ui::join(" · ", [&it.name, &it.pin]))
        .unwrap_or_default()
}

/// Lists those who share a stay, if this office can renew it for a family.
pub(super) fn suggest_family(page: &Page, others: &[v1::HouseholdMember], input: &mut Input) {
    if input.place("place").is_some_and(|it| is_in_area(page, &it)) {
        input.clear("members");
        for (at, other) in others.iter().enumerate() {
            set_member(
                input,
                at,
                [pin_or_name(other), String::new(), String::new()],
            );
        }
    }
}

pub(super) fn end(page: &Page, input: &mut Input) -> Draft {
    let mut fields = vec![Field::person("pin", "field.pin"), Field::hidden(OFFERED)];
    if has_terms(page) {
        let last_day = Field::date("last_day", "homes.last_day");
        fields.push(last_day.optional().hint("homes.last_day_hint"));
    }
    let end = v1::EndStay {
        pin: input.digits("pin"),
        absence: false,
        others: input.ticked("others"),
        from: input.date("from"),
        last_day: input.date("last_day"),
    };
    (fields, Kind::EndStay(end.into()))
}

/// Fills in [`end`] so that [`offer_ending`] keeps the choices.
pub(super) fn restore_ending(input: &mut Input, end: &v1::EndStay) {
    input.set("pin", &end.pin);
    input.set(OFFERED, &end.pin);
    input.set("from", ui::date(end.from.as_ref()));
    input.set("last_day", ui::date(end.last_day.as_ref()));
    for other in &end.others {
        input.set(&format!("others.{other}"), "on");
    }
}

/// The choices that the record adds to [`end`]: which stay, and who else leaves. An officer who has
/// just typed the PIN sees them before the review.
pub(super) async fn offer_ending(page: &Page, input: &mut Input) -> Vec<Field> {
    if !has_terms(page) {
        return Vec::new();
    }
    let pin = input.digits("pin");
    let residence = match page.holder(&pin).await {
        Some(tenant) => read_residence(page, &tenant).await.unwrap_or_default(),
        None => Box::default(),
    };
    let mut fields = Vec::new();
    let has_several = residence.stays.len() > 1;
    if has_several {
        let choice = |stay: &v1::Stay| {
            let place = page.dated_place(stay.place.as_ref(), stay.since);
            let term = person::period(page, stay.since.as_ref(), stay.until.as_ref());
            (
                ui::date(stay.since.as_ref()),
                ui::join(" · ", [place, term]),
            )
        };
        let stays = residence.stays.iter().map(choice).collect();
        fields.push(Field::radios("from", "homes.which_stay", stays));
    }
    let others = residence.lodged_with.iter().filter(|it| !it.pin.is_empty());
    let mut others = Vec::from_iter(others.map(|other| {
        let label = ui::join(" · ", [ui::name(other.name.as_ref()), other.pin.clone()]);
        (other.pin.clone(), label)
    }));
    let is_confirmed = !input.is_new() && matches!(input.get("step"), "confirm" | "queue");
    let is_first = !is_confirmed && input.get(OFFERED) != pin;
    if is_first {
        input.set(OFFERED, pin);
        input.clear("others");
        for (other, _) in &others {
            input.set(&format!("others.{other}"), "on");
        }
        let current = residence.temporary.as_ref().filter(|_| has_several);
        input.set("from", ui::date(current.and_then(|it| it.since.as_ref())));
    }
    // An application can name somebody who does not share the stay. The officer must see that.
    for pin in input.ticked("others") {
        if others.iter().all(|(listed, _)| *listed != pin) {
            others.push((pin.clone(), pin));
        }
    }
    if !has_several && input.checked("from") {
        fields.push(Field::date("from", "counter.first_day").optional());
    }
    if !others.is_empty() {
        let others = Field::checks("others", "homes.others", others);
        fields.push(others.optional().hint("homes.others_hint").in_table());
    }
    if is_first && !fields.is_empty() && !input.is_new() {
        input.set("step", "edit");
    }
    fields
}
