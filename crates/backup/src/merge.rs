//! Merges a stream's small segments, so that the number of objects follows the amount of data.
//!
//! The merged segment is written and read back before its parts are deleted. A reader that misses
//! a part lists the stream again, so no lock is needed.

use std::cmp::Reverse;
use std::ops::Range;

use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::error::{Result, or_damage};
use crate::manifest::CHUNK_BYTES;
use crate::stream::{range_of, segment_name};
use crate::{Repository, access};

/// Larger segments are left alone.
const SMALL_BYTES: u64 = 1 << 20;
const GROUP_MIN: usize = 4;
/// For small objects, whose cost is the round trip.
const CONCURRENCY: usize = 16;

type Sized = (Range<u64>, u64);

impl Repository {
    /// Merges segments in every stream, and returns how many objects it removed.
    pub async fn merge(&self) -> Result<usize> {
        let mut removed = 0;
        for directory in ["log"].into_iter().chain(access::DIRECTORIES) {
            for stream in self.directories(directory).await? {
                let sizes = self.sizes(&stream).await?.into_iter();
                let segments = sizes.filter_map(|(name, size)| Some((range_of(&name)?, size)));
                for group in groups(segments.collect()) {
                    // Damaged segments stay, for verification to report.
                    removed += or_damage(self.merge_group(&stream, group).await)?.unwrap_or(0);
                }
            }
        }
        Ok(removed)
    }

    async fn merge_group(&self, stream: &str, group: Vec<Range<u64>>) -> Result<usize> {
        let (start, mut records) = (group[0].start, Vec::new());
        let read = |segment| self.segment(stream, segment);
        let mut batches = stream::iter(group.clone()).map(read).buffered(CONCURRENCY);
        while let Some(batch) = batches.try_next().await? {
            let next = start + records.len() as u64;
            records.extend(batch.into_iter().filter(|it| it.0 >= next).map(|it| it.1));
        }
        let merged = self.put_segment(stream, start, records).await?;
        self.segment(stream, merged.clone()).await?;
        let parts = group.iter().filter(|part| **part != merged);
        let names = Vec::from_iter(parts.map(|part| segment_name(stream, part)));
        self.delete_all(&names).await?;
        Ok(names.len())
    }

    pub(crate) async fn delete_all(&self, names: &[String]) -> Result<()> {
        let delete = |name: String| async move { self.delete(&name).await };
        let deleted = stream::iter(names.to_vec()).map(delete);
        deleted.buffer_unordered(CONCURRENCY).try_collect().await
    }
}

/// Runs of small segments without a hole, each of about one chunk at most.
fn groups(mut segments: Vec<Sized>) -> Vec<Vec<Range<u64>>> {
    segments.retain(|(_, size)| *size < SMALL_BYTES);
    segments.sort_by_key(|(range, _)| (range.start, Reverse(range.end)));
    let (mut runs, mut end, mut bytes) = (Vec::<Vec<Sized>>::new(), 0, 0);
    for (range, size) in segments {
        if runs.is_empty() || range.start > end || bytes >= CHUNK_BYTES as u64 {
            runs.push(Vec::new());
            (end, bytes) = (range.end, 0);
        }
        (end, bytes) = (end.max(range.end), bytes + size);
        runs.last_mut()
            .into_iter()
            .for_each(|run| run.push((range.clone(), size)));
    }
    let trimmed = runs.into_iter().map(|run| {
        // A segment is rewritten only if that at least doubles it.
        let mut rest: u64 = run.iter().map(|it| it.1).sum();
        let is_settled = |(_, size): &Sized| {
            rest -= size;
            *size > rest
        };
        Vec::from_iter(run.into_iter().skip_while(is_settled).map(|it| it.0))
    });
    let is_run = |group: &Vec<Range<u64>>| {
        let reach = |end: u64, it: &Range<u64>| (it.start <= end).then_some(end.max(it.end));
        group.len() >= GROUP_MIN && group.iter().try_fold(group[0].start, reach).is_some()
    };
    trimmed.filter(is_run).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_month_of_small_segments_leaves_few_objects_and_little_rewriting() {
        let (mut segments, mut rewritten) = (Vec::<Sized>::new(), 0);
        let (rounds, per_round, size) = (4_320, 120, 200);
        for first in (0..rounds).map(|round| round * per_round) {
            segments.extend((first..first + per_round).map(|at| (at..at + 1, size)));
            for group in groups(segments.clone()) {
                let merged = group[0].start..group[group.len() - 1].end;
                segments.retain(|(it, _)| !merged.contains(&it.start));
                let bytes = (merged.end - merged.start) * size;
                segments.push((merged, bytes));
                rewritten += bytes;
            }
        }
        let bytes = rounds * per_round * size;
        assert!(
            segments.len() as u64 <= bytes / SMALL_BYTES + 10,
            "{}",
            segments.len()
        );
        assert!(rewritten < 8 * bytes, "{rewritten}");
    }

    #[test]
    fn a_group_never_spans_a_hole() {
        let segments = [0, 1, 2, 3, 5, 6, 7].map(|at| (at..at + 1, 100));
        assert_eq!(groups(segments.into()), [[0..1, 1..2, 2..3, 3..4]]);
    }
}
