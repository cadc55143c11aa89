//! Watches whether the repository can restore this cluster. It lists objects and reads few of them;
//! verification reads them all.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use banyan_domain::View as _;
use banyan_wire::json::timestamp;
use futures::future::BoxFuture;
use tokio::time::Instant;

use super::archiving::TAKEOVER_INTERVALS;
use super::{Agent, age, vanished};
use crate::Repository;
use crate::error::{BackupError, Result, damaged, local, or_damage};
use crate::history::History;
use crate::manifest::{Manifest, spare};
use crate::repository::DAMAGED;
use crate::stream::Head;
use crate::verify::{VERIFIED, Verified};

/// The newest backup's objects are listed after this many intervals, and for at most 1% of the time.
const LISTING_INTERVALS: u32 = 12;
const STALLED_MIN: Duration = Duration::from_secs(60);
const LISTED_CACHE_TIME: Duration = Duration::from_secs(10);
/// A slow repository must not hold up a status request.
const LISTED_WAIT_MAX: Duration = Duration::from_millis(500);
const WAITING: &str = "waiting for the repository";

/// When the newest backup began, or why that is unknown.
pub(super) type Listed = std::result::Result<Option<i64>, String>;

/// What a voter knows of its repository. Each problem has its description.
#[derive(Debug, Clone, Default)]
pub struct BackupStatus {
    /// The URL; empty if the node has no repository.
    pub repository: String,
    /// When the newest backup began, if it is this cluster's and no damage is known.
    pub newest_ms: Option<i64>,
    /// The repository holds another history, or has vanished.
    pub conflict: Option<String>,
    /// A restore would refuse the newest backup.
    pub damage: Option<String>,
    /// There is no recent backup.
    pub stale: Option<String>,
    /// The log is not being archived.
    pub stalled: Option<String>,
}

#[derive(Clone, Default)]
pub(super) struct Survey {
    url: String,
    /// Whether the node was up to date, so that the other fields are known.
    pub(super) is_done: bool,
    pub(super) exists: bool,
    pub(super) conflict: Option<String>,
    pub(super) damage: Option<String>,
    /// The newest backup of this cluster's history.
    pub(super) newest: Option<Newest>,
    /// Whether the archive cannot continue from that backup.
    pub(super) has_gap: bool,
    pub(super) verified: Option<Verified>,
    listing: Option<Listing>,
}

#[derive(Clone)]
pub(super) struct Newest {
    pub(super) id: String,
    pub(super) started_ms: i64,
    pub(super) checked: bool,
    index: u64,
}

/// The result of listing the newest backup's objects. It is reused while `key` is unchanged.
#[derive(Clone)]
struct Listing {
    key: (History, Vec<String>),
    expires: Instant,
    newest: Option<Newest>,
    damage: Option<String>,
}

impl Agent {
    /// The result of the latest survey.
    pub fn status(&self) -> BackupStatus {
        let known = self.known();
        let (survey, failure) = (known.survey.clone(), known.survey_failure.clone());
        let archive_failure = known.archive_failure.clone();
        drop(known);
        let is_sound = survey.conflict.is_none() && survey.damage.is_none();
        let newest_ms = survey.newest.filter(|_| is_sound).map(|it| it.started_ms);
        // A state that cannot be read may have data.
        let has_data = || {
            let counters = self
                .replica
                .view()
                .and_then(|it| it.counters().map_err(local));
            !counters.is_ok_and(|it| it.records() == 0)
        };
        let is_watched = !survey.url.is_empty() && (survey.is_done || failure.is_some());
        let (max_age, mut stale) = (self.schedule.max_age, None);
        if is_watched && is_sound && !max_age.is_zero() {
            stale = match newest_ms {
                Some(time) if age(time) <= max_age => None,
                Some(time) => timestamp(time).map(|time| format!("the newest began at {time}")),
                None => has_data().then(|| failure.unwrap_or("there is none yet".into())),
            };
        }
        let limit = self.lag_limit();
        let is_stalled = newest_ms.is_some()
            && self.started.elapsed() > limit
            && self.lag()[0] > limit.as_secs_f64();
        BackupStatus {
            repository: survey.url,
            newest_ms,
            conflict: survey.conflict,
            damage: survey.damage,
            stale,
            stalled: is_stalled.then(|| archive_failure.unwrap_or_default()),
        }
    }

