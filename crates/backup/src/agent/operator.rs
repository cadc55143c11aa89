//! Runs `banyan backup create` on a node.

use std::sync::Arc;
use std::time::Duration;

use banyan_wire::v1::{BackupSummary, BackupTarget, RunBackupRequest, RunBackupResponse};
use tokio::sync::watch;

use super::{Agent, is_at, vanished};
use crate::Repository;
use crate::create::Options;
use crate::error::{BackupError, Result};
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
        response.target = self.resolve(&request.target.unwrap_or_default())?;
        let Some(target) = &response.target else {
            return Ok(());
        };
        let repository = Repository::open(target.clone(), &self.settings.key_file)?;
        if request.snapshot {
            if !replica.voter {
                return Err(BackupError::Invalid(
                    "only a voter can take a backup".into(),
                ));
            }
            let _locking = self.locking.lock().await;
            let options = Options {
                full: request.full,
                thorough: self.known().survey.damage.is_some(),
                take_over: request.take_over,
                ..Default::default()
            };
            response.backup = Some(self.back_up(&repository, options).await?);
        }
        if request.follow {
            self.follow(target).await?;
        }
        if replica.voter {
            replica.catch_up().await?;
        }
        repository.check_exists().await?;
        let in_use = response.target == self.resolve(&BackupTarget::default())?;
        let archived = Box::pin(self.round(&repository, true, in_use)).await;
        // The status shows a failure.
        let _ = self.survey(true).await;
        archived.map(drop)
    }

    /// Takes a backup, and creates the repository if there never was one. Hold `locking`.
    pub(super) async fn back_up(
        &self,
        repository: &Repository,
        options: Options,
    ) -> Result<BackupSummary> {
        let (replica, interval) = (&self.replica, self.interval());
        match repository.check_exists().await {
            Err(BackupError::NotFound(_)) => {
                // An empty mount point must not become a second repository.
                if !options.take_over && self.was_seen_by_any_voter(repository).await? {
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
        let create = Box::pin(replica.create(
            repository,
            Options {
                interval,
                ..options
            },
        ));
        let backup = repository.locked(Lock::Create, create).await?;
        tracing::info!(id = backup.id, position = backup.position, "backup created");
        Ok(backup)
    }

    async fn was_seen_by_any_voter(&self, repository: &Repository) -> Result<bool> {
        let probed = self.replica.consensus.probe_voters().await;
        let mut replies = probed.iter().filter_map(|it| it.reply.as_ref());
        let was_seen =
            self.has_seen(repository)? || replies.any(|it| is_at(repository, &it.repository));
        // Another voter may just have created it.
        Ok(was_seen && repository.check_exists().await.is_err())
    }
}
