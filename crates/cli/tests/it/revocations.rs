//! A revocation reaches every node and is permanent.
//!
//! The commands change `copy`, a copy of the PKI directory that no node reads.

use std::fs;
use std::time::Duration;

use banyan_drill::cluster::LocalCluster;
use serde_json::{Value, json};

use crate::backup::{archived, now, shell, start};
use crate::cards::resident;
use crate::desk::{Desk, Nodes, Said, eventually};

const WITHIN: Duration = Duration::from_secs(90);
const VOTER: &str = "central-1";
const PROVINCE: &str = "nghe-an-1";

async fn with_officers(nodes: Nodes, names: &[&str]) -> (LocalCluster, Desk) {
    let (cluster, desk) = nodes.start().await;
    for name in names {
        shell(
            &desk,
            &format!("banyan pki issue {name} --area 40 --dir cluster/pki"),
        );
    }
    shell(&desk, "cp -r cluster/pki copy");
    (cluster, desk)
}

fn revoke(desk: &Desk, arguments: &str, exit: i32) -> Value {
    let said = desk.types(&format!(
        "banyan cluster revoke {arguments} --dir copy --json"
    ));
    said.ends_with(exit).out.parse().unwrap()
}

fn who_am_i(desk: &Desk, name: &str, node: &str) -> Said {
    desk.types(&format!(
        "banyan --contexts copy/contexts.toml --as {name} --node {node} whoami"
    ))
}

fn is_refused(desk: &Desk, name: &str, node: &str) -> bool {
    let said = who_am_i(desk, name, node);
    let is_refused = said.err.contains("CertificateRevoked");
    said.ends_with(if is_refused { 7 } else { 0 });
    is_refused
}

async fn until_refused(desk: &Desk, name: &str, node: &str) {
    let refused = || {
        let said = who_am_i(desk, name, node);
        said.err
            .contains("CertificateRevoked")
            .then_some(())
            .ok_or(said.err)
    };
    eventually("the revocation", refused).await;
}

