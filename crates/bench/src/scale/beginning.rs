//! Starts a cluster from an offline import. Its provinces are members, but are not started.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use banyan_drill::cluster::{LocalCluster, Options, find_banyand};

use super::LEVEL_WITHIN;
use crate::cli::{self, Finished};
use crate::systems::banyan::{self, Banyan, Timing, VOTERS};

/// Starts three voters that hold the `count` persons whose forms the caller writes.
pub(crate) async fn with(
    folder: &Path,
    count: u64,
    provinces: usize,
    write_forms: impl FnOnce(&Path) -> Result<()>,
) -> Result<Banyan> {
    fs::create_dir_all(folder)?;
    write_forms(&folder.join("forms.csv"))?;
    let (options, _) = load(folder, VOTERS.len(), provinces, "").await?;
    let cluster = LocalCluster::start(options).await?;
    let banyan = Banyan { cluster };
    let imported = banyan.leader_status().await?.persons;
    ensure!(
        imported == count,
        "{imported} of {count} persons were imported"
    );
    Ok(banyan)
}

/// Prepares a cluster, imports `folder/forms.csv` into its first voter, and deletes that file.
pub(super) async fn load(
    folder: &Path,
    voters: usize,
    provinces: usize,
    config: &str,
) -> Result<(Options, Finished)> {
    let options = options(folder, voters, provinces, config)?;
    let import = import(folder, &options).await?;
    Ok((options, import))
}

/// Writes the topology, and returns the options of a cluster in `folder`.
pub(crate) fn options(
    folder: &Path,
    voters: usize,
    provinces: usize,
    config: &str,
) -> Result<Options> {
    fs::create_dir_all(folder)?;
    let topology = folder.join("bench.toml");
    fs::write(
        &topology,
        banyan::topology_of(Timing::Wide, voters, provinces),
    )?;
    // The daily digest would start five minutes into the measurements.
    let config = format!("[checks]\ndigest_every = \"0s\"\n{config}");
    Ok(banyan::with_config(&config)(Options {
        ready_within: LEVEL_WITHIN,
        simulated: (0..provinces)
            .map(|number| banyan::learner_site(number) + "-1")
            .collect(),
        ..banyan::local(topology, &folder.join("cluster"))
    }))
}

/// As [`load`], with the caller's options.
pub(crate) async fn import(folder: &Path, options: &Options) -> Result<Finished> {
    LocalCluster::prepare(options)?;
    let command =
        "import forms.csv --offline cluster/nodes/central-1/node.toml --confirm banyan-bench";
    let server = find_banyand(options.banyand.as_deref())?;
    let import = cli::run_beside(&server, folder, command).await?;
    fs::remove_file(folder.join("forms.csv"))?;
    Ok(import)
}
