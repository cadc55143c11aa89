//! Gives registrations priority over webhooks. A backlog takes no space, so deliveries can wait.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// The leader is busy while it records more events a second.
const BUSY_RATE: u64 = 500;
/// A busy leader's workers take turns, with this pause between any two.
const PAUSE: Duration = Duration::from_millis(10);
/// They also pause for this multiple of the time that their scans took.
const SCAN_FACTOR: u64 = 20;

#[derive(Default)]
pub(super) struct Pace {
    is_busy: AtomicBool,
    turn: tokio::sync::Mutex<()>,
    owed_micros: AtomicU64,
}

impl Pace {
    /// Takes note of the events that were recorded in a period.
    pub(super) fn observe(&self, events: u64, period: Duration) {
        let is_busy = u128::from(events) * 1_000 > u128::from(BUSY_RATE) * period.as_millis();
        self.is_busy.store(is_busy, Relaxed);
    }

    /// Waits for a worker's turn, if the leader is busy.
    pub(super) async fn turn(&self) {
        if !self.is_busy.load(Relaxed) {
            return;
        }
        let _turn = self.turn.lock().await;
        let owed = Duration::from_micros(self.owed_micros.swap(0, Relaxed));
        for _ in 0..=owed.as_micros() / PAUSE.as_micros() {
            if self.is_busy.load(Relaxed) {
                tokio::time::sleep(PAUSE).await;
            }
        }
    }

    pub(super) fn charge(&self, scan: Duration) {
        if self.is_busy.load(Relaxed) {
            let micros = scan.as_micros() as u64 * SCAN_FACTOR;
            self.owed_micros.fetch_add(micros, Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn only_a_busy_leader_makes_its_workers_wait() {
        let pace = Pace::default();
        for (events, waits) in [(BUSY_RATE, false), (BUSY_RATE + 1, true), (0, false)] {
            pace.observe(events, Duration::from_secs(1));
            pace.charge(Duration::from_secs(60));
            assert_eq!(pace.turn().now_or_never().is_none(), waits);
        }
    }
}
