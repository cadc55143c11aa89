//! What simulated nodes say to each other, on the simulated network: openraft's calls, read barriers and pings.
//!
//! Appends go on one ordered lane with many under way, as on the stream of production; each other purpose has a lane of its own.

use std::{sync::Arc, time::Duration};

use banyan_consensus::{
    Admission, BarrierError, BarrierWire, Clock as _, Confirmed, Donated, Donors, LogFloor, Member,
    NotSent, Peer, PingWire, SnapshotHandle, SnapshotRequest, Timing, TypeConfig, Urgency, Voters,
    network::Pacer,
};
use banyan_domain::{NodeId, Timestamp};
use banyan_seeded_bugs::{SeededBug, planted};
use banyan_wire::identity::PermittedRole;
use futures::{
    FutureExt as _, Stream, StreamExt as _,
    future::{BoxFuture, Either, select},
};
use openraft::{
    OptionalSend, RaftNetworkFactory, RaftNetworkV2, Snapshot,
    async_runtime::watch::WatchReceiver as _,
    base::BoxStream,
    entry::RaftEntry as _,
    errors::{RPCError, ReplicationClosed, StreamingError, Unreachable},
    network::RPCOption,
    raft::{
        AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
        TransferLeaderResponse, VoteRequest, VoteResponse,
    },
    type_config::alias::{SnapshotMetaOf, SnapshotOf, VoteOf},
};

use super::{
    disk::{Disk, Image},
    network::{Lane, Network},
    node::{Ask, Node, Registry, Told},
    observer::Observer,
    runtime::Simulated,
    snapshots,
};

/// openraft's types on the simulated runtime.
pub type C = TypeConfig<Simulated>;
/// The network of a nation.
pub type Net = Network<Request, Answer>;
pub(super) type Handle = SnapshotHandle<Disk>;
pub(super) type Meta = SnapshotMetaOf<C>;

const APPENDS: Lane = Lane::ordered(0);
pub(super) const CALLS: Lane = Lane::unordered(1);
const HEARTBEATS: Lane = Lane::unordered(2);
/// Calls of clients.
pub const CLIENTS: Lane = Lane::unordered(4);

/// Appends under way on one lane.
const APPENDS_UNDER_WAY: usize = 16;
/// How long an append may stay unanswered. Production waits longer, because TCP repairs a loss.
const APPEND_SILENCE: Duration = Duration::from_secs(1);
/// A question for a barrier or a clock.
pub(super) const QUESTION_SILENCE: Duration = Duration::from_millis(800);
pub(super) const SMALL: usize = 128;
const NO_ANSWER: &str = "it has stopped, or does not hear this node";

/// A request to a node.
#[derive(Debug)]
pub enum Request {
    /// Entries, or none.
    Append(AppendEntriesRequest<C>),
    /// A vote.
    Vote(VoteRequest<C>),
    /// A vote, for the case that.
    PreVote(VoteRequest<C>),
    /// Stand for election now.
    Transfer(TransferLeaderRequest<C>),
    /// A whole state.
    Snapshot(VoteOf<C>, Box<Meta>, Image),
    /// How near somebody is who needs a snapshot.
    Near(Box<SnapshotRequest>),
    /// Send a snapshot for the leader.
    Donate(Box<SnapshotRequest>),
    /// A read barrier.
    Barrier(Urgency),
    /// The time.
    Ping,
    /// From a client, which waits for so long.
    Client(Box<Ask>, Duration),
}

/// An answer of a node.
#[derive(Debug)]
pub enum Answer {
    /// To an append.
    Append(AppendResult<C>),
    /// To a vote.
    Vote(VoteResponse<C>),
    /// To a transfer.
    Transfer(TransferLeaderResponse<C>),
    /// To a snapshot.
    Snapshot(SnapshotResponse<C>),
    /// How near it is.
    Near(Result<Duration, NotSent>),
    /// What was sent for the leader.
    Donated(Result<Donated, NotSent>),
    /// To a question for a barrier.
    Barrier(Result<Confirmed, BarrierError>),
    /// The time there.
    Time(Timestamp),
    /// To a client.
    Client(Told),
    /// The node has stopped.
    Stopped,
    /// The sender may not say that.
    NotAdmitted,
}

