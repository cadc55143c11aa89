//! The monthly report and the data quality report.

use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use super::frame::{self, REPORTS};
use crate::filter::{Filter, Output};
use crate::form::Field;
use crate::{Input, Page, Reply, download, ui};

const MONTHLY: [&str; 8] = [
    "report.code",
    "map.unit",
    "report.opening",
    "map.births",
    "map.deaths",
    "report.moved_in",
    "report.moved_out",
    "report.closing",
];
const ORIGIN: [&str; 4] = [
    "report.origin_month",
    "report.origin_node",
    "report.origin_entry",
    "report.origin_staleness",
];
const QUALITY: [&str; 6] = [
    "report.code",
    "map.unit",
    "report.residents",
    "map.incomplete",
    "map.with_findings",
    "map.open_duplicates",
];

/// A unit and its counts. The last line of a table is the total.
struct Line {
    unit: String,
    name: String,
    counts: Vec<i64>,
}

fn form(page: &Page, input: &Input, title: &'static str, fields: Vec<Field>) -> Filter {
    let buttons = html! { button.button { (page.t("map.update")) } (download::buttons(page)) };
    Filter {
        title,
        tabs: frame::tabs(page, input, "report.reports", REPORTS),
        fields,
        buttons,
    }
}

pub(super) async fn monthly(page: Page, mut input: Input) -> Reply {
    let fields = vec![
        frame::unit_field(&page, &mut input)?,
        frame::month_field(&page, &mut input),
    ];
    let result = month(&page, &input).await;
    Ok(form(&page, &input, "report.monthly", fields).render(&page, &input, result))
}

async fn month(page: &Page, input: &Input) -> Result<Output, ErrorDetail> {
    let current = (page.today().year, page.today().month);
    let (year, month) = frame::month(page, input)?;
    let unit = input.get("unit");
    let report = page
        .call(v1::GetMonthlyReportRequest {
            unit: unit.to_owned(),
            year,
            month,
            consistency: None,
        })
        .await?;
    page.saw(report.as_of.as_ref());
    let lines = named(
        page,
        report.parts.into_iter().chain(report.total).map(|it| Line {
            counts: vec![
                it.opening,
                it.births,
                it.deaths,
                it.moved_in,
                it.moved_out,
                it.closing,
            ],
            unit: it.unit,
            name: it.name,
        }),
    );
    if let Some(format) = download::format(input) {
        let name = format!("monthly-{year}-{month:02}-{unit}");
        let (as_of, unknown) = (report.as_of.as_ref(), page.t("report.unknown"));
        let origin = banyan_reports::origin((year, month), as_of, ui::exact_time, unknown);
        let mut rows = cells(lines);
        for row in &mut rows {
            row.extend_from_slice(&origin);
        }
        let heads = [&MONTHLY[..], &ORIGIN[..]].concat();
        return download::table(page, &name, format, &heads, rows, 2..MONTHLY.len())
            .await
            .map(Output::File);
    }
    let shown = format!("{month:02}/{year}");
    Ok(Output::Shown(html! {
        (frame::heading(page, unit, &page.tf("report.of_month", &[&shown]), true))
        @if (year, month) == current { p.notice { (page.t("report.month_open")) } }
        (table(page, &MONTHLY, &lines, &format!("/console/reports?month={shown}&"), &[]))
        p.muted { (page.t("report.monthly_note")) }
        .report-signatures { p { (page.t("report.author")) } p { (page.t("report.chief")) } }
    }))
}

