//! A released, encrypted cluster keeps its documents, open requests and waiting outbox item.
//!
//! All of these expire, so every program runs with its clock set to the time of recording.

use std::fs;

use serde_json::Value;
use time::OffsetDateTime;

use super::release::{Release, parse_documents};
use super::{
    Fixture, LocalCluster, Options, PortPolicy, assert_same_shape, assert_same_values,
    remove_migration,
};
use crate::desk::{Desk, Said};

const RELEASES: [Release; 2] = [Release("format-13/cut-off"), Release("format-14/cut-off")];
const CLOCK: &str = "export LD_PRELOAD=$HOME/clock.so BANYAN_CHAOS_CLOCK=$HOME/clock;";
const UP: &str = "banyan cluster up --dir cluster";

#[tokio::test]
async fn an_encrypted_cluster_keeps_its_documents_and_finishes_its_open_work() {
    for release in &RELEASES {
        finish_open_work(release).await;
    }
}

async fn finish_open_work(release: &Release) {
    let fixture = unpack(release);
    let desk = &fixture.desk;
    run(desk, UP);
    let slip = "banyan --as registrar@ha-noi document verify documents/intake-slip.pdf";
    let is_accepted = |it: &Value| it["outbox_state"] == "accepted";
    fixture
        .wait_for(&format!("{CLOCK} {slip}"), is_accepted)
        .await;
    assert_same_reads(release, desk);
    run(desk, "banyan upgrade finalize");
    assert_same_reads(release, desk);

    let waiting = &release.documents("outbox.jsonl")[0]["output"][0]["items"][0];
    assert_eq!(waiting["state"], "waiting");
    let find = "banyan --as centre@central person find --name 'Mạc Thị Ý' --birth-date 2026-11-03";
    let found: Value = run(desk, &format!("{find} --json")).out.parse().unwrap();
    assert_eq!(found["persons"].as_array().unwrap().len(), 1);
    for line in [
        "registrar@ha-noi move confirm 001090910024 --number 4",
        "centre@central person void 040091910025 --approve --reason invented",
    ] {
        run(
            desk,
            &format!("banyan --as {line} --office C06 --document 1"),
        );
    }
    run(desk, "banyan verify && banyan digest");
}

#[test]
fn the_backup_of_an_encrypted_cluster_restores() {
    RELEASES.iter().for_each(restore);
}

fn restore(release: &Release) {
    let fixture = unpack(release);
    let desk = &fixture.desk;
    run(
        desk,
        "rm -r cluster/nodes/*/data && banyan backup verify --from repo",
    );
    run(desk, "banyan backup restore --from repo --force");
    run(desk, UP);
    assert_same_reads(release, desk);
    run(desk, "banyan verify");
}

/// A cluster on free ports with the fixture's data, keys and certificates.
fn unpack(release: &Release) -> Fixture {
    let folder = tempfile::tempdir().unwrap().keep();
    let options = Options {
        ports: PortPolicy::Free,
        ..Options::new(release.path("topology.toml"), folder.join("cluster"))
    };
    let contexts = LocalCluster::prepare(&options).unwrap().layout().contexts();
    release.unpack(&folder);

    let recorded = release.documents("stored.json")[0]["time"]
        .as_i64()
        .unwrap();
    let ahead_ns = (recorded - OffsetDateTime::now_utc().unix_timestamp()) * 1_000_000_000;
    fs::write(
        folder.join("clock"),
        [ahead_ns, 0, 0].map(i64::to_ne_bytes).concat(),
    )
    .unwrap();
    let source = include_str!("../../../../../chaos-tests/src/process/clock.c");
    fs::write(folder.join("clock.c"), source).unwrap();
    let desk = Desk { folder, contexts };
    desk.types("cc -shared -fPIC -o clock.so clock.c")
        .ends_with(0);
    Fixture {
        options,
        desk,
        has_services: false,
    }
}

fn run(desk: &Desk, line: &str) -> Said {
    desk.types(&format!("{CLOCK} {line}")).ends_with(0)
}

fn assert_same_reads(release: &Release, desk: &Desk) {
    for recorded in release.documents("reads.jsonl") {
        let command = recorded["command"].as_str().unwrap().to_owned();

        let exit = i32::try_from(recorded["exit"].as_i64().unwrap()).unwrap();
        let said = super::run(desk, &format!("{CLOCK} {command}"), exit);
        let mut output = Value::from(parse_documents(&said));
        remove_migration(&recorded, &mut output);
        assert_same_shape(&recorded, &output);
        assert_same_values(&recorded["output"], &output, &command);
    }
}
