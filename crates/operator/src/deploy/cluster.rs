//! Asks the running nodes for their status and their leader, wherever they listen now.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banyan_client::Client;
use banyan_topology::survival::majority;
use banyan_topology::{Node, Topology};
use banyan_wire::forecast::effect;
use banyan_wire::v1::{
    Certainty, ClusterService, GetOverviewRequest, MemberStatus, StatusResponse,
};
use futures::future::{join_all, select_ok};

use super::hosts::Hosts;
use crate::cluster::{access, wait_for};

/// For an election, or for the probes to see that a restarted voter is back.
pub(super) const SETTLE: Duration = Duration::from_secs(30);
const STATUS_WITHIN: Duration = Duration::from_secs(3);
/// The leader has heard a member that serves within this time.
const HEARD_WITHIN_MS: u64 = 3_000;
const NO_LEADER: &str = "the cluster has no leader";

/// What the nodes said at one time.
#[derive(Debug, Default)]
pub(super) struct Members {
    pub(super) leader: Option<StatusResponse>,
    pub(super) statuses: BTreeMap<String, StatusResponse>,
    /// The feature level that the stored data needs, if the leader tells it.
    pub(super) level: Option<u32>,
}

impl Members {
    pub(super) fn of(&self, node: &Node) -> Option<&StatusResponse> {
        self.statuses.get(node.name())
    }

    /// Whether the leader heard this member.
    pub(super) fn is_working(&self, id: u64) -> bool {
        self.leader.as_ref().is_some_and(|it| is_heard(it, id))
    }

    /// The newest membership that any node knows.
    pub(super) fn list(&self) -> &[MemberStatus] {
        let newest = self.statuses.values().max_by_key(|it| it.applied_index);
        self.leader
            .as_ref()
            .or(newest)
            .map_or(&[], |it| &it.members)
    }

    /// The topology with each member's client endpoint as the cluster knows it.
    pub(super) fn in_service(&self, topology: &Topology) -> Option<Topology> {
        let (mut hosts, mut ports) = (BTreeMap::new(), BTreeMap::new());
        for node in topology.nodes() {
            let Some(member) = self.list().iter().find(|it| it.node_id == node.id().get()) else {
                continue;
            };
            let (host, port) = client_address(member)?;
            hosts.insert(node.id(), host.to_owned());
            ports.insert(
                node.id(),
                banyan_topology::Ports {
                    client: port,
                    ..node.ports()
                },
            );
        }
        topology.with_hosts(&hosts).ok()?.with_ports(&ports).ok()
    }

    /// The host on which to disable a removed member's unit. `None` if a successor has its name:
    /// that may be the same unit, even at another address.
    pub(super) fn vacated_host(&self, id: u64, topology: &Topology) -> Option<&str> {
        let member = self.list().iter().find(|it| it.node_id == id)?;
        let (host, _) = client_address(member)?;
        topology
            .nodes()
            .iter()
            .all(|it| it.name() != member.node)
            .then_some(host)
    }
}

fn client_address(member: &MemberStatus) -> Option<(&str, u16)> {
    let endpoint = member.client_endpoint.trim_start_matches("https://");
    let (host, port) = endpoint.rsplit_once(':')?;
    Some((host.trim_matches(['[', ']']), port.parse().ok()?))
}

pub(super) struct Cluster<'a> {
    pub(super) client: Client,
    topology: &'a Topology,
    /// By node ID. A node whose address is being changed is at its old or its new endpoint.
    endpoints: RefCell<BTreeMap<u64, BTreeSet<String>>>,
}

impl<'a> Cluster<'a> {
    pub(super) fn new(client: Client, topology: &'a Topology, hosts: &Hosts) -> Self {
        let endpoints = topology.nodes().iter().map(|node| {
            let installed = hosts[node.name()]
                .as_ref()
                .ok()
                .and_then(|it| it.topology());
            let old = installed.as_ref().and_then(|it| it.node_by_id(node.id()));
            let urls = old
                .into_iter()
                .chain([node])
                .map(|it| format!("https://{}", it.client_endpoint()));
            (node.id().get(), urls.collect())
        });
        let endpoints = RefCell::new(endpoints.collect());
        Self {
            client,
            topology,
            endpoints,
        }
    }

