//! A province loses its link, queues births and registers them when the link returns.

use std::collections::BTreeMap;

use super::{DemoError, Places, STEP_WITHIN, days_ago};
use crate::checks::checker::{self, Promises};
use crate::cluster::LocalCluster;
use crate::load::commands;
use crate::load::history::History;
use crate::load::outbox::Office;
use crate::observer::Observer;
use crate::reports::outbox::QueuedBirths;

const BIRTHS: u8 = 50;

pub(super) async fn queue_births(
    cluster: &mut LocalCluster,
    places: &Places,
    seed: u64,
    observer: &mut dyn Observer,
) -> Result<QueuedBirths, DemoError> {
    let (site, all) = (&places.provincial_site, cluster.node_names());
    observer.phase(&format!("cutting {site} off; it queues {BIRTHS} births"));
    let office = match Office::if_usable(cluster, site).await? {
        Ok(office) => office,
        Err(skipped) => return Ok(skipped),
    };
    // Different birthdays keep namesakes from being held as probable duplicates.
    let births = (0..BIRTHS).map(|index| {
        let day = days_ago(3 + i64::from(index));
        day.map(|day| commands::birth(seed, index.into(), day, Some(&places.province)))
    });
    let births = births.collect::<Result<Vec<_>, _>>()?;
    let nodes = cluster.nodes_at(site)?;
    cluster.cut_off(&nodes, STEP_WITHIN).await?;
    let papers = office.queue_all(births).await;
    cluster.heal(&all).await?;

    let history = History::new();
    let mut report = office.account(&papers?, &history, STEP_WITHIN).await;
    let promises = Promises::of(&history.writes(), &BTreeMap::new());
    let applied = cluster.wait_applied(&all, promises.position, STEP_WITHIN);
    applied.await?;
    let verdict = checker::read_back(&cluster.centre_everywhere()?, &all, &promises).await;
    let violations = verdict.violations.iter().map(ToString::to_string);
    report.failures.extend(violations);
    observer.note(&format!("queued {}", report.row().1));
    Ok(report)
}
