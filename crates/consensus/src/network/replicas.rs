//! The serving side of replica checks and repairs.

use std::io;
use std::sync::atomic::Ordering;

use banyan_storage::{DigestState, Fault, LogRecord, Stores, is_overruled};
use banyan_wire::internal_v1::{
    self as wire, compare_request::Verdict, replicas_server, snapshot_frame::Kind,
};
use futures::{StreamExt as _, stream::BoxStream};
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, Streaming};

use super::FRAME_BYTES_MAX;
use super::server::caller;
use super::snapshot_send::{frame, send_files};
use crate::cluster::peers::Peers;
use crate::settings::SNAPSHOT_IDLE_MAX;
use crate::{Consensus, Role, types::TypeConfig};
use banyan_wire::identity::PermittedRole;

/// This node, as the other members see it.
pub(crate) struct Replica<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>>(
    pub(crate) Consensus<R, SM>,
);

impl<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>> Clone for Replica<R, SM> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>> Replica<R, SM> {
    /// An interceptor must identify and admit the caller.
    pub(super) fn service(self) -> replicas_server::ReplicasServer<Self> {
        replicas_server::ReplicasServer::new(self).max_encoding_message_size(FRAME_BYTES_MAX)
    }

    pub(super) fn peers(&self) -> Result<&Peers<R>, Status> {
        let peers = self.0.peers();
        peers.ok_or_else(|| Status::unimplemented("the network is simulated"))
    }

    /// Hashes a range of this node's log.
    pub(crate) async fn hash_own(
        &self,
        request: wire::HashEntryRequest,
    ) -> Result<wire::HashEntryReply, Status> {
        let peers = self.peers()?;
        let (stores, network) = (peers.stores.clone(), peers.network().clone());
        let applied = self.0.status().applied;
        let hashed = R::spawn_blocking(move || {
            let read = |index| entry_at(&stores, index);
            let mut reply = network.rollbacks().hashes.reply(request, applied, read)?;
            // Checked after the read, because the log may be purged meanwhile.
            reply.purged =
                reply.hash.is_empty() && stores.log.bounds().purged >= Some(request.index);
            Ok(reply)
        });
        hashed.await.and_then(|it| it).map_err(internal)
    }

    /// Returns this node's digest, and acts on the verdict if there is one.
    pub(crate) async fn compare_own(
        &self,
        wire::CompareRequest { index, verdict }: wire::CompareRequest,
    ) -> Result<wire::CompareReply, Status> {
        let peers = self.peers()?;
        let mut reply = wire::CompareReply::default();
        match peers.stores.state.digest(index) {
            DigestState::Pending => reply.pending = true,
            DigestState::Ready { digest, .. } => reply.digest = digest.to_vec().into(),
            DigestState::Unknown(_) => {}
        }
        let (differ_at, is_odd) = match verdict {
            None => return Ok(reply),
            Some(Verdict::Split(_)) => (index, false),
            Some(Verdict::Majority(digest)) => {
                (0, !reply.digest.is_empty() && reply.digest != digest)
            }
        };
        let changed = peers.differ_at.swap(differ_at, Ordering::Relaxed) != differ_at;
        let stores = peers.stores.clone();
        let record = R::spawn_blocking(move || {
            let written = changed.then(|| stores.replicas_differ().write(&differ_at));
            if is_odd {
                let cause = format!("its digest at index {index} differs from the majority's");
                let marked = is_overruled(stores.directory()).write(&true);
                stores.fault().set(Fault::damage("state", cause));
                marked?;
            }
            written.unwrap_or(Ok(()))
        });
        record.await.and_then(|written| written).map_err(internal)?;
        Ok(reply)
    }
}

#[tonic::async_trait]
impl<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>> replicas_server::Replicas
    for Replica<R, SM>
{
    type FetchStateStream = BoxStream<'static, Result<wire::SnapshotFrame, Status>>;

    async fn compare(
        &self,
        call: Request<wire::CompareRequest>,
    ) -> Result<Response<wire::CompareReply>, Status> {
        let peer = caller(&call)?;
        let leads = self.0.leader().is_some_and(|it| it.node.get() == peer.node);
        if call.get_ref().verdict.is_some() && !(leads && peer.standing == PermittedRole::Voter) {
            return Err(Status::failed_precondition(
                "only the leader compares replicas",
            ));
        }
        self.compare_own(call.into_inner()).await.map(Response::new)
    }

    async fn hash_entry(
        &self,
        call: Request<wire::HashEntryRequest>,
    ) -> Result<Response<wire::HashEntryReply>, Status> {
        let (request, status) = (call.into_inner(), self.0.status());
        if status.role != Role::Leader || status.term < request.term {
            return Err(Status::failed_precondition(
                "this node is not the current leader",
            ));
        }
        self.hash_own(request).await.map(Response::new)
    }

    async fn fetch_state(
        &self,
        call: Request<Streaming<wire::FetchFrame>>,
    ) -> Result<Response<Self::FetchStateStream>, Status> {
        let (peers, votes) = (
            self.peers()?,
            caller(&call)?.standing == PermittedRole::Voter,
        );
        peers.network().rollbacks().admit()?;
        if peers.differ_at.load(Ordering::Relaxed) > 0 {
            return Err(Status::failed_precondition("the replicas differ"));
        }
        let outgoing = peers.network().outgoing().enter(votes);
        let outgoing = outgoing.ok_or_else(|| Status::resource_exhausted("too many transfers"))?;
        let mut requests = call.into_inner();
        let wire::FetchFrame { covers, doubts, .. } = next::<R>(&mut requests).await?;
        let state = &peers.stores.state;
        if let Some(sent) = state.newest_checkpoint().filter(|_| doubts) {
            // Damage is recorded by the check itself.
            drop(R::spawn_blocking(move || sent.prove()).await);
            return Err(Status::aborted("the checkpoint was checked"));
        }
        if peers.stores.fault().state_damage().is_some() {
            return Err(Status::failed_precondition("this node's state is damaged"));
        }
        if state.applied().is_none_or(|it| it.position.index < covers) {
            return Err(Status::failed_precondition("this node's state is too old"));
        }
        let checkpoint = state.checkpoint().await.map_err(internal)?;
        let (frames, waiting) = mpsc::channel(4);
        let offer = wire::SnapshotOffer {
            manifest: checkpoint.manifest().encode().into(),
            ..Default::default()
        };
        drop(R::spawn(async move {
            let _ = frames.send(frame(Kind::Offer(offer))).await;
            if let Ok(wire::FetchFrame {
                want: Some(want), ..
            }) = next::<R>(&mut requests).await
            {
                send_files::<R>(checkpoint, want.needs, frames, outgoing).await;
            }
        }));
        Ok(Response::new(ReceiverStream::new(waiting).map(Ok).boxed()))
    }
}

/// Reads one log entry. Blocks.
pub(crate) fn entry_at(stores: &Stores, index: u64) -> io::Result<Option<LogRecord>> {
    if stores.log.bounds().first.is_none_or(|first| index < first) {
        return Ok(None);
    }
    Ok(stores.log.read(index..index.saturating_add(1), 1)?.pop())
}

async fn next<R: AsyncRuntime>(
    requests: &mut Streaming<wire::FetchFrame>,
) -> Result<wire::FetchFrame, Status> {
    let frame = R::timeout(SNAPSHOT_IDLE_MAX, requests.message()).await;
    let frame = frame.map_err(|_| Status::deadline_exceeded("the receiver sent nothing"))??;
    frame.ok_or_else(|| Status::aborted("the receiver went away"))
}

fn internal(error: impl ToString) -> Status {
    Status::internal(error.to_string())
}
