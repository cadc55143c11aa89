//! The filter, tabs, paging and export that both logs share.

use banyan_reports::Format;
use banyan_wire::v1::ErrorDetail;
use maud::{Html, html};

use super::{AUDITORS, pickers, reads, words, writes};
use crate::filter::{self, Filter, Output};
use crate::form::Field;
use crate::{Input, Page, Reply, download, ui};

pub(super) const READS: &str = "/console/audit";
pub(super) const CHANGES: &str = "/console/audit/changes";
pub(super) const VERIFY: &str = "/console/audit/verify";
const PAGE_SIZE: u32 = 50;
const FILTERS: [&str; 8] = [
    "pin",
    "principal",
    "since_ms",
    "until_ms",
    "outcome",
    "organisation",
    "operation",
    "command",
];

/// A message key and a value. A download has one column for each.
pub(super) type Item = (&'static str, String);

/// One record. On screen, each group of items is a cell, headed by its first key.
pub(super) struct Row {
    pub(super) groups: [Vec<Item>; 6],
    pub(super) refused: bool,
    /// Stable names and numbers, for downloads only.
    pub(super) codes: Vec<Item>,
}

impl Row {
    fn items(self) -> impl Iterator<Item = Item> {
        self.groups.into_iter().flatten().chain(self.codes)
    }
}

pub(super) struct Listing {
    /// Why records may be missing; usually empty.
    pub(super) gap: String,
    /// The row of an empty record, for its keys.
    pub(super) blank: Row,
    pub(super) rows: Vec<Row>,
    pub(super) cursor: String,
}

/// Each tab posts the filters, so that they stay out of the URL.
pub(super) fn tabs(page: &Page, input: &Input) -> Html {
    html! {
        form.log-tabs method="post" aria-label=(page.t("audit.title")) {
            (kept(input, &[]))
            @for (key, path) in [("audit.reads", READS), ("audit.changes", CHANGES), ("audit.verify", VERIFY)] {
                button formaction=(path) aria-current=[(page.uri.path() == path).then_some("page")] { (page.t(key)) }
            }
        }
    }
}

/// The filters that have no control among `fields`.
pub(super) fn kept(input: &Input, fields: &[Field]) -> Html {
    html! {
        @for name in FILTERS {
            @if input.checked(name) && fields.iter().all(|it| it.name != name) { (ui::hidden(&format!("kept_{name}"), input.get(name))) }
        }
    }
}

/// Reads the filters that [`kept`] passed on.
pub(super) fn restore(input: &mut Input) {
    for name in FILTERS {
        let value = input.get(&format!("kept_{name}")).to_owned();
        if !value.is_empty() {
            input.set(name, value);
        }
    }
}

pub(super) async fn show(page: Page, mut input: Input) -> Reply {
    page.require(AUDITORS)?;
    restore(&mut input);
    let is_reads = page.uri.path() == READS;
    let outcomes: &[&str] = if is_reads {
        &["answered", "refused"]
    } else {
        &["accepted", "replayed", "refused"]
    };
    if input.checked("outcome") && !outcomes.contains(&input.get("outcome")) {
        input.set("outcome", outcomes[0]);
    }
    let outcomes = outcomes
        .iter()
        .map(|&it| (it.to_owned(), page.label("audit", it).to_owned()));
    let account = Box::pin(pickers::account(&page, &input)).await;
    let mut fields = vec![
        pickers::person(&page),
        account,
        Field::text("since_ms", "audit.since"),
        Field::text("until_ms", "audit.until"),
        Field::select("outcome", "audit.result", outcomes.collect()),
    ];
    if is_reads {
        fields.push(Field::select(
            "operation",
            "audit.operation",
            words::operations(&page),
        ));
        fields.push(Box::pin(pickers::organisation(&page)).await);
    } else {
        fields.push(Field::select(
            "command",
            "audit.operation",
            words::commands(&page),
        ));
    }
    let result = match download::format(&input) {
        Some(format) => download::in_turn(Box::pin(export(&page, &input, format))).await,
        None => list(&page, &input, input.get("cursor"), PAGE_SIZE)
            .await
            .map(|it| Output::Shown(table(&page, &input, &it))),
    };
    let buttons = html! {
        button.button { (page.t("audit.search")) }
        (download::buttons(&page))
        (kept(&input, &fields))
        small.muted { (page.tf("audit.recorded", &[&page.number(download::ROWS_MAX as u64)])) }
    };
    Ok(Filter {
        title: "audit.title",
        tabs: tabs(&page, &input),
        fields,
        buttons,
    }
    .render(&page, &input, result))
}

async fn list(
    page: &Page,
    input: &Input,
    cursor: &str,
    limit: u32,
) -> Result<Listing, ErrorDetail> {
    match page.uri.path() {
        READS => reads::list(page, input, cursor, limit).await,
        _ => writes::list(page, input, cursor, limit).await,
    }
}

/// Every matching record. If a site has not reported, the file's name and last row say so.
async fn export(page: &Page, input: &Input, format: Format) -> Result<Output, ErrorDetail> {
    let mut listing = list(page, input, "", 1_000).await?;
    let heads = Vec::from_iter(listing.blank.items().map(|it| it.0));
    let (gap, mut rows) = (listing.gap, Vec::new());
    loop {
        rows.extend(
            listing
                .rows
                .into_iter()
                .map(|row| Vec::from_iter(row.items().map(|it| it.1))),
        );
        download::check_size(page, rows.len())?;
        if listing.cursor.is_empty() {
            break;
        }
        listing = list(page, input, &listing.cursor, 1_000).await?;
    }
    let mut name = if page.uri.path() == READS {
        "reads"
    } else {
        "changes"
    }
    .to_owned();
    if !gap.is_empty() {
        name += "-partial";
        let mut note = vec![gap];
        note.resize(heads.len(), String::new());
        rows.push(note);
    }
    download::table(page, &name, format, &heads, rows, 0..0)
        .await
        .map(Output::File)
}

fn table(page: &Page, input: &Input, listing: &Listing) -> Html {
    let heads = listing.blank.groups.each_ref().map(|it| page.t(it[0].0));
    let item = |row: &Row, at, (key, value): &Item| {
        html! {
            @match *key {
                "audit.result" => span.tag.good[!row.refused].bad[row.refused] { (value) },
                _ if at == 0 || value.is_empty() => (value),
                "audit.site" | "audit.role" | "audit.body" | "audit.entry" | "field.reason" => .muted { (value) },
                _ => .muted { (page.t(key)) ": " (value) },
            }
        }
    };
    let rows = html! {
        @for row in &listing.rows {
            tr { @for group in &row.groups { td { div { @for (at, it) in group.iter().enumerate() { (item(row, at, it)) } } } } }
        }
    };
    html! {
        @if !listing.gap.is_empty() { p.notice.warn role="status" { (listing.gap) } }
        @if page.uri.path() == CHANGES && input.checked("organisation") { p.notice { (page.t("audit.no_organisation")) } }
        @if listing.rows.is_empty() {
            p.empty { (page.t(if listing.cursor.is_empty() { "audit.none" } else { "audit.none_here" })) }
        } @else {
            .log { (ui::table(page.t("audit.title"), &heads, rows)) }
        }
        (filter::next_page(page, input, "audit.older", &listing.cursor, 0))
    }
}
