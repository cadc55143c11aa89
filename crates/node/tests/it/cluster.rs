//! A real cluster in this process: free ports, a folder of its own, certificates made for it.

use std::fs;
use std::net::TcpListener;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use banyan_drill::cluster::free_port;
use banyan_node::certificates::Certificates;
use banyan_node::config::NodeConfig;
use banyan_node::node::{Listeners, Node};
use banyan_storage::FirstStart;
use banyan_wire::errors;
use banyan_wire::v1::cluster_admin_client::ClusterAdminClient;
use banyan_wire::v1::registry_client::RegistryClient;
use banyan_wire::v1::{BootstrapRequest, ErrorDetail, StatusRequest, StatusResponse};
use tempfile::TempDir;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity};

use super::certificates::{CLUSTER, Pki};

/// How long a test waits for a condition.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

/// Sleeps between two polls, and longer as the wait goes on, because each poll costs CPU time.
pub(crate) fn pause(begun: Instant) {
    let [shortest, longest] = [20, 200].map(Duration::from_millis);
    std::thread::sleep((begun.elapsed() / 8).clamp(shortest, longest));
}

/// Growing deadlines for a call that the node refuses only when its time is up. On a busy machine,
/// the caller's own timer may fire before the refusal arrives.
pub(crate) fn deadlines() -> impl Iterator<Item = Duration> {
    (0..8).map(|doublings| Duration::from_millis(300 << doublings))
}

/// Repeats such a call until the node's refusal arrives. No try may succeed.
pub(crate) async fn refusal_at_deadline<T: std::fmt::Debug>(
    mut call: impl AsyncFnMut(Duration) -> Result<T, tonic::Status>,
) -> ErrorDetail {
    for deadline in deadlines() {
        if let Some(detail) = errors::from_status(&call(deadline).await.unwrap_err()) {
            return detail;
        }
    }
    panic!("the node never responded within the deadline");
}

/// Sites by the places of their nodes. The node of a province learns, the others vote.
const SITES: [(&str, &str); 4] = [
    ("central", "central"),
    ("recovery", "recovery"),
    ("third", "quorum"),
    ("nghe-an", "province"),
];

struct Ports {
    peer: TcpListener,
    client: TcpListener,
    http: TcpListener,
    health: TcpListener,
}

/// A running cluster of one or three voters, or of three and a learner.
pub(crate) struct TestCluster {
    pub(crate) pki: Pki,
    pub(crate) runtime: tokio::runtime::Runtime,
    pub(crate) nodes: Vec<Option<Node>>,
    pub(crate) peer_ports: Vec<u16>,
    pub(crate) client_ports: Vec<u16>,
    pub(crate) http_ports: Vec<u16>,
    pub(crate) health_ports: Vec<u16>,
    pub(crate) configs: Vec<PathBuf>,
    // Last, so that it goes after the nodes that use it.
    pub(crate) folder: TempDir,
}

fn bind() -> TcpListener {
    free_port("127.0.0.1").unwrap()
}

fn port(listener: &TcpListener) -> u16 {
    listener.local_addr().unwrap().port()
}

/// Election timeouts are long, so that a busy machine does not change the leader.
fn topology(ports: &[Ports]) -> String {
    let goal = if ports.len() == 1 { "none" } else { "site" };
    let mut text = format!(
        "[cluster]\nname = \"{CLUSTER}\"\nsurvival_goal = \"{goal}\"\n\
         [timing]\nheartbeat_ms = 200\nelection_min_ms = 2000\nelection_max_ms = 4000\n"
    );
    for (site, role) in SITES.iter().take(ports.len()) {
        let province = if *role == "province" {
            "province = \"40\"\n"
        } else {
            ""
        };
        text.push_str(&format!(
            "[[sites]]\nname = \"{site}\"\ntitle = \"{site}\"\nrole = \"{role}\"\naddress = \"127.0.0.1\"\n{province}"
        ));
    }
    for (index, ports) in ports.iter().enumerate() {
        let site = SITES[index].0;
        text.push_str(&format!(
            "[[nodes]]\nid = {}\nname = \"{site}-1\"\nsite = \"{site}\"\nrole = \"{}\"\n\
             peer_port = {}\nclient_port = {}\nhttp_port = {}\nhealth_port = {}\n",
            index + 1,
            standing(index),
            port(&ports.peer),
            port(&ports.client),
            port(&ports.http),
            port(&ports.health),
        ));
    }
    text
}

