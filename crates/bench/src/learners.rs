//! Simulated learners: they speak the peers' protocol, acknowledge what they are sent, ask for read barriers, and keep nothing.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use banyan_drill::cluster::wait_for;
use banyan_pki as pki;
use banyan_topology::Topology;
use banyan_wire::internal_v1::{self as wire, append_reply, peer_server, reads_client};
use futures::{Stream, StreamExt as _};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity, Server, ServerTlsConfig};
use tonic::{Request, Response, Status, Streaming};

use crate::systems::banyan::{Banyan, Timing};

const READY_WITHIN: Duration = Duration::from_secs(15);

/// What all learners together have taken and asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Counts {
    /// Log entries.
    pub(crate) entries: u64,
    /// Read barriers that the leader gave.
    pub(crate) barriers: u64,
}

#[derive(Debug, Default)]
struct Counters {
    entries: AtomicU64,
    barriers: AtomicU64,
    /// Learners that the leader has sent anything.
    reached: AtomicU64,
}

/// Learners that run on a thread of their own until this is dropped.
pub(crate) struct Learners {
    counters: Arc<Counters>,
    count: usize,
    // Dropping it ends the thread's runtime.
    stop: Option<oneshot::Sender<()>>,
    thread: Option<std::thread::JoinHandle<()>>,
}

impl Learners {
    /// Starts the named nodes of a cluster that runs, and waits until the leader has reached each.
    ///
    /// # Errors
    /// That certificates cannot be used, or that the leader does not come.
    pub(crate) async fn start(banyan: &Banyan, names: &[String]) -> anyhow::Result<Learners> {
        let topology = banyan.cluster.topology();
        let counters = Arc::new(Counters::default());
        let mut parts = Vec::new();
        for name in names {
            let node = topology.node(name).context("each learner has a node")?;
            let folder = pki::node_directory(&banyan.cluster.layout().pki(), name);
            parts.push(Part::new(&folder, node.peer_endpoint().parse()?, topology)?);
        }
        let (stop, stopped) = oneshot::channel();
        let shared = Arc::clone(&counters);
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let thread = std::thread::Builder::new()
            .name("learners".to_owned())
            .spawn(move || {
                runtime.block_on(async move {
                    let mut tasks = JoinSet::new();
                    for part in parts {
                        let Part { server, voters, at } = part;
                        let learner = Learner {
                            counters: Arc::clone(&shared),
                            leader: Arc::default(),
                            committed: watch::Sender::default(),
                        };
                        tasks.spawn(serve(server, at, learner.clone()));
                        tasks.spawn(ask(voters, learner));
                    }
                    let _ = stopped.await;
                });
            })?;
        let learners = Learners {
            counters,
            count: names.len(),
            stop: Some(stop),
            thread: Some(thread),
        };
        wait_for::condition("appends to every learner", READY_WITHIN, async || {
            let reached = learners.counters.reached.load(Ordering::Relaxed);
            let counts = learners.counts();
            if reached >= learners.count as u64 && counts.barriers > 2 * reached {
                Ok(())
            } else {
                Err(format!(
                    "{reached} were reached, {} barriers",
                    counts.barriers
                ))
            }
        })
        .await?;
        Ok(learners)
    }

    /// What they have done so far.
    pub(crate) fn counts(&self) -> Counts {
        Counts {
            entries: self.counters.entries.load(Ordering::Relaxed),
            barriers: self.counters.barriers.load(Ordering::Relaxed),
        }
    }

    /// Whether they took part in a run that wrote something: each got entries, and barriers were given.
    ///
    /// # Errors
    /// That they did not.
    pub(crate) fn check(
        &self,
        before: Counts,
        after: Counts,
        operations: u64,
    ) -> anyhow::Result<()> {
        let entries = after.entries - before.entries;
        ensure!(
            operations == 0 || entries >= self.count as u64,
            "{} learners took {entries} entries while {operations} writes were acknowledged",
            self.count
        );
        ensure!(
            after.barriers > before.barriers,
            "the learners were given no barrier in a run"
        );
        Ok(())
    }
}

