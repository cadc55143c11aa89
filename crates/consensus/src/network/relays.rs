//! Requests that reach the leader through another voter, and tasks that it gives to one.
//!
//! The voter names the origin, and the leader serves the request as if it came from there, so a
//! province gains no trust on the way.

use std::{sync::Arc, time::Duration};

use banyan_domain::NodeId;
use banyan_wire::compiled::Compiled as _;
use banyan_wire::identity::PermittedRole;
use banyan_wire::internal_v1::{
    CardTask, CardTaskResult, ForwardedAnswer, RelayReply, RelayRequest, relay_reply,
    relay_request::Kind,
    relays_client::RelaysClient,
    relays_server::{Relays, RelaysServer},
};
use banyan_wire::transfers;
use banyan_wire::v1::{CallAnswer, ErrorDetail, call_answer::Answer};
use bytes::Bytes;
use futures::future::BoxFuture;
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;
use tonic::{Request, Response, Status};

use super::forwards::{never_sent, purpose_for};
use super::{FRAME_BYTES_MAX, ForwardError, ForwardHandler, server::caller};
use crate::log::payload::{self, Content};
use crate::types::{Payload, TypeConfig};
use crate::{Consensus, Member};

pub(super) struct Relay<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>> {
    consensus: Consensus<R, SM>,
    handler: Arc<dyn ForwardHandler>,
}

/// An interceptor must identify and admit the caller.
pub(super) fn service<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>>(
    consensus: Consensus<R, SM>,
    handler: Arc<dyn ForwardHandler>,
) -> RelaysServer<Relay<R, SM>> {
    RelaysServer::new(Relay { consensus, handler })
        .max_decoding_message_size(FRAME_BYTES_MAX)
        .max_encoding_message_size(FRAME_BYTES_MAX)
}

#[tonic::async_trait]
impl<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>> Relays for Relay<R, SM> {
    async fn relay(&self, request: Request<RelayRequest>) -> Result<Response<RelayReply>, Status> {
        let peer = caller(&request)?;
        let mut request = request.into_inner();
        let needs_voter = request.origin != 0
            || matches!(
                request.kind,
                Some(Kind::Facts(_) | Kind::Entry(_) | Kind::Task(_))
            );
        if needs_voter && peer.standing != PermittedRole::Voter {
            return Err(Status::permission_denied("only a voter may send this"));
        }
        let is_last_hop = request.origin != 0 || self.consensus.leads();
        if request.origin == 0 {
            request.origin = peer.node;
        }
        match is_last_hop {
            true => self.serve(request).await,
            false => self.pass_on_counted(request).await,
        }
    }
}

impl<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>> Relay<R, SM> {
    async fn serve(&self, request: RelayRequest) -> Result<Response<RelayReply>, Status> {
        let (origin, within) = (NodeId(request.origin), time_of(&request));
        if self.consensus.member(origin).is_none() {
            return Err(Status::permission_denied("the origin is not a member"));
        }
        let malformed = || Status::invalid_argument("nothing is relayed");
        let kind = match request.kind.ok_or_else(malformed)? {
            Kind::Call(it) => {
                let call = it.call.ok_or_else(malformed)?;
                let (answer, unsent) = self.handler.serve(origin, it.certificate, call).await;
                let answer = Some(answer);
                let kind = Some(relay_reply::Kind::Call(ForwardedAnswer { answer }));
                let mut response = Response::new(RelayReply { kind });
                response.extensions_mut().insert(unsent);
                return Ok(response);
            }
            Kind::Vouch(it) => {
                let reply = self.handler.vouch(origin, it).await;
                reply.map(|it| Some(relay_reply::Kind::Vouch(it)))
            }
            Kind::Ship(it) => {
                let reply = self.handler.ship(origin, it).await;
                reply.map(|it| Some(relay_reply::Kind::Ship(it)))
            }
            Kind::Task(it) => {
                let result = self.handler.run_task(it).await;
                result.map(|it| Some(relay_reply::Kind::Task(it)))
            }
            Kind::Facts(it) => {
                let proposed = self.consensus.propose_facts(it, within).await;
                proposed.map(|()| None).map_err(|error| error.to_string())
            }
            Kind::Entry(it) => {
                let proposed = propose_payload(&self.consensus, it, within).await;
                proposed.map(|()| None)
            }
        };
        kind.map(|kind| Response::new(RelayReply { kind }))
            .map_err(Status::unavailable)
    }

    /// The leader counts a response only until this voter has read it. The origin's line may be
    /// much slower, so it counts here too.
    async fn pass_on_counted(&self, request: RelayRequest) -> Result<Response<RelayReply>, Status> {
        let admitted = match &request.kind {
            Some(Kind::Call(it)) => (it.call.as_ref())
                .map(|call| self.handler.admit_relayed(NodeId(request.origin), call)),
            _ => None,
        };
        let count = match admitted {
            Some(Ok(count)) => count,
            Some(Err(detail)) => return Ok(refusal(detail)),
            None => return Box::pin(self.pass_on(request)).await.map(Response::new),
        };
        let reply = Box::pin(self.pass_on(request)).await?;
        let bytes = match &reply.kind {
            Some(relay_reply::Kind::Call(it)) => {
                it.answer.as_ref().map_or(0, |it| it.encoded_size())
            }
            _ => 0,
        };
        Ok(count(bytes).map_or_else(refusal, |unsent| {
            let mut response = Response::new(reply);
            response.extensions_mut().insert(unsent);
            response
        }))
    }

