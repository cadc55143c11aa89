//! Whether writes work, and each health condition with what to do about it.

use banyan_service::cluster::health::Check;
use banyan_wire::conditions::severity_of;
use banyan_wire::v1::{GetOverviewResponse as Overview, HealthCondition, Severity, StatusResponse};
use maud::{Html, html};

use super::history::duration;
use super::status::{EXPIRY_WARNING_MS, View, is_voter, site_title};
use crate::{Page, ui};

/// The leader reports these about the member that their detail names.
const OF_MEMBERS: [Check; 5] = [
    Check::MEMBER_SILENT,
    Check::MEMBER_DIVERGED,
    Check::MEMBER_ROLLED_BACK,
    Check::MEMBER_SITE_UNKNOWN,
    Check::VOTER_STALLED,
];
/// The leader reports these about the whole cluster.
const OF_CLUSTER: [Check; 10] = [
    Check::SURVIVAL_AT_RISK,
    Check::SURVIVAL_UNKNOWN,
    Check::SERVICE_STOPPED,
    Check::BACKUPS_STOPPED,
    Check::BACKUPS_MISSING,
    Check::LINK_BROKEN,
    Check::STORE_NOT_SHARED,
    Check::KEYS_DIFFER,
    Check::VOTER_DISKS_LOW,
    Check::SUBSCRIPTIONS_ENDING,
];

/// Whether a condition is about the node that reports it.
pub(super) fn is_own(name: &str) -> bool {
    OF_MEMBERS
        .iter()
        .chain(&OF_CLUSTER)
        .all(|it| it.name != name)
}

/// The nodes that conditions of one name are about. Empty for the whole cluster.
fn affected(reporter: &str, same: &[HealthCondition]) -> String {
    let name = &same[0].name;
    if is_own(name) {
        reporter.to_owned()
    } else if OF_MEMBERS.iter().any(|it| name == it.name) {
        ui::join(", ", same.iter().map(|it| &it.detail))
    } else {
        String::new()
    }
}

pub(super) fn writes(page: &Page, view: &View) -> Html {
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

pub(super) fn conditions(page: &Page, view: &View) -> Html {
    let asked = Vec::from_iter(view.reports());
    let is_asked = |id| asked.iter().any(|(node, _)| node.node_id == id);
    html! {
        @for (node, overview) in &asked {
            (notices(page, &node.node, &node.conditions, node.role != "learner", Some((node, overview))))
        }
        @for member in view.status.members.iter().filter(|it| !is_asked(it.node_id)) {
            (notices(page, &member.node, &member.conditions, is_voter(member), None))
        }
    }
}

/// `asked` is absent for a member that has only reported to the leader.
fn notices(
    page: &Page,
    node: &str,
    conditions: &[HealthCondition],
    at_voter: bool,
    asked: Option<(&StatusResponse, &Overview)>,
) -> Html {
    html! {
        // Certificates have one condition each, and one text for all.
        @for same in conditions.chunk_by(|a, b| a.name == b.name) {
            @let first = &same[0];
            @let is_critical = severity_of(first, at_voter) == Severity::Critical;
            @let nodes = affected(node, same);
            .notice.(if is_critical { "bad" } else { "warn" }) {
                strong { @if !nodes.is_empty() { (nodes) ": " } (page.label("health_check", &first.name)) }
                div { (advice(page, asked, same)) }
            }
        }
    }
}

fn advice(
    page: &Page,
    asked: Option<(&StatusResponse, &Overview)>,
    same: &[HealthCondition],
) -> Html {
    let HealthCondition { name, message, .. } = &same[0];
    let details = ui::join(", ", same.iter().map(|it| &it.detail));
    let argument = asked.and_then(|(node, overview)| {
        let expiring = |within| {
            let due = overview.certificates.iter();
            let due = due.filter(|it| it.expires_ms < node.clock_ms + within);
            ui::join("; ", due.map(|it| page.label("certificate", &it.file)))
        };
        match name.as_str() {
            "certificate_expired" => Some(expiring(0)),
            "certificate_expiring" => Some(expiring(EXPIRY_WARNING_MS)),
            "disk_low" | "disk_full" => Some(page.number(overview.disk_available_bytes >> 20)),
            "time_unconfirmed" | "time_ahead" => Some(ui::time(node.commit_time_ms)),
            _ => None,
        }
    });
    // These texts need a figure that only the node itself gives.
    let lacks_figure = argument.is_none() && matches!(name.as_str(), "disk_low" | "disk_full");
    let key = format!("health_advice.{name}");
    let Some(text) = page.language.find(&key).filter(|_| !lacks_figure) else {
        return diagnosis(page, message);
    };
    let is_plain =
        ["stale", "not_encrypted", "outbox_delayed", "outbox_full"].contains(&name.as_str());
    html! {
        (page.tf(&key, &[&argument.unwrap_or(details)]))
        @if !text.contains("{0}") && !is_plain { @for it in same { (diagnosis(page, &it.detail)) } }
    }
}

/// Quotes an error of the operating system, a store or a newer release.
pub(super) fn diagnosis(page: &Page, text: &str) -> Html {
    html! { @if !text.is_empty() { div { small { (page.t("cluster.diagnosis")) " " samp lang="en" { (text) } } } } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alert_names_the_affected_node_and_not_its_reporter() {
        let about = |check: Check| {
            let same = ["da-nang-1", "da-nang-2"].map(|detail| HealthCondition {
                name: check.name.to_owned(),
                detail: detail.to_owned(),
                ..Default::default()
            });
            affected("central-1", &same)
        };
        assert_eq!(about(Check::MEMBER_SILENT), "da-nang-1, da-nang-2");
        assert_eq!(about(Check::SURVIVAL_AT_RISK), "");
        assert_eq!(about(Check::DISK_LOW), "central-1");
    }
}
