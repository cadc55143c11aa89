//! A drill from start to end: load, a strike, everything back, the account settled.

pub mod damage;
mod fault_injection;
pub mod plan;
pub mod recovery;
pub mod restore;
pub mod scenario;

use std::time::Duration;

use banyan_client::Client;
use banyan_domain::{CalendarDate, ProvinceCode};
use banyan_topology::Node;
use time::OffsetDateTime;

use crate::checks::checker::{Headcount, Verdict, Violation};
use crate::checks::digest::Comparison;
use crate::checks::post_run;
use crate::cluster::{ClusterError, LocalCluster, wait_for};
use crate::error::DrillError;
use crate::load::commands;
use crate::load::history::{self, History, Pin, Read, Write};
use crate::load::outbox::Office;
use crate::load::probes::{Level, Probes};
use crate::load::workload::{self, Mix, Workload};
use crate::observer::Observer;
use crate::rehearsal::plan::{Plan, Strike};
use crate::rehearsal::scenario::Kind;
use crate::reports::outbox::QueuedBirths;
use crate::reports::timeline::{Span, Timeline};

/// The first write of a load is acknowledged within this time, or the cluster is in no state for a drill.
const FIRST_WRITE_WITHIN: Duration = Duration::from_secs(30);
/// Births that a cut-off province queues.
const QUEUED_BIRTHS: u64 = 20;

/// How a drill runs.
#[derive(Debug, Clone)]
pub struct Options {
    /// Of the load, together with the end of the cluster's log: run again on the same cluster, a drill sends other writes.
    pub seed: u64,
    pub clients: usize,
    /// A client's pause after each operation.
    pub pause: Duration,
    /// Load before the strike.
    pub before: Duration,
    /// How long nodes stay killed or cut off.
    pub down: Duration,
    /// Load after everything is back.
    pub after: Duration,
    /// Move leadership to the nodes that will be killed or cut off first, so that their loss is the worst one.
    pub lead_there: bool,
    /// How long nodes that come back may take.
    pub caught_up_within: Duration,
    /// A day in the past that births are dated on.
    pub day: CalendarDate,
    /// Persons in the registry before the drill; `None`: the nodes are asked.
    pub persons_before: Option<Headcount>,
}

impl Options {
    /// Eight seconds of absence under eight clients.
    pub fn new(seed: u64, day: CalendarDate) -> Options {
        Options {
            seed,
            clients: 8,
            pause: Duration::from_millis(2),
            before: Duration::from_secs(3),
            down: Duration::from_secs(8),
            after: Duration::from_secs(2),
            lead_there: true,
            caught_up_within: Duration::from_secs(120),
            day,
            persons_before: None,
        }
    }
}

/// What a drill measured and found.
#[derive(Debug)]
pub struct Outcome {
    pub plan: Plan,
    /// When the load began, by this machine's clock.
    pub began: OffsetDateTime,
    /// Whether the leader was killed or cut off.
    pub leader_lost: bool,
    /// After a kill or a cut: the longest pause until a write that was first sent after it is
    /// acknowledged. Otherwise `longest_pause`. `None`: there was no such acknowledgement.
    pub rto: Option<Duration>,
    /// The longest time in which nobody got a write acknowledged, from the strike to the end.
    pub longest_pause: Duration,
    /// The longest time that any one client went without an acknowledged write.
    pub longest_client_gap: Duration,
    /// For how long linearizable reads were not answered promptly at one of the nodes that were there, at worst.
    pub linearizable_reads_paused: Duration,
    /// The longest wait for any answer to them, prompt or not. `None`: no such node was asked.
    pub linearizable_read_wait: Option<Duration>,
    /// The pause of local reads.
    pub local_reads_paused: Duration,
    /// Linearizable reads that did not find a person whose registration had been acknowledged before.
    pub reads_too_old: u64,
    /// The greatest staleness that a node told with a local answer. `None`: none told any.
    pub staleness_max: Option<Duration>,
    /// Terms that began between the strike and the end.
    pub elections: u64,
    /// Writes that had to be sent more than once to get an answer.
    pub retried: u64,
    /// Writes whose outcome stayed open until the clients asked again afterwards.
    pub unknown_resolved: u64,
    pub acknowledged_writes: u64,
    /// Of those, sent and acknowledged between the strike and the return.
    pub acknowledged_while_down: u64,
    pub rejected_writes: u64,
    pub answers_discarded: u64,
    /// From a node's start until it had applied what was committed then; of several, the longest.
    pub caught_up: Duration,
    /// Reads at the provinces between the strike and the return, and those of them without an answer.
    pub reads_while_down: u64,
    pub reads_failed_while_down: u64,
    pub persons_expected: Headcount,
    pub verdict: Verdict,
    pub digest: Comparison,
    pub timeline: Timeline,
    /// The births that `province-cut-off` queues.
    pub outbox: Option<QueuedBirths>,
}

