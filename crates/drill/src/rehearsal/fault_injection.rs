//! Injects the fault of a scenario and reverts it.

use std::time::{Duration, Instant};

use banyan_topology::Node;

use super::{Options, status};
use crate::cluster::{ClusterError, LocalCluster, access, wait_for};
use crate::error::DrillError;
use crate::load::history::History;
use crate::observer::Observer;
use crate::rehearsal::damage::Damage;
use crate::rehearsal::plan::{Plan, Strike};
use crate::reports::timeline::Span;

/// A node that was asked to stop hands over what it has and is gone within this time, or is killed.
const STOPPED_WITHIN: Duration = Duration::from_secs(20);
/// How long a drill tries to start a node on another machine.
const START_PATIENCE: Duration = Duration::from_secs(600);
const LEADS_WITHIN: Duration = Duration::from_secs(30);
/// What a slow disk takes longer for each sync: a worn one, or one that shares its controller with a backup.
const SYNC_DELAY: Duration = Duration::from_millis(300);
/// What a stalled disk does: the most that a node can be asked to bear for a drill.
const SYNC_STALL: Duration = Duration::from_secs(10);
/// Nodes that were cut off heal their links so much later than planned, should nobody tell them to.
const HEAL_LATER: Duration = Duration::from_secs(30);
/// A compaction can replace a damaged table before the scrub reads it.
const FLIPS_MAX: usize = 3;

/// When what happened, on the history's clock.
#[derive(Default)]
pub(super) struct Struck {
    /// Just before the first signal or request.
    pub(super) from: Duration,
    /// Just after the last of them; as `from` where the strike has no end of its own.
    pub(super) until: Duration,
    /// When the last node was started again or heard the others; when all was over, where none was away at once.
    pub(super) back: Duration,
    /// Each node from its end to having caught up.
    pub(super) away: Vec<Span>,
    /// The longest that a node took from its start to having caught up.
    pub(super) caught_up: Duration,
    pub(super) leader_lost: bool,
}

/// Injects the fault and reverts it. A cut lasts at least until `while_cut` ends.
pub(super) async fn carry_out(
    cluster: &mut LocalCluster,
    plan: &Plan,
    while_cut: impl Future<Output = ()>,
    options: &Options,
    history: &History,
    observer: &mut dyn Observer,
) -> Result<Struck, DrillError> {
    if let Some((damage, node)) = plan.damage() {
        return match damage {
            Damage::Rot => rot(cluster, node, options, history, observer).await,
            Damage::RollBack => roll_back(cluster, node, options, history, observer).await,
        };
    }
    match &plan.strike {
        Strike::Kill(nodes) => end(cluster, nodes, Loss::Kill, options, history, observer).await,
        Strike::Freeze(nodes) => {
            end(cluster, nodes, Loss::Freeze, options, history, observer).await
        }
        Strike::Cut(nodes) => cut(cluster, nodes, while_cut, options, history, observer).await,
        Strike::Lead(node) => lead(cluster, node, history, observer).await,
        Strike::Restart(nodes) => restart(cluster, nodes, options, history, observer).await,
        Strike::Slow(node) => slow(cluster, node, SYNC_DELAY, options, history, observer).await,
        Strike::Stall(node) => slow(cluster, node, SYNC_STALL, options, history, observer).await,
        Strike::Fill(node) => fill(cluster, node, options, history, observer).await,
    }
}

/// How nodes are lost.
#[derive(Clone, Copy)]
enum Loss {
    /// The kernel closes their connections, so peers and clients learn of it at once.
    Kill,
    /// Nobody is told, as in a power cut. They are killed only when the outage is over.
    Freeze,
}

