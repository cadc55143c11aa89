//! The restore drill: restores into a scratch cluster and compares its digest with the live one.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, slice};

use banyan_topology::Topology;
use banyan_wire::backup::{BackupError, RestoreOptions, Source, Until};
use banyan_wire::v1::{BackupTarget, RunBackupRequest};

use crate::backup::{Participants, local, run_job};
use crate::checks::digest::{self, NodeDigest};
use crate::cluster::{LocalCluster, Options, PortPolicy};
use crate::reports::restore_report::RestoreReport;

/// For each step that reads the whole state.
const TIMEOUT: Duration = Duration::from_secs(3_600);

/// A directory of personal data, deleted on drop.
struct Scratch(PathBuf);

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// Runs the drill on the given repository, else on the one in use, else on a temporary one. A
/// failed restore is a finding in the report.
///
/// # Errors
/// The live cluster could not provide a digest or bring the archive up to date.
pub async fn run(cluster: &LocalCluster, mut source: Source) -> Result<RestoreReport, BackupError> {
    let mut report = RestoreReport::new(cluster.topology().cluster());
    let scratch = Scratch(cluster.layout().directory.join("restore-drill"));
    if scratch.0.exists() {
        fs::remove_dir_all(&scratch.0).map_err(local)?;
    }
    fs::create_dir(&scratch.0).map_err(local)?;

    let operator = cluster.operator().map_err(local)?;
    let nodes = Participants::find(&operator, &cluster.node_names()).await;
    let nodes = nodes.ok_or_else(|| BackupError::Unavailable("no voter is reachable".into()))?;
    let job = |target: &BackupTarget| RunBackupRequest {
        target: Some(target.clone()),
        ..Default::default()
    };
    // Paths on this machine mean nothing to a node on another.
    let (given, mut at_node) = (source.target.clone(), source.target.clone());
    if cluster.is_remote() || given.url.is_empty() {
        (at_node.credentials_file, at_node.ca_file) = Default::default();
    }
    match run_job(&operator, &nodes.source, job(&at_node))
        .await?
        .target
    {
        Some(target) if given.url.is_empty() || given.url == target.url => at_node = target,
        Some(_) => {}
        None if cluster.is_remote() => {
            let cause = "this cluster has no backups to restore; set backup.url first";
            return Err(BackupError::Invalid(cause.into()));
        }
        None => {
            at_node.url = scratch.0.join("repository").display().to_string();
            report.temporary_backup = true;
            nodes.create(&operator, job(&at_node)).await?;
        }
    }
    if cluster.is_remote() && at_node.url.starts_with('/') && !Path::new(&at_node.url).is_dir() {
        let cause = format!(
            "the repository {} is not mounted on this machine",
            at_node.url
        );
        return Err(BackupError::Invalid(cause));
    }
    let or = |given: String, default: String| if given.is_empty() { default } else { given };
    source.target = BackupTarget {
        url: at_node.url.clone(),
        endpoint: or(given.endpoint, at_node.endpoint.clone()),
        region: or(given.region, at_node.region.clone()),
        credentials_file: or(
            given.credentials_file,
            cluster.own_copy(&at_node.credentials_file),
        ),
        ca_file: or(given.ca_file, cluster.own_copy(&at_node.ca_file)),
    };
    report.repository.clone_from(&source.target.url);

    let live = digest::compare(&operator, slice::from_ref(&nodes.source), TIMEOUT);
    let live = Box::pin(live).await.map_err(local)?;
    let Some(NodeDigest::Ready { digest, .. }) = live.nodes.get(&nodes.source) else {
        return Err(BackupError::Unavailable(format!(
            "no digest {}",
            live.explain()
        )));
    };
    (report.position, report.live_digest) = (live.position, hex::encode(digest));
    run_job(&operator, &nodes.source, job(&at_node)).await?;

    let restored = restore(cluster.topology(), &scratch.0, source, &mut report);
    if let Err(error) = Box::pin(restored).await {
        report.broken.push(format!("{error:#}"));
    }
    report.passed = report.broken.is_empty();
    Ok(report)
}

/// The scratch cluster is a test restore, with its own certificate authorities and loopback ports.
async fn restore(
    topology: &Topology,
    directory: &Path,
    source: Source,
    report: &mut RestoreReport,
) -> anyhow::Result<()> {
    let hosts = topology.nodes().iter().map(|node| {
        let [.., high, low] = node.id().get().to_be_bytes();
        (node.id(), format!("127.{high}.{low}.1"))
    });
    let file = directory.join("topology.toml");
    fs::write(&file, topology.with_hosts(&hosts.collect())?.to_toml())?;
    let options = Options {
        ports: PortPolicy::Free,
        simulated: topology
            .learners()
            .map(|node| node.name().to_owned())
            .collect(),
        ready_within: TIMEOUT,
        ..Options::new(file, directory.join("cluster"))
    };
    let started = Instant::now();
    let point = RestoreOptions {
        until: Until::Position(report.position),
        test: true,
        ..Default::default()
    };
    let restored = LocalCluster::prepare(&options)?
        .restore_backup(source, point)
        .await?;
    let digest = restored
        .state
        .as_ref()
        .and_then(|state| state.digest.as_ref());
    report.state_digest_equal = digest == Some(&report.live_digest);
    report.restored = Some(restored);
    anyhow::ensure!(
        report.state_digest_equal,
        "the restored state differs from the live state"
    );

    let mut cluster = Box::pin(LocalCluster::start(options)).await?;
    report.ready_seconds = Some(started.elapsed().as_secs_f64());
    // The digest's log entry also shows that the restored cluster can commit.
    let voters = Box::pin(digest::compare(
        &cluster.operator()?,
        &cluster.running(),
        TIMEOUT,
    ))
    .await?;
    anyhow::ensure!(
        voters.equal(),
        "the restored voters differ {}",
        voters.explain()
    );
    Ok(())
}
