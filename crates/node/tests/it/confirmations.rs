//! Residence confirmations across nodes, certificates, record changes and time.

use banyan_domain::{CalendarDate, Timestamp};
use banyan_service::documents::confirmation::{NodeSigner as _, Signature};
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_wire::errors::{self, Code};
use banyan_wire::json::token;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::ConfirmationValidity::{self, Expired, Invalid, Outdated, Valid};
use banyan_wire::v1::confirmations_client::ConfirmationsClient;
use banyan_wire::v1::{self, consistency::Level};
use rcgen::{KeyPair, SigningKey as _};
use rustls_pki_types::{CertificateDer, pem::PemObject as _};
use tonic::transport::Identity;

use super::certificates::{CLUSTER, Leaf, Signer, crl};
use super::cluster::TestCluster;
use super::many::{accepted_pins, access_records};
use super::people::{self, HA_NOI, NGHE_AN};
use super::residence::residence;

const LEARNER: usize = 3;
const DAY_MS: i64 = 86_400_000;

fn code_of(status: tonic::Status) -> Code {
    errors::from_status(&status).unwrap().known_code().unwrap()
}

fn submit(cluster: &TestCluster, key: u64, command: v1::Command) -> String {
    cluster.run(async {
        accepted_pins(&mut cluster.centre(0).await, key, [command])
            .await
            .remove(0)
    })
}

fn issue(cluster: &TestCluster, caller: Identity, pin: &str) -> Result<String, Code> {
    let consistency = Some(v1::Consistency {
        level: Some(Level::Linearizable(v1::Linearizable {})),
        forward: false,
    });
    let request = v1::IssueConfirmationRequest {
        pin: pin.into(),
        consistency,
        ..Default::default()
    };
    let mut client = ConfirmationsClient::new(cluster.run(cluster.channel(0, caller)));
    Ok(cluster
        .run(client.issue_confirmation(request))
        .map_err(code_of)?
        .into_inner()
        .code)
}

/// Verifies as an office outside the person's area.
fn verify(cluster: &TestCluster, node: usize, code: &str) -> Result<ConfirmationValidity, Code> {
    let request = v1::VerifyConfirmationRequest {
        code: code.into(),
        ..Default::default()
    };
    let mut client = ConfirmationsClient::new(
        cluster.run(cluster.channel(node, cluster.pki.registrar("far", HA_NOI))),
    );
    let response = cluster
        .run(client.verify_confirmation(request))
        .map_err(code_of)?
        .into_inner();
    assert_eq!(response.statement.is_some(), response.validity() == Valid);
    Ok(response.validity())
}

/// A code about the first person with a statement that is not on record.
fn false_claim(cluster: &str, issued_ms: i64, sign: impl Fn(&[u8]) -> Signature) -> String {
    let claim = [&1_u64.to_be_bytes()[..], &issued_ms.to_be_bytes(), &[0; 32]].concat();
    let signature = sign(
        &[
            format!("Banyan residence confirmation 1\0{cluster}\0").as_bytes(),
            &claim,
        ]
        .concat(),
    );
    let parts = [&claim, &signature.bytes, &signature.chain[0]].map(|part| token(part).unwrap());
    format!(
        "BNY1.{}",
        parts.join(".").replace('-', "+").replace('_', "/")
    )
}

#[test]
fn another_node_verifies_once_caught_up_and_after_renewal_but_not_after_revocation() {
    let cluster = TestCluster::start(4);
    let links = cluster.nodes[LEARNER].as_ref().unwrap().links().unwrap();
    links.cut(1..=3, 1..=3);
    let pin = submit(&cluster, 1, people::register(1, NGHE_AN));
    let code = issue(&cluster, cluster.pki.centre(), &pin).unwrap();
    assert_eq!(verify(&cluster, LEARNER, &code), Err(Code::TooStale));
    links.cut([], []);
    cluster.wait_until(LEARNER, "replication", |status| status.persons == 1);

    let old = std::fs::read_to_string(cluster.tls_dir(0).join("peer.pem")).unwrap();
    for node in [0, LEARNER] {
        cluster.renew(node);
        cluster.certificates(node).reload().unwrap();
        assert_eq!(verify(&cluster, node, &code), Ok(Valid));
    }
    let renewed = issue(&cluster, cluster.pki.centre(), &pin).unwrap();
    cluster
        .install(LEARNER, "crl.pem", &crl(&cluster.pki.peer, &old))
        .unwrap();
    assert_eq!(verify(&cluster, LEARNER, &code), Ok(Invalid));
    assert_eq!(verify(&cluster, LEARNER, &renewed), Ok(Valid));
}