pub(super) async fn quality(page: Page, mut input: Input) -> Reply {
    let fields = vec![frame::unit_field(&page, &mut input)?];
    let unit = input.get("unit");
    let counts = frame::counts(&page, unit).await?;
    if let Some(format) = download::format(&input) {
        let rows = cells(quality_lines(&page, &counts));
        return Ok(download::table(
            &page,
            &format!("quality-{unit}"),
            format,
            &QUALITY,
            rows,
            2..6,
        )
        .await?);
    }
    let total = counts.first().cloned().unwrap_or_default();
    let kinds = [
        ("report.missing", "incomplete", total.missing),
        ("field.findings", "findings", total.findings),
    ];
    let body = html! {
        (frame::heading(&page, unit, "", true))
        (by_unit(&page, &counts))
        @for (title, list, counts) in kinds.iter().filter(|it| !it.2.is_empty()) {
            .report-figures { (ui::table(page.t(title), &[page.t(title), page.t("report.records")], html! {
                @for it in counts {
                    tr {
                        th scope="row" { (frame::measure(&page, &it.name)) }
                        td { a href={ "/console/lists/" (list) "?unit=" (unit) "&only=" (it.name) } { (page.number(it.count)) } }
                    }
                }
            })) }
        }
    };
    Ok(
        form(&page, &input, "report.quality", fields).render(
            &page,
            &input,
            Ok(Output::Shown(body)),
        ),
    )
}

/// The quality counts of each subunit, linked to their lists.
pub(super) fn by_unit(page: &Page, counts: &[v1::UnitQuality]) -> Html {
    let lists = ["residents", "incomplete", "findings", "duplicates"];
    table(
        page,
        &QUALITY,
        &quality_lines(page, counts),
        "/console/reports/quality?",
        &lists,
    )
}

fn quality_lines(page: &Page, counts: &[v1::UnitQuality]) -> Vec<Line> {
    let line = |it: &v1::UnitQuality| {
        let v1::UnitCount {
            unit,
            name,
            residents,
        } = it.unit.clone().unwrap_or_default();
        let counts = [
            residents,
            it.incomplete,
            it.with_findings,
            it.open_duplicates,
        ];
        Line {
            unit,
            name,
            counts: counts.map(|it| it as i64).into(),
        }
    };
    let Some((total, parts)) = counts.split_first() else {
        return Vec::new();
    };
    let (total, mut lines) = (line(total), Vec::from_iter(parts.iter().map(line)));
    if !lines.is_empty() {
        let rest =
            |(at, all): (usize, &i64)| all - lines.iter().map(|it| it.counts[at]).sum::<i64>();
        let counts = total.counts.iter().enumerate().map(rest).collect();
        lines.push(Line {
            unit: String::new(),
            name: String::new(),
            counts,
        });
    }
    named(
        page,
        lines
            .into_iter()
            .filter(|it| it.counts[0] > 0)
            .chain([total]),
    )
}

/// Names the total and the line of addresses in no subunit.
fn named(page: &Page, lines: impl Iterator<Item = Line>) -> Vec<Line> {
    let mut lines = Vec::from_iter(lines);
    for (at, line) in lines.iter_mut().rev().enumerate() {
        if at == 0 {
            line.name = page.tf("report.total", &[&frame::unit_title(page, &line.unit)]);
        } else if line.unit.is_empty() {
            line.name = page.t("map.remainder").to_owned();
        }
    }
    lines
}

fn cells(lines: Vec<Line>) -> Vec<Vec<String>> {
    let row = |it: Line| {
        [it.unit, it.name]
            .into_iter()
            .chain(it.counts.iter().map(i64::to_string))
            .collect()
    };
    lines.into_iter().map(row).collect()
}

/// Links each subunit to `path`, and each count to the list of its column.
fn table(page: &Page, heads: &[&str], lines: &[Line], path: &str, lists: &[&str]) -> Html {
    let heads = Vec::from_iter(heads[1..].iter().map(|key| page.t(key)));
    let number = |count: i64| html! { @if count < 0 { "−" } (page.number(count.unsigned_abs())) };
    let rows = html! {
        @for (at, line) in lines.iter().enumerate() {
            @let is_total = at + 1 == lines.len();
            tr.total[is_total] {
                th scope="row" { @if is_total || line.unit.is_empty() { (line.name) } @else { a href={ (path) "unit=" (line.unit) } { (line.name) } } }
                @for (column, &count) in line.counts.iter().enumerate() {
                    td {
                        @if let Some(list) = lists.get(column).filter(|_| count > 0 && !line.unit.is_empty()) {
                            a href={ "/console/lists/" (list) "?unit=" (line.unit) } { (number(count)) }
                        } @else { (number(count)) }
                    }
                }
            }
        }
    };
    html! { .report-figures { (ui::table(page.t("map.units"), &heads, rows)) } }
}
