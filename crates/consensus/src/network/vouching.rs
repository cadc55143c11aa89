//! The transport of queued commands from a member's outbox to the leader (ADR 0073).

use std::{sync::Arc, time::Duration};

use banyan_domain::NodeId;
use banyan_wire::internal_v1::{
    VouchReply, VouchRequest,
    vouching_client::VouchingClient,
    vouching_server::{Vouching, VouchingServer},
};
use futures::future::BoxFuture;
use tonic::{Request, Response, Status};

use super::{
    FRAME_BYTES_MAX, ForwardError, ForwardHandler, forwards::never_sent, pacing::Pacer,
    server::caller,
};
use crate::{Consensus, Member};

pub(super) struct Receiver(Arc<dyn ForwardHandler>, Pacer);

/// The leader's side. An interceptor must identify and admit the caller.
pub(super) fn service(handler: Arc<dyn ForwardHandler>, pacer: Pacer) -> VouchingServer<Receiver> {
    VouchingServer::new(Receiver(handler, pacer)).max_decoding_message_size(FRAME_BYTES_MAX)
}

#[tonic::async_trait]
impl Vouching for Receiver {
    async fn vouch(&self, request: Request<VouchRequest>) -> Result<Response<VouchReply>, Status> {
        let from = caller(&request)?.node;
        let reply = self.0.vouch(NodeId(from), request.into_inner()).await;
        // The office reads the outcomes on that node.
        self.1.flush(from);
        reply.map(Response::new).map_err(Status::unavailable)
    }
}

impl Consensus {
    /// Sends queued commands to the leader. The call is safe to repeat.
    pub fn vouch<'a>(
        &'a self,
        to: &'a Member,
        request: VouchRequest,
        within: Duration,
    ) -> BoxFuture<'a, Result<VouchReply, ForwardError>> {
        let failed = |maybe_received, reason| ForwardError {
            to: to.node,
            maybe_received,
            reason,
        };
        Box::pin(async move {
            let peers = self.peers().ok_or("the network is simulated".to_owned());
            let channel = peers
                .and_then(|it| it.network().forward_channel(to.node.get(), to))
                .map_err(|reason| failed(false, reason))?;
            let mut client =
                VouchingClient::new(channel).max_decoding_message_size(FRAME_BYTES_MAX);
            let mut request = Request::new(request);
            request.set_timeout(within);
            let reply = client.vouch(request).await;
            reply
                .map(Response::into_inner)
                .map_err(|status| failed(!never_sent(&status), status.message().to_owned()))
        })
    }
}
