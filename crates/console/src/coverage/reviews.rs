//! Checks that every form has a sample in `tests/browser/reviews`. That journey fills in each
//! field, and finds the reviewed values in what was stored.

use std::path::Path;

use crate::counter::jobs::JOBS;
use crate::group::GROUPS;
use crate::i18n::tests::sources;

const SAMPLES: &str = concat!(
    include_str!("../../tests/browser/reviews/administration.mjs"),
    include_str!("../../tests/browser/reviews/applications.mjs"),
    include_str!("../../tests/browser/reviews/cards.mjs"),
    include_str!("../../tests/browser/reviews/counter.mjs"),
    include_str!("../../tests/browser/reviews/mistakes.mjs"),
);

/// The keys under a star that are the titles of pages without a review.
const WITHOUT_REVIEW: [&str; 4] = [
    "CARD_STEP_CAPTURE",
    "CARD_STEP_CHECK",
    "CARD_STEP_APPROVE",
    "admin.units.upload",
];

fn builders() -> impl Iterator<Item = &'static str> {
    let lines = include_str!("reviews.txt").lines();
    lines.filter(|line| !line.is_empty() && !line.starts_with('#'))
}

fn titles(pattern: &'static str) -> Vec<&'static str> {
    let Some(prefix) = pattern.strip_suffix('*') else {
        return vec![pattern];
    };
    let lines = GROUPS.iter().flat_map(|group| group.messages.lines());
    let keys = lines.filter_map(|line| line.split(' ').next());
    let found: Vec<_> = keys
        .filter(|key| key.strip_prefix(prefix).is_some_and(|it| !it.contains('.')))
        .filter(|key| !WITHOUT_REVIEW.contains(key))
        .collect();
    assert!(!found.is_empty(), "{pattern} matches no message");
    found
}

#[test]
fn every_form_has_a_sample_of_its_review() {
    let jobs = JOBS.iter().map(|job| format!("job({:?},", job.path));
    let others = builders().flat_map(str::split_whitespace).flat_map(titles);
    let missing: Vec<_> = jobs
        .chain(others.map(|title| format!("form({title:?},")))
        .filter(|call| !SAMPLES.contains(call.as_str()))
        .collect();
    assert!(
        missing.is_empty(),
        "missing from tests/browser/reviews: {missing:?}"
    );
}

#[test]
fn every_command_that_can_be_applied_for_has_a_sample_of_its_approval() {
    let proto = include_str!("../../../../proto/banyan/v1/registry.proto");
    let message = proto.split_once("message AppliedCommand {").unwrap().1;
    let lines = message.split_once('}').unwrap().0.lines();
    let mut kinds =
        Vec::from_iter(lines.filter_map(|it| it.split_once(" = ")?.0.rsplit(' ').next()));
    assert!(kinds.contains(&"register_birth"));
    kinds.retain(|kind| !SAMPLES.contains(&format!("approval({kind:?},")));
    assert!(
        kinds.is_empty(),
        "missing from tests/browser/reviews: {kinds:?}"
    );
}

#[test]
fn every_place_that_builds_a_form_is_listed() {
    let source = sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"));
    // Each call is in two parts, so that this file does not count.
    let calls = [
        ["Form::", "new("],
        ["= Decision", " {"],
        ["form(&page, ", "\"admin."],
        ["form(&page, ", "&format!(\"admin."],
    ];
    let built: usize = calls
        .iter()
        .map(|parts| source.matches(parts.concat().as_str()).count())
        .sum();
    // The handler of `JOBS` and the helper in `admin` have no titles of their own.
    assert_eq!(
        builders().count() + 2,
        built,
        "coverage/reviews.txt needs one line for each form"
    );
}
