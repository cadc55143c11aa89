//! Compresses each entry once for all provinces (ADR 0070).
//!
//! Only the wire format changes: every log stores the original bytes. A receiver announces support
//! on each stream, so a node that returns to an older release is sent plain entries again.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::{Mutex, PoisonError},
};

use banyan_wire::internal_v1::{AppendRequest, LogEntry};
use bytes::Bytes;
use futures::{
    FutureExt as _,
    future::{BoxFuture, Shared},
};
use miniz_oxide::{deflate::compress_to_vec_zlib, inflate::decompress_slice_iter_to_slice};
use openraft_rt::AsyncRuntime;
use tonic::metadata::{MetadataMap, MetadataValue};

use crate::network::{FRAME_BYTES_MAX, messages::MessageFault};

const HEADER: &str = "banyan-entry-encoding";
const ENCODING: &str = "zlib";
const LEVEL: u8 = 1;
/// A smaller entry holds one or two commands, which barely shrink.
const ENTRY_BYTES_MIN: usize = 1 << 10;
/// Larger entries are compressed off the runtime, where they would delay heartbeats.
const INLINE_BYTES_MAX: usize = 16 << 10;
/// The original size of the entries whose compressed form is kept.
const CACHE_BYTES: usize = 64 << 20;

/// Tells the sender of a stream that this node accepts compressed entries.
pub(super) fn announce(headers: &mut MetadataMap) {
    headers.insert(HEADER, MetadataValue::from_static(ENCODING));
}

pub(super) fn is_announced(headers: &MetadataMap) -> bool {
    headers.get(HEADER).is_some_and(|value| value == ENCODING)
}

/// The leader's term and the entry's index. A leader never rewrites its log within its term.
type Key = (u64, u64);
/// Resolves to `None` if the entry does not shrink.
type Compressed = Shared<BoxFuture<'static, Option<Bytes>>>;

/// The most recently compressed entries.
#[derive(Default)]
pub(super) struct Compressor(Mutex<Cache>);

#[derive(Default)]
struct Cache {
    entries: BTreeMap<Key, Compressed>,
    /// Keys with their original sizes, oldest first.
    order: VecDeque<(Key, usize)>,
    bytes: usize,
}

impl Compressor {
    pub(super) async fn compress<R: AsyncRuntime>(&self, request: &mut AppendRequest) {
        let term = request.ballot.unwrap_or_default().term;
        for entry in &mut request.entries {
            let key = (term, entry.position.unwrap_or_default().index);
            if entry.payload.len() >= ENTRY_BYTES_MIN
                && let Ok(size) = u32::try_from(entry.payload.len())
                && let Some(compressed) = self.shared::<R>(key, &entry.payload).await
            {
                (entry.payload, entry.inflated_bytes) = (compressed, size);
            }
        }
    }

    fn shared<R: AsyncRuntime>(&self, key: Key, payload: &Bytes) -> Compressed {
        let mut cache = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = cache.entries.get(&key) {
            return known.clone();
        }
        let compressed = deflate::<R>(payload.clone()).boxed().shared();
        cache.entries.insert(key, compressed.clone());
        cache.order.push_back((key, payload.len()));
        cache.bytes += payload.len();
        while cache.bytes > CACHE_BYTES
            && let Some((oldest, bytes)) = cache.order.pop_front()
        {
            cache.entries.remove(&oldest);
            cache.bytes -= bytes;
        }
        compressed
    }
}

async fn deflate<R: AsyncRuntime>(payload: Bytes) -> Option<Bytes> {
    let size = payload.len();
    let work = move || compress_to_vec_zlib(&payload, LEVEL).into_boxed_slice();
    let compressed = if size <= INLINE_BYTES_MAX {
        work()
    } else {
        R::spawn_blocking(work).await.ok()?
    };
    (compressed.len() < size).then(|| compressed.into())
}

