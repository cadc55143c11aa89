//! Prints the golden scripts and a seeded workload as logs of one feature level, with the state's
//! digest after each step. Run once per level, at its release: `record_level LEVEL`.
#![allow(clippy::unwrap_used, clippy::print_stdout, reason = "a tool for tests")]
#![allow(dead_code, reason = "the modules also serve the tests")]

#[path = "../../domain/tests/it/fixtures.rs"]
mod fixtures;
#[path = "../tests/it/memory.rs"]
mod memory;
#[path = "../tests/it/replay/replica.rs"]
mod replica;
#[path = "../../domain/tests/it/story.rs"]
mod story;
#[path = "../../domain/tests/it/told.rs"]
mod told;
#[path = "../../domain/tests/it/words.rs"]
mod words;
#[path = "../tests/it/workload.rs"]
mod workload;

use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

use banyan_domain::{Envelope, FeatureLevel, Timestamp, View as _};
use banyan_storage::{EntryKind, StateView, open, schema};
use banyan_wire::command::{envelope_from_wire, envelope_to_wire};
use prost::Message as _;

fn main() {
    let level = FeatureLevel(std::env::args().nth(1).unwrap().parse().unwrap());
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../domain/tests/scripts");
    for path in entries(&root).iter().flat_map(|family| entries(family)) {
        let name = path.strip_prefix(&root).unwrap().to_str().unwrap();
        record_script(name, &fs::read_to_string(&path).unwrap(), level);
    }
    record_workload(level);
}

fn entries(directory: &Path) -> Vec<PathBuf> {
    let mut paths = Vec::from_iter(
        fs::read_dir(directory)
            .unwrap()
            .map(|it| it.unwrap().path()),
    );
    paths.sort();
    paths
}

fn record_script(name: &str, text: &str, level: FeatureLevel) {
    let mut story = story::Registry::default();
    let start = [("given", &*format!("feature level {level}"))];
    story.tell(&start);
    let mut log = Log::start(name, level);
    for block in text.split("\n\n") {
        let lines = block.lines().take_while(|line| *line != "----");
        let lines = lines.filter(|line| !line.starts_with('#'));
        let fields = Vec::from_iter(lines.filter_map(|line| line.split_once(": ")));
        match fields[..] {
            [] => {}
            [("given", given)] if given.starts_with("feature level") => {
                story.tell(&start);
                log.finish();
                log = Log::start(name, level);
            }
            [("given", "an upgrade")] => {
                if log.level() < FeatureLevel::LATEST {
                    story.tell(&fields);
                    log.upgrade(1);
                }
            }
            [("given", given)] => {
                story.tell(&fields);
                if given.starts_with("keys") {
                    log.set_key_count(story.view.counters().unwrap().keys);
                } else {
                    log.step(given);
                }
            }
            _ => {
                // At another level than the script's own, a block can name a missing person.
                let next = catch_unwind(AssertUnwindSafe(|| story.next(&words::Given(&fields))));
                if let Ok((time, envelope)) = next
                    && log.commands(time, std::slice::from_ref(&envelope))
                {
                    story.run(time, &envelope);
                }
            }
        }
    }
    log.finish();
}

/// The last sixth of the workload runs during and after the migrations.
fn record_workload(level: FeatureLevel) {
    let (mut workload, mut log) = (workload::Workload::new(1), Log::start("workload", level));
    workload.model.set_level(level);
    for index in 0..240 {
        let entry = match index % 8 {
            7 => workload.entry_of_life_events(),
            _ => workload.entry(8).0,
        };
        if let EntryKind::Commands {
            time, envelopes, ..
        } = entry.kind
        {
            log.commands(time, &envelopes);
        }
        if index >= 200 {
            log.step(&format!("upgrade {} 50", FeatureLevel::LATEST));
        }
    }
    log.finish();
}

struct Log(replica::Replica);

impl Log {
    fn start(name: &str, level: FeatureLevel) -> Self {
        println!("{name}");
        let mut log = Self(replica::Replica::default());
        log.step(&format!("upgrade {level} 1"));
        log
    }

    fn step(&mut self, step: &str) {
        println!("{} {step}", self.0.step(step));
    }

    fn level(&self) -> FeatureLevel {
        StateView::over(self.0.memory.clone())
            .features()
            .unwrap()
            .level
    }

    /// Records the commands that a leader would admit, and returns whether there were any.
    fn commands(&mut self, time: Timestamp, envelopes: &[Envelope]) -> bool {
        let level = self.level();
        let admitted = envelopes
            .iter()
            .filter(|it| it.feature_level() <= level)
            .map(envelope_to_wire)
            .filter(|it| envelope_from_wire(it).is_ok());
        let encoded = Vec::from_iter(admitted.map(|it| hex::encode(it.encode_to_vec())));
        if !encoded.is_empty() {
            self.step(&format!("commands {} {}", time.get(), encoded.join(" ")));
        }
        !encoded.is_empty()
    }

    fn set_key_count(&mut self, count: u64) {
        let key = &schema::COUNTERS_KEY[..];
        let mut value = open(key, &self.0.memory.0[key]).unwrap().to_vec();
        value[32..40].copy_from_slice(&count.to_be_bytes());
        self.step(&format!("put {} {}", hex::encode(key), hex::encode(value)));
        let stored = StateView::over(self.0.memory.clone()).counters().unwrap();
        assert_eq!(stored.keys, count);
    }

    fn upgrade(&mut self, records: u32) {
        while self.level() < FeatureLevel::LATEST {
            self.step(&format!("upgrade {} {records}", FeatureLevel::LATEST));
        }
    }

    fn finish(mut self) {
        self.upgrade(3);
        println!();
    }
}
