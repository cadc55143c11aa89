//! Deletes orphaned card images and scans, and restores missing copies.
//!
//! An upload is an orphan once its round is over, or its file is closed, and no capture names it.
//! The images of a rejected, withdrawn or cancelled file become orphans when their retention ends.
//! These conditions are permanent, so collection needs no grace period and cannot race a capture.
//! A scan's upload is an orphan once it has expired by the replicated time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banyan_backup::Rotation;
use banyan_domain::cards::{CardId, CardKey, CardView as _, image_cutoff, kept_captures};
use banyan_domain::law::policy::Denial;
use banyan_domain::registers::attachments::{AttachmentId, Hour};
use banyan_domain::{PersonId, Role, Timestamp, VersionNumber, View as _, ViewFault};
use banyan_objects::{Error, Objects};
use banyan_storage::{ReadView, Series};
use banyan_wire::attachments;
use banyan_wire::cards::{FILES_PER_PAGE, object_name, page_prefix};
use banyan_wire::v1::{self, ErrorDetail};
use futures::{StreamExt as _, stream};

use super::images::{store, store_error};
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::incomplete;
use crate::{CallContext, Service};

const CONCURRENT_CHECKS: usize = 32;
/// A round continues after a page that fails, unless so many do that the stores must be down.
const FAILED_PAGES_MAX: usize = 16;
const DAY: Duration = Duration::from_secs(86_400);
/// The pages of files, and of scans, that every round takes. New images are there.
const NEWEST_PAGES: usize = 500;
/// The pages from this one on hold scans, one hour of uploads each.
const SCAN_PAGES: u64 = 1 << 40;

fn page_of(hour: Hour) -> u64 {
    SCAN_PAGES + u64::from(hour.0)
}

fn hour_of(page: u64) -> Option<Hour> {
    page.checked_sub(SCAN_PAGES)?.try_into().ok().map(Hour)
}

/// Whether this state knows all scans of an hour. A new or restored cluster may share its store
/// with an earlier history, whose scans are no orphans.
fn is_own(view: &ReadView, hour: Hour) -> Result<bool, ViewFault> {
    let restores = view.reserved(Series::Persons)?;
    let first = view.version_at(PersonId(restores.at_or_after(1)), VersionNumber(1))?;
    let mut all = std::iter::successors(restores.next_range(0), |it| restores.next_range(it.0.end));
    Ok(first.is_some_and(|it| Hour::of(it.provenance.time) <= hour)
        && all.all(|(_, time)| Hour::of(time) < hour))
}

enum Owner {
    Card(CardId),
    Scan(AttachmentId),
}

/// The images that the files of one page need.
#[derive(Default)]
struct Page {
    referenced: BTreeMap<String, Owner>,
    /// The page holds scans, and none of its uploads can be attached any more.
    has_expired: bool,
    /// For each file, the last round that can no longer be captured.
    settled: BTreeMap<u64, u32>,
}

