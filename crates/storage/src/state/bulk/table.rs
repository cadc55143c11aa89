//! A hash table for tens of millions of short keys, within a memory limit.
//!
//! A `HashMap` doubles all at once, which briefly takes three times its size, and a hit costs it
//! two cache misses. This table grows one shard at a time, by a quarter, and can be prefetched.

use std::hash::{BuildHasher as _, RandomState};
use std::hint::black_box;
use std::mem;

const SHARDS: usize = 64;

/// Bytes that may still be allocated.
pub(super) struct Room(pub(super) usize);

impl Room {
    /// Takes the bytes if there are enough.
    pub(super) fn take(&mut self, bytes: usize) -> Option<()> {
        self.0 = self.0.checked_sub(bytes)?;
        Some(())
    }
}

/// A map without removal. Keys have at most 16 bytes, and are not all zeros.
pub(super) struct Table<const N: usize, V> {
    seeds: [u64; 2],
    shards: Vec<Shard<N, V>>,
}

#[derive(Default)]
struct Shard<const N: usize, V> {
    /// Probed linearly. At least a quarter are free, which a key of zeros marks.
    slots: Vec<([u8; N], V)>,
    used: usize,
}

fn hash<const N: usize>(seeds: [u64; 2], key: &[u8; N]) -> u64 {
    let mut padded = [0; 16];
    padded[..N].copy_from_slice(key);
    let key = u128::from_le_bytes(padded);
    let mix = |word: u64| {
        let product = u128::from(word) * 0x9e37_79b9_7f4a_7c15;
        product as u64 ^ (product >> 64) as u64
    };
    mix(mix(mix(key as u64 ^ seeds[0]) ^ (key >> 64) as u64) ^ seeds[1])
}

impl<const N: usize, V> Shard<N, V> {
    fn home(&self, hash: u64) -> usize {
        (((hash >> 32) * self.slots.len() as u64) >> 32) as usize
    }

    /// The slot that holds the key, or else the one for it.
    fn find(&self, hash: u64, key: &[u8; N]) -> Result<usize, usize> {
        let mut at = self.home(hash);
        loop {
            match self.slots.get(at).filter(|it| it.0 != [0; N]) {
                None => return Err(at),
                Some(slot) if slot.0 == *key => return Ok(at),
                Some(_) if at + 1 == self.slots.len() => at = 0,
                Some(_) => at += 1,
            }
        }
    }
}

impl<const N: usize, V: Default> Default for Table<N, V> {
    fn default() -> Self {
        Self {
            seeds: [0, 1].map(|it| RandomState::new().hash_one(it)),
            shards: (0..SHARDS).map(|_| Shard::default()).collect(),
        }
    }
}

impl<const N: usize, V: Default> Table<N, V> {
    /// Starts to load the key's slot into the processor's cache.
    pub(super) fn prefetch(&self, key: &[u8; N]) {
        let hash = hash(self.seeds, key);
        let shard = &self.shards[hash as usize % SHARDS];
        black_box(shard.slots.get(shard.home(hash)).map_or(0, |it| it.0[0]));
    }

    pub(super) fn get(&self, key: &[u8; N]) -> Option<&V> {
        let hash = hash(self.seeds, key);
        let shard = &self.shards[hash as usize % SHARDS];
        Some(&shard.slots[shard.find(hash, key).ok()?].1)
    }

    pub(super) fn get_mut(&mut self, key: &[u8; N]) -> Option<&mut V> {
        let hash = hash(self.seeds, key);
        let shard = &mut self.shards[hash as usize % SHARDS];
        let at = shard.find(hash, key).ok()?;
        Some(&mut shard.slots[at].1)
    }

    /// The key's value, the default if the key is new. None if a new key does not fit.
    pub(super) fn entry(&mut self, key: &[u8; N], room: &mut Room) -> Option<&mut V> {
        let hashed = hash(self.seeds, key);
        let shard = &mut self.shards[hashed as usize % SHARDS];
        let mut found = shard.find(hashed, key);
        let length = shard.slots.len();
        if found.is_err() && shard.used >= length / 4 * 3 {
            let added = (length / 4).max(16);
            room.take(added * size_of::<([u8; N], V)>())?;
            let free = (0..length + added).map(|_| ([0; N], V::default()));
            for slot in mem::replace(&mut shard.slots, free.collect()) {
                if slot.0 != [0; N] {
                    let (Ok(at) | Err(at)) = shard.find(hash(self.seeds, &slot.0), &slot.0);
                    shard.slots[at] = slot;
                }
            }
            found = shard.find(hashed, key);
        }
        let (Ok(at) | Err(at)) = found;
        shard.used += usize::from(found.is_err());
        shard.slots[at].0 = *key;
        Some(&mut shard.slots[at].1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_fills_its_room_and_loses_nothing() {
        for bytes in [0, 1_000, 400_000] {
            let (mut table, mut room) = (Table::<4, u32>::default(), Room(bytes));
            let keys = || (1..60_000_u32).map(|it| (it.to_be_bytes(), it));
            for added in 0..2 {
                let kept = Vec::from_iter(keys().map(|(key, number)| {
                    table.prefetch(&key);
                    *table.entry(&key, &mut room)? = number + added;
                    Some(number + added)
                }));
                assert!(kept.iter().flatten().count() >= bytes / 13);
                assert!(keys().map(|(key, _)| table.get(&key).copied()).eq(kept));
            }
            let slots: usize = table.shards.iter().map(|it| it.slots.capacity()).sum();
            assert_eq!(8 * slots + room.0, bytes);
        }
    }
}