impl Request {
    /// What a message that only voters send says of its sender.
    fn ballot(&self) -> Option<&VoteOf<C>> {
        match self {
            Self::Append(append) => Some(&append.vote),
            Self::Vote(request) | Self::PreVote(request) => Some(&request.vote),
            Self::Transfer(transfer) => Some(transfer.from_leader()),
            Self::Snapshot(vote, ..) => Some(vote),
            Self::Near(wanted) | Self::Donate(wanted) => Some(&wanted.ballot),
            Self::Barrier(_) | Self::Ping | Self::Client(..) => None,
        }
    }
}

/// Whether a node hears this message, as production decides it. Any machine may be made a voter one day, and has a voter's certificate.
fn admits(admission: &Admission, registry: &Registry, from: u64, request: &Request) -> bool {
    let Some(vote) = request.ballot() else {
        return true;
    };
    if planted(SeededBug::NewVoterShutOut) {
        let known = registry.status().voter_sets;
        if !known.is_empty() && !known.iter().any(|set| set.contains(&NodeId(from))) {
            return false;
        }
    }
    let peer = Peer {
        node: from,
        standing: PermittedRole::Voter,
    };
    match request {
        Request::Snapshot(..) => {
            let followed = registry.raft().server_metrics().borrow_watched().vote;
            admission.admit_snapshot(peer, vote, &followed).is_ok()
        }
        _ => admission.admit(peer, vote).is_ok(),
    }
}

/// Serves a node's peers and clients until its process ends.
pub fn serve(node: &Arc<Node>, registry: Registry, disk: Disk, admission: Admission, pacer: Pacer) {
    let (Some(host), Some(rollbacks)) = (super::runtime::Host::current(), node.rollbacks()) else {
        return;
    };
    let (net, observer) = node.wiring();
    let (id, clock) = (node.id(), node.clock.clone());
    let (peers, own) = (net.clone(), Arc::downgrade(node));
    net.serve(id, &host, move |from, mut request| {
        if !admits(&admission, &registry, from, &request) {
            observer.sometimes("a voter that was taken out was not heard");
            return std::future::ready(Answer::NotAdmitted).boxed();
        }
        if let Request::Append(append) = &mut request
            && rollbacks.check_append(registry.raft(), append).is_err()
        {
            own.upgrade()
                .inspect(|node| node.stop_diverged("an append revealed a fork"));
            return std::future::ready(Answer::Stopped).boxed();
        }
        let (registry, disk) = (registry.clone(), disk.clone());
        let (observer, clock) = (observer.clone(), clock.clone());
        let (net, pacer) = (peers.clone(), pacer.clone());
        async move {
            let raft = registry.raft();
            match request {
                Request::Append(append) => {
                    let vote = append.vote;
                    // Only who was elected sends entries.
                    observer.leads(of(&vote).1, of(&vote).0);
                    let last = append
                        .entries
                        .last()
                        .map(|entry| entry.log_id())
                        .or(append.prev_log_id)
                        .map_or(0, |last| last.index);
                    match raft.append_entries(append).await {
                        Ok(response) => {
                            if response.is_ok() {
                                observer.follows(id, of(&vote).0);
                                observer.event("holds", &[id, last, vote.leader_id.term]);
                            }
                            Answer::Append(response)
                        }
                        Err(_) => Answer::Stopped,
                    }
                }
                Request::Vote(request) => {
                    let asked = of(&request.vote);
                    // Whoever stands has given its own vote, and stored it before it asked.
                    // After a rollback, the request may be one that the candidate has forgotten.
                    if !observer.has_forked() {
                        observer.promised(asked.1, asked);
                    }
                    match raft.vote(request).await {
                        Ok(response) => {
                            // A refusal promises nothing.
                            if response.vote_granted {
                                observer.promised(id, asked);
                            }
                            Answer::Vote(response)
                        }
                        Err(_) => Answer::Stopped,
                    }
                }
                Request::PreVote(vote) => raft
                    .pre_vote(vote)
                    .await
                    .map_or(Answer::Stopped, Answer::Vote),
                Request::Transfer(transfer) => raft
                    .handle_transfer_leader(transfer)
                    .await
                    .map_or(Answer::Stopped, Answer::Transfer),
                Request::Snapshot(vote, meta, image) => {
                    let snapshot = Snapshot {
                        meta: *meta,
                        snapshot: Handle::Received(image),
                    };
                    observer.sometimes("a snapshot was received");
                    raft.install_full_snapshot(vote, snapshot)
                        .await
                        .map_or(Answer::Stopped, Answer::Snapshot)
                }
                Request::Near(wanted) => {
                    Answer::Near(snapshots::near(&net, id, &disk, &wanted).await)
                }
                Request::Donate(wanted) => {
                    Answer::Donated(snapshots::donate(&net, id, &disk, &wanted).await)
                }
                Request::Barrier(urgency) => {
                    let confirm = pacer.barrier(from, urgency, registry.confirm(urgency));
                    let confirmed = observer.barrier(confirm).await;
                    // No simulated client asks for the cluster's time.
                    let time = None;
                    Answer::Barrier(confirmed.map(|position| Confirmed { position, time }))
                }
                Request::Ping => Answer::Time(clock.now()),
                Request::Client(ask, within) => {
                    Answer::Client(Node::answer(&observer, &registry, disk, *ask, within).await)
                }
            }
        }
        .boxed()
    });
}

