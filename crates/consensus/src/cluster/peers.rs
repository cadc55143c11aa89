//! The peer service, call forwarding, and link control for tests.

use std::sync::{Arc, atomic::AtomicU64};
use std::{collections::BTreeMap, future::Future, time::Duration};

use banyan_storage::Stores;
use banyan_wire::{internal_v1 as wire, v1};
use futures::future::join_all;
use openraft::storage::RaftStateMachine;
use openraft_rt::{AsyncRuntime, Instant as _};

use crate::{
    cluster::facts::Facts,
    cluster::member::Member,
    consensus::Consensus,
    network::replicas::Replica,
    network::{
        Admission, ForwardError, ForwardHandler, Links, PeerConfig, PeerNetwork, PeerService,
        PeerVersion, Reloadable, ServeError,
    },
    reads::barrier::{BarrierWire as _, Urgency},
    state::{SnapshotHandle, SnapshotInbox},
    types::TypeConfig,
};

/// One that was confirmed before has lost its majority after this time, and not only a leader or a line.
const LOST_AFTER: Duration = Duration::from_secs(15);
const LOOKED_AT_EVERY: Duration = Duration::from_millis(500);
/// Whoever was confirmed by nobody for this time asks all voters that it knows.
const ALONE_AFTER: Duration = Duration::from_secs(5);

/// The real wire of one node.
pub(crate) struct Peers<R> {
    tls: Reloadable<PeerConfig>,
    network: PeerNetwork<R>,
    admission: Admission,
    inbox: SnapshotInbox,
    pub(crate) stores: Stores,
    pub(crate) facts: Facts,
    /// See [`Consensus::replicas_differ_at`].
    pub(crate) differ_at: AtomicU64,
}

impl<R> Peers<R> {
    pub(crate) fn new(
        tls: Reloadable<PeerConfig>,
        network: PeerNetwork<R>,
        admission: Admission,
        stores: Stores,
        facts: Facts,
    ) -> Self {
        Self {
            tls,
            network,
            admission,
            inbox: SnapshotInbox::new(stores.state.clone()),
            differ_at: stores.replicas_differ().read().unwrap_or_default().into(),
            stores,
            facts,
        }
    }

    pub(crate) fn network(&self) -> &PeerNetwork<R> {
        &self.network
    }

    pub(crate) fn admission(&self) -> &Admission {
        &self.admission
    }
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// Sends a client's call to another member, which serves it as its own, and waits at most
    /// `within` (`docs/internals/requests.md#forwarding`). `certificate` is the
    /// client's, in DER, as it was shown to this node.
    ///
    /// # Errors
    /// [`ForwardError`] without an answer; under a simulated wire always.
    pub async fn forward(
        &self,
        to: &Member,
        certificate: bytes::Bytes,
        call: v1::Call,
        within: Duration,
    ) -> Result<v1::CallAnswer, ForwardError> {
        let Some(peers) = self.peers() else {
            return Err(ForwardError {
                to: to.node,
                maybe_received: false,
                reason: "there is no real wire".to_owned(),
            });
        };
        let call = wire::ForwardedCall {
            certificate,
            call: Some(call),
        };
        peers.network.forward(to, call, within).await
    }

    /// Resolves when a voter has said that this node was taken out of the cluster for good, and no majority goes on with it: it must not run any more.
    /// Never under a simulated wire.
    ///
    /// Whoever was away when the cluster went on without it has nobody who confirms its state. A majority that runs was taken for lost by somebody on the
    /// other side of a broken line, or has one bad voter: it must not stop for that.
    pub async fn taken_out(&self) {
        let Some(peers) = self.peers() else {
            return std::future::pending().await;
        };
        loop {
            let said = peers.network.taken_out().said();
            if R::timeout(ALONE_AFTER, Box::pin(said)).await.is_err() {
                self.ask_voters(&peers.network).await;
                continue;
            }
            if !self.is_followed().await {
                return;
            }
            tracing::error!(
                "a voter reports that this node was permanently removed, but a majority still accepts it: the cluster may have been recovered on the other side of a network partition"
            );
            R::sleep(LOST_AFTER).await;
        }
    }