fn standing(index: usize) -> &'static str {
    if SITES[index].1 == "province" {
        "learner"
    } else {
        "voter"
    }
}

impl TestCluster {
    /// Starts `count` nodes (1, 3, or 4 with a learner) and forms the cluster.
    pub(crate) fn start(count: usize) -> Self {
        Self::start_unformed(count, "").formed()
    }

    pub(crate) fn formed(self) -> Self {
        let cluster = self;
        cluster.run(async {
            let mut admin = cluster.admin(0).await;
            admin.bootstrap(BootstrapRequest {}).await.unwrap();
        });
        // A node hears of the leader before it has the membership and the feature level.
        let formed = cluster.status(0).applied_index;
        for index in 0..cluster.nodes.len() {
            cluster.wait_until(index, "it has joined", |status| {
                status.leader_id != 0 && status.applied_index >= formed
            });
        }
        cluster
    }

    /// Starts the nodes only. `extra` is added to each node's configuration, with the node's name
    /// in place of `{node}`.
    pub(crate) fn start_unformed(count: usize, extra: &str) -> Self {
        let folder = tempfile::Builder::new()
            .prefix("banyan-node-it-")
            .tempdir()
            .unwrap();
        let ports: Vec<Ports> = (0..count)
            .map(|_| Ports {
                peer: bind(),
                client: bind(),
                http: bind(),
                health: bind(),
            })
            .collect();
        let pki = Pki::new();
        fs::write(folder.path().join("topology.toml"), topology(&ports)).unwrap();
        let mut cluster = Self {
            pki,
            runtime: tokio::runtime::Builder::new_multi_thread()
                .worker_threads(1)
                .enable_all()
                .build()
                .unwrap(),
            nodes: Vec::new(),
            peer_ports: ports.iter().map(|ports| port(&ports.peer)).collect(),
            client_ports: ports.iter().map(|ports| port(&ports.client)).collect(),
            http_ports: ports.iter().map(|ports| port(&ports.http)).collect(),
            health_ports: ports.iter().map(|ports| port(&ports.health)).collect(),
            configs: Vec::new(),
            folder,
        };
        for (index, ports) in ports.into_iter().enumerate() {
            let name = format!("{}-1", SITES[index].0);
            cluster.renew(index);
            let config = cluster.folder.path().join(format!("{name}.toml"));
            let extra = extra.replace("{node}", &name);
            let (extra, tls) = extra.split_once("[tls]\n").unwrap_or((&extra, ""));
            let (extra, node) = extra.split_once("[node]\n").unwrap_or((extra, ""));
            let backup = match extra.contains("[backup]") {
                true => "",
                false => "[backup]\ndeclined = true\n",
            };
            let text = format!(
                "{extra}\n{backup}[node]\n{node}name = \"{name}\"\ntopology = \"topology.toml\"\n\
                 data_dir = \"data/{name}\"\n[encryption]\nkey_file = \"master.key\"\n\
                 [tls]\ndir = \"tls/{name}\"\n{tls}"
            );
            fs::write(config.with_file_name("master.key"), "7".repeat(64)).unwrap();
            fs::write(&config, text).unwrap();
            let listeners = Listeners {
                peer: ports.peer,
                client: ports.client,
                http: ports.http,
                health: ports.health,
            };
            let loaded = NodeConfig::load(&config).unwrap();
            let node = Node::start(
                loaded.config,
                listeners,
                loaded.unknown_keys,
                FirstStart::Permitted,
            )
            .unwrap();
            cluster.nodes.push(Some(node));
            cluster.configs.push(config);
        }
        cluster
    }

    pub(crate) fn run<T>(&self, test: impl Future<Output = T>) -> T {
        self.runtime.block_on(test)
    }

    /// Starts a stopped node again at its addresses.
    pub(crate) fn restart(&mut self, index: usize) {
        self.try_restart(index).unwrap();
    }

    pub(crate) fn try_restart(&mut self, index: usize) -> Result<(), Box<dyn std::error::Error>> {
        let loaded = NodeConfig::load(&self.configs[index])?;
        let listeners = Listeners::bind(&loaded.config).unwrap();
        let node = Node::start(
            loaded.config,
            listeners,
            loaded.unknown_keys,
            FirstStart::Refused,
        )?;
        self.nodes[index] = Some(node);
        Ok(())
    }

    pub(crate) fn stop(&mut self, index: usize) {
        self.nodes[index].take().unwrap().stop();
    }

