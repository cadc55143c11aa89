//! A record as it stood on a past date.

use axum::extract::Path;
use banyan_domain::{CalendarDate, Timestamp};
use banyan_service::access::AsRelatives;
use banyan_wire::person::{date_from_wire, date_to_wire};
use banyan_wire::v1;
use maud::{Html, html};

use super::{OFFICES, family, record};
use crate::form::Field;
use crate::{Failure, Input, Page, Reply, person, ui};

pub(super) async fn show(page: Page, Path(id): Path<u64>, input: Input) -> Reply {
    page.require(OFFICES)?;
    let subject = page.person(id).await?;
    let today = CalendarDate::in_viet_nam(Timestamp(page.now_ms()));
    let day = |name: &str| {
        date_from_wire(&input.date(name)?, "")
            .ok()
            .filter(|it| *it <= today)
    };
    let error = |name: &str| {
        let is_wanted = input.checked(name) || name == "on" && input.checked("known");
        (is_wanted && day(name).is_none()).then(|| page.t("past.bad_date"))
    };
    let content = match (day("on"), error("known")) {
        (Some(on), None) => {
            read(&page, &subject, on, day("known").filter(|it| *it < today)).await?
        }
        _ => html! {},
    };
    let body = html! {
        (record::header(&page, &subject, "/past"))
        form.card autocomplete="off" {
            (Field::date("on", "past.on").render(&page, &input, error("on")))
            (Field::date("known", "past.known").optional().render(&page, &input, error("known")))
            .actions { button.button { (page.t("past.show")) } }
        }
        (content)
    };
    Ok(page.render_bare(page.t("counter.record"), body))
}

async fn read(
    page: &Page,
    subject: &v1::PersonVersion,
    on: CalendarDate,
    known: Option<CalendarDate>,
) -> Result<Html, Failure> {
    let true_on = Some(date_to_wire(on));
    // Zero would mean now.
    let known_at_ms = known.map_or(0, |it| (it.next().midnight_in_viet_nam().get() - 1).max(1));
    let (pin, purpose) = (person::number(subject), page.purpose());
    let as_then = |number: &str| v1::GetPersonRequest {
        place_dates: false,
        inferred: true,
        offers: false,
        number: Some(v1::get_person_request::Number::Pin(number.to_owned())),
        purpose: purpose.clone(),
        known_at_ms,
        true_on,
        consistency: None,
    };
    let Some(then) = page.call(as_then(&pin)).await?.person.map(Box::new) else {
        return Ok(html! { p.empty role="status" { (page.t("past.none")) } });
    };
    let request = v1::GetResidenceRequest {
        pin,
        purpose: purpose.clone(),
        known_at_ms,
        true_on,
        ..Default::default()
    };
    let residence = Box::new(page.call(request).await?.residence.unwrap_or_default());
    let mut relatives = family::Relatives::new();
    for number in family::numbers(&then, &residence) {
        let found = page.call(AsRelatives(as_then(&number))).await?.person;
        relatives.extend(found.map(|relative| (number, relative)));
    }
    let details = record::details(page, &then, &residence, &relatives);
    Ok(html! {
        .notice.warn role="status" {
            h2 { (page.tf("past.notice", &[&ui::date(true_on.as_ref())])) }
            p { (person::identity(&then)) " · " (person::word(page, then.life_status().as_str_name())) }
            @match known {
                Some(day) => p { (page.tf("past.known_notice", &[&ui::date(Some(&date_to_wire(day)))])) },
                None => p { (page.t("past.corrected")) },
            }
        }
        (details)
    })
}
