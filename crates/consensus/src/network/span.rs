//! What an append is about, and which answers to it openraft may be given.

use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult};
use openraft_rt::AsyncRuntime;

use crate::{
    network::messages::MessageFault,
    types::{LogId, TypeConfig},
};

/// What an append is about: the entry before it, and the last one that it carries.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Span {
    previous: Option<LogId>,
    last: Option<LogId>,
}

impl Span {
    pub(crate) fn of<R: AsyncRuntime>(request: &AppendEntriesRequest<TypeConfig<R>>) -> Self {
        let previous = request.prev_log_id;
        let last = request.entries.last().map(|entry| entry.log_id);
        Self {
            previous,
            last: last.or(previous),
        }
    }

    /// Whether a log that holds the entry before may match up to here.
    fn reaches(&self, matched: Option<&LogId>) -> bool {
        let Some(matched) = matched else {
            return self.previous.is_none();
        };
        let ends = [self.previous.as_ref(), self.last.as_ref()];
        let at_an_end = ends
            .into_iter()
            .flatten()
            .find(|end| end.index == matched.index);
        match (at_an_end, &self.last) {
            (Some(end), _) => end == matched,
            (None, Some(last)) => {
                let from = self.previous.map_or(0, |previous| previous.index);
                (from..last.index).contains(&matched.index)
                    && matched.leader_id.term <= last.leader_id.term
            }
            (None, None) => false,
        }
    }

    /// An answer that openraft may be given. It believes any: a position past the end of the log, or the last ballot that there can be, ends the
    /// leader, and a province's node is asked by every leader. So an answer speaks of what was asked; and of ballots only a node speaks that may
    /// vote, which `votes` says. Nothing is missed: whatever a learner knows of a ballot it has from voters, who are asked as well.
    pub(super) fn check<R: AsyncRuntime>(
        &self,
        answer: &AppendResult<TypeConfig<R>>,
        votes: bool,
    ) -> Result<(), MessageFault> {
        match answer {
            Ok(matched) if self.reaches(matched.as_ref()) => Ok(()),
            Err(AppendError::Conflict { log_id, .. }) if self.previous == Some(*log_id) => Ok(()),
            Err(AppendError::HigherVote(_)) if votes => Ok(()),
            Err(AppendError::HigherVote(_)) => Err(MessageFault::NoVoter),
            Ok(_) | Err(AppendError::Conflict { .. }) => Err(MessageFault::NotAsked),
        }
    }
}

#[cfg(test)]
mod tests {
    use openraft_rt_tokio::TokioRuntime;

    use super::*;
    use crate::{
        network::messages::{append_result_from_wire, append_result_to_wire},
        types::Vote,
    };

    type C = TypeConfig<TokioRuntime>;

    fn at(term: u64, index: u64) -> LogId {
        LogId::new_term_index(term, index)
    }

    fn conflict(log_id: LogId) -> AppendResult<C> {
        let hint = Some(openraft::raft::ConflictHint::new(vec![at(0, 0), at(1, 1)]));
        Err(AppendError::Conflict { log_id, hint })
    }

    /// An answer as it arrives from a peer that was sent the entries behind 1.3 up to 2.6.
    fn arrives(result: &AppendResult<C>, votes: bool) -> Result<AppendResult<C>, MessageFault> {
        let asked = Span {
            previous: Some(at(1, 3)),
            last: Some(at(2, 6)),
        };
        let reply = append_result_to_wire::<TokioRuntime>(result);
        append_result_from_wire::<TokioRuntime>(reply, asked, votes)
    }

    #[test]
    fn every_append_answer_survives_the_wire() {
        let results: [AppendResult<C>; 5] = [
            Ok(Some(at(1, 3))),
            Ok(Some(at(1, 4))),
            Ok(Some(at(2, 6))),
            conflict(at(1, 3)),
            Err(AppendError::HigherVote(Vote::new(5, 3))),
        ];
        for result in results {
            assert_eq!(arrives(&result, true).unwrap(), result);
        }
        let start = Span {
            previous: None,
            last: None,
        };
        let reply = append_result_to_wire::<TokioRuntime>(&Ok(None));
        let nothing = append_result_from_wire::<TokioRuntime>(reply, start, false).unwrap();
        assert_eq!(nothing, Ok(None));
    }

    #[test]
    fn an_answer_about_what_was_not_asked_is_refused() {
        let refused: [AppendResult<C>; 7] = [
            Ok(None),
            Ok(Some(at(2, 3))),
            Ok(Some(at(1, 2))),
            Ok(Some(at(3, 5))),
            Ok(Some(at(2, 7))),
            Ok(Some(at(2, u64::MAX))),
            conflict(at(1, 2)),
        ];
        for answer in refused {
            let fault = arrives(&answer, true).unwrap_err();
            assert!(matches!(fault, MessageFault::NotAsked), "{answer:?}");
        }
    }

    #[test]
    fn a_node_that_never_votes_speaks_of_no_other_ballot() {
        let higher = Err(AppendError::HigherVote(Vote::new(u64::MAX, 9)));
        let fault = arrives(&higher, false).unwrap_err();
        assert!(matches!(fault, MessageFault::NoVoter));
        assert_eq!(
            arrives(&Ok(Some(at(2, 6))), false).unwrap(),
            Ok(Some(at(2, 6)))
        );
    }
}
