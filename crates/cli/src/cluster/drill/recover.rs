//! `drill recover`: the recovery of a lost majority, tried on a copy.

use std::path::PathBuf;

use banyan_drill::demo::days_ago;
use banyan_drill::rehearsal::plan::Plan;
use banyan_drill::rehearsal::recovery::{self, Rehearsed};
use banyan_drill::rehearsal::scenario::Scenario;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::guard::Guard;
use super::{SCRATCH, attach, plan_failure, run};
use crate::cluster::{cluster_failure, recover};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::progress::Narrator;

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
    let custody = run::custody(&cluster)?;
    cluster
        .leave_out_absent()
        .await
        .map_err(|error| cluster_failure(&error))?;
    let chosen = Plan::spare(&mut cluster, arguments.voter.as_deref()).await;
    let node = chosen.map_err(|error| plan_failure(&error))?;
    let without = Scenario::NodeDown {
        nodes: vec![node.clone()],
    };
    let plan = Plan::make(&mut cluster, &without).await;
    if plan.map_err(|error| plan_failure(&error))?.stops_writes() {
        let message =
            format!("stopping {node} to copy its data would leave the cluster without a quorum");
        let advice = "Run this drill on a cluster with at least three voters.";
        return Err(Failure::usage(message).with_advice(advice));
    }
    let mut shape = Shape {
        dry_run: arguments.dry_run,
        node,
        passed: None,
        rehearsed: None,
        record: None,
    };
    if !arguments.dry_run {
        let day = days_ago(1).map_err(|error| Failure::because(Exit::Fault, &error))?;
        cluster
            .forget_ending()
            .map_err(|error| cluster_failure(&error))?;
        let guard = Guard::start(&cluster.layout().directory)?;
        let mut narrator = Narrator::new(global.json);
        let drill = recovery::rehearse(&mut cluster, &shape.node, day, &mut narrator);
        let ended = run::until_interrupted(Box::pin(drill)).await;
        run::whole_again(&mut cluster, guard, ended.is_err()).await?;
        let rehearsed = ended?;
        shape.passed = Some(rehearsed.broken.is_empty());
        shape.rehearsed = Some(rehearsed);
        shape.record = Some(recover::file(&cluster, &shape)?.display().to_string());
    }
    drop(custody);
    global.output().answer(&shape, || words(&shape));
    Ok(match shape.passed {
        Some(false) => Exit::Fault,
        _ => Exit::Done,
    })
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
