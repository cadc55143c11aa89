//! The apply threads of an offline import, which decide entries without waiting for RocksDB.
//!
//! The changes of each group stay in memory as a sorted [`Segment`]. Segments form a [`Run`], which
//! another thread writes while the next one is decided. An entry is answered once its run is
//! durable. Digest marks are not hashed, and snapshots cannot be installed.

mod forecast;
mod layers;
mod links;
mod segment;
mod summary;
mod table;
mod writer;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;
use std::{mem, thread};

use super::apply::{ApplyJob, EntryResult, StateEntry, admit, count};
use super::cache::KeyHasher;
use super::core::Core;
use super::decide::decide;
use super::records::Snapshot;
use super::schema::Family;
use super::view::{Applied, StateView};
use crate::fault::Fault;
use crate::pending::Answer;
use forecast::Forecast;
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

/// Entries that are decided together, unless they exceed the bounds of a write group.
struct Group {
    entries: Vec<StateEntry>,
    /// The callers, each with its number of entries.
    answers: Vec<(usize, Answer<Vec<EntryResult>>)>,
    forecast: Forecast,
}

/// Prepares groups for the deciding thread, until the store is closed.
pub(super) fn run(core: &Core, jobs: &Receiver<ApplyJob>) {
    let hasher = &KeyHasher::default();
    thread::scope(|scope| {
        let (decider, groups) = sync_channel(1);
        if let Err(fault) = spawn(scope, "state-decide", move || load(core, hasher, &groups)) {
            core.fault.set(fault);
            return;
        }
        while let Ok(first) = jobs.recv() {
            let (mut entries, mut answers) = (Vec::new(), Vec::new());
            for job in [first].into_iter().chain(jobs.try_iter()) {
                core.counters.queued.fetch_sub(1, Ordering::Relaxed);
                if let ApplyJob::Apply {
                    entries: more,
                    answer,
                } = job
                {
                    answers.push((more.len(), answer));
                    entries.extend(more);
                }
                if count(&entries) >= core.options.apply_group_commands {
                    break;
                }
            }
            let forecast = Forecast::of(&entries, hasher);
            let group = Group {
                entries,
                answers,
                forecast,
            };
            if decider.send(group).is_err() {
                return;
            }
        }
    });
}

fn spawn<'scope>(
    scope: &'scope thread::Scope<'scope, '_>,
    name: &str,
    work: impl FnOnce() + Send + 'scope,
) -> Result<(), Fault> {
    let thread = thread::Builder::new().name(name.into());
    let started = thread.spawn_scoped(scope, work).map(drop);
    started.map_err(|error| Fault::new("state", format!("starting a thread: {error}")))
}

/// Decides all groups. After a fault it answers them with that fault.
fn load(core: &Core, hasher: &KeyHasher, groups: &Receiver<Group>) {
    let mut open = Run::default();
    let result = thread::scope(|scope| {
        let ((writer, runs), (sorter, decided)) = (sync_channel(0), sync_channel(2));
        spawn(scope, "state-bulk", move || writer::run(core, runs))?;
        spawn(scope, "state-sort", move || sort(decided))?;
        let bytes = core.options.bulk_memory_bytes;
        let mut loader = Loader {
            core,
            summary: Summary::of(&core.current(), hasher.clone(), bytes)?,
            applied: core.applied(),
            open: &mut open,
            previous: Vec::new(),
            sorter,
            writer,
        };
        loader.serve(groups)
    });
    if let Err(fault) = result {
        let fault = core.fault.set(fault);
        open.answer(&Err(fault.clone()));
        for (_, answer) in groups.iter().flat_map(|it| it.answers) {
            let _ = answer.send(Err(fault.clone()));
        }
    }
}

/// Sorts the segments of each group and frees the group, so that the deciding thread need not.
fn sort(decided: Receiver<(Vec<Arc<Segment>>, Group)>) {
    for (segments, _group) in decided {
        for segment in segments {
            for family in Family::ALL {
                segment.slots(family);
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
    sorter: SyncSender<(Vec<Arc<Segment>>, Group)>,
    writer: SyncSender<Run>,
}

impl Loader<'_> {
    fn serve(&mut self, groups: &Receiver<Group>) -> Result<(), Fault> {
        loop {
            match groups.recv_timeout(IDLE) {
                Ok(group) => self.add(group)?,
                Err(RecvTimeoutError::Timeout) => self.end_run()?,
                Err(RecvTimeoutError::Disconnected) => return self.end_run(),
            }
        }
    }

    fn add(&mut self, mut group: Group) -> Result<(), Fault> {
        let (options, earlier) = (&self.core.options, self.open.segments.len());
        self.open.answers.append(&mut group.answers);
        let mut rest = &group.entries[..];
        while !rest.is_empty() {
            let results = self.decide_group(rest, &group.forecast)?;
            rest = &rest[results.len()..];
            self.open.results.extend(results);
        }
        let run = &self.open;
        let sent = self.sorter.send((run.segments[earlier..].to_vec(), group));
        sent.map_err(|_| Fault::stopped("state"))?;
        if run.membership.is_some()
            || run.commands >= options.state_flush_commands
            || run.bytes() >= RUN_BYTES_MAX
            || run.segments.len() >= RUN_SEGMENTS_MAX
        {
            self.end_run()?;
        }
        Ok(())
    }

    fn decide_group(
        &mut self,
        entries: &[StateEntry],
        forecast: &Forecast,
    ) -> Result<Vec<EntryResult>, Fault> {
        let core = self.core;
        // After a failed write, a run is neither in memory nor in RocksDB.
        core.fault.check()?;
        admit(core, entries)?;
        let segments = self.previous.iter().chain(&self.open.segments);
        let snapshot = Snapshot::of(core.current())?;
        let layers = Layers::new(&self.summary, forecast, segments, &snapshot);
        let bounds = core.options.group_bounds();
        let decided = decide(&StateView::over(layers), self.applied, entries, &bounds)?;

        let segment = Segment::of(decided.changes, |indexes| {
            self.summary
                .extend(indexes, |id| forecast.links.contains(id));
        });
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
