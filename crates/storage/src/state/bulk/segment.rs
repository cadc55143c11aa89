//! The changes of one group, immutable. Whichever thread first needs a family sorts it.

use std::cmp::{Ordering, Reverse};
use std::collections::binary_heap::{BinaryHeap, PeekMut};
use std::hint::black_box;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::{iter, mem};

use crate::state::batch::{Changes, head};
use crate::state::schema::Family;

/// The new value of a key.
#[derive(Clone, Copy)]
pub(super) struct Change<'a> {
    pub(super) family: Family,
    pub(super) key: &'a [u8],
    /// Sealed. None if the key is deleted.
    pub(super) value: Option<&'a [u8]>,
}

pub(super) struct Segment {
    buffer: Vec<u8>,
    bytes: usize,
    /// Emptied by sorting.
    unsorted: [Mutex<Vec<Slot>>; Family::ALL.len()],
    sorted: [OnceLock<Vec<Slot>>; Family::ALL.len()],
    /// The [`record_bit`] of each key, so that most reads of a record need no search.
    records: Box<[u64; 2_048]>,
}

/// The versions of one person or household share so many bytes of their keys.
const RECORD_BYTES: usize = 9;
const RECORDS: [Family; 2] = [Family::Versions, Family::Households];

fn record_bit(family: Family, key: &[u8]) -> Option<usize> {
    let &[.., high, low] = key.first_chunk::<RECORD_BYTES>()?;
    let kind = RECORDS.iter().position(|it| *it == family)?;
    Some(kind << 16 | usize::from(u16::from_be_bytes([high, low])))
}

/// The place of a key in the buffer. Its value follows, and is empty for a deletion.
pub(super) struct Slot {
    head: u128,
    start: usize,
    key_bytes: u32,
    value_bytes: u32,
}

impl Slot {
    fn change<'a>(&self, family: Family, buffer: &'a [u8]) -> Change<'a> {
        let (key, rest) = buffer[self.start..].split_at(self.key_bytes as usize);
        let value = (self.value_bytes > 0).then(|| &rest[..self.value_bytes as usize]);
        Change { family, key, value }
    }
}

/// The next change of a segment in a merge. Of equal keys, the newest sorts first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Next<'a> {
    head: u128,
    key: &'a [u8],
    /// The number of newer segments.
    age: usize,
    value: Option<&'a [u8]>,
}

/// The changes that a merge loads ahead in each segment. Together they fit the processor's cache.
const MERGED_AHEAD: usize = 32;

impl Segment {
    /// `observe` gets the changes of the indexes, in the order in which they were made.
    pub(super) fn of(
        changes: Changes,
        observe: impl FnOnce(&mut dyn Iterator<Item = Change<'_>>),
    ) -> Self {
        let (mut buffer, slots) = changes.into_parts(|head, [start, value, end]| Slot {
            head,
            start,
            key_bytes: (value - start) as u32,
            value_bytes: (end - value) as u32,
        });
        buffer.shrink_to_fit();
        let changes = |family: Family| {
            let (slots, buffer) = (slots[family.place()].iter(), &buffer);
            slots.map(move |it| it.change(family, buffer))
        };
        observe(&mut changes(Family::Indexes));
        let mut records = Box::new([0; 2_048]);
        let versions = RECORDS.into_iter().flat_map(changes);
        for bit in versions.filter_map(|it| record_bit(it.family, it.key)) {
            records[bit / 64] |= 1 << (bit % 64);
        }
        Self {
            bytes: buffer.len() + slots.iter().map(Vec::len).sum::<usize>() * size_of::<Slot>(),
            buffer,
            unsorted: slots.map(Mutex::new),
            sorted: Default::default(),
            records,
        }
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// The last change of each key, in order.
    pub(super) fn slots(&self, family: Family) -> &[Slot] {
        self.sorted[family.place()].get_or_init(|| {
            let unsorted = self.unsorted[family.place()].lock();
            let mut slots = mem::take(&mut *unsorted.unwrap_or_else(PoisonError::into_inner));
            let order = |a: &Slot, b: &Slot| {
                let heads = a.head.cmp(&b.head);
                heads.then_with(|| self.key(a).cmp(self.key(b)))
            };
            slots.sort_unstable_by(|a, b| order(a, b).then_with(|| b.start.cmp(&a.start)));
            slots.dedup_by(|a, b| order(a, b).is_eq());
            slots
        })
    }

    fn key(&self, slot: &Slot) -> &[u8] {
        &self.buffer[slot.start..][..slot.key_bytes as usize]
    }

    /// The newest change of each key of a family, in order. Each is fetched from memory only once.
    pub(super) fn merge(
        oldest_first: &[Arc<Self>],
        family: Family,
    ) -> impl Iterator<Item = Change<'_>> {
        let segments = oldest_first.iter().rev().enumerate();
        let mut rests = Vec::from_iter(segments.map(|(age, it)| it.in_order(family, age)));
        let firsts = rests.iter_mut().filter_map(Iterator::next);
        let mut heap = BinaryHeap::from_iter(firsts.map(Reverse));
        let mut last = None;
        iter::from_fn(move || {
            loop {
                let mut least = heap.peek_mut()?;
                let Next {
                    head,
                    key,
                    age,
                    value,
                } = least.0;
                match rests[age].next() {
                    Some(next) => least.0 = next,
                    None => _ = PeekMut::pop(least),
                }
                if last.replace((head, key)) != Some((head, key)) {
                    return Some(Change { family, key, value });
                }
            }
        })
    }

    fn in_order(&self, family: Family, age: usize) -> impl Iterator<Item = Next<'_>> {
        let chunks = self.slots(family).chunks(MERGED_AHEAD);
        let loaded = chunks.inspect(move |slots| {
            // The changes are scattered. In a short loop the processor overlaps the cache misses.
            for slot in *slots {
                let end = slot.start + slot.key_bytes as usize + slot.value_bytes as usize;
                black_box(self.buffer[slot.start] ^ self.buffer[end - 1]);
            }
        });
        loaded.flatten().map(move |slot| {
            let Change { key, value, .. } = slot.change(family, &self.buffer);
            Next {
                head: slot.head,
                key,
                age,
                value,
            }
        })
    }

    /// Leaves out segments that certainly have no key from `from` to `until`.
    pub(super) fn candidates<'a>(
        segments: &[&'a Self],
        family: Family,
        from: &[u8],
        until: &[u8],
    ) -> impl Iterator<Item = &'a Self> {
        let bit = record_bit(family, from).filter(|_| until.starts_with(&from[..RECORD_BYTES]));
        let all = segments.iter().copied();
        all.filter(move |it| bit.is_none_or(|bit| it.records[bit / 64] >> (bit % 64) & 1 == 1))
    }

    /// The changes of a family from a key on.
    pub(super) fn seek<'a>(
        &'a self,
        family: Family,
        from: &[u8],
    ) -> impl Iterator<Item = Change<'a>> + use<'a> {
        let (slots, wanted) = (self.slots(family), head(from));
        let is_before = |slot: &Slot| match slot.head.cmp(&wanted) {
            Ordering::Equal => self.key(slot) < from,
            order => order.is_lt(),
        };
        let first = slots.partition_point(is_before);
        slots[first..]
            .iter()
            .map(move |it| it.change(family, &self.buffer))
    }
}