/// Term and node of a vote.
fn of(vote: &VoteOf<C>) -> (u64, u64) {
    (vote.leader_id.term, vote.leader_id.voted_for)
}

/// The wire of one node.
#[derive(Clone, Debug)]
pub struct Wire {
    pub(super) from: u64,
    pub(super) net: Net,
    floor: LogFloor,
    timing: Timing,
    pub(super) pacer: Pacer,
    pub(super) donors: Donors,
    pub(super) observer: Observer,
}

impl Wire {
    /// Of the node with this number, in a cluster with these voters.
    pub fn new(from: u64, net: Net, voters: Voters, timing: Timing, observer: Observer) -> Self {
        Self {
            from,
            net,
            floor: LogFloor::default(),
            timing,
            pacer: Pacer::default(),
            donors: Donors::among(voters),
            observer,
        }
    }

    /// What of the node's log is given up.
    pub fn log_floor(&self) -> LogFloor {
        self.floor.clone()
    }

    fn to(&self, to: u64, lane: Lane) -> Link {
        Link {
            to,
            lane,
            wire: self.clone(),
        }
    }
}

impl RaftNetworkFactory<C> for Wire {
    type Network = Link;

    async fn new_client(&mut self, target: u64, _: &Member) -> Link {
        self.to(target, CALLS)
    }

    async fn new_heartbeat_client(&mut self, target: u64, _: &Member) -> Link {
        self.to(target, HEARTBEATS)
    }
}

impl BarrierWire for Wire {
    fn ask(
        &self,
        leader: u64,
        _: &Member,
        urgency: Urgency,
    ) -> BoxFuture<'static, Result<Confirmed, BarrierError>> {
        let asked = self.net.call(
            self.from,
            leader,
            HEARTBEATS,
            SMALL,
            QUESTION_SILENCE,
            Request::Barrier(urgency),
        );
        async move {
            match asked.await {
                Ok(Answer::Barrier(result)) => result,
                Ok(_) => Err(BarrierError::Unconfirmed(
                    "the leader has stopped".to_owned(),
                )),
                Err(error) => Err(BarrierError::Unconfirmed(error.to_string())),
            }
        }
        .boxed()
    }
}

impl PingWire for Wire {
    fn ping(&self, node: u64, _: &Member) -> BoxFuture<'static, Result<Timestamp, String>> {
        let asked = self.net.call(
            self.from,
            node,
            CALLS,
            SMALL,
            QUESTION_SILENCE,
            Request::Ping,
        );
        async move {
            match asked.await {
                Ok(Answer::Time(time)) => Ok(time),
                Ok(_) => Err("it has stopped".to_owned()),
                Err(error) => Err(error.to_string()),
            }
        }
        .boxed()
    }
}

/// What one node sends to another for one purpose.
#[derive(Clone, Debug)]
pub struct Link {
    to: u64,
    lane: Lane,
    wire: Wire,
}

type Rpc = RPCError<C>;

/// The error that makes openraft back off.
fn unreachable(reason: impl ToString) -> Rpc {
    RPCError::Unreachable(Unreachable::from_string(reason))
}

