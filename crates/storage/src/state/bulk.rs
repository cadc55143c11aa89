//! The apply thread of an offline import, which decides entries without waiting for RocksDB.
//!
//! The changes of each group stay in memory as a sorted [`Segment`]. Segments form a [`Run`], which
//! another thread writes while the next one is decided. An entry is answered once its run is
//! durable. Digest marks are not hashed, and snapshots cannot be installed.

mod layers;
mod links;
mod segment;
mod summary;
mod writer;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;
use std::{mem, thread};

use super::apply::{ApplyJob, EntryResult, StateEntry, admit, count};
use super::core::Core;
use super::decide::decide;
use super::records::Snapshot;
use super::view::{Applied, StateView};
use crate::fault::Fault;
use layers::Layers;
use segment::Segment;
use summary::Summary;
use writer::Run;
pub(crate) use writer::tier;

/// A run ends early after this long without input, because the sender is waiting for answers.
const IDLE: Duration = Duration::from_millis(100);
const RUN_BYTES_MAX: usize = 192 << 20;
/// A look-up may have to search every segment.
const RUN_SEGMENTS_MAX: usize = 128;

/// Runs until the store is closed.
pub(super) fn run(core: &Core, jobs: &Receiver<ApplyJob>) {
    let mut open = Run::default();
    let result = thread::scope(|scope| {
        let (writer, runs) = sync_channel(0);
        thread::Builder::new()
            .name("state-bulk".into())
            .spawn_scoped(scope, move || writer::run(core, runs))
            .map_err(|error| Fault::new("state", format!("starting a thread: {error}")))?;
        let mut loader = Loader {
            core,
            summary: Summary::of(&core.current())?,
            applied: core.applied(),
            open: &mut open,
            previous: Vec::new(),
            writer,
        };
        loader.serve(jobs)
    });
    if let Err(fault) = result {
        let fault = core.fault.set(fault);
        open.answer(&Err(fault.clone()));
        for job in jobs {
            if let ApplyJob::Apply { answer, .. } = job {
                let _ = answer.send(Err(fault.clone()));
            }
        }
    }
}

struct Loader<'a> {
    core: &'a Core,
    summary: Summary,
    /// The last entry that was decided.
    applied: Option<Applied>,
    open: &'a mut Run,
    /// The segments of the run that the writer took last. All earlier ones are in RocksDB.
    previous: Vec<Arc<Segment>>,
    writer: SyncSender<Run>,
}

impl Loader<'_> {
    fn serve(&mut self, jobs: &Receiver<ApplyJob>) -> Result<(), Fault> {
        loop {
            match jobs.recv_timeout(IDLE) {
                Ok(job) => self.add([job].into_iter().chain(jobs.try_iter()))?,
                Err(RecvTimeoutError::Timeout) => self.end_run()?,
                Err(RecvTimeoutError::Disconnected) => return self.end_run(),
            }
        }
    }

    /// Decides as many of the jobs as fill a group.
    fn add(&mut self, jobs: impl Iterator<Item = ApplyJob>) -> Result<(), Fault> {
        let options = &self.core.options;
        let mut sequence = Vec::new();
        for job in jobs {
            self.core.counters.queued.fetch_sub(1, Ordering::Relaxed);
            if let ApplyJob::Apply { entries, answer } = job {
                self.open.answers.push((entries.len(), answer));
                sequence.extend(entries);
            }
            if count(&sequence) >= options.apply_group_commands {
                break;
            }
        }
        self.summary.links.expect(&sequence);
        let mut rest = &sequence[..];
        while !rest.is_empty() {
            let results = self.decide_group(rest)?;
            rest = &rest[results.len()..];
            self.open.results.extend(results);
        }
        let run = &self.open;
        if run.membership.is_some()
            || run.commands >= options.state_flush_commands
            || run.bytes() >= RUN_BYTES_MAX
            || run.segments.len() >= RUN_SEGMENTS_MAX
        {
            self.end_run()?;
        }
        Ok(())
    }

    fn decide_group(&mut self, entries: &[StateEntry]) -> Result<Vec<EntryResult>, Fault> {
        let core = self.core;
        // After a failed write, a run is neither in memory nor in RocksDB.
        core.fault.check()?;
        admit(core, entries)?;
        let segments = self.previous.iter().chain(&self.open.segments);
        let snapshot = Snapshot::of(core.current())?;
        let layers = Layers::new(&self.summary, segments, &snapshot);
        let bounds = core.options.group_bounds();
        let decided = decide(&StateView::over(layers), self.applied, entries, &bounds)?;

        let segment = Segment::of(decided.changes);
        self.summary.extend(segment.changes());
        self.applied = decided.applied;
        let (run, commands) = (&mut *self.open, decided.commands as u64);
        run.segments.push(Arc::new(segment));
        run.applied = decided.applied;
        run.membership = decided.membership.or(run.membership.take());
        run.commands += commands;
        core.counters.groups.fetch_add(1, Ordering::Relaxed);
        core.counters
            .commands
            .fetch_add(commands, Ordering::Relaxed);
        Ok(decided.results)
    }

    /// Hands over the open run. The channel has no buffer, so the previous run is written by then.
    fn end_run(&mut self) -> Result<(), Fault> {
        if self.open.answers.is_empty() {
            return Ok(());
        }
        let segments = self.open.segments.clone();
        let sent = self.writer.send(mem::take(self.open));
        self.previous = segments;
        sent.map_err(|_| Fault::stopped("state"))
    }
}
