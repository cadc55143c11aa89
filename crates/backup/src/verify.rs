//! Lists backups, and verifies them by reading everything that a restore would read.

use std::collections::{BTreeMap, BTreeSet};

use banyan_storage::{CheckpointFile, Identity, StoreOptions, Stores};
use banyan_wire::backup::Catalogue;
use banyan_wire::json::timestamp;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde::{Deserialize, Serialize};

use crate::access::{Expected, object_of};
use crate::archive::payload_of;
use crate::error::{BackupError, Result, damaged, local, or_damage};
use crate::history::History;
use crate::images;
use crate::manifest::{Backups, Manifest, chunks, parity_name, spare};
use crate::repository::{Repository, SPARE_MARKER};
use crate::restore::with_stores;
use crate::rotation::Rotation;

pub(crate) const VERIFIED: &str = "verified";

/// The result of a scheduled verification.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Verified {
    pub(crate) backup: String,
    /// When all state files and the images that were due were last read.
    pub(crate) time_ms: i64,
    pub(crate) damage: Option<String>,
    /// Whether `damage` is a failure to read, which may pass.
    pub(crate) is_unreadable: bool,
    /// The hashes of the state files that have been read since `time_ms`.
    pub(crate) files: BTreeSet<String>,
}

/// One verification. Objects that backups share are read once.
struct Verification<'a> {
    repository: &'a Repository,
    /// If set, only the images and access records that are due are read.
    sample: Option<Rotation>,
    /// Damage in what this backup needs is noted for the next one to repair.
    newest: &'a Manifest,
    files: BTreeSet<String>,
    lists: BTreeSet<&'a str>,
    /// How far each history's log has been read.
    ends: BTreeMap<History, u64>,
    access: Expected,
    /// The first damage. Reading goes on, so that all damaged objects are noted.
    damage: Option<String>,
    /// Why damage could not be noted.
    unmarked: Option<BackupError>,
}

impl Repository {
    /// Lists the complete backups.
    pub async fn list(&self) -> Result<Catalogue> {
        let lenient = self.with_spares();
        lenient.check(None).await?;
        let backups = self.backups().await?;
        let mut catalogue = self.catalogue(&Vec::from_iter(&backups.manifests)).await?;
        let damage = backups.manifests.into_iter().filter_map(|it| it.damage);
        catalogue.warnings.extend(lenient.recovered());
        catalogue
            .warnings
            .extend(damage.chain(backups.unreadable.into_values()));
        Ok(catalogue)
    }

    /// Verifies one backup or all, the log after them, and the access records. A backup of release
    /// 0.2 is installed in a temporary directory, because its records were never checked.
    pub async fn verify(&self, id: Option<&str>) -> Result<Catalogue> {
        self.check(None).await?;
        let backups = self.backups().await?;
        let selected = backups.select(id)?;
        if id.is_none() {
            self.check_single_history(&backups).await?;
            if let Some(cause) = backups.unreadable.values().next() {
                return Err(BackupError::Damaged(cause.clone()));
            }
        }
        Box::pin(self.verify_backups(&backups, &selected, None, BTreeSet::new())).await?;
        backups.check_images()?;
        let mut catalogue = self.catalogue(&selected).await?;
        let mut spares = BTreeSet::new();
        for manifest in selected.iter().filter(|it| it.checked) {
            spares.extend([SPARE_MARKER.to_owned(), spare(&manifest.name())]);
            spares.extend(manifest.checkpoint.files.iter().map(parity_name));
        }
        for name in spares {
            if or_damage(self.get(&name).await)?.is_err() {
                if let Err(error) = self.note_damage(&name).await {
                    catalogue.unmarked.push(format!("{name}: {error}"));
                }
                catalogue
                    .warnings
                    .push(format!("the spare copy {name} is damaged or missing"));
            }
        }
        Ok(catalogue)
    }

    /// Verifies what a restore without options needs, with the images and access records that are
    /// due. The state files in `read` are not read again. Images that the backup never had are
    /// checked by [`Backups::check_images`].
    pub(crate) async fn verify_newest(
        &self,
        backups: &Backups,
        sample: Rotation,
        read: BTreeSet<String>,
    ) -> Result<()> {
        let all = backups.select(None)?;
        let newest = all[all.len() - 1];
        self.check_single_history(backups).await?;
        if let Some((_, cause)) = backups.unreadable.range(newest.summary.id.clone()..).next() {
            return Err(BackupError::Damaged(cause.clone()));
        }
        Box::pin(self.verify_backups(backups, &[newest], Some(sample), read)).await
    }

