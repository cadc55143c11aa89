//! The images and scans that a state refers to, and their upload to a repository.

use banyan_domain::cards::{Capture, CardId, CardKey, CardView as _, kept_captures};
use banyan_domain::registers::attachments::Hour;
use banyan_objects::{Error, Objects};
use banyan_storage::{ReadView, Series};
use banyan_wire::attachments;
use banyan_wire::cards::object_name;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::error::{BackupError, Result, local};
use crate::repository::Repository;

pub(crate) const CONCURRENCY: usize = 16;
const CARDS_PER_PAGE: u64 = 1_000;
/// The pages from this one on hold scans, one hour of uploads each.
const SCAN_PAGES: u64 = 1 << 40;

/// Which of the repository's copies need no upload.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reuse {
    Present,
    Intact,
    Never,
}

/// The images that share a list in a backup: those of 1,000 card files, or one hour's scans.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Page(pub(crate) u64);

impl Page {
    /// The pages of a state, in order.
    pub(crate) fn all(view: &ReadView) -> Result<Vec<Self>> {
        let total = view.card_number(&CardKey::Total).map_err(local)?;
        let reserved = view.reserved(Series::CardFiles).map_err(local)?;
        let firsts = (1..=total).step_by(CARDS_PER_PAGE as usize);
        let used =
            firsts.filter(|it| reserved.at_or_after(*it) < (it + CARDS_PER_PAGE).min(total + 1));
        let hours = view.attachment_hours().map_err(local)?.into_iter();
        let cards = used.map(|first| Self::of_card(CardId(first)));
        Ok(cards.chain(hours.map(Self::of_hour)).collect())
    }

    pub(crate) fn of_card(id: CardId) -> Self {
        Self(id.get().saturating_sub(1) / CARDS_PER_PAGE)
    }

    fn of_hour(hour: Hour) -> Self {
        Self(SCAN_PAGES + u64::from(hour.0))
    }

    /// The page of an image or a scan, by its object's name.
    pub(crate) fn of_name(name: &str) -> Option<Self> {
        match Vec::from_iter(name.split('/'))[..] {
            [attachments::DIRECTORY, hour, _] => Some(Self::of_hour(Hour(hour.parse().ok()?))),
            ["cards", _, _, file] => {
                Some(Self::of_card(CardId(file.split('.').next()?.parse().ok()?)))
            }
            _ => None,
        }
    }

    pub(crate) fn hour(self) -> Option<Hour> {
        self.0.checked_sub(SCAN_PAGES)?.try_into().ok().map(Hour)
    }

    /// The names of the objects that must exist.
    pub(crate) fn names(self, view: &ReadView) -> Result<Vec<String>> {
        let Some(hour) = self.hour() else {
            let first = self.0 * CARDS_PER_PAGE + 1;
            return referenced(view, first..first + CARDS_PER_PAGE);
        };
        let ids = view.attachments_of_hour(hour).map_err(local)?;
        Ok(ids.into_iter().map(attachments::object_name).collect())
    }
}

/// The names of the images that these card files keep.
pub(crate) fn referenced(view: &ReadView, ids: impl Iterator<Item = u64>) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for id in ids.map(CardId) {
        if let Some(card) = view.card(id).map_err(local)? {
            names.extend(names_of(id, &kept_captures(view, &card).map_err(local)?));
        }
    }
    Ok(names)
}

pub(crate) fn names_of(id: CardId, captures: &[Capture]) -> Vec<String> {
    let mut names = Vec::new();
    for capture in captures {
        let images = capture.images.iter();
        names.extend(images.map(|(at, hash)| object_name(id, capture.round, *at, hash)));
    }
    names
}

pub(crate) fn required(store: Option<&Objects>) -> Result<&Objects> {
    let cause =
        "the registry has card images or scans, but this node has no [images] configuration";
    store.ok_or_else(|| BackupError::Invalid(cause.into()))
}

pub(crate) fn unavailable(error: Error) -> BackupError {
    BackupError::Unavailable(format!("cannot use the image store: {error}"))
}

impl Repository {
    /// Uploads images. Returns the bytes sent, and the images that neither the store nor the
    /// repository has. Those must not block the backup of everything else.
    pub(crate) async fn save_images(
        &self,
        store: Option<&Objects>,
        names: Vec<String>,
        reuse: Reuse,
    ) -> Result<(u64, Vec<String>)> {
        let save = |name: String| async move {
            let is_reused = match reuse {
                Reuse::Present => self.contains(&name).await?,
                Reuse::Intact => !self.needs_upload(&name).await?,
                Reuse::Never => false,
            };
            if is_reused {
                return Ok((0, None));
            }
            match required(store)?.get(&name).await {
                Ok(data) => self.put(&name, &data).await.map(|()| (data.len(), None)),
                Err(Error::NotFound | Error::Corrupt { .. }) => {
                    tracing::warn!(
                        "cannot read an image from the store; run `banyan card collect`"
                    );
                    Ok((0, self.needs_upload(&name).await?.then_some(name)))
                }
                Err(error) => Err(unavailable(error)),
            }
        };
        let mut saves = stream::iter(names).map(save).buffered(CONCURRENCY);
        let (mut bytes, mut lost) = (0, Vec::new());
        while let Some((sent, name)) = saves.try_next().await? {
            bytes += sent as u64;
            lost.extend(name);
        }
        Ok((bytes, lost))
    }
}