    pub(super) async fn members(&self) -> Members {
        let asked = self
            .topology
            .nodes()
            .iter()
            .map(|it| self.status(it.id().get()));
        let statuses = join_all(asked).await.into_iter().flatten();
        let statuses = statuses.map(|it| (it.node.clone(), it)).collect();
        let mut members = Members {
            statuses,
            ..Members::default()
        };
        if !members.list().is_empty() {
            members.leader = self.wait_for_leader(3 * STATUS_WITHIN).await.ok();
        }
        if let Some(leader) = &members.leader {
            let upgrade = self.client.upgrade_status(&leader.leader_endpoint).await;
            let progress = upgrade.ok().and_then(|it| it.answer.progress);
            members.level = progress.map(|it| it.level + u32::from(it.migrating));
        }
        members
    }

    /// If the node leads, `leader_endpoint` is the endpoint at which it responded.
    pub(super) async fn status(&self, id: u64) -> Result<StatusResponse, String> {
        let endpoints = self.endpoints.borrow().get(&id).cloned();
        let asked = endpoints
            .ok_or("its address is unknown")?
            .into_iter()
            .map(|endpoint| {
                Box::pin(async move {
                    let read =
                        tokio::time::timeout(STATUS_WITHIN, self.client.status(&endpoint)).await;
                    let read = read.map_err(|_| "it does not respond")?;
                    let mut status = read.map_err(|error| access::reason(&error))?.answer;
                    if status.node_id != id {
                        return Err(format!("node {} responds at {endpoint}", status.node_id));
                    }
                    if status.role == "leader" {
                        status.leader_endpoint = endpoint;
                    }
                    Ok(status)
                })
            });
        let status = select_ok(asked).await?.0;
        for member in &status.members {
            let mut endpoints = self.endpoints.borrow_mut();
            endpoints
                .entry(member.node_id)
                .or_default()
                .insert(member.client_endpoint.clone());
        }
        Ok(status)
    }

    /// The status of the leader, which need not be in the topology, if a majority follows it.
    pub(super) async fn leader(&self) -> Result<StatusResponse, String> {
        let asked = self.topology.voters().map(|node| {
            Box::pin(async {
                let mut found = self.status(node.id().get()).await.map_err(drop)?;
                if found.role != "leader" {
                    found = self.status(found.leader_id).await.map_err(drop)?;
                }
                let following = voters(&found).filter(|it| is_heard(&found, *it)).count();
                let leads = found.role == "leader" && following >= majority(voters(&found).count());
                leads.then_some(found).ok_or(())
            })
        });
        select_ok(asked)
            .await
            .map(|it| it.0)
            .map_err(|()| NO_LEADER.into())
    }

    pub(super) async fn wait_for_leader(&self, wait: Duration) -> Result<StatusResponse, String> {
        let found = wait_for::condition("a leader", wait, async || self.leader().await);
        found.await.map_err(|_| NO_LEADER.into())
    }

    /// Fails, with the cause, unless writes would continue without this voter.
    pub(super) async fn can_spare(&self, id: u64) -> Result<(), String> {
        let leader = self.leader().await?;
        let all = voters(&leader).count();
        let others = voters(&leader).filter(|it| *it != id && is_heard(&leader, *it));
        let (others, needed) = (others.count(), majority(all));
        if others < needed {
            return Err(format!(
                "{others} of {all} voters would remain, and {needed} are needed"
            ));
        }
        if !is_heard(&leader, id) {
            return Ok(());
        }
        let request = GetOverviewRequest {
            at_leader: true,
            lost_node_ids: vec![id],
            ..Default::default()
        };
        let overview = self
            .client
            .get_overview(Some(&leader.leader_endpoint), request)
            .await;
        let loss = overview
            .map_err(|error| access::reason(&error))?
            .answer
            .loss;
        let mut stops = loss.iter().flat_map(|it| &it.stops);
        let stop = stops.find(|it| {
            it.service() == ClusterService::Writes && it.certainty() != Certainty::Unknown
        });
        stop.map_or(Ok(()), |it| Err(format!("losing it {}", effect(it))))
    }
}

fn voters(status: &StatusResponse) -> impl Iterator<Item = u64> {
    let voters = status.members.iter().filter(|it| it.membership == "voter");
    voters.map(|it| it.node_id)
}

pub(super) fn is_heard(leader: &StatusResponse, id: u64) -> bool {
    let mut members = leader.members.iter().filter(|it| it.node_id == id);
    id == leader.node_id
        || members.any(|it| it.acknowledged_known && it.acknowledged_ms_ago < HEARD_WITHIN_MS)
}
