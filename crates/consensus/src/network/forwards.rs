//! Calls of clients that one node forwards to the leader, over the peers' own TLS.
//!
//! What a call means is not known here: whoever serves calls at the leader brings a [`ForwardHandler`].

use std::{sync::Arc, time::Duration};

use banyan_domain::NodeId;
use banyan_wire::{
    compiled::Compiled,
    errors::Code,
    internal_v1::{self as wire, forwarding_client, forwarding_server},
    unsent::Unsent,
    v1,
};
use futures::future::BoxFuture;
use openraft::{Raft, async_runtime::watch::WatchReceiver as _, storage::RaftStateMachine};
use openraft_rt::AsyncRuntime;
use tonic::{Request, Response, Status, Streaming};

use crate::{
    cluster::member::Member,
    network::{
        FRAME_BYTES_MAX, STREAMS_MAX,
        admission::{Admission, Peer},
        client::PeerNetwork,
        connections::Purpose,
        pacing::Pacer,
        shares::Shares,
    },
    types::TypeConfig,
};

/// Counts a relayed response of so many bytes until it is sent, or refuses it.
pub type CountResponse = Box<dyn FnOnce(usize) -> Result<Unsent, v1::ErrorDetail> + Send>;

/// Serves, at the leader, what other nodes forward (`docs/internals/requests.md#forwarding`).
pub trait ForwardHandler: Send + Sync + 'static {
    /// Serves one call. `from` is the node that forwards it, as its certificate says; `certificate`, in DER, is what it says that its
    /// caller has shown. Neither the caller nor what it asks for has been checked.
    /// The [`Unsent`] is kept until the answer has been sent.
    fn serve(
        &self,
        from: NodeId,
        certificate: bytes::Bytes,
        call: v1::Call,
    ) -> BoxFuture<'static, (v1::CallAnswer, Unsent)>;

    /// Admits a call that this voter is about to pass from `origin` to the leader.
    ///
    /// # Errors
    /// Too many responses are waiting to be sent to `origin`.
    fn admit_relayed(
        &self,
        origin: NodeId,
        call: &v1::Call,
    ) -> Result<CountResponse, v1::ErrorDetail>;

    /// Receives access records from a member. The default refuses them.
    fn ship(
        &self,
        _from: NodeId,
        _request: wire::ShipRequest,
    ) -> BoxFuture<'static, Result<wire::ShipReply, String>> {
        Box::pin(std::future::ready(Err(
            "this node stores no access records".to_owned(),
        )))
    }

    /// Receives queued commands from a member. The default refuses them.
    fn vouch(
        &self,
        _from: NodeId,
        _request: wire::VouchRequest,
    ) -> BoxFuture<'static, Result<wire::VouchReply, String>> {
        Box::pin(std::future::ready(Err(
            "this node takes no queued commands".to_owned(),
        )))
    }

    /// Runs a task for the leader. The default refuses it.
    fn run_task(
        &self,
        _task: wire::CardTask,
    ) -> BoxFuture<'static, Result<wire::CardTaskResult, String>> {
        Box::pin(std::future::ready(Err(
            "this node takes no tasks".to_owned()
        )))
    }

    /// Answers a link probe without blocking. `None` means that this node keeps no evidence.
    fn exchange(
        &self,
        _from: NodeId,
        _request: wire::ExchangeRequest,
    ) -> Option<wire::ExchangeReply> {
        None
    }
}

/// A forwarded call came back without an answer.
#[derive(Clone, Debug, thiserror::Error)]
#[error("node {to} did not answer a forwarded call: {reason}")]
pub struct ForwardError {
    /// The node that was asked.
    pub to: NodeId,
    /// Whether it may have received the call all the same.
    pub maybe_received: bool,
    /// One line for the log and the caller; holds nothing of the call.
    pub reason: String,
}

/// Answers to calls of one node that it has not read yet, in bytes. In the place of a further one it gets a refusal.
const UNSENT_BYTES_MAX: usize = 64 << 20;
/// An answer up to this size goes in any case: it may say what became of a write, of a whole batch at most.
const SMALL_BYTES_MAX: usize = 256 << 10;
/// After which time the caller of a call that was refused may try again.
const RETRY_AFTER: Duration = Duration::from_millis(200);
const _: () = assert!(FRAME_BYTES_MAX <= UNSENT_BYTES_MAX && FRAME_BYTES_MAX <= u32::MAX as usize);

/// The leader's side.
pub(crate) struct Forwarded {
    handler: Arc<dyn ForwardHandler>,
    /// Calls of one node that are read at one time: as many as its one connection has streams, so that only a node with more of them ever waits.
    reading: Shares<u64>,
    /// Bytes of answers that one node has not read yet.
    unsent: Shares<u64>,
    pacer: Pacer,
}