impl Page {
    fn read(view: &ReadView, page: u64) -> Result<Self, ViewFault> {
        let mut found = Self::default();
        if let Some(hour) = hour_of(page) {
            found.has_expired = hour.has_expired(view.counters()?.last_time) && is_own(view, hour)?;
            for id in view.attachments_of_hour(hour)? {
                found
                    .referenced
                    .insert(attachments::object_name(id), Owner::Scan(id));
            }
            return Ok(found);
        }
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
            for capture in kept_captures(view, &card)? {
                for (position, hash) in &capture.images {
                    found.referenced.insert(
                        object_name(card.id, capture.round, *position, hash),
                        Owner::Card(card.id),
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
        (self.has_expired || settled() == Some(true)) && !self.referenced.contains_key(name)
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
    let reading = service.open_reading(context, None).await?;
    let page = reading.read(|view| Page::read(view, index))?;
    let next = reading.read(|view| next_page(view, index))?;
    let began_ms = service.clock.now_ms();
    let Collected {
        mut response,
        lost,
        has_all_sites,
    } = collect(store, index, page, request).await?;
    if !request.dry_run {
        report(service, lost).await;
        if has_all_sites {
            service.note_page_repaired(index, next, began_ms);
        }
    }
    response.next_page = next.map_or(0, |index| index + 1);
    Ok(response)
}

fn next_page(view: &ReadView, after: u64) -> Result<Option<u64>, ViewFault> {
    if after < SCAN_PAGES
        && let Some(next) = pages(view)?.find(|next| *next > after)
    {
        return Ok(Some(next));
    }
    let from = hour_of(SCAN_PAGES.max(after + 1));
    Ok(from
        .map_or(Ok(None), |it| view.attachment_hour_from(it))?
        .map(page_of))
}

/// The pages of scans, including those that hold only orphans. If only a site that fails now has
/// such a page, a later round finds it.
async fn scan_pages(service: &Service) -> Result<Vec<u64>, ErrorDetail> {
    let listed = store(service)?.directories(attachments::DIRECTORY).await;
    let listed = listed.map_err(|error| store_error("cannot list scans", &error))?;
    let mut hours = BTreeSet::<Hour>::new();
    hours.extend(service.read_local(|view| view.attachment_hours())?);
    hours.extend(
        listed
            .iter()
            .filter_map(|it| it.rsplit('/').next()?.parse().ok().map(Hour)),
    );
    Ok(hours.into_iter().map(page_of).collect())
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

impl Service {
    /// Sets the time within which the job checks the copies of every image.
    pub fn set_check_period(&mut self, period: Duration) {
        self.check_period = period;
    }
}

/// The daily job. It takes the newest pages, those with expired images, and a day's share of the
/// others, or all of them after a store was emptied.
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
                    *round = Round {
                        cleared: round.cleared,
                        ..Round::default()
                    };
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
    /// The lost images and scans whose loss no operator has accepted.
    lost: usize,
    first_lost: Option<String>,
    began_ms: i64,
    /// Whether the round takes every page, and has so far reached every site.
    is_complete: bool,
    /// Why some pages were left unfinished at a site, or at all of them.
    first_failure: Option<String>,
    failed_pages: usize,
    /// The retention cutoff of this round, and of the last one that reached every store.
    cutoff: Timestamp,
    cleared: Timestamp,
}

impl Round {
    async fn step(&mut self, service: &Service) -> Result<Outcome, String> {
        let failed = |error: ErrorDetail| error.message;
        if self.pages.is_none() {
            let all = service.read_local(|view| Ok(Vec::from_iter(pages(view)?)));
            let now = service.clock.now_ms();
            let since = now - (DAY + 2 * DAY / 24).as_millis() as i64;
            let rotation = Rotation::new(since, now, service.check_period);
            let kinds = [
                all.map_err(failed)?,
                scan_pages(service).await.map_err(failed)?,
            ];
            let (total, cleared) = (kinds.iter().map(Vec::len).sum::<usize>(), self.cleared);
            let due = match service.has_emptied_store() {
                true => kinds,
                false => kinds.map(|it| pages_of_day(it, rotation)),
            };
            let mut due = BTreeSet::from_iter(due.concat());
            (self.began_ms, self.is_complete) = (now, due.len() == total);
            let expiry = |view: &ReadView| Ok((image_cutoff(view)?, view.expired_since(cleared)?));
            let (cutoff, expired) = service.read_local(expiry).map_err(failed)?;
            due.extend(expired.iter().map(|it| it.get() / FILES_PER_PAGE));
            (self.pages, self.cutoff) = (Some(Vec::from_iter(due)), cutoff);
        }
        let Some(index) = self.pages.as_mut().and_then(Vec::pop) else {
            if self.first_failure.is_none() {
                self.cleared = self.cutoff;
            }
            if self.is_complete {
                service.note_images_repaired(self.began_ms);
            }
            return match &self.first_lost {
                None => self.first_failure.take().map_or(Ok(Outcome::Done), Err),
                Some(name) => Err(format!(
                    "{} images or scans are lost, such as {name}; see `banyan card collect`",
                    self.lost
                )),
            };
        };
        let page = service
            .read_local(|view| Page::read(view, index))
            .map_err(failed)?;
        let (store, request) = (store(service).map_err(failed)?, Default::default());
        let found = match collect(store, index, page, &request).await {
            Ok(collected) => collected,
            Err(error) if self.failed_pages == FAILED_PAGES_MAX => return Err(error.message),
            Err(error) => {
                (self.failed_pages, self.is_complete) = (self.failed_pages + 1, false);
                self.first_failure.get_or_insert(error.message);
                return Ok(Outcome::More);
            }
        };
        self.is_complete &= found.has_all_sites;
        if let Some(site) = found.response.unreachable_sites.first() {
            let cause = format!("image store {site} failed to list or delete images");
            self.first_failure.get_or_insert(cause);
        }
        let lost = report(service, found.lost).await;
        self.lost += lost.len();
        self.first_lost = self.first_lost.take().or(lost.into_iter().next());
        Ok(Outcome::More)
    }
}

/// Reports lost objects to the backup repository, and returns those whose loss is not accepted.
/// A repository that fails accepts none, and collection continues.
async fn report(service: &Service, lost: Vec<String>) -> Vec<String> {
    match &service.backups {
        Some(agent) if !lost.is_empty() => agent.report_losses(lost.clone()).await.unwrap_or(lost),
        _ => lost,
    }
}

fn pages_of_day(mut all: Vec<u64>, rotation: Rotation) -> Vec<u64> {
    let count = all.len() as u64;
    let newest = all.split_off(all.len().saturating_sub(NEWEST_PAGES));
    all.retain(|page| rotation.is_due(*page, count));
    [all, newest].concat()
}

struct Collected {
    response: v1::CollectCardImagesResponse,
    /// The names of the objects that no site has.
    lost: Vec<String>,
    /// Whether every site was listed. One that only refuses deletions still gets its copies.
    has_all_sites: bool,
}

async fn collect(
    store: &Objects,
    index: u64,
    page: Page,
    request: &v1::CollectCardImagesRequest,
) -> Result<Collected, ErrorDetail> {
    let failed = |error| store_error("cannot collect images", &error);
    let prefix = hour_of(index).map_or_else(|| page_prefix(index), attachments::hour_prefix);
    let listing = store.list(&prefix).await.map_err(failed)?;
    let mut response = v1::CollectCardImagesResponse::default();
    let has_all_sites = listing.unreachable.is_empty();
    let mut failed_sites = BTreeSet::from_iter(listing.unreachable);
    for name in &listing.names {
        if page.is_orphan(name) {
            response.orphans += 1;
            if !request.dry_run {
                failed_sites.extend(store.delete(name).await.map_err(failed)?);
            }
        }
    }
    response.unreachable_sites = Vec::from_iter(failed_sites);
    let check = |(name, owner): (String, Owner)| async move {
        let result = restore(store, &name, request).await;
        (name, owner, result)
    };
    let mut checks = stream::iter(page.referenced)
        .map(check)
        .buffered(CONCURRENT_CHECKS);
    let mut lost = Vec::new();
    while let Some((name, owner, result)) = checks.next().await {
        match result {
            Ok(repaired) => response.repaired += u64::from(repaired),
            Err(Error::NotFound | Error::Corrupt { .. }) => {
                lost.push(name);
                match owner {
                    Owner::Card(card) => response.damaged_cards.push(card.0),
                    Owner::Scan(id) => response.damaged_attachments.push(id.to_string()),
                }
            }
            Err(error) => return Err(failed(error)),
        }
    }
    response.damaged_cards.dedup();
    Ok(Collected {
        response,
        lost,
        has_all_sites,
    })
}

/// Returns whether the image lacked a second copy.
async fn restore(
    store: &Objects,
    name: &str,
    request: &v1::CollectCardImagesRequest,
) -> Result<bool, Error> {
    // After a failure here, the read below reports the cause.
    if !request.verify && matches!(store.is_durable(name).await, Ok(true)) {
        Ok(false)
    } else if request.dry_run {
        store.verify(name).await.map(|intact| !intact)
    } else {
        store.repair(name).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_upload_is_an_orphan_only_if_it_has_expired_and_no_scan_names_it() {
        let [attached, unused] = [1, 2].map(|it| AttachmentId([it; 16]));
        let mut page = Page::default();
        page.referenced
            .insert(attachments::object_name(attached), Owner::Scan(attached));
        for has_expired in [false, true] {
            page.has_expired = has_expired;
            let orphans =
                [attached, unused].map(|it| page.is_orphan(&attachments::object_name(it)));
            assert_eq!(orphans, [false, has_expired]);
        }
    }

    #[test]
    fn daily_rounds_cover_every_page_within_the_period() {
        let day = DAY.as_millis() as i64;
        let round = |at: i64| {
            let rotation = Rotation::new(at * day, (at + 1) * day, 4 * DAY);
            pages_of_day((0..2_345).collect(), rotation)
        };
        let rounds = [0, 1, 2, 3].map(round);
        assert!(
            rounds
                .iter()
                .all(|it| it.len() <= 1_100 && it.contains(&2_344))
        );
        let all = BTreeSet::from_iter(rounds.concat());
        assert_eq!(all.len(), 2_345);
    }
}
