//! 1:N search in memory: two passes of the fast score, then full comparison of a shortlist.
//!
//! Only the probe is indexed. Entries are cheap to add and remove, and search time is linear.

use std::collections::BTreeMap;

use crate::fingers::FINGERS_MAX;
use crate::probe::Probe;
use crate::{Comparison, Fingers, VERIFY_THRESHOLD};

const FIRST_PASS_FINGERS: usize = 4;
/// The first pass keeps one entry in this many.
const FIRST_PASS_RATIO: usize = 10;
const SHORTLIST_MIN: usize = 10;
/// The shortlist grows up to this size to hold every likely match.
const SHORTLIST_MAX: usize = 100;

/// Sets of fingers, by key.
#[derive(Clone)]
pub struct Gallery<K>(BTreeMap<K, Fingers>);

impl<K> Default for Gallery<K> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K: Ord + Clone> Gallery<K> {
    /// Adds or replaces an entry.
    pub fn insert(&mut self, key: K, fingers: Fingers) {
        self.0.insert(key, fingers);
    }

    /// Returns whether the entry existed.
    pub fn remove(&mut self, key: &K) -> bool {
        self.0.remove(key).is_some()
    }

    pub fn get(&self, key: &K) -> Option<&Fingers> {
        self.0.get(key)
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the likeliest entries that `keep` admits, best first. No threshold is applied.
    pub fn search(&self, probe: &Fingers, keep: impl Fn(&K) -> bool) -> Vec<(K, Comparison)> {
        let prepared = Probe::new(probe);
        let rank = |entries: &mut [(f32, (&K, &Fingers))], limit| {
            for (score, (_, fingers)) in entries.iter_mut() {
                *score = prepared.estimate(fingers, limit);
            }
            entries.sort_by(|a, b| b.0.total_cmp(&a.0));
        };
        let admitted = self.0.iter().filter(|(key, _)| keep(key));
        let mut entries: Vec<_> = admitted.map(|entry| (0.0, entry)).collect();
        if probe.len() > FIRST_PASS_FINGERS && entries.len() > SHORTLIST_MAX {
            rank(&mut entries, FIRST_PASS_FINGERS);
            entries.truncate((entries.len() / FIRST_PASS_RATIO).max(SHORTLIST_MAX));
        }
        rank(&mut entries, FINGERS_MAX);
        let likely = entries.partition_point(|entry| entry.0 >= VERIFY_THRESHOLD);
        entries.truncate(likely.clamp(SHORTLIST_MIN, SHORTLIST_MAX));
        Self::compare_all(&prepared, entries.into_iter().map(|entry| entry.1))
    }

    /// Like [`Self::search`], but fully compares and returns every admitted entry.
    pub fn search_exhaustively(
        &self,
        probe: &Fingers,
        keep: impl Fn(&K) -> bool,
    ) -> Vec<(K, Comparison)> {
        Self::compare_all(
            &Probe::new(probe),
            self.0.iter().filter(|(key, _)| keep(key)),
        )
    }

    fn compare_all<'a>(
        probe: &Probe<'_>,
        entries: impl Iterator<Item = (&'a K, &'a Fingers)>,
    ) -> Vec<(K, Comparison)>
    where
        K: 'a,
    {
        let mut found: Vec<_> = entries
            .map(|(key, fingers)| (key.clone(), probe.compare(fingers)))
            .collect();
        found.sort_by(|a, b| b.1.score.total_cmp(&a.1.score));
        found
    }
}
