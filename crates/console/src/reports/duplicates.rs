//! Compares the residents of a unit with each other, and lists probable duplicates.

use banyan_reports::duplicates::{self, Level, Pair, Records, Status, learn_wards};
use banyan_service::pipeline::long_work::Size;
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use super::frame::{self, REPORTS};
use super::scan::Scan;
use crate::filter::{self, Filter, Output};
use crate::form::Field;
use crate::{Input, Page, Reply, download, ui};

const PAGE_SIZE: usize = 100;
const HISTORIES_MAX: usize = 1_000;
const HEADS: [&str; 7] = [
    "report.record",
    "report.other_record",
    "report.probability",
    "report.same",
    "report.similar",
    "report.different",
    "field.status",
];

pub(super) async fn show(page: Page, mut input: Input) -> Reply {
    input.suggest("threshold", 50);
    let fields = vec![
        frame::unit_field(&page, &mut input)?,
        Field::text("born_from", "report.born_from"),
        Field::text("born_until", "report.born_until"),
        Field::text("threshold", "report.threshold"),
        Field::check("dismissed", "report.with_dismissed"),
    ];
    let result = match input.posted {
        true => download::in_turn(Box::pin(search(&page, &input))).await,
        false => Ok(Output::Shown(html! { p { (page.t("report.scan_lead")) } })),
    };
    let buttons = html! { button.button { (page.t("report.compare")) } (download::buttons(&page)) };
    let tabs = frame::tabs(&page, &input, "report.reports", REPORTS);
    Ok(Filter {
        title: "report.scan",
        tabs,
        fields,
        buttons,
    }
    .render(&page, &input, result))
}

async fn load(page: &Page, input: &Input) -> Result<Records, ErrorDetail> {
    let year = |name, default| match input.get(name) {
        "" => Ok(default),
        text => text
            .parse()
            .ok()
            .filter(|it| (1000..=9999).contains(it))
            .ok_or_else(|| filter::invalid(name, "filter_year")),
    };
    let years = year("born_from", 0)?..=year("born_until", u32::MAX)?;
    if years.is_empty() {
        return Err(filter::invalid("born_until", "filter_order"));
    }
    let unit = input.get("unit");
    if years == (0..=u32::MAX) {
        let counts = frame::counts(page, unit).await?;
        let total = counts.first().and_then(|it| it.unit.as_ref());
        download::check_size(page, total.map_or(0, |it| it.residents as usize))?;
    }
    let mut records = Records::default();
    // The national scan is by PIN, so those who await one are read first.
    let passes: &[(bool, &str)] = match unit {
        "" => &[(true, ""), (false, ""), (false, "deceased_without_pin")],
        _ => &[(false, "")],
    };
    for &(due, only) in passes {
        let request = v1::ScanPersonsRequest {
            unit: unit.to_owned(),
            due,
            only: only.to_owned(),
            purpose: page.purpose(),
            ..Default::default()
        };
        let mut scan = Scan::new(page, &request);
        while let Some(found) = scan.next().await? {
            learn_wards(page, &mut records, &found.persons).await?;
            let add = || records.add_born_in(&years, &found.persons);
            page.compute(Size::Records(found.persons.len()), add).await;
            download::check_size(page, records.table().records() as usize)?;
        }
    }
    Ok(records)
}

async fn search(page: &Page, input: &Input) -> Result<Output, ErrorDetail> {
    let percent = input.get("threshold").replace(',', ".").parse::<f64>().ok();
    let percent = percent
        .filter(|it| (0.1..=99.9).contains(it))
        .ok_or_else(|| filter::invalid("threshold", "filter_percent"))?;
    let mut records = load(page, input).await?;
    let history = v1::GetHistoryRequest {
        purpose: page.purpose(),
        ..Default::default()
    };
    let (mut found, histories) =
        duplicates::search(page, &history, &mut records, percent / 100.0, HISTORIES_MAX).await?;
    found
        .pairs
        .retain(|it| input.checked("dismissed") || records.status(it.records) != Status::Dismissed);
    let is_partial = !found.skipped.is_empty() || histories.unread > 0;
    if let Some(format) = download::format(input) {
        download::check_size(page, found.pairs.len())?;
        let size = Size::Records(found.pairs.len());
        let describe = || Vec::from_iter(found.pairs.iter().map(|it| cells(page, &records, it)));
        let rows = page.compute(size, describe).await;
        let name = format!(
            "duplicate-pairs-{}{}",
            if is_partial { "partial-" } else { "" },
            input.get("unit")
        );
        return download::table(page, &name, format, &HEADS, rows, 0..0)
            .await
            .map(Output::File);
    }
    let (seen, pairs) = (input.number::<u32>("seen") as usize, found.pairs.len());
    let rows = html! { @for pair in found.pairs.iter().skip(seen).take(PAGE_SIZE) { (row(page, &records, pair)) } };
    let more = if seen + PAGE_SIZE < pairs { "more" } else { "" };
    Ok(Output::Shown(html! {
        (frame::heading(page, input.get("unit"), "", pairs <= PAGE_SIZE))
        p role="status" { (page.tf("report.compared", &[&page.number(records.table().records().into()), &page.number(pairs as u64)])) }
        @if is_partial { p.notice.warn { (page.t("report.partial")) } }
        @if pairs > 0 { .report-pairs { (ui::table(page.t("report.scan"), &HEADS.map(|key| page.t(key)), rows)) } }
        (filter::next_page(page, input, "report.next", more, seen + PAGE_SIZE))
    }))
}

fn cells(page: &Page, records: &Records, pair: &Pair) -> Vec<String> {
    let mut cells = Vec::from(pair.records.map(|record| {
        let values = records.table().values(record);
        ui::join(
            " · ",
            [
                values[0],
                &ui::join("/", values[1].rsplit('-')),
                &records.identity(record).number(),
            ],
        )
    }));
    cells.push(format!(
        "{}%",
        (pair.score.probability * 100.0).floor().min(99.0)
    ));
    let mut groups = [const { Vec::new() }; 3];
    for evidence in &pair.score.evidence {
        let group = match evidence.level {
            None => continue,
            Some(Level::Exact) => 0,
            Some(Level::Different) => 2,
            Some(_) => 1,
        };
        groups[group].push(page.label("compared", evidence.field));
    }
    cells.extend(groups.map(|it| it.join(", ")));
    let status = match records.status(pair.records) {
        Status::New => "report.unreported",
        Status::Reported => "report.reported",
        Status::Dismissed => "report.dismissed",
    };
    cells.push(page.t(status).to_owned());
    cells
}

fn row(page: &Page, records: &Records, pair: &Pair) -> Html {
    let (cells, both) = (cells(page, records, pair), records.identities(pair.records));
    html! {
        tr {
            @for (one, cell) in both.iter().zip(&cells) { td { a href=(ui::person_path(one.person_id)) { (cell) } } }
            @for cell in &cells[2..6] { td { (cell) } }
            td {
                @if records.status(pair.records) == Status::New {
                    form method="post" action={ "/console/counter/duplicate?person=" (both[0].person_id) } {
                        button.button.secondary name="other_pin" value=(both[1].number()) { (page.t("report.report_pair")) }
                    }
                } @else { (cells[6]) }
            }
        }
    }
}
