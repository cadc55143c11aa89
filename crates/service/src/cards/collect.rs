//! Deletes orphaned images and restores missing copies.
//!
//! An upload is an orphan once its round is over, or its file is closed, and no capture names it.
//! Both conditions are permanent, so collection needs no grace period and cannot race a capture.

use std::collections::BTreeMap;
use std::time::Duration;

use banyan_domain::cards::{CardId, CardKey, CardView as _};
use banyan_domain::policy::Denial;
use banyan_domain::{Role, ViewFault};
use banyan_objects::{Error, Objects};
use banyan_storage::{ReadView, Series};
use banyan_wire::cards::{FILES_PER_PAGE, object_name, page_prefix};
use banyan_wire::v1::{self, ErrorDetail};
use futures::{StreamExt as _, stream};

use super::images::{store, store_error};
use crate::jobs::{Job, Outcome, Placement};
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::incomplete;
use crate::{CallContext, Service};

const CONCURRENT_CHECKS: usize = 32;
const DAY: Duration = Duration::from_secs(86_400);
const PAGES_PER_DAY: usize = 1_000;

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
    if service.test_copy && !request.dry_run {
        return Err(incomplete(
            "a test restore may share production's images: use a dry run",
        ));
    }
    let store = store(service)?;
    let reading = service.open_latest(context).await?;
    let page = reading.read(|view| Page::read(view, index))?;
    let next = reading.read(|view| Ok(pages(view)?.find(|next| *next > index)))?;
    let mut response = collect(store, index, page, request).await?;
    response.next_page = next.map_or(0, |index| index + 1);
    Ok(response)
}

/// The pages that have files, in order.
fn pages(view: &ReadView) -> Result<impl Iterator<Item = u64> + use<>, ViewFault> {
    let (total, reserved) = (
        view.card_number(&CardKey::Total)?,
        view.reserved(Series::CardFiles)?,
    );
    let first = reserved.at_or_after(1);
    let next =
        move |id: &u64| Some(reserved.at_or_after((id / FILES_PER_PAGE + 1) * FILES_PER_PAGE));
    let firsts = std::iter::successors(Some(first), next);
    Ok(firsts
        .take_while(move |id| *id <= total)
        .map(|id| id / FILES_PER_PAGE))
}

/// The daily job. It takes the newest pages, and as many older ones in rotation.
pub(crate) fn job() -> Job {
    Job::new(
        "card-images",
        Placement::Leader,
        DAY,
        Round::default,
        |round, run| {
            Box::pin(async move {
                let result = round.step(run.service).await;
                if result != Ok(Outcome::More) {
                    *round = Round::default();
                }
                result
            })
        },
    )
    .first_after(DAY / 24)
    .retry_after(DAY / 24)
    .limited_to(DAY / 24)
}

#[derive(Default)]
struct Round {
    /// The pages that are left; `None` before the first step.
    pages: Option<Vec<u64>>,
    damaged: usize,
}

impl Round {
    async fn step(&mut self, service: &Service) -> Result<Outcome, String> {
        let failed = |error: ErrorDetail| error.message;
        if self.pages.is_none() {
            let all = service.read_local(|view| Ok(Vec::from_iter(pages(view)?)));
            let day = service.clock.now_ms() as usize / DAY.as_millis() as usize;
            self.pages = Some(pages_of_day(all.map_err(failed)?, day));
        }
        let Some(index) = self.pages.as_mut().and_then(Vec::pop) else {
            return match self.damaged {
                0 => Ok(Outcome::Done),
                count => Err(format!(
                    "{count} card files have lost images; see `banyan card collect`"
                )),
            };
        };
        let page = service
            .read_local(|view| Page::read(view, index))
            .map_err(failed)?;
        let (store, request) = (store(service).map_err(failed)?, Default::default());
        let found = collect(store, index, page, &request)
            .await
            .map_err(failed)?;
        self.damaged += found.damaged_cards.len();
        Ok(Outcome::More)
    }
}

fn pages_of_day(mut all: Vec<u64>, day: usize) -> Vec<u64> {
    let newest = all.split_off(all.len().saturating_sub(PAGES_PER_DAY / 2));
    let turns = all.len().div_ceil(PAGES_PER_DAY / 2).max(1);
    let older = all.chunks(PAGES_PER_DAY / 2).nth(day % turns);
    [older.unwrap_or_default(), &newest].concat()
}

async fn collect(
    store: &Objects,
    index: u64,
    page: Page,
    request: &v1::CollectCardImagesRequest,
) -> Result<v1::CollectCardImagesResponse, ErrorDetail> {
    let failed = |error| store_error("cannot collect images", &error);
    let listing = store.list(&page_prefix(index)).await.map_err(failed)?;
    let mut response = v1::CollectCardImagesResponse {
        unreachable_sites: listing.unreachable,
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn daily_rounds_are_bounded_and_together_cover_every_page() {
        let rounds = [0, 1, 2, 3].map(|day| pages_of_day((0..2_345).collect(), day));
        assert!(
            rounds
                .iter()
                .all(|it| it.len() <= PAGES_PER_DAY && it.contains(&2_344))
        );
        let all = std::collections::BTreeSet::from_iter(rounds.concat());
        assert_eq!(all.len(), 2_345);
    }
}
