//! Every flag of every command that changes the registry can be read back.
//!
//! `flags/samples.txt` has the samples, and `grammar.txt` the commands and flags that need one.

mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::Duration;

use banyan_drill::cluster::LocalCluster;
use banyan_drill::receiver::Receiver;
use serde_json::{Deserializer, Value};

use self::table::{Step, Table, starts_with_words};
use crate::desk::{Desk, Nodes};

const WAIT: Duration = Duration::from_secs(60);

/// The flags of each command.
type Grammar = BTreeMap<String, Vec<String>>;

/// A value in JSON. Its path has no indexes, and a dot around each word: `.data.birth.date.`.
#[derive(PartialEq)]
struct Leaf {
    path: String,
    value: String,
}

/// A flag as the shell passed it.
struct Given<'a> {
    flag: &'a str,
    value: Option<&'a str>,
}

/// The matcher does not end with the process that started it.
struct StopOnFailure<'a>(&'a Desk);

impl Drop for StopOnFailure<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.types("banyan cluster down --dir cluster");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_flag_of_a_write_is_stored() {
    let (text, grammar) = (source("tests/it/flags/samples.txt"), grammar());
    let table = Table::parse(&text);
    let receiver = Receiver::start().await.unwrap();
    receiver.respond("rejects", 400);
    let (mut cluster, desk) = start(&receiver).await;
    let _matcher = StopOnFailure(&desk);
    cluster.start_abis(WAIT).await.unwrap();

    let (mut faults, mut sampled) = (Vec::<String>::new(), BTreeSet::new());
    for step in &table.steps {
        let (number, hook, definitions) = (step.number, receiver.url(""), table.definitions);
        let run =
            |line: &str| desk.types(&format!("N={number} HOOK={hook}\n{definitions}\n{line}"));
        let Some(read) = step.read else {
            run(step.line).ends_with(0);
            continue;
        };
        // This read fails if the sample creates its subject.
        let before = run(read).out;
        let answer = run(step.line).ends_with(0).out;
        fs::write(desk.folder.join(format!("answer.{number}")), answer).unwrap();
        let arguments = fs::read_to_string(desk.folder.join("arguments")).unwrap();
        let gained = gained(&before, &run(read).ends_with(0).out);

        let words = arguments.replace('\n', " ");
        let command = grammar.keys().rfind(|it| starts_with_words(&words, it));
        let command = command.unwrap_or_else(|| panic!("line {number} has no known command"));
        let mut given = flags_in(&arguments);
        sampled.insert((command.clone(), None));
        sampled.extend((given.iter()).map(|it| (command.clone(), Some(it.flag.to_owned()))));
        given.retain(|it| !table.exempts(command, Some(it.flag)));
        let found = check(step, &given, &gained).into_iter();
        faults.extend(found.map(|fault| format!("line {number}, {command}: {fault}")));
    }
    faults.extend(coverage(&table, &grammar, &sampled));
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    cluster.stop_abis(WAIT).await;
    cluster.stop(WAIT).await.unwrap();
    fs::remove_dir_all(&desk.folder).unwrap();
}

/// Starts one node. The recovery site is only in the topology because images need two sites.
async fn start(receiver: &Receiver) -> (LocalCluster, Desk) {
    let (mut prepared, mut options, desk) = Nodes::VoterAndRecovery.prepare();
    let config = prepared.layout().node_config("central-1");
    let webhooks = receiver.config(&prepared.layout().pki()).unwrap();
    fs::write(&config, fs::read_to_string(&config).unwrap() + &webhooks).unwrap();
    prepared.add_abis().unwrap();
    drop(prepared);
    options.simulated.insert("recovery-1".to_owned());
    (LocalCluster::start(options).await.unwrap(), desk)
}

fn source(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap()
}

fn grammar() -> Grammar {
    let entry = |line: &str| {
        let words = line.split(' ').skip(1);
        let name = words.clone().take_while(|it| !it.starts_with(['-', '<']));
        let flags = words.filter(|it| it.starts_with("--")).map(str::to_owned);
        (Vec::from_iter(name).join(" "), Vec::from_iter(flags))
    };
    source("src/grammar.txt").lines().map(entry).collect()
}

