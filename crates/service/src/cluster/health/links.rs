//! Probes the links between members, and carries each node's report to the voters.
//!
//! Voters probe every member, because any of them may have to lead. Learners probe only voters. A
//! node sends its report again as soon as its evidence changes.

use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::network::LinkFault;
use banyan_consensus::{Member, OFFSET_MAX, Role, Status};
use banyan_domain::NodeId;
use banyan_storage::Fault;
use banyan_wire::conditions::severity;
use banyan_wire::internal_v1::{ExchangeReply, ExchangeRequest, NodeReport};
use banyan_wire::v1::{Evidence, LinkProbe};
use bytes::Bytes;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::evidence::{Report, State, failure, probe, sanitise};
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};

const TICK: Duration = Duration::from_millis(300);
const VOTER_PERIOD: Duration = Duration::from_secs(2);
const PROVINCE_PERIOD: Duration = Duration::from_secs(12);
/// The shortest period of a province's probes. With more, all provinces together would load voters
/// that are already too slow.
const PROVINCE_PERIOD_MIN: Duration = Duration::from_secs(2);
/// Spreads the provinces' first probes, each of which needs a TLS handshake.
const STAGGER: Duration = Duration::from_millis(200);
const VOTER_TIMEOUT: Duration = Duration::from_secs(3);
/// Leaves time for the queues of a full, slow line.
const PROVINCE_TIMEOUT: Duration = Duration::from_secs(14);
/// A link is broken after so many failures in a row, or after one as long as [`PROVINCE_TIMEOUT`].
const FAILURES_MAX: u32 = 2;
/// A node stops if it finds a voter of too old a release this soon after its start. Later it only
/// reports the link, so that one forgotten machine cannot stop a cluster.
const REFUSES_OLD_VOTERS_FOR: Duration = Duration::from_secs(60);
/// Fills a jumbo frame between voters. A province gets the first part, which fills an ordinary one.
static PADDING: [u8; 9_000] = [0; 9_000];
const PROVINCE_PADDING_BYTES: usize = 1_500;

/// The schedule of the probes to one member.
#[derive(Default)]
pub(super) struct Link {
    /// When the latest probe began; `None` makes the next one due.
    began: Option<Instant>,
    is_running: bool,
    failures: u32,
    sent_version: u64,
    /// When the latest probe began, if that voter then had a leader.
    had_leader: Option<Instant>,
    /// What the member last said about its image store.
    lacks_image_store: bool,
}

#[derive(Default)]
struct Prober {
    running: JoinSet<()>,
    cut_off_since: Option<Instant>,
    member_since: Option<Instant>,
    stepped: Option<Instant>,
}

pub(crate) fn job() -> Job {
    Job::new(
        "links",
        Placement::EveryNode,
        TICK,
        Prober::default,
        |prober, run| {
            prober.step(run.service);
            Box::pin(async { Ok(Outcome::Done) })
        },
    )
    .first_after(Duration::ZERO)
}

