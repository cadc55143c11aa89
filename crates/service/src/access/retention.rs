//! Moves old, anchored segments from a voter's disk to the object store.
//!
//! Segments are joined by the period of their records, so voters normally produce the same objects.

use std::collections::BTreeMap;
use std::time::Duration;

use banyan_objects::Objects;
use banyan_storage::ChainError;
use banyan_wire::internal_v1::{AccessSegment, ChainHead};
use prost::Message as _;

use super::chains::Chains;
use crate::cluster::jobs::{Job, Outcome, Placement};

const PERIOD_MAX: Duration = Duration::from_secs(3_600);
const OBJECT_BYTES: usize = 1 << 20;

pub(super) fn job(after: Duration) -> Job {
    let period = after.clamp(Duration::from_secs(1), PERIOD_MAX);
    let init = move || (period, after, BTreeMap::new());
    Job::new(
        "access-archive",
        Placement::Voters,
        period,
        init,
        |state, run| {
            let ((period, after, progress), chains) = (state, Chains(run.service));
            Box::pin(async move {
                let archiver = Archiver {
                    chains,
                    objects: run.service.images.as_deref().ok_or("no object store")?,
                    period_ms: period.as_millis() as i64,
                    after_ms: after.as_millis() as i64,
                };
                // A broken chain delays no other.
                let mut result = Ok(Outcome::Done);
                for (id, anchor) in chains.counted(chains.anchors())?.0 {
                    let archived = archiver.archive(&anchor, progress.entry(id).or_insert(1));
                    result = chains.counted(archived.await).and(result);
                }
                result
            })
        },
    )
    .limited_to(PERIOD_MAX * 24)
}

struct Archiver<'a> {
    chains: Chains<'a>,
    objects: &'a Objects,
    period_ms: i64,
    after_ms: i64,
}

impl Archiver<'_> {
    async fn archive(&self, anchor: &ChainHead, next: &mut u64) -> Result<(), ChainError> {
        while let Some(joined) = self.gather(anchor, *next).await? {
            let (end, name) = (joined.next, joined.object_name());
            if !joined.is_archived() {
                if !joined.is_intact() {
                    return Err(ChainError::Damaged(joined.id(), end));
                }
                Box::pin(self.objects.put(&name, &joined.to_object()))
                    .await
                    .map_err(ChainError::store)?;
                self.chains
                    .blocking(|stores| stores.access.mark_archived(joined))
                    .await?;
            }
            *next = end;
        }
        Ok(())
    }

    /// The segments from `next` on that form one object, if they are old enough.
    async fn gather(
        &self,
        anchor: &ChainHead,
        next: u64,
    ) -> Result<Option<AccessSegment>, ChainError> {
        let anchored = |segment: &AccessSegment| segment.next <= anchor.next;
        let Some(mut joined) = self
            .chains
            .stored(anchor.id(), next)
            .await?
            .filter(anchored)
        else {
            return Ok(None);
        };
        let (period, mut bytes) = (self.period_of(&joined), joined.encoded_len());
        // A time far in the future came from a wrong clock, and must not hold up the chain.
        if self
            .chains
            .0
            .clock
            .now_ms()
            .abs_diff(period.saturating_mul(self.period_ms))
            < (self.after_ms + self.period_ms) as u64
        {
            return Ok(None);
        }
        while !joined.is_archived()
            && bytes < OBJECT_BYTES
            && let Some(later) = self
                .chains
                .stored(anchor.id(), joined.next)
                .await?
                .filter(anchored)
            && later.first == joined.next
            && self.period_of(&later) == period
        {
            bytes += later.encoded_len();
            joined.join(later);
        }
        Ok(Some(joined))
    }

    /// The period of the last record; 0 for an archived segment.
    fn period_of(&self, segment: &AccessSegment) -> i64 {
        segment
            .decoded(segment.next - 1)
            .next()
            .map_or(0, |(_, record)| record.time_ms / self.period_ms)
    }
}
