//! Decides which repository a node uses.
//!
//! `backup.url` restricts a node to one repository. Without it, the node uses the one that the
//! cluster has replicated or, before there is one, the one that an operator last named to it.

use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::stored_facts;
use banyan_domain::View as _;
use banyan_domain::engine::Feature;
use banyan_objects::Store;
use banyan_storage::Stores;
use banyan_wire::internal_v1::ClusterFacts;
use banyan_wire::v1::BackupTarget;
use futures::future::BoxFuture;

use super::{Agent, vanished};
use crate::Settings;
use crate::error::{BackupError, Result, local};
use crate::settings::is_same_place;

const RECORD_TIMEOUT: Duration = Duration::from_secs(10);
/// A staler voter's probe starts no survey, which would wait for the voter to catch up.
const SURVEY_STALENESS_MAX: Duration = Duration::from_secs(5);

impl Agent {
    /// The repository in use, if any.
    pub(super) fn target(&self) -> Result<Option<BackupTarget>> {
        let target = match self.settings.target.url.trim_end_matches('/') {
            "" => self.followed()?,
            _ => self.settings.target.clone(),
        };
        Ok(Some(target).filter(|target| !target.url.is_empty()))
    }

    /// The repository that a request means; `None` if it names none and none is in use.
    pub(super) async fn resolve(&self, requested: &BackupTarget) -> Result<Option<BackupTarget>> {
        let url = requested.url.trim_end_matches('/');
        let fixed = self.settings.target.url.trim_end_matches('/');
        if url.is_empty() || !fixed.is_empty() && is_same_place(url, fixed).await {
            self.target()
        } else if fixed.is_empty() {
            Ok(Some(self.settings.complete(requested)))
        } else {
            let cause = format!("backup.url restricts this node to {fixed}");
            Err(BackupError::Invalid(cause))
        }
    }

    /// Whether a repository is in use, and is not this one.
    pub(super) async fn uses_another(&self, target: &BackupTarget) -> Result<bool> {
        let Some(in_use) = self.target()? else {
            return Ok(false);
        };
        let is_elsewhere = target.url.starts_with("s3://") && in_use.endpoint != target.endpoint;
        Ok(is_elsewhere || !is_same_place(&in_use.url, &target.url).await)
    }

    fn followed(&self) -> Result<BackupTarget> {
        let replicated = self.replica.consensus.facts().repository.clone();
        followed(&self.settings, &self.replica.stores, replicated)
    }

    /// Makes this the repository in use: for the whole cluster, if this node is a voter.
    pub(super) async fn follow(&self, target: &BackupTarget) -> Result<()> {
        let (replica, repository) = (&self.replica, Some(target.clone()));
        let features = replica.view()?.features().map_err(local)?;
        let known = replica.consensus.facts().repository.clone();
        let place = |it: &BackupTarget| (it.url.clone(), it.endpoint.clone(), it.region.clone());
        if replica.voter
            && Feature::ClusterFacts.is_on(features)
            && known.is_none_or(|it| place(&it) != place(target))
        {
            let update = ClusterFacts {
                repository,
                ..Default::default()
            };
            let recorded = replica.consensus.record_facts(update, RECORD_TIMEOUT).await;
            recorded.map_err(|cause| {
                BackupError::Unavailable(format!("cannot record the repository: {cause}"))
            })?;
        }
        replica.stores.backup_target().write(target).map_err(local)
    }

    /// Opens the repository in use. Fails if this voter could not archive to it.
    pub fn open_for_probe(&self) -> BoxFuture<'_, Result<Option<Opened>>> {
        Box::pin(async move {
            let Some(repository) = self.repository().await? else {
                return Ok(None);
            };
            let checked = repository.with_spares();
            let is_own = match checked.check(Some(&self.replica.cluster)).await {
                Ok(()) => {
                    // A survey from before the repository was created or taken over says nothing.
                    let survey = self.known().survey.clone();
                    let staleness = self.replica.consensus.staleness();
                    let is_behind = staleness.is_some_and(|it| it > SURVEY_STALENESS_MAX);
                    let is_surveyed = survey.exists && survey.is_done;
                    if !is_surveyed && !is_behind {
                        self.survey(false).await?;
                    }
                    let survey = self.known().survey.clone();
                    match survey.conflict {
                        Some(cause) => return Err(BackupError::Invalid(cause)),
                        None => survey.exists && survey.is_done,
                    }
                }
                Err(BackupError::NotFound(_)) if self.has_seen(&repository).await? => {
                    return Err(BackupError::NotFound(vanished(&repository)));
                }
                Err(BackupError::NotFound(_)) => false,
                Err(error) => return Err(error),
            };
            let store = repository.store;
            Ok(Some(Opened { store, is_own }))
        })
    }

    /// The repository that a node uses, if any. The job `archive` reports a failure to find out.
    #[must_use]
    pub fn target_in_use(&self) -> Option<BackupTarget> {
        self.target().ok()?
    }
}

fn followed(
    settings: &Settings,
    stores: &Stores,
    replicated: Option<BackupTarget>,
) -> Result<BackupTarget> {
    let named: BackupTarget = stores.backup_target().read().map_err(local)?;
    let Some(mut target) = replicated else {
        return Ok(named);
    };
    // Each node may keep its credentials and CAs in another place.
    let own = match named.url == target.url {
        true => &named,
        false => &settings.target,
    };
    for (file, own) in [
        (&mut target.credentials_file, &own.credentials_file),
        (&mut target.ca_file, &own.ca_file),
    ] {
        if !own.is_empty() {
            file.clone_from(own);
        }
    }
    Ok(target)
}

impl Settings {
    /// The repository that a stopped node would use, if any.
    pub fn stored_target(&self, stores: &Stores) -> Result<Option<BackupTarget>> {
        let facts = stored_facts(&stores.state.membership().unwrap_or_default()).map_err(local)?;
        let target = match self.target.url.is_empty() {
            true => followed(self, stores, facts.repository)?,
            false => self.target.clone(),
        };
        Ok(Some(target).filter(|it| !it.url.is_empty()))
    }
}

/// The repository in use, for a probe.
pub struct Opened {
    /// Its objects.
    pub store: Arc<Store>,
    /// Whether it is known to be this cluster's. Otherwise nothing may be written to it.
    pub is_own: bool,
}
