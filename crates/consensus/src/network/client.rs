//! What openraft calls to reach a peer.
//!
//! Every call has a deadline, and silence becomes `Unreachable`: openraft then backs off, where after `Timeout` or
//! `Network` it would try again at once.

use std::{
    fmt,
    future::{Future, ready},
    marker::PhantomData,
    num::NonZeroU64,
    pin::Pin,
    sync::{Arc, OnceLock},
    time::Duration,
};

use banyan_wire::internal_v1::{self as wire, peer_client};
use futures::{Stream, StreamExt as _, stream};
use openraft::{
    OptionalSend, Raft, RaftNetworkFactory, RaftNetworkV2,
    async_runtime::watch::WatchReceiver as _,
    base::{BoxFuture, BoxStream},
    errors::{RPCError, ReplicationClosed, StreamingError, Unreachable},
    network::{RPCOption, stream_append_sequential},
    raft::{
        AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
        TransferLeaderResponse, VoteRequest, VoteResponse,
    },
    storage::RaftStateMachine,
    type_config::alias::SnapshotOf,
};
use openraft_rt::AsyncRuntime;
use tonic::{Code, Status, transport::Channel};

use crate::{
    cluster::disk_space::Disks,
    cluster::member::Member,
    cluster::rollback::{Loss, Rollbacks},
    log::LogFloor,
    network::{
        connections::{self, Client, Connections, Purpose},
        donations::NEAR_WITHIN,
        final_refusal::FinalRefusal,
        links::Links,
        messages,
        outgoing::Outgoing,
        pacing::Pacer,
        pipeline::{self, Traffic},
        snapshot_send::{self, Route},
        span::Span,
        taken_out::TakenOut,
        tls::{PeerConfig, PeerTls, TlsError},
    },
    settings::Timing,
    state::donors::{Donors, Sender, SnapshotRequest},
    state::{SnapshotHandle, Voters},
    throttle::{Matter, Unanswered},
    types::{TypeConfig, Vote, position},
};

/// openraft's `RaftNetworkFactory`: makes clients for peers. The connections are shared by all clients of one purpose and target, and opened when
/// first used.
pub struct PeerNetwork<R> {
    shared: Arc<Shared>,
    runtime: PhantomData<fn() -> R>,
}

struct Shared {
    connections: Connections,
    timing: Timing,
    links: Links,
    floor: LogFloor,
    taken_out: TakenOut,
    outgoing: Outgoing,
    pacer: Pacer,
    traffic: Arc<Traffic>,
    donors: Donors,
    disks: Disks,
    rollbacks: Rollbacks,
    moved: OnceLock<Moved>,
}

/// Returns a member's current record if its peer endpoint differs from the given one.
type Moved = Box<dyn Fn(u64, &str) -> Option<Member> + Send + Sync>;

impl<R> Clone for PeerNetwork<R> {
    fn clone(&self) -> Self {
        Self {
            shared: Arc::clone(&self.shared),
            runtime: PhantomData,
        }
    }
}

impl<R> fmt::Debug for PeerNetwork<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PeerNetwork")
            .field("connections", &self.shared.connections)
            .finish_non_exhaustive()
    }
}

impl<R: AsyncRuntime> PeerNetwork<R> {
    /// A network for this cluster. A leader has one of the `voters` send snapshots. For
    /// `snapshot_rate`, see [`StartOptions`](crate::StartOptions).
    pub fn new(
        cluster: impl Into<String>,
        tls: PeerTls,
        timing: Timing,
        links: Links,
        snapshot_rate: Option<NonZeroU64>,
        voters: Voters,
    ) -> Self {
        let shared = Shared {
            connections: Connections::new(cluster.into(), tls),
            timing,
            links,
            floor: LogFloor::default(),
            taken_out: TakenOut::default(),
            outgoing: Outgoing::new(snapshot_rate),
            pacer: Pacer::default(),
            traffic: Arc::default(),
            donors: Donors::among(voters),
            disks: Disks::default(),
            rollbacks: Rollbacks::default(),
            moved: OnceLock::new(),
        };
        Self {
            shared: Arc::new(shared),
            runtime: PhantomData,
        }
    }

