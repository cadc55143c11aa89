//! Paces replication to provincial learners, so that their number does not slow writes (ADR 0070).
//!
//! Learners take turns. A stream draws its next request from openraft only on its turn, so that one
//! request carries all entries and commits since the last. Pacing only delays or omits messages,
//! as any network may. It never makes up a response.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak},
    task::{Poll, Waker, ready},
    time::Duration,
};

use banyan_domain::Position;
use futures::{Stream, StreamExt as _, stream};
use openraft::{
    EntryPayload, Raft, async_runtime::watch::WatchReceiver as _, base::BoxStream,
    raft::AppendEntriesRequest, storage::RaftStateMachine,
};
use openraft_rt::{AsyncRuntime, Instant as _};

use crate::{
    network::commits,
    network::turns::{Turn, Turns},
    reads::barrier::{BarrierError, Urgency},
    settings::Timing,
    types::{TypeConfig, is_province},
};

/// A new leader's first contact with a province opens four TLS connections, and counts as an append
/// of at least this size.
const FIRST_CONTACT_BYTES: usize = 128 << 10;

/// A leader's schedule of appends to learners. Clones share it.
#[derive(Clone, Default)]
pub struct Pacer(Arc<Shared>);

#[derive(Default)]
struct Shared {
    observe: OnceLock<Box<dyn Fn(u64) -> Option<Observed> + Send + Sync>>,
    schedule: Mutex<Schedule>,
}

/// What the leader knows about a paced member.
#[derive(Clone, Copy)]
struct Observed {
    /// Time since the pacer was attached.
    now: Duration,
    /// The leader's commit index.
    committed: u64,
    /// Whether the member has responded in this term.
    responded: bool,
    responded_recently: bool,
}

#[derive(Default)]
struct Schedule {
    turns: Turns,
    learners: BTreeMap<u64, Learner>,
}

#[derive(Default)]
struct Learner {
    /// A reader at the learner is waiting for this index.
    wanted: u64,
    stream: Option<Waker>,
    /// Alive while a stream has yet to send its first request.
    opening: Weak<()>,
}

impl fmt::Debug for Pacer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Pacer")
    }
}

impl Pacer {
    /// Starts pacing the members that neither vote nor are meant to.
    pub fn attach<R, SM>(&self, raft: &Raft<TypeConfig<R>, SM>, timing: Timing)
    where
        R: AsyncRuntime,
        SM: RaftStateMachine<TypeConfig<R>>,
    {
        let (metrics, start) = (raft.metrics(), R::Instant::now());
        // A member counts as unreachable after `election_max` without a response.
        let recent = (timing.heartbeat * 2).min(timing.election_max / 3);
        let _ = self.0.observe.set(Box::new(move |node| {
            let metrics = metrics.borrow_watched();
            if !is_province(metrics.membership_config.membership(), node) {
                return None;
            }
            let acked = metrics.heartbeat.as_ref()?.get(&node)?;
            Some(Observed {
                now: start.elapsed(),
                committed: metrics.local_committed.map_or(0, |id| id.index),
                responded: acked.is_some(),
                responded_recently: acked.as_ref().is_some_and(|at| at.elapsed() < recent),
            })
        }));
    }

    /// Whether a heartbeat to `node` can be omitted. openraft broadcasts one for every read
    /// barrier, and a learner has no election timer to reset. A new leader contacts a learner only
    /// on its turn, because connecting to all at once could cost it the lease.
    #[must_use]
    pub fn skips_heartbeat(&self, node: u64) -> bool {
        let opening = |it: &Learner| it.opening.strong_count() > 0;
        self.observe(node).is_some_and(|it| {
            it.responded_recently
                || (!it.responded && self.schedule().learners.get(&node).is_some_and(opening))
        })
    }

    /// Awaits a read barrier for `node`. If a reader is waiting there, the entries that it needs
    /// travel while the quorum confirms the barrier.
    ///
    /// # Errors
    /// That of `confirm`.
    pub async fn barrier(
        &self,
        node: u64,
        urgency: Urgency,
        confirm: impl Future<Output = Result<Position, BarrierError>>,
    ) -> Result<Position, BarrierError> {
        if urgency == Urgency::Patient || self.observe(node).is_none() {
            return confirm.await;
        }
        self.flush(node);
        let position = confirm.await?;
        self.flush_through(node, position.index);
        Ok(position)
    }

    /// Sends everything committed so far to `node` without waiting for its turn.
    pub(crate) fn flush(&self, node: u64) {
        if let Some(observed) = self.observe(node) {
            self.flush_through(node, observed.committed);
        }
    }

