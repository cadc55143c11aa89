//! `banyan job`: lists and starts the nodes' background jobs.

use std::collections::BTreeMap;
use std::time::Duration;

use banyan_operator::cluster::access::reason;
use banyan_operator::jobs;
use banyan_wire::json::timestamp;
use banyan_wire::v1;
use clap::Subcommand;
use futures::future::join_all;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};
use crate::shell::session::{Session, Usual};

/// How often a job is started when it keeps moving between nodes.
const TRIES_MAX: u32 = 5;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Show each job's period, last success and last error; --node shows one node
    List,
    /// Run a job now wherever it is active, or on --node, and wait for its end
    Run {
        /// Name of the job, as in `banyan job list`
        #[arg(value_name = "JOB")]
        name: String,
        /// Let access-restore end without the access records that are damaged in the repository
        #[arg(long)]
        accept_lost_records: bool,
        /// Only show where it would run
        #[arg(long)]
        dry_run: bool,
    },
}

#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Shape {
    jobs: Vec<Job>,
    /// The cause for each node that did not answer.
    unreachable: BTreeMap<String, String>,
}

#[derive(Serialize, JsonSchema)]
struct Job {
    name: String,
    node: String,
    placement: String,
    period_ms: u64,
    active: bool,
    running: bool,
    failing: bool,
    failures: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_success: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_failure: Option<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    last_error: String,
}

impl Job {
    fn new(node: &str, job: v1::Job) -> Self {
        Self {
            name: job.name,
            node: node.to_owned(),
            placement: job.placement,
            period_ms: job.period_ms,
            active: job.active,
            running: job.running,
            failing: job.failing,
            failures: job.failures,
            last_success: timestamp(job.last_success_ms),
            last_failure: timestamp(job.last_failure_ms),
            last_error: job.last_error,
        }
    }
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let mut tries = 1;
    loop {
        let (shape, exit) = Box::pin(carry_out(&session, &command)).await?;
        // The job went to another node before any run ended, as after an election.
        let has_moved = exit == Exit::Fault && shape.jobs.iter().all(|it| !it.active);
        if !has_moved || session.node.is_some() || tries == TRIES_MAX {
            global.output().answer(&shape, || describe(&shape));
            return Ok(exit);
        }
        tries += 1;
    }
}

async fn carry_out(session: &Session, command: &Command) -> Result<(Shape, Exit), Failure> {
    let mut shape = list(session).await?;
    let mut exit = if shape.unreachable.is_empty() {
        Exit::Done
    } else {
        Exit::Partial
    };
    if let Command::Run {
        name,
        accept_lost_records,
        dry_run,
    } = command
    {
        let name = name.as_str();
        if shape.jobs.iter().all(|it| it.name != name) {
            let cause = match session.node {
                Some(_) => "the chosen node does not have this job",
                None => "no node has this job",
            };
            return Err(Failure::new(Exit::NotFound, cause).with_next("banyan job list"));
        }
        // A new leader takes a moment to start its jobs.
        let is_active = |it: &Job| it.name == name && it.active;
        for _ in 0..8 {
            if shape.jobs.iter().any(is_active) {
                break;
            }
            tokio::time::sleep(Duration::from_millis(250)).await;
            shape = list(session).await?;
        }
        shape.jobs.retain(is_active);
        if shape.jobs.is_empty() {
            let cause = format!("{name} is active on none of the nodes that answered");
            return Err(Failure::new(Exit::Unavailable, cause).with_next("banyan job list"));
        }
        if !dry_run {
            let request = v1::RunJobRequest {
                name: name.to_owned(),
                accept_lost_records: *accept_lost_records,
            };
            let results = join_all(shape.jobs.iter().map(|it| run_on(session, it, &request))).await;
            exit = conclude(&mut shape, results);
        }
    }
    Ok((shape, exit))
}

/// Runs a job on the node that listed it, and returns its status afterwards.
async fn run_on(
    session: &Session,
    listed: &Job,
    request: &v1::RunJobRequest,
) -> Result<v1::Job, String> {
    let cause = match jobs::run(&session.client, &listed.node, request).await {
        Ok(ended) => return Ok(ended),
        Err(cause) => cause,
    };
    let may_move = matches!(listed.placement.as_str(), "leader" | "one-follower");
    if !may_move || session.node.is_some() {
        return Err(cause);
    }
    // A node refuses a job that has left it since the listing.
    let Ok(read) = Box::pin(session.client.list_jobs(&listed.node)).await else {
        return Err(cause);
    };
    let mut jobs = read.answer.jobs.into_iter();
    match jobs.find(|it| it.name == listed.name && !it.active) {
        Some(left) => Ok(v1::Job {
            failing: true,
            last_error: cause,
            ..left
        }),
        None => Err(cause),
    }
}

