//! Delivers one subscription, one message at a time. It holds at most one page; the rest of its
//! backlog is only a position in the state.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use banyan_domain::{Actor, Principal, Role};
use banyan_storage::Series;
use banyan_wire::internal_v1::StoredSubscription;
use banyan_wire::v1::{self, ErrorDetail, consistency::Level};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::cursor;
use super::events::{DELIVER, scan};
use super::filter::{Filter, Scope, check_owner};
use super::message::Message;
use super::update::refused;
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::validation::Faults;
use crate::{Authenticated, CallContext, Deadline, Service};

const PAGE: usize = 32;
const BACKOFF_MIN: Duration = Duration::from_millis(250);
/// How often a suspension, a daily limit or a fault of this node is checked again.
const RECHECK: Duration = Duration::from_secs(1);
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// A deposed leader cannot see suspensions, so it stops sending after this long.
const STALENESS_MAX_MS: u64 = 1_000;

enum Step {
    Idle,
    Loaded,
    Sent(Result<(), String>),
}

struct Worker {
    service: Service,
    /// Its `delivered` is the end of the page in `queue`.
    subscription: StoredSubscription,
    /// Messages whose access record is written, and the scope that they were made for.
    queue: VecDeque<Message>,
    scope: Option<Scope>,
    token_sent: bool,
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
    };
    let mut backoff = BACKOFF_MIN;
    loop {
        match Box::pin(worker.step()).await {
            Ok(Step::Idle) => {
                worker.report("");
                if wake.changed().await.is_err() {
                    return;
                }
            }
            Ok(Step::Loaded) => worker.report(""),
            Ok(Step::Sent(Ok(()))) => {
                worker.service.metrics.webhooks.deliveries.inc();
                worker.queue.pop_front();
                worker.report("");
                backoff = BACKOFF_MIN;
            }
            Ok(Step::Sent(Err(cause))) => {
                worker.service.metrics.webhooks.failures.inc();
                worker.report(&cause);
                let percent = 75 + (worker.service.salts(1)[0] % 26) as u32;
                sleep(backoff * percent / 100).await;
                backoff = backoff_max.min(backoff * 2);
            }
            Err(error) => {
                worker.report(&format!("{}: {}", error.code, error.message));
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
        if !stored.is_some_and(|it| it.has_settings_of(&self.subscription)) {
            return Ok(Step::Idle);
        }
        self.authorise(&reading, &context)?;
        let webhooks = self.service.webhooks()?;
        let secret = webhooks.secret(&self.subscription)?;
        webhooks
            .transport
            .check(&self.subscription.webhook().url)
            .map_err(|rule| refused(format!("the URL {rule}")))?;
        let Some(message) = self.queue.front() else {
            return self.load(reading, &context).await;
        };
        // A slow subscriber must not pin a snapshot.
        drop(reading);
        let post = message.post(&self.subscription, &secret, self.service.clock.now_ms());
        Ok(Step::Sent(webhooks.transport.post(post).await))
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
                (self.subscription.delivered, self.scope) = (self.delivered(), scope);
                self.queue.clear();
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
        if reading.read(|view| view.feed_head(topic.as_ref()))? <= Some(after) {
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
                return Ok(Step::Loaded);
            }
            let range = after + 1..discarded.map_or(u64::MAX, |it| it.0.start);
            let (reading, mut page) = scan(service, reading, scope.clone(), range, PAGE).await?;
            page.admit(service, context, &reading, scope, DELIVER)
                .await?;
            self.queue
                .extend(page.events.into_iter().map(Message::event));
            self.subscription.delivered = page.end;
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

    /// Everything up to this sequence is acknowledged or does not match.
    fn delivered(&self) -> u64 {
        let before_queue = self.queue.front().and_then(|it| it.sequence.checked_sub(1));
        before_queue.unwrap_or(self.subscription.delivered)
    }

    fn report(&self, error: &str) {
        if let Some(progress) = self
            .service
            .feed
            .progress()
            .get_mut(&self.subscription.salt)
        {
            if progress.last_error.is_empty() && !error.is_empty() {
                tracing::warn!(subscription = %self.subscription.name(), error, "a webhook is failing");
            }
            progress.delivered = progress.delivered.max(self.delivered());
            error.clone_into(&mut progress.last_error);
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
        };
        Ok(CallContext {
            caller: Arc::new(Authenticated {
                actor,
                not_after: i64::MAX,
                certificate: Default::default(),
            }),
            deadline: Deadline(Instant::now() + READ_TIMEOUT),
            forwarded: false,
            organisation: Some(self.subscription.name().organisation.as_str().into()),
        })
    }
}
