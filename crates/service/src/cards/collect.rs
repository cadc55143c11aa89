//! Deletes orphaned images and restores missing copies.
//!
//! An upload is an orphan once its round is over, or its file is closed, and no capture names it.
//! Both conditions are permanent, so collection needs no grace period and cannot race a capture.

use std::collections::BTreeMap;

use banyan_domain::cards::{CardId, CardKey, CardView as _};
use banyan_domain::policy::Denial;
use banyan_domain::{Role, ViewFault};
use banyan_objects::{Error, Objects};
use banyan_storage::ReadView;
use banyan_wire::cards::{FILES_PER_PAGE, object_name, page_prefix};
use banyan_wire::v1::{self, ErrorDetail};
use futures::{StreamExt as _, stream};

use super::images::{store, store_error};
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::incomplete;
use crate::{CallContext, Service};

const CONCURRENT_CHECKS: usize = 32;

/// The images that the files of one page need.
#[derive(Default)]
struct Page {
    referenced: BTreeMap<String, CardId>,
    /// For each file, the last round that can no longer be captured.
    settled: BTreeMap<u64, u32>,
}

impl Page {
    fn read(view: &ReadView, page: u64) -> Result<Self, ViewFault> {
        let mut found = Self::default();
        let first = page.saturating_mul(FILES_PER_PAGE);
        for id in first..first.saturating_add(FILES_PER_PAGE) {
            let Some(card) = view.card(CardId(id))? else {
                continue;
            };
            found.settled.insert(
                id,
                if card.state.is_open() {
                    card.round()
                } else {
                    u32::MAX
                },
            );
            for capture in view.captures(&card)? {
                for (position, hash) in &capture.images {
                    found.referenced.insert(
                        object_name(card.id, capture.round, *position, hash),
                        card.id,
                    );
                }
            }
        }
        Ok(found)
    }

    fn is_orphan(&self, name: &str) -> bool {
        let settled = || {
            let mut parts = name.rsplit('/').next()?.split('.');
            let last = self.settled.get(&parts.next()?.parse().ok()?)?;
            Some(parts.next()?.parse::<u32>().ok()? <= *last)
        };
        settled() == Some(true) && !self.referenced.contains_key(name)
    }
}

pub(crate) async fn collect_card_images(
    service: &Service,
    context: &CallContext,
    request: &v1::CollectCardImagesRequest,
) -> Result<v1::CollectCardImagesResponse, ErrorDetail> {
    if context.actor().role != Role::Centre {
        return Err(denied(context.actor(), Denial::Role));
    }
    let index = request
        .page
        .checked_sub(1)
        .ok_or_else(|| incomplete("pages are numbered from 1"))?;
    let store = store(service)?;
    let reading = service.open_latest(context).await?;
    let (page, files) =
        reading.read(|view| Ok((Page::read(view, index)?, view.card_number(&CardKey::Total)?)))?;
    let failed = |error| store_error("cannot collect images", &error);
    let listing = store.list(&page_prefix(index)).await.map_err(failed)?;
    let mut response = v1::CollectCardImagesResponse {
        unreachable_sites: listing.unreachable,
        next_page: if index < files / FILES_PER_PAGE {
            request.page + 1
        } else {
            0
        },
        ..Default::default()
    };
    for name in &listing.names {
        if page.is_orphan(name) {
            response.orphans += 1;
            if !request.dry_run {
                store.delete(name).await.map_err(failed)?;
            }
        }
    }
    let check = |(name, card)| async move { (card, restore(store, name, request).await) };
    let mut checks = stream::iter(page.referenced)
        .map(check)
        .buffered(CONCURRENT_CHECKS);
    while let Some((CardId(card), result)) = checks.next().await {
        match result {
            Ok(repaired) => response.repaired += u64::from(repaired),
            Err(Error::NotFound | Error::Corrupt { .. }) => response.damaged_cards.push(card),
            Err(error) => return Err(failed(error)),
        }
    }
    response.damaged_cards.dedup();
    Ok(response)
}

/// Returns whether the image lacked a second copy.
async fn restore(
    store: &Objects,
    name: String,
    request: &v1::CollectCardImagesRequest,
) -> Result<bool, Error> {
    if !request.verify && matches!(store.is_durable(&name).await, Ok(true)) {
        Ok(false)
    } else if request.dry_run {
        store.verify(&name).await.map(|intact| !intact)
    } else {
        store.repair(&name).await
    }
}
