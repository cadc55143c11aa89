//! Card targets, holidays, the chip size, and whether biometric checks are required.

use axum::extract::Path;
use banyan_domain::CommandName;
use banyan_wire::person::{date_from_wire, date_to_wire};
use banyan_wire::v1::{self, ConfigureCards, CountCardsResponse, MatchingMode, command::Kind};
use maud::html;

use super::{CENTRE, Decision, count, facts, frame, row};
use crate::form::Field;
use crate::{Input, Page, Reply, ui};

/// Fills in one setting, given the current ones.
type Builder = fn(&Page, &mut Input, &CountCardsResponse, &mut ConfigureCards) -> Vec<Field>;

const FORMS: &[(&str, Builder)] = &[
    ("target", target),
    ("holidays", holidays),
    ("chip", chip),
    ("retention", retention),
    ("require", matching::<{ MatchingMode::Required as i32 }>),
    ("suspend", matching::<{ MatchingMode::Suspended as i32 }>),
];

pub(super) async fn show(page: Page, input: Input) -> Reply {
    page.require(CENTRE)?;
    let now = page.call(v1::CountCardsRequest::default()).await?;
    page.saw(now.as_of.as_ref());
    let mode = page
        .call(v1::GetMatchingStatusRequest {})
        .await
        .map(|it| it.mode());
    let button = |action: &str, query: &str| {
        html! { a.button.secondary href={ "/console/admin/cards/" (action) (query) } { (page.label("admin.cards", action)) } }
    };
    let targets = now.provinces.iter().filter(|it| it.target > 0);
    let body = html! {
        .grid {
            @for year in [0, 1].map(|ahead| page.today().year + ahead) {
                @let days = listed(&now.holidays, year);
                section.card {
                    h2 { (page.tf("admin.calendar", &[&year])) }
                    @if days.is_empty() { p.muted { (page.t("admin.no_holidays")) } }
                    (facts(&page, [("admin.holidays", days), ("admin.working_days", listed(&now.working_days, year))]))
                    (button("holidays", &format!("?year={year}")))
                }
            }
        }
        .grid {
            section.card {
                h2 { (page.t("admin.matching")) }
                @match &mode {
                    Ok(MatchingMode::Required) => { p { (page.t("admin.matching_on")) } (button("suspend", "")) }
                    Ok(_) => { p { (page.t("admin.matching_off")) } (button("require", "")) }
                    Err(detail) => { p { (page.error_text(detail)) } }
                }
            }
            section.card { h2 { (page.t("admin.chip_bytes")) } p { (page.number(now.chip_bytes.into())) } (button("chip", "")) }
            section.card { h2 { (page.t("admin.image_retention")) } p { (page.number(now.image_retention_days.into())) } (button("retention", "")) }
        }
        section.card {
            h2 { (page.t("admin.targets")) }
            (ui::summary(targets.map(|it| (it.name.as_str(), page.number(it.target)))))
            (button("target", ""))
        }
    };
    Ok(frame(&page, &input, "admin.cards", body))
}

pub(super) async fn change(page: Page, Path(action): Path<String>, mut input: Input) -> Reply {
    page.require(CENTRE)?;
    let (build, mut settings) = (row(FORMS, &action)?, ConfigureCards::default());
    let now = page.call(v1::CountCardsRequest::default()).await?;
    let decision = Decision {
        title: format!("admin.cards.{action}"),
        command: CommandName::ConfigureCards,
        fields: build(&page, &mut input, &now, &mut settings),
        about: html! { @for it in &settings.holidays { h2 { (page.tf("admin.calendar", &[&it.year])) } } },
        kind: Kind::ConfigureCards(settings.into()),
        then: "/console/admin/cards?saved=1".into(),
    };
    decision.run(&page, &mut input).await
}

fn target(
    page: &Page,
    input: &mut Input,
    _: &CountCardsResponse,
    new: &mut ConfigureCards,
) -> Vec<Field> {
    let provinces = page
        .service()
        .units()
        .map(|known| super::units::below(known.list(), None));
    let (field, cards) = count(input, "targets[0].cards", "admin.target");
    new.targets.push(v1::CardTarget {
        province: input.get("targets[0].province").into(),
        cards,
    });
    vec![
        Field::select(
            "targets[0].province",
            "field.province",
            provinces.unwrap_or_default(),
        ),
        field,
    ]
}

fn chip(
    _: &Page,
    input: &mut Input,
    now: &CountCardsResponse,
    new: &mut ConfigureCards,
) -> Vec<Field> {
    input.suggest("chip_bytes", now.chip_bytes);
    let (field, bytes) = count(input, "chip_bytes", "admin.chip_bytes");
    // Zero would mean no change, instead of being refused as too small.
    new.chip_bytes = bytes.max(1);
    vec![field]
}

fn retention(
    _: &Page,
    input: &mut Input,
    now: &CountCardsResponse,
    new: &mut ConfigureCards,
) -> Vec<Field> {
    input.suggest("image_retention_days", now.image_retention_days);
    let (field, days) = count(input, "image_retention_days", "admin.image_retention");
    new.image_retention_days = Some(days);
    vec![field]
}

fn matching<const MODE: i32>(
    _: &Page,
    _: &mut Input,
    _: &CountCardsResponse,
    new: &mut ConfigureCards,
) -> Vec<Field> {
    new.matching = MODE;
    Vec::new()
}

fn holidays(
    page: &Page,
    input: &mut Input,
    now: &CountCardsResponse,
    new: &mut ConfigureCards,
) -> Vec<Field> {
    input.suggest("year", page.today().year);
    let (year, mut fields) = (input.number("year"), vec![Field::hidden("year")]);
    let lists = [
        ("holidays[0].days", "admin.holidays", &now.holidays),
        (
            "holidays[0].working_days",
            "admin.working_days",
            &now.working_days,
        ),
    ];
    let [days, working_days] = lists.map(|(name, label, stored)| {
        input.suggest(name, listed(stored, year));
        let days = days(input.get(name), year);
        fields.push(
            Field::textarea(name, label)
                .optional()
                .hint("admin.days_hint")
                .refuse_if(days.is_none(), "admin.bad_days"),
        );
        days.unwrap_or_default()
    });
    new.holidays.push(v1::HolidayYear {
        year,
        days,
        working_days,
    });
    fields
}

fn listed(days: &[v1::Date], year: u32) -> String {
    ui::join(
        ", ",
        days.iter()
            .filter(|it| it.year == year)
            .map(|it| ui::date(Some(it))),
    )
}

/// Reads a list of dates, in which the year may be left out.
fn days(text: &str, year: u32) -> Option<Vec<v1::Date>> {
    let full = |text: &str| date_from_wire(&banyan_wire::text::date(text).ok()?, "").ok();
    let days = text.split([',', ';', ' ']).filter(|it| !it.is_empty());
    days.map(|day| {
        full(day)
            .or_else(|| full(&format!("{day}/{year}")))
            .map(date_to_wire)
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_bad_date_refuses_the_list() {
        let read = days("30/4; 2027-05-01, 02/09/2027", 2027).unwrap();
        assert_eq!(listed(&read, 2027), "30/04/2027, 01/05/2027, 02/09/2027");
        for text in ["30/4 29/2", "30/4 - 3/5", "2027", "Tết"] {
            assert_eq!(days(text, 2027), None, "{text}");
        }
    }
}
