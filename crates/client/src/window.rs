//! Makes a client's writes take turns while the cluster refuses them for overload.
//!
//! Otherwise each new write takes the place that the last one freed, and refused writes starve.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, timeout};

const LIMIT_MIN: f64 = 8.0;
/// The limit grows by this much in each round trip, so clients converge on equal shares.
const GROWTH: f64 = 2.0;
/// The limit is lifted after this long without a refusal.
const CALM: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct Window {
    state: Mutex<State>,
    /// New writes queue here first, so that only one of them is ever ahead of a retry.
    new: tokio::sync::Mutex<()>,
    /// Held by the write that goes next.
    next: tokio::sync::Mutex<()>,
    freed: Notify,
}

#[derive(Default)]
struct State {
    running: u32,
    /// The attempts that may run at once, and the time of the last refusal.
    limit: Option<(f64, Instant)>,
}

/// One running attempt.
pub(crate) struct Turn<'a>(&'a Window);

impl Window {
    /// Waits for room. After `patience` the attempt runs anyway, so that any error is the node's.
    pub(crate) async fn enter(&self, is_retry: bool, patience: Duration) -> Turn<'_> {
        let is_limited = self.state().limit.is_some();
        if is_limited && let Ok(turn) = Box::pin(timeout(patience, self.wait(is_retry))).await {
            return turn;
        }
        self.take()
    }

    async fn wait(&self, is_retry: bool) -> Turn<'_> {
        let _new = match is_retry {
            true => None,
            false => Some(self.new.lock().await),
        };
        let _next = self.next.lock().await;
        while self.is_full() {
            self.freed.notified().await;
        }
        self.take()
    }

    fn is_full(&self) -> bool {
        let mut state = self.state();
        state.limit.take_if(|it| it.1.elapsed() >= CALM);
        state
            .limit
            .is_some_and(|it| f64::from(state.running) >= it.0)
    }

    fn take(&self) -> Turn<'_> {
        self.state().running += 1;
        Turn(self)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Turn<'_> {
    pub(crate) fn served(self) {
        if let Some((limit, _)) = &mut self.0.state().limit {
            *limit += GROWTH / *limit;
        }
    }

    pub(crate) fn refused(self) {
        let mut state = self.0.state();
        let before = state.limit.map_or(f64::from(state.running), |it| it.0);
        state.limit = Some(((before - 1.0).max(LIMIT_MIN), Instant::now()));
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.0.state().running -= 1;
        self.0.freed.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    const HOUR: Duration = Duration::from_secs(3_600);

    /// Refuses 10 of 20 attempts, and returns the others. The overload never ends by itself.
    fn fill(window: &Window) -> Vec<Turn<'_>> {
        let mut running = Vec::from_iter((0..20).map(|_| window.take()));
        running.drain(..10).for_each(Turn::refused);
        window.state().limit.as_mut().unwrap().1 += HOUR;
        running
    }

    #[tokio::test]
    async fn writes_go_in_order_and_a_retry_overtakes_all_but_one() {
        let window = Window::default();
        let mut running = fill(&window);
        let mut waiting =
            [false, false, false, true].map(|it| window.enter(it, HOUR).boxed().fuse());
        for expected in [None, Some(0), Some(3), Some(1), Some(2)] {
            let mut entered = Vec::new();
            for (at, write) in waiting.iter_mut().enumerate() {
                running.extend(write.now_or_never().inspect(|_| entered.push(at)));
            }
            assert_eq!(entered, expected.as_slice());
            running.pop();
        }
    }

    #[tokio::test]
    async fn a_full_window_yields_to_patience_success_and_calm() {
        let window = Window::default();
        let _running = fill(&window);
        assert!(window.is_full());
        window.enter(false, Duration::ZERO).await.served();
        assert!(!window.is_full());
        window.take().refused();
        window.state().limit.as_mut().unwrap().1 -= CALM;
        assert!(!window.is_full());
    }
}
