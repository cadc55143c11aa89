//! `drill all`: every scenario in turn, and what each came to in one file.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Instant;

use banyan_drill::checks::alerts::{Alerts, AlertsError};
use banyan_drill::rehearsal::scenario::{Kind, Scenario};
use banyan_drill::reports::drill_report::DrillReport;
use banyan_drill::reports::objectives::Verdicts;
use banyan_drill::reports::summary::Line;
use banyan_operator::cluster::LocalCluster;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::lease::Lease;
use super::{Away, Fault, Load, attach, run};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::new_file::{require_absent, write_report};
use crate::shell::output::{note, table, text_of};

/// Seconds until the rule for slow disks has fired: it looks back at 45 s.
const DISK_SLOW_FOR: u64 = 60;
/// The same of a stalled one: its state has to be in memory alone for a minute first, and the rule then waits for 45 s.
const DISK_STALLS_FOR: u64 = 150;

#[derive(Debug, Args)]
pub(crate) struct All {
    #[command(flatten)]
    load: Load,
    #[command(flatten)]
    away: Away,
    /// Prometheus binary to run during the drills, to check that each expected alert fires
    #[arg(long, value_name = "FILE")]
    prometheus: Option<PathBuf>,
    /// New file for the summary [default: drills/summary.json in the cluster directory]
    #[arg(long, value_name = "FILE")]
    summary: Option<PathBuf>,
    /// Only list the scenarios, like `drill list`
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    drills: Vec<Line>,
    /// The file that holds them, too.
    summary: String,
    /// The learners that any of the drills ran without.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    absent: BTreeSet<String>,
}

pub(super) async fn every(global: &Global, arguments: &All) -> Result<Exit, Failure> {
    if arguments.dry_run {
        return Ok(super::list(global, None));
    }
    if let Some(path) = &arguments.summary {
        require_absent(path)?;
    }
    let mut cluster = attach(&arguments.load.dir)?;
    let mut lease = Lease::take(&cluster, global.json).await?;
    let ended = Box::pin(in_turn(global, &mut cluster, &mut lease, arguments)).await;
    lease.end(ended).await
}

/// The scenario of this kind that hurts most, or why it is skipped.
pub(super) fn worst(cluster: &LocalCluster, kind: Kind) -> Result<Fault, String> {
    let site = cluster.centre_site();
    let centre = cluster.nodes_at(&site).map_err(|error| error.to_string())?;
    Ok(Fault::Scenario(match kind {
        Kind::SiteDown => Scenario::SiteDown { site },
        Kind::SiteSilent if !cluster.can_freeze(&centre) => {
            return Err(format!("{site} has no `freeze` command"));
        }
        Kind::SiteSilent => Scenario::SiteSilent { site },
        Kind::NodeDown => Scenario::NodeDown {
            nodes: centre.into_iter().take(1).collect(),
        },
        Kind::Partition => Scenario::Partition { site },
        Kind::ProvinceCutOff if cluster.topology().learners().next().is_none() => {
            return Err("no province is online".into());
        }
        Kind::ProvinceCutOff => Scenario::ProvinceCutOff { site: None },
        Kind::LeaderTransfer => Scenario::LeaderTransfer { to: None },
        Kind::RollingRestart => Scenario::RollingRestart,
        Kind::SlowDisk => Scenario::SlowDisk { node: None },
        Kind::DiskStall => Scenario::DiskStall { node: None },
        Kind::DiskFull => Scenario::DiskFull { node: None },
    }))
}

