//! Refills the image store after a restore, and serves the images that it still lacks.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use banyan_objects::Fallback;
use banyan_storage::{Setting, Stores};
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::Agent;
use crate::error::{BackupError, Result, local, or_damage, unavailable};
use crate::images::{Page, required};

const READ_TIMEOUT: Duration = Duration::from_secs(10);

/// How far the refill has come, in pages.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Progress {
    next_page: u64,
    done: u64,
    total: u64,
    lost_images: u64,
}

/// Set while the first voter has images to refill.
pub(crate) fn pending(stores: &Stores) -> Setting<Option<Progress>> {
    Setting::at(stores.directory(), "image-restore.json")
}

impl Agent {
    /// Reads an image or a scan from the repository in use.
    pub fn image_fallback(self: &Arc<Self>) -> Fallback {
        let agent = Arc::downgrade(self);
        Box::new(move |name| {
            let agent = Page::of_name(name).and_then(|_| agent.upgrade());
            let name = name.to_owned();
            Box::pin(async move {
                let warn = |error: &BackupError| {
                    tracing::warn!(%error, "cannot read an image from the backup repository");
                };
                let repository = agent?.repository().await.inspect_err(warn).ok()??;
                let read = tokio::time::timeout(READ_TIMEOUT, repository.get(&name)).await;
                let read = read.map_err(unavailable).flatten();
                // The caller reports an image that the repository lacks too.
                let found = or_damage(read).inspect_err(warn).ok()?;
                found.ok().filter(|data| !data.is_empty())
            })
        })
    }

    /// Describes a refill that has not finished.
    #[must_use]
    pub fn image_progress(&self) -> Option<String> {
        let Progress { done, total, .. } = self.known().refill?;
        Some(format!("{done} of {total} groups of images are done"))
    }

    /// Reports images that the store has lost to the repository in use, so that the next backup
    /// does not count them as present. Returns those whose loss no operator has accepted.
    pub async fn report_losses(&self, mut lost: Vec<String>) -> Result<Vec<String>> {
        let Some(repository) = self.repository().await? else {
            return Ok(lost);
        };
        for page in BTreeSet::from_iter(lost.iter().filter_map(|it| Page::of_name(it))) {
            let accepted = repository.accepted_losses(page).await?;
            lost.retain(|it| !accepted.contains(it));
        }
        // A note in a vanished repository would make its empty mount point look used.
        repository.check_exists().await?;
        for name in &lost {
            if repository.needs_upload(name).await? {
                repository.note_damage(name).await?;
            }
        }
        Ok(lost)
    }

    /// Continues a refill. An operator who has `requested` a run can also start one.
    pub fn restore_images(&self, requested: bool) -> BoxFuture<'_, Result<bool>> {
        Box::pin(async move {
            let started = self.known().refill;
            let Some(mut progress) = started.or(requested.then(Progress::default)) else {
                return Ok(false);
            };
            let (replica, repository) = (&self.replica, self.required_repository().await?);
            let save = |progress| {
                self.known().refill = progress;
                pending(&replica.stores).write(&progress).map_err(local)
            };
            let mut pages = Page::all(&replica.view()?)?;
            pages.retain(|it| it.0 >= progress.next_page);
            progress.total = progress.done + pages.len() as u64;
            for page in pages {
                save(Some(progress))?;
                let names = page.names(&replica.view()?)?;
                if !names.is_empty() {
                    let store = required(replica.images.as_ref())?;
                    for (name, _) in repository.refill(store, page, names).await? {
                        // The next backup then reports it until an operator accepts the loss.
                        // A read-only repository must not stop the refill, which fails below.
                        if let Err(error) = repository.note_damage(&name).await {
                            tracing::warn!(%error, "cannot mark a lost image in the repository");
                        }
                        progress.lost_images += 1;
                    }
                }
                (progress.next_page, progress.done) = (page.0 + 1, progress.done + 1);
            }
            save(None)?;
            match progress.lost_images {
                0 => Ok(true),
                count => Err(BackupError::Damaged(format!(
                    "{count} images are in neither the image store nor the repository; see `banyan card collect`"
                ))),
            }
        })
    }
}
