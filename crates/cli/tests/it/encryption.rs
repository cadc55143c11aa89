//! What a stolen disk reveals, and the keys as an operator uses them.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, Options, PortPolicy};
use banyan_wire::v1;
use serde_json::Value;

use crate::desk::{Desk, Nodes};

const PERSONS: usize = 200;
const WAIT: Duration = Duration::from_secs(60);

/// A name, a PIN and a purpose, each of twelve bytes.
fn secrets(number: usize) -> [String; 3] {
    let letters = format!("{number:03}")
        .bytes()
        .map(|it| char::from(it + 49))
        .collect::<String>();
    [
        format!("Xuqzvwkjy{letters}"),
        format!("040060700{number:03}"),
        format!("zqpurpose{letters}"),
    ]
}

/// Adds the secrets that occur in any file below a directory, in any case.
fn search(directory: &Path, found: &mut BTreeSet<Vec<u8>>) {
    for path in fs::read_dir(directory)
        .unwrap()
        .map(|it| it.unwrap().path())
    {
        if path.is_dir() {
            search(&path, found);
        } else if !path.ends_with("reserve") {
            let content = String::from_utf8_lossy(&fs::read(path).unwrap()).to_ascii_lowercase();
            for start in ["xuqzvwkjy", "040060700", "zqpurpose"] {
                let bytes = |(at, _)| content.as_bytes()[at..].iter().take(12).copied().collect();
                found.extend(content.match_indices(start).map(bytes));
            }
        }
    }
}

fn found(desk: &Desk) -> BTreeSet<Vec<u8>> {
    let mut found = BTreeSet::new();
    search(&desk.folder.join("cluster"), &mut found);
    found
}

fn keys(desk: &Desk, line: &str) -> Vec<Value> {
    let said = desk
        .types(&format!("banyan --json key {line}"))
        .ends_with(0);
    said.answer("key rotate")["nodes"]
        .as_array()
        .unwrap()
        .clone()
}

/// Writes and reads the secrets, takes snapshots and a backup, and kills the nodes.
async fn used_and_killed(encrypted: bool) -> (LocalCluster, Desk) {
    let folder = tempfile::tempdir().unwrap().keep();
    let topology = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/live.toml");
    let options = Options {
        ports: PortPolicy::Free,
        extra_config: "[storage]\ncompression = false\n".into(),
        ..Options::new(topology, folder.join("cluster"))
    };
    LocalCluster::prepare_with(&options, encrypted).unwrap();
    let mut cluster = LocalCluster::start(options).await.unwrap();
    let contexts = cluster.layout().contexts();
    let desk = Desk { folder, contexts };
    let mut forms =
        "form_number,office,issued,pin,full_name,birth_date,sex,birth_registration_province\n"
            .to_owned();
    for [name, pin, _] in (0..PERSONS).map(secrets) {
        forms += &format!(
            "F{},CA.40,2021-03-04,{pin},Cao {name},1960-03-09,male,40\n",
            &pin[9..]
        );
    }
    fs::write(desk.folder.join("forms.csv"), forms).unwrap();
    desk.types("banyan --as centre@central import forms.csv && banyan digest")
        .ends_with(0);
    let (centre, operator) = (
        cluster.client("centre@central").unwrap(),
        cluster.operator().unwrap(),
    );
    for [_, pin, purpose] in (0..PERSONS).map(secrets) {
        let request = v1::GetPersonRequest {
            number: Some(v1::get_person_request::Number::Pin(pin)),
            purpose,
            ..Default::default()
        };
        assert!(
            centre
                .get_person(request)
                .await
                .unwrap()
                .answer
                .person
                .is_some()
        );
    }
    for node in cluster.node_names() {
        operator.take_snapshot(&node).await.unwrap();
    }
    desk.types("banyan backup create --to \"$PWD/cluster/backups\"")
        .ends_with(0);
    cluster.kill_all().await.unwrap();
    (cluster, desk)
}

