//! Async access to this node's copy of the chains.

use std::sync::atomic::Ordering;

use banyan_consensus::DiskSpace;
use banyan_domain::{FeatureLevel, View as _};
use banyan_storage::{ChainError, Stores};
use banyan_wire::internal_v1::{AccessSegment, ChainHead};
use banyan_wire::record::access::{ChainId, Heads};
use prost::Message as _;

use crate::Service;
use crate::pipeline::erased::spawn_blocking;

/// A shipment takes no further segment once it has this size.
pub(super) const SHIPMENT_BYTES: usize = 512 << 10;

/// A view of one node's stores.
#[derive(Clone, Copy)]
pub(super) struct Chains<'a>(pub(super) &'a Service);

impl Chains<'_> {
    /// Until the upgrade is finalized, a node may return to a release that cannot ship.
    pub(super) fn enabled(self) -> Result<bool, ChainError> {
        let features = self
            .0
            .stores
            .state
            .view()?
            .features()
            .map_err(ChainError::store)?;
        Ok(features.level >= FeatureLevel::RELEASE_0_2)
    }

    /// Whether this node keeps an access store.
    pub(super) fn are_stored_here(self) -> bool {
        let members = self.0.consensus.status().members;
        members
            .get(&self.0.facts.id)
            .is_some_and(|it| it.votes || it.member.voter)
    }

    pub(super) fn anchors(self) -> Result<Heads, ChainError> {
        self.0
            .stores
            .state
            .view()?
            .access_anchors()
            .map_err(ChainError::store)
    }

    pub(super) async fn blocking<T: Send + 'static>(
        self,
        work: impl FnOnce(&Stores) -> Result<T, ChainError> + Send + 'static,
    ) -> Result<T, ChainError> {
        let stores = self.0.stores.clone();
        spawn_blocking(move || work(&stores))
            .await
            .map_err(ChainError::store)?
    }

    pub(super) async fn heads(self) -> Result<Heads, ChainError> {
        self.blocking(|stores| stores.access.heads()).await
    }

    pub(super) async fn append(self, segments: Vec<AccessSegment>) -> Result<Heads, ChainError> {
        if !segments.is_empty() && self.0.consensus.disk_space() != DiskSpace::Enough {
            return Err(ChainError::store("the voter is low on disk space"));
        }
        self.blocking(|stores| stores.access.append(segments)).await
    }

    /// The segment that holds a record, or else the next one. It may be archived.
    pub(super) async fn stored(
        self,
        id: ChainId,
        sequence: u64,
    ) -> Result<Option<AccessSegment>, ChainError> {
        self.blocking(move |stores| stores.access.segment(id, sequence))
            .await
    }

    /// The same with its records. Fails if records are missing that were not declared lost.
    pub(super) async fn load(
        self,
        id: ChainId,
        sequence: u64,
    ) -> Result<AccessSegment, ChainError> {
        match self.stored(id, sequence).await? {
            None => Err(ChainError::Missing(id, sequence.saturating_add(1))),
            Some(it) if it.first.saturating_sub(it.lost) > sequence => {
                Err(ChainError::Missing(id, it.first))
            }
            Some(it) => banyan_backup::with_records(it, self.0.images.as_deref()).await,
        }
    }

    /// One shipment of what this store has and another lacks. A broken chain delays no other.
    pub(super) async fn lacking(self, ours: &Heads, theirs: &Heads) -> Vec<AccessSegment> {
        let (mut segments, mut bytes) = (Vec::new(), 0);
        for (id, end) in &ours.0 {
            let mut head = theirs.of(*id);
            while head.next < end.next && bytes < SHIPMENT_BYTES {
                match self.following(&head).await {
                    Ok(segment) => {
                        (head, bytes) = (segment.end(), bytes + segment.encoded_len());
                        segments.push(segment);
                    }
                    Err(error) => {
                        self.report(&error);
                        break;
                    }
                }
            }
        }
        segments
    }

    /// The segment that continues a head.
    pub(super) async fn following(self, head: &ChainHead) -> Result<AccessSegment, ChainError> {
        let segment = self
            .load(head.id(), head.next)
            .await?
            .starting_at(head.next);
        if segment.first == head.next && segment.start() != *head {
            return Err(ChainError::Fork(head.id(), head.next));
        }
        Ok(segment)
    }

    /// Counts a failure that ends a job's run. The driver logs it.
    pub(super) fn counted<T>(self, result: Result<T, ChainError>) -> Result<T, String> {
        result.map_err(|error| {
            self.0.metrics.access.failures.inc();
            error.to_string()
        })
    }

    /// Counts a failure that a job works around, and logs at most one a minute.
    pub(super) fn report(self, error: &ChainError) {
        self.0.metrics.access.failures.inc();
        let minute = self.0.clock.now_ms() / 60_000;
        if self
            .0
            .shipping
            .logged_minute
            .swap(minute, Ordering::Relaxed)
            != minute
        {
            tracing::warn!(%error, "cannot ship, anchor or archive access records");
        }
    }
}
