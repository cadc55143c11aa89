//! Notices a leader that keeps its place and commits nothing.

use std::time::Duration;

use banyan_consensus::{Role, Status};
use banyan_wire::v1::ClusterEvent;

use super::outages::DISK_STALLED;
use crate::cluster::health::Check;
use crate::cluster::timeline::event;

/// A leader gives up its place after a write of one second, and a step must come before that.
const BUSY_MAX: Duration = Duration::from_millis(750);

#[derive(Default)]
pub(super) struct Stalls {
    /// The commit index, and since when later entries have waited.
    waiting: Option<(Option<u64>, i64)>,
}

impl Stalls {
    /// `busy` is the age of the log append that is under way.
    pub(super) fn outage(
        &mut self,
        status: &Status,
        busy: Duration,
        election_max: Duration,
        now_ms: i64,
    ) -> Option<ClusterEvent> {
        let (leads, before) = (status.role == Role::Leader, self.waiting.take());
        if leads && busy >= BUSY_MAX {
            return Some(event(
                "outage",
                DISK_STALLED,
                now_ms - busy.as_millis() as i64,
                0,
            ));
        }
        let committed = status.committed.map(|it| it.index);
        let is_followed = status.quorum_acked.is_some_and(|ago| ago < election_max);
        if !(leads && is_followed && committed < status.last_log_index) {
            return None;
        }
        let since_ms = before
            .filter(|it| it.0 == committed)
            .map_or(now_ms, |it| it.1);
        self.waiting = Some((committed, since_ms));
        let is_stalled = now_ms - since_ms > 2 * election_max.as_millis() as i64;
        is_stalled.then(|| event("outage", Check::VOTER_STALLED.name, since_ms, 0))
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::{NodeId, Position};

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn status(role: Role, committed: u64) -> Status {
        Status {
            node: NodeId(1),
            role,
            term: 1,
            leader: None,
            last_log_index: Some(9),
            committed: Some(Position {
                term: 1,
                index: committed,
            }),
            applied: None,
            snapshot: None,
            purged: None,
            initialized: true,
            voter_sets: Vec::new(),
            quorum_acked: Some(Duration::ZERO),
            members: Default::default(),
            peer_calls_refused: 0,
        }
    }

    #[test]
    fn entries_that_responding_voters_never_commit_are_an_outage() {
        let mut stalls = Stalls::default();
        let steps = [(6, 1_000), (7, 4_000), (7, 7_000), (9, 8_000), (9, 20_000)];
        let found = steps.map(|(committed, now_ms)| {
            stalls.outage(
                &status(Role::Leader, committed),
                Duration::ZERO,
                SECOND,
                now_ms,
            )
        });
        let stalled = Some(event("outage", "voter_stalled", 4_000, 0));
        assert_eq!(found, [None, None, stalled, None, None]);
    }

    #[test]
    fn only_the_leaders_stalled_disk_is_an_outage() {
        let found = |role| Stalls::default().outage(&status(role, 8), SECOND, SECOND, 5_000);
        assert_eq!(
            found(Role::Leader),
            Some(event("outage", DISK_STALLED, 4_000, 0))
        );
        assert_eq!(found(Role::Follower), None);
    }
}
