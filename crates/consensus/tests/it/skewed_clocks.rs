//! One wrong clock among the voters never becomes the registry's time.

use std::{
    collections::{BTreeMap, HashMap},
    sync::{
        Arc, Mutex, MutexGuard,
        atomic::{AtomicI64, Ordering},
        mpsc,
    },
    time::{Duration, Instant},
};

use banyan_consensus::{Clock, ClockVerdict, LogPolicy, ProposeError, SystemClock};
use banyan_domain::{NodeId, Timestamp};
use futures::FutureExt as _;
use tokio::task;

use crate::{
    cluster::{Cluster, PATIENCE},
    fixtures,
};

const HOUR_MS: i64 = 3_600_000;

/// The machine's clock, set so many milliseconds ahead.
#[derive(Default)]
struct SetClock {
    ahead_ms: AtomicI64,
    readers: Mutex<HashMap<Option<task::Id>, Reader>>,
}

/// A task that reads the boot time, which is where a test can hold its thread as a busy machine would.
#[derive(Default)]
struct Reader {
    readings: u32,
    /// At which readings it is yet to be held, each time until the sender is dropped.
    holds: BTreeMap<u32, mpsc::Receiver<()>>,
}

impl SetClock {
    fn set(&self, ahead_ms: i64) {
        self.ahead_ms.store(ahead_ms, Ordering::SeqCst);
    }

    fn readers(&self) -> MutexGuard<'_, HashMap<Option<task::Id>, Reader>> {
        self.readers.lock().expect("no reader panics")
    }
}

impl Clock for SetClock {
    fn now(&self) -> Timestamp {
        Timestamp(SystemClock.now().get() + self.ahead_ms.load(Ordering::SeqCst))
    }

    fn boot_time(&self) -> Duration {
        let mut readers = self.readers();
        let reader = readers.entry(task::try_id()).or_default();
        reader.readings += 1;
        let hold = reader.holds.remove(&reader.readings);
        drop(readers);
        if let Some(released) = hold {
            let _ = task::block_in_place(|| released.recv());
        }
        SystemClock.boot_time()
    }
}

type Clocks = BTreeMap<u64, Arc<SetClock>>;

/// So many voters, whose clocks are heard by each other, and so many learners.
async fn started(voters: u64, learners: u64) -> (Cluster, Clocks) {
    let mut cluster = Cluster::new(voters, learners, LogPolicy::default());
    let mut clocks = Clocks::new();
    for (id, node) in &mut cluster.nodes {
        let clock = Arc::new(SetClock::default());
        node.clock = clock.clone();
        clocks.insert(*id, clock);
    }
    for id in 1..=voters + learners {
        cluster.start(id).await;
    }
    cluster.bootstrap().await;
    cluster.propose(0..5).await;
    for id in 1..=voters {
        until("all clocks are heard", || {
            cluster.consensus(id).clock_offsets().len() as u64 == voters - 1
        })
        .await;
    }
    (cluster, clocks)
}

