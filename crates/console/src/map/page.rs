//! The statistics page of the country or of a unit, and its CSV downloads.

use std::sync::Arc;

use axum::Extension;
use axum::extract::Path;
use axum::http::header;
use axum::response::IntoResponse as _;
use banyan_domain::statistics::FIRST_YEAR;
use banyan_domain::values::Fault;
use banyan_service::pipeline::long_work::Size;
use banyan_wire::json::statistics::{Figures, Statistics};
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use super::choropleth::Map;
use super::indicator::{INDICATORS, Indicator};
use super::{Boundaries, PATH, pyramid};
use crate::{Failure, Input, Page, Reply, ui};

const FLOWS_SHOWN: usize = 10;
const TREND_YEARS: usize = 10;

/// The figures on a page, and the one that shades the map.
pub(super) struct Selection {
    pub(super) statistics: Statistics,
    pub(super) indicator: &'static Indicator,
    /// The figures that are known for the year.
    shown: Vec<&'static Indicator>,
    /// Whether units are sorted by the indicator.
    ranked: bool,
}

impl Selection {
    pub(super) fn link(&self, unit: &str) -> String {
        format!(
            "{PATH}?unit={unit}&year={}&show={}",
            self.statistics.year,
            self.indicator.name()
        )
    }
}

pub(super) async fn show(
    page: Page,
    boundaries: Option<Extension<Arc<Boundaries>>>,
    input: Input,
) -> Reply {
    let response = fetch(&page, &input).await?;
    let indicator = match input.get("show") {
        "" => INDICATORS.first(),
        name => INDICATORS.iter().find(|it| it.name() == name),
    };
    let mut statistics = Statistics::of(&response);
    statistics.drop_coarse_ratios();
    let is_past = statistics.year < response.current_year;
    let shown = Vec::from_iter(INDICATORS.iter().filter(|it| !is_past || it.is_yearly()));
    let indicator = indicator.ok_or(Failure::NotFound)?;
    let selection = Selection {
        statistics,
        indicator: if is_past && !indicator.is_yearly() {
            shown[0]
        } else {
            indicator
        },
        shown,
        ranked: input.checked("ranked"),
    };
    let trend = match is_past || input.checked("trend") {
        true => Some(trend(&page, &selection, response.current_year).await?),
        false => None,
    };
    let map = Map::in_force(&page, boundaries.as_ref().map(|it| &*it.0)).await?;
    page.saw(response.as_of.as_ref());
    let statistics = &selection.statistics;
    let Statistics { total, year, .. } = statistics;
    let is_country = total.unit.is_empty();
    let title = if is_country {
        page.t("map.title").to_owned()
    } else {
        total.name.clone()
    };
    let (code, name) =
        (response.parents.first()).map_or((&total.unit, &total.name), |it| (&it.unit, &it.name));
    let draw = || match is_country {
        true => map.shaded(&page, &selection),
        false => map.locator(&page, code, name),
    };
    let drawn = page.compute(Size::Large, draw).await;
    let body = html! {
        @if !is_country {
            nav.map-trail aria-label=(page.t("map.trail")) {
                a href=(selection.link("")) { (page.t("map.country")) }
                @for unit in &response.parents { a href=(selection.link(&unit.unit)) { (unit.name) } }
            }
        }
        .map-heading { h1 { (title) } (controls(&page, &selection, response.current_year)) }
        @if let Some(step) = statistics.rounded_to { p.notice { (page.tf("map.rounded", &[&step])) } }
        @if is_past {
            p.notice { (page.tf("map.past", &[year])) " " a href={ (PATH) "?unit=" (total.unit) } { (page.t("map.see_today")) } }
        }
        dl.map-totals.past[is_past] {
            @for it in &selection.shown {
                div { dt { (it.title(&page, *year)) } dd { (it.text(&page, statistics, it.value(total))) } }
            }
        }
        .map-charts {
            section.card {
                @if is_country {
                    h2 { (selection.indicator.title(&page, *year)) }
                } @else {
                    h2 { (page.tf("map.location", &[name])) }
                }
                (drawn)
            }
            section.card {
                @if let Some(trend) = trend { (trend) } @else {
                    (heading(&page, statistics, page.t("map.ages"), "ages"))
                    (pyramid::render(&page, statistics))
                    p.muted.map-note { (page.tf("map.ages_note", &[&response.current_year])) }
                    a href={ (selection.link(&total.unit)) "&trend=1" } { (page.t("map.trend")) }
                }
            }
        }
        (units(&page, &selection))
        (flows(&page, statistics))
    };
    Ok(page.render_bare(&title, body))
}

pub(super) async fn export(page: Page, Path(name): Path<String>, input: Input) -> Reply {
    let table = name.parse().map_err(|_| Failure::NotFound)?;
    let response = fetch(&page, &input).await?;
    let statistics = Statistics::of(&response);
    let unit = Some(statistics.total.unit.as_str())
        .filter(|it| !it.is_empty())
        .unwrap_or("vn");
    let position = response.as_of.unwrap_or_default().position;
    let file = format!(
        "attachment; filename=\"{name}-{unit}-{}-at-{position}.csv\"",
        statistics.year
    );
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8"),
        (header::CONTENT_DISPOSITION, &file),
    ];
    // Excel reads UTF-8 only after a byte order mark.
    Ok((headers, format!("\u{feff}{}", statistics.csv(table))).into_response())
}

