//! What a seed decides before its run: how fast machines and links are, how large batches become, and which kinds of fault there are at all.
//!
//! Each seed takes part of the kinds only ("swarm testing", Groce et al. 2012): a run with everything at once hardly ever gets anywhere.

use std::{collections::BTreeSet, time::Duration};

use banyan_consensus::{LogPolicy, Timing};
use banyan_storage::GroupBounds;
use rand::{RngExt, SeedableRng, seq::IndexedRandom as _};
use rand_chacha::ChaCha8Rng;
use strum::VariantArray as _;

use super::{disk::Speed, faults::Kind, network::Link, node::Settings};

/// The decisions of one seed.
#[derive(Clone, Debug)]
pub struct Plan {
    /// For how long there are clients and faults.
    pub length: Duration,
    /// Settings of every node.
    pub settings: Settings,
    /// Every link, while no fault changes it.
    pub link: Link,
    /// Every disk.
    pub speed: Speed,
    /// Clients.
    pub clients: usize,
    /// A client waits from ... to ... milliseconds between two operations.
    pub pause: (u64, u64),
    /// Salts that clients draw from: few, so that two births often want the same number.
    pub salts: u64,
    /// Kinds of fault that this run has.
    pub kinds: BTreeSet<Kind>,
    /// From ... to ... milliseconds between two faults.
    pub calm: (u64, u64),
    /// Whether most voters are lost for good in the end.
    pub loses_majority: bool,
    /// Persons that the registry holds before it ever runs.
    pub begins_with: usize,
    /// Whether a voter misses an exchange of two others in the end.
    pub exchanges_voters: bool,
    /// Whether provincial offices queue commands.
    pub queues: bool,
}

impl Plan {
    /// What this seed decides, for a run of this length.
    pub fn of(seed: u64, length: Duration) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        rng.set_stream(0x9_1a4);
        let timing = *[
            Timing::millis(50, 150, 300),
            Timing::millis(60, 300, 600),
            Timing::millis(100, 700, 1400),
        ]
        .choose(&mut rng)
        .unwrap_or(&Timing::PROMPT);
        let keep_entries = rng.random_range(5..40);
        let settings = Settings {
            timing,
            log_policy: LogPolicy {
                snapshot_bytes: 1 << 40,
                snapshot_entries: rng.random_range(20..120),
                keep_bytes: 1 << 40,
                keep_entries,
                lag_bytes: 1 << 40,
                lag_entries: keep_entries + rng.random_range(0..80),
                check_every: Duration::from_millis(rng.random_range(50..800)),
            },
            group: GroupBounds {
                bytes: rng.random_range(1 << 10..1 << 18),
                commands: rng.random_range(1..40),
                conformance: false,
            },
            part_weight_max: [3, 8, banyan_domain::engine::ENTRY_WEIGHT_MAX][(seed % 3) as usize],
        };
        let far = rng.random_bool(0.3);
        let link = Link {
            delay_min: Duration::from_micros(if far { 5_000 } else { 100 }),
            delay_max: Duration::from_micros(if far {
                rng.random_range(8_000..25_000)
            } else {
                rng.random_range(500..5_000)
            }),
            ..Link::default()
        };
        let kinds = Kind::VARIANTS
            .iter()
            .copied()
            .filter(|_| rng.random_bool(0.45))
            .collect();
        Self {
            length,
            settings,
            link,
            speed: Speed {
                micros: (100, rng.random_range(300..4_000)),
                stall_one_in: rng.random_range(100..2_000),
            },
            clients: rng.random_range(3..7),
            pause: (1, rng.random_range(40..250)),
            salts: rng.random_range(1..6),
            kinds,
            calm: (50, rng.random_range(400..2_500)),
            loses_majority: rng.random_bool(0.25),
            exchanges_voters: rng.random_bool(0.25),
            queues: seed % 4 == 2,
            begins_with: if rng.random_bool(0.2) {
                rng.random_range(1..60)
            } else {
                0
            },
        }
    }
}
