//! Forms for stays of fewer than 30 days.

use banyan_domain::CommandName as Name;
use banyan_domain::engine::Feature;
use banyan_wire::person::date_from_wire;
use banyan_wire::v1::{self, command::Kind};
use maud::{Html, html};

use super::events::Draft;
use super::guests;
use super::subject::{Subject, one_of};
use crate::form::{Field, own_place};
use crate::{Input, Page, person, ui};

pub(super) fn notify(page: &Page, input: &mut Input) -> Draft {
    input.suggest("arrived_ms", ui::time(page.now_ms()));
    if input.is_new() && input.place("place").is_none() {
        input.set_place("place", own_place(page).as_ref());
    }
    let listed = guests::take(input);
    let time = |name, label| {
        Field::text(name, label)
            .hint("job.time_hint")
            .refuse_if(moment(input.get(name)).is_none(), "job.bad_time")
    };
    let mut fields = Vec::new();
    if page.service().enables(Feature::GuestLists) {
        let name = Field::text("host.name", "job.lodger_name").hint("job.lodger_hint");
        fields.extend([
            if input.checked("host.pin") {
                name
            } else {
                name.optional()
            },
            Field::person("host.pin", "job.lodger_pin").optional(),
        ]);
    }
    fields.extend([
        Field::place("place", "job.stay_place"),
        time("arrived_ms", "job.arrived"),
        Field::date("until", "counter.last_day"),
        Field::text("reason", "job.stay_reason"),
        time("told_ms", "job.told").optional(),
    ]);
    fields.extend(guests::fields(page, input, &listed));
    let notice = v1::NotifyStay {
        host: input.under("host").next().map(|_| v1::StayHost {
            name: input.get("host.name").into(),
            pin: input.digits("host.pin"),
        }),
        place: input.place("place"),
        arrived_ms: moment(input.get("arrived_ms")).unwrap_or_default(),
        until: input.date("until"),
        told_ms: moment(input.get("told_ms")).unwrap_or_default(),
        reason: input.get("reason").into(),
        ..Default::default()
    };
    (fields, Kind::NotifyStay(notice.with_guests(listed).into()))
}

/// The review's table of a notice's guests, or of the guest whose stay only a number names.
pub(super) async fn review(page: &Page, input: &Input, kind: &Kind) -> Html {
    if input.is_new() || !matches!(input.get("step"), "review" | "confirm" | "queue") {
        return html! {};
    }
    match kind {
        Kind::NotifyStay(notice) => guests::table(page, &notice.all_guests(), &[]).await,
        Kind::AmendStay(change) if change.pin.is_empty() => {
            let tried = page.dry_run(input.get("key"), input.command(kind.clone()));
            let Some(stay) = Box::pin(tried)
                .await
                .ok()
                .and_then(|it| it.effects?.visitor)
            else {
                return html! {};
            };
            let guest = v1::StayGuest {
                pin: String::new(),
                passport: stay.passport,
            };
            let table = guests::table(page, &[guest], &[stay.stay]).await;
            let period = person::period(page, stay.from.as_ref(), stay.until.as_ref());
            html! { (table) p { (page.dated_place(stay.place.as_ref(), stay.from)) " · " (period) } }
        }
        _ => html! {},
    }
}

/// What the saved page adds for a notice: each guest's stay, and the next notice of the same host.
pub(super) async fn saved(page: &Page, input: &Input, accepted: &v1::Accepted) -> Html {
    if accepted.stays.is_empty() {
        return html! {};
    }
    let table = guests::table(page, &guests::read(input), &accepted.stays).await;
    html! {
        section.card {
            (table)
            form.no-print method="post" action="/console/counter/short-stay" {
                @for (name, value) in input.under("host").chain(input.under("place")) { (ui::hidden(name, value)) }
                button.button { (page.t("job.next_notice")) }
            }
        }
    }
}

/// Whether a form was opened with a stay's number and no person, for a guest who has no record.
pub(super) fn is_of_visitor(command: Name, input: &Input) -> bool {
    matches!(command, Name::AmendStay | Name::WithdrawStay)
        && input.checked("stay")
        && !input.checked("pin")
        && !input.checked("person")
}

pub(super) fn amend<const WITHDRAWN: bool>(
    page: &Page,
    input: &mut Input,
    subject: &Subject,
) -> Draft {
    let stays = subject.residence.short_stays.iter().map(|it| {
        let period = person::period(page, it.from.as_ref(), it.until.as_ref());
        (
            it.stay.to_string(),
            format!(
                "{} · {period}",
                page.dated_place(it.place.as_ref(), it.from)
            ),
        )
    });
    let mut fields = vec![if input.checked("pin") {
        one_of(input, "stay", "job.which_stay", stays.collect())
    } else {
        Field::digits("stay", "job.stay_number")
    }];
    fields.extend((!WITHDRAWN).then(|| Field::date("until", "job.new_last_day")));
    fields.push(Field::textarea("reason", "field.reason"));
    let change = v1::AmendStay {
        pin: input.digits("pin"),
        stay: input.number("stay"),
        until: input.date("until"),
        withdrawn: WITHDRAWN,
        reason: input.get("reason").into(),
    };
    (fields, Kind::AmendStay(change.into()))
}

/// Reads a date and a time in Viet Nam, in either order. The time is `21:30`, `21h30` or `21h`.
pub(crate) fn moment(text: &str) -> Option<i64> {
    let read = |day: &str, time: &str| {
        let day = date_from_wire(&banyan_wire::text::date(day).ok()?, "").ok()?;
        let (hour, minute) = time.split_once([':', 'h', 'g'])?;
        let minute = if minute.is_empty() { "0" } else { minute };
        let below = |text: &str, limit| {
            text.parse::<u8>()
                .ok()
                .filter(|it| *it < limit)
                .map(i64::from)
        };
        Some(
            day.midnight_in_viet_nam().get()
                + (below(hour, 24)? * 60 + below(minute, 60)?) * 60_000,
        )
    };
    let (first, second) = text.split_once(' ')?;
    read(first, second).or_else(|| read(second, first))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_displayed_time_reads_back_and_an_impossible_one_is_refused() {
        for minute in (28_000_000..30_000_000).step_by(7919) {
            assert_eq!(moment(&ui::time(minute * 60_000)), Some(minute * 60_000));
        }
        assert_eq!(moment("0h05 1/3/2024"), Some(1_709_226_300_000));
        for text in [
            "1/3/2024",
            "2024 10:00",
            "30/2/2024 10:00",
            "1/3/2024 24:00",
            "1/3/2024 9:60",
        ] {
            assert_eq!(moment(text), None, "{text}");
        }
    }
}
