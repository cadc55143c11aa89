//! Checks that every command and RPC has a page, or a reason in `coverage.txt` for having none,
//! and that the benchmark has a sample of every RPC and page.

mod reviews;

use std::collections::BTreeSet;
use std::path::Path;

use banyan_domain::CommandName;
use banyan_service::pipeline::operation::ROWS;

use crate::counter::jobs::{JOBS, Job};
use crate::group::GROUPS;
use crate::i18n::tests::sources;

/// Each operation, with its page's path or its reason.
fn table() -> impl Iterator<Item = (&'static str, &'static str)> {
    let lines = include_str!("coverage.txt").lines();
    lines
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .flat_map(|line| {
            let (names, answer) = line.split_once(" | ").unwrap();
            names.split_whitespace().map(move |name| (name, answer))
        })
}

fn is_excused(name: &str) -> bool {
    table().any(|(known, answer)| known == name && !answer.starts_with('/'))
}

#[test]
fn every_command_and_rpc_has_a_page_or_a_reason() {
    let commands = CommandName::ALL.iter().map(|it| it.label());
    let all: BTreeSet<_> = commands.chain(ROWS.iter().map(|it| it.name)).collect();
    let forms = JOBS.iter().map(|job| job.command.label());
    let listed: BTreeSet<_> = table().map(|(name, _)| name).chain(forms).collect();
    let odd: Vec<_> = all.symmetric_difference(&listed).collect();
    assert!(
        odd.is_empty(),
        "missing from coverage.txt, or unknown: {odd:?}"
    );
}

/// A router lists its paths only in its debug output.
fn routes() -> String {
    GROUPS
        .iter()
        .map(|group| format!("{:?}", (group.routes)()))
        .collect()
}

/// The benchmark's own tests do not run in `make test`, so this one is here.
#[test]
fn every_rpc_and_page_has_a_sample_in_the_sweep() {
    let routes = routes();
    let routes = routes.split('"').filter(|it| it.starts_with("/console"));
    let mut missing: BTreeSet<String> = routes.map(String::from).collect();
    assert!(missing.contains("/console/start"));
    missing.extend(
        JOBS.iter()
            .map(|job| format!("/console/counter/{}", job.path)),
    );
    missing.extend(ROWS.iter().map(|it| it.name.to_owned()));
    let all = missing.clone();
    for line in include_str!("../../bench/src/ward/samples.txt").lines() {
        let words: Vec<_> = line.split(' ').collect();
        let ["time" | "ward" | "skip", _, target, ..] = words[..] else {
            continue;
        };
        for name in target.split('?').next().unwrap().split(':') {
            // As in the router, a fixed segment takes precedence over a parameter.
            let matching = all.iter().filter(|route| is_match(route, name));
            if let Some(route) = matching.min_by_key(|route| route.matches('{').count()) {
                missing.remove(route);
            }
        }
    }
    // The forms of `JOBS` stand for their shared route.
    missing.remove("/console/counter/{event}");
    assert!(
        missing.is_empty(),
        "missing from crates/bench/src/ward/samples.txt: {missing:?}"
    );
}

fn is_match(route: &str, path: &str) -> bool {
    let mut segments = route.split('/').zip(path.split('/'));
    route.split('/').count() == path.split('/').count()
        && segments.all(|(expected, given)| expected == given || expected.starts_with('{'))
}

#[test]
fn every_listed_page_has_a_route() {
    let routes = routes();
    for (name, answer) in table() {
        let is_form = answer
            .strip_prefix("/console/counter/")
            .and_then(Job::at)
            .is_some();
        let is_reason = !answer.starts_with('/') && answer.ends_with('.');
        assert!(
            is_form || is_reason || routes.contains(&format!("{answer:?}")),
            "{name}: {answer}"
        );
    }
}

/// Some variants share a command's name, such as a marriage with a foreigner.
#[test]
fn the_pages_build_every_request_and_variant_that_has_no_reason() {
    let mut source = sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"));
    // The pages share the command that saves a referral with the CLI.
    if source.contains(concat!("referral.", "saved_as(")) {
        source += include_str!("../../wire/src/referrals.rs");
    }
    let proto = include_str!("../../../proto/banyan/v1/registry.proto");
    let kinds = proto
        .split_once("oneof kind {")
        .unwrap()
        .1
        .split_once('}')
        .unwrap()
        .0;
    let variants = kinds.lines().filter_map(|line| {
        let words = line.split_once(" = ")?.0.rsplit(' ').next()?.split('_');
        let name: String = words.map(|it| it[..1].to_uppercase() + &it[1..]).collect();
        Some((
            name.replace("SearchApproval", "ApproveSearch"),
            format!("Kind::{name}"),
        ))
    });
    let requests = ROWS
        .iter()
        .map(|it| (it.name.to_owned(), format!("{}Request", it.name)));
    let unused: Vec<_> = variants
        .chain(requests)
        // The service makes this variant from the requests of `Applications`.
        .filter(|(name, _)| name != "ApplicationStep")
        .filter(|(name, code)| !is_excused(name) && !source.contains(code))
        .collect();
    assert!(unused.is_empty(), "{unused:?}");
}
