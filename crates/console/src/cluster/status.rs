//! The live view of sites, members, certificates and backups.

use std::time::Duration;

use axum::response::IntoResponse as _;
use banyan_wire::v1::{
    self, ErrorDetail, GetOverviewResponse as Overview, MemberStatus, StatusResponse,
};
use maud::{Html, html};

use super::{alerts, forecast, history};
use crate::{Input, Page, Reply, ui};

/// A lost leader must not freeze the page.
pub(super) const LEADER_TIMEOUT: Duration = Duration::from_millis(1_500);
const DAY_MS: i64 = 86_400_000;
pub(super) const EXPIRY_WARNING_MS: i64 = 30 * DAY_MS;

/// What this node reports and, if it can be asked, the leader.
pub(super) struct View {
    pub(super) local: Overview,
    pub(super) remote: Option<Overview>,
    /// The leader's status if available, or else this node's.
    pub(super) status: StatusResponse,
}

impl View {
    pub(super) async fn read(page: &Page, drills: bool) -> Result<Self, ErrorDetail> {
        let local = page
            .call(v1::GetOverviewRequest {
                at_leader: false,
                drills,
                history: !drills,
                ..Default::default()
            })
            .await?;
        let mut remote = None;
        // The leader does not accept operators' calls from provincial learners.
        if local
            .status
            .as_ref()
            .is_some_and(|it| it.role == "follower")
        {
            let call = page.call(v1::GetOverviewRequest {
                at_leader: true,
                ..Default::default()
            });
            remote = tokio::time::timeout(LEADER_TIMEOUT, call)
                .await
                .ok()
                .and_then(Result::ok);
        }
        let status = remote
            .as_ref()
            .unwrap_or(&local)
            .status
            .clone()
            .unwrap_or_default();
        Ok(Self {
            local,
            remote,
            status,
        })
    }

    pub(super) fn is_leaders(&self) -> bool {
        self.status.role == "leader"
    }

    /// Whether a member responds. Only the leader knows this of other nodes.
    pub(super) fn responds(&self, page: &Page, member: &MemberStatus) -> Option<bool> {
        if member.node_id == self.status.node_id {
            return Some(true);
        }
        let limit = page.service().facts.topology.timing().election_max;
        self.is_leaders().then(|| {
            member.acknowledged_known && Duration::from_millis(member.acknowledged_ms_ago) < limit
        })
    }

    /// The members of each site, sites with voters first.
    pub(super) fn sites(&self) -> Vec<Vec<&MemberStatus>> {
        let mut members: Vec<_> = self.status.members.iter().collect();
        members.sort_by_key(|member| &member.site);
        let mut sites: Vec<_> = members
            .chunk_by(|a, b| a.site == b.site)
            .map(<[_]>::to_vec)
            .collect();
        sites.sort_by_key(|site| (!site.iter().any(|member| is_voter(member)), site[0].node_id));
        sites
    }

    pub(super) fn reports(&self) -> impl Iterator<Item = (&StatusResponse, &Overview)> {
        self.remote
            .iter()
            .chain([&self.local])
            .filter_map(|it| Some((it.status.as_ref()?, it)))
    }

    pub(super) fn warning(&self, page: &Page) -> Html {
        let key = if self.status.role == "learner" {
            "cluster.at_learner"
        } else {
            "cluster.no_leader"
        };
        html! { @if !self.is_leaders() { p.notice.warn { (page.tf(key, &[&self.status.node])) } } }
    }
}

pub(super) fn is_voter(member: &MemberStatus) -> bool {
    member.membership == "voter"
}

pub(super) fn site_title(page: &Page, name: &str) -> String {
    page.service().site_title(name)
}

pub(super) async fn show(page: Page, input: Input) -> Reply {
    let view = View::read(&page, false).await?;
    let status = &view.status;
    let time = ui::exact_time(status.clock_ms);
    let body = html! {
        div id="cluster" data-refresh="1000" {
            p.muted { (page.tf("cluster.updated", &[&status.cluster, &status.node, &time, &page.number(status.committed_index)])) }
            (alerts::writes(&page, &view))
            .grid.headline { (headline(&page, &view)) }
            (alerts::conditions(&page, &view))
            (forecast::render(&page, &view))
            h2 { (page.t("cluster.sites")) }
            .grid.sites {
                @for site in view.sites() {
                    section.card {
                        h3 { (site_title(&page, &site[0].site)) }
                        @for one in site { (member(&page, &view, one)) }
                    }
                }
            }
            (history::render(&page, &view, input.checked("all")))
            h2 { (page.t("cluster.certificates")) }
            (certificates(&page, &view))
            h2 { (page.t("cluster.jobs")) }
            (jobs(&page, &view))
        }
    };
    // After a failover to a learner, this moves `banyan console` on until it finds a voter.
    let hint = (status.role == "learner").then_some([("x-banyan-try-next", "1")]);
    Ok((hint, page.render(page.t("cluster.title"), body)).into_response())
}

