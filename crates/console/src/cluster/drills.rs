//! The results of past drills, and what each drill would do to the quorum now.

mod plot;
mod results;

use banyan_topology::survival::majority;
use banyan_wire::v1::{
    Certainty, ClusterService, DrillSummary, GetOverviewResponse, MemberStatus, Stop,
};
use maud::{Html, html};

use super::alerts::diagnosis;
use super::forecast;
use super::status::{View, is_voter, site_title};
use crate::{Page, Reply, ui};

/// Drills that stop no node.
const HARMLESS: [&str; 4] = ["slow-disk", "disk-stall", "leader-transfer", "restore"];

pub(super) async fn show(page: Page) -> Reply {
    let view = View::read(&page, true).await?;
    let plan_heads = [
        "cluster.drill",
        "cluster.voters_left",
        "cluster.writes",
        "cluster.command",
    ];
    let plans = Box::pin(plans(&page, &view)).await;
    let body = html! {
        @if let Some(programme) = &view.local.programme { (results::show(&page, programme)) }
        (earlier_reports(&page, &view.local))
        h2 { (page.t("cluster.plans")) }
        p.muted { (page.t("cluster.plans_lead")) }
        (view.warning(&page))
        (ui::table(page.t("cluster.plans"), &plan_heads.map(|key| page.t(key)), plans))
    };
    Ok(page.render(page.t("cluster.drills"), body))
}

/// The reports in the node's directory from before the cluster recorded results.
fn earlier_reports(page: &Page, overview: &GetOverviewResponse) -> Html {
    let since_ms = overview
        .programme
        .as_ref()
        .map(|it| it.since_ms / 1000 * 1000);
    let is_earlier = |it: &&DrillSummary| since_ms.is_none_or(|since| it.began_ms < since);
    let reports = Vec::from_iter(overview.drills.iter().filter(is_earlier));
    let heads = [
        "audit.time",
        "cluster.drill",
        "audit.result",
        "cluster.recovery",
        "cluster.acknowledged",
        "cluster.lost",
    ];
    html! {
        @if since_ms.is_none() || !reports.is_empty() {
            h2 { (page.t("cluster.reports")) }
            @if !overview.drills_failure.is_empty() {
                p.notice.warn { (page.t("cluster.reports_failed")) " " code { (overview.drills_failure) } }
            } @else if reports.is_empty() {
                p.empty { (page.t("cluster.no_reports")) }
            } @else {
                p.muted { (page.t("cluster.unverified")) " " code { "banyan drill verify" } }
                (ui::table(page.t("cluster.reports"), &heads.map(|key| page.t(key)), html! { @for it in reports { (report(page, it)) } }))
            }
        }
    }
}

/// A drill, and the groups of members that it takes away, one after the other.
struct Drill {
    scenario: &'static str,
    target: String,
    arguments: String,
    losses: Vec<Vec<u64>>,
}

fn drills(page: &Page, view: &View) -> Vec<Drill> {
    let ids = |site: &[&MemberStatus]| site.iter().map(|it| it.node_id).collect();
    let of_site = |scenario, site: &[&MemberStatus], lost| Drill {
        scenario,
        target: site_title(page, &site[0].site),
        arguments: format!("--site {}", site[0].site),
        losses: vec![lost],
    };
    let sites = view.sites().into_iter();
    let (voting, provinces): (Vec<_>, Vec<_>) =
        sites.partition(|site| site.iter().any(|it| is_voter(it)));
    let voters = Vec::from_iter(view.status.members.iter().filter(|it| is_voter(it)));
    let leader = view.status.leader_id;
    let mut drills = Vec::from_iter(
        voting
            .iter()
            .map(|site| of_site("site-down", site, ids(site))),
    );
    if let Some(leader) = voters.iter().find(|it| it.node_id == leader) {
        let (here, others): (Vec<_>, Vec<_>) = voters.iter().partition(|it| it.site == leader.site);
        // The larger side of a partition carries on.
        let lost = if here.len() > others.len() {
            &others
        } else {
            &here
        };
        drills.push(of_site("site-silent", &here, ids(&here)));
        drills.push(of_site("partition", &here, ids(lost)));
        drills.push(Drill {
            scenario: "node-down",
            target: leader.node.clone(),
            arguments: leader.node.clone(),
            losses: vec![vec![leader.node_id]],
        });
    }
    drills.extend(
        provinces
            .first()
            .map(|site| of_site("province-cut-off", site, ids(site))),
    );
    let untargeted = [
        (
            "rolling-restart",
            voters.iter().map(|it| vec![it.node_id]).collect(),
        ),
        ("disk-full", vec![vec![leader]]),
    ];
    let harmless = HARMLESS.map(|scenario| (scenario, Vec::new()));
    drills.extend(
        untargeted
            .into_iter()
            .chain(harmless)
            .map(|(scenario, losses)| Drill {
                scenario,
                target: String::new(),
                arguments: String::new(),
                losses,
            }),
    );
    drills
}

