//! What a view of the state reads from: stored keys and values as of one moment, wherever they lie.
//!
//! A node reads from a snapshot of RocksDB. The simulation reads from memory, through the same views, the same keys and the same codec.

use std::sync::Arc;

use banyan_domain::{PersonId, PersonVersion, VersionNumber, ViewFault};
use rocksdb::{DBPinnableSlice, DBRawIterator, ReadOptions};

use super::generation::{Generation, OwnedReader, Reader};
use super::iterators::RecordIterators;
use super::schema::Family;
use crate::codec::{self, CodecError, Kind};
use crate::fault::{DatabaseError, Fault};
use crate::options::RECORD_PREFIX_BYTES;

/// Where a [`Records::skip_scan`] continues.
#[derive(Debug)]
pub enum Step {
    Next,
    /// At this later key, or the first one after it.
    Seek(Vec<u8>),
    Stop,
}

/// Stored keys and values as of one moment.
pub trait Records {
    /// The plain value under a key, decoded; none if there is no such key.
    ///
    /// # Errors
    /// [`ViewFault`]: the value cannot be read or opened, or `decode` refuses it.
    fn get<T>(
        &self,
        family: Family,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Result<T, ViewFault>,
    ) -> Result<Option<T>, ViewFault>;

    /// Calls `visit` with keys and plain values from `from` to before `until`, in the order of the keys, until it returns false.
    ///
    /// # Errors
    /// [`ViewFault`]: a value cannot be read or opened, or `visit` refuses it.
    fn scan(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
        visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault>;

    /// As [`Self::scan`], but `visit` can skip keys.
    fn skip_scan(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<Step, ViewFault>,
    ) -> Result<(), ViewFault> {
        let mut step = Step::Seek(from.to_vec());
        while let Step::Seek(from) = std::mem::replace(&mut step, Step::Stop) {
            self.scan(family, &from, until, |key, plain| {
                step = visit(key, plain)?;
                Ok(matches!(step, Step::Next))
            })?;
        }
        Ok(())
    }

    /// The newest version of a person where it has been read already: what a scan would find. None says nothing.
    fn read_ahead(&self, _person: PersonId) -> Option<&PersonVersion> {
        None
    }

    /// As [`Self::read_ahead`], for any version.
    fn read_ahead_at(&self, _person: PersonId, _version: VersionNumber) -> Option<&PersonVersion> {
        None
    }
}

/// A snapshot of RocksDB.
pub struct Snapshot {
    iterators: RecordIterators,
    one_pass: bool,
}

impl std::fmt::Debug for Snapshot {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Snapshot").finish_non_exhaustive()
    }
}

impl Snapshot {
    pub(super) fn of(generation: Arc<Generation>) -> Result<Self, Fault> {
        Ok(Self {
            iterators: RecordIterators::of(OwnedReader::of(generation)?),
            one_pass: false,
        })
    }

    pub(super) fn for_one_pass(mut self) -> Self {
        self.one_pass = true;
        self
    }

    pub(super) fn reader(&self) -> &Reader<'_> {
        self.iterators.reader()
    }

    /// Sets whether reads of records reuse their iterators, which pin memtables. The caller must
    /// turn that off or drop the snapshot within moments.
    pub(super) fn set_reuse(&self, reuses: bool) {
        self.iterators.set_reuse(reuses);
    }

    pub(super) fn seek(&self, family: Family, from: &[u8], until: &[u8]) -> DBRawIterator<'_> {
        self.seek_with(ReadOptions::default(), family, from, until)
    }

    fn seek_with(
        &self,
        mut options: ReadOptions,
        family: Family,
        from: &[u8],
        until: &[u8],
    ) -> DBRawIterator<'_> {
        let reader = self.reader();
        options.set_iterate_upper_bound(until);
        options.set_prefix_same_as_start(is_one_record(family, from, until));
        options.fill_cache(!self.one_pass);
        let mut iterator = reader
            .snapshot
            .raw_iterator_cf_opt(reader.family(family), options);
        iterator.seek(from);
        iterator
    }

    /// The value under a key, as it is stored.
    pub(super) fn sealed(
        &self,
        family: Family,
        key: &[u8],
    ) -> Result<Option<DBPinnableSlice<'_>>, ViewFault> {
        let reader = self.reader();
        reader
            .db
            .get_pinned_cf_opt(reader.family(family), key, &reader.options)
            .map_err(|error| unread(&error))
    }
}

impl Records for Snapshot {
    fn get<T>(
        &self,
        family: Family,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Result<T, ViewFault>,
    ) -> Result<Option<T>, ViewFault> {
        let found = self.sealed(family, key)?;
        found.map(|value| decode(open(key, &value)?)).transpose()
    }

