//! `banyan synth live`: a country that lives for some years on a cluster of its own, and whether the registry knows what it knows.

use std::path::PathBuf;
use std::time::Duration;

use banyan_drill::demo::{clear, days_ago};
use banyan_drill::live::{self, LiveError, Report};
use banyan_operator::cluster::{self, LocalCluster, PortPolicy, default_topology};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::super::demo::demo_failure;
use crate::cluster::cluster_failure;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::new_file::{require_absent, write_report};
use crate::shell::progress::Narrator;

/// Time for the nodes to stop.
const STOPPED_WITHIN: Duration = Duration::from_secs(20);

#[derive(Debug, Args)]
pub(crate) struct Live {
    /// Initial population
    #[arg(long, value_name = "COUNT", default_value_t = 2_000, value_parser = clap::value_parser!(u64).range(100..=2_000_000))]
    citizens: u64,
    /// Years to simulate, ending today; the central site fails in the middle year
    #[arg(long, value_name = "COUNT", default_value_t = 10, value_parser = clap::value_parser!(u16).range(1..=30))]
    years: u16,
    /// Random seed for the simulated events
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    seed: u64,
    /// Topology file
    #[arg(long, value_name = "FILE", default_value = default_topology())]
    topology: PathBuf,
    /// Directory for keys, data and logs; files from an earlier simulation or demo are deleted
    #[arg(long, value_name = "DIRECTORY", default_value = "target/live")]
    dir: PathBuf,
    /// New file for the JSON report [default: report.json in the directory]
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Path to the server binary [default: banyand next to this binary]
    #[arg(long, value_name = "FILE")]
    banyand: Option<PathBuf>,
    /// Only show what would be done
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Plan {
    dry_run: bool,
    directory: String,
    citizens: u64,
    years: u16,
}

pub(crate) async fn run(global: &Global, arguments: &Live) -> Result<Exit, Failure> {
    if arguments.dry_run {
        let plan = Plan {
            dry_run: true,
            directory: arguments.dir.display().to_string(),
            citizens: arguments.citizens,
            years: arguments.years,
        };
        global.output().answer(&plan, || {
            format!(
                "Would start a cluster in {}, enter {} citizens, simulate {} years, lose the central site for one of them and compare.",
                plan.directory, plan.citizens, plan.years
            )
        });
        return Ok(Exit::Done);
    }
    let path = arguments.report.clone();
    let path = path.unwrap_or_else(|| arguments.dir.join("report.json"));
    // The simulation owns its directory, and empties it.
    if !path.starts_with(&arguments.dir) {
        require_absent(&path)?;
    }
    let mut narrator = Narrator::new(global.json);
    let today = days_ago(1).map_err(demo_failure)?;
    clear(&arguments.dir).await.map_err(demo_failure)?;
    let starting = cluster::Options {
        banyand: arguments.banyand.clone(),
        ports: PortPolicy::Free,
        ..cluster::Options::new(&arguments.topology, &arguments.dir)
    };
    let mut cluster = LocalCluster::start(starting)
        .await
        .map_err(|error| cluster_failure(&error))?;
    let options = live::Options {
        citizens: usize::try_from(arguments.citizens).unwrap_or(usize::MAX),
        years: arguments.years,
        seed: arguments.seed,
    };
    let report = Box::pin(live::run(&mut cluster, &options, today, &mut narrator))
        .await
        .map_err(live_failure)?;
    let stopped = cluster.stop(STOPPED_WITHIN).await;
    stopped.map_err(|error| cluster_failure(&error))?;
    write_report(&path, &report)?;
    global.output().answer(&report, || words(&report));
    Ok(if report.holds() {
        Exit::Done
    } else {
        Exit::Fault
    })
}

fn live_failure(error: LiveError) -> Failure {
    match error {
        LiveError::Cluster(error) => cluster_failure(&error),
        LiveError::Call { what, source } => {
            let mut failure = Failure::from(source);
            failure.message = format!("{what}: {}", failure.message);
            failure
        }
        LiveError::Topology => Failure::because(Exit::Usage, &error),
        _ => Failure::because(Exit::Fault, &error),
    }
}

fn words(report: &Report) -> String {
    let mut text = format!(
        "{} persons on record after {} years: {} commands, {:.0} a second, of them {} unlawful ones refused.\n\
         {} records were read as they were known at the end of a year; p99 latency of single reads: {} µs.\n\
         All nodes hold the same state: {}. They verified at least {:.0} persons a second.",
        report.persons,
        report.years,
        report.live_commands,
        report.live_commands_per_s,
        report.live_rejections,
        report.as_of_reads,
        report.as_of_read_p99_us,
        if report.state_digest_equal {
            "yes"
        } else {
            "NO"
        },
        report.verify_persons_per_s,
    );
    for mismatch in &report.mismatches {
        text.push_str(&format!("\nmismatch: {mismatch}"));
    }
    text.push_str(&match report.live_mismatches {
        0 => "\nThe registry matches the simulated population.".to_owned(),
        all => format!("\n{all} responses do not match the simulated population."),
    });
    text
}
