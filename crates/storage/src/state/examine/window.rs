//! Consecutive persons of the pass through the versions, with what the rules will read about them.
//!
//! The rules read a person's history, relatives, household and registers by key. Families are
//! mostly registered together, so the pass has just decoded most of those versions, and a few scans
//! fetch the rest. Any other read goes to the state.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, Range};

use banyan_domain::cards::CardKey;
use banyan_domain::sharing::directory::DirectoryKey;
use banyan_domain::{PersonId, PersonVersion, VersionNumber, ViewFault};

use super::Whole;
use super::expected::Entry;
use crate::state::records::{Records, Step};
use crate::state::schema::{self, Family, cards, directory};

/// Versions that fill a window.
const VERSIONS: u32 = 512;
/// Bytes after which a scan leaves its remaining ranges to the state.
const SCAN_BYTES_MAX: usize = 256 << 10;

/// The keys that `open_work` reads for every person. Each kind is in the order of persons.
const REGISTER_KEYS: [fn(PersonId) -> Vec<u8>; 3] = [
    |person| cards::key(&CardKey::Latest(person)),
    |person| directory::key(&DirectoryKey::OpenCorrection(person)),
    |person| directory::key(&DirectoryKey::OpenMove(person)),
];

pub(super) struct Window<'a, S> {
    state: &'a S,
    /// In the order of their keys.
    wholes: Vec<Whole>,
    versions: u32,
    /// Plain values by key. No two families share a key.
    values: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The start and end of each range whose keys are all in `values`.
    complete: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl<'a, S: Records> Window<'a, S> {
    pub(super) fn new(state: &'a S) -> Self {
        Self {
            state,
            wholes: Vec::new(),
            versions: 0,
            values: BTreeMap::new(),
            complete: BTreeMap::new(),
        }
    }

    /// Adds the next person. Their expected PIN entries stand in for the stored ones, because the
    /// pass through the indexes reports any difference between the two.
    pub(super) fn push(&mut self, whole: Whole, expected: Vec<Entry>) {
        for Entry { key, value } in expected {
            if key.starts_with(&[schema::PIN]) {
                self.values.insert(key, value);
            }
        }
        self.versions += whole.versions;
        self.wholes.push(whole);
    }

    pub(super) fn is_full(&self) -> bool {
        self.versions >= VERSIONS
    }

    /// The newest version of each person.
    pub(super) fn persons(&self) -> impl Iterator<Item = &PersonVersion> {
        self.wholes.iter().map(|it| &it.newest)
    }

    /// Fetches the counters, and the persons' register keys and households.
    pub(super) fn load(&mut self) -> Result<(), ViewFault> {
        let Some((first, last)) = self.wholes.first().zip(self.wholes.last()) else {
            return Ok(());
        };
        let (first, end) = (first.newest.person, PersonId(last.newest.person.get() + 1));
        let counters = schema::COUNTERS_KEY.to_vec();
        let copy = |plain: &[u8]| Ok(plain.to_vec());
        if let Some(value) = self.state.get(Family::Markers, &counters, copy)? {
            self.values.insert(counters, value);
        }
        // One scan for each kind, so that none passes the deleted keys of other persons.
        for key in REGISTER_KEYS {
            let range = key(first)..key(end);
            self.load_ranges(Family::Indexes, vec![range])?;
        }
        let households = self.persons().filter_map(|it| it.residence?.household());
        let ranges = BTreeSet::from_iter(households)
            .into_iter()
            .map(|household| {
                let key =
                    |version| schema::household_key(household, VersionNumber(version)).to_vec();
                key(u32::MAX)..key(0)
            });
        self.load_ranges(Family::Households, ranges.collect())
    }

    /// Reads ascending, disjoint ranges with one iterator.
    fn load_ranges(
        &mut self,
        family: Family,
        mut ranges: Vec<Range<Vec<u8>>>,
    ) -> Result<(), ViewFault> {
        let Some((first, last)) = ranges.first().zip(ranges.last()) else {
            return Ok(());
        };
        let (state, mut bytes, mut completed) = (self.state, 0, ranges.len());
        state.skip_scan(family, &first.start, &last.end, |key, plain| {
            let at = ranges.partition_point(|it| it.end.as_slice() <= key);
            let Some(range) = ranges.get(at) else {
                return Ok(Step::Stop);
            };
            if key < range.start.as_slice() {
                return Ok(Step::Seek(range.start.clone()));
            }
            bytes += key.len() + plain.len();
            if bytes > SCAN_BYTES_MAX {
                completed = at;
                return Ok(Step::Stop);
            }
            self.values.insert(key.to_vec(), plain.to_vec());
            Ok(Step::Next)
        })?;
        ranges.truncate(completed);
        self.complete
            .extend(ranges.into_iter().map(|it| (it.start, it.end)));
        Ok(())
    }

    /// The end of the complete range in which `key` lies.
    fn complete_until(&self, key: &[u8]) -> Option<&[u8]> {
        let before = (Bound::Unbounded, Bound::Included(key));
        let (_, end) = self.complete.range::<[u8], _>(before).next_back()?;
        Some(end.as_slice()).filter(|end| key < *end)
    }

    fn whole(&self, person: PersonId) -> Option<&Whole> {
        let at = self
            .wholes
            .binary_search_by_key(&person, |it| it.newest.person);
        self.wholes.get(at.ok()?)
    }
}