async fn end(
    cluster: &mut LocalCluster,
    nodes: &[String],
    loss: Loss,
    options: &Options,
    history: &History,
    observer: &mut dyn Observer,
) -> Result<Struck, DrillError> {
    let signal = match loss {
        Loss::Kill => "SIGKILL",
        Loss::Freeze => "SIGSTOP",
    };
    observer.note(&format!("{signal} to {}", nodes.join(", ")));
    let leader_lost = holds_leader(cluster, nodes).await?;
    cluster.will_end_for(nodes, options.down)?;
    let from = history.now();
    let missed = match loss {
        Loss::Kill => cluster.send_kill(nodes)?,
        Loss::Freeze => cluster.send_freeze(nodes)?,
    };
    let until = history.now();
    // A loss that did not happen shows nothing.
    if let Some(node) = missed.into_iter().next() {
        return Err(ClusterError::NotRunning { node }.into());
    }
    match loss {
        Loss::Kill => {
            cluster.reap(nodes).await?;
            tokio::time::sleep(options.down).await;
        }
        Loss::Freeze => {
            require_silence(cluster, nodes, options.down).await?;
            cluster.kill(nodes).await?;
        }
    }

    let back = history.now();
    cluster.start_again(nodes, START_PATIENCE).await?;
    observer.note(&format!("{} started again", nodes.join(", ")));
    let struck = Struck {
        from,
        until,
        back,
        leader_lost,
        ..Struck::default()
    };
    whole_again(cluster, nodes, struck, options, history, observer).await
}

/// Waits for `time`, and fails if one of the nodes answers: a site's command may have done nothing.
async fn require_silence(
    cluster: &LocalCluster,
    nodes: &[String],
    time: Duration,
) -> Result<(), ClusterError> {
    let (operator, end) = (cluster.operator()?, tokio::time::Instant::now() + time);
    // A process takes a moment to stop.
    tokio::time::sleep(time / 2).await;
    let statuses = tokio::time::timeout_at(end, access::status_of_all(&operator, nodes)).await;
    let mut statuses = statuses.unwrap_or_default().into_iter();
    if let Some((node, _)) = statuses.find(|(_, status)| status.is_ok()) {
        let source = std::io::Error::other("it still answers after the command that freezes it");
        return Err(ClusterError::Signal { node, source });
    }
    tokio::time::sleep_until(end).await;
    Ok(())
}

async fn cut(
    cluster: &mut LocalCluster,
    nodes: &[String],
    while_cut: impl Future<Output = ()>,
    options: &Options,
    history: &History,
    observer: &mut dyn Observer,
) -> Result<Struck, DrillError> {
    observer.note(&format!("{} cut off from all others", nodes.join(", ")));
    let leader_lost = holds_leader(cluster, nodes).await?;
    let from = history.now();
    cluster.cut_off(nodes, options.down + HEAL_LATER).await?;
    let until = history.now();
    tokio::join!(tokio::time::sleep(options.down), while_cut);

    let back = history.now();
    cluster.heal(&cluster.node_names()).await?;
    observer.note("network partition healed");
    let struck = Struck {
        from,
        until,
        back,
        leader_lost,
        ..Struck::default()
    };
    whole_again(cluster, nodes, struck, options, history, observer).await
}

/// Writes that the node leads wait for its disk; the other nodes' disks are as fast as ever.
async fn slow(
    cluster: &mut LocalCluster,
    node: &String,
    delay: Duration,
    options: &Options,
    history: &History,
    observer: &mut dyn Observer,
) -> Result<Struck, DrillError> {
    observer.note(&format!(
        "each sync of {node} takes {} ms longer",
        delay.as_millis()
    ));
    let one = std::slice::from_ref(node);
    let leader_lost = holds_leader(cluster, one).await?;
    let from = history.now();
    let heals = options.down + HEAL_LATER;
    cluster.slow_disk(node, delay, heals).await?;
    tokio::time::sleep(options.down).await;

    let back = history.now();
    cluster.slow_disk(node, Duration::ZERO, heals).await?;
    observer.note(&format!("the disk of {node} is as fast as before"));
    let struck = Struck {
        from,
        until: from,
        back,
        leader_lost,
        ..Struck::default()
    };
    whole_again(cluster, one, struck, options, history, observer).await
}

/// A node pauses on a full disk, and resumes by itself.
async fn fill(
    cluster: &mut LocalCluster,
    node: &String,
    options: &Options,
    history: &History,
    observer: &mut dyn Observer,
) -> Result<Struck, DrillError> {
    observer.note(&format!("the disk of {node} is full"));
    let one = std::slice::from_ref(node);
    let leader_lost = holds_leader(cluster, one).await?;
    let from = history.now();
    cluster.fill_disk(node, options.down).await?;
    let until = history.now();
    let operator = cluster.operator()?;
    let has_paused = async || match operator.status(node).await {
        Ok(_) => Err(format!("{node} answers")),
        Err(_) => Ok(()),
    };
    wait_for::condition("a node to pause on a full disk", STOPPED_WITHIN, has_paused).await?;
    observer.note(&format!("{node} has paused"));
    tokio::time::sleep((from + options.down).saturating_sub(history.now())).await;
    observer.note(&format!("{node} has free disk space again"));
    let struck = Struck {
        from,
        until,
        back: history.now(),
        leader_lost,
        ..Struck::default()
    };
    whole_again(cluster, one, struck, options, history, observer).await
}

