//! Records what a node sees of elections, outages, backups and jobs.
//!
//! Nothing can be replicated during an outage, so each node keeps its own file. The outages
//! follow from the voters' files together.

mod file;
mod outages;
mod stalls;

use std::cmp::Reverse;
use std::io;
use std::time::Duration;

use banyan_consensus::{BarrierError, Role, Status};
use banyan_wire::operations::Rpc as _;
use banyan_wire::v1::{Call, ClusterEvent, GetOverviewRequest};
use futures::future::{BoxFuture, join_all};

use self::file::FILE;
pub use self::file::note_full_disk;
use self::outages::{LEADER_SILENT, with_outages};
use self::stalls::Stalls;
use super::pulse::Pulse;
use super::timeline::{Timeline, event};
use crate::cluster::health::{Blocks, Check};
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::pipeline::erased::spawn_blocking;
use crate::{CallContext, Service};

const PERIOD: Duration = Duration::from_millis(250);
const PEER_TIMEOUT: Duration = Duration::from_millis(800);
/// Only jobs with at least this period have their successes recorded, and failures this often.
const JOB_INTERVAL_MS: i64 = 3_600_000;

impl Service {
    /// The name of the health condition that stops writes through this node. Only the leader knows
    /// of causes other than a lost connection or majority.
    #[must_use]
    pub fn writes_stopped(&self) -> Option<&'static str> {
        let cut_off = self.observations().cut_off;
        if cut_off && !self.is_fresh() && self.detour().is_none() {
            return Some(Check::NO_QUORUM.name);
        }
        let health = self.consensus.leads().then(|| self.health())?;
        let mut checks = health.conditions.iter().map(|it| it.check);
        checks.find(|it| stops_leader(*it)).map(|it| it.name)
    }
}

fn stops_leader(check: Check) -> bool {
    check == Check::DISK_FULL || check.blocks == Blocks::Writes && check != Check::NO_QUORUM
}

pub(crate) fn job() -> Job {
    Job::new(
        "history",
        Placement::EveryNode,
        PERIOD,
        Recorder::default,
        |recorder, run| {
            Box::pin(async move {
                recorder
                    .run(run.service)
                    .await
                    .map_err(|error| format!("{FILE}: {error}"))
            })
        },
    )
    .first_after(Duration::ZERO)
}

#[derive(Default)]
struct Recorder {
    saved: Option<Timeline>,
    /// A write of the file that has not finished. The recording goes on while the disk hangs.
    saving: Option<BoxFuture<'static, io::Result<()>>>,
    /// The term in which this node led at the previous step.
    led_term: Option<u64>,
    stalls: Stalls,
    /// When a leader last responded, or else the recording began.
    contact_ms: i64,
    /// When the previous step read the jobs.
    sampled_ms: i64,
    /// When a leader last answered a probe of this node, while it is stale.
    answered: Option<tokio::time::Instant>,
    /// Since when this node leads a majority without hearing its clocks.
    unheard_ms: Option<i64>,
    pulse: Pulse,
    /// The periods in which the process was frozen, until the next step records them.
    frozen: Vec<ClusterEvent>,
}

impl Recorder {
    async fn run(&mut self, service: &Service) -> io::Result<Outcome> {
        let patience = 2 * (service.facts.topology.timing().election_max + PERIOD);
        let (mut pulse, led_term) = (std::mem::take(&mut self.pulse), self.led_term);
        let step = Box::pin(self.step(service));
        let (result, pauses) = pulse.during(PERIOD, patience, step).await;
        let now_ms = service.clock.now_ms();
        for pause in pauses {
            let [began_ms, ended_ms] =
                [pause.start, pause.end].map(|at| now_ms - at.elapsed().as_millis() as i64);
            self.frozen.push(event("stopped", "", began_ms, ended_ms));
            // Its Raft threads may have gone on, so that nobody took its place.
            self.frozen.extend(led_term.map(|term| ClusterEvent {
                term,
                ..event("outage", LEADER_SILENT, began_ms, ended_ms)
            }));
        }
        // After any other result, the job may wait for longer than its period.
        if matches!(result, Ok(Outcome::Done)) {
            self.pulse = pulse;
        }
        result
    }

