//! A node serves the data of earlier releases, and scripts written for them still work.

mod cut_off;
mod json;
mod openapi;
#[path = "../../../../chaos-tests/compatibility/pin.rs"]
mod pin;
#[path = "../../../../chaos-tests/compatibility/release.rs"]
mod release;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, Options, PortPolicy, find_banyand, free_port, wait_for};
use serde_json::Value;
use time::OffsetDateTime;

use self::release::{RELEASES, Release, parse_documents};
use crate::desk::Desk;
use crate::http;

const NODE: &str = "central-1";
const WITHIN: Duration = Duration::from_secs(60);
/// Strides for [`reads`]. They are odd, because histories and residences alternate.
const ALL: usize = 1;
const SOME: usize = 9;
/// Keys whose values change with the log position or the date. They must still be present.
const CHANGING: [&str; 7] = [
    "ages",
    "as_of",
    "backlog_seconds",
    "card_age",
    "card_coverage",
    "expired",
    "overdue",
];
/// Nothing is sent to the webhooks' address, because the subscriptions are paused.
const SERVICES: &str = "
[images]
key_file = 'images.key'
sites.central.dir = '../../images/central'
sites.recovery.dir = '../../images/recovery'
[webhooks]
allow = ['http://127.0.11.1:9800/']
key_file = '../../webhooks.key'
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_data_is_served_unchanged_and_accepts_writes() {
    for release in RELEASES {
        let fixture = Fixture::unpack(release, false);
        let _cluster = fixture.start().await;
        assert_same_records(release, &fixture.desk, ALL);

        // This changes the registry and stops the node, so it comes last.
        assert_commands_keep_their_shapes(release, &fixture.desk);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_data_is_unchanged_by_an_upgrade_and_accepts_writes() {
    for release in RELEASES {
        let fixture = Fixture::unpack(release, false);
        let (_cluster, desk) = (fixture.start().await, &fixture.desk);
        let before = crate::upgrade::status(desk, 0);
        assert!(before["level"].as_u64() < before["latest_level"].as_u64());
        let report = desk.types("banyan upgrade finalize").ends_with(0).out;
        let after = crate::upgrade::status(desk, 0);
        let repairs = after["repairs"].as_array().unwrap().iter();
        let made = Vec::from_iter(repairs.filter(|it| it["records"] != 0));
        assert!(!made.is_empty(), "{release:?}");
        for repair in made {
            let row = ["kind", "level", "records"].map(|key| repair[key].to_string());
            let row = row.iter().map(|it| it.trim_matches('"'));
            let is_row = |line: &str| line.split_whitespace().eq(row.clone());
            assert!(report.lines().any(is_row), "{repair}: {report}");
        }
        assert_eq!(after["level"], before["latest_level"]);
        assert_same_records_with_families(release, desk, ALL);
        // Both are stored with an eth: one in the checkpoint, one in the log tail.
        for born in ["1985-06-01", "1985-06-02"] {
            let find = "banyan --as centre@central person find --name 'Đinh Văn Đức'";
            desk.types(&format!("{find} --birth-date {born}"))
                .ends_with(0);
        }
        assert_commands_keep_their_shapes(release, desk);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_backups_verify_and_restore() {
    verify_and_restore(SOME).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_log_archives_continue_through_an_upgrade() {
    upgrade_and_restore(SOME).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn restored_releases_answer_every_recorded_read() {
    verify_and_restore(ALL).await;
    upgrade_and_restore(ALL).await;
}

async fn verify_and_restore(stride: usize) {
    for release in &RELEASES[1..] {
        let fixture = Fixture::unpack(release, true);
        fixture.lose_data();
        assert_same_answers(&recordings(release, "backup.jsonl"), &fixture.desk);
        let _cluster = fixture.restore("").await;
        assert_same_records(release, &fixture.desk, stride);
    }
}

async fn upgrade_and_restore(stride: usize) {
    for release in &RELEASES[1..] {
        let fixture = Fixture::unpack(release, true);
        let (mut cluster, desk) = (fixture.start().await, &fixture.desk);
        desk.types("banyan upgrade finalize").ends_with(0);
        // A node that stops cleanly archives its last entries.
        assert!(cluster.stop(WITHIN).await.unwrap().late.is_empty());
        drop(cluster);

        fixture.lose_data();
        let _cluster = fixture.restore("").await;
        let status = crate::upgrade::status(desk, 0);
        assert_eq!(status["level"], status["latest_level"]);
        assert_same_records_with_families(release, desk, stride);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_backups_restore_to_a_point_in_the_log_archive() {
    for release in &RELEASES[1..] {
        let fixture = Fixture::unpack(release, true);
        fixture.lose_data();
        let point = &release.documents("stored.json")[0]["restore_point"];
        let _cluster = fixture.restore(&format!("--until {point}")).await;
        // The release undid the later restrictions of organisations, which now stay in force.
        let check = || {
            for recorded in recordings(release, "point.jsonl") {
                let mut output = rerun(&fixture.desk, &recorded);
                let mut expected = recorded["output"].clone();
                remove_migration(&recorded, &mut output);
                if let Some(entries) = output[0].get_mut("entries").and_then(Value::as_array_mut) {
                    let added = entries.iter().position(|it| it["entry"]["id"] == "other2");
                    assert_eq!(entries.remove(added.unwrap())["entry"]["suspended"], true);
                    // Only this fixture withdraws a purpose after the restore point.
                    if release.0 == "format-12" {
                        assert_eq!(entries[0]["provenance"]["principal"], "restore");
                        let finance = &mut expected[0]["entries"][0];
                        finance["entry"]["organisation"]["purposes"] = ["tax1"].into();
                        *finance = serde_json::json!({ "entry": finance["entry"] });
                    }
                }
                remove_shipped_holidays(&expected, &mut output);
                assert_same_values(&expected, &output, &format!("{}: ", recorded["command"]));
            }
        };
        check();
        let finalize = "banyan upgrade finalize && banyan verify";
        fixture.desk.types(finalize).ends_with(0);
        check();
    }
}

#[test]
fn commands_and_flags_only_grow() {
    let mut lines = BTreeSet::new();
    let banyan = Path::new(env!("CARGO_BIN_EXE_banyan"));
    list_flags(banyan, "banyan", &mut lines);
    let banyand = find_banyand(None).unwrap();
    for program in ["banyand", "banyan-abis"] {
        list_flags(&banyand.with_file_name(program), program, &mut lines);
    }
    pin::assert_only_grows("flags.txt", &lines);
}

/// A copy of a fixture in a local cluster, with new certificates and free ports. The directory is
/// kept if the test fails, because it holds the logs.
struct Fixture {
    options: Options,
    desk: Desk,
    /// From format 12, a fixture has images, a matcher, subscriptions and a backup repository.
    has_services: bool,
}

impl Fixture {
    /// These fixtures are not encrypted. With `encrypted`, the node converts their data.
    fn unpack(release: &Release, encrypted: bool) -> Self {
        let folder = tempfile::tempdir().unwrap().keep();
        let options = Options {
            ports: PortPolicy::Free,
            ..Options::new(release.path("topology.toml"), folder.join("cluster"))
        };
        let mut cluster = LocalCluster::prepare_with(&options, encrypted).unwrap();
        let has_services = release.path("files.tar.gz").exists();
        if has_services {
            configure_services(release, &mut cluster, &folder);
        }
        // This replaces the new cluster's encryption keys with the fixture's.
        let data = release.unpack(&folder);
        fs::rename(data, cluster.layout().node(NODE).join("data")).unwrap();
        if has_services {
            let ca = cluster
                .layout()
                .pki()
                .join(format!("nodes/{NODE}/peer-ca.pem"));
            let trusted = read(&ca) + &read(&folder.join("confirmations-ca.pem"));
            fs::write(ca, trusted).unwrap();
        }
        let contexts = cluster.layout().contexts();
        Self {
            options,
            desk: Desk { folder, contexts },
            has_services,
        }
    }

    /// Deletes everything that a restore must bring back.
    fn lose_data(&self) {
        let cluster = &self.options.directory;
        fs::remove_dir_all(cluster.join("nodes").join(NODE).join("data")).unwrap();
        for site in ["images/central", "images/recovery"].map(|it| cluster.join(it)) {
            fs::remove_dir_all(&site).unwrap();
            fs::create_dir(site).unwrap();
        }
    }

    async fn start(&self) -> LocalCluster {
        let cluster = LocalCluster::start(self.options.clone()).await.unwrap();
        self.make_ready(cluster).await
    }

    /// Restores the repository and starts the node.
    async fn restore(&self, options: &str) -> LocalCluster {
        let restore = format!("banyan backup restore --from repo {options}");
        self.desk.types(&restore).ends_with(0);
        let cluster = LocalCluster::start(self.options.clone()).await.unwrap();
        // A restore takes its members from the topology, which has a node that never runs.
        let remove = "banyan member remove recovery-1";
        self.desk.types(remove).ends_with(0);
        self.make_ready(cluster).await
    }

    async fn make_ready(&self, cluster: LocalCluster) -> LocalCluster {
        if self.has_services {
            cluster.start_abis(WITHIN).await.unwrap();
            // The cluster was shut down since the release, so its time needs confirming. The date
            // three hours ahead of UTC is the date in UTC or in Viet Nam, also around midnight.
            let today = (OffsetDateTime::now_utc() + time::Duration::hours(3)).date();
            self.wait_for(&format!("banyan cluster set-time --today {today}"), |_| {
                true
            })
            .await;
            self.wait_for("banyan biometric status", |it| it["ready"] == true)
                .await;
            let reported = |it: &Value| it["unreported"].as_array().is_some_and(Vec::is_empty);
            self.wait_for("banyan --as auditor@central access list", reported)
                .await;
        }
        cluster
    }

    /// Repeats a command until it succeeds with an answer that is `wanted`.
    async fn wait_for(&self, command: &str, wanted: impl Fn(&Value) -> bool) {
        let answered = wait_for::condition(command, WITHIN, async || {
            let said = self.desk.types(&format!("{command} --json"));
            match said.out.parse::<Value>() {
                Ok(answer) if answer.get("error").is_none() && wanted(&answer) => Ok(()),
                _ => Err(format!("{said:?}")),
            }
        });
        answered.await.unwrap();
    }
}

impl Drop for Fixture {
    fn drop(&mut self) {
        // The matcher does not end with the process that started it.
        let stopped = self.desk.types("banyan cluster down --dir cluster");
        if !std::thread::panicking() {
            stopped.ends_with(0);
            fs::remove_dir_all(&self.desk.folder).unwrap();
        }
    }
}

/// Gives the node the settings that it had in `generate.sh`.
fn configure_services(release: &Release, cluster: &mut LocalCluster, folder: &Path) {
    let layout = cluster.layout();
    let address = free_port("127.0.11.2").unwrap().local_addr().unwrap();
    let second_site = read(&release.path("second-site.toml"));
    let second_site = second_site.replace("= 9402", &format!("= {}", address.port()));
    let topology = read(&layout.topology()) + &second_site;
    fs::write(layout.node(NODE).join("topology.toml"), topology).unwrap();

    let config = read(&layout.node_config(NODE))
        .replace("../../topology.toml", "topology.toml")
        .replace("declined = true", "url = '../../../repo'");
    fs::write(layout.node_config(NODE), config + SERVICES).unwrap();
    cluster.add_abis().unwrap();

    let address = cluster.topology().node(NODE).unwrap().http_endpoint();
    fs::write(folder.join("url"), format!("https://{address}")).unwrap();
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap()
}

/// The reads give the release's answers, and `banyan verify` finds nothing. Can be repeated.
fn assert_same_records(release: &Release, desk: &Desk, stride: usize) {
    assert_same_answers(&reads(release, stride), desk);
    let verified = desk.types("banyan verify --json").ends_with(0);
    assert_eq!(verified.answer("verify")["breaches_total"], 0);
}

/// The recorded reads, with one in `stride` of the two that were repeated for every person.
fn reads(release: &Release, stride: usize) -> Vec<Value> {
    let (mut reads, mut repeats) = (recordings(release, "reads.jsonl"), (0..stride).cycle());
    reads.retain(|recorded| {
        let command = recorded["command"].as_str().unwrap();
        let is_repeated = command.contains(" residence get ")
            || command.contains(" person history ") && !command.contains("--compare");
        !is_repeated || repeats.next() == Some(0)
    });
    reads
}

/// Returns recorded commands. `card stats` lists the calendar only from the current year on, so
/// the days of earlier years are removed from its answers.
fn recordings(release: &Release, file: &str) -> Vec<Value> {
    let year = (OffsetDateTime::now_utc() + time::Duration::hours(7))
        .year()
        .to_string();
    let mut all = release.documents(file);
    for answer in all
        .iter_mut()
        .filter_map(|it| it.pointer_mut("/output/0")?.as_object_mut())
    {
        for key in ["holidays", "working_days"] {
            if let Some(Value::Array(days)) = answer.get_mut(key) {
                days.retain(|day| day.as_str() >= Some(&year));
            }
        }
        answer.retain(|key, days| key != "working_days" || days.get(0).is_some());
    }
    all
}

/// Level 3 ships holidays for the years in which the centre has set none.
fn remove_shipped_holidays(old: &Value, new: &mut Value) {
    if let Some(set) = old[0]["holidays"].as_array() {
        let year = |day: &Value| day.as_str().unwrap()[..4].to_owned();
        let days = new[0]["holidays"].as_array_mut().unwrap();
        days.retain(|day| set.iter().any(|it| year(it) == year(day)));
    }
}

/// The releases left out the events that take back what a narrow grant has shown.
fn remove_take_backs(old: &Value, new: &mut Value) {
    if old[0].get("sequence").is_some() && old[0].get("cursor").is_some() {
        let was_sent = |event: &Value| {
            let mut sent = old.as_array().unwrap().iter();
            sent.any(|it| it["sequence"] == event["sequence"])
        };
        let events = new.as_array_mut().unwrap();
        events.retain(|it| was_sent(it) || it.get("takes_back").is_none());
    }
}

/// Level 4 gives the ward a task for each replaced PIN, which no release listed.
fn remove_pin_tasks(new: &mut Value) {
    let is_new = |task: &Value| task["kind"] == "pin_replaced";
    while let Some(at) = new[0]["tasks"]
        .as_array()
        .and_then(|it| it.iter().position(is_new))
    {
        let [_, person] =
            ["tasks", "persons"].map(|key| new[0][key].as_array_mut().unwrap().remove(at));
        assert_eq!(person["provenance"]["command"], "ReestablishPin");
    }
}

/// Like [`assert_same_records`], after the migration has added versions that link families.
fn assert_same_records_with_families(release: &Release, desk: &Desk, stride: usize) {
    let counts_emigrants = release.0 < "format-13";
    let is_before_level_4 = release.0 < "format-14";
    let mut linked = 0;
    for recorded in reads(release, stride) {
        let exit = i32::try_from(recorded["exit"].as_i64().unwrap()).unwrap();
        let command = recorded["command"].as_str().unwrap();
        let mut output = Value::from(parse_documents(&run(desk, command, exit)));
        if is_before_level_4 {
            remove_pin_tasks(&mut output);
        }
        remove_take_backs(&recorded["output"], &mut output);
        linked += remove_migration(&recorded, &mut output);
        let old = &recorded["output"];
        remove_shipped_holidays(old, &mut output);
        if counts_emigrants && command.contains("unit count --consistency") {
            // Two emigrants leave the population of Nghệ An.
            let residents = |it: &Value| it[0]["parts"][26]["residents"].as_u64().unwrap();
            assert_eq!(residents(&output), residents(old) - 2);
        } else if is_before_level_4 && command.contains("stats 40 --month") {
            // Two persons came and left on one day, and two joined a household only after their death.
            let mut expected = old.clone();
            for (path, population) in [("/0/total", 39), ("/0/parts/0", 18), ("/0/parts/20", 21)] {
                let row = expected.pointer_mut(path).unwrap();
                for (key, value) in [
                    ("moved_in", 0),
                    ("moved_out", 0),
                    ("opening", population),
                    ("closing", population),
                ] {
                    row[key] = value.into();
                }
            }
            assert_same_values(&expected, &output, command);
        } else if command.contains("subscription ")
            || counts_emigrants
                && ["quality report", "stats 40 "]
                    .iter()
                    .any(|it| command.contains(it))
        {
            // These count the emigrants, or the migration's events. `verify` recomputes the counts.
            rerun(desk, &recorded);
        } else {
            assert_same_values(old, &output, &format!("{command}: "));
        }
    }
    assert!(linked > 0, "the migration linked nobody");
    desk.types("banyan verify").ends_with(0);
}

/// Like [`remove_linking`], and undoes level 5's order of a unit's residents.
fn remove_migration(recorded: &Value, new: &mut Value) -> usize {
    if recorded["command"]
        .as_str()
        .unwrap()
        .contains("scan --unit")
    {
        let old = recorded["output"][0]["persons"].as_array().unwrap();
        let place = |new: &Value| {
            old.iter()
                .position(|it| it["person_id"] == new["person_id"])
        };
        new[0]["persons"].as_array_mut().unwrap().sort_by_key(place);
    }
    remove_linking(&recorded["output"], new)
}

/// Takes the migration's additions out of `new`, and returns how many records had any. Fields,
/// earlier versions and earlier links stay to be compared.
fn remove_linking(old: &Value, new: &mut Value) -> usize {
    let is_linking = |it: &Value| {
        ["feature level 3", "feature level 4", "feature level 5"]
            .iter()
            .any(|level| it["provenance"]["document"]["number"] == *level)
    };
    if let Some(versions) = new.get_mut("versions").and_then(Value::as_array_mut) {
        versions.retain(|it| !is_linking(it));
    }
    if old.get("data").is_some() && new["version"].as_u64() > old["version"].as_u64() {
        assert!(is_linking(new) || new.get("provenance").is_none(), "{new}");
        if let Some(links) = new.get_mut("links").and_then(Value::as_array_mut) {
            links.retain(|it| {
                it["from_forms"] != true || it["version"].as_u64() <= old["version"].as_u64()
            });
        }
        if let Some(findings) = new.get_mut("findings").and_then(Value::as_array_mut) {
            findings.retain(|it| it["code"] != "SPOUSE_ONE_SIDED");
        }
        for key in ["version", "provenance", "since", "revision"] {
            new[key] = old[key].clone();
        }
        return 1;
    }
    match new {
        Value::Array(items) => items
            .iter_mut()
            .enumerate()
            .map(|(at, it)| remove_linking(&old[at], it))
            .sum(),
        Value::Object(members) => members
            .iter_mut()
            .map(|(key, it)| remove_linking(&old[key], it))
            .sum(),
        _ => 0,
    }
}

fn assert_same_answers(recordings: &[Value], desk: &Desk) {
    for recorded in recordings {
        let mut output = rerun(desk, recorded);
        remove_take_backs(&recorded["output"], &mut output);
        let place = format!("{}: ", recorded["command"]);
        assert_same_values(&recorded["output"], &output, &place);
    }
}

/// Runs every registry write, some failures and the operator commands, including `verify`.
fn assert_commands_keep_their_shapes(release: &Release, desk: &Desk) {
    for mut recorded in recordings(release, "shapes.jsonl") {
        // From level 4 a list of customers needs a period.
        let (command, flag) = (
            recorded["command"].as_str().unwrap(),
            "--customers-only true",
        );
        if command.contains(flag)
            && !command.contains("--listing-days")
            && crate::upgrade::status(desk, 0)["level"].as_u64() >= Some(4)
        {
            let command = command.replace(flag, &format!("{flag} --listing-days 365"));
            recorded["command"] = command.into();
        }
        // From level 4 a card needs an address, which this applicant's form lacks.
        if recorded["command"]
            .as_str()
            .unwrap()
            .contains("card apply 040052930013 --office")
            && crate::upgrade::status(desk, 0)["level"].as_u64() >= Some(4)
        {
            let home =
                "household register 040052930013 --place '16681:Số 99' --office CA.40 --document 9";
            desk.types(&format!("banyan --as registrar@central {home}"))
                .ends_with(0);
        }
        // A list of cards now needs a name or birth date. The ignored column keeps a note.
        if recorded["command"]
            .as_str()
            .unwrap()
            .contains("card import cards3.csv")
        {
            let path = desk.folder.join("cards3.csv");
            let added = ["birth_date", "1955-02-03", "1956-03-03", "1982-04-03"];
            let list = read(&path);
            let rows = list.lines().zip(added);
            let rows = Vec::from_iter(rows.map(|(row, born)| format!("{row},{born},address")));
            fs::write(path, rows.join("\n")).unwrap();
        }
        rerun(desk, &recorded);
    }
}

/// Runs a recorded command and checks its exit code, error code, key paths and types.
fn rerun(desk: &Desk, recorded: &Value) -> Value {
    let command = recorded["command"].as_str().unwrap();
    let exit = i32::try_from(recorded["exit"].as_i64().unwrap()).unwrap();
    // The recorded pattern for an import's ID also matches the decimals of a slow import's rate.
    let command = command.replace("$(grep -oE ", "$(grep -m1 -oE ");
    let new = Value::from(parse_documents(&run(desk, &command, exit)));
    assert_same_shape(recorded, &new);
    new
}

fn assert_same_shape(recorded: &Value, new: &Value) {
    let (command, old) = (&recorded["command"], &recorded["output"]);
    let lost = &shape(old, "") - &shape(new, "");
    assert!(lost.is_empty(), "{command}: {lost:#?} missing from {new}");
    if let Some(code) = old[0]["error"].get("code") {
        assert_eq!(&new[0]["error"]["code"], code, "{command}");
    }
}

fn run(desk: &Desk, command: &str, exit: i32) -> String {
    match command.strip_prefix("sh api ") {
        Some(arguments) if exit == 0 => call_api(desk, arguments),
        _ => desk.types(command).ends_with(exit).out,
    }
}

/// Does what the fixture's script `api` does with these arguments, but without curl.
fn call_api(desk: &Desk, arguments: &str) -> String {
    let split = desk.types(&format!("printf '%s\\0' {arguments}"));
    let words = split.ends_with(0).out;
    let words = Vec::from_iter(words.split_terminator('\0'));
    let ([principal, method, path], options) = words.split_first_chunk().unwrap();
    let url = format!("{}{path}", read(&desk.folder.join("url")));
    let mut request = http::client(desk, principal)
        .request(method.parse().unwrap(), url)
        .header("Content-Type", "application/json");
    for option in options.chunks(2) {
        request = match *option {
            ["--data", data] => request.body(match data.strip_prefix('@') {
                Some(file) => read(&desk.folder.join(file)),
                None => data.to_owned(),
            }),
            ["-H", header] => {
                let (name, value) = header.split_once(": ").unwrap();
                request.header(name, value)
            }
            _ => panic!("unknown option {option:?}"),
        };
    }
    let (status, _, body) = http::send(request);
    assert!((200..300).contains(&status), "{arguments}: {status} {body}");
    body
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

/// Equality that allows new keys and ignores those in [`CHANGING`].
fn assert_same_values(old: &Value, new: &Value, place: &str) {
    match (old, new) {
        (Value::Object(old), Value::Object(_)) => {
            for (key, old) in old
                .iter()
                .filter(|(key, _)| !CHANGING.contains(&key.as_str()))
            {
                // From level 5, `card stats` counts the cards of revoked signers apart.
                let apart = new["signer_revoked"].as_u64().filter(|_| key == "holders");
                let whole = apart
                    .zip(new[key].as_u64())
                    .map(|(apart, rest)| Value::from(apart + rest));
                assert_same_values(
                    old,
                    whole.as_ref().unwrap_or(&new[key]),
                    &format!("{place}.{key}"),
                );
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (index, (old, new)) in old.iter().zip(new).enumerate() {
                assert_same_values(old, new, &format!("{place}[{index}]"));
            }
        }
        // The recording went through jq, which writes 100.0 as 100.
        (Value::Number(old), Value::Number(new)) if new.is_f64() => {
            assert_eq!(old.as_f64(), new.as_f64(), "{place}");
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
