//! The parts of a node in the order of their start, and their stop in the opposite order.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use banyan_consensus::network::{Links, Reloadable};
use banyan_consensus::{Consensus, Preference, StartOptions, loading, production};
use banyan_domain::{NodeId, Timestamp};
use banyan_service::cluster::metrics::Metrics;
use banyan_service::cluster::plan::member;
use banyan_service::pipeline::admission::Gate;
use banyan_service::pipeline::clock::SharedClock;
use banyan_service::pipeline::limiter::{ConcurrencyLimiter, Counter};
use banyan_service::pipeline::long_work::{LONG_READS_MAX, LongWork};
use banyan_service::{
    Drills, HeldScans, NodeFacts, RegistrationQuota, Service, ServiceParts, Verifications,
};
use banyan_storage::{FaultCell, FirstStart, Stores};
use rand::rngs::StdRng;
use tokio::runtime::Runtime;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::backups::Backups;
use super::error::{Ended, StartError};
use super::listeners::{Listeners, asynchronous};
use super::opening::{Prerequisites, log_policy, open_stores, runtime, timing};
use super::{examining, monitor, readings, sign_in, time, watch as watching};
use crate::certificates::{Certificates, Credentials};
use crate::config::NodeConfig;
use crate::edge::acceptor::{AcceptorOptions, PROBES_MAX, accept_connections};
use crate::edge::forwarded::Forwarded;
use crate::edge::grpc::{self, GrpcParts};
use crate::edge::http::{self, HttpParts};
use crate::readiness::Readiness;

/// The longest that a stopping leader waits for its successor.
const HAND_OVER_MAX: Duration = Duration::from_secs(5);
/// The longest that a stopping node waits for its stores to close. What is in memory was flushed before.
pub(super) const STORES_CLOSE_MAX: Duration = Duration::from_secs(10);
/// The additional time that a stopping node has for its last flush.
const FLUSH_MAX: Duration = Duration::from_secs(10);
/// The longest that a stopping node waits for threads of its runtimes.
const RUNTIME_STOP_MAX: Duration = Duration::from_secs(2);

/// A running node. Dropping it stops it without hand-over or drain; [`Node::stop`] is the orderly way.
pub struct Node {
    backups: Backups,
    certificates: Arc<Certificates>,
    config: NodeConfig,
    readiness: Arc<Readiness>,
    consensus: Consensus,
    stores: Stores,
    service: OnceLock<Service>,
    ended: watch::Receiver<Option<Ended>>,
    /// Stops the edges: first of all.
    edge_stop: CancellationToken,
    edge_tasks: TaskTracker,
    /// Stops the peer server: last of all.
    peer_stop: CancellationToken,
    peer_tasks: TaskTracker,
    edge: Runtime,
    raft: Runtime,
}

impl Node {
    /// Starts a node: stores, consensus, edges, in this order. Blocks until it listens; readiness follows when the
    /// node is part of a formed cluster. `first_start` says whether a data directory without identity may be formed. Not to be called on a
    /// thread of an async runtime.
    ///
    /// # Errors
    /// [`StartError`]; nothing of the node runs then.
    pub fn start(
        config: NodeConfig,
        listeners: Listeners,
        unknown_keys: Vec<String>,
        first_start: FirstStart,
    ) -> Result<Self, StartError> {
        let faults = &mut FaultCell::default();
        Self::start_observed(config, listeners, unknown_keys, first_start, faults)
    }