async fn plans(page: &Page, view: &View) -> Html {
    let voters = Vec::from_iter(view.status.members.iter().filter(|it| is_voter(it)));
    let (total, needed) = (voters.len(), majority(voters.len()));
    let running = voters
        .iter()
        .filter(|it| view.responds(page, it) != Some(false));
    let mut rows = Vec::new();
    for drill in drills(page, view) {
        let left = |lost: &Vec<u64>| {
            running
                .clone()
                .filter(|it| !lost.contains(&it.node_id))
                .count()
        };
        let left = drill
            .losses
            .iter()
            .map(left)
            .min()
            .unwrap_or(running.clone().count());
        let mut stops = view.status.forecast.as_ref().map(|it| it.now.clone());
        for lost in &drill.losses {
            if let Some(known) = stops.take() {
                stops = forecast::without(page, lost.clone())
                    .await
                    .map(|it| [known, it].concat());
            }
        }
        let writes = stops.map(|stops| {
            let writes = stops
                .into_iter()
                .filter(|it| it.service() == ClusterService::Writes);
            writes.min_by_key(Stop::certainty)
        });
        rows.push(html! {
            tr {
                td { (ui::join(": ", [page.label("scenario", drill.scenario), &drill.target])) }
                @if let Some(writes) = writes {
                    @let (tone, key) = match writes.as_ref().map(Stop::certainty) {
                        None => ("good", "cluster.continue"),
                        Some(Certainty::Certain) => ("bad", "cluster.stop"),
                        Some(Certainty::Possible) => ("bad", "certainty.possible"),
                        Some(_) => ("warn", "cluster.unknown"),
                    };
                    td { (page.tf("cluster.quorum", &[&left, &total, &needed])) }
                    td {
                        span.tag.(tone) { (page.t(key)) }
                        @if let Some(stop) = writes.filter(|_| left >= needed) { (diagnosis(page, &stop.cause)) }
                    }
                } @else {
                    td colspan="2" { (page.t("cluster.unknown")) }
                }
                td { code { (ui::join(" ", ["banyan drill run", drill.scenario, &drill.arguments])) } }
            }
        });
    }
    html! { @for row in rows { (row) } }
}

fn report(page: &Page, report: &DrillSummary) -> Html {
    let readable = !report.scenario.is_empty();
    let result = match (readable, report.passed) {
        (false, _) => "cluster.unreadable",
        (true, true) => "cluster.passed",
        (true, false) => "cluster.failed",
    };
    html! {
        tr {
            td { @if readable { (ui::time(report.began_ms)) } }
            td { (page.label("scenario", &report.scenario)) .muted { code { (report.folder) } } }
            td {
                span.tag.good[report.passed].bad[!report.passed] { (page.t(result)) }
                @for violation in &report.violations { div lang="en" { (violation) } }
            }
            @for figure in [report.recovery_ms, report.acknowledged_writes, report.lost_writes] {
                td { (figure.map_or_else(|| "–".to_owned(), |figure| page.number(figure))) }
            }
        }
    }
}
