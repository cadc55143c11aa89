//! Client and operator certificates from intermediate CAs.

use banyan_wire::errors::{self, Code};
use tonic::transport::Identity;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

use super::certificates::{chained, hold, intermediate};
use super::cluster::TestCluster;
use super::people::{self, NGHE_AN};

const CENTRE: &str = "client/centre@central/centre/-";
const OPERATOR: &str = "operator/operator@central";

fn accepts(cluster: &TestCluster, identity: Identity) -> bool {
    cluster.run(async {
        let mut health = HealthClient::new(cluster.channel(0, identity).await);
        let Err(status) = health.check(HealthCheckRequest::default()).await else {
            return true;
        };
        let code = errors::from_status(&status).unwrap().known_code();
        assert_eq!(code, Some(Code::AuthorityMismatch));
        false
    })
}

#[test]
fn an_intermediate_issues_only_the_role_of_its_nearest_configured_ca() {
    let cluster = TestCluster::start_unformed(1, "");
    let roles = |issuer| [CENTRE, OPERATOR].map(|role| accepts(&cluster, chained(issuer, role)));
    let under_clients = intermediate("a", &cluster.pki.client);
    let under_operators = intermediate("b", &cluster.pki.operator);
    assert_eq!(roles(&under_clients), [true, false]);
    assert_eq!(roles(&under_operators), [false, true]);

    cluster
        .install(0, "client-ca.pem", &under_operators.pem())
        .unwrap();
    assert_eq!(roles(&under_operators), [true, false]);
    // A root in both files gives its intermediates no role.
    cluster
        .install(0, "client-ca.pem", &cluster.pki.operator.pem())
        .unwrap();
    assert_eq!(roles(&under_operators), [false, false]);
}

#[test]
fn the_leader_verifies_a_forwarded_chain_against_its_own_revocation_lists() {
    let cluster = TestCluster::start(4);
    let issuer = intermediate("province", &cluster.pki.client);
    cluster.run(async {
        let registrar = chained(&issuer, "client/lan/registrar/40");
        let mut learner = cluster.registry(3, registrar).await;
        let birth = |number| people::submission(number, people::birth(number, NGHE_AN));
        learner.submit(birth(1)).await.unwrap();
        for voter in 0..3 {
            cluster
                .install(voter, "crl.pem", &hold(&cluster.pki.client, &issuer.pem()))
                .unwrap();
        }
        let refused = learner.submit(birth(2)).await.unwrap_err();
        assert!(refused.message().contains("revoked"), "{refused:?}");
    });
}
