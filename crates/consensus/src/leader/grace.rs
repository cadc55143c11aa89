//! Decides when a voter gives a silent leader more time.
//!
//! A voter whose own timers fire late cannot tell a lost leader from a slow one, and an election
//! would add to the load. It pings the leader first, and campaigns only if that fails. This only
//! delays elections, so safety does not depend on it.

use std::{collections::VecDeque, time::Duration};

/// A timer may be this late on a healthy machine.
const JITTER: Duration = Duration::from_millis(3);
/// A node whose timers have lost this much beyond that within [`WINDOW`] is short of CPU.
const LATE: Duration = Duration::from_millis(20);
const WINDOW: Duration = Duration::from_secs(10);
/// A leader has far more work than a follower, so the same shortage delays it more.
const LEADER_FACTOR: u32 = 15;
/// A leader that has not shown a quorum for this long gets no grace, even if it responds to pings.
const UNCONFIRMED_MAX: Duration = Duration::from_secs(5);

/// All times are boot times.
#[derive(Debug, Default)]
pub(super) struct Grace {
    /// When timers were late, and by how much.
    delays: VecDeque<(Duration, Duration)>,
    term: u64,
    term_since: Duration,
}

impl Grace {
    pub(super) fn woke(&mut self, late: Duration, now: Duration) {
        self.delays.retain(|(at, _)| now < *at + WINDOW);
        if late > JITTER {
            self.delays.push_back((now, late.saturating_sub(JITTER)));
        }
    }

    fn lost(&self, now: Duration) -> Duration {
        let recent = self.delays.iter().filter(|(at, _)| now < *at + WINDOW);
        recent.map(|(_, late)| *late).sum()
    }

    /// How long to wait for the leader's response to a ping.
    pub(super) fn ping_timeout(&self, now: Duration) -> Duration {
        self.lost(now) * LEADER_FACTOR
    }

    /// `unconfirmed` is the time since any leader gave this node a read barrier.
    pub(super) fn applies(&mut self, term: u64, unconfirmed: Duration, now: Duration) -> bool {
        if self.term != term {
            (self.term, self.term_since) = (term, now);
        }
        let unconfirmed = unconfirmed.min(now.saturating_sub(self.term_since));
        self.lost(now) >= LATE && unconfirmed < UNCONFIRMED_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn grace_needs_recent_starvation_and_a_new_or_recently_confirmed_leader() {
        let (mut grace, s) = (Grace::default(), Duration::from_secs);
        grace.woke(LATE / 2, s(1));
        assert!(!grace.applies(1, s(0), s(1)));
        (0..4).for_each(|_| grace.woke(JITTER + LATE / 4, s(20)));
        assert_eq!(grace.ping_timeout(s(20)), Duration::from_millis(300));
        assert!(grace.applies(1, s(4), s(20)));
        assert!(!grace.applies(1, s(5), s(21)));
        assert!(grace.applies(2, s(6), s(22)));
        assert!(!grace.applies(2, s(11), s(27)));
        assert!(!grace.applies(2, s(0), s(30)));
    }
}
