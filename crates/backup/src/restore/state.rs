//! Rebuilds the replicated state: installs a backup, replays the log and reserves later numbers.

use std::collections::BTreeMap;
use std::path::Path;

use banyan_consensus::{Member, restore};
use banyan_domain::{FeatureLevel, NodeId, View as _};
use banyan_storage::{
    EntryKind, InstallError, LogRecord, StateEntry, StateStore, Stores, UpgradeStep,
};
use banyan_wire::backup::{RestoredState, Until};
use banyan_wire::json::timestamp;
use futures::TryStreamExt as _;

use super::{Destination, Restore};
use crate::archive::batch_of;
use crate::error::{BackupError, Result, chain, damaged, local};
use crate::images;
use crate::manifest::Manifest;

const MIGRATION_STEP_RECORDS: u32 = 10_000;

impl Restore<'_> {
    pub(super) async fn state(
        &mut self,
        node: &Destination,
        stores: &Stores,
        members: &BTreeMap<NodeId, Member>,
        path: &Path,
    ) -> Result<()> {
        let (state, base, until) = (&stores.state, self.base, self.options.until);
        self.install(state, base).await?;
        if !matches!(until, Until::End) {
            self.replay(state, base, until, Some(node)).await?;
        } else if self.options.backup.is_none() {
            match self.replay(state, base, until, Some(node)).await {
                result if self.options.allow_incomplete => self.tolerate(result)?,
                result => result?,
            }
        }
        for list in &base.image_lists {
            match self.repository.get_json(list).await {
                Ok(names) => self.images(node, names).await?,
                Err(error) => self.tolerate(Err(error))?,
            }
        }
        let applied = state.applied();
        let mut restored = RestoredState {
            position: applied.map_or(0, |it| it.position.index),
            last_write: applied.and_then(|it| timestamp(it.time.get())),
            persons: state
                .view()
                .map_err(local)?
                .count_persons()
                .map_err(local)?,
            ..Default::default()
        };
        if let Until::Position(_) = until {
            let (digest, _) = state.digest_now().map_err(local)?;
            restored.digest = Some(blake3::Hash::from(digest).to_string());
        }
        self.reserve(node, state, &path.join("later"), &mut restored)
            .await?;
        self.report.state = Some(restored);
        let incarnations = self.manifests.iter().map(|it| it.history.incarnation);
        let (id, incarnation) = (
            NodeId(node.identity.node),
            incarnations.fold(0, u64::max) + 1,
        );
        restore::begin(stores, id, members, incarnation)
            .await
            .map(drop)
            .map_err(local)
    }

    async fn install(&self, state: &StateStore, manifest: &Manifest) -> Result<()> {
        let incoming = state
            .begin_install(manifest.checkpoint.clone())
            .map_err(local)?;
        for (number, file) in manifest.checkpoint.files.iter().enumerate() {
            let mut chunks = self.repository.read_file(file);
            while let Some((offset, data)) = chunks.try_next().await? {
                incoming.write(number, offset, &data).map_err(local)?;
            }
        }
        let verified = incoming.verified().map_err(|error| match error {
            InstallError::Verify(_) => damaged(&manifest.name(), chain(&error)),
            error => local(error),
        })?;
        state.install(verified).await.map(drop).map_err(local)
    }

    /// Applies the entries after a backup, and restores their images to `node`.
    async fn replay(
        &mut self,
        state: &StateStore,
        base: &Manifest,
        until: Until,
        node: Option<&Destination>,
    ) -> Result<()> {
        let mut log = self
            .repository
            .read(base.history.stream(), base.checkpoint.index + 1)
            .await?;
        let mut reached = false;
        while !reached && let Some(batch) = log.batches.try_next().await? {
            let (mut entries, mut images) = (Vec::new(), Vec::new());
            for (index, record) in batch {
                reached = match until {
                    Until::End => false,
                    Until::Time(time) => {
                        batch_of(&record.payload)?.is_some_and(|it| it.leader_time_ms > time)
                    }
                    Until::Position(last) => index > last,
                };
                if reached {
                    break;
                }
                images.extend(record.images);
                entries.push(LogRecord {
                    index,
                    term: record.term,
                    bytes: record.payload,
                });
            }
            restore::replay(state, entries).await.map_err(local)?;
            if let Some(node) = node {
                self.images(node, images).await?;
            }
        }
        let complete = log.complete_ms.max(base.started_ms);
        let end = match until {
            _ if reached => return Ok(()),
            Until::Time(time) if time > complete => timestamp(complete).unwrap_or_default(),
            Until::Position(last) if last >= log.end => format!("position {}", log.end - 1),
            _ => return Ok(()),
        };
        Err(BackupError::NotFound(format!(
            "the archive after backup {} is complete only until {end}; choose an earlier point, or omit --until",
            base.summary.id
        )))
    }

    async fn images(&mut self, node: &Destination, names: Vec<String>) -> Result<()> {
        if !names.is_empty() {
            let store = images::required(node.images.as_ref())?;
            let store = (!self.options.dry_run).then_some(store);
            for failure in self.repository.load_images(store, names).await {
                self.tolerate(Err(failure))?;
            }
        }
        Ok(())
    }

    /// Numbers are computed by apply and do not appear in the log. So this rebuilds the final state
    /// of each history that continues past the restore point, and reserves the difference.
    async fn reserve(
        &mut self,
        node: &Destination,
        state: &StateStore,
        scratch: &Path,
        restored: &mut RestoredState,
    ) -> Result<()> {
        let base = self.base;
        let mut newest = BTreeMap::from_iter(self.manifests.iter().map(|it| (it.history, it)));
        for (history, mut manifest) in newest.split_off(&base.history) {
            let next = restored.position + 1;
            if history == base.history
                && let Ok(log) = self.repository.read(history.stream(), next).await
                && log.end > manifest.checkpoint.index
            {
                if log.end == next {
                    continue;
                }
                // The operator may have named this backup because the newest one is damaged.
                if self.options.backup.is_some() {
                    manifest = base;
                }
            }
            let compare = async |later: &Stores| {
                let mut rebuilt = self.install(&later.state, manifest).await;
                if rebuilt.is_ok() {
                    rebuilt = self.replay(&later.state, manifest, Until::End, None).await;
                }
                self.tolerate(rebuilt)?;
                let later = later.state.view().map_err(local)?.for_one_pass();
                state.reserve(&later).map_err(local)
            };
            let (pins, serials) = node.with_stores(scratch, compare).await?;
            std::fs::remove_dir_all(scratch).map_err(local)?;
            restored.reserved_pins += pins;
            restored.reserved_serials += serials;
        }
        if restored.reserved_pins + restored.reserved_serials > 0 {
            enable_reservations(state).await?;
        }
        Ok(())
    }
}

/// Raises the feature level, because release 0.1 would ignore reservations.
async fn enable_reservations(state: &StateStore) -> Result<()> {
    let target = FeatureLevel::RELEASE_0_2;
    while state
        .view()
        .map_err(local)?
        .features()
        .map_err(local)?
        .level
        < target
    {
        let mut position = state.applied().map(|it| it.position).unwrap_or_default();
        position.index += 1;
        let kind = EntryKind::Upgrade(UpgradeStep {
            target,
            records: MIGRATION_STEP_RECORDS,
        });
        state
            .apply(vec![StateEntry { position, kind }])
            .await
            .map_err(local)?;
    }
    Ok(())
}
