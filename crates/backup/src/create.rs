//! Takes a backup: checks a checkpoint, and uploads what the repository lacks or has lost.

use std::collections::BTreeSet;
use std::time::Duration;

use banyan_storage::{Checkpoint, Pace, ScrubError};
use banyan_wire::json::timestamp;
use banyan_wire::v1::BackupSummary;
use bytes::Bytes;
use futures::stream::{FuturesUnordered, TryStreamExt as _};

use crate::Replica;
use crate::error::{BackupError, Result, local, or_damage};
use crate::images::{self, Reuse};
use crate::manifest::{CHUNK_BYTES, Manifest, add_to_parity, chunks, parity_name, spare};
use crate::repository::{CONCURRENCY, Repository};

/// The options of one backup.
#[derive(Clone, Copy, Default)]
pub(crate) struct Options {
    /// Upload all files and images again, and check all access records.
    pub(crate) full: bool,
    /// Check all images and access records, because damage was found.
    pub(crate) thorough: bool,
    pub(crate) take_over: bool,
    pub(crate) scheduled: bool,
    /// The time between two rounds of archiving.
    pub(crate) interval: Duration,
}

impl Replica {
    pub(crate) async fn create(
        &self,
        repository: &Repository,
        options: Options,
    ) -> Result<BackupSummary> {
        let started_ms = self.catch_up().await?;
        let checkpoint = self.stores.state.checkpoint().await.map_err(local)?;
        let mut state = checkpoint.manifest().clone();
        let own = (self.history(&state.membership)?, state.index);
        let history = self.start_archive(repository, own, options.take_over, options.interval);
        let history = Box::pin(history).await?;
        self.check_state(&checkpoint).await?;
        // It has just been checked, and would make a restore read every record again.
        state.digest = None;
        let (last_write, persons) = checkpoint.statistics().map_err(local)?;

        let time = timestamp(started_ms).unwrap_or_default();
        let mut summary = BackupSummary {
            id: time.replace(['-', ':'], ""),
            node: self.name.clone(),
            time,
            position: state.index,
            persons,
            bytes: state.bytes(),
            ..Default::default()
        };
        let mut present = BTreeSet::new();
        if !options.full {
            present.extend(repository.names("chunks").await?);
            present.extend(repository.names(&spare("parity")).await?);
        }
        summary.uploaded_bytes = upload_state(repository, &checkpoint, &present).await?;
        drop(checkpoint);
        let sample = (!options.full && !options.thorough).then_some(started_ms);
        let reuse = if options.full {
            Reuse::Never
        } else {
            Reuse::Intact
        };
        let images = self.upload_images(repository, &present, (sample, reuse), &mut summary);
        let manifest = Manifest {
            image_lists: Box::pin(images).await?,
            access: Box::pin(self.back_up_access(repository, sample)).await?,
            summary,
            history,
            started_ms,
            last_write_ms: last_write.get(),
            checkpoint: state,
            checked: true,
            scheduled: options.scheduled,
            damage: None,
        };
        for name in [manifest.name(), spare(&manifest.name())] {
            repository.put_json(&name, &manifest).await?;
        }
        Ok(manifest.summary)
    }

    /// Reads every file and record. Damage starts this node's repair.
    async fn check_state(&self, checkpoint: &Checkpoint) -> Result<()> {
        let checkpoint = checkpoint.clone();
        let result = Pace::run(u64::MAX, move |pace| checkpoint.scrub(pace)).await;
        if let Err(ScrubError::Damaged(fault)) = &result
            && self
                .consensus
                .status()
                .voter_sets
                .iter()
                .any(|it| it.len() > 1)
        {
            self.stores.fault().set(fault.clone());
        }
        result.map_err(local)
    }

    /// No reference is ever dropped, so the current state lists all the checkpoint's images.
    /// With a `sample` seed, only some of the images of earlier backups are read again.
    async fn upload_images(
        &self,
        repository: &Repository,
        present: &BTreeSet<String>,
        (sample, reuse): (Option<i64>, Reuse),
        summary: &mut BackupSummary,
    ) -> Result<Vec<String>> {
        let list_name =
            |names: &[String]| format!("chunks/{}", blake3::hash(names.join("\n").as_bytes()));
        let (groups, mut lists) = (images::groups(&self.view()?)?, Vec::new());
        let hours = self.view()?.attachment_hours().map_err(local)?;
        let count = groups.len() + hours.len();
        for number in 0..count {
            let mut names = match groups.get(number) {
                Some(group) => images::referenced(&self.view()?, group.clone())?,
                None => images::scans(&self.view()?, hours[number - groups.len()])?,
            };
            let name = list_name(&names);
            let is_listed =
                present.contains(&name) && or_damage(repository.get(&name).await)?.is_ok();
            if !is_listed || sample.is_none_or(|seed| images::is_sampled(number, count, seed)) {
                let (wanted, store) = (names.len(), self.images.as_ref());
                summary.uploaded_bytes += repository.save_images(store, &mut names, reuse).await?;
                summary.images_missing += (wanted - names.len()) as u64;
                // A list is written after its images.
                if !is_listed || names.len() < wanted {
                    repository.put_json(&list_name(&names), &names).await?;
                }
            }
            summary.image_count += names.len() as u64;
            lists.push(list_name(&names));
            tokio::task::yield_now().await;
        }
        Ok(lists)
    }
}

/// Uploads the chunks and parity that are absent or damaged, and returns the chunks' size.
async fn upload_state(
    repository: &Repository,
    checkpoint: &Checkpoint,
    present: &BTreeSet<String>,
) -> Result<u64> {
    let ensure = |name: String, data: Bytes| async move {
        if present.contains(&name) && or_damage(repository.get(&name).await)?.is_ok() {
            return Ok(None);
        }
        repository.put(&name, &data).await?;
        Ok::<_, BackupError>(Some((name, data.len() as u64)))
    };
    let mut bytes = 0;
    for (number, file) in checkpoint.manifest().files.iter().enumerate() {
        let (mut uploads, mut uploaded) = (FuturesUnordered::new(), Vec::new());
        let (mut hasher, mut parity) = (blake3::Hasher::new(), Vec::new());
        for (offset, name) in chunks(file) {
            if uploads.len() >= CONCURRENCY {
                uploaded.extend(uploads.try_next().await?.flatten());
            }
            let data = checkpoint
                .read(number, offset, CHUNK_BYTES)
                .map_err(local)?;
            hasher.update(&data);
            add_to_parity(&mut parity, &data);
            uploads.push(ensure(name, data));
        }
        uploaded.extend(uploads.try_collect::<Vec<_>>().await?.into_iter().flatten());
        let (names, sizes): (Vec<_>, Vec<_>) = uploaded.into_iter().unzip();
        if hasher.finalize() != file.blake3 {
            // Chunks are shared by name, so later backups must not find these.
            repository.delete_all(&names).await?;
            return Err(BackupError::Local(format!(
                "state file {} is damaged",
                file.name
            )));
        }
        ensure(parity_name(file), parity.into()).await?;
        bytes += sizes.iter().sum::<u64>();
    }
    Ok(bytes)
}
