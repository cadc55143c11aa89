//! Voters return from old copies of their disks, and form a majority with voters that missed a
//! write. Either side of the fork may win. A node must stop exactly when its applied entries differ
//! from the leader's.

use std::{sync::Arc, time::Duration};

use banyan_consensus::lacks_committed_entry;
use openraft_rt::AsyncRuntime as _;
use rand::{RngExt as _, SeedableRng as _, seq::IndexedRandom as _, seq::SliceRandom as _};
use rand_chacha::ChaCha8Rng;

use super::{
    afterwards::stands,
    clients::{self, Book},
    invariants::Invariant,
    log_check,
    nation::Nation,
    network::Link,
    node::Node,
    runtime::{Simulated, now},
};

const POLL: Duration = Duration::from_millis(100);

/// Ends a run whose nodes have converged.
///
/// # Errors
/// The rollback could not be staged, or a majority that should serve does not.
pub async fn stage(
    nation: &Nation,
    seed: u64,
    known: &Book,
    within: Duration,
) -> Result<(), String> {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    rng.set_stream(0x0b_acc0);
    let (leader, registry) = nation.led(within).await.ok_or("nobody leads")?;
    let status = registry.status();
    drop(registry);
    let members = Vec::from_iter(status.members.keys().filter_map(|id| nation.node(id.get())));
    let mut voters = members.clone();
    voters.retain(|it| status.members[&it.member.node].votes);
    voters.shuffle(&mut rng);
    voters.sort_by_key(|it| it.id() == leader.id());
    let mut scenario = Scenario {
        nation,
        known,
        within,
        rng,
        members: &members,
        voters: &voters,
        majority: &voters[..=voters.len() / 2],
    };
    scenario.fork().await?;
    scenario.run_apart().await?;
    nation.net().heal_all();
    scenario.check(leader).await
}

struct Scenario<'a> {
    nation: &'a Nation,
    known: &'a Book,
    within: Duration,
    rng: ChaCha8Rng,
    members: &'a [Arc<Node>],
    voters: &'a [Arc<Node>],
    /// The first voters. Some of them miss the write, and the rest forget it.
    majority: &'a [Arc<Node>],
}

impl Scenario<'_> {
    /// Commits a write, then cuts the majority off and restarts it without that write.
    async fn fork(&mut self) -> Result<(), String> {
        let (nation, majority) = (self.nation, self.majority);
        let (missing, forgetting) = majority.split_at(self.voters.len() - majority.len());
        majority.iter().for_each(|it| it.kill());
        let disks = Vec::from_iter(forgetting.iter().map(|it| it.machine.copy()));
        let history = nation.observer().copy_history();
        forgetting.iter().for_each(Node::start);
        for node in self.members {
            node.excuse(false);
            log_check::start(nation, node);
        }
        // The majority forgets these terms, and may use them again.
        for _ in 0..self.rng.random_range(0..3) {
            let to = self.voters[missing.len()..].choose(&mut self.rng);
            Simulated::sleep(Duration::from_secs(1)).await;
            if let (Some(to), Some((_, leader))) = (to, nation.leader()) {
                let _may_fail = leader.transfer_leader(to.member.node, self.within).await;
            }
        }
        self.write().await?;
        if self.rng.random_bool(0.5) {
            self.delay_links(forgetting, missing);
        }
        Simulated::sleep(Duration::from_secs(2)).await;

        let inside = Vec::from_iter(majority.iter().map(|it| it.id()));
        let mut outside = Vec::from_iter(self.members.iter().map(|it| it.id()));
        outside.retain(|id| !inside.contains(id));
        nation.cut(&inside, &outside, true);
        nation.net().reset_links();
        for (node, disk) in forgetting.iter().zip(disks) {
            node.kill();
            node.machine.roll_back(disk);
            nation.observer().fault("voter rolled back", &[node.id()]);
        }
        nation.observer().roll_back(&inside, history);
        for node in majority {
            node.start();
            log_check::start(nation, node);
        }
        Ok(())
    }

    /// Keeps heartbeats in flight, so that a restarted voter may hear of the write that it missed.
    fn delay_links(&self, senders: &[Arc<Node>], receivers: &[Arc<Node>]) {
        let plan = self.nation.plan();
        let delay = plan.settings.timing.heartbeat;
        let link = Link {
            delay_min: delay,
            delay_max: delay,
            ..plan.link
        };
        for from in senders {
            for to in receivers {
                self.nation.net().set_link(from.id(), to.id(), link);
            }
        }
    }

    /// Lets the majority elect a leader and write its own entries.
    async fn run_apart(&mut self) -> Result<(), String> {
        let (majority, observer) = (self.majority, self.nation.observer());
        let knows = |node: &Arc<Node>| {
            let registry = node.registry();
            registry.is_some_and(|it| lacks_committed_entry(it.raft()))
        };
        Simulated::sleep(POLL).await;
        if majority.iter().any(knows) {
            observer.sometimes("a voter knew of the write that it missed");
        }
        Simulated::sleep(log_check::PERIOD).await;
        // Such a voter does not campaign, so the majority may stay without a leader.
        if !majority.iter().any(knows) {
            for _ in 0..self.rng.random_range(0..4) {
                self.write().await?;
            }
        }
        Ok(())
    }

    /// Judges each node against the last leader, which may have lost its quorum by then.
    async fn check(&mut self, mut leader: Arc<Node>) -> Result<(), String> {
        let (nation, observer) = (self.nation, self.nation.observer());
        let until = now() + 3 * log_check::PERIOD;
        while now() < until {
            Simulated::sleep(POLL).await;
            leader = nation.leader().map_or(leader, |(node, _)| node);
        }
        for node in self.members {
            let (id, leader) = (node.id(), leader.id());
            let what = match (observer.first_difference(id, leader), node.is_up()) {
                (None, true) => continue,
                (Some(_), false) => {
                    observer.sometimes("a diverged node stopped");
                    continue;
                }
                (None, false) => format!("node {id} stopped, but agrees with leader {leader}"),
                (Some(at), true) => format!("node {id} differs from leader {leader} at {at}"),
            };
            let what = format!("{what}: {}", stands(nation));
            observer.violated(Invariant::DivergedNodesStop, what);
        }
        let serves = |it: &&Arc<Node>| it.is_up() && !lacks_acknowledged_entry(it, &leader);
        if self.voters.iter().filter(serves).count() >= self.majority.len() {
            self.write().await?;
        }
        Ok(())
    }

    async fn write(&mut self) -> Result<(), String> {
        clients::writes(self.nation, self.rng.random(), self.known, self.within).await
    }
}

/// Whether a node has lost an entry that it acknowledged to this leader. The gRPC server, which is
/// not simulated, stops such a node at the next heartbeat.
fn lacks_acknowledged_entry(node: &Node, leader: &Node) -> bool {
    let status = leader.status();
    let matched = status.and_then(|it| it.members.get(&node.member.node)?.matched);
    node.machine.log(|log| matched > log.last())
}
