//! Tells a silent endpoint from a slow one, so that a call need not wait out its attempt.
//!
//! A node that loses power closes no connection. While a call waits and its connection receives
//! nothing, the client sends a health check, which a busy node answers at once. If that too is not
//! answered, the call leaves, but only for an endpoint that does answer: the silence may be that of
//! the caller's own line.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use banyan_io::progress::Progress;
use futures::stream::{FuturesUnordered, StreamExt as _};
use tokio::time::{Instant, sleep, timeout};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

use crate::client::{Shared, distinct};
use crate::link::Link;
use crate::target::Target;

/// The head start of each endpoint over the next one in a call's route.
const HEAD_START: Duration = Duration::from_millis(100);
/// Calls avoid a silent endpoint for this long, unless it shows a sign of life.
const AVOIDED_FOR: Duration = Duration::from_secs(30);

/// What all calls to one endpoint have heard of it.
#[derive(Default)]
pub(crate) struct Liveness {
    pub(crate) progress: Progress,
    /// When the last health check was sent that went unanswered.
    unanswered: Mutex<Option<Instant>>,
}

impl Liveness {
    fn unanswered(&self) -> MutexGuard<'_, Option<Instant>> {
        self.unanswered
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn is_silent(&self) -> bool {
        let unanswered = *self.unanswered();
        unanswered.is_some_and(|at| at.elapsed() < AVOIDED_FOR && !self.progress.alive_since(at))
    }
}

/// Resolves, with an endpoint that answers, once the one at `route[here]` is found silent.
pub(crate) async fn substitute(shared: &Shared, route: &[Target], here: usize) -> Target {
    // A connection takes about three round trips, and a check one.
    let patience = shared.options.connect_timeout / 2;
    loop {
        let since = Instant::now();
        sleep(patience / 4).await;
        // Boxed, because most calls never come this far.
        let look = Box::pin(async move {
            let link = shared.channels.to(&route[here].url).ok()?;
            if link.liveness.progress.alive_since(since) || check(&link, patience).await {
                return None;
            }
            let other = first_to_answer(shared, route, here).await;
            other.filter(|_| link.liveness.is_silent())
        });
        if let Some(other) = look.await {
            return other;
        }
    }
}

/// Whether the endpoint shows any sign of life. A refusal is one too.
async fn check(link: &Link, within: Duration) -> bool {
    let (sent, mut client) = (Instant::now(), HealthClient::new(link.channel()));
    let checked = timeout(within, client.check(HealthCheckRequest::default())).await;
    let is_alive = link.liveness.progress.alive_since(sent);
    // A connection that is refused needs no avoiding: a call learns that at once.
    if !is_alive && checked.is_err() {
        *link.liveness.unanswered() = Some(sent);
    }
    is_alive
}

/// The first endpoint to answer a health check. `None` if that is `route[here]`, or none does.
pub(crate) async fn first_to_answer(
    shared: &Shared,
    route: &[Target],
    here: usize,
) -> Option<Target> {
    let all = route[here..]
        .iter()
        .chain(route)
        .chain(shared.context.targets());
    let (mut checks, mut delay) = (FuturesUnordered::new(), Duration::ZERO);
    for target in distinct(all.cloned()) {
        let Ok(link) = shared.channels.to(&target.url) else {
            continue;
        };
        let is_silent = link.liveness.is_silent();
        checks.push(async move {
            sleep(delay).await;
            let is_alive = check(&link, shared.options.connect_timeout / 2).await;
            is_alive.then_some(target)
        });
        if !is_silent {
            delay += HEAD_START;
        }
    }
    loop {
        if let Some(target) = checks.next().await? {
            return (target.url != route[here].url).then_some(target);
        }
    }
}