    pub(crate) fn tls_dir(&self, index: usize) -> PathBuf {
        self.folder.path().join(format!("tls/{}-1", SITES[index].0))
    }

    /// Writes new keys and certificates for a node.
    pub(crate) fn renew(&self, index: usize) {
        let name = format!("{}-1", SITES[index].0);
        self.pki.write_node(
            &self.tls_dir(index),
            index as u64 + 1,
            &name,
            standing(index),
        );
    }

    pub(crate) fn certificates(&self, index: usize) -> &Certificates {
        self.nodes[index].as_ref().unwrap().certificates()
    }

    /// Writes one file of a node's certificate directory and reloads it.
    pub(crate) fn install(&self, index: usize, file: &str, pem: &str) -> Result<(), String> {
        fs::write(self.tls_dir(index).join(file), pem).unwrap();
        self.certificates(index)
            .reload()
            .map_err(|error| banyan_node::logging::chain(&error))
    }

    /// An endpoint of a node's client port that shows this certificate, or none.
    pub(crate) fn endpoint(&self, index: usize, identity: Option<Identity>) -> Endpoint {
        let mut tls =
            ClientTlsConfig::new().ca_certificate(Certificate::from_pem(self.pki.server_ca()));
        if let Some(identity) = identity {
            tls = tls.identity(identity);
        }
        Endpoint::from_shared(format!("https://127.0.0.1:{}", self.client_ports[index]))
            .unwrap()
            .tls_config(tls)
            .unwrap()
    }

    pub(crate) async fn channel(&self, index: usize, identity: Identity) -> Channel {
        self.endpoint(index, Some(identity))
            .connect()
            .await
            .unwrap()
    }

    pub(crate) async fn registry(
        &self,
        index: usize,
        identity: Identity,
    ) -> RegistryClient<Channel> {
        RegistryClient::new(self.channel(index, identity).await)
            .max_encoding_message_size(64 << 20)
            .max_decoding_message_size(64 << 20)
    }

    /// As the centre.
    pub(crate) async fn centre(&self, index: usize) -> RegistryClient<Channel> {
        self.registry(index, self.pki.centre()).await
    }

    pub(crate) async fn admin(&self, index: usize) -> ClusterAdminClient<Channel> {
        ClusterAdminClient::new(self.channel(index, self.pki.operator()).await)
    }

    pub(crate) fn status(&self, index: usize) -> StatusResponse {
        self.run(async {
            self.admin(index)
                .await
                .status(StatusRequest {})
                .await
                .unwrap()
                .into_inner()
        })
    }

    /// Waits until a node's status meets a condition.
    pub(crate) fn wait_until(
        &self,
        index: usize,
        what: &str,
        condition: impl Fn(&StatusResponse) -> bool,
    ) -> StatusResponse {
        let (begun, mut admin) = (Instant::now(), self.run(self.admin(index)));
        loop {
            let status = self
                .run(admin.status(StatusRequest {}))
                .unwrap()
                .into_inner();
            if condition(&status) {
                return status;
            }
            assert!(
                begun.elapsed() < PATIENCE,
                "node {index} never reached: {what}; {status:?}"
            );
            pause(begun);
        }
    }

    /// Makes one of three voters the leader, and keeps it so.
    pub(crate) fn lead(&self, to_node_id: u64) {
        let mut node = 0;
        let transfer = async || {
            node = (node + 1) % 3;
            let request = banyan_wire::v1::TransferLeaderRequest {
                to_node_id,
                stay_for_ms: 600_000,
            };
            let moved = self.admin(node).await.transfer_leader(request).await;
            moved.map_err(|it| it.to_string())
        };
        let condition = banyan_drill::cluster::wait_for::condition;
        self.run(condition("the transfer", PATIENCE, transfer))
            .unwrap();
    }

    /// Index of the node that leads.
    pub(crate) fn leader(&self) -> usize {
        let status = self.wait_until(0, "a leader is known", |status| status.leader_id != 0);
        usize::try_from(status.leader_id).unwrap() - 1
    }
}

impl Drop for TestCluster {
    fn drop(&mut self) {
        // Otherwise the last leaders would wait to hand over to nodes that have stopped.
        for service in self.nodes.iter().flatten().filter_map(Node::service) {
            self.run(service.consensus.shutdown(None));
        }
        for node in &mut self.nodes {
            if let Some(node) = node.take() {
                node.stop();
            }
        }
    }
}
