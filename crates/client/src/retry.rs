//! The retry loop of one call: endpoint choice, leader hints and backoff.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use banyan_wire::transfers;
use rand::RngExt as _;
use tokio::time::{Instant, sleep, timeout};
use tonic::Status;

use crate::channels::Channels;
use crate::classify::{Next, Trouble};
use crate::client::{Shared, distinct};
use crate::link::Link;
use crate::options::{Options, Stats};
use crate::silence::{first_to_answer, substitute};
use crate::target::{Target, normal_url};
use crate::window::Window;

/// Leader hints in a row that are followed without a pause. More than two means that nodes disagree.
const HINTS_AT_ONCE_MAX: u32 = 2;
/// A further try gets at least this long. A shorter one would rarely be answered, and a write that was sent without an
/// answer turns "not served" into "unknown".
const TRY_TIME_MIN: Duration = Duration::from_millis(10);

/// Where a call may go.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Roaming {
    /// Anywhere, and to the leader if told where it is.
    Anywhere,
    /// To any endpoint of the context; leader hints count as "not here".
    Endpoints,
    /// To one endpoint only, again and again until the deadline.
    Stay,
    /// To one endpoint only, once.
    Once,
}

/// Why a journey ended without an answer.
#[derive(Debug, Clone)]
pub(crate) enum End {
    /// The request is refused.
    Refused(Trouble),
    /// The time is up.
    Expired(Option<Trouble>),
    /// No endpoint and the caller trust each other, or the caller's certificate is revoked.
    Untrusted(Trouble),
}

/// One call under way.
pub(crate) struct Journey<'a> {
    shared: &'a Shared,
    roaming: Roaming,
    deadline: Instant,
    route: Vec<Target>,
    /// The context's other endpoints follow the route, but have not been added yet.
    then_all: bool,
    here: usize,
    tried: BTreeSet<usize>,
    untrusted: BTreeSet<usize>,
    hints_in_row: u32,
    pauses: u32,
    maybe_applied: bool,
    /// A request that may have been served is not sent again: a second time would do more than the first.
    at_most_once: bool,
    try_timeout: Duration,
    try_timeout_grows: bool,
    /// How long a try may outlast its time, for a transfer.
    overtime: Duration,
    /// The endpoint that last named a leader.
    referrer: Option<usize>,
    /// The endpoint that answered while the last one was silent.
    substitute: Option<Box<Target>>,
    /// The latest error from a node, which says more than a later failure to connect.
    reported: Option<Trouble>,
    /// Writes are forwarded by the nodes that are called.
    forwarding: bool,
    /// Where each attempt waits for its turn, if anywhere.
    window: Option<&'a Window>,
    stats: Stats,
}

impl<'a> Journey<'a> {
    /// A call that starts at the first endpoint of the route. The route is not empty.
    pub(crate) fn new(
        shared: &'a Shared,
        route: Vec<Target>,
        roaming: Roaming,
        deadline: Duration,
    ) -> Self {
        assert!(!route.is_empty(), "a call has an endpoint to go to");
        Self {
            shared,
            roaming,
            deadline: Instant::now() + deadline,
            route,
            then_all: false,
            here: 0,
            tried: BTreeSet::new(),
            untrusted: BTreeSet::new(),
            hints_in_row: 0,
            pauses: 0,
            maybe_applied: false,
            at_most_once: false,
            try_timeout: shared.options.try_timeout,
            try_timeout_grows: false,
            overtime: Duration::ZERO,
            referrer: None,
            substitute: None,
            reported: None,
            forwarding: shared.forwards(),
            window: None,
            stats: Stats::default(),
        }
    }

    /// A call that tries the preferred endpoints, then the context's others. A national context has
    /// dozens, so they are listed only once an attempt has failed.
    pub(crate) fn preferring(
        shared: &'a Shared,
        preferred: impl Iterator<Item = Target>,
        roaming: Roaming,
        deadline: Duration,
    ) -> Self {
        let mut route = distinct(preferred);
        if route.is_empty() {
            route.extend(shared.context.targets().first().cloned());
        }
        Self {
            then_all: true,
            ..Self::new(shared, route, roaming, deadline)
        }
    }

    /// Lets one attempt take the rest of the deadline, for slow work that a retry would restart.
    pub(crate) fn without_try_timeout(self) -> Self {
        Self {
            try_timeout: Duration::MAX,
            ..self
        }
    }