impl Outcome {
    /// All broken promises, for people; empty if the drill was passed.
    pub fn broken(&self) -> Vec<String> {
        let mut broken: Vec<String> = self
            .verdict
            .violations
            .iter()
            .map(ToString::to_string)
            .collect();
        if !self.digest.equal() {
            broken.push(format!(
                "the nodes' states are not known to be equal {}",
                self.digest.explain()
            ));
        }
        if self.rto.is_none() {
            broken.push("no write sent after the fault injection was acknowledged".to_owned());
        }
        if self.rejected_writes > 0 {
            broken.push(format!(
                "{} writes were rejected, although the load sends only valid commands",
                self.rejected_writes
            ));
        }
        if self.acknowledged_while_down == 0 && !self.plan.stops_writes() {
            broken.push(format!(
                "no write was acknowledged until the end of {}, although a majority was available",
                self.plan.scenario
            ));
        }
        if self.reads_too_old > 0 {
            broken.push(format!(
                "{} linearizable reads did not find a person whose registration was acknowledged",
                self.reads_too_old
            ));
        }
        broken
    }

    /// Whether the survival goal held: it covers such a loss, writes went on, and no promise was broken. `None`: it does not cover it.
    pub fn goal_held(&self) -> Option<bool> {
        self.plan.covered.then(|| self.broken().is_empty())
    }
}

/// Runs a drill on a running cluster, as planned for it.
///
/// A drill that fails or is dropped on the way leaves nodes away: [`LocalCluster::restore`] brings them back.
///
/// # Errors
/// [`DrillError`] when something stood in the way of the drill itself. What the registry did wrong is in [`Outcome`].
pub async fn run(
    cluster: &mut LocalCluster,
    plan: Plan,
    options: &Options,
    observer: &mut dyn Observer,
) -> Result<Outcome, DrillError> {
    let first_away = plan.strike.away().and_then(<[String]>::first);
    let office = match first_away.and_then(|name| cluster.topology().node(name)) {
        Some(node) if plan.scenario == Kind::ProvinceCutOff.name() => {
            Some(Office::if_usable(cluster, node.site()).await?)
        }
        _ => None,
    };
    let all = cluster.node_names();
    let persons_before = match options.persons_before {
        Some(count) => count,
        None => post_run::persons_now(cluster, &all, options.caught_up_within).await?,
    };
    let is_damage = plan.damage().is_some();
    if let (Some(nodes), true) = (plan.strike.away(), options.lead_there && !is_damage) {
        fault_injection::lead_from(cluster, nodes, observer).await?;
    }

    let history = History::new();
    let began = OffsetDateTime::now_utc();
    let seed = seed_here(cluster, options.seed).await?;
    let workload = start_workload(cluster, &plan, options, seed, &history)?;
    let someone = first_person(&history).await?;
    let probes = Probes::start(cluster, &history, &someone)?;
    tokio::time::sleep(options.before).await;

    let mut papers = Ok(Vec::new());
    let queuing = Box::pin(async {
        if let Some(Ok(office)) = &office {
            let place = ProvinceCode::TEST.to_string();
            let birth = |index| commands::birth(!seed, index, options.day, Some(&place));
            papers = office.queue_all((0..QUEUED_BIRTHS).map(birth)).await;
        }
    });
    let mut struck =
        fault_injection::carry_out(cluster, &plan, queuing, options, &history, observer).await?;
    tokio::time::sleep(options.after).await;
    let until = history.now();
    workload.stop().await?;
    let seen = probes.stop().await?;

    let (required, absent) = (
        Vec::from_iter(struck.away.iter().map(|it| it.node.clone())),
        cluster.absent().len(),
    );
    cluster
        .wait_present(&required, options.caught_up_within)
        .await?;
    let gone = Vec::from_iter(
        cluster.absent()[absent..]
            .iter()
            .map(|it| Span::new(it, Duration::ZERO, until)),
    );
    struck.away.extend(gone.clone());

    // The timings leave out queued births, which wait for the whole cut.
    let writes = history.writes();
    let outbox = match office {
        Some(Ok(office)) => Some(
            office
                .account(&papers?, &history, options.caught_up_within)
                .await,
        ),
        other => other.and_then(Result::err),
    };
    let (mut verdict, digest, settled) = post_run::compare_with(
        cluster,
        &history,
        persons_before,
        options.persons_before.is_none(),
        options.caught_up_within,
        observer,
    )
    .await?;
    let failures = outbox.iter().flat_map(|it| it.failures.clone());
    verdict
        .violations
        .extend(failures.map(|why| Violation::Unsettled { why }));
    let longest_pause = history::longest_pause(&writes, struck.from, until);
    let rto = match &plan.strike {
        Strike::Kill(_) | Strike::Freeze(_) | Strike::Cut(_) | Strike::Fill(_) if !is_damage => {
            history::pause_at_fault(&writes, struck.from, struck.until)
        }
        _ => Some(longest_pause),
    };
    let while_down = |at: Duration| (struck.until..struck.back).contains(&at);
    let mut reads = history.reads();
    reads.retain(|read| while_down(read.started));
    // A node that is cut off answers local reads all the time, and says how old they are.
    let silent = match &plan.strike {
        Strike::Cut(_) => gone.as_slice(),
        _ => struck.away.as_slice(),
    };
    let learners = cluster.topology().learners();
    let provinces: Vec<String> = learners.map(|node| node.name().to_owned()).collect();
    Ok(Outcome {
        began,
        leader_lost: struck.leader_lost,
        rto,
        longest_pause,
        longest_client_gap: history::longest_gap(&writes, options.clients, Duration::ZERO, until),
        linearizable_reads_paused: seen.longest_pause(
            Level::Linearizable,
            &struck.away,
            struck.from,
            until,
        ),
        linearizable_read_wait: seen.longest_wait(
            Level::Linearizable,
            &struck.away,
            struck.from,
            until,
        ),
        local_reads_paused: seen.longest_pause(Level::Local, silent, struck.from, until),
        reads_too_old: seen.too_old(),
        staleness_max: seen.staleness_max(silent, struck.from, until),
        elections: seen.terms_after(struck.from),
        retried: count(&writes, Write::was_retried),
        unknown_resolved: settled.resolved,
        acknowledged_writes: settled.acknowledged,
        acknowledged_while_down: count(&writes, |write| {
            write.acknowledgement().is_some()
                && while_down(write.ended)
                && while_down(write.started)
        }),
        rejected_writes: settled.rejected,
        answers_discarded: count(&writes, |write| write.discarded.is_some()),
        caught_up: struck.caught_up,
        reads_while_down: reads.len() as u64,
        reads_failed_while_down: reads.iter().filter(|read| unanswered(read)).count() as u64,
        persons_expected: settled.persons_expected,
        verdict,
        digest,
        timeline: Timeline::of(&writes, &seen, struck.away, &provinces, struck.from, until),
        plan,
        outbox,
    })
}

