//! The cluster's drill lock and signed results.

use banyan_wire::errors::{self, Code};
use banyan_wire::v1::cluster_drills_client::ClusterDrillsClient;
use banyan_wire::v1::{DrillLock, HoldDrillLockRequest};
use rcgen::{KeyPair, SigningKey as _};
use tonic::transport::Identity;

use super::certificates::{CLUSTER, Leaf, Signer};
use super::cluster::TestCluster;

#[test]
fn the_lock_outlives_a_leader_and_only_its_holders_signature_records_a_result() {
    let cluster = TestCluster::start(3);
    let operator = format!("banyan://{CLUSTER}/operator/operator@central");
    let (certificate, key) = cluster.pki.leaf(&Leaf::new(&[&operator], Signer::Operator));
    let hold = |request: &HoldDrillLockRequest| -> Result<DrillLock, Option<Code>> {
        let (leader, identity) = (cluster.leader(), Identity::from_pem(&certificate, &key));
        let mut client = ClusterDrillsClient::new(cluster.run(cluster.channel(leader, identity)));
        match cluster.run(client.hold_drill_lock(request.clone())) {
            Ok(answer) => Ok(answer.into_inner().lock.unwrap()),
            Err(status) => Err(errors::from_status(&status).and_then(|it| it.known_code())),
        }
    };
    let take = |id: &str| HoldDrillLockRequest {
        id: id.into(),
        sequence: 1,
        workstation: format!("desk-{id}"),
        scenario: "site-down".into(),
        hold_ms: 3_600_000,
        ..Default::default()
    };
    let taken = hold(&take("a")).unwrap();
    assert_eq!(
        (&*taken.operator, &*taken.workstation),
        ("operator@central", "desk-a")
    );
    cluster.lead((cluster.leader() as u64 + 1) % 3 + 1);
    assert_eq!(hold(&take("b")).unwrap(), taken);
    assert_eq!(hold(&take("a")).unwrap(), taken);

    let result = |lock: &str, signer: &KeyPair| {
        let statement =
            format!(r#"{{"cluster":"{CLUSTER}","lock_id":"{lock}","scenario":"site-down"}}"#);
        HoldDrillLockRequest {
            id: "a".into(),
            sequence: 2,
            signature: signer.sign(statement.as_bytes()).unwrap().into(),
            statement,
            ..Default::default()
        }
    };
    let (own, other) = (
        KeyPair::from_pem(&key).unwrap(),
        KeyPair::generate().unwrap(),
    );
    for wrong in [result("a", &other), result("b", &own)] {
        assert_eq!(hold(&wrong), Err(Some(Code::InvalidFields)));
    }
    let has_failed = |status: &banyan_wire::v1::StatusResponse| {
        status.conditions.iter().any(|it| it.name == "drill_failed")
    };
    assert!(!has_failed(&cluster.status(cluster.leader())));
    assert_eq!(hold(&result("a", &own)).unwrap().until_ms, 0);
    assert!(has_failed(&cluster.status(cluster.leader())));
    assert_eq!(hold(&take("b")).unwrap().id, "b");
}