    pub(crate) fn tls(&self) -> Result<super::Reloadable<PeerConfig>, TlsError> {
        self.shared.connections.tls.clone()
    }

    /// Names this node's timeline on the connections opened from now on.
    pub(crate) fn set_fence(&self, fence: Arc<super::fence::Fence>) {
        self.shared.connections.fence.get_or_init(|| fence);
    }

    /// What of this node's log is given up.
    pub fn log_floor(&self) -> LogFloor {
        self.shared.floor.clone()
    }

    pub(crate) fn connections(&self) -> &Connections {
        &self.shared.connections
    }

    pub(crate) fn timing(&self) -> Timing {
        self.shared.timing
    }

    pub(crate) fn pacer(&self) -> &Pacer {
        &self.shared.pacer
    }

    pub(crate) fn traffic(&self) -> &Traffic {
        &self.shared.traffic
    }

    pub(crate) fn disks(&self) -> &Disks {
        &self.shared.disks
    }

    pub(crate) fn rollbacks(&self) -> &Rollbacks {
        &self.shared.rollbacks
    }

    /// Makes clients follow address changes. openraft keeps a client for a leader's whole term.
    pub(crate) fn follow_addresses<SM>(&self, raft: &Raft<TypeConfig<R>, SM>)
    where
        SM: RaftStateMachine<TypeConfig<R>>,
    {
        let metrics = raft.server_metrics();
        let _ = self.shared.moved.set(Box::new(move |node, endpoint| {
            let metrics = metrics.borrow_watched();
            let member = metrics.membership_config.get_node(&node)?;
            (member.peer_endpoint != endpoint).then(|| member.clone())
        }));
    }

    /// Whether a voter has said that this node was taken out.
    pub(crate) fn taken_out(&self) -> TakenOut {
        self.shared.taken_out.clone()
    }

    /// The connection to a peer for this purpose, if no test has cut the link.
    pub(super) fn channel(
        &self,
        target: u64,
        node: &Member,
        purpose: Purpose,
    ) -> Result<Channel, String> {
        let links = &self.shared.links;
        links
            .check_to(target)
            .map_err(|status| status.message().to_owned())?;
        let connections = &self.shared.connections;
        connections
            .channel(target, &node.peer_endpoint, purpose)
            .map_err(|error| error.to_string())
    }

    /// The connection on which read barriers are asked for: that of heartbeats, so that they do not queue behind bulk data.
    pub(crate) fn barrier_channel(&self, target: u64, node: &Member) -> Result<Channel, String> {
        self.channel(target, node, Purpose::Heartbeat)
    }

    /// The connection on which clients' calls are forwarded: apart from Raft's own.
    pub(crate) fn forward_channel(&self, target: u64, node: &Member) -> Result<Channel, String> {
        self.channel(target, node, Purpose::Forward)
    }

    /// The connection of checkpoint files.
    pub(crate) fn snapshot_channel(&self, target: u64, node: &Member) -> Result<Channel, String> {
        self.channel(target, node, Purpose::Snapshot)
    }

    /// What the snapshots of this node may take.
    pub(crate) fn outgoing(&self) -> Outgoing {
        self.shared.outgoing.clone()
    }

    /// Clients on the connections that an election needs: that of votes, and that of a new leader's first heartbeats.
    pub(crate) fn election_clients(
        &self,
        target: u64,
        node: &Member,
    ) -> Result<[Client; 2], String> {
        let client = |purpose| {
            self.channel(target, node, purpose)
                .map(peer_client::PeerClient::new)
        };
        Ok([client(Purpose::Log)?, client(Purpose::Heartbeat)?])
    }

    /// The longest that a ping is waited for, the opening of its connection included.
    pub(crate) fn ping_time(&self) -> Duration {
        self.shared.timing.election_max
    }

    /// The longest that a barrier is waited for: the leader itself gives up after a lease.
    pub(crate) fn barrier_time(&self) -> Duration {
        self.shared.timing.election_max * 2
    }

