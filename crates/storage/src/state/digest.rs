//! Digests of the state at marked positions: the proof that two nodes hold the same.
//!
//! The digest covers every logical key and plain value of all families, in key order:
//! `BLAKE3(for each: key length u32 LE | key | value length u32 LE | value)`. It does not depend on how the log was grouped
//! into batches, on flushes, on file boundaries, or on the codec. Nothing node-local is in the state.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{mem, thread};

use banyan_domain::ViewFault;
use serde::{Deserialize, Serialize};

use super::core::Core;
use super::generation::{OwnedReader, Reader};
use super::span::{SPAN_BYTES, Span};
use super::verify::{NICE, threads};

/// Results that are kept.
const RESULTS_KEPT: usize = 16;
/// Snapshots that may wait to be hashed: each pins old versions of data.
const QUEUE: usize = 4;
/// Bytes gathered before they are hashed together.
const CHUNK: usize = 128 << 10;
/// Chunks by which a thread may read ahead of the hasher: more than a typical span.
const CHUNKS_AHEAD: usize = 128;

/// This node's digest at a mark.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DigestState {
    /// This node could not take part, and why. Never to be read as "equal".
    Unknown(String),
    /// Not reached yet, or still hashing.
    Pending,
    /// Hashed.
    Ready {
        /// BLAKE3 over every logical key and value.
        digest: [u8; 32],
        /// Number of keys.
        entries: u64,
    },
}

/// A digest as a checkpoint's manifest has it. Whoever receives a checkpoint at the very position of the mark compares its own with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManifestDigest {
    /// Log index of the mark.
    pub index: u64,
    /// BLAKE3 over every logical key and value at the mark.
    #[serde(with = "hex")]
    pub blake3: [u8; 32],
    /// Number of keys.
    pub entries: u64,
}

/// The results, and the queue of the hashing thread.
pub(super) struct DigestBoard {
    results: Mutex<BTreeMap<u64, DigestState>>,
}

pub(super) struct DigestJob {
    pub(super) index: u64,
    pub(super) reader: OwnedReader,
}

impl DigestBoard {
    pub(super) fn new() -> (Arc<Self>, SyncSender<DigestJob>, Receiver<DigestJob>) {
        let (sender, receiver) = sync_channel(QUEUE);
        (
            Arc::new(Self {
                results: Mutex::new(BTreeMap::new()),
            }),
            sender,
            receiver,
        )
    }

    pub(super) fn get(&self, index: u64) -> Option<DigestState> {
        self.lock().get(&index).cloned()
    }

    /// The newest digest of a mark at `index` or before it.
    pub(super) fn newest(&self, index: u64) -> Option<ManifestDigest> {
        let results = self.lock();
        results.range(..=index).rev().find_map(|(index, state)| {
            let DigestState::Ready { digest, entries } = state else {
                return None;
            };
            Some(ManifestDigest {
                index: *index,
                blake3: *digest,
                entries: *entries,
            })
        })
    }

    /// Queues the hashing of a snapshot that was taken at the mark; never blocks.
    pub(super) fn submit(&self, queue: &SyncSender<DigestJob>, job: DigestJob) {
        let index = job.index;
        self.put(index, DigestState::Pending);
        if let Err(TrySendError::Full(_) | TrySendError::Disconnected(_)) = queue.try_send(job) {
            let reason = format!("{QUEUE} digests were in progress when the mark was applied");
            self.put(index, DigestState::Unknown(reason));
        }
    }