/// Replaces the listed jobs with the results of their runs, and returns the exit code.
fn conclude(shape: &mut Shape, results: Vec<Result<v1::Job, String>>) -> Exit {
    for (listed, result) in std::mem::take(&mut shape.jobs).into_iter().zip(results) {
        match result {
            Ok(mut ended) => {
                // A node clears the flag when the job moves, possibly between two polls.
                ended.failing |= ended.failures > listed.failures
                    && ended.last_failure_ms >= ended.last_success_ms;
                shape.jobs.push(Job::new(&listed.node, ended));
            }
            Err(cause) => drop(shape.unreachable.insert(listed.node, cause)),
        }
    }
    // During a move, both nodes may list the job. Only the run at its new place counts.
    if shape.jobs.iter().any(|it| it.active) {
        shape.jobs.retain(|it| it.active || !it.failing);
    }
    if shape.jobs.iter().any(|it| it.failing) {
        Exit::Fault
    } else if shape.unreachable.is_empty() {
        Exit::Done
    } else {
        Exit::Partial
    }
}

async fn list(session: &Session) -> Result<Shape, Failure> {
    let nodes = session
        .node
        .clone()
        .map_or_else(|| session.nodes.clone(), |node| vec![node]);
    let answers = join_all(
        nodes
            .iter()
            .map(|node| Box::pin(session.client.list_jobs(node))),
    )
    .await;
    let (mut shape, mut failure) = (Shape::default(), None);
    for (node, answer) in nodes.iter().zip(answers) {
        match answer {
            Ok(read) => shape
                .jobs
                .extend(read.answer.jobs.into_iter().map(|it| Job::new(node, it))),
            Err(error) => {
                shape.unreachable.insert(node.clone(), reason(&error));
                failure = Some(error);
            }
        }
    }
    shape.jobs.sort_by(|a, b| a.name.cmp(&b.name));
    failure
        .filter(|_| shape.jobs.is_empty())
        .map_or(Ok(shape), |error| Err(error.into()))
}

/// One row for each job, and below them the errors of each node.
fn describe(shape: &Shape) -> String {
    let (mut rows, mut notes) = (
        table([
            "job",
            "placement",
            "every",
            "active on",
            "state",
            "last success",
        ]),
        String::new(),
    );
    for group in shape.jobs.chunk_by(|a, b| a.name == b.name) {
        let active = Vec::from_iter(group.iter().filter(|it| it.active));
        let state = match &active[..] {
            [] => "inactive",
            all if all.iter().any(|it| it.failing) => "FAILING",
            all if all.iter().any(|it| it.running) => "running",
            _ => "ok",
        };
        // The oldest, so that one node cannot hide behind the others.
        let success = active
            .iter()
            .map(|it| it.last_success.clone())
            .min()
            .flatten();
        rows.add_row([
            group[0].name.clone(),
            group[0].placement.clone(),
            humantime::format_duration(Duration::from_millis(group[0].period_ms)).to_string(),
            match &active[..] {
                [] => String::new(),
                [one] => one.node.clone(),
                all => format!("{} nodes", all.len()),
            },
            state.to_owned(),
            success.unwrap_or_else(|| "none yet".into()),
        ]);
        for job in group {
            if let Some(time) = &job.last_failure {
                let verb = if job.failing { "fails" } else { "last failed" };
                notes += &format!(
                    "\n{} on {} {verb} at {time}: {}",
                    job.name, job.node, job.last_error
                );
            }
        }
    }
    for (node, cause) in &shape.unreachable {
        notes += &format!("\n{node}: {cause}");
    }
    text_of(&rows) + &notes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ended(active: bool, failing: bool, failures: u64) -> v1::Job {
        v1::Job {
            active,
            failing,
            failures,
            last_failure_ms: failures.cast_signed(),
            ..Default::default()
        }
    }

    #[test]
    fn a_run_cut_short_by_a_move_counts_only_if_no_other_ran() {
        let (done, failed) = (ended(true, false, 0), ended(true, true, 1));
        let moved = ended(false, true, 1);
        let (done_and_left, failed_and_left) = (ended(false, false, 0), ended(false, false, 1));
        for (runs, exit, shown) in [
            (vec![&moved, &done], Exit::Done, "1"),
            (vec![&moved, &failed], Exit::Fault, "1"),
            (vec![&done, &failed], Exit::Fault, "01"),
            (vec![&moved], Exit::Fault, "0"),
            (vec![&done_and_left], Exit::Done, "0"),
            (vec![&failed_and_left], Exit::Fault, "0"),
        ] {
            let listed = (0..runs.len()).map(|node| Job::new(&node.to_string(), done.clone()));
            let mut shape = Shape {
                jobs: listed.collect(),
                ..Shape::default()
            };
            let results = runs.iter().map(|&it| Ok(it.clone())).collect();
            assert_eq!(conclude(&mut shape, results), exit, "{runs:?}");
            let nodes = String::from_iter(shape.jobs.iter().map(|it| it.node.as_str()));
            assert_eq!(nodes, shown, "{runs:?}");
        }
    }
}
