//! Most voters are gone for good: one that is left begins the cluster anew, and whoever comes back late stays out.

use std::collections::BTreeSet;

use banyan_consensus::{LogPolicy, MemberChange, recovery::RecoveryError};
use banyan_domain::NodeId;

use crate::cluster::{Cluster, PATIENCE};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_that_is_left_begins_anew_with_all_that_it_has() {
    let mut cluster = Cluster::started(5, 1, LogPolicy::default()).await;
    cluster.propose(0..20).await;
    for id in 1..=6 {
        cluster.caught_up(id).await;
    }
    let lost = [3, 4, 5];
    for id in [1, 3, 4, 5] {
        cluster.kill(id).await;
    }
    let too_few = cluster.begin_anew(1, &[4, 5]).await;
    assert!(matches!(
        too_few,
        Err(RecoveryError::MajorityLives { left: 3, voters: 5 })
    ));
    cluster.begin_anew(1, &lost).await.unwrap();
    cluster.start(1).await;

    assert_eq!(cluster.leader().await, 1);
    let again = cluster.propose(0..20).await;
    assert!(
        again.iter().all(|outcome| outcome.replayed),
        "nothing is lost that it had"
    );
    cluster.propose(20..30).await;
    for id in [1, 2, 6] {
        let status = cluster.caught_up(id).await;
        let members: Vec<u64> = status.members.keys().map(|id| id.get()).collect();
        assert_eq!(members, [1, 2, 6]);
        assert_eq!(cluster.consensus(id).incarnation(), 2, "node {id}");
    }
    let promote = MemberChange::Voters {
        promote: BTreeSet::from([NodeId(2)]),
        demote: BTreeSet::new(),
    };
    // Nothing of it is kept: a handle would hold the node's data directory.
    let promoted = cluster
        .consensus(1)
        .change_members(&promote, PATIENCE, |_| Ok::<_, ()>(()))
        .await;
    promoted.unwrap().unwrap();
    cluster.assert_equal().await;
    let incarnation = cluster.consensus(1).incarnation();
    assert_eq!(incarnation, 2, "adding one voter is not another recovery");

    // Two of the lost ones come back, and would be enough to elect a leader of the old cluster with another one.
    for id in [3, 4] {
        cluster.start(id).await;
        let told = {
            let consensus = cluster.consensus(id);
            tokio::time::timeout(PATIENCE, consensus.taken_out()).await
        };
        assert!(told.is_ok(), "node {id} is not told that it was taken out");
        cluster.kill(id).await;
    }
    cluster.propose(30..40).await;

    // What was counted stays so after a restart.
    cluster.kill(1).await;
    cluster.start(1).await;
    cluster.caught_up(1).await;
    assert_eq!(cluster.consensus(1).incarnation(), 2);
}
