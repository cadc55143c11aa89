//! Runs `banyan backup create` on a node.

use std::sync::Arc;
use std::time::Duration;

use banyan_wire::backup::RestoredState;
use banyan_wire::v1::{RunBackupRequest, RunBackupResponse};
use tokio::sync::watch;

use super::{Agent, is_at, vanished};
use crate::Repository;
use crate::create::{Options, Taken};
use crate::error::{BackupError, Result, local};
use crate::lease::Lock;

const POLL: Duration = Duration::from_secs(1);

impl Agent {
    /// Starts a job unless one is running, and waits briefly for its result.
    pub async fn poll(self: &Arc<Self>, request: &RunBackupRequest) -> RunBackupResponse {
        let (job, mut result) = {
            let mut slot = self.job.lock().await;
            slot.take_if(|(job, result)| *job != request.job && result.borrow().finished);
            slot.get_or_insert_with(|| (request.job, self.spawn(request.clone())))
                .clone()
        };
        match tokio::time::timeout(POLL, result.wait_for(|it| it.finished)).await {
            Ok(Ok(response)) if job == request.job => response.clone(),
            _ => RunBackupResponse::default(),
        }
    }

    fn spawn(self: &Arc<Self>, request: RunBackupRequest) -> watch::Receiver<RunBackupResponse> {
        let (sender, receiver) = watch::channel(RunBackupResponse::default());
        let agent = Arc::clone(self);
        self.runtime.spawn(async move {
            let mut response = RunBackupResponse {
                finished: true,
                ..Default::default()
            };
            if let Err(error) = agent.run(request, &mut response).await {
                tracing::warn!(%error, "backup job failed");
                response.failure = error.to_string();
                response.invalid =
                    matches!(error, BackupError::Invalid(_) | BackupError::Damaged(_));
            }
            sender.send_replace(response);
        });
        receiver
    }

    async fn run(&self, request: RunBackupRequest, response: &mut RunBackupResponse) -> Result<()> {
        let replica = &self.replica;
        response.target = self.resolve(&request.target.unwrap_or_default()).await?;
        let Some(target) = &response.target else {
            return Ok(());
        };
        let (repository, _) = self.open(target.clone(), None).await?;
        if request.plan_take_over {
            let report = Box::pin(self.plan_take_over(&repository)).await?;
            response.report = encode(report)?;
            return Ok(());
        }
        let mut incomplete = None;
        if request.snapshot {
            if !replica.voter {
                return Err(BackupError::Invalid(
                    "only a voter can take a backup".into(),
                ));
            }
            let _locking = self.locking.lock().await;
            let options = Options {
                full: request.full,
                accept_lost_images: request.accept_lost_images,
                take_over: request.take_over,
                ..Default::default()
            };
            let taken = self.back_up(&repository, options).await?;
            let (backup, report) = (taken.summary, taken.report);
            incomplete = taken.incomplete;
            if backup.images_missing > 0 {
                let backups = repository.backups().await?;
                let manifest = backups.select(Some(&backup.id))?[0];
                response.losses_accepted = backups.check_images_of(manifest).is_ok();
            }
            (response.backup, response.report) = (Some(backup), encode(report)?);
        }
        if request.follow && (request.move_archive || !self.uses_another(target).await?) {
            self.follow(target).await?;
        }
        if replica.voter {
            replica.catch_up().await?;
        }
        repository.check_exists().await?;
        let in_use = response.target == self.target()?;
        let archived = Box::pin(self.round(&repository, true, in_use)).await;
        #[expect(
            clippy::let_underscore_must_use,
            reason = "the survey records its failure in the status"
        )]
        let _ = self.survey(true).await;
        incomplete.map_or(archived.map(drop), Err)
    }

    /// Takes a backup, and creates the repository if there never was one. Hold `locking`.
    pub(super) async fn back_up(
        &self,
        repository: &Repository,
        mut options: Options,
    ) -> Result<Taken> {
        let replica = &self.replica;
        (options.interval, options.check_period) = (self.interval(), self.schedule.check_period);
        match repository.check_exists().await {
            Err(BackupError::NotFound(_)) => {
                // An empty mount point must not become a second repository.
                options.is_replacement = self.was_seen_by_any_voter(repository).await?;
                if options.is_replacement && !options.take_over {
                    return Err(BackupError::Invalid(vanished(repository)));
                }
                repository.initialise(&replica.cluster).await?;
            }
            exists => {
                exists?;
                repository.repair_marker(&replica.cluster).await?;
            }
        }
        self.known().locked = Some(repository.clone());
        let create = Box::pin(replica.create(repository, options));
        let taken = repository.locked(Lock::Create, create).await?;
        let backup = &taken.summary;
        tracing::info!(id = backup.id, position = backup.position, "backup created");
        Ok(taken)
    }

    async fn plan_take_over(&self, repository: &Repository) -> Result<Option<RestoredState>> {
        let (replica, _locking) = (&self.replica, self.locking.lock().await);
        let mut options = Options {
            take_over: true,
            ..Default::default()
        };
        match repository.with_spares().check(Some(&replica.cluster)).await {
            Err(BackupError::NotFound(_)) if self.was_seen_by_any_voter(repository).await? => {
                options.is_replacement = true;
            }
            Err(BackupError::NotFound(_)) => return Ok(None),
            checked => checked?,
        }
        replica.catch_up().await?;
        replica.succeed(repository, options, true).await
    }

    async fn was_seen_by_any_voter(&self, repository: &Repository) -> Result<bool> {
        let probed = self.replica.consensus.probe_voters().await;
        let mut was_seen = self.has_seen(repository).await?;
        for voter in &probed {
            was_seen = was_seen || is_at(repository, &voter.reply.repository).await;
        }
        // Another voter may just have created it.
        Ok(was_seen && repository.check_exists().await.is_err())
    }
}

fn encode(report: Option<RestoredState>) -> Result<String> {
    let json = report.map(|it| serde_json::to_string(&it)).transpose();
    Ok(json.map_err(local)?.unwrap_or_default())
}
