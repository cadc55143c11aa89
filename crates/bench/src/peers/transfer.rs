//! Write latency while a province receives and installs a snapshot, and without.

use std::path::Path;
use std::sync::Arc;

use anyhow::Context as _;

use super::{Bench, say};
use crate::load;
use crate::rows::{Row, System};
use crate::scale::{beginning, province};
use crate::systems::Source;
use crate::systems::banyan::{self, learner_site};

const PERSONS: u64 = 300_000;
const QUICK_PERSONS: u64 = 20_000;
const PER_SECOND: f64 = 100.0;

/// Each alternation starts another empty province.
pub(super) async fn measure(bench: &mut Bench) -> anyhow::Result<()> {
    let default = if bench.plan.quick {
        QUICK_PERSONS
    } else {
        PERSONS
    };
    let count = bench.plan.persons.unwrap_or(default);
    say(&format!("starting Banyan with {count} persons"));
    let (folder, provinces) = (
        bench.folder.join("transfer"),
        bench.plan.alternations as usize,
    );
    let forms = |path: &Path| bench.persons.write_forms(path, count);
    let mut banyan = beginning::with(&folder, count, provinces, forms).await?;
    let source = Source::after(Arc::clone(&bench.persons), count);
    let target = banyan::registrations(banyan.streams(1)?, source);
    for (alternation, number) in (1..).zip(0..provinces) {
        // Leftover writeback would inflate the control.
        nix::unistd::sync();
        let control = load::open(&target, 1, PER_SECOND, bench.plan.window).await;
        bench
            .note(Row::TransferWrites, System::Banyan, alternation, control)
            .await;
        let node = format!("{}-1", learner_site(number));
        let (arrival, writes) = province::join(&mut banyan, &node, &target, PER_SECOND).await?;
        let arrival = arrival.context("the province received no snapshot")?;
        say(&format!(
            "sent at {:.0} MB/s, installed in {:.1} s",
            arrival.megabytes_per_second(),
            arrival.installing.as_secs_f64()
        ));
        banyan.cluster.kill(&[node]).await?;
        bench
            .note(
                Row::TransferWrites,
                System::BanyanTransferring,
                alternation,
                writes,
            )
            .await;
    }
    Ok(())
}
