//! `banyan-bench scale`: what loading, using and copying a registry cost at several sizes.

mod aged;
pub(crate) mod beginning;
pub(crate) mod checkpoint;
mod copies;
pub(crate) mod province;
mod reads;
mod restart;
mod writes;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use banyan_drill::cluster::LocalCluster;
use clap::{Args, ValueEnum, value_parser};
use nix::sys::statvfs::statvfs;

use self::reads::Sample;
use crate::authority::Authority;
use crate::figures::Figures;
use crate::folder::{self, Data};
use crate::load::Window;
use crate::peers::say;
use crate::persons::Persons;
use crate::sheet::Sheet;
use crate::systems::Source;
use crate::systems::banyan::{Banyan, NodeOverrides, VOTERS};
use crate::systems::postgres::Postgres;
use crate::{cli, process};

/// The time limit for anything that processes the whole state.
const LEVEL_WITHIN: Duration = Duration::from_secs(3_600);
/// Disk space per person and node, including checkpoints and pending compaction.
const DISK_PER_PERSON: u64 = 1_000;
/// The same for PostgreSQL's three servers, their logs, its backup and the restored copy.
const POSTGRES_DISK_PER_PERSON: u64 = 9_000;
/// Differs from the seed of [`Persons`], who are registered on top of the population.
const SEED: u64 = 2;

/// The default caches are sized for a few million persons.
const LARGE_CONFIG: &str = "[storage]\nmemory_budget = \"2GiB\"\nopen_files_max = 1024";

/// Each ratio's name, numerator and denominator.
#[rustfmt::skip]
const RATIOS: [[&str; 3]; 5] = [
    ["backup_to_postgres", "backup_s", "postgres_backup_s"],
    ["offline_import_to_postgres", "offline_import_per_s", "postgres_copy_per_s"],
    ["disk_to_postgres", "bytes_per_person", "postgres_bytes_per_person"],
    ["restore_to_postgres", "restore_s", "postgres_restore_s"],
    ["p99_transfer_to_none", "write_p99_during_transfer_ms", "write_p99_ms"],
];

/// What follows the offline import, in running order.
#[derive(Debug, Clone, Copy, PartialEq, ValueEnum)]
enum Stage {
    Reads,
    Writes,
    Join,
    Digest,
    Memory,
    Copy,
    Backup,
}

#[derive(Args)]
pub(crate) struct Scale {
    /// Directory for scale.json or large.json, and the systems' temporary data
    #[arg(long, value_name = "FOLDER", default_value = "target/bench")]
    out: PathBuf,
    /// Write the figures to this file instead
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Stop at the first size at which a stage fails
    #[arg(long)]
    strict: bool,
    /// Sizes to measure
    #[arg(
        long,
        value_name = "COUNT,...",
        value_delimiter = ',',
        default_value = "200000,2000000"
    )]
    #[arg(value_parser = value_parser!(u64).range(1..=1_000_000_000))]
    persons: Vec<u64>,
    /// Use one voter and no PostgreSQL, so that at most two copies of the data exist at a time
    #[arg(long)]
    large: bool,
    /// Skip PostgreSQL
    #[arg(long)]
    alone: bool,
    /// Run only these stages after the offline import
    #[arg(long, value_name = "STAGE,...", value_delimiter = ',')]
    only: Vec<Stage>,
    /// Length of each latency measurement
    #[arg(long, value_name = "SECONDS", default_value_t = 10, value_parser = value_parser!(u64).range(1..=600))]
    window: u64,
    /// Also time a restore with this many days of 68 nodes' access records in the repository
    #[arg(long, value_name = "DAYS", default_value_t = 0)]
    access_days: u64,
    #[command(flatten)]
    nodes: NodeOverrides,
    /// Keep the nodes' data and logs
    #[arg(long)]
    keep: bool,
}

impl Scale {
    fn voters(&self) -> usize {
        if self.large { 1 } else { VOTERS.len() }
    }

