//! The apply thread: takes committed entries, lets the domain decide, and writes each group as one atomic batch.

use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, SyncSender};
use std::time::{Duration, Instant};

use banyan_domain::{Envelope, Outcome, Position, Timestamp};
use banyan_seeded_bugs::{SeededBug, planted};
use banyan_wire::record::EncodedData;
use bytes::Bytes;
use rocksdb::WriteOptions;

use super::cache::Cache;
use super::core::Core;
use super::decide::decide;
use super::digest::DigestJob;
use super::generation::OwnedReader;
use super::install::{self, InstallError, VerifiedCheckpoint};
use super::time::TimeChange;
use super::upgrade::{self, UpgradeStep};
use super::view::{Applied, StateView};
use crate::fault::{Fault, report_apply};
use crate::identity;
use crate::pending::Answer;

/// A committed entry.
#[derive(Clone, Debug)]
pub struct StateEntry {
    /// Where it stands in the log.
    pub position: Position,
    /// What it does.
    pub kind: EntryKind,
}

/// What a committed entry does to the state.
#[derive(Clone, Debug)]
pub enum EntryKind {
    /// Changes nothing but the position.
    Blank,
    /// A new membership, in the bytes of the consensus crate.
    Membership(Bytes),
    /// Commands, applied in order.
    Commands {
        /// The leader's stamp.
        time: Timestamp,
        /// The commands.
        envelopes: Vec<Envelope>,
        /// For each the data that a `RegisterPerson` carries, as they stand in the entry: they are stored as they are. Where none are at hand they are
        /// encoded, to the same bytes.
        records: Vec<Option<EncodedData>>,
    },
    /// Ends its write batch: the state right after it is hashed.
    DigestMark,
    /// Migrates records towards a higher feature level.
    Upgrade(UpgradeStep),
    /// Moves the replicated time.
    Time(TimeChange),
    /// Anchors the heads of access chains.
    Anchors(banyan_wire::record::access::AccessAnchors),
    /// Changes subscriptions or topics, or records delivery progress.
    Feed(Box<banyan_wire::record::feed::FeedUpdate>),
}

/// What became of an entry.
#[derive(Clone, Debug)]
pub struct EntryResult {
    /// Its position.
    pub position: Position,
    /// One outcome for each of its commands, in order; none for an entry of another kind.
    pub outcomes: Vec<Outcome>,
}

pub(super) enum ApplyJob {
    Apply {
        entries: Vec<StateEntry>,
        answer: Answer<Vec<EntryResult>>,
    },
    Install {
        verified: VerifiedCheckpoint,
        answer: Answer<Applied, InstallError>,
    },
}

/// Runs until the store is closed.
pub(super) fn run(core: &Core, jobs: &Receiver<ApplyJob>, digests: &SyncSender<DigestJob>) {
    let mut cache = Cache::new(core.options.block_cache_bytes);
    let mut held = None;
    loop {
        let job = match held.take() {
            Some(job) => job,
            None => match jobs.recv() {
                Ok(job) => job,
                Err(_) => return,
            },
        };
        match job {
            ApplyJob::Install { verified, answer } => {
                core.counters.queued.fetch_sub(1, Ordering::Relaxed);
                cache.clear();
                // Whoever asked may have stopped waiting.
                let _ = answer.send(install::install(core, verified));
            }
            ApplyJob::Apply { entries, answer } => {
                let mut commands = count(&entries);
                let mut batch = vec![(entries, answer)];
                while commands < core.options.apply_group_commands
                    && let Ok(job) = jobs.try_recv()
                {
                    match job {
                        ApplyJob::Apply { entries, answer } => {
                            commands += count(&entries);
                            batch.push((entries, answer));
                        }
                        install @ ApplyJob::Install { .. } => {
                            held = Some(install);
                            break;
                        }
                    }
                }
                serve(core, &mut cache, digests, batch);
            }
        }
    }
}

pub(super) fn count(entries: &[StateEntry]) -> usize {
    entries
        .iter()
        .map(|entry| match &entry.kind {
            EntryKind::Commands { envelopes, .. } => envelopes.len(),
            EntryKind::Upgrade(step) => step.records as usize,
            _ => 1,
        })
        .sum()
}

