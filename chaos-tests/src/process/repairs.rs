//! Self-repair: a node with a damaged state must refill it, and no other node may.
//!
//! A replica that diverged would repair itself after a scheduled digest, and then pass the final
//! comparison. Only its record of repairs shows that.

use std::io;
use std::path::Path;

use anyhow::{Result, bail};
use banyan_client::{Client, v1::RunJobRequest};
use banyan_consensus::{Clock as _, SystemClock};
use banyan_drill::cluster::{access, wait_for};
use banyan_storage::{is_repair_deferred, may_repair, needs_repair, repair_times};
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use super::damage::{self, Files};
use super::faults::Storm;
use super::jobs::{DONE_WITHIN, SCRUB};

/// A flip has no effect if compaction deletes its table first.
const FLIPS_MAX: usize = 10;

impl Storm {
    /// Damages the state of a running node, and waits until the node has repaired itself.
    pub(super) async fn rot(&mut self, rng: &mut ChaCha8Rng) -> Result<Option<String>> {
        if !self.wait_level().await? {
            return Ok(None);
        }
        self.check_repairs();
        // A node repairs itself only a few times a day.
        let (mut nodes, now) = (self.arena.cluster.node_names(), SystemClock.now().get());
        nodes.retain(|node| may_repair(&self.arena.disks.data_of(node), now));
        let victim = Some(self.victim(rng).await?).filter(|node| nodes.contains(node));
        let Some(node) = victim.or_else(|| nodes.choose(rng).cloned()) else {
            return Ok(None);
        };
        let (operator, data) = (
            self.arena.cluster.operator()?,
            self.arena.disks.data_of(&node),
        );
        let set_aside = Box::pin(damage_until_set_aside(&operator, &node, &data, rng)).await;
        self.repairs.insert(node.clone(), repairs(&data));
        if let Err(error) = set_aside {
            self.findings
                .add("not_repaired", &format!("{node}: {error:#}"));
            return Ok(None);
        }
        // The node answers again only once it has installed the copy.
        let is_back = self.wait_level().await?;
        Ok(is_back.then(|| format!("{node}, which refilled its state")))
    }

    /// Adds a finding for each node that has found damage which the run did not cause.
    pub(super) fn check_repairs(&mut self) {
        for node in self.arena.cluster.node_names() {
            let data = self.arena.disks.data_of(&node);
            let expected = self.repairs.get(&node).cloned().unwrap_or_default();
            if needs_repair(&data) || is_repair_deferred(&data) || repairs(&data) != expected {
                let what = format!("{node} has marked its state as damaged, or set it aside");
                self.findings.add("unexpected_repair", &what);
            }
        }
    }
}

/// The times at which a node has set its state aside.
fn repairs(data: &Path) -> Vec<i64> {
    repair_times(data).read().unwrap_or_default()
}

async fn damage_until_set_aside(
    operator: &Client,
    node: &str,
    data: &Path,
    rng: &mut ChaCha8Rng,
) -> Result<()> {
    let before = repairs(data);
    for _ in 0..FLIPS_MAX {
        // A snapshot writes the tables. If it fails, the earlier ones are still there.
        let _ = Box::pin(operator.take_snapshot(node)).await;
        if repairs(data) != before {
            return Ok(());
        }
        match damage::flip(&data.join("state"), Files::Tables, rng) {
            Ok(Some(_)) => {}
            Err(error) if !is_not_found(&error) => return Err(error),
            Ok(None) | Err(_) => continue,
        }
        let scrub = RunJobRequest {
            name: SCRUB.into(),
            ..Default::default()
        };
        // This fails if the node has met the damage already, and is restarting.
        let started = Box::pin(operator.run_job(node, &scrub)).await;
        let request = started.map_or(u64::MAX, |it| it.answer.request);
        let is_set_aside = wait_for::condition("a repair", DONE_WITHIN, async || {
            if repairs(data) != before {
                return Ok(true);
            }
            let listed = Box::pin(operator.list_jobs(node)).await;
            let jobs = listed.map_err(|error| access::reason(&error))?.answer.jobs;
            match jobs.iter().find(|job| job.name == SCRUB) {
                Some(job) if job.served_request >= request && !job.failing => Ok(false),
                scrub => Err(format!("{scrub:?}")),
            }
        });
        if is_set_aside.await? {
            return Ok(());
        }
    }
    bail!("no scrub found damage after {FLIPS_MAX} flipped bits")
}

fn is_not_found(error: &anyhow::Error) -> bool {
    error.downcast_ref::<io::Error>().map(io::Error::kind) == Some(io::ErrorKind::NotFound)
}
