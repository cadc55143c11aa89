//! Recent outages, elections, node events, backups and jobs.

use std::collections::BTreeSet;

use banyan_wire::v1::ClusterEvent;
use maud::{Html, html};

use super::alerts::is_own;
use super::status::View;
use crate::{Page, ui};

const RECENT: usize = 5;
const SECTIONS: [(&str, &str); 5] = [
    ("outages", "cluster.outages"),
    ("elections", "cluster.elections"),
    ("node-events", "cluster.node_events"),
    ("backups", "cluster.backups"),
    ("job-runs", "cluster.job_runs"),
];

pub(super) fn render(page: &Page, view: &View, all: bool) -> Html {
    let is_learner = view.status.role == "learner";
    let events = &view.local.events;
    // Without the other voters' reports, this node's own loss of the leader is all that is known.
    let is_alone = is_learner || !view.is_leaders();
    // While most voters hang, they report nothing, even to a leader.
    let is_stopped = !view.local.writes_stopped.is_empty();
    let end = |it: &ClusterEvent| {
        if it.ended_ms == 0 {
            i64::MAX
        } else {
            it.ended_ms
        }
    };
    let in_outage = |event: &ClusterEvent| {
        events
            .iter()
            .any(|it| it.kind == "outage" && it.began_ms < end(event) && event.began_ms < end(it))
    };
    let (mut sections, mut seen) = ([const { Vec::new() }; SECTIONS.len()], BTreeSet::new());
    // Oldest first, so that the first node to see an election dates it.
    for event in events.iter().rev() {
        let section = match event.kind.as_str() {
            "outage" => 0,
            "cut_off" if (is_alone || is_stopped && event.ended_ms == 0) && !in_outage(event) => 0,
            "election" if seen.insert((event.term, 0)) => 1,
            "cut_off" | "stopped" | "unreachable" | "alert" => 2,
            "backup" if seen.insert((0, event.began_ms)) => 3,
            "job_done" | "job_failed" => 4,
            _ => continue,
        };
        sections[section].push(event);
    }
    let shown = if all { usize::MAX } else { RECENT };
    html! {
        h2 id="history" { (page.t("cluster.history")) }
        p.muted { (page.t(if is_learner { "cluster.history_own" } else { "cluster.history_voters" })) }
        .grid.events {
            // A learner does not watch the backup repository.
            @for ((id, title), events) in SECTIONS.iter().zip(&sections).filter(|it| !is_learner || it.0.0 != "backups") {
                section.card id=(id) {
                    h3 { (page.t(title)) }
                    @if events.is_empty() { p.muted { (page.t("cluster.no_events")) } }
                    @for event in events.iter().rev().take(shown) { (entry(page, event)) }
                    @if events.len() > shown { a href={ "?all=1#" (id) } { (page.tf("cluster.all_events", &[&events.len()])) } }
                }
            }
        }
    }
}

fn entry(page: &Page, event: &ClusterEvent) -> Html {
    let subject = match event.kind.as_str() {
        "outage" if matches!(&*event.subject, "leader_silent" | "disk_stalled") => {
            page.label("outage_cause", &event.subject)
        }
        "outage" | "alert" => page.label("health_check", &event.subject),
        "job_done" | "job_failed" => page.label("background", &event.subject),
        _ => &event.subject,
    };
    html! {
        p.event {
            @if event.kind == "alert" && !is_own(&event.subject) { (subject) }
            @else { (page.tf(&format!("cluster_event.{}", event.kind), &[&event.node, &subject, &event.term])) }
            small.muted {
                (ui::exact_time(event.began_ms))
                @if event.ended_ms == 0 { " · " strong { (page.t("cluster.ongoing")) } }
                @else if event.ended_ms > event.began_ms { " · " (duration(page, event.ended_ms.abs_diff(event.began_ms))) }
            }
        }
    }
}

pub(super) fn duration(page: &Page, ms: u64) -> String {
    match ms.div_ceil(1000) {
        seconds @ ..60 => page.tf("cluster.seconds", &[&seconds]),
        seconds @ ..3600 => page.tf("cluster.minutes", &[&(seconds / 60), &(seconds % 60)]),
        seconds => page.tf("cluster.hours", &[&(seconds / 3600), &(seconds / 60 % 60)]),
    }
}
