//! Hashes ranges of the log for the [log check](super::log_check).

use std::collections::BTreeMap;
use std::io;
use std::sync::{Mutex, PoisonError};

use banyan_domain::Position;
use banyan_storage::LogRecord;
use banyan_wire::internal_v1::{HashEntryReply, HashEntryRequest};

use crate::restore::hash_of;

/// The most entries that one request covers.
pub(super) const DEPTH_MAX: u32 = 4_096;
/// The most requests in one comparison.
pub(super) const RANGES_MAX: usize = 4;
const KEPT_MAX: usize = RANGES_MAX * DEPTH_MAX as usize;
/// A range ends once this much has been read for it. The next request gets further.
const READ_BYTES_MAX: usize = 16 << 20;

/// The hashes of the latest applied entries, so that a leader reads each once for all members.
#[derive(Debug, Default)]
pub struct LogHashes(Mutex<BTreeMap<u64, [u8; 32]>>);

impl LogHashes {
    /// Hashes the requested entry, and the range that ends with it as far back as `read` has
    /// entries. The caller sets `purged`. Blocks.
    ///
    /// # Errors
    /// Those of `read`.
    pub fn reply(
        &self,
        request: HashEntryRequest,
        applied: Option<Position>,
        read: impl Fn(u64) -> io::Result<Option<LogRecord>>,
    ) -> io::Result<HashEntryReply> {
        let Some(entry) = read(request.index)? else {
            return Ok(HashEntryReply::default());
        };
        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (mut range, mut depth, mut bytes_read) = (blake3::Hasher::new(), 0, 0);
        for index in (0..=entry.index).rev() {
            if depth == request.depth.min(DEPTH_MAX) || bytes_read >= READ_BYTES_MAX {
                break;
            }
            let hash = if let Some(hash) = kept.get(&index) {
                *hash
            } else {
                let Some(record) = read(index)? else {
                    break;
                };
                bytes_read += record.bytes.len();
                let hash = hash_of(&record);
                // An entry that is not applied may still be replaced.
                if applied.is_some_and(|it| index <= it.index) {
                    kept.insert(index, hash);
                }
                hash
            };
            range.update(&hash);
            depth += 1;
        }
        while kept.len() > KEPT_MAX {
            kept.pop_first();
        }
        Ok(HashEntryReply {
            purged: false,
            hash: hash_of(&entry).to_vec().into(),
            depth,
            range_hash: range.finalize().as_bytes().to_vec().into(),
        })
    }
}
