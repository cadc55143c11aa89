//! The `log-check` job of a simulated node. It makes the production decisions, but its calls to
//! peers take no time.

use std::{future::ready, sync::Arc, time::Duration};

use banyan_consensus::{Member, Witnesses};
use banyan_wire::internal_v1::{HashEntryReply, HashEntryRequest};
use openraft_rt::AsyncRuntime as _;

use super::{nation::Nation, node::Node, runtime::Simulated};

pub(super) const PERIOD: Duration = Duration::from_secs(5);

/// Runs the job until the node's current process ends.
pub(super) fn start(nation: &Nation, node: &Arc<Node>) {
    node.spawn(run(nation.clone(), Arc::clone(node)));
}

async fn run(nation: Nation, node: Arc<Node>) {
    let (registry, rollbacks) = loop {
        match node.registry().zip(node.rollbacks()) {
            Some(started) => break started,
            None => Simulated::sleep(Duration::from_millis(1)).await,
        }
    };
    let reach = |peer: Member| {
        let peer = nation.node(peer.node.get());
        peer.filter(|peer| !nation.net().is_cut(node.id(), peer.id()))
    };
    let probe = |rival: Member| {
        let rival = reach(rival).and_then(|it| it.registry());
        ready(rival.is_some_and(|it| it.has_quorum()))
    };
    let read = |index| Ok(node.machine.log(|log| log.entry(index).cloned()));
    let own = |request| ready(Ok(hash_own(&node, request).unwrap_or_default()));
    let ask = |leader, request| ready(Ok(reach(leader).and_then(|it| hash_entry(&it, request))));
    let mut witnesses = Witnesses::new(registry.status().witness());
    loop {
        Simulated::sleep(PERIOD).await;
        rollbacks.check_rival(&registry, probe).await;
        if rollbacks.must_stop() {
            return node.stop_diverged("a rival leader revealed a fork");
        }
        let compare = |witness| rollbacks.check_witness(&registry, witness, read, own, ask);
        let next = registry.status().witness();
        let _infallible = witnesses.check(next, compare).await;
        if rollbacks.must_stop() {
            return node.stop_diverged("an entry's content revealed a fork");
        }
    }
}

fn hash_entry(leader: &Node, request: HashEntryRequest) -> Option<HashEntryReply> {
    let is_current = leader.leads() && leader.status()?.term >= request.term;
    hash_own(leader, request).filter(|_| is_current)
}

fn hash_own(node: &Node, request: HashEntryRequest) -> Option<HashEntryReply> {
    let (applied, rollbacks) = (node.status()?.applied, node.rollbacks()?);
    node.machine.log(|log| {
        let read = |index| Ok(log.entry(index).cloned());
        let mut reply = rollbacks.hashes.reply(request, applied, read).ok()?;
        reply.purged = log.purged() >= Some(request.index);
        Some(reply)
    })
}