    fn flush_through(&self, node: u64, index: u64) {
        let mut schedule = self.schedule();
        let learner = schedule.learners.entry(node).or_default();
        learner.wanted = learner.wanted.max(index);
        let stream = learner.stream.take();
        drop(schedule);
        if let Some(stream) = stream {
            stream.wake();
        }
    }

    /// Paces one stream of requests to `node`. A voter's entries are never delayed, but a commit
    /// index waits briefly to travel with them.
    pub fn pace<R: AsyncRuntime>(
        &self,
        node: u64,
        mut requests: impl Stream<Item = AppendEntriesRequest<TypeConfig<R>>> + Send + Unpin + 'static,
    ) -> BoxStream<'static, AppendEntriesRequest<TypeConfig<R>>> {
        let pacer = self.clone();
        let mut opening = self.observe(node).filter(|it| !it.responded).map(|_| {
            let opening = Arc::new(());
            self.schedule().learners.entry(node).or_default().opening = Arc::downgrade(&opening);
            opening
        });
        // The index up to which the member was sent both the entries and their commit.
        let mut delivered = 0;
        // A flush leaves the reservation in place, so a stream never holds two.
        let mut reserved: Option<(Turn, _)> = None;
        let paced = stream::poll_fn(move |context| {
            let Some(Observed { now, .. }) = pacer.observe(node) else {
                reserved = None;
                return requests.poll_next_unpin(context);
            };
            let timer = |turn: &Turn| {
                let wait = turn.due.saturating_sub(now);
                (!wait.is_zero()).then(|| Box::pin(R::sleep(wait)))
            };
            if pacer.wanted(node, context.waker()) <= delivered
                || pacer.schedule().turns.is_congested(now)
            {
                let (turn, sleep) = reserved.get_or_insert_with(|| {
                    let turn = pacer.schedule().turns.reserve(now);
                    let sleep = timer(&turn);
                    (turn, sleep)
                });
                while let Some(running) = sleep {
                    ready!(running.as_mut().poll(context));
                    let taken = pacer.schedule().turns.take(turn, now);
                    *sleep = if taken { None } else { timer(turn) };
                }
                // With nothing to send, the turn is lost. Otherwise the next write would release
                // all idle streams at once.
                reserved = None;
            } else if let Some((turn, _)) = &mut reserved {
                turn.awaited = false;
            }
            let request = ready!(requests.poll_next_unpin(context));
            if let Some(request) = &request {
                delivered = delivers::<R>(request);
                let least = opening.take().map_or(0, |_| FIRST_CONTACT_BYTES);
                if let bytes @ 1.. = payload_bytes::<R>(request).max(least) {
                    pacer.schedule().turns.append_bytes = bytes;
                }
            }
            Poll::Ready(request)
        });
        // A province's turns merge its commits already, and a flush must not wait.
        let pacer = self.clone();
        commits::merge::<R>(Box::pin(paced), move || pacer.observe(node).is_none())
    }

    /// Returns `None` for a member that is not paced.
    fn observe(&self, node: u64) -> Option<Observed> {
        self.0.observe.get()?(node)
    }

    /// Returns the index of the last flush, and wakes `stream` at the next one.
    fn wanted(&self, node: u64, stream: &Waker) -> u64 {
        let mut schedule = self.schedule();
        let learner = schedule.learners.entry(node).or_default();
        learner.stream = Some(stream.clone());
        let wanted = learner.wanted;
        schedule.turns.provinces = u32::try_from(schedule.learners.len()).unwrap_or(u32::MAX);
        wanted
    }

    fn schedule(&self) -> MutexGuard<'_, Schedule> {
        let schedule = &self.0.schedule;
        schedule.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The request's commit index, or the end of its entries if that is lower.
fn delivers<R: AsyncRuntime>(request: &AppendEntriesRequest<TypeConfig<R>>) -> u64 {
    let last = request.entries.last().map(|entry| entry.log_id);
    let [last, committed] =
        [last.or(request.prev_log_id), request.leader_commit].map(|id| id.map_or(0, |id| id.index));
    last.min(committed)
}

