//! `banyan demo`: the whole system at work on this machine, and whether its promises held.

use std::path::PathBuf;
use std::time::Duration;

use banyan_client::CallError;
use banyan_drill::demo::{self, DemoError, Finished};
use banyan_import::pipeline::ImportError;
use banyan_operator::cluster::{LocalCluster, default_topology};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::cluster::cluster_failure;
use crate::cluster::drill::drill_failure;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::progress::Narrator;

#[derive(Debug, Args)]
pub(crate) struct Demo {
    /// Citizens to load
    #[arg(long, value_name = "COUNT", default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(100..=10_000_000))]
    citizens: u64,
    /// Births to register at the centre
    #[arg(long, value_name = "COUNT", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(16..=100_000))]
    births: u64,
    /// Local reads to measure
    #[arg(long, value_name = "COUNT", default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(100..=10_000_000))]
    reads: u64,
    /// Seconds to keep the central site down
    #[arg(long, value_name = "SECONDS", default_value_t = 8, value_parser = clap::value_parser!(u64).range(1..=600))]
    down: u64,
    /// Random seed
    #[arg(long, value_name = "NUMBER", default_value_t = 2026)]
    seed: u64,
    /// Topology file
    #[arg(long, value_name = "FILE", default_value = default_topology())]
    topology: PathBuf,
    /// Directory for keys, data and logs; files from an earlier demo are deleted
    #[arg(long, value_name = "DIRECTORY", default_value = "target/demo")]
    dir: PathBuf,
    /// New file for the JSON report [default: report.json in the directory]
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Path to the server binary [default: banyand next to this binary]
    #[arg(long, value_name = "FILE")]
    banyand: Option<PathBuf>,
    /// Leave the cluster running
    #[arg(long)]
    keep: bool,
    /// Only show what would be done
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Plan {
    dry_run: bool,
    directory: String,
    citizens: u64,
    births: u64,
}

pub(crate) async fn run(global: &Global, arguments: Demo) -> Result<Exit, Failure> {
    let mut options = demo::Options::new(arguments.topology, arguments.dir);
    options.citizens = arguments.citizens;
    options.births = arguments.births;
    options.reads = arguments.reads;
    options.down = Duration::from_secs(arguments.down);
    options.seed = arguments.seed;
    options.banyand = arguments.banyand;
    options.keep = arguments.keep;
    if let Some(report) = arguments.report {
        options.report = report;
    }
    if arguments.dry_run {
        let plan = Plan {
            dry_run: true,
            directory: options.directory.display().to_string(),
            citizens: options.citizens,
            births: options.births,
        };
        global.output().answer(&plan, || {
            format!(
                "Would start a cluster in {}, load {} citizens, register {} births, cut a province off, kill the central site and compare.",
                plan.directory, plan.citizens, plan.births
            )
        });
        return Ok(Exit::Done);
    }
    // The demo owns its directory, and empties it.
    if !options.report.starts_with(&options.directory) {
        crate::shell::new_file::require_absent(&options.report)?;
    }
    let mut narrator = Narrator::new(global.json);
    let finished = Box::pin(demo::run(&options, &mut narrator))
        .await
        .map_err(demo_failure)?;
    global
        .output()
        .answer(&finished.report, || words(&finished));
    Ok(if finished.report.broken.is_empty() {
        Exit::Done
    } else {
        Exit::Fault
    })
}

pub(crate) fn demo_failure(error: DemoError) -> Failure {
    match error {
        DemoError::Foreign { .. } | DemoError::Topology { .. } => {
            Failure::because(Exit::Usage, &error)
        }
        DemoError::Cluster(error) => cluster_failure(&error),
        DemoError::Drill(error) => drill_failure(error),
        DemoError::Import(ImportError::Submit { from, to, source }) => {
            let mut failure = Failure::from(CallError::clone(&source));
            failure.message = format!("import of lines {from} to {to}: {}", failure.message);
            failure
        }
        _ => Failure::because(Exit::Fault, &error),
    }
}

fn words(finished: &Finished) -> String {
    let mut text = format!("\n{}", finished.report.table());
    for promise in &finished.report.broken {
        text.push_str(&format!("\nBROKEN: {promise}"));
    }
    if finished.kept {
        text.push_str("\n\nThe cluster is still running. Try:");
        for command in commands(finished) {
            text.push_str(&format!("\n  {command}"));
        }
    }
    text
}

/// Commands that work as typed from the place where the demonstration was started.
fn commands(finished: &Finished) -> Vec<String> {
    let program = std::env::current_exe().map_or_else(|_| "banyan".to_owned(), |path| shown(&path));
    let directory = finished.directory.display();
    let contexts = if finished.directory.ends_with("target/demo") {
        String::new()
    } else {
        format!(" --contexts {directory}/contexts.toml")
    };
    let registrar = &finished.registrar;
    let read = match &finished.someone {
        Some(pin) => format!(
            "echo {} | {program}{contexts} --as {registrar} person get -",
            pin.0
        ),
        None => format!(
            "{program}{contexts} --as {registrar} person find --name 'Nguyễn Văn An' --birth-date 1990-01-01"
        ),
    };
    let mut commands = vec![format!("{program}{contexts} cluster status"), read];
    if let Ok(cluster) = LocalCluster::attach(&finished.directory) {
        let consoles = [
            (registrar.clone(), "the counter, in a browser"),
            (cluster.centre_name(), "cards and the population map"),
            (cluster.operator_name(), "the cluster"),
            (finished.citizen.clone(), "the citizen portal"),
        ];
        commands
            .extend(consoles.map(|(name, shows)| {
                format!("{program}{contexts} --as {name} console  # {shows}")
            }));
    }
    commands.push(format!("{program} cluster down --dir {directory}"));
    commands
}

/// A path as it is typed from here: relative where it lies below the current directory.
fn shown(path: &std::path::Path) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    path.strip_prefix(&here)
        .unwrap_or(path)
        .display()
        .to_string()
}
