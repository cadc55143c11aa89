//! Inputs of the health model that are measured in the background.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use banyan_consensus::{DiskSpace, MemberStatus, Role, Status};
use banyan_topology::Topology;

use crate::Service;

/// A voter that lacks an entry for this long after its commit is not replicating.
const REPLICATION_LAG_MAX: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(crate) struct Observations {
    pub(crate) disk: DiskReading,
    /// Whether the latest attempt to reach a leader failed.
    pub(crate) cut_off: bool,
    /// `None` until it has been read from disk.
    pub(crate) history: Option<crate::cluster::timeline::Timeline>,
    /// Expiry times in seconds since the epoch.
    pub(crate) certificates: BTreeMap<String, i64>,
    /// What the latest scrub found.
    pub(crate) damage: Option<String>,
    /// How the configured master key differs from the one in use.
    pub(crate) master_key: Option<String>,
    /// When this node last repaired its state or a file.
    pub(super) repaired_ms: Option<i64>,
    /// Whether the data directory has a report of lost writes.
    pub(super) has_loss_report: bool,
    /// Why other hosts cannot reach this node.
    pub(super) loopback: Option<String>,
    pub(super) site_mismatch: Option<String>,
    /// The topology file as it was last read.
    pub(crate) topology: Option<Arc<Topology>>,
    /// Since when this node has led.
    leads_since: Option<Instant>,
    /// Recent commit indexes of this leader, oldest first.
    commits: VecDeque<(Instant, Option<u64>)>,
    /// The index that every replicating voter has reached.
    due: Option<u64>,
}

/// A measurement of the file system that holds the data directory.
#[derive(Clone, Copy, Debug, Default)]
pub struct DiskReading {
    /// Free space.
    pub available_bytes: u64,
    /// The space that writes must leave free.
    pub reserve_bytes: u64,
}

impl DiskReading {
    /// Leaving a state takes an eighth more space than entering it, to avoid flapping.
    fn space(self, before: DiskSpace) -> DiskSpace {
        let below = |(state, limit): &(DiskSpace, u64)| {
            self.available_bytes < limit + if before >= *state { limit / 8 } else { 0 }
        };
        let limits = [
            (DiskSpace::Full, self.reserve_bytes / 2),
            (DiskSpace::Low, self.reserve_bytes),
        ];
        limits
            .into_iter()
            .find(below)
            .map_or(DiskSpace::Enough, |(state, _)| state)
    }
}

impl Service {
    /// Records when a certificate in use expires, in seconds since the epoch. Once `peer` or
    /// `server` has expired, the node is not ready. Call it again after a reload.
    pub fn set_certificate_expiry(&self, certificate: &str, not_after: i64) {
        self.observations()
            .certificates
            .insert(certificate.to_owned(), not_after);
        self.metrics
            .health
            .set_certificate_expiry(certificate, not_after);
    }

    /// Records the free disk space, and pauses or resumes writing accordingly.
    pub fn observe_disk(&self, disk: DiskReading) {
        self.observations().disk = disk;
        self.metrics.health.set_disk(disk);
        self.consensus
            .set_disk_space(disk.space(self.consensus.disk_space()));
    }

    /// Samples the commit index, against which voters are measured. Call it several times a second.
    pub fn observe_replication(&self) {
        let status = self.consensus.leads().then(|| self.consensus.status());
        let (now, mut seen) = (self.clock.monotonic(), self.observations());
        let Some(status) = status.filter(|status| status.role == Role::Leader) else {
            seen.commits.clear();
            (seen.due, seen.leads_since) = (None, None);
            return;
        };
        seen.leads_since.get_or_insert(now);
        seen.commits
            .push_back((now, status.committed.map(|position| position.index)));
        while let Some(&(then, index)) = seen.commits.front()
            && now.saturating_duration_since(then) >= REPLICATION_LAG_MAX
        {
            seen.due = index;
            seen.commits.pop_front();
        }
    }

    /// A leader's status in which voters that cannot carry writes count as unreachable.
    pub(crate) fn without_stalled_voters(&self, status: &Status) -> Status {
        let mut status = status.clone();
        for (node, member) in &mut status.members {
            if self.is_stalled(member)
                || self.consensus.is_rolled_back(*node)
                || (member.votes && self.consensus.disk_low(*node))
            {
                member.acked = None;
            }
        }
        status
    }

    /// How long this node has led without a break.
    pub(super) fn led_for(&self) -> Duration {
        let (now, since) = (self.clock.monotonic(), self.observations().leads_since);
        now.saturating_duration_since(since.unwrap_or(now))
    }

    /// Whether a leader has confirmed this node's state within an election timeout.
    pub(crate) fn is_fresh(&self) -> bool {
        let limit = self.facts.topology.timing().election_max;
        self.consensus.staleness().is_some_and(|age| age < limit)
    }

    pub(super) fn is_stalled(&self, member: &MemberStatus) -> bool {
        member.votes && member.matched < self.observations().due
    }

    pub(crate) fn observations(&self) -> MutexGuard<'_, Observations> {
        self.observations
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::DiskSpace::{Enough, Full, Low};
    use super::*;

    #[test]
    fn a_disk_recovers_only_with_a_margin() {
        let mut space = Enough;
        let states = [800, 799, 400, 399, 449, 450, 899, 900].map(|available_bytes| {
            space = DiskReading {
                available_bytes,
                reserve_bytes: 800,
            }
            .space(space);
            space
        });
        assert_eq!(states, [Enough, Low, Low, Full, Full, Low, Low, Enough]);
    }
}
