//! Renewal and revocation on running nodes.

use std::fs;

use banyan_wire::v1::StatusRequest;
use tonic::transport::Identity;

use super::calls::{assert_serves, open};
use super::certificates::{CLUSTER, EXPIRED, Leaf, Pki, Signer, crl};
use super::cluster::{PATIENCE, TestCluster};
use super::lifecycle::born;
use super::people::{self, NGHE_AN};

const LEARNER: usize = 3;

fn peer_certificate(cluster: &TestCluster, index: usize) -> String {
    fs::read_to_string(cluster.tls_dir(index).join("peer.pem")).unwrap()
}

#[test]
fn a_new_revocation_list_ends_only_the_revoked_clients_connection() {
    let cluster = TestCluster::start(1);
    let uri = format!("banyan://{CLUSTER}/client/lan/registrar/40");
    let (certificate, key) = cluster.pki.leaf(&Leaf::new(&[&uri], Signer::Client));
    cluster.run(async {
        let mut revoked = cluster
            .registry(0, Identity::from_pem(&certificate, key))
            .await;
        let (_calls, mut answers) = open(revoked.clone()).await;
        let mut other = open(cluster.centre(0).await).await;
        // The node finds the list by itself, and a failed renewal does not hold it back.
        fs::write(cluster.tls_dir(0).join("server.key"), "").unwrap();
        fs::write(
            cluster.tls_dir(0).join("crl.pem"),
            crl(&cluster.pki.client, &certificate),
        )
        .unwrap();
        let ended = tokio::time::timeout(PATIENCE, answers.message()).await;
        ended.unwrap().unwrap_err();
        revoked
            .submit(people::submission(1, people::birth(1, NGHE_AN)))
            .await
            .unwrap_err();
        assert_serves(&mut other).await;
    });
}

#[test]
fn a_revoked_peer_is_cut_off_in_both_directions_until_it_is_renewed() {
    let cluster = TestCluster::start(4);
    let mut registrar =
        cluster.run(cluster.registry(LEARNER, cluster.pki.registrar("lan", NGHE_AN)));
    let mut forward = |number, timeout| {
        let mut request =
            tonic::Request::new(people::submission(number, people::birth(number, NGHE_AN)));
        request.set_timeout(timeout);
        cluster.run(registrar.submit(request))
    };
    forward(1, PATIENCE).unwrap();
    cluster.wait_until(LEARNER, "replication", |status| status.persons == 1);

    let list = crl(&cluster.pki.peer, &peer_certificate(&cluster, LEARNER));
    for voter in 0..LEARNER {
        cluster.install(voter, "crl.pem", &list).unwrap();
    }
    cluster.run(born(&cluster, 0, 2));
    forward(3, std::time::Duration::from_secs(1)).unwrap_err();
    assert_eq!(cluster.status(LEARNER).persons, 1);

    cluster.renew(LEARNER);
    cluster.wait_until(LEARNER, "catching up", |status| status.persons == 2);
    forward(4, PATIENCE).unwrap();
}

#[test]
fn rotation_under_load_fails_no_request() {
    let mut cluster = TestCluster::start(3);
    let before = cluster.certificates(0).expiries();
    cluster.pki.nodes_valid.1 *= 90;
    let rotated = |index| cluster.certificates(index).expiries()[0].1 > before[0].1 + 86_400;
    cluster.run(async {
        let mut stream = open(cluster.centre(0).await).await;
        // No retries: each write is a new connection, and those at followers are forwarded.
        let load = async |index: usize| {
            let mut numbers = (index as u64 + 1..).step_by(3);
            born(&cluster, index, numbers.next().unwrap()).await;
            cluster.renew(index);
            while !(0..3).all(rotated) {
                born(&cluster, index, numbers.next().unwrap()).await;
            }
            born(&cluster, index, numbers.next().unwrap()).await;
        };
        let all = futures::future::join_all([load(0), load(1), load(2)]);
        tokio::time::timeout(PATIENCE, all).await.unwrap();
        assert_serves(&mut stream).await;
    });
}

#[test]
fn unusable_files_are_refused_and_a_new_set_of_cas_is_accepted() {
    let mut cluster = TestCluster::start(1);
    let (own, stranger) = (peer_certificate(&cluster, 0), Pki::new());
    let twice = crl(&cluster.pki.client, &own).repeat(2);
    for (file, content, cause) in [
        ("peer-ca.pem", stranger.peer.pem(), "peer.pem"),
        ("peer.pem", own.clone(), "KeyMismatch"),
        ("crl.pem", String::new(), "crl.pem"),
        ("crl.pem", twice, "more than one"),
        ("crl.pem", crl(&stranger.operator, &own), "not signed by"),
    ] {
        cluster.renew(0);
        let error = cluster.install(0, file, &content).unwrap_err();
        assert!(error.contains(cause), "{error}");
    }
    fs::remove_file(cluster.tls_dir(0).join("crl.pem")).unwrap();
    cluster.pki.nodes_valid = EXPIRED;
    cluster.renew(0);
    cluster.certificates(0).reload().unwrap_err();
    let mut old = cluster.run(cluster.admin(0));
    cluster.run(old.status(StatusRequest {})).unwrap();

    cluster.pki = stranger;
    cluster.renew(0);
    cluster.certificates(0).reload().unwrap();
    cluster.run(born(&cluster, 0, 1));
    cluster.run(old.status(StatusRequest {})).unwrap_err();
}
