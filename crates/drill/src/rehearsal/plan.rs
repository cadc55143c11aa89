//! Predicts the effect of a scenario before it runs.

use std::collections::BTreeSet;

use banyan_topology::SurvivalGoal;
use banyan_topology::survival::majority;
use banyan_wire::v1;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::cluster::{ClusterError, LocalCluster, NodeState};
use crate::rehearsal::scenario::Scenario;

/// What is done to which nodes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "does", content = "to", rename_all = "snake_case")]
pub enum Strike {
    /// SIGKILL to all of them at one moment.
    Kill(Vec<String>),
    /// SIGSTOP to all of them at one moment. They are killed before they start again.
    Freeze(Vec<String>),
    /// They run on; they and all others hear nothing of each other.
    Cut(Vec<String>),
    /// Leadership goes to this voter.
    Lead(String),
    /// Each is stopped in order and started again, one after the other; the leader last.
    Restart(Vec<String>),
    /// Its disk takes longer for each sync.
    Slow(String),
    /// Its disk takes ten seconds for each sync.
    Stall(String),
    /// Its disk is full: it pauses, and resumes when there is room.
    Fill(String),
}

impl Strike {
    /// Who is killed, frozen, cut off or stopped by its disk, all at one moment; none where nobody is.
    pub fn away(&self) -> Option<&[String]> {
        match self {
            Strike::Kill(nodes) | Strike::Freeze(nodes) | Strike::Cut(nodes) => Some(nodes),
            Strike::Fill(node) => Some(std::slice::from_ref(node)),
            Strike::Lead(_) | Strike::Restart(_) | Strike::Slow(_) | Strike::Stall(_) => None,
        }
    }
}

/// A scenario for one cluster as it stands.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
pub struct Plan {
    /// Name of the scenario, for instance `site-down`.
    pub scenario: String,
    /// The site that is lost or cut off, if it is a site.
    #[schemars(skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// [`Plan::damage`] takes its place where there is one.
    #[serde(deserialize_with = "super::damage::read_strike")]
    #[schemars(with = "super::damage::JsonStrike", description = "The fault.")]
    pub strike: Strike,
    pub voters: usize,
    /// Voters that stay, or stay together, at the worst moment.
    pub voters_left: usize,
    /// Votes that a write needs.
    pub majority: usize,
    /// What the cluster promises to survive: `none`, `node` or `site`.
    pub survival_goal: String,
    /// Whether that promise covers what is done here.
    pub covered: bool,
}

/// Why there is no plan.
#[derive(Debug, thiserror::Error)]
pub enum PlanError {
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    #[error(
        "a drill requires a healthy cluster, but there is no response from {}",
        nodes.join(", ")
    )]
    NotWhole { nodes: Vec<String> },
    #[error(
        "a drill requires a healthy cluster, but this one was recovered without {}: they have to be replaced first",
        nodes.join(", ")
    )]
    Recovered { nodes: Vec<String> },
    #[error("a drill requires a healthy cluster, but no node knows a leader")]
    NoLeader,
    #[error("{node} is not a voter and cannot become leader")]
    NotVoter { node: String },
    #[error("{node} leads already")]
    Leads { node: String },
    #[error("there is no other voter that could lead")]
    NobodyElse,
    #[error("no province has only learners")]
    NoProvince,
    #[error(
        "the site {site} has no command that freezes a node: add `freeze` to its [sites.commands], or update ./control from cluster/control/"
    )]
    CannotFreeze { site: String },
}

impl Plan {
    /// Looks at the cluster and says what the scenario would do to it. Nothing is done.
    ///
    /// # Errors
    /// [`PlanError`]: a node does not run or is not known, or the scenario does not fit the cluster.
    pub async fn make(cluster: &mut LocalCluster, scenario: &Scenario) -> Result<Plan, PlanError> {
        let states = whole(cluster).await?;
        let status = speaker(&states)?;
        let mut members = Members::of(status);
        members
            .learners
            .retain(|it| !cluster.absent().contains(&it.node));
        let strike = members.strike(cluster, scenario);
        let strike = strike.map_err(|error| name_absent(cluster, error))?;
        Ok(members.judge(scenario, strike, cluster.topology().survival_goal()))
    }

