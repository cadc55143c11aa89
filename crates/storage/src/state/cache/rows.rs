//! A bounded, set-associative cache of sealed values.
//!
//! A hash has at most one slot, so overwriting or emptying that slot makes its old value
//! unreachable. Rows are appended to one buffer, and all are dropped when it is full.

/// Room for about two million counts. More would only slow the look-ups.
const BYTES_MAX: usize = 128 << 20;
const BYTES_PER_SLOT: usize = 64;
/// Slots in a set: one cache line.
const WAYS: usize = 8;
const ROW_BYTES_MAX: usize = 4 << 10;
/// The lengths of the key and the value, two bytes each.
const HEADER: usize = 4;

pub(in crate::state) struct Rows {
    /// Each slot holds a row's [`check`] and offset, or zeros.
    sets: Vec<[[u32; 2]; WAYS]>,
    /// For each row its header, key and value. An empty value means that the key is absent.
    buffer: Vec<u8>,
}

/// Bits of the hash that save most reads of the buffer. Never zero.
fn check(hash: u64) -> u32 {
    hash as u32 | 1
}

/// Maps the high bits of a hash to `0..length`.
pub(super) fn place(hash: u64, length: usize) -> usize {
    ((u128::from(hash) * length as u128) >> 64) as usize
}

impl Rows {
    pub(in crate::state) fn new(bytes: usize) -> Self {
        let bytes = bytes.clamp(ROW_BYTES_MAX, BYTES_MAX);
        Self {
            sets: vec![[[0; 2]; WAYS]; bytes / BYTES_PER_SLOT / WAYS],
            buffer: Vec::with_capacity(bytes),
        }
    }

    /// None if the key is not cached, `Some(None)` if it is known to be absent.
    pub(in crate::state) fn get(&self, hash: u64, key: &[u8]) -> Option<Option<&[u8]>> {
        let value = &self.buffer[self.find(hash, key)?];
        Some((!value.is_empty()).then_some(value))
    }

    fn find(&self, hash: u64, key: &[u8]) -> Option<std::ops::Range<usize>> {
        let set = &self.sets[place(hash, self.sets.len())];
        let [_, offset] = *set.iter().find(|slot| slot[0] == check(hash))?;
        let row = &self.buffer[offset as usize..];
        let length = |at: usize| usize::from(u16::from_le_bytes([row[at], row[at + 1]]));
        let start = offset as usize + HEADER + key.len();
        (row[HEADER..][..length(0)] == *key).then(|| start..start + length(2))
    }

    pub(in crate::state) fn put(&mut self, hash: u64, key: &[u8], value: Option<&[u8]>) {
        // An empty stored value is damaged, and must not come back as an absent one.
        let is_damaged = value.is_some_and(<[u8]>::is_empty);
        let value = value.unwrap_or_default();
        let size = HEADER + key.len() + value.len();
        if is_damaged || size > ROW_BYTES_MAX {
            return self.forget(hash);
        }
        if let Some(old) = self.find(hash, key).filter(|old| old.len() == value.len()) {
            return self.buffer[old].copy_from_slice(value);
        }
        if self.buffer.len() + size > self.buffer.capacity() {
            self.buffer.clear();
            self.sets.fill([[0; 2]; WAYS]);
        }
        let at = place(hash, self.sets.len());
        // The hash's own slot, or else an empty one, or else the oldest.
        let rank = |[stored, offset]: [u32; 2]| (stored != check(hash), stored != 0, offset);
        if let Some(slot) = self.sets[at].iter_mut().min_by_key(|slot| rank(**slot)) {
            *slot = [check(hash), self.buffer.len() as u32];
        }
        let header = [key.len(), value.len()].map(|length| (length as u16).to_le_bytes());
        for part in [header.as_flattened(), key, value] {
            self.buffer.extend_from_slice(part);
        }
    }

    pub(in crate::state) fn forget(&mut self, hash: u64) {
        let at = place(hash, self.sets.len());
        if let Some(slot) = self.sets[at].iter_mut().find(|slot| slot[0] == check(hash)) {
            *slot = [0; 2];
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_keeps_its_newest_rows_and_no_old_value_returns() {
        // Small hashes all fall into the first set.
        let (mut rows, hash) = (Rows::new(0), |key: u8| u64::from(key) << 1);
        for key in 0..=WAYS as u8 {
            rows.put(hash(key), &[key], Some(b"old"));
        }
        for key in 0..=WAYS as u8 {
            assert_eq!(rows.get(hash(key), &[key]).is_some(), key > 0);
        }
        rows.forget(hash(1));
        rows.put(hash(5), &[5], Some(b"longer"));
        assert_eq!(rows.get(hash(5), &[5]), Some(Some(&b"longer"[..])));
        rows.forget(hash(5));
        assert_eq!(rows.get(hash(5), &[5]), None);
    }
}
