//! Reads archived access chains. Verification and restore share this code, so they agree.

use std::collections::BTreeMap;

use banyan_storage::{AccessStore, SEGMENT_RECORDS_MAX};
use banyan_wire::internal_v1::{AccessSegment, ArchivedPayload, ChainHead};
use banyan_wire::record::access::ChainId;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use super::DIRECTORIES;
use crate::Repository;
use crate::error::{BackupError, Result, damaged, local, or_damage};
use crate::rotation::Rotation;
use crate::stream::Head;

/// The records that a rotating verification reads together.
const BLOCK_RECORDS: u64 = 10_000;
pub(super) const HEADS_CONCURRENCY: usize = 32;

/// The streams that hold one chain.
#[derive(Default)]
pub(crate) struct Chain {
    pub(crate) id: ChainId,
    streams: Vec<(String, Head)>,
    /// The number after the last record that the registry knows of.
    expected: u64,
    /// Why a head cannot be read, so that the chain's end is unknown.
    pub(crate) damage: Option<String>,
}

/// For each chain, the number after the last record that a repository must have.
#[derive(Default)]
pub(crate) struct Expected(BTreeMap<ChainId, u64>);

impl Expected {
    pub(crate) fn add(&mut self, id: ChainId, next: u64) {
        let known = self.0.entry(id).or_default();
        *known = next.max(*known);
    }

    /// Adds what a manifest or the log's head lists.
    pub(crate) fn add_all(&mut self, ends: &BTreeMap<String, u64>) {
        for (name, next) in ends {
            id_of(name).into_iter().for_each(|id| self.add(id, *next));
        }
    }

    pub(crate) fn add_entry(&mut self, payload: &ArchivedPayload) {
        let anchors = payload.anchors.iter().flat_map(|it| &it.anchors);
        for head in anchors.filter_map(|it| it.head.as_ref()) {
            self.add(head.id(), head.next);
        }
    }
}

impl Chain {
    /// The number after the last record that the heads announce.
    pub(crate) fn end(&self) -> u64 {
        self.streams.iter().map(|it| it.1.next).fold(1, u64::max)
    }

    /// Passes the records after `head` to `take`, and returns how many they were. Where one stream
    /// is damaged, the other is used. Reading stops without an error once `limit` is reached.
    pub(crate) async fn read(
        &self,
        repository: &Repository,
        mut head: ChainHead,
        limit: u64,
        mut take: impl FnMut(Vec<AccessSegment>) -> Result<()>,
    ) -> Result<u64> {
        let (mut count, mut lost) = (0, 0);
        loop {
            let (from, mut failure) = (head.next, None);
            for (stream, known) in &self.streams {
                let mut reader = repository.read(stream.clone(), known, head.next).await?;
                loop {
                    let batch = or_damage(reader.next().await)?;
                    let Ok(Some(batch)) = batch.inspect_err(|it| failure = Some(it.clone())) else {
                        break;
                    };
                    let segments = batch.chunks(SEGMENT_RECORDS_MAX).map(|chunk| {
                        let records = chunk.iter().map(|(_, it)| it.payload.clone());
                        let mut segment = head.extend(records.collect());
                        (head, segment.lost) = (segment.end(), std::mem::take(&mut lost));
                        segment
                    });
                    take(segments.collect())?;
                    count += batch.len() as u64;
                    if count >= limit {
                        return Ok(count);
                    }
                }
            }
            if head.next >= self.end().max(self.expected) {
                return Ok(count);
            }
            if head.next == from {
                let gaps = self.streams.iter().filter_map(|it| it.1.gap_at(from));
                let gap = gaps.min_by_key(|gap| gap.entries.end);
                let Some(gap) = gap.filter(|_| failure.is_none()) else {
                    let name = format!("access chain {}", self.id);
                    let missing = || damaged(&name, format!("record {from} is missing"));
                    return Err(failure.map_or_else(missing, BackupError::Damaged));
                };
                lost += gap.entries.end - from;
                head = self.id.at(gap.entries.end, gap.hash.clone().into());
            }
        }
    }

