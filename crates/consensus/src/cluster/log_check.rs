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
    /// The entry of the witness before this one.
    previous: Option<Position>,
}

/// A node's latest applied entry.
#[must_use]
pub fn witness_of(status: &Status) -> Option<Witness> {
    let term = status.term;
    status.applied.map(|entry| Witness {
        entry,
        term,
        previous: None,
    })
}

/// The witnesses that still have to be compared with a leader's log, oldest first.
///
/// One is not enough: the last one before a partition may precede the fork, and the first one
/// after it may come from the new leader.
#[derive(Debug)]
pub struct Witnesses {
    waiting: VecDeque<Witness>,
    compared: Option<Position>,
}

impl Witnesses {
    /// Starts with a witness from before any contact with a leader.
    #[must_use]
    pub fn new(first: Option<Witness>) -> Self {
        Self {
            waiting: first.into_iter().collect(),
            compared: None,
        }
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
        while let Some(witness) = self.waiting.front().copied()
            && compare(witness).await?
        {
            self.waiting.pop_front();
            self.compared = Some(witness.entry);
        }
        let done = self.waiting.is_empty();
        if next.map(|it| it.entry) != self.waiting.back().map(|it| it.entry) {
            self.waiting.truncate(WITNESSES_MAX - 1);
            let previous = self.waiting.back().map(|it| it.entry).or(self.compared);
            self.waiting
                .extend(next.map(|it| Witness { previous, ..it }));
        }
        Ok(done)
    }
}

/// Returns the last entry from `low` on whose term is before that of `high`. `term_at` returns
/// `None` for a purged entry.
fn end_of_earlier_term(
    mut low: Position,
    mut high: Position,
    term_at: impl Fn(u64) -> Result<Option<u64>, String>,
) -> Result<Position, String> {
    while high.index - low.index > 1 {
        let index = low.index.midpoint(high.index);
        match term_at(index)?.unwrap_or(low.term) {
            term if term < high.term => low = Position { term, index },
            _ => high.index = index,
        }
    }
    Ok(low)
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
        Witness {
            mut entry,
            term,
            previous,
        }: Witness,
        read: impl Fn(u64) -> io::Result<Option<LogRecord>>,
        ask: impl Fn(Member, HashEntryRequest) -> F,
    ) -> Result<bool, String>
    where
        R: AsyncRuntime,
        SM: RaftStateMachine<TypeConfig<R>>,
        F: Future<Output = Result<Option<HashEntryReply>, String>>,
    {
        let Some(leader) = node.leader() else {
            return Ok(false);
        };
        let read = |index| read(index).map_err(|error| error.to_string());
        loop {
            let index = entry.index;
            // After a snapshot, the log may hold another entry than the applied one.
            let Some(ours) = read(index)?.filter(|it| it.term == entry.term && !node.leads())
            else {
                return Ok(true);
            };
            let Some(theirs) = ask(leader.clone(), HashEntryRequest { index, term }).await? else {
                return Ok(false);
            };
            if !theirs.purged && theirs.hash != hash_of(&ours)[..] {
                self.set_own(Loss::Diverged);
                return Ok(true);
            }
            // A branch can begin and end between two witnesses, so compare the end of each term.
            let Some(previous) = previous.filter(|it| it.term < entry.term && it.index < index)
            else {
                return Ok(true);
            };
            entry =
                end_of_earlier_term(previous, entry, |index| Ok(read(index)?.map(|it| it.term)))?;
        }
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
    fn the_end_of_each_term_is_found() {
        let terms = [1, 1, 2, 2, 2, 4, 5, 5, 5];
        let at = |index: u64| Position {
            term: terms[usize::try_from(index).unwrap()],
            index,
        };
        for (high, end) in [(8, 5), (6, 5), (5, 4), (4, 1), (2, 1)] {
            let found = end_of_earlier_term(at(0), at(high), |index| Ok(Some(at(index).term)));
            assert_eq!(found, Ok(at(end)));
        }
    }

    #[test]
    fn the_last_entry_before_a_partition_is_compared_after_it() {
        let at = |index| {
            let entry = Position { term: 1, index };
            Some(Witness {
                entry,
                term: 1,
                previous: None,
            })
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
