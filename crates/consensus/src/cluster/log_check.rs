//! Finds forks whose branches have equal terms, which appends do not reveal (ADR 0071).
//!
//! Callers supply the log and the calls to peers, so the simulator runs the same decisions.

use std::{collections::VecDeque, io};

use banyan_domain::{NodeId, Position};
use banyan_storage::LogRecord;
use banyan_wire::internal_v1::{HashEntryReply, HashEntryRequest};
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;

use super::log_hashes::{DEPTH_MAX, RANGES_MAX};
use super::rollback::{Loss, Rollbacks};
use crate::{Consensus, Member, Status, types::TypeConfig};

const WITNESSES_MAX: usize = 8;

/// An applied entry, which every leader from this term on must have.
#[derive(Clone, Copy, Debug)]
pub struct Witness {
    entry: Position,
    term: u64,
    /// The entry of the witness before this one.
    previous: Option<Position>,
}

impl Status {
    /// A node's latest applied entry.
    #[must_use]
    pub fn witness(&self) -> Option<Witness> {
        let term = self.term;
        self.applied.map(|entry| Witness {
            entry,
            term,
            previous: None,
        })
    }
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

/// Compares this node's log with the leader's, from `index` back to `previous`. Returns whether
/// they are equal, or `None` if the leader does not respond.
///
/// The first range has its full depth, because the entries before `previous` may have been compared
/// only with a leader on the same side of the fork. At most [`RANGES_MAX`] ranges are compared.
async fn logs_match<O, F>(
    mut request: HashEntryRequest,
    previous: Option<Position>,
    own: impl Fn(HashEntryRequest) -> O,
    ask: impl Fn(HashEntryRequest) -> F,
) -> Result<Option<bool>, String>
where
    O: Future<Output = Result<HashEntryReply, String>>,
    F: Future<Output = Result<Option<HashEntryReply>, String>>,
{
    for _ in 0..RANGES_MAX {
        let mut ours = own(request).await?;
        if ours.hash.is_empty() {
            return Ok(Some(true));
        }
        request.depth = ours.depth;
        let Some(theirs) = ask(request).await? else {
            return Ok(None);
        };
        if !theirs.purged && theirs.hash != ours.hash {
            return Ok(Some(false));
        }
        if theirs.depth == 0 {
            return Ok(Some(true));
        }
        if theirs.depth < request.depth {
            request.depth = theirs.depth;
            ours = own(request).await?;
        }
        if theirs.depth == ours.depth && theirs.range_hash != ours.range_hash {
            return Ok(Some(false));
        }
        let next = request.index.checked_sub(DEPTH_MAX.into());
        match next.filter(|next| previous.is_some_and(|it| it.index < *next)) {
            Some(next) if request.depth == DEPTH_MAX => request.index = next,
            _ => break,
        }
    }
    Ok(Some(true))
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// Whether a leader confirmed this node's state within a time that spans an election.
    #[must_use]
    pub fn has_quorum(&self) -> bool {
        let recent = self.timing().election_max * 4;
        self.staleness().is_some_and(|age| age < recent)
    }
}

impl Rollbacks {
    /// Implements [`Consensus::check_witness`]. `own` hashes this node's log. `ask` returns `None`
    /// if no leader responds.
    ///
    /// # Errors
    /// Those of `read`, `own` and `ask`.
    pub async fn check_witness<R, SM, O, F>(
        &self,
        node: &Consensus<R, SM>,
        witness: Witness,
        read: impl Fn(u64) -> io::Result<Option<LogRecord>>,
        own: impl Fn(HashEntryRequest) -> O,
        ask: impl Fn(Member, HashEntryRequest) -> F,
    ) -> Result<bool, String>
    where
        R: AsyncRuntime,
        SM: RaftStateMachine<TypeConfig<R>>,
        O: Future<Output = Result<HashEntryReply, String>>,
        F: Future<Output = Result<Option<HashEntryReply>, String>>,
    {
        let Some(leader) = node.leader() else {
            return Ok(false);
        };
        let Position { term, index } = witness.entry;
        let ours = read(index).map_err(|error| error.to_string())?;
        // After a snapshot, the log may hold another entry than the applied one.
        if node.leads() || ours.is_none_or(|it| it.term != term) {
            return Ok(true);
        }
        let request = HashEntryRequest {
            index,
            term: witness.term,
            depth: DEPTH_MAX,
        };
        let ask = |request| ask(leader.clone(), request);
        let matched = logs_match(request, witness.previous, own, ask).await?;
        if matched == Some(false) {
            self.set_own(Loss::Diverged);
        }
        Ok(matched.is_some())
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
        let is_cut_off = || node.status().term == term && !node.has_quorum();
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
    use crate::cluster::log_hashes::LogHashes;

    const LAST: u64 = 3 * DEPTH_MAX as u64;

    /// A log of one term from `first` on, whose entry `odd` is from the other side of a fork.
    fn log(first: u64, odd: Option<u64>) -> impl Fn(HashEntryRequest) -> HashEntryReply {
        let hashes = LogHashes::default();
        move |request| {
            let read = |index| {
                let bytes = vec![0x0a, u8::from(odd == Some(index))].into();
                let term = 1;
                Ok((index >= first).then_some(LogRecord { index, term, bytes }))
            };
            let mut reply = hashes.reply(request, Some(at(LAST)), read).unwrap();
            reply.purged = request.index < first;
            reply
        }
    }

    fn at(index: u64) -> Position {
        Position { term: 1, index }
    }

    fn matches(
        previous: u64,
        ours: impl Fn(HashEntryRequest) -> HashEntryReply,
        theirs: impl Fn(HashEntryRequest) -> HashEntryReply,
    ) -> bool {
        let request = HashEntryRequest {
            index: LAST,
            term: 1,
            depth: DEPTH_MAX,
        };
        let own = |request| ready(Ok(ours(request)));
        let ask = |request| ready(Ok(Some(theirs(request))));
        let matched = logs_match(request, Some(at(previous)), own, ask).now_or_never();
        matched.unwrap().unwrap().unwrap()
    }

    #[test]
    fn an_odd_entry_is_found_if_both_logs_still_have_it() {
        let edge = LAST - u64::from(DEPTH_MAX);
        let indexes = [1, 2, edge, edge + 1, LAST - 1, LAST];
        for (ours, theirs) in [(0, 0), (2, 0), (0, 2), (edge + 1, edge), (edge, LAST)] {
            assert!(matches(0, log(ours, None), log(theirs, None)));
            for odd in indexes {
                let matched = matches(0, log(ours, Some(odd)), log(theirs, None));
                assert_eq!(matched, odd < ours.max(theirs), "{odd} {ours} {theirs}");
            }
        }
    }

    #[test]
    fn entries_before_the_previous_witness_are_compared_again() {
        assert!(!matches(LAST - 1, log(0, Some(LAST - 100)), log(0, None)));
    }

    #[test]
    fn an_older_leader_compares_only_the_witness() {
        let current = log(0, None);
        let older = |request| HashEntryReply {
            hash: current(request).hash,
            ..HashEntryReply::default()
        };
        assert!(matches(0, log(0, Some(LAST - 1)), older));
        assert!(!matches(0, log(0, Some(LAST)), older));
    }

    #[test]
    fn a_long_gap_takes_few_requests() {
        let (ours, asked) = (log(0, None), RefCell::new(0));
        let request = HashEntryRequest {
            index: 100 * LAST,
            term: 1,
            depth: DEPTH_MAX,
        };
        let own = |request| ready(Ok(ours(request)));
        let ask = |request| {
            *asked.borrow_mut() += 1;
            ready(Ok(Some(ours(request))))
        };
        let matched = logs_match(request, Some(at(0)), own, ask).now_or_never();
        assert_eq!(matched, Some(Ok(Some(true))));
        assert_eq!(asked.into_inner(), RANGES_MAX);
    }

    #[test]
    fn large_entries_are_read_over_several_requests() {
        let (hashes, bytes) = (
            LogHashes::default(),
            bytes::Bytes::from(vec![0x0a; 4 << 20]),
        );
        let request = HashEntryRequest {
            index: 9,
            term: 1,
            depth: DEPTH_MAX,
        };
        let read = |index| {
            let (term, bytes) = (1, bytes.clone());
            Ok(Some(LogRecord { index, term, bytes }))
        };
        let depths = [(); 3].map(|()| hashes.reply(request, Some(at(9)), read).unwrap().depth);
        assert_eq!(depths, [4, 8, 10]);
    }

    #[test]
    fn only_applied_entries_are_read_once() {
        let (hashes, reads) = (LogHashes::default(), RefCell::new(Vec::new()));
        let request = HashEntryRequest {
            index: 5,
            term: 1,
            depth: 4,
        };
        let read = |index| {
            reads.borrow_mut().push(index);
            let (term, bytes) = (1, bytes::Bytes::new());
            Ok(Some(LogRecord { index, term, bytes }))
        };
        let first = hashes.reply(request, Some(at(3)), read).unwrap();
        reads.take();
        assert_eq!(hashes.reply(request, Some(at(3)), read).unwrap(), first);
        assert_eq!(reads.take(), [5, 5, 4]);
    }

    #[test]
    fn the_last_entry_before_a_partition_is_compared_after_it() {
        let at = |index| {
            Some(Witness {
                entry: at(index),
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
