//! Who may call the service.

use banyan_abis_client::{Client, Options};

use crate::fixture::{Abis, assert_unavailable};

#[tokio::test]
async fn only_voters_of_the_cluster_are_admitted() {
    let mut abis = Abis::start().await;
    let ping = async |stem: Option<&str>| {
        let identity = stem.map(|it| {
            (
                abis.path(&format!("pki/{it}.pem")),
                abis.path(&format!("pki/{it}.key")),
            )
        });
        Client::new(Options {
            identity,
            ..abis.options()
        })
        .unwrap()
        .ping()
        .await
    };
    assert_eq!(ping(Some("nodes/recovery-1/peer")).await, Ok(()));
    assert_unavailable(ping(Some("nodes/nghe-an-1/peer")).await, "403");
    for stem in [
        None,
        Some("clients/centre@central"),
        Some("clients/operator@central"),
    ] {
        assert_unavailable(ping(stem).await, "");
    }
    abis.config.cluster = "other".into();
    abis.config.data_dir = abis.path("other");
    abis.restart().await;
    assert_unavailable(abis.client().ping().await, "403");
}

#[tokio::test]
async fn hung_certificates_admit_nobody_and_block_no_thread() {
    let mut abis = Abis::start().await;
    let client = abis.client();
    assert_eq!(client.ping().await, Ok(()));
    let file = abis.config.tls_dir.join("peer-ca.pem");
    let saved = file.with_extension("saved");
    std::fs::rename(&file, &saved).unwrap();
    let made = std::process::Command::new("mkfifo").arg(&file).status();
    assert!(made.unwrap().success());
    // The test and the service share one thread.
    assert_unavailable(client.ping().await, "");

    std::fs::rename(saved, file).unwrap();
    assert_eq!(client.ping().await, Ok(()));
    abis.stop().await;
}

#[tokio::test]
async fn revocation_and_renewal_need_no_restart() {
    let abis = Abis::start().await;
    let (client, voter) = (abis.client(), ["central-1".to_owned()]);
    assert_eq!(client.ping().await, Ok(()));
    abis.pki().revoke(&voter, false).unwrap();
    assert_unavailable(client.ping().await, "");
    abis.pki().renew(&voter, &abis.topology, 1).unwrap();
    assert_eq!(client.ping().await, Ok(()));

    abis.pki().revoke(&["abis".into()], false).unwrap();
    assert_unavailable(abis.client().ping().await, "Revoked");
    assert!(
        abis.pki()
            .issue_abis("127.0.0.1:7800", &abis.topology, 1)
            .is_err()
    );
    abis.pki()
        .issue_abis("127.0.0.1", &abis.topology, 1)
        .unwrap();
    assert_eq!(abis.client().ping().await, Ok(()));
}
