//! One person's life as four agencies see it, with the commands of the onboarding page.

use std::collections::BTreeSet;
use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, wait_for};
use banyan_drill::receiver::Receiver;
use serde_json::{Value, json};

use crate::desk::{Desk, cluster, cluster_with};
use crate::qcvn::{centre, provincial_api, python};

const ONBOARDING: &str = include_str!("../../../../docs/integrate/onboarding.md");
const SOAP: &str = include_str!("../../../../docs/integrate/qcvn.md");

pub(crate) fn blocks(page: &str, language: &str) -> String {
    page.split("```")
        .filter_map(|it| it.strip_prefix(language))
        .collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs curl and the Python package zeep"]
async fn interop_agencies_share_a_birth_and_a_residence() {
    let (cluster, desk) = cluster().await;
    let variables = format!(
        "set -e; export PKI=cluster/pki API={}",
        provincial_api(&cluster)
    );

    // Justice registers a birth and Finance verifies the person, both with curl.
    let said = desk
        .types(&format!(
            "{variables}{}\necho; echo $PIN",
            blocks(ONBOARDING, "sh")
        ))
        .ends_with(0)
        .out;
    let mut lines = said.lines().rev();
    let (pin, answer): (_, Value) = (
        lines.next().unwrap(),
        lines.next().unwrap().parse().unwrap(),
    );
    let fields = answer["data"]
        .as_object()
        .unwrap()
        .iter()
        .filter(|(_, it)| **it != json!([]));
    assert_eq!(
        Vec::from_iter(fields.map(|(name, _)| name)),
        ["birth_date", "name"]
    );
    assert_eq!(answer["verified"], json!({"cmnd": false}));

    let soap = |script: &str| {
        std::fs::write(desk.folder.join("example.py"), script).unwrap();
        desk.types(&format!("{variables} PIN={pin}; {} example.py", python()))
            .ends_with(0)
            .out
    };
    let example = blocks(SOAP, "python");
    assert_eq!(soap(&example), "True\nVi Thị Mai\n");

    // A one-stop shop reads the residence at its provincial node.
    admit(&desk, "one-stop", "--example one-stop");
    centre(
        &desk,
        &format!(
            "person correct {pin} --permanent-residence '16681:Số 3' --expected-version 1 --reason omitted"
        ),
    );
    let script = example
        .replace("etax", "one-stop")
        .replace("taxpayer", "one-stop")
        + "found = service.TraCuuThongTinCongDan(**person)\n\
           print(found.header.Context.Node, found.body.CongDan[0].ThuongTru.ChiTiet)";
    assert!(soap(&script).ends_with("nghe-an-1 Số 3\n"));

    logged(
        &desk,
        "citizen-1",
        pin,
        &["tax-office QueryPerson", "one-stop QueryPerson"],
    )
    .await;
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_death_reaches_the_pension_agency_and_the_access_log() {
    let receiver = Receiver::start().await.unwrap();
    let (mut cluster, desk) = cluster_with(|cluster| {
        let webhooks = receiver.config(&cluster.layout().pki()).unwrap();
        for node in cluster.node_names() {
            let file = cluster.layout().node_config(&node);
            let config = std::fs::read_to_string(&file).unwrap();
            std::fs::write(file, format!("{config}\n{webhooks}")).unwrap();
        }
    })
    .await;
    let pin = &register_birth(&desk);
    death_survives_the_leader(&mut cluster, &desk, &receiver, pin).await;
    logged(&desk, "auditor@central", pin, &["pensions DeliverEvents"]).await;
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

/// Registers a birth in Nghệ An and returns the PIN.
pub(crate) fn register_birth(desk: &Desk) -> String {
    let line = "banyan --json --as centre@central birth register --name 'Vi Thị Mai' --sex female \
        --birth-date 2024-05-17 --birth-registration-place 16681 --office HT --certificate 1";
    let born: Value = desk.types(line).ends_with(0).out.parse().unwrap();
    born["pin"].as_str().unwrap().to_owned()
}

/// Creates a purpose, an organisation and an account, all with the same name.
fn admit(desk: &Desk, name: &str, purpose: &str) {
    centre(desk, &format!("purpose add {name} {purpose}"));
    centre(
        desk,
        &format!("org add {name} --title {name} --purposes {name}"),
    );
    centre(
        desk,
        &format!("org officer add {name} --org {name} --role agency"),
    );
    desk.types(&format!(
        "banyan pki issue {name} --role agency --dir cluster/pki"
    ))
    .ends_with(0);
}

async fn death_survives_the_leader(
    cluster: &mut LocalCluster,
    desk: &Desk,
    receiver: &Receiver,
    pin: &str,
) {
    admit(
        desk,
        "pensions",
        "--example tax --events DeathRecorded --event-area all",
    );
    let url = receiver.url("deaths");
    let agency = "banyan --contexts cluster/pki/contexts.toml --as pensions";
    desk.types(&format!(
        "{agency} subscription add deaths --purpose pensions --url {url}"
    ))
    .ends_with(0);
    // The subscriber fails until the leader is gone, so only its successor can deliver.
    receiver.respond("deaths", 503);
    centre(
        desk,
        &format!("death register {pin} --date 2025-01-02 --place 16681"),
    );
    cluster.kill_node(&desk.leader()).await.unwrap();
    receiver.respond("deaths", 200);
    let event = receiver.wait("deaths", 1).await[0].json();
    assert_eq!(
        [&event["kind"], &event["pin"], &event["life_status"]],
        ["DeathRecorded", pin, "deceased"]
    );
}

async fn logged(desk: &Desk, reader: &str, pin: &str, expected: &[&str]) {
    let shipped = async || {
        let page: Value = desk
            .types(&format!(
                "banyan --json --as {reader} access list --pin {pin}"
            ))
            .out
            .parse()
            .unwrap();
        let describe = |record: &Value| {
            ["organisation", "operation"]
                .map(|it| record[it].as_str().unwrap_or_default())
                .join(" ")
        };
        let found: BTreeSet<_> = page["records"]
            .as_array()
            .into_iter()
            .flatten()
            .map(describe)
            .collect();
        expected
            .iter()
            .all(|it| found.contains(*it))
            .then_some(())
            .ok_or(page.to_string())
    };
    wait_for::condition("the access records", Duration::from_secs(60), shipped)
        .await
        .unwrap();
}
