//! `banyan-bench day`: the highest rate at which a province's registrars get prompt responses.

mod offices;
mod work;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use banyan_drill::cluster::{LocalCluster, Options, find_banyand};
use clap::{Args, ValueEnum, value_parser};

use crate::authority::Authority;
use crate::folder::{self, Data};
use crate::load::{self, Window};
use crate::peers::say;
use crate::persons::Persons;
use crate::proxy::Delay;
use crate::scale::{beginning, checked, checkpoint};
use crate::sheet::Sheet;
use crate::systems::Pins;
use crate::systems::banyan::{self, NodeOverrides, Reads, VOTERS};
use crate::systems::delayed::Delayed;
use crate::systems::postgres::Postgres;
use crate::{cli, cpu, process};
use offices::Offices;
use work::{CLASSES, Job, Work};

const ONE_WAY: Duration = Duration::from_millis(20);
const SEED: u64 = 2;
/// Continues the `[checks]` section. The daily scrub would slow only some of the runs.
const NO_SCRUB: &str = "scrub_every = \"0s\"";
const SETTLE_WITHIN: Duration = Duration::from_secs(120);
const FIRST_RATE: f64 = 400.0;
const RATE_MIN: f64 = 20.0;
/// The search ends when the rates that passed and failed differ by less than this factor.
const PRECISION: f64 = 1.1;
const LOOK_UPS_IN_FLIGHT: usize = 256;
/// PostgreSQL's best number of connections for pipelined calls that write.
const PIPELINES: usize = 64;

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Stage {
    /// The highest rate of the mixed load
    Rate,
    /// CPU time for each kind of request
    Costs,
    /// Look-ups alone, at full speed
    LookUps,
    /// The same look-ups on PostgreSQL
    Postgres,
}

#[derive(Args)]
pub(crate) struct Day {
    /// Directory for day.json and the systems' temporary data
    #[arg(long, value_name = "FOLDER", default_value = "target/bench")]
    out: PathBuf,
    /// Persons in the country
    #[arg(long, value_name = "COUNT", default_value_t = 2_000_000)]
    #[arg(value_parser = value_parser!(u64).range(10_000..=1_000_000_000))]
    persons: u64,
    /// Another banyand, such as the last release, with its banyan beside it
    #[arg(long, value_name = "FILE")]
    baseline: Option<PathBuf>,
    /// Run only these stages
    #[arg(long, value_name = "STAGE,...", value_delimiter = ',')]
    only: Vec<Stage>,
    /// Try only this many requests a second, for example under a profiler
    #[arg(long, value_parser = value_parser!(u32).range(20..))]
    rate: Option<u32>,
    /// Length of each run
    #[arg(long, value_name = "SECONDS", default_value_t = 10, value_parser = value_parser!(u64).range(1..=600))]
    window: u64,
    /// Keep the clusters in this directory, and reuse those of an earlier run with their settings
    #[arg(long, value_name = "FOLDER")]
    clusters: Option<PathBuf>,
    #[command(flatten)]
    nodes: NodeOverrides,
}

impl Day {
    pub(crate) async fn run(&self) -> Result<()> {
        self.nodes.install();
        process::raise_open_files()?;
        let (out, data) = folder::of_run(&self.out, false)?;
        let root = std::path::absolute(self.clusters.as_deref().unwrap_or(data.path()))?;
        let mut sheet = Sheet::new(&out, "day")?;
        sheet.begin(self.persons)?;
        let baseline = self
            .baseline
            .as_deref()
            .map(|it| find_banyand(Some(it)))
            .transpose()?;
        let mut residents = 0;
        for (name, server) in [("baseline", baseline), ("day", Some(banyan::server()?))] {
            let Some(server) = server else { continue };
            let folder = root.join(format!("{name}-{}", self.persons));
            let delayed = Box::pin(self.start(&folder, &server.canonicalize()?)).await?;
            let offices = Arc::new(Box::pin(Offices::open(&delayed.banyan, &folder)).await?);
            warm_up(&offices, &delayed.banyan.cluster).await?;
            residents = offices.pins().len() as u64;
            let set = |figure: &str, value| sheet.set(&format!("{name}_{figure}"), value);
            Box::pin(self.measure(&offices, set)).await?;
        }
        if self.has(Stage::Postgres) {
            Box::pin(self.postgres(data.path(), residents, &mut sheet)).await?;
        }
        sheet.ratio("day_to_baseline", "day_per_s", "baseline_per_s")?;
        sheet.ratio(
            "look_ups_to_postgres",
            "day_look_ups_per_s",
            "postgres_look_ups_per_s",
        )
    }