    async fn step(&mut self, service: &Service) -> io::Result<Outcome> {
        if self.saved.is_none() && !service.consensus.status().initialized {
            return Ok(Outcome::Idle);
        }
        let began_ms = service.clock.now_ms();
        if self.contact_ms == 0 {
            self.contact_ms = began_ms;
        }
        let known = service.observations().history.clone();
        let mut timeline = match known {
            Some(timeline) => timeline,
            None => {
                let service = service.clone();
                spawn_blocking(move || file::load(service.stores.directory(), began_ms)).await?
            }
        };
        for pause in self.frozen.drain(..) {
            timeline.add(pause);
        }
        let cut_off = self.probe(service).await;
        let (status, now_ms) = (service.consensus.status(), service.clock.now_ms());
        if !cut_off {
            note_election(&mut timeline, &status, now_ms);
        }
        note_vacancies(&mut timeline, service, now_ms);
        self.note_work(&mut timeline, service, now_ms);
        self.led_term = (status.role == Role::Leader).then_some(status.term);
        let mut open = problems(service, &timeline, &status, now_ms);
        // A new cluster that waits for its first leader has not lost one.
        let has_lost = cut_off && last_election(&timeline).is_some();
        open.extend(has_lost.then(|| event("cut_off", "", self.contact_ms, 0)));
        open.extend(self.unheard_outage(service, cut_off, now_ms));
        let (busy, timing) = (
            service.stores.log.busy_for(),
            service.facts.topology.timing(),
        );
        open.extend(
            self.stalls
                .outage(&status, busy, timing.election_max, now_ms),
        );
        for outage in open.iter_mut().filter(|it| it.kind == "outage") {
            outage.term = status.term;
        }
        timeline.set_open(open, now_ms);
        service.observations().cut_off = cut_off;
        service.observations().history = Some(timeline.clone());
        self.save(service, timeline, now_ms).await?;
        Ok(Outcome::Done)
    }

    async fn save(&mut self, service: &Service, timeline: Timeline, now_ms: i64) -> io::Result<()> {
        let saving = self.saving.get_or_insert_with(|| {
            let before = self.saved.replace(timeline.clone());
            let changed = (before.as_ref() != Some(&timeline)).then_some(timeline);
            let directory = service.stores.directory().to_owned();
            let saved = spawn_blocking(move || file::save(&directory, changed, now_ms));
            Box::pin(async { saved.await? })
        });
        let Ok(result) = tokio::time::timeout(PERIOD, saving).await else {
            return Ok(());
        };
        self.saving = None;
        result.inspect_err(|_| self.saved = None)
    }

    /// Whether no leader responds. A stale node asks, because it may only be catching up.
    async fn probe(&mut self, service: &Service) -> bool {
        let limit = service.facts.topology.timing().election_max;
        let age = service.consensus.staleness().filter(|age| *age < limit);
        // Every probe costs the leader a round of heartbeats, and an overloaded cluster has many
        // stale nodes.
        if age.is_none() && self.answered.is_some_and(|at| at.elapsed() < limit) {
            return false;
        }
        if age.is_none()
            && matches!(
                service.consensus.barrier(limit).await,
                Err(BarrierError::Unconfirmed(_))
            )
        {
            return true;
        }
        self.answered = age.is_none().then(tokio::time::Instant::now);
        self.contact_ms = service.clock.now_ms() - age.unwrap_or_default().as_millis() as i64;
        false
    }

    /// Writes wait for the voters' clocks, so only a lasting silence is an outage.
    fn unheard_outage(
        &mut self,
        service: &Service,
        cut_off: bool,
        now_ms: i64,
    ) -> Option<ClusterEvent> {
        let is_unheard =
            !cut_off && service.consensus.leads() && service.consensus.clocks_are_silent();
        self.unheard_ms = is_unheard.then(|| self.unheard_ms.unwrap_or(now_ms));
        let patience_ms = 2 * service.facts.topology.timing().election_max.as_millis() as i64;
        let since_ms = self.unheard_ms.filter(|it| now_ms - it > patience_ms)?;
        Some(event("outage", Check::NO_QUORUM.name, since_ms, 0))
    }

    fn note_work(&mut self, timeline: &mut Timeline, service: &Service, now_ms: i64) {
        if let Some(time) = service
            .backups
            .as_ref()
            .and_then(|it| it.status().newest_ms)
        {
            timeline.note("backup", "", time, 0);
        }
        let since = std::mem::replace(&mut self.sampled_ms, now_ms).max(1);
        for job in service.jobs.list() {
            if job.last_failure_ms >= since {
                timeline.note(
                    "job_failed",
                    &job.name,
                    job.last_failure_ms,
                    JOB_INTERVAL_MS,
                );
            }
            if job.last_success_ms >= since && job.period_ms >= JOB_INTERVAL_MS as u64 {
                timeline.note("job_done", &job.name, job.last_success_ms, 60_000);
            }
        }
    }
}