#[test]
fn a_confirmation_is_authorised_and_logged_and_ends_when_its_statement_changes() {
    let cluster = TestCluster::start(1);
    let citizen = |id: u64| {
        let uri = format!("banyan://{CLUSTER}/client/citizen-{id}/citizen/-");
        cluster.pki.identity(&Leaf::new(&[&uri], Signer::Client))
    };
    let pin = submit(&cluster, 1, people::register(1, NGHE_AN));
    submit(&cluster, 2, people::register(2, NGHE_AN));
    let code = issue(&cluster, citizen(1), &pin).unwrap();
    assert_eq!(verify(&cluster, 0, &code), Ok(Valid));
    let logged: Vec<_> = access_records(&cluster)
        .into_iter()
        .map(|it| (it.method, it.person_ids))
        .collect();
    assert_eq!(
        logged,
        ["IssueConfirmation", "VerifyConfirmation"].map(|it| (it.to_owned(), vec![1]))
    );
    for stranger in [citizen(2), cluster.pki.registrar("far", HA_NOI)] {
        assert_eq!(issue(&cluster, stranger, &pin), Err(Code::NotAuthorised));
    }
    assert_eq!(
        issue(&cluster, citizen(2), "040190999999"),
        Err(Code::NotAuthorised)
    );
    // The prefix, person, time, hash, signature and certificate.
    for at in [3, 15, 25, 50, 100, 400] {
        let mut altered = code.clone();
        altered.replace_range(at..=at, if &code[at..=at] == "A" { "B" } else { "A" });
        assert_eq!(verify(&cluster, 0, &altered), Ok(Invalid), "{at}");
    }

    let mut data = v1::PersonData {
        ethnicity: "02".into(),
        ..people::person(1, NGHE_AN)
    };
    submit(&cluster, 3, people::correct(3, &pin, 1, data.clone()));
    assert_eq!(verify(&cluster, 0, &code), Ok(Valid));
    data.permanent_residence.as_mut().unwrap().detail = "Xóm 9".into();
    submit(&cluster, 4, people::correct(4, &pin, 2, data));
    assert_eq!(verify(&cluster, 0, &code), Ok(Outdated));

    let code = issue(&cluster, citizen(1), &pin).unwrap();
    submit(&cluster, 5, people::death(5, &pin));
    assert_eq!(verify(&cluster, 0, &code), Ok(Outdated));
    assert_eq!(
        issue(&cluster, cluster.pki.centre(), &pin),
        Err(Code::ConfirmationRefused)
    );
}

#[test]
fn a_confirmation_keeps_stating_the_stay_in_force_when_a_later_one_is_registered() {
    let cluster = TestCluster::start(1);
    let pin = submit(&cluster, 1, people::register(1, NGHE_AN));
    let today = CalendarDate::in_viet_nam(Timestamp(SystemClock.now_ms()));
    let register = |number: u64, street: &str, from: CalendarDate| {
        let stay = v1::RegisterStay {
            pin: pin.clone(),
            place: Some(v1::Place {
                detail: street.to_owned(),
                ..people::place(HA_NOI)
            }),
            from: Some(date_to_wire(from)),
            until: Some(date_to_wire(from.days_later(60))),
            ..Default::default()
        };
        let kind = v1::command::Kind::RegisterStay(Box::new(stay));
        submit(&cluster, number, residence(number, kind));
    };
    register(2, "Phố Sen", today);
    let code = issue(&cluster, cluster.pki.centre(), &pin).unwrap();
    register(3, "Phố Cúc", today.days_later(90));
    assert_eq!(verify(&cluster, 0, &code), Ok(Valid));
}

/// `Outdated` shows that the signature and the date passed, and that they alone confirm nothing.
#[test]
fn a_code_needs_a_recent_date_and_a_peer_certificate_that_was_valid_then() {
    let mut cluster = TestCluster::start(1);
    cluster.pki.nodes_valid.0 = time::Duration::days(-40);
    cluster.renew(0);
    cluster.certificates(0).reload().unwrap();
    let now = SystemClock.now_ms() - 1;
    submit(&cluster, 1, people::register(1, NGHE_AN));
    for (name, days, expected) in [
        (CLUSTER, 29, Outdated),
        (CLUSTER, 31, Expired),
        ("other", 0, Invalid),
    ] {
        let code = false_claim(name, now - days * DAY_MS, |message| {
            cluster.certificates(0).sign(message, now).unwrap()
        });
        assert_eq!(verify(&cluster, 0, &code), Ok(expected), "{name} {days}");
    }
    let (uri, then) = (
        format!("banyan://{CLUSTER}/peer/1/voter"),
        now - DAY_MS * 3 / 2,
    );
    for (authority, issued, expected) in [
        (Signer::Peer, then, Outdated),
        (Signer::Peer, now, Invalid),
        (Signer::Client, then, Invalid),
    ] {
        let (certificate, key) = cluster.pki.leaf(&Leaf::new(&[&uri], authority).expired());
        let code = false_claim(CLUSTER, issued, |message| Signature {
            bytes: KeyPair::from_pem(&key).unwrap().sign(message).unwrap(),
            chain: vec![
                CertificateDer::from_pem_slice(certificate.as_bytes())
                    .unwrap()
                    .to_vec(),
            ],
        });
        assert_eq!(verify(&cluster, 0, &code), Ok(expected));
    }
}
