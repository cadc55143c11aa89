//! Lists and looks up queued commands.

use std::time::Duration;

use banyan_domain::law::policy::Denial;
use banyan_domain::outbox::{Tracking, sees};
use banyan_domain::values::FaultReason;
use banyan_domain::{AreaCode, Role, fold};
use banyan_outbox::{Item, Refusal};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail, OutboxReason, OutboxState};

use super::viewer::{Viewer, decided_at};
use super::{members, queue, require_enabled};
use crate::pipeline::access_log::{Logged, Purpose};
use crate::pipeline::consistency::barrier_detail;
use crate::pipeline::long_work::Size;
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

const PAGE_MAX: usize = 1_000;
/// How long a look-up waits for the replica to apply an item's outcome.
const REPLICA_WAIT: Duration = Duration::from_secs(2);

/// Works at any feature level, because a restore can leave items beside an older replica.
pub(crate) async fn list_outbox(
    service: &Service,
    context: &CallContext,
    request: &v1::ListOutboxRequest,
) -> Result<Logged<v1::ListOutboxResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let limit = faults.limit("limit", request.limit, 100, PAGE_MAX);
    let state = |code: &i32| match OutboxState::try_from(*code) {
        Ok(OutboxState::Unspecified) | Err(_) => Err(FaultReason::from("has an unknown state")),
        Ok(state) => Ok(state),
    };
    let states = faults.take("states", request.states.iter().map(state).collect());
    let mut states: Vec<_> = faults.none(states)?.unwrap_or_default();
    states.sort_unstable();
    states.dedup();
    let (visible, after) = (scope(service, context, None)?, request.after);
    let (items, next) =
        queue::with(service, move |it| it.list(&states, after, limit, visible)).await?;
    let mut viewer = Viewer::new(service, context)?;
    let size = Size::Records(items.len());
    let show =
        || -> Result<Vec<_>, ErrorDetail> { items.iter().map(|it| viewer.item(it)).collect() };
    let shown = service.compute(context.actor(), size, show).await?;
    let mut nodes = Vec::new();
    if request.all_nodes && context.actor().role.area().is_none() {
        let within = members::ASK_TIMEOUT.min(context.remaining() / 2);
        nodes = Box::pin(members::list(service, within)).await;
    }
    let response = v1::ListOutboxResponse {
        nodes,
        items: shown,
        next,
        status: Some(service.outbox_status(Some(context.actor()))),
    };
    Ok(viewer.log("ListOutbox", None).await?.with(response))
}

pub(crate) async fn get_outbox_item(
    service: &Service,
    context: &CallContext,
    request: &v1::GetOutboxItemRequest,
) -> Result<Logged<v1::GetOutboxItemResponse>, ErrorDetail> {
    let tracking = parse_tracking(&request.tracking)?;
    if request.slip && context.actor().role == Role::Operator {
        return Err(denied(context.actor(), Denial::Role));
    }
    let local = find(service, context, tracking).await?;
    let mut viewer = Viewer::new(service, context)?;
    let (mut item, receipt) = if let Some(local) = local {
        let mut item = viewer.item(&local)?;
        item.command = (!viewer.is_operator()).then(|| local.command());
        viewer.add_same_paper(&mut item, &local)?;
        (item, viewer.receipt_of(&local)?)
    } else {
        require_enabled(service)?;
        let receipt = viewer.receipt(tracking)?.ok_or_else(|| unknown(service))?;
        (viewer.decided(tracking, &receipt)?, Some(receipt))
    };
    if let Some(receipt) = receipt {
        viewer.add_candidates(&mut item, &receipt)?;
    }
    let mut response = v1::GetOutboxItemResponse::default();
    if request.slip {
        if item.is_given_up() {
            return Err(ErrorDetail::new(
                Code::OutboxItemState,
                "a withdrawn item has no slip",
            ));
        }
        let signer = service.document_signer().await?;
        let print = || crate::documents::slip(service, &signer, &item);
        let (code, pdf) = service.read_apart(context, print).await?;
        (response.slip_code, response.slip_pdf) = (code, pdf.into());
    }
    response.item = Some(item);
    Ok(viewer.log("GetOutboxItem", None).await?.with(response))
}

