//! An operator finalizes an upgrade in small steps while clients and faults run.
//!
//! Some runs never start, and some end in the middle of the migration, so the final checks see all
//! three states.

use std::time::Duration;

use banyan_domain::{FeatureLevel, View as _};
use banyan_storage::UpgradeStep;
use openraft_rt::AsyncRuntime as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::{
    nation::Nation,
    runtime::{Simulated, now},
};

/// Proposes upgrade steps at the current leader, from a random moment until `until`.
pub(super) async fn run(nation: Nation, seed: u64, until: Duration) {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    rng.set_stream(0xfea7_0000);
    let mut pause = nation.plan().length.mul_f64(rng.random_range(0.0..1.25));
    // The outbox needs the latest level for most of the run.
    if nation.plan().queues {
        pause /= 50;
    }
    while now() + pause < until {
        Simulated::sleep(pause).await;
        pause = Duration::from_millis(rng.random_range(20..600));
        let Some((leader, registry)) = nation.leader() else {
            continue;
        };
        let features = leader.machine.state().view().features().unwrap_or_default();
        if features.level == FeatureLevel::LATEST {
            nation.observer().sometimes("an upgrade was finalized");
            return super::time_changes::run(&nation, rng, until).await;
        }
        if features.migration.is_some() {
            nation.observer().sometimes("a migration was in progress");
        }
        let step = UpgradeStep {
            target: FeatureLevel::LATEST,
            records: rng.random_range(1..40),
        };
        leader.spawn(async move {
            // The next round retries a step that failed.
            let _ = registry.upgrade(step, Duration::from_secs(2)).await;
        });
    }
}
