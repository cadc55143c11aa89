//! Copies card images between the image store and a repository.

use banyan_domain::cards::{CardId, CardView as _};
use banyan_objects::{Error, Objects};
use banyan_storage::ReadView;
use banyan_wire::cards::object_name;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::error::{BackupError, Result, local};
use crate::repository::Repository;

const CONCURRENCY: usize = 16;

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

pub(crate) fn required(store: Option<&Objects>) -> Result<&Objects> {
    let cause = "the registry has card images, but this node has no [images] configuration";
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
        full: bool,
    ) -> Result<u64> {
        let save = |name: String| async move {
            if !full && self.contains(&name).await? {
                return Ok((Some(name), 0));
            }
            match required(store)?.get(&name).await {
                Ok(data) => self
                    .put(&name, &data)
                    .await
                    .map(|()| (Some(name), data.len())),
                Err(Error::NotFound | Error::Corrupt { .. }) => {
                    tracing::warn!("the image store has lost an image; run `banyan card collect`");
                    Ok((self.contains(&name).await?.then_some(name), 0))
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
