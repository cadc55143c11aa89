//! Brings the images of a backup up to date, at the cost of what has changed since the last one.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::Timestamp;
use banyan_domain::cards::{CardView as _, image_cutoff};
use serde::{Deserialize, Serialize};

use crate::create::Upload;
use crate::error::{Result, local, or_damage};
use crate::images::{Page, Reuse, names_of};
use crate::losses::acceptance_name;
use crate::manifest::Manifest;
use crate::rotation::Rotation;

/// If a sample has found so many images damaged, the next backup looks for every image.
const WIDESPREAD: usize = 1_000;

/// One list of a backup.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct ListInfo {
    pub(crate) page: u64,
    images: u64,
    /// The number of images that it lacks.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) lost: u64,
    /// The object that exists if an operator has accepted their loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) acceptance: Option<String>,
}

impl ListInfo {
    /// Whether it lacks no images, or only those of an acceptance in `accepted`.
    pub(crate) fn is_settled(&self, accepted: &BTreeSet<String>) -> bool {
        let acceptance = self.acceptance.as_ref();
        self.lost == 0 || acceptance.is_some_and(|it| accepted.contains(it))
    }
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl Upload<'_> {
    /// Uploads the images that the repository lacks, and enters their lists in `manifest`. Returns
    /// the acceptances to delete once that is stored.
    pub(crate) async fn images(&self, manifest: &mut Manifest) -> Result<Vec<String>> {
        let (mut changed, cutoff) = self.delete_expired().await?;
        manifest.image_cutoff_ms = cutoff.get();
        let known = self
            .previous
            .iter()
            .flat_map(|it| it.lists.iter().zip(&it.image_lists));
        let known = BTreeMap::from_iter(known.map(|it| (Page(it.0.page), it)));
        let (options, trusts_lists) = (self.options, self.trusts_lists());
        let base = self
            .previous
            .filter(|it| it.history == manifest.history && trusts_lists);
        if let Some(base) = base {
            let captured = self
                .replica
                .view()?
                .captured_from(base.checkpoint.index + 1);
            changed.extend(captured.map_err(local)?.into_iter().map(Page::of_card));
        }
        changed.extend(self.suspect.iter().filter_map(|it| Page::of_name(it)));
        let pages = Page::all(&self.replica.view()?)?;
        let mut replaced = Vec::new();
        for page in pages.iter().copied() {
            let old = known.get(&page).copied();
            let is_current = base.zip(old).is_some_and(|(base, (info, name))| {
                let is_open = |it: Timestamp| page.hour().is_some_and(|hour| !hour.has_expired(it));
                // A rotating share is recomputed, so that no mistake here lasts.
                let rotation =
                    Rotation::new(base.started_ms, manifest.started_ms, options.check_period);
                !changed.contains(&page)
                    && !is_open(Timestamp(base.last_write_ms))
                    && !rotation.is_due(page.0, pages.len() as u64)
                    && info.is_settled(self.accepted)
                    && !info.acceptance.iter().any(|it| self.suspect.contains(it))
                    && self.is_reusable(name)
            });
            let (info, name) = match old.filter(|_| is_current) {
                Some((info, name)) => (info.clone(), name.clone()),
                None => {
                    let (info, name, lost) = self.list(page, (old, trusts_lists), manifest).await?;
                    let accept_all = options.accept_lost_images;
                    let repository = self.repository;
                    let update =
                        repository.update_acceptance(self.accepted, page, &lost, accept_all);
                    replaced.extend(update.await?);
                    (info, name)
                }
            };
            manifest.summary.image_count += info.images;
            manifest.summary.images_missing += info.lost;
            manifest.lists.push(info);
            manifest.image_lists.push(name);
            tokio::task::yield_now().await;
        }
        Ok(replaced)
    }

    /// Whether the repository can be taken to hold the images that its lists name.
    fn trusts_lists(&self) -> bool {
        let damaged = self.suspect.iter().filter_map(|it| Page::of_name(it));
        !self.options.full && damaged.count() < WIDESPREAD
    }

    /// Uploads the images of a page that its `old` list lacks, and then its list. Also returns the
    /// images that are lost.
    async fn list(
        &self,
        page: Page,
        (old, trusts_lists): (Option<(&ListInfo, &String)>, bool),
        manifest: &mut Manifest,
    ) -> Result<(ListInfo, String, BTreeSet<String>)> {
        let (repository, store) = (self.repository, self.replica.images.as_ref());
        let mut names = page.names(&self.replica.view()?)?;
        let (mut suspect, mut new): (Vec<_>, Vec<_>) = names
            .iter()
            .cloned()
            .partition(|it| self.suspect.contains(it));
        let has_lost = match old {
            Some((info, _)) => info.lost > 0,
            None => self
                .previous
                .is_some_and(|it| it.summary.images_missing > 0),
        };
        // An older backup's list says nothing about an image that was lost since.
        if trusts_lists && !has_lost && self.is_reusable(&list_name(&names)) {
            new.clear();
        } else if let Some((_, list)) = old.filter(|it| trusts_lists && self.is_reusable(it.1)) {
            let listed = or_damage(repository.get_json::<BTreeSet<String>>(list).await)?;
            // A damaged list vouches for no image.
            let listed = listed.unwrap_or_default();
            new.retain(|it| !listed.contains(it));
        }
        if has_lost {
            // A damaged object may stand in for a lost image.
            suspect.append(&mut new);
        }
        let mut lost = BTreeSet::new();
        for (names, reuse) in [(new, Reuse::Present), (suspect, Reuse::Intact)] {
            let reuse = if self.options.full {
                Reuse::Never
            } else {
                reuse
            };
            let (bytes, missing) = repository.save_images(store, names, reuse).await?;
            manifest.summary.uploaded_bytes += bytes;
            lost.extend(missing);
        }
        names.retain(|it| !lost.contains(it));
        let name = list_name(&names);
        if !self.is_reusable(&name) {
            repository.put_json(&name, &names).await?;
        }
        let info = ListInfo {
            page: page.0,
            images: names.len() as u64,
            lost: lost.len() as u64,
            acceptance: acceptance_name(page, &lost),
        };
        Ok((info, name, lost))
    }

    /// Empties the objects of images whose retention has ended. An empty object tells older backups
    /// and the archive that the image was deleted on purpose. Returns their pages, and the cutoff.
    async fn delete_expired(&self) -> Result<(BTreeSet<Page>, Timestamp)> {
        let earlier = Timestamp(self.previous.map_or(0, |it| it.image_cutoff_ms));
        let view = self.replica.view()?;
        let files = view.expired_since(earlier).map_err(local)?;
        let cutoff = image_cutoff(&view).map_err(local)?;
        drop(view);
        for id in &files {
            let view = self.replica.view()?;
            let captures = view.referenced_card(*id).and_then(|it| view.captures(&it));
            drop(view);
            for name in names_of(*id, &captures.map_err(local)?) {
                self.repository.put(&name, &[]).await?;
            }
        }
        Ok((files.into_iter().map(Page::of_card).collect(), cutoff))
    }
}

fn list_name(names: &[String]) -> String {
    format!("chunks/{}", blake3::hash(names.join("\n").as_bytes()))
}