    /// The named voter, or one that is missed least: it does not lead, and is at another site than the leader.
    ///
    /// # Errors
    /// As [`Plan::make`].
    pub async fn spare(
        cluster: &mut LocalCluster,
        named: Option<&str>,
    ) -> Result<String, PlanError> {
        let states = whole(cluster).await?;
        let members = Members::of(speaker(&states)?);
        match named {
            Some(node) if members.voters.iter().any(|voter| voter.node == node) => {
                Ok(node.to_owned())
            }
            Some(node) => Err(PlanError::NotVoter {
                node: node.to_owned(),
            }),
            None => members.next_leader(None),
        }
    }

    /// Whether writes stop until the nodes are back: fewer voters stay than a majority.
    pub fn stops_writes(&self) -> bool {
        self.voters_left < self.majority
    }
}

/// Explains a scenario that fails because its target was left out.
fn name_absent(cluster: &LocalCluster, error: PlanError) -> PlanError {
    let is_target = |node: &&String| match &error {
        PlanError::Cluster(ClusterError::NoNode { name }) => name == *node,
        PlanError::Cluster(ClusterError::NoSite { name }) => cluster
            .whole_topology()
            .nodes_at(name)
            .any(|it| it.name() == *node),
        other => matches!(other, PlanError::NoProvince),
    };
    let nodes = Vec::from_iter(cluster.absent().iter().filter(is_target).cloned());
    if nodes.is_empty() {
        error
    } else {
        PlanError::NotWhole { nodes }
    }
}

/// What the nodes say, of a cluster that has all of them.
async fn whole(cluster: &mut LocalCluster) -> Result<Vec<NodeState>, PlanError> {
    let (mut nodes, left) = (cluster.node_names(), cluster.nodes_left());
    nodes.retain(|name| !left.contains(name));
    if !nodes.is_empty() {
        return Err(PlanError::Recovered { nodes });
    }
    Ok(cluster.status().await?)
}

/// The newest word on the cluster, if all of its nodes are there to give one.
fn speaker(states: &[NodeState]) -> Result<&v1::StatusResponse, PlanError> {
    let silent = |state: &&NodeState| !state.running || state.status.is_err();
    let nodes: Vec<String> = states
        .iter()
        .filter(silent)
        .map(|state| state.name.clone())
        .collect();
    if !nodes.is_empty() {
        return Err(PlanError::NotWhole { nodes });
    }
    states
        .iter()
        .filter_map(|state| state.status.as_ref().ok())
        .filter(|status| status.leader_id != 0)
        .max_by_key(|status| status.term)
        .ok_or(PlanError::NoLeader)
}

/// Who votes and who leads.
struct Members<'a> {
    voters: Vec<&'a v1::MemberStatus>,
    learners: Vec<&'a v1::MemberStatus>,
    leader_id: u64,
}

