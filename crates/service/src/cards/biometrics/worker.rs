//! Schedules enrolment, screening and the gallery's audit while this node leads.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use banyan_domain::Command;
use banyan_domain::cards::{Backlog, Card, CardId, CardStep, CardView as _, FindingKind};
use banyan_wire::errors::Code;
use futures::StreamExt as _;
use futures::future::{BoxFuture, join3};
use futures::stream::FuturesUnordered;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::enroller::Enroller;
use super::gallery::{Gallery, Result, kept_record, unavailable};
use super::{record, status, tasks};
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};

const TICK: Duration = Duration::from_millis(500);
/// A pass includes enrolling whatever the matcher lacks, which can be the whole gallery.
const PASS_TIME_MAX: Duration = Duration::from_secs(24 * 3_600);
/// A busy pass takes no more files after this long, so that the job reports a result.
const INTAKE_TIME_MAX: Duration = Duration::from_secs(600);
/// Captures audited between two pauses, unless there is a reason to hurry.
const AUDIT_USUAL: u64 = 5;
/// A file that fails is left alone for this many times as long as it took.
const BACKOFF_FACTOR: u32 = 10;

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
            let measured = status::known(run.service).map(|status| {
                run.service.metrics.matching.set(&status);
                Outcome::Done
            });
            Box::pin(async { measured.map_err(|error| error.message) })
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
    queue: Queue,
}

impl Worker {
    async fn step(&mut self, service: &Service) -> std::result::Result<Outcome, String> {
        let own = Some(service.facts.id);
        let deposed = service
            .consensus
            .wait_for_leader(PASS_TIME_MAX, move |it| it != own);
        let result = tokio::select! {
            result = Box::pin(self.pass(service)) => result,
            // The next leader may refill the gallery under the running searches.
            _ = deposed => {
                *self = Self::default();
                return Ok(Outcome::Idle);
            }
        };
        let problem = match result {
            Ok(()) => self.queue.problem().map(str::to_owned),
            Err(error) => {
                self.queue = Queue::default();
                if error.known_code() == Some(Code::MatchingOff) {
                    report(service, "");
                    return Ok(Outcome::Idle);
                }
                Some(error.message)
            }
        };
        report(service, problem.as_deref().unwrap_or_default());
        problem.map_or(Ok(Outcome::Done), Err)
    }

    async fn pass(&mut self, service: &Service) -> Result<()> {
        record::require_matching(service).await?;
        let gallery = Gallery::open(service)?;
        gallery.client.ping().await.map_err(unavailable)?;
        Box::pin(self.enroller.catch_up(gallery)).await?;
        let pass = Pass {
            gallery,
            enroller: &self.enroller,
            ending: watch::Sender::new(false),
        };
        let (screened, enrolled, audited) = join3(
            pass.end_after(Box::pin(pass.screen_all(&mut self.queue))),
            pass.end_after(Box::pin(pass.enrol_all())),
            Box::pin(pass.audit()),
        )
        .await;
        screened.and(enrolled).and(audited)
    }
}

/// The leader's view of the files that wait.
#[derive(Default)]
struct Queue {
    running: BTreeSet<CardId>,
    /// Files that failed: when to try again, and why.
    failed: BTreeMap<CardId, (Instant, String)>,
    /// Where the next page of the backlog begins.
    after: CardId,
}

impl Queue {
    /// Reads `room` more files of the backlog, and marks as running those that can be screened.
    fn take(&mut self, service: &Service, room: usize, horizon: u64) -> Result<Vec<Card>> {
        let (after, now) = (self.after, service.clock.monotonic());
        let mut page =
            service.read_local(|view| view.card_backlog(Backlog::Screening, after, room))?;
        let last = page.get(room - 1).copied();
        self.after = last.unwrap_or_default();
        self.failed.retain(|id, _| {
            *id <= after || last.is_some_and(|last| *id > last) || page.contains(id)
        });
        page.retain(|id| {
            !self.running.contains(id) && self.failed.get(id).is_none_or(|(retry, _)| now >= *retry)
        });
        let mut cards: Vec<Card> =
            service.read_local(|view| page.iter().map(|id| view.referenced_card(*id)).collect())?;
        cards.retain(|it| it.awaits_screening() && it.checks.enrolment <= horizon);
        self.running.extend(cards.iter().map(|it| it.id));
        Ok(cards)
    }

    fn problem(&self) -> Option<&str> {
        self.failed.values().next().map(|(_, cause)| cause.as_str())
    }
}

/// Screening, enrolment and the audit, side by side until no file is left. After a failure, each
/// finishes what it has begun.
struct Pass<'a> {
    gallery: Gallery<'a>,
    enroller: &'a Enroller,
    ending: watch::Sender<bool>,
}

