//! Admission: authorisation by role, load limits, the deadline and request metrics.

use std::sync::Arc;
use std::time::Duration;

use banyan_domain::{NodeId, Principal, Role};
use banyan_wire::errors::Code;
use banyan_wire::transfers;
use banyan_wire::v1::ErrorDetail;
use futures::FutureExt as _;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::bodies::{BodyBudget, Reservation};
use super::limiter::{ConcurrencyLimiter, Counted, Counter, Permit};
use super::panics::contained;
use crate::access::refusals::Refusals;
use crate::cluster::metrics::{InFlight, Metrics};
use crate::pipeline::caller::{Authenticated, CallContext, Deadline};
use crate::pipeline::clock::SharedClock;
use crate::pipeline::operation::{Effect, Row};

/// A handler gives up this much before the caller's own clock does, so that the answer still arrives: at most.
const ANSWER_MARGIN_MAX: Duration = Duration::from_millis(100);

/// The method name under which forwarded calls are counted.
pub const FORWARDED: &str = "Forwarded";

/// The method name of the gRPC health check.
pub const HEALTH_CHECK: &str = "HealthCheck";

/// How a call reached this node.
#[derive(Debug, Clone, Copy)]
pub enum Arrival {
    /// From a client, with its request.
    Direct,
    /// From a client whose request is not read yet. The adapter passes a write to
    /// [`Gate::count_write`] once it has the request.
    Unread,
    /// From another node.
    Forwarded(NodeId),
}

/// After which time a write of one command should come back, if consensus will refuse it for load; it gets the number of such writes that are
/// being served already.
pub type BackpressureCheck = Box<dyn Fn(usize) -> Option<Duration> + Send + Sync>;

/// What the gate needs; one for all connections.
pub struct Gate {
    /// For the requests served at one time.
    pub places: ConcurrencyLimiter,
    /// For the streams of calls that are open: each may hold a message that has arrived in part.
    pub streams: ConcurrencyLimiter,
    /// For the calls that each other node forwards: one speaks for many principals, who could take all places together.
    pub forwarded: ConcurrencyLimiter<NodeId>,
    /// For requests and unsent responses. It is the service's budget.
    pub bodies: BodyBudget,
    /// Looks whether there is room for a write.
    pub room: BackpressureCheck,
    /// Writes of one command that are being served. One counts once its message is here: a caller who sends none takes no room from others.
    pub writes: Counter,
    /// The longest that a request may take.
    pub deadline_max: Duration,
    /// Where requests are counted.
    pub metrics: Arc<Metrics>,
    /// Where refusals are recorded for auditors. A gate without a service behind it has none.
    pub refusals: Option<Arc<Refusals>>,
    /// For the validity of certificates and for durations.
    pub clock: SharedClock,
    /// Ends the streams of calls when the node stops: they take no more calls and answer those that they have.
    pub stop: CancellationToken,
}

/// What one call is granted: a place among those served at one time, and its time.
pub struct Pass {
    /// By when a handler must have its answer.
    pub answer_by: Deadline,
    /// When the call is cut off. Later than `answer_by`, so that the handler can put its own words to a timeout.
    pub cut_off: Instant,
    place: Permit,
    _counted: Option<Counted>,
    _forwarded: Option<Permit<NodeId>>,
}

/// Permits held until the response is sent, which applies backpressure to slow clients.
#[derive(Default)]
pub struct ResponsePermits {
    /// Among the calls that the node serves at one time, unless the call was refused.
    pub place: Option<Permit>,
    /// Among the calls of one stream, if it came on a stream of calls.
    pub turn: Option<OwnedSemaphorePermit>,
    /// Of the byte budget, unless the response is small.
    pub memory: Option<Reservation>,
}

impl Gate {
    /// Admits a call, or counts and returns its refusal.
    ///
    /// # Errors
    /// The caller's authentication has expired, its role is not allowed, or the node is overloaded.
    pub fn admit(
        self: &Arc<Self>,
        row: &'static Row,
        caller: Arc<Authenticated>,
        timeout: Option<Duration>,
        arrival: Arrival,
    ) -> Result<Admitted, ErrorDetail> {
        let (name, pass) = match arrival {
            Arrival::Direct => (row.name, self.enter(row, &caller, timeout)),
            Arrival::Unread => (row.name, self.enter_unread(row, &caller, timeout)),
            Arrival::Forwarded(from) => {
                (FORWARDED, self.enter_forwarded(from, row, &caller, timeout))
            }
        };
        let pass = pass.inspect_err(|error| self.record_refusal(&caller.actor, row.name, error));
        let pass = pass.map_err(|detail| self.refuse(name, detail))?;
        Ok(Admitted {
            gate: Arc::clone(self),
            name,
            effect: row.effect,
            begun: self.clock.monotonic(),
            in_flight: self.metrics.request_begins(),
            context: CallContext {
                caller,
                deadline: pass.answer_by,
                forwarded: matches!(arrival, Arrival::Forwarded(_)),
                organisation: None,
                office: None,
                reads_relatives: false,
                has_signed_in: false,
                comparison: None,
                named_pin: None,
                freshness: row.freshness,
            },
            pass,
        })
    }

