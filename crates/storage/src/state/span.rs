//! Divides the state into key ranges, so that several threads can read all of it.

use banyan_domain::ViewFault;
use rocksdb::{LiveFile, Range, ReadOptions};

use super::generation::Reader;
use super::records::{open, unread};
use super::schema::Family;

/// The size of a span on disk: large beside a seek, and small enough to buffer its records.
pub(super) const SPAN_BYTES: u64 = 2 << 20;

/// A range of one family's keys.
pub(super) struct Span {
    family: Family,
    from: Vec<u8>,
    until: Option<Vec<u8>>,
}

impl Span {
    /// Spans of about `bytes` that hold every key once, in key order. Wrong size estimates only
    /// make them uneven, as do many keys that share their first 16 bytes.
    pub(super) fn all(reader: &Reader<'_>, bytes: u64) -> Vec<Self> {
        let mut spans = Vec::new();
        // Families are ordered by their tags and share none.
        for family in Family::ALL {
            let (mut from, mut gathered) = (Vec::new(), 0);
            let mut ranges = vec![(0, u128::MAX)];
            while let Some((low, high)) = ranges.pop() {
                let [start, end] = [low, high].map(u128::to_be_bytes);
                let sizes = reader
                    .db
                    .get_approximate_sizes_cf(reader.family(family), &[Range::new(&start, &end)]);
                let size: u64 = sizes.iter().sum();
                if size > bytes && high - low > 1 {
                    let middle = low.midpoint(high);
                    ranges.extend([(middle, high), (low, middle)]);
                    continue;
                }
                gathered += size;
                if gathered >= bytes {
                    spans.push(Self {
                        family,
                        from,
                        until: Some(end.to_vec()),
                    });
                    (from, gathered) = (end.to_vec(), 0);
                }
            }
            spans.push(Self {
                family,
                from,
                until: None,
            });
        }
        spans
    }

    /// The first key of a table.
    pub(super) fn start_of(table: &LiveFile) -> Option<Self> {
        let is_own = |family: &Family| family.name() == table.column_family_name;
        let from = table.start_key.clone()?;
        Some(Self {
            family: Family::ALL.into_iter().find(is_own)?,
            until: Some([&from[..], &[0]].concat()),
            from,
        })
    }

    pub(super) fn overlaps(&self, table: &LiveFile) -> bool {
        self.family.name() == table.column_family_name
            && table.end_key.as_ref().is_none_or(|last| *last >= self.from)
            && (self.until.is_none() || table.start_key < self.until)
    }

    /// Visits the keys and plain values in order, and checks their checksums.
    pub(super) fn scan(
        &self,
        reader: &Reader<'_>,
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<(), ViewFault>,
    ) -> Result<(), ViewFault> {
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        options.set_total_order_seek(true);
        if let Some(until) = &self.until {
            options.set_iterate_upper_bound(&until[..]);
        }
        let mut iterator = reader
            .snapshot
            .raw_iterator_cf_opt(reader.family(self.family), options);
        iterator.seek(&self.from);
        while let Some((key, value)) = iterator.item() {
            visit(key, open(key, value)?)?;
            iterator.next();
        }
        iterator.status().map_err(|error| unread(&error))
    }
}
