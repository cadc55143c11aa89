//! Kills each system's leader under load and measures how long no write is acknowledged.

use std::sync::Arc;
use std::time::Duration;

use banyan_client::Options;

use super::Bench;
use crate::figures::Figures;
use crate::load::{Target, Window};
use crate::proxy::Delay;
use crate::rows::System;
use crate::systems::banyan::{self, Banyan};
use crate::systems::delayed::Delayed;
use crate::systems::etcd::{self, Etcd, MEMBERS, Puts};
use crate::systems::{RETRY_PAUSE, Source};
use crate::watched::interrupted;

const WRITERS: usize = 16;
/// After this long without an answer, a writer tries another member.
const TRY_WITHIN: Duration = Duration::from_millis(200);
/// Load before the kill.
const BEFORE: Duration = Duration::from_millis(700);
/// Load after the kill; longer than the slowest system's election timeout.
const AFTER_MIN: Duration = Duration::from_secs(3);
/// The delay between voters in the wide-area case.
const ONE_WAY: Duration = Duration::from_millis(20);

async fn stopped<T: Target>(
    target: &Arc<T>,
    window: Window,
    kill: impl AsyncFnOnce() -> anyhow::Result<()>,
) -> anyhow::Result<Figures> {
    let window = Window {
        warm_up: BEFORE,
        counted: window.counted.max(AFTER_MIN),
    };
    let (figures, ()) = interrupted(target, WRITERS, window, BEFORE, kill).await?;
    Ok(figures)
}

/// Kills leaders in turn.
pub(super) async fn measure(bench: &mut Bench) -> anyhow::Result<()> {
    let authority = &bench.authority;
    let folder = |name: &str| bench.folder.join(name);
    let mut slow = Etcd::start(&folder("etcd"), authority, etcd::Timing::Default).await?;
    let mut fast = Etcd::start(&folder("etcd-fast"), authority, etcd::Timing::Fast).await?;
    let mut banyan = Banyan::start(&folder("banyan"), banyan::Timing::Local).await?;
    let source = || Source::new(Arc::clone(&bench.persons));
    let puts = |etcd: &Etcd| -> anyhow::Result<Arc<Puts>> {
        Ok(Puts::roaming(
            etcd.channels(MEMBERS)?,
            source(),
            TRY_WITHIN,
            WRITERS,
        ))
    };
    let (slow_puts, fast_puts) = (puts(&slow)?, puts(&fast)?);
    let options = Options {
        try_timeout: TRY_WITHIN,
        backoff_first: RETRY_PAUSE,
        backoff_max: RETRY_PAUSE,
        ..Options::default()
    };
    let writes = banyan::registrations(banyan.clients(WRITERS, &options)?, source());
    let delay = Delay::default();
    let mut wide = Delayed::start(&folder("wide"), banyan::Timing::Wide, "", &delay).await?;
    delay.set(ONE_WAY);
    let wide_writes = banyan::registrations(wide.banyan.clients(WRITERS, &options)?, source());
    let window = bench.plan.window;
    for (row, system, alternation) in bench.plan.runs() {
        let figures = match system {
            System::Etcd => of_etcd(&mut slow, &slow_puts, window).await?,
            System::EtcdFast => of_etcd(&mut fast, &fast_puts, window).await?,
            System::BanyanWide => of_banyan(&mut wide.banyan, &wide_writes, window).await?,
            _ => of_banyan(&mut banyan, &writes, window).await?,
        };
        bench.note(row, system, alternation, figures).await;
    }
    Ok(())
}

async fn of_etcd(etcd: &mut Etcd, puts: &Arc<Puts>, window: Window) -> anyhow::Result<Figures> {
    let leader = etcd.leader().await?;
    let figures = stopped(puts, window, async || {
        etcd.kill(leader);
        Ok(())
    })
    .await?;
    etcd.restart(leader)?;
    etcd.leader().await?;
    etcd.caught_up().await?;
    Ok(figures)
}

async fn of_banyan(
    banyan: &mut Banyan,
    writes: &Arc<banyan::Registrations>,
    window: Window,
) -> anyhow::Result<Figures> {
    let leader = banyan.leader().await?;
    let cluster = &mut banyan.cluster;
    let figures = stopped(writes, window, async || {
        Ok(cluster.kill_node(&leader).await?)
    })
    .await?;
    banyan.cluster.start_node(&leader)?;
    banyan.caught_up().await?;
    Ok(figures)
}