    fn has(&self, stage: Stage) -> bool {
        self.only.is_empty() || self.only.contains(&stage)
    }

    fn with_postgres(&self) -> bool {
        !self.large && !self.alone
    }

    fn check_disk(&self) -> Result<()> {
        let per_person = match self.with_postgres() {
            true => POSTGRES_DISK_PER_PERSON,
            false => DISK_PER_PERSON * (self.voters() as u64 + 1),
        };
        let needed = self.persons.iter().max().unwrap_or(&0) * per_person / 1_000_000;
        let disk = statvfs(&self.out)?;
        let free = disk.blocks_available() * disk.fragment_size() / 1_000_000;
        let out = self.out.display();
        ensure!(
            free >= needed,
            "{free} MB are free in {out}, about {needed} MB are needed"
        );
        Ok(())
    }
}

/// Measures each size. If a stage fails, the others still run and the command fails at the end.
pub(crate) async fn run(arguments: &Scale) -> Result<()> {
    arguments.nodes.install();
    let (out, data) = folder::of_run(&arguments.out, arguments.keep)?;
    arguments.check_disk()?;
    let mut sheet = Sheet::new(&out, if arguments.large { "large" } else { "scale" })?;
    if let Some(report) = &arguments.report {
        sheet.path.clone_from(report);
    }
    let mut failed = Vec::new();
    for &count in &arguments.persons {
        sheet.begin(count)?;
        if arguments.with_postgres() {
            Box::pin(postgres(data.path(), count, arguments, &mut sheet)).await?;
        }
        let folder = Data::create(data.path().join(count.to_string()))?.keep(arguments.keep);
        let registry =
            Box::pin(Registry::load(folder.path(), count, arguments, &mut sheet)).await?;
        failed.extend(registry.measure(arguments).await);
        for [name, top, bottom] in RATIOS {
            sheet.ratio(name, top, bottom)?;
        }
        if let [.., smaller, size] = &sheet.sizes[..]
            && smaller["persons"] * 10.0 == size["persons"]
        {
            sheet.set("load_time_at_ten_times", size["load_s"] / smaller["load_s"])?;
        }
        if arguments.strict && !failed.is_empty() {
            break;
        }
    }
    ensure!(failed.is_empty(), "these stages failed: {failed:?}");
    Ok(())
}

async fn postgres(folder: &Path, count: u64, arguments: &Scale, sheet: &mut Sheet) -> Result<()> {
    let (folder, persons) = (Data::create(folder.join("postgres"))?, Persons::new()?);
    let authority = Authority::create(&folder.path().join("pki"))?;
    let servers = folder.path().join("servers");
    let postgres = Postgres::start(&servers, &authority).await?;
    sheet.postgres_version = Some(postgres.version().await?);
    let started = Instant::now();
    tokio::time::timeout(LEVEL_WITHIN, postgres.load(&persons, count)).await??;
    sheet.set(
        "postgres_copy_per_s",
        count as f64 / started.elapsed().as_secs_f64(),
    )?;
    let bytes = postgres.bytes_of_persons().await?;
    sheet.set("postgres_bytes_per_person", bytes as f64 / count as f64)?;
    if !arguments.has(Stage::Backup) {
        return Ok(());
    }
    let [backup, restore] = postgres
        .back_up_and_restore(&servers, &authority, count)
        .await?;
    let bytes = folder::bytes(&servers.join("backup"));
    sheet.set("postgres_backup_mb", bytes as f64 / 1e6)?;
    sheet.set("postgres_backup_s", backup)?;
    sheet.set("postgres_restore_s", restore)
}

/// A running registry of one size, with a province that has not started yet.
struct Registry<'a> {
    banyan: Banyan,
    folder: &'a Path,
    sheet: &'a mut Sheet,
    sample: Sample,
    source: Source,
    window: Window,
}