fn last_election(timeline: &Timeline) -> Option<&ClusterEvent> {
    timeline.0.iter().rfind(|it| it.kind == "election")
}

fn note_election(timeline: &mut Timeline, status: &Status, now_ms: i64) {
    if let Some(leader) = status.leader.and_then(|id| status.members.get(&id))
        && last_election(timeline).is_none_or(|it| it.term != status.term)
    {
        timeline.add(ClusterEvent {
            term: status.term,
            ..event("election", &leader.member.name, now_ms, now_ms)
        });
    }
}

fn note_vacancies(timeline: &mut Timeline, service: &Service, now_ms: i64) {
    let (vacancies, now) = (
        service.consensus.take_vacancies(),
        service.consensus.boot_time(),
    );
    for vacancy in vacancies {
        let [began_ms, ended_ms] = [vacancy.start, vacancy.end]
            .map(|at| now_ms - now.saturating_sub(at).as_millis() as i64);
        timeline.add(event("leaderless", "", began_ms, ended_ms));
    }
}

/// The health conditions that hold now and, on a leader, the members that do not respond.
fn problems(
    service: &Service,
    timeline: &Timeline,
    status: &Status,
    now_ms: i64,
) -> Vec<ClusterEvent> {
    let patience_ms = 2 * service.facts.topology.timing().election_max.as_millis() as i64;
    let elected_ms = last_election(timeline).map_or(now_ms, |it| it.began_ms);
    let uptime = service
        .clock
        .monotonic()
        .saturating_duration_since(service.started);
    let led_ms = (now_ms - elected_ms).abs().min(uptime.as_millis() as i64);
    // A new leader has yet to hear from the members and to compare their clocks.
    let leads = status.role == Role::Leader && led_ms > patience_ms;
    let mut open = Vec::new();
    for check in service.health().conditions.iter().map(|it| it.check) {
        let is_implied = check.blocks == Blocks::Consistency
            || [
                Check::NO_QUORUM,
                Check::SURVIVAL_AT_RISK,
                Check::SURVIVAL_UNKNOWN,
                Check::MEMBER_SILENT,
                Check::JOB_FAILING,
                Check::OUTBOX_NEEDS_REVIEW,
                Check::CLOCK_SKEWED,
            ]
            .contains(&check);
        if leads && stops_leader(check) {
            open.push(event("outage", check.name, now_ms, 0));
        } else if !is_implied {
            open.push(event("alert", check.name, now_ms, 0));
        }
    }
    for (node, seen) in &status.members {
        let silent_ms = seen.acked.map_or(led_ms, |ago| ago.as_millis() as i64);
        if leads && *node != status.node && silent_ms > patience_ms {
            open.push(event(
                "unreachable",
                &seen.member.name,
                now_ms - silent_ms,
                0,
            ));
        }
    }
    open
}

/// This node's events, newest first. A voter adds those of the other voters, which do not accept
/// an operator's call from a learner.
pub(super) async fn list(service: &Service, context: &CallContext) -> Vec<ClusterEvent> {
    let mut events = service.observations().history.clone().unwrap_or_default().0;
    for event in &mut events {
        event.node.clone_from(&service.facts.name);
    }
    let status = service.consensus.status();
    if !context.forwarded && status.members.get(&status.node).is_some_and(|it| it.votes) {
        let request = GetOverviewRequest {
            history: true,
            ..Default::default()
        };
        let call = Call {
            id: 0,
            timeout_ms: PEER_TIMEOUT.as_millis() as u32,
            method: Some(request.into_method()),
        };
        let mut calls = Vec::new();
        for (node, peer) in &status.members {
            if peer.votes && *node != status.node {
                let credential = context.caller.certificate.clone();
                calls.push(service.consensus.forward(
                    &peer.member,
                    credential,
                    call.clone(),
                    PEER_TIMEOUT,
                ));
            }
        }
        let voters = calls.len() + 1;
        // A voter that does not respond adds no events, but still counts among `voters`.
        for reply in join_all(calls).await.into_iter().flatten() {
            let overview = reply.answer.and_then(GetOverviewRequest::response);
            events.extend(overview.unwrap_or_default().events);
        }
        let election_max = service.facts.topology.timing().election_max;
        events = with_outages(events, voters, election_max);
    }
    events.sort_by_key(|it| Reverse(it.began_ms));
    events
}
