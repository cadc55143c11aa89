//! Takes a backup: checks and uploads what the repository lacks, or has been found to have lost.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banyan_storage::{Checkpoint, CheckpointFile};
use banyan_wire::backup::RestoredState;
use banyan_wire::json::timestamp;
use banyan_wire::v1::BackupSummary;
use bytes::Bytes;
use futures::stream::{FuturesUnordered, StreamExt as _, TryStreamExt as _};

use crate::Replica;
use crate::error::{BackupError, Result, local};
use crate::manifest::{CHUNK_BYTES, Manifest, add_to_parity, chunks, parity_name, spare};
use crate::repository::{CONCURRENCY, Repository};

/// The options of one backup.
#[derive(Clone, Copy, Default)]
pub(crate) struct Options {
    /// Upload all files and images again, and check all access records.
    pub(crate) full: bool,
    pub(crate) take_over: bool,
    /// Whether the repository replaces one that has vanished.
    pub(crate) is_replacement: bool,
    pub(crate) accept_lost_images: bool,
    pub(crate) scheduled: bool,
    /// The time between two rounds of archiving.
    pub(crate) interval: Duration,
    pub(crate) check_period: Duration,
}

/// A backup that was taken.
pub(crate) struct Taken {
    pub(crate) summary: BackupSummary,
    /// Set if it starts a history that discards another.
    pub(crate) report: Option<RestoredState>,
    /// Set if the repository lacks some of its access records.
    pub(crate) incomplete: Option<BackupError>,
}

/// One backup, and what it knows of the repository without reading its objects.
pub(crate) struct Upload<'a> {
    pub(crate) replica: &'a Replica,
    pub(crate) repository: &'a Repository,
    pub(crate) options: Options,
    /// The newest backup so far.
    pub(crate) previous: Option<&'a Manifest>,
    /// The objects that were found damaged.
    pub(crate) suspect: BTreeSet<String>,
    /// The acceptances of lost images.
    pub(crate) accepted: &'a BTreeSet<String>,
    /// Why access records could not be uploaded.
    pub(crate) incomplete: Option<BackupError>,
    /// The stored sizes of the chunks, lists and parity.
    present: BTreeMap<String, u64>,
}

impl Replica {
    pub(crate) async fn create(&self, repository: &Repository, options: Options) -> Result<Taken> {
        self.catch_up().await?;
        let report = Box::pin(self.succeed(repository, options, false)).await?;
        let started_ms = self.catch_up().await?;
        let checkpoint = self.stores.state.checkpoint().await.map_err(local)?;
        let feed_revision = self.view()?.feed_revision().map_err(local)?;
        let mut state = checkpoint.manifest().clone();
        let own = (self.history(&state.membership)?, state.index);
        let history = self.start_archive(repository, own, options.take_over, options.interval);
        let history = Box::pin(history).await?;
        // It would make a restore read every record again.
        state.digest = None;
        let (last_write, persons) = checkpoint.statistics().map_err(local)?;

        let (backups, noted) = (
            repository.backups().await?,
            repository.noted_damage().await?,
        );
        let mut upload = Upload {
            replica: self,
            repository,
            options,
            previous: backups.manifests.last(),
            suspect: noted.values().cloned().collect(),
            accepted: &backups.accepted,
            incomplete: None,
            present: BTreeMap::new(),
        };
        if !options.full {
            upload.present.extend(repository.sizes("chunks").await?);
            let parity = repository.sizes(&spare("parity")).await?;
            upload.present.extend(parity);
        }
        let time = timestamp(started_ms).unwrap_or_default();
        let mut manifest = Manifest {
            summary: BackupSummary {
                id: time.replace(['-', ':'], ""),
                node: self.name.clone(),
                time,
                position: state.index,
                persons,
                bytes: state.bytes(),
                uploaded_bytes: upload.state(checkpoint, &backups.manifests).await?,
                ..Default::default()
            },
            history,
            started_ms,
            last_write_ms: last_write.get(),
            checkpoint: state,
            image_lists: Vec::new(),
            checked: true,
            scheduled: options.scheduled,
            access: Box::pin(upload.access()).await?,
            lists: Vec::new(),
            image_cutoff_ms: 0,
            feed_revision: Some(feed_revision),
            damage: None,
        };
        let mut obsolete = Box::pin(upload.images(&mut manifest)).await?;
        for name in [manifest.name(), spare(&manifest.name())] {
            repository.put_json(&name, &manifest).await?;
        }
        obsolete.extend(noted.into_keys());
        repository.delete_all(&obsolete).await?;
        let summary = manifest.summary;
        let incomplete = upload.incomplete.map(|error| {
            let id = &summary.id;
            BackupError::Unavailable(format!(
                "backup {id} was created, but lacks access records: {error}"
            ))
        });
        Ok(Taken {
            summary,
            report,
            incomplete,
        })
    }
}

