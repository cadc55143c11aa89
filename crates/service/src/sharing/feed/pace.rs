//! Gives registrations priority over webhooks. A backlog takes no space, so deliveries can wait.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// The leader is busy while it records more events a second for each core.
const BUSY_RATE: u128 = 50;
/// It stays busy for this many quiet periods, so that a stall does not release all workers.
const QUIET_PERIODS: u32 = 4;
/// A busy leader's workers share this many turns a second for each core.
const TURN_RATE: u32 = 25;
/// They also pause for this multiple of the time that their scans took.
const SCAN_FACTOR: u64 = 20;

pub(super) struct Pace {
    cores: u32,
    /// Zero unless the leader is busy.
    periods_left: AtomicU32,
    turn: tokio::sync::Mutex<()>,
    owed_micros: AtomicU64,
}

impl Default for Pace {
    fn default() -> Self {
        Self {
            cores: std::thread::available_parallelism().map_or(1, |it| it.get() as u32),
            periods_left: AtomicU32::default(),
            turn: tokio::sync::Mutex::default(),
            owed_micros: AtomicU64::default(),
        }
    }
}

impl Pace {
    /// Takes note of the events that were recorded in a period.
    pub(super) fn observe(&self, events: u64, period: Duration) {
        let limit = BUSY_RATE * u128::from(self.cores) * period.as_millis();
        let left = match u128::from(events) * 1_000 > limit {
            true => QUIET_PERIODS,
            false => self.periods_left.load(Relaxed).saturating_sub(1),
        };
        self.periods_left.store(left, Relaxed);
    }

    fn is_busy(&self) -> bool {
        self.periods_left.load(Relaxed) > 0
    }

    /// Waits for a worker's turn, if the leader is busy.
    pub(super) async fn turn(&self) {
        if !self.is_busy() {
            return;
        }
        let _turn = self.turn.lock().await;
        let pause = Duration::from_secs(1) / (TURN_RATE * self.cores);
        let owed = Duration::from_micros(self.owed_micros.swap(0, Relaxed));
        for _ in 0..=owed.as_nanos() / pause.as_nanos() {
            if self.is_busy() {
                tokio::time::sleep(pause).await;
            }
        }
    }

    pub(super) fn charge(&self, scan: Duration) {
        if self.is_busy() {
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
        let pace = Pace {
            cores: 2,
            ..Pace::default()
        };
        let waits = [100, 101, 0, 0, 0, 0].map(|events| {
            pace.observe(events, Duration::from_secs(1));
            pace.charge(Duration::from_secs(60));
            pace.turn().now_or_never().is_none()
        });
        assert_eq!(waits, [false, true, true, true, true, false]);
    }
}