pub(crate) async fn until(what: &str, holds: impl Fn() -> bool) {
    let deadline = Instant::now() + PATIENCE;
    while !holds() {
        assert!(Instant::now() < deadline, "never: {what}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// What a leader answers to one more command.
pub(crate) async fn refusal(cluster: &Cluster, leader: u64, number: u64) -> ProposeError {
    let envelopes = fixtures::envelopes(number..number + 1);
    let asked = cluster.consensus(leader);
    asked
        .propose(envelopes, Duration::from_secs(5))
        .await
        .expect_err("it is not to propose")
}

fn replicated_time(cluster: &Cluster, node: u64) -> i64 {
    let applied = cluster.stores(node).state.applied();
    applied.expect("something is applied").time.get()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_whose_clock_is_set_ahead_proposes_nothing_and_gives_leadership_away() {
    let (cluster, clocks) = started(3, 0).await;
    let leader = cluster.leader().await;
    clocks[&leader].set(HOUR_MS);
    // At once: nobody has asked anybody since.
    let refused = refusal(&cluster, leader, 5).await;
    let moved_already = matches!(refused, ProposeError::NotLeader { .. });
    assert!(
        moved_already || matches!(refused, ProposeError::ClockSkewed { .. }),
        "{refused:?}"
    );
    let deadline = Instant::now() + PATIENCE;
    while cluster.leader().await == leader {
        assert!(Instant::now() < deadline, "node {leader} still leads");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    // The next leader sees one clock that differs and one that agrees, and goes on.
    let outcomes = cluster.propose(5..10).await;
    assert_eq!(outcomes.len(), 5);
    let next = cluster.leader().await;
    assert_eq!(
        cluster.consensus(next).clock_verdict(),
        ClockVerdict::Agreed
    );
    let now = SystemClock.now().get();
    assert!(replicated_time(&cluster, next) <= now, "time was moved");
    // It shows who is wrong, to the operator.
    until("the offset shows", || {
        cluster.consensus(next).clock_offsets()[&NodeId(leader)] > HOUR_MS - 5_000
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_two_clocks_that_differ_none_is_believed() {
    let (mut cluster, clocks) = started(3, 0).await;
    let leader = cluster.leader().await;
    let mut followers = (1..=3).filter(|id| *id != leader);
    let (away, other) = (
        followers.next().expect("two"),
        followers.next().expect("two"),
    );
    cluster.kill(away).await;
    clocks[&other].set(-HOUR_MS);
    let leads = cluster.consensus(leader);
    until(
        "the other clock is heard, and that of the dead one forgotten",
        || leads.clock_verdict() == ClockVerdict::Doubtful,
    )
    .await;
    let refused = refusal(&cluster, leader, 5).await;
    assert!(
        matches!(refused, ProposeError::ClockSkewed { .. }),
        "{refused:?}"
    );
    // Nothing shows that the other would do better.
    assert_eq!(cluster.leader().await, leader);
    clocks[&other].set(0);
    until("the clocks agree", || {
        leads.clock_verdict() == ClockVerdict::Agreed
    })
    .await;
    cluster.propose(5..10).await;
}

/// The simulation's seed 243423, with three voters.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_and_its_successor_with_one_wrong_source_of_time_do_not_move_the_registrys() {
    let (mut cluster, clocks) = started(3, 1).await;
    let (leader, successor) = (cluster.leader().await, 4);
    let others: Vec<u64> = (1..=3).filter(|id| *id != leader).collect();
    cluster.kill(others[0]).await;
    let leads = cluster.consensus(leader);
    until("the dead one's clock is forgotten", || {
        leads.clock_offsets().len() == 1
    })
    .await;
    clocks[&leader].set(HOUR_MS);
    clocks[&successor].set(HOUR_MS);

    // Two of three clocks are true before and after. Only the first step is taken, so that the membership is joint until the steward ends that.
    let after = [successor, others[0], others[1]];
    assert!(
        leads
            .raft()
            .change_membership(after, true)
            .now_or_never()
            .is_none()
    );
    until("the successor's clock is heard", || {
        leads.clock_offsets().contains_key(&NodeId(successor)) || !leads.leads()
    })
    .await;
    refusal(&cluster, leader, 5).await;

    clocks[&leader].set(0);
    clocks[&successor].set(0);
    cluster.propose(5..10).await;
    let time = replicated_time(&cluster, cluster.leader().await);
    assert!(time <= SystemClock.now().get(), "time was moved");
}

/// The simulation's seed 251892.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_wrong_clock_that_was_heard_among_five_voters_does_not_count_among_three() {
    let (mut cluster, clocks) = started(5, 0).await;
    let leader = cluster.leader().await;
    let others: Vec<u64> = (1..=5).filter(|id| *id != leader).collect();
    let (wrong, mended) = (others[0], others[1]);
    clocks[&wrong].set(HOUR_MS);
    clocks[&mended].set(HOUR_MS);
    let offset = |by, of| {
        let offsets = cluster.consensus(by).clock_offsets();
        offsets.get(&NodeId(of)).copied()
    };
    until("both wrong clocks are heard", || {
        offset(wrong, mended).is_some_and(|ahead| ahead > -HOUR_MS / 2)
            && offset(leader, mended).is_some_and(|ahead| ahead > HOUR_MS / 2)
    })
    .await;
    cluster.kill(mended).await;
    clocks[&mended].set(0);

    // Three of five clocks were true, and two of these three are.
    let leads = cluster.consensus(leader);
    let changed = leads
        .raft()
        .change_membership([leader, wrong, mended], true);
    changed.await.expect("most of both sets run");
    let ahead = cluster.consensus(wrong);
    until("the others' clocks are forgotten", || {
        let offsets = ahead.clock_offsets();
        others[2..]
            .iter()
            .all(|id| !offsets.contains_key(&NodeId(*id)))
    })
    .await;
    elect(&cluster, wrong).await;
    let refused = refusal(&cluster, wrong, 5).await;
    assert!(
        matches!(refused, ProposeError::ClockSkewed { .. }),
        "{refused:?}"
    );

    cluster.start(mended).await;
    until("leadership leaves the wrong clock", || !ahead.leads()).await;
    cluster.propose(5..10).await;
    let time = replicated_time(&cluster, cluster.leader().await);
    assert!(time <= SystemClock.now().get(), "time was moved");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_clusters_time_follows_neither_a_wrong_learner_nor_an_outvoted_leader() {
    let (cluster, clocks) = started(3, 1).await;
    let time = |id| cluster.consensus(id).cluster_clock().clone();
    until("all know the leader's time", || {
        (1..=4).all(|id| time(id).offset_ms().is_some())
    })
    .await;
    let leader = cluster.leader().await;
    clocks[&4].set(-HOUR_MS);
    clocks[&leader].set(HOUR_MS);
    let (learner, jumped) = (cluster.consensus(4), SystemClock.boot_time());
    until("a barrier follows the jump", || {
        let is_confirmed = learner.fresh_as_of() > Some(jumped);
        for id in 1..=4 {
            let error = time(id).now().get() - SystemClock.now().get();
            assert!(error.abs() < HOUR_MS / 2, "node {id}: {error} ms");
        }
        is_confirmed
    })
    .await;
    for id in 1..=4 {
        let is_wrong = id == 4 || id == leader;
        assert_eq!(time(id).error_ms().is_some(), is_wrong, "node {id}");
    }
}

/// Holds the leader's proposer when it first and when it last reads the clock for its next proposal, each time until a sender is dropped.
async fn hold_proposer(cluster: &Cluster, clock: &SetClock) -> [mpsc::Sender<()>; 2] {
    const PROPOSALS: u32 = 100;
    // Its task gives itself away by reading the clock for each of them.
    clock.readers().clear();
    for _ in 0..PROPOSALS {
        cluster.propose(0..1).await;
    }
    let mut readers = clock.readers();
    let proposer = readers
        .values_mut()
        .filter(|reader| reader.readings.is_multiple_of(PROPOSALS))
        .max_by_key(|reader| reader.readings)
        .expect("proposals are stamped");
    [1, proposer.readings / PROPOSALS].map(|nth| {
        let (release, released) = mpsc::channel();
        proposer.holds.insert(proposer.readings + nth, released);
        release
    })
}

/// Moves leadership as an election does, behind the proposer's back, and waits until the new leader may write.
async fn elect(cluster: &Cluster, next: u64) {
    cluster.caught_up(next).await;
    let (old, new) = (
        cluster.consensus(cluster.leader().await),
        cluster.consensus(next),
    );
    let transfer = old.raft().trigger().transfer_leader(next).await;
    transfer.expect("the leader runs");
    let wait = new.raft().wait(Some(PATIENCE));
    wait.metrics(|metrics| metrics.last_quorum_acked.is_some(), "a lease")
        .await
        .expect("it is elected");
    until("the old leader follows", || !old.leads()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_is_elected_again_with_a_wrong_stamp_in_hand_does_not_write_it() {
    let (cluster, clocks) = started(3, 0).await;
    let id = cluster.leader().await;
    let (node, clock) = (cluster.consensus(id), &clocks[&id]);
    let [before_stamp, after_stamp] = hold_proposer(&cluster, clock).await;
    let holds_left = || -> usize { clock.readers().values().map(|task| task.holds.len()).sum() };

    let proposed = node.propose(fixtures::envelopes(5..6), PATIENCE);
    let elections = async {
        until("the proposal is taken", || holds_left() == 1).await;
        elect(&cluster, id % 3 + 1).await;
        clock.set(HOUR_MS);
        drop(before_stamp);
        until("it is stamped", || holds_left() == 0).await;
        // Or it would give leadership away before the test lets go.
        clock.set(0);
        elect(&cluster, id).await;
        drop(after_stamp);
    };
    let (answer, ()) = tokio::join!(proposed, elections);

    cluster.propose(6..10).await;
    let ahead = replicated_time(&cluster, id) - SystemClock.now().get();
    assert!(ahead <= 0, "time was moved by {ahead} ms");
    assert!(matches!(answer, Err(ProposeError::NotLeader { .. })));
}
