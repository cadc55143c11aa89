//! Lists backups, and verifies them by reading everything that a restore would read.

use std::collections::{BTreeMap, BTreeSet};

use banyan_storage::{Identity, StoreOptions, Stores};
use banyan_wire::backup::Catalogue;
use banyan_wire::json::timestamp;
use futures::TryStreamExt as _;
use serde::{Deserialize, Serialize};

use crate::access::{Expected, SAMPLE_RECORDS, rotated};
use crate::archive::payload_of;
use crate::error::{BackupError, Result, damaged, local, or_damage};
use crate::history::History;
use crate::images::is_sampled;
use crate::manifest::{Backups, Manifest, parity_name, spare};
use crate::repository::{Repository, SPARE_MARKER};
use crate::restore::with_stores;

pub(crate) const VERIFIED: &str = "verified";

/// The result of a scheduled verification.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Verified {
    pub(crate) backup: String,
    pub(crate) time_ms: i64,
    pub(crate) damage: Option<String>,
}

/// One verification. Objects that backups share are read once.
struct Verification<'a> {
    repository: &'a Repository,
    /// If set, only a sample of the images and access records is read.
    sample: Option<i64>,
    files: BTreeSet<[u8; 32]>,
    lists: BTreeSet<&'a str>,
    /// How far each history's log has been read.
    ends: BTreeMap<History, u64>,
    access: Expected,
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
        Box::pin(self.verify_backups(&backups, &selected, None)).await?;
        let mut catalogue = self.catalogue(&selected).await?;
        let mut spares = BTreeSet::new();
        for manifest in selected.iter().filter(|it| it.checked) {
            spares.extend([SPARE_MARKER.to_owned(), spare(&manifest.name())]);
            spares.extend(manifest.checkpoint.files.iter().map(parity_name));
        }
        for name in spares {
            if or_damage(self.get(&name).await)?.is_err() {
                catalogue
                    .warnings
                    .push(format!("the spare copy {name} is damaged or missing"));
            }
        }
        Ok(catalogue)
    }

    /// Verifies what a restore without options needs, with a sample of images and access records.
    pub(crate) async fn verify_newest(&self, backups: &Backups, seed: i64) -> Result<()> {
        let all = backups.select(None)?;
        let newest = all[all.len() - 1];
        self.check_single_history(backups).await?;
        if let Some((_, cause)) = backups.unreadable.range(newest.summary.id.clone()..).next() {
            return Err(BackupError::Damaged(cause.clone()));
        }
        Box::pin(self.verify_backups(backups, &[newest], Some(seed))).await
    }

    async fn verify_backups(
        &self,
        backups: &Backups,
        selected: &[&Manifest],
        sample: Option<i64>,
    ) -> Result<()> {
        self.verify_none_lost(&backups.manifests).await?;
        let mut it = Verification {
            repository: self,
            sample,
            files: BTreeSet::new(),
            lists: BTreeSet::new(),
            ends: BTreeMap::new(),
            access: Expected::default(),
        };
        for manifest in selected {
            it.backup(manifest).await?;
        }
        // A restore also rebuilds the end of each later history, to reserve its numbers.
        for newest in backups.newest_from(selected[0].history) {
            if it.ends.get(&newest.history) <= Some(&newest.checkpoint.index) {
                it.backup(newest).await?;
            }
        }
        let mut budget = sample.map_or(u64::MAX, |_| SAMPLE_RECORDS);
        for chain in rotated(self.chains(it.access).await?, sample) {
            if let Some(cause) = chain.damage {
                return Err(BackupError::Damaged(cause));
            }
            if budget > 0 {
                let read = chain
                    .read(self, chain.id.start(), budget, |_| Ok(()))
                    .await?;
                budget = budget.saturating_sub(read);
            }
            chain.check_end(self).await?;
        }
        Ok(())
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
        })
    }
}

impl<'a> Verification<'a> {
    async fn backup(&mut self, manifest: &'a Manifest) -> Result<()> {
        let result = async {
            if let Some(cause) = &manifest.damage {
                return Err(BackupError::Damaged(cause.clone()));
            }
            self.state(manifest).await?;
            let lists = &manifest.image_lists;
            for (number, list) in lists.iter().enumerate() {
                if self.lists.insert(list) {
                    let names = self.repository.get_json(list).await?;
                    if self
                        .sample
                        .is_none_or(|seed| is_sampled(number, lists.len(), seed))
                    {
                        self.images(names).await?;
                    }
                }
            }
            self.log(manifest).await
        };
        let id = &manifest.summary.id;
        let result = or_damage(Box::pin(result).await)?;
        result.map_err(|cause| BackupError::Damaged(format!("{cause} (backup {id})")))
    }

    async fn state(&mut self, manifest: &Manifest) -> Result<()> {
        let repository = self.repository;
        if !manifest.checked {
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
            if self.files.insert(file.blake3) {
                let mut chunks = repository.read_files(std::slice::from_ref(file));
                let mut hasher = blake3::Hasher::new();
                while let Some((.., data)) = chunks.try_next().await? {
                    hasher.update(&data);
                }
                if hasher.finalize() != file.blake3 {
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
            let mut images = Vec::new();
            for (_, record) in batch {
                self.access.add_entry(&payload_of(&record.payload)?);
                images.extend(record.images);
            }
            self.images(images).await?;
        }
        self.ends.insert(manifest.history, reader.end);
        Ok(())
    }

    async fn images(&self, names: Vec<String>) -> Result<()> {
        let mut failures = self.repository.load_images(None, names).await;
        failures.pop().map_or(Ok(()), Err)
    }
}
