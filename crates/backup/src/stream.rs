//! Append-only streams of numbered records: the log archive and the access records.
//!
//! A stream is a directory of segments named `START-END`, with `END` exclusive, and a `head` that is
//! written after them and reveals lost segments. Several nodes may append the same committed
//! entries, and small segments are merged, so segments can overlap and the head can lag.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use banyan_wire::internal_v1::{ArchiveSegment, ArchivedRecord};
use futures::stream::{self, BoxStream, StreamExt as _};
use prost::Message as _;
use serde::{Deserialize, Serialize};

use crate::error::{BackupError, Result, damaged, or_damage};
use crate::repository::{CONCURRENCY, Repository};

pub(crate) type Batch = Vec<(u64, ArchivedRecord)>;

/// Release 0.2 wrote only the first four fields.
#[derive(Debug, Default, Clone, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Head {
    /// The number of the next record.
    pub(crate) next: u64,
    /// The log has every write that was acknowledged before this time.
    pub(crate) complete_ms: i64,
    /// The time of the registry's first command, which tells clusters of one name apart.
    pub(crate) origin: Option<i64>,
    pub(crate) gaps: Vec<Gap>,
    /// The hash of the last log entry, or of the access chain; empty if it is unknown.
    pub(crate) last: Vec<u8>,
    /// The log index and time of a recent command. Its audit record outlives the log.
    pub(crate) witness: Option<(u64, i64)>,
    /// How often the log's writer rewrites the head.
    pub(crate) interval_ms: u64,
    /// For each access chain, the number after the last record that the log's writer has archived.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) access: BTreeMap<String, u64>,
}

impl Head {
    pub(crate) fn gap_at(&self, number: u64) -> Option<&Gap> {
        self.gaps.iter().find(|gap| gap.entries.contains(&number))
    }
}

/// Entries that were purged before they were archived. In the log, a backup follows each gap.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Gap {
    pub(crate) entries: Range<u64>,
    /// The head's time before the gap.
    pub(crate) complete_ms: i64,
    /// For access records, the chain's hash after the gap.
    #[serde(default)]
    pub(crate) hash: Vec<u8>,
}

/// The consecutive records of a stream from some number on.
pub(crate) struct Reader<'a> {
    repository: &'a Repository,
    stream: String,
    next: u64,
    batches: BoxStream<'a, (Range<u64>, Result<Batch>)>,
    /// The starts and ends of the segments that could not be read.
    pub(crate) unreadable: BTreeSet<(u64, u64)>,
    /// The number after the last record that the listed segments hold without a hole.
    pub(crate) listed_end: u64,
    /// The number after the last record that should be there.
    pub(crate) end: u64,
    /// As in [`Head`], for the records up to `end`.
    pub(crate) complete_ms: i64,
}

impl Reader<'_> {
    /// Fails if a record before `end` cannot be read.
    pub(crate) async fn next(&mut self) -> Result<Option<Batch>> {
        let (mut failure, mut listed_again) = (None, false);
        loop {
            match self.batches.next().await {
                Some((segment, Ok(mut batch))) => {
                    batch.retain(|(number, _)| *number >= self.next);
                    self.next = segment.end;
                    return Ok(Some(batch));
                }
                Some((segment, Err(error @ BackupError::Damaged(_)))) => {
                    self.unreadable.insert((segment.start, segment.end));
                    failure.get_or_insert(error);
                }
                Some((_, Err(error))) => return Err(error),
                None if self.next >= self.end => return Ok(None),
                None if listed_again => {
                    let missing =
                        || damaged(&self.stream, format!("record {} is missing", self.next));
                    return Err(failure.unwrap_or_else(missing));
                }
                None => {}
            }
            // The segment may have been merged into another meanwhile.
            self.plan().await?;
            listed_again = true;
        }
    }

    async fn plan(&mut self) -> Result<()> {
        let (repository, stream) = (self.repository, self.stream.clone());
        let mut segments = repository.segments(&stream).await?;
        segments.retain(|it| !self.unreadable.contains(&(it.start, it.end)));
        let plan = cover(segments, self.next);
        self.listed_end = plan.last().map_or(self.next, |segment| segment.end);
        let fetch = move |segment: Range<u64>| {
            let stream = stream.clone();
            async move { (segment.clone(), repository.segment(&stream, segment).await) }
        };
        self.batches = stream::iter(plan).map(fetch).buffered(CONCURRENCY).boxed();
        Ok(())
    }
}

impl Repository {
    pub(crate) async fn head(&self, stream: &str) -> Result<Option<Head>> {
        self.find_json(&format!("{stream}/head")).await
    }