    /// Also sets `faults` to the cell of the stores, which explains a start that fails later.
    pub(crate) fn start_observed(
        config: NodeConfig,
        listeners: Listeners,
        unknown_keys: Vec<String>,
        first_start: FirstStart,
        faults: &mut FaultCell,
    ) -> Result<Self, StartError> {
        let node_clock = Arc::new(time::NodeClock::default());
        let clock: SharedClock = node_clock.clone();
        let topology = config.topology();
        let node = config.node();
        let metrics = Arc::new(Metrics::new(topology.cluster(), node.name(), node.site()));
        metrics.set_config_unknown_keys(unknown_keys.len());
        for key in &unknown_keys {
            tracing::warn!(
                key,
                "the configuration holds a key that this version does not know"
            );
        }
        let credentials = Credentials::at_start(&config, clock.now_ms() / 1000)?;
        let Prerequisites {
            images,
            mut matcher,
            providers,
        } = Prerequisites::load(&config, &clock)?;
        let peer_tls = credentials.files.peer_tls()?;

        tracing::info!(
            node = node.name(),
            cluster = topology.cluster(),
            version = crate::VERSION,
            "starting"
        );
        let stores = open_stores(&config, first_start)?;
        *faults = stores.fault();
        if let Err(error) = examining::forget(&config) {
            tracing::warn!(%error, "cannot remove the files of an interrupted verification");
        }
        matcher.take_if(|_| stores.is_test_copy());
        let id = NodeId(node.id().get());
        loading::not_from_the_future(&stores, &stores.state, id, Timestamp(clock.now_ms()))?;
        let raft = runtime("raft", config.runtime().raft_threads())?;
        let consensus = raft.block_on(production::start(StartOptions {
            cluster: topology.cluster().to_owned(),
            node: member(node),
            stores: stores.clone(),
            tls: peer_tls,
            timing: timing(&config),
            log_policy: log_policy(&config),
            snapshot_rate: config.snapshots().send_rate(),
            preference: Preference {
                sites: topology.preferred_sites().to_vec(),
                ..Preference::default()
            },
            clock: Arc::new(banyan_consensus::SystemClock),
            clock_offset_max: banyan_consensus::OFFSET_MAX,
        }))?;
        node_clock.start(&consensus, &stores);
        if stores.log.read_vote().is_some() {
            raft.block_on(follow_move(&config, &consensus));
        }
        let certificates = Certificates::new(credentials, &config, &clock, consensus.peer_tls());
        let _ = certificates.authorities.providers.set(providers);
        let edge = runtime("edge", config.runtime().edge_threads())?;
        stores.journal.answer_on(edge.handle().clone());
        let (ended_sender, ended) = watch::channel(None);
        let started = Self {
            backups: Backups::new(&config, &consensus, &stores)?,
            readiness: Arc::new(Readiness::default()),
            consensus,
            stores,
            service: OnceLock::new(),
            ended,
            edge_stop: CancellationToken::new(),
            edge_tasks: TaskTracker::new(),
            peer_stop: CancellationToken::new(),
            peer_tasks: TaskTracker::new(),
            edge,
            raft,
            config,
            certificates,
        };
        let parts = Edges { clock, metrics };
        let services = Arc::new(started.service_parts(&parts));
        let mut service = Service::new(services, images);
        let period = started.config.checks.objects_period;
        service.set_check_period(period);
        service.set_issuer(started.config.consent_issuer.clone());
        if let Some((client, settings)) = matcher.zip(started.config.abis.as_ref()) {
            service = service.with_matcher(client, settings.concurrency);
        }
        let service = service.with_backups(started.backups.agent());
        let service = service
            .with_signer(Arc::clone(&started.certificates))
            .with_certificates(Arc::clone(&started.certificates))
            .with_certificate_check(started.certificates.authorities.check_of_queued())
            .with_waivers(started.config.waivers)
            .with_documents(started.config.documents.clone())
            .with_body_budget(started.config.storage().request_buffers.0 as usize)
            .with_webhooks(
                started
                    .config
                    .webhooks
                    .as_ref()
                    .map(|it| Arc::clone(&it.webhooks)),
            )
            .with_drill_reports(started.config.drill_reports.as_deref());
        service
            .enforce_revocations()
            .map_err(StartError::Revocations)?;
        started.backups.start(&service);
        for job in monitor::jobs(&service, &started.config, &started.certificates) {
            let job = started
                .edge_stop
                .clone()
                .run_until_cancelled_owned(service.run_job(job));
            started.edge_tasks.spawn_on(job, started.edge.handle());
        }
        let _ = started.service.set(service.clone());
        let gate = started.gate(&parts, &service);
        let forwarded = Arc::new(Forwarded {
            service: service.clone(),
            gate: Arc::clone(&gate),
            authorities: Arc::clone(&started.certificates.authorities),
            runtime: started.edge.handle().clone(),
        });
        started.serve_peers(listeners.peer, forwarded)?;
        let fetched = started.edge.block_on(service.fetch_revocations());
        fetched.map_err(StartError::Revocations)?;
        started.serve_edges(
            &parts,
            Services { service, gate },
            listeners.client,
            listeners.http,
            listeners.health,
        )?;
        started.watch_faults(ended_sender);
        tracing::info!(node = started.config.node().name(), "listening");
        Ok(started)
    }

