//! Delivers one subscription, one message at a time. It holds at most one page; the rest of its
//! backlog is only a position in the state.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use banyan_domain::{Actor, EventKind, FeatureLevel, Principal, Role, View};
use banyan_storage::Series;
use banyan_wire::internal_v1::{StoredSubscription, feed_update::Change};
use banyan_wire::v1::{self, ErrorDetail, consistency::Level};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

use super::cursor::{self, Position};
use super::events::{DELIVER, scan, with_reader};
use super::filter::{Filter, Scope, check_owner};
use super::message::Message;
use super::order::{parked_of, parked_with};
use super::owner::lapse;
use super::page::{Page, Source};
use super::subscriptions::{PARK, SKIP};
use super::update::{commit, refused};
use super::webhooks::Failure;
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::validation::Faults;
use crate::{Authenticated, CallContext, Deadline, Service};

const PAGE: usize = 32;
/// A subscriber that rejects everything is then retried like one that is down.
const PARKED_MAX: usize = 100;
const RETRY_AFTER_MAX: Duration = Duration::from_secs(86_400);
const BACKOFF_MIN: Duration = Duration::from_millis(250);
/// How often a suspension, a daily limit or a fault of this node is checked again.
const RECHECK: Duration = Duration::from_secs(1);
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// A deposed leader cannot see suspensions, so it stops sending after this long.
const STALENESS_MAX_MS: u64 = 1_000;

enum Step {
    Idle,
    Loaded,
    /// The message with this sequence follows a parked event, and cannot be parked itself.
    Blocked(u64),
    /// With the message's sequence.
    Sent(u64, Result<(), Failure>),
}

struct Worker {
    service: Service,
    /// Its progress is the end of the page in `queue`.
    subscription: StoredSubscription,
    /// Messages whose access record is written, and the scope that they were made for.
    queue: VecDeque<Message>,
    scope: Option<Scope>,
    token_sent: bool,
    /// A parked event that is sent again, before the queue.
    again: Option<Message>,
    /// The sequence before which the subscriber was last told of a fork.
    told_fork: u64,
}

pub(super) async fn run(
    service: Service,
    subscription: StoredSubscription,
    mut wake: watch::Receiver<()>,
) {
    let backoff_max = Duration::from_secs(subscription.webhook().backoff_max_seconds.into());
    let mut worker = Worker {
        service,
        subscription,
        queue: VecDeque::new(),
        scope: None,
        token_sent: false,
        again: None,
        told_fork: 0,
    };
    let mut backoff = BACKOFF_MIN;
    loop {
        worker.service.feed.pace.turn().await;
        match Box::pin(worker.step()).await {
            Ok(Step::Idle) => {
                worker.report("", 0);
                if wake.changed().await.is_err() {
                    return;
                }
            }
            Ok(Step::Loaded) => worker.report("", 0),
            Ok(Step::Blocked(sequence)) => {
                let cause = "an earlier event of this person is parked; retry or skip it";
                worker.report(cause, sequence);
                worker.wait(RECHECK).await;
            }
            Ok(Step::Sent(_, Ok(()))) => {
                worker.service.metrics.webhooks.deliveries.inc();
                backoff = BACKOFF_MIN;
                #[expect(
                    clippy::let_underscore_must_use,
                    reason = "the parked event is then sent once more"
                )]
                let _ = Box::pin(worker.advance()).await;
            }
            Ok(Step::Sent(sequence, Err(failure))) => {
                worker.service.metrics.webhooks.failures.inc();
                // If parking fails, the event stays first, and is reported and retried below.
                if let Ok(true) = Box::pin(worker.give_way(sequence, &failure)).await {
                    continue;
                }
                worker.report(&failure.cause, sequence);
                let percent = 75 + (worker.service.salts(1)[0] % 26) as u32;
                let asked = failure.retry_after.unwrap_or_default().min(RETRY_AFTER_MAX);
                worker.wait(asked.max(backoff * percent / 100)).await;
                backoff = backoff_max.min(backoff * 2);
            }
            Err(error) => {
                worker.report(&format!("{}: {}", error.code, error.message), 0);
                sleep(RECHECK).await;
            }
        }
    }
}

