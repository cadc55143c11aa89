//! `drill recover`: the recovery of a lost majority, tried on a copy.

use std::path::PathBuf;
use std::time::Duration;

use banyan_drill::demo::days_ago;
use banyan_drill::rehearsal::plan::Plan;
use banyan_drill::rehearsal::recovery::{self, Rehearsed};
use banyan_drill::rehearsal::scenario::Scenario;
use banyan_operator::cluster::LocalCluster;
use banyan_wire::v1::DrillResult;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use time::OffsetDateTime;

use super::guard::Guard;
use super::lease::Lease;
use super::{SCRATCH, attach, plan_failure, run};
use crate::cluster::{cluster_failure, recover};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::progress::Narrator;

const SCENARIO: &str = "recover";

/// The voter is stopped for as long as its data is copied; the cluster goes on. The copy is begun anew without all others, counted, written to, and deleted.
#[derive(Debug, Args)]
pub(crate) struct Recover {
    /// Voter whose data is copied [default: a follower]
    #[arg(value_name = "NODE")]
    voter: Option<String>,
    /// Directory passed to `cluster up`
    #[arg(long, value_name = "DIRECTORY", default_value = crate::shell::session::usual_directory())]
    dir: PathBuf,
    /// Only show which voter would be copied
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    node: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    passed: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rehearsed: Option<Rehearsed>,
    /// The directory with the signed record of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    record: Option<String>,
}

pub(super) async fn rehearse(global: &Global, arguments: &Recover) -> Result<Exit, Failure> {
    let mut cluster = attach(&arguments.dir)?;
    if cluster.is_remote() {
        let message = "this drill needs a scratch cluster: it copies a voter's data directory, which is on another machine";
        return Err(Failure::usage(message).with_advice(SCRATCH));
    }
    if arguments.dry_run {
        let shape = choose(&mut cluster, arguments).await?;
        global.output().answer(&shape, || words(&shape));
        return Ok(Exit::Done);
    }
    let mut lease = Lease::take(&cluster, global.json).await?;
    let ended = Box::pin(carry_out(global, &mut cluster, &mut lease, arguments)).await;
    lease.end(ended).await
}

async fn choose(cluster: &mut LocalCluster, arguments: &Recover) -> Result<Shape, Failure> {
    cluster
        .leave_out_absent()
        .await
        .map_err(|error| cluster_failure(&error))?;
    let chosen = Plan::spare(cluster, arguments.voter.as_deref()).await;
    let node = chosen.map_err(|error| plan_failure(&error))?;
    let without = Scenario::NodeDown {
        nodes: vec![node.clone()],
    };
    let plan = Plan::make(cluster, &without).await;
    if plan.map_err(|error| plan_failure(&error))?.stops_writes() {
        let message =
            format!("stopping {node} to copy its data would leave the cluster without a quorum");
        let advice = "Run this drill on a cluster with at least three voters.";
        return Err(Failure::usage(message).with_advice(advice));
    }
    Ok(Shape {
        dry_run: arguments.dry_run,
        node,
        passed: None,
        rehearsed: None,
        record: None,
    })
}

async fn carry_out(
    global: &Global,
    cluster: &mut LocalCluster,
    lease: &mut Lease,
    arguments: &Recover,
) -> Result<Exit, Failure> {
    let mut shape = choose(cluster, arguments).await?;
    let day = days_ago(1).map_err(|error| Failure::because(Exit::Fault, &error))?;
    cluster
        .forget_ending()
        .map_err(|error| cluster_failure(&error))?;
    let began = banyan_wire::json::timestamp(OffsetDateTime::now_utc().unix_timestamp() * 1000);
    lease.begin(SCENARIO, Duration::ZERO, false).await?;
    let guard = Guard::start(&cluster.layout().directory, lease.id())?;
    let mut narrator = Narrator::new(global.json);
    let drill = recovery::rehearse(cluster, &shape.node, day, &mut narrator);
    let ended = run::until_interrupted(Box::pin(drill), lease).await;
    run::whole_again(cluster, lease, guard, ended.is_err()).await?;
    let rehearsed = ended?;
    let passed = rehearsed.broken.is_empty();
    let result = DrillResult {
        scenario: SCENARIO.into(),
        began: began.unwrap_or_default(),
        passed,
        broken: rehearsed.broken.clone(),
        ..DrillResult::default()
    };
    (shape.passed, shape.rehearsed) = (Some(passed), Some(rehearsed));
    let folder = recover::file(cluster, &shape)?;
    lease
        .record(cluster, result, &folder.join(recover::RECORD))
        .await;
    shape.record = Some(folder.display().to_string());
    global.output().answer(&shape, || words(&shape));
    Ok(if passed { Exit::Done } else { Exit::Fault })
}

fn words(shape: &Shape) -> String {
    let Shape { node, .. } = shape;
    let Some(rehearsed) = &shape.rehearsed else {
        return format!(
            "Would stop {node}, copy its data, start it again, and recover a cluster from the copy.\nNothing was done."
        );
    };
    let mut text = format!(
        "Recovered {} persons from {node} alone: recovery finished after {} ms, first write after {} ms.\n\
         The live cluster was without {node} for {} ms. The copy was deleted.",
        rehearsed.persons, rehearsed.begun_after_ms, rehearsed.writes_after_ms, rehearsed.away_ms
    );
    for promise in &rehearsed.broken {
        text.push_str(&format!("\nBROKEN: {promise}"));
    }
    let record = shape.record.as_deref().unwrap_or_default();
    text.push_str(&format!("\nThe signed record: {record}"));
    text
}