impl Upload<'_> {
    /// Whether the repository lists an object, and no damage is known in it.
    pub(crate) fn is_reusable(&self, name: &str) -> bool {
        self.present.contains_key(name) && !self.suspect.contains(name)
    }

    /// The objects of a file that must be uploaded.
    fn lacking(&self, file: &CheckpointFile) -> BTreeSet<String> {
        let objects = chunks(file).into_iter().chain([(0, parity_name(file))]);
        let is_sound = |(offset, name): &(u64, String)| {
            let size = (file.size - offset).min(CHUNK_BYTES as u64);
            self.is_reusable(name) && self.present[name] == banyan_objects::stored_size(size)
        };
        objects.filter(|it| !is_sound(it)).map(|it| it.1).collect()
    }

    /// Checks and uploads the files that the repository lacks, and returns the chunks' size. Damage
    /// starts this node's repair.
    async fn state(&self, checkpoint: Checkpoint, earlier: &[Manifest]) -> Result<u64> {
        let checked = earlier.iter().filter(|it| it.checked);
        let checked = checked.flat_map(|it| &it.checkpoint.files);
        let checked = BTreeSet::from_iter(checked.map(|it| it.blake3));
        let files = &checkpoint.manifest().files;
        let lacking = Vec::from_iter(files.iter().map(|it| self.lacking(it)));
        let complete = files.iter().zip(&lacking).filter(|it| it.1.is_empty());
        let known = &BTreeSet::from_iter(complete.map(|it| it.0.blake3)) & &checked;
        let held = checkpoint.clone();
        let scrubbed = tokio::task::spawn_blocking(move || held.scrub_new_files(&known));
        scrubbed.await.map_err(local)?.map_err(local)?;
        let mut bytes = 0;
        for (number, lacking) in lacking.iter().enumerate().filter(|it| !it.1.is_empty()) {
            bytes += self.file(&checkpoint, number, lacking).await?;
        }
        Ok(bytes)
    }

    async fn file(
        &self,
        checkpoint: &Checkpoint,
        number: usize,
        lacking: &BTreeSet<String>,
    ) -> Result<u64> {
        let (repository, file) = (self.repository, &checkpoint.manifest().files[number]);
        let ensure = |name: String, data: Bytes| async move {
            let is_needed = lacking.contains(&name)
                && (!self.present.contains_key(&name) || repository.needs_upload(&name).await?);
            if !is_needed {
                return Ok(None);
            }
            repository.put(&name, &data).await?;
            Ok::<_, BackupError>(Some((name, data.len() as u64)))
        };
        let (mut uploads, mut uploaded) = (FuturesUnordered::new(), Vec::new());
        let (mut hasher, mut parity) = (Box::<blake3::Hasher>::default(), Vec::new());
        for (offset, name) in chunks(file) {
            let held = checkpoint.clone();
            // The earlier chunks are encrypted and sent while this one is read.
            let mut reading = tokio::task::spawn_blocking(move || {
                let data = held.read(number, offset, CHUNK_BYTES).map_err(local)?;
                hasher.update(&data);
                add_to_parity(&mut parity, &data);
                Ok::<_, BackupError>((data, hasher, parity))
            });
            let data;
            (data, hasher, parity) = loop {
                let has_room = uploads.len() < CONCURRENCY;
                tokio::select! {
                    biased;
                    Some(done) = uploads.next() => {
                        let done: Result<Option<(String, u64)>> = done;
                        uploaded.extend(done?);
                    }
                    read = &mut reading, if has_room => break read.map_err(local)??,
                }
            };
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
        Ok(sizes.iter().sum())
    }
}
