//! Keeps the matcher's gallery a complete copy of the registry's captures.
//!
//! The law: a matcher that has the anchor has accepted every capture up to `enrolled`. A batch is
//! enrolled concurrently, except for its anchor, which goes last and alone.
//!
//! Only the matcher's acknowledgement enrols a capture. After an error it may store the capture
//! without searching it, so its presence proves nothing.

mod searchable;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use banyan_abis_client::{Error, Kind, Sample};
use banyan_card::image::synthetic;
use banyan_domain::cards::{CardView as _, EnrolmentProgress};
use futures::{FutureExt as _, StreamExt as _, stream};

use super::gallery::{GALLERY, Gallery, Result, incomplete, require_on, unavailable};
use super::screening::CANDIDATES_MAX;
use super::{record, tasks};
use crate::pipeline::erased::spawn_blocking;
use searchable::Suspicion;

/// Captures enrolled for each log entry that records progress, unless the concurrency is higher.
const BATCH_MIN: usize = 32;
/// Failures, each followed by a successful canary, after which a capture is skipped.
const ATTEMPTS: usize = 3;
/// Lets a busy matcher recover, so that its load is not blamed on the capture.
const ATTEMPT_PAUSE: Duration = Duration::from_secs(1);
/// With more gaps in one sweep, searches are not trusted until the whole gallery is checked.
const GAPS_MAX: usize = 3;

/// The leader's part of enrolment that is not replicated.
#[derive(Default)]
pub(super) struct Enroller(Mutex<State>);

#[derive(Default)]
struct State {
    /// The progress that this leader has checked. The centre can reset the replicated one.
    progress: EnrolmentProgress,
    /// See [`Enroller::horizon`].
    horizon: u64,
    /// The last capture audited.
    audited: Option<u64>,
    /// The audit has passed the first capture.
    has_audited_first: bool,
    /// The audit has covered every capture, so `skipped` is complete.
    has_audited_all: bool,
    /// Captures that the audit need not try again.
    skipped: BTreeSet<u64>,
    /// The captures left in a sweep: a fast audit of the whole gallery after a gap.
    sweep: u64,
    /// The gaps that were filled since the sweep began.
    gaps: BTreeSet<u64>,
    repairs: u64,
    /// The captures that may have been sent without an acknowledgement; `None` until this leader
    /// has read the progress.
    unacknowledged: Option<BTreeSet<u64>>,
    /// The captures that the audit must search for.
    suspects: BTreeMap<u64, Suspicion>,
    /// The matcher has listed the templates of a capture.
    lists_templates: bool,
}

impl State {
    /// Forgets what was known about the gallery, but not the work that is due.
    fn reset(&mut self) {
        *self = Self {
            unacknowledged: self.unacknowledged.take(),
            suspects: std::mem::take(&mut self.suspects),
            ..Self::default()
        };
    }

    fn unacknowledged(&mut self) -> &mut BTreeSet<u64> {
        self.unacknowledged.get_or_insert_default()
    }
}

impl Enroller {
    /// Enrols every capture made so far, and whatever the matcher has lost with its anchor. No
    /// search may be running, because it could no longer tell that it saw an incomplete gallery.
    pub(super) async fn catch_up(&self, gallery: Gallery<'_>) -> Result<()> {
        let recorded = gallery.progress()?;
        // The last leader may have begun the next batch.
        let captures = gallery.service.read_local(|view| view.capture_count())?;
        let next = recorded.enrolled + 1..=captures.min(recorded.enrolled + batch(gallery));
        self.state()
            .unacknowledged
            .get_or_insert_with(|| next.collect());
        let has_many_gaps = self.state().gaps.len() > GAPS_MAX;
        let progress = if has_many_gaps {
            EnrolmentProgress::default()
        } else if gallery.is_intact(recorded).await? {
            recorded
        } else {
            self.before_anchor(gallery, recorded).await?
        };
        if progress != recorded {
            let from = progress.enrolled + 1;
            tracing::warn!(
                from,
                "the matcher lacks captures; checking and refilling its gallery"
            );
            record::progress(gallery.service, recorded.enrolled, progress).await?;
        }
        if progress.enrolled == 0 {
            self.state().reset();
        }
        self.state().skipped.retain(|it| *it <= progress.enrolled);
        self.state().progress = progress;
        self.extend(gallery).await
    }