    async fn verify_backups(
        &self,
        backups: &Backups,
        selected: &[&Manifest],
        sample: Option<Rotation>,
        files: BTreeSet<String>,
    ) -> Result<()> {
        let Some(newest) = backups.manifests.last() else {
            return Ok(());
        };
        self.verify_none_lost(&backups.manifests).await?;
        let mut it = Verification {
            repository: self,
            sample,
            newest,
            files,
            lists: BTreeSet::new(),
            ends: BTreeMap::new(),
            access: Expected::default(),
            damage: None,
            unmarked: None,
        };
        for manifest in selected {
            it.backup(manifest).await?;
        }
        for name in newest.lists.iter().flat_map(|it| &it.acceptance) {
            let read = self.find_json::<BTreeSet<String>>(name).await;
            if it.keep(read)?.is_none() {
                it.note(name).await;
            }
        }
        // Lists that are not due are not read.
        if sample.is_some() {
            let listed = self.find_objects(newest).await;
            it.keep(listed)?;
        }
        // A restore also rebuilds the end of each later history, to reserve its numbers.
        for newest in backups.newest_from(selected[0].history) {
            if it.ends.get(&newest.history) <= Some(&newest.checkpoint.index) {
                it.backup(newest).await?;
            }
        }
        let chains = self.chains(std::mem::take(&mut it.access)).await?;
        let total = chains.iter().map(|chain| chain.end()).sum();
        for chain in &chains {
            if let Err(cause) = or_damage(chain.verify(self, sample, total).await)? {
                it.note(&object_of(chain.id)).await;
                it.damage.get_or_insert(cause);
            }
        }
        let unmarked = it.unmarked.map_or(String::new(), |error| {
            format!("; the damage could not be marked ({error}), so only `banyan backup create --full` replaces it")
        });
        it.damage
            .map_or(Ok(()), |cause| Err(BackupError::Damaged(cause + &unmarked)))
    }

    /// Fails if the newest backup may not be the one that an operator means.
    pub(crate) async fn check_single_history(&self, backups: &Backups) -> Result<()> {
        let Some(newest) = backups.manifests.last() else {
            return Ok(());
        };
        let rival = self.rival(&self.histories().await?, newest.history).await?;
        match rival.or(self.fork(newest.history).await?) {
            Some(cause) => Err(BackupError::Damaged(format!(
                "{cause}. Run `banyan backup create --take-over` on the cluster to keep, or choose a history with `restore --backup ID --replay`"
            ))),
            None => Ok(()),
        }
    }

    /// Detects the loss of a backup that started a history or ended a gap. Without it, a restore
    /// would silently return older data.
    pub(crate) async fn verify_none_lost(&self, manifests: &[Manifest]) -> Result<()> {
        let Some(newest) = manifests.last() else {
            return Ok(());
        };
        let (head, _) = self.required_head(&newest.history.stream()).await?;
        if head
            .gaps
            .iter()
            .any(|gap| gap.entries.end > newest.checkpoint.index + 1)
            || self.histories().await?.last() > Some(&newest.history)
        {
            let cause = format!(
                "a backup after {} is missing or unfinished",
                newest.summary.id
            );
            return Err(damaged("backups", cause));
        }
        Ok(())
    }

    async fn catalogue(&self, manifests: &[&Manifest]) -> Result<Catalogue> {
        let (mut until, mut warnings) = (0, Vec::new());
        if let Some(newest) = manifests.last() {
            let (head, damage) = self.required_head(&newest.history.stream()).await?;
            until = newest.started_ms.max(head.complete_ms);
            warnings.extend(damage);
        }
        Ok(Catalogue {
            backups: manifests.iter().map(|it| it.summary.clone()).collect(),
            archived_until: timestamp(until),
            warnings,
            unmarked: Vec::new(),
        })
    }
}

impl<'a> Verification<'a> {
    async fn backup(&mut self, manifest: &'a Manifest) -> Result<()> {
        let earlier = self.damage.take();
        self.damage.clone_from(&manifest.damage);
        let state = Box::pin(self.state(manifest)).await;
        self.keep(state)?;
        let (lists, count) = (&manifest.image_lists, manifest.image_lists.len() as u64);
        for (number, list) in lists.iter().enumerate() {
            let page = manifest
                .lists
                .get(number)
                .map_or(number as u64, |it| it.page);
            if self.sample.is_none_or(|it| it.is_due(page, count)) && self.lists.insert(list) {
                let names = self.repository.get_json(list).await;
                let is_needed = self.newest.image_lists.contains(list);
                match self.keep(names)? {
                    Some(names) => self.images(names, is_needed).await?,
                    None if is_needed => self.note(list).await,
                    None => {}
                }
            }
        }
        let log = Box::pin(self.log(manifest)).await;
        self.keep(log)?;
        let named = |cause| format!("{cause} (backup {})", manifest.summary.id);
        self.damage = earlier.or(self.damage.take().map(named));
        Ok(())
    }

