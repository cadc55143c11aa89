//! Changes to the cluster's facts that race with membership changes, crashes and snapshots.
//!
//! In the end, all replicas must hold the same facts. Each update also revokes the certificate whose
//! serial number is the size of the leader's set, so a lost or repeated entry breaks the sequence.

use std::time::Duration;

use banyan_wire::internal_v1::{ClusterFacts, MemberSite};
use banyan_wire::v1::{BackupTarget, Revocations, RevokedCertificate};
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

use super::nation::Nation;

/// Proposes a site for a random node, and sometimes a repository, at the current leader.
pub(super) fn propose(nation: &Nation, rng: &mut ChaCha8Rng) {
    let Some((leader, registry)) = nation.leader() else {
        return;
    };
    let known = leader.machine.state().facts().and_then(|it| it.revoked);
    let update = ClusterFacts {
        revoked: Some(Revocations {
            certificates: vec![certificate(known.map_or(0, |it| it.len()))],
            ..Default::default()
        }),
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

fn certificate(serial: usize) -> RevokedCertificate {
    RevokedCertificate {
        issuer: "CN=simulated".to_owned(),
        serial: format!("{serial:x}"),
    }
}

/// Whether the facts have every revocation of the updates that were applied, each once.
pub(super) fn keep_revocations(facts: &ClusterFacts) -> bool {
    let revoked = facts.revoked.clone().unwrap_or_default().certificates;
    let expected = (0..revoked.len()).map(certificate);
    revoked.is_empty() == facts.members.is_empty() && expected.eq(revoked)
}