    /// Where to start again without the anchor: at the anchor if the matcher has the two batches
    /// before it, and otherwise at the first capture.
    async fn before_anchor(
        &self,
        gallery: Gallery<'_>,
        progress: EnrolmentProgress,
    ) -> Result<EnrolmentProgress> {
        let enrolled = progress.anchor - 1;
        let first = enrolled.saturating_sub(2 * batch(gallery)) + 1;
        let earlier = self.expected(gallery, first..=enrolled)?;
        let last = earlier.last().copied();
        let is_alone = gallery.missing(earlier).await?.is_empty();
        let repeated = self.skipped_in(progress.anchor..=progress.enrolled);
        Ok(last
            .filter(|_| is_alone)
            .map_or_else(Default::default, |anchor| EnrolmentProgress {
                enrolled,
                anchor,
                skipped: progress.skipped.saturating_sub(repeated),
            }))
    }

    /// Enrols the new captures. It never restores the anchor, so it can run beside searches.
    pub(super) async fn extend(&self, gallery: Gallery<'_>) -> Result<()> {
        let captures = gallery.service.read_local(|view| view.capture_count())?;
        loop {
            let before = self.state().progress;
            require_on(gallery.service)?;
            if gallery.progress()? != before {
                return Err(incomplete());
            }
            let mut progress = before;
            if before.enrolled < captures {
                let last = captures.min(before.enrolled + batch(gallery));
                progress = Box::pin(self.enrol_batch(gallery, before, last)).await?;
            }
            let known = self.skipped_in(0..=progress.enrolled);
            if known > progress.skipped || self.state().has_audited_all {
                progress.skipped = known;
            }
            if progress == before {
                self.state().horizon = captures;
                return Ok(());
            }
            record::progress(gallery.service, before.enrolled, progress).await?;
            self.state().progress = progress;
        }
    }

    async fn enrol_batch(
        &self,
        gallery: Gallery<'_>,
        before: EnrolmentProgress,
        last: u64,
    ) -> Result<EnrolmentProgress> {
        let numbers = before.enrolled + 1..=last;
        let templates = gallery.templates(gallery.kept(numbers.clone())?).await?;
        let mut missing = self.unenrolled(&templates);
        let newest = gallery.with_prints(missing.clone())?.pop();
        missing.retain(|it| Some(*it) != newest);
        self.enrol(gallery, missing).await?;
        self.enrol(gallery, Vec::from_iter(newest)).await?;
        let mut held = self.expected(gallery, numbers.clone())?;
        let anchor = newest
            .filter(|it| held.contains(it))
            .or(held.last().copied());
        // A matcher that was emptied or restored meanwhile must not pass for complete because it
        // has the new anchor.
        held.retain(|it| newest.is_some_and(|newest| newest != *it));
        held.extend(Some(before.anchor).filter(|it| *it > 0));
        if !gallery.missing(held).await?.is_empty() {
            return Err(incomplete());
        }
        Ok(EnrolmentProgress {
            enrolled: last,
            anchor: anchor.unwrap_or(before.anchor),
            skipped: before.skipped + self.skipped_in(numbers),
        })
    }

    /// The captures that the matcher lacks or has not acknowledged.
    fn unenrolled(&self, templates: &[(u64, Option<usize>)]) -> Vec<u64> {
        let mut state = self.state();
        let unenrolled = templates
            .iter()
            .filter(|(number, count)| count.is_none() || state.unacknowledged().contains(number));
        unenrolled.map(|(number, _)| *number).collect()
    }

    /// Sends captures concurrently, then retries those that failed or did not arrive one at a time.
    async fn enrol(&self, gallery: Gallery<'_>, numbers: Vec<u64>) -> Result<()> {
        let concurrency = gallery.service.matcher.concurrency;
        self.state().unacknowledged().extend(&numbers);
        let send = |number: u64| async move {
            // A capture that fails stays unacknowledged, and is retried below.
            if tasks::enrol(gallery, number).await.is_ok() {
                self.state().unacknowledged().remove(&number);
            }
        };
        stream::iter(numbers.clone())
            .for_each_concurrent(concurrency, send)
            .boxed()
            .await;
        let templates = gallery.templates(numbers.clone()).await?;
        let failed = self.unenrolled(&templates);
        for number in numbers {
            let has_prints = gallery.capture(number)?.1.finger_count() > 0;
            if failed.contains(&number)
                && let Err(cause) = Box::pin(retry(gallery, number, has_prints)).await?
                && has_prints
            {
                self.skip(gallery, number, &cause)?;
            } else {
                let mut state = self.state();
                state.unacknowledged().remove(&number);
                state.skipped.remove(&number);
            }
        }
        Ok(())
    }

