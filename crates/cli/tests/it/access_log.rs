//! The access log on real processes: partitions, kills, restores and the journals of a release.

use std::collections::BTreeSet;
use std::fs;
use std::ops::Range;
use std::time::Duration;

use banyan_client::Client;
use banyan_drill::cluster::{LocalCluster, Options, PortPolicy, wait_for};
use banyan_wire::v1;
use futures::{StreamExt as _, stream};
use serde_json::Value;

use crate::cards::register;
use crate::desk::{self, Desk};

const WITHIN: Duration = Duration::from_secs(120);
const PROVINCE: &str = "nghe-an-1";
const REGISTRAR: &str = "registrar@nghe-an";
/// The smallest that the configuration accepts.
const JOURNAL_BYTES: usize = 64 << 20;

fn ask(desk: &Desk, command: &str, options: &str) -> Value {
    desk.types(&format!(
        "banyan --json --as auditor@central {command} {options}"
    ))
    .ends_with(0)
    .answer(command)
}

/// Numbered, and as long as a purpose can be.
fn purpose(read: usize) -> String {
    format!("{read:06}{}", "𠀀".repeat(94))
}

/// Tries each read once, and returns those that were answered.
async fn read(client: &Client, pin: &str, reads: Range<usize>) -> Vec<usize> {
    let calls = stream::iter(reads).map(|read| async move {
        let request = v1::GetPersonRequest {
            number: Some(v1::get_person_request::Number::Pin(pin.into())),
            purpose: purpose(read),
            ..Default::default()
        };
        client.get_person(request).await.ok().map(|_| read)
    });
    calls
        .buffer_unordered(64)
        .filter_map(std::future::ready)
        .collect()
        .await
}

/// Waits until the centre has `last`, and returns all of the registrar's reads. None may repeat.
async fn recorded(cluster: &LocalCluster, last: usize) -> BTreeSet<usize> {
    let auditor = cluster.client("auditor@central").unwrap();
    let mut request = v1::ListAccessRequest {
        principal: REGISTRAR.into(),
        limit: 1_000,
        ..Default::default()
    };
    let arrived = async || {
        let page = auditor
            .list_access(None, request.clone())
            .await
            .map_err(|it| it.to_string())?
            .answer;
        let has_last = page.records.iter().any(|it| it.purpose == purpose(last));
        (has_last && page.unreported.is_empty())
            .then_some(())
            .ok_or(format!("{:?}", page.unreported))
    };
    wait_for::condition("the last read", WITHIN, arrived)
        .await
        .unwrap();
    let mut reads = BTreeSet::new();
    loop {
        let page = auditor
            .list_access(None, request.clone())
            .await
            .unwrap()
            .answer;
        for record in page.records {
            assert!(
                reads.insert(record.purpose[..6].parse().unwrap()),
                "{} is a duplicate",
                record.id
            );
        }
        request.cursor = page.cursor;
        if request.cursor.is_empty() {
            return reads;
        }
    }
}

