//! The cluster's time: the leader's wall clock, kept on this node's boot clock.
//!
//! A leader sends its time with each read barrier, but only while the voters agree with it. Setting
//! the local wall clock does not move the boot clock, so the time stays right on a cut-off node.

use std::{
    fmt,
    ops::RangeInclusive,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use banyan_domain::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{
    clock::{Clock, millis},
    leader::voter_clocks::{ClockVerdict, OFFSET_MAX, VoterClocks},
};

/// A local clock this close to the leader's is used as it is, so network delays cause no jitter.
const TOLERANCE_MS: i64 = 1_000;

/// The cluster's time when this machine's boot clock showed zero, in Unix milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Epoch {
    At(i64),
    /// Only a lower limit is known: the wall clock went back while the machine was off.
    NotBefore(i64),
}

impl Epoch {
    /// The cluster's time when the local clocks show these times.
    pub(crate) fn time(self, wall_ms: i64, boot_ms: i64) -> i64 {
        match self {
            Self::At(epoch) => epoch.saturating_add(boot_ms),
            Self::NotBefore(epoch) => epoch.saturating_add(boot_ms).max(wall_ms),
        }
    }
}

/// Tells the cluster's time on one node. Clones share their state, and keep no store open.
#[derive(Clone)]
pub struct ClusterClock {
    local: Arc<dyn Clock>,
    voters: VoterClocks,
    epoch: Arc<Mutex<Option<Epoch>>>,
}

impl fmt::Debug for ClusterClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClusterClock")
    }
}

impl ClusterClock {
    pub(crate) fn new(local: Arc<dyn Clock>, voters: VoterClocks) -> Self {
        Self {
            local,
            voters,
            epoch: Arc::default(),
        }
    }

    /// The cluster's time. This is the local clock if that is right, if the voters agree with it,
    /// or if no leader has ever sent its time.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        let (wall, boot) = (self.local.now(), self.local.boot_time());
        // Clamping has no threshold at which the time could flip between two sources.
        let excess = self.offset_at(wall, boot).map_or(0, |offset| {
            offset - offset.clamp(-TOLERANCE_MS, TOLERANCE_MS)
        });
        if excess == 0 || self.is_agreed(wall, boot) {
            return wall;
        }
        Timestamp(wall.get().saturating_sub(excess))
    }

    /// This machine's wall clock, right or wrong.
    #[must_use]
    pub fn local(&self) -> Timestamp {
        self.local.now()
    }

    /// By how many milliseconds the local clock is ahead of the leader's, if that is known.
    #[must_use]
    pub fn offset_ms(&self) -> Option<i64> {
        self.offset_at(self.local.now(), self.local.boot_time())
    }

    /// The same, if it exceeds [`OFFSET_MAX`] and the voters do not agree with the local clock.
    #[must_use]
    pub fn error_ms(&self) -> Option<i64> {
        let (wall, boot) = (self.local.now(), self.local.boot_time());
        let offset = self.offset_at(wall, boot)?;
        (offset.saturating_abs() > millis(OFFSET_MAX) && !self.is_agreed(wall, boot))
            .then_some(offset)
    }

    /// The time that a leader may send to others.
    pub(crate) fn agreed(&self) -> Option<Timestamp> {
        let wall = self.local.now();
        self.is_agreed(wall, self.local.boot_time()).then_some(wall)
    }

    /// Notes a time that the leader read within this span of the local boot clock. The estimate
    /// moves only as far as the reading requires, so a slow response changes nothing.
    pub(crate) fn hear(&self, time: Timestamp, within: RangeInclusive<Duration>) {
        let (asked, answered) = (millis(*within.start()), millis(*within.end()));
        let local = self.local.now().get().saturating_sub(answered);
        let mut epoch = self.epoch();
        let estimate = match *epoch {
            Some(Epoch::At(estimate)) => estimate,
            Some(Epoch::NotBefore(_)) | None => local,
        };
        let [earliest, latest] = [answered, asked].map(|boot| time.get().saturating_sub(boot));
        *epoch = Some(Epoch::At(estimate.min(latest).max(earliest)));
    }

    pub(crate) fn epoch(&self) -> MutexGuard<'_, Option<Epoch>> {
        self.epoch.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn offset_at(&self, wall: Timestamp, boot: Duration) -> Option<i64> {
        let (epoch, wall) = (*self.epoch(), wall.get());
        epoch.map(|epoch| wall.saturating_sub(epoch.time(wall, millis(boot))))
    }

    fn is_agreed(&self, wall: Timestamp, boot: Duration) -> bool {
        self.voters.verdict(wall, boot) == ClockVerdict::Agreed
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicI64, Ordering};

    use super::*;

    const NOW: i64 = 1_800_000_000_000;
    const BOOT: Duration = Duration::from_secs(1_000);
    const DAY_MS: i64 = 86_400_000;

    /// A stopped clock that is this many milliseconds ahead.
    struct Ahead(AtomicI64);

    impl Clock for Ahead {
        fn now(&self) -> Timestamp {
            Timestamp(NOW + self.0.load(Ordering::SeqCst))
        }

        fn boot_time(&self) -> Duration {
            BOOT
        }
    }

    fn learner(ahead: i64) -> (Arc<Ahead>, ClusterClock) {
        let local = Arc::new(Ahead(AtomicI64::new(ahead)));
        let clock = ClusterClock::new(local.clone(), VoterClocks::new(OFFSET_MAX));
        (local, clock)
    }

    /// A response that arrives now, after these delays in each direction.
    fn respond(clock: &ClusterClock, there_ms: u32, back_ms: u32) {
        let asked = BOOT - Duration::from_millis((there_ms + back_ms).into());
        clock.hear(Timestamp(NOW - i64::from(back_ms)), asked..=BOOT);
    }

    #[test]
    fn network_delays_do_not_move_a_right_clock() {
        let (_, clock) = learner(0);
        assert_eq!((clock.now().get(), clock.offset_ms()), (NOW, None));
        for (there_ms, back_ms) in [(9_000, 1), (1, 9_000), (20, 20), (0, 0)] {
            respond(&clock, there_ms, back_ms);
            assert_eq!((clock.now().get(), clock.offset_ms()), (NOW, Some(0)));
        }
    }

    #[test]
    fn a_wrong_clock_is_reported_and_not_used() {
        for ahead in [60 * DAY_MS, -60 * DAY_MS, 6_000] {
            // It is wrong from the start, or jumps after the last response.
            for at_first in [ahead, 0] {
                let (local, clock) = learner(at_first);
                respond(&clock, 20, 20);
                local.0.store(ahead, Ordering::SeqCst);
                assert!((clock.now().get() - NOW).abs() <= TOLERANCE_MS + 20);
                assert!((clock.error_ms().unwrap() - ahead).abs() <= 20);
                local.0.store(0, Ordering::SeqCst);
                assert_eq!((clock.now().get(), clock.error_ms()), (NOW, None));
            }
        }
    }
}
