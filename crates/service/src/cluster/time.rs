//! Guards the registry's time against a jump of all voters' clocks (ADR 0062).

use std::time::Duration;

use banyan_consensus::{ClockVerdict, ProposeError};
use banyan_domain::values::Fault;
use banyan_domain::values::limits::{KEY_AHEAD_MAX_MS, KEY_WINDOW_MS};
use banyan_domain::{Envelope, FeatureLevel, Features, Timestamp, View as _};
use banyan_storage::{Rewind, TimeChange};
use banyan_wire::errors::Code;
use banyan_wire::v1::{ErrorDetail, SetTimeRequest, SetTimeResponse};

use super::upgrade::{check_enabled, confirmed_progress};
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::pipeline::errors;
use crate::{CallContext, Service};

const HOUR_MS: i64 = 3_600_000;
/// The time of an idle cluster is advanced when it is this old.
const IDLE_MAX_MS: i64 = 24 * HOUR_MS;
/// A larger step forwards needs confirmation.
const JUMP_MAX_MS: i64 = 7 * 24 * HOUR_MS;
const VIET_NAM_OFFSET_MS: i64 = 7 * HOUR_MS;
const TRACK_PERIOD: Duration = Duration::from_secs(60);
const RETRY: Duration = Duration::from_secs(1);

/// The registry's time beside this machine's own clock, with which a leader stamps entries.
#[derive(Clone, Copy)]
pub(crate) struct Times {
    registry: i64,
    clock: i64,
}

impl Times {
    pub(crate) fn of(service: &Service) -> Self {
        let applied = service.stores.state.applied();
        Self {
            registry: applied.map_or(0, |applied| applied.time.get()),
            clock: service.consensus.cluster_clock().local().get(),
        }
    }

    /// Whether new records get a date in the future.
    pub(crate) fn registry_ahead(self) -> bool {
        self.registry - self.clock > KEY_AHEAD_MAX_MS
    }

    /// Whether all writes are refused until an operator acts.
    pub(crate) fn blocks_writes(self, service: &Service) -> bool {
        self.registry - self.clock > KEY_WINDOW_MS || (self.jumped() && is_tracked(service))
    }

    pub(crate) fn describe(self) -> String {
        let (clock, registry) = (text(self.clock), text(self.registry));
        format!("the clock shows {clock} and the registry's time is {registry}")
    }

    fn jumped(self) -> bool {
        self.registry != 0 && self.clock - self.registry > JUMP_MAX_MS
    }
}

/// Refuses commands that would move the time too far, or whose keys would all be expired.
pub(crate) fn require_confirmed(
    service: &Service,
    envelopes: &[Envelope],
) -> Result<(), ErrorDetail> {
    let times = Times::of(service);
    // Where the time is not tracked, a long pause is normal, and a client's clock confirms it.
    let recent = |envelope: &Envelope| {
        envelope.key.is_dated() && times.clock - envelope.key.made().get() <= JUMP_MAX_MS
    };
    if !times.blocks_writes(service) && (!times.jumped() || envelopes.iter().any(recent)) {
        return Ok(());
    }
    require_agreed_clock(service)?;
    Err(ErrorDetail::new(Code::TimeUnconfirmed, times.describe()).with_retry_after(RETRY))
}

/// Gives a new cluster its first time, so that its first write is guarded too.
pub(super) async fn start(service: &Service, context: &CallContext) -> Result<(), ErrorDetail> {
    if Times::of(service).registry != 0 || !can_set(service) {
        return Ok(());
    }
    // After a restart, the time may be in the log and not yet in the state.
    confirmed_progress(service, context).await?;
    let times = Times::of(service);
    if times.registry != 0 {
        return Ok(());
    }
    propose(service, times, None, context.remaining()).await
}

impl Service {
    /// Advances the time of an idle cluster, so that idleness is not taken for a clock jump. The
    /// `time` job does this every minute.
    pub async fn track_time(&self) {
        if let Err(error) = advance(self).await {
            tracing::warn!(code = error.code, "cannot advance the registry's time");
        }
    }
}

pub(crate) fn job() -> Job {
    Job::new(
        "time",
        Placement::Leader,
        TRACK_PERIOD,
        || (),
        |(), run| {
            Box::pin(async move {
                advance(run.service).await.map_err(|it| it.message)?;
                Ok(Outcome::Done)
            })
        },
    )
}

