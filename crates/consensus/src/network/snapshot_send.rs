//! Sends a checkpoint: offers it, then streams the files that the receiver lacks, from disk, a few chunks in memory.

use std::time::Duration;

use banyan_storage::Checkpoint;
use banyan_wire::internal_v1::{self as wire, snapshot_answer, snapshot_frame};
use openraft::{
    errors::{NetworkError, RPCError, StreamingError},
    raft::SnapshotResponse,
    type_config::alias::SnapshotOf,
};
use openraft_rt::{AsyncRuntime, Instant as _};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status};

use crate::{
    network::{
        client::{refused, unreachable, within},
        connections::Client,
        messages::{self, MessageFault},
        outgoing::{DOUBT_PAUSE, Outgoing},
    },
    state::SnapshotHandle,
    state::donors::Cause,
    throttle::Matter,
    types::{TypeConfig, Vote},
};

/// Bytes of one chunk. Large enough that a chunk costs little beside its bytes, small enough that a heartbeat on the same
/// network card does not wait long.
pub(crate) const CHUNK_BYTES: usize = 512 << 10;
/// Chunks that may wait for the transport.
const CHUNKS_WAITING_MAX: usize = 4;

/// A transfer may take as long as its bytes take at the lowest rate, and so much longer.
const TRANSFER_TIME_MIN: Duration = Duration::from_secs(600);

/// From whom to whom a snapshot goes.
#[derive(Clone, Copy)]
pub(crate) struct Route {
    pub(crate) from: u64,
    pub(crate) to: u64,
    /// Whether the receiver has a voter's certificate. Only then it is believed what it says of ballots, and each time that it finds damage.
    pub(crate) votes: bool,
}

/// Why a snapshot did not arrive.
pub(crate) struct Unsent<R: AsyncRuntime> {
    /// As openraft wants to hear it.
    pub(crate) error: StreamingError<TypeConfig<R>>,
    pub(crate) cause: Cause,
}

impl<R: AsyncRuntime> From<RPCError<TypeConfig<R>>> for Unsent<R> {
    fn from(error: RPCError<TypeConfig<R>>) -> Self {
        Self {
            error: error.into(),
            cause: Cause::Failed,
        }
    }
}

/// Sends `snapshot` in the name of the leader with this vote, and says why if it does not arrive. `outgoing` has a place for it.
pub(crate) async fn send<R: AsyncRuntime>(
    client: Client,
    vote: Vote,
    snapshot: SnapshotOf<TypeConfig<R>, SnapshotHandle>,
    idle: Duration,
    route: Route,
    outgoing: Outgoing,
) -> Result<SnapshotResponse<TypeConfig<R>>, Unsent<R>> {
    let seldom = outgoing.seldom.clone();
    let mut arrived = false;
    let sent = transfer::<R>(client, vote, snapshot, idle, route, outgoing, &mut arrived).await;
    sent.map_err(|unsent| {
        seldom.warn::<R>(route.to, Matter::Snapshot, &unsent.error);
        let cause = match unsent.cause {
            Cause::Failed if arrived => Cause::Partly,
            cause => cause,
        };
        Unsent { cause, ..unsent }
    })
}