async fn read_through_faults_and_restore(count: usize) {
    let (mut cluster, desk) = desk::cluster_with(|cluster| {
        let file = cluster.layout().node_config(PROVINCE);
        let config = fs::read_to_string(&file).unwrap();
        fs::write(
            file,
            format!("{config}\n[storage]\njournal_max = {JOURNAL_BYTES}\n"),
        )
        .unwrap();
    })
    .await;
    let (pin, all, province) = (
        register(&desk, 1),
        cluster.node_names(),
        [PROVINCE.to_owned()],
    );
    let connect = |cluster: &LocalCluster| {
        let once = banyan_client::Options {
            tries_max: 1.try_into().ok(),
            try_timeout: WITHIN,
            ..Default::default()
        };
        cluster
            .client_with(
                REGISTRAR,
                &[cluster.topology().node(PROVINCE).unwrap()],
                once,
            )
            .unwrap()
    };
    let (client, cut, killed) = (connect(&cluster), count / 2, count * 2 / 3);
    let mut answered = read(&client, &pin, 0..cut).await;
    cluster.cut_off(&province, 5 * WITHIN).await.unwrap();
    answered.extend(read(&client, &pin, cut..killed).await);
    assert_eq!(answered.len(), killed);

    let victims = [PROVINCE.to_owned(), "central-1".to_owned()];
    let kill = async {
        answered.extend(read(&client, &pin, count + 1..count + 2).await);
        cluster.kill(&victims).await.unwrap();
    };
    let (during, ()) = tokio::join!(read(&client, &pin, count + 2..count + 500), kill);
    for node in &victims {
        cluster.start_node(node).unwrap();
    }
    cluster.wait_answering(&all, WITHIN).await.unwrap();
    cluster.heal(&all).await.unwrap();
    cluster.wait_caught_up(&all, WITHIN).await.unwrap();
    for reads in [killed..count - 1, count - 1..count] {
        answered.extend(read(&connect(&cluster), &pin, reads).await);
    }
    assert_eq!(answered.len(), count + 1);
    let mut expected = recorded(&cluster, count - 1).await;
    assert!(
        answered
            .iter()
            .chain(&during)
            .all(|it| expected.contains(it))
    );
    assert!(ask(&desk, "access verify", "")["records"].as_u64() > Some(count as u64));
    assert_eq!(
        ask(&desk, "audit list", &format!("--pin {pin}"))["records"][0]["decision"],
        "accepted"
    );

    desk.types("banyan backup create --to repo").ends_with(0);
    drop(cluster);
    desk.types("banyan backup restore --from repo --confirm banyan-typed")
        .ends_with(0);
    let mut cluster = LocalCluster::start(Options::new("", desk.folder.join("cluster")))
        .await
        .unwrap();
    cluster.wait_caught_up(&all, WITHIN).await.unwrap();
    expected.extend(read(&connect(&cluster), &pin, count..count + 1).await);
    assert!(recorded(&cluster, count).await == expected);
    ask(&desk, "access verify", "--node central-1");
    drop(cluster);
    fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_answered_read_is_recorded_once_through_a_partition_kills_and_a_restore() {
    Box::pin(read_through_faults_and_restore(1_500)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn the_smallest_journal_serves_three_times_its_budget() {
    // A record has its purpose and more than 50 other bytes.
    Box::pin(read_through_faults_and_restore(
        3 * JOURNAL_BYTES / (purpose(0).len() + 50),
    ))
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_journal_of_the_first_release_is_shipped_after_the_upgrade() {
    const FIXTURE: &str = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../chaos-tests/compatibility/format-11"
    );
    let folder = tempfile::tempdir().unwrap();
    let options = Options {
        ports: PortPolicy::Free,
        ..Options::new(
            format!("{FIXTURE}/topology.toml"),
            folder.path().join("cluster"),
        )
    };
    let contexts = LocalCluster::prepare(&options).unwrap().layout().contexts();
    let desk = Desk {
        folder: folder.path().to_owned(),
        contexts,
    };
    desk.types(&format!(
        "tar -xf '{FIXTURE}/data.tar.gz' -C cluster/nodes/central-1"
    ))
    .ends_with(0);
    let _cluster = LocalCluster::start(options).await.unwrap();
    let early = desk.types("banyan --json --as auditor@central access list");
    assert_eq!(early.ends_with(2).failure()["name"], "FEATURE_NOT_ENABLED");
    desk.types("banyan upgrade finalize").ends_with(0);

    let stored: Value = fs::read_to_string(format!("{FIXTURE}/stored.json"))
        .unwrap()
        .parse()
        .unwrap();
    let shipped = async || {
        let check = ask(&desk, "access verify", "");
        (check["records"] == stored["access_records"] && check["unanchored"] == 0)
            .then_some(())
            .ok_or(check.to_string())
    };
    wait_for::condition("the old records", WITHIN, shipped)
        .await
        .unwrap();
    let list = ask(&desk, "access list", "--limit 1000");
    let records = list["records"].as_array().unwrap();
    assert_eq!(records.len(), stored["access_records"]);
    assert!(
        records
            .iter()
            .any(|it| it["purpose"] == "fixture" && it["pins"][0].is_string())
    );
}
