//! What peers call: each call is identified by its certificate before its body is read, admitted or refused, and handed to openraft.

use std::{
    fmt,
    future::Future,
    pin::Pin,
    sync::{Arc, OnceLock},
    task::{Context, Poll},
    time::Duration,
};

use banyan_wire::{
    internal_v1::{self as wire, peer_server},
    unsent,
};
use futures::{Stream, StreamExt as _};
use openraft::{
    Raft,
    async_runtime::watch::WatchReceiver as _,
    base::BoxStream,
    raft::{AppendEntriesRequest, AppendError, VoteRequest},
    storage::RaftStateMachine,
};
use openraft_rt::AsyncRuntime;
use tonic::{
    Request, Response, Status, Streaming, service::interceptor::InterceptedService,
    transport::Server,
};
use tower::util::MapResponseLayer;

use crate::{
    clock::Clock,
    cluster::disk_space::DiskSpace,
    cluster::rollback::Loss,
    network::{
        CONNECTION_WINDOW_BYTES, FRAME_BYTES_MAX, HTTP2_FRAME_BYTES, PENDING_RESETS_MAX,
        Reloadable, STREAM_WINDOW_BYTES, STREAMS_MAX,
        admission::{Admission, Peer},
        barriers,
        client::PeerNetwork,
        compression, donations,
        forwards::{self, ForwardHandler},
        incoming, link_probes,
        messages::{self, MessageFault},
        probes, relays,
        replicas::Replica,
        shipping, snapshot_receive,
        tls::{PeerConfig, PeerTls, TlsError},
        vouching,
    },
    reads::barrier::LeaderBarriers,
    state::{SnapshotHandle, SnapshotInbox},
    types::{TypeConfig, Vote},
};

/// The service that peers call.
pub struct PeerService<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    inner: Arc<Inner<R, SM>>,
}

struct Inner<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    raft: Raft<TypeConfig<R>, SM>,
    admission: Admission,
    network: PeerNetwork<R>,
    inbox: SnapshotInbox,
    barriers: Arc<LeaderBarriers>,
    clock: Arc<dyn Clock>,
    replica: Replica<R, SM>,
}

impl<R, SM> Clone for PeerService<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    fn clone(&self) -> Self {
        Self {
            inner: Arc::clone(&self.inner),
        }
    }
}

impl<R, SM> fmt::Debug for PeerService<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PeerService")
    }
}

/// The peer server did not start, or stopped serving.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The certificates cannot be used.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The server ended.
    #[error("the peer server failed")]
    Transport(#[source] tonic::transport::Error),
}

impl<R, SM> PeerService<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    pub(crate) fn new(
        raft: Raft<TypeConfig<R>, SM>,
        admission: Admission,
        network: PeerNetwork<R>,
        inbox: SnapshotInbox,
        barriers: Arc<LeaderBarriers>,
        clock: Arc<dyn Clock>,
        replica: Replica<R, SM>,
    ) -> Self {
        Self {
            inner: Arc::new(Inner {
                raft,
                admission,
                network,
                inbox,
                barriers,
                clock,
                replica,
            }),
        }
    }

    /// Serves peers on this listener until `stop` resolves, over mutual TLS. Runs on whatever runtime polls it: one that
    /// storage stalls and client load cannot block.
    ///
    /// Calls that other nodes forward go to `forwarded`; without it they are refused. Streams of peers have no end of their own, so a graceful
    /// stop waits for them 250 ms only.
    ///
    /// # Errors
    /// When the certificates cannot be used, or the listener fails.
    pub async fn serve(
        self,
        tls: &PeerTls,
        listener: tokio::net::TcpListener,
        forwarded: Option<Arc<dyn ForwardHandler>>,
        stop: impl Future<Output = ()> + Send,
    ) -> Result<(), ServeError> {
        self.serve_reloadable(PeerConfig::new(tls)?.into(), listener, forwarded, stop)
            .await
    }

    pub(crate) async fn serve_reloadable(
        self,
        tls: Reloadable<PeerConfig>,
        listener: tokio::net::TcpListener,
        forwarded: Option<Arc<dyn ForwardHandler>>,
        stop: impl Future<Output = ()> + Send,
    ) -> Result<(), ServeError> {
        let gate = Arc::clone(&self.inner);
        let cluster = gate.admission.cluster().to_owned();
        let raft = gate.raft.clone();
        let donations = donations::service(
            *gate.raft.node_id(),
            gate.network.clone(),
            gate.inbox.clone(),
            gate.admission.clone(),
            move || raft.server_metrics().borrow_watched().vote,
        );
        let members = forwards::members_only(gate.raft.clone(), gate.admission.clone());
        let pacer = gate.network.pacer().clone();
        let reads = barriers::service(Arc::clone(&gate.barriers), pacer.clone());
        let reads = InterceptedService::new(reads, members.clone());
        let replicas = InterceptedService::new(gate.replica.clone().service(), members.clone());
        let probes = probes::service(gate.replica.clone(), gate.admission.clone());
        let shipping = forwarded
            .clone()
            .map(|handler| InterceptedService::new(shipping::service(handler), members.clone()));
        let vouching = forwarded.clone().map(|handler| {
            InterceptedService::new(vouching::service(handler, pacer.clone()), members.clone())
        });
        let link_probes = forwarded
            .clone()
            .map(|handler| link_probes::service(handler, gate.admission.clone()));
        let relays = forwarded.clone().map(|handler| {
            let relays = relays::service(gate.replica.0.clone(), handler);
            InterceptedService::new(relays, members.clone())
        });
        let forwards = forwarded
            .map(|handler| InterceptedService::new(forwards::service(handler, pacer), members));
        let service = peer_server::PeerServer::new(self)
            .max_decoding_message_size(FRAME_BYTES_MAX)
            .max_encoding_message_size(FRAME_BYTES_MAX);
        // Sees a call before its body is read: whoever cannot be admitted does not make this node take in mebibytes.
        let service = InterceptedService::new(service, move |call| gate.admission.identified(call));
        let (asked, ask) = tokio::sync::oneshot::channel::<()>();
        let server = Server::builder()
            .max_concurrent_streams(STREAMS_MAX)
            .max_frame_size(HTTP2_FRAME_BYTES)
            .http2_max_pending_accept_reset_streams(Some(PENDING_RESETS_MAX))
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .http2_keepalive_interval(Some(Duration::from_secs(5)))
            // On a slow line, the response waits behind a large frame.
            .http2_keepalive_timeout(Some(Duration::from_secs(60)))
            .layer(MapResponseLayer::new(unsent::hold))
            .add_service(service)
            .add_service(reads)
            .add_service(donations)
            .add_service(replicas)
            .add_service(probes)
            .add_optional_service(forwards)
            .add_optional_service(shipping)
            .add_optional_service(vouching)
            .add_optional_service(link_probes)
            .add_optional_service(relays)
            .serve_with_incoming_shutdown(
                Box::pin(incoming::connections::<R>(listener, tls, cluster)),
                async {
                    let _ = ask.await;
                },
            );
        let stopped = async move {
            stop.await;
            let _ = asked.send(());
            R::sleep(Duration::from_millis(250)).await;
        };
        match R::select2(Box::pin(server), Box::pin(stopped)).await {
            openraft_rt::Select2::First(result) => result.map_err(ServeError::Transport),
            openraft_rt::Select2::Second(()) => Ok(()),
        }
    }
}