    fn put(&self, index: u64, state: DigestState) {
        let mut results = self.lock();
        results.insert(index, state);
        while results.len() > RESULTS_KEPT {
            results.pop_first();
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, DigestState>> {
        self.results.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Hashes at low priority until the store is closed.
pub(super) fn run(core: &Core, jobs: &Receiver<DigestJob>) {
    let _ = rustix::process::nice(NICE);
    while let Ok(DigestJob { index, reader }) = jobs.recv() {
        // A restore replays old marks, whose digests nobody asks for.
        if core.options.loading {
            core.digests.put(
                index,
                DigestState::Unknown("the node is offline".to_owned()),
            );
            continue;
        }
        let proceed = |_| match core.closing.load(Ordering::Relaxed) {
            true => Err(stopped()),
            false => Ok(()),
        };
        let state = match hash_paced(reader.borrow_dependent(), SPAN_BYTES, proceed) {
            Ok((digest, entries)) => DigestState::Ready { digest, entries },
            Err(_) if core.closing.load(Ordering::Relaxed) => return,
            Err(error) => DigestState::Unknown(core.fault.report_read(error.into()).to_string()),
        };
        core.digests.put(index, state);
    }
}

/// The digest of everything in a snapshot, and the number of its keys.
pub(super) fn hash(reader: &Reader<'_>) -> Result<([u8; 32], u64), ViewFault> {
    hash_paced(reader, SPAN_BYTES, |_| Ok(()))
}

/// Like [`hash`]. Threads read the spans in turn, and this one hashes their records in order.
/// `pace` is told the size of each piece's keys and values, and can end the work.
pub(super) fn hash_paced(
    reader: &Reader<'_>,
    span_bytes: u64,
    mut pace: impl FnMut(usize) -> Result<(), ViewFault>,
) -> Result<([u8; 32], u64), ViewFault> {
    let (spans, count) = (Span::all(reader, span_bytes), threads(false));
    thread::scope(|scope| {
        // Returning drops these, which stops the threads.
        let mut queues = Vec::new();
        for first in 0..count {
            let (sender, queue) = sync_channel(CHUNKS_AHEAD);
            let mut own = spans.iter().skip(first).step_by(count);
            let read = move || {
                let send = |chunk| sender.send(Ok(chunk)).map_err(|_| stopped());
                if let Err(error) = own.try_for_each(|span| encode(reader, span, send)) {
                    let _ = sender.send(Err(error));
                }
            };
            let builder = thread::Builder::new().name("state-scan".to_owned());
            queues.push(builder.spawn_scoped(scope, read).ok().map(|_| queue));
        }
        let (mut hasher, mut entries) = (blake3::Hasher::new(), 0);
        let mut add = |chunk: Chunk| {
            hasher.update(&chunk.bytes);
            entries += chunk.entries as u64;
            pace(chunk.bytes.len() - 2 * size_of::<u32>() * chunk.entries).map(|()| chunk.is_last)
        };
        for (span, queue) in spans.iter().zip(queues.iter().cycle()) {
            match queue {
                Some(queue) => while !add(queue.recv().map_err(|_| stopped())??)? {},
                // Its thread could not be started.
                None => encode(reader, span, |chunk| add(chunk).map(drop))?,
            }
        }
        Ok((*hasher.finalize().as_bytes(), entries))
    })
}

/// Consecutive records of a span, as they are hashed.
struct Chunk {
    bytes: Vec<u8>,
    entries: usize,
    is_last: bool,
}

fn encode(
    reader: &Reader<'_>,
    span: &Span,
    mut send: impl FnMut(Chunk) -> Result<(), ViewFault>,
) -> Result<(), ViewFault> {
    let empty = || Chunk {
        bytes: Vec::with_capacity(CHUNK + 4096),
        entries: 0,
        is_last: false,
    };
    let mut chunk = empty();
    span.scan(reader, |key, plain| {
        for part in [key, plain] {
            let length = u32::try_from(part.len())
                .map_err(|_| ViewFault::Unreadable("a stored value exceeds 4 GiB".to_owned()))?;
            chunk.bytes.extend_from_slice(&length.to_le_bytes());
            chunk.bytes.extend_from_slice(part);
        }
        chunk.entries += 1;
        if chunk.bytes.len() >= CHUNK {
            send(mem::replace(&mut chunk, empty()))?;
        }
        Ok(())
    })?;
    chunk.is_last = true;
    send(chunk)
}

fn stopped() -> ViewFault {
    ViewFault::Unreadable("the digest was stopped".to_owned())
}
