//! `banyand verify`: whether what a stopped node holds agrees with itself. `banyan verify` asks a node that runs.

use std::io::{self, IsTerminal as _, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use banyan_node::config::NodeConfig;
use banyan_node::node::verify;
use banyan_storage::IntegrityReport;
use clap::Args;
use serde::Serialize;

/// How often progress is told.
const TOLD_EVERY: Duration = Duration::from_secs(2);

/// Reads everything, and changes nothing. Interrupted, it goes on where it was when it is run again.
#[derive(Debug, Args)]
pub(crate) struct Verify {
    /// The node's configuration file; the node must be stopped
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Start over instead of resuming an interrupted verification
    #[arg(long)]
    restart: bool,
    /// Print the result as one JSON object
    #[arg(long)]
    json: bool,
}

/// The shape of `--json`, documented in `docs/operate/data-directory.md`: it only grows.
#[derive(Serialize)]
struct Shape {
    persons: u64,
    versions: u64,
    /// Persons whom an earlier run has looked at, which was interrupted.
    #[serde(skip_serializing_if = "Option::is_none")]
    seen_before: Option<u64>,
    seconds: f64,
    breaches: Vec<Breach>,
    breaches_total: u64,
}

#[derive(Serialize)]
struct Breach {
    promise: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    person_id: Option<u64>,
    what: String,
}

pub(crate) fn run(arguments: &Verify) -> anyhow::Result<ExitCode> {
    let config = NodeConfig::load(&arguments.config)?.config;
    let started = Instant::now();
    let mut told = Instant::now();
    let shown = !arguments.json && io::stderr().is_terminal();
    let found = verify(&config, arguments.restart, |found| {
        if shown && told.elapsed() >= TOLD_EVERY {
            told = Instant::now();
            let persons = found.persons;
            // Whoever has closed standard error does not want to know.
            let _ = writeln!(
                io::stderr(),
                "{persons} persons, {} violations",
                found.breaches_total
            );
        }
    })?;
    let shape = Shape::of(&found, started.elapsed().as_secs_f64());
    let mut out = io::stdout().lock();
    if arguments.json {
        writeln!(out, "{}", serde_json::to_string_pretty(&shape)?)?;
    } else {
        write!(out, "{}", words(&shape))?;
    }
    Ok(if shape.breaches_total == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

impl Shape {
    fn of(found: &IntegrityReport, seconds: f64) -> Self {
        let breaches = found.breaches.iter().map(|breach| Breach {
            promise: breach.promise.words(),
            person_id: breach.person.map(|person| person.get()),
            what: breach.what.clone(),
        });
        Self {
            persons: found.persons,
            versions: found.versions,
            seen_before: (found.seen_before > 0).then_some(found.seen_before),
            seconds,
            breaches: breaches.collect(),
            breaches_total: found.breaches_total,
        }
    }
}

fn words(shape: &Shape) -> String {
    let mut text = format!(
        "{} persons with {} versions in {:.1} s: {} violations\n",
        shape.persons, shape.versions, shape.seconds, shape.breaches_total
    );
    if let Some(seen) = shape.seen_before {
        text.push_str(&format!(
            "  {seen} of the persons were checked before the interruption; --restart starts over\n"
        ));
    }
    for breach in &shape.breaches {
        let whose = breach
            .person_id
            .map_or_else(String::new, |person| format!(" (record {person})"));
        text.push_str(&format!(
            "  invariant violated: {}{whose}: {}\n",
            breach.promise, breach.what
        ));
    }
    text
}