/// The flags among `arguments`, which has one argument on each line.
fn flags_in(arguments: &str) -> Vec<Given<'_>> {
    let (mut words, mut given) = (arguments.lines().peekable(), Vec::new());
    while let Some(flag) = words.find(|it| it.starts_with("--")) {
        let value = words.next_if(|it| !it.starts_with("--"));
        given.push(Given { flag, value });
    }
    given
}

/// The values that `after` has more often than `before`. Each is a series of JSON documents.
fn gained(before: &str, after: &str) -> Vec<Leaf> {
    let [before, mut after] = [before, after].map(|text| {
        let documents = Deserializer::from_str(text).into_iter::<Value>();
        Vec::from_iter(documents.flat_map(|it| leaves(".", &it.unwrap())))
    });
    for old in before {
        if let Some(at) = after.iter().position(|it| *it == old) {
            after.swap_remove(at);
        }
    }
    after
}

fn leaves(path: &str, json: &Value) -> Vec<Leaf> {
    let value = match json {
        Value::Object(members) => {
            let members = members.iter();
            let inside = members.flat_map(|(name, it)| leaves(&format!("{path}{name}."), it));
            return inside.collect();
        }
        Value::Array(items) => return items.iter().flat_map(|it| leaves(path, it)).collect(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    };
    let path = path.replace('_', ".");
    vec![Leaf { path, value }]
}

/// The faults of a sample: values that are not distinct, or were not stored.
fn check(step: &Step<'_>, given: &[Given<'_>], gained: &[Leaf]) -> Vec<String> {
    let (mut faults, mut seen) = (Vec::new(), BTreeSet::new());
    for &Given { flag, value } in given {
        if value.is_some_and(|it| !matches!(it, "true" | "false") && !seen.insert(it)) {
            faults.push(format!("{flag} repeats another flag's value"));
        }
        let hint = step.hints.iter().find(|(argument, _)| *argument == flag);
        let hint = hint.map_or(&flag[2..], |&(_, hint)| hint);
        faults.extend(missing(hint, value, gained).map(|fault| format!("{flag}: {fault}")));
    }
    for &(argument, hint) in &step.hints {
        if given.iter().all(|it| it.flag != argument) {
            faults.extend(missing(hint, None, gained).map(|fault| format!("{argument}: {fault}")));
        }
    }
    faults
}

/// Looks in the hint's field for the hint's value, or else for each part of the typed one.
fn missing(hint: &str, typed: Option<&str>, gained: &[Leaf]) -> Option<String> {
    let (field, values) = match (hint.split_once('='), typed) {
        (Some((field, value)), _) => (field, vec![value]),
        (None, Some(url)) if url.contains("://") => (hint, vec![url]),
        (None, Some(typed)) => (hint, typed.split([':', ',', '=']).collect()),
        (None, None) => return Some("has no value, so it needs a FIELD=VALUE".to_owned()),
    };
    let words = format!(".{}.", field.replace(['-', '_'], "."));
    let is_stored = |value: &str| {
        let mut leaves = gained.iter();
        leaves.any(|it| it.value == value && it.path.contains(&words))
    };
    let lost = values.into_iter().find(|it| !is_stored(it))?;
    Some(format!("`{lost}` was not stored in `{field}`"))
}

/// Commands and flags with neither a sample nor an exemption, and exemptions that match nothing.
fn coverage(
    table: &Table<'_>,
    grammar: &Grammar,
    sampled: &BTreeSet<(String, Option<String>)>,
) -> Vec<String> {
    let (mut faults, mut stale) = (Vec::new(), Vec::from_iter(&table.exemptions));
    for (command, flags) in grammar {
        for flag in flags.iter().map(|it| Some(it.as_str())).chain([None]) {
            stale.retain(|it| !it.covers(command) || it.flag != flag);
            let entry = (command.clone(), flag.map(str::to_owned));
            if !sampled.contains(&entry) && !table.exempts(command, flag) {
                faults.push(format!("{command} {}: no sample", flag.unwrap_or_default()));
            }
        }
    }
    faults.extend(stale.iter().map(|it| format!("{it:?} matches nothing")));
    faults
}