    fn has(&self, stage: Stage) -> bool {
        self.only.is_empty() || self.only.contains(&stage)
    }

    fn window(&self) -> Window {
        Window {
            warm_up: Duration::from_secs(1),
            counted: Duration::from_secs(self.window),
        }
    }

    /// Loads the population unless an earlier run has, and starts the nodes behind their proxy.
    async fn start(&self, folder: &Path, server: &Path) -> Result<Delayed> {
        let options = Options {
            banyand: Some(server.to_owned()),
            simulated: Default::default(),
            ..beginning::options(folder, VOTERS.len(), 1, NO_SCRUB)?
        };
        let loaded = folder.join("loaded");
        if !loaded.exists() {
            say(&format!("loading {}", folder.display()));
            cli::synth(folder, self.persons, SEED).await?;
            beginning::import(folder, &options).await?;
            let mut cluster = LocalCluster::start(options.clone()).await?;
            let state = |node: &String| cluster.layout().node(node).join("data/state");
            checkpoint::quiet(&Vec::from_iter(cluster.node_names().iter().map(state))).await?;
            cluster.stop(banyan::READY_WITHIN).await?;
            fs::write(loaded, "")?;
            nix::unistd::sync();
        }
        let delay = Delay::default();
        delay.set(ONE_WAY);
        Delayed::restart(options, &delay).await
    }

    async fn measure(
        &self,
        offices: &Arc<Offices>,
        mut set: impl FnMut(&str, f64) -> Result<()>,
    ) -> Result<()> {
        set("residents", offices.pins().len() as f64)?;
        set("registrars", offices.wards.len() as f64)?;
        if self.has(Stage::Rate) {
            let trial = async |rate| self.trial(offices, rate).await;
            let best = match self.rate.map(f64::from) {
                Some(rate) => trial(rate).await?.map(|it| (rate, it)),
                None => highest(trial).await?,
            };
            let (rate, latencies) = best.unwrap_or_default();
            set("per_s", rate)?;
            for (class, p99) in CLASSES.iter().zip(latencies) {
                set(&format!("{}_p99_ms", class.name), p99)?;
            }
        }
        if self.has(Stage::Costs) {
            let window = Window {
                counted: Duration::from_secs(2),
                ..self.window()
            };
            for (name, job) in Job::ALL {
                let figures =
                    checked(load::closed(&Work::of(offices, &[(job, 1)]), 32, window).await)?;
                set(
                    &format!("{name}_cpu_us"),
                    figures.cpu_us.unwrap_or_default().banyan,
                )?;
            }
        }
        if self.has(Stage::LookUps) {
            let reads = Arc::new(Reads {
                clients: vec![offices.province.clone()],
                nodes: vec![offices.node.clone()],
                pins: Pins::of(offices.pins()),
                linearizable: false,
            });
            let figures = checked(load::closed(&reads, LOOK_UPS_IN_FLIGHT, self.window()).await)?;
            set("look_ups_per_s", figures.per_second)?;
        }
        Ok(())
    }