impl<R, SM> Inner<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    /// Reads the message of a call with one, and admits it: `vote` is what the message says of its sender.
    fn admitted<M, Q>(
        &self,
        call: Request<M>,
        decode: impl FnOnce(M) -> Result<Q, MessageFault>,
        vote: impl FnOnce(&Q) -> &Vote,
    ) -> Result<Q, Status> {
        let peer = caller(&call)?;
        let request = decode(call.into_inner()).map_err(malformed)?;
        self.admission.admit(peer, vote(&request))?;
        self.network.rollbacks().admit()?;
        Ok(request)
    }

    fn check_history(
        &self,
        request: &mut AppendEntriesRequest<TypeConfig<R>>,
    ) -> Result<(), Status> {
        self.network.rollbacks().check_append(&self.raft, request)
    }

    fn admitted_vote(
        &self,
        call: Request<wire::VoteRequest>,
    ) -> Result<VoteRequest<TypeConfig<R>>, Status> {
        self.admitted(call, messages::vote_from_wire::<R>, |it| &it.vote)
    }
}

/// Who makes this call, as [`Admission::identified`] noted.
pub(crate) fn caller<M>(call: &Request<M>) -> Result<Peer, Status> {
    call.extensions()
        .get()
        .copied()
        .ok_or_else(|| Status::unauthenticated("the caller was not identified"))
}

pub(crate) fn malformed(fault: impl fmt::Display) -> Status {
    Status::invalid_argument(fault.to_string())
}

fn stopped(error: impl fmt::Display) -> Status {
    Status::unavailable(error.to_string())
}

/// Appends as they come from the peer, each admitted; ends at the first that is refused and keeps the reason.
struct AdmittedAppends<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    inner: Arc<Inner<R, SM>>,
    peer: Peer,
    requests: Streaming<wire::AppendRequest>,
    refusal: Arc<OnceLock<Status>>,
}

impl<R, SM> Stream for AdmittedAppends<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    type Item = AppendEntriesRequest<TypeConfig<R>>;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = self.get_mut();
        let Some(received) = std::task::ready!(this.requests.poll_next_unpin(context)) else {
            return Poll::Ready(None);
        };
        let admitted = received
            .and_then(|message| messages::append_from_wire::<R>(message).map_err(malformed))
            .and_then(|mut request| {
                this.inner.admission.admit(this.peer, &request.vote)?;
                this.inner.check_history(&mut request)?;
                if !request.entries.is_empty() {
                    this.inner.network.disks().admit_data()?;
                }
                Ok(request)
            });
        match admitted {
            Ok(request) => Poll::Ready(Some(request)),
            Err(status) => {
                let _ = this.refusal.set(status);
                Poll::Ready(None)
            }
        }
    }
}

