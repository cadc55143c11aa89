//! `drill due`: runs the scenarios that need a pass, as far as they fit into a window.

use std::time::Duration;

use banyan_drill::rehearsal::plan::Plan;
use banyan_drill::rehearsal::scenario::Kind;
use banyan_drill::reports::drill_report::DrillReport;
use banyan_drill::reports::objectives::Verdicts;
use banyan_operator::cluster::LocalCluster;
use banyan_operator::deploy::Window;
use banyan_wire::v1::{DrillProgramme, DrillSchedule};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use time::OffsetDateTime;

use super::lease::Lease;
use super::{Away, Load, all, attach, run, status};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;

/// A scenario runs this long before it is overdue, so that a weekly window can be missed once.
const LEAD: Duration = Duration::from_hours(14 * 24);
/// For the load, the longest wait for nodes to catch up, and the comparison of their states.
const OVERHEAD: Duration = Duration::from_mins(10);
const EACH_RESTART: Duration = Duration::from_secs(30);

#[derive(Debug, Args)]
pub(crate) struct Due {
    /// Start only drills that can finish in this window, such as "Sun 02:00-04:00 +07:00"
    #[arg(long, value_name = "WINDOW")]
    window: Option<Window>,
    #[command(flatten)]
    load: Load,
    #[command(flatten)]
    away: Away,
    /// Only list the scenarios that are due
    #[arg(long)]
    dry_run: bool,
}

#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    due: Vec<&'static str>,
    drills: Vec<Ran>,
    skipped: Vec<Skipped>,
}

#[derive(Serialize, JsonSchema)]
struct Ran {
    scenario: &'static str,
    passed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    objectives: Option<Verdicts>,
    /// The path of the readable report.
    report: String,
}

#[derive(Serialize, JsonSchema)]
struct Skipped {
    scenario: &'static str,
    reason: String,
}

/// The most urgent come first, and failed ones last so that they cannot keep the others waiting.
fn due(programme: &DrillProgramme) -> Vec<Kind> {
    let is_due = |it: &&DrillSchedule| {
        let lead_ms = (it.every_ms / 2).min(LEAD.as_millis() as u64);
        let is_soon = programme.now_ms.saturating_add_unsigned(lead_ms) >= it.due_ms;
        it.due_ms != 0 && (is_soon || it.has_failed || it.passed_ms == 0)
    };
    let mut due = Vec::from_iter(programme.scenarios.iter().filter(is_due));
    due.sort_by_key(|it| (it.has_failed, it.due_ms));
    let kind = |it: &DrillSchedule| {
        Kind::ALL
            .into_iter()
            .find(|kind| kind.name() == it.scenario)
    };
    due.into_iter().filter_map(kind).collect()
}

/// The time to allow for a drill: an estimate, or twice what its last result took if that is more.
fn allowance(programme: &DrillProgramme, kind: Kind, down: u64, nodes: usize) -> Duration {
    let fault = match kind {
        Kind::RollingRestart => EACH_RESTART * nodes as u32,
        _ => Duration::from_secs(down),
    };
    let mut signed = programme
        .records
        .iter()
        .filter(|it| !it.statement.is_empty());
    let last = signed.rfind(|it| it.scenario == kind.name());
    let took = Duration::from_millis(last.map_or(0, |it| it.ended_ms.abs_diff(it.began_ms)));
    (OVERHEAD + fault).max(2 * took)
}

impl Due {
    fn time_left(&self) -> Option<Duration> {
        let now = OffsetDateTime::now_utc().unix_timestamp();
        self.window
            .as_ref()
            .map_or(Some(Duration::MAX), |it| it.remaining(now))
    }

    /// The plan of a scenario, or why it cannot start now.
    async fn plan(
        &self,
        cluster: &mut LocalCluster,
        programme: &DrillProgramme,
        kind: Kind,
    ) -> Result<Plan, String> {
        let plan = run::plan(cluster, &all::worst(cluster, kind)?, "").await;
        let plan = plan.map_err(|it| it.message)?;
        self.fits(cluster, programme, kind).map(|()| plan)
    }

    fn fits(
        &self,
        cluster: &LocalCluster,
        programme: &DrillProgramme,
        kind: Kind,
    ) -> Result<(), String> {
        let needed = allowance(programme, kind, self.away.down, cluster.node_names().len());
        let minutes = needed.as_secs().div_ceil(60);
        match self.time_left() {
            None => Err("the window is closed".to_owned()),
            Some(left) if left < needed => Err(format!(
                "it may need {minutes} minutes, and the window closes sooner"
            )),
            Some(_) => Ok(()),
        }
    }
}

