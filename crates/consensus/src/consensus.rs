//! The handle of consensus on one node: propose, look, lead, stop.

use std::{
    collections::BTreeMap,
    fmt,
    future::Future,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use banyan_domain::{Envelope, NodeId, Outcome, Position};
use banyan_storage::{TimeChange, UpgradeStep};
use banyan_wire::internal_v1::{AccessAnchors, FeedUpdate};
use openraft::{
    Raft, RaftNetworkFactory,
    async_runtime::watch::WatchReceiver as _,
    errors::Fatal,
    metrics::RaftServerMetrics,
    network::NetSnapshot,
    storage::{RaftLogStorage, RaftStateMachine},
};
use openraft_rt::AsyncRuntime;
use openraft_rt_tokio::TokioRuntime;

use crate::{
    clock::Clock,
    cluster::member::Member,
    cluster::peers::Peers,
    cluster::pings::{self, Pings},
    cluster::status::{Role, Status},
    cluster::time::ClusterClock,
    leader::auto_transfer::{self, AutoTransfer, Avoided, LeaderPin},
    leader::election_priority,
    leader::vacancies::Vacancies,
    leader::voter_clocks::{ClockVerdict, VoterClocks},
    log::LogAdapter,
    log::{compaction, payload},
    network::shared::{SharedNetwork, TransferWire},
    network::{Admission, PeerNetwork, TlsError, tls},
    parts::{Parts, StartOptions},
    reads::barrier::{Barriers, Freshness, LeaderBarriers},
    settings::{SettingsError, Timing, raft_config},
    state::{Incarnation, Retired, StateMachine},
    types::{TypeConfig, is_province},
    writes::{error::ProposeError, proposer::Proposer},
};

/// Why consensus did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// Times or bounds that contradict each other.
    #[error(transparent)]
    Settings(#[from] SettingsError),
    /// Certificates that cannot be used, or are not this node's.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The stores cannot be read, or contradict each other.
    #[error("the node's log and state cannot be recovered: {0}")]
    Recovery(String),
}

/// Consensus has failed on this node: the process must end, and its supervisor decides.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Failure {
    /// The disk, or an entry that this release cannot apply.
    #[error("consensus stopped on a storage fault: {0}")]
    Storage(String),
    /// A defect.
    #[error("consensus stopped on an internal error")]
    Panicked,
}

/// One node's part in consensus. Cheap to clone. Generic over the runtime `R` and the state machine `SM`; production uses the
/// defaults.
///
/// All of its tasks, and the connections to peers, live on the runtime on which it was started: give it one of its own, which
/// neither clients nor storage can block.
pub struct Consensus<R = TokioRuntime, SM = StateMachine<R>>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    inner: Arc<Inner<R, SM>>,
}

struct Inner<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    raft: Raft<TypeConfig<R>, SM>,
    proposer: Proposer<R>,
    barriers: Barriers<R, SM>,
    transfers: Box<dyn TransferWire<R>>,
    timing: Timing,
    stopping: AtomicBool,
    stay: LeaderPin,
    avoided: Avoided,
    vacancies: Mutex<Vacancies>,
    clock: Arc<dyn Clock>,
    clocks: VoterClocks,
    retired: Retired,
    incarnation: Incarnation,
    /// What the peer server needs; none where something else brings the messages.
    peers: Option<Peers<R>>,
}

/// A handle that keeps nothing alive: for tasks that end with consensus.
pub(crate) struct WeakConsensus<R, SM>(Weak<Inner<R, SM>>)
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>;

impl<R, SM> WeakConsensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    pub(crate) fn upgrade(&self) -> Option<Consensus<R, SM>> {
        let inner = self.0.upgrade()?;
        Some(Consensus { inner })
    }
}

impl<R, SM> Clone for Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    fn clone(&self) -> Self {
        Self {
            inner: Arc::clone(&self.inner),
        }
    }
}

impl<R, SM> fmt::Debug for Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Consensus")
            .field("node", self.inner.raft.node_id())
            .finish_non_exhaustive()
    }
}

