//! Write latency while the voters compact their state, and without.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};

use super::{Bench, say};
use crate::load::{self, Window};
use crate::rows::{Row, System};
use crate::scale::checkpoint::tables;
use crate::systems::Source;
use crate::systems::banyan::{self, BATCH, Banyan, Batches, Timing, VOTERS};

const PERSONS: u64 = 25_000;
const PER_SECOND: f64 = 250.0;
const SECONDS_MIN: f64 = 0.5;
const SPARE_ATTEMPTS: u32 = 8;
const POLL: Duration = Duration::from_millis(200);
/// A quiet node merges one run of small tables each second.
const SETTLED: Duration = Duration::from_millis(1200);
/// The window ends with the compaction. Its warm-up lets the followers apply the last batch.
const DURING: Window = Window {
    warm_up: Duration::from_millis(100),
    counted: Duration::from_secs(60),
};
/// Compaction threads that use this much CPU time between two samples are merging tables.
const BUSY: Duration = Duration::from_millis(5);

/// Each alternation imports until a compaction starts, measures until it ends, and then measures
/// the control for the same time, up to one window.
pub(super) async fn measure(bench: &mut Bench) -> anyhow::Result<()> {
    say("starting Banyan with small memtables");
    let small = banyan::with_config("[storage]\nmemtable = \"4MiB\"");
    let folder = bench.folder.join("compaction");
    let mut banyan = Banyan::start_with(&folder, Timing::Local, 0, small).await?;
    let source = Source::new(Arc::clone(&bench.persons));
    let target = banyan::registrations(banyan.streams(1)?, source.clone());
    let batches = Arc::new(Batches {
        clients: banyan.unary(1)?,
        source,
    });
    let import = async |calls| {
        load::drain(&batches, 2, calls)
            .await
            .map_err(anyhow::Error::msg)
    };
    let default = if bench.plan.quick { 0 } else { PERSONS };
    import(bench.plan.persons.unwrap_or(default) / BATCH as u64).await?;
    let mut threads = Threads::named(&mut banyan, "rocksdb:low")?;
    let mut flushers = Threads::named(&mut banyan, "rocksdb:high")?;
    let mut alternation = 1;
    for _ in 0..bench.plan.alternations + SPARE_ATTEMPTS {
        threads.until_idle(POLL).await?;
        let provoking = async {
            // Two samples in a row rule out the short compactions of small families.
            let mut busy = 0;
            while busy < 2 {
                import(1).await?;
                busy = if threads.sample()? < BUSY {
                    0
                } else {
                    busy + 1
                };
            }
            anyhow::Ok(())
        };
        tokio::time::timeout(DURING.counted, provoking)
            .await
            .context("no compaction started")??;
        let (mut replaced, before) = (state_tables(&banyan)?, threads.used);
        flushers.sample()?;
        let stop = Arc::new(AtomicBool::new(false));
        let writing = load::open_until(&target, 1, PER_SECOND, DURING, Arc::clone(&stop));
        let (during, ended) = tokio::join!(writing, async {
            let ended = threads.until_idle(POLL).await;
            stop.store(true, Ordering::Relaxed);
            ended
        });
        ended?;
        replaced.retain(|table, _| !table.exists());
        if replaced.is_empty() || during.seconds < SECONDS_MIN {
            say("the compaction was too short to measure");
            continue;
        }
        say(&format!(
            "compaction replaced {} tables of {} MB in {:.1} s, using {:.1} s of CPU",
            replaced.len(),
            replaced.values().sum::<u64>() / 1_000_000,
            during.seconds,
            (threads.used - before).as_secs_f64(),
        ));
        let flushing = flushers.sample()?;
        let mut repeats = 0;
        let counted = Duration::from_secs_f64(during.seconds).min(bench.plan.window.counted);
        let control = loop {
            // Leftover merges and writeback would inflate the control.
            threads.until_idle(SETTLED).await?;
            nix::unistd::sync();
            flushers.sample()?;
            let figures = load::open(&target, 1, PER_SECOND, Window { counted, ..DURING }).await;
            if threads.sample()? < counted / 100 {
                break figures;
            }
            repeats += 1;
            ensure!(
                repeats <= SPARE_ATTEMPTS,
                "compaction kept running during the control"
            );
            say("another compaction started, so the control is repeated");
        };
        say(&format!(
            "flushes used {flushing:.0?} of CPU, and {:.0?} in the control",
            flushers.sample()?
        ));
        for (system, figures) in [
            (System::Banyan, control),
            (System::BanyanCompacting, during),
        ] {
            bench
                .note(Row::CompactionWrites, system, alternation, figures)
                .await;
        }
        if alternation == bench.plan.alternations {
            return Ok(());
        }
        alternation += 1;
    }
    bail!("too few compactions lasted {SECONDS_MIN} s: raise --persons")
}

fn state_tables(banyan: &Banyan) -> anyhow::Result<BTreeMap<PathBuf, u64>> {
    let mut all = BTreeMap::new();
    for voter in VOTERS {
        all.extend(tables(
            &banyan.cluster.layout().node(voter).join("data/state"),
        )?);
    }
    Ok(all)
}

/// The voters' compaction or flush threads.
#[derive(Default)]
struct Threads {
    statistics: Vec<PathBuf>,
    used: Duration,
}

impl Threads {
    fn named(banyan: &mut Banyan, prefix: &str) -> anyhow::Result<Self> {
        let mut threads = Self::default();
        for process in banyan.cluster.process_ids().values() {
            for task in fs::read_dir(format!("/proc/{process}/task"))? {
                let task = task?.path();
                if fs::read(task.join("comm")).is_ok_and(|name| name.starts_with(prefix.as_bytes()))
                {
                    threads.statistics.push(task.join("schedstat"));
                }
            }
        }
        Ok(threads)
    }

    /// Returns their CPU time since the previous sample.
    fn sample(&mut self) -> anyhow::Result<Duration> {
        let before = std::mem::take(&mut self.used);
        for file in &self.statistics {
            let text = fs::read_to_string(file).with_context(|| file.display().to_string())?;
            self.used += Duration::from_nanos(text.split(' ').next().unwrap_or_default().parse()?);
        }
        Ok(self.used - before)
    }

    async fn until_idle(&mut self, interval: Duration) -> anyhow::Result<()> {
        loop {
            tokio::time::sleep(interval).await;
            if self.sample()? < BUSY {
                return Ok(());
            }
        }
    }
}