pub(super) async fn rehearse(global: &Global, arguments: &Due) -> Result<Exit, Failure> {
    let mut cluster = attach(&arguments.load.dir)?;
    if arguments.dry_run {
        let programme = status::programme(&cluster).await?;
        let mut shape = Shape {
            dry_run: true,
            ..Shape::default()
        };
        for kind in due(&programme) {
            let (scenario, unfit) = (
                kind.name(),
                arguments.fits(&cluster, &programme, kind).err(),
            );
            shape.due.push(scenario);
            shape
                .skipped
                .extend(unfit.map(|reason| Skipped { scenario, reason }));
        }
        global.output().answer(&shape, || words(&shape));
        return Ok(Exit::Done);
    }
    // A timer fires late on a machine that was suspended.
    if arguments.time_left().is_none() {
        return Err(Failure::new(
            Exit::Unavailable,
            "the window is closed, so no drill was run",
        ));
    }
    let mut lease = Lease::take(&cluster, true).await?;
    let ended = Box::pin(in_turn(global, &mut cluster, &mut lease, arguments)).await;
    lease.end(ended).await
}

async fn in_turn(
    global: &Global,
    cluster: &mut LocalCluster,
    lease: &mut Lease,
    arguments: &Due,
) -> Result<Exit, Failure> {
    let programme = status::programme(cluster).await?;
    let mut shape = Shape::default();
    for kind in due(&programme) {
        let scenario = kind.name();
        shape.due.push(scenario);
        // Nobody is watching, so a cluster that has failed one drill gets no further fault.
        let plan = match shape.drills.iter().find(|it| !it.passed) {
            Some(failed) => Err(format!("{} has failed", failed.scenario)),
            None => Box::pin(arguments.plan(cluster, &programme, kind)).await,
        };
        let plan = match plan {
            Ok(plan) => plan,
            Err(reason) => {
                shape.skipped.push(Skipped { scenario, reason });
                continue;
            }
        };
        if !global.json {
            note(scenario);
        }
        let down = Some(arguments.away.down);
        let drill = run::carry_out(cluster, lease, plan, down, &arguments.load, global.json);
        let (report, folder) = drill.await?;
        shape.drills.push(Ran {
            scenario,
            passed: report.passed,
            objectives: report.objectives,
            report: DrillReport::page_in(&folder).display().to_string(),
        });
    }
    global.output().answer(&shape, || words(&shape));
    Ok(match shape.drills.iter().all(|it| it.passed) {
        false => Exit::Fault,
        true if shape.skipped.is_empty() => Exit::Done,
        true if shape.drills.is_empty() => Exit::Unavailable,
        true => Exit::Partial,
    })
}

fn words(shape: &Shape) -> String {
    if shape.due.is_empty() {
        return "No drill is due.".into();
    }
    if shape.dry_run {
        let skipped = shape.skipped.iter();
        let skipped = String::from_iter(
            skipped.map(|it| format!("{} would be skipped: {}.\n", it.scenario, it.reason)),
        );
        return format!("Due: {}.\n{skipped}Nothing was done.", shape.due.join(", "));
    }
    let mut lines = Vec::new();
    for it in &shape.drills {
        let result = if it.passed { "passed" } else { "FAILED" };
        lines.push(format!("{} {result}: {}", it.scenario, it.report));
        let verdicts = it
            .objectives
            .iter()
            .flat_map(|all| all.sentences(it.passed));
        lines.extend(verdicts.map(|it| format!("  {it}")));
    }
    let skipped = shape.skipped.iter();
    lines.extend(skipped.map(|it| format!("{} was skipped: {}", it.scenario, it.reason)));
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use banyan_wire::v1::DrillRecord;

    use super::*;

    const DAY_MS: i64 = 86_400_000;

    #[test]
    fn a_scenario_runs_before_it_is_overdue_and_a_failed_one_runs_last() {
        let schedule =
            |(scenario, passed_ms, days, has_failed): (&str, i64, i64, bool)| DrillSchedule {
                scenario: scenario.into(),
                every_ms: 90 * DAY_MS as u64,
                passed_ms,
                due_ms: days * DAY_MS,
                has_failed,
                ..Default::default()
            };
        let scenarios = [
            ("leader-transfer", 1, 50, true),
            ("rolling-restart", 0, 90, false),
            ("slow-disk", 0, 0, true),
            ("node-down", 1, 15, false),
            ("site-down", 1, 14, false),
            ("restore", 1, 1, false),
        ];
        let programme = DrillProgramme {
            scenarios: scenarios.map(schedule).into(),
            ..Default::default()
        };
        assert_eq!(
            due(&programme),
            [Kind::SiteDown, Kind::RollingRestart, Kind::LeaderTransfer]
        );
    }

    #[test]
    fn a_drill_is_allowed_more_time_for_more_nodes_and_after_a_slow_run() {
        let slow = DrillRecord {
            scenario: "site-down".into(),
            ended_ms: 3_600_000,
            statement: "{}".into(),
            ..Default::default()
        };
        let programme = DrillProgramme {
            records: vec![slow],
            ..Default::default()
        };
        let minutes = |kind| allowance(&programme, kind, 60, 68).as_secs() / 60;
        assert_eq!(
            [Kind::NodeDown, Kind::RollingRestart, Kind::SiteDown].map(minutes),
            [11, 44, 120]
        );
    }
}
