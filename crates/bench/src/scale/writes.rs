//! Write latency, an online import, and the pause that a snapshot causes.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Error, Result};
use banyan_client::Options;
use banyan_drill::cluster::wait_for;

use super::{LEVEL_WITHIN, Registry, checked};
use crate::load::{self, Window};
use crate::systems::banyan::{self, BATCH, Batches, Registrations};
use crate::watched::interrupted;

/// The rate at which writes are timed, far below capacity.
pub(super) const PER_SECOND: f64 = 100.0;
const WRITERS: usize = 16;
const IMPORTED: u64 = 20_000;
const IMPORTERS: usize = 4;
const SNAPSHOT_WITHIN: Duration = Duration::from_secs(300);

impl Registry<'_> {
    pub(super) async fn writes(&mut self) -> Result<()> {
        let leader = self.banyan.leader_status().await?;
        let rate = self.import(IMPORTED.min(leader.persons / 10)).await?;
        self.sheet.set("online_import_per_s", rate)?;
        self.settle().await?;
        let writes = checked(load::open(&self.writers()?, WRITERS, PER_SECOND, self.window).await)?;
        self.sheet.set("write_p99_ms", writes.p99_us as f64 / 1e3)?;
        let pause = self.pause(async || Ok(())).await?;
        self.sheet.set("pause_without_ms", pause)?;
        let leader = self.banyan.leader().await?;
        let pause = self.pause(async || self.snapshot(&leader).await).await?;
        self.sheet.set("snapshot_pause_ms", pause)
    }

    pub(super) fn writers(&self) -> Result<Arc<Registrations>> {
        Ok(banyan::registrations(
            self.banyan.streams(WRITERS)?,
            self.source.clone(),
        ))
    }

    /// Registers more persons. Returns the rate until every running node has them.
    pub(super) async fn import(&mut self, persons: u64) -> Result<f64> {
        let batches = persons.div_ceil(BATCH as u64);
        // Resending a slow batch would only add work.
        let options = Options {
            try_timeout: load::CALL_WITHIN,
            ..Options::default()
        };
        let target = Arc::new(Batches {
            clients: self.banyan.clients(IMPORTERS, &options)?,
            source: self.source.clone(),
        });
        let (nodes, started) = (self.banyan.cluster.running(), Instant::now());
        load::drain(&target, IMPORTERS, batches)
            .await
            .map_err(Error::msg)?;
        self.banyan
            .cluster
            .wait_caught_up(&nodes, LEVEL_WITHIN)
            .await?;
        Ok((batches * BATCH as u64) as f64 / started.elapsed().as_secs_f64())
    }

    /// The longest time without an acknowledgement to any writer, from `event` on.
    async fn pause(&self, event: impl AsyncFnOnce() -> Result<()>) -> Result<f64> {
        let window = Window {
            warm_up: Duration::ZERO,
            counted: self.window.total(),
        };
        let (target, before) = (self.writers()?, self.window.warm_up);
        let (figures, ()) = interrupted(&target, WRITERS, window, before, event).await?;
        checked(figures)?.stop_ms.context("no pause was measured")
    }

    /// Has a voter take a snapshot of everything that it has applied.
    pub(super) async fn snapshot(&self, voter: &str) -> Result<()> {
        let operator = self.banyan.cluster.operator()?;
        let applied = operator.status(voter).await?.answer.applied_index;
        // The call may time out before a large snapshot is ready.
        let _ = operator.take_snapshot(voter).await;
        let taken = async || match operator.status(voter).await {
            Ok(status) if status.answer.snapshot_index >= applied => Ok(()),
            Ok(status) => Err(format!(
                "the last one is at {}",
                status.answer.snapshot_index
            )),
            Err(error) => Err(error.to_string()),
        };
        Ok(wait_for::condition("a snapshot", SNAPSHOT_WITHIN, taken).await?)
    }
}
