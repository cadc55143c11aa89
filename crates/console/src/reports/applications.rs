//! The monthly report of applications: their number, their share and the days that they took.

use std::collections::BTreeMap;

use banyan_wire::v1::{self, ApplicationFigures as Figures, ErrorDetail};
use maud::{Html, html};

use super::frame::{self, REPORTS};
use crate::filter::{Filter, Output};
use crate::i18n::Language;
use crate::{Input, Page, Reply, download, ui};

const TITLE: &str = "report.applications";
const COUNTS: [&str; 6] = [
    "report.filed",
    "report.decided",
    "report.refused",
    "report.decided_late",
    "report.registered",
    "report.online",
];

pub(super) async fn show(page: Page, mut input: Input) -> Reply {
    page.require(&["registrar", "centre", "planner"])?;
    let fields = vec![
        frame::unit_choice(&page, &mut input)?,
        frame::month_field(&page, &mut input),
    ];
    let filter = Filter {
        title: TITLE,
        // A planner has no other report.
        tabs: html! { @if page.require(super::OFFICES).is_ok() { (frame::tabs(&page, &input, "report.reports", REPORTS)) } },
        fields,
        buttons: html! { button.button { (page.t("map.update")) } (download::buttons(&page)) },
    };
    let result = Box::pin(report(&page, &input)).await;
    Ok(filter.render(&page, &input, result))
}

async fn report(page: &Page, input: &Input) -> Result<Output, ErrorDetail> {
    let ((year, month), unit) = (frame::month(page, input)?, input.get("unit"));
    let request = v1::GetApplicationReportRequest {
        year,
        month,
        unit: unit.to_owned(),
        consistency: None,
    };
    let mut report = page.call(request).await?;
    page.saw(report.as_of.as_ref());
    // A ward's only part repeats its totals.
    if report.parts.iter().all(|it| it.unit.is_empty()) {
        report.parts.clear();
    }
    if let Some(format) = download::format(input) {
        let total = page.tf("report.total", &[&frame::unit_title(page, unit)]);
        let parts = report
            .parts
            .iter()
            .map(|it| cells(page, &it.unit, part_name(page, &it.unit), it));
        let totals = report
            .totals
            .iter()
            .map(|it| cells(page, unit, total.clone(), it));
        let heads = [
            &["report.code", "map.unit", "report.procedure"][..],
            &COUNTS[..],
            &["report.days"][..],
        ]
        .concat();
        let (name, rows) = (
            format!("applications-{year}-{month:02}-{unit}"),
            Vec::from_iter(parts.chain(totals)),
        );
        let file = download::table(page, &name, format, &heads, rows, 3..heads.len());
        return file.await.map(Output::File);
    }
    let shown = format!("{month:02}/{year}");
    let mut units = BTreeMap::<&str, Vec<&Figures>>::new();
    for part in &report.parts {
        units.entry(&part.unit).or_default().push(part);
    }
    let by_procedure = report
        .totals
        .iter()
        .map(|it| (html! { (page.t(it.procedure().as_str_name())) }, vec![it]));
    let by_unit = units.into_iter().map(|(code, figures)| {
        let name = part_name(page, code);
        let path = format!("{}?month={shown}&unit={code}", page.uri.path());
        (
            html! { @if code.is_empty() { (name) } @else { a href=(path) { (name) } } },
            figures,
        )
    });
    Ok(Output::Shown(html! {
        (frame::heading(page, unit, &page.tf("report.of_month", &[&shown]), true))
        @if (year, month) == (page.today().year, page.today().month) { p.notice { (page.t("report.month_open")) } }
        @if report.rounded_to > 0 { p.notice { (page.tf("report.rounded", &[&report.rounded_to])) } }
        (table(page, "report.procedure", by_procedure.collect(), unit))
        @if !report.parts.is_empty() { (table(page, "map.unit", by_unit.collect(), unit)) }
        p.muted { (page.t("report.applications_note")) }
    }))
}

fn part_name(page: &Page, code: &str) -> String {
    match code {
        "" => page.t("report.own_office").to_owned(),
        code => page.unit_name(code),
    }
}

/// The values of [`COUNTS`], and then the working days of all decisions.
const fn values(it: &Figures) -> [u64; 7] {
    [
        it.filed,
        it.decided,
        it.refused,
        it.late,
        it.registered,
        it.registered_online,
        it.working_days,
    ]
}

fn cells(page: &Page, code: &str, name: String, figures: &Figures) -> Vec<String> {
    let procedure = page.t(figures.procedure().as_str_name());
    let labels = [code.to_owned(), name, procedure.to_owned()];
    labels
        .into_iter()
        .chain(values(figures).map(|it| it.to_string()))
        .collect()
}

/// One row for each group of figures, and their total.
fn table(page: &Page, title: &str, groups: Vec<(Html, Vec<&Figures>)>, unit: &str) -> Html {
    let row = |name: &Html, figures: &[&Figures]| {
        let sums: [u64; 7] =
            std::array::from_fn(|at| figures.iter().map(|it| values(it)[at]).sum());
        let [_, decided, _, _, registered, online, days] = sums;
        html! {
            th scope="row" { (name) }
            @for count in &sums[..COUNTS.len()] { td { (page.number(*count)) } }
            td { (ratio(page.language, online * 100, registered, "%")) }
            td { (ratio(page.language, days, decided, "")) }
        }
    };
    let all = Vec::from_iter(groups.iter().flat_map(|it| it.1.iter().copied()));
    let total = html! { (page.tf("report.total", &[&frame::unit_title(page, unit)])) };
    let rows = html! {
        @for (name, figures) in &groups { tr { (row(name, figures)) } }
        tr.total { (row(&total, &all)) }
    };
    let heads = [
        &[title][..],
        &COUNTS[..],
        &["report.share", "report.mean_days"][..],
    ]
    .concat();
    let heads = Vec::from_iter(heads.into_iter().map(|key| page.t(key)));
    html! { .report-figures { (ui::table(page.t(title), &heads, rows)) } }
}

/// A quotient rounded to one decimal, or a dash if there is nothing to divide by.
fn ratio(language: Language, part: u64, whole: u64, suffix: &str) -> String {
    let Some(tenths) = (part * 10 + whole / 2).checked_div(whole) else {
        return "–".to_owned();
    };
    let point = if language == Language::English {
        '.'
    } else {
        ','
    };
    format!("{}{point}{}{suffix}", tenths / 10, tenths % 10)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ratio_is_rounded_and_needs_a_whole() {
        assert_eq!(ratio(Language::English, 200, 3, "%"), "66.7%");
        assert_eq!(ratio(Language::Vietnamese, 5, 2, ""), "2,5");
        assert_eq!(ratio(Language::English, 0, 0, "%"), "–");
    }
}
