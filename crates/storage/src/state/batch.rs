//! The pending changes of one write group, gathered in one buffer and written in key order.
//!
//! Key order matters for speed: RocksDB's memtable remembers where it inserted last, so that neighbours (versions, events,
//! audit records of one group) are inserted without a search. It does not matter for the result: where a key was changed
//! twice, the later change wins.

use rocksdb::WriteBatch;

use super::generation::Reader;
use super::schema::Family;
use crate::codec::{self, Kind};

/// A guess at the bytes of all changes for each one in an index, which saves copying the slots.
const BYTES_PER_INDEX_KEY: usize = 150;

/// Changes that are not written yet. Prints nothing of what it holds.
#[derive(Default)]
pub struct Changes {
    /// Keys, each with the sealed value behind it.
    buffer: Vec<u8>,
    /// By family: most families get their changes in the order of their keys.
    slots: [Vec<Slot>; Family::ALL.len()],
}

impl std::fmt::Debug for Changes {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("Changes")
            .field("keys", &self.keys())
            .finish_non_exhaustive()
    }
}

/// Where a change stands in the buffer.
struct Slot {
    head: u128,
    key: usize,
    value: usize,
    /// Equal to `value` where the key is deleted: a sealed value is never empty.
    end: usize,
}

impl Slot {
    fn key<'a>(&self, buffer: &'a [u8]) -> &'a [u8] {
        &buffer[self.key..self.value]
    }
}

impl Changes {
    pub(super) fn with_capacity(bytes: usize) -> Self {
        let mut changes = Self {
            buffer: Vec::with_capacity(bytes),
            slots: Default::default(),
        };
        changes.slots[Family::Indexes.place()].reserve(bytes / BYTES_PER_INDEX_KEY);
        changes
    }

    /// Bytes gathered so far.
    pub(super) fn bytes(&self) -> usize {
        self.buffer.len()
    }

    fn keys(&self) -> usize {
        self.slots.iter().map(Vec::len).sum()
    }

    /// Stores `plain`, sealed, under `key`.
    pub(super) fn put(&mut self, family: Family, key: &[u8], plain: &[u8]) {
        self.change(family, key, |buffer| {
            codec::seal_into(Kind::StateValue, key, plain, buffer);
        });
    }

    pub(super) fn delete(&mut self, family: Family, key: &[u8]) {
        self.change(family, key, |_| {});
    }

    fn change(&mut self, family: Family, key: &[u8], value: impl FnOnce(&mut Vec<u8>)) {
        let key_at = self.buffer.len();
        self.buffer.extend_from_slice(key);
        let value_at = self.buffer.len();
        value(&mut self.buffer);
        self.slots[family.place()].push(Slot {
            head: head(key),
            key: key_at,
            value: value_at,
            end: self.buffer.len(),
        });
    }

    /// The last change of each key, in the order of families and keys: the stored value, or none if the key is deleted.
    pub fn visit(mut self, mut visit: impl FnMut(Family, &[u8], Option<&[u8]>)) {
        let buffer = &self.buffer;
        for (family, slots) in Family::ALL.into_iter().zip(&mut self.slots) {
            // A stable sort keeps the changes of one key in the order in which they were made.
            slots.sort_by(|left, right| {
                let heads = left.head.cmp(&right.head);
                heads.then_with(|| left.key(buffer).cmp(right.key(buffer)))
            });
            let mut slots = slots.iter().peekable();
            while let Some(slot) = slots.next() {
                let key = slot.key(buffer);
                let is_same = |next: &&Slot| next.head == slot.head && next.key(buffer) == key;
                if slots.peek().is_some_and(is_same) {
                    continue;
                }
                let value = &buffer[slot.value..slot.end];
                visit(family, key, (!value.is_empty()).then_some(value));
            }
        }
    }

    /// The buffer, and each family's changes in the order in which they were made. `slot` gets the
    /// [`head`], and the offsets of the key, the value and the end.
    pub(super) fn into_parts<T>(
        self,
        slot: impl Fn(u128, [usize; 3]) -> T,
    ) -> (Vec<u8>, [Vec<T>; Family::ALL.len()]) {
        let convert = |it: &Slot| slot(it.head, [it.key, it.value, it.end]);
        let slots = self.slots.map(|it| it.iter().map(convert).collect());
        (self.buffer, slots)
    }

    /// Everything as one atomic batch. `observe` sees each change in it.
    pub(super) fn into_batch(
        self,
        reader: &Reader<'_>,
        mut observe: impl FnMut(Family, &[u8], Option<&[u8]>),
    ) -> WriteBatch {
        let bytes = self.buffer.len() + 12 * self.keys() + 64;
        let mut batch = WriteBatch::with_capacity_bytes(bytes);
        self.visit(|family, key, value| {
            observe(family, key, value);
            match value {
                Some(value) => batch.put_cf(reader.family(family), key, value),
                None => batch.delete_cf(reader.family(family), key),
            }
        });
        batch
    }
}

/// The first sixteen bytes of a key as a number, with zeros behind a shorter one: two keys whose heads differ are in the order of their heads, so that
/// most are sorted without a look at the keys themselves.
pub(super) fn head(key: &[u8]) -> u128 {
    let mut head = [0; 16];
    let length = key.len().min(head.len());
    head[..length].copy_from_slice(&key[..length]);
    u128::from_be_bytes(head)
}