impl Worker {
    /// Checks the subscriber's rights, then loads a page or makes one attempt.
    async fn step(&mut self) -> Result<Step, ErrorDetail> {
        let context = self.context()?;
        let level = Some(Level::Local(v1::Local {
            max_staleness_ms: STALENESS_MAX_MS,
        }));
        let reading = self
            .service
            .open_reading(
                &context,
                Some(&v1::Consistency {
                    level,
                    forward: false,
                }),
            )
            .await?;
        let stored = reading.read(|view| view.subscription(self.subscription.name()))?;
        let Some(stored) = stored.filter(|it| it.has_settings_of(&self.subscription)) else {
            return Ok(Step::Idle);
        };
        self.authorise(&reading, &context)?;
        let webhooks = self.service.webhooks()?;
        let secrets = webhooks.secrets(&self.subscription, self.service.clock.now_ms())?;
        webhooks
            .transport
            .check(&self.subscription.webhook().url)
            .map_err(|rule| refused(format!("the URL {rule}")))?;
        self.again
            .take_if(|it| !stored.retrying.contains(&it.sequence));
        if let (None, Some(sequence)) = (&self.again, stored.retrying.iter().min()) {
            return self.load_parked(reading, &context, *sequence).await;
        }
        let is_again = self.again.is_some();
        let Some(message) = self.again.as_mut().or(self.queue.front_mut()) else {
            return self.load(reading, &context).await;
        };
        let sequence = message.sequence;
        let mut is_dropped = !is_again
            && (sequence != 0 && sequence == stored.skipped || stored.parked.contains(&sequence));
        // The person may have been voided, or taken off the list, while the event waited.
        if let (Some((source, before)), Some(scope)) = (message.source, &self.scope) {
            let item = with_reader(&self.service, &reading, scope, |it| it.item(source, before))?;
            is_dropped |= item.is_none();
            if let Some(bare) = item.filter(|it| it.event.pin_only) {
                *message = Message::event(bare);
            }
        }
        if is_dropped {
            self.advance().await?;
            return Ok(Step::Loaded);
        }
        let source = message.source.map(|it| it.0);
        let needs_consent = self
            .scope
            .as_ref()
            .is_some_and(|scope| scope.purpose.needs_consent());
        let related = reading.read(|view| match source {
            // The end of a consent drops the events before it, so it does not wait for them.
            Some(Source::Event(event))
                if event.kind == EventKind::ListingEnded && needs_consent =>
            {
                Ok(Vec::new())
            }
            Some(Source::Event(event)) => parked_of(view, &stored.parked, event.person),
            Some(Source::Reform(person)) => parked_of(view, &stored.parked, person),
            None => Ok(Vec::new()),
        })?;
        // A slow subscriber must not pin a snapshot.
        drop(reading);
        if related.iter().any(|it| *it < sequence) {
            let has_room = is_again || stored.parked.len() < PARKED_MAX;
            if !has_room || matches!(source, Some(Source::Reform(_))) {
                return Ok(Step::Blocked(sequence));
            }
            return Box::pin(self.park(sequence)).await.map(|_| Step::Loaded);
        }
        if lapse(&self.service, &stored).is_some() {
            return Box::pin(self.stop_for_owner()).await.map(|()| Step::Idle);
        }
        let post = message.post(&self.subscription, &secrets, self.service.clock.now_ms());
        Ok(Step::Sent(sequence, webhooks.transport.deliver(post).await))
    }

    /// Moves past the current message.
    async fn advance(&mut self) -> Result<(), ErrorDetail> {
        match self.again.take() {
            Some(message) => self.unpark(message.sequence).await?,
            None => drop(self.queue.pop_front()),
        }
        self.report("", 0);
        Ok(())
    }

    /// The parked events of an event's person.
    fn related(&self, sequence: u64) -> Result<Vec<u64>, ErrorDetail> {
        self.service.read_local(|view| {
            let stored = view.subscription(self.subscription.name())?;
            parked_with(view, &stored.unwrap_or_default().parked, sequence)
        })
    }

    /// Sets an event aside, and ends the retry of its person's later ones. Returns false if there
    /// is no room.
    async fn park(&self, sequence: u64) -> Result<bool, ErrorDetail> {
        let related = self.related(sequence)?;
        let park = |it: &mut StoredSubscription| {
            it.retrying
                .retain(|it| *it < sequence || !related.contains(it));
            if !it.parked.contains(&sequence) && it.parked.len() < PARKED_MAX {
                it.parked.push(sequence);
            }
        };
        let stored = self.store("ParkEvent", &park).await?;
        Ok(stored.parked.contains(&sequence))
    }

    async fn unpark(&self, sequence: u64) -> Result<(), ErrorDetail> {
        let related = self.related(sequence)?;
        let remove = |it: &mut StoredSubscription| it.unpark(sequence, &related);
        self.store("UnparkEvent", &remove).await.map(drop)
    }

    /// Stores a pause, so that a leader with another revocation list does not deliver either.
    async fn stop_for_owner(&self) -> Result<(), ErrorDetail> {
        let subscription = self.subscription.name().to_string();
        tracing::warn!(subscription, "a webhook stops until its owner resumes it");
        // The owner may have resumed it meanwhile.
        let stop = |it: &mut StoredSubscription| {
            let has_lapsed = lapse(&self.service, it).is_some();
            it.paused |= has_lapsed;
        };
        self.store("PauseSubscription", &stop).await.map(drop)
    }

