//! A node serves the data of earlier releases, and scripts written for them still work.

#[path = "../../../../chaos-tests/compatibility/pin.rs"]
mod pin;
#[path = "../../../../chaos-tests/compatibility/release.rs"]
mod release;

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use banyan_drill::cluster::{LocalCluster, Options, PortPolicy, find_banyand};
use serde_json::Value;

use self::release::{RELEASES, Release, parse_documents};
use crate::desk::Desk;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_data_is_served_unchanged_and_accepts_writes() {
    for release in RELEASES {
        let (cluster, desk) = start(release).await;
        assert_same_records(release, &desk);

        // This changes the registry and stops the node, so it comes last.
        assert_commands_keep_their_shapes(release, &desk);
        drop(cluster);
        std::fs::remove_dir_all(&desk.folder).unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_data_is_unchanged_by_an_upgrade_and_accepts_writes() {
    for release in RELEASES {
        let (cluster, desk) = start(release).await;
        let before = crate::upgrade::status(&desk, 0);
        assert!(before["level"].as_u64() < before["latest_level"].as_u64());
        desk.types("banyan upgrade finalize").ends_with(0);
        assert_same_records(release, &desk);
        // Both are stored with an eth: one in the checkpoint, one in the log tail.
        for born in ["1985-06-01", "1985-06-02"] {
            let find = "banyan --as centre@central person find --name 'Đinh Văn Đức'";
            desk.types(&format!("{find} --birth-date {born}"))
                .ends_with(0);
        }
        assert_commands_keep_their_shapes(release, &desk);
        drop(cluster);
        std::fs::remove_dir_all(&desk.folder).unwrap();
    }
}

#[test]
fn commands_and_flags_only_grow() {
    let mut lines = BTreeSet::new();
    let banyan = Path::new(env!("CARGO_BIN_EXE_banyan"));
    list_flags(banyan, "banyan", &mut lines);
    list_flags(&find_banyand(None).unwrap(), "banyand", &mut lines);
    pin::assert_only_grows("flags.txt", &lines);
}

/// Starts a node on a copy of the fixture, with new certificates and free ports. The directory is
/// kept if the test fails, because it holds the node's log.
async fn start(release: &Release) -> (LocalCluster, Desk) {
    let folder = tempfile::tempdir().unwrap().keep();
    let options = Options {
        ports: PortPolicy::Free,
        ..Options::new(release.path("topology.toml"), folder.join("cluster"))
    };
    let layout = LocalCluster::prepare(&options).unwrap().layout().clone();
    release.unpack(&layout.node("central-1"));
    let cluster = LocalCluster::start(options).await.unwrap();
    let contexts = layout.contexts();
    (cluster, Desk { folder, contexts })
}

/// Every read gives the release's answer, and `banyan verify` finds nothing. Can be repeated.
fn assert_same_records(release: &Release, desk: &Desk) {
    for recorded in release.documents("reads.jsonl") {
        let output = rerun(desk, &recorded);
        let place = format!("{}: ", recorded["command"]);
        assert_same_values(&recorded["output"], &output, &place);
    }
    let verified = desk.types("banyan verify --json").ends_with(0);
    assert_eq!(verified.answer("verify")["breaches_total"], 0);
}

/// Runs every registry write, some failures and the operator commands, including `verify`.
fn assert_commands_keep_their_shapes(release: &Release, desk: &Desk) {
    for recorded in release.documents("shapes.jsonl") {
        rerun(desk, &recorded);
    }
}

/// Runs a recorded command and checks its exit code, error code, key paths and types.
fn rerun(desk: &Desk, recorded: &Value) -> Value {
    let command = recorded["command"].as_str().unwrap();
    let exit = i32::try_from(recorded["exit"].as_i64().unwrap()).unwrap();
    let old = &recorded["output"];
    let new = Value::from(parse_documents(&desk.types(command).ends_with(exit).out));
    let lost = &shape(old, "") - &shape(&new, "");
    assert!(lost.is_empty(), "{command}: {lost:#?} missing from {new}");
    if let Some(code) = old[0]["error"].get("code") {
        assert_eq!(&new[0]["error"]["code"], code, "{command}");
    }
    new
}

/// Every key path with its type, such as `[].person.pin: string`.
fn shape(value: &Value, path: &str) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    let kind = match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(items) => {
            for item in items {
                paths.extend(shape(item, &format!("{path}[]")));
            }
            "array"
        }
        Value::Object(members) => {
            for (key, member) in members {
                paths.extend(shape(member, &format!("{path}.{key}")));
            }
            "object"
        }
    };
    paths.insert(format!("{path}: {kind}"));
    paths
}

/// Equality that allows new keys and ignores `as_of`, which changes with every log entry.
fn assert_same_values(old: &Value, new: &Value, place: &str) {
    match (old, new) {
        (Value::Object(old), Value::Object(_)) => {
            for (key, old) in old.iter().filter(|(key, _)| *key != "as_of") {
                assert_same_values(old, &new[key], &format!("{place}.{key}"));
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (index, (old, new)) in old.iter().zip(new).enumerate() {
                assert_same_values(old, new, &format!("{place}[{index}]"));
            }
        }
        _ => assert_eq!(old, new, "{place}"),
    }
}

/// Adds a command, its flags and its subcommands as `-h` lists them. The global flags of `banyan`
/// are listed only once.
fn list_flags(program: &Path, command: &str, lines: &mut BTreeSet<String>) {
    let help = Command::new(program)
        .args(command.split(' ').skip(1))
        .arg("-h")
        .output()
        .unwrap();
    let help = crate::text(&help.stdout);
    lines.insert(command.to_owned());
    for line in help.lines() {
        // The first six columns are for the short form, as in `  -h, --help`.
        if let Some(rest) = line.get(6..).filter(|rest| rest.starts_with("--")) {
            let flag = rest.split(' ').next().unwrap();
            let global = [
                "--as",
                "--contexts",
                "--node",
                "--json",
                "--timeout",
                "--help",
            ];
            if !(command.starts_with("banyan ") && global.contains(&flag)) {
                let value = if rest[flag.len()..].starts_with(" <") {
                    " VALUE"
                } else {
                    ""
                };
                lines.insert(format!("{command} {flag}{value}"));
            }
        }
    }
    let section = help.lines().skip_while(|line| *line != "Commands:").skip(1);
    for name in section.map_while(|line| line.strip_prefix("  ")?.split(' ').next()) {
        if !matches!(name, "" | "help") {
            list_flags(program, &format!("{command} {name}"), lines);
        }
    }
}