    /// Lets an attempt run while its connection makes progress. The node still gets the deadline.
    pub(crate) fn for_transfer(self) -> Self {
        Self {
            overtime: transfers::TIME_MAX,
            ..self.without_try_timeout()
        }
    }

    /// Gives each attempt at least twice the time that an earlier one took. A leader that needs
    /// longer than the timeout would otherwise get the same work again and again, and never catch up.
    pub(crate) fn with_growing_try_timeout(mut self) -> Self {
        self.try_timeout_grows = true;
        self
    }

    /// Queues each attempt during overload, unless the caller handles refusals itself.
    pub(crate) fn taking_turns(mut self) -> Self {
        let shared = self.shared;
        self.window = shared.options.tries_max.is_none().then_some(&shared.window);
        self
    }

    /// Ends the call as soon as a try may have been served without its answer reaching us.
    pub(crate) fn at_most_once(mut self) -> Self {
        self.at_most_once = true;
        self
    }

    /// Whether some try may have been proposed without its outcome reaching us.
    pub(crate) fn maybe_applied(&self) -> bool {
        self.maybe_applied
    }

    /// Notes who answered a write, for the writes to come.
    pub(crate) fn note_leader(&self) {
        if self.forwarding {
            self.shared.forward_for_a_while();
        }
        // The leader, or a node that can be reached and sends writes on to it: either is where the next one goes first.
        self.shared.remember_leader(self.target());
    }

    /// What the call took up to here.
    pub(crate) fn stats(&self) -> Stats {
        self.stats.clone()
    }

    /// The endpoint that was called last.
    pub(crate) fn target(&self) -> &Target {
        &self.route[self.here]
    }

    /// Sends the request until a node answers it or the call ends.
    pub(crate) fn run<T, F, Fut>(&mut self, attempt: F) -> impl Future<Output = Result<T, End>>
    where
        F: FnMut(Link, Duration) -> Fut,
        Fut: Future<Output = Result<T, Status>>,
    {
        self.run_earning_if(|_| true, attempt)
    }

    /// As [`Self::run`], but only a response that was `served` adds to the retry budget.
    pub(crate) async fn run_earning_if<T, F, Fut>(
        &mut self,
        served: fn(&T) -> bool,
        mut attempt: F,
    ) -> Result<T, End>
    where
        F: FnMut(Link, Duration) -> Fut,
        Fut: Future<Output = Result<T, Status>>,
    {
        loop {
            let turn = match self.window {
                Some(window) => Some(window.enter(self.stats.tries > 0, self.left() / 2).await),
                None => None,
            };
            // Boxed with its timers, because callers keep many calls side by side.
            let result = Box::pin(self.attempt_once(&mut attempt)).await;
            match (turn, &result) {
                (Some(turn), Ok(_)) => turn.served(),
                (Some(turn), Err(trouble)) if matches!(trouble.next, Next::Wait(_)) => {
                    turn.refused()
                }
                _ => {}
            }
            match result {
                Ok(answer) => {
                    self.hints_in_row = 0;
                    if served(&answer) {
                        self.shared.budget.earn(self.pauses > 0);
                    }
                    return Ok(answer);
                }
                Err(trouble) => self.go_on(trouble).await?,
            }
        }
    }

