//! Takes a backup: uploads the parts of a checkpoint and the images that the repository lacks.

use std::collections::BTreeSet;

use banyan_domain::cards::{CardKey, CardView as _};
use banyan_storage::Checkpoint;
use banyan_wire::json::timestamp;
use banyan_wire::v1::BackupSummary;
use futures::stream::{FuturesUnordered, TryStreamExt as _};

use crate::error::{BackupError, Result, local};
use crate::manifest::{CHUNK_BYTES, Manifest, chunks};
use crate::repository::{CONCURRENCY, Repository};
use crate::{Replica, images};

const CARDS_PER_LIST: u64 = 1_000;

impl Replica {
    pub(crate) async fn create(
        &self,
        repository: &Repository,
        full: bool,
    ) -> Result<BackupSummary> {
        let started_ms = self.catch_up().await?;
        let checkpoint = self.stores.state.checkpoint().await.map_err(local)?;
        let (last_write, persons) = checkpoint.statistics().map_err(local)?;
        let state = checkpoint.manifest();
        let history = self.history(&state.membership)?;
        self.start_archive(repository, history, state.index + 1)
            .await?;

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
        if !full {
            present.extend(repository.names("chunks").await?);
        }
        summary.uploaded_bytes = upload_state(repository, &checkpoint, &present).await?;
        let state = state.clone();
        drop(checkpoint);
        let image_lists = self
            .upload_images(repository, &present, full, &mut summary)
            .await?;
        let manifest = Manifest {
            summary,
            history,
            started_ms,
            last_write_ms: last_write.get(),
            checkpoint: state,
            image_lists,
        };
        repository.put_json(&manifest.name(), &manifest).await?;
        Ok(manifest.summary)
    }

    /// Card files never drop a reference, so the current state lists all the checkpoint's images.
    async fn upload_images(
        &self,
        repository: &Repository,
        present: &BTreeSet<String>,
        full: bool,
        summary: &mut BackupSummary,
    ) -> Result<Vec<String>> {
        let list_name =
            |names: &[String]| format!("chunks/{}", blake3::hash(names.join("\n").as_bytes()));
        let total = self.view()?.card_number(&CardKey::Total).map_err(local)?;
        let mut lists = Vec::new();
        for first in (1..=total).step_by(CARDS_PER_LIST as usize) {
            let mut names = images::referenced(&self.view()?, first..first + CARDS_PER_LIST)?;
            // A list is written after its images.
            if !present.contains(&list_name(&names)) {
                let (wanted, store) = (names.len(), self.images.as_ref());
                summary.uploaded_bytes += repository.save_images(store, &mut names, full).await?;
                summary.images_missing += (wanted - names.len()) as u64;
                repository.put_json(&list_name(&names), &names).await?;
            }
            summary.image_count += names.len() as u64;
            lists.push(list_name(&names));
            tokio::task::yield_now().await;
        }
        Ok(lists)
    }
}

async fn upload_state(
    repository: &Repository,
    checkpoint: &Checkpoint,
    present: &BTreeSet<String>,
) -> Result<u64> {
    let mut uploads = FuturesUnordered::new();
    let mut bytes = 0;
    for (number, file) in checkpoint.manifest().files.iter().enumerate() {
        let mut missing = chunks(file);
        missing.retain(|(_, name)| !present.contains(name));
        // Chunks are shared by name, so a file that has rotted must not be uploaded.
        if !missing.is_empty() {
            let mut hasher = blake3::Hasher::new();
            let source = std::fs::File::open(checkpoint.directory().join(&file.name));
            hasher
                .update_reader(source.map_err(local)?)
                .map_err(local)?;
            if hasher.finalize() != file.blake3 {
                return Err(BackupError::Local(format!(
                    "state file {} is damaged",
                    file.name
                )));
            }
        }
        for (offset, name) in missing {
            if uploads.len() >= CONCURRENCY {
                uploads.try_next().await?;
            }
            let data = checkpoint
                .read(number, offset, CHUNK_BYTES)
                .map_err(local)?;
            bytes += data.len() as u64;
            uploads.push(async move { repository.put(&name, &data).await });
        }
    }
    uploads.try_collect::<()>().await?;
    Ok(bytes)
}