impl<'a> Registry<'a> {
    async fn load(
        folder: &'a Path,
        count: u64,
        arguments: &Scale,
        sheet: &'a mut Sheet,
    ) -> Result<Self> {
        sheet.set("synth_s", cli::synth(folder, count, SEED).await?.seconds)?;
        let sample = Sample::of(&folder.join("forms.csv"), count)?;
        nix::unistd::sync();
        let config = if arguments.large { LARGE_CONFIG } else { "" };
        let loading = Box::pin(beginning::load(folder, arguments.voters(), 1, config));
        let (loaded, disk) =
            process::peak(loading, || folder::bytes(&folder.join("cluster"))).await;
        let (options, import) = loaded?;
        sheet.set("load_s", import.seconds)?;
        sheet.set("load_peak_mb", import.peak_mb)?;
        sheet.set("load_disk_mb", disk as f64 / 1e6)?;
        let started = Instant::now();
        let cluster = LocalCluster::start(options).await?;
        let seconds = import.seconds + started.elapsed().as_secs_f64();
        let banyan = Banyan { cluster };
        let imported = banyan.leader_status().await?.persons;
        sheet.set("rejected", count as f64 - imported as f64)?;
        // Among millions of random persons, a few may look like duplicates.
        ensure!(
            imported >= count - count / 1_000,
            "too many forms were rejected"
        );
        sheet.set("offline_import_per_s", imported as f64 / seconds)?;
        let registry = Registry {
            banyan,
            folder,
            sheet,
            sample,
            source: Source::new(Arc::new(Persons::new()?.without_numbers())),
            window: Window {
                warm_up: Duration::from_secs(1),
                counted: Duration::from_secs(arguments.window),
            },
        };
        registry.settle().await?;
        let tables = checkpoint::tables(&registry.data(VOTERS[0]).join("state"))?;
        let bytes = tables.values().sum::<u64>() as f64;
        registry.sheet.set("state_mb", bytes / 1e6)?;
        registry
            .sheet
            .set("bytes_per_person", bytes / imported as f64)?;
        Ok(registry)
    }

    /// Runs the selected stages, and returns those that failed.
    async fn measure(mut self, arguments: &Scale) -> Vec<Stage> {
        let mut failed = Vec::new();
        for &stage in Stage::value_variants() {
            let measured = match stage {
                _ if !arguments.has(stage) => continue,
                Stage::Reads => Box::pin(self.reads()).await,
                Stage::Writes => Box::pin(self.writes()).await,
                Stage::Join => Box::pin(self.join()).await,
                Stage::Digest => Box::pin(self.digest()).await,
                Stage::Memory => self.memory(),
                Stage::Copy => Box::pin(self.copy()).await,
                Stage::Backup => Box::pin(self.backup(arguments.access_days)).await,
            };
            if let Err(error) = measured {
                say(&format!("{stage:?} failed: {error:#}"));
                failed.push(stage);
            }
        }
        failed
    }

    fn memory(&mut self) -> Result<()> {
        let mut most = 0;
        for id in self.banyan.cluster.process_ids().into_values() {
            most = most.max(process::resident_peak(id)?);
        }
        self.sheet.set("node_peak_mb", most as f64 / 1e6)
    }

    /// Waits for compaction to end.
    async fn settle(&self) -> Result<()> {
        let voters = self.banyan.voters().into_iter();
        let states: Vec<_> = voters
            .map(|voter| self.data(&voter).join("state"))
            .collect();
        if !checkpoint::quiet(&states).await? {
            say("compaction is still running, and will slow the next stage");
        }
        Ok(())
    }

    fn data(&self, node: &str) -> PathBuf {
        self.banyan.cluster.layout().node(node).join("data")
    }
}

/// Refuses the figures of a run in which a call failed.
pub(crate) fn checked(figures: Figures) -> Result<Figures> {
    let reason = figures.error.as_deref().unwrap_or_default();
    ensure!(
        figures.errors == 0,
        "{} calls failed: {reason}",
        figures.errors
    );
    ensure!(figures.calls > 0, "no call was timed");
    Ok(figures)
}