/// Restores the entries of one message, which may not grow beyond the size limit of a message.
pub(super) fn inflate(entries: &mut [LogEntry]) -> Result<(), MessageFault> {
    let size = |entry: &LogEntry| u64::from(entry.inflated_bytes).max(entry.payload.len() as u64);
    let bytes = entries.iter().map(size).sum::<u64>();
    if bytes > FRAME_BYTES_MAX as u64 {
        return Err(MessageFault::TooLarge { bytes });
    }
    for entry in entries.iter_mut().filter(|entry| entry.inflated_bytes > 0) {
        let mut plain = vec![0; entry.inflated_bytes as usize];
        let input = std::iter::once(&*entry.payload);
        if decompress_slice_iter_to_slice(&mut plain, input, true, false) != Ok(plain.len()) {
            let index = entry.position.unwrap_or_default().index;
            return Err(MessageFault::Compression { index });
        }
        (entry.payload, entry.inflated_bytes) = (plain.into(), 0);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use banyan_wire::internal_v1::{Ballot, LogPosition};
    use openraft_rt_tokio::TokioRuntime;

    use super::*;

    async fn sent(compressor: &Compressor, (term, index): Key, payload: &[u8]) -> LogEntry {
        let mut request = AppendRequest {
            ballot: Some(Ballot {
                term,
                ..Ballot::default()
            }),
            entries: vec![LogEntry {
                position: Some(LogPosition { term: 1, index }),
                payload: Bytes::copy_from_slice(payload),
                inflated_bytes: 0,
            }],
            ..AppendRequest::default()
        };
        compressor.compress::<TokioRuntime>(&mut request).await;
        request.entries.remove(0)
    }

    #[tokio::test]
    async fn an_entry_is_compressed_once_per_term_and_restored() {
        let compressor = Compressor::default();
        for (term, size) in [(1, ENTRY_BYTES_MIN), (2, 1 << 20)] {
            let plain = vec![7; size];
            let send = || sent(&compressor, (term, 5), &plain);
            let mut both: [LogEntry; 2] = tokio::join!(send(), send()).into();
            assert!(both[0].payload.len() < size / 2);
            assert_eq!(both[0].payload.as_ptr(), both[1].payload.as_ptr());
            inflate(&mut both).unwrap();
            assert!(both.iter().all(|entry| entry.payload == plain));
        }
    }

    #[tokio::test]
    async fn small_and_incompressible_entries_stay_plain() {
        let mut noise = vec![0; 4_096];
        blake3::Hasher::new().finalize_xof().fill(&mut noise);
        for plain in [vec![], vec![7; ENTRY_BYTES_MIN - 1], noise] {
            let entry = sent(&Compressor::default(), (1, 5), &plain).await;
            assert!(entry.inflated_bytes == 0 && entry.payload == plain);
        }
    }

    #[test]
    fn the_cache_drops_its_oldest_entries() {
        let (compressor, plain) = (Compressor::default(), vec![0; CACHE_BYTES / 2].into());
        for index in [9, 1, 2] {
            drop(compressor.shared::<TokioRuntime>((1, index), &plain));
        }
        let cache = compressor.0.lock().unwrap();
        assert!(cache.entries.keys().eq(&[(1, 1), (1, 2)]));
    }

    #[tokio::test]
    async fn wrong_sizes_damage_and_oversized_messages_are_refused() {
        let good = sent(&Compressor::default(), (1, 5), &vec![7; 1 << 20]).await;
        let changes: [fn(&mut LogEntry); 4] = [
            |entry| entry.inflated_bytes -= 1,
            |entry| entry.inflated_bytes += 1,
            |entry| entry.payload.truncate(entry.payload.len() - 1),
            |entry| {
                let mut bytes = entry.payload.to_vec();
                *bytes.last_mut().unwrap() ^= 1;
                entry.payload = bytes.into();
            },
        ];
        for change in changes {
            let mut entry = good.clone();
            change(&mut entry);
            let result = inflate(&mut [entry]);
            assert!(matches!(
                result,
                Err(MessageFault::Compression { index: 5 })
            ));
        }
        let result = inflate(&mut vec![good; 9]);
        assert!(matches!(result, Err(MessageFault::TooLarge { .. })));
    }
}