/// Flips a bit, and has the node scrub. It must find the damage and refill its state.
async fn rot(
    cluster: &mut LocalCluster,
    node: &String,
    options: &Options,
    history: &History,
    observer: &mut dyn Observer,
) -> Result<Struck, DrillError> {
    let (one, operator) = (std::slice::from_ref(node), cluster.operator()?);
    let (leader_lost, repairs) = (holds_leader(cluster, one).await?, cluster.repairs(node));
    let from = history.now();
    for _ in 0..FLIPS_MAX {
        // A snapshot writes the tables.
        let flushed = Box::pin(operator.take_snapshot(node)).await;
        let what = "cannot make a node write its tables";
        flushed.map_err(|source| DrillError::Call { what, source })?;
        cluster.flip_bit(node)?;
        observer.note(&format!("one bit flipped in the state of {node}"));
        let job = banyan_wire::v1::RunJobRequest {
            name: "scrub".into(),
            ..Default::default()
        };
        let scrub = banyan_operator::jobs::run(&operator, node, &job).await;
        if !scrub.is_ok_and(|it| !it.failing) || cluster.repairs(node) != repairs {
            break;
        }
    }
    let has_begun = async || match cluster.repairs(node) == repairs {
        true => Err(format!("{node} has not set its state aside")),
        false => Ok(()),
    };
    wait_for::condition("a damaged node to repair itself", LEADS_WITHIN, has_begun).await?;
    observer.note(&format!("{node} found the damage and refills its state"));
    let struck = Struck {
        from,
        until: from,
        back: history.now(),
        leader_lost,
        ..Struck::default()
    };
    let struck = whole_again(cluster, one, struck, options, history, observer).await?;
    // A small state is repaired too quickly to show whether writes went on.
    tokio::time::sleep(options.after).await;
    Ok(Struck {
        back: history.now(),
        ..struck
    })
}

/// Starts a node on an older copy of its data. It must stop, and run again on its current data.
async fn roll_back(
    cluster: &mut LocalCluster,
    node: &String,
    options: &Options,
    history: &History,
    observer: &mut dyn Observer,
) -> Result<Struck, DrillError> {
    let (one, all) = (std::slice::from_ref(node), cluster.node_names());
    let (leader_lost, from) = (holds_leader(cluster, one).await?, history.now());
    cluster.keep_old_data(node).await?;
    observer.note(&format!("the data of {node} was copied"));
    // The node must acknowledge entries that the copy lacks.
    tokio::time::sleep(options.after).await;
    cluster
        .wait_caught_up(&all, options.caught_up_within)
        .await?;
    cluster.roll_back(node).await?;
    observer.note(&format!("{node} started on the older copy"));
    if !cluster.end_rollback(node).await? {
        let why = format!("{node} did not notice that it was rolled back, and must be replaced");
        let (path, source) = (cluster.layout().node(node), std::io::Error::other(why));
        return Err(ClusterError::File { path, source }.into());
    }
    let back = history.now();
    cluster.start_node(node)?;
    observer.note(&format!(
        "{node} stopped by itself, and started again on its current data"
    ));
    let struck = Struck {
        from,
        until: from,
        back,
        leader_lost,
        ..Struck::default()
    };
    whole_again(cluster, one, struck, options, history, observer).await
}

/// Waits until these nodes, which have just come back, have caught up.
async fn whole_again(
    cluster: &mut LocalCluster,
    nodes: &[String],
    struck: Struck,
    options: &Options,
    history: &History,
    observer: &mut dyn Observer,
) -> Result<Struck, DrillError> {
    wait_for_return(cluster, nodes, options).await?;
    let whole = history.now();
    let caught_up = whole - struck.back;
    observer.note(&format!(
        "caught up after {} ms, under load",
        caught_up.as_millis()
    ));
    let away = nodes.iter();
    let away = away.map(|node| Span::new(node, struck.from, whole));
    Ok(Struck {
        away: away.collect(),
        caught_up,
        ..struck
    })
}

