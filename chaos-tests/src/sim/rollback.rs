//! Voters return from old copies of their disks, and form a majority with voters that missed a
//! write. The write is then lost, which nothing can prevent. But every node that applied it must
//! stop, and must not rejoin with different data.

use std::{sync::Arc, time::Duration};

use openraft_rt::AsyncRuntime as _;

use super::{
    clients::{self, Book},
    invariants::Invariant,
    nation::Nation,
    node::Node,
    runtime::{Simulated, now},
};

const POLL: Duration = Duration::from_millis(100);

/// Ends a run whose nodes have converged.
///
/// # Errors
/// The rollback could not be staged.
pub async fn stage(
    nation: &Nation,
    seed: u64,
    known: &Book,
    within: Duration,
) -> Result<(), String> {
    let (leader, registry) = nation.led(within).await.ok_or("nobody leads")?;
    let status = registry.status();
    drop(registry);
    let members = Vec::from_iter(status.members.keys().filter_map(|id| nation.node(id.get())));
    let mut followers = members.clone();
    followers.retain(|it| status.members[&it.member.node].votes && it.id() != leader.id());
    let voters = followers.len() + 1;
    let majority = voters / 2 + 1;
    followers.rotate_left(seed as usize % (voters - 1));
    // These form the later majority. The first of them miss the write, and the others forget it.
    let (missing, forgetting) = followers[..majority].split_at(voters - majority);

    let mut copies = Vec::new();
    for node in missing.iter().chain(forgetting) {
        node.kill();
        copies.push(node.machine.copy());
    }
    for node in forgetting {
        node.start();
    }
    let ends = followers[..majority]
        .iter()
        .map(|it| it.machine.log(|log| log.last()));
    let fork = ends.max().flatten().unwrap_or(0);
    clients::writes(nation, seed ^ 0x0b_acc0, known, within).await?;
    Simulated::sleep(Duration::from_secs(2)).await;

    let later = Vec::from_iter(followers[..majority].iter().map(|it| it.id()));
    let mut others = members;
    others.retain(|it| !later.contains(&it.id()));
    nation.cut(
        &later,
        &Vec::from_iter(others.iter().map(|it| it.id())),
        true,
    );
    nation.observer().forks();
    for (at, (node, copy)) in missing.iter().chain(forgetting).zip(copies).enumerate() {
        // A node that should miss the write may have been restarted. It must then forget it too.
        if at < missing.len() && !node.is_up() {
            continue;
        }
        node.kill();
        node.machine.roll_back(copy);
        nation.observer().fault("voter rolled back", &[node.id()]);
    }
    // A heartbeat that is still in flight would tell the new majority of the lost commit. Its
    // nodes would then stop too, which is safe but leaves nothing to check.
    Simulated::sleep(Duration::from_secs(1)).await;
    for node in missing.iter().chain(forgetting) {
        node.start();
    }
    // If both sides elected a leader in one term, either could win. The new majority must be later.
    let old_term = others
        .iter()
        .filter_map(|it| it.status())
        .map(|it| it.term)
        .max();
    let term_of = |node: &Arc<Node>| node.machine.state().applied().map(|it| it.position.term);
    let has_moved_on = || {
        followers[..majority]
            .iter()
            .all(|it| term_of(it) > old_term)
    };
    let until = now() + within;
    while !wait(Duration::from_secs(5), has_moved_on).await {
        if now() > until {
            return Err("the rolled-back majority elected no leader".into());
        }
        let follower = followers[..majority].iter().find(|it| !it.leads());
        if let Some(registry) = follower.and_then(|it| it.registry()) {
            let _stopped = registry.raft().trigger().elect(false).await;
        }
    }

    others.retain(|it| it.machine.state().index() > fork);
    others.iter().for_each(|it| it.excuse(true));
    nation.net().heal_all();
    if wait(within, || others.iter().all(|it| !it.is_up())).await {
        nation.observer().sometimes("a diverged node stopped");
    }
    for node in others.iter().filter(|it| it.is_up()) {
        let what = format!(
            "node {} runs with entries after {fork} that the cluster has lost",
            node.id()
        );
        nation
            .observer()
            .violated(Invariant::DivergedNodesStop, what);
    }
    Ok(())
}

async fn wait(within: Duration, holds: impl Fn() -> bool) -> bool {
    let until = now() + within;
    while !holds() && now() < until {
        Simulated::sleep(POLL).await;
    }
    holds()
}