impl Prober {
    fn step(&mut self, service: &Service) {
        while self.running.try_join_next().is_some() {}
        // A connected province has nothing urgent to do, and reading the membership is not free.
        let is_calm = service.consensus.is_province()
            && self.cut_off_since.is_none()
            && !service.consensus.is_cut_off();
        if is_calm
            && self
                .stepped
                .is_some_and(|it| it.elapsed() < PROVINCE_PERIOD_MIN)
        {
            return;
        }
        self.stepped = Some(Instant::now());
        let status = service.consensus.status();
        let Some(own) = status.members.get(&status.node).map(|it| &it.member) else {
            return;
        };
        let is_cut_off = service.consensus.is_cut_off() && status.role != Role::Leader;
        self.cut_off_since = is_cut_off.then(|| self.cut_off_since.unwrap_or_else(Instant::now));
        let members = status.members.values().map(|it| &it.member);
        let targets =
            Vec::from_iter(members.filter(|it| it.node != own.node && (it.voter || own.voter)));
        let keyless = service.voters_without_outbox_keys(&targets);
        let mut state = service.findings();
        forget_removed(&mut state, &status);
        let version = state.own_version;
        let provinces = status.members.values().filter(|it| !it.member.voter);
        let age = self.member_since.get_or_insert_with(Instant::now).elapsed();
        let first_waiting = provinces
            .map(|it| it.member.node)
            .nth(1 + age.div_duration_f32(STAGGER) as usize);
        let waits = |it: &Member| !it.voter && first_waiting.is_some_and(|first| it.node >= first);
        let soonest = if own.voter {
            Duration::ZERO
        } else {
            PROVINCE_PERIOD_MIN
        };
        let searching = self.cut_off_since.filter(|_| service.detour().is_none());
        let mut due = targets.clone();
        due.retain(|to| !waits(own) && !waits(to));
        due.retain(|to| {
            let link = state.links.entry(to.node).or_default();
            let period = match (link.failures, searching) {
                (1..FAILURES_MAX, _) => soonest,
                (0, _) if to.voter && link.sent_version != version => soonest,
                (0, _) if keyless.contains(&to.node) => PROVINCE_PERIOD_MIN,
                // A node that looks for a detour probes at once, and then less and less often.
                (_, Some(since)) if to.voter => {
                    let searched = link.began.unwrap_or(since).saturating_duration_since(since);
                    searched.clamp(PROVINCE_PERIOD_MIN.min(period(own, to)), period(own, to))
                }
                _ => period(own, to),
            };
            let is_due = !link.is_running && link.began.is_none_or(|at| at.elapsed() >= period);
            if is_due {
                (link.began, link.is_running, link.sent_version) =
                    (Some(Instant::now()), true, version);
            }
            is_due
        });
        let wanted = wanted(service, &state, &status);
        let is_detour = |to: &&Member| {
            let had_leader = state.links.get(&to.node).and_then(|it| it.had_leader);
            self.cut_off_since
                .is_some_and(|since| had_leader >= Some(since))
        };
        let detours = Vec::from_iter(targets.into_iter().filter(is_detour));
        drop(state);
        service.findings.detour.send_if_modified(|current| {
            let kept = detours.iter().find(|it| Some(**it) == current.as_ref());
            let next = kept.or(detours.first()).copied().cloned();
            std::mem::replace(current, next) != *current
        });
        if due.is_empty() {
            return;
        }
        let (report, outbox_keys) = (own_report(service), service.own_outbox_keys());
        let election_max = service.facts.topology.timing().election_max;
        for to in due {
            let (padding, within) = match own.voter && to.voter {
                true => (&PADDING[..], VOTER_TIMEOUT.max(election_max)),
                false => (&PADDING[..PROVINCE_PADDING_BYTES], PROVINCE_TIMEOUT),
            };
            let request = ExchangeRequest {
                report: to.voter.then(|| report.clone()),
                wanted_node_ids: Vec::from_iter(
                    wanted
                        .iter()
                        .copied()
                        .filter(|it| to.voter || *it == to.node.get()),
                ),
                padding: Bytes::from_static(padding),
                outbox_keys: outbox_keys.clone(),
                ..ExchangeRequest::default()
            };
            let (service, to) = (service.clone(), to.clone());
            self.running.spawn(async move {
                let began = Instant::now();
                let result = service.consensus.exchange(&to, request, within).await;
                if to.voter && matches!(result, Err(LinkFault::TooOld)) {
                    refuse_old_voter(&service, &to);
                }
                record(&service, &to, began, result.map_err(|it| it.to_string()));
            });
        }
    }
}

