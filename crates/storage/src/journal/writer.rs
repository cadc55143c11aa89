//! The thread that writes the journal: one synced write for each group, and the disk budget.

use std::sync::atomic::Ordering;
use std::sync::mpsc::Receiver;
use std::sync::{Arc, PoisonError};
use std::time::{Duration, Instant};

use rocksdb::{WriteBatch, WriteOptions};

use super::{AppendError, Core, Job, TOTALS_KEY, Totals, access_key};
use crate::codec::{self, Kind};
use crate::fault::Fault;
use crate::mark::SyncedMark;

/// Records in one group at most.
const GROUP_MAX: usize = 1_024;
/// A group waits this long for each record by which it is smaller than the last one, as with
/// PostgreSQL's `commit_delay`: those readers are likely to return, and a sync costs more CPU than
/// several reads. A single reader never waits.
const GATHER_TIME_PER_RECORD: Duration = Duration::from_micros(50);
const GATHER_TIME_MAX: Duration = Duration::from_millis(1);
/// Share of the budget, in percent, from which on the log warns.
const WARNING_PERCENT: u64 = 80;

pub(super) struct Writer {
    core: Arc<Core>,
    /// The newest record known to be synced.
    mark: SyncedMark,
    synced: WriteOptions,
    warned: bool,
}

impl Writer {
    pub(super) fn new(core: Arc<Core>, mark: SyncedMark) -> Self {
        let mut synced = WriteOptions::default();
        synced.set_sync(true);
        let mut writer = Self {
            core,
            mark,
            synced,
            warned: false,
        };
        let used = writer.core.totals().bytes;
        writer.watch(used);
        writer
    }

    /// Writes what fits into the budget, in one synced write. Says for each record which number it got, or why it got none.
    fn write(&mut self, group: &[Job]) -> Result<Vec<Result<u64, AppendError>>, String> {
        let core = Arc::clone(&self.core);
        let _writing = core.writing.lock().unwrap_or_else(PoisonError::into_inner);
        let mut totals = *self.core.totals();
        let mut batch = WriteBatch::default();
        let answers: Vec<_> = group
            .iter()
            .map(|job| self.put(&mut batch, &mut totals, &job.bytes))
            .collect();
        let appended = answers.iter().filter(|answer| answer.is_ok()).count() as u64;
        let refused = answers.len() as u64 - appended;
        if refused > 0 {
            self.core.refused.fetch_add(refused, Ordering::Relaxed);
            if !self.core.refusing.swap(true, Ordering::Relaxed) {
                tracing::error!(
                    used_bytes = totals.bytes,
                    budget_bytes = self.core.budget_bytes,
                    "the access journal is full: this node refuses reads of persons until its records are shipped (BNY-0412)"
                );
            }
        }
        if appended == 0 {
            return Ok(answers);
        }
        let markers = super::markers(&self.core.db).map_err(|fault| fault.to_string())?;
        batch.put_cf(markers, TOTALS_KEY, totals.encode());
        let started = Instant::now();
        self.core.disk.before_write(true)?;
        self.core
            .db
            .write_opt(batch, &self.synced)
            .map_err(|error| error.to_string())?;
        self.core.sync.add(started.elapsed());
        self.mark
            .advance(totals.next - 1)
            .map_err(|error| format!("synced mark: {error}"))?;
        self.core.appended.fetch_add(appended, Ordering::Relaxed);
        *self.core.totals() = totals;
        self.watch(totals.bytes);
        Ok(answers)
    }

    fn put(
        &self,
        batch: &mut WriteBatch,
        totals: &mut Totals,
        bytes: &[u8],
    ) -> Result<u64, AppendError> {
        let record = bytes.len() as u64;
        if record > self.core.budget_bytes.saturating_sub(totals.bytes) {
            return Err(AppendError::Full {
                record,
                used: totals.bytes,
                budget: self.core.budget_bytes,
            });
        }
        let sequence = totals.next;
        let key = access_key(sequence);
        batch.put(key, codec::seal(Kind::JournalRecord, &key, bytes));
        totals.next += 1;
        totals.bytes += record;
        Ok(sequence)
    }

