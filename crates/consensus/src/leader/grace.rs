//! Decides when a voter gives a silent leader more time.
//!
//! A voter whose own timers fire late cannot tell a lost leader from a slow one, and an election
//! would add to the load. It pings the leader first, and campaigns only if that fails. This only
//! delays elections, so safety does not depend on it.

use std::time::Duration;

/// A timer that fires this late shows that the node is short of CPU.
const LATE: Duration = Duration::from_millis(20);
/// How long the node then counts as starved.
const STARVED_FOR: Duration = Duration::from_secs(10);
/// A leader that has not shown a quorum for this long gets no grace, even if it responds to pings.
const UNCONFIRMED_MAX: Duration = Duration::from_secs(5);

/// All times are boot times.
#[derive(Debug, Default)]
pub(super) struct Grace {
    starved_until: Duration,
    term: u64,
    term_since: Duration,
}

impl Grace {
    pub(super) fn woke(&mut self, late: Duration, now: Duration) {
        if late >= LATE {
            self.starved_until = now + STARVED_FOR;
        }
    }

    /// `unconfirmed` is the time since any leader gave this node a read barrier.
    pub(super) fn applies(&mut self, term: u64, unconfirmed: Duration, now: Duration) -> bool {
        if self.term != term {
            (self.term, self.term_since) = (term, now);
        }
        let unconfirmed = unconfirmed.min(now.saturating_sub(self.term_since));
        now < self.starved_until && unconfirmed < UNCONFIRMED_MAX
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
        grace.woke(LATE, s(20));
        assert!(grace.applies(1, s(4), s(20)));
        assert!(!grace.applies(1, s(5), s(21)));
        assert!(grace.applies(2, s(6), s(22)));
        assert!(!grace.applies(2, s(11), s(27)));
        assert!(!grace.applies(2, s(0), s(30)));
    }
}
