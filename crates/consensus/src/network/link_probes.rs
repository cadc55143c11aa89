//! The transport of link probes, which also carry each node's evidence to the voters.

use std::{sync::Arc, time::Duration};

use banyan_domain::NodeId;
use banyan_wire::internal_v1::{
    ExchangeReply, ExchangeRequest,
    link_probes_client::LinkProbesClient,
    link_probes_server::{LinkProbes, LinkProbesServer},
};
use futures::future::BoxFuture;
use openraft_rt::AsyncRuntime as _;
use tonic::service::{Interceptor, interceptor::InterceptedService};
use tonic::{Code, Request, Response, Status};

use super::{Admission, FRAME_BYTES_MAX, ForwardHandler, connections::Purpose, server::caller};
use crate::{Consensus, Member, TokioRuntime};

/// A report with the links to a thousand members and a hundred conditions fits.
const REQUEST_BYTES_MAX: usize = 256 << 10;

pub(super) struct Receiver(Arc<dyn ForwardHandler>);

pub(super) fn service(
    handler: Arc<dyn ForwardHandler>,
    admission: Admission,
) -> InterceptedService<LinkProbesServer<Receiver>, impl Interceptor + Clone> {
    let admit = move |mut call: Request<()>| {
        let peer = admission.identify(&call)?;
        admission.admit_probe(peer)?;
        call.extensions_mut().insert(peer);
        Ok(call)
    };
    let server = LinkProbesServer::new(Receiver(handler));
    InterceptedService::new(server.max_decoding_message_size(REQUEST_BYTES_MAX), admit)
}

#[tonic::async_trait]
impl LinkProbes for Receiver {
    async fn exchange(
        &self,
        request: Request<ExchangeRequest>,
    ) -> Result<Response<ExchangeReply>, Status> {
        let from = NodeId(caller(&request)?.node);
        let reply = self.0.exchange(from, request.into_inner());
        reply
            .map(Response::new)
            .ok_or_else(|| Status::unavailable("this node keeps no evidence"))
    }
}

/// Why a link probe has no reply.
#[derive(Debug, thiserror::Error)]
pub enum LinkFault {
    /// The member does not know the call, so its release cannot be a peer of this one.
    #[error("it runs a release before 0.4.0")]
    TooOld,
    /// The call failed, with this cause.
    #[error("{0}")]
    Failed(String),
}

impl Consensus {
    /// Probes the link to a member.
    pub fn exchange<'a>(
        &'a self,
        to: &'a Member,
        request: ExchangeRequest,
        within: Duration,
    ) -> BoxFuture<'a, Result<ExchangeReply, LinkFault>> {
        Box::pin(async move {
            let network = self
                .peers()
                .ok_or_else(|| LinkFault::Failed("the network is simulated".into()))?
                .network();
            let channel = network
                .channel(to.node.get(), to, Purpose::Probe)
                .map_err(LinkFault::Failed)?;
            let mut client =
                LinkProbesClient::new(channel).max_decoding_message_size(FRAME_BYTES_MAX);
            let cause = match TokioRuntime::timeout(within, client.exchange(request)).await {
                Ok(Ok(reply)) => return Ok(reply.into_inner()),
                Ok(Err(status)) if status.code() == Code::Unimplemented => {
                    return Err(LinkFault::TooOld);
                }
                Ok(Err(status)) => root_cause(&status),
                Err(_elapsed) => "no response".to_owned(),
            };
            // TCP backs off on a dead path, so a new connection notices a repair sooner.
            network.connections().forget(to.node.get(), Purpose::Probe);
            Err(LinkFault::Failed(cause))
        })
    }
}

fn root_cause(status: &Status) -> String {
    let sources = std::iter::successors(std::error::Error::source(status), |it| it.source());
    match sources.last() {
        Some(source) => source.to_string(),
        None => status.message().to_owned(),
    }
}
