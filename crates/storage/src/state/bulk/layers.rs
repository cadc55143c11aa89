//! The state during an import: segments in memory, above a snapshot of RocksDB.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::iter;
use std::rc::Rc;
use std::sync::Arc;

use banyan_domain::ViewFault;
use rocksdb::{DBRawIterator, ReadOptions};

use super::forecast::Forecast;
use super::segment::{Change, Segment};
use super::summary::{Probe, Summary};
use crate::state::records::{Records, Snapshot, is_one_record, open, unread};
use crate::state::schema::{self, Family};

/// A sealed value, or none if the key is absent.
type Found = Option<Rc<[u8]>>;

/// The snapshot may already hold the oldest segments, which then hide only their own copies.
pub(super) struct Layers<'a> {
    summary: &'a Summary,
    forecast: &'a Forecast,
    /// Newest first.
    segments: Vec<&'a Segment>,
    snapshot: &'a Snapshot,
    /// Kept between scans of one record, because making an iterator costs more than moving one.
    iterators: [Cell<Option<DBRawIterator<'a>>>; Family::ALL.len()],
    /// Earlier searches, because some keys are read by every command.
    found: RefCell<BTreeMap<Vec<u8>, Found>>,
}

impl<'a> Layers<'a> {
    pub(super) fn new(
        summary: &'a Summary,
        forecast: &'a Forecast,
        oldest_first: impl DoubleEndedIterator<Item = &'a Arc<Segment>>,
        snapshot: &'a Snapshot,
    ) -> Self {
        Self {
            summary,
            forecast,
            segments: oldest_first.rev().map(AsRef::as_ref).collect(),
            snapshot,
            iterators: Default::default(),
            found: RefCell::default(),
        }
    }

    fn search(&self, family: Family, key: &[u8]) -> Result<Found, ViewFault> {
        if let Some(found) = self.found.borrow().get(key) {
            return Ok(found.clone());
        }
        let segments = Segment::candidates(&self.segments, family, key, key);
        let mut nearest = segments.filter_map(|it| it.seek(family, key).next());
        let found: Found = match nearest.find(|it| it.key == key) {
            Some(change) => change.value.map(Rc::from),
            None => self.snapshot.sealed(family, key)?.as_deref().map(Rc::from),
        };
        self.found.borrow_mut().insert(key.to_vec(), found.clone());
        Ok(found)
    }

    /// An iterator that stops at the end of the record to which it is moved.
    fn record_iterator(&self, family: Family) -> DBRawIterator<'a> {
        self.iterators[family.place()].take().unwrap_or_else(|| {
            let (reader, mut options) = (self.snapshot.reader(), ReadOptions::default());
            options.set_prefix_same_as_start(true);
            let family = reader.family(family);
            reader.snapshot.raw_iterator_cf_opt(family, options)
        })
    }

    /// The newest change of each key in a range, in order.
    fn changes(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
    ) -> impl Iterator<Item = Change<'a>> {
        let mut ranges = Vec::new();
        for segment in Segment::candidates(&self.segments, family, from, until) {
            let range = segment.seek(family, from);
            let mut range = range.take_while(move |it| it.key < until).peekable();
            if range.peek().is_some() {
                ranges.push(range);
            }
        }
        iter::from_fn(move || {
            // Of equal keys this takes the first, which is the newest.
            let heads = ranges.iter_mut().filter_map(|it| it.peek().copied());
            let next = heads.min_by_key(|it| it.key)?;
            for range in &mut ranges {
                range.next_if(|it| it.key == next.key);
            }
            Some(next)
        })
    }
}

impl Records for Layers<'_> {
    fn get<T>(
        &self,
        family: Family,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Result<T, ViewFault>,
    ) -> Result<Option<T>, ViewFault> {
        if key.first() == Some(&schema::KEY)
            && let Some(first) = Probe::of(&self.summary.hasher, key)
        {
            self.summary.prefetch(self.forecast.begin(&first));
        }
        let searched;
        let found = if let Some(found) = self.summary.get(family, key) {
            found
        } else if let Some(plain) = self.summary.links.get(key) {
            return decode(&plain).map(Some);
        } else {
            searched = self.search(family, key)?;
            searched.as_deref()
        };
        found.map(|it| decode(open(key, it)?)).transpose()
    }

    fn scan(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        if self.summary.excludes_range(family, from, until) {
            return Ok(());
        }
        if let Some(keys) = self.summary.links.range(from, until) {
            for key in &keys {
                if !visit(key, &[])? {
                    break;
                }
            }
            return Ok(());
        }
        let mut changes = self.changes(family, from, until).peekable();
        // Both iterators are bounded. An unbounded one would step over every key of a run that was
        // written after the snapshot, in search of one that it may show.
        let is_kept = is_one_record(family, from, until);
        let mut stored = if is_kept {
            let mut stored = self.record_iterator(family);
            stored.seek(from);
            stored
        } else {
            self.snapshot.seek(family, from, until)
        };
        loop {
            stored.status().map_err(|error| unread(&error))?;
            let row = stored.item().filter(|(key, _)| *key < until);
            let change = changes.next_if(|it| row.is_none_or(|(key, _)| it.key <= key));
            let (key, value) = match (change, row) {
                (Some(change), _) => (change.key, change.value),
                (None, Some((key, value))) => (key, Some(value)),
                (None, None) => break,
            };
            if let Some(value) = value
                && !visit(key, open(key, value)?)?
            {
                break;
            }
            if row.is_some_and(|row| row.0 == key) {
                stored.next();
            }
        }
        if is_kept {
            self.iterators[family.place()].set(Some(stored));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use rocksdb::perf::{PerfContext, PerfMetric, PerfStatsLevel, set_perf_stats};

    use super::*;
    use crate::lock::Hold;
    use crate::options::StoreOptions;
    use crate::state::cache::KeyHasher;
    use crate::state::generation::Generation;

    #[test]
    fn a_scan_skips_no_later_writes_outside_its_range() {
        let (root, options) = (tempfile::tempdir().unwrap(), StoreOptions::default());
        let shared = options.share(Hold::take(root.path()).unwrap(), Default::default());
        let generation = Generation::open(root.path(), 1, &options, &shared.unwrap());
        let generation = Arc::new(generation.unwrap());
        let summary = Summary::of(&generation, KeyHasher::default(), 0).unwrap();
        let snapshot = Snapshot::of(Arc::clone(&generation)).unwrap();
        let forecast = Forecast::default();
        let layers = Layers::new(&summary, &forecast, iter::empty(), &snapshot);
        set_perf_stats(PerfStatsLevel::EnableCount);
        let mut counters = PerfContext::default();
        for (family, tag) in [
            (Family::Versions, schema::VERSION),
            (Family::Indexes, schema::NAME),
        ] {
            let key = |record: u64, last: u8| [&[tag][..], &record.to_be_bytes(), &[last]].concat();
            let handle = generation.family(family).unwrap();
            for record in 0..100 {
                generation.db.put_cf(handle, key(record, 1), b"").unwrap();
            }
            for record in [50, 3, 7] {
                counters.reset();
                let (from, until) = (key(record, 0), key(record, 9));
                layers.scan(family, &from, &until, |_, _| Ok(true)).unwrap();
                let skipped = counters.metric(PerfMetric::InternalRecentSkippedCount);
                assert_eq!(skipped, 1, "{family:?}, record {record}");
            }
        }
    }
}
