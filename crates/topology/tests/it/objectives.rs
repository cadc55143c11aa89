//! The `[objectives]` section.

use std::time::Duration;

use banyan_topology::{Parsed, Topology, TopologyError};

fn parse(section: &str) -> Result<Parsed, TopologyError> {
    let file = include_str!("../../../../cluster/three-sites.toml");
    Topology::parse(&format!("{file}\n[objectives]\n{section}"))
}

/// The two pauses in milliseconds, and the days.
fn figures(topology: &Topology, scenario: &str) -> (u128, u128, Option<u64>) {
    let it = topology.objectives(scenario);
    let days = it.every.as_ref().map(|it| Duration::as_secs(it) / 86_400);
    (it.write_pause.as_millis(), it.read_pause.as_millis(), days)
}

#[test]
fn a_scenario_overrides_the_common_values_which_override_the_defaults() {
    let plain = parse("").unwrap().topology;
    assert_eq!(figures(&plain, "site-down"), (5_000, 6_000, Some(90)));
    assert_eq!(figures(&plain, "restore").2, None);

    let section = "write_pause_ms = 2000\nevery_days = 30\nsite-down.read_pause_ms = 2500\n\
                   partition.every_days = 0\nrestore.every_days = 7";
    let stated = parse(section).unwrap().topology;
    assert_eq!(figures(&stated, "site-down"), (2_000, 2_500, Some(30)));
    assert_eq!(figures(&stated, "partition"), (2_000, 3_000, None));
    assert_eq!(figures(&stated, "restore").2, Some(7));
    assert_eq!(figures(&stated, "rollback").2, None);
    for file in [stated.to_toml(), stated.node_file()] {
        let parsed = Topology::parse(&file).unwrap();
        assert_eq!((&parsed.topology, parsed.unknown_keys.len()), (&stated, 0));
    }
    // Release 0.4 knows no such section.
    assert!(!stated.node_file().contains("[objectives]"));
}

#[test]
fn wrong_values_are_faults_and_unknown_names_are_reported() {
    let parsed = parse("site-dwon.every_days = 1\nsite-down.pause = 1").unwrap();
    let mut unknown = parsed.unknown_keys;
    unknown.sort();
    assert_eq!(
        unknown,
        ["objectives.site-down.pause", "objectives.site-dwon"]
    );
    for line in [
        "write_pause_ms = 0",
        "every_days = -1",
        "site-down.read_pause_ms = '2 s'",
    ] {
        let error = parse(line).unwrap_err().to_string();
        assert!(error.contains("must be a whole number"), "{error}");
    }
}
