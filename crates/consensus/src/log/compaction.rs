//! Log compaction: triggers snapshots and purges the entries they cover.
//!
//! openraft's own policies count entries, and an entry here holds one command or a thousand. This task counts bytes as well, on
//! every node for itself. It also repairs one state that a crash can leave: a log purged past the newest snapshot, from
//! which a follower could never be brought up to date.
//!
//! A leader keeps more while a member lacks it: one that is far behind, or that is being sent a snapshot and will ask for what came after it. Beyond that
//! bound the log is given up, and who still lacks it gets a snapshot ([`LogFloor`]).

use banyan_seeded_bugs::{SeededBug, planted};
use openraft::{Raft, async_runtime::watch::WatchReceiver as _, storage::RaftStateMachine};
use openraft_rt::AsyncRuntime;

use crate::{
    log::{LogFloor, LogSize},
    settings::LogPolicy,
    types::{LogId, TypeConfig},
};

/// A purge by entries is worth its range deletion once it takes so many, or a quarter of what lies between two snapshots.
const PURGE_ENTRIES_MIN: u64 = 256;

/// What the decision is made from. Indexes of the log; none where there is nothing yet.
#[derive(Clone, Copy, Debug)]
struct Figures {
    applied: Option<u64>,
    snapshot: Option<u64>,
    purged: Option<u64>,
    bytes_since_snapshot: u64,
    /// Purging through here leaves as many bytes as the policy keeps in any case.
    spare_bytes: Option<u64>,
    /// Purging through here leaves as many as it keeps for members that lack them.
    surplus_bytes: Option<u64>,
    /// All members hold the log through here, as far as this node has to know.
    held: Option<u64>,
    /// The highest purge requested in an earlier round. `None` on a leader, where openraft retries
    /// a deferred purge whenever replication advances.
    requested: Option<u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Decision {
    snapshot: bool,
    purge: Option<u64>,
}

fn decide(figures: Figures, policy: &LogPolicy) -> Decision {
    let Figures {
        applied,
        snapshot,
        purged,
        bytes_since_snapshot,
        spare_bytes,
        surplus_bytes,
        held,
        requested,
    } = figures;
    let next = |index: Option<u64>| index.map_or(0, |index| index + 1);
    let entries_since = next(applied).saturating_sub(next(snapshot));
    let due = entries_since > 0
        && (bytes_since_snapshot >= policy.snapshot_bytes
            || entries_since >= policy.snapshot_entries);
    let uncovered = purged > snapshot;

    let through = |spare: Option<u64>, surplus| spare.min(held.max(surplus)).min(snapshot);
    let behind = |entries| snapshot.and_then(|index| index.checked_sub(entries));
    let entries_min = (policy.snapshot_entries / 4).clamp(1, PURGE_ENTRIES_MIN);
    let many = |index: &u64| index + 1 >= next(purged) + entries_min;
    // Sizes are known in steps of a mebibyte, so that these purges are large by themselves, unless a member that catches up sets their end.
    let by_bytes = through(spare_bytes, surplus_bytes)
        .filter(|index| Some(*index) > purged && (Some(*index) != held || many(index)));
    let by_entries = through(behind(policy.keep_entries), behind(policy.lag_entries)).filter(many);
    let purge = by_bytes.max(by_entries);
    // openraft defers a leader's purge while the entries are being sent, and does not resume it
    // when leadership ends. It ignores a repeated request; only a higher one or a newer snapshot
    // makes it try again.
    let stuck = requested > purged && purge <= requested && entries_since > 0;
    Decision {
        snapshot: due || uncovered || stuck,
        purge,
    }
}

/// Runs until openraft stops.
pub(crate) async fn run<R, SM>(
    raft: Raft<TypeConfig<R>, SM>,
    size: LogSize,
    floor: LogFloor,
    policy: LogPolicy,
) where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    let mut requested = None;
    loop {
        let figures = {
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            if metrics.running_state.is_err() {
                return;
            }
            let index = |log_id: &Option<LogId>| log_id.as_ref().map(|log_id| log_id.index);
            let snapshot = index(&metrics.snapshot);
            let held = match &metrics.replication {
                Some(members) => members.values().map(index).min().flatten(),
                // Nobody gets entries from this node.
                None if !planted(SeededBug::FollowersKeepLog) => Some(u64::MAX),
                None => None,
            };
            Figures {
                applied: index(&metrics.last_applied),
                snapshot,
                purged: index(&metrics.purged),
                bytes_since_snapshot: size.bytes_after(snapshot),
                spare_bytes: size.purge_to_keep(policy.keep_bytes),
                surplus_bytes: size.purge_to_keep(policy.lag_bytes),
                held,
                requested: requested.filter(|_| metrics.replication.is_none()),
            }
        };
        let decision = decide(figures, &policy);
        // Either call fails only when openraft has stopped, which the next round sees.
        if decision.snapshot {
            tracing::debug!(?figures, "asking for a snapshot");
            let _ = raft.trigger().snapshot().await;
        }
        if let Some(index) = decision.purge {
            tracing::debug!(?figures, index, "asking for a purge of the log");
            let _ = raft.trigger().purge_log(index).await;
            floor.raise_above(index);
            requested = requested.max(Some(index));
        }
        R::sleep(policy.check_every).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const POLICY: LogPolicy = LogPolicy {
        snapshot_bytes: 1_000,
        snapshot_entries: 100,
        keep_bytes: 5_000,
        keep_entries: 1_000,
        lag_bytes: 10_000,
        lag_entries: 2_000,
        check_every: std::time::Duration::from_secs(1),
    };

    fn figures(applied: u64, snapshot: Option<u64>, bytes: u64) -> Figures {
        Figures {
            applied: Some(applied),
            snapshot,
            purged: None,
            bytes_since_snapshot: bytes,
            spare_bytes: None,
            surplus_bytes: None,
            held: Some(u64::MAX),
            requested: None,
        }
    }

    #[test]
    fn a_snapshot_is_due_by_bytes_or_by_entries() {
        assert!(!decide(figures(50, None, 999), &POLICY).snapshot);
        assert!(decide(figures(50, None, 1_000), &POLICY).snapshot);
        assert!(decide(figures(99, None, 0), &POLICY).snapshot);
        assert!(
            !decide(figures(99, Some(99), 5_000), &POLICY).snapshot,
            "nothing was applied since"
        );
    }

    #[test]
    fn a_log_purged_past_the_snapshot_asks_for_one_at_once() {
        let mut figures = figures(10, Some(5), 0);
        figures.purged = Some(8);
        assert!(decide(figures, &POLICY).snapshot);
    }

    #[test]
    fn only_what_a_snapshot_covers_is_purged() {
        let mut figures = figures(90, Some(40), 0);
        figures.spare_bytes = Some(70);
        assert_eq!(decide(figures, &POLICY).purge, Some(40));
        figures.purged = Some(40);
        assert_eq!(decide(figures, &POLICY).purge, None);
        figures.snapshot = None;
        figures.purged = None;
        assert_eq!(decide(figures, &POLICY).purge, None);
    }

    #[test]
    fn a_purge_that_a_former_leader_deferred_is_resumed_by_a_snapshot() {
        let mut figures = figures(5_001, Some(5_000), 0);
        (figures.purged, figures.requested) = (Some(100), Some(4_000));
        assert!(decide(figures, &POLICY).snapshot);
        figures.requested = Some(3_000);
        let higher = decide(figures, &POLICY);
        assert_eq!((higher.snapshot, higher.purge), (false, Some(4_000)));
        (figures.purged, figures.requested) = (Some(4_000), Some(4_000));
        assert_eq!(decide(figures, &POLICY), Decision::default());
    }

    #[test]
    fn entries_are_purged_many_at_a_time() {
        let mut figures = figures(5_000, Some(5_000), 0);
        assert_eq!(decide(figures, &POLICY).purge, Some(4_000));
        figures.purged = Some(3_976);
        assert_eq!(decide(figures, &POLICY).purge, None, "only 24");
        figures.purged = Some(3_975);
        assert_eq!(decide(figures, &POLICY).purge, Some(4_000));
    }

    #[test]
    fn what_a_member_lacks_is_kept_up_to_a_bound() {
        let mut figures = figures(5_000, Some(5_000), 0);
        figures.held = Some(3_500);
        assert_eq!(decide(figures, &POLICY).purge, Some(3_500));
        for far_behind in [Some(200), None] {
            figures.held = far_behind;
            assert_eq!(decide(figures, &POLICY).purge, Some(3_000));
        }
        (figures.spare_bytes, figures.surplus_bytes) = (Some(4_900), Some(4_500));
        assert_eq!(decide(figures, &POLICY).purge, Some(4_500), "or by bytes");
    }
}
