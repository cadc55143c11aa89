//! Copies card images and scans between the image store and a repository.

use std::ops::Range;

use banyan_domain::attachments::Hour;
use banyan_domain::cards::{CardId, CardKey, CardView as _};
use banyan_objects::{Error, Objects};
use banyan_storage::{ReadView, Series};
use banyan_wire::attachments;
use banyan_wire::cards::object_name;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::error::{BackupError, Result, local, or_damage};
use crate::repository::Repository;

const CONCURRENCY: usize = 16;
const CARDS_PER_LIST: u64 = 1_000;
const SAMPLE_LISTS: usize = 100;

/// Which of the repository's copies need no upload.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reuse {
    Present,
    Intact,
    Never,
}

/// The card file numbers in the groups that share a list of images.
pub(crate) fn groups(view: &ReadView) -> Result<Vec<Range<u64>>> {
    let total = view.card_number(&CardKey::Total).map_err(local)?;
    let reserved = view.reserved(Series::CardFiles).map_err(local)?;
    let firsts = (1..=total).step_by(CARDS_PER_LIST as usize);
    let groups = firsts.map(|first| first..first + CARDS_PER_LIST);
    Ok(groups
        .filter(|it| reserved.at_or_after(it.start) < it.end.min(total + 1))
        .collect())
}

/// Whether list `number` is among the lists whose images are read this time. The sample moves
/// with `seed`.
pub(crate) fn is_sampled(number: usize, lists: usize, seed: i64) -> bool {
    (number + seed.unsigned_abs() as usize) % lists < SAMPLE_LISTS
}

/// The names of the images that these card files refer to.
pub(crate) fn referenced(view: &ReadView, ids: impl Iterator<Item = u64>) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for id in ids.map(CardId) {
        let Some(card) = view.card(id).map_err(local)? else {
            continue;
        };
        for capture in view.captures(&card).map_err(local)? {
            let images = capture.images.iter();
            names.extend(images.map(|(at, hash)| object_name(id, capture.round, *at, hash)));
        }
    }
    Ok(names)
}

/// The names of the scans that were uploaded in an hour. They share a list.
pub(crate) fn scans(view: &ReadView, hour: Hour) -> Result<Vec<String>> {
    let ids = view.attachments_of_hour(hour).map_err(local)?;
    Ok(ids.into_iter().map(attachments::object_name).collect())
}

pub(crate) fn required(store: Option<&Objects>) -> Result<&Objects> {
    let cause =
        "the registry has card images or scans, but this node has no [images] configuration";
    store.ok_or_else(|| BackupError::Invalid(cause.into()))
}

fn unavailable(error: Error) -> BackupError {
    BackupError::Unavailable(format!("cannot use the image store: {error}"))
}

impl Repository {
    /// Uploads images and returns the bytes sent. An image that the store has lost is removed from
    /// `names`, because it must not block all later backups.
    pub(crate) async fn save_images(
        &self,
        store: Option<&Objects>,
        names: &mut Vec<String>,
        reuse: Reuse,
    ) -> Result<u64> {
        let save = |name: String| async move {
            let is_intact = async || Ok(or_damage(self.get(&name).await)?.is_ok());
            let reused = match reuse {
                Reuse::Present => self.contains(&name).await?,
                Reuse::Intact => is_intact().await?,
                Reuse::Never => false,
            };
            if reused {
                return Ok((Some(name), 0));
            }
            match required(store)?.get(&name).await {
                Ok(data) => self
                    .put(&name, &data)
                    .await
                    .map(|()| (Some(name), data.len())),
                Err(Error::NotFound | Error::Corrupt { .. }) => {
                    tracing::warn!("the image store has lost an image; run `banyan card collect`");
                    Ok((is_intact().await?.then(|| name.clone()), 0))
                }
                Err(error) => Err(unavailable(error)),
            }
        };
        let mut saves = stream::iter(std::mem::take(names))
            .map(save)
            .buffered(CONCURRENCY);
        let mut bytes = 0;
        while let Some((name, sent)) = saves.try_next().await? {
            names.extend(name);
            bytes += sent as u64;
        }
        Ok(bytes)
    }

    /// Reads images, adds those that `store` lacks to it, and returns the failures.
    pub(crate) async fn load_images(
        &self,
        store: Option<&Objects>,
        names: Vec<String>,
    ) -> Vec<BackupError> {
        let load = |name: String| async move {
            let data = self.get(&name).await?;
            match store {
                Some(store) if store.verify(&name).await != Ok(true) => {
                    store.put(&name, &data).await.map_err(unavailable)
                }
                _ => Ok(()),
            }
        };
        let mut loads = stream::iter(names).map(load).buffered(CONCURRENCY);
        let mut failures = Vec::new();
        while let Some(result) = loads.next().await {
            match result {
                Ok(()) => {}
                Err(error @ BackupError::Damaged(_)) => failures.push(error),
                Err(error) => return vec![error],
            }
        }
        failures
    }
}
