//! Rebuilds the replicated state: installs a backup and replays the log.

use std::collections::BTreeMap;
use std::path::Path;

use banyan_consensus::{Member, restore};
use banyan_domain::NodeId;
use banyan_storage::{InstallError, LogRecord, StateStore, Stores};
use banyan_wire::backup::{RestoredState, Until};
use banyan_wire::json::timestamp;
use futures::TryStreamExt as _;

use super::{Destination, Restore, offer_older, offer_spares};
use crate::archive::payload_of;
use crate::error::{BackupError, Result, chain, damaged, local, or_damage};
use crate::manifest::Manifest;
use crate::{Repository, images};

impl Repository {
    pub(crate) async fn install(&self, state: &StateStore, manifest: &Manifest) -> Result<()> {
        if let Some(cause) = &manifest.damage {
            self.fall_back(cause.clone())?;
        }
        let incoming = state
            .begin_install(manifest.checkpoint.clone())
            .map_err(local)?;
        let mut chunks = self.read_files(&manifest.checkpoint.files);
        while let Some((file, offset, data)) = chunks.try_next().await? {
            incoming.write(file, offset, &data).map_err(local)?;
        }
        let verified = incoming.verified().map_err(|error| match error {
            InstallError::Verify(_) => damaged(&manifest.name(), chain(&error)),
            error => local(error),
        })?;
        state.install(verified).await.map(drop).map_err(local)
    }
}

impl<'a> Restore<'a> {
    /// `bases` are the backups to try, newest first.
    pub(super) async fn state(
        &mut self,
        node: &Destination,
        stores: &Stores,
        bases: &[&'a Manifest],
        members: &BTreeMap<NodeId, Member>,
        path: &Path,
    ) -> Result<()> {
        let (state, until) = (&stores.state, self.options.until);
        let base = self.install_first(state, bases).await?;
        self.report.backup.clone_from(&base.summary.id);
        self.access.add_all(&base.access);
        if !base.checked {
            let anchors = state
                .view()
                .map_err(local)?
                .access_anchors()
                .map_err(local)?;
            anchors
                .0
                .values()
                .for_each(|head| self.access.add(head.id(), head.next));
        }
        if !matches!(until, Until::End) {
            self.replay(state, base, until, Some(node)).await?;
        } else if self.options.backup.is_none() || self.options.replay {
            let replayed = self.replay(state, base, until, Some(node)).await;
            self.tolerate(replayed.and_then(|()| reaches(state, base, bases[0])))?;
        }
        self.listed_images(node, state, base).await?;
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
        let scratch = path.join("later");
        Box::pin(self.honour_later(node, state, base, &scratch, &mut restored)).await?;
        self.report.state = Some(restored);
        let incarnations = self
            .backups
            .manifests
            .iter()
            .map(|it| it.history.incarnation);
        let (id, incarnation) = (
            NodeId(node.identity.node),
            incarnations.fold(0, u64::max) + 1,
        );
        let begun = restore::begin(stores, id, members, incarnation).await;
        begun.map(drop).map_err(local)
    }

    /// Installs the first backup or, if the options allow it, the first that is not damaged.
    async fn install_first(
        &self,
        state: &StateStore,
        bases: &[&'a Manifest],
    ) -> Result<&'a Manifest> {
        let mut failure = None;
        for base in bases {
            match or_damage(Box::pin(self.repository.install(state, base)).await)? {
                Ok(()) => return Ok(base),
                Err(cause) => {
                    offer_older(
                        self.repository.fall_back(cause.clone()),
                        bases.get(1).copied(),
                    )?;
                    failure.get_or_insert(cause);
                }
            }
        }
        Err(BackupError::Damaged(failure.unwrap_or_default()))
    }

    /// Applies the entries after a backup, and restores their images to `node`.
    pub(super) async fn replay(
        &mut self,
        state: &StateStore,
        base: &Manifest,
        until: Until,
        node: Option<&Destination>,
    ) -> Result<()> {
        let (repository, stream) = (self.repository, base.history.stream());
        let (head, damage) = repository.required_head(&stream).await?;
        self.tolerate(damage.map_or(Ok(()), |cause| Err(BackupError::Damaged(cause))))?;
        self.access.add_all(&head.access);
        let mut log = repository
            .read(stream, &head, base.checkpoint.index + 1)
            .await?;
        let mut reached = false;
        while !reached && let Some(batch) = log.next().await? {
            let (mut entries, mut images) = (Vec::new(), Vec::new());
            for (index, record) in batch {
                let payload = payload_of(&record.payload)?;
                reached = match until {
                    Until::End => false,
                    Until::Time(time) => payload
                        .batch
                        .as_ref()
                        .is_some_and(|it| it.leader_time_ms > time),
                    Until::Position(last) => index > last,
                };
                if reached {
                    break;
                }
                self.access.add_entry(&payload);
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

    /// Restores a backup's images. If a list of them is damaged, the state says what it held.
    async fn listed_images(
        &mut self,
        node: &Destination,
        state: &StateStore,
        base: &Manifest,
    ) -> Result<()> {
        let view = state.view().map_err(local)?;
        let mut groups = images::groups(&view)?.into_iter();
        let mut hours = Vec::new();
        for list in &base.image_lists {
            let group = groups.next().unwrap_or_default();
            let names = match or_damage(self.repository.get_json(list).await)? {
                Ok(names) => names,
                Err(cause) => {
                    offer_spares(self.repository.fall_back(cause))?;
                    // The position of a list does not tell which hour's scans it held.
                    hours = view.attachment_hours().map_err(local)?;
                    images::referenced(&view, group)?
                }
            };
            self.images(node, names).await?;
        }
        for hour in hours {
            self.images(node, images::scans(&view, hour)?).await?;
        }
        Ok(())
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
}

/// Fails unless the log after `base` has brought the state as far as the backup `newest`.
pub(super) fn reaches(state: &StateStore, base: &Manifest, newest: &Manifest) -> Result<()> {
    let index = state.applied().map_or(0, |it| it.position.index);
    if base.history == newest.history && index >= newest.checkpoint.index {
        return Ok(());
    }
    let cause = format!("the log after backup {} does not reach it", base.summary.id);
    Err(damaged(&newest.name(), cause))
}