impl<R: AsyncRuntime> Consensus<R, StateMachine<R>> {
    /// Starts consensus over the real stores and the real wire. Returns once the state has been recovered as far as this node knows
    /// it to be committed; serve peers with [`Consensus::serve_peers`] right after.
    ///
    /// # Errors
    /// See [`StartError`].
    pub async fn start(options: StartOptions) -> Result<Self, StartError> {
        let StartOptions {
            cluster,
            node,
            stores,
            tls,
            timing,
            log_policy,
            snapshot_rate,
            preference,
            clock,
            clock_offset_max,
        } = options;
        tls::check_own(&tls, &cluster, node.node.get())?;
        Box::pin(crate::refill::apply_what_is_readable(&stores)).await;
        let state = StateMachine::new(stores.state.clone());
        let (patient, fault) = (Arc::clone(&state.patient), stores.fault());
        let mut admission = Admission::new(cluster.clone(), state.retired());
        let (name, links, voters) = (cluster.clone(), admission.links(), state.voters());
        let network = PeerNetwork::new(name, tls, timing, links, snapshot_rate, voters);
        let fence = crate::network::fence::Fence::open(stores.clone())
            .map_err(|error| StartError::Recovery(error.to_string()))?;
        network.set_fence(Arc::clone(&fence));
        admission.fence = Some(fence);
        let (tls, facts) = (network.tls()?, state.facts());
        let peers = Peers::new(tls, network.clone(), admission, stores.clone(), facts);
        let log = LogAdapter::new(stores.clone());
        let written = stores.log.clone();
        let parts = Parts {
            node: node.node,
            log_size: log.size(),
            log_floor: network.log_floor(),
            log,
            fresh: state.fresh(),
            retired: state.retired(),
            incarnation: state.incarnation(),
            state,
            barriers: Arc::new(network.clone()),
            pings: Arc::new(network.clone()),
            network,
            cluster,
            timing,
            log_policy,
            part_weight_max: banyan_domain::engine::ENTRY_WEIGHT_MAX,
            preference,
            // A node that cannot apply entries must not lead.
            busy_for: Arc::new(move || match fault.apply_stall() {
                Some(_) => Duration::MAX,
                None => written.busy_for(),
            }),
            clock,
            clock_offset_max,
        };
        let consensus = Self::assemble(parts, Some(peers)).await?;
        let _ = patient.set(stores.fault());
        Ok(consensus)
    }
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// Starts consensus over whatever log, state machine and network are given.
    ///
    /// # Errors
    /// See [`StartError`].
    pub async fn start_with<LS, NF>(parts: Parts<LS, SM, NF>) -> Result<Self, StartError>
    where
        LS: RaftLogStorage<TypeConfig<R>>,
        NF: RaftNetworkFactory<TypeConfig<R>>,
        NF::Network: NetSnapshot<TypeConfig<R>, SnapshotData = SM::SnapshotData>,
    {
        Self::assemble(parts, None).await
    }

