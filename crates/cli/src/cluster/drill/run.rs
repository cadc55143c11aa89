//! `drill plan` and `drill run`: one scenario on a cluster that is whole before and after.

use std::path::PathBuf;
use std::time::Duration;

use banyan_drill::cluster::lock::{Custody, CustodyError};
use banyan_drill::demo::days_ago;
use banyan_drill::error::DrillError;
use banyan_drill::rehearsal;
use banyan_drill::rehearsal::plan::{Plan, PlanError, Strike};
use banyan_drill::reports::drill_report::DrillReport;
use banyan_operator::cluster::LocalCluster;
use banyan_wire::forecast::{effect, loss_json};
use banyan_wire::v1::{Certainty, ClusterService, Loss, Stop};
use schemars::JsonSchema;
use serde::Serialize;
use tokio::signal::unix::{SignalKind, signal};

use super::forecast::{is_grave, losses};
use super::guard::Guard;
use super::lease::Lease;
use super::{Drill, Fault, Load, attach, damage_failure, drill_failure, filed, plan_failure};
use crate::cluster::cluster_failure;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;
use crate::shell::progress::Narrator;

/// Time for all nodes to come back after a drill that did not end as planned.
pub(super) const RESTORED_WITHIN: Duration = Duration::from_secs(120);

#[derive(Serialize, JsonSchema)]
pub(crate) struct Planned {
    dry_run: bool,
    #[serde(flatten)]
    plan: Plan,
    stops_writes: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    down_seconds: Option<u64>,
    clients: u16,
    /// As in the forecast of `cluster status`.
    losses: Vec<serde_json::Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    absent: Vec<String>,
}

fn stops(losses: &[Loss]) -> impl Iterator<Item = (&str, &Stop)> {
    let all = losses.iter();
    all.flat_map(|loss| loss.stops.iter().map(|stop| (loss.lost.as_str(), stop)))
}

/// The most definite prediction that writes stop.
fn writes_stop(plan: &Plan, losses: &[Loss]) -> Option<Certainty> {
    let writes = stops(losses).filter(|(_, it)| it.service() == ClusterService::Writes);
    let counted = plan.stops_writes().then_some(Certainty::Certain);
    writes.map(|(_, it)| it.certainty()).chain(counted).min()
}

pub(super) async fn rehearse(
    global: &Global,
    drill: Drill,
    only_plan: bool,
) -> Result<Exit, Failure> {
    let (fault, down, how) = drill.split();
    let mut cluster = attach(&how.load.dir)?;
    if only_plan || how.dry_run {
        let (plan, losses) = predict(&mut cluster, &fault, &how.override_loss).await?;
        let planned = Planned {
            dry_run: true,
            stops_writes: writes_stop(&plan, &losses).is_some_and(|it| it != Certainty::Unknown),
            losses: losses.iter().map(loss_json).collect(),
            plan,
            down_seconds: down,
            clients: how.load.clients,
            absent: cluster.absent().to_vec(),
        };
        global
            .output()
            .answer(&planned, || words(&planned, &losses));
        return Ok(Exit::Done);
    }
    let mut lease = Lease::take(&cluster, global.json).await?;
    let ended = Box::pin(async {
        let plan = plan(&mut cluster, &fault, &how.override_loss).await?;
        let drill = carry_out(&mut cluster, &mut lease, plan, down, &how.load, global.json);
        filed::tell(global, &drill.await?.1)
    })
    .await;
    lease.end(ended).await
}

/// The directory's lock.
pub(crate) fn custody(cluster: &LocalCluster) -> Result<Custody, Failure> {
    Custody::take(cluster.layout()).map_err(|error| {
        let exit = match error {
            CustodyError::Taken => Exit::Unavailable,
            CustodyError::File { .. } => Exit::Fault,
        };
        Failure::because(exit, &error)
    })
}

