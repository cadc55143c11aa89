//! Lets a drill run without the learners that are offline.

use std::time::{Duration, Instant};

use banyan_topology::Topology;
use banyan_wire::v1::StatusResponse;

use super::{ClusterError, LocalCluster, access};

/// A member that the leader has not heard for this long is cut off.
const SILENCE: Duration = Duration::from_secs(5);
/// A learner that lacks more entries is still catching up after an outage.
const BEHIND_MAX: u64 = 10_000;
/// How often a wait looks for learners that have gone.
const LOOK_EVERY: Duration = Duration::from_secs(10);

/// The learners that the topology leaves out during a drill.
#[derive(Debug)]
pub(super) struct Absence {
    nodes: Vec<String>,
    whole: Topology,
}

impl LocalCluster {
    /// The learners that are left out.
    pub fn absent(&self) -> &[String] {
        self.absence.as_ref().map_or(&[], |it| &it.nodes)
    }

    /// The topology with them.
    pub fn whole_topology(&self) -> &Topology {
        self.absence.as_ref().map_or(&self.topology, |it| &it.whole)
    }

    /// Leaves out exactly the learners that now are stopped, cut off, far behind or out of reach.
    pub async fn leave_out_absent(&mut self) -> Result<(), ClusterError> {
        if let Some(absence) = self.absence.take() {
            self.topology = absence.whole;
        }
        let running = self.running();
        let gone = self.gone(BEHIND_MAX, |node| running.iter().any(|it| it == node));
        let gone = gone.await?;
        self.leave_out(gone);
        Ok(())
    }

    /// Waits until all nodes have caught up. A learner on another machine whose host or line fails
    /// meanwhile is left out, unless it is `required`. One that has crashed is not.
    pub async fn wait_present(
        &mut self,
        required: &[String],
        deadline: Duration,
    ) -> Result<u64, ClusterError> {
        let end = Instant::now() + deadline;
        loop {
            let left = end.saturating_duration_since(Instant::now());
            let is_last = !self.is_remote() || left < 2 * LOOK_EVERY;
            let wait = if is_last { left } else { LOOK_EVERY };
            match self.wait_caught_up(&self.node_names(), wait).await {
                Err(ClusterError::Elapsed(_)) if !is_last => {}
                result => return result,
            }
            let mut gone = self.gone(u64::MAX, |_| true).await?;
            let states = self.remote_states(&gone);
            gone.retain(|it| !required.contains(it) && states.get(it) != Some(&Some(false)));
            self.leave_out(gone);
        }
    }

    async fn gone(
        &self,
        behind_max: u64,
        runs: impl Fn(&str) -> bool,
    ) -> Result<Vec<String>, ClusterError> {
        let statuses = access::status_of_all(&self.operator()?, &self.nodes_left()).await;
        let Some(leader) = access::leader(statuses.values().flatten()) else {
            return Ok(Vec::new());
        };
        let is_current = |status: &StatusResponse| {
            leader.committed_index.saturating_sub(status.applied_index) <= behind_max
        };
        let is_gone = |name: &&str| {
            let member = leader.members.iter().find(|it| it.node == *name);
            let is_heard = member.is_some_and(|it| {
                it.acknowledged_known && Duration::from_millis(it.acknowledged_ms_ago) < SILENCE
            });
            let Some(status) = statuses.get(*name) else {
                return false;
            };
            member.is_none_or(|it| it.membership != "voter")
                && !(is_heard && runs(name) && status.as_ref().is_ok_and(is_current))
        };
        let learners = self.topology.learners().map(|it| it.name());
        Ok(learners.filter(is_gone).map(str::to_owned).collect())
    }

    fn leave_out(&mut self, nodes: Vec<String>) {
        let absence = self.absence.get_or_insert_with(|| Absence {
            nodes: Vec::new(),
            whole: self.topology.clone(),
        });
        absence.nodes.extend(nodes);
        self.topology = absence.whole.clone().without_learners(&absence.nodes);
    }
}
