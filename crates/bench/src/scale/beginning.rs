//! A registry that begins with a population: from a file of forms to three voters that hold everybody.

use std::fs;
use std::path::Path;
use std::time::Instant;

use anyhow::{Context as _, ensure};
use banyan_drill::cluster::{self, LocalCluster, find_banyand};
use banyan_drill::load::population;
use banyan_import::pipeline::{self as import, Loading};
use banyan_topology::Node;

use super::LEVEL_WITHIN;
use crate::systems::banyan::{self, Banyan, Timing};

/// Three voters with the first persons, and how many a second that were: from the first row that is read until all voters have installed and checked what the
/// first one sent them. A province is a member and was never started.
///
/// # Errors
/// That somebody was refused, or the cluster does not start.
pub(crate) async fn with(
    folder: &Path,
    count: u64,
    write_forms: impl FnOnce(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<(Banyan, f64)> {
    with_provinces(folder, count, 1, write_forms).await
}

/// Like [`with`], for any number of provinces.
pub(crate) async fn with_provinces(
    folder: &Path,
    count: u64,
    provinces: usize,
    write_forms: impl FnOnce(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<(Banyan, f64)> {
    fs::create_dir_all(folder)?;
    let forms = folder.join("forms.csv");
    write_forms(&forms)?;
    let topology = folder.join("bench.toml");
    fs::write(&topology, banyan::topology(Timing::Wide, provinces))?;
    let options = cluster::Options {
        ready_within: LEVEL_WITHIN,
        simulated: (0..provinces)
            .map(|number| banyan::learner_site(number) + "-1")
            .collect(),
        ..banyan::local(topology, &folder.join("cluster"))
    };
    let prepared = LocalCluster::prepare(&options)?;
    let first = prepared.topology().first_voter().map(Node::name);
    let first = first.context("the topology has a voter")?;
    let config = prepared.layout().node_config(first);
    let name = prepared.topology().cluster().to_owned();

    let begun = Instant::now();
    let banyand = find_banyand(options.banyand.as_deref())?;
    let loading = Loading::start(&banyand, &config, &name, "forms").await?;
    let rows = population::rows(&forms)?;
    let sending = import::Options::offline();
    let loader = [loading.loader()];
    let mut refused = None;
    let mut note = |_: &_, rejects: &[import::Reject]| {
        refused = refused.take().or_else(|| rejects.first().cloned());
        Ok(())
    };
    let summary = import::run(&loader, rows, &sending, &mut note).await?;
    loading.finish().await?;
    let cluster = LocalCluster::start(options).await?;
    let took = begun.elapsed();
    fs::remove_file(&forms)?;
    let imported = summary.progress.imported;
    let why = refused.map(|reject| format!(", {}: {}", reject.field, reject.reason));
    let why = why.unwrap_or_default();
    ensure!(
        imported == count,
        "{imported} of {count} persons are in{why}"
    );
    Ok((Banyan { cluster }, count as f64 / took.as_secs_f64()))
}
