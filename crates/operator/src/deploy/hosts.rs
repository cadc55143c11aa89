//! What the hosts have and can reach.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banyan_topology::{Node, Topology};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use futures::{StreamExt as _, stream};
use serde::Deserialize;

use super::Scope;
use super::settings::{Config, Settings, TOPOLOGY};
use crate::host::{Presence, ask_host};

/// SSH sessions at a time.
pub(super) const PARALLEL: usize = 16;
/// For a command that transfers little.
pub(super) const LIMIT: Duration = Duration::from_secs(180);
const CONNECT_WITHIN: Duration = Duration::from_secs(5);

/// By node name: what was found, or why the host could not be asked.
pub(super) type Hosts = BTreeMap<String, Result<Host, String>>;

/// One node's view of its host.
#[derive(Debug, Clone, Default)]
pub(super) struct Host {
    /// The least by which its clock differs from this machine's.
    pub(super) skew: Duration,
    pub(super) package: Option<String>,
    /// The version that an unconfirmed change replaced, of which the host has a copy.
    pub(super) kept_package: Option<String>,
    /// The digest and path of `banyand`.
    pub(super) program: Option<(String, String)>,
    pub(super) is_running: bool,
    /// The running program has since been replaced on disk.
    pub(super) is_old_program: bool,
    /// The node exited with an error that needs an operator.
    pub(super) has_fatal_error: bool,
    /// That happened within five minutes of its start.
    pub(super) has_failed_start: bool,
    pub(super) is_enabled: bool,
    /// An earlier run changed its files, and did not see it healthy afterwards.
    pub(super) is_unconfirmed: bool,
    /// That run has also restarted it.
    pub(super) is_restarted: bool,
    /// The last line of its record of rollouts.
    pub(super) last_rollout: String,
    /// The configuration directory cannot be written.
    pub(super) is_read_only: bool,
    /// The space that would remain beside a copy of that directory.
    pub(super) config_free_bytes: Option<u64>,
    pub(super) data: Option<Data>,
    pub(super) free_bytes: u64,
    /// The data directory is on the file system of `/etc`.
    pub(super) has_one_disk: bool,
    /// The ports on which the node listens, and those on which other programs do.
    pub(super) serves: BTreeSet<u16>,
    pub(super) listens: BTreeSet<u16>,
    /// Files by their path in the configuration directory.
    pub(super) files: BTreeMap<String, Installed>,
    pub(super) texts: BTreeMap<String, String>,
    /// What its own name resolves to there, if the node does not run.
    pub(super) own_address: Option<std::net::IpAddr>,
    /// The nodes whose peer port it cannot reach.
    pub(super) cannot_reach: Vec<String>,
    /// This machine cannot reach its client port.
    pub(super) is_hidden: bool,
    /// This machine cannot reach its HTTP port.
    pub(super) is_http_hidden: bool,
}

/// Whose data the data directory holds. Empty if its identity is unreadable.
#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Data {
    pub(super) cluster: String,
    pub(super) node: u64,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Installed {
    pub(super) digest: String,
    /// The digest of each hexadecimal key in it, in order.
    pub(super) keys: Vec<String>,
}

impl Host {
    /// Reads the output of `inspect`, which ran between these two times of this machine's clock.
    fn parse(text: &str, (began, ended): (i64, i64)) -> Self {
        let mut host = Self::default();
        let decode = |text| BASE64_STANDARD.decode(text).unwrap_or_default();
        for line in text.lines() {
            let (fact, value) = line.split_once(' ').unwrap_or((line, ""));
            let (first, rest) = value.split_once(' ').unwrap_or((value, ""));
            match fact {
                "clock" => {
                    let clock: i64 = value.parse().unwrap_or_default();
                    host.skew =
                        Duration::from_millis(clock.abs_diff(clock.clamp(began, ended.max(began))));
                }
                "package" => host.package = Some(value.into()),
                "program" => host.program = Some((first.into(), rest.into())),
                "running" => host.is_running = true,
                "old_program" => host.is_old_program = true,
                "fatal" => host.has_fatal_error = true,
                "failed_start" => host.has_failed_start = true,
                "enabled" => host.is_enabled = true,
                "unconfirmed" => host.is_unconfirmed = true,
                "restarted" => host.is_restarted = true,
                "kept_package" => host.kept_package = Some(value.into()),
                "rollout" => host.last_rollout = value.into(),
                "read_only" => host.is_read_only = true,
                "config_free" => host.config_free_bytes = value.parse().ok(),
                "identity" => {
                    host.data = Some(serde_json::from_slice(&decode(value)).unwrap_or_default())
                }
                "one_disk" => host.has_one_disk = true,
                "free" => host.free_bytes = value.parse().unwrap_or_default(),
                "serves" => host.serves.extend(u16::from_str_radix(value, 16)),
                "listens" => host.listens.extend(u16::from_str_radix(value, 16)),
                "text" => drop(
                    host.texts
                        .insert(rest.into(), String::from_utf8_lossy(&decode(first)).into()),
                ),
                "file" => {
                    let (keys, path) = rest.split_once(' ').unwrap_or_default();
                    let keys = keys.split_terminator(',').map(str::to_owned).collect();
                    host.files.insert(
                        path.into(),
                        Installed {
                            digest: first.into(),
                            keys,
                        },
                    );
                }
                _ => {}
            }
        }
        host
    }