/// Judges a scenario. A cluster without a majority takes no writes from anybody: whoever wants to see that says its name.
pub(super) async fn plan(
    cluster: &mut LocalCluster,
    fault: &Fault,
    overridden: &str,
) -> Result<Plan, Failure> {
    Ok(predict(cluster, fault, overridden).await?.0)
}

async fn predict(
    cluster: &mut LocalCluster,
    fault: &Fault,
    overridden: &str,
) -> Result<(Plan, Vec<Loss>), Failure> {
    let name = cluster.topology().cluster().to_owned();
    if !overridden.is_empty() && overridden != name {
        let message = format!("--override requires the full cluster name: {name}");
        return Err(Failure::usage(message));
    }
    cluster
        .leave_out_absent()
        .await
        .map_err(|error| cluster_failure(&error))?;
    let plan = match fault {
        Fault::Scenario(scenario) => {
            Plan::make(cluster, scenario)
                .await
                .map_err(|error| match &error {
                    PlanError::NotWhole { nodes }
                        if nodes.iter().all(|it| cluster.absent().contains(it)) =>
                    {
                        Failure::new(
                            Exit::Unavailable,
                            format!("the drill's target is offline: {}", nodes.join(", ")),
                        )
                    }
                    _ => plan_failure(&error),
                })?
        }
        Fault::Damage(damage, node) => damage
            .plan(cluster, node.as_deref())
            .await
            .map_err(|error| damage_failure(&error))?,
    };
    let losses = Box::pin(losses(cluster, &plan)).await?;
    let grave = stops(&losses).find(|(_, stop)| is_grave(stop));
    if overridden == name || grave.is_none() && !plan.stops_writes() {
        return Ok((plan, losses));
    }
    if let Some((lost, stop)) = grave.filter(|_| !plan.stops_writes()) {
        let advice = "Repair that first, or pass the full cluster name to --override.";
        return Err(Failure::usage(format!("losing {lost} {}", effect(stop))).with_advice(advice));
    }
    let message = format!(
        "{} of {} voters would remain and {} are needed: writes would stop until the nodes return",
        plan.voters_left, plan.voters, plan.majority
    );
    let advice = "Target fewer voters, or pass the full cluster name to --override.";
    Err(Failure::usage(message).with_advice(advice))
}

/// Runs a drill and leaves all nodes running, however it ends. Returns its report, and the directory
/// in which it is filed.
pub(super) async fn carry_out(
    cluster: &mut LocalCluster,
    lease: &mut Lease,
    plan: Plan,
    down: Option<u64>,
    load: &Load,
    quiet: bool,
) -> Result<(DrillReport, PathBuf), Failure> {
    let day = days_ago(1).map_err(|error| Failure::because(Exit::Fault, &error))?;
    let mut options = rehearsal::Options::new(load.seed, day);
    options.clients = usize::from(load.clients);
    options.down = Duration::from_secs(down.unwrap_or(0));
    cluster
        .forget_ending()
        .map_err(|error| cluster_failure(&error))?;
    lease
        .begin(&plan.scenario, options.down, plan.stops_writes())
        .await?;
    let guard = Guard::start(&cluster.layout().directory, lease.id())?;
    let mut narrator = Narrator::new(quiet);
    let drill = Box::pin(rehearsal::run(cluster, plan, &options, &mut narrator));
    let ended = until_interrupted(drill, lease).await;
    whole_again(cluster, lease, guard, ended.is_err()).await?;
    let report = DrillReport::of(cluster.topology(), &ended?);
    let folder = report
        .file(cluster)
        .map_err(|error| filed::failure(&error))?;
    lease
        .record(cluster, report.result(), &DrillReport::json_in(&folder))
        .await;
    Ok((report, folder))
}

/// Lets the guard go once all nodes are there; brings them back before, after a drill that failed.
pub(super) async fn whole_again(
    cluster: &mut LocalCluster,
    lease: &mut Lease,
    guard: Guard,
    failed: bool,
) -> Result<(), Failure> {
    if failed {
        note("restoring all nodes");
        // If that fails, the guard is not dismissed and tries again.
        if let Err(error) = cluster.restore(RESTORED_WITHIN).await {
            lease.abandon();
            return Err(cluster_failure(&error));
        }
    }
    guard.dismiss();
    Ok(())
}