fn headline(page: &Page, view: &View) -> Html {
    let (status, known, unknown) = (&view.status, view.is_leaders(), page.t("cluster.unknown"));
    let leader = status
        .members
        .iter()
        .find(|it| it.node_id == status.leader_id);
    let verdict = status.forecast.as_ref().map(v1::Forecast::verdict);
    let (held, broken) = (
        verdict == Some(v1::Verdict::Held),
        verdict == Some(v1::Verdict::NotHeld),
    );
    let responding = status
        .members
        .iter()
        .filter(|it| view.responds(page, it) == Some(true))
        .count();
    let backup = view.remote.as_ref().unwrap_or(&view.local);
    html! {
        .stat id="leader" {
            span { (page.t(if known { "cluster.leader" } else { "cluster.last_leader" })) }
            strong { (leader.map_or(unknown, |it| it.node.as_str())) }
            span { (page.tf("cluster.term", &[&status.term])) }
        }
        .stat.good[held].bad[broken] id="survival" {
            span { (page.t("cluster.survival")) }
            strong { @if held || broken { (page.t(if held { "cluster.met" } else { "cluster.not_met" })) } @else { (unknown) } }
            span { (page.label("survival_goal", &status.survival_goal)) }
        }
        .stat.bad[known && responding < status.members.len()] {
            span { (page.t("cluster.responding")) }
            strong { @if known { (responding) " / " (status.members.len()) } @else { (unknown) } }
            span { (page.tf("cluster.persons", &[&page.number(status.persons)])) }
        }
        .stat.warn[backup.last_backup_ms == 0] id="backup" {
            span { (page.t("cluster.backup")) }
            @if backup.last_backup_ms != 0 {
                strong { (ui::time(backup.last_backup_ms)) }
            } @else if backup.backup_failure.is_empty() {
                strong { (page.t("cluster.no_backup")) }
            } @else {
                strong { (unknown) } (alerts::diagnosis(page, &backup.backup_failure))
            }
        }
    }
}

fn member(page: &Page, view: &View, member: &MemberStatus) -> Html {
    let leads = view.is_leaders() && member.node_id == view.status.node_id;
    let lag = view
        .status
        .committed_index
        .saturating_sub(member.matched_index);
    html! {
        .member {
            strong { (member.node) }
            @match view.responds(page, member) {
                _ if leads => span.tag.leader { (page.t("cluster.leader")) },
                Some(true) => span.tag.good { (page.t("cluster.up")) },
                // A province that the leader does not hear may still write through another voter.
                Some(false) if member.membership == "learner" => span.tag.bad { (page.t("cluster.not_replicating")) },
                Some(false) => span.tag.bad { (page.t("cluster.down")) },
                None => span.tag { (page.t("cluster.unknown")) },
            }
            small.muted {
                (page.label("cluster", &member.membership))
                @for (_, own) in view.reports().filter(|it| it.0.node_id == member.node_id && it.1.disk_available_bytes > 0) {
                    " · " (page.tf("cluster.disk_free", &[&page.number(own.disk_available_bytes >> 20)]))
                }
                @if member.matched_known && !leads { " · " (page.tf("cluster.lag", &[&page.number(lag)])) }
            }
        }
    }
}

fn jobs(page: &Page, view: &View) -> Html {
    let heads = [
        "cluster.job",
        "cluster.node",
        "cluster.job_success",
        "cluster.job_error",
    ]
    .map(|it| page.t(it));
    let rows = html! {
        @for (node, overview) in view.reports() {
            @for job in overview.jobs.iter().filter(|it| it.active) {
                tr {
                    th scope="row" { (page.label("background", &job.name)) }
                    td { (node.node) }
                    td { @if job.last_success_ms != 0 { (ui::time(job.last_success_ms)) } }
                    td {
                        @if job.failing { span.tag.bad { (page.t("cluster.job_failing")) } " " }
                        @if job.last_failure_ms != 0 { (ui::time(job.last_failure_ms)) }
                        @if job.failing && overview.writes_stopped.is_empty() { (alerts::diagnosis(page, &job.last_error)) }
                    }
                }
            }
        }
    };
    ui::table(page.t("cluster.jobs"), &heads, rows)
}

fn certificates(page: &Page, view: &View) -> Html {
    let files = view
        .local
        .certificates
        .iter()
        .map(|it| page.label("certificate", &it.file));
    let heads: Vec<_> = [page.t("cluster.node")].into_iter().chain(files).collect();
    let rows = html! {
        @for (node, overview) in view.reports() {
            tr {
                th scope="row" { (node.node) }
                @for certificate in &overview.certificates {
                    @let days = (certificate.expires_ms - node.clock_ms).div_euclid(DAY_MS);
                    td {
                        div { (ui::time(certificate.expires_ms)) }
                        span.tag.bad[days * DAY_MS < EXPIRY_WARNING_MS] {
                            @if days < 0 { (page.t("cards.expired")) } @else { (page.tf("cluster.days_left", &[&days])) }
                        }
                    }
                }
            }
        }
    };
    html! { p.muted { (page.t("cluster.certificates_scope")) } (ui::table(page.t("cluster.certificates"), &heads, rows)) }
}