    /// Calls `then` once, from another thread, when a fault has ended the node. It does not run after an orderly stop.
    pub fn on_ended(&self, then: impl FnOnce(Ended) + Send + 'static) {
        let mut ended = self.ended.clone();
        self.raft.spawn(async move {
            if let Ok(cause) = ended.wait_for(Option::is_some).await
                && let Some(cause) = cause.clone()
            {
                then(cause);
            }
        });
    }

    /// The certificates in use.
    #[must_use]
    pub fn certificates(&self) -> &Arc<Certificates> {
        &self.certificates
    }

    /// The node's stores, for tests that look behind the services.
    #[must_use]
    pub fn stores(&self) -> &Stores {
        &self.stores
    }

    /// The node's service, which holds its health model. Present once the node has started.
    #[must_use]
    pub fn service(&self) -> Option<&Service> {
        self.service.get()
    }

    /// The links to other nodes, for tests that cut them.
    #[must_use]
    pub fn links(&self) -> Option<Links> {
        self.consensus.links()
    }

    /// Stops in order: not ready, leadership handed away, running requests ended or cut off at the drain deadline, peers, what
    /// is in memory flushed. Blocks. False if somebody still reads in the stores: then the process must end without tearing anything down.
    pub fn stop(self) -> bool {
        let drain_deadline = self.config.limits().drain_deadline();
        tracing::info!("stopping");
        self.readiness.set_stopping();
        self.raft.block_on(self.consensus.step_down(HAND_OVER_MAX));
        self.edge_stop.cancel();
        self.edge_tasks.close();
        let drained = self.edge.block_on(async {
            tokio::time::timeout(drain_deadline, self.edge_tasks.wait())
                .await
                .is_ok()
        });
        if !drained {
            tracing::warn!("requests were still running at the drain deadline and are cut off");
        }
        stop_edge(self.edge, self.service.get());
        self.backups.stop();
        self.raft.block_on(async {
            // Leadership may have come back while requests were drained.
            self.consensus.shutdown(Some(HAND_OVER_MAX)).await;
            self.peer_stop.cancel();
            self.peer_tasks.close();
            let _ = tokio::time::timeout(RUNTIME_STOP_MAX, self.peer_tasks.wait()).await;
        });
        // What would have healed it has ended with the edge.
        self.stores.disk().delay_syncs(Duration::ZERO);
        let closed = self.stores.closed();
        let (stores, raft) = (self.stores, self.raft);
        let users = (self.consensus, self.service, self.readiness);
        // Flushing and dropping wait for checkpoints, reads and low-priority compactions, however
        // long those take. On a thread of their own, they count against the deadline.
        let closer = std::thread::Builder::new().name("close".to_owned());
        let _detached = closer.spawn(move || {
            // A restart then replays less; what is not flushed is in the log.
            if let Err(fault) = stores.state.flush().wait() {
                tracing::error!(%fault, "the state was not flushed");
            }
            if let Err(error) = time::save(&users.0, &stores) {
                tracing::warn!(%error, "cannot save the staleness bound");
            }
            // This waits for a rotation, whose token may hang.
            if let Err(cause) = stores.repair_key_ring() {
                tracing::error!(cause, "a damaged copy of the key ring was not replaced");
            }
            drop(users);
            raft.shutdown_timeout(RUNTIME_STOP_MAX);
            drop(stores);
        });
        // A process that ended before would tear RocksDB down under databases that are still closing.
        let closed = closed.wait(FLUSH_MAX + STORES_CLOSE_MAX);
        if !closed {
            tracing::warn!("the stores did not close in time");
        }
        tracing::info!("stopped");
        closed
    }

