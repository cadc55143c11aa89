//! Work on the whole state: a province joining, a digest, a backup and its restore.

use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use banyan_drill::backup::Participants;
use banyan_drill::checks::digest;
use banyan_wire::backup::Restored;
use banyan_wire::v1::{BackupTarget, RunBackupRequest};

use super::{LEVEL_WITHIN, Registry, aged, checked, checkpoint, province, restart, writes};
use crate::systems::banyan::VOTERS;
use crate::{cli, process};

/// Persons that the province has only in its log when it is killed.
const UNFLUSHED: u64 = 2_000;

impl Registry<'_> {
    pub(super) async fn join(&mut self) -> Result<()> {
        // Any voter may send. With a fresh snapshot, little of the log is left to apply.
        for voter in self.banyan.voters() {
            self.snapshot(&voter).await?;
            checkpoint::evict(&checkpoint::newest(&self.data(&voter))?)?;
        }
        let (node, target, started) = (province::node(), self.writers()?, Instant::now());
        let (arrival, writes) =
            province::join(&mut self.banyan, &node, &target, writes::PER_SECOND).await?;
        self.sheet.set("join_s", started.elapsed().as_secs_f64())?;
        let arrival = arrival.context("the province received no snapshot")?;
        self.sheet
            .set("transfer_mb_s", arrival.megabytes_per_second())?;
        self.sheet
            .set("install_s", arrival.installing.as_secs_f64())?;
        self.sheet.set(
            "write_p99_during_transfer_ms",
            checked(writes)?.p99_us as f64 / 1e3,
        )?;

        self.import(UNFLUSHED).await?;
        let [killed, stopped] =
            restart::ready(&mut self.banyan, &node, &self.sample.pins[0]).await?;
        self.sheet.set("restart_ready_s", killed.as_secs_f64())?;
        self.sheet
            .set("restart_after_stop_ready_s", stopped.as_secs_f64())
    }

    pub(super) async fn digest(&mut self) -> Result<()> {
        let cluster = &mut self.banyan.cluster;
        let nodes = cluster.running();
        cluster.wait_caught_up(&nodes, LEVEL_WITHIN).await?;
        let started = Instant::now();
        let digests = digest::compare(&cluster.operator()?, &nodes, LEVEL_WITHIN).await?;
        ensure!(digests.equal(), "the digests differ {}", digests.explain());
        self.sheet
            .set("digest_s", started.elapsed().as_secs_f64())?;
        self.sheet.set("equal_digests", nodes.len() as f64)
    }

    /// Times `cp` of a checkpoint with a cold cache, as a bound for joining and restoring.
    pub(super) async fn copy(&mut self) -> Result<()> {
        self.erase(&[province::node()]).await?;
        let files = checkpoint::newest(&self.data(VOTERS[0]))?;
        checkpoint::evict(&files)?;
        self.sheet.set(
            "copy_mb_s",
            checkpoint::copy(&files, &self.folder.join("copy"))?,
        )
    }

    /// Takes a backup, erases every node, and restores the voters.
    pub(super) async fn backup(&mut self, access_days: u64) -> Result<()> {
        self.erase(&[province::node()]).await?;
        let persons = self.banyan.leader_status().await?.persons;
        let (operator, voters) = (self.banyan.cluster.operator()?, self.banyan.voters());
        let url = self.folder.join("repository").display().to_string();
        let request = RunBackupRequest {
            target: Some(BackupTarget {
                url: url.clone(),
                ..Default::default()
            }),
            ..Default::default()
        };
        let nodes = Participants::find(&operator, &voters)
            .await
            .context("no voter responds")?;
        let source = self.banyan.cluster.process_ids()[&nodes.source];
        let memory = || process::resident_with_children(source);
        self.sheet.set("backup_idle_mb", memory() as f64 / 1e6)?;
        let started = Instant::now();
        let (created, peak) =
            process::peak(Box::pin(nodes.create(&operator, request)), memory).await;
        let (created, _) = created?;
        let bytes = created.backup.uploaded_bytes;
        self.sheet
            .set("backup_s", started.elapsed().as_secs_f64())?;
        self.sheet.set("backup_mb", bytes as f64 / 1e6)?;
        self.sheet.set("backup_peak_mb", peak as f64 / 1e6)?;

        self.erase(&voters).await?;
        let (cluster, started) = (&mut self.banyan.cluster, Instant::now());
        let restore = cli::run(
            self.folder,
            "backup restore --force --from ./repository --dir cluster",
        )
        .await?;
        let restored: Restored = serde_json::from_value(restore.output)?;
        ensure!(restored.state.is_some_and(|state| state.persons == persons));
        cluster.start_node(&voters[0])?;
        cluster.wait_answering(&voters[..1], LEVEL_WITHIN).await?;
        self.sheet
            .set("restore_s", started.elapsed().as_secs_f64())?;
        self.sheet.set("restore_peak_mb", restore.peak_mb)?;
        if access_days > 0 {
            cluster.kill_all().await?;
            let ratio = Box::pin(aged::compare(cluster, &url, access_days)).await?;
            self.sheet.set("aged_restore_to_fresh", ratio)?;
        } else {
            voters[1..]
                .iter()
                .try_for_each(|it| cluster.start_node(it))?;
            cluster.wait_caught_up(&voters, LEVEL_WITHIN).await?;
            self.sheet
                .set("restore_all_voters_s", started.elapsed().as_secs_f64())?;
        }
        Ok(())
    }

    /// Kills nodes and frees their disk space for the next copy.
    async fn erase(&mut self, nodes: &[String]) -> Result<()> {
        self.banyan.cluster.kill(nodes).await?;
        let folders = nodes.iter().map(|node| self.data(node));
        folders
            .filter(|it| it.exists())
            .try_for_each(std::fs::remove_dir_all)?;
        nix::unistd::sync();
        Ok(())
    }
}