fn finish(cluster: LocalCluster, desk: Desk) {
    drop(cluster);
    fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_command_revokes_everywhere_and_names_the_nodes_that_have_not_confirmed() {
    let (mut cluster, desk) = with_officers(Nodes::VoterAndProvince, &["lan", "mai", "hoa"]).await;
    assert_eq!(revoke(&desk, "lan --dry-run", 0)["certificates"], 1);
    assert!(!is_refused(&desk, "lan", VOTER));
    let said = desk.types("banyan cluster revoke lan --dir copy --json");
    let answer = said.ends_with(0).answer("cluster revoke");
    assert_eq!(answer["in_force"], json!([VOTER, PROVINCE]));
    assert!(is_refused(&desk, "lan", VOTER) && is_refused(&desk, "lan", PROVINCE));
    shell(
        &desk,
        &format!(
            "sed '/operator@central..endpoints/,/^$/{{/^{PROVINCE} =/d}}' copy/contexts.toml >copy/few.toml"
        ),
    );
    let again = revoke(&desk, "lan --contexts copy/few.toml", 0);
    assert_eq!(
        (&again["certificates"], &again["in_force"]),
        (&json!(0), &answer["in_force"])
    );

    cluster.kill_node(PROVINCE).await.unwrap();
    assert!(revoke(&desk, "mai", 8)["unconfirmed"][PROVINCE].is_string());
    cluster.restore(WITHIN).await.unwrap();
    assert!(is_refused(&desk, "mai", PROVINCE) && !is_refused(&desk, "hoa", PROVINCE));

    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_returning_province_learns_a_revocation_ahead_of_the_log() {
    let (mut cluster, desk) = with_officers(Nodes::TwoVotersAndProvince, &["lan"]).await;
    let (leader, province) = (desk.leader(), [PROVINCE.to_owned()]);
    cluster.cut_off(&province, 5 * WITHIN).await.unwrap();
    assert_eq!(
        revoke(&desk, "lan", 8)["in_force"],
        json!([VOTER, "recovery-1"])
    );
    assert!(!is_refused(&desk, "lan", PROVINCE));

    // The other voter cannot be elected, so nobody sends the log.
    let survivor = if leader == VOTER { "recovery-1" } else { VOTER };
    cluster.kill_node(&leader).await.unwrap();
    cluster
        .heal(&[survivor.to_owned(), PROVINCE.to_owned()])
        .await
        .unwrap();
    until_refused(&desk, "lan", PROVINCE).await;

    cluster.kill_node(PROVINCE).await.unwrap();
    shell(
        &desk,
        &format!("rm -f cluster/nodes/{PROVINCE}/data/revocations.json"),
    );
    cluster.start_node(PROVINCE).unwrap();
    cluster.wait_answering(&province, WITHIN).await.unwrap();
    assert!(is_refused(&desk, "lan", PROVINCE));
    let applied = async |node| {
        let status = cluster.operator().unwrap().status(node).await;
        status.unwrap().answer.applied_index
    };
    assert!(applied(PROVINCE).await < applied(survivor).await);
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voters_list_spreads_and_stays_but_a_provinces_does_not() {
    let (mut cluster, desk) = with_officers(Nodes::VoterAndProvince, &["lan", "mai"]).await;
    shell(
        &desk,
        "cp -r copy other && banyan pki revoke mai --dir other",
    );
    shell(
        &desk,
        &format!("cp other/crl.pem cluster/pki/nodes/{PROVINCE}"),
    );
    until_refused(&desk, "mai", PROVINCE).await;
    shell(&desk, "banyan pki revoke lan --dir copy");
    shell(&desk, &format!("cp copy/crl.pem cluster/pki/nodes/{VOTER}"));
    until_refused(&desk, "lan", PROVINCE).await;

    cluster.stop(WITHIN).await.unwrap();
    shell(&desk, "rm cluster/pki/nodes/*/crl.pem");
    drop(cluster);
    let cluster = start(&desk, &[]).await;
    for node in [VOTER, PROVINCE] {
        assert!(is_refused(&desk, "lan", node) && !is_refused(&desk, "mai", node));
    }
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revocation_that_would_lock_out_the_operator_or_stop_nodes_changes_nothing() {
    let (cluster, desk) = with_officers(Nodes::VoterAndProvince, &[]).await;
    shell(
        &desk,
        &format!("banyan pki renew {PROVINCE} --dir copy --topology cluster/topology.toml"),
    );
    for arguments in ["operator@central", VOTER, "nghe-an-1 --superseded", "abis"] {
        revoke(&desk, arguments, 2);
    }
    for arguments in [
        "",
        "nobody",
        "central-1 --superseded",
        "--document-key 0123456789ab",
    ] {
        revoke(&desk, arguments, 4);
    }
    assert!(!desk.folder.join("copy/crl.pem").exists());
    shell(&desk, "banyan pki init --dir foreign --topology live.toml");
    desk.types("banyan cluster revoke centre@central --dir foreign")
        .ends_with(2);

    assert_eq!(revoke(&desk, PROVINCE, 0)["cut_off"], json!([PROVINCE]));
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_to_an_earlier_time_keeps_revoked_certificates_and_document_keys() {
    let (mut cluster, desk) = with_officers(Nodes::VoterAndProvince, &["lan"]).await;
    let pin = resident(&desk, 1);
    let issue =
        format!("banyan --as centre@central document issue pin-notice {pin} --out notice.pdf");
    shell(&desk, &issue);
    shell(&desk, "banyan backup create --to repo");
    let point = now(&desk);
    // A revocation has no time, so only a later write puts it beyond the restore point.
    resident(&desk, 2);
    let keys = desk.types("banyan pki document-key --dir copy --json");
    let key = keys.answer("pki document-key")["current"].clone();
    let answer = revoke(&desk, &format!("lan --document-key {key}"), 0);
    assert_eq!(answer["document_keys"], json!([key]));
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);

    let restore =
        format!("banyan backup restore --from repo --confirm banyan-typed --until {point}");
    assert!(shell(&desk, &restore).contains("1 certificate(s), 1 document key(s)"));
    // The province has no registry until the voter runs. It must not deny that the person exists.
    let mut cluster = LocalCluster::attach(&desk.folder.join("cluster")).unwrap();
    cluster.start_node(PROVINCE).unwrap();
    cluster
        .wait_answering(&[PROVINCE.to_owned()], WITHIN)
        .await
        .unwrap();
    assert!(is_refused(&desk, "lan", PROVINCE));
    let read =
        format!("banyan --as registrar@nghe-an --node {PROVINCE} --timeout 2 person get {pin}");
    desk.types(&read).ends_with(5);
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    shell(&desk, "rm cluster/nodes/*/data/revocations.json");

    let cluster = start(&desk, &[]).await;
    assert!(is_refused(&desk, "lan", VOTER) && is_refused(&desk, "lan", PROVINCE));
    let published = shell(&desk, "banyan --as centre@central document keys");
    let published: Value = published.parse().unwrap();
    assert_eq!(
        (&published["keys"], &published["revoked"][0]["kid"]),
        (&json!([]), &key)
    );
    fs::remove_file(desk.folder.join("notice.pdf")).unwrap();
    assert!(desk.types(&issue).err.contains("revoked"));
    shell(
        &desk,
        "for node in cluster/pki/nodes/*; do cp copy/document* $node; done",
    );
    shell(&desk, &issue);
    finish(cluster, desk);
}