impl Drop for Learners {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// One learner's ends.
struct Part {
    server: Server,
    voters: BTreeMap<u64, Endpoint>,
    at: SocketAddr,
}

impl Part {
    fn new(folder: &Path, at: SocketAddr, topology: &Topology) -> anyhow::Result<Part> {
        let read = |name: &str| {
            let path = folder.join(name);
            std::fs::read(&path).with_context(|| format!("cannot read {}", path.display()))
        };
        let identity = Identity::from_pem(read("peer.pem")?, read("peer.key")?);
        let authority = Certificate::from_pem(read("peer-ca.pem")?);
        // The frame size of a real node.
        let server = Server::builder().max_frame_size(256 << 10).tls_config(
            ServerTlsConfig::new()
                .identity(identity.clone())
                .client_ca_root(authority.clone()),
        )?;
        let tls = ClientTlsConfig::new()
            .identity(identity)
            .ca_certificate(authority);
        let mut voters = BTreeMap::new();
        for voter in topology.voters() {
            let endpoint = Endpoint::from_shared(format!("https://{}", voter.peer_endpoint()))?;
            voters.insert(voter.id().get(), endpoint.tls_config(tls.clone())?);
        }
        Ok(Part { server, voters, at })
    }
}

async fn serve(mut server: Server, at: SocketAddr, learner: Learner) {
    let service = peer_server::PeerServer::new(learner).max_decoding_message_size(8 << 20);
    // An address that is taken shows as a learner that is never reached.
    let _ = server.add_service(service).serve(at).await;
}

/// Like a real learner without readers: gets a barrier, reaches it, and waits for two heartbeats.
async fn ask(voters: BTreeMap<u64, Endpoint>, learner: Learner) {
    let mut committed = learner.committed.subscribe();
    let [heartbeat, _, _] = Timing::Local.milliseconds();
    let every = Duration::from_millis(2 * u64::from(heartbeat));
    let mut clients: BTreeMap<_, _> = voters
        .into_iter()
        .map(|(id, endpoint)| (id, reads_client::ReadsClient::new(endpoint.connect_lazy())))
        .collect();
    loop {
        tokio::time::sleep(every).await;
        let Some(reads) = clients.get_mut(&learner.leader.load(Ordering::Relaxed)) else {
            continue;
        };
        let asked = reads.barrier(wire::BarrierRequest { patient: true });
        if let Ok(Ok(reply)) = tokio::time::timeout(Duration::from_secs(1), asked).await {
            let barrier = reply.into_inner().position.unwrap_or_default().index;
            let _ = committed.wait_for(|index| *index >= barrier).await;
            learner.counters.barriers.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// Takes everything, keeps nothing.
#[derive(Debug, Clone)]
struct Learner {
    counters: Arc<Counters>,
    /// The sender of the last append; zero before the first.
    leader: Arc<AtomicU64>,
    /// The index up to which a real learner could apply.
    committed: watch::Sender<u64>,
}

impl Learner {
    fn take(&self, request: wire::AppendRequest) -> wire::AppendReply {
        let leader = request.ballot.unwrap_or_default().node;
        if self.leader.swap(leader, Ordering::Relaxed) == 0 {
            self.counters.reached.fetch_add(1, Ordering::Relaxed);
        }
        let count = request.entries.len() as u64;
        self.counters.entries.fetch_add(count, Ordering::Relaxed);
        let last = request.entries.into_iter().next_back();
        let position = last.map_or(request.previous, |entry| entry.position);
        let [held, committed] =
            [position, request.committed].map(|it| it.unwrap_or_default().index);
        self.committed
            .send_modify(|index| *index = held.min(committed).max(*index));
        wire::AppendReply {
            outcome: Some(append_reply::Outcome::Matched(wire::Matched { position })),
            hint: None,
        }
    }
}

type Answers<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

#[tonic::async_trait]
impl peer_server::Peer for Learner {
    type AppendStreamStream = Answers<wire::AppendReply>;
    type SnapshotStream = Answers<wire::SnapshotAnswer>;

    async fn append_stream(
        &self,
        call: Request<Streaming<wire::AppendRequest>>,
    ) -> Result<Response<Self::AppendStreamStream>, Status> {
        let learner = self.clone();
        let answers = call
            .into_inner()
            .map(move |request| Ok(learner.take(request?)));
        let mut response: Response<Answers<_>> = Response::new(Box::pin(answers));
        // Like a real province, it asks the leader to compress entries.
        let zlib = tonic::metadata::MetadataValue::from_static("zlib");
        response
            .metadata_mut()
            .insert("banyan-entry-encoding", zlib);
        Ok(response)
    }

    async fn append(
        &self,
        call: Request<wire::AppendRequest>,
    ) -> Result<Response<wire::AppendReply>, Status> {
        Ok(Response::new(self.take(call.into_inner())))
    }

    async fn vote(
        &self,
        _call: Request<wire::VoteRequest>,
    ) -> Result<Response<wire::VoteReply>, Status> {
        Err(Status::failed_precondition("a learner does not vote"))
    }

    async fn pre_vote(
        &self,
        _call: Request<wire::VoteRequest>,
    ) -> Result<Response<wire::VoteReply>, Status> {
        Err(Status::failed_precondition("a learner does not vote"))
    }

    async fn transfer_leader(
        &self,
        _call: Request<wire::TransferRequest>,
    ) -> Result<Response<wire::TransferReply>, Status> {
        Err(Status::failed_precondition("a learner does not lead"))
    }

    async fn ping(
        &self,
        _call: Request<wire::PingRequest>,
    ) -> Result<Response<wire::PingReply>, Status> {
        Err(Status::failed_precondition("a learner has no say in time"))
    }

    async fn snapshot(
        &self,
        _call: Request<Streaming<wire::SnapshotFrame>>,
    ) -> Result<Response<Self::SnapshotStream>, Status> {
        Err(Status::unimplemented(
            "a simulated learner takes no snapshot",
        ))
    }
}