    /// Stops after 410, and sets a rejected event aside. Returns false if it must be retried.
    async fn give_way(&mut self, sequence: u64, failure: &Failure) -> Result<bool, ErrorDetail> {
        if failure.status == Some(410) {
            let level = self.service.read_local(View::features)?.level;
            let stop = |it: &mut StoredSubscription| {
                (it.paused, it.gone) = (true, level >= FeatureLevel::RELEASE_0_3);
            };
            return self.store("PauseSubscription", &stop).await.map(|_| true);
        }
        let message = self.again.as_ref().or(self.queue.front());
        let source = message.and_then(|it| it.source);
        let (Some(400 | 413 | 422), Some((source, _))) = (failure.status, source) else {
            return Ok(false);
        };
        let subscription = self.subscription.name().to_string();
        match self.subscription.webhook().on_reject.as_str() {
            SKIP => self.advance().await?,
            // A reform's event cannot be made again from its number.
            PARK if matches!(source, Source::Reform(_)) => return Ok(false),
            // The next step passes over it.
            PARK if self.park(sequence).await? => {}
            _ => return Ok(false),
        }
        tracing::warn!(
            subscription,
            sequence,
            failure.cause,
            "a subscriber rejected an event"
        );
        Ok(true)
    }

    /// Changes the stored subscription, and returns the result.
    async fn store(
        &self,
        method: &'static str,
        edit: &(dyn Fn(&mut StoredSubscription) + Sync),
    ) -> Result<StoredSubscription, ErrorDetail> {
        let name = self.subscription.name();
        let stored = |reading: &ReadSnapshot| {
            let found = reading.read(|view| view.subscription(name))?;
            let found = found.filter(|it| it.salt == self.subscription.salt);
            found.ok_or_else(|| refused("the subscription was removed"))
        };
        let plan = |reading: &ReadSnapshot| {
            let old = stored(reading)?;
            let mut new = old.clone();
            edit(&mut new);
            Ok((new != old).then(|| Change::PutSubscription(Box::new(new))))
        };
        let subject = (method, &*name.to_string());
        stored(
            &commit(&self.service, &self.context()?, subject, &plan)
                .await?
                .0,
        )
    }

    /// Sleeps, unless the subscriber skips or retries an event meanwhile.
    async fn wait(&self, delay: Duration) {
        // A failed read at most ends the wait early.
        let requests = || {
            let stored = self
                .service
                .read_local(|view| view.subscription(self.subscription.name()));
            stored
                .ok()
                .flatten()
                .map(|it| (it.skipped, it.parked, it.retrying))
        };
        let (end, before) = (Instant::now() + delay, requests());
        while Instant::now() < end && requests() == before {
            sleep_until(end.min(Instant::now() + RECHECK)).await;
        }
    }

    async fn load_parked(
        &mut self,
        reading: ReadSnapshot,
        context: &CallContext,
        sequence: u64,
    ) -> Result<Step, ErrorDetail> {
        if let Some(scope) = &self.scope {
            let units = self.subscription.units.map(|it| cursor::settled(it.from));
            let end = Position { sequence, units };
            let item = with_reader(&self.service, &reading, scope, |it| {
                let event = cursor::event(it.view, sequence)?;
                event.map_or(Ok(None), |event| it.item(Source::Event(event), end))
            })?;
            let items = Vec::from_iter(item);
            let mut page = Page { items, end };
            page.admit(&self.service, context, &reading, scope, DELIVER)
                .await?;
            self.again = page.items.pop().map(Message::event);
        }
        if self.again.is_none() {
            self.unpark(sequence).await?;
        }
        Ok(Step::Loaded)
    }

    fn authorise(
        &mut self,
        reading: &ReadSnapshot,
        context: &CallContext,
    ) -> Result<(), ErrorDetail> {
        check_owner(reading, context)?;
        let (webhook, mut faults) = (self.subscription.webhook(), Faults::default());
        if webhook.topic.is_empty() && self.subscription.confirmed {
            let filter =
                Filter::parse(&mut faults, &webhook.purpose, &webhook.kinds, &webhook.area);
            let scope = Some(faults.none(filter)?.authorise(reading, context)?);
            if scope != self.scope {
                // The queue may hold fields or persons that the purpose no longer covers.
                self.move_to(self.position());
                self.scope = scope;
                self.queue.clear();
                self.again = None;
            }
        }
        Ok(())
    }