    fn serve_peers(
        &self,
        listener: std::net::TcpListener,
        forwarded: Arc<Forwarded>,
    ) -> Result<(), StartError> {
        let _in_runtime = self.raft.enter();
        let listener = asynchronous("peer", listener)?;
        let consensus = self.consensus.clone();
        let stop = self.peer_stop.clone();
        self.peer_tasks.spawn_on(
            async move {
                let stop = Box::pin(stop.cancelled_owned());
                let serving = production::serve_peers(consensus, listener, Some(forwarded), stop);
                if let Err(error) = serving.await {
                    tracing::error!(
                        error = crate::logging::chain(&error),
                        "the peer server ended"
                    );
                }
            },
            self.raft.handle(),
        );
        Ok(())
    }

    fn serve_edges(
        &self,
        parts: &Edges,
        Services { service, gate }: Services,
        client: std::net::TcpListener,
        http: std::net::TcpListener,
        health: std::net::TcpListener,
    ) -> Result<(), StartError> {
        let _in_runtime = self.edge.enter();
        let (reporter, health_service) = tonic_health::server::health_reporter();
        let authorities = &self.certificates.authorities;
        let adapters = sign_in::start(&self.config, authorities, &service, &gate, &self.edge_tasks);
        let tokens = Some(Arc::clone(&adapters.tokens));
        let grpc_parts = GrpcParts {
            service: service.clone(),
            health: health_service,
            gate: Arc::clone(&gate),
        };
        let client_tls = self.certificates.grpc.clone();
        let connections = self.accept(
            &gate,
            "client",
            asynchronous("client", client)?,
            client_tls,
            0,
        );
        let stop = self.edge_stop.clone();
        self.edge_tasks
            .spawn(grpc::serve(grpc_parts, tokens, connections, stop));

        let http_parts = self.http_parts(parts, service.clone());
        let http_tls = self.certificates.http.clone();
        let connections = self.accept(
            &gate,
            "http",
            asynchronous("http", http)?,
            http_tls,
            PROBES_MAX,
        );
        let stop = self.edge_stop.clone();
        let tls_parts = http_parts.clone();
        self.edge_tasks.spawn(http::serve_api(
            tls_parts,
            Some(adapters),
            connections,
            stop,
        ));
        let listener = asynchronous("health", health)?;
        let stop = self.edge_stop.clone();
        self.edge_tasks.spawn(async move {
            if let Err(error) = http::serve_plain(http_parts, listener, stop).await {
                tracing::error!(%error, "the health listener ended");
            }
        });
        let probed = service.clone();
        self.readiness
            .set_probe(move || watching::serves(&probed.health()));
        self.edge_tasks.spawn(watching::report_health(
            service,
            Arc::clone(&self.readiness),
            reporter,
            self.edge_stop.clone(),
        ));
        Ok(())
    }

    fn accept(
        &self,
        gate: &Arc<Gate>,
        edge: &'static str,
        listener: tokio::net::TcpListener,
        tls: Reloadable<rustls::ServerConfig>,
        probes_max: usize,
    ) -> tokio::sync::mpsc::Receiver<crate::edge::acceptor::Connection> {
        let options = AcceptorOptions {
            edge,
            listener,
            tls,
            authorities: Arc::clone(&self.certificates.authorities),
            connections_max: self.config.limits().connections_max(),
            probes_max,
            gate: Arc::clone(gate),
        };
        let (accepting, connections) = accept_connections(options, self.edge_stop.clone());
        self.edge_tasks.spawn(accepting);
        connections
    }

    fn gate(&self, parts: &Edges, service: &Service) -> Arc<Gate> {
        let limits = self.config.limits();
        let consensus = self.consensus.clone();
        Arc::new(Gate {
            // A leader without a quorum has a backlog, but can still queue commands.
            room: Box::new(move |writes| {
                consensus
                    .refuses(1, writes)
                    .filter(|_| !consensus.is_cut_off())
            }),
            writes: Counter::default(),
            bodies: service.bodies().clone(),
            places: ConcurrencyLimiter::new(limits.requests_in_flight_max()),
            // A client needs one on each connection.
            streams: ConcurrencyLimiter::new(limits.connections_max()),
            forwarded: ConcurrencyLimiter::new(limits.requests_in_flight_max()),
            deadline_max: limits.request_deadline_max(),
            metrics: Arc::clone(&parts.metrics),
            refusals: Some(service.refusals()),
            clock: Arc::clone(&parts.clock),
            stop: self.edge_stop.clone(),
        })
    }

