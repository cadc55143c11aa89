//! The changes of one group, immutable. Whichever thread first needs a family sorts it.

use std::cmp::Ordering;
use std::mem;
use std::sync::{Mutex, OnceLock, PoisonError};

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
    pub(super) head: u128,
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

    pub(super) fn key(&self, slot: &Slot) -> &[u8] {
        &self.buffer[slot.start..][..slot.key_bytes as usize]
    }

    pub(super) fn change(&self, family: Family, slot: &Slot) -> Change<'_> {
        slot.change(family, &self.buffer)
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
        slots[first..].iter().map(move |it| self.change(family, it))
    }
}
