//! Runs the steps of a recorded log. `chaos-tests/compatibility/README.md` has their format.

use banyan_domain::{FeatureLevel, Pin, PinPage, Position, Timestamp};
use banyan_storage::{Applied, EntryKind, StateEntry, UpgradeStep, schema};
use banyan_wire::command::envelope_from_wire;
use banyan_wire::internal_v1::CommandEnvelope;
use banyan_wire::record::feed::FeedUpdate;
use prost::Message as _;

use crate::memory::Memory;

#[derive(Default)]
pub(crate) struct Replica {
    pub(crate) memory: Memory,
    applied: Option<Applied>,
}

impl Replica {
    /// Returns the start of the state's digest after the step.
    pub(crate) fn step(&mut self, line: &str) -> String {
        match Vec::from_iter(line.split(' '))[..] {
            ["upgrade", level, records] => self.apply(EntryKind::Upgrade(UpgradeStep {
                target: FeatureLevel(level.parse().unwrap()),
                records: records.parse().unwrap(),
            })),
            ["commands", time, ref envelopes @ ..] => {
                let envelopes = envelopes.iter().map(|text| {
                    let wire = CommandEnvelope::decode(&hex::decode(text).unwrap()[..]).unwrap();
                    envelope_from_wire(&wire).unwrap()
                });
                self.apply(EntryKind::Commands {
                    time: Timestamp(time.parse().unwrap()),
                    envelopes: envelopes.collect(),
                    records: Vec::new(),
                });
            }
            ["feed", update] => {
                let update = FeedUpdate::decode(&hex::decode(update).unwrap()[..]).unwrap();
                self.apply(EntryKind::Feed(Box::new(update)));
            }
            ["put", key, value] => {
                let [key, value] = [key, value].map(|it| hex::decode(it).unwrap());
                self.memory.put(&key, &value);
            }
            ["bucket", digits, "full", "but", "for", free] => {
                self.fill(digits, 1_000_000 - free.parse::<u32>().unwrap());
            }
            _ => panic!("unknown step: {line}"),
        }
        hex::encode(&self.memory.digest()[..6])
    }

    fn apply(&mut self, kind: EntryKind) {
        let index = self.applied.map_or(1, |it| it.position.index + 1);
        let position = Position { term: 1, index };
        self.memory
            .apply(&mut self.applied, StateEntry { position, kind });
    }

    /// Marks the first PINs of a bucket as issued.
    fn fill(&mut self, digits: &str, count: u32) {
        let bucket = Pin::parse(&format!("{digits}000000")).unwrap().bucket();
        let pins = Vec::from_iter((0..count).map(|serial| Pin::in_bucket(bucket, serial)));
        let mut full = 0_u16;
        for pins in pins.chunk_by(|one, next| PinPage::of(one) == PinPage::of(next)) {
            let (page, used) = (PinPage::of(&pins[0]), u16::try_from(pins.len()).unwrap());
            full += u16::from(used == page.capacity());
            self.memory
                .put(&schema::page_key(&page), &used.to_be_bytes());
            for pin in pins {
                self.memory
                    .put(&schema::pin_key(pin), &u64::MAX.to_be_bytes());
            }
        }
        self.memory
            .put(&schema::full_pages_key(&bucket), &full.to_be_bytes());
    }
}