fn refuse_old_voter(service: &Service, voter: &Member) {
    let now = service.clock.monotonic();
    if now.saturating_duration_since(service.started) < REFUSES_OLD_VOTERS_FOR {
        let cause = format!(
            "cannot serve beside {}: {}. The disk and its data are intact. Stop all nodes before you upgrade them; see docs/runbooks/upgrade.md",
            voter.name,
            LinkFault::TooOld
        );
        service.stores.fault().set(Fault::new("log", cause));
    }
}

fn own_report(service: &Service) -> NodeReport {
    NodeReport {
        node_id: service.facts.id.get(),
        conditions: service.own_health().reported(),
        evidence: Some(Evidence::clone(&service.evidence())),
        age_ms: 0,
        outbox: service.outbox_report(),
    }
}

fn period(one: &Member, other: &Member) -> Duration {
    match one.voter && other.voter {
        true => VOTER_PERIOD,
        false => PROVINCE_PERIOD,
    }
}

fn forget_removed(state: &mut State, status: &Status) {
    let stays = |node: &NodeId| status.members.contains_key(node);
    if !state.links.keys().all(stays) {
        state.links.retain(|node, _| stays(node));
        state.reports.retain(|node, _| stays(node));
        state.update(|own| own.links.retain(|it| stays(&NodeId(it.node_id))));
    }
}

/// The members about which a leader asks the other voters, because it does not hear them itself.
fn wanted(service: &Service, state: &State, status: &Status) -> Vec<u64> {
    if status.role != Role::Leader {
        return Vec::new();
    }
    let election_max = service.facts.topology.timing().election_max;
    let others = status.members.iter().filter(|(id, _)| **id != status.node);
    let unheard = others.filter(|(id, seen)| {
        let report = state.reports.get(id);
        seen.acked.is_none_or(|ago| ago >= election_max)
            || report.is_none_or(|it| it.made.elapsed() > it.period + it.period / 2)
    });
    unheard.map(|(id, _)| id.get()).collect()
}

fn record(service: &Service, to: &Member, began: Instant, result: Result<ExchangeReply, String>) {
    let offset = service.consensus.clock_offsets().get(&to.node).copied();
    if let Ok(reply) = &result {
        service.note_outbox_keys(to, &reply.outbox_keys);
    }
    let mut state = service.findings();
    let Some(link) = state.links.get_mut(&to.node) else {
        return;
    };
    link.is_running = false;
    link.had_leader = matches!(&result, Ok(it) if it.has_leader && to.voter).then_some(began);
    if let Ok(reply) = &result {
        link.lacks_image_store = reply.lacks_image_store;
    }
    link.failures = match result {
        Ok(_) => 0,
        Err(_) if began.elapsed() >= PROVINCE_TIMEOUT => FAILURES_MAX,
        Err(_) => link.failures.saturating_add(1),
    };
    if (1..FAILURES_MAX).contains(&link.failures) {
        return;
    }
    let mut found = LinkProbe {
        node_id: to.node.get(),
        probe: probe(result.as_ref().map(drop).map_err(Clone::clone)),
        clock_differs: offset
            .is_some_and(|it| u128::from(it.unsigned_abs()) > OFFSET_MAX.as_millis()),
        ..LinkProbe::default()
    };
    let known = state
        .own
        .links
        .iter()
        .find(|it| it.node_id == found.node_id);
    // The cause of a lasting failure varies, and each change would be sent to every voter.
    if let Some(known) = known.filter(|it| result.is_err() && failure(it.probe.as_ref()).is_some())
    {
        found.probe.clone_from(&known.probe);
    }
    if known != Some(&found) {
        state.update(|own| {
            own.links.retain(|it| it.node_id != found.node_id);
            own.links.push(found);
            own.links.sort_by_key(|it| it.node_id);
        });
    }
    drop(state);
    let reports = result.into_iter().flat_map(|it| it.reports);
    // A learner speaks only for itself.
    for report in reports.filter(|it| to.voter || it.node_id == to.node.get()) {
        let made = began.checked_sub(Duration::from_millis(report.age_ms));
        if let Some((from, made)) = service.consensus.member(NodeId(report.node_id)).zip(made) {
            keep(service, &from, report, made);
        }
    }
}