async fn advance(service: &Service) -> Result<(), ErrorDetail> {
    let times = Times::of(service);
    let due = times.clock - times.registry > IDLE_MAX_MS || !is_tracked(service);
    if due
        && times.registry != 0
        && !times.jumped()
        && can_set(service)
        && require_agreed_clock(service).is_ok()
    {
        propose(service, times, None, RETRY).await?;
    }
    Ok(())
}

pub(crate) async fn set_time(
    service: &Service,
    context: &CallContext,
    request: &SetTimeRequest,
) -> Result<SetTimeResponse, ErrorDetail> {
    let level = confirmed_progress(service, context).await?.level;
    check_enabled(FeatureLevel(level), FeatureLevel::RELEASE_0_2)?;
    let times = Times::of(service);
    require_agreed_clock(service)?;
    let is_today = |time| text(time).split('T').next() == Some(request.today.as_str());
    if !is_today(times.clock) && !is_today(times.clock + VIET_NAM_OFFSET_MS) {
        let clock = text(times.clock);
        return Err(refusal(format!(
            "must be the leader's date as YYYY-MM-DD, and its clock shows {clock}"
        )));
    }
    let rewind = if times.registry_ahead() {
        Some(plan_rewind(service, context, times).await?)
    } else {
        None
    };
    if !request.dry_run {
        propose(service, times, rewind, context.remaining()).await?;
        if Times::of(service).registry_ahead() {
            let text = "the registry's time changed during the call";
            return Err(ErrorDetail::new(Code::TimeUnconfirmed, text));
        }
        let operator = context.actor().principal.as_str();
        let (from, to) = (text(times.registry), text(times.clock));
        tracing::warn!(operator, from, to, "the registry's time was set");
    }
    Ok(SetTimeResponse {
        before_ms: times.registry,
        after_ms: rewind.map_or(times.clock.max(times.registry), |_| times.clock),
        key_floor_ms: rewind.map_or(0, |rewind| rewind.key_floor.get()),
    })
}

async fn plan_rewind(
    service: &Service,
    context: &CallContext,
    times: Times,
) -> Result<Rewind, ErrorDetail> {
    let plan = || service.read_local(|view| view.plan_rewind(Timestamp(times.clock)));
    let rewind = service.read_apart(context, plan).await?;
    if rewind.key_floor.get() - times.clock > KEY_AHEAD_MAX_MS {
        return Err(refusal(format!(
            "is too early: the outcome of a key dated {} has expired, so a retry could apply its \
             command twice",
            text(rewind.key_floor.get() - 1)
        )));
    }
    Ok(rewind)
}

async fn propose(
    service: &Service,
    times: Times,
    rewind: Option<Rewind>,
    within: Duration,
) -> Result<(), ErrorDetail> {
    let change = TimeChange {
        time: Timestamp(times.clock),
        incarnation: service.consensus.incarnation(),
        rewind,
    };
    let applied = service.consensus.set_time(change, within).await;
    applied.map_err(|error| errors::propose_detail(&error))
}

fn require_agreed_clock(service: &Service) -> Result<(), ErrorDetail> {
    let consensus = &service.consensus;
    let error = if !consensus.leads() {
        ProposeError::NotLeader {
            leader: consensus.leader(),
        }
    } else if consensus.clock_verdict() != ClockVerdict::Agreed {
        ProposeError::ClockSkewed { retry_after: RETRY }
    } else {
        return Ok(());
    };
    Err(errors::propose_detail(&error))
}

/// Whether leaders have kept the time current. They have not at the first feature level, or just
/// after an upgrade, an offline import, a restore or a recovery.
fn is_tracked(service: &Service) -> bool {
    features(service).is_none_or(|it| it.time.incarnation == service.consensus.incarnation())
}

fn can_set(service: &Service) -> bool {
    service.consensus.leads()
        && features(service).is_some_and(|it| it.level >= FeatureLevel::RELEASE_0_2)
}

/// `None` after a logged failure, which neither sets the time nor waives its check.
fn features(service: &Service) -> Option<Features> {
    service.read_local(|view| view.features()).ok()
}

fn refusal(rule: String) -> ErrorDetail {
    ErrorDetail::invalid_fields(&[Fault::new("today", rule)])
}

fn text(time_ms: i64) -> String {
    banyan_wire::json::timestamp(time_ms).unwrap_or_default()
}
