//! Deletes old backups, and the chunks and log segments that only they need.

use std::collections::BTreeSet;

use banyan_wire::backup::Pruned;
use futures::{TryStreamExt as _, stream};

use crate::error::Result;
use crate::manifest::{Manifest, chunks, select};
use crate::repository::{CONCURRENCY, Repository};
use crate::stream::range_of;

impl Repository {
    /// Keeps the newest `keep` backups, at least one, and all images and access records.
    pub async fn prune(&self, keep: usize, dry_run: bool) -> Result<Pruned> {
        self.check(None).await?;
        let work = Box::pin(self.remove_old(keep.max(1), dry_run));
        if dry_run {
            work.await
        } else {
            self.locked("prune", "create", work).await
        }
    }

    async fn remove_old(&self, keep: usize, dry_run: bool) -> Result<Pruned> {
        let manifests = self.manifests().await?;
        self.verify_none_lost(&manifests).await?;
        let manifests = select(&manifests, None)?;
        let (old, kept) = manifests.split_at(manifests.len().saturating_sub(keep));
        // An old backup may be the only good one.
        self.verify_states(&kept[kept.len() - 1..]).await?;

        let mut unused = BTreeSet::from_iter(self.names("chunks").await?);
        for manifest in kept {
            let state = manifest.checkpoint.files.iter().flat_map(chunks);
            for name in state
                .map(|(_, name)| name)
                .chain(manifest.image_lists.clone())
            {
                unused.remove(&name);
            }
        }
        let needs = |manifest: &Manifest, name: &str| {
            name.starts_with(&format!("{}/", manifest.history.stream()))
                && range_of(name).is_none_or(|range| range.end > manifest.checkpoint.index + 1)
        };
        let log = self.names("log").await?.into_iter();
        unused.extend(log.filter(|name| !kept.iter().any(|it| needs(it, name))));

        if !dry_run {
            // Manifests go first, so that an interruption leaves no partial backup.
            for manifest in old {
                self.delete(&manifest.name()).await?;
            }
            stream::iter(unused.iter().map(Ok))
                .try_for_each_concurrent(CONCURRENCY, |name| self.delete(name))
                .await?;
        }
        let ids = |list: &[&Manifest]| list.iter().map(|it| it.summary.id.clone()).collect();
        Ok(Pruned {
            dry_run,
            removed: ids(old),
            kept: ids(kept),
            objects: old.len() + unused.len(),
        })
    }
}