    fn skip(&self, gallery: Gallery<'_>, number: u64, cause: &str) -> Result<()> {
        let (card, capture) = gallery.capture(number)?;
        let (file, round) = (card.get(), capture.round);
        tracing::warn!(file, round, cause, "cannot enrol a capture");
        self.state().skipped.insert(number);
        Ok(())
    }

    /// Fills the gaps among the next `count` captures behind the anchor, and deletes those that have
    /// expired. Returns whether the audit has reached the last one.
    pub(super) async fn audit(&self, gallery: Gallery<'_>, count: u64) -> Result<bool> {
        let EnrolmentProgress {
            enrolled, anchor, ..
        } = self.state().progress;
        let start = audit_start(enrolled, gallery.service.clock.now_ms());
        let after = Some(self.state().audited.unwrap_or(start))
            .filter(|it| *it < enrolled)
            .unwrap_or(0);
        let last = enrolled.min(after + count);
        let expected = self.expected(gallery, after + 1..=last)?;
        let templates = gallery.templates(expected).await?;
        self.note_templates(&templates);
        self.fill(gallery, self.unenrolled(&templates)).await?;
        // A matcher that refuses a search or a deletion must not keep the audit from later gaps.
        let searched = Box::pin(self.search_suspects(gallery)).await;
        let deleted = Box::pin(self.delete_expired(gallery, after + 1..=last, anchor)).await;
        let mut state = self.state();
        state.audited = Some(last);
        state.has_audited_first |= after == 0;
        state.has_audited_all |= state.has_audited_first && last == enrolled;
        state.sweep = state.sweep.saturating_sub(last - after);
        if state.sweep == 0 && state.gaps.len() <= GAPS_MAX {
            state.gaps.clear();
        }
        searched.and(deleted).map(|()| last == enrolled)
    }

    /// The anchor stays until a later capture replaces it, because it vouches for the others.
    async fn delete_expired(
        &self,
        gallery: Gallery<'_>,
        numbers: RangeInclusive<u64>,
        anchor: u64,
    ) -> Result<()> {
        for number in numbers {
            if number != anchor && gallery.has_expired(number)? {
                let id = gallery.id(number)?;
                gallery.client.delete(&id, &id).await.map_err(unavailable)?;
                self.state().skipped.remove(&number);
            }
        }
        Ok(())
    }

    /// Enrols those of the captures that the matcher has lost. They must have prints.
    pub(super) async fn fill_gaps(&self, gallery: Gallery<'_>, numbers: Vec<u64>) -> Result<()> {
        let templates = gallery.templates(numbers).await?;
        self.fill(gallery, self.unenrolled(&templates)).await
    }

    async fn fill(&self, gallery: Gallery<'_>, mut gaps: Vec<u64>) -> Result<()> {
        if gaps.is_empty() {
            return Ok(());
        }
        self.require_intact(gallery).await?;
        Box::pin(self.enrol(gallery, gaps.clone())).await?;
        gaps.retain(|it| !self.state().skipped.contains(it));
        if !gaps.is_empty() {
            tracing::warn!(
                count = gaps.len(),
                "enrolled captures that the matcher had lost"
            );
            let mut state = self.state();
            let missed = gaps.iter().map(|number| (*number, Suspicion::Missed));
            state.suspects.extend(missed);
            state.gaps.extend(gaps);
            state.sweep = state.progress.enrolled;
            state.repairs += 1;
        }
        self.require_intact(gallery).await
    }

    /// Fails if the matcher has lost more than single captures since [`Self::catch_up`].
    pub(super) async fn require_intact(&self, gallery: Gallery<'_>) -> Result<()> {
        let progress = self.state().progress;
        gallery.require_intact(progress).await?;
        (self.state().gaps.len() <= GAPS_MAX)
            .then_some(())
            .ok_or_else(incomplete)
    }

