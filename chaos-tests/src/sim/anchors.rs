//! Anchors of access chains that race with commands, crashes and snapshots.
//!
//! Every record counts as one query and every entry is proposed twice, so the integrity check fails
//! if an anchor is applied twice.

use std::time::Duration;

use banyan_wire::internal_v1::{AccessAnchor, AccessAnchors, QueryUsage};
use banyan_wire::record::access::ChainId;
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

use super::nation::Nation;

/// Proposes the next anchor of a random chain at the current leader.
pub(super) fn propose(nation: &Nation, rng: &mut ChaCha8Rng) {
    let Some((leader, registry)) = nation.leader() else {
        return;
    };
    let id = ChainId {
        node: rng.random_range(1..3),
        chain: 1,
    };
    let from = leader
        .machine
        .state()
        .view()
        .access_anchors()
        .unwrap_or_default()
        .of(id)
        .next;
    let answered = rng.random_range(1..100);
    let anchor = AccessAnchor {
        from,
        head: Some(id.at(from + answered, rng.random::<[u8; 32]>().to_vec().into())),
        usage: vec![QueryUsage {
            day: rng.random_range(1..3),
            node: id.node,
            answered,
            ..Default::default()
        }],
    };
    let entry = AccessAnchors {
        anchors: vec![anchor],
        first_day: rng.random_range(0..3),
    };
    leader.spawn(async move {
        for entry in [entry.clone(), entry] {
            let _ = registry.anchor(entry, Duration::from_secs(2)).await;
        }
    });
}
