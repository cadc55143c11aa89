//! Probes, which tell a restore or a backup whether a cluster is alive. They bypass the fence.

use std::time::Duration;

use banyan_wire::internal_v1::{
    ProbeReply, ProbeRequest, probes_client::ProbesClient, probes_server,
};
use futures::future::{BoxFuture, join_all};
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;
use tonic::service::{Interceptor, interceptor::InterceptedService};
use tonic::{Code, Request, Response, Status};

use super::connections::{Connections, Purpose};
use super::{Admission, PeerTls, replicas::Replica};
use crate::recovery::end_of;
use crate::{Consensus, Member, TokioRuntime, types::TypeConfig};

const TIMEOUT: Duration = Duration::from_secs(3);

/// A node that is running.
#[derive(Clone, Debug)]
pub struct Probed {
    /// Its name.
    pub node: String,
    /// What it says of itself.
    pub reply: ProbeReply,
}

/// Returns those of `nodes` that are running and accept these certificates.
pub fn probe(cluster: String, tls: PeerTls, nodes: Vec<Member>) -> BoxFuture<'static, Vec<Probed>> {
    Box::pin(async move { ask(&Connections::new(cluster, tls), nodes).await })
}

impl Consensus {
    /// Returns the other voters that are running.
    pub fn probe_voters(&self) -> BoxFuture<'_, Vec<Probed>> {
        Box::pin(async move {
            let (status, Some(peers)) = (self.status(), self.peers()) else {
                return Vec::new();
            };
            let members = status.members.into_values();
            let others = members.filter(|it| it.votes && it.member.node != status.node);
            let others = others.map(|it| it.member).collect();
            ask(peers.network().connections(), others).await
        })
    }
}

pub(crate) async fn ask(connections: &Connections, nodes: Vec<Member>) -> Vec<Probed> {
    let one = |node: Member| async move {
        let channel = connections.channel(node.node.get(), &node.peer_endpoint, Purpose::Forward);
        let mut client = ProbesClient::new(channel.ok()?);
        let reply = TokioRuntime::timeout(TIMEOUT, client.probe(ProbeRequest {}));
        let reply = match reply.await.ok()? {
            Ok(reply) => reply.into_inner(),
            // A node that does not know the call still runs, which must stop a restore.
            Err(status) if status.code() == Code::Unimplemented => ProbeReply::default(),
            Err(_) => return None,
        };
        let node = node.name;
        Some(Probed { node, reply })
    };
    let replies = join_all(nodes.into_iter().map(one)).await;
    replies.into_iter().flatten().collect()
}

pub(super) fn service<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>>(
    replica: Replica<R, SM>,
    mut admission: Admission,
) -> InterceptedService<probes_server::ProbesServer<Replica<R, SM>>, impl Interceptor + Clone> {
    admission.fence = None;
    let identify = move |call: Request<()>| admission.identify(&call).map(|_| call);
    InterceptedService::new(probes_server::ProbesServer::new(replica), identify)
}

#[tonic::async_trait]
impl<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>> probes_server::Probes
    for Replica<R, SM>
{
    async fn probe(&self, _: Request<ProbeRequest>) -> Result<Response<ProbeReply>, Status> {
        let peers = self.peers()?;
        let fence = peers.admission().fence.as_ref();
        let stores = peers.stores.clone();
        let read = move || Ok((stores.repository_seen().read()?, end_of(&stores)?));
        let (seen, last) = R::spawn_blocking(read).await.and_then(|it| it)?;
        let last = last.unwrap_or_default();
        Ok(Response::new(ProbeReply {
            timeline: fence.map_or(0, |fence| fence.timeline()),
            has_quorum: self.0.has_quorum(),
            repository: seen,
            last_term: last.term,
            last_index: last.index,
        }))
    }
}
