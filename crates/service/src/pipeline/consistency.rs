//! Opens a snapshot that meets the operation's freshness and the caller's consistency level, and
//! reports its staleness.
//!
//! What is fresh enough is decided in `banyan_consensus`, which opens the snapshot and checks the bound.

use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::{BarrierError, ReadLevel, ReadRefusal, Snapshots, TooStale};
use banyan_domain::sharing::directory::Terms;
use banyan_domain::{CalendarDate, Position, Timestamp, UnitsOn, View as _, ViewFault};
use banyan_storage::{FaultCell, ReadView};
use banyan_wire::errors::Code;
use banyan_wire::token::{Token, TokenFault};
use banyan_wire::v1::call::Method;
use banyan_wire::v1::consistency::Level;
use banyan_wire::v1::{AsOf, Consistency, ErrorDetail};
use futures::FutureExt as _;

use super::errors;
use super::purposes::Grant;
use crate::pipeline::operation::{Freshness, Operation as _};
use crate::{CallContext, ServiceParts};

/// A reader that was too late waits this long: a barrier is taken and applied well within it.
const STALE_RETRY: Duration = Duration::from_millis(100);
/// How often a waiting read checks whether the node is cut off. A barrier gets this long even then,
/// because the link may just have returned.
const CUT_OFF_CHECK: Duration = Duration::from_millis(250);
/// The bound of an answer that vouches, unless its purpose or its caller sets another.
const VOUCHING_BOUND: Duration = Duration::from_secs(Terms::DEFAULT_STALENESS_SECONDS as u64);

/// One snapshot that holds what was asked for.
pub(crate) struct ReadSnapshot(banyan_consensus::ReadSnapshot<Opened>);

/// The state as one read sees it.
struct Opened {
    view: Arc<ReadView>,
    as_of: AsOf,
    /// Of this node, for records that cannot be read.
    fault: FaultCell,
}

/// Where this node's readings come from.
struct State<'a>(&'a ServiceParts);

impl Snapshots for State<'_> {
    type View = Opened;
    type Fault = ErrorDetail;

    fn open(&self) -> Result<(Opened, Position), ErrorDetail> {
        let view = self.0.view()?;
        let as_of = self.0.as_of(&view)?;
        let position = Position {
            term: as_of.term,
            index: as_of.position,
        };
        let fault = self.0.stores.fault();
        Ok((Opened { view, as_of, fault }, position))
    }

    fn applied(&self) -> u64 {
        let applied = self.0.stores.state.applied();
        applied.map_or(0, |applied| applied.position.index)
    }
}

/// The level that a read must meet, given the one that its caller stated.
fn required(freshness: Freshness, stated: ReadLevel) -> ReadLevel {
    match (freshness, stated) {
        (Freshness::Current, _) | (_, ReadLevel::Linearizable) => ReadLevel::Linearizable,
        (Freshness::Any, _) | (Freshness::Vouches, ReadLevel::Within(_)) => stated,
        (Freshness::Vouches, _) => ReadLevel::Within(VOUCHING_BOUND),
        (Freshness::AtMost(most), ReadLevel::Within(bound)) => ReadLevel::Within(bound.min(most)),
        (Freshness::AtMost(most), _) => ReadLevel::Within(most),
    }
}

impl ServiceParts {
    /// The freshness of a call: that of its row in the operation table, or its purpose's bound.
    pub(crate) fn freshness_of(
        &self,
        context: &CallContext,
        method: &Method,
    ) -> Result<Freshness, ErrorDetail> {
        let declared = method.row().freshness;
        let purpose = match method {
            Method::QueryPerson(request) => &request.purpose,
            Method::ReadEvents(request) => &request.purpose,
            // Offices and citizens read these in a province that is cut off. Portals are outsiders.
            Method::ListApplications(_) | Method::GetApplication(_)
                if context.actor().role != banyan_domain::Role::Agency =>
            {
                return Ok(Freshness::Any);
            }
            _ => return Ok(declared),
        };
        let caller = context.actor().principal.as_str();
        let purpose = self.read_local(|view| Grant::of_account(view, caller, purpose))?;
        let seconds = purpose.and_then(|it| it.terms.max_staleness_seconds);
        Ok(seconds.map_or(declared, |it| {
            Freshness::AtMost(Duration::from_secs(it.into()))
        }))
    }

    /// Waits for every acknowledged write, unless the node is cut off or that takes too long.
    pub(crate) async fn catch_up(&self, within: Duration) {
        if !self.consensus.is_cut_off() {
            let state = State(self);
            drop(
                Box::pin(
                    self.consensus
                        .open_reading(ReadLevel::Linearizable, within, &state),
                )
                .await,
            );
        }
    }

