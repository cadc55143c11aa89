//! Where the log ends on its old side, for whoever sends it to peers.

use std::sync::{
    Arc,
    atomic::{AtomicBool, AtomicU64, Ordering},
};

use openraft::{
    errors::{NetworkError, RPCError},
    raft::{AppendEntriesRequest, AppendResult},
};
use openraft_rt::AsyncRuntime;

use crate::types::TypeConfig;

/// A peer's answer to an append.
type Answer<R> = Result<AppendResult<TypeConfig<R>>, RPCError<TypeConfig<R>>>;

/// The first entry that this node's log keeps. Clones are one.
///
/// openraft purges nothing that a stream of appends may still draw, so that one peer that is alive and slow would keep a leader's log growing until its
/// disk is full. So the streams to peers that lack what is given up end, and those peers get a snapshot.
#[derive(Clone, Debug, Default)]
pub struct LogFloor(Arc<AtomicU64>);

impl LogFloor {
    /// Everything through this index is given up.
    pub fn raise_above(&self, index: u64) {
        self.0.fetch_max(index.saturating_add(1), Ordering::Relaxed);
    }

    /// Whether a peer whose log matches through this index, or nowhere, lacks entries that are given up.
    #[must_use]
    pub fn is_above(&self, matched: Option<u64>) -> bool {
        matched.map_or(0, |index| index.saturating_add(1)) < self.0.load(Ordering::Relaxed)
    }

    /// For one stream of appends to a peer.
    #[must_use]
    pub fn of_stream(&self) -> StreamFloor {
        StreamFloor {
            floor: self.clone(),
            carries: Arc::default(),
        }
    }
}

/// Ends a stream of appends once its peer lacks what is given up. Clones are of one stream.
#[derive(Clone, Debug)]
pub struct StreamFloor {
    floor: LogFloor,
    /// Whether entries went out on it. Without any it only tells what is committed, perhaps to a peer that is being sent a snapshot.
    carries: Arc<AtomicBool>,
}

impl StreamFloor {
    /// This request goes out on the stream.
    pub fn sends<R: AsyncRuntime>(&self, request: &AppendEntriesRequest<TypeConfig<R>>) {
        if !request.entries.is_empty() {
            self.carries.store(true, Ordering::Relaxed);
        }
    }

    /// An answer on the stream, or an error in its place if the peer lacks what is given up: openraft ends the stream there, and sends a snapshot.
    pub fn check<R: AsyncRuntime>(&self, answer: Answer<R>) -> Answer<R> {
        match answer {
            Ok(Ok(matched))
                if self.carries.load(Ordering::Relaxed)
                    && self.floor.is_above(matched.map(|log_id| log_id.index)) =>
            {
                let error = NetworkError::from_string("the peer lacks entries that are purged");
                Err(RPCError::Network(error))
            }
            answer => answer,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_lacks_what_is_given_up_until_it_holds_all_of_it() {
        let floor = LogFloor::default();
        assert!(!floor.is_above(None), "nothing is given up yet");
        floor.raise_above(7);
        floor.raise_above(3);
        assert!(floor.is_above(None));
        assert!(floor.is_above(Some(6)));
        assert!(!floor.is_above(Some(7)));
    }
}
