//! Refills a node whose state was set aside, from a voter's checkpoint (ADR 0071).
//!
//! This runs before consensus starts, so the node neither votes nor acknowledges anything. It keeps
//! its vote and every log entry that a leader may have counted. No leader is needed.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use banyan_domain::{NodeId, Position};
use banyan_storage::{CheckpointManifest, Stores, VerifiedCheckpoint};
use banyan_wire::internal_v1::{
    self as wire, replicas_client::ReplicasClient, snapshot_frame::Kind,
};
use futures::future::BoxFuture;
use openraft_rt::AsyncRuntime as _;
use prost::Message as _;
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};

use crate::Member;
use crate::TokioRuntime;
use crate::log::{LogDisk, waiter};
use crate::network::admission::TAKEN_OUT;
use crate::network::connections::{Connections, Purpose};
use crate::network::messages::{ballot_to_wire, log_id_to_wire};
use crate::network::{FRAME_BYTES_MAX, PeerTls, fence::Fence};
use crate::recovery::vote_of;
use crate::settings::SNAPSHOT_IDLE_MAX;
use crate::types::{Vote, log_id};

/// The donor first takes a checkpoint, which hashes its new tables.
const OFFER_TIMEOUT: Duration = Duration::from_secs(600);

/// Why a donor did not refill the node.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RefillError {
    /// The node is no longer a member, or predates a restore.
    #[error("this node was permanently removed from the cluster")]
    TakenOut,
    /// Another attempt may succeed.
    #[error("{0}")]
    Failed(String),
}

impl From<Status> for RefillError {
    fn from(status: Status) -> Self {
        match status.message() {
            TAKEN_OUT => Self::TakenOut,
            message => Self::Failed(message.to_owned()),
        }
    }
}

/// Installs a donor's state into stores that were opened for repair, and ends the repair.
#[must_use]
pub fn refill<'a>(
    stores: &'a Stores,
    (cluster, node): (&'a str, NodeId),
    tls: PeerTls,
    donor: &'a Member,
) -> BoxFuture<'a, Result<Position, RefillError>> {
    Box::pin(async move {
        let connections = Connections::new(cluster.to_owned(), tls);
        let _ = connections
            .fence
            .set(Fence::open(stores.clone()).map_err(failed)?);
        let checkpoint = Box::pin(fetch(stores, &connections, donor)).await?;
        let position = stores
            .state
            .install(checkpoint)
            .await
            .map_err(failed)?
            .position;
        stores.state.checkpoint().await.map_err(failed)?;
        fit_log(stores, node, position).await.map_err(failed)?;
        stores.end_repair().map_err(failed)?;
        Ok(position)
    })
}

async fn fetch(
    stores: &Stores,
    connections: &Connections,
    donor: &Member,
) -> Result<VerifiedCheckpoint, RefillError> {
    let channel = connections.channel(donor.node.get(), &donor.peer_endpoint, Purpose::Snapshot);
    let mut client =
        ReplicasClient::new(channel.map_err(failed)?).max_decoding_message_size(FRAME_BYTES_MAX);
    let covers = stores.log.bounds().purged.unwrap_or(0);
    let (requests, waiting) = mpsc::channel(2);
    let send = |want| requests.try_send(wire::FetchFrame { covers, want });
    send(None).map_err(failed)?;
    let call = TokioRuntime::timeout(
        OFFER_TIMEOUT,
        client.fetch_state(ReceiverStream::new(waiting)),
    );
    let mut frames = call.await.map_err(failed)??.into_inner();
    let Kind::Offer(offer) = next(&mut frames).await? else {
        return Err(failed("the transfer did not begin with an offer"));
    };
    let manifest = CheckpointManifest::decode(&offer.manifest).map_err(failed)?;
    let is_committed = committed(stores).map_err(failed)? >= manifest.index;
    if is_committed && conflicts(stores, manifest.position()).map_err(failed)? {
        return Err(failed("its state contradicts this node's committed log"));
    }
    let incoming = Arc::new(stores.state.begin_install(manifest).map_err(failed)?);
    let needs = incoming.needs().map_err(failed)?.into_iter();
    let needs = needs.map(|(file, offset)| wire::FileNeed {
        file: file as u32,
        offset,
    });
    let needs = needs.collect();
    send(Some(wire::SnapshotWant { needs })).map_err(failed)?;
    while let Kind::Chunk(chunk) = next(&mut frames).await? {
        let target = Arc::clone(&incoming);
        let write = move || target.write(chunk.file as usize, chunk.offset, &chunk.data);
        spawn_blocking(write)
            .await
            .map_err(failed)?
            .map_err(failed)?;
    }
    let incoming = Arc::into_inner(incoming).ok_or_else(|| failed("the files are in use"))?;
    let verified = spawn_blocking(move || incoming.verified()).await;
    verified.map_err(failed)?.map_err(failed)
}

/// Makes the log and the vote consistent with a state at `position`.
async fn fit_log(stores: &Stores, node: NodeId, position: Position) -> io::Result<()> {
    let vote = stores.log.read_vote().map(vote_of).transpose()?;
    if vote.is_none_or(|vote| vote.leader_id.term < position.term) {
        let (vote, (done, saved)) = (Vote::new(position.term, node.get()), waiter());
        stores.save_vote(ballot_to_wire(&vote).encode_to_vec().into(), done)?;
        saved.await?;
    }
    if conflicts(stores, position)? {
        // These entries conflict with a committed one, so none of them was committed.
        let (done, truncated) = waiter();
        stores.truncate_after(position.index.checked_sub(1), done)?;
        truncated.await?;
    }
    if stores.bounds().last < Some(position.index) {
        let (marker, (done, purged)) = (log_id_to_wire(&log_id(position)), waiter());
        stores.purge(position.index, marker.encode_to_vec().into(), done)?;
        purged.await?;
    }
    Ok(())
}

/// Whether the log has an entry of another term at this index.
fn conflicts(stores: &Stores, Position { term, index }: Position) -> io::Result<bool> {
    let entries = stores.log.read(index..index + 1, 1)?;
    Ok(entries
        .iter()
        .any(|it| it.index == index && it.term != term))
}

fn committed(stores: &Stores) -> Result<u64, prost::DecodeError> {
    let marker = stores.log.read_committed().unwrap_or_default();
    Ok(wire::LogPosition::decode(marker)?.index)
}

async fn next(frames: &mut Streaming<wire::SnapshotFrame>) -> Result<Kind, RefillError> {
    let frame = TokioRuntime::timeout(SNAPSHOT_IDLE_MAX, frames.message()).await;
    let kind = frame.map_err(failed)??.and_then(|frame| frame.kind);
    kind.ok_or_else(|| failed("the transfer was interrupted"))
}

fn failed(error: impl ToString) -> RefillError {
    RefillError::Failed(error.to_string())
}
