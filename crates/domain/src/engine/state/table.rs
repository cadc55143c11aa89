//! A hash table that iterates in insertion order, and so behaves the same on every replica.
//!
//! Its hash is not keyed. Crafted keys can slow down only the write group that holds them.

use std::hash::{Hash, Hasher};

/// A map without removal.
#[derive(Debug, Clone)]
pub(crate) struct Table<K, V> {
    entries: Vec<(K, V)>,
    /// Probed linearly. The length is zero or a power of two, and at most half are in use.
    slots: Vec<Slot>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Slot {
    /// Zero if the slot is free.
    hash: u32,
    entry: u32,
}

impl<K, V> Default for Table<K, V> {
    fn default() -> Self {
        Self {
            entries: Vec::new(),
            slots: Vec::new(),
        }
    }
}

impl<K: Hash + Eq, V> Table<K, V> {
    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        self.find(hash(key), key).map(|at| &self.entries[at].1)
    }

    pub(crate) fn contains_key(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        let hash = hash(&key);
        if let Some(at) = self.find(hash, &key) {
            self.entries[at].1 = value;
            return;
        }
        if 2 * self.entries.len() == self.slots.len() {
            let larger = vec![Slot::default(); 4 * self.slots.len().max(4)];
            self.entries
                .reserve_exact(larger.len() / 2 - self.entries.len());
            for slot in std::mem::replace(&mut self.slots, larger) {
                if slot.hash != 0 {
                    self.place(slot);
                }
            }
        }
        let entry = self.entries.len() as u32;
        self.place(Slot { hash, entry });
        self.entries.push((key, value));
    }

    pub(crate) fn into_entries(self) -> impl Iterator<Item = (K, V)> {
        self.entries.into_iter()
    }

    fn find(&self, hash: u32, key: &K) -> Option<usize> {
        let (mask, mut at) = (self.slots.len().checked_sub(1)?, hash as usize);
        loop {
            let slot = self.slots[at & mask];
            if slot.hash == 0 {
                return None;
            }
            if slot.hash == hash && self.entries[slot.entry as usize].0 == *key {
                return Some(slot.entry as usize);
            }
            at += 1;
        }
    }

    fn place(&mut self, slot: Slot) {
        let (mask, mut at) = (self.slots.len() - 1, slot.hash as usize);
        while self.slots[at & mask].hash != 0 {
            at += 1;
        }
        self.slots[at & mask] = slot;
    }
}

impl<K: Hash + Eq, V: PartialEq> PartialEq for Table<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.entries.len() == other.entries.len()
            && self
                .entries
                .iter()
                .all(|(key, value)| other.get(key) == Some(value))
    }
}

impl<K: Hash + Eq, V: Eq> Eq for Table<K, V> {}

fn hash(key: &impl Hash) -> u32 {
    let mut hasher = Multiplier(0);
    key.hash(&mut hasher);
    (hasher.finish() as u32).max(1)
}

/// Multiplies by the golden ratio and folds the two halves of the product, a word at a time.
struct Multiplier(u64);

impl Hasher for Multiplier {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        for word in words {
            self.write_u64(u64::from_le_bytes(*word));
        }
        if !rest.is_empty() {
            self.write_u64(
                rest.iter()
                    .fold(0, |word, byte| word << 8 | u64::from(*byte)),
            );
        }
    }

    #[inline]
    fn write_u64(&mut self, word: u64) {
        let product = u128::from(self.0 ^ word) * 0x9e37_79b9_7f4a_7c15;
        self.0 = product as u64 ^ (product >> 64) as u64;
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    /// Every four keys share a hash.
    #[derive(Debug, Clone, PartialEq, Eq)]
    struct Colliding(u8);

    impl Hash for Colliding {
        fn hash<H: Hasher>(&self, state: &mut H) {
            state.write_u8(self.0 / 4);
        }
    }

    proptest! {
        #[test]
        fn a_table_agrees_with_an_ordered_map(writes: Vec<(u8, u32)>) {
            let (mut table, mut sorted) = (Table::default(), Table::default());
            let (mut map, mut order) = (BTreeMap::new(), Vec::new());
            for (key, value) in writes {
                table.insert(Colliding(key), value);
                order.extend(map.insert(key, value).is_none().then_some(key));
            }
            for key in 0..=u8::MAX {
                prop_assert_eq!(table.get(&Colliding(key)), map.get(&key));
            }
            for (key, value) in map {
                sorted.insert(Colliding(key), !value);
                prop_assert_ne!(&sorted, &table);
                sorted.insert(Colliding(key), value);
            }
            prop_assert_eq!(&sorted, &table);
            prop_assert!(table.into_entries().map(|(key, _)| key.0).eq(order));
        }
    }
}
