//! The changes of one group, sorted and immutable.

use std::cmp::Ordering;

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

/// Holds each key once, in the order of families and keys.
pub(super) struct Segment {
    buffer: Vec<u8>,
    slots: [Vec<Slot>; Family::ALL.len()],
    /// The [`record_bit`] of each key, so that most reads of a record need no search.
    records: Box<[u64; 2_048]>,
}

/// The versions of one person or household share so many bytes of their keys.
const RECORD_BYTES: usize = 9;

fn record_bit(family: Family, key: &[u8]) -> Option<usize> {
    let &[.., high, low] = key.first_chunk::<RECORD_BYTES>()?;
    let kinds = [Family::Versions, Family::Households];
    let kind = kinds.iter().position(|it| *it == family)?;
    Some(kind << 16 | usize::from(u16::from_be_bytes([high, low])))
}

/// The place of a key in the buffer. Its value follows, and is empty for a deletion.
pub(super) struct Slot {
    pub(super) head: u128,
    start: usize,
    key_bytes: u32,
    value_bytes: u32,
}

impl Segment {
    pub(super) fn of(changes: Changes) -> Self {
        let mut segment = Self {
            buffer: Vec::with_capacity(changes.bytes()),
            slots: Default::default(),
            records: Box::new([0; _]),
        };
        changes.visit(|family, key, value| {
            if let Some(bit) = record_bit(family, key) {
                segment.records[bit / 64] |= 1 << (bit % 64);
            }
            let value = value.unwrap_or_default();
            segment.slots[family.place()].push(Slot {
                head: head(key),
                start: segment.buffer.len(),
                key_bytes: key.len() as u32,
                value_bytes: value.len() as u32,
            });
            segment.buffer.extend_from_slice(key);
            segment.buffer.extend_from_slice(value);
        });
        segment
    }

    pub(super) fn bytes(&self) -> usize {
        self.buffer.len() + self.slots.iter().map(Vec::len).sum::<usize>() * size_of::<Slot>()
    }

    pub(super) fn slots(&self, family: Family) -> &[Slot] {
        &self.slots[family.place()]
    }

    pub(super) fn key(&self, slot: &Slot) -> &[u8] {
        &self.buffer[slot.start..][..slot.key_bytes as usize]
    }

    pub(super) fn change(&self, family: Family, slot: &Slot) -> Change<'_> {
        let (key, rest) = self.buffer[slot.start..].split_at(slot.key_bytes as usize);
        let value = (slot.value_bytes > 0).then(|| &rest[..slot.value_bytes as usize]);
        Change { family, key, value }
    }

    pub(super) fn changes(&self) -> impl Iterator<Item = Change<'_>> {
        Family::ALL
            .into_iter()
            .flat_map(|family| self.seek(family, &[]))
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