    fn service_parts(&self, parts: &Edges) -> ServiceParts {
        let node = self.config.node();
        ServiceParts {
            facts: NodeFacts {
                id: NodeId(node.id().get()),
                name: node.name().to_owned(),
                site: node.site().to_owned(),
                topology: self.config.topology().clone(),
            },
            consensus: self.consensus.clone(),
            stores: self.stores.clone(),
            started: parts.clock.monotonic(),
            clock: Arc::clone(&parts.clock),
            metrics: Arc::clone(&parts.metrics),
            allotments: RegistrationQuota::new(self.config.numbers_per_day()),
            long_reads: ConcurrencyLimiter::new(LONG_READS_MAX),
            long_work: LongWork::default(),
            scans: HeldScans::new(
                self.config.limits().scan_idle_max(),
                self.config.limits().scan_total_max(),
            ),
            randomness: Mutex::new(Box::new(rand::make_rng::<StdRng>())),
            verifications: Verifications::default(),
            drills: Drills::new(self.config.cut_links(), self.config.disturb_disk()),
        }
    }

    fn http_parts(&self, parts: &Edges, service: Service) -> HttpParts {
        let (metrics, consensus, stores, policy) = (
            Arc::clone(&parts.metrics),
            self.consensus.clone(),
            self.stores.clone(),
            log_policy(&self.config),
        );
        let agent = self.backups.agent();
        HttpParts {
            metrics: Arc::clone(&parts.metrics),
            refresh: Arc::new(move || {
                readings::refresh_backups(&metrics, agent.as_deref());
                metrics.set_health(&service.health());
                service.measure_outbox();
                service.measure_forecast();
                service.measure_drills();
                readings::refresh(&metrics, &consensus, &stores, &policy);
            }),
            readiness: Arc::clone(&self.readiness),
            clock: Arc::clone(&parts.clock),
        }
    }

    fn watch_faults(&self, ended: watch::Sender<Option<Ended>>) {
        let watched = watching::fault(self.consensus.clone(), self.stores.clone());
        let readiness = Arc::clone(&self.readiness);
        let stop = self.edge_stop.clone();
        self.raft.spawn(async move {
            let cause = tokio::select! {
                // Consensus ends in an orderly stop, too; that is no fault.
                () = stop.cancelled() => return,
                cause = watched => cause,
            };
            readiness.set_fault("a fault has stopped this node");
            tracing::error!(%cause, "a fault has ended this node");
            let _ = ended.send(Some(cause));
        });
    }
}

/// If this node has moved, the others may have too, and nobody could then be elected to record it.
async fn follow_move(config: &NodeConfig, consensus: &Consensus) {
    // Raft publishes the membership shortly after its start.
    let published = consensus.wait_for(Duration::from_secs(2), |it| it.term > 0);
    let _late = published.await;
    let (own, members) = (member(config.node()), consensus.status().members);
    if members
        .get(&own.node)
        .is_some_and(|it| it.member.peer_endpoint != own.peer_endpoint)
    {
        let nodes = config.topology().nodes().iter();
        consensus.also_try(
            nodes
                .map(|it| (it.id().get(), it.peer_endpoint()))
                .collect(),
        );
    }
}

/// What serves calls, whether a client brings them or another node.
struct Services {
    service: Service,
    gate: Arc<Gate>,
}

/// What the edges share.
struct Edges {
    clock: SharedClock,
    metrics: Arc<Metrics>,
}

/// Shuts down the runtime of the requests, unless long work is still running on it. A task that
/// returned from that work to a stopped runtime would panic at its next timer, and so abort the
/// process, perhaps before the last flush.
fn stop_edge(edge: Runtime, service: Option<&Service>) {
    let is_idle = service.is_none_or(|service| {
        let closing = service.long_work.close();
        edge.block_on(async {
            tokio::time::timeout(RUNTIME_STOP_MAX, closing)
                .await
                .is_ok()
        })
    });
    if is_idle {
        edge.shutdown_timeout(RUNTIME_STOP_MAX);
    } else {
        tracing::warn!("long work is still running, so the stores may not close");
        std::mem::forget(edge);
    }
}