/// Stores a member's report, unless a newer one is known.
fn keep(service: &Service, from: &Member, report: NodeReport, made: Instant) {
    let (mut evidence, mut conditions) = (report.evidence.unwrap_or_default(), report.conditions);
    let outbox = report.outbox;
    sanitise(&mut evidence, &mut conditions);
    if !from.voter {
        for it in &mut conditions {
            it.set_severity(severity(&it.name, false));
        }
    }
    let mut state = service.findings();
    let known = state.reports.get(&from.node);
    if from.node == service.facts.id || known.is_some_and(|it| it.made > made) {
        return;
    }
    let before = known.map(|it| Arc::clone(&it.evidence));
    if before.as_deref() != Some(&evidence) {
        state.version += 1;
    }
    let report = Report {
        evidence: Arc::new(evidence),
        conditions,
        made,
        period: period(from, from),
    };
    if from.voter {
        super::stores::wake_for(service, &state.own, from.node, &report.evidence);
    }
    state.reports.insert(from.node, report);
    if let Some(outbox) = outbox {
        service.note_outbox(from.node, outbox, made.elapsed());
    }
}

impl Service {
    /// Whether the leader is known to have no store for images and scans.
    #[must_use]
    pub fn lacks_image_store(&self) -> bool {
        if self.consensus.leads() {
            return self.images.is_none();
        }
        let Some(leader) = self.consensus.leader() else {
            return false;
        };
        let state = self.findings();
        state
            .links
            .get(&leader.node)
            .is_some_and(|link| link.lacks_image_store)
    }

    /// Whether this node's latest probes of a member have failed.
    pub(crate) fn is_link_broken(&self, node: NodeId) -> bool {
        let state = self.findings();
        state
            .links
            .get(&node)
            .is_some_and(|link| link.failures >= FAILURES_MAX)
    }

    /// Answers another member's probe. Does not block.
    #[must_use]
    pub fn answer_probe(&self, from: NodeId, request: ExchangeRequest) -> ExchangeReply {
        let mut reply = ExchangeReply {
            reports: Vec::new(),
            has_leader: self.is_fresh(),
            lacks_image_store: self.images.is_none(),
            outbox_keys: self.own_outbox_keys(),
            page_key: Bytes::new(),
            revoked: request
                .revoked_from
                .and_then(|it| self.revocations_from(it)),
        };
        let Some(from) = self.consensus.member(from) else {
            return reply;
        };
        self.note_outbox_keys(&from, &request.outbox_keys);
        if from.voter && !request.page_keys.is_empty() {
            reply.page_key = self
                .decrypt_page_key(&request.page_keys)
                .unwrap_or_default()
                .into();
        }
        if let Some(report) = request.report {
            keep(self, &from, report, Instant::now());
        }
        let is_wanted = |node: &NodeId| from.voter && request.wanted_node_ids.contains(&node.get());
        // This node's own probes do not reach the leader if the link works only one way.
        if is_wanted(&self.facts.id) {
            reply.reports.push(own_report(self));
        }
        let mut state = self.findings();
        // A member that has come back is probed at once.
        if let Some(link) = state.links.get_mut(&from.node).filter(|it| it.failures > 0) {
            link.began = None;
        }
        for (node, report) in state
            .reports
            .iter()
            .filter(|(node, it)| is_wanted(node) && it.is_recent())
        {
            reply.reports.push(NodeReport {
                node_id: node.get(),
                age_ms: report.made.elapsed().as_millis() as u64,
                evidence: Some(Evidence::clone(&report.evidence)),
                conditions: report.conditions.clone(),
                outbox: self.reported_outbox(*node).map(|(_, status)| status),
            });
        }
        reply
    }
}