async fn in_turn(
    global: &Global,
    cluster: &mut LocalCluster,
    lease: &mut Lease,
    arguments: &All,
) -> Result<Exit, Failure> {
    let alerts = match &arguments.prometheus {
        Some(program) => Some(
            Alerts::watch(cluster, program)
                .await
                .map_err(alerts_failure)?,
        ),
        None => None,
    };
    let (mut lines, mut absent) = (Vec::new(), BTreeSet::new());
    for kind in Kind::ALL {
        let fault = match worst(cluster, kind) {
            Ok(fault) => fault,
            Err(why) => {
                note(&format!("{} is skipped: {why}", kind.name()));
                continue;
            }
        };
        if !global.json {
            note(kind.name());
        }
        if let Some(alerts) = &alerts {
            for alert in kind.alerts() {
                alerts.silent(alert).await.map_err(alerts_failure)?;
            }
        }
        let began = Instant::now();
        let plan = run::plan(cluster, &fault, "").await?;
        let down = match (&alerts, kind) {
            (Some(_), Kind::SlowDisk) => arguments.away.down.max(DISK_SLOW_FOR),
            (Some(_), Kind::DiskStall) => arguments.away.down.max(DISK_STALLS_FOR),
            _ => arguments.away.down,
        };
        let load = &arguments.load;
        let (report, folder) =
            run::carry_out(cluster, lease, plan, Some(down), load, global.json).await?;
        let alert_fired = match &alerts {
            Some(alerts) => Some(all_fired(alerts, kind, began).await?),
            None => None,
        };
        let verified = DrillReport::verify(&folder, &cluster.layout().operator_authority());
        lines.push(Line::of(&report, alert_fired, verified.is_ok()));
        absent.extend(cluster.absent().to_vec());
    }

    let own = cluster.layout().drills().join("summary.json");
    if arguments.summary.is_none() {
        banyan_io::durable::remove(&own).map_err(|error| Failure::because(Exit::Fault, &error))?;
    }
    let path = arguments.summary.clone().unwrap_or(own);
    write_report(&path, &lines)?;
    let all_held = lines.iter().all(Line::held);
    let shape = Shape {
        drills: lines,
        summary: path.display().to_string(),
        absent,
    };
    global.output().answer(&shape, || words(&shape));
    Ok(if all_held { Exit::Done } else { Exit::Fault })
}

/// Whether every alert of a scenario fired; names those that did not.
async fn all_fired(alerts: &Alerts, kind: Kind, began: Instant) -> Result<bool, Failure> {
    let mut all = true;
    for alert in kind.alerts() {
        let fired = alerts.fired(alert, began).await.map_err(alerts_failure)?;
        if !fired {
            note(&format!("{alert} did not fire"));
        }
        all &= fired;
    }
    Ok(all)
}

fn alerts_failure(error: AlertsError) -> Failure {
    Failure::because(Exit::Fault, &error)
}

fn words(shape: &Shape) -> String {
    let mut rows = table([
        "scenario",
        "writes",
        "linearizable",
        "local",
        "staleness",
        "whole",
        "lost",
        "twice",
        "alert",
        "held",
    ]);
    let fired = |alert| match alert {
        Some(true) => "fired",
        Some(false) => "SILENT",
        None => "",
    };
    let ms = |value: Option<u64>| value.map_or("never".to_owned(), |ms| format!("{ms} ms"));
    for line in &shape.drills {
        rows.add_row([
            line.scenario.clone(),
            ms(line.rto_write_ms),
            ms(Some(line.rto_read_linearizable_ms)),
            ms(Some(line.rto_read_local_ms)),
            ms(line.staleness_max_ms),
            format!("{:.1} s", line.full_redundancy_s),
            line.lost.to_string(),
            line.duplicated.to_string(),
            fired(line.alert_fired).to_owned(),
            if line.held() { "yes" } else { "NO" }.to_owned(),
        ]);
    }
    let misses = shape.drills.iter().flat_map(|line| {
        let misses = line.objectives.into_iter().flat_map(Verdicts::misses);
        misses.map(|it| format!("{}: {it}.\n", line.scenario))
    });
    let mut verdicts = String::from_iter(misses);
    if verdicts.is_empty() {
        verdicts = "Every drill met its objectives for writes and current reads.\n".into();
    }
    let absent = String::from_iter(shape.absent.iter().map(|it| format!("{it} was absent.\n")));
    format!(
        "{verdicts}\n{}\n\n{absent}JSON summary: {}",
        text_of(&rows),
        shape.summary
    )
}