    /// A stream's head or, with the cause, what its segments show of a head that cannot be read.
    /// `None` if the stream has no objects.
    pub(crate) async fn head_or_guess(
        &self,
        stream: &str,
    ) -> Result<Option<(Head, Option<String>)>> {
        let cause = match or_damage(self.head(stream).await)? {
            Ok(Some(head)) => return Ok(Some((head, None))),
            Ok(None) => None,
            Err(cause) => Some(cause),
        };
        let next = self.segments(stream).await?.iter().map(|it| it.end).max();
        if next.is_none() && cause.is_none() {
            return Ok(None);
        }
        let head = Head {
            next: next.unwrap_or(0),
            ..Default::default()
        };
        Ok(Some((head, cause.or_else(|| Some(missing_head(stream))))))
    }

    /// Like [`Repository::head_or_guess`], for a stream that must exist.
    pub(crate) async fn required_head(&self, stream: &str) -> Result<(Head, Option<String>)> {
        let found = self.head_or_guess(stream).await?;
        Ok(found.unwrap_or_else(|| (Head::default(), Some(missing_head(stream)))))
    }

    pub(crate) async fn put_head(&self, stream: &str, head: &Head) -> Result<()> {
        self.put_json(&format!("{stream}/head"), head).await
    }

    pub(crate) async fn append(
        &self,
        stream: &str,
        head: &mut Head,
        records: Vec<ArchivedRecord>,
    ) -> Result<()> {
        let end = self.put_segment(stream, head.next, records).await?.end;
        head.next = end;
        self.put_head(stream, head).await
    }

    pub(crate) async fn put_segment(
        &self,
        stream: &str,
        start: u64,
        records: Vec<ArchivedRecord>,
    ) -> Result<Range<u64>> {
        let range = start..start + records.len() as u64;
        let segment = ArchiveSegment { records }.encode_to_vec();
        self.put(&segment_name(stream, &range), &segment).await?;
        Ok(range)
    }

    pub(crate) async fn segment(&self, stream: &str, range: Range<u64>) -> Result<Batch> {
        let name = segment_name(stream, &range);
        let segment = ArchiveSegment::decode(&self.get(&name).await?[..]);
        let records = segment.map_err(|error| damaged(&name, error))?.records;
        Ok(range.zip(records).collect())
    }

    pub(crate) async fn segments(&self, stream: &str) -> Result<Vec<Range<u64>>> {
        let names = self.names(stream).await?;
        Ok(names.iter().filter_map(|name| range_of(name)).collect())
    }

    /// Reads from `from` to the head, or to the next gap. Read the head first.
    pub(crate) async fn read(&self, stream: String, head: &Head, from: u64) -> Result<Reader<'_>> {
        let mut reader = Reader {
            repository: self,
            stream,
            next: from,
            batches: stream::empty().boxed(),
            unreadable: BTreeSet::new(),
            listed_end: from,
            end: head.next,
            complete_ms: head.complete_ms,
        };
        reader.plan().await?;
        let listed = reader.listed_end;
        let gaps = head.gaps.iter().filter(|gap| gap.entries.end > listed);
        if let Some(gap) = gaps.min_by_key(|gap| gap.entries.start) {
            (reader.end, reader.complete_ms) = (gap.entries.start, gap.complete_ms);
        }
        reader.end = reader.end.max(listed);
        Ok(reader)
    }
}

fn missing_head(stream: &str) -> String {
    damaged(&format!("{stream}/head"), "object not found").to_string()
}

pub(crate) fn segment_name(stream: &str, range: &Range<u64>) -> String {
    format!("{stream}/{}-{}", range.start, range.end)
}

/// The record numbers in a segment's name.
pub(crate) fn range_of(name: &str) -> Option<Range<u64>> {
    let (start, end) = name.rsplit('/').next()?.split_once('-')?;
    Some(start.parse().ok()?..end.parse().ok()?)
}

/// The segments that hold consecutive records from `next` on. Merged ones are preferred.
pub(crate) fn cover(mut segments: Vec<Range<u64>>, mut next: u64) -> Vec<Range<u64>> {
    segments.sort_by_key(|segment| (segment.start, Reverse(segment.end)));
    segments.retain(|segment| {
        let continues = segment.contains(&next);
        if continues {
            next = segment.end;
        }
        continues
    });
    segments
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn overlapping_segments_yield_each_record_once_up_to_the_first_hole(
            bounds in prop::collection::vec((0..40_u64, 0..12_u64), 0..20),
            from in 0..20_u64,
        ) {
            let names = bounds.iter().map(|(at, count)| format!("log/0.1/{at}-{}", at + count));
            let plan = cover(names.map(|name| range_of(&name).unwrap()).collect(), from);
            let firsts = [from].into_iter().chain(plan.iter().map(|it| it.end));
            prop_assert!(plan.iter().zip(firsts).all(|(segment, first)| segment.contains(&first)));
            let read = from..plan.last().map_or(from, |it| it.end);
            let held = |n: &u64| bounds.iter().any(|(at, count)| (*at..at + count).contains(n));
            prop_assert!(read.eq((from..).take_while(held)));
        }
    }
}