    async fn attempt_once<T, F, Fut>(&mut self, attempt: &mut F) -> Result<T, Trouble>
    where
        F: FnMut(Link, Duration) -> Fut,
        Fut: Future<Output = Result<T, Status>>,
    {
        let target = &self.route[self.here];
        self.stats.tries += 1;
        self.stats.endpoint.clone_from(&target.name);
        let channels: &Channels = &self.shared.channels;
        let mut link = channels.to(&target.url).map_err(|error| Trouble {
            next: Next::Other(None),
            reason: format!("{}: {error}", target.name),
            detail: None,
            maybe_applied: false,
        })?;
        link.forwarding = self.forwarding;
        let (liveness, can_move) = (Arc::clone(&link.liveness), self.can_move());
        self.substitute = None;
        if can_move && liveness.is_silent() {
            let within = self.shared.options.connect_timeout.min(self.left() / 2);
            let other = Box::pin(first_to_answer(self.shared, &self.route, self.here));
            self.substitute = timeout(within, other).await.ok().flatten().map(Box::new);
            if self.substitute.is_some() {
                return Err(Trouble {
                    next: Next::Other(None),
                    reason: format!("{} is silent", self.stats.endpoint),
                    detail: None,
                    maybe_applied: false,
                });
            }
        }
        let time = self.try_timeout.min(self.left());
        let started = Instant::now();
        // The node answers a little before this time is up, so that its own words arrive.
        // Boxed: tonic's future is some 20 KiB, and callers keep many of ours side by side.
        let mut answer = pin!(timeout(time + self.overtime, Box::pin(attempt(link, time))));
        let is_watched = can_move && (self.can_abandon() || !liveness.progress.has_received());
        let result = tokio::select! {
            biased;
            result = &mut answer => result,
            other = substitute(self.shared, &self.route, self.here), if is_watched => {
                self.substitute = Some(Box::new(other));
                if self.can_abandon() && liveness.progress.has_received() {
                    return Err(Trouble::silence(started.elapsed()));
                }
                // A first connection soon fails, which proves that nothing was sent.
                answer.await
            }
        };
        if self.try_timeout_grows {
            self.try_timeout = self.try_timeout.max(2 * started.elapsed());
        }
        match result {
            Ok(Ok(answer)) => Ok(answer),
            Ok(Err(status)) => Err(Trouble::of_status(&status)),
            Err(_) => Err(Trouble::silence(time)),
        }
    }

    /// Whether another endpoint can take the place of a silent one.
    fn can_move(&self) -> bool {
        let tries_max = self.shared.options.tries_max;
        matches!(self.roaming, Roaming::Anywhere | Roaming::Endpoints)
            && tries_max.is_none_or(|most| self.stats.tries < most.get())
    }

    /// Whether a request that may have been sent can be given up early. A large one on a slow line
    /// holds up the health check, and would look the same at every endpoint.
    fn can_abandon(&self) -> bool {
        !self.at_most_once && !self.try_timeout_grows && self.try_timeout != Duration::MAX
    }

    /// Chooses the next endpoint after trouble and waits as long as needed, or ends the call.
    pub(crate) async fn go_on(&mut self, trouble: Trouble) -> Result<(), End> {
        if std::mem::take(&mut self.then_all) {
            let all = self.shared.context.targets().iter().cloned();
            self.route = distinct(self.route.drain(..).chain(all));
        }
        self.tried.insert(self.here);
        self.maybe_applied |= trouble.maybe_applied;
        tracing::debug!(
            endpoint = %self.stats.endpoint, tries = self.stats.tries, reason = %trouble.reason, "an attempt got no response"
        );
        match trouble.next {
            Next::Refused => return Err(End::Refused(trouble)),
            Next::Revoked => return Err(End::Untrusted(trouble)),
            _ => {}
        }
        if self.at_most_once && self.maybe_applied {
            return Err(End::Expired(Some(trouble)));
        }
        if !matches!(trouble.next, Next::Wait(_)) {
            self.shared.forget_leader(&self.route[self.here]);
        }
        let forwarder = self.forwarder(&trouble);
        self.forwarding |= forwarder.is_some();
        if trouble.names_a_cause() {
            self.reported = Some(trouble.clone());
        }
        let has_no_other = self.roaming == Roaming::Stay || self.route.len() == 1;
        if self.roaming == Roaming::Once || has_no_other && trouble.stays_stale() {
            return Err(match trouble.next {
                Next::Untrusted => End::Untrusted(trouble),
                _ => End::Expired(Some(trouble)),
            });
        }
        if trouble.next == Next::Untrusted {
            self.untrusted.insert(self.here);
            let all = self.roaming == Roaming::Stay || self.untrusted.len() == self.route.len();
            if all {
                return Err(End::Untrusted(trouble));
            }
        }
        let tries_max = self.shared.options.tries_max;
        if tries_max.is_some_and(|most| self.stats.tries >= most.get()) {
            return Err(End::Expired(Some(trouble)));
        }
        let substitute = self.substitute.take().filter(|_| trouble.detail.is_none());
        let substitute =
            substitute.and_then(|it| self.route.iter().position(|to| to.url == it.url));
        let pause = match forwarder.or(substitute) {
            Some(place) => {
                (self.here, self.hints_in_row) = (place, 0);
                Duration::ZERO
            }
            None => self.choose(&trouble.next),
        };
        if pause + TRY_TIME_MIN >= self.left() {
            // The rest of the deadline is still spent waiting: a caller that gives up early learns nothing sooner,
            // and one that reads "unknown" must be able to rely on the whole time having been used.
            sleep(self.left()).await;
            return Err(End::Expired(self.reported.take().or(Some(trouble))));
        }
        if !pause.is_zero() {
            sleep(pause).await;
        }
        if matches!(trouble.next, Next::Wait(_)) {
            let within = self.left().saturating_sub(TRY_TIME_MIN);
            if Box::pin(timeout(within, self.shared.budget.spend()))
                .await
                .is_err()
            {
                sleep(self.left()).await;
                return Err(End::Expired(Some(trouble)));
            }
        }
        Ok(())
    }