impl Pass<'_> {
    async fn end_after(&self, work: BoxFuture<'_, Result<()>>) -> Result<()> {
        let result = work.await;
        self.ending.send_replace(true);
        result
    }

    /// Waits for a tick, and returns whether the pass continues.
    async fn pause(&self) -> bool {
        let mut ending = self.ending.subscribe();
        timeout(TICK, ending.wait_for(|it| *it)).await.is_err()
    }

    async fn enrol_all(&self) -> Result<()> {
        while self.pause().await {
            self.enroller.extend(self.gallery).await?;
        }
        Ok(())
    }

    /// A failure does not end the pass, because each screening checks the anchor itself.
    async fn audit(&self) -> Result<()> {
        let service = self.gallery.service;
        loop {
            // A matcher with one damaged record may refuse every search.
            let is_urgent =
                self.enroller.is_sweeping() || !service.matcher.problem.borrow().is_empty();
            let (count, time) = match is_urgent {
                true => (AUDIT_USUAL.max(service.matcher.concurrency as u64), TICK),
                false => (AUDIT_USUAL, Duration::ZERO),
            };
            let until = service.clock.monotonic() + time;
            while !self.enroller.audit(self.gallery, count).await?
                && service.clock.monotonic() < until
            {
                tokio::task::yield_now().await;
            }
            if !self.pause().await {
                return Ok(());
            }
        }
    }

    async fn screen_all(&self, queue: &mut Queue) -> Result<()> {
        let service = self.gallery.service;
        let until = service.clock.monotonic() + INTAKE_TIME_MAX;
        let mut attempts = FuturesUnordered::new();
        loop {
            let is_open = !*self.ending.borrow() && service.clock.monotonic() < until;
            let room = service.matcher.concurrency - attempts.len();
            if is_open && room > 0 {
                for card in queue.take(service, room, self.enroller.horizon())? {
                    attempts.push(Box::pin(self.attempt(card)));
                }
                if queue.after != CardId::default() {
                    tokio::task::yield_now().await;
                    continue;
                }
            }
            if attempts.is_empty() {
                return Ok(());
            }
            tokio::select! {
                Some(attempt) = attempts.next() => {
                    let (id, failure) = attempt?;
                    queue.running.remove(&id);
                    queue.failed.remove(&id);
                    queue.failed.extend(failure.map(|it| (id, it)));
                    report(service, queue.problem().unwrap_or_default());
                }
                () = sleep(TICK) => {}
            }
        }
    }

    /// Fails in an outage. Any other failure concerns only this file, and is returned with it.
    async fn attempt(&self, card: Card) -> Result<(CardId, Option<(Instant, String)>)> {
        let (clock, id) = (&self.gallery.service.clock, card.id);
        let begun = clock.monotonic();
        let Err(error) = Box::pin(self.screen(&card)).await else {
            return Ok((id, None));
        };
        self.enroller.require_intact(self.gallery).await?;
        let now = clock.monotonic();
        let retry = now + TICK.max((now - begun) * BACKOFF_FACTOR);
        Ok((
            id,
            Some((retry, format!("card file {id}: {}", error.message))),
        ))
    }

    /// Records a file's result. It keeps waiting if the file or the gallery changes meanwhile.
    async fn screen(&self, card: &Card) -> Result<()> {
        let (gallery, service) = (self.gallery, self.gallery.service);
        let reference =
            service.read_local(|view| view.reference_card(&kept_record(view, card.person)?))?;
        let needed = reference.iter().chain([card]).map(|it| it.checks.enrolment);
        let needed =
            gallery.with_prints(needed.filter(|it| (1..=self.enroller.horizon()).contains(it)))?;
        self.enroller.fill_gaps(gallery, needed).await?;
        let repairs = self.enroller.repairs();
        let findings = tasks::screen(gallery, card).await?;
        let number = card.checks.enrolment;
        // If the search missed the capture itself, a repair spares the file a review.
        if findings
            .iter()
            .any(|it| it.kind == FindingKind::Inconclusive)
            && !self.enroller.is_skipped(number)
        {
            Box::pin(self.enroller.make_searchable(gallery, number)).await?;
        }
        // An empty result means nothing if the matcher lacked data during the search.
        self.enroller.require_intact(gallery).await?;
        if self.enroller.repairs() != repairs {
            return Ok(());
        }
        let command = Command::Card(record::result(card, CardStep::RecordScreening, findings));
        match record::as_matcher(service, command).await {
            Err(error) if error.known_code() == Some(Code::CardRefused) => Ok(()),
            result => result,
        }
    }
}

fn report(service: &Service, problem: &str) {
    service.matcher.problem.send_replace(problem.to_owned());
}
