//! Disks of a local cluster that are slow for a while, or full. The nodes only behave so: nothing is written to fill them.

use std::time::Duration;

use super::{ClusterError, LocalCluster};

impl LocalCluster {
    /// Has each sync of a node take longer by `delay`, for at most `time`: then the node itself heals it, whatever has become of this program.
    ///
    /// # Errors
    /// [`ClusterError::Disk`] when the node does not answer or does not allow it.
    pub async fn slow_disk(
        &self,
        node: &str,
        delay: Duration,
        time: Duration,
    ) -> Result<(), ClusterError> {
        let operator = self.operator()?;
        let answer = Box::pin(operator.delay_syncs(node, delay, time)).await;
        answer.map(drop).map_err(|source| ClusterError::Disk {
            node: node.to_owned(),
            source,
        })
    }

    /// Has a node find no room on its disk. It resumes by itself after a `time` above zero, and
    /// otherwise stops with its next write.
    ///
    /// # Errors
    /// As [`LocalCluster::slow_disk`].
    pub async fn fill_disk(&self, node: &str, time: Duration) -> Result<(), ClusterError> {
        let operator = self.operator()?;
        match Box::pin(operator.fill_disk(node, time)).await {
            // Its end may have been sooner than its answer.
            Err(source) if !source.outcome_is_unknown() => Err(ClusterError::Disk {
                node: node.to_owned(),
                source,
            }),
            _ => Ok(()),
        }
    }
}