    /// Writes the access record of a call that was refused before its request was read.
    pub fn record_refusal(
        &self,
        actor: &banyan_domain::Actor,
        method: &'static str,
        detail: &ErrorDetail,
    ) {
        if let Some(log) = &self.refusals {
            drop(log.record(actor, method, ("", ""), detail));
        }
    }

    /// Summarises a refused certificate or sign-in in the access log.
    pub fn authentication_failed(&self, reason: &'static str) {
        if let Some(log) = &self.refusals {
            log.record_unauthenticated(Code::IdentityMissing, reason);
        }
    }

    /// Counts a call that was refused before it ran, and returns the error.
    #[must_use]
    pub fn refuse(&self, method: &'static str, detail: ErrorDetail) -> ErrorDetail {
        self.count(method, Some(&detail), Duration::ZERO);
        if let Some(
            code @ (Code::IdentityMissing
            | Code::IdentityOtherCluster
            | Code::AuthorityMismatch
            | Code::AccessTokenInvalid
            | Code::Suspended),
        ) = detail.known_code()
            && let Some(log) = &self.refusals
        {
            let reason = detail
                .causes
                .first()
                .map_or(&detail.message, |it| &it.reason);
            log.record_unauthenticated(code, reason);
        }
        detail
    }

    fn count(&self, method: &'static str, error: Option<&ErrorDetail>, took: Duration) {
        let code = error.map_or("OK", |detail| {
            detail.known_code().map_or("unknown", Code::label)
        });
        self.metrics.request_answered(method, code, took);
        tracing::debug!(method, code, took_us = took.as_micros() as u64, "answered");
    }

    /// Lets one call in whose message is here: the authorisation table, the bound on calls served at one time, its time.
    ///
    /// `asked` is what the caller allows; without it, and at most, a call gets `deadline_max`.
    ///
    /// # Errors
    /// The detail to answer with: an identity that has expired, a role that the table refuses, overload.
    pub fn enter(
        &self,
        row: &'static Row,
        caller: &Authenticated,
        asked: Option<Duration>,
    ) -> Result<Pass, ErrorDetail> {
        let pass = self.enter_unread(row, caller, asked)?;
        Ok(Pass {
            _counted: row.is_single_write().then(|| self.writes.count()),
            ..pass
        })
    }

    fn enter_unread(
        &self,
        row: &'static Row,
        caller: &Authenticated,
        asked: Option<Duration>,
    ) -> Result<Pass, ErrorDetail> {
        self.check_validity(caller)?;
        if let Err(detail) = row.access.admit(Some(caller)) {
            tracing::warn!(
                method = row.name,
                principal = caller.actor.principal.as_str(),
                code = detail.code,
                "refused by the authorisation table"
            );
            return Err(detail);
        }
        let principal = &caller.actor.principal;
        // Before the request is read: to parse, to check and to encode what is refused in the end would take the time of what is admitted. Whether it is
        // a dry run is not known yet; that waits as well.
        if row.is_single_write() {
            self.check_room(principal)?;
        }
        // An overloaded node must not look dead, or lock out those who can help it.
        let place = if caller.actor.role == Role::Operator || row.name == HEALTH_CHECK {
            self.places.take_reserved(principal, self.clock.monotonic())
        } else {
            self.places.take(principal, self.clock.monotonic())
        };
        let place = place.map_err(|retry_after| {
            let text =
                "node or caller concurrency limit reached; unread responses count towards it";
            ErrorDetail::new(Code::Overloaded, text).with_retry_after(retry_after)
        })?;
        let allowed = asked.map_or(self.deadline_max, |asked| asked.min(self.deadline_max));
        let now = Instant::now();
        let overtime = match transfers::is_transfer(row.name) {
            true => transfers::TIME_MAX,
            false => Duration::ZERO,
        };
        let margin = (allowed / 10).min(ANSWER_MARGIN_MAX);
        Ok(Pass {
            answer_by: Deadline(now + allowed.saturating_sub(margin)),
            // Half of the margin is left to the handler for putting its own words to a timeout.
            cut_off: now + allowed.saturating_sub(margin / 2) + overtime,
            place,
            _counted: None,
            _forwarded: None,
        })
    }

