//! Voters 15 ms apart, one way, against the same voters without the delay: the same proxy, the same cluster, the same clients.

use std::sync::Arc;
use std::time::Duration;

use super::Bench;
use crate::load;
use crate::proxy::Delay;
use crate::rows::System;
use crate::systems::Source;
use crate::systems::banyan::{self, Timing};
use crate::systems::delayed::Delayed;

const ONE_WAY: Duration = Duration::from_millis(15);
/// Clients with 256 callers each: a node serves that many calls of one stream at a time.
const CLIENTS: usize = 16;
const OUTSTANDING: usize = 4096;
/// A node serves 1,024 requests at a time unless told otherwise and refuses the rest: the row would measure how clients try again.
const LIMITS: &str = "[limits]\nrequests_in_flight_max = 8192\n";

/// Measures with and without the delay in turn.
pub(super) async fn measure(bench: &mut Bench) -> anyhow::Result<()> {
    let delay = Delay::default();
    let folder = bench.folder.join("delay");
    let mut delayed = Delayed::start(&folder, Timing::Wide, LIMITS, &delay).await?;
    let banyan = &mut delayed.banyan;
    let source = Source::new(Arc::clone(&bench.persons));
    let target = banyan::registrations(banyan.streams(CLIENTS)?, source);
    for (row, system, alternation) in bench.plan.runs() {
        if system == System::BanyanDelayed {
            delay.set(ONE_WAY);
        }
        let figures = load::closed(&target, OUTSTANDING, bench.plan.window).await;
        bench.note(row, system, alternation, figures).await;
        delay.set(Duration::ZERO);
        banyan.caught_up().await?;
    }
    Ok(())
}