/// A page of the work queue of items that need review.
pub(crate) struct Tasks {
    pub(crate) unit: Option<AreaCode>,
    pub(crate) search: String,
    pub(crate) after: u64,
    pub(crate) limit: usize,
}

impl Tasks {
    pub(crate) fn count(
        &self,
        service: &Service,
        context: &CallContext,
    ) -> Result<u64, ErrorDetail> {
        Ok(service
            .outbox
            .status(scope(service, context, self.unit)?)
            .needs_review)
    }

    /// Returns the access record, the items, and the `after` of the next page or 0.
    pub(crate) async fn list(
        self,
        service: &Service,
        context: &CallContext,
        purpose: Purpose,
    ) -> Result<(Logged<()>, Vec<v1::OutboxItem>, u64), ErrorDetail> {
        let Self {
            unit,
            search,
            after,
            limit,
        } = self;
        let visible = scope(service, context, unit)?;
        let examined = if search.is_empty() { limit } else { PAGE_MAX };
        let (items, mut next) = queue::with(service, move |it| {
            it.list(&[OutboxState::NeedsReview], after, examined, visible)
        })
        .await?;
        let (tracking, name) = (Tracking::parse(&search).ok(), fold(&search));
        let (mut viewer, mut shown) = (Viewer::new(service, context)?, Vec::new());
        for item in &items {
            if shown.len() == limit {
                next = item.stored.sequence - 1;
                break;
            }
            if tracking == Some(item.tracking()) || fold(&viewer.name(item)?).contains(&name) {
                shown.push(viewer.item(item)?);
            }
        }
        Ok((viewer.log("ListWork", purpose).await?, shown, next))
    }
}

/// Selects the areas that the caller sees within `unit`.
pub(super) fn scope(
    service: &Service,
    context: &CallContext,
    unit: Option<AreaCode>,
) -> Result<impl Fn(AreaCode) -> bool + use<>, ErrorDetail> {
    let (units, actor) = (service.units()?, context.actor().clone());
    Ok(move |area| {
        sees(units.list(), &actor, area) && unit.is_none_or(|it| units.list().is_within(area, it))
    })
}

pub(super) fn parse_tracking(text: &str) -> Result<Tracking, ErrorDetail> {
    Tracking::parse(text).map_err(|fault| ErrorDetail::invalid_fields(&[fault.at("tracking")]))
}

/// Finds and authorises a local item. The leader's reply can arrive before the log entry, so this
/// waits briefly for the replica. Only a probable duplicate cannot be reviewed without it.
pub(super) async fn find(
    service: &Service,
    context: &CallContext,
    tracking: Tracking,
) -> Result<Option<Item>, ErrorDetail> {
    let Some(item) = queue::with(service, move |it| it.get(tracking)).await? else {
        return Ok(None);
    };
    Viewer::new(service, context)?.authorise(&item.queued.officer)?;
    if let Some(index) = decided_at(service, &item) {
        let within = REPLICA_WAIT.min(context.remaining() / 2);
        let applied = service.consensus.applied(index, within).await;
        if item.stored.reason() == OutboxReason::ProbableDuplicate {
            applied.map_err(|error| barrier_detail(&error))?;
        }
    }
    Ok(Some(item))
}

fn unknown(service: &Service) -> ErrorDetail {
    let rest = match service.is_cut_off() {
        true => "this node is cut off, so it may have missed the decision",
        false => "it may still wait on the node that took it in",
    };
    ErrorDetail::new(
        Code::OutboxItemNotFound,
        format!("{}; {rest}", Refusal::NotFound),
    )
}
