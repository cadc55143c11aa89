//! Prints the golden scripts, life histories and a seeded workload as logs of one feature level,
//! with the state's digest after each step. Run once per level, at its release:
//! `record_level LEVEL`.
#![allow(clippy::unwrap_used, clippy::print_stdout, reason = "a tool for tests")]
#![allow(dead_code, reason = "the modules also serve the tests")]

#[path = "../../domain/tests/it/lives/events.rs"]
mod events;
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
#[path = "../../domain/tests/it/lives/town.rs"]
mod town;
#[path = "../../domain/tests/it/words.rs"]
mod words;
#[path = "../tests/it/workload.rs"]
mod workload;

use std::fs;
use std::path::{Path, PathBuf};

use banyan_domain::cards::{CardSettings, CardStep, CardView as _, LeaseSigner, SignerId};
use banyan_domain::engine::Feature;
use banyan_domain::{Command, Envelope, FeatureLevel, Timestamp, View as _};
use banyan_storage::{EntryKind, StateView, open, schema};
use banyan_wire::command::{envelope_from_wire, envelope_to_wire};
use banyan_wire::record::feed::{Change, CustomerChange, FeedName, FeedUpdate};
use prost::Message as _;

use self::events::Events;
use self::story::Registry;
use self::town::Town;
use self::words::Given;

const LIVES: u64 = 16;
const LIFE_STEPS: usize = 60;

fn main() {
    let level = FeatureLevel(std::env::args().nth(1).unwrap().parse().unwrap());
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../domain/tests/scripts");
    for path in entries(&root).iter().flat_map(|family| entries(family)) {
        let name = path.strip_prefix(&root).unwrap().to_str().unwrap();
        record_script(name, &fs::read_to_string(&path).unwrap(), level);
    }
    (0..LIVES).for_each(|seed| record_life(seed, level));
    record_paperwork(level);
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
    let mut story = Registry::at(level);
    let mut log = Log::start(name, level);
    for block in text.split("\n\n") {
        let lines = block.lines().take_while(|line| *line != "----");
        let lines = lines.filter(|line| !line.starts_with('#'));
        let fields = Vec::from_iter(lines.filter_map(|line| line.split_once(": ")));
        match fields[..] {
            [] => {}
            [("given", given)] if given.starts_with("feature level") => {
                story.tell(&fields);
                log.finish();
                log = Log::start(name, story.view.features().unwrap().level);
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
                } else if given.starts_with("bucket") {
                    log.step(given);
                }
            }
            _ => {
                let (time, envelope) = story.next(&Given(&fields));
                log.send(&mut story, time, envelope);
            }
        }
    }
    log.finish();
}

/// A history with reversals and partings. Every other one starts at an earlier level, and is
/// upgraded halfway.
fn record_life(seed: u64, level: FeatureLevel) {
    let earlier = FeatureLevel(1 + u32::try_from(seed / 2).unwrap() % (level.0 - 1));
    let first = if seed.is_multiple_of(2) {
        level
    } else {
        earlier
    };
    let (mut story, mut log) = (
        Registry::at(first),
        Log::start(&format!("life {seed}"), first),
    );
    let (mut events, mut town) = (Events::new(seed), Town::default());
    let mut steps = events.import();
    for count in 0..LIFE_STEPS {
        if count == LIFE_STEPS / 2 && first < level {
            story.tell(&[("given", "an upgrade")]);
            log.upgrade(4);
        }
        for block in steps.iter().flat_map(|step| &step.blocks) {
            let (time, envelope) = story.next(&Given(&events::fields(block)));
            log.send(&mut story, time, envelope);
        }
        town = town.refreshed(&story.view);
        steps = vec![events.step(&town, &story.view)];
        steps.extend(events.amendment(&town, &story.view));
    }
    log.finish();
}

