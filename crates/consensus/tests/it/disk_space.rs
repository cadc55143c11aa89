//! Nodes that are low on disk space stop leading and writing, and resume without a restart.

use banyan_consensus::{DiskSpace, LogPolicy, ProposeError};

use crate::cluster::Cluster;
use crate::skewed_clocks::{refusal, until};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_need_a_leader_and_a_majority_with_disk_space() {
    let cluster = Cluster::started(3, 0, LogPolicy::default()).await;
    cluster.propose(0..1).await;
    let first = cluster.leader().await;
    let full = cluster.consensus(first);
    full.set_disk_space(DiskSpace::Full);
    let written = cluster.propose(1..2).await[0].position.index;
    let leader = cluster.leader().await;
    assert_ne!(leader, first);

    let low = cluster.consensus(6 - first - leader);
    low.set_disk_space(DiskSpace::Low);
    until("the leader knows of both disks", || {
        cluster.consensus(leader).check_space().is_err()
    })
    .await;
    assert!(matches!(
        refusal(&cluster, leader, 2).await,
        ProposeError::DiskLow
    ));
    assert!(full.status().last_log_index < Some(written));

    full.set_disk_space(DiskSpace::Enough);
    assert!(!cluster.propose(2..3).await[0].replayed);
    cluster.assert_equal().await;
}