    pub(super) fn config(&self, node: &str) -> Option<Config> {
        self.texts
            .get(&format!("{node}.toml"))?
            .parse()
            .ok()
            .map(Config)
    }

    pub(super) fn topology(&self) -> Option<Topology> {
        Some(Topology::parse(self.texts.get(TOPOLOGY)?).ok()?.topology)
    }

    /// Whether the node already serves its HTTP endpoint, and this machine reaches it.
    pub(super) fn has_open_http_port(&self, node: &Node) -> bool {
        self.serves.contains(&node.ports().http)
            && !self.may_have_moved(node)
            && !self.is_http_hidden
    }

    /// Whether the running node may still listen on an address that the topology has replaced.
    fn may_have_moved(&self, node: &Node) -> bool {
        let installed = self.topology();
        let old = installed.as_ref().and_then(|it| it.node(node.name()));
        old.is_some_and(|it| it.host() != node.host()) || self.is_unconfirmed && !self.is_restarted
    }

    /// The node's ports that another program uses.
    pub(super) fn taken_ports(&self, node: &Node) -> Vec<u16> {
        let ports = node.ports();
        let ports = [ports.peer, ports.client, ports.http, ports.health].into_iter();
        ports
            .filter(|it| self.listens.contains(it) && !self.serves.contains(it))
            .collect()
    }
}

/// Inspects the hosts, and tries the links between voters and all other nodes in both directions.
pub(super) async fn inspect(settings: &Settings, scope: &Scope) -> Hosts {
    let now = || banyan_client::new_key().made().get();
    let nodes = settings.topology.nodes();
    let found = in_parallel(nodes, async |node| {
        if !scope.contacts(node) {
            return Err("it is left out".to_owned());
        }
        let (began, call) = (
            now(),
            ["inspect", node.name(), settings.config(node).data_dir()],
        );
        let text = ask(node, &call).await?;
        let mut host = Host::parse(&text, (began, now()));
        let is_probed =
            !host.is_running && host.taken_ports(node).is_empty() && scope.selects(node);
        if is_probed {
            let ports = node.ports();
            let [peer, client, http] =
                [ports.peer, ports.client, ports.http].map(|it| it.to_string());
            let call = ["listen", node.name(), node.host(), &peer, &client, &http];
            let address = ask(node, &call).await?;
            host.own_address = address.trim().parse().ok();
        }
        Ok::<_, String>((host, is_probed))
    });
    let found = Vec::from_iter(nodes.iter().zip(found.await));
    let listens = |to: &Node, port| {
        let mut all = found.iter().filter(|it| it.0 == to).flat_map(|it| &it.1);
        all.any(|(host, is_probed)| {
            *is_probed || host.serves.contains(&port) && !host.may_have_moved(to)
        })
    };
    let tried = in_parallel(&found, async |(node, found)| {
        let (mut host, mut call) = (found.clone()?.0, vec!["unreachable".to_owned()]);
        let peers = nodes
            .iter()
            .filter(|it| it != node && (it.is_voter() || node.is_voter()));
        for peer in peers.filter(|it| listens(it, it.ports().peer)) {
            call.extend([
                peer.name().into(),
                peer.host().into(),
                peer.ports().peer.to_string(),
            ]);
        }
        host.cannot_reach = ask(node, &call).await?.lines().map(str::to_owned).collect();
        host.cannot_reach.sort();
        let is_hidden =
            async |port, endpoint: String| listens(node, port) && !accepts(&endpoint).await;
        (host.is_hidden, host.is_http_hidden) = futures::join!(
            is_hidden(node.ports().client, node.client_endpoint()),
            is_hidden(node.ports().http, node.http_endpoint())
        );
        Ok(host)
    });
    let tried = Vec::from_iter(found.iter().zip(tried.await));
    let hosts = in_parallel(
        &tried,
        async |((node, found), tried): &(_, Result<Host, String>)| {
            if let Ok((_, true)) = found {
                ask(node, &["unlisten", node.name()]).await?;
            }
            tried.clone()
        },
    );
    nodes
        .iter()
        .map(|it| it.name().to_owned())
        .zip(hosts.await)
        .collect()
}

async fn ask(node: &Node, call: &[impl AsRef<str>]) -> Result<String, String> {
    ask_host(node.host(), Presence::Unknown, call, None, LIMIT)
        .await
        .map_err(|error| error.to_string())
}

/// Works on as many items at once as there may be SSH sessions. The results keep their order.
pub async fn in_parallel<T, R>(items: &[T], work: impl AsyncFn(&T) -> R) -> Vec<R> {
    let work = &work;
    let started = items
        .iter()
        .enumerate()
        .map(|(index, it)| async move { (index, work(it).await) });
    let done: BTreeMap<_, _> = stream::iter(started)
        .buffer_unordered(PARALLEL)
        .collect()
        .await;
    done.into_values().collect()
}

/// Whether this machine can connect to an endpoint.
pub(super) async fn accepts(endpoint: &str) -> bool {
    let connect = tokio::net::TcpStream::connect(endpoint);
    matches!(
        tokio::time::timeout(CONNECT_WITHIN, connect).await,
        Ok(Ok(_))
    )
}