/// What neither scripts nor histories have: an update from a list, a bar, a revoked signer, the
/// retention of images and a list of customers.
fn record_paperwork(level: FeatureLevel) {
    let (mut story, mut log) = (Registry::at(level), Log::start("paperwork", level));
    let mut send = |line: &str, instead: Option<Command>| {
        let line = line.replace('#', "of person ");
        let (time, mut envelope) = story.next(&Given(&words::fields(&line)));
        if let Some(command) = instead {
            envelope.command = command;
        }
        assert!(log.send(&mut story, time, envelope), "{line}");
    };
    let form = "lives-at: 40/412/16663; import: 7; document: COLLECTION_FORM list";
    send(&format!("RegisterPerson; born: 1990-05-17; {form}/1"), None);
    send(&format!("RegisterPerson; born: 2015-06-01; {form}/2"), None);
    send(
        "CorrectPerson; pin: #1; ethnicity: 02; document: COLLECTION_FORM list/1",
        None,
    );
    send("RecogniseParent; pin: #2; with: #1; on: 2016-01-01", None);
    for command in ["BarParent", "LiftParentBar", "BarParent"] {
        send(&format!("{command}; pin: #2; with: #1"), None);
    }
    for step in [
        "ApplyForCard",
        "CaptureCard",
        "WithdrawCard",
        "ApplyForCard",
        "CaptureCard",
        "CheckCard",
    ] {
        send(&format!("{step}; pin: #1"), None);
    }
    for step in ["ApproveCard", "LeaseCard", "ProduceCard", "DeliverCard"] {
        send(
            &format!("{step}; pin: #1; as: centre named reviewer@central"),
            None,
        );
    }
    for settings in [
        CardSettings {
            image_retention_days: Some(30),
            ..Default::default()
        },
        CardSettings {
            revoked_signers: [SignerId(1)].into(),
            ..Default::default()
        },
    ] {
        // Every card command has the same kind of document.
        send(
            "HoldCard; pin: #1",
            Some(Command::ConfigureCards(Box::new(settings))),
        );
    }

    let changes = [
        CustomerChange {
            add: vec![1, 2],
            ..Default::default()
        },
        CustomerChange {
            add: vec![1],
            ..Default::default()
        },
        CustomerChange {
            expire: vec![1],
            ..Default::default()
        },
        CustomerChange {
            refuse: vec![2],
            ..Default::default()
        },
        CustomerChange {
            add: vec![1, 2],
            ..Default::default()
        },
        CustomerChange {
            allow: vec![2],
            ..Default::default()
        },
        CustomerChange {
            remove: vec![1],
            delay_ms: 60_000,
            ..Default::default()
        },
    ];
    for (revision, change) in (0_u32..).zip(changes) {
        let change = CustomerChange {
            list: Some(FeedName {
                organisation: "finance".into(),
                id: "tax".into(),
            }),
            time_ms: fixtures::NOON.get() + i64::from(revision),
            ..change
        };
        let update = FeedUpdate {
            revision: revision.into(),
            change: Some(Change::Customers(change)),
            ..Default::default()
        };
        log.step(&format!("feed {}", hex::encode(update.encode_to_vec())));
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

    /// Records a command that a leader would admit, and returns whether the story accepts it.
    fn send(&mut self, story: &mut Registry, time: Timestamp, mut envelope: Envelope) -> bool {
        // The protocol needs the file and the serial, which stories leave out.
        if let Command::Card(command) = &mut envelope.command
            && let Some(person) = story.view.person_by_pin(&command.pin).unwrap()
            && let Some(file) = story.view.latest_card(person).unwrap()
        {
            match command.step {
                CardStep::Capture(_) => command.card = Some(file.id),
                CardStep::Lease { ref mut signer, .. }
                    if self.level() >= Feature::CardSigners.level() =>
                {
                    signer.get_or_insert(LeaseSigner {
                        id: SignerId(1),
                        key: None,
                        specimen: None,
                    });
                }
                CardStep::Produce(_) | CardStep::Spoil | CardStep::Deliver => {
                    command.serial = file.serial();
                }
                _ => {}
            }
        }
        self.commands(time, std::slice::from_ref(&envelope))
            && story.decide(time, &envelope).outcome.result.is_ok()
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
