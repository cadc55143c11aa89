//! Times a restore before and after a national cluster's access records are added to a repository.

use std::time::Instant;

use anyhow::{Error, Result};
use banyan_drill::cluster::LocalCluster;
use banyan_objects::{Keys, Location, Store};
use banyan_wire::backup::{RestoreOptions, Source};
use banyan_wire::internal_v1::{ArchiveSegment, ArchivedRecord};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use prost::Message as _;
use serde_json::json;

const NODES: u64 = 68;
/// One record every 5 seconds. Merging leaves fewer objects than one for every 12 hours.
const MERGED: (u64, u64) = (2, 8_640);
/// The segments of the last 10 minutes are not merged yet.
const UNMERGED: u64 = 120;

/// Returns the restore time with the records over the time without.
pub(super) async fn compare(cluster: &mut LocalCluster, url: &str, days: u64) -> Result<f64> {
    let keys = Keys::load(cluster.layout().backup_key())?;
    let store = &Store::open(Location::Directory(url.into()), "", keys).map_err(Error::msg)?;
    let before = restore(cluster, url).await?;
    let mut sizes = vec![MERGED.1; (days * MERGED.0) as usize];
    sizes.extend([1; UNMERGED as usize]);
    let sizes = &sizes;
    // The records are empty, which is enough while no node is started.
    let write = |stream: String| async move {
        let mut next = 1;
        for size in sizes {
            let records = vec![ArchivedRecord::default(); *size as usize];
            let name = format!("access/{stream}/{next}-{}", next + size);
            store
                .put(&name, &ArchiveSegment { records }.encode_to_vec())
                .await?;
            next += size;
        }
        let head = json!({ "next": next }).to_string();
        store
            .put(&format!("access/{stream}/head"), head.as_bytes())
            .await
    };
    let streams = (1..=NODES)
        .flat_map(|node| ["shipped", "journals"].map(|it| format!("{it}/{node}.{node:016x}")));
    stream::iter(streams)
        .map(write)
        .buffer_unordered(16)
        .try_collect::<()>()
        .await?;
    nix::unistd::sync();
    Ok(restore(cluster, url).await? / before)
}

async fn restore(cluster: &mut LocalCluster, url: &str) -> Result<f64> {
    let mut source = Source::default();
    source.target.url = url.into();
    let options = RestoreOptions {
        confirm: Some(cluster.topology().cluster().into()),
        // Otherwise the first restore would wait to see that the archive has stopped.
        force: true,
        ..Default::default()
    };
    let started = Instant::now();
    cluster.restore_backup(source, options).await?;
    Ok(started.elapsed().as_secs_f64())
}