impl<S: Records> Records for Window<'_, S> {
    fn get<T>(
        &self,
        family: Family,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Result<T, ViewFault>,
    ) -> Result<Option<T>, ViewFault> {
        match self.values.get(key) {
            Some(plain) => decode(plain).map(Some),
            None if self.complete_until(key).is_some() => Ok(None),
            None => self.state.get(family, key, decode),
        }
    }

    fn scan(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        if self.complete_until(from).is_none_or(|end| end < until) {
            return self.state.scan(family, from, until, visit);
        }
        let onwards = (Bound::Included(from), Bound::Unbounded);
        for (key, plain) in self.values.range::<[u8], _>(onwards) {
            if key.as_slice() >= until || !visit(key, plain)? {
                break;
            }
        }
        Ok(())
    }

    fn read_ahead(&self, person: PersonId) -> Option<&PersonVersion> {
        self.whole(person).map(|it| &it.newest)
    }

    fn read_ahead_at(&self, person: PersonId, version: VersionNumber) -> Option<&PersonVersion> {
        let whole = self.whole(person)?;
        match whole
            .earlier
            .binary_search_by(|it| version.cmp(&it.version))
        {
            Ok(at) => whole.earlier.get(at),
            Err(_) => Some(&whole.newest).filter(|it| it.version == version),
        }
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    struct Plain(BTreeMap<Vec<u8>, Vec<u8>>);

    impl Records for Plain {
        fn get<T>(
            &self,
            _: Family,
            key: &[u8],
            decode: impl FnOnce(&[u8]) -> Result<T, ViewFault>,
        ) -> Result<Option<T>, ViewFault> {
            self.0.get(key).map(|plain| decode(plain)).transpose()
        }

        fn scan(
            &self,
            _: Family,
            from: &[u8],
            until: &[u8],
            mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
        ) -> Result<(), ViewFault> {
            for (key, plain) in self.0.range(from.to_vec()..until.to_vec()) {
                if !visit(key, plain)? {
                    break;
                }
            }
            Ok(())
        }
    }

    /// The size of the value under `from`, and the keys up to `until`.
    fn read(records: &impl Records, from: u8, until: u8) -> (Option<usize>, Vec<u8>) {
        let size = records.get(Family::Indexes, &[from], |plain| Ok(plain.len()));
        let mut keys = Vec::new();
        let scanned = records.scan(Family::Indexes, &[from], &[until], |key, _| {
            keys.push(key[0]);
            Ok(true)
        });
        scanned.unwrap();
        (size.unwrap(), keys)
    }

    #[test]
    fn a_window_reads_as_the_state_does_wherever_its_scan_ends() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        for size in [1, SCAN_BYTES_MAX / 8, SCAN_BYTES_MAX / 3, SCAN_BYTES_MAX] {
            let keys = (0..40_u8).filter(|_| rng.random_bool(0.6));
            let state = Plain(keys.map(|key| (vec![key], vec![0; size])).collect());
            let ranges = [2..7, 7..9, 15..16, 20..35].map(|it| vec![it.start]..vec![it.end]);
            let mut window = Window::new(&state);
            window.load_ranges(Family::Indexes, ranges.into()).unwrap();
            assert!(window.values.len() * size <= SCAN_BYTES_MAX);
            for from in 0..40 {
                for until in from..=40 {
                    assert_eq!(read(&window, from, until), read(&state, from, until));
                }
            }
        }
    }
}