    /// A snapshot that meets the call's freshness and the level that its caller stated.
    ///
    /// # Errors
    /// The refusal: too stale, a token that is ahead or of another history, no leader that a quorum confirms.
    pub(crate) async fn open_reading(
        &self,
        context: &CallContext,
        consistency: Option<&Consistency>,
    ) -> Result<ReadSnapshot, ErrorDetail> {
        let incarnation = self.consensus.incarnation();
        let stated = self.level(consistency)?;
        let level = required(context.freshness, stated);
        if matches!(stated, ReadLevel::After(_)) && stated != level {
            // The token and the bound both apply. A later snapshot holds what this one does.
            Box::pin(self.open_waiting(context, stated)).await?;
        }
        let is_met = match level {
            ReadLevel::Any => true,
            ReadLevel::Within(bound) => self
                .consensus
                .staleness_bound()
                .is_some_and(|it| it <= bound),
            ReadLevel::After(_) | ReadLevel::Linearizable => false,
        };
        // Most reads need no barrier, and their futures should not carry the room for one.
        let at_once = is_met.then(|| self.open_at(context, level).now_or_never());
        let opened = match at_once.flatten() {
            Some(opened) => opened?,
            None => Box::pin(self.open_waiting(context, level)).await?,
        };
        if opened.as_of().position == 0 {
            let text = "this node has no copy of the registry yet";
            return Err(ErrorDetail::new(Code::NotFormed, text));
        }
        if self.consensus.incarnation() != incarnation {
            // The cluster was begun anew in the entries that were waited for: the token is of the history before.
            self.level(consistency)?;
        }
        Ok(opened)
    }

    /// A snapshot that includes every acknowledged write, for a step that needs more than the rest
    /// of its operation.
    pub(crate) async fn open_latest(
        &self,
        context: &CallContext,
    ) -> Result<ReadSnapshot, ErrorDetail> {
        Box::pin(self.open_at(context, ReadLevel::Linearizable)).await
    }

    /// A snapshot of any age, for an answer that confirms nothing.
    pub(crate) async fn open_unconfirmed(
        &self,
        context: &CallContext,
    ) -> Result<ReadSnapshot, ErrorDetail> {
        Box::pin(self.open_at(context, ReadLevel::Any)).await
    }

    /// The state for a dry run, with the staleness that it had when it was opened.
    pub(crate) fn dry_run_view(&self) -> Result<(Arc<ReadView>, AsOf), ErrorDetail> {
        let staleness = self.consensus.staleness_bound();
        let view = self.view()?;
        let as_of = AsOf {
            staleness_ms: staleness.map(milliseconds),
            ..self.as_of(&view)?
        };
        Ok((view, as_of))
    }

    async fn open_at(
        &self,
        context: &CallContext,
        level: ReadLevel,
    ) -> Result<ReadSnapshot, ErrorDetail> {
        let (state, within) = (State(self), context.remaining());
        let opened = self.consensus.open_reading(level, within, &state).await;
        opened.map(ReadSnapshot).map_err(refusal_detail)
    }

    /// Waits for a level. A call that vouches or signs gives up once this node is cut off.
    async fn open_waiting(
        &self,
        context: &CallContext,
        level: ReadLevel,
    ) -> Result<ReadSnapshot, ErrorDetail> {
        let opening = Box::pin(self.open_at(context, level));
        // A new leader still counts as cut off until its first barrier.
        if context.freshness == Freshness::Any || self.consensus.leads() {
            return opening.await;
        }
        let cut_off = async {
            tokio::time::sleep(CUT_OFF_CHECK.min(context.remaining() / 2)).await;
            while !self.consensus.is_cut_off() {
                tokio::time::sleep(CUT_OFF_CHECK).await;
            }
        };
        let state = tokio::select! {
            biased;
            opened = opening => match opened.as_ref().err().and_then(ErrorDetail::known_code) {
                Some(Code::TooStale | Code::NoLeader) => "has not caught up with a leader",
                _ => return opened,
            },
            () = cut_off => "is cut off from the leader",
        };
        let staleness = self.consensus.staleness_bound();
        let need = match level {
            ReadLevel::Within(bound) => TooStale { staleness, bound }.to_string(),
            _ => "the call needs current data".to_owned(),
        };
        let text = format!("this node {state} and cannot confirm the answer: {need}");
        let detail = ErrorDetail::new(Code::TooStale, text).because("read.cannot_confirm", &[]);
        // An outage that has lasted this long is no election, so a prompt retry will not help.
        if self.consensus.is_cut_off() && staleness.is_some_and(|it| it > VOUCHING_BOUND) {
            return Err(detail);
        }
        Err(detail.with_retry_after(STALE_RETRY))
    }

