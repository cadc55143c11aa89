//! Time changes that race with commands, crashes and snapshots.
//!
//! Each rewind targets the time at which it was planned. One that is applied after later commands
//! would break the invariant that time never goes back.

use std::time::Duration;

use banyan_domain::View as _;
use banyan_storage::TimeChange;
use openraft_rt::AsyncRuntime as _;
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

use super::{
    nation::Nation,
    runtime::{Simulated, now},
};

const PAUSE_MAX: Duration = Duration::from_secs(3);

pub(super) async fn run(nation: &Nation, mut rng: ChaCha8Rng, until: Duration) {
    let workstations = super::facts::drill_lock::Workstations::default();
    while now() + PAUSE_MAX < until {
        Simulated::sleep(PAUSE_MAX.mul_f64(rng.random())).await;
        super::anchors::propose(nation, &mut rng);
        super::facts::propose(nation, &mut rng, &workstations);
        super::feed::propose(nation, &mut rng);
        let Some((leader, registry)) = nation.leader() else {
            continue;
        };
        let state = leader.machine.state();
        let time = state.view().counters().unwrap_or_default().last_time;
        let change = TimeChange {
            time,
            incarnation: registry.incarnation(),
            rewind: state.view().plan_rewind(time).ok().filter(|_| rng.random()),
        };
        leader.spawn(async move {
            let _ = registry.set_time(change, PAUSE_MAX).await;
        });
    }
}
