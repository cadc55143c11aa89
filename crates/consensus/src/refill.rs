//! Replaces a damaged state with a voter's checkpoint (ADR 0071). No leader is needed.
//!
//! The checkpoint is fetched and verified beside the old state. It is installed before consensus
//! starts, so the node neither votes nor acknowledges anything meanwhile. The node keeps its vote
//! and every log entry that a leader may have counted.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use banyan_domain::{NodeId, Position};
use banyan_storage::{
    CheckpointManifest, InstallError, LogStore, Stores, VerifiedCheckpoint, replacement,
};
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

use crate::log::{LogDisk, waiter};
use crate::network::connections::{Connections, Purpose};
use crate::network::final_refusal::FinalRefusal;
use crate::network::messages::{ballot_to_wire, log_id_to_wire};
use crate::network::{FRAME_BYTES_MAX, PeerTls, fence::Fence};
use crate::recovery::vote_of;
use crate::settings::SNAPSHOT_IDLE_MAX;
use crate::types::{Vote, log_id};
use crate::{Member, TokioRuntime};

/// The donor first takes a checkpoint, which hashes its new tables.
const OFFER_TIMEOUT: Duration = Duration::from_secs(600);

/// Why a donor did not refill the node.
#[derive(Debug, thiserror::Error)]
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
        match FinalRefusal::of(&status) {
            Some(FinalRefusal::Removed) => Self::TakenOut,
            _ => Self::Failed(status.message().to_owned()),
        }
    }
}

/// Installs a donor's state into stores that were opened for repair, and ends the repair.
pub fn refill<'a>(
    stores: &'a Stores,
    (cluster, node): (&'a str, NodeId),
    tls: PeerTls,
    donor: &'a Member,
) -> BoxFuture<'a, Result<Position, RefillError>> {
    Box::pin(async move {
        let checkpoint = Box::pin(fetch(stores, &connect(stores, cluster, tls)?, donor)).await?;
        switch(stores, node, checkpoint).await
    })
}

/// Fetches and verifies a donor's state beside the one in use, and records it as the replacement.
/// The result keeps other transfers from removing it.
pub fn fetch_replacement<'a>(
    stores: &'a Stores,
    cluster: &'a str,
    tls: PeerTls,
    donor: &'a Member,
) -> BoxFuture<'a, Result<VerifiedCheckpoint, RefillError>> {
    Box::pin(async move {
        let checkpoint = Box::pin(fetch(stores, &connect(stores, cluster, tls)?, donor)).await?;
        fits(stores, checkpoint.manifest())?;
        let manifest = Some(checkpoint.manifest().clone());
        let recorded = replacement(stores.directory()).write(&manifest);
        recorded.map(|()| checkpoint).map_err(failed)
    })
}

/// Like [`refill`], from the result of [`fetch_replacement`]. Blocks.
///
/// # Errors
/// There is none, or it can no longer be used.
pub async fn install_replacement(stores: &Stores, node: NodeId) -> Result<Position, RefillError> {
    let manifest = replacement(stores.directory()).read().map_err(failed)?;
    let manifest = manifest.ok_or_else(|| failed("no replacement was fetched"))?;
    fits(stores, &manifest)?;
    let incoming = stores.state.begin_install(manifest).map_err(failed)?;
    switch(stores, node, incoming.verified().map_err(failed)?).await
}

async fn switch(
    stores: &Stores,
    node: NodeId,
    checkpoint: VerifiedCheckpoint,
) -> Result<Position, RefillError> {
    let position = install(stores, node, checkpoint).await.map_err(failed)?;
    stores.end_repair().map_err(failed)?;
    Ok(position)
}

/// Installs a state into a stopped node, and makes its log and its vote consistent with it.
pub(crate) async fn install(
    stores: &Stores,
    node: NodeId,
    checkpoint: VerifiedCheckpoint,
) -> io::Result<Position> {
    let installed = stores.state.install(checkpoint).await;
    let position = installed.map_err(io::Error::other)?.position;
    stores.state.checkpoint().await?;
    fit_log(stores, node, position).await?;
    Ok(position)
}

/// Applies the committed entries to a damaged state, up to the first that needs the damaged part.
pub(crate) async fn apply_what_is_readable(stores: &Stores) {
    let end = stores
        .fault()
        .state_damage()
        .and_then(|_| committed(&stores.log).ok());
    let first = stores.state.applied().map_or(0, |it| it.position.index + 1);
    for index in end.into_iter().flat_map(|end| first..=end) {
        let records = stores.log.read(index..index + 1, 1).unwrap_or_default();
        // Consensus reports any other failure when it starts.
        if records.is_empty()
            || crate::restore::replay(&stores.state, records)
                .await
                .is_err()
        {
            return;
        }
    }
}

fn connect(stores: &Stores, cluster: &str, tls: PeerTls) -> Result<Connections, RefillError> {
    let connections = Connections::new(cluster.to_owned(), tls);
    let fence = Fence::open(stores.clone()).map_err(failed)?;
    let _ = connections.fence.set(fence);
    Ok(connections)
}

/// Checks that this node's log can continue from a checkpoint.
fn fits(stores: &Stores, manifest: &CheckpointManifest) -> Result<(), RefillError> {
    if stores.log.bounds().purged > Some(manifest.index) {
        return Err(failed("this node's log has moved past its state"));
    }
    let is_committed = committed(&stores.log).map_err(failed)? >= manifest.index;
    if is_committed && conflicts(stores, manifest.position()).map_err(failed)? {
        return Err(failed("its state contradicts this node's committed log"));
    }
    Ok(())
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
    let send = |want| {
        requests.try_send(wire::FetchFrame {
            covers,
            want,
            doubts: false,
        })
    };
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
    fits(stores, &manifest)?;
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
    let verified = verified.map_err(failed)?;
    if let Err(InstallError::Verify(_)) = verified {
        // Otherwise a donor with a bad file would offer it again and again.
        let doubt = wire::FetchFrame {
            doubts: true,
            ..Default::default()
        };
        let told = client.fetch_state(tokio_stream::once(doubt));
        drop(TokioRuntime::timeout(OFFER_TIMEOUT, told).await);
    }
    verified.map_err(failed)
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

/// The last index that a log knows to be committed.
///
/// # Errors
/// The marker is unreadable.
pub fn committed(log: &LogStore) -> Result<u64, prost::DecodeError> {
    let marker = log.read_committed().unwrap_or_default();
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
