//! Keeps long computations from holding up other requests.
//!
//! A thread that starts long work first hands its other tasks to a spare thread of the runtime, so
//! the work can borrow from its request. The number of such threads is bounded, and no caller gets
//! all of them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use banyan_domain::Envelope;
use tokio::sync::Semaphore;
use tokio::task::{block_in_place, yield_now};

/// The long reads that a node admits at once, waiting or running. Each holds a snapshot.
pub const LONG_READS_MAX: usize = 66;

/// Work up to these sizes takes a few milliseconds at most, and stays on its request's thread.
const SMALL_RECORDS_MAX: usize = 64;
const SMALL_BYTES_MAX: usize = 64 << 10;

/// Two, so that one page from a cold disk does not stand before a caller's other work.
const SHARE_MIN: usize = 2;
/// Half of the runtime's spare threads.
const SHARE_MAX: usize = 32;

/// How much a piece of work has to do.
#[derive(Debug, Clone, Copy)]
pub enum Size {
    /// It reads, checks or renders this many records.
    Records(usize),
    /// It parses or encodes this many bytes.
    Bytes(usize),
    /// It can be long whatever the request says.
    Large,
}

impl Size {
    /// The size of judging these commands.
    pub(crate) fn of_commands<'a>(envelopes: impl IntoIterator<Item = &'a Envelope>) -> Self {
        Self::Records(envelopes.into_iter().map(|it| it.command.weight()).sum())
    }

    const fn is_small(self) -> bool {
        match self {
            Self::Records(count) => count <= SMALL_RECORDS_MAX,
            Self::Bytes(count) => count <= SMALL_BYTES_MAX,
            Self::Large => false,
        }
    }
}

/// The threads for long work on one node.
pub struct LongWork {
    /// One more than a caller's share.
    threads: Semaphore,
    share: usize,
    /// The shares of the callers that have work running or waiting.
    callers: Mutex<BTreeMap<String, Weak<Semaphore>>>,
}

impl Default for LongWork {
    /// A caller may use half of the cores. The others remain for Raft, apply and look-ups.
    fn default() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        Self::with_share((cores / 2).clamp(SHARE_MIN, SHARE_MAX))
    }
}

impl LongWork {
    fn with_share(share: usize) -> Self {
        Self {
            threads: Semaphore::new(share + 1),
            share,
            callers: Mutex::default(),
        }
    }

    /// Runs small work at once, and long work when its turn comes. Work that has begun is not
    /// interrupted by a deadline. Needs a multi-threaded runtime.
    pub(crate) async fn run<T>(&self, caller: &str, size: Size, work: impl FnOnce() -> T) -> T {
        if size.is_small() {
            return work();
        }
        // A paced connection polls its new requests once on its own task, which must not block.
        yield_now().await;
        let _share = self.share_of(caller).acquire_owned().await;
        let _thread = self.threads.acquire().await;
        let (mut work, mut result) = (Some(work), None);
        block(&mut || result = work.take().map(|work| work()));
        // Moves the task back to a request thread while it still counts for `close`.
        yield_now().await;
        result.expect("the work has run")
    }

    /// Waits for the work that is running or queued, and lets no more begin. Call it before the
    /// runtime shuts down: a task that returns from long work afterwards panics at its next timer.
    pub async fn close(&self) {
        // A closed semaphore lets no work begin either.
        if let Ok(all) = self.threads.acquire_many(self.share as u32 + 1).await {
            all.forget();
        }
    }

    fn share_of(&self, caller: &str) -> Arc<Semaphore> {
        let mut callers = self.callers.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(share) = callers.get(caller).and_then(Weak::upgrade) {
            return share;
        }
        callers.retain(|_, share| share.strong_count() > 0);
        let share = Arc::new(Semaphore::new(self.share));
        callers.insert(caller.to_owned(), Arc::downgrade(&share));
        share
    }
}

/// [`block_in_place`] without a copy of tokio's code for each closure.
fn block(work: &mut dyn FnMut()) {
    block_in_place(work);
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use tokio::sync::mpsc::unbounded_channel;
    use tokio::task::JoinSet;

    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn long_work_does_not_begin_in_the_first_poll() {
        let (long_work, mut has_run) = (LongWork::with_share(2), false);
        let running = long_work.run("caller", Size::Large, || has_run = true);
        assert!(running.now_or_never().is_none());
        assert!(!has_run);
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_busy_caller_blocks_neither_the_request_thread_nor_other_callers() {
        let long_work = Arc::new(LongWork::with_share(2));
        let (begun, mut beginnings) = unbounded_channel();
        let (mut tasks, mut releases) = (JoinSet::new(), Vec::new());
        for _ in 0..3 {
            let (release, released) = std::sync::mpsc::channel::<()>();
            releases.push(release);
            let (long_work, begun) = (Arc::clone(&long_work), begun.clone());
            let work = move || {
                begun.send(()).unwrap();
                released.recv().unwrap_err();
            };
            tasks.spawn(async move { long_work.run("busy", Size::Large, work).await });
        }
        for _ in 0..2 {
            beginnings.recv().await.unwrap();
        }

        let other = Arc::clone(&long_work);
        tasks.spawn(async move { other.run("other", Size::Large, || ()).await });
        tasks.join_next().await.unwrap().unwrap();
        assert!(beginnings.is_empty(), "the third exceeds the share");
        long_work.run("busy", Size::Records(1), || ()).await;

        drop(releases);
        tasks.join_all().await;
        long_work.close().await;
    }
}