    fn client(&self, target: u64, node: &Member, purpose: Purpose) -> PeerClient<R> {
        let connections = &self.shared.connections;
        let client = connections
            .channel(target, &node.peer_endpoint, purpose)
            .map(connections::sized);
        // A target whose address cannot be used stays unreachable; openraft cannot take an error here.
        let client = client.map_err(|error| {
            tracing::error!(target, endpoint = node.peer_endpoint, %error, "peer cannot be addressed");
            error.to_string()
        });
        PeerClient {
            target,
            member: node.clone(),
            purpose,
            client,
            network: self.clone(),
            unanswered: Unanswered::default(),
            acknowledged: None,
        }
    }
}

impl<R: AsyncRuntime> RaftNetworkFactory<TypeConfig<R>> for PeerNetwork<R> {
    type Network = PeerClient<R>;

    async fn new_client(&mut self, target: u64, node: &Member) -> Self::Network {
        self.client(target, node, Purpose::Log)
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &Member) -> Self::Network {
        self.client(target, node, Purpose::Heartbeat)
    }

    async fn new_snapshot_client(&mut self, target: u64, node: &Member) -> Self::Network {
        self.client(target, node, Purpose::Snapshot)
    }
}

/// One peer, over one connection.
pub struct PeerClient<R> {
    target: u64,
    member: Member,
    purpose: Purpose,
    client: Result<Client, String>,
    network: PeerNetwork<R>,
    unanswered: Unanswered,
    /// The highest index that the peer has acknowledged on this client's streams.
    acknowledged: Option<u64>,
}

impl<R> fmt::Debug for PeerClient<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PeerClient")
            .field("target", &self.target)
            .field("purpose", &self.purpose)
            .finish()
    }
}

type Rpc<R> = RPCError<TypeConfig<R>>;

impl<R: AsyncRuntime> PeerClient<R> {
    fn follow_address(&mut self) {
        let moved = self.network.shared.moved.get();
        if let Some(member) = moved.and_then(|it| it(self.target, &self.member.peer_endpoint)) {
            self.client = self
                .network
                .client(self.target, &member, self.purpose)
                .client;
            self.member = member;
        }
    }

    fn client(&mut self) -> Result<Client, Rpc<R>> {
        self.follow_address();
        reached(&self.network.shared.links, self.target, &self.client)
    }

    /// Whether it has a voter's certificate: only then it is believed what it says of ballots.
    fn votes(&self) -> bool {
        self.member.voter
    }

    /// How long a vote is waited for. openraft suggests less than a candidate's shortest wait, but
    /// counts a vote until the next election starts, and a voter with a slow disk needs that time.
    fn vote_time(&self) -> Duration {
        self.network.shared.timing.lease()
    }

    /// Runs one call within a time limit.
    async fn call<T>(
        &self,
        limit: Duration,
        call: impl Future<Output = Result<tonic::Response<T>, Status>> + Send,
    ) -> Result<T, Rpc<R>>
    where
        T: Send,
    {
        let Shared {
            taken_out,
            outgoing,
            rollbacks,
            ..
        } = &*self.network.shared;
        let heard = async {
            let answer = call.await;
            answer.inspect_err(|refusal| {
                taken_out.hear(refusal, self.votes());
                if refusal.code() == Code::DataLoss {
                    rollbacks.set_member(self.target, Some(Loss::of_refusal(refusal)));
                }
            })
        };
        let answer = within::<R, _>(limit, heard).await;
        // openraft asks for each vote through a new client, which has seen nothing before.
        let lasting = self.unanswered.note(answer.is_ok()) || self.purpose == Purpose::Log;
        if lasting && let Err(error) = &answer {
            let seldom = &outgoing.seldom;
            seldom.warn::<R>(self.target, Matter::Silence, error);
        }
        answer.map(tonic::Response::into_inner)
    }
}