/// Provinces that the drill did not touch may come and go.
async fn wait_for_return(
    cluster: &mut LocalCluster,
    nodes: &[String],
    options: &Options,
) -> Result<u64, ClusterError> {
    let voters = cluster.topology().voters().map(|it| it.name().to_owned());
    let required = Vec::from_iter(voters.chain(nodes.iter().cloned()));
    cluster
        .wait_caught_up(&required, options.caught_up_within)
        .await
}

async fn lead(
    cluster: &mut LocalCluster,
    node: &String,
    history: &History,
    observer: &mut dyn Observer,
) -> Result<Struck, DrillError> {
    let from = history.now();
    lead_from(cluster, std::slice::from_ref(node), observer).await?;
    // The load goes on for a while; what it meets then belongs to the transfer, too.
    tokio::time::sleep(Duration::from_secs(2)).await;
    Ok(Struck {
        from,
        until: from,
        back: history.now(),
        ..Struck::default()
    })
}

async fn restart(
    cluster: &mut LocalCluster,
    nodes: &[String],
    options: &Options,
    history: &History,
    observer: &mut dyn Observer,
) -> Result<Struck, DrillError> {
    let from = history.now();
    let mut away = Vec::with_capacity(nodes.len());
    let mut caught_up = Duration::ZERO;
    for node in nodes {
        let one = std::slice::from_ref(node);
        cluster.will_end(one)?;
        let stopping = history.now();
        let stopped = cluster.stop_nodes(one, STOPPED_WITHIN).await?;
        if !stopped.late.is_empty() {
            observer.note(&format!("{node} did not stop in time and was killed"));
        }
        let started = Instant::now();
        cluster.start_again(one, START_PATIENCE).await?;
        wait_for_return(cluster, one, options).await?;
        caught_up = caught_up.max(started.elapsed());
        let whole = history.now();
        observer.note(&format!(
            "{node} was down for {} ms",
            (whole - stopping).as_millis()
        ));
        away.push(Span::new(node, stopping, whole));
    }
    Ok(Struck {
        from,
        until: from,
        back: history.now(),
        away,
        caught_up,
        leader_lost: false,
    })
}

/// Whether one of these nodes leads.
async fn holds_leader(cluster: &LocalCluster, nodes: &[String]) -> Result<bool, DrillError> {
    let Some(first) = nodes.first() else {
        return Ok(false);
    };
    Ok(ids(cluster, nodes).contains(&leader(cluster, first).await?))
}

/// Who leads, as one of the nodes knows it: its id.
async fn leader(cluster: &LocalCluster, asked: &str) -> Result<u64, DrillError> {
    Ok(status(&cluster.operator()?, asked).await?.leader_id)
}

fn ids(cluster: &LocalCluster, nodes: &[String]) -> Vec<u64> {
    nodes
        .iter()
        .filter_map(|name| cluster.node_id(name))
        .map(|id| id.get())
        .collect()
}

/// Moves leadership to one of the nodes, unless one of them leads or none of them votes.
pub(super) async fn lead_from(
    cluster: &LocalCluster,
    nodes: &[String],
    observer: &mut dyn Observer,
) -> Result<(), DrillError> {
    let votes = |name: &&String| cluster.topology().node(name).is_some_and(Node::is_voter);
    let voters: Vec<String> = nodes.iter().filter(votes).cloned().collect();
    let operator = cluster.operator()?;
    let wanted = ids(cluster, &voters);
    let Some((first, to)) = voters.first().zip(wanted.first().copied()) else {
        return Ok(());
    };
    if wanted.contains(&leader(cluster, first).await?) {
        return Ok(());
    }
    wait_for::condition("moving leadership", LEADS_WITHIN, async || {
        operator
            .transfer_leader(first, to)
            .await
            .map_err(|error| access::reason(&error))?;
        let leader = leader(cluster, first)
            .await
            .map_err(|error| access::reason(&error))?;
        if wanted.contains(&leader) {
            Ok(())
        } else {
            Err(format!("node {leader} leads"))
        }
    })
    .await?;
    observer.note(&format!("leadership moved to {first}"));
    Ok(())
}