/// Answers appends in order. A plain function, because the stream that openraft returns borrows its handle by type and cannot be
/// named inside an async block.
fn answer_appends<R, SM>(
    appends: AdmittedAppends<R, SM>,
) -> BoxStream<'static, Result<wire::AppendReply, Status>>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    let inner = Arc::clone(&appends.inner);
    let refusal = Arc::clone(&appends.refusal);
    let answers = inner
        .raft
        .stream_append(appends)
        .map(|answer| match answer {
            Ok(result) => Ok(messages::append_result_to_wire::<R>(&result)),
            Err(fatal) => Err(stopped(fatal)),
        });
    let closing = futures::stream::once(async move { refusal.get().cloned() })
        .filter_map(|refusal| async move { refusal.map(Err) });
    Box::pin(answers.chain(closing))
}

#[tonic::async_trait]
impl<R, SM> peer_server::Peer for PeerService<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    type AppendStreamStream = BoxStream<'static, Result<wire::AppendReply, Status>>;
    type SnapshotStream = BoxStream<'static, Result<wire::SnapshotAnswer, Status>>;

    async fn append_stream(
        &self,
        call: Request<Streaming<wire::AppendRequest>>,
    ) -> Result<Response<Self::AppendStreamStream>, Status> {
        let appends = AdmittedAppends {
            inner: Arc::clone(&self.inner),
            peer: caller(&call)?,
            requests: call.into_inner(),
            refusal: Arc::default(),
        };
        let mut response = Response::new(answer_appends(appends));
        compression::announce(response.metadata_mut());
        Ok(response)
    }

    async fn ping(
        &self,
        call: Request<wire::PingRequest>,
    ) -> Result<Response<wire::PingReply>, Status> {
        self.inner
            .admission
            .links()
            .check_from(caller(&call)?.node)?;
        let unix_time_ms = self.inner.clock.now().get();
        Ok(Response::new(wire::PingReply {
            unix_time_ms,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            feature_level_max: self.inner.inbox.state.feature_level_max().0,
            disk_low: self.inner.network.disks().own() != DiskSpace::Enough,
        }))
    }

    async fn append(
        &self,
        call: Request<wire::AppendRequest>,
    ) -> Result<Response<wire::AppendReply>, Status> {
        let inner = &self.inner;
        let mut request = inner.admitted(call, messages::append_from_wire::<R>, |it| &it.vote)?;
        inner.check_history(&mut request)?;
        // Only heartbeats arrive here without entries; probes use the stream.
        let heartbeat = request.entries.is_empty();
        let result = inner.raft.append_entries(request).await.map_err(stopped)?;
        if heartbeat && matches!(result, Err(AppendError::Conflict { .. })) {
            inner.network.rollbacks().set_own(Loss::RolledBack);
            inner.network.rollbacks().admit()?;
        }
        Ok(Response::new(messages::append_result_to_wire::<R>(&result)))
    }

    async fn vote(
        &self,
        call: Request<wire::VoteRequest>,
    ) -> Result<Response<wire::VoteReply>, Status> {
        let inner = &self.inner;
        let request = inner.admitted_vote(call)?;
        let response = inner.raft.vote(request).await.map_err(stopped)?;
        Ok(Response::new(messages::vote_reply_to_wire(&response)))
    }

    async fn pre_vote(
        &self,
        call: Request<wire::VoteRequest>,
    ) -> Result<Response<wire::VoteReply>, Status> {
        let inner = &self.inner;
        let request = inner.admitted_vote(call)?;
        let response = inner.raft.pre_vote(request).await.map_err(stopped)?;
        Ok(Response::new(messages::vote_reply_to_wire(&response)))
    }

    async fn transfer_leader(
        &self,
        call: Request<wire::TransferRequest>,
    ) -> Result<Response<wire::TransferReply>, Status> {
        let inner = &self.inner;
        let request = inner.admitted(call, messages::transfer_from_wire::<R>, |it| {
            it.from_leader()
        })?;
        let handled = inner.raft.handle_transfer_leader(request).await;
        Ok(Response::new(messages::transfer_reply_to_wire(
            &handled.map_err(stopped)?,
        )))
    }

    async fn snapshot(
        &self,
        call: Request<Streaming<wire::SnapshotFrame>>,
    ) -> Result<Response<Self::SnapshotStream>, Status> {
        let peer = caller(&call)?;
        self.inner.network.disks().admit_data()?;
        let (admission, raft) = (self.inner.admission.clone(), self.inner.raft.clone());
        let admit = move |vote: &Vote| {
            let followed = raft.server_metrics().borrow_watched().vote;
            admission.admit_snapshot(peer, vote, &followed)
        };
        Ok(Response::new(snapshot_receive::receive(
            self.inner.raft.clone(),
            self.inner.inbox.clone(),
            admit,
            call.into_inner(),
        )))
    }
}