    fn scan(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
        visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        if !is_one_record(family, from, until) {
            let mut options = ReadOptions::default();
            if self.one_pass {
                options.set_readahead_size(1 << 20);
            }
            let mut iterator = self.seek_with(options, family, from, until);
            return visit_until(&mut iterator, until, visit);
        }
        if self.one_pass {
            return visit_until(&mut self.seek(family, from, until), until, visit);
        }
        self.iterators.lend(family, |iterator| {
            iterator.seek(from);
            visit_until(iterator, until, visit)
        })
    }

    /// Keeps one iterator, whose later seeks mostly stay in the blocks that it holds.
    fn skip_scan(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<Step, ViewFault>,
    ) -> Result<(), ViewFault> {
        let mut iterator = self.seek(family, from, until);
        while let Some((key, value)) = iterator.item() {
            match visit(key, open(key, value)?)? {
                Step::Next => iterator.next(),
                Step::Seek(key) => iterator.seek(key),
                Step::Stop => break,
            }
        }
        iterator.status().map_err(|error| unread(&error))
    }
}

/// Whether a range lies within the versions of one person or household.
pub(super) fn is_one_record(family: Family, from: &[u8], until: &[u8]) -> bool {
    let record = from.get(..RECORD_PREFIX_BYTES);
    matches!(family, Family::Versions | Family::Households)
        && record.is_some_and(|it| until.starts_with(it))
}

fn visit_until(
    iterator: &mut DBRawIterator<'_>,
    until: &[u8],
    mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
) -> Result<(), ViewFault> {
    while let Some((key, value)) = iterator.item() {
        if key >= until || !visit(key, open(key, value)?)? {
            return Ok(());
        }
        iterator.next();
    }
    iterator.status().map_err(|error| unread(&error))
}

/// What RocksDB says of a read that has failed: a block that fails its checksum is damage.
pub(super) fn unread(error: &rocksdb::Error) -> ViewFault {
    let words = DatabaseError::from(error).to_string();
    match error.kind() {
        rocksdb::ErrorKind::Corruption => ViewFault::Damaged(words),
        _ => ViewFault::Unreadable(words),
    }
}

/// The plain value that was stored under `key`.
///
/// # Errors
/// [`ViewFault`]: it was stored under another key, or is damaged, or was written by a codec that this release does not know.
pub fn open<'a>(key: &[u8], value: &'a [u8]) -> Result<&'a [u8], ViewFault> {
    codec::open(Kind::StateValue, key, value).map_err(|error| {
        // The tag says which record it is; the rest of the key may be a person's number.
        let tag = key.first().copied().unwrap_or_default();
        let text = format!("record with tag {tag:#04x}: {error}");
        match error {
            CodecError::Version { .. } => ViewFault::Unreadable(text),
            CodecError::Short { .. } | CodecError::Checksum { .. } => ViewFault::Damaged(text),
        }
    })
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::lock::Hold;
    use crate::options::StoreOptions;
    use crate::state::schema::version_key;
    use crate::state::shared_view::SharedView;

    const PERSONS: usize = 40;

    fn versions(snapshot: &Snapshot, person: usize) -> usize {
        let [from, until] =
            [u32::MAX, 0].map(|it| version_key(PersonId(person as u64), VersionNumber(it)));
        let mut count = 0;
        let visit = |_: &[u8], _: &[u8]| {
            count += 1;
            Ok(true)
        };
        snapshot
            .scan(Family::Versions, &from, &until, visit)
            .unwrap();
        count
    }

    #[test]
    fn one_iterator_serves_a_shared_view_until_it_is_replaced() {
        let root = tempfile::tempdir().unwrap();
        let options = StoreOptions::default();
        let shared = options.share(Hold::take(root.path()).unwrap(), Default::default());
        let generation = Generation::open(root.path(), 1, &options, &shared.unwrap());
        let generation = Arc::new(generation.unwrap());
        let family = generation.family(Family::Versions).unwrap();
        let (mut rng, mut counts) = (ChaCha8Rng::seed_from_u64(1), [0_usize; PERSONS]);
        let (latest, mut views) = (SharedView::default(), Vec::new());
        for _ in 0..5 {
            generation.db.flush_cf(family).unwrap();
            for _ in 0..15 {
                let person = rng.random_range(0..PERSONS);
                counts[person] += 1;
                let key = version_key(
                    PersonId(person as u64),
                    VersionNumber(counts[person] as u32),
                );
                let value = codec::seal(Kind::StateValue, &key, b"version");
                generation.db.put_cf(family, key, value).unwrap();
            }
            views.push((latest.of(Arc::clone(&generation)).unwrap(), counts));
            for (at, (view, expected)) in views.iter().enumerate() {
                for _ in 0..100 {
                    let person = rng.random_range(0..PERSONS);
                    assert_eq!(versions(&view.records, person), expected[person]);
                }
                let is_latest = at + 1 == views.len();
                assert_eq!(view.records.iterators.idle_count(), usize::from(is_latest));
            }
        }
        latest.release();
        assert_eq!(views[4].0.records.iterators.idle_count(), 0);
    }
}
