//! The centre's view: the open items of every node.

use banyan_wire::v1;
use maud::{Html, html};

use crate::{Page, ui};

const HEADS: [&str; 4] = [
    "outbox.site",
    "outbox.open_items",
    "outbox.review",
    "outbox.oldest",
];
const HOUR_MS: i64 = 3_600_000;

/// Nodes whose counts are unknown come first, and then those with the oldest items.
pub(super) fn table(page: &Page, mut nodes: Vec<v1::NodeOutbox>) -> Html {
    if nodes.is_empty() {
        return html! { p.notice.warn { (page.t("outbox.only_voters")) } };
    }
    nodes.sort_by_key(|it| {
        it.status
            .as_ref()
            .map(|it| (it.open == 0, it.oldest_open_ms))
    });
    let rows = html! { @for outbox in &nodes { tr { (row(page, outbox)) } } };
    html! {
        section id="outboxes" {
            h2 { (page.t("outbox.nodes")) }
            (ui::table(page.t("outbox.nodes"), &HEADS.map(|key| page.t(key)), rows))
        }
    }
}

fn row(page: &Page, outbox: &v1::NodeOutbox) -> Html {
    let counts = outbox.status.as_ref().or(outbox.last_status.as_ref());
    let counts = counts.filter(|it| it.open > 0);
    html! {
        th scope="row" { div { (outbox.site) br; small.muted { (outbox.node) } } }
        @if let Some(status) = &outbox.status {
            td { (page.number(status.open)) }
            td { (page.number(status.needs_review)) }
        } @else {
            td { div {
                strong {
                    @if outbox.last_status.is_some() { (page.tf("outbox.unknown_since", &[&ui::time(outbox.unknown_since_ms)])) }
                    @else { (page.t("outbox.never_reported")) }
                }
                @if let Some(last) = counts { br; small.muted { (page.tf("outbox.open_then", &[&page.number(last.open)])) } }
            } }
            td { (page.t("outbox.unknown")) }
        }
        td {
            @if let Some(it) = counts { div { (age(page, it.oldest_open_ms)) br; small.muted { (ui::time(it.oldest_open_ms)) } } }
            @else if outbox.status.is_some() { "—" }
            @else { (page.t("outbox.unknown")) }
        }
    }
}

fn age(page: &Page, intake_ms: i64) -> String {
    let age_ms = (page.service().clock.now_ms() - intake_ms).max(0);
    let (key, unit_ms) = match age_ms / HOUR_MS {
        0..2 => ("outbox.age_minutes", HOUR_MS / 60),
        2..48 => ("outbox.age_hours", HOUR_MS),
        _ => ("outbox.age_days", 24 * HOUR_MS),
    };
    page.tf(key, &[&(age_ms / unit_ms)])
}
