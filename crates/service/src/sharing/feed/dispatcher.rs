//! Runs a worker for each subscription while this node leads, and replicates their progress.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use banyan_domain::units::edition_of;
use banyan_domain::{CalendarDate, Timestamp, View as _};
use banyan_wire::internal_v1::{FeedProgress, FeedUpdate, StoredSubscription};
use banyan_wire::v1::ErrorDetail;
use tokio::sync::{Semaphore, watch};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::Instant;

use super::owner::{lapse, set_deadline};
use super::pace::Pace;
use super::page::Cache;
use super::status::backlog;
use super::worker;
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::pipeline::errors;

const TICK: Duration = Duration::from_millis(100);
/// A new leader repeats the deliveries of about this long.
pub(super) const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(1);
const RATE_PERIOD: Duration = Duration::from_millis(500);
pub(super) const PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);
const SCANS_MAX: usize = 4;

/// What the feed's handlers and workers share on one node.
pub(crate) struct Shared {
    /// Serialises changes, which would otherwise compete for one revision.
    pub(super) changes: tokio::sync::Mutex<()>,
    pub(super) scans: Arc<Semaphore>,
    pub(super) cache: Cache,
    pub(super) pace: Pace,
    progress: Mutex<BTreeMap<u64, Progress>>,
}

#[derive(Default)]
pub(super) struct Progress {
    /// How far the worker has come since the subscription's latest rewind.
    pub(super) reached: FeedProgress,
    pub(super) last_error: String,
    /// The sequence of the message that is being retried, or 0.
    pub(super) failing: u64,
}

impl Default for Shared {
    fn default() -> Self {
        Self {
            changes: Default::default(),
            scans: Arc::new(Semaphore::new(SCANS_MAX)),
            cache: Cache::default(),
            pace: Pace::default(),
            progress: Mutex::default(),
        }
    }
}

impl Shared {
    /// The workers' progress, by the salt of their subscription.
    pub(super) fn progress(&self) -> MutexGuard<'_, BTreeMap<u64, Progress>> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) fn jobs() -> [Job; 2] {
    let deliver = Job::new(
        "webhooks",
        Placement::Leader,
        TICK,
        Workers::default,
        |workers, run| {
            let updated = workers.update(run.service).map_err(|it| it.message);
            Box::pin(async { updated.map(|()| Outcome::Done) })
        },
    );
    let (name, period) = ("webhook-progress", CHECKPOINT_INTERVAL);
    let replicate = Job::new(
        name,
        Placement::Leader,
        period,
        || (),
        |(), run| {
            Box::pin(async move {
                checkpoint(run.service).await.map_err(|it| it.message)?;
                set_deadline(run.service).await.map_err(|it| it.message)?;
                Ok(Outcome::Done)
            })
        },
    );
    [
        deliver
            .first_after(Duration::ZERO)
            .on_leave(|service| service.feed.progress().clear()),
        replicate.on_leave(|service| {
            service.metrics.webhooks.backlog_events.set(0);
            service.metrics.webhooks.backlog_seconds.set(0);
        }),
    ]
}

/// Dropping it stops the workers.
#[derive(Default)]
struct Workers {
    tasks: JoinSet<()>,
    running: BTreeMap<u64, (StoredSubscription, AbortHandle)>,
    /// The revision that `running` reflects.
    revision: Option<u64>,
    head: Option<u64>,
    /// The number of reforms in force, which can rise without any entry.
    edition: u32,
    /// When the rate of events was last measured, and the latest event then.
    measured: Option<(Instant, u64)>,
    wake: watch::Sender<()>,
}

impl Workers {
    fn update(&mut self, service: &Service) -> Result<(), ErrorDetail> {
        while self.tasks.try_join_next().is_some() {}
        service.read_local(|view| {
            let latest = (Some(view.feed_revision()?), view.feed_head(None)?);
            if latest.0 != self.revision {
                self.run_only(service, view.subscriptions()?);
            }
            let day = CalendarDate::in_viet_nam(view.applied()?.map_or(Timestamp(0), |it| it.time));
            let edition = edition_of(view.units()?.on(day));
            if (latest, edition) != ((self.revision, self.head), self.edition) {
                ((self.revision, self.head), self.edition) = (latest, edition);
                self.wake.send_replace(());
            }
            let now = (Instant::now(), self.head.unwrap_or(0));
            let (since, head) = *self.measured.get_or_insert(now);
            if now.0 - since >= RATE_PERIOD {
                service
                    .feed
                    .pace
                    .observe(now.1.saturating_sub(head), now.0 - since);
                self.measured = Some(now);
            }
            Ok(())
        })
    }

    fn run_only(&mut self, service: &Service, subscriptions: Vec<StoredSubscription>) {
        let mut wanted = BTreeMap::new();
        wanted.extend(subscriptions.into_iter().map(|it| (it.salt, it)));
        self.running.retain(|salt, (old, task)| {
            let is_current = wanted.get(salt).is_some_and(|it| it.has_settings_of(old));
            if !is_current {
                task.abort();
            }
            is_current
        });
        let mut progress = service.feed.progress();
        progress.retain(|salt, _| wanted.contains_key(salt));
        for (salt, mut it) in wanted.into_iter().filter(|(_, it)| !it.paused) {
            self.running.entry(salt).or_insert_with(|| {
                let known = progress.entry(salt).or_default();
                it.advance(&known.reached);
                known.reached = it.progress();
                let work = worker::run(service.clone(), it.clone(), self.wake.subscribe());
                (it, self.tasks.spawn(work))
            });
        }
    }
}

/// Updates the backlog metrics, and proposes one entry if any worker has advanced.
async fn checkpoint(service: &Service) -> Result<(), ErrorDetail> {
    let (mut progress, mut events, mut seconds) = (Vec::new(), 0, 0);
    service.read_local(|view| {
        for mut it in view.subscriptions()? {
            let reached = service
                .feed
                .progress()
                .get(&it.salt)
                .map(|it| it.reached.clone());
            if reached.is_some_and(|reached| it.advance(&reached)) {
                progress.push(FeedProgress {
                    name: it.name.clone(),
                    ..it.progress()
                });
            }
            // Nobody has chosen the pause that follows a revocation.
            if it.confirmed && (!it.paused || !it.held && lapse(service, &it).is_some()) {
                let (count, age) = backlog(service, view, &it)?;
                (events, seconds) = (count.max(events), age.max(seconds));
            }
        }
        Ok(())
    })?;
    service.metrics.webhooks.backlog_events.set(events);
    service.metrics.webhooks.backlog_seconds.set(seconds);
    if progress.is_empty() {
        return Ok(());
    }
    let update = FeedUpdate {
        progress,
        ..Default::default()
    };
    service
        .consensus
        .update_feed(update, PROPOSE_TIMEOUT)
        .await
        .map_err(|error| errors::propose_detail(&error))
}