/// Runs a drill until it ends, gets a signal or loses the lock.
pub(super) async fn until_interrupted<T>(
    drill: impl Future<Output = Result<T, DrillError>>,
    lease: &Lease,
) -> Result<T, Failure> {
    let watch = |kind| signal(kind).map_err(|error| Failure::because(Exit::Fault, &error));
    let mut interrupt = watch(SignalKind::interrupt())?;
    let mut terminate = watch(SignalKind::terminate())?;
    let mut hangup = watch(SignalKind::hangup())?;
    let cause = tokio::select! {
        biased;
        () = lease.lost() => "could not renew its lock",
        _ = interrupt.recv() => "was interrupted",
        _ = terminate.recv() => "was interrupted",
        _ = hangup.recv() => "was interrupted",
        outcome = drill => return outcome.map_err(drill_failure),
    };
    let message =
        format!("the drill {cause}; all nodes are running again, and nothing was compared");
    Err(Failure::new(Exit::Unavailable, message))
}

fn words(planned: &Planned, losses: &[Loss]) -> String {
    let plan = &planned.plan;
    let does = match &plan.strike {
        Strike::Kill(nodes) => format!(
            "kill {} simultaneously and restart them after {} s",
            nodes.join(", "),
            planned.down_seconds.unwrap_or_default()
        ),
        Strike::Freeze(nodes) => format!(
            "freeze {} simultaneously, then kill and restart them after {} s",
            nodes.join(", "),
            planned.down_seconds.unwrap_or_default()
        ),
        Strike::Cut(nodes) => format!(
            "cut {} off from all other nodes for {} s",
            nodes.join(", "),
            planned.down_seconds.unwrap_or_default()
        ),
        Strike::Lead(node) => format!("move leadership to {node}"),
        Strike::Restart(nodes) => format!("restart one after the other: {}", nodes.join(", ")),
        Strike::Slow(node) => format!(
            "slow down the disk of {node} for {} s",
            planned.down_seconds.unwrap_or_default()
        ),
        Strike::Stall(node) => format!(
            "delay each disk sync on {node} by ten seconds, for {} s",
            planned.down_seconds.unwrap_or_default()
        ),
        Strike::Fill(node) => format!(
            "simulate a full disk on {node}, which pauses it for {} s",
            planned.down_seconds.unwrap_or_default()
        ),
    };
    let does = plan.damage().map_or(does, |(it, node)| it.describe(node));
    let goal = match (plan.survival_goal.as_str(), plan.covered) {
        ("none", false) => "not covered: the cluster has no survival goal".to_owned(),
        (goal, true) => format!("covered by the survival goal “{goal}”"),
        (goal, false) => format!("more than the survival goal “{goal}” covers"),
    };
    let writes = match writes_stop(plan, losses) {
        None => "writes continue",
        Some(Certainty::Certain) => "writes stop until the nodes are back",
        Some(Certainty::Possible) => "writes may stop until the nodes are back",
        Some(Certainty::Unknown | Certainty::Unspecified) => {
            "it is unknown whether writes continue"
        }
    };
    let effects = stops(losses).map(|(lost, stop)| format!("Losing {lost} {}.\n", effect(stop)));
    let mut effects = String::from_iter(effects);
    if !planned.absent.is_empty() {
        effects += &format!("Absent, and left out: {}.\n", planned.absent.join(", "));
    }
    format!(
        "Would {does}, while {} clients write births, deaths and corrections of synthetic persons.\n\
         Remaining voters: {} of {}, {} are needed: {writes}. This is {goal}.\n\
         {effects}Nothing was done.",
        planned.clients, plan.voters_left, plan.voters, plan.majority
    )
}