    /// The endpoint that should forward the write from now on: one that offers to, or the one that
    /// named a leader that cannot be reached from here.
    fn forwarder(&self, trouble: &Trouble) -> Option<usize> {
        match &trouble.detail {
            _ if self.forwarding => None,
            Some(detail) => detail.offers_forwarding.then_some(self.here),
            None => self.referrer.filter(|_| self.hints_in_row > 0),
        }
    }

    /// Moves to the next endpoint and says how long to wait before calling it.
    fn choose(&mut self, next: &Next) -> Duration {
        match next {
            Next::Leader(url) if self.roaming == Roaming::Anywhere => self.follow(url),
            Next::Wait(hint) => self.backoff().max(*hint),
            Next::Other(hint) => self.move_on(*hint),
            Next::Leader(_) | Next::Untrusted | Next::Revoked | Next::Refused => self.move_on(None),
        }
    }

    /// Goes where a node says that the leader is. A hint that is no URL of ours is not followed.
    fn follow(&mut self, url: &str) -> Duration {
        let Ok(url) = normal_url(url) else {
            return self.move_on(None);
        };
        let place = match self.route.iter().position(|target| target.url == url) {
            Some(place) => place,
            None => {
                self.route.push(self.shared.target_of_url(&url));
                self.route.len() - 1
            }
        };
        let moved = place != self.here;
        self.referrer = Some(self.here);
        self.here = place;
        self.stats.redirects += 1;
        self.hints_in_row += 1;
        if moved && self.hints_in_row <= HINTS_AT_ONCE_MAX {
            Duration::ZERO
        } else {
            self.backoff()
        }
    }

    /// Goes to the next endpoint of the route, at once if the call has not been there yet.
    fn move_on(&mut self, hint: Option<Duration>) -> Duration {
        self.hints_in_row = 0;
        if self.roaming == Roaming::Stay {
            return self.backoff().max(hint.unwrap_or_default());
        }
        let count = self.route.len();
        let others = (1..count).map(|step| (self.here + step) % count);
        let fresh = others.clone().find(|place| !self.tried.contains(place));
        if let Some(place) = fresh {
            self.here = place;
            return Duration::ZERO;
        }
        let trusted = others.clone().find(|place| !self.untrusted.contains(place));
        self.here = trusted.unwrap_or(self.here);
        self.backoff().max(hint.unwrap_or_default())
    }

    /// The next pause: doubles each time up to its bound, drawn from the upper half.
    fn backoff(&mut self) -> Duration {
        let longest = longest_pause(&self.shared.options, self.pauses);
        self.pauses = self.pauses.saturating_add(1);
        let share = self
            .shared
            .with_random(|random| random.random_range(0.5..=1.0));
        longest.mul_f64(share)
    }

    fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}

/// The longest that the pause after `pauses` earlier ones may be.
fn longest_pause(options: &Options, pauses: u32) -> Duration {
    options
        .backoff_first
        .saturating_mul(1_u32 << pauses.min(16))
        .min(options.backoff_max)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_and_stop_at_the_bound() {
        let options = Options::default();
        let pauses: Vec<u128> = (0..8)
            .map(|n| longest_pause(&options, n).as_millis())
            .collect();
        assert_eq!(pauses, [10, 20, 40, 80, 160, 320, 500, 500]);
        assert_eq!(longest_pause(&options, u32::MAX), options.backoff_max);
    }
}