    async fn assemble<LS, NF>(
        parts: Parts<LS, SM, NF>,
        peers: Option<Peers<R>>,
    ) -> Result<Self, StartError>
    where
        LS: RaftLogStorage<TypeConfig<R>>,
        NF: RaftNetworkFactory<TypeConfig<R>>,
        NF::Network: NetSnapshot<TypeConfig<R>, SnapshotData = SM::SnapshotData>,
    {
        let config = raft_config(&parts.cluster, parts.timing)?;
        let network = SharedNetwork::new(parts.network);
        let raft = Raft::new(
            parts.node.get(),
            Arc::new(config),
            network.clone(),
            parts.log,
            parts.state,
        )
        .await
        .map_err(|fatal| StartError::Recovery(fatal.to_string()))?;
        if let Some(peers) = &peers {
            peers.network().follow_addresses(&raft);
            peers.network().pacer().attach(&raft, parts.timing);
        }
        let clocks = VoterClocks::new(parts.clock_offset_max);
        let proposer = Proposer::start(
            raft.clone(),
            Arc::clone(&parts.clock),
            clocks.clone(),
            parts.timing.election_max,
            parts.part_weight_max,
        );
        let time = ClusterClock::new(Arc::clone(&parts.clock), clocks.clone());
        let leader = LeaderBarriers::start(&raft, parts.timing, time);
        let freshness = Freshness::new(
            raft.clone(),
            leader,
            parts.barriers,
            Arc::clone(&parts.clock),
            parts.fresh,
        );
        let barriers = Barriers::start(freshness, parts.timing.heartbeat * 2);
        // Its first round repairs a log that was purged past the newest snapshot.
        drop(R::spawn(compaction::run(
            raft.clone(),
            parts.log_size,
            parts.log_floor,
            parts.log_policy,
        )));
        let (stay, avoided) = (LeaderPin::default(), Avoided::default());
        let steward = AutoTransfer {
            preference: parts.preference,
            busy_for: parts.busy_for,
            clock: Arc::clone(&parts.clock),
            clocks: clocks.clone(),
            stay: stay.clone(),
            avoided: avoided.clone(),
        };
        let pings = Pings {
            wire: parts.pings,
            clock: Arc::clone(&parts.clock),
            clocks: clocks.clone(),
        };
        let inner = Arc::new(Inner {
            raft,
            proposer,
            barriers,
            transfers: Box::new(network),
            timing: parts.timing,
            stopping: AtomicBool::new(false),
            stay,
            avoided,
            vacancies: Mutex::default(),
            retired: parts.retired,
            incarnation: parts.incarnation,
            peers,
            clock: parts.clock,
            clocks,
        });
        let weak = || WeakConsensus(Arc::downgrade(&inner));
        let wire = Arc::clone(&pings.wire);
        drop(R::spawn(election_priority::run(
            weak(),
            steward.clone(),
            wire,
        )));
        drop(R::spawn(auto_transfer::run(weak(), steward)));
        drop(R::spawn(pings::run(weak(), pings)));
        Ok(Self { inner })
    }

    /// For this long, from now, this node does not move leadership to a preferred site; zero ends what was asked before. Planned transfers, and
    /// those away from a stalled disk, go on. Forgotten at a restart.
    pub fn stay(&self, time: Duration) {
        self.inner.stay.until(self.boot_time() + time);
    }

    /// openraft's own handle, for callers that deliver peers' messages themselves. Change voters
    /// with [`Consensus::change_members`], which never skips the joint membership.
    pub fn raft(&self) -> &Raft<TypeConfig<R>, SM> {
        &self.inner.raft
    }

    pub(crate) fn avoided(&self) -> &Avoided {
        &self.inner.avoided
    }

    pub(crate) fn vacancies(&self) -> MutexGuard<'_, Vacancies> {
        let vacancies = self.inner.vacancies.lock();
        vacancies.unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn peers(&self) -> Option<&Peers<R>> {
        self.inner.peers.as_ref()
    }

    pub(crate) fn proposer(&self) -> &Proposer<R> {
        &self.inner.proposer
    }

    pub(crate) fn transfers(&self) -> &dyn TransferWire<R> {
        &*self.inner.transfers
    }

    pub(crate) fn timing(&self) -> Timing {
        self.inner.timing
    }

    pub(crate) fn retired(&self) -> &Retired {
        &self.inner.retired
    }

    /// Which incarnation of its cluster this node has come to: positions of two are not of one history.
    #[must_use]
    pub fn incarnation(&self) -> u64 {
        self.inner.incarnation.get()
    }

    pub(crate) fn clock(&self) -> Arc<dyn Clock> {
        Arc::clone(&self.inner.clock)
    }

    /// The cluster's time, and how far this node's clock is from it.
    #[must_use]
    pub fn cluster_clock(&self) -> &ClusterClock {
        self.inner.barriers.cluster_clock()
    }

    /// What the other voters' clocks say of this node's, at this moment.
    #[must_use]
    pub fn clock_verdict(&self) -> ClockVerdict {
        let clock = &self.inner.clock;
        self.inner.clocks.verdict(clock.now(), clock.boot_time())
    }

