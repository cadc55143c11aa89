//! Bringing a local cluster back to all of its nodes, also after the program that took some away has died.

use std::io;
use std::time::{Duration, Instant};

use futures::future::join_all;

use super::process::NodeProcess;
use super::remote::RemoteProcess;
use super::{ClusterError, LocalCluster, access};

const RETRY_PAUSE: Duration = Duration::from_secs(1);
const CALM_WITHIN: Duration = Duration::from_secs(10);

impl LocalCluster {
    /// Writes down that these nodes are about to be ended and have to come back. A node that was only asked to stop still runs for a while:
    /// without this note, whoever restores the cluster then would take it for one that stays.
    ///
    /// # Errors
    /// [`ClusterError::File`].
    pub fn will_end(&mut self, nodes: &[String]) -> Result<(), ClusterError> {
        self.will_end_for(nodes, Duration::ZERO)
    }

    /// As [`LocalCluster::will_end`]. Other machines start their nodes a minute after `outage`.
    pub fn will_end_for(&mut self, nodes: &[String], outage: Duration) -> Result<(), ClusterError> {
        for node in nodes {
            if let Some(NodeProcess::Remote(process)) = self.processes.get_mut(node) {
                process.outage = outage;
                process.schedule_start().map_err(|source| {
                    let node = node.clone();
                    ClusterError::Signal { node, source }
                })?;
            }
        }
        self.leaving.extend(nodes.iter().cloned());
        self.write_state()
    }

    /// Forgets what a drill that died with its guard was ending. Needs the drill lock.
    pub fn forget_ending(&mut self) -> Result<(), ClusterError> {
        self.leaving.clear();
        self.write_state()
    }

    /// Starts these nodes, and tries those on other machines again until `patience` has passed.
    pub async fn start_again(
        &mut self,
        nodes: &[String],
        patience: Duration,
    ) -> Result<(), ClusterError> {
        let (end, mut left) = (Instant::now() + patience, nodes.to_vec());
        loop {
            let mut failure = None;
            left.retain(|name| {
                let error = self.start_node(name).err();
                error.map(|it| failure.get_or_insert(it)).is_some()
            });
            let Some(error) = failure else { return Ok(()) };
            if !self.is_remote() {
                return Err(error);
            }
            // A host that only SSH cannot reach starts its node by itself.
            let statuses = access::status_of_all(&self.operator()?, &left).await;
            for (name, _) in statuses.iter().filter(|it| it.1.is_ok()) {
                self.leaving.remove(name);
                left.retain(|it| it != name);
            }
            self.write_state()?;
            if !left.is_empty() && Instant::now() >= end {
                let commands = left.iter().filter_map(|it| self.remote_process(it));
                let commands = Vec::from_iter(commands.map(RemoteProcess::start_command));
                let cause = std::error::Error::source(&error).map_or(String::new(), access::reason);
                let text = format!("{cause}. Start it with: {}", commands.join("; "));
                let (node, source) = (left.join(", "), io::Error::other(text));
                return Err(ClusterError::Start { node, source });
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Starts every node that does not run, or is about to end, has all hear each other, and waits until they are level. Returns the names of those
    /// that it started. Nodes that a recovery went on without stay away.
    ///
    /// # Errors
    /// As [`LocalCluster::start_node`] and [`LocalCluster::wait_caught_up`].
    pub async fn restore(&mut self, deadline: Duration) -> Result<Vec<String>, ClusterError> {
        let leaving: Vec<String> = self.leaving.iter().cloned().collect();
        // Neither one that cannot be ended nor one that cannot be started must keep the others down.
        let mut ended = Ok(());
        for name in &leaving {
            ended = ended.and(self.kill(std::slice::from_ref(name)).await);
        }
        if self.is_remote() {
            // Other nodes of a real cluster may be stopped on purpose, or offline.
            self.start_again(&leaving, deadline).await?;
            let voters = self.topology.voters().map(|it| it.name().to_owned());
            let required = Vec::from_iter(voters.chain(leaving.clone()));
            self.calm(&self.node_names()).await;
            self.wait_caught_up(&required, deadline).await?;
            return Ok(leaving);
        }
        let all = self.nodes_left();
        for name in &all {
            ended = ended.and(self.end_rollback(name).await.map(drop));
        }
        let running = self.running();
        self.calm(&running).await;
        let mut missing = all.clone();
        missing.retain(|name| !running.contains(name));
        let started = missing.iter().map(|name| self.start_node(name));
        let started: Vec<Result<(), ClusterError>> = started.collect();
        let dropped = self.drop_copy();
        ended?;
        started.into_iter().collect::<Result<(), ClusterError>>()?;
        self.wait_caught_up(&all, deadline).await?;
        dropped?;
        Ok(missing)
    }

    /// Ends the faults of links and disks early.
    #[expect(
        clippy::let_underscore_must_use,
        reason = "faults expire by themselves, and nodes that allow none refuse"
    )]
    async fn calm(&self, nodes: &[String]) {
        let calmed = nodes.iter().map(async |name| {
            let _ = self.heal(std::slice::from_ref(name)).await;
            let _ = self.slow_disk(name, Duration::ZERO, Duration::ZERO).await;
        });
        let _ = tokio::time::timeout(CALM_WITHIN, join_all(calmed)).await;
    }
}