    /// Counts an [unread](Arrival::Unread) write whose message has now arrived.
    ///
    /// # Errors
    /// The queue has filled since its admission. Consensus would refuse it too, but only after it
    /// had been decoded and checked.
    pub fn count_write(&self, principal: &Principal) -> Result<Counted, ErrorDetail> {
        self.check_room(principal).map(|()| self.writes.count())
    }

    fn check_room(&self, principal: &Principal) -> Result<(), ErrorDetail> {
        (self.room)(self.writes_ahead_of(principal)).map_or(Ok(()), |retry_after| {
            let text = "too many proposals are waiting";
            Err(ErrorDetail::new(Code::Overloaded, text).with_retry_after(retry_after))
        })
    }

    /// The length of the write queue as a caller is charged for it. Its own calls count an eighth
    /// more, so the busiest caller is refused first and the end of the queue stays free for others.
    fn writes_ahead_of(&self, principal: &Principal) -> usize {
        let writes = self.writes.now();
        writes + self.places.held_by(principal).min(writes) / 8
    }

    /// Admits a forwarded call like [`Gate::enter`], if the forwarding node is within its share
    /// of in-flight calls.
    ///
    /// # Errors
    /// Those of [`Gate::enter`]; overload.
    pub fn enter_forwarded(
        &self,
        from: NodeId,
        row: &'static Row,
        caller: &Authenticated,
        asked: Option<Duration>,
    ) -> Result<Pass, ErrorDetail> {
        let share = self.forwarded.take(&from, self.clock.monotonic());
        let share = share.map_err(|retry_after| {
            let text = "concurrency limit for the forwarding node reached";
            ErrorDetail::new(Code::Overloaded, text).with_retry_after(retry_after)
        })?;
        Ok(Pass {
            _forwarded: Some(share),
            ..self.enter(row, caller, asked)?
        })
    }

    /// The handshake checked the validity once; a long-lived connection must not outlive it.
    fn check_validity(&self, caller: &Authenticated) -> Result<(), ErrorDetail> {
        if self.clock.now_ms() / 1000 > caller.not_after {
            return Err(ErrorDetail::new(
                Code::IdentityMissing,
                "the certificate of this connection has expired",
            )
            .because("sign_in.expired", &[]));
        }
        Ok(())
    }
}

/// A call that holds its permits and may run.
pub struct Admitted {
    gate: Arc<Gate>,
    name: &'static str,
    effect: Effect,
    begun: std::time::Instant,
    in_flight: InFlight,
    context: CallContext,
    pass: Pass,
}

impl Admitted {
    /// Runs a call whose result stays on this node, until its deadline, and records its metrics.
    pub fn run<T, F: Future<Output = Result<T, ErrorDetail>>>(
        self,
        handler: impl FnOnce(CallContext) -> F,
    ) -> impl Future<Output = Result<T, ErrorDetail>> {
        self.respond(handler, |_| 0)
            .map(|(result, _permits)| result)
    }

    /// Like [`Self::run`], for a response that will be sent. Its `bytes` count against the caller
    /// for as long as the permits are held. A read whose response does not fit is refused.
    pub async fn respond<T, F: Future<Output = Result<T, ErrorDetail>>>(
        self,
        handler: impl FnOnce(CallContext) -> F,
        bytes: fn(&T) -> usize,
    ) -> (Result<T, ErrorDetail>, ResponsePermits) {
        let handler = std::pin::pin!(handler(self.context));
        let result = match tokio::time::timeout_at(self.pass.cut_off, contained(handler)).await {
            Ok(Ok(result)) => result,
            Ok(Err(panic)) if self.effect == Effect::Writes => Err(panic.with_outcome_unknown()),
            Ok(Err(panic)) => Err(panic),
            Err(_) => Err(timed_out(self.effect)),
        };
        drop(self.in_flight);
        let size = result.as_ref().map_or(0, bytes);
        let caller = self.pass.place.owner();
        let (result, memory) = match self.gate.bodies.respond(caller, size, self.effect) {
            Ok(memory) => (result, memory),
            Err(detail) => (Err(detail), None),
        };
        let took = self
            .gate
            .clock
            .monotonic()
            .saturating_duration_since(self.begun);
        self.gate.count(self.name, result.as_ref().err(), took);
        let permits = ResponsePermits {
            place: Some(self.pass.place),
            turn: None,
            memory,
        };
        (result, permits)
    }
}

/// What a caller is told whose call was cut off.
#[must_use]
pub fn timed_out(effect: Effect) -> ErrorDetail {
    match effect {
        Effect::Reads => ErrorDetail::new(Code::DeadlineExceeded, "the deadline expired"),
        Effect::Writes => ErrorDetail::new(
            Code::OutcomeUnknown,
            "the deadline expired while the command was in flight",
        ),
    }
}