impl Members<'_> {
    fn of(status: &v1::StatusResponse) -> Members<'_> {
        let (voters, learners) = status
            .members
            .iter()
            .partition(|member| member.membership == "voter");
        Members {
            voters,
            learners,
            leader_id: status.leader_id,
        }
    }

    fn strike(&self, cluster: &LocalCluster, scenario: &Scenario) -> Result<Strike, PlanError> {
        Ok(match scenario {
            Scenario::NodeDown { nodes } => {
                let known = cluster.node_names();
                if let Some(name) = nodes.iter().find(|name| !known.contains(name)) {
                    return Err(ClusterError::NoNode { name: name.clone() }.into());
                }
                let nodes: BTreeSet<&String> = nodes.iter().collect();
                Strike::Kill(nodes.into_iter().cloned().collect())
            }
            Scenario::SiteDown { site } => Strike::Kill(cluster.nodes_at(site)?),
            Scenario::SiteSilent { site } => {
                let nodes = cluster.nodes_at(site)?;
                if !cluster.can_freeze(&nodes) {
                    return Err(PlanError::CannotFreeze { site: site.clone() });
                }
                Strike::Freeze(nodes)
            }
            Scenario::Partition { site } => Strike::Cut(cluster.nodes_at(site)?),
            Scenario::ProvinceCutOff { site: Some(site) } => Strike::Cut(cluster.nodes_at(site)?),
            Scenario::ProvinceCutOff { site: None } => {
                let first = self.learners.first().ok_or(PlanError::NoProvince)?;
                Strike::Cut(cluster.nodes_at(&first.site)?)
            }
            Scenario::LeaderTransfer { to } => Strike::Lead(self.next_leader(to.as_deref())?),
            Scenario::RollingRestart => {
                let (leader, followers): (Vec<_>, Vec<_>) = self
                    .voters
                    .iter()
                    .partition(|voter| voter.node_id == self.leader_id);
                let order = self.learners.iter().chain(followers).chain(leader);
                Strike::Restart(order.map(|member| member.node.clone()).collect())
            }
            Scenario::SlowDisk { node } => Strike::Slow(self.or_leader(cluster, node.as_deref())?),
            Scenario::DiskStall { node } => {
                let province = self.learners.first().map(|learner| learner.node.clone());
                Strike::Stall(match (node, province) {
                    (None, Some(province)) => province,
                    (None, None) => self.next_leader(None)?,
                    (Some(node), _) => self.or_leader(cluster, Some(node))?,
                })
            }
            Scenario::DiskFull { node } => Strike::Fill(self.or_leader(cluster, node.as_deref())?),
        })
    }

    /// The named node, or the one that leads.
    fn or_leader(&self, cluster: &LocalCluster, node: Option<&str>) -> Result<String, PlanError> {
        if let Some(name) = node {
            let name = name.to_owned();
            return match cluster.node_id(&name) {
                Some(_) => Ok(name),
                None => Err(ClusterError::NoNode { name }.into()),
            };
        }
        let leader = self
            .voters
            .iter()
            .find(|voter| voter.node_id == self.leader_id);
        leader
            .map(|leader| leader.node.clone())
            .ok_or(PlanError::NoLeader)
    }

    fn next_leader(&self, to: Option<&str>) -> Result<String, PlanError> {
        let leads = |voter: &&&v1::MemberStatus| voter.node_id == self.leader_id;
        let leader = self.voters.iter().find(leads);
        let Some(to) = to else {
            let elsewhere =
                |voter: &&&v1::MemberStatus| leader.is_none_or(|leader| leader.site != voter.site);
            let others = || self.voters.iter().filter(|voter| !leads(voter));
            let next = others().find(elsewhere).or_else(|| others().next());
            return next
                .map(|voter| voter.node.clone())
                .ok_or(PlanError::NobodyElse);
        };
        let node = to.to_owned();
        match self.voters.iter().find(|voter| voter.node == to) {
            None => Err(PlanError::NotVoter { node }),
            Some(voter) if leads(&voter) => Err(PlanError::Leads { node }),
            Some(_) => Ok(node),
        }
    }

    fn judge(&self, scenario: &Scenario, strike: Strike, goal: SurvivalGoal) -> Plan {
        // The voters that are away at one moment.
        let lost: Vec<&&v1::MemberStatus> = match &strike {
            Strike::Kill(nodes) | Strike::Freeze(nodes) | Strike::Cut(nodes) => {
                let lost = |voter: &&&v1::MemberStatus| nodes.contains(&voter.node);
                self.voters.iter().filter(lost).collect()
            }
            Strike::Fill(node) => {
                let lost = |voter: &&&v1::MemberStatus| voter.node == *node;
                self.voters.iter().filter(lost).collect()
            }
            Strike::Restart(_) => self.voters.iter().take(1).collect(),
            Strike::Lead(_) | Strike::Slow(_) | Strike::Stall(_) => Vec::new(),
        };
        let sites: BTreeSet<&str> = lost.iter().map(|voter| voter.site.as_str()).collect();
        let covered = match goal {
            SurvivalGoal::None => lost.is_empty(),
            SurvivalGoal::Node => lost.len() <= 1,
            SurvivalGoal::Site => sites.len() <= 1,
        };
        let site = match scenario {
            Scenario::SiteDown { site }
            | Scenario::SiteSilent { site }
            | Scenario::Partition { site } => Some(site.clone()),
            Scenario::ProvinceCutOff { site } => site.clone(),
            _ => None,
        };
        let others = self.voters.len() - lost.len();
        let voters_left = match &strike {
            // Whichever side has more of them goes on.
            Strike::Cut(_) => others.max(lost.len()),
            _ => others,
        };
        Plan {
            scenario: scenario.kind().name().to_owned(),
            site,
            strike,
            voters: self.voters.len(),
            voters_left,
            majority: majority(self.voters.len()),
            survival_goal: goal.as_str().to_owned(),
            covered,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two voters at the centre, which leads, two at recovery, one elsewhere, one province.
    fn status() -> v1::StatusResponse {
        let nodes = [
            ("central-1", "central", "voter"),
            ("central-2", "central", "voter"),
            ("recovery-1", "recovery", "voter"),
            ("recovery-2", "recovery", "voter"),
            ("da-nang-1", "da-nang", "voter"),
            ("nghe-an-1", "nghe-an", "learner"),
        ];
        let members =
            (1..)
                .zip(nodes)
                .map(|(node_id, (node, site, membership))| v1::MemberStatus {
                    node_id,
                    node: node.to_owned(),
                    site: site.to_owned(),
                    membership: membership.to_owned(),
                    ..v1::MemberStatus::default()
                });
        v1::StatusResponse {
            members: members.collect(),
            leader_id: 1,
            ..v1::StatusResponse::default()
        }
    }

    fn kill(nodes: &[&str], goal: SurvivalGoal) -> Plan {
        let nodes: Vec<String> = nodes.iter().map(|node| (*node).to_owned()).collect();
        let scenario = Scenario::NodeDown {
            nodes: nodes.clone(),
        };
        Members::of(&status()).judge(&scenario, Strike::Kill(nodes), goal)
    }

    #[test]
    fn a_loss_is_held_against_the_majority_and_against_the_goal() {
        let site = kill(&["central-1", "central-2"], SurvivalGoal::Site);
        assert_eq!((site.voters_left, site.majority), (3, 3));
        assert!(site.covered && !site.stops_writes());

        let two_sites = kill(&["central-1", "recovery-1"], SurvivalGoal::Site);
        assert!(!two_sites.covered && !two_sites.stops_writes());

        let three = kill(&["central-1", "central-2", "da-nang-1"], SurvivalGoal::Site);
        assert!(!three.covered && three.stops_writes());

        let province = kill(&["nghe-an-1"], SurvivalGoal::None);
        assert!(province.covered && province.voters_left == 5);
        assert!(!kill(&["da-nang-1"], SurvivalGoal::None).covered);
        assert!(!kill(&["central-1", "central-2"], SurvivalGoal::Node).covered);
    }

    #[test]
    fn leadership_goes_to_another_site_unless_somebody_is_named() {
        let status = status();
        let members = Members::of(&status);
        assert_eq!(members.next_leader(None).unwrap(), "recovery-1");
        assert_eq!(members.next_leader(Some("central-2")).unwrap(), "central-2");
        for (named, refused) in [
            ("central-1", "central-1 leads already"),
            (
                "nghe-an-1",
                "nghe-an-1 is not a voter and cannot become leader",
            ),
        ] {
            let error = members.next_leader(Some(named)).unwrap_err();
            assert_eq!(error.to_string(), refused);
        }
    }
}
