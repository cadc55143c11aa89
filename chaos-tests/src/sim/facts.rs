//! Changes to the cluster's facts that race with membership changes, crashes and snapshots.
//!
//! In the end, all replicas must hold the same facts. Each update also revokes the certificate whose
//! serial number is the size of the leader's set, so a lost or repeated entry breaks the sequence.

pub(super) mod drill_lock;

use std::sync::Arc;
use std::time::Duration;

use banyan_wire::internal_v1::{ClusterFacts, MemberSite};
use banyan_wire::v1::{BackupTarget, Revocations, RevokedCertificate};
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

use self::drill_lock::Workstations;
use super::nation::Nation;

/// Proposes a site for a random node, and sometimes a repository, at the current leader.
/// The update also carries a step of the drill lock.
pub(super) fn propose(nation: &Nation, rng: &mut ChaCha8Rng, workstations: &Workstations) {
    let Some((leader, registry)) = nation.leader() else {
        return;
    };
    let known = leader.machine.state().facts().and_then(|it| it.revoked);
    let mut update = ClusterFacts {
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
        ..Default::default()
    };
    let step = workstations.next_step(rng);
    update.drill_step = Some(Box::new(step.clone()));
    let (workstations, observer) = (workstations.clone(), nation.observer().clone());
    let node = Arc::clone(&leader);
    leader.spawn(async move {
        if registry
            .propose_facts(update, Duration::from_secs(2))
            .await
            .is_ok()
        {
            let facts = node.machine.state().facts().unwrap_or_default();
            workstations.answered(&step, &facts, registry.incarnation(), &observer);
        }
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
