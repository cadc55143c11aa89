//! This cluster with a network between its members that takes its time: a proxy in this program holds what they send.

use std::fmt::Write as _;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use banyan_drill::cluster::{LocalCluster, Options, PortPolicy};

use super::banyan::{Banyan, Timing, local, with_config};
use crate::process::free_ports;
use crate::proxy::{Delay, Proxy};

const GRACE: Duration = Duration::from_secs(10);

/// Nodes whose traffic passes a proxy. Clients are not delayed.
pub(crate) struct Delayed {
    pub(crate) banyan: Banyan,
    _proxy: Proxy,
}

impl Delayed {
    /// Forms a cluster, stops it, and starts it again with each node listening for peers elsewhere: the proxy has the ports that the
    /// topology names. `extra` is added to each node's configuration.
    ///
    /// # Errors
    /// Those of the drills' cluster, and ports of the topology that something else has taken.
    pub(crate) async fn start(
        folder: &Path,
        timing: Timing,
        extra: &str,
        delay: &Delay,
    ) -> anyhow::Result<Delayed> {
        let mut banyan = Banyan::start_with(folder, timing, 0, with_config(extra)).await?;
        banyan.cluster.stop(GRACE).await?;
        drop(banyan);
        Self::restart(
            local(folder.join("bench.toml"), &folder.join("cluster")),
            delay,
        )
        .await
    }

    /// Starts a stopped cluster behind a proxy.
    pub(crate) async fn restart(options: Options, delay: &Delay) -> anyhow::Result<Delayed> {
        let stopped = LocalCluster::attach(&options.directory)?;
        let mut proxy = Proxy::new(delay.clone());
        for node in stopped.topology().nodes() {
            let [port]: [u16; 1] = free_ports()?;
            let to = SocketAddr::from(([127, 0, 0, 1], port));
            let file = stopped.layout().node_config(node.name());
            let mut text = std::fs::read_to_string(&file)
                .with_context(|| format!("cannot read {}", file.display()))?;
            text.truncate(text.find("\n[listen]").unwrap_or(text.len()));
            let _ = write!(text, "\n[listen]\npeer = \"{to}\"\n");
            std::fs::write(&file, text)?;
            let at = node.peer_endpoint();
            proxy
                .relay(at.parse()?, to)
                .await
                .with_context(|| format!("cannot listen on {at}"))?;
        }
        // The proxy now listens on the peer ports, so they are not expected to be free.
        let ports = PortPolicy::Given;
        let cluster = LocalCluster::start(Options { ports, ..options }).await?;
        Ok(Delayed {
            banyan: Banyan { cluster },
            _proxy: proxy,
        })
    }
}
