//! Logs that a release recorded still store the same bytes, at each feature level that it had.

mod replica;

use std::collections::BTreeSet;
use std::process::Command;

use banyan_domain::FeatureLevel;

use self::replica::Replica;

/// The BLAKE3 hash of each level's file, so that no tool can replace one unnoticed.
const FROZEN: [&str; 4] = [
    "391e955928e54f7c006729aab5bbeb9f1107764b71c890f2f2285056831de5b1",
    "8341e823f7b4c65b04782a1518b6c32465230dff130f6ca6061e2b808725ccef",
    "94c9dbbae3d7b67426d4c6b4219f2e27b7c0674ddeb458cef1be8bd79c16813c",
    "e87a967b031a471bd28a5cac0eda8bde73e27639a2ec2b882ba3b2430c276307",
];

#[test]
fn released_levels_replay_to_the_frozen_hashes() {
    let open_levels = FeatureLevel::LATEST.0 as usize - FROZEN.len();
    assert!(open_levels <= 1, "record a level before opening the next");
    let mut changed = BTreeSet::new();
    for (level, frozen) in (1..).zip(FROZEN) {
        let path = format!("../../chaos-tests/compatibility/replay/level-{level}.txt.gz");
        let text = Command::new("gzip")
            .args(["-dc", &path])
            .output()
            .unwrap()
            .stdout;
        assert_eq!(blake3::hash(&text).to_string(), frozen, "{path}");
        for log in String::from_utf8(text).unwrap().split_terminator("\n\n") {
            let (name, steps) = log.split_once('\n').unwrap();
            let mut replica = Replica::default();
            let differs = steps.lines().position(|line| {
                let (hash, step) = line.split_once(' ').unwrap();
                replica.step(step) != hash
            });
            changed.extend(differs.map(|step| format!("level {level}, {name}, step {step}")));
        }
    }
    assert!(
        changed.is_empty(),
        "put the change behind a new gate: {changed:#?}"
    );
}
