//! Enrols captures and screens waiting files while this node leads.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use banyan_abis_client::Client;
use banyan_domain::Command;
use banyan_domain::cards::{Backlog, CardId, CardStep, CardView as _, EnrolmentProgress};
use banyan_wire::errors::Code;
use futures::future::{BoxFuture, join};
use futures::{StreamExt as _, stream};
use tokio::sync::{oneshot, watch};
use tokio::time::timeout;

use super::enroller::Enroller;
use super::gallery::{Gallery, Result, unavailable};
use super::{record, screening, status};
use crate::Service;
use crate::jobs::{Job, Outcome, Placement};

const TICK: Duration = Duration::from_millis(500);
/// A pass includes enrolling whatever the matcher lacks, which can be the whole gallery.
const PASS_TIME_MAX: Duration = Duration::from_secs(24 * 3_600);
const FILES_PER_PASS: usize = 32;
const FILES_AT_ONCE: usize = 4;
/// Captures audited in each pass: few as a rule, and many while files fail, because a matcher
/// with a damaged record may refuse every search.
const AUDIT_USUAL: u64 = 5;
const AUDIT_FAILING: u64 = 500;
/// A file that fails is left alone for this many times as long as it took.
const BACKOFF_FACTOR: u32 = 10;

/// This node's connection to the matcher.
#[derive(Default)]
pub(crate) struct Matcher {
    pub(crate) client: Option<Arc<Client>>,
    /// Why files are not being screened; empty if they are.
    pub(super) problem: watch::Sender<String>,
}

impl Service {
    /// Lets this node run biometric checks while it leads.
    #[must_use]
    pub fn with_matcher(mut self, client: Option<Arc<Client>>) -> Self {
        self.matcher = Arc::new(Matcher {
            client,
            ..Default::default()
        });
        self
    }

    /// Runs only the screening jobs, until the future is dropped.
    pub fn screen_cards(&self) -> BoxFuture<'_, ()> {
        self.run_jobs(jobs())
    }
}

pub(crate) fn jobs() -> [Job; 2] {
    let screen = Job::new(
        "screening",
        Placement::Leader,
        TICK,
        Worker::default,
        |worker, run| Box::pin(worker.step(run.service)),
    );
    let measure = Job::new(
        "screening-metrics",
        Placement::Leader,
        TICK,
        || (),
        |(), run| {
            let status = status::known(run.service).unwrap_or_default();
            run.service.metrics.matching.set(&status);
            Box::pin(async { Ok(Outcome::Done) })
        },
    );
    [
        screen
            .limited_to(PASS_TIME_MAX)
            .on_leave(|service| report(service, "")),
        measure.on_leave(|service| service.metrics.matching.set(&Default::default())),
    ]
}

#[derive(Default)]
struct Worker {
    enroller: Enroller,
    /// Where the next pass continues in the backlog.
    after: CardId,
    failed: Failures,
}

/// Files that failed: when to try again, and why.
type Failures = BTreeMap<CardId, (Instant, String)>;

impl Worker {
    async fn step(&mut self, service: &Service) -> std::result::Result<Outcome, String> {
        let problem = match Box::pin(self.pass(service)).await {
            Ok(()) => self.failed.values().next().map(|(_, cause)| cause.clone()),
            Err(error) => {
                (self.after, self.failed) = Default::default();
                if error.known_code() == Some(Code::MatchingOff) {
                    report(service, "");
                    return Ok(Outcome::Idle);
                }
                Some(error.message)
            }
        };
        report(service, problem.as_deref().unwrap_or_default());
        if self.after != CardId::default() {
            return Ok(Outcome::More);
        }
        problem.map_or(Ok(Outcome::Done), Err)
    }

    async fn pass(&mut self, service: &Service) -> Result<()> {
        record::require_matching(service).await?;
        let gallery = Gallery::open(service)?;
        gallery.client.ping().await.map_err(unavailable)?;
        // Enrolment comes first, so of two captures of one person the later always finds the other.
        let audit = if self.failed.is_empty() {
            AUDIT_USUAL
        } else {
            AUDIT_FAILING
        };
        let progress = Box::pin(self.enroller.catch_up(gallery, audit)).await?;
        let after = self.after;
        let mut files = service
            .read_local(|view| view.card_backlog(Backlog::Screening, after, FILES_PER_PASS))?;
        let last = files.get(FILES_PER_PASS - 1).copied();
        self.after = last.unwrap_or_default();
        self.failed.retain(|id, _| {
            *id <= after || last.is_some_and(|last| *id > last) || files.contains(id)
        });
        let now = service.clock.monotonic();
        files.retain(|id| self.failed.get(id).is_none_or(|(retry, _)| now >= *retry));
        let (running, mut finished) = oneshot::channel::<()>();
        let screening = async {
            let _running = running;
            screen_all(gallery, progress, files, &mut self.failed).await
        };
        let enrolment = async {
            let mut progress = progress;
            while timeout(TICK, &mut finished).await.is_err() {
                progress = Box::pin(self.enroller.extend(gallery, progress)).await?;
            }
            Ok(())
        };
        let (screened, enrolled) = join(screening, enrolment).await;
        screened.and(enrolled)
    }
}

async fn screen_all(
    gallery: Gallery<'_>,
    progress: EnrolmentProgress,
    files: Vec<CardId>,
    failed: &mut Failures,
) -> Result<()> {
    let clock = &gallery.service.clock;
    let attempt = |id| async move {
        let begun = clock.monotonic();
        (id, begun, Box::pin(screen(gallery, progress, id)).await)
    };
    let mut attempts = stream::iter(files)
        .map(attempt)
        .buffer_unordered(FILES_AT_ONCE)
        .boxed();
    while let Some((id, begun, result)) = attempts.next().await {
        failed.remove(&id);
        if let Err(error) = result {
            // An outage ends the pass. Anything else concerns only this file.
            gallery.require_intact(progress).await?;
            let now = clock.monotonic();
            let cause = format!("card file {id}: {}", error.message);
            failed.insert(id, (now + (now - begun) * BACKOFF_FACTOR, cause));
        }
    }
    Ok(())
}

async fn screen(gallery: Gallery<'_>, progress: EnrolmentProgress, id: CardId) -> Result<()> {
    let card = gallery
        .service
        .read_local(|view| view.referenced_card(id))?;
    if !card.awaits_screening() || card.checks.enrolment > progress.enrolled {
        return Ok(());
    }
    let findings = screening::screen(gallery, &card).await?;
    // An empty result means nothing if the matcher lost its data meanwhile.
    gallery.require_intact(progress).await?;
    let command = Command::Card(record::result(&card, CardStep::RecordScreening, findings));
    match record::as_matcher(gallery.service, command).await {
        // The file has changed. If it still waits, the next pass takes it.
        Err(error) if error.known_code() == Some(Code::CardRefused) => Ok(()),
        result => result,
    }
}

fn report(service: &Service, problem: &str) {
    service.matcher.problem.send_replace(problem.to_owned());
}