fn reached<R: AsyncRuntime>(
    links: &Links,
    target: u64,
    client: &Result<Client, String>,
) -> Result<Client, Rpc<R>> {
    links.check_to(target).map_err(|status| refused(&status))?;
    client.clone().map_err(unreachable)
}

/// Waits for a call; silence and every refusal become `Unreachable`.
pub(crate) async fn within<R: AsyncRuntime, T: Send>(
    deadline: Duration,
    call: impl Future<Output = Result<T, Status>> + Send,
) -> Result<T, Rpc<R>> {
    match R::timeout(deadline, call).await {
        Ok(Ok(answer)) => Ok(answer),
        Ok(Err(status)) => Err(refused(&status)),
        Err(_elapsed) => Err(unreachable(format!("no response within {deadline:?}"))),
    }
}

/// The error for a peer that answered with a status.
pub(crate) fn refused<R: AsyncRuntime>(status: &Status) -> Rpc<R> {
    let cause = std::error::Error::source(status)
        .map(|source| format!(": {source}"))
        .unwrap_or_default();
    unreachable(format!("{}: {}{cause}", status.code(), status.message()))
}

/// The error that makes openraft back off.
pub(crate) fn unreachable<R: AsyncRuntime>(reason: impl ToString) -> Rpc<R> {
    RPCError::Unreachable(Unreachable::from_string(reason))
}