    /// Asks every voter that this node knows for a read barrier, if nobody confirms its state. A learner hears from the leader alone, and that may be among
    /// what was lost; any voter refuses whoever was taken out, and says why.
    async fn ask_voters(&self, network: &PeerNetwork<R>) {
        if self
            .staleness()
            .is_some_and(|staleness| staleness < ALONE_AFTER)
        {
            return;
        }
        let status = self.status();
        let voters = status
            .members
            .iter()
            .filter(|(id, seen)| seen.member.voter && **id != status.node);
        let asked = voters.map(|(id, seen)| network.ask(id.get(), &seen.member, Urgency::Patient));
        // Only a refusal counts, and the network has heard it.
        let _ = join_all(asked).await;
    }

    /// Whether a majority goes on with this node. One that was never confirmed since its start says no at once: with others that were lost like it, it
    /// must not become one.
    async fn is_followed(&self) -> bool {
        let told = R::Instant::now();
        loop {
            match self.staleness() {
                // What was confirmed before it was taken out says nothing.
                Some(staleness) if staleness < told.elapsed() => return true,
                Some(staleness) if staleness < LOST_AFTER => {
                    R::sleep(LOOKED_AT_EVERY).await;
                }
                _ => return false,
            }
        }
    }

    /// Asks another member for its release and supported feature level. Only voters may ask.
    ///
    /// # Errors
    /// The reason why the member did not respond within an election timeout.
    pub async fn peer_version(&self, member: &Member) -> Result<PeerVersion, String> {
        let peers = self.peers().ok_or("the network is simulated")?;
        peers.network.version(member).await
    }

    /// Bytes of appends that this node has sent since its start, to voters and to provinces.
    #[must_use]
    pub fn append_bytes_sent(&self) -> [u64; 2] {
        self.peers().map_or([0; 2], |peers| {
            let traffic = peers.network.traffic();
            [&traffic.to_voters, &traffic.to_provinces]
                .map(|bytes| bytes.load(std::sync::atomic::Ordering::Relaxed))
        })
    }

    /// Bytes of snapshots that this node has sent since its start, for a leader or as one; zero under a simulated wire.
    #[must_use]
    pub fn snapshot_bytes_sent(&self) -> u64 {
        self.peers()
            .map_or(0, |peers| peers.network.outgoing().sent())
    }

    /// Makes new connections also try these peer endpoints, by node id. A cluster whose addresses
    /// have all changed can then elect a leader and record them. Only the first call counts.
    pub fn also_try(&self, endpoints: BTreeMap<u64, String>) {
        if let Some(peers) = self.peers() {
            let _ = peers.network.connections().alternatives.set(endpoints);
        }
    }

    /// The certificates of peer connections, for reloading; none on a simulated network.
    #[must_use]
    pub fn peer_tls(&self) -> Option<Reloadable<PeerConfig>> {
        Some(self.peers()?.tls.clone())
    }

    /// The links that a drill or a test may cut; none under a simulated wire, which cuts its own.
    #[must_use]
    pub fn links(&self) -> Option<Links> {
        let peers = self.peers()?;
        Some(peers.admission.links())
    }
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>, SnapshotData = SnapshotHandle>,
{
    /// The service that peers call, to be served by [`PeerService::serve`], which identifies the callers; none under a simulated wire.
    #[must_use]
    pub fn peer_service(&self) -> Option<PeerService<R, SM>> {
        let peers = self.peers()?;
        Some(PeerService::new(
            self.raft().clone(),
            peers.admission.clone(),
            peers.network.clone(),
            peers.inbox.clone(),
            self.barriers().leader(),
            self.clock(),
            Replica(self.clone()),
        ))
    }

    /// Serves peers on this listener, over mutual TLS, until `stop` resolves; under a simulated wire it returns at once. To be polled on the
    /// runtime of consensus. Calls that other nodes forward go to `forwarded`; without it they are refused.
    ///
    /// # Errors
    /// When the certificates cannot be used, or the listener fails.
    pub async fn serve_peers(
        &self,
        listener: tokio::net::TcpListener,
        forwarded: Option<Arc<dyn ForwardHandler>>,
        stop: impl Future<Output = ()> + Send,
    ) -> Result<(), ServeError> {
        match (self.peer_service(), self.peers()) {
            (Some(service), Some(peers)) => {
                service
                    .serve_reloadable(peers.tls.clone(), listener, forwarded, stop)
                    .await
            }
            _ => Ok(()),
        }
    }
}
