//! Runs the tutorial's commands and compares their output with the page.

use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, Options, PortPolicy, wait_for};

use crate::desk::Desk;

const PAGE: &str = include_str!("../../../../docs/start/tutorial.md");
/// Repeated until they match, because a reader types more slowly than the replicas catch up.
const READS: [&str; 5] = [
    " cluster status",
    " person find",
    " digest",
    " outbox list",
    " outbox status",
];
/// A busy machine must not miss an objective. The drill's other checks stay as they are.
const OBJECTIVES: &str = "\n[objectives]\nwrite_pause_ms = 600000\n";
/// The import and three births.
const PERSONS: u64 = 1_003;
const WITHIN: Duration = Duration::from_secs(120);

/// Stops the nodes, which outlive `cluster up`. A failed test keeps their logs.
struct Cleanup<'a>(&'a Desk);

impl Drop for Cleanup<'_> {
    fn drop(&mut self) {
        self.0.types("banyan cluster down");
        if !std::thread::panicking() {
            std::fs::remove_dir_all(&self.0.folder).unwrap();
        }
    }
}

#[tokio::test]
async fn the_commands_print_what_the_page_shows() {
    let folder = tempfile::tempdir().unwrap().keep();
    let topology = folder.join("local.toml");
    let local = include_str!("../../../../cluster/local.toml");
    std::fs::write(&topology, format!("{local}{OBJECTIVES}")).unwrap();
    // `cluster up` would write the same files, but with ports that another cluster may hold.
    let options = Options {
        ports: PortPolicy::Free,
        ..Options::new(topology, folder.join("target/demo"))
    };
    let contexts = LocalCluster::prepare(&options).unwrap().layout().contexts();
    let desk = Desk { folder, contexts };
    let _cleanup = Cleanup(&desk);

    let session = crate::sharing::blocks(PAGE, "console").replace("\\\n", "");
    assert!(session.starts_with("\n$ banyan cluster up\n"), "{session}");
    for step in session.split("\n$ ").skip(1) {
        let (command, shown) = step.split_once('\n').unwrap_or((step, ""));
        if command == "banyan cluster down" {
            assert_eq!(desk.persons(), PERSONS);
        }
        let run = || {
            let said = desk.types(&format!("unset BANYAN_CONTEXTS; {command}"));
            if said.code == Some(0) && shows(shown, &said.out) {
                Ok(())
            } else {
                Err(format!("the page shows {shown:?}, but: {said:?}"))
            }
        };
        if READS.iter().any(|read| command.contains(read)) {
            wait_for::condition(command, WITHIN, async || run())
                .await
                .unwrap();
        } else {
            run().unwrap();
        }
    }
}

/// Whether the output has the shown text in order. Text may be left out between lines and at
/// `...`, and the widths of columns may differ.
fn shows(shown: &str, output: &str) -> bool {
    let squeeze = |text: &str| Vec::from_iter(text.split_whitespace()).join(" ");
    let output = squeeze(output);
    let mut rest = output.as_str();
    for part in shown.lines().flat_map(|line| line.split("...")) {
        match rest.split_once(&squeeze(part)) {
            Some((_, after)) => rest = after,
            None => return false,
        }
    }
    true
}

#[test]
fn changed_or_reordered_output_does_not_match() {
    let output = "At position 9:\n node  ready\nDone.";
    assert!(shows("At position ...:\n\nnode ready\n ...", output));
    assert!(!shows("At position 8:", output));
    assert!(!shows("Done.\nnode ready", output));
}