    /// The age of the newest restorable backup in seconds; infinite if there is none.
    pub fn backup_age(&self) -> f64 {
        let newest = self.status().newest_ms;
        newest.map_or(f64::INFINITY, |time| age(time).as_secs_f64())
    }

    /// When the newest restorable backup began, or why that is unknown.
    pub async fn last_backup_ms(self: &Arc<Self>) -> std::result::Result<Option<i64>, String> {
        if !self.replica.voter {
            return self.newest_listed_ms().await;
        }
        let status = self.status();
        let failure = self.known().survey_failure.clone();
        status
            .conflict
            .or(status.damage)
            .or(failure)
            .map_or(Ok(status.newest_ms), Err)
    }

    /// A learner runs no survey, so it reads the newest manifest. Status pages poll for this.
    async fn newest_listed_ms(self: &Arc<Self>) -> Listed {
        let cached = self.known().listed.clone();
        if cached
            .as_ref()
            .is_none_or(|it| it.0.elapsed() > LISTED_CACHE_TIME)
        {
            let last = cached.map_or_else(|| Err(WAITING.into()), |it| it.1);
            self.known().listed = Some((Instant::now(), last));
            let agent = Arc::clone(self);
            let lookup = self.runtime.spawn(async move {
                let found = agent.read_newest_ms().await.map_err(|it| it.to_string());
                agent.known().listed = Some((Instant::now(), found));
            });
            let _pending = tokio::time::timeout(LISTED_WAIT_MAX, lookup).await;
        }
        let listed = self.known().listed.clone();
        listed.map_or_else(|| Err(WAITING.into()), |it| it.1)
    }

    async fn read_newest_ms(&self) -> Result<Option<i64>> {
        let Some(repository) = self.repository().await? else {
            return Ok(None);
        };
        let backups = repository.backups().await?;
        Ok(backups.manifests.last().map(|it| it.started_ms))
    }

