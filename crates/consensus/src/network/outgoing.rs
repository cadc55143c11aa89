//! What the checkpoints that this node sends may take of its line and its disk.

use std::{
    num::NonZeroU64,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use openraft_rt::AsyncRuntime;
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore};

use crate::throttle::Throttle;

/// Checkpoints that go out to provinces at once. Each keeps the tables that compaction has replaced since, and after a loss of power dozens of provinces
/// may need one.
const TRANSFERS_MAX: u32 = 4;

/// A transfer that comes to less than this many bytes a second is given up. Signs of life alone would let a receiver that never ends hold the
/// checkpoint until the disk is full.
const RATE_MIN: u64 = 1 << 20;

/// Bytes per second of each transfer to a province when no rate is configured. It is per transfer,
/// so that concurrent transfers cannot make one outlast the leader's log
/// (`docs/internals/consensus.md#snapshots`).
const PROVINCE_RATE: u64 = 64 << 20;

/// So long one province is believed once that it was sent damage. To look into it is to read the whole checkpoint, and with a bad disk, or by intent, a
/// province could have each one read. Others are believed meanwhile.
pub(crate) const DOUBT_PAUSE: Duration = Duration::from_secs(6 * 3600);

/// Shared by all transfers of a node.
#[derive(Clone, Debug)]
pub(crate) struct Outgoing {
    places: Arc<Semaphore>,
    /// That of the one transfer that this is for.
    _place: Option<Arc<OwnedSemaphorePermit>>,
    /// Bytes a second, of all together, if configured.
    rate: Option<NonZeroU64>,
    /// Whether this transfer goes to a voter.
    votes: bool,
    line: Arc<Mutex<()>>,
    /// Bytes that went out since the start.
    sent: Arc<AtomicU64>,
    /// What does not get through is said once in a while.
    pub(crate) seldom: Throttle,
}

impl Outgoing {
    pub(crate) fn new(rate: Option<NonZeroU64>) -> Self {
        Self {
            places: Arc::new(Semaphore::new(TRANSFERS_MAX as usize)),
            _place: None,
            rate,
            votes: false,
            line: Arc::default(),
            sent: Arc::default(),
            seldom: Throttle::default(),
        }
    }

    /// For one more transfer, with a place for as long as it is held; none while as many go out as may. Nobody waits for one with a checkpoint in hand: it
    /// would be old by then. A voter waits for nobody: until it has its state, one more loss may stop all writes.
    pub(crate) fn enter(&self, votes: bool) -> Option<Outgoing> {
        let place = Arc::clone(&self.places).try_acquire_owned().ok();
        (place.is_some() || votes).then(|| Self {
            _place: place.map(Arc::new),
            votes,
            ..self.clone()
        })
    }

    /// Bytes of checkpoint files that went out since the start.
    pub(crate) fn sent(&self) -> u64 {
        self.sent.load(Ordering::Relaxed)
    }

    /// Waits until `bytes` more may go out, and counts them. Whoever sends has the line for as long as they take on it, and the others wait in turn.
    pub(crate) async fn pace<R: AsyncRuntime>(&self, bytes: u64) {
        self.sent.fetch_add(bytes, Ordering::Relaxed);
        if let Some(rate) = self.rate {
            let _line = self.line.lock().await;
            R::sleep(Duration::from_nanos(
                bytes.saturating_mul(1_000_000_000) / rate,
            ))
            .await;
        }
    }

    /// The shortest time in which this transfer may send `bytes` under the default rate.
    pub(crate) fn time_min(&self, bytes: u64) -> Duration {
        if self.votes || self.rate.is_some() {
            return Duration::ZERO;
        }
        Duration::from_secs_f64(bytes as f64 / PROVINCE_RATE as f64)
    }

    /// The time that `bytes` take at the lowest rate that is put up with.
    pub(crate) fn time_max(&self, bytes: u64) -> Duration {
        // Half of its share: a transfer does not wait for its turn all the time.
        let share = self
            .rate
            .map(|rate| rate.get() / u64::from(2 * TRANSFERS_MAX));
        let rate = share.unwrap_or(RATE_MIN).clamp(1, RATE_MIN);
        Duration::from_secs(bytes / rate)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use openraft_rt_tokio::TokioRuntime;

    use super::*;

    const MIB: u64 = 1 << 20;

    #[test]
    fn one_transfer_more_than_may_go_out_gets_no_place() {
        let outgoing = Outgoing::new(None);
        let mut places: Vec<_> = std::iter::from_fn(|| outgoing.enter(false)).collect();
        assert_eq!(places.len(), 4);
        assert!(outgoing.enter(true).is_some(), "but a voter");
        places.pop();
        assert!(outgoing.enter(false).is_some());
    }

    #[tokio::test]
    async fn all_transfers_together_keep_to_the_rate() {
        let outgoing = Outgoing::new(NonZeroU64::new(8 * MIB));
        let started = Instant::now();
        let send = async || {
            for _ in 0..4 {
                outgoing.pace::<TokioRuntime>(MIB / 8).await;
            }
        };
        tokio::join!(send(), send());
        assert!(started.elapsed() >= Duration::from_millis(125));
    }

    #[test]
    fn the_default_rate_limits_only_provinces_and_yields_to_a_configured_one() {
        let time = |rate, votes| {
            let transfer = Outgoing::new(NonZeroU64::new(rate)).enter(votes).unwrap();
            transfer.time_min(640 * MIB)
        };
        assert_eq!(time(0, false), Duration::from_secs(10));
        assert_eq!(time(0, true), Duration::ZERO);
        assert_eq!(time(800 * MIB, false), Duration::ZERO);
    }

    #[test]
    fn a_slow_line_is_given_its_time() {
        let time = |rate| Outgoing::new(NonZeroU64::new(rate)).time_max(1_000 * MIB);
        assert_eq!(time(0), Duration::from_secs(1_000));
        assert_eq!(time(800 * MIB), Duration::from_secs(1_000));
        assert_eq!(time(4 * MIB), Duration::from_secs(2_000));
    }
}
