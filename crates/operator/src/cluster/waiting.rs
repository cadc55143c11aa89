//! Waiting for the nodes of a local cluster: until they answer, agree, are level.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use banyan_client::Client;
use banyan_wire::v1;

use super::{ClusterError, LocalCluster, files};
use crate::cluster::{access, wait_for};

/// What the named nodes say of themselves, by name.
type Statuses = BTreeMap<String, v1::StatusResponse>;

impl LocalCluster {
    /// Waits until the named nodes answer an operator.
    ///
    /// # Errors
    /// [`ClusterError::Elapsed`], or [`ClusterError::Ended`] as soon as one of them has ended.
    pub async fn wait_answering(
        &mut self,
        nodes: &[String],
        deadline: Duration,
    ) -> Result<(), ClusterError> {
        let operator = self.operator()?;
        let what = "a response from every node";
        self.wait_all(&operator, nodes, what, deadline, &|_| Ok(()))
            .await?;
        // They have their data directories by now: one that is gone at a later start must be noticed.
        let unformed = self.unformed.len();
        self.unformed.retain(|name| !nodes.contains(name));
        if self.unformed.len() < unformed {
            self.write_state()?;
        }
        Ok(())
    }

    /// Waits until this node leads.
    ///
    /// # Errors
    /// As [`LocalCluster::wait_answering`].
    pub async fn wait_leading(
        &mut self,
        node: &str,
        deadline: Duration,
    ) -> Result<(), ClusterError> {
        let operator = self.operator()?;
        let one = [node.to_owned()];
        self.wait_all(&operator, &one, "leadership", deadline, &|statuses| {
            let other = statuses.values().find(|status| status.role != "leader");
            other.map_or(Ok(()), |status| {
                Err(format!("{} is a {}", status.node, status.role))
            })
        })
        .await
    }

    /// Waits until all named nodes agree on the leader, which has heard them if it is one of them, and every one has applied what the furthest of them
    /// has committed.
    ///
    /// # Errors
    /// As [`LocalCluster::wait_answering`].
    pub async fn wait_caught_up(
        &mut self,
        nodes: &[String],
        deadline: Duration,
    ) -> Result<u64, ClusterError> {
        let operator = self.operator()?;
        let end = Instant::now() + deadline;
        let what = "agreement on one leader";
        self.wait_all(&operator, nodes, what, deadline, &one_leader)
            .await?;
        let statuses = access::status_of_all(&operator, nodes).await;
        let furthest = statuses
            .values()
            .filter_map(|status| status.as_ref().ok())
            .map(|status| status.applied_index.max(status.committed_index))
            .max()
            .unwrap_or(0);
        let left = end.saturating_duration_since(Instant::now());
        self.wait_applied(nodes, furthest, left).await?;
        Ok(furthest)
    }

    /// Waits until every named node has applied a position.
    ///
    /// # Errors
    /// As [`LocalCluster::wait_answering`].
    pub async fn wait_applied(
        &mut self,
        nodes: &[String],
        position: u64,
        deadline: Duration,
    ) -> Result<(), ClusterError> {
        let operator = self.operator()?;
        let what = format!("applying position {position} on every node");
        self.wait_all(&operator, nodes, &what, deadline, &|statuses| {
            let behind = |status: &&v1::StatusResponse| status.applied_index < position;
            statuses.values().find(behind).map_or(Ok(()), |status| {
                Err(format!(
                    "{} has applied {}",
                    status.node, status.applied_index
                ))
            })
        })
        .await
    }

    async fn wait_all(
        &mut self,
        operator: &Client,
        nodes: &[String],
        what: &str,
        deadline: Duration,
        holds: &(dyn Fn(&Statuses) -> Result<(), String> + Sync),
    ) -> Result<(), ClusterError> {
        let mut ended = None;
        let waited = wait_for::condition(what, deadline, async || {
            ended = self.first_ended(nodes);
            if ended.is_some() {
                return Ok(());
            }
            let answers = access::status_of_all(operator, nodes).await.into_iter();
            let statuses: Result<Statuses, String> = answers
                .map(|(name, status)| match status {
                    Ok(status) => Ok((name, status)),
                    Err(reason) => Err(format!("{name}: {reason}")),
                })
                .collect();
            holds(&statuses?)
        })
        .await;
        match ended {
            Some((node, how)) => {
                let log = self.layout.node_log(&node);
                let tail = files::tail(&log);
                Err(ClusterError::Ended {
                    node,
                    how,
                    log,
                    tail,
                })
            }
            None => Ok(waited?),
        }
    }

    fn first_ended(&mut self, nodes: &[String]) -> Option<(String, String)> {
        nodes.iter().find_map(|name| {
            let how = self.ended_with(name)?;
            Some((name.clone(), how))
        })
    }
}

/// A node remembers a leader that is gone until it hears the next one, and a leader counts on none that it has not heard.
fn one_leader(statuses: &Statuses) -> Result<(), String> {
    let mut known = None;
    for status in statuses.values() {
        if status.leader_id == 0 {
            return Err(format!("{} knows no leader", status.node));
        }
        let first = known.get_or_insert(status);
        if status.leader_id != first.leader_id {
            return Err(format!(
                "{} and {} follow different leaders",
                first.node, status.node
            ));
        }
    }
    let leader = statuses
        .values()
        .find(|status| status.leader_id == status.node_id);
    let unheard = leader.and_then(|leader| {
        let mut members = leader.members.iter();
        members.find(|member| {
            let named = member.node != leader.node && statuses.contains_key(&member.node);
            named && !member.acknowledged_known
        })
    });
    unheard.map_or(Ok(()), |member| {
        Err(format!("the leader has not heard from {}", member.node))
    })
}