    /// Whether too few voters have answered to confirm this node's clock, and none contradicts it.
    #[must_use]
    pub fn clocks_are_silent(&self) -> bool {
        let (clock, clocks) = (&self.inner.clock, &self.inner.clocks);
        clocks.only_lacks_answers(clock.now(), clock.boot_time())
    }

    /// By how many milliseconds the clock of each other voter is ahead of this node's; negative: behind. Those that were not heard within ten
    /// seconds are missing.
    #[must_use]
    pub fn clock_offsets(&self) -> BTreeMap<NodeId, i64> {
        let clock = &self.inner.clock;
        self.inner.clocks.offsets(clock.now(), clock.boot_time())
    }

    pub(crate) fn mark_stopping(&self) {
        self.inner.stopping.store(true, Ordering::Release);
    }

    pub(crate) fn barriers(&self) -> &Barriers<R, SM> {
        &self.inner.barriers
    }

    /// This node's view of itself and the cluster.
    #[must_use]
    pub fn status(&self) -> Status {
        let refused = self
            .inner
            .peers
            .as_ref()
            .map_or(0, |peers| peers.admission().refusals().count());
        // Raft waits for this lock, so the members are copied after it is released.
        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        Status::of(&metrics, refused)
    }

    /// The leader as this node knows it, itself included. One that is no member here yet is none: it cannot be asked. A node that missed an
    /// exchange of voters hears the new leader first.
    #[must_use]
    pub fn leader(&self) -> Option<Member> {
        let metrics = self.inner.raft.server_metrics();
        leader_in(&metrics.borrow_watched()).cloned()
    }

    /// Whom this leader hands leadership to, if nobody names another: a voter that answers, has all of the log, and is at another site, or the one
    /// that comes nearest to that. Not to a clock that most others are far from, as long as there is another: it would send leadership back.
    #[must_use]
    pub fn successor(&self, status: &Status) -> Option<NodeId> {
        let clock = &self.inner.clock;
        let (wall, now) = (clock.now(), clock.boot_time());
        let trusted =
            |node| self.inner.clocks.most_agree_with(node, wall, now) && !self.disk_low(node);
        status.successor(self.timing().election_max, trusted)
    }

    /// Whether this node leads at the moment.
    #[must_use]
    pub fn leads(&self) -> bool {
        self.inner.raft.server_metrics().borrow_watched().state == openraft::ServerState::Leader
    }

    /// The current term. Unlike [`Consensus::status`], this does not copy the membership.
    #[must_use]
    pub fn term(&self) -> u64 {
        self.inner.raft.metrics().borrow_watched().current_term
    }

    /// Whether this node is a member that does not lead, does not vote and is not meant to. Unlike
    /// [`Consensus::status`], this does not copy the membership.
    #[must_use]
    pub fn is_province(&self) -> bool {
        let metrics = self.inner.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        metrics.state != openraft::ServerState::Leader
            && is_province(metrics.membership_config.membership(), metrics.id)
    }

    /// One member, without copying the others.
    #[must_use]
    pub fn member(&self, node: NodeId) -> Option<Member> {
        let metrics = self.inner.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.get_node(&node.get()).cloned()
    }

    pub(crate) fn has_stopped(&self) -> bool {
        let metrics = self.inner.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.running_state.is_err() || metrics.state == openraft::ServerState::Shutdown
    }

    /// Resolves when the predicate holds for this node's status, or fails when the time is over or the node has stopped.
    ///
    /// # Errors
    /// The last status seen.
    pub async fn wait_for(
        &self,
        within: Duration,
        holds: impl Fn(&Status) -> bool + Send + Sync,
    ) -> Result<Status, Box<Status>> {
        let mut metrics = self.inner.raft.metrics();
        let waiting = async {
            loop {
                let status = self.status();
                if holds(&status) {
                    return Ok(status);
                }
                if status.role == Role::Stopped || metrics.changed().await.is_err() {
                    return Err(Box::new(self.status()));
                }
            }
        };
        match R::timeout(within, Box::pin(waiting)).await {
            Ok(result) => result,
            Err(_elapsed) => Err(Box::new(self.status())),
        }
    }

