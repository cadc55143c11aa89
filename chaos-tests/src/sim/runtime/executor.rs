//! The scheduler of one run: a FIFO queue of runnable tasks, and timers on a virtual clock.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use futures::future::BoxFuture;
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

/// A run that polls this often without advancing the clock is in a livelock.
const POLLS_PER_INSTANT_MAX: u32 = 100_000;
/// The id of the main future. Tasks are numbered from 1, in the order of spawning.
const MAIN: u64 = 0;

/// A timer's deadline, and a serial number that orders timers with equal deadlines.
pub(super) type TimerKey = (Duration, u64);

thread_local! {
    // Never borrowed while a task is polled or dropped.
    static STATE: RefCell<Option<State>> = const { RefCell::new(None) };
    // Separate from the state, because the panic hook reads it.
    static NOW: Cell<Option<Duration>> = const { Cell::new(None) };
}

struct State {
    tasks: BTreeMap<u64, Task>,
    spawned: u64,
    queue: Arc<Queue>,
    timers: BTreeMap<TimerKey, Waker>,
    timers_set: u64,
    random: ChaCha8Rng,
    trace: Option<Vec<String>>,
}

impl State {
    fn record(&mut self, event: fmt::Arguments<'_>) {
        if let Some(trace) = &mut self.trace {
            trace.push(format!("{:?} {event}", now()));
        }
    }
}

struct Task {
    future: BoxFuture<'static, ()>,
    waker: Waker,
}

#[derive(Default)]
struct Queue(Mutex<VecDeque<Arc<Ticket>>>);

impl Queue {
    fn lock(&self) -> MutexGuard<'_, VecDeque<Arc<Ticket>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes a task runnable and returns its waker.
    fn admit(self: &Arc<Self>, task: u64) -> Waker {
        let waker = Waker::from(Arc::new(Ticket {
            task,
            queued: AtomicBool::new(false),
            queue: Arc::downgrade(self),
        }));
        waker.wake_by_ref();
        waker
    }
}

/// A task's place in the queue, which it holds at most once.
struct Ticket {
    task: u64,
    queued: AtomicBool,
    queue: std::sync::Weak<Queue>,
}

impl Wake for Ticket {
    fn wake(self: Arc<Self>) {
        if !self.queued.swap(true, Ordering::Relaxed)
            && let Some(queue) = self.queue.upgrade()
        {
            queue.lock().push_back(self);
        }
    }
}

#[track_caller]
fn with_state<T>(f: impl FnOnce(&mut State) -> T) -> T {
    let result = STATE.with_borrow_mut(|state| state.as_mut().map(f));
    result.expect("the simulated runtime is used outside a run")
}

/// Virtual time since the start of the run, or `None` outside a run.
pub(super) fn try_now() -> Option<Duration> {
    NOW.get()
}

/// Virtual time since the start of the run.
///
/// # Panics
/// Outside a run.
#[track_caller]
pub fn now() -> Duration {
    try_now().expect("the simulated clock is read outside a run")
}

pub(super) fn spawn(future: BoxFuture<'static, ()>) {
    with_state(|state| {
        state.spawned += 1;
        let id = state.spawned;
        state.record(format_args!("spawn {id}"));
        let waker = state.queue.admit(id);
        state.tasks.insert(id, Task { future, waker });
    });
}

/// The next number of the run's seeded generator.
pub(super) fn random() -> u64 {
    with_state(|state| state.random.next_u64())
}

/// Wakes `waker` at `deadline`. Passing the key of an earlier call replaces that timer's waker.
pub(super) fn set_timer(key: Option<TimerKey>, deadline: Duration, waker: &Waker) -> TimerKey {
    with_state(|state| {
        let key = key.unwrap_or_else(|| {
            state.timers_set += 1;
            let serial = state.timers_set;
            state.record(format_args!("set timer {serial} for {deadline:?}"));
            (deadline, serial)
        });
        state.timers.insert(key, waker.clone());
        key
    })
}

pub(super) fn cancel_timer(key: TimerKey) {
    if try_now().is_some() {
        drop(with_state(|state| state.timers.remove(&key)));
    }
}

/// This thread's scheduler. It exists for one run.
pub(super) struct Executor(Arc<Queue>);

impl Executor {
    pub(super) fn start(seed: u64, record: bool) -> Self {
        assert!(try_now().is_none(), "one run at a time goes on a thread");
        let queue = Arc::<Queue>::default();
        NOW.set(Some(Duration::ZERO));
        STATE.set(Some(State {
            tasks: BTreeMap::new(),
            spawned: MAIN,
            queue: Arc::clone(&queue),
            timers: BTreeMap::new(),
            timers_set: 0,
            random: ChaCha8Rng::seed_from_u64(seed),
            trace: record.then(Vec::new),
        }));
        Self(queue)
    }

    /// Polls `main` and the tasks until `main` is ready. The clock advances only when nothing is
    /// runnable.
    pub(super) fn block_on<T>(&self, main: impl Future<Output = T>) -> T {
        let mut main = pin!(main);
        let waker = self.0.admit(MAIN);
        let mut polls = 0;
        loop {
            let Some(ticket) = self.0.lock().pop_front() else {
                advance_clock();
                polls = 0;
                continue;
            };
            polls += 1;
            assert!(
                polls <= POLLS_PER_INSTANT_MAX,
                "livelock: {POLLS_PER_INSTANT_MAX} polls at {:?} did not advance the clock",
                now()
            );
            ticket.queued.store(false, Ordering::Relaxed);
            with_state(|state| state.record(format_args!("poll {}", ticket.task)));
            if ticket.task != MAIN {
                poll_task(ticket.task);
            } else if let Poll::Ready(output) = main.as_mut().poll(&mut Context::from_waker(&waker))
            {
                return output;
            }
        }
    }

    /// Drops the remaining tasks in the order of spawning, and returns the trace.
    pub(super) fn finish(self) -> Vec<String> {
        // A destructor may spawn another task, which is then dropped too.
        while let Some(task) = with_state(|state| state.tasks.pop_first()) {
            drop(task);
        }
        with_state(|state| state.trace.take()).unwrap_or_default()
    }
}

impl Drop for Executor {
    fn drop(&mut self) {
        NOW.set(None);
        drop(STATE.take());
    }
}

fn poll_task(id: u64) {
    // A task that has finished can still be woken.
    let Some(mut task) = with_state(|state| state.tasks.remove(&id)) else {
        return;
    };
    let mut context = Context::from_waker(&task.waker);
    if task.future.as_mut().poll(&mut context).is_pending() {
        with_state(|state| state.tasks.insert(id, task));
    }
}

/// Moves the clock to the earliest deadline, and fires the timers that have it.
fn advance_clock() {
    let first = with_state(|state| state.timers.keys().next().copied());
    let Some((deadline, _)) = first else {
        panic!("deadlock at {:?}: no task or timer is pending", now());
    };
    NOW.set(Some(deadline));
    while let Some(waker) = with_state(|state| {
        let timer = state.timers.first_entry();
        let ((_, serial), waker) = timer.filter(|it| it.key().0 == deadline)?.remove_entry();
        state.record(format_args!("fire timer {serial}"));
        Some(waker)
    }) {
        waker.wake();
    }
}