    /// Reads the records that are due, or all. The repository has `total` access records.
    pub(crate) async fn verify(
        &self,
        repository: &Repository,
        sample: Option<Rotation>,
        total: u64,
    ) -> Result<()> {
        if let Some(cause) = &self.damage {
            return Err(BackupError::Damaged(cause.clone()));
        }
        let size = sample.map_or(u64::MAX, |_| BLOCK_RECORDS);
        let firsts = std::iter::successors(Some(1_u64), |it| it.checked_add(size));
        for first in firsts.take_while(|it| *it == 1 || *it < self.end()) {
            let key = self.id.chain ^ first;
            if sample.is_none_or(|it| it.is_due(key, total / BLOCK_RECORDS)) {
                let head = self.id.at(first, Default::default());
                self.read(repository, head, size, |_| Ok(())).await?;
            }
        }
        self.check_end(repository).await
    }

    /// Checks that the chain reaches what the registry knows of, without reading its records.
    pub(crate) async fn check_end(&self, repository: &Repository) -> Result<()> {
        if self.end() < self.expected {
            // A head can lag behind its segments.
            let head = self.id.at(self.end(), Default::default());
            self.read(repository, head, u64::MAX, |_| Ok(())).await?;
        }
        Ok(())
    }
}

impl Repository {
    /// Appends to `store` the records that it lacks. Returns their number, and the damage found.
    pub(crate) async fn load_chains(
        &self,
        chains: &[Chain],
        store: &AccessStore,
    ) -> Result<(u64, Vec<String>)> {
        let (mut count, mut damage) = (0, Vec::new());
        for chain in chains {
            let head = store.heads().map_err(local)?.of(chain.id);
            let append = |segments: Vec<AccessSegment>| {
                count += segments
                    .iter()
                    .map(|it| it.records.len() as u64)
                    .sum::<u64>();
                store.append(segments).map(drop).map_err(local)
            };
            damage.extend(or_damage(chain.read(self, head, u64::MAX, append).await)?.err());
        }
        Ok((count, damage))
    }

    /// The chains that are archived or expected. Reads one head per stream.
    pub(crate) async fn chains(&self, expected: Expected) -> Result<Vec<Chain>> {
        let mut chains = BTreeMap::<ChainId, Chain>::new();
        let mut streams = Vec::new();
        for directory in DIRECTORIES {
            streams.extend(self.directories(directory).await?);
        }
        let read = |stream: String| async move {
            let head = self.head_or_guess(&stream).await?;
            Ok::<_, BackupError>((stream, head))
        };
        let mut heads = stream::iter(streams).map(read).buffered(HEADS_CONCURRENCY);
        while let Some((stream, head)) = heads.try_next().await? {
            if let (Some(id), Some((head, damage))) = (id_of(&stream), head) {
                let chain = chains.entry(id).or_default();
                chain.streams.push((stream, head));
                chain.damage = damage.or(chain.damage.take());
            }
        }
        for (id, next) in expected.0 {
            chains.entry(id).or_default().expected = next;
        }
        Ok(chains
            .into_iter()
            .map(|(id, it)| Chain { id, ..it })
            .collect())
    }
}

pub(super) fn name_of(id: ChainId) -> String {
    format!("{}.{:016x}", id.node, id.chain)
}

pub(super) fn stream_of(directory: &str, id: ChainId) -> String {
    format!("{directory}/{}", name_of(id))
}

pub(super) fn id_of(stream: &str) -> Option<ChainId> {
    let (node, chain) = stream.rsplit('/').next()?.split_once('.')?;
    Some(ChainId {
        node: node.parse().ok()?,
        chain: u64::from_str_radix(chain, 16).ok()?,
    })
}