async fn fetch(page: &Page, input: &Input) -> Result<v1::GetStatisticsResponse, ErrorDetail> {
    let year = match input.get("year") {
        "" => Ok(0),
        text => text.parse(),
    };
    let year =
        year.map_err(|_| ErrorDetail::invalid_fields(&[Fault::new("year", "must be a year")]))?;
    page.call(v1::GetStatisticsRequest {
        unit: input.get("unit").to_owned(),
        year,
        consistency: None,
    })
    .await
}

/// The unit's births, deaths and moves in recent years.
async fn trend(page: &Page, selection: &Selection, last: u32) -> Result<Html, ErrorDetail> {
    let mut years = Vec::new();
    for year in (u32::from(FIRST_YEAR)..=last).rev().take(TREND_YEARS) {
        let unit = selection.statistics.total.unit.clone();
        years.push(Statistics::of(
            &page
                .call(v1::GetStatisticsRequest {
                    unit,
                    year,
                    consistency: None,
                })
                .await?,
        ));
    }
    let yearly = || INDICATORS.iter().filter(|it| it.is_yearly());
    let heads = Vec::from_iter(
        ["map.year"]
            .into_iter()
            .chain(yearly().map(|it| it.0))
            .map(|key| page.t(key)),
    );
    let rows = html! {
        @for one in &years {
            tr.total[one.year == selection.statistics.year] {
                th scope="row" { @if one.year == last { (page.tf("map.so_far", &[&last])) } @else { (one.year) } }
                @for it in yearly() { td { (it.text(page, one, it.value(&one.total))) } }
            }
        }
    };
    Ok(
        html! { h2 { (page.t("map.trend")) } .report-figures { (ui::table(page.t("map.trend"), &heads, rows)) } },
    )
}

fn controls(page: &Page, selection: &Selection, current_year: u32) -> Html {
    let (Statistics { total, year, .. }, shown) =
        (&selection.statistics, selection.indicator.name());
    html! {
        form.map-controls action=(PATH) {
            (ui::hidden("unit", &total.unit))
            label for="show" { (page.t("map.show")) }
            select id="show" name="show" {
                @for it in &selection.shown { option value=(it.name()) selected[it.name() == shown] { (page.t(it.0)) } }
            }
            label for="year" { (page.t("map.year")) }
            select id="year" name="year" {
                @for it in (u32::from(FIRST_YEAR)..=current_year.max(*year)).rev() { option selected[it == *year] { (it) } }
            }
            button.button.secondary { (page.t("map.update")) }
        }
    }
}

fn heading(page: &Page, statistics: &Statistics, title: &str, table: &str) -> Html {
    html! {
        .map-heading {
            h2 { (title) }
            a href={ (PATH) "/csv/" (table) "?unit=" (statistics.total.unit) "&year=" (statistics.year) } {
                (page.t("map.download")) span.visually-hidden { ": " (title) }
            }
        }
    }
}

fn units(page: &Page, selection: &Selection) -> Html {
    let statistics = &selection.statistics;
    let heads = Vec::from_iter(
        ["map.unit"]
            .into_iter()
            .chain(selection.shown.iter().map(|it| it.0))
            .map(|key| page.t(key)),
    );
    let cells = |figures: &Figures| {
        html! {
            @for it in &selection.shown { td { (it.text(page, statistics, it.value(figures))) } }
        }
    };
    let mut parts = Vec::from_iter(
        statistics
            .parts
            .iter()
            .filter(|it| !it.is_empty_remainder()),
    );
    if selection.ranked {
        let value = |it: &Figures| selection.indicator.value(it).unwrap_or(-1.0);
        parts.sort_by(|a, b| value(b).total_cmp(&value(a)));
    }
    let is_past = selection.shown.len() < INDICATORS.len();
    let rows = html! {
        @for part in &parts {
            tr {
                th scope="row" {
                    @if part.unit.is_empty() { (page.t("map.remainder")) }
                    @else { a href=(selection.link(&part.unit)) { (part.name) } }
                }
                (cells(part))
            }
        }
        tr { th scope="row" { (page.t("map.total")) } (cells(&statistics.total)) }
    };
    html! {
        section.map-units id="units" {
            (heading(page, statistics, page.t("map.units"), "units"))
            p.muted.map-note { (page.tf(if is_past { "map.past_note" } else { "map.units_note" }, &[&statistics.year])) }
            @if !selection.ranked && parts.len() > 1 {
                p.no-print { a href={ (selection.link(&statistics.total.unit)) "&ranked=1#units" } { (page.tf("map.rank", &[&page.t(selection.indicator.0)])) } }
            }
            (ui::table(page.t("map.units"), &heads, rows))
        }
    }
}

fn flows(page: &Page, statistics: &Statistics) -> Html {
    let title = page.tf("map.in_year", &[&page.t("map.flows"), &statistics.year]);
    let heads = ["map.origin", "map.destination", "map.moves"].map(|key| page.t(key));
    let rows = html! {
        @for flow in statistics.flows.iter().take(FLOWS_SHOWN) {
            tr { td { (flow.origin_name) } td { (flow.destination_name) } td { (page.number(flow.moves)) } }
        }
    };
    html! {
        section.map-flows {
            (heading(page, statistics, &title, "flows"))
            @if statistics.flows.len() > FLOWS_SHOWN {
                p.muted.map-note { (page.tf("map.flows_note", &[&FLOWS_SHOWN])) }
            }
            @if !statistics.flows.is_empty() { (ui::table(&title, &heads, rows)) }
            @else if let Some(step) = statistics.rounded_to { p.empty { (page.tf("map.small_flows", &[&step])) } }
            @else { p.empty { (page.t("map.no_flows")) } }
        }
    }
}
