//! `banyan-bench peers`: starts the systems phase by phase, measures them and writes `peers.json`.

mod beside;
mod compaction;
mod delay;
mod kills;
mod learners;
mod overload;
mod transfer;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{anyhow, ensure};
use clap::Args;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::authority::Authority;
use crate::figures::Figures;
use crate::folder::{self, Data};
use crate::machine::{self, Machine};
use crate::persons::Persons;
use crate::plan::{Phase, Plan, Selection};
use crate::results::{Results, Run};
use crate::rows::{Row, System};
use crate::systems::banyan::NodeOverrides;

/// How much longer than its runs a phase may take.
const PHASE_SLACK: Duration = Duration::from_secs(15 * 60);
/// Further time for each of `--persons`, whom up to four systems register in turn.
const SLACK_PER_PERSON: Duration = Duration::from_millis(2);

/// What to measure.
#[derive(Args)]
pub(crate) struct Peers {
    /// Directory for the results and the systems' temporary data
    #[arg(long, value_name = "FOLDER")]
    out: PathBuf,
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    nodes: NodeOverrides,
    /// Connections that PostgreSQL's pipelined calls share [default: depends on the row]
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u8).range(1..=64))]
    pipelines: Option<u8>,
    /// Keep the systems' data and logs
    #[arg(long)]
    keep: bool,
}

/// The context of one phase.
pub(crate) struct Bench {
    pub(crate) plan: Plan,
    /// For the systems' data.
    pub(crate) folder: PathBuf,
    pub(crate) persons: Arc<Persons>,
    authority: Authority,
    pipelines: Option<u8>,
    results: Results,
}

/// Runs the selected phases. All servers are stopped, even after an interrupt.
///
/// # Errors
/// Fails if a phase fails. The other phases still run, and their results are written.
pub(crate) async fn run(arguments: &Peers) -> anyhow::Result<()> {
    let started = Instant::now();
    let plans = arguments.selection.plans();
    ensure!(
        !plans.is_empty(),
        "none of these rows runs on these systems"
    );
    arguments.nodes.install();
    let (out, data) = folder::of_run(&arguments.out, arguments.keep)?;
    let persons = Arc::new(Persons::new()?);
    let mut results = Results {
        quick: arguments.selection.quick,
        machine: Machine::look(data.path())?,
        build: machine::build(),
        settings: BTreeMap::from([("command".to_owned(), machine::command())]),
        ..Results::default()
    };
    say(&results.machine.to_string());
    let mut failures = BTreeMap::new();
    for plan in plans {
        let name = format!("{:?}", plan.phase).to_lowercase();
        say(&format!(
            "phase {name}, at {} s",
            started.elapsed().as_secs()
        ));
        let folder = Data::create(data.path().join(&name))?.keep(arguments.keep);
        let mut bench = Bench {
            plan,
            folder: folder.path().to_owned(),
            persons: Arc::clone(&persons),
            authority: Authority::create(&folder.path().join("authority"))?,
            pipelines: arguments.pipelines,
            results,
        };
        let measured = bench.measure().await;
        results = bench.results;
        if let Err(error) = measured {
            let reason = format!("phase {name} failed: {error:#}");
            say(&reason);
            failures.extend(bench.plan.runs().iter().map(|run| (run.0, reason.clone())));
        }
        results.finished = OffsetDateTime::now_utc().format(&Rfc3339)?;
        results.seconds = started.elapsed().as_secs_f64();
        results.settle(&failures);
        results.write(&out.join("peers.json"))?;
    }
    for (name, spread) in &results.spreads {
        say(&format!(
            "{name:48} {:.3} {:.2?}",
            spread.median, spread.each
        ));
    }
    failures
        .into_values()
        .next()
        .map_or(Ok(()), |reason| Err(anyhow!(reason)))
}

impl Bench {
    async fn measure(&mut self) -> anyhow::Result<()> {
        // A run may first wait for as long as it lasts.
        let runs = self.plan.window.total() * u32::try_from(2 * self.plan.runs().len())?;
        let filling = SLACK_PER_PERSON * u32::try_from(self.plan.persons.unwrap_or(0))?;
        let limit = runs + filling + PHASE_SLACK;
        let measuring = async {
            match self.plan.phase {
                Phase::Peers => Box::pin(beside::measure(self)).await,
                Phase::Overload => Box::pin(overload::measure(self)).await,
                Phase::Transfer => Box::pin(transfer::measure(self)).await,
                Phase::Learners => Box::pin(learners::measure(self)).await,
                Phase::Compaction => Box::pin(compaction::measure(self)).await,
                Phase::Kills => Box::pin(kills::measure(self)).await,
                Phase::Delay => Box::pin(delay::measure(self)).await,
            }
        };
        tokio::time::timeout(limit, measuring).await?
    }

    /// Records and prints a run, then pauses so that its last writes reach the followers.
    pub(crate) async fn note(
        &mut self,
        row: Row,
        system: System,
        alternation: u32,
        figures: Figures,
    ) {
        let run = Run {
            row,
            system,
            alternation,
            figures,
        };
        say(&summary(&run));
        self.results.runs.push(run);
        tokio::time::sleep(Duration::from_millis(100)).await;
    }

    /// Records a setting in the results.
    pub(crate) fn setting(&mut self, topic: &str, text: impl Into<String>) {
        self.results.settings.insert(topic.to_owned(), text.into());
    }

    fn version(&mut self, name: &str, version: String) {
        say(&format!("{name} {version}"));
        self.results.versions.insert(name.to_owned(), version);
    }
}

fn summary(run: &Run) -> String {
    let figures = &run.figures;
    let mut text = format!(
        "{} {:25} {:20} {:>7.0}/s  p50 {:>6} p99 {:>7} max {:>7} us",
        run.alternation,
        run.row.title(),
        run.system.title(),
        figures.per_second,
        figures.p50_us,
        figures.p99_us,
        figures.max_us,
    );
    if let Some(cpu) = figures.cpu_us {
        let (servers, generator) = (cpu.of(run.system.product()), cpu.generator);
        let _ = write!(
            text,
            "; CPU us/op: servers {servers:.1}, generator {generator:.1}, stolen {:.1}",
            cpu.stolen
        );
    }
    if let Some(sending) = &figures.sending {
        let _ = write!(
            text,
            "; sent {:.0}/s, p99 {} us late",
            sending.per_second, sending.late_p99_us
        );
    }
    if let Some(refused) = &figures.refusals {
        let _ = write!(
            text,
            "; refused {:.0}/s, p99 {} us",
            refused.per_second, refused.p99_us
        );
    }
    if let Some(stop) = figures.stop_ms {
        let _ = write!(text, "; stopped for {stop:.0} ms");
    }
    if let Some(error) = &figures.error {
        let _ = write!(text, "; {} errors: {error}", figures.errors);
    }
    text
}

/// Prints one line of progress.
#[expect(clippy::print_stdout, reason = "the progress of the command")]
pub(crate) fn say(text: &str) {
    println!("{text}");
}
