//! Read barriers between nodes: any member may ask, the leader answers.

use std::{sync::Arc, time::Duration};

use banyan_domain::{Position, Timestamp};
use banyan_wire::internal_v1::{self as wire, reads_client, reads_server};
use futures::{FutureExt as _, future::BoxFuture};
use openraft_rt::AsyncRuntime;
use tonic::{Request, Response, Status};

use crate::{
    cluster::member::Member,
    network::{client::PeerNetwork, pacing::Pacer, server::caller},
    reads::barrier::{BarrierError, BarrierWire, Confirmed, LeaderBarriers, Urgency},
};

/// A request is a few bytes long. Nobody may have this node wait for more.
const REQUEST_BYTES_MAX: usize = 64;

/// The leader's side.
pub(crate) struct Reads {
    leader: Arc<LeaderBarriers>,
    pacer: Pacer,
}

/// The barrier service. An interceptor must identify and admit the caller.
pub(crate) fn service(
    leader: Arc<LeaderBarriers>,
    pacer: Pacer,
) -> reads_server::ReadsServer<Reads> {
    reads_server::ReadsServer::new(Reads { leader, pacer })
        .max_decoding_message_size(REQUEST_BYTES_MAX)
}

#[tonic::async_trait]
impl reads_server::Reads for Reads {
    async fn barrier(
        &self,
        call: Request<wire::BarrierRequest>,
    ) -> Result<Response<wire::BarrierReply>, Status> {
        let node = caller(&call)?.node;
        let urgency = if call.into_inner().patient {
            Urgency::Patient
        } else {
            Urgency::Now
        };
        let confirmed = self
            .pacer
            .barrier(node, urgency, self.leader.confirm(urgency));
        let position = confirmed.await.map_err(|error| {
            let text = error.to_string();
            match error {
                BarrierError::Overloaded => Status::resource_exhausted(text),
                BarrierError::Unconfirmed(_) | BarrierError::Behind { .. } => {
                    Status::failed_precondition(text)
                }
                BarrierError::Stopped => Status::unavailable(text),
            }
        })?;
        Ok(Response::new(wire::BarrierReply {
            position: Some(wire::LogPosition {
                term: position.term,
                index: position.index,
            }),
            unix_time_ms: self.leader.clock.agreed().map(|time| time.get()),
        }))
    }
}

impl<R: AsyncRuntime> BarrierWire for PeerNetwork<R> {
    fn ask(
        &self,
        leader: u64,
        node: &Member,
        urgency: Urgency,
    ) -> BoxFuture<'static, Result<Confirmed, BarrierError>> {
        let channel = self.barrier_channel(leader, node);
        let within = self.barrier_time();
        // A learner that was taken out hears nothing else from anybody.
        let (taken_out, votes) = (self.taken_out(), node.voter);
        async move {
            let channel = channel.map_err(BarrierError::Unconfirmed)?;
            let mut client = reads_client::ReadsClient::new(channel);
            let request = wire::BarrierRequest {
                patient: urgency == Urgency::Patient,
            };
            let answer = R::timeout(within, Box::pin(client.barrier(request))).await;
            let reply = match answer {
                Ok(Ok(reply)) => reply.into_inner(),
                Ok(Err(status)) if status.code() == tonic::Code::ResourceExhausted => {
                    return Err(BarrierError::Overloaded);
                }
                Ok(Err(status)) => {
                    taken_out.hear(&status, votes);
                    return Err(unconfirmed(&status));
                }
                Err(_elapsed) => return Err(silent(within)),
            };
            // Taken as "nothing was ever written", it would make every node fresh.
            let position = reply
                .position
                .filter(|position| position.index > 0)
                .ok_or_else(|| {
                    BarrierError::Unconfirmed("the leader answered without a position".to_owned())
                })?;
            Ok(Confirmed {
                position: Position {
                    term: position.term,
                    index: position.index,
                },
                time: reply.unix_time_ms.map(Timestamp),
            })
        }
        .boxed()
    }
}

fn unconfirmed(status: &Status) -> BarrierError {
    BarrierError::Unconfirmed(format!("{}: {}", status.code(), status.message()))
}

fn silent(within: Duration) -> BarrierError {
    BarrierError::Unconfirmed(format!("the leader did not answer within {within:?}"))
}
