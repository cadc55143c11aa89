//! Bringing a local cluster back to all of its nodes, also after the program that took some away has died.

use std::time::Duration;

use super::{ClusterError, LocalCluster};

impl LocalCluster {
    /// Writes down that these nodes are about to be ended and have to come back. A node that was only asked to stop still runs for a while:
    /// without this note, whoever restores the cluster then would take it for one that stays.
    ///
    /// # Errors
    /// [`ClusterError::File`].
    pub fn will_end(&mut self, nodes: &[String]) -> Result<(), ClusterError> {
        self.leaving.extend(nodes.iter().cloned());
        self.write_state()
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
        let all = self.nodes_left();
        for name in &all {
            ended = ended.and(self.end_rollback(name).await.map(drop));
        }
        let running = self.running();
        // Links and disks heal by themselves; this is only sooner. A cluster that does not allow them to be disturbed has none that are.
        let _ = self.heal(&running).await;
        for name in &running {
            let _ = self.slow_disk(name, Duration::ZERO, Duration::ZERO).await;
        }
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
}