    /// Returns each class's p99 in milliseconds, if all kept their limits and no request failed.
    async fn trial(&self, offices: &Arc<Offices>, rate: f64) -> Result<Option<Vec<f64>>> {
        cpu::wait_until_idle().await;
        let runs = CLASSES.iter().map(|class| async move {
            let percent: usize = class.jobs.iter().map(|it| it.1).sum();
            let work = Work::of(offices, class.jobs);
            load::open(&work, 1, rate * percent as f64 / 100.0, self.window()).await
        });
        let runs = futures::future::join_all(runs).await;
        let p99 = Vec::from_iter(runs.iter().map(|it| it.p99_us as f64 / 1e3));
        let error = runs.iter().find_map(|it| it.error.as_deref());
        let cores = runs[0].cpu_us.unwrap_or_default().banyan * runs[0].per_second / 1e6;
        say(&format!(
            "{rate:6.0}/s: p99 {p99:.0?} ms, {cores:.2} cores {}",
            error.unwrap_or_default()
        ));
        let is_prompt = CLASSES
            .iter()
            .zip(&p99)
            .all(|(class, p99)| *p99 < class.p99_ms_max);
        // Such errors do not come from overload, so they must not pass for a limit of speed.
        ensure!(
            !is_prompt || error.is_none(),
            "requests failed: {}",
            error.unwrap_or_default()
        );
        Ok(is_prompt.then_some(p99))
    }

    /// Looks up as many persons as the province has, spread over a table of the whole population.
    async fn postgres(&self, folder: &Path, residents: u64, sheet: &mut Sheet) -> Result<()> {
        let (folder, persons) = (Data::create(folder.join("postgres"))?, Persons::new()?);
        let authority = Authority::create(&folder.path().join("pki"))?;
        let postgres = Postgres::start(&folder.path().join("servers"), &authority).await?;
        sheet.postgres_version = Some(postgres.version().await?);
        postgres.load(&persons, self.persons).await?;
        postgres.analyze().await?;
        postgres.caught_up().await?;
        nix::unistd::sync();
        let pins = (0..residents).map(|it| persons.registration(it * self.persons / residents).pin);
        let reads = postgres
            .reads(PIPELINES, Pins::of(pins.collect()), true)
            .await?;
        // The first run evicts the pages that the load has changed.
        load::closed(&reads, LOOK_UPS_IN_FLIGHT, self.window()).await;
        let figures = checked(load::closed(&reads, LOOK_UPS_IN_FLIGHT, self.window()).await)?;
        sheet.set("postgres_look_ups_per_s", figures.per_second)
    }
}

/// Lets the nodes finish the work that follows a start, and reads their state into the page cache.
async fn warm_up(offices: &Arc<Offices>, cluster: &LocalCluster) -> Result<()> {
    let work = Work::of(offices, &Job::ALL.map(|it| (it.1, 1)));
    load::drain(&work, 16, 140)
        .await
        .map_err(anyhow::Error::msg)?;
    cpu::wait_until_idle_within(SETTLE_WITHIN).await;
    for node in cluster.node_names() {
        let tables = checkpoint::tables(&cluster.layout().node(&node).join("data/state"))?;
        for mut table in tables.keys().flat_map(fs::File::open) {
            std::io::copy(&mut table, &mut std::io::sink())?;
        }
    }
    Ok(())
}

/// Finds the highest rate at which `trial` returns a result, by doubling and then bisecting.
async fn highest<T>(trial: impl AsyncFn(f64) -> Result<Option<T>>) -> Result<Option<(f64, T)>> {
    let (mut best, mut failed, mut rate) = (None, f64::INFINITY, FIRST_RATE);
    while rate >= RATE_MIN {
        match trial(rate).await? {
            Some(result) => best = Some((rate, result)),
            None => failed = rate,
        }
        rate = match &best {
            Some((passed, _)) if failed < passed * PRECISION => break,
            Some((passed, _)) => (passed * failed).sqrt().min(2.0 * passed).round(),
            None => failed / 2.0,
        };
    }
    Ok(best)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn search_ends_just_below_the_limit() {
        for limit in [0.0, 30.0, 399.0, 400.0, 5_555.0] {
            let trial = async |rate| Ok((rate <= limit).then_some(()));
            let found = highest(trial).await.unwrap().map_or(0.0, |it| it.0);
            assert!(
                (limit / PRECISION..=limit).contains(&found),
                "{limit}: {found}"
            );
        }
    }
}
