//! The state and backlog of subscriptions.

use banyan_domain::{ReformNumber, Role, View as _, ViewFault};
use banyan_storage::{ReadView, Series};
use banyan_wire::internal_v1::StoredSubscription;
use banyan_wire::v1::{self, ErrorDetail};

use super::cursor::{self, Position};
use super::owner::lapse;
use super::update::open_at_leader;
use crate::pipeline::long_work::Size;
use crate::{CallContext, Service};

pub(crate) async fn list_subscriptions(
    service: &Service,
    context: &CallContext,
    _: &v1::ListSubscriptionsRequest,
) -> Result<v1::ListSubscriptionsResponse, ErrorDetail> {
    let sees_all = matches!(context.actor().role, Role::Centre | Role::Auditor);
    let reading = open_at_leader(service, context).await?;
    let mut visible = reading.read(|view| view.subscriptions())?;
    visible.retain(|it| sees_all || it.name().organisation == context.organisation());
    let size = Size::Records(visible.len());
    let list = || {
        reading.read(|view| {
            Ok(v1::ListSubscriptionsResponse {
                subscriptions: visible
                    .iter()
                    .map(|it| describe(service, view, it))
                    .collect::<Result<_, _>>()?,
                topics: view.topics(context.organisation())?,
            })
        })
    };
    service.compute(context.actor(), size, list).await
}

/// The parked events that the subscription's progress has passed.
fn passed(it: &StoredSubscription) -> Vec<u64> {
    let parked = it.parked.iter().copied();
    parked
        .filter(|sequence| *sequence <= it.delivered)
        .collect()
}

/// The number of events that are not delivered, including parked ones, and the age of the oldest
/// in seconds.
pub(super) fn backlog(
    service: &Service,
    view: &ReadView,
    it: &StoredSubscription,
) -> Result<(u64, u64), ViewFault> {
    let (topic, parked) = (it.topic(), passed(it));
    let next = parked.iter().copied().min().unwrap_or(it.delivered + 1);
    let reserved = match topic {
        Some(_) => Default::default(),
        None => view.reserved(Series::Events)?,
    };
    let head = view.feed_head(topic.as_ref())?.unwrap_or(0);
    let oldest_ms = match &topic {
        Some(topic) => view.topic_message(topic, next)?.map(|it| it.time_ms),
        None => cursor::event(view, reserved.at_or_after(next))?.map(|it| it.time.get()),
    };
    // The records that have still to be compared stand for a reform's events.
    let (mut records, mut oldest_ms) = (0, oldest_ms);
    if let Some(units) = it.units.filter(|it| it.from != it.to) {
        records = view
            .counters()?
            .next_person
            .saturating_sub(units.person + 1);
        let index = view.reform_index(ReformNumber(units.to))?.unwrap_or(0);
        let entered = view.audit_from(index, 0, 1)?.pop().map(|it| it.time);
        let since = view.units()?.reforms().get(units.to as usize - 1);
        let began = entered.max(since.map(|it| it.midnight_in_viet_nam()));
        oldest_ms = oldest_ms.into_iter().chain(began.map(|it| it.get())).min();
    }
    let waiting = reserved
        .used_through(head)
        .saturating_sub(reserved.used_through(it.delivered));
    let seconds = oldest_ms
        .and_then(|then| u64::try_from((service.clock.now_ms() - then) / 1_000).ok())
        .unwrap_or(0);
    Ok((waiting + records + parked.len() as u64, seconds))
}

/// A subscription with its replicated progress and this node's last error.
pub(super) fn describe(
    service: &Service,
    view: &ReadView,
    it: &StoredSubscription,
) -> Result<v1::Subscription, ViewFault> {
    let (backlog, backlog_seconds) = backlog(service, view, it)?;
    let position = passed(it)
        .into_iter()
        .min()
        .map_or(Position::of(it), |first| Position {
            sequence: first.saturating_sub(1),
            units: None,
        });
    let lapse = lapse(service, it);
    let (last_error, failing) = service
        .feed
        .progress()
        .get(&it.salt)
        .map(|it| (it.last_error.clone(), it.failing))
        .unwrap_or_default();
    let state = match (it.paused, it.confirmed, last_error.is_empty()) {
        _ if it.held => "held",
        _ if it.gone => "gone",
        _ if lapse.is_some() => "unauthorised",
        (true, ..) => "paused",
        (_, false, _) => "unconfirmed",
        (.., false) => "failing",
        _ => "active",
    };
    Ok(v1::Subscription {
        organisation: it.name().organisation.clone(),
        id: it.name().id.clone(),
        webhook: it.webhook.clone().map(|mut it| {
            if it.on_reject.is_empty() && it.topic.is_empty() {
                it.on_reject = "retry".into();
            }
            it
        }),
        owner: it.owner.clone(),
        state: state.into(),
        secret_version: it.secret_version,
        delivered: it.delivered,
        backlog,
        backlog_seconds,
        last_error: lapse.unwrap_or(last_error),
        resume_by_ms: it.resume_by_ms,
        failing: if it.paused { 0 } else { failing },
        parked: it.parked.clone(),
        cursor: match it.topic() {
            Some(_) => String::new(),
            None => position.text(view, position.event(view)?.as_ref(), |_, _| Ok(true))?,
        },
    })
}