    /// Warns when the budget begins to run out.
    fn watch(&mut self, used_bytes: u64) {
        let budget_bytes = self.core.budget_bytes;
        let low = used_bytes >= budget_bytes / 100 * WARNING_PERCENT;
        if !std::mem::replace(&mut self.warned, low) && low {
            tracing::warn!(
                used_bytes,
                budget_bytes,
                "the journal has used {WARNING_PERCENT} % of its disk budget: beyond it reads of persons are refused"
            );
        }
    }
}

/// Runs until every handle is gone.
pub(super) fn run(mut writer: Writer, jobs: &Receiver<Job>) {
    let mut group = Vec::new();
    let mut last = 0;
    while let Ok(job) = jobs.recv() {
        group.push(job);
        gather(&mut group, jobs, last);
        last = group.len();
        let result = writer.core.fault.check().and_then(|()| {
            writer
                .write(&group)
                .map_err(|cause| writer.core.fault.set(Fault::new("journal", cause)))
        });
        let results = Results {
            results: result.unwrap_or_else(|fault| vec![Err(fault.into()); group.len()]),
            group: std::mem::replace(&mut group, Vec::with_capacity(last)),
        };
        match writer.core.runtime.get() {
            Some(runtime) => drop(runtime.spawn(async move { drop(results) })),
            None => drop(results),
        }
    }
    if let Err(error) = writer.mark.sync() {
        tracing::warn!(%error, "synced mark of the journal could not be synced at close");
    }
}

/// Answers a group when dropped, so that a runtime that has shut down loses no result.
struct Results {
    group: Vec<Job>,
    results: Vec<Result<u64, AppendError>>,
}

impl Drop for Results {
    fn drop(&mut self) {
        for (job, result) in self.group.drain(..).zip(self.results.drain(..)) {
            // The caller may have stopped waiting.
            let _ = job.answer.send(result);
        }
    }
}

/// Takes what is queued, after a pause if more records are expected. It sleeps instead of waiting
/// on the channel, where every record would wake it.
fn gather(group: &mut Vec<Job>, jobs: &Receiver<Job>, last: usize) {
    take_queued(group, jobs);
    std::thread::sleep(gather_time(group.len(), last));
    take_queued(group, jobs);
}

fn gather_time(queued: usize, last: usize) -> Duration {
    (GATHER_TIME_PER_RECORD * last.saturating_sub(queued) as u32).min(GATHER_TIME_MAX)
}

fn take_queued(group: &mut Vec<Job>, jobs: &Receiver<Job>) {
    while group.len() < GROUP_MAX
        && let Ok(job) = jobs.try_recv()
    {
        group.push(job);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{SyncSender, sync_channel};

    use super::*;
    use crate::pending::Pending;

    fn queue(count: usize) -> (SyncSender<Job>, Receiver<Job>) {
        let (sender, receiver) = sync_channel(GROUP_MAX * 2);
        for _ in 0..count {
            send(&sender);
        }
        (sender, receiver)
    }

    fn send(sender: &SyncSender<Job>) {
        let (answer, _pending) = Pending::new("journal");
        let bytes = Vec::new();
        sender.send(Job { bytes, answer }).unwrap();
    }

    #[test]
    fn a_group_waits_only_if_it_is_smaller_than_the_last_one() {
        for (queued, last) in [(1, 0), (1, 1), (7, 5)] {
            assert_eq!(gather_time(queued, last), Duration::ZERO);
        }
        assert_eq!(gather_time(1, 2), GATHER_TIME_PER_RECORD);
        assert_eq!(gather_time(1, GROUP_MAX), GATHER_TIME_MAX);
    }

    #[test]
    fn a_group_is_bounded() {
        let ((_sender, jobs), mut group) = (queue(GROUP_MAX + 10), Vec::new());
        gather(&mut group, &jobs, GROUP_MAX);
        assert_eq!(group.len(), GROUP_MAX);
    }
}
