//! What the nodes of one history must agree on. A rollback starts a second history, and each node
//! is then checked against the one on its side of the fork.

use std::collections::BTreeMap;

use banyan_domain::{IdempotencyKey, PersonId, Pin, Position, Timestamp, VersionNumber};

use super::{Entry, Inner, Observer};

#[derive(Clone, Default)]
pub(in crate::sim) struct History {
    /// The hash of each appended entry, by index and term.
    pub(super) appended: BTreeMap<(u64, u64), u64>,
    pub(super) applied: BTreeMap<u64, Entry>,
    pub(super) states: BTreeMap<u64, u128>,
    pub(super) numbers: BTreeMap<Pin, PersonId>,
    pub(super) versions: BTreeMap<PersonId, Vec<(u64, VersionNumber)>>,
    pub(super) effects: BTreeMap<IdempotencyKey, (Position, PersonId, VersionNumber)>,
    pub(super) last_time: Timestamp,
    pub(super) leaders: BTreeMap<u64, u64>,
    pub(super) promised: BTreeMap<u64, (u64, u64)>,
    pub(super) followed: BTreeMap<u64, u64>,
}

impl Inner {
    pub(super) fn history_of(&mut self, node: u64) -> &mut History {
        if self.branched.contains(&node) {
            &mut self.branch
        } else {
            &mut self.history
        }
    }
}

impl Observer {
    pub(in crate::sim) fn copy_history(&self) -> History {
        self.inner().history.clone()
    }

    /// These nodes continue from an earlier copy of the history.
    pub(in crate::sim) fn roll_back(&self, nodes: &[u64], copy: History) {
        self.forks();
        let mut inner = self.inner();
        (inner.branched, inner.branch) = (nodes.to_vec(), copy);
    }

    pub(in crate::sim) fn has_forked(&self) -> bool {
        self.inner().forked
    }

    pub(in crate::sim) fn fork_separates(&self, one: u64, other: u64) -> bool {
        let inner = self.inner();
        inner.branched.contains(&one) != inner.branched.contains(&other)
    }

    /// The first index at which `node` applied an entry that the leader's history does not have.
    pub(in crate::sim) fn first_difference(&self, node: u64, leader: u64) -> Option<u64> {
        let mut inner = self.inner();
        let applied = *inner.stands.get(&node)?;
        let theirs = inner.history_of(leader).applied.clone();
        let mut ours = inner.history_of(node).applied.range(..=applied);
        let differing = ours.find(|(index, entry)| theirs.get(index) != Some(entry));
        differing.map(|(index, _)| *index)
    }
}