    /// Waits until the leader that this node knows, if it knows one, is as wanted; false when the time is over. Wakes only when leadership moves or
    /// the membership changes, so that many callers may wait. A node that has stopped learns of no leader, and the time passes: whoever tries
    /// again after it does not spin.
    pub async fn wait_for_leader(
        &self,
        within: Duration,
        wanted: impl Fn(Option<NodeId>) -> bool + Send + Sync,
    ) -> bool {
        let mut metrics = self.inner.raft.server_metrics();
        let waiting = async {
            loop {
                let leader = leader_in(&metrics.borrow_watched()).map(|leader| leader.node);
                if wanted(leader) {
                    return true;
                }
                if metrics.changed().await.is_err() {
                    return std::future::pending().await;
                }
            }
        };
        R::timeout(within, Box::pin(waiting)).await.unwrap_or(false)
    }

    /// Waits until the state is at least what it was before a restart: until the cluster's commit position covers this node's whole
    /// log, and it is applied. A node that serves reads before may show an older state than it showed before.
    ///
    /// # Errors
    /// When the time is over first: without a leader this cannot be known.
    pub async fn recovered(&self, within: Duration) -> Result<(), NotRecovered> {
        self.inner
            .raft
            .wait_for_recovery(Some(within))
            .await
            .map(|_| ())
            .map_err(|_| NotRecovered(within))
    }

    /// Asks for a snapshot; it is taken in the background, and [`Consensus::status`] tells when it is there.
    ///
    /// # Errors
    /// When this node has stopped.
    pub async fn take_snapshot(&self) -> Result<(), Failure> {
        self.inner.raft.trigger().snapshot().await.map_err(failure)
    }

    /// Resolves when consensus has failed on this node; the process must then end. Pends for ever after an orderly stop.
    pub fn watch_fatal(&self) -> impl Future<Output = Failure> + Send + use<R, SM> {
        // Its core sends the metrics of everything anew with each turn, some hundred times a second on an idle node; these only when the node's role,
        // vote or membership has changed. Both end with it.
        let mut alive = self.inner.raft.server_metrics();
        let metrics = self.inner.raft.metrics();
        async move {
            while alive.changed().await.is_ok() {}
            let last_word = metrics.borrow_watched().running_state.clone();
            match last_word {
                Err(Fatal::Stopped) => std::future::pending().await,
                Err(fatal @ (Fatal::StorageError(_) | Fatal::Panicked)) => failure(fatal),
                // Gone without a word.
                Ok(()) => Failure::Panicked,
            }
        }
    }
}

/// The state could not be shown to be as new as before the restart.
#[derive(Debug, thiserror::Error)]
#[error("the cluster's commit position was not obtained within {0:?}")]
pub struct NotRecovered(Duration);

fn leader_in<R: AsyncRuntime>(seen: &RaftServerMetrics<TypeConfig<R>>) -> Option<&Member> {
    seen.membership_config.get_node(&seen.current_leader?)
}