fn unanswered(read: &Read) -> bool {
    read.found.is_none()
}

fn count(writes: &[Write], of: impl Fn(&Write) -> bool) -> u64 {
    writes.iter().filter(|write| of(write)).count() as u64
}

/// Somebody whom the load had registered: whom the probes ask for.
async fn first_person(history: &History) -> Result<Pin, DrillError> {
    let found = wait_for::condition("the first write", FIRST_WRITE_WITHIN, async || {
        let writes = history.writes();
        let acknowledged = writes.iter().find_map(Write::acknowledgement);
        acknowledged
            .map(|answer| answer.pin.clone())
            .ok_or_else(|| format!("{} writes, none acknowledged", writes.len()))
    });
    Ok(found.await?)
}

/// The seed of a load on this cluster as it stands now: a drill that is run again on the same cluster must not send the
/// keys and documents of the first one, which would have no effect any more.
async fn seed_here(cluster: &LocalCluster, seed: u64) -> Result<u64, DrillError> {
    let names = cluster.node_names();
    let Some(first) = names.first() else {
        return Ok(seed);
    };
    let status = status(&cluster.operator()?, first).await?;
    // An odd factor spreads neighbouring positions over all seeds (Knuth, multiplicative hashing).
    let spread = status.last_log_index.wrapping_mul(0x9E37_79B9_7F4A_7C15);
    Ok((seed ^ spread) >> 16)
}

/// What a node says of itself.
pub(crate) async fn status(
    operator: &Client,
    node: &str,
) -> Result<banyan_wire::v1::StatusResponse, DrillError> {
    let status = operator.status(node).await;
    let status = status.map_err(|source| DrillError::Call {
        what: "cannot ask a node for its status",
        source,
    })?;
    Ok(status.answer)
}

fn start_workload(
    cluster: &LocalCluster,
    plan: &Plan,
    options: &Options,
    seed: u64,
    history: &History,
) -> Result<Workload, ClusterError> {
    let topology = cluster.topology();
    let no_writes = plan.strike.away().unwrap_or_default();
    let no_reads = match &plan.strike {
        // It answers from what it has.
        Strike::Cut(_) => &[][..],
        _ => no_writes,
    };
    let names = |nodes: Vec<&Node>, but: &[String]| -> Vec<String> {
        let names = nodes.iter().map(|node| node.name().to_owned());
        names.filter(|name| !but.contains(name)).collect()
    };
    let load = workload::Options {
        seed,
        clients: options.clients,
        mix: Mix::MIXED,
        discard: 0.05,
        // The clients find their own way: to the node that led last, then down their context's list.
        entry_nodes: Vec::new(),
        other_nodes: names(topology.voters().collect(), no_writes),
        read_nodes: names(topology.learners().collect(), no_reads),
        // Nobody who exists: whoever counts or lists citizens never meets what drills leave behind.
        province: Some(ProvinceCode::TEST.to_string()),
        day: options.day,
        pause: options.pause,
        // Past any absence: an outcome that is open when a client gives up only makes the account longer.
        deadline: options.down + Duration::from_secs(30),
        writes_each: None,
    };
    Workload::start(history.clone(), load, cluster)
}