    /// Updates the status.
    pub fn survey(&self, requested: bool) -> BoxFuture<'_, Result<bool>> {
        Box::pin(async move {
            let _surveying = self.surveying.lock().await;
            let mut survey = Survey::default();
            let result = self.fill(&mut survey, requested).await;
            match result {
                Err(BackupError::Invalid(ref cause)) if survey.exists => {
                    survey.conflict = Some(cause.clone())
                }
                Err(BackupError::Damaged(ref cause)) => survey.damage = Some(cause.clone()),
                _ => {}
            }
            let mut known = self.known();
            let is_verdict = result.is_ok() || survey.conflict.is_some() || survey.damage.is_some();
            known.survey_failure = result.as_ref().err().map(ToString::to_string);
            if is_verdict || known.survey.url != survey.url {
                known.survey = survey;
            }
            result.map(|()| known.survey.is_done)
        })
    }

    async fn fill(&self, survey: &mut Survey, requested: bool) -> Result<()> {
        let replica = &self.replica;
        let target = self.target()?.filter(|_| replica.voter);
        survey.url = target.map(|it| it.url).unwrap_or_default();
        let Some(repository) = self.repository().await?.filter(|_| replica.voter) else {
            return Ok(());
        };
        let (applied, own) = replica.position()?;
        if applied.index == 0 || replica.consensus.staleness().is_none() {
            return Ok(());
        }
        if let Err(error) = repository.check_exists().await {
            let BackupError::NotFound(_) = error else {
                return Err(error);
            };
            survey.conflict = self
                .has_seen(&repository)
                .await?
                .then(|| vanished(&repository));
            survey.is_done = true;
            return Ok(());
        }
        survey.exists = true;
        let lenient = repository.with_spares();
        lenient.check(Some(&replica.cluster)).await?;
        let claim = Box::pin(replica.claim(&repository, own)).await?;
        (survey.conflict, survey.damage) = (claim.conflict, lenient.recovered().pop());
        if let (None, Some(head)) = (&survey.conflict, claim.head) {
            let (backups, notes) = (repository.names("backups"), repository.names(DAMAGED));
            let key = (claim.history, [backups.await?, notes.await?].concat());
            let last = self.known().survey.listing.clone();
            let listing = match last {
                Some(it) if !requested && it.key == key && Instant::now() < it.expires => it,
                _ => Box::pin(self.list(&repository, key)).await?,
            };
            survey.newest = listing.newest.clone();
            survey.damage = survey.damage.take().or(listing.damage.clone());
            survey.listing = Some(listing);
            survey.has_gap = self.has_gap(&head, survey.newest.as_ref(), applied.index);
            // A damaged record makes a verification due, which replaces it.
            survey.verified = or_damage(repository.find_json(VERIFIED).await)?
                .ok()
                .flatten();
            if let (Some(verified), Some(newest)) = (&survey.verified, &survey.newest)
                && verified.backup == newest.id
            {
                survey.damage = survey.damage.take().or(verified.damage.clone());
            }
        }
        survey.is_done = true;
        Ok(())
    }

    fn has_gap(&self, head: &Head, newest: Option<&Newest>, applied: u64) -> bool {
        let after = newest.map_or(0, |it| it.index + 1);
        let is_purged = head.next <= applied && !self.replica.holds(head.next);
        head.gaps.iter().any(|gap| gap.entries.end > after)
            || is_purged && age(head.complete_ms) > self.interval() * (TAKEOVER_INTERVALS + 2)
    }

    async fn list(&self, repository: &Repository, key: (History, Vec<String>)) -> Result<Listing> {
        let (began, backups) = (Instant::now(), repository.backups().await?);
        let newest = backups.manifests.iter().rfind(|it| it.history == key.0);
        let id = newest.map(|it| it.summary.id.clone()).unwrap_or_default();
        let mut damage = backups
            .unreadable
            .range(id.clone()..)
            .next()
            .map(|it| it.1.clone());
        if let (None, Some(manifest)) = (&damage, newest) {
            // A listing can miss objects that are merged or pruned meanwhile.
            if or_damage(repository.find_objects(manifest).await)?.is_err() {
                damage = or_damage(repository.find_objects(manifest).await)?.err();
            }
            damage = damage.or(or_damage(backups.check_images_of(manifest))?.err());
            // A damaged spare does not prevent a restore.
            let mut noted = repository.noted_damage().await?.into_values();
            let noted = noted.find(|it| !it.starts_with(&spare("")));
            damage = damage.or(noted.map(|it| damaged(&it, "found damaged").to_string()));
        }
        Ok(Listing {
            key,
            expires: began + (100 * began.elapsed()).max(self.interval() * LISTING_INTERVALS),
            newest: newest.map(|it| Newest {
                id,
                started_ms: it.started_ms,
                checked: it.checked,
                index: it.checkpoint.index,
            }),
            damage,
        })
    }

    /// The lag beyond which archiving counts as stalled.
    pub fn lag_limit(&self) -> Duration {
        STALLED_MIN.max(self.interval() * LISTING_INTERVALS)
    }
}

impl Repository {
    /// Checks that a backup's chunks and the log after it are listed.
    pub(crate) async fn find_objects(&self, manifest: &Manifest) -> Result<()> {
        if let Some(cause) = &manifest.damage {
            return Err(BackupError::Damaged(cause.clone()));
        }
        let present = BTreeSet::from_iter(self.names("chunks").await?);
        if let Some(name) = manifest.chunk_names().find(|name| !present.contains(name)) {
            return Err(damaged(&name, "object not found"));
        }
        let stream = manifest.history.stream();
        let (head, _) = self.required_head(&stream).await?;
        let log = self
            .read(stream.clone(), &head, manifest.checkpoint.index + 1)
            .await?;
        if log.listed_end < log.end {
            return Err(damaged(
                &stream,
                format!("record {} is missing", log.listed_end),
            ));
        }
        Ok(())
    }
}
