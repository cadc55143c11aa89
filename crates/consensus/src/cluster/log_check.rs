//! Finds forks whose branches have equal terms, which appends do not reveal (ADR 0071).
//!
//! Callers supply the log and the calls to peers, so the simulator runs the same decisions.

use std::{collections::VecDeque, io};

use banyan_domain::{NodeId, Position};
use banyan_storage::LogRecord;
use banyan_wire::internal_v1::{HashEntryReply, HashEntryRequest};
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;

use super::rollback::{Loss, Rollbacks};
use crate::{Consensus, Member, Status, restore::hash_of, types::TypeConfig};

const WITNESSES_MAX: usize = 8;

/// An applied entry, which every leader from this term on must have.
#[derive(Clone, Copy, Debug)]
pub struct Witness {
    entry: Position,
    term: u64,
}

/// A node's latest applied entry.
#[must_use]
pub fn witness_of(status: &Status) -> Option<Witness> {
    let term = status.term;
    status.applied.map(|entry| Witness { entry, term })
}

/// The witnesses that still have to be compared with a leader's log, oldest first.
///
/// One is not enough: the last one before a partition may precede the fork, and the first one
/// after it may come from the new leader.
#[derive(Debug)]
pub struct Witnesses(VecDeque<Witness>);

impl Witnesses {
    /// Starts with a witness from before any contact with a leader.
    #[must_use]
    pub fn new(first: Option<Witness>) -> Self {
        Self(first.into_iter().collect())
    }

    /// Compares the waiting witnesses and keeps `next` for the next call. Returns whether all
    /// could be compared.
    ///
    /// # Errors
    /// Those of `compare`.
    pub async fn check<F: Future<Output = Result<bool, String>>>(
        &mut self,
        next: Option<Witness>,
        compare: impl Fn(Witness) -> F,
    ) -> Result<bool, String> {
        while let Some(witness) = self.0.front().copied()
            && compare(witness).await?
        {
            self.0.pop_front();
        }
        let done = self.0.is_empty();
        if next.map(|it| it.entry) != self.0.back().map(|it| it.entry) {
            self.0.truncate(WITNESSES_MAX - 1);
            self.0.extend(next);
        }
        Ok(done)
    }
}

/// Whether a leader confirmed this node's state within a time that spans an election.
#[must_use]
pub fn has_quorum<R, SM>(node: &Consensus<R, SM>) -> bool
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    let recent = node.timing().election_max * 4;
    node.staleness().is_some_and(|age| age < recent)
}

impl Rollbacks {
    /// Implements [`Consensus::check_witness`]. `ask` returns `None` if no leader responds.
    ///
    /// # Errors
    /// Those of `read` and `ask`.
    pub async fn check_witness<R, SM, F>(
        &self,
        node: &Consensus<R, SM>,
        Witness { entry, term }: Witness,
        read: impl FnOnce(u64) -> io::Result<Option<LogRecord>>,
        ask: impl FnOnce(Member, HashEntryRequest) -> F,
    ) -> Result<bool, String>
    where
        R: AsyncRuntime,
        SM: RaftStateMachine<TypeConfig<R>>,
        F: Future<Output = Result<Option<HashEntryReply>, String>>,
    {
        let Some(leader) = node.leader() else {
            return Ok(false);
        };
        let index = entry.index;
        let ours = read(index).map_err(|error| error.to_string())?;
        // After a snapshot, the log may hold another entry than the applied one.
        let Some(ours) = ours.filter(|it| it.term == entry.term && !node.leads()) else {
            return Ok(true);
        };
        let Some(theirs) = ask(leader, HashEntryRequest { index, term }).await? else {
            return Ok(false);
        };
        if !theirs.purged && theirs.hash != hash_of(&ours)[..] {
            self.set_own(Loss::Diverged);
        }
        Ok(true)
    }

    /// Implements [`Consensus::check_rival`]. `probe` asks a member whether it has a quorum.
    pub async fn check_rival<R, SM, F>(
        &self,
        node: &Consensus<R, SM>,
        probe: impl FnOnce(Member) -> F,
    ) where
        R: AsyncRuntime,
        SM: RaftStateMachine<TypeConfig<R>>,
        F: Future<Output = bool>,
    {
        let Some((term, rival)) = *self.rival.borrow() else {
            return;
        };
        let is_cut_off = || node.status().term == term && !has_quorum(node);
        let member = node.status().members.remove(&NodeId(rival));
        if let Some(member) = member.filter(|_| is_cut_off())
            && probe(member.member).await
            && is_cut_off()
        {
            self.set_own(Loss::Diverged);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{cell::RefCell, future::ready};

    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn the_last_entry_before_a_partition_is_compared_after_it() {
        let at = |index| {
            let entry = Position { term: 1, index };
            Some(Witness { entry, term: 1 })
        };
        let (mut witnesses, compared) = (Witnesses::new(at(1)), RefCell::new(Vec::new()));
        for _ in 0..2 * WITNESSES_MAX {
            let cut_off = witnesses.check(at(2), |_| ready(Ok(false)));
            assert_eq!(cut_off.now_or_never(), Some(Ok(false)));
        }
        let healed = witnesses.check(at(9), |witness| {
            compared.borrow_mut().push(witness.entry.index);
            ready(Ok(true))
        });
        assert_eq!(healed.now_or_never(), Some(Ok(true)));
        assert_eq!(compared.into_inner(), [1, 2]);
    }
}