    async fn pass_on(&self, request: RelayRequest) -> Result<RelayReply, Status> {
        // The origin takes this code to mean that no leader has seen the request.
        let not_sent = Status::permission_denied;
        let leader = self.consensus.leader();
        let leader = leader.ok_or_else(|| not_sent("this voter knows no leader".to_owned()))?;
        let sent = Box::pin(send(&self.consensus, &leader, request));
        match self.consensus.while_leading(leader.node, sent).await {
            Ok(Ok(reply)) => Ok(reply),
            Ok(Err(error)) if error.maybe_received => Err(Status::unavailable(error.reason)),
            Ok(Err(error)) => Err(not_sent(error.reason)),
            Err(superseded) => Err(Status::unavailable(superseded.to_string())),
        }
    }
}

fn refusal(detail: ErrorDetail) -> Response<RelayReply> {
    let answer = Some(CallAnswer {
        id: 0,
        answer: Some(Answer::Error(detail)),
    });
    let kind = Some(relay_reply::Kind::Call(ForwardedAnswer { answer }));
    Response::new(RelayReply { kind })
}

/// The caller's time limit, bounded because the caller may be a province.
fn time_of(request: &RelayRequest) -> Duration {
    Duration::from_millis(request.timeout_ms.into()).min(2 * transfers::TIME_MAX)
}

async fn send<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>>(
    consensus: &Consensus<R, SM>,
    to: &Member,
    request: RelayRequest,
) -> Result<RelayReply, ForwardError> {
    let failed = |maybe_received, reason| ForwardError {
        to: to.node,
        maybe_received,
        reason,
    };
    let (peers, within) = (consensus.peers(), time_of(&request));
    let channel = peers
        .ok_or("the network is simulated".to_owned())
        .and_then(|it| {
            it.network()
                .channel(to.node.get(), to, purpose_for(&request))
        })
        .map_err(|reason| failed(false, reason))?;
    let mut client = RelaysClient::new(channel).max_decoding_message_size(FRAME_BYTES_MAX);
    match R::timeout(within, Box::pin(client.relay(request))).await {
        Ok(Ok(reply)) => Ok(reply.into_inner()),
        Ok(Err(status)) => Err(failed(!never_sent(&status), status.message().to_owned())),
        Err(_elapsed) => Err(failed(true, format!("no response within {within:?}"))),
    }
}

async fn propose_payload<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>>(
    consensus: &Consensus<R, SM>,
    bytes: Bytes,
    within: Duration,
) -> Result<(), String> {
    let proposed = match payload::decode(0, &Payload::new(bytes)) {
        Ok(Content::Commands { envelopes, .. }) => {
            consensus.propose(envelopes, within).await.map(drop)
        }
        Ok(Content::Feed(update)) => consensus.update_feed(update, within).await,
        Ok(Content::Facts(update)) => consensus.propose_facts(update, within).await,
        _ => return Err("the entry holds no commands, feed update or facts".into()),
    };
    proposed.map_err(|error| error.to_string())
}

impl Consensus {
    /// Has another voter run a task for the node `own`. Dropping the future cancels the task.
    pub fn delegate<'a>(
        &'a self,
        own: NodeId,
        voter: &'a Member,
        task: CardTask,
        within: Duration,
    ) -> BoxFuture<'a, Result<CardTaskResult, String>> {
        let request = RelayRequest {
            origin: own.get(),
            timeout_ms: u32::try_from(within.as_millis()).unwrap_or(u32::MAX),
            kind: Some(Kind::Task(task)),
        };
        Box::pin(async move {
            let reply = send(self, voter, request).await;
            match reply.map_err(|error| error.reason)?.kind {
                Some(relay_reply::Kind::Task(result)) => Ok(result),
                _ => Err("the response is for another request".to_owned()),
            }
        })
    }

    /// Proposes an encoded entry of commands or for the feed from any voter, and waits until the
    /// leader has applied it. The leader stamps the commands.
    pub fn propose_entry(
        &self,
        bytes: Bytes,
        within: Duration,
    ) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async move {
            if self.leads() {
                return propose_payload(self, bytes, within).await;
            }
            self.propose_at_leader(Kind::Entry(bytes), within).await
        })
    }

    /// Has the leader propose something for this voter.
    pub(crate) async fn propose_at_leader(
        &self,
        kind: Kind,
        within: Duration,
    ) -> Result<(), String> {
        let leader = self.leader().ok_or("no leader is known")?;
        let sent = self.while_leading(leader.node, self.relay(&leader, kind, within));
        let reply = sent.await.map_err(|error| error.to_string())?;
        reply.map(drop).map_err(|error| error.reason)
    }

    /// Sends a request to a voter, which serves it if it leads and otherwise passes it to the
    /// leader.
    pub fn relay<'a>(
        &'a self,
        voter: &'a Member,
        kind: Kind,
        within: Duration,
    ) -> BoxFuture<'a, Result<Option<relay_reply::Kind>, ForwardError>> {
        let request = RelayRequest {
            origin: 0,
            timeout_ms: u32::try_from(within.as_millis()).unwrap_or(u32::MAX),
            kind: Some(kind),
        };
        Box::pin(async move { Ok(send(self, voter, request).await?.kind) })
    }
}
