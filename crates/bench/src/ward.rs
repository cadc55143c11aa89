//! `banyan-bench ward`: the CPU time of every operation, page and everyday command, and how it
//! grows with the registry and the request. `ward/samples.txt` lists what is measured.

mod calls;
mod inputs;
mod ranking;
mod registry;
mod table;
mod values;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use clap::{Args, value_parser};
use serde_json::json;

use crate::access::percentile;
use crate::machine::{self, Machine};
use crate::results::write_json;
use crate::systems::banyan::NodeOverrides;
use crate::{cpu, folder};
use calls::{Overloaded, Transport};
use ranking::{Cost, Ranking};
use registry::Registry;
use table::{Line, Verb};
use values::Size;

/// A sample ends early once it has taken this long for this many rounds.
const ENOUGH: [(Duration, u32); 2] = [(Duration::from_millis(300), 3), (Duration::from_secs(2), 1)];
/// Outlasts the window of a caller's rate limit, in pauses of a second.
const PAUSES_MAX: u32 = 12;
const SETTLE_WITHIN: Duration = Duration::from_secs(10);

#[derive(Args)]
pub(crate) struct Ward {
    /// Folder for the clusters and for ward.json
    #[arg(long, value_name = "FOLDER", default_value = "target/bench")]
    out: PathBuf,
    /// Persons outside the ward in the smaller registry; the other has ten times as many
    #[arg(long, value_name = "COUNT", default_value_t = 3_000, value_parser = value_parser!(u32).range(1_000..))]
    persons: u32,
    /// Seed of the synthetic population
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    seed: u32,
    /// Measure only the samples whose names contain one of these texts
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    only: Vec<String>,
    /// Times to alternate between the registries; slow samples get fewer
    #[arg(long, value_name = "COUNT", default_value_t = 9, value_parser = value_parser!(u32).range(1..))]
    rounds: u32,
    /// Rows to print of each ranking
    #[arg(long, value_name = "COUNT", default_value_t = 12)]
    worst: usize,
    /// The reform of July 2025
    #[arg(
        long,
        value_name = "FILE",
        default_value = "cluster/reforms/2025-07.csv"
    )]
    reform: PathBuf,
    /// Keep the clusters' data
    #[arg(long)]
    keep: bool,
    #[command(flatten)]
    node: NodeOverrides,
}

impl Ward {
    fn selects(&self, line: &Line) -> bool {
        let is_named = self.only.iter().any(|it| line.name.contains(it.as_str()));
        matches!(line.verb, Verb::Time | Verb::Ward) && (self.only.is_empty() || is_named)
    }
}

/// Runs the table. If a line fails, the others still run and the command fails at the end.
pub(crate) async fn run(arguments: &Ward) -> Result<()> {
    let lines = table::parse(table::SAMPLES)?;
    ensure!(
        lines.iter().any(|it| arguments.selects(it)),
        "no sample has such a name"
    );
    arguments.node.install();
    let (out, data) = folder::of_run(&arguments.out, arguments.keep)?;
    let sizes = [1, 10].map(|it| it * u64::from(arguments.persons));
    let mut registries = Vec::new();
    for size in sizes {
        let (folder, seed) = (data.path().join(size.to_string()), arguments.seed.into());
        registries.push(Box::pin(Registry::start(&folder, size, seed, &arguments.reform)).await?);
    }
    let (mut ranking, mut is_settled) = (Ranking::default(), false);
    for lines in lines.split_inclusive(|it| it.verb != Verb::Each) {
        let Some((line, steps)) = lines.split_last() else {
            continue;
        };
        if line.verb == Verb::Skip {
            ranking.skip(line);
        } else if matches!(line.verb, Verb::Once | Verb::Bulk) {
            let results = registries.iter_mut().map(|it| Box::pin(it.set_up(line)));
            for result in futures::future::join_all(results).await {
                if let Err(error) = result {
                    ranking.fail(line, None, &error);
                }
            }
            is_settled = false;
        } else if arguments.selects(line) {
            if !std::mem::replace(&mut is_settled, true) {
                cpu::wait_until_idle_within(SETTLE_WITHIN).await;
            }
            for &transport in calls::transports(&line.target) {
                let sample = Sample {
                    steps,
                    line,
                    transport,
                };
                match Box::pin(sample.measure(&mut registries, arguments.rounds)).await {
                    Ok(costs) => ranking.add(line, transport, costs),
                    Err(error) => ranking.fail(line, Some(transport), &error),
                }
            }
        }
    }
    let mut report = ranking.finish(arguments.worst);
    report["machine"] = json!(Machine::look(&out)?);
    report["build"] = json!(machine::build());
    report["persons"] = json!(sizes);
    report["seed"] = json!(arguments.seed);
    write_json(&out.join("ward.json"), &report)?;
    ensure!(
        ranking.failed.is_empty(),
        "{} samples or steps failed",
        ranking.failed.len()
    );
    Ok(())
}

/// A timed line on one transport, with the steps that precede each of its calls.
struct Sample<'a> {
    steps: &'a [Line],
    line: &'a Line,
    transport: Transport,
}

impl Sample<'_> {
    /// Returns the median cost in the small registry, in the large one, and there for the large
    /// request if the sample has one.
    async fn measure(&self, registries: &mut [Registry], rounds: u32) -> Result<Vec<Cost>> {
        let mut points = vec![(0, Size::Small), (1, Size::Small)];
        if self.line.has_sizes() || self.steps.iter().any(Line::has_sizes) {
            points.push((1, Size::Large));
        }
        let (mut costs, started) = (vec![Vec::new(); points.len()], Instant::now());
        for round in 0..=rounds {
            for (&(registry, size), costs) in points.iter().zip(&mut costs) {
                let cost = self.patiently(&mut registries[registry], size).await?;
                costs.extend((round > 0).then_some(cost));
            }
            if round == 0 {
                // This round has opened connections, filled caches and started image decoders.
                registries.iter_mut().for_each(Registry::find_processes);
            }
            let is_enough = ENOUGH
                .iter()
                .any(|&(time, count)| started.elapsed() > time && round >= count);
            if is_enough && self.line.verb != Verb::Ward {
                break;
            }
        }
        let median = |costs: &Vec<Cost>| Cost {
            nodes_us: percentile(costs.iter().map(|it| it.nodes_us).collect(), 50),
            cli_us: percentile(costs.iter().map(|it| it.cli_us).collect(), 50),
        };
        Ok(costs.iter().map(median).collect())
    }

    /// Repeats a round that met a rate limit.
    async fn patiently(&self, registry: &mut Registry, size: Size) -> Result<Cost> {
        for _ in 0..PAUSES_MAX {
            match Box::pin(self.round(registry, size)).await {
                Err(error) if error.is::<Overloaded>() => {}
                result => return result,
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        Err(Overloaded.into())
    }

    async fn round(&self, registry: &mut Registry, size: Size) -> Result<Cost> {
        for step in self.steps {
            Box::pin(registry.step(step, size, self.transport)).await?;
        }
        // The ward's check has a narrow limit, and so takes more calls.
        let count = if self.line.verb == Verb::Ward { 4 } else { 1 };
        Box::pin(registry.time(self.line, size, self.transport, count)).await
    }
}
