//! Paces replication to provincial learners, so that their number does not slow writes (ADR 0070).
//!
//! Learners take turns. A stream draws its next request from openraft only on its turn, so that one
//! request carries all entries and commits since the last. Pacing only delays or omits messages,
//! as any network may. It never makes up a response.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
    task::{Poll, Waker, ready},
    time::Duration,
};

use banyan_domain::Position;
use futures::{Stream, StreamExt as _, stream};
use openraft::{
    Raft, async_runtime::watch::WatchReceiver as _, base::BoxStream, raft::AppendEntriesRequest,
    storage::RaftStateMachine,
};
use openraft_rt::{AsyncRuntime, Instant as _};

use crate::{
    reads::barrier::{BarrierError, Urgency},
    settings::Timing,
    types::{TypeConfig, is_province},
};

/// The interval between two turns. With `n` learners, each waits at most `n` times this.
const TURN: Duration = Duration::from_millis(1);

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
    responded_recently: bool,
}

#[derive(Default)]
struct Schedule {
    next_turn: Duration,
    learners: BTreeMap<u64, Learner>,
}

#[derive(Default)]
struct Learner {
    /// A reader at the learner is waiting for this index.
    wanted: u64,
    stream: Option<Waker>,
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
                responded_recently: acked.as_ref().is_some_and(|at| at.elapsed() < recent),
            })
        }));
    }

    /// Whether a heartbeat to `node` can be omitted. openraft broadcasts one for every read
    /// barrier, and a learner has no election timer to reset.
    #[must_use]
    pub fn skips_heartbeat(&self, node: u64) -> bool {
        self.observe(node).is_some_and(|it| it.responded_recently)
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

    /// Paces one stream of requests to `node`. The first request is not delayed, nor is any while
    /// the member is catching up.
    pub fn pace<R: AsyncRuntime>(
        &self,
        node: u64,
        mut requests: impl Stream<Item = AppendEntriesRequest<TypeConfig<R>>> + Send + Unpin + 'static,
    ) -> BoxStream<'static, AppendEntriesRequest<TypeConfig<R>>> {
        let pacer = self.clone();
        // The commit index of the last request, if the member was sent the log up to there.
        let mut delivered = None;
        // A flush leaves the reservation in place, so a stream never holds two.
        let mut turn = None;
        Box::pin(stream::poll_fn(move |context| {
            if let Some(delivered) = delivered
                && let Some(observed) = pacer.observe(node)
                && pacer.wanted(node, context.waker()) <= delivered
            {
                if turn.is_none() {
                    let wait = pacer.reserve(observed.now);
                    turn = (!wait.is_zero()).then(|| Box::pin(R::sleep(wait)));
                }
                if let Some(sleep) = &mut turn {
                    ready!(sleep.as_mut().poll(context));
                }
                // With nothing to send, the turn is lost. Otherwise the next write would release
                // all idle streams at once.
                turn = None;
            }
            let request = ready!(requests.poll_next_unpin(context));
            delivered = request.as_ref().and_then(delivers::<R>);
            Poll::Ready(request)
        }))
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
        learner.wanted
    }

    /// Takes the next free turn and returns the time until it.
    fn reserve(&self, now: Duration) -> Duration {
        let mut schedule = self.schedule();
        // The cap discards the turns of streams that ended while they waited.
        let round = TURN * u32::try_from(schedule.learners.len()).unwrap_or(u32::MAX);
        let wait = schedule.next_turn.saturating_sub(now).min(round);
        schedule.next_turn = now + wait + TURN;
        wait
    }

    fn schedule(&self) -> MutexGuard<'_, Schedule> {
        let schedule = &self.0.schedule;
        schedule.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The request's commit index, unless its entries end before that.
fn delivers<R: AsyncRuntime>(request: &AppendEntriesRequest<TypeConfig<R>>) -> Option<u64> {
    let last = request.entries.last().map(|entry| entry.log_id);
    let committed = request.leader_commit?.index;
    (last.or(request.prev_log_id)?.index >= committed).then_some(committed)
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
    const COMMITTED: u64 = 7;

    /// A pacer whose next turn is taken. Timers fire only while a test awaits.
    fn pacer() -> Pacer {
        let pacer = Pacer::default();
        let observed = Observed {
            now: Duration::ZERO,
            committed: COMMITTED,
            responded_recently: true,
        };
        let observe = move |node| (node != VOTER).then_some(observed);
        assert!(pacer.0.observe.set(Box::new(observe)).is_ok());
        assert_eq!(pacer.reserve(Duration::ZERO), Duration::ZERO);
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
    async fn catching_up_is_not_paced() {
        let mut learner = paced(&pacer(), LEARNER, &[(1, 9), (5, 9), (9, 9), (10, 9)]);
        assert_eq!(sent_at_once(&mut learner), 3);
    }

    #[tokio::test]
    async fn a_flush_delivers_the_commit_index_to_one_learner() {
        let (pacer, indexes) = (pacer(), &[(1, 1), (7, 6), (7, COMMITTED), (8, 8)]);
        let mut learners = [LEARNER, LEARNER + 1].map(|node| paced(&pacer, node, indexes));
        assert_eq!(learners.each_mut().map(sent_at_once), [1, 1]);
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

    #[test]
    fn turns_are_evenly_spaced_and_at_most_one_round_away() {
        let pacer = pacer();
        (LEARNER..LEARNER + 3).for_each(|node| pacer.flush(node));
        let waits = [0, 0, 0, 0, 9].map(|now| pacer.reserve(TURN * now));
        assert_eq!(waits, [1, 2, 3, 3, 0].map(|turns| TURN * turns));
    }
}
