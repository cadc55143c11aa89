//! Evidence from the files on this node's disk, and from the matcher.

use std::time::Duration;

use banyan_backup::LOSS_REPORT;
use banyan_objects::Keys;
use banyan_storage::last_repair;
use banyan_topology::Topology;
use banyan_wire::v1::SharedKey;
use tokio::time::timeout;

use super::evidence::{not_configured, plain, probe};
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::cluster::sites::planned_site;

/// The name of the job that calls [`Service::observe_files`].
pub const RESTART_CHECK: &str = "restart-check";

const MATCHER_PERIOD: Duration = Duration::from_secs(5);
/// A period, a retry and two of these report a matcher that hangs within 30 s.
const MATCHER_TIMEOUT: Duration = Duration::from_secs(12);
const MATCHER_RETRY: Duration = Duration::from_secs(1);

/// What a node found when it read its configuration again.
#[derive(Default)]
pub struct Files {
    /// Why the node would not start.
    pub fault: Option<String>,
    /// Why other hosts cannot reach it.
    pub loopback: Option<String>,
    /// The topology file, if it is valid.
    pub topology: Option<Topology>,
    /// The image keys that a restart would use.
    pub image_keys: Option<Keys>,
    /// The backup keys, which are read again whenever they change.
    pub backup_keys: Option<Keys>,
}

impl Service {
    /// Records the state of the node's files, and reads those that the service owns. Blocks.
    pub fn observe_files(&self, files: Files) {
        let shared = |name: &str, accepted: Vec<String>| SharedKey {
            name: name.to_owned(),
            current: accepted.first().cloned().unwrap_or_default(),
            accepted,
        };
        let in_use = self.images.as_deref().map(|it| it.keys().ids());
        let dropped = files
            .image_keys
            .as_ref()
            .map(Keys::ids)
            .and_then(|on_disk| {
                let lacking = in_use.iter().flatten().find(|it| !on_disk.contains(it))?;
                Some(format!(
                    "images.key_file no longer has key {lacking}, which is in use"
                ))
            });
        let mut keys = Vec::from_iter(in_use.map(|it| shared("images", it)));
        keys.extend(files.backup_keys.map(|it| shared("backup", it.ids())));
        let document_key = self.document_key_ids().map(|ids| {
            keys.extend(ids.as_ref().ok().cloned().map(|it| shared("documents", it)));
            probe(ids.map(drop))
        });
        self.findings().update(|own| {
            own.restart = probe(files.fault.or(dropped).map_or(Ok(()), Err));
            own.document_key = document_key.unwrap_or_else(not_configured);
            own.keys = keys;
        });
        let repaired_ms = last_repair(self.stores.directory());
        #[expect(clippy::disallowed_methods, reason = "in the data directory")]
        let has_loss_report = self.stores.directory().join(LOSS_REPORT).exists();
        let site_mismatch = files
            .topology
            .as_ref()
            .and_then(|it| site_mismatch(self, it));
        let mut seen = self.observations();
        seen.site_mismatch = site_mismatch;
        seen.repaired_ms = repaired_ms;
        seen.has_loss_report = has_loss_report;
        seen.loopback = files.loopback.as_deref().map(plain);
        if let Some(topology) = files.topology {
            seen.topology = Some(topology.into());
        }
    }

    /// Records that the node's files cannot be read, so that a restart would hang too.
    pub fn observe_hung_files(&self, cause: String) {
        self.findings()
            .update(|own| own.restart = probe(Err(cause)));
    }
}

fn site_mismatch(service: &Service, topology: &Topology) -> Option<String> {
    let own = service.consensus.member(service.facts.id)?;
    let (planned, known) = (planned_site(topology, &own)?, service.site_of(&own)?);
    let detail = format!("the membership has {} {}", known.role, known.province);
    let differs = (planned.role, planned.province) != (known.role, known.province);
    differs.then(|| detail.trim_end().to_owned())
}

/// The job that pings the matcher from each voter, if one is configured.
pub(crate) fn matcher_job(service: &Service) -> Option<Job> {
    if service.matcher.client.is_none() {
        service
            .findings()
            .update(|own| own.matcher = not_configured());
        return None;
    }
    let job = Job::new(
        "matcher",
        Placement::Voters,
        MATCHER_PERIOD,
        || false,
        |failed, run| {
            Box::pin(async move {
                let Some(client) = &run.service.matcher.client else {
                    return Ok(Outcome::Idle);
                };
                let result = match timeout(MATCHER_TIMEOUT, client.ping()).await {
                    Ok(result) => result.map_err(|error| error.to_string()),
                    Err(_) => Err(format!(
                        "no response within {} s",
                        MATCHER_TIMEOUT.as_secs()
                    )),
                };
                // One failure is not reported, since it is often a delay.
                if std::mem::replace(failed, result.is_err()) || result.is_ok() {
                    run.service
                        .findings()
                        .update(|own| own.matcher = probe(result.clone()));
                }
                result.map(|()| Outcome::Done)
            })
        },
    );
    Some(
        job.first_after(Duration::ZERO)
            .retry_after(MATCHER_RETRY)
            .with_own_condition(),
    )
}
