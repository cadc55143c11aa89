//! Whether writes work, and each health condition with what to do about it.

use banyan_wire::v1::{GetOverviewResponse as Overview, HealthCondition, StatusResponse};
use maud::{Markup, html};

use super::history::duration;
use super::status::{EXPIRY_WARNING_MS, View, site_title};
use crate::{Page, ui};

pub(super) fn writes(page: &Page, view: &View) -> Markup {
    let cause = view
        .remote
        .as_ref()
        .unwrap_or(&view.local)
        .writes_stopped
        .as_str();
    let (node, site) = (&view.status.node, site_title(page, &view.status.site));
    let is_learner = view.status.role == "learner";
    let is_current = view
        .status
        .conditions
        .iter()
        .all(|it| it.blocks != "consistency" && it.name != "no_quorum");
    let open = |kind: &str| {
        view.local.events.iter().find(|it| {
            it.ended_ms == 0 && it.kind == kind && (it.node == *node || it.node.is_empty())
        })
    };
    let (tone, title, text) = match cause {
        "" if is_current && view.is_leaders() => ("good", "cluster.writes_work", String::new()),
        "" if is_current && is_learner => (
            "good",
            "cluster.connected",
            page.tf("cluster.at_learner", &[node]),
        ),
        "" => (
            "warn",
            "cluster.writes_unsure",
            page.tf("cluster.waiting", &[node]),
        ),
        "no_quorum" if is_learner => (
            "bad",
            "cluster.writes_stopped_here",
            page.tf("cluster.cut_off", &[node]),
        ),
        "no_quorum" => (
            "bad",
            "cluster.writes_stopped",
            page.tf("cluster.no_majority", &[node]),
        ),
        name => (
            "bad",
            "cluster.writes_stopped",
            page.label("health_check", name).to_owned(),
        ),
    };
    html! {
        .notice.(tone) id="writes" {
            h2 { (page.tf(title, &[&site])) }
            @if let Some(event) = open("outage").or(open("cut_off")).filter(|_| !cause.is_empty()) {
                p { strong { (page.tf("cluster.since", &[&ui::exact_time(event.began_ms)])) } }
            }
            @if !text.is_empty() { p { (text) } }
            @if let Some(last) = view.local.events.iter().find(|it| it.kind == "outage" && it.ended_ms != 0 && cause.is_empty()) {
                p { (page.tf("cluster.last_outage", &[&ui::exact_time(last.began_ms), &duration(page, last.ended_ms.abs_diff(last.began_ms))])) }
            }
        }
    }
}

pub(super) fn conditions(page: &Page, view: &View) -> Markup {
    html! {
        @for (node, overview) in view.reports() {
            // Certificates have one condition each, and one text for all.
            @for same in node.conditions.chunk_by(|a, b| a.name == b.name) {
                @let first = &same[0];
                .notice.(if first.blocks == "nothing" { "warn" } else { "bad" }) {
                    strong { (node.node) ": " (page.label("health_check", &first.name)) }
                    div { (advice(page, node, overview, same)) }
                }
            }
        }
    }
}

fn advice(
    page: &Page,
    node: &StatusResponse,
    overview: &Overview,
    same: &[HealthCondition],
) -> Markup {
    let HealthCondition {
        name,
        detail,
        message,
        ..
    } = &same[0];
    let expiring = |within| {
        let due = overview
            .certificates
            .iter()
            .filter(|it| it.expires_ms < node.clock_ms + within);
        ui::join("; ", due.map(|it| page.label("certificate", &it.file)))
    };
    let argument = match name.as_str() {
        "certificate_expired" => expiring(0),
        "certificate_expiring" => expiring(EXPIRY_WARNING_MS),
        "disk_low" | "disk_full" => page.number(overview.disk_available_bytes >> 20),
        "time_unconfirmed" | "time_ahead" => ui::time(node.commit_time_ms),
        _ => ui::join(", ", same.iter().map(|it| &it.detail)),
    };
    let has_diagnosis = [
        "store_damaged",
        "master_key_changed",
        "backup_damaged",
        "backup_conflict",
        "archive_stalled",
        "address_mismatch",
    ]
    .contains(&name.as_str());
    let key = format!("health_advice.{name}");
    html! {
        @if page.language.find(&key).is_some() { (page.tf(&key, &[&argument])) } @else { (diagnosis(page, message)) }
        @if has_diagnosis { (diagnosis(page, detail)) }
    }
}

/// Quotes an error of the operating system, a store or a newer release.
pub(super) fn diagnosis(page: &Page, text: &str) -> Markup {
    html! { @if !text.is_empty() { div { small { (page.t("cluster.diagnosis")) " " samp lang="en" { (text) } } } } }
}