    /// The last capture that may be screened. Captures that waited together were all enrolled
    /// before it moved, so each of them finds the others.
    pub(super) fn horizon(&self) -> u64 {
        self.state().horizon
    }

    /// Changes whenever a gap is filled. A search that ran meanwhile may have missed a capture.
    pub(super) fn repairs(&self) -> u64 {
        self.state().repairs
    }

    pub(super) fn is_skipped(&self, number: u64) -> bool {
        self.state().skipped.contains(&number)
    }

    pub(super) fn is_sweeping(&self) -> bool {
        self.state().sweep > 0
    }

    /// The captures that the matcher should have, once they have been through enrolment.
    fn expected(&self, gallery: Gallery<'_>, numbers: RangeInclusive<u64>) -> Result<Vec<u64>> {
        gallery.with_prints(numbers.filter(|it| !self.state().skipped.contains(it)))
    }

    fn skipped_in(&self, numbers: RangeInclusive<u64>) -> u64 {
        self.state().skipped.range(numbers).count() as u64
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn batch(gallery: Gallery<'_>) -> u64 {
    gallery.service.matcher.concurrency.max(BATCH_MIN) as u64
}

/// The inner error is the capture's own fault. The outer one means that enrolment must wait.
async fn retry(
    gallery: Gallery<'_>,
    number: u64,
    has_prints: bool,
) -> Result<std::result::Result<(), String>> {
    let Some(samples) = gallery.samples(number).await? else {
        return Ok(Err(
            "an image is lost; run `banyan card collect --verify`".to_owned()
        ));
    };
    let (id, mut attempts) = (gallery.id(number)?, 0);
    while let Err(error) = enrol_and_read(gallery, &id, &samples).await {
        attempts += 1;
        let is_refusal = matches!(error, Error::Refused(_));
        if has_prints || !is_refusal {
            canary(gallery, number, false).await?;
        }
        if is_refusal || attempts == ATTEMPTS {
            return Ok(Err(error.to_string()));
        }
        tokio::time::sleep(ATTEMPT_PAUSE).await;
    }
    Ok(Ok(()))
}

async fn enrol_and_read(
    gallery: Gallery<'_>,
    id: &str,
    samples: &[Sample],
) -> std::result::Result<(), Error> {
    gallery.client.enrol(GALLERY, id, id, samples).await?;
    gallery.client.usable_fingers(id, id).await.map(drop)
}

/// Enrols and deletes a generated print, to tell a bad capture from a matcher that takes none or,
/// with `searches`, finds none.
async fn canary(gallery: Gallery<'_>, number: u64, searches: bool) -> Result<()> {
    let id = &format!("banyan-canary-{}", gallery.id(number)?);
    let image = spawn_blocking(|| synthetic::fingerprint(0, 1, 1))
        .await
        .map_err(unavailable)?;
    let samples = [Sample {
        kind: Kind::Finger(1),
        image,
    }];
    enrol_and_read(gallery, id, &samples)
        .await
        .map_err(unavailable)?;
    let mut found = Ok(true);
    if searches {
        let candidates = gallery
            .client
            .identify(GALLERY, &samples, CANDIDATES_MAX)
            .await;
        found = candidates.map(|all| all.iter().any(|it| it.person_id == *id));
    }
    gallery.client.delete(id, id).await.map_err(unavailable)?;
    found
        .map_err(unavailable)?
        .then_some(())
        .ok_or_else(|| unavailable("the matcher's search does not find what it has just enrolled"))
}

/// The capture after which a new leader's audit begins. One pass over a large gallery outlasts a
/// leader, so leaders that all began at the first capture would never reach the later ones.
fn audit_start(enrolled: u64, now_ms: i64) -> u64 {
    const BLOCK: u64 = 1_000;
    now_ms.unsigned_abs() % enrolled.div_ceil(BLOCK).max(1) * BLOCK
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leaders_begin_their_audits_all_over_a_large_gallery() {
        let starts = |enrolled| BTreeSet::from_iter((0..50).map(|now| audit_start(enrolled, now)));
        assert_eq!(starts(0), [0].into());
        assert_eq!(starts(1_000), [0].into());
        assert_eq!(starts(2_001), [0, 1_000, 2_000].into());
    }
}
