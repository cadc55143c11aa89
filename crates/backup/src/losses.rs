//! The lost images that an operator has accepted.
//!
//! A manifest says only which images it lacks. An acceptance is an object of its own, named after
//! the images, so it also holds for a backup that another node takes at the same time.

use std::collections::BTreeSet;

use crate::error::{BackupError, Result, or_damage};
use crate::images::Page;
use crate::manifest::{Backups, Manifest};
use crate::repository::Repository;

pub(crate) const ACCEPTED: &str = "accepted";

/// Returns the name of the object that accepts the loss of exactly these images, if there are any.
pub(crate) fn acceptance_name(page: Page, lost: &BTreeSet<String>) -> Option<String> {
    let hash = blake3::hash(Vec::from_iter(lost.iter().cloned()).join("\n").as_bytes());
    (!lost.is_empty()).then(|| format!("{}{hash}", prefix(page)))
}

fn prefix(page: Page) -> String {
    format!("{ACCEPTED}/{}.", page.0)
}

fn of_page(known: &BTreeSet<String>, page: Page) -> Vec<String> {
    let prefix = prefix(page);
    let names = known.range(prefix.clone()..);
    Vec::from_iter(names.take_while(|it| it.starts_with(&prefix)).cloned())
}

impl Repository {
    /// Narrows a page's acceptances to the images that are still `lost`, or accepts all of those.
    /// Returns the acceptances that this replaces.
    pub(crate) async fn update_acceptance(
        &self,
        known: &BTreeSet<String>,
        page: Page,
        lost: &BTreeSet<String>,
        accept_all: bool,
    ) -> Result<Vec<String>> {
        let mut earlier = of_page(known, page);
        let is_known = acceptance_name(page, lost).is_some_and(|it| known.contains(&it));
        let accepted = if accept_all || is_known {
            lost.clone()
        } else {
            &self.read_acceptances(&earlier).await? & lost
        };
        if let Some(name) = acceptance_name(page, &accepted) {
            self.put_json(&name, &accepted).await?;
            earlier.retain(|it| *it != name);
        }
        Ok(earlier)
    }

    /// Returns the images of a page whose loss is accepted.
    pub(crate) async fn accepted_losses(&self, page: Page) -> Result<BTreeSet<String>> {
        let known = BTreeSet::from_iter(self.names(ACCEPTED).await?);
        self.read_acceptances(&of_page(&known, page)).await
    }

    /// A damaged acceptance accepts nothing.
    async fn read_acceptances(&self, names: &[String]) -> Result<BTreeSet<String>> {
        let mut images = BTreeSet::new();
        for name in names {
            let read = or_damage(self.get_json::<BTreeSet<String>>(name).await)?;
            images.extend(read.unwrap_or_default());
        }
        Ok(images)
    }
}

impl Backups {
    /// Checks the newest backup, which holds the images for all of them.
    pub(crate) fn check_images(&self) -> Result<()> {
        let newest = self.manifests.last();
        newest.map_or(Ok(()), |it| self.check_images_of(it))
    }

    /// Fails if a backup lacks images whose loss no operator has accepted.
    pub(crate) fn check_images_of(&self, manifest: &Manifest) -> Result<()> {
        let lists = manifest.lists.iter();
        let accepted = lists.filter(|it| it.is_settled(&self.accepted));
        let summary = &manifest.summary;
        if accepted.map(|it| it.lost).sum::<u64>() >= summary.images_missing {
            return Ok(());
        }
        Err(BackupError::Damaged(format!(
            "backup {} lacks {} images or scans that {} could not read from the image store; check its image key and `banyan card collect`. If they are lost, run `banyan backup create --accept-lost-images`",
            summary.id, summary.images_missing, summary.node
        )))
    }
}
