//! Blocking: selects the pairs worth scoring, within fixed bounds.

use crate::table::Table;

/// Larger blocks are skipped, which bounds the number of comparisons per record.
pub const BLOCK_RECORDS_MAX: usize = 200;
/// Bounds memory when very many blocks are just below the size limit.
const CANDIDATES_MAX: usize = 30_000_000;
const SMALL_TABLE_RECORDS_MAX: u32 = 10_000;

/// The blocks of one key that exceeded a limit. Other keys may still pair their records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Skipped {
    /// The names of the key's fields.
    pub key: Vec<&'static str>,
    /// The number of skipped blocks.
    pub blocks: usize,
    /// The number of records in them.
    pub records: usize,
}

/// Returns each candidate pair once, in ascending order, and the skipped blocks.
pub(crate) fn candidates(table: &Table) -> (Vec<[u32; 2]>, Vec<Skipped>) {
    let model = table.model;
    let mut keys = model.keys.to_vec();
    if table.records() <= SMALL_TABLE_RECORDS_MAX {
        keys.extend(model.small_table_keys);
    }
    let (mut pairs, mut skipped) = (Vec::new(), Vec::new());
    for key in keys {
        let (mut blocks, mut records) = (0, 0);
        for block in sorted_by(table, key).chunk_by(|a, b| a.0 == b.0) {
            let size = block.len();
            if size > BLOCK_RECORDS_MAX || pairs.len() + size * (size - 1) / 2 > CANDIDATES_MAX {
                blocks += 1;
                records += size;
                continue;
            }
            for (index, &(_, right)) in block.iter().enumerate() {
                pairs.extend(block[..index].iter().map(|&(_, left)| [left, right]));
            }
        }
        pairs.sort();
        pairs.dedup();
        if blocks > 0 {
            let key = key.iter().map(|&field| model.fields[field].name).collect();
            skipped.push(Skipped {
                key,
                blocks,
                records,
            });
        }
    }
    (pairs, skipped)
}

/// Sorts the records that have all fields of a key by the key's value. A record appears once for
/// each of its values in the key's first field.
fn sorted_by(table: &Table, key: &[usize]) -> Vec<(u128, u32)> {
    assert!(key.len() <= 4, "a blocking key has at most four fields");
    let Some((&first, rest)) = key.split_first() else {
        return (0..table.records()).map(|record| (0, record)).collect();
    };
    let keyed = |record, group: u32| {
        let mut value = u128::from(group);
        for &field in rest {
            value = value << 32 | u128::from(table.groups(field, record).next()?);
        }
        Some((value, record))
    };
    let mut records = Vec::new();
    for record in 0..table.records() {
        records.extend(
            table
                .groups(first, record)
                .filter_map(|group| keyed(record, group)),
        );
    }
    records.sort_unstable();
    records.dedup();
    records
}