    async fn note(&mut self, name: &str) {
        if let Err(error) = self.repository.note_damage(name).await {
            self.unmarked = Some(error);
        }
    }

    /// Remembers damage instead of failing.
    fn keep<T>(&mut self, result: Result<T>) -> Result<Option<T>> {
        let found = or_damage(result)?.map_err(|cause| self.damage.get_or_insert(cause));
        Ok(found.ok())
    }

    async fn state(&mut self, manifest: &Manifest) -> Result<()> {
        let repository = self.repository;
        if !manifest.checked {
            #[expect(
                clippy::disallowed_methods,
                reason = "holds one thread of the backup runtime at most"
            )]
            let scratch = tempfile::tempdir().map_err(local)?;
            let identity = Identity {
                cluster: "verification".into(),
                node: 1,
            };
            let install = |stores: Stores| async move {
                repository.install(&stores.state, manifest).await?;
                stores
                    .state
                    .view()
                    .map_err(local)?
                    .access_anchors()
                    .map_err(local)
            };
            let options = StoreOptions {
                master_key: Some(std::sync::Arc::new(banyan_storage::EphemeralKey::default())),
                ..StoreOptions::default()
            };
            for head in with_stores(scratch.path(), &identity, &options, install)
                .await?
                .0
                .values()
            {
                self.access.add(head.id(), head.next);
            }
            return Ok(());
        }
        self.access.add_all(&manifest.access);
        for file in &manifest.checkpoint.files {
            if self.files.insert(hash_of(file)) {
                let mut shared = self.newest.checkpoint.files.iter();
                let is_needed = shared.any(|it| it.blake3 == file.blake3);
                let (mut hasher, mut is_whole) = (blake3::Hasher::new(), true);
                let mut read = repository.read_files(std::slice::from_ref(file));
                for (_, name) in chunks(file) {
                    match self.keep(read.try_next().await)?.flatten() {
                        Some((.., data)) => _ = hasher.update(&data),
                        None => {
                            is_whole = false;
                            if is_needed {
                                self.note(&name).await;
                            }
                        }
                    }
                }
                if is_whole && hasher.finalize() != file.blake3 {
                    return Err(damaged(&file.name, "checksum mismatch"));
                }
            }
        }
        Ok(())
    }

    async fn log(&mut self, manifest: &Manifest) -> Result<()> {
        let (stream, from) = (manifest.history.stream(), manifest.checkpoint.index + 1);
        if self.ends.get(&manifest.history) >= Some(&from) {
            return Ok(());
        }
        let (head, damage) = self.repository.required_head(&stream).await?;
        damage.map_or(Ok(()), |cause| Err(BackupError::Damaged(cause)))?;
        self.access.add_all(&head.access);
        let mut reader = self.repository.read(stream, &head, from).await?;
        while let Some(batch) = reader.next().await? {
            let (newest, mut images) = (self.newest, [Vec::new(), Vec::new()]);
            for (index, record) in batch {
                self.access.add_entry(&payload_of(&record.payload)?);
                let is_needed =
                    manifest.history == newest.history && index > newest.checkpoint.index;
                images[usize::from(is_needed)].extend(record.images);
            }
            for (names, is_needed) in images.into_iter().zip([false, true]) {
                self.images(names, is_needed).await?;
            }
        }
        self.ends.insert(manifest.history, reader.end);
        Ok(())
    }

    async fn images(&mut self, names: Vec<String>, is_needed: bool) -> Result<()> {
        let repository = self.repository;
        let read = |name: String| async move { (repository.get(&name).await.map(drop), name) };
        let mut reads = stream::iter(names).map(read).buffered(images::CONCURRENCY);
        while let Some((result, name)) = reads.next().await {
            if self.keep(result)?.is_none() && is_needed {
                self.note(&name).await;
            }
        }
        Ok(())
    }
}

pub(crate) fn hash_of(file: &CheckpointFile) -> String {
    blake3::Hash::from(file.blake3).to_string()
}
