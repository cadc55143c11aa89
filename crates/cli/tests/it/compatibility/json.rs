//! Every command has a schema, which keeps the fields that were released.

use std::collections::{BTreeMap, BTreeSet};

use super::{RELEASES, pin};
use crate::schema::Schema;

const GRAMMAR: &str = include_str!("../../../src/grammar.txt");

#[test]
fn every_command_has_a_schema_that_only_grows() {
    let mut fields: BTreeSet<String> = Schema::of("error").fields();
    for command in GRAMMAR.lines().filter_map(command_of) {
        if !matches!(command.as_str(), "completions" | "schema") {
            fields.extend(Schema::of(&command).fields());
        }
    }
    pin::assert_only_grows("json.txt", &fields);
}

#[test]
fn the_schemas_describe_what_the_releases_printed() {
    let (mut schemas, mut wrong) = (BTreeMap::new(), BTreeSet::new());
    let files = RELEASES
        .iter()
        .flat_map(|it| [it.documents("reads.jsonl"), it.documents("shapes.jsonl")]);
    for recorded in files.flatten() {
        let Some(command) = command_of(recorded["command"].as_str().unwrap()) else {
            continue;
        };
        for output in recorded["output"].as_array().unwrap() {
            let name = output.get("error").map_or(command.as_str(), |_| "error");
            let schema = schemas
                .entry(name.to_owned())
                .or_insert_with(|| Schema::of(name));
            schema.allow_missing = true;
            for fault in schema.faults(output) {
                wrong.insert(format!("{name}: {fault}"));
            }
        }
    }
    assert!(schemas.len() > 100, "too few commands were recognised");
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// The words that follow `banyan` and its global options, up to the first option or number.
fn command_of(line: &str) -> Option<String> {
    let mut rest = line.strip_prefix("banyan ")?;
    while rest.starts_with("--") {
        rest = rest.splitn(3, ' ').nth(2)?;
    }
    let words = rest
        .split(' ')
        .take_while(|it| it.starts_with(char::is_lowercase));
    Some(Vec::from_iter(words).join(" "))
}