    /// Waits until this node has applied an entry.
    pub(crate) async fn await_applied(
        &self,
        position: Position,
        within: Duration,
    ) -> Result<(), ErrorDetail> {
        let (level, state) = (ReadLevel::After(position), State(self));
        let opened = Box::pin(self.consensus.open_reading(level, within, &state)).await;
        opened.map(drop).map_err(refusal_detail)
    }

    fn level(&self, consistency: Option<&Consistency>) -> Result<ReadLevel, ErrorDetail> {
        let Some(consistency) = consistency else {
            return Ok(ReadLevel::Any);
        };
        Ok(match &consistency.level {
            // A level of a later version arrives as none. It is refused, never ignored: an answer would look fresher than it is.
            None => {
                let text = "unknown consistency level; expected local, session or linearizable";
                return Err(ErrorDetail::new(Code::ConsistencyNotServed, text));
            }
            Some(Level::Local(local)) if local.max_staleness_ms == 0 => ReadLevel::Any,
            Some(Level::Local(local)) => {
                ReadLevel::Within(Duration::from_millis(local.max_staleness_ms))
            }
            Some(Level::Linearizable(_)) => ReadLevel::Linearizable,
            Some(Level::Session(session)) => {
                let token = Token::decode(&session.token).map_err(token_detail)?;
                token
                    .check(self.facts.topology.cluster(), self.consensus.incarnation())
                    .map_err(token_detail)?;
                ReadLevel::After(token.position)
            }
        })
    }

    /// What the answer that is about to leave is based on. The bound is checked once more: time has passed since the snapshot.
    ///
    /// # Errors
    /// The answer is now older than the read allows.
    pub(crate) fn close_reading(
        &self,
        ReadSnapshot(reading): ReadSnapshot,
    ) -> Result<AsOf, ErrorDetail> {
        let closed = reading.close(self.consensus.boot_time());
        let (opened, staleness) = closed.map_err(stale_detail)?;
        Ok(AsOf {
            staleness_ms: staleness.map(milliseconds),
            ..opened.as_of
        })
    }

    /// That a reading has everything that was decided up to a moment of the past. Of the present it has what it is as fresh as.
    ///
    /// # Errors
    /// It has not: what is missing may have changed what was known then.
    pub(crate) fn check_reached(
        &self,
        reading: &ReadSnapshot,
        then: Timestamp,
    ) -> Result<(), ErrorDetail> {
        let (as_of, now) = (self.page_as_of(reading), self.clock.now_ms());
        let reached = as_of.staleness_ms.map_or(i64::MIN, |staleness| {
            now.saturating_sub(i64::try_from(staleness).unwrap_or(i64::MAX))
        });
        if then.get() >= now || as_of.commit_time_ms > then.get() || reached >= then.get() {
            return Ok(());
        }
        let text = "this node has not caught up to the requested time";
        Err(ErrorDetail::new(Code::TooStale, text).with_retry_after(STALE_RETRY))
    }

    /// What the first page of a scan is based on: as [`ServiceParts::close_reading`], of a reading that is kept.
    ///
    /// # Errors
    /// The answer is now older than the read allows.
    pub(crate) fn first_page_as_of(&self, reading: &ReadSnapshot) -> Result<AsOf, ErrorDetail> {
        let boot_time = self.consensus.boot_time();
        let staleness = reading.0.check_bound(boot_time).map_err(stale_detail)?;
        Ok(reading.as_of_with(staleness))
    }

    /// What a further page of a scan is based on: the state of the first one, and the staleness that it has come to by now.
    pub(crate) fn page_as_of(&self, reading: &ReadSnapshot) -> AsOf {
        reading.as_of_with(reading.0.staleness(self.consensus.boot_time()))
    }
}

impl ReadSnapshot {
    /// Position, commit time and node, known before the answer is complete.
    pub(crate) fn as_of(&self) -> &AsOf {
        &self.0.view().as_of
    }

    /// The day of the last commit that is seen, by which policy judges the records. The same on every node, whatever its clock says.
    pub(crate) fn day(&self) -> CalendarDate {
        CalendarDate::in_viet_nam(Timestamp(self.as_of().commit_time_ms))
    }

