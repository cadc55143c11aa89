//! A unit's review tasks and data quality counts.

use banyan_domain::{CalendarDate, Timestamp};
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, ErrorDetail, TaskKind};
use maud::{Markup, html};

use super::{OFFICES, events};
use crate::{Input, Page, Reply, person, ui};

const PAGE_SIZE: u32 = 200;
/// Stays and absences are listed this long before they end.
const NOTICE_DAYS: u16 = 15;

pub(super) async fn list(page: Page, input: Input) -> Reply {
    page.require(OFFICES)?;
    let unit = match page.actor().role.area() {
        Some(area) if !input.checked("unit") => area.as_str().to_owned(),
        _ => input.get("unit").to_owned(),
    };
    let counts = page
        .call(v1::CountResidentsRequest {
            unit: unit.clone(),
            quality: true,
            consistency: None,
        })
        .await?;
    page.saw(counts.as_of.as_ref());
    let queue = if unit.is_empty() {
        html! { p { (page.t("tasks.choose")) } }
    } else {
        match scan(&page, &unit, input.get("cursor")).await {
            Ok(found) => queue(&page, &found),
            Err(detail) => html! { p.notice.bad { (page.error_text(&detail)) } },
        }
    };
    let heads = [
        "tasks.unit",
        "tasks.residents",
        "tasks.incomplete",
        "tasks.findings",
        "tasks.duplicates",
    ]
    .map(|key| page.t(key));
    let figures = |row: &v1::UnitQuality| {
        [
            row.unit.as_ref().map_or(0, |unit| unit.residents),
            row.incomplete,
            row.with_findings,
            row.open_duplicates,
        ]
    };
    let parts: Vec<_> = counts
        .quality
        .iter()
        .skip(1)
        .filter_map(|row| Some((row.unit.as_ref()?, figures(row))))
        .collect();
    let body = html! {
        (tabs(&page))
        h2 { @if unit.is_empty() { (page.t("tasks.country")) } @else { (page.unit_name(&unit)) } }
        .grid {
            @for (figure, label) in counts.quality.first().into_iter().flat_map(figures).zip(&heads[1..]) {
                .stat { strong { (page.number(figure)) } span { (label) } }
            }
        }
        (queue)
        @if !parts.is_empty() {
            h2 { (page.t("tasks.by_unit")) }
            .unit-counts { (ui::table(page.t("tasks.by_unit"), &heads, html! {
                @for (part, figures) in &parts {
                    tr {
                        td { a href={ "?unit=" (part.unit) } { (page.unit_name(&part.unit)) } }
                        @for figure in figures { td { (page.number(*figure)) } }
                    }
                }
            })) }
        }
    };
    Ok(page.render(page.t("tasks.title"), body))
}

pub(super) fn tabs(page: &Page) -> Markup {
    html! {
        nav.tabs aria-label=(page.t("tasks.title")) {
            @for (path, label) in [("/console/tasks", "tasks.records"), ("/console/tasks/requests", "tasks.requests")] {
                a href=(path) aria-current=[(page.uri.path() == path).then_some("page")] { (page.t(label)) }
            }
        }
    }
}

async fn scan(
    page: &Page,
    unit: &str,
    cursor: &str,
) -> Result<v1::ScanPersonsResponse, ErrorDetail> {
    let by = CalendarDate::in_viet_nam(Timestamp(page.now_ms())).days_later(NOTICE_DAYS);
    let request = match hex::decode(cursor) {
        Ok(cursor) if !cursor.is_empty() => v1::ScanPersonsRequest {
            cursor: cursor.into(),
            ..Default::default()
        },
        _ => v1::ScanPersonsRequest {
            unit: unit.to_owned(),
            tasks_by: Some(date_to_wire(by)),
            page_size: PAGE_SIZE,
            purpose: page.purpose(),
            ..Default::default()
        },
    };
    let response = page.call(request).await?;
    page.saw(response.as_of.as_ref());
    Ok(response)
}

fn queue(page: &Page, found: &v1::ScanPersonsResponse) -> Markup {
    let heads = ["tasks.task", "field.name", "tasks.due", "tasks.action"].map(|key| page.t(key));
    let rows = html! {
        @for (task, subject) in found.tasks.iter().zip(&found.persons) {
            tr {
                td { (person::word(page, task.kind().as_str_name())) br; small.muted { (task.other) } }
                td { (person::link(subject)) br; small.muted { (person::number(subject)) } }
                td { @if task.by.is_some() { (ui::date(task.by.as_ref())) } @else { (page.t("tasks.now")) } }
                td { ul.task-actions { (actions(page, task.kind(), subject.person_id)) } }
            }
        }
    };
    html! {
        @if found.tasks.is_empty() && found.cursor.is_empty() {
            p.empty { (page.t("tasks.none")) }
        } @else {
            (ui::table(page.t("tasks.records"), &heads, rows))
        }
        @if !found.cursor.is_empty() {
            form method="post" { button.button.secondary name="cursor" value=(hex::encode(&found.cursor)) { (page.t("tasks.next")) } }
        }
    }
}

fn actions(page: &Page, kind: TaskKind, id: u64) -> Markup {
    let link = |path: &str, label: &str| html! { li { a href={ (ui::person_path(id)) (path) } { (page.t(label)) } } };
    match kind {
        TaskKind::StayEnds => events::links(page, &["stay", "end-stay"], Some(id)),
        TaskKind::AbsenceEnds => events::links(page, &["absence", "end-absence"], Some(id)),
        TaskKind::HeadMissing => events::links(page, &["head"], Some(id)),
        TaskKind::MayBeDuplicate => link("/duplicate", "tasks.compare"),
        TaskKind::VoidRequested => link("/history", "tasks.void"),
        TaskKind::DeathRecordedElsewhere | TaskKind::FormsDisagree | TaskKind::Unspecified => {
            link("/correct", "tasks.review")
        }
    }
}
