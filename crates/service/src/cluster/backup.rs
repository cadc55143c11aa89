//! Connects the node's backup agent to operators' requests and to the job driver.

use std::sync::Arc;
use std::time::Duration;

use banyan_backup::Agent;
use banyan_wire::backup::BackupError;
use banyan_wire::v1::{ErrorDetail, RunBackupRequest, RunBackupResponse};
use futures::future::BoxFuture;

use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::{CallContext, Service};

pub(crate) const ACCESS_RESTORE: &str = "access-restore";
const HOUR: Duration = Duration::from_secs(3_600);
/// For work that reads or writes a whole backup.
const LONG: Duration = Duration::from_secs(7 * 24 * 3_600);

/// Gets whether an operator asked for it, and returns whether it did anything.
type Task = for<'a> fn(&'a Agent, bool) -> BoxFuture<'a, Result<bool, BackupError>>;

impl Service {
    /// Sets the backup agent. Without one, the node refuses backup jobs.
    #[must_use]
    pub fn with_backups(mut self, agent: Option<Arc<Agent>>) -> Self {
        if let Some((images, agent)) = self.images.as_ref().zip(agent.as_ref()) {
            images.set_fallback(agent.image_fallback());
        }
        self.backups = agent;
        self
    }

    /// The agent's jobs. They block on local disks, so run them on the agent's runtime.
    #[must_use]
    pub fn backup_jobs(&self) -> Vec<Job> {
        use Placement::{EveryNode, OneFollower, Voters};

        let Some(agent) = &self.backups else {
            return Vec::new();
        };
        let job = |name: &str, placement, period, task: Task| {
            let agent = Arc::clone(agent);
            let init = move || (Arc::clone(&agent), task);
            let job = Job::new(name, placement, period, init, |(agent, task), run| {
                Box::pin(async move {
                    let worked = task(agent, run.requested)
                        .await
                        .map_err(|it| it.to_string())?;
                    Ok(if worked { Outcome::Done } else { Outcome::Idle })
                })
            });
            job.limited_to(LONG)
        };
        let (interval, schedule) = (agent.interval(), agent.schedule());
        let retry = (12 * interval).min(HOUR);
        let scheduled = |name, period, task| {
            job(name, OneFollower, period, task)
                .polled(interval)
                .retry_after(retry)
        };
        vec![
            job("archive", EveryNode, interval, Agent::archive),
            job("backup-check", Voters, 2 * interval, Agent::survey).first_after(Duration::ZERO),
            scheduled("backup", schedule.every, Agent::back_up_if_due),
            scheduled("backup-verify", schedule.verify_every, Agent::verify_if_due),
            job("backup-prune", OneFollower, HOUR, Agent::prune_expired),
            job(
                "backup-merge",
                OneFollower,
                (120 * interval).min(HOUR),
                Agent::merge,
            ),
            job(ACCESS_RESTORE, Voters, retry, Agent::restore_access).first_after(Duration::ZERO),
            job("image-restore", Voters, retry, Agent::restore_images).first_after(Duration::ZERO),
        ]
    }
}

pub(crate) async fn run_backup(
    service: &Service,
    _: &CallContext,
    request: &RunBackupRequest,
) -> Result<RunBackupResponse, ErrorDetail> {
    let failure = match &service.backups {
        Some(agent) => return Ok(agent.poll(request).await),
        None if service.test_copy => "this node is a test restore, which writes to no repository",
        None => "the node's configuration has no backup.key_file; see docs/operate/backup.md",
    };
    Ok(RunBackupResponse {
        finished: true,
        failure: failure.into(),
        invalid: true,
        ..Default::default()
    })
}