/// An interceptor that admits every member of the cluster.
pub(crate) fn members_only<R, SM>(
    raft: Raft<TypeConfig<R>, SM>,
    admission: Admission,
) -> impl FnMut(Request<()>) -> Result<Request<()>, Status> + Clone
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    move |mut call: Request<()>| {
        let peer = admission.identify(&call)?;
        let membership = Arc::clone(&raft.server_metrics().borrow_watched().membership_config);
        admission.admit_reader(peer, membership.membership())?;
        call.extensions_mut().insert(peer);
        Ok(call)
    }
}

/// The service of forwarded calls, to be put behind [`members_only`].
pub(crate) fn service(
    handler: Arc<dyn ForwardHandler>,
    pacer: Pacer,
) -> forwarding_server::ForwardingServer<Forwarded> {
    let forwarded = Forwarded {
        handler,
        reading: Shares::new(STREAMS_MAX as usize),
        unsent: Shares::new(UNSENT_BYTES_MAX),
        pacer,
    };
    forwarding_server::ForwardingServer::new(forwarded)
        .max_decoding_message_size(FRAME_BYTES_MAX)
        .max_encoding_message_size(FRAME_BYTES_MAX)
}

#[tonic::async_trait]
impl forwarding_server::Forwarding for Forwarded {
    async fn forward(
        &self,
        request: Request<Streaming<wire::ForwardedCall>>,
    ) -> Result<Response<wire::ForwardedAnswer>, Status> {
        let peer = request.extensions().get::<Peer>().copied();
        let Some(peer) = peer else {
            return Err(Status::unauthenticated("the caller was not identified"));
        };
        let mut calls = request.into_inner();
        let turn = self.reading.of(peer.node).acquire_owned().await;
        let forwarded = calls.message().await?.unwrap_or_default();
        drop(turn);
        let call = forwarded
            .call
            .ok_or_else(|| Status::invalid_argument("no call is forwarded"))?;
        let (mut answer, mut unsent) = self
            .handler
            .serve(NodeId(peer.node), forwarded.certificate, call)
            .await;
        // The client is likely to read its write at that node.
        self.pacer.flush(peer.node);
        // What is too large for a frame is refused when it is encoded.
        let size = answer.encoded_size().min(FRAME_BYTES_MAX);
        let room = self.unsent.of(peer.node);
        let room = room.try_acquire_many_owned(size as u32).ok();
        if room.is_none() && size > SMALL_BYTES_MAX {
            tracing::debug!(node = peer.node, "a node is not reading its responses");
            (answer.answer, unsent) = (Some(unread()), Unsent::default());
        }
        let mut response = Response::new(wire::ForwardedAnswer {
            answer: Some(answer),
        });
        response.extensions_mut().insert(unsent.with(room));
        Ok(response)
    }
}

fn unread() -> v1::call_answer::Answer {
    let text = "the forwarding node has not read the leader's earlier responses";
    let detail = v1::ErrorDetail::new(Code::Overloaded, text).with_retry_after(RETRY_AFTER);
    v1::call_answer::Answer::Error(detail)
}

impl<R: AsyncRuntime> PeerNetwork<R> {
    /// Sends a call to another node and waits for its answer, at most `within`.
    pub(crate) async fn forward(
        &self,
        to: &Member,
        call: wire::ForwardedCall,
        within: Duration,
    ) -> Result<v1::CallAnswer, ForwardError> {
        let failed = |maybe_received: bool, reason: String| ForwardError {
            to: to.node,
            maybe_received,
            reason,
        };
        let channel = self
            .channel(to.node.get(), to, purpose_for(&call))
            .map_err(|reason| failed(false, reason))?;
        let mut client = forwarding_client::ForwardingClient::new(channel)
            .max_decoding_message_size(FRAME_BYTES_MAX)
            .max_encoding_message_size(FRAME_BYTES_MAX);
        let call = futures::stream::once(std::future::ready(call));
        match R::timeout(within, Box::pin(client.forward(call))).await {
            Ok(Ok(reply)) => reply
                .into_inner()
                .answer
                .ok_or_else(|| failed(true, "the response is empty".to_owned())),
            Ok(Err(status)) => Err(failed(
                !never_sent(&status),
                format!("{}: {}", status.code(), status.message()),
            )),
            Err(_elapsed) => Err(failed(true, format!("no response within {within:?}"))),
        }
    }
}

/// A large request goes with the bulk data, so that on a slow line small ones do not wait for it.
pub(super) fn purpose_for(request: &impl Compiled) -> Purpose {
    match request.encoded_size() {
        ..SMALL_BYTES_MAX => Purpose::Forward,
        _ => Purpose::Snapshot,
    }
}

/// Whether the other node cannot have seen the call: there was no connection, or it refused the caller before it read the call.
pub(super) fn never_sent(status: &Status) -> bool {
    let mut sources =
        std::iter::successors(std::error::Error::source(status), |error| error.source());
    sources.any(|error| error.is::<tonic::ConnectError>())
        || matches!(
            status.code(),
            tonic::Code::PermissionDenied
                | tonic::Code::Unauthenticated
                | tonic::Code::Unimplemented
        )
}