/// Applies the entries of several requests as one sequence, and answers each.
fn serve(
    core: &Core,
    cache: &mut Cache,
    digests: &SyncSender<DigestJob>,
    requests: Vec<(Vec<StateEntry>, Answer<Vec<EntryResult>>)>,
) {
    core.counters
        .queued
        .fetch_sub(requests.len() as u64, Ordering::Relaxed);
    let mut sequence = Vec::new();
    let mut answers = Vec::with_capacity(requests.len());
    for (entries, answer) in requests {
        answers.push((entries.len(), answer));
        sequence.extend(entries);
    }
    match apply_all(core, cache, digests, &sequence) {
        Ok(results) => {
            let mut results = results.into_iter();
            for (length, answer) in answers {
                // Whoever asked may have stopped waiting.
                let _ = answer.send(Ok(results.by_ref().take(length).collect()));
            }
        }
        Err(fault) => {
            // What is given up because the store is being closed is no fault.
            let is_stalled = core.fault.apply_stall().is_some();
            let fault = if is_stalled || core.closing.load(Ordering::SeqCst) {
                fault
            } else {
                core.fault.set(fault)
            };
            for (_, answer) in answers {
                let _ = answer.send(Err(fault.clone()));
            }
        }
    }
}

fn apply_all(
    core: &Core,
    cache: &mut Cache,
    digests: &SyncSender<DigestJob>,
    entries: &[StateEntry],
) -> Result<Vec<EntryResult>, Fault> {
    let mut results = Vec::with_capacity(entries.len());
    let mut rest = entries;
    while !rest.is_empty() {
        core.fault.check()?;
        core.fault.apply_stall().map_or(Ok(()), Err)?;
        let taken = apply_group(core, cache, digests, rest, &mut results)?;
        rest = &rest[taken..];
    }
    Ok(results)
}

/// Applies entries until the group is full or a digest mark ends it, writes them as one batch, and says how many they were.
fn apply_group(
    core: &Core,
    cache: &mut Cache,
    digests: &SyncSender<DigestJob>,
    entries: &[StateEntry],
    results: &mut Vec<EntryResult>,
) -> Result<usize, Fault> {
    admit(core, entries)?;
    let generation = core.current();
    let bounds = core.options.group_bounds();
    let started = Instant::now();
    let view = StateView::over(cache.records(&generation, entries, bounds.commands)?);
    let decided = decide(&view, core.applied(), entries, &bounds);
    let decided = decided.map_err(|fault| report_apply(&core.fault, fault))?;
    let batch = view.records.into_batch(decided.changes);
    core.counters.decide.add(started.elapsed());
    let ppm = (cache.filter_effectiveness() * 1e6) as u64;
    core.counters.key_filter_ppm.store(ppm, Ordering::Relaxed);

    let taken = decided.results.len();
    results.extend(decided.results);
    let Some(applied) = decided.applied else {
        return Ok(taken);
    };
    core.counters.log_wait.add(timed(|| {
        let no_log = core.options.conformance || core.options.loading;
        if no_log || planted(SeededBug::ApplyAheadOfLog) {
            return Ok(());
        }
        // The state is never more durable than the log: RocksDB may flush this batch at any moment after it is written.
        core.log
            .durable()
            .wait(applied.position.index, &core.closing)
    })?);
    let mut unlogged = WriteOptions::default();
    unlogged.disable_wal(true);
    core.counters.write.add(timed(|| {
        let written = generation.recent.write(&generation.db, batch, &unlogged);
        written.map_err(|error| {
            let what = format!("write of index {}", applied.position.index);
            Fault::of_rocksdb("state", &what, &error)
        })
    })?);
    core.counters.groups.fetch_add(1, Ordering::Relaxed);
    core.counters
        .commands
        .fetch_add(decided.commands as u64, Ordering::Relaxed);
    if decided.marked {
        // Nothing can be written between the batch and this snapshot: this thread is the only writer.
        let reader = OwnedReader::of(generation)?;
        core.digests.submit(
            digests,
            DigestJob {
                index: applied.position.index,
                reader,
            },
        );
    }
    let commands = count(entries.get(..taken).unwrap_or_default()) as u64;
    core.shared.pacing.count(commands);
    core.publish(applied, decided.membership, commands);
    Ok(taken)
}

/// Prepares the directory if the next group is an upgrade, or refuses an unsupported one.
pub(super) fn admit(core: &Core, entries: &[StateEntry]) -> Result<(), Fault> {
    if let Some(EntryKind::Upgrade(step)) = entries.first().map(|entry| &entry.kind) {
        upgrade::check_supported(step.target, core.options.feature_level_max)?;
        identity::raise_format(&core.paths.data, step.target.storage_format())
            .map_err(|error| Fault::new("state", format!("raising the format: {error}")))?;
    }
    Ok(())
}

fn timed(work: impl FnOnce() -> Result<(), Fault>) -> Result<Duration, Fault> {
    let started = Instant::now();
    work()?;
    Ok(started.elapsed())
}
