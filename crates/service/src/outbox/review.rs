//! Retries and withdraws items. Both work while the node is cut off.

use std::time::Duration;

use banyan_domain::law::policy::Denial;
use banyan_domain::{IdempotencyKey, Reason, Timestamp};
use banyan_outbox::{Item, Refusal, Reviewer};
use banyan_wire::v1::{self, ErrorDetail};
use tokio::time::Instant;

use super::read::{find, parse_tracking};
use super::viewer::Viewer;
use super::{queue, require_officer};
use crate::pipeline::access_log::Logged;
use crate::pipeline::redaction::denied;
use crate::{CallContext, Service};

const CONFIRM_WAIT: Duration = Duration::from_secs(5);
const CONFIRM_POLL: Duration = Duration::from_millis(50);

pub(crate) async fn retry_outbox_item(
    service: &Service,
    context: &CallContext,
    request: &v1::RetryOutboxItemRequest,
) -> Result<Logged<v1::RetryOutboxItemResponse>, ErrorDetail> {
    let (item, reviewer) = begin(service, context, &request.tracking).await?;
    require_officer(service, context.actor())?;
    let receipt = Viewer::new(service, context)?.receipt_of(&item)?;
    let dismissed = request
        .not_duplicate
        .then(|| receipt.map(|it| it.candidates).unwrap_or_default());
    let (tracking, attempt) = (item.tracking(), request.attempt);
    let item = queue::change(service, move |it| {
        it.retry(tracking, reviewer, attempt, dismissed.as_deref())
    })
    .await?;
    let response = |item| v1::RetryOutboxItemResponse { item };
    finish(service, context, "RetryOutboxItem", &item, response).await
}

pub(crate) async fn withdraw_outbox_item(
    service: &Service,
    context: &CallContext,
    request: &v1::WithdrawOutboxItemRequest,
) -> Result<Logged<v1::WithdrawOutboxItemResponse>, ErrorDetail> {
    let reason = Reason::new(&request.reason)
        .map_err(|fault| ErrorDetail::invalid_fields(&[fault.at("reason")]))?;
    let (item, reviewer) = begin(service, context, &request.tracking).await?;
    // A reform can move a ward to another province. Its office must still be able to close the item.
    if item.stored.reason() != v1::OutboxReason::Refused {
        require_officer(service, context.actor())?;
    }
    let tracking = item.tracking();
    let item = queue::change(service, move |it| it.withdraw(tracking, reviewer, &reason)).await?;
    let item = confirmed(service, context, item)
        .await
        .map_err(ErrorDetail::with_outcome_unknown)?;
    if item.state() == v1::OutboxState::Accepted {
        return Err(Refusal::Accepted.into());
    }
    let response = |item| v1::WithdrawOutboxItemResponse { item };
    finish(service, context, "WithdrawOutboxItem", &item, response).await
}

/// Gives the centre a moment to decide the withdrawal of an exported item.
async fn confirmed(
    service: &Service,
    context: &CallContext,
    mut item: Item,
) -> Result<Item, ErrorDetail> {
    let (tracking, until) = (
        item.tracking(),
        Instant::now() + CONFIRM_WAIT.min(context.remaining() / 2),
    );
    while item.state() == v1::OutboxState::Waiting
        && !service.is_cut_off()
        && Instant::now() < until
    {
        tokio::time::sleep(CONFIRM_POLL).await;
        item = queue::with(service, move |it| it.get(tracking))
            .await?
            .unwrap_or(item);
    }
    Ok(item)
}

/// The node will vouch for the reviewer, so that must be a registrar.
async fn begin(
    service: &Service,
    context: &CallContext,
    tracking: &str,
) -> Result<(Item, Reviewer), ErrorDetail> {
    let tracking = parse_tracking(tracking)?;
    let actor = service.recorded_actor(context)?;
    if actor.role.area().is_none() {
        return Err(denied(&actor, Denial::Role));
    }
    let item = find(service, context, tracking).await?;
    let (now, random) = (Timestamp(service.clock.now_ms()), service.scan_id().0);
    let reviewer = Reviewer {
        actor,
        certificate: context.caller.chain(),
        key: IdempotencyKey::new(now, std::array::from_fn(|at| random[at])),
        now,
    };
    Ok((item.ok_or(Refusal::NotFound)?, reviewer))
}

/// The change is stored by now, so a failure must not claim that nothing happened.
async fn finish<T>(
    service: &Service,
    context: &CallContext,
    method: &'static str,
    item: &Item,
    response: impl FnOnce(Option<v1::OutboxItem>) -> T,
) -> Result<Logged<T>, ErrorDetail> {
    let disclosed = async {
        let mut viewer = Viewer::new(service, context)?;
        let item = viewer.item(item)?;
        Ok(viewer.log(method, None).await?.with(response(Some(item))))
    };
    disclosed.await.map_err(ErrorDetail::with_outcome_unknown)
}