impl Link {
    async fn ask(&self, request: Request, within: Duration) -> Result<Answer, Rpc> {
        let Wire { from, net, .. } = &self.wire;
        let call = net.call(*from, self.to, self.lane, SMALL, within, request);
        call.await.map_err(unreachable)
    }
}

/// About one lease, as in production. openraft's limit is a candidate's shortest wait.
fn vote_time(option: &RPCOption) -> Duration {
    option.hard_ttl() * 2
}

fn size(request: &AppendEntriesRequest<C>) -> usize {
    let payload = |entry: &openraft::type_config::alias::EntryOf<C>| match &entry.payload {
        openraft::EntryPayload::Normal(payload) => payload.bytes().len(),
        _ => SMALL,
    };
    SMALL + request.entries.iter().map(payload).sum::<usize>()
}

impl RaftNetworkV2<C> for Link {
    type SnapshotData = Handle;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendResult<C>, Rpc> {
        let limit = option.soft_ttl().max(self.wire.timing.heartbeat_timeout());
        match self.ask(Request::Append(request), limit).await? {
            Answer::Append(response) => Ok(response),
            _ => Err(unreachable(NO_ANSWER)),
        }
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> openraft::base::BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<C>, Rpc>>, Rpc>>
    where
        S: Stream<Item = AppendEntriesRequest<C>> + OptionalSend + Unpin + 'static,
    {
        if self.lane == HEARTBEATS {
            if self.wire.pacer.skips_heartbeat(self.to) {
                self.wire.observer.sometimes("a learner was paced");
                return std::future::ready(Ok(futures::stream::empty().boxed())).boxed();
            }
            return openraft::network::stream_append_sequential(self, input, option);
        }
        let link = self.clone();
        let floor = self.wire.floor.of_stream();
        let sending = floor.clone();
        let silence = option.soft_ttl().max(APPEND_SILENCE);
        let input = self.wire.pacer.pace::<Simulated>(self.to, input);
        let answers = input
            .map(move |request| {
                sending.sends(&request);
                let bytes = size(&request);
                let call = link.wire.net.call(
                    link.wire.from,
                    link.to,
                    APPENDS,
                    bytes,
                    silence,
                    Request::Append(request),
                );
                async move {
                    match call.await {
                        Ok(Answer::Append(response)) => Ok(response),
                        Ok(_) => Err(unreachable(NO_ANSWER)),
                        Err(error) => Err(unreachable(error)),
                    }
                }
            })
            .buffered(APPENDS_UNDER_WAY);
        let observer = self.wire.observer.clone();
        let answers = answers.map(move |answer| {
            let answer = floor.check(answer);
            if matches!(answer, Err(RPCError::Network(_))) {
                observer.sometimes("a member lacked what was purged");
            }
            answer
        });
        // An error or a refusal ends the stream, as it ends a stream of gRPC.
        let answers = answers.scan(false, |over, answer| {
            let answer = (!*over).then_some(answer);
            *over |= !matches!(answer, Some(Ok(Ok(_))));
            std::future::ready(answer)
        });
        let answers: BoxStream<'s, _> = answers.boxed();
        std::future::ready(Ok(answers)).boxed()
    }

    async fn vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, Rpc> {
        match self.ask(Request::Vote(request), vote_time(&option)).await? {
            Answer::Vote(response) => Ok(response),
            _ => Err(unreachable(NO_ANSWER)),
        }
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, Rpc> {
        match self
            .ask(Request::PreVote(request), vote_time(&option))
            .await?
        {
            Answer::Vote(response) => Ok(response),
            _ => Err(unreachable(NO_ANSWER)),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<C>, Rpc> {
        match self
            .ask(Request::Transfer(request), option.soft_ttl())
            .await?
        {
            Answer::Transfer(response) => Ok(response),
            _ => Err(unreachable(NO_ANSWER)),
        }
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        snapshot: SnapshotOf<C, Handle>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let within = option.hard_ttl();
        let transfer = self.wire.snapshot(self.to, vote, snapshot, within);
        match select(Box::pin(cancel), Box::pin(transfer)).await {
            Either::Left((closed, _)) => Err(closed.into()),
            Either::Right((sent, _)) => sent.map_err(|reason| unreachable(reason).into()),
        }
    }
}