/// Sends `snapshot` and waits until the receiver has installed it, as long as it shows signs of life at least every `idle`. Notes whether a part has `arrived`.
async fn transfer<R: AsyncRuntime>(
    mut client: Client,
    vote: Vote,
    snapshot: SnapshotOf<TypeConfig<R>, SnapshotHandle>,
    idle: Duration,
    Route {
        from,
        to: node,
        votes,
    }: Route,
    outgoing: Outgoing,
    arrived: &mut bool,
) -> Result<SnapshotResponse<TypeConfig<R>>, Unsent<R>> {
    let SnapshotHandle::Checkpoint(checkpoint) = snapshot.snapshot else {
        return Err(broken(
            "a received snapshot was handed out for sending before it was installed",
        ));
    };
    let manifest = checkpoint.manifest();
    let offer = wire::SnapshotOffer {
        session: format!("{from}-{}", manifest.index),
        ballot: Some(messages::ballot_to_wire(&vote)),
        meta: serde_json::to_vec(&snapshot.meta).map_err(broken)?.into(),
        manifest: manifest.encode().into(),
    };
    let (frames, waiting) = mpsc::channel(CHUNKS_WAITING_MAX);
    // The channel is empty and open, so that this cannot fail.
    let _ = frames.try_send(frame(snapshot_frame::Kind::Offer(offer)));
    let response = within::<R, _>(idle, client.snapshot(ReceiverStream::new(waiting))).await?;
    let mut answers = response.into_inner();
    let mut frames = Some(frames);
    let time_max = TRANSFER_TIME_MIN + outgoing.time_max(manifest.bytes());
    let end = R::Instant::now() + time_max;
    loop {
        let left = end.saturating_duration_since(R::Instant::now());
        if left.is_zero() {
            return Err(unreachable(format!("the transfer took longer than {time_max:?}")).into());
        }
        let answer = match R::timeout(idle.min(left), answers.message()).await {
            Ok(Ok(Some(answer))) => answer,
            Ok(Ok(None)) => return Err(broken("the receiver ended the transfer without a result")),
            Ok(Err(status)) if status.code() == Code::DataLoss => {
                if !votes
                    && !outgoing
                        .seldom
                        .is_due::<R>(node, Matter::Damage, DOUBT_PAUSE)
                {
                    return Err(refused(&status).into());
                }
                return Err(doubted::<R>(checkpoint, &status).await.into());
            }
            Ok(Err(status)) => {
                // It gets another one, has no room on its disk, or has not heard of the leader yet.
                let busy = matches!(
                    status.code(),
                    Code::ResourceExhausted | Code::FailedPrecondition
                );
                let cause = if busy { Cause::Busy } else { Cause::Failed };
                return Err(Unsent {
                    cause,
                    ..refused(&status).into()
                });
            }
            Err(_elapsed) => {
                return Err(unreachable(format!("the receiver sent nothing for {idle:?}")).into());
            }
        };
        match answer.kind {
            Some(snapshot_answer::Kind::Want(want)) => {
                let Some(frames) = frames.take() else {
                    return Err(broken("the receiver asked twice"));
                };
                tracing::info!(
                    node,
                    index = manifest.index,
                    bytes = manifest.bytes(),
                    files = manifest.files.len(),
                    lacking = want.needs.len(),
                    "sending a snapshot"
                );
                drop(R::spawn(send_files::<R>(
                    checkpoint.clone(),
                    want.needs,
                    frames,
                    outgoing.clone(),
                )));
            }
            Some(snapshot_answer::Kind::Installed(ballot)) => {
                let told = messages::ballot_from_wire(Some(ballot)).map_err(broken)?;
                if told != vote && !votes {
                    return Err(unreachable(MessageFault::NoVoter).into());
                }
                return Ok(SnapshotResponse::new(told));
            }
            Some(snapshot_answer::Kind::Progress(progress)) => *arrived |= progress.received > 0,
            None => {}
        }
    }
}

/// The receiver found content that is not what the manifest says, and removed it. If it is wrong here as well, the
/// store replaces the checkpoint, or marks the state for repair. Else openraft tries again after a pause, and what the receiver
/// removed is sent anew.
async fn doubted<R: AsyncRuntime>(
    checkpoint: Checkpoint,
    status: &Status,
) -> RPCError<TypeConfig<R>> {
    // Not on the runtime: it may be a hundred gigabytes.
    match R::spawn_blocking(move || checkpoint.prove()).await {
        Ok(Ok(())) => {
            tracing::warn!(
                reason = status.message(),
                "a receiver found a damaged file in a snapshot that is intact here: resending"
            );
            refused(status)
        }
        Ok(Err(fault)) => unreachable(format!("the snapshot is damaged here: {fault}")),
        Err(error) => unreachable(format!("the snapshot could not be verified: {error}")),
    }
}

/// openraft tries again after a network error, a few times at once and then with pauses.
fn broken<R: AsyncRuntime>(reason: impl ToString) -> Unsent<R> {
    RPCError::Network(NetworkError::from_string(reason)).into()
}

pub(super) fn frame(kind: snapshot_frame::Kind) -> wire::SnapshotFrame {
    wire::SnapshotFrame { kind: Some(kind) }
}

/// Reads and sends what is needed. It ends early when the receiver goes away (the channel closes), or when a file cannot be
/// read: then the stream ends without its end mark, and the receiver gives up.
pub(super) async fn send_files<R: AsyncRuntime>(
    checkpoint: Checkpoint,
    needs: Vec<wire::FileNeed>,
    frames: mpsc::Sender<wire::SnapshotFrame>,
    outgoing: Outgoing,
) {
    let mut due = R::Instant::now();
    for need in needs {
        let number = need.file as usize;
        let Some(size) = checkpoint
            .manifest()
            .files
            .get(number)
            .map(|file| file.size)
        else {
            return;
        };
        let mut offset = need.offset;
        // At least one chunk: an empty file has to be made too.
        loop {
            let source = checkpoint.clone();
            let read = R::spawn_blocking(move || source.read(number, offset, CHUNK_BYTES)).await;
            let data = match read.and_then(|read| read) {
                Ok(data) => data,
                Err(error) => {
                    tracing::error!(file = number, offset, %error, "a file of a checkpoint cannot be read");
                    return;
                }
            };
            let sent = data.len() as u64;
            outgoing.pace::<R>(sent).await;
            // Time lost on a slow link is not made up in a burst.
            let now = R::Instant::now();
            due = now.max(due + outgoing.time_min(sent));
            if due > now {
                R::sleep_until(due).await;
            }
            let chunk = wire::FileChunk {
                file: need.file,
                offset,
                data,
            };
            if frames
                .send(frame(snapshot_frame::Kind::Chunk(chunk)))
                .await
                .is_err()
            {
                return;
            }
            offset += sent;
            if offset >= size || sent == 0 {
                break;
            }
        }
    }
    let _ = frames
        .send(frame(snapshot_frame::Kind::End(wire::SnapshotEnd {})))
        .await;
}