impl<R: AsyncRuntime> RaftNetworkV2<TypeConfig<R>> for PeerClient<R> {
    type SnapshotData = SnapshotHandle;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig<R>>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig<R>>, Rpc<R>> {
        let mut client = self.client()?;
        let asked = Span::of::<R>(&request);
        let limit = option
            .soft_ttl()
            .max(self.network.timing().heartbeat_timeout());
        let reply = self
            .call(limit, client.append(messages::append_to_wire(request)))
            .await?;
        let response =
            messages::append_result_from_wire(reply, asked, self.votes()).map_err(unreachable)?;
        if self.purpose == Purpose::Heartbeat {
            // The first release reports a rollback as a conflict, which openraft counts as contact.
            let lost = matches!(response, Err(AppendError::Conflict { .. }));
            let loss = lost.then_some(Loss::RolledBack);
            self.network.rollbacks().set_member(self.target, loss);
            if lost {
                return Err(unreachable(FinalRefusal::RolledBack.message()));
            }
        }
        Ok(response)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<TypeConfig<R>>, Rpc<R>>>, Rpc<R>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig<R>>> + OptionalSend + Unpin + 'static,
    {
        // A heartbeat is a stream of one request. A gRPC stream for each would cost more than the heartbeat.
        if self.purpose == Purpose::Heartbeat {
            // Only a heartbeat clears the mark of a rollback.
            if self.network.pacer().skips_heartbeat(self.target)
                && !self.network.rollbacks().has_member(self.target)
            {
                return Box::pin(ready(Ok(stream::empty().boxed())));
            }
            return stream_append_sequential(self, input, option);
        }
        self.follow_address();
        let shared = Arc::clone(&self.network.shared);
        let progress = shared.connections.progress(self.target, self.purpose);
        let patience = pipeline::Patience::new(shared.timing, &option, progress);
        let (target, client, votes) = (self.target, self.client.clone(), self.votes());
        let floor = shared.floor.of_stream();
        let sending = floor.clone();
        let input = shared.pacer.pace::<R>(target, input);
        let input = input.inspect(move |request| sending.sends::<R>(request));
        let seldom = shared.outgoing.seldom.clone();
        let answers = async move {
            // openraft pauses between two tries before it gives out a request: whoever fails without drawing one is asked again at once, for ever.
            let mut input = input.peekable();
            Pin::new(&mut input).peek().await;
            match reached::<R>(&shared.links, target, &client) {
                Ok(client) => {
                    let traffic = Arc::clone(&shared.traffic);
                    pipeline::open::<R, _>(client, input, patience, votes, traffic)
                }
                Err(refused) => stream::once(ready(Err(refused))).boxed(),
            }
        };
        let answers = stream::once(answers).flatten();
        // openraft asserts that acknowledged entries never conflict.
        let acknowledged = &mut self.acknowledged;
        let answers = answers.map(move |answer| match answer {
            Ok(Err(AppendError::Conflict { log_id, .. }))
                if Some(log_id.index) <= *acknowledged =>
            {
                Err(unreachable(FinalRefusal::RolledBack.message()))
            }
            Ok(Ok(Some(matched))) => {
                *acknowledged = Some(matched.index).max(*acknowledged);
                Ok(Ok(Some(matched)))
            }
            other => other,
        });
        let failed = move |error: &Rpc<R>| {
            seldom.warn::<R>(target, Matter::Entries, error);
        };
        let answers = answers.map(move |answer| floor.check::<R>(answer).inspect_err(&failed));
        Box::pin(ready(Ok(answers.boxed())))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig<R>>,
        _: RPCOption,
    ) -> Result<VoteResponse<TypeConfig<R>>, Rpc<R>> {
        let mut client = self.client()?;
        let reply = self
            .call(
                self.vote_time(),
                client.vote(messages::vote_to_wire(&request)),
            )
            .await?;
        messages::vote_reply_from_wire(reply).map_err(unreachable)
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig<R>>,
        _: RPCOption,
    ) -> Result<VoteResponse<TypeConfig<R>>, Rpc<R>> {
        let mut client = self.client()?;
        let reply = self
            .call(
                self.vote_time(),
                client.pre_vote(messages::vote_to_wire(&request)),
            )
            .await?;
        messages::vote_reply_from_wire(reply).map_err(unreachable)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig<R>>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig<R>>, Rpc<R>> {
        let mut client = self.client()?;
        let reply = self
            .call(
                option.soft_ttl(),
                client.transfer_leader(messages::transfer_to_wire(&request)),
            )
            .await?;
        messages::transfer_reply_from_wire(reply, &request).map_err(unreachable)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf<TypeConfig<R>, Self::SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig<R>>, StreamingError<TypeConfig<R>>> {
        let mut client = self.client().map_err(StreamingError::from)?;
        let idle = option.hard_ttl();
        let covers = snapshot.meta.last_log_id.as_ref();
        let wanted = SnapshotRequest {
            ballot: vote,
            receiver: self.target,
            member: self.member.clone(),
            covers: covers.map(position).unwrap_or_default(),
        };
        let route = Route {
            from: vote.leader_id.voted_for,
            to: self.target,
            votes: self.votes(),
        };
        let network = self.network.clone();
        let transfer = async move {
            // Otherwise one that is dead would have every voter knock at its door, and one that comes to life meanwhile be sent to by this node.
            within::<R, _>(NEAR_WITHIN, client.ping(wire::PingRequest {})).await?;
            let Shared {
                donors, outgoing, ..
            } = &*network.shared;
            let sender = donors.choose(&network, &wanted).await;
            if let Sender::Voter(donor, member) = sender {
                // Its files need not stay on the disk for so long.
                drop(snapshot);
                let sent = donors.send(&network, donor, &member, &wanted).await;
                return sent.map(SnapshotResponse::new).map_err(|reason| {
                    let error = unreachable(reason);
                    let seldom = &outgoing.seldom;
                    seldom.warn::<R>(route.to, Matter::Snapshot, &error);
                    error.into()
                });
            }
            let place = outgoing.enter(route.votes);
            let place = place
                .filter(|_| sender == Sender::Leader)
                .ok_or_else(|| unreachable("concurrent snapshot transfer limit reached"))?;
            let sent = snapshot_send::send::<R>(client, vote, snapshot, idle, route, place).await;
            let ended = sent.as_ref().map(|_| ()).map_err(|unsent| unsent.cause);
            donors.note(route.to, route.from, ended);
            sent.map_err(|unsent| unsent.error)
        };
        match R::select2(Box::pin(cancel), Box::pin(transfer)).await {
            openraft_rt::Select2::First(closed) => Err(closed.into()),
            openraft_rt::Select2::Second(result) => result,
        }
    }
}