fn failure<R: AsyncRuntime>(fatal: Fatal<TypeConfig<R>>) -> Failure {
    match fatal {
        Fatal::StorageError(error) => Failure::Storage(error.to_string()),
        Fatal::Panicked => Failure::Panicked,
        Fatal::Stopped => Failure::Storage("consensus has been stopped".to_owned()),
    }
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// Proposes commands and waits, at most `within`, until they are applied on this node. Returns
    /// one outcome for each, in order. Heavy commands take several log entries, and other callers'
    /// commands may come between them. One call takes at most
    /// [`ENTRY_COMMANDS_MAX`](crate::ENTRY_COMMANDS_MAX), of
    /// [`ENTRY_BYTES_MAX`](crate::ENTRY_BYTES_MAX) bytes encoded. Callers authorise before.
    ///
    /// # Errors
    /// See [`ProposeError`]; only `OutcomeUnknown` leaves open whether the commands, or the first
    /// of them, are applied.
    pub async fn propose(
        &self,
        envelopes: Vec<Envelope>,
        within: Duration,
    ) -> Result<Vec<Outcome>, ProposeError> {
        self.check_leads()?;
        self.check_space()?;
        self.inner.proposer.propose(&envelopes, within).await
    }

    /// After which time so many commands of one caller should come back, if this node leads and would refuse them for load; `on_their_way` commands of
    /// other callers with a few have been let in and may not have been proposed yet. For edges, which can so refuse a request before they have
    /// read it; what passes may be refused by [`Consensus::propose`] all the same.
    #[must_use]
    pub fn refuses(&self, commands: usize, on_their_way: usize) -> Option<Duration> {
        if !self.leads() {
            return None;
        }
        self.inner.proposer.refuses(commands, on_their_way)
    }

    /// Puts a digest mark into the log: every node takes a snapshot of its state exactly there and hashes it. Waits, at most `within`, until
    /// it is applied on this node, and returns the position that names the digest.
    ///
    /// # Errors
    /// See [`ProposeError`]; after `OutcomeUnknown` a mark may be in the log, which does no harm.
    pub async fn start_digest(&self, within: Duration) -> Result<Position, ProposeError> {
        self.check_leads()?;
        self.inner.proposer.digest_mark(within).await
    }

    /// Proposes one migration step and waits until it is applied on this node. A member that does
    /// not support the level stops at the entry, so check [`Consensus::peer_version`] first.
    ///
    /// # Errors
    /// See [`ProposeError`]. A step is safe to repeat.
    pub async fn upgrade(&self, step: UpgradeStep, within: Duration) -> Result<(), ProposeError> {
        self.check_leads()?;
        self.check_space()?;
        self.inner
            .proposer
            .control(payload::upgrade(step, self.inner.clock.now()), within)
            .await
    }

    /// Proposes a time change and waits until it is applied on this node. The first release stops
    /// at this entry, so check the feature level first.
    ///
    /// # Errors
    /// See [`ProposeError`]. A change is safe to repeat.
    pub async fn set_time(&self, change: TimeChange, within: Duration) -> Result<(), ProposeError> {
        self.check_leads()?;
        self.inner
            .proposer
            .control(payload::time(change), within)
            .await
    }

    /// Proposes anchors of access chains and waits until they are applied on this node. The first
    /// release stops at this entry, so check the feature level first.
    ///
    /// # Errors
    /// See [`ProposeError`]. Anchors are safe to repeat.
    pub async fn anchor(
        &self,
        anchors: AccessAnchors,
        within: Duration,
    ) -> Result<(), ProposeError> {
        self.check_leads()?;
        self.check_space()?;
        self.inner
            .proposer
            .control(payload::anchors(anchors), within)
            .await
    }

    /// Proposes an update of subscriptions or topics and waits until it is applied on this node.
    /// The first release stops at this entry, so check the feature level first.
    ///
    /// # Errors
    /// See [`ProposeError`]. Updates are safe to repeat.
    pub async fn update_feed(
        &self,
        mut update: FeedUpdate,
        within: Duration,
    ) -> Result<(), ProposeError> {
        self.check_leads()?;
        self.check_space()?;
        // A time from a wrong clock could end a restore too early.
        if update.change.is_some() && self.clock_verdict() == ClockVerdict::Agreed {
            update.leader_time_ms = self.inner.clock.now().get();
        }
        self.inner
            .proposer
            .control(payload::feed(update), within)
            .await
    }

    /// Refuses early, before anything is encoded or queued.
    pub(crate) fn check_leads(&self) -> Result<(), ProposeError> {
        if self.inner.stopping.load(Ordering::Acquire) {
            return Err(ProposeError::ShuttingDown);
        }
        let metrics = self.inner.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        if metrics.state == openraft::ServerState::Leader {
            return Ok(());
        }
        if self
            .inner
            .raft
            .metrics()
            .borrow_watched()
            .running_state
            .is_err()
        {
            return Err(ProposeError::Fault);
        }
        match metrics.current_leader {
            Some(id) => {
                let leader = metrics.membership_config.get_node(&id).cloned();
                Err(ProposeError::NotLeader { leader })
            }
            None => Err(ProposeError::NoQuorum {
                retry_after: self.inner.timing.election_min,
            }),
        }
    }
}
