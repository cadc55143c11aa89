//! `drill status`: the lock, the schedule and the results that the cluster holds.

use std::path::PathBuf;

use banyan_drill::reports::objectives::Pause;
use banyan_operator::cluster::LocalCluster;
use banyan_operator::evidence;
use banyan_topology::objectives::scenarios;
use banyan_wire::forecast::word;
use banyan_wire::json::timestamp;
use banyan_wire::v1::{
    DrillLock, DrillOutcome, DrillProgramme, DrillRecord, DrillResult, DrillSchedule,
    GetOverviewRequest,
};
use clap::Args;
use clap::builder::PossibleValuesParser;
use schemars::JsonSchema;
use serde::Serialize;

use super::attach;
use crate::cluster::cluster_failure;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{note, table, text_of};

#[derive(Debug, Args)]
pub(crate) struct Status {
    /// Show every result of this scenario
    #[arg(value_name = "SCENARIO", value_parser = PossibleValuesParser::new(scenarios()), hide_possible_values = true)]
    scenario: Option<String>,
    /// Directory of `deploy` or `cluster up`
    #[arg(long, value_name = "DIRECTORY", default_value = crate::shell::session::usual_directory())]
    dir: PathBuf,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    /// Absent if no drill is running.
    #[serde(skip_serializing_if = "Option::is_none")]
    lock: Option<Lock>,
    scenarios: Vec<Scenario>,
    /// Newest first.
    results: Vec<Recorded>,
}

#[derive(Serialize, JsonSchema)]
struct Lock {
    operator: String,
    workstation: String,
    /// Empty between two scenarios.
    scenario: String,
    /// When it ends unless it is renewed.
    expires: String,
}

#[derive(Serialize, JsonSchema)]
struct Scenario {
    scenario: String,
    /// It has failed or was unfinished, and has not passed since.
    failed: bool,
    overdue: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_pass: Option<String>,
    /// When it becomes overdue; absent if never.
    #[serde(skip_serializing_if = "Option::is_none")]
    due: Option<String>,
    /// Why this cluster cannot run it.
    #[serde(skip_serializing_if = "String::is_empty")]
    obstacle: String,
}

#[derive(Serialize, JsonSchema)]
struct Recorded {
    scenario: String,
    /// `passed`, `failed`, `unfinished`, or `uncounted` for a pass that stopped writes on purpose.
    outcome: String,
    began: String,
    operator: String,
    workstation: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    writes: Option<Pause>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reads: Option<Pause>,
    broken: Vec<String>,
    /// The signed text; empty if the drill is unfinished.
    statement: String,
    /// In base64.
    signature: String,
    /// The signer's chain, each as DER in base64.
    certificates: Vec<String>,
    /// Why the result is no evidence; absent if it is verified, or unfinished.
    #[serde(skip_serializing_if = "Option::is_none")]
    unverified: Option<String>,
}

/// Asks the leader.
pub(super) async fn programme(cluster: &LocalCluster) -> Result<DrillProgramme, Failure> {
    let client = cluster
        .operator()
        .map_err(|error| cluster_failure(&error))?;
    let request = GetOverviewRequest {
        at_leader: true,
        drills: true,
        ..Default::default()
    };
    let overview = Box::pin(client.get_overview(None, request)).await?.answer;
    if !overview.writes_stopped.is_empty() {
        let cause = &overview.writes_stopped;
        note(&format!(
            "Warning: this may be out of date, because writes are stopped ({cause})."
        ));
    }
    overview.programme.map(|it| *it).ok_or_else(|| {
        Failure::new(
            Exit::Unavailable,
            "the cluster records drills only from feature level 5",
        )
        .with_next("banyan upgrade status")
    })
}

/// Formats a time to the second.
fn moment(ms: i64) -> Option<String> {
    timestamp(ms - ms % 1000).map(|it| it.replace(".000", ""))
}

/// Who holds a lock, for people.
pub(super) fn holder(lock: &DrillLock) -> String {
    let doing = match lock.scenario.as_str() {
        "" => "has held the lock".to_owned(),
        scenario => format!("has run {scenario}"),
    };
    format!(
        "{} on {} {doing} since {}; unless it is renewed, the lock expires at {}",
        lock.operator,
        lock.workstation,
        moment(lock.began_ms).unwrap_or_default(),
        moment(lock.until_ms).unwrap_or_default()
    )
}

impl Scenario {
    fn of(schedule: DrillSchedule, now_ms: i64) -> Self {
        Self {
            scenario: schedule.scenario,
            failed: schedule.has_failed,
            overdue: (1..now_ms).contains(&schedule.due_ms),
            last_pass: moment(schedule.passed_ms),
            due: moment(schedule.due_ms),
            obstacle: schedule.obstacle,
        }
    }

