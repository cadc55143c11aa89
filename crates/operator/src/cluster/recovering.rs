//! A local cluster without the majority of its voters, begun anew by one that is left.

use std::process::Command;
use std::time::Duration;

use banyan_topology::NodeId;

use super::{ClusterError, LocalCluster};

/// A node without a leader has nobody to hand over to.
const STOPPED_WITHIN: Duration = Duration::from_secs(20);

impl LocalCluster {
    /// Stops the node, has `banyand recover` make it the only voter without the lost ones, and starts
    /// it again. The `ahead` nodes are stopped meanwhile, and their disks are read. When the node
    /// leads, returns what `banyand recover --json` has printed.
    ///
    /// # Errors
    /// [`ClusterError::Recover`] with what `banyand` said against it; the node runs again then, too. [`ClusterError`] as for other starts and stops.
    pub async fn begin_anew(
        &mut self,
        node: &str,
        lost: &[String],
        ahead: &[String],
    ) -> Result<String, ClusterError> {
        self.expect_here(node)?;
        let stopped = [&[node.to_owned()], ahead].concat();
        self.will_end(&stopped)?;
        self.stop_nodes(&stopped, STOPPED_WITHIN).await?;
        let recovered = self.recover(node, lost, ahead);
        if recovered.is_ok() {
            let lost = lost.iter().filter_map(|name| self.node_id(name));
            let lost: Vec<u64> = lost.map(NodeId::get).collect();
            self.lost.extend(lost);
            self.write_state()?;
        }
        for name in &stopped {
            self.start_node(name)?;
        }
        self.wait_answering(&stopped, self.ready_within).await?;
        let report = recovered?;
        self.wait_leading(node, self.ready_within).await?;
        Ok(report)
    }

    /// Has `banyand recover` write to the data of a node that does not run.
    pub(super) fn recover(
        &self,
        node: &str,
        lost: &[String],
        disks: &[String],
    ) -> Result<String, ClusterError> {
        let disks = disks.iter().map(|it| self.layout.node_config(it));
        let recovered = Command::new(&self.banyand)
            .arg("recover")
            .arg("--config")
            .arg(self.layout.node_config(node))
            .args(["--lost", &lost.join(",")])
            .args(["--confirm", self.topology.cluster(), "--json"])
            .args(disks.flat_map(|it| ["--disk".into(), it]))
            .output();
        let said = match recovered {
            Ok(output) if output.status.success() => {
                return Ok(String::from_utf8_lossy(&output.stdout).into());
            }
            Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
            Err(error) => error.to_string(),
        };
        let node = node.to_owned();
        Err(ClusterError::Recover { node, said })
    }

    /// Refuses a cluster whose data directories are on other machines.
    pub(super) fn expect_here(&self, node: &str) -> Result<(), ClusterError> {
        if !self.is_remote() {
            return Ok(());
        }
        let said = "it runs on another machine: run `banyand recover` there".to_owned();
        let node = node.to_owned();
        Err(ClusterError::Recover { node, said })
    }
}
