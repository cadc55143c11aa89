//! Changes to the cluster's facts that race with membership changes, crashes and snapshots.
//!
//! In the end, all replicas must hold the same facts.

use std::time::Duration;

use banyan_wire::internal_v1::{ClusterFacts, MemberSite};
use banyan_wire::v1::BackupTarget;
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

use super::nation::Nation;

/// Proposes a site for a random node, and sometimes a repository, at the current leader.
pub(super) fn propose(nation: &Nation, rng: &mut ChaCha8Rng) {
    let Some((leader, registry)) = nation.leader() else {
        return;
    };
    let update = ClusterFacts {
        members: vec![MemberSite {
            node_id: rng.random_range(1..9),
            province: rng.random_range(10..99).to_string(),
            ..Default::default()
        }],
        repository: rng.random_bool(0.3).then(|| BackupTarget {
            url: format!("/backups/{}", rng.random::<u8>()),
            ..Default::default()
        }),
    };
    leader.spawn(async move {
        let _ = registry.propose_facts(update, Duration::from_secs(2)).await;
    });
}