    fn state(&self) -> String {
        match (self.failed, self.overdue) {
            _ if !self.obstacle.is_empty() => format!("cannot run: {}", self.obstacle),
            (true, true) => "FAILED, OVERDUE".into(),
            (true, false) => "FAILED".into(),
            (false, true) => "OVERDUE".into(),
            _ if self.last_pass.is_some() => "passed".into(),
            _ => "no pass yet".into(),
        }
    }
}

impl Recorded {
    fn of(record: DrillRecord, cluster: &LocalCluster) -> Self {
        let (name, authority) = (
            cluster.topology().cluster(),
            cluster.layout().operator_authority(),
        );
        let is_unsigned = record.outcome() == DrillOutcome::Unfinished;
        let verified = (!is_unsigned).then(|| evidence::verify_record(&record, name, &authority));
        let result = DrillResult::parse(&record.statement).unwrap_or_default();
        Self {
            outcome: word(
                record
                    .outcome()
                    .as_str_name()
                    .trim_start_matches("DRILL_OUTCOME_"),
            ),
            scenario: record.scenario,
            began: moment(record.began_ms).unwrap_or_default(),
            operator: record.operator,
            workstation: record.workstation,
            writes: result.writes.map(Pause::from),
            reads: result.reads.map(Pause::from),
            broken: result.broken,
            statement: record.statement,
            signature: record.signature,
            certificates: record.certificates,
            unverified: verified.and_then(Result::err).map(|it| it.to_string()),
        }
    }

    fn words(&self) -> String {
        let Self {
            began,
            outcome,
            operator,
            workstation,
            ..
        } = self;
        let pauses = [(self.writes, "writes"), (self.reads, "current reads")].into_iter();
        let mut lines = vec![format!("{began} {outcome}, by {operator} on {workstation}")];
        lines.extend(pauses.filter_map(|(pause, subject)| Some(pause?.sentence(subject))));
        lines.extend(self.broken.iter().map(|it| format!("BROKEN: {it}")));
        lines.join("\n  ")
    }
}

pub(super) async fn show(global: &Global, arguments: &Status) -> Result<Exit, Failure> {
    let cluster = attach(&arguments.dir)?;
    let DrillProgramme {
        now_ms,
        lock,
        scenarios,
        records,
        ..
    } = programme(&cluster).await?;
    let is_wanted = |name: &String| arguments.scenario.as_ref().is_none_or(|it| it == name);
    let scenarios = scenarios.into_iter().filter(|it| is_wanted(&it.scenario));
    let records = records
        .into_iter()
        .rev()
        .filter(|it| is_wanted(&it.scenario));
    let running = lock.as_ref().map(holder);
    let shape = Shape {
        lock: lock.map(|it| Lock {
            operator: it.operator,
            workstation: it.workstation,
            scenario: it.scenario,
            expires: moment(it.until_ms).unwrap_or_default(),
        }),
        scenarios: scenarios.map(|it| Scenario::of(it, now_ms)).collect(),
        results: records.map(|it| Recorded::of(it, &cluster)).collect(),
    };
    global.output().answer(&shape, || {
        words(&shape, running, arguments.scenario.is_some())
    });
    let is_verified = shape.results.iter().all(|it| it.unverified.is_none());
    Ok(if is_verified { Exit::Done } else { Exit::Fault })
}

fn words(shape: &Shape, running: Option<String>, in_full: bool) -> String {
    let mut rows = table(["scenario", "last pass", "due by", "state"]);
    for it in &shape.scenarios {
        let last_pass = it.last_pass.clone().unwrap_or_default();
        let due = it.due.clone().unwrap_or_else(|| "not due".into());
        rows.add_row([it.scenario.clone(), last_pass, due, it.state()]);
    }
    let mut lines = vec![text_of(&rows) + "\n"];
    lines.extend(
        shape
            .results
            .iter()
            .filter(|_| in_full)
            .map(Recorded::words),
    );
    let mut verified = 0;
    for it in &shape.results {
        match &it.unverified {
            Some(why) => lines.push(format!(
                "NOT VERIFIED: {} of {}: {why}",
                it.scenario, it.began
            )),
            None => verified += usize::from(!it.signature.is_empty()),
        }
    }
    lines.push(format!("Results with a verified signature: {verified}."));
    lines.push(running.map_or("No drill is running.".into(), |it| it + "."));
    lines.join("\n")
}