fn payload_bytes<R: AsyncRuntime>(request: &AppendEntriesRequest<TypeConfig<R>>) -> usize {
    let sizes = request.entries.iter().map(|entry| match &entry.payload {
        EntryPayload::Normal(payload) => payload.bytes().len(),
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    });
    sizes.sum()
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use openraft_rt_tokio::TokioRuntime;

    use super::*;
    use crate::types::{LogId, Vote};

    type Requests = BoxStream<'static, AppendEntriesRequest<TypeConfig<TokioRuntime>>>;

    const VOTER: u64 = 1;
    const LEARNER: u64 = 2;
    const NEW: u64 = 9;
    const COMMITTED: u64 = 7;

    /// A pacer whose first turn is free. Timers fire only while a test awaits.
    fn pacer() -> Pacer {
        let pacer = Pacer::default();
        let observed = |node| Observed {
            now: Duration::ZERO,
            committed: COMMITTED,
            responded: node != NEW,
            responded_recently: node != NEW,
        };
        let observe = move |node| (node != VOTER).then(|| observed(node));
        assert!(pacer.0.observe.set(Box::new(observe)).is_ok());
        pacer
    }

    /// Requests with the given last index and commit index.
    fn paced(pacer: &Pacer, node: u64, indexes: &'static [(u64, u64)]) -> Requests {
        let request = |(last, committed)| AppendEntriesRequest {
            vote: Vote::new_committed(1, 0),
            prev_log_id: Some(LogId::new_term_index(1, last)),
            leader_commit: Some(LogId::new_term_index(1, committed)),
            entries: Vec::new(),
        };
        pacer.pace(node, stream::iter(indexes.iter().copied().map(request)))
    }

    fn sent_at_once(requests: &mut Requests) -> usize {
        std::iter::from_fn(|| requests.next().now_or_never().flatten()).count()
    }

    #[tokio::test]
    async fn a_learner_waits_for_its_turn_and_a_voter_does_not() {
        let (pacer, indexes) = (pacer(), &[(1, 1), (2, 1), (3, 3)]);
        assert_eq!(sent_at_once(&mut paced(&pacer, VOTER, indexes)), 3);
        let mut learner = paced(&pacer, LEARNER, indexes);
        assert_eq!(sent_at_once(&mut learner), 1);
        assert_eq!(learner.count().await, 2);
        assert!(pacer.skips_heartbeat(LEARNER) && !pacer.skips_heartbeat(VOTER));
    }

    #[tokio::test]
    async fn catching_up_takes_turns_unless_a_reader_waits() {
        let pacer = pacer();
        let mut learner = paced(&pacer, LEARNER, &[(1, 9), (5, 9), (9, 9), (10, 9)]);
        assert_eq!(sent_at_once(&mut learner), 1);
        pacer.flush(LEARNER);
        assert_eq!(sent_at_once(&mut learner), 2);
    }

    #[tokio::test]
    async fn a_flush_delivers_the_commit_index_to_one_learner() {
        let (pacer, indexes) = (pacer(), &[(1, 1), (7, 6), (7, COMMITTED), (8, 8)]);
        let mut learners = [LEARNER, LEARNER + 1].map(|node| paced(&pacer, node, indexes));
        assert_eq!(learners.each_mut().map(sent_at_once), [1, 0]);
        pacer.flush(LEARNER);
        assert_eq!(learners.each_mut().map(sent_at_once), [2, 0]);
    }

    #[tokio::test]
    async fn only_a_barrier_for_a_waiting_reader_flushes() {
        let pacer = pacer();
        let mut learner = paced(&pacer, LEARNER, &[(1, 1), (7, COMMITTED), (8, 8), (9, 9)]);
        assert_eq!(sent_at_once(&mut learner), 1);
        for (urgency, expected) in [(Urgency::Patient, 0), (Urgency::Now, 1)] {
            let confirm = async {
                assert_eq!(sent_at_once(&mut learner), expected);
                Ok(Position { term: 1, index: 8 })
            };
            pacer.barrier(LEARNER, urgency, confirm).await.unwrap();
            assert_eq!(sent_at_once(&mut learner), expected);
        }
    }

    #[tokio::test]
    async fn a_new_leader_sends_no_heartbeat_before_the_first_append() {
        let pacer = pacer();
        assert!(!pacer.skips_heartbeat(NEW), "no append is waiting");
        let mut learner = paced(&pacer, NEW, &[(1, 1)]);
        assert!(pacer.skips_heartbeat(NEW));
        assert_eq!(sent_at_once(&mut learner), 1);
        assert!(!pacer.skips_heartbeat(NEW));
    }

    #[tokio::test]
    async fn a_congested_leader_sends_nothing_out_of_turn() {
        let pacer = pacer();
        let mut turns = Turns::default();
        (turns.provinces, turns.append_bytes) = (63, 1 << 20);
        let mut turn = turns.reserve(Duration::ZERO);
        turns.take(&mut turn, Duration::from_millis(100));
        pacer.schedule().turns = turns;
        let mut learner = paced(&pacer, LEARNER, &[(7, COMMITTED)]);
        pacer.flush(LEARNER);
        assert_eq!(sent_at_once(&mut learner), 0);
        assert!(learner.next().await.is_some());
    }
}
