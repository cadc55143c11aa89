//! Opens a snapshot at the requested consistency level and reports its staleness.
//!
//! What is fresh enough is decided in `banyan_consensus`, which opens the snapshot and checks the bound.

use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::{BarrierError, ReadLevel, ReadRefusal, Snapshots, TooStale};
use banyan_domain::{CalendarDate, Position, Timestamp, UnitsOn, View as _, ViewFault};
use banyan_storage::{FaultCell, ReadView};
use banyan_wire::errors::Code;
use banyan_wire::token::{Token, TokenFault};
use banyan_wire::v1::consistency::Level;
use banyan_wire::v1::{AsOf, Consistency, ErrorDetail, Linearizable};
use futures::FutureExt as _;

use super::errors;
use crate::{CallContext, ServiceParts};

/// A reader that was too late waits this long: a barrier is taken and applied well within it.
const STALE_RETRY: Duration = Duration::from_millis(100);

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

impl ServiceParts {
    /// A snapshot of this node's state that holds what the read asks for, within the caller's time.
    ///
    /// # Errors
    /// The refusal: too stale, a token that is ahead or of another history, no leader that a quorum confirms.
    pub(crate) async fn open_reading(
        &self,
        context: &CallContext,
        consistency: Option<&Consistency>,
    ) -> Result<ReadSnapshot, ErrorDetail> {
        let incarnation = self.consensus.incarnation();
        let level = self.level(consistency)?;
        let state = State(self);
        let open = || {
            self.consensus
                .open_reading(level, context.remaining(), &state)
        };
        // Most reads need no barrier, and their futures should not carry the room for one.
        let at_once = (level == ReadLevel::Any).then(|| open().now_or_never());
        let opened = match at_once.flatten() {
            Some(opened) => opened,
            None => Box::pin(open()).await,
        };
        let opened = opened.map(ReadSnapshot).map_err(refusal_detail)?;
        if self.consensus.incarnation() != incarnation {
            // The cluster was begun anew in the entries that were waited for: the token is of the history before.
            self.level(consistency)?;
        }
        Ok(opened)
    }

    /// A snapshot that includes every acknowledged write.
    pub(crate) async fn open_latest(
        &self,
        context: &CallContext,
    ) -> Result<ReadSnapshot, ErrorDetail> {
        let level = Some(Level::Linearizable(Linearizable {}));
        self.open_reading(
            context,
            Some(&Consistency {
                level,
                forward: false,
            }),
        )
        .await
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
        read(view).map_err(|unread| errors::view_detail(fault, unread))
    }
}

/// Why a read was refused, in public words.
fn refusal_detail(refusal: ReadRefusal<ErrorDetail>) -> ErrorDetail {
    match refusal {
        ReadRefusal::TooStale { stale, barrier } => {
            let mut detail = stale_detail(stale);
            if let Some(cause) = barrier {
                detail.message = format!("{}; {cause}", detail.message);
            }
            detail
        }
        ReadRefusal::AheadOfCluster { wanted, reached } => {
            let text = format!(
                "the session token is at position {wanted}, but the cluster is only at {reached}"
            );
            ErrorDetail::new(Code::TokenAhead, text)
        }
        ReadRefusal::TermUnknown => {
            let text = "the session token's term is newer than the log term at its index";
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

pub(crate) fn barrier_detail(error: &BarrierError) -> ErrorDetail {
    let text = error.to_string();
    match error {
        BarrierError::Unconfirmed(_) => {
            ErrorDetail::new(Code::NoLeader, text).with_retry_after(STALE_RETRY * 2)
        }
        BarrierError::Behind { .. } => {
            ErrorDetail::new(Code::TooStale, text).with_retry_after(STALE_RETRY)
        }
        BarrierError::Overloaded => {
            ErrorDetail::new(Code::Overloaded, text).with_retry_after(STALE_RETRY)
        }
        BarrierError::Stopped => ErrorDetail::new(Code::ShuttingDown, text),
    }
}