async fn start_all(cluster: &mut LocalCluster) {
    let nodes = cluster.node_names();
    nodes.iter().for_each(|it| cluster.start_node(it).unwrap());
    cluster.wait_caught_up(&nodes, WAIT).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_file_of_an_encrypted_cluster_has_a_name_a_pin_or_a_purpose() {
    let (_cluster, desk) = used_and_killed(true).await;
    assert_eq!(found(&desk).len(), 0);

    // Nothing turns it into a plain cluster by accident.
    desk.types("banyan cluster up --dir cluster --no-encryption")
        .ends_with(2);
    let restore = "banyan --json backup restore --dir cluster --from cluster/backups --confirm banyan-typed --force";
    for mistake in [
        "rm cluster/nodes/*/master.key",
        "sed -i '/^.encryption/d; /master.key/d' cluster/nodes/*/node.toml",
    ] {
        let refused = desk.types(&format!("{mistake} && {restore}")).ends_with(9);
        assert_eq!(refused.failure()["code"], "BNY-0505");
        desk.types("banyan cluster up --dir cluster").ends_with(9);
    }
    fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_plain_cluster_has_them_all_until_it_is_given_keys_also_after_a_restore() {
    let (mut cluster, desk) = used_and_killed(false).await;
    let plain = found(&desk);
    for secret in (0..PERSONS).flat_map(secrets) {
        assert!(plain.contains(secret.to_lowercase().as_bytes()), "{secret}");
    }
    let restore =
        "banyan backup restore --dir cluster --from cluster/backups --confirm banyan-typed --force";
    desk.types(restore).ends_with(0);
    start_all(&mut cluster).await;
    assert!(
        desk.types("banyan cluster status")
            .out
            .contains("unencrypted personal data")
    );
    assert_eq!(keys(&desk, "status")[0]["keys"][0]["state"], "plain");
    desk.types("banyan key rotate").ends_with(2);
    desk.types("banyan key status --wait").ends_with(8);

    // One node at a time, so plain and encrypted nodes share the cluster.
    for node in cluster.node_names() {
        let config = cluster.layout().node_config(&node).display().to_string();
        let add = format!("sed -i 's/^plain_text.*/key_file = \"master.key\"/' {config}");
        desk.types(&format!("{add} && banyand new-key --config {config}"))
            .ends_with(0);
        cluster.kill_node(&node).await.unwrap();
        desk.types(&format!("banyand verify --config {config}"))
            .ends_with(0);
        assert!(
            !cluster
                .layout()
                .node(&node)
                .join("data/keyring.json")
                .exists()
        );
        cluster.start_node(&node).unwrap();
        cluster
            .wait_caught_up(&cluster.node_names(), WAIT)
            .await
            .unwrap();
        desk.types("banyan digest").ends_with(0);
    }
    assert!(
        keys(&desk, "status --wait")
            .iter()
            .all(|it| it["bytes_to_rewrite"] == 0)
    );
    assert!(
        !desk
            .types("banyan cluster status")
            .out
            .contains("unencrypted")
    );
    assert_eq!(desk.persons(), PERSONS as u64);
    cluster.kill_all().await.unwrap();
    assert_eq!(found(&desk).len(), 0);
    fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keys_rotate_while_nodes_run_and_a_wrong_one_has_its_own_exit_code() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    let before = keys(&desk, "status");
    assert!(
        before[0]["warnings"][0]
            .as_str()
            .unwrap()
            .contains("file system")
    );
    for (old, new) in before.iter().zip(keys(&desk, "rotate --wait")) {
        assert_eq!(new["keys"].as_array().unwrap().len(), 1);
        assert_ne!(new["keys"][0]["key"], old["keys"][0]["key"]);
    }

    let partial = "grep -v 'nghe-an-1.*https' cluster/contexts.toml | grep -v '^home' >cluster/few.toml && \
                   banyan --contexts cluster/few.toml key status";
    assert!(
        desk.types(partial)
            .ends_with(8)
            .out
            .contains("nghe-an-1: not reached")
    );

    let node = "cluster/nodes/nghe-an-1";
    desk.types(&format!(
        "mv {node}/master.key old.key && banyan key rotate --master --node nghe-an-1"
    ))
    .ends_with(9);
    desk.types(&format!("banyand new-key --config {node}/node.toml"))
        .ends_with(0);
    let changed = &keys(&desk, "status --node nghe-an-1")[0];
    assert!(
        changed["warnings"]
            .to_string()
            .contains("not the configured one")
    );
    let rotated = &keys(&desk, "rotate --master --node nghe-an-1")[0];
    assert_ne!(rotated["master_key"], changed["master_key"]);
    cluster.kill_all().await.unwrap();

    // The same key works as a systemd credential, and the old one no longer does.
    let edit = "s|^key_file = .master.key.|credential = \"master.key\"|";
    desk.types(&format!(
        "sed '{edit}' {node}/node.toml >{node}/other.toml && mv old.key master.key"
    ))
    .ends_with(0);
    let config = format!("--config {node}/other.toml");
    desk.types(&format!(
        "CREDENTIALS_DIRECTORY={node} banyand verify {config}"
    ))
    .ends_with(0);
    for line in [
        "CREDENTIALS_DIRECTORY=. banyand",
        "banyand",
        "CREDENTIALS_DIRECTORY=. banyand verify",
    ] {
        let refused = desk.types(&format!("{line} {config}")).ends_with(7);
        assert!(refused.err.contains("BNY-0505"), "{refused:?}");
    }
    // The province starts without the centre.
    cluster.start_node("nghe-an-1").unwrap();
    cluster
        .wait_answering(&["nghe-an-1".into()], WAIT)
        .await
        .unwrap();
    drop(cluster);
    fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs SoftHSM"]
#[expect(
    clippy::disallowed_methods,
    reason = "the Makefile says where the tools are"
)]
async fn interop_softhsm_holds_a_master_key() {
    let (_, options, desk) = Nodes::All.prepare();
    LocalCluster::start(options)
        .await
        .unwrap()
        .kill_all()
        .await
        .unwrap();
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../card/tests/tools.sh");
    let tools = std::env::var("BANYAN_TOOLS").expect("make test-interop sets BANYAN_TOOLS");
    let run = |line: &str| {
        desk.types(&format!(
            "cd cluster/nodes/nghe-an-1 && SOFTHSM2_CONF=hsm.conf '{script}' '{tools}' sh -c '{line}'"
        ))
    };
    let module = run("printf %s $BANYAN_SOFTHSM").ends_with(0).out;
    run(&format!(
        "mkdir tokens && echo \"directories.tokendir = $PWD/tokens\" >hsm.conf && echo 123456 >pin && \
         softhsm2-util --module {module} --init-token --free --label node --pin 123456 --so-pin 654321"
    ))
    .ends_with(0);
    let config = desk.folder.join("cluster/nodes/nghe-an-1/node.toml");
    let original = fs::read_to_string(&config).unwrap();
    let configure = |label: &str, previous: &str| {
        let token =
            format!("module = {module:?}, token = 'node', key_label = '{label}', pin_file = 'pin'");
        let section = format!("pkcs11 = {{ {token} }}\n{previous}");
        fs::write(
            &config,
            original.replace("key_file = \"master.key\"", &section),
        )
        .unwrap();
    };
    let (new_key, verify) = (
        "banyand new-key --config node.toml",
        "banyand verify --config node.toml",
    );

    configure("one", "previous.key_file = 'master.key'");
    assert!(run(verify).ends_with(7).err.contains("0 keys labelled"));
    run(new_key).ends_with(0);
    run(new_key).ends_with(1);
    run(verify).ends_with(0);
    configure("one", "");
    run(&format!(
        "rm master.key && banyand config check node.toml && {verify}"
    ))
    .ends_with(0);

    configure("two", "");
    run(new_key).ends_with(0);
    assert!(run(verify).ends_with(7).err.contains("pkcs11:node/one"));
    configure("one", "");
    let refused = run(&format!("echo 000000 >pin && {verify}")).ends_with(7);
    assert!(refused.err.contains("rejected the PIN"));
    fs::remove_dir_all(desk.folder).unwrap();
}