    /// The administrative units, by the list of that day.
    pub(crate) fn units(&self) -> Result<UnitsOn<'_>, ErrorDetail> {
        let Opened { view, fault, .. } = self.0.view();
        let units = view.units();
        let units = units.map_err(|unread| errors::view_detail(fault, unread))?;
        Ok(units.on(self.day()))
    }

    fn as_of_with(&self, staleness: Option<Duration>) -> AsOf {
        AsOf {
            staleness_ms: staleness.map(milliseconds),
            ..self.as_of().clone()
        }
    }

    /// Reads on the snapshot.
    pub(crate) fn read<T>(
        &self,
        read: impl FnOnce(&ReadView) -> Result<T, ViewFault>,
    ) -> Result<T, ErrorDetail> {
        let Opened { view, fault, .. } = self.0.view();
        // `map_err` and its closure would be compiled for each caller.
        match read(view) {
            Ok(found) => Ok(found),
            Err(unread) => Err(errors::view_detail(fault, unread)),
        }
    }
}

/// Why a read was refused, in public words.
fn refusal_detail(refusal: ReadRefusal<ErrorDetail>) -> ErrorDetail {
    match refusal {
        ReadRefusal::TooStale { stale, barrier } => {
            let mut detail = stale_detail(stale);
            if let Some(cause) = barrier {
                detail.message = format!("{}; {}", detail.message, barrier_detail(&cause).message);
            }
            detail
        }
        ReadRefusal::AheadOfCluster { .. } | ReadRefusal::TermUnknown => {
            let text = "the session token names a write that this cluster does not have";
            ErrorDetail::new(Code::TokenAhead, text)
        }
        ReadRefusal::Barrier(error) => barrier_detail(&error),
        ReadRefusal::Fault(detail) => detail,
    }
}

fn stale_detail(stale: TooStale) -> ErrorDetail {
    ErrorDetail::new(Code::TooStale, stale.to_string()).with_retry_after(STALE_RETRY)
}

/// Rounded up: a bound may be too wide, never too narrow.
fn milliseconds(bound: Duration) -> u64 {
    u64::try_from(bound.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
}

fn token_detail(fault: TokenFault) -> ErrorDetail {
    let code = match fault {
        TokenFault::Malformed => Code::TokenMalformed,
        TokenFault::OtherCluster | TokenFault::OtherIncarnation => Code::TokenOtherHistory,
    };
    ErrorDetail::new(code, fault.to_string())
}

/// The error's own text names log positions and network errors, so it is only logged.
pub(crate) fn barrier_detail(error: &BarrierError) -> ErrorDetail {
    tracing::debug!(%error, "no read barrier");
    match error {
        BarrierError::Unconfirmed(_) => {
            let text = "no leader confirms that this node's data is current";
            ErrorDetail::new(Code::NoLeader, text).with_retry_after(STALE_RETRY * 2)
        }
        BarrierError::Behind { .. } => {
            let text = "this node has not caught up with the latest writes";
            ErrorDetail::new(Code::TooStale, text).with_retry_after(STALE_RETRY)
        }
        BarrierError::Overloaded => {
            let text = "too many reads are waiting for the leader";
            ErrorDetail::new(Code::Overloaded, text).with_retry_after(STALE_RETRY)
        }
        BarrierError::Stopped => ErrorDetail::new(Code::ShuttingDown, "this node is stopping"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caller_widens_only_the_default_bound() {
        let within = |seconds| ReadLevel::Within(Duration::from_secs(seconds));
        let (any, latest) = (ReadLevel::Any, ReadLevel::Linearizable);
        let token = ReadLevel::After(Position::default());
        let stated = [any, token, within(5), within(600), latest];
        let minute = Freshness::AtMost(Duration::from_secs(60));
        for (freshness, expected) in [
            (Freshness::Any, stated),
            (
                Freshness::Vouches,
                [within(30), within(30), within(5), within(600), latest],
            ),
            (
                minute,
                [within(60), within(60), within(5), within(60), latest],
            ),
            (Freshness::Current, [latest; 5]),
        ] {
            assert_eq!(stated.map(|it| required(freshness, it)), expected);
        }
    }

    #[test]
    fn a_refused_read_names_no_barrier_position_or_system_error() {
        let unconfirmed = BarrierError::Unconfirmed("reset (os error 104)".to_owned());
        for refusal in [
            ReadRefusal::Barrier(unconfirmed.clone()),
            ReadRefusal::Barrier(BarrierError::Behind {
                applied: 104,
                barrier: 105,
            }),
            ReadRefusal::Barrier(BarrierError::Overloaded),
            ReadRefusal::AheadOfCluster {
                wanted: 105,
                reached: 104,
            },
            ReadRefusal::TooStale {
                stale: TooStale {
                    staleness: None,
                    bound: Duration::ZERO,
                },
                barrier: Some(unconfirmed),
            },
        ] {
            let text = refusal_detail(refusal).message;
            assert!(!text.contains("barrier") && !text.contains("104"), "{text}");
        }
    }
}
