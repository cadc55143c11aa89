//! `banyan-bench away`: what a stopped province costs the leader, and how long it takes to catch up.
//!
//! Memory also grows with the registry itself. The followers show how much.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::ensure;
use clap::Args;
use serde::Serialize;

use crate::load::{self, Window};
use crate::machine::Machine;
use crate::peers::say;
use crate::persons::Persons;
use crate::results::write_json;
use crate::systems::Source;
use crate::systems::banyan::{BATCH, Banyan, Batches, Timing, VOTERS, learner_site, with_config};
use crate::{folder, process};

/// Clients, each with one batch in flight.
const WRITERS: usize = 4;
/// The sampling interval.
const WINDOW: Window = Window {
    warm_up: Duration::ZERO,
    counted: Duration::from_secs(5),
};
/// The time limit for catching up.
const BACK_WITHIN: Duration = Duration::from_secs(1_800);
const MIB: u64 = 1 << 20;

#[derive(Args)]
pub(crate) struct Away {
    /// Folder of the cluster's data, deleted at the end
    #[arg(long, value_name = "FOLDER", default_value = "target/bench/away")]
    out: PathBuf,
    /// Where the figures go
    #[arg(long, value_name = "FILE", default_value = "target/bench/away.json")]
    report: PathBuf,
    /// Minutes for which the province is away
    #[arg(long, value_name = "MINUTES", default_value_t = 60)]
    minutes: u64,
    /// Minutes of the same load before that, with the province there
    #[arg(long, value_name = "MINUTES", default_value_t = 3)]
    before: u64,
    /// Persons registered in a second, in batches of 500
    #[arg(long, value_name = "COUNT", default_value_t = 1_000.0)]
    rate: f64,
    /// Log that nodes keep behind a snapshot, in MiB; a leader keeps twice as much for a member that lacks it
    #[arg(long, value_name = "MIB", default_value_t = 128)]
    keep_log: u64,
    /// Log between two snapshots, in MiB
    #[arg(long, value_name = "MIB", default_value_t = 64)]
    after_log: u64,
}

/// The highest sampled values.
#[derive(Debug, Clone, Copy, Default, Serialize)]
struct Peaks {
    leader_resident_mib: u64,
    other_voter_resident_mib: u64,
    leader_log_mib: u64,
}

impl Peaks {
    fn see(&mut self, seen: Peaks) {
        self.leader_resident_mib = self.leader_resident_mib.max(seen.leader_resident_mib);
        self.other_voter_resident_mib = self
            .other_voter_resident_mib
            .max(seen.other_voter_resident_mib);
        self.leader_log_mib = self.leader_log_mib.max(seen.leader_log_mib);
    }
}

#[derive(Debug, Serialize)]
struct Report {
    machine: Machine,
    minutes: u64,
    persons_written_meanwhile: u64,
    log_budget_mib: u64,
    before: Peaks,
    away: Peaks,
    /// From its start until the province had applied all.
    back_s: f64,
    /// Whether it got a snapshot, because the log that it lacked was gone.
    by_snapshot: bool,
}

/// Starts three voters and a province, loads them, takes the province away, brings it back.
///
/// # Errors
/// The cluster cannot be started, a call fails, or the leader changes.
pub(crate) async fn run(arguments: &Away) -> anyhow::Result<()> {
    let (out, data) = folder::of_run(&arguments.out, false)?;
    let machine = Machine::look(&out)?;
    let config = format!(
        "[snapshots]\nafter_log = \"{} MiB\"\nkeep_log = \"{} MiB\"\n",
        arguments.after_log, arguments.keep_log
    );
    let mut banyan = Banyan::start_with(data.path(), Timing::Wide, 1, with_config(&config)).await?;
    let clients = banyan.streams(WRITERS)?;
    let source = Source::new(Arc::new(Persons::new()?));
    let target = Arc::new(Batches { clients, source });
    let leader = banyan.leader().await?;

    let load = async |banyan: &mut Banyan, minutes: u64| -> anyhow::Result<(Peaks, u64)> {
        let (mut peaks, mut written) = (Peaks::default(), 0);
        let ends = Instant::now() + Duration::from_secs(60 * minutes);
        while Instant::now() < ends {
            let batches = arguments.rate / BATCH as f64;
            let figures = load::open(&target, WRITERS, batches, WINDOW).await;
            ensure!(
                figures.errors == 0,
                "{} calls failed: {}",
                figures.errors,
                figures.error.unwrap_or_default()
            );
            written += figures.operations;
            peaks.see(sample(banyan, &leader)?);
        }
        Ok((peaks, written))
    };
    let (before, _) = load(&mut banyan, arguments.before.max(1)).await?;
    say(&format!("with the province: {before:?}"));
    let province = format!("{}-1", learner_site(0));
    banyan.cluster.kill_node(&province).await?;
    let (away, written) = load(&mut banyan, arguments.minutes).await?;
    say(&format!("without it: {away:?}, {written} persons"));
    ensure!(
        banyan.leader().await? == leader,
        "the leader changed, so the figures are not comparable"
    );

    let begun = Instant::now();
    banyan.cluster.start_node(&province)?;
    let both = [province.clone(), leader];
    banyan.cluster.wait_caught_up(&both, BACK_WITHIN).await?;
    let back = begun.elapsed();
    let pointer = banyan
        .cluster
        .layout()
        .node(&province)
        .join("data/state/CURRENT");
    let report = Report {
        machine,
        minutes: arguments.minutes,
        persons_written_meanwhile: written,
        // As in `banyan_log_budget_bytes`.
        log_budget_mib: 2 * arguments.keep_log + arguments.after_log,
        before,
        away,
        back_s: back.as_secs_f64(),
        // The first generation is the one from before it stopped.
        by_snapshot: std::fs::read_to_string(pointer)?.trim() != "1",
    };
    say(&serde_json::to_string_pretty(&report)?);
    write_json(&arguments.report, &report)
}

fn sample(banyan: &mut Banyan, leader: &str) -> anyhow::Result<Peaks> {
    let mut seen = Peaks::default();
    for (node, id) in banyan.cluster.process_ids() {
        let resident = process::resident(id)? / MIB;
        if node == leader {
            seen.leader_resident_mib = resident;
        } else if VOTERS.contains(&node.as_str()) {
            seen.other_voter_resident_mib = seen.other_voter_resident_mib.max(resident);
        }
    }
    let log = banyan.cluster.layout().node(leader).join("data/log");
    seen.leader_log_mib = folder::bytes(&log) / MIB;
    ensure!(seen.leader_resident_mib > 0, "{leader} does not run");
    Ok(seen)
}
