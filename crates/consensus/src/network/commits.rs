//! Lets a new commit index travel with the next entries instead of in an append of its own.
//!
//! openraft announces each commit at once, which doubles the messages of a write. Holding that
//! append back delays no commit, because the leader does not wait for its response. A reader at the
//! follower asks for a barrier, whose heartbeats carry the commit index too.

use std::{
    pin::Pin,
    task::{Poll, ready},
    time::Duration,
};

use futures::{StreamExt as _, stream};
use openraft::{base::BoxStream, raft::AppendEntriesRequest};
use openraft_rt::AsyncRuntime;

use crate::types::{LogId, TypeConfig};

/// How long a commit index waits for entries.
const HOLD: Duration = Duration::from_millis(2);

/// An append that carries only a commit index.
struct Held<R: AsyncRuntime> {
    request: AppendEntriesRequest<TypeConfig<R>>,
    timer: Pin<Box<R::Sleep>>,
}

/// While `may_hold` returns true, holds back each append that only advances the commit index. The
/// next append replaces it: that one starts at the same entry, and its commit index is no lower.
pub(super) fn merge<R: AsyncRuntime>(
    requests: BoxStream<'static, AppendEntriesRequest<TypeConfig<R>>>,
    may_hold: impl Fn() -> bool + Send + 'static,
) -> BoxStream<'static, AppendEntriesRequest<TypeConfig<R>>> {
    let mut requests = requests.fuse();
    // The end of the last append that was sent. An empty append at any other entry is a probe.
    let mut sent: Option<LogId> = None;
    let mut held: Option<Held<R>> = None;
    Box::pin(stream::poll_fn(move |context| {
        while let Poll::Ready(next) = requests.poll_next_unpin(context) {
            let earlier = held.take();
            let Some(request) = next else {
                return Poll::Ready(earlier.map(|it| it.request));
            };
            let last = request.entries.last().map(|entry| entry.log_id);
            let is_commit_only = last.is_none() && sent.is_some() && request.prev_log_id == sent;
            if !(is_commit_only && may_hold()) {
                sent = last.or(request.prev_log_id);
                return Poll::Ready(Some(request));
            }
            // A series of commits does not extend the wait.
            let timer = earlier.map_or_else(|| Box::pin(R::sleep(HOLD)), |it| it.timer);
            held = Some(Held { request, timer });
        }
        let Some(Held { timer, .. }) = &mut held else {
            return Poll::Pending;
        };
        ready!(timer.as_mut().poll(context));
        Poll::Ready(held.take().map(|it| it.request))
    }))
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use futures::Stream;
    use openraft::EntryPayload;
    use openraft_rt_tokio::TokioRuntime;

    use super::*;
    use crate::types::{Entry, Vote};

    type Append = AppendEntriesRequest<TypeConfig<TokioRuntime>>;

    fn append(entries: Range<u64>, committed: u64) -> Append {
        let at = |index| LogId::new_term_index(1, index);
        let entry = |index| Entry {
            log_id: at(index),
            payload: EntryPayload::Blank,
        };
        AppendEntriesRequest {
            vote: Vote::new_committed(1, 0),
            prev_log_id: Some(at(entries.start - 1)),
            leader_commit: Some(at(committed)),
            entries: entries.map(entry).collect(),
        }
    }

    /// A probe, two entries, their commits, and a third entry with its commit.
    fn appends() -> impl Stream<Item = Append> + Send {
        stream::iter([
            append(2..2, 0),
            append(2..4, 1),
            append(4..4, 2),
            append(4..4, 3),
            append(4..5, 3),
            append(5..5, 4),
        ])
    }

    fn commit_index(request: Append) -> u64 {
        request.leader_commit.unwrap().index
    }

    #[tokio::test]
    async fn entries_replace_a_held_commit_and_the_last_one_is_sent_at_the_end() {
        for (may_hold, expected) in [(true, vec![0, 1, 3, 4]), (false, vec![0, 1, 2, 3, 3, 4])] {
            let sent = merge::<TokioRuntime>(appends().boxed(), move || may_hold);
            assert_eq!(sent.map(commit_index).collect::<Vec<_>>().await, expected);
        }
    }

    #[tokio::test]
    async fn the_latest_commit_is_sent_although_no_entries_follow() {
        let idle = appends().take(4).chain(stream::pending());
        let sent = merge::<TokioRuntime>(idle.boxed(), || true).take(3);
        assert_eq!(sent.map(commit_index).collect::<Vec<_>>().await, [0, 1, 3]);
    }
}
