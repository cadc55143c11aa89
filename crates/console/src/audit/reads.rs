//! The access log: reads and refusals.

use banyan_domain::sharing::directory::EntryKind;
use banyan_service::pipeline::long_work::Size;
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use super::log::{Listing, Row};
use super::{period, words};
use crate::{Input, Page, ui};

pub(super) async fn list(
    page: &Page,
    input: &Input,
    cursor: &str,
    limit: u32,
) -> Result<Listing, ErrorDetail> {
    let (since_ms, until_ms) = period::of(input)?;
    let request = v1::ListAccessRequest {
        pin: input.digits("pin"),
        principal: input.get("principal").to_owned(),
        organisation: input.get("organisation").to_owned(),
        outcome: input.get("outcome").to_owned(),
        operation: input.get("operation").to_owned(),
        since_ms,
        until_ms,
        limit,
        cursor: cursor.to_owned(),
        purpose: page.purpose(),
    };
    let mut listed = page.call(request).await?;
    listed
        .unreported
        .retain(|it| until_ms == 0 || it.reported_until_ms < until_ms);
    let size = Size::Records(listed.records.len());
    let describe = || Vec::from_iter(listed.records.into_iter().map(|it| row(page, it)));
    let rows = page.compute(size, describe).await;
    Ok(Listing {
        gap: gap(page, &listed.unreported),
        blank: row(page, v1::AccessEntry::default()),
        rows,
        cursor: listed.cursor,
    })
}

fn row(page: &Page, entry: v1::AccessEntry) -> Row {
    let when = |shown: bool, text: String| if shown { text } else { String::new() };
    let data = |names: &[String]| {
        ui::join(
            "; ",
            names
                .iter()
                .map(|it| words::data(page.language, it).unwrap_or(it)),
        )
    };
    let site = page.service().site_title(&entry.site);
    let body = page
        .service()
        .directory_title(EntryKind::Organisation, &entry.organisation);
    let refused = entry.outcome != "answered";
    let reason = match refused {
        true => words::refusal(page, &entry.outcome),
        false => when(entry.mismatch, page.t("audit.mismatch").to_owned()),
    };
    let purpose = words::purpose(page, &entry);
    let groups = [
        vec![
            ("audit.time", ui::exact_time(entry.time_ms)),
            ("audit.site", site.to_owned()),
        ],
        vec![
            ("audit.account", entry.principal),
            (
                "audit.role",
                ui::join(
                    " · ",
                    [
                        page.label("role", &entry.role),
                        &page.unit_name(&entry.area),
                    ],
                ),
            ),
            (
                "audit.body",
                body.map_or(entry.organisation.clone(), |it| {
                    format!("{it} ({})", entry.organisation)
                }),
            ),
            ("audit.with", entry.other_officer),
        ],
        vec![
            (
                "audit.operation",
                page.label("operation", &entry.operation).to_owned(),
            ),
            ("audit.released", data(&entry.released)),
            ("audit.checked", data(&entry.checked)),
        ],
        vec![
            ("field.pin", entry.pins.join(", ")),
            (
                "audit.persons",
                when(
                    entry.persons as usize > entry.pins.len(),
                    entry.persons.to_string(),
                ),
            ),
        ],
        vec![
            ("audit.purpose", purpose),
            ("audit.case_number", entry.case_number),
            (
                "audit.hidden",
                when(
                    entry.hidden_until_ms > page.now_ms(),
                    ui::time(entry.hidden_until_ms),
                ),
            ),
        ],
        vec![
            (
                "audit.result",
                page.t(if refused {
                    "audit.refused"
                } else {
                    "audit.answered"
                })
                .to_owned(),
            ),
            ("field.reason", reason),
            (
                "audit.suppressed",
                when(entry.suppressed > 0, entry.suppressed.to_string()),
            ),
        ],
    ];
    let codes = vec![
        ("audit.id", entry.id),
        ("audit.operation_code", entry.operation),
        ("audit.result_code", entry.outcome),
        ("audit.purpose_code", entry.purpose),
        ("audit.request_id", entry.request_id),
    ];
    Row {
        groups,
        refused,
        codes,
    }
}

fn gap(page: &Page, sites: &[v1::UnreportedSite]) -> String {
    let name = |site: &v1::UnreportedSite| match site.reported_until_ms {
        0 => site.title.clone(),
        time => format!(
            "{} ({})",
            site.title,
            page.tf("shell.from", &[&ui::time(time)])
        ),
    };
    match sites {
        [] => String::new(),
        _ => page.tf(
            "audit.unreported",
            &[&ui::join(", ", sites.iter().map(name))],
        ),
    }
}

/// Warns that a list may lack the recent reads of some sites.
pub(crate) fn unreported(page: &Page, sites: &[v1::UnreportedSite]) -> Html {
    html! { @if !sites.is_empty() { p.notice.warn role="status" { (gap(page, sites)) } } }
}