    async fn load(
        &mut self,
        reading: ReadSnapshot,
        context: &CallContext,
    ) -> Result<Step, ErrorDetail> {
        let (service, after) = (&self.service, self.subscription.delivered);
        if !self.subscription.confirmed {
            if std::mem::replace(&mut self.token_sent, true) {
                return Ok(Step::Idle);
            }
            let token = service.webhooks()?.token(&self.subscription);
            self.queue.push_back(Message::confirmation(
                &self.subscription,
                token,
                service.clock.now_ms(),
            ));
            return Ok(Step::Loaded);
        }
        let topic = self.subscription.topic();
        let from = Position::of(&self.subscription);
        let is_behind_units = self.scope.as_ref().map_or(Ok(false), |scope| {
            with_reader(service, &reading, scope, |it| it.is_behind_units(from))
        })?;
        if !is_behind_units && reading.read(|view| view.feed_head(topic.as_ref()))? <= Some(after) {
            return Ok(Step::Idle);
        }
        if let Some(scope) = &self.scope {
            let reserved = reading.read(|view| view.reserved(Series::Events))?;
            let discarded = reserved.next_range(after + 1);
            if let Some((range, time)) = discarded.clone().filter(|it| it.0.start <= after + 1) {
                let cursor = reading.read(|view| cursor::at(view, after))?;
                self.queue
                    .push_back(Message::restored(&range, cursor, time.get()));
                self.subscription.delivered = range.end - 1;
                // The subscriber undoes a reform's events after that cursor, so they are due again.
                self.subscription.units = None;
                return Ok(Step::Loaded);
            }
            // The subscriber may have another history's events under the next sequences.
            let forks = reading.read(|view| view.reserved(Series::ForkedEvents))?;
            let forks = std::iter::successors(forks.next_range(0), |it| forks.next_range(it.0.end));
            let fork = forks
                .into_iter()
                .find(|it| it.0.start > after.max(self.told_fork));
            if let Some((_, time)) = fork.clone().filter(|it| it.0.start == after + 1) {
                let cursor = reading.read(|view| cursor::at(view, after))?;
                let notice = Message::restored(&(after + 1..after + 1), cursor, time.get());
                self.queue.push_back(notice);
                self.told_fork = after + 1;
                self.subscription.units = None;
                return Ok(Step::Loaded);
            }
            let ends = discarded.into_iter().chain(fork).map(|it| it.0.start);
            let (range, start) = ((from, ends.min().unwrap_or(u64::MAX)), Instant::now());
            let (reading, mut page) = scan(service, reading, scope.clone(), range, PAGE).await?;
            service.feed.pace.charge(start.elapsed());
            page.admit(service, context, &reading, scope, DELIVER)
                .await?;
            self.move_to(page.end);
            self.queue
                .extend(page.items.into_iter().map(Message::event));
        } else {
            // A message is overwritten only after a leader has delivered it.
            let message =
                reading.read(|view| view.topic_message(&topic.unwrap_or_default(), after + 1))?;
            self.queue
                .extend(message.map(|it| Message::published(after + 1, it)));
            self.subscription.delivered += 1;
        }
        Ok(Step::Loaded)
    }

    fn move_to(&mut self, to: Position) {
        (self.subscription.delivered, self.subscription.units) = (to.sequence, to.units);
    }

    /// Everything up to this position is acknowledged or does not match.
    fn position(&self) -> Position {
        let end = Position::of(&self.subscription);
        self.queue.front().map_or(end, |it| match it.source {
            Some((_, before)) => before,
            None => Position {
                sequence: it.sequence.checked_sub(1).unwrap_or(end.sequence),
                ..end
            },
        })
    }

    fn report(&self, error: &str, failing: u64) {
        if let Some(progress) = self
            .service
            .feed
            .progress()
            .get_mut(&self.subscription.salt)
        {
            if progress.last_error.is_empty() && !error.is_empty() {
                tracing::warn!(subscription = %self.subscription.name(), error, "a webhook is failing");
            }
            if progress.reached.rewound_ms == self.subscription.rewound_ms {
                let at = self.position();
                (progress.reached.delivered, progress.reached.units) = (at.sequence, at.units);
            }
            error.clone_into(&mut progress.last_error);
            progress.failing = failing;
        }
    }

    /// Deliveries are authorised and logged as calls by the subscription's owner.
    fn context(&self) -> Result<CallContext, ErrorDetail> {
        let principal = Principal::new(&self.subscription.owner)
            .map_err(|_| refused("the owner is not a principal"))?;
        let actor = Actor {
            principal,
            role: Role::Agency,
            admitted_by: self.service.facts.id,
            authentication: None,
        };
        Ok(CallContext {
            caller: Arc::new(Authenticated {
                actor,
                not_after: i64::MAX,
                certificate: Default::default(),
            }),
            deadline: Deadline(Instant::now() + READ_TIMEOUT),
            forwarded: false,
            office: None,
            reads_relatives: false,
            has_signed_in: false,
            comparison: None,
            named_pin: None,
            freshness: crate::pipeline::operation::Freshness::Vouches,
            organisation: Some(self.subscription.name().organisation.as_str().into()),
        })
    }
}
