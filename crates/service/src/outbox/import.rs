//! Decides the items of a file as if their node had sent them.
//!
//! The leader then keeps them in its own outbox until it can hand them over, so that those which
//! need review outlast the node that took them in.

use banyan_domain::engine::Feature;
use banyan_domain::{FeatureLevel, Timestamp};
use banyan_outbox::{Import, Item};
use banyan_wire::errors::Code;
use banyan_wire::record::outbox::is_open;
use banyan_wire::v1::{self, ErrorDetail};

use super::sealing::{self, Opened};
use super::{queue, require_writable, vouch};
use crate::cluster::upgrade::{check_enabled, confirmed_progress};
use crate::pipeline::trust::speaks_for;
use crate::{CallContext, Service};

pub(crate) async fn import_outbox(
    service: &Service,
    context: &CallContext,
    request: &v1::ImportOutboxRequest,
) -> Result<v1::ImportOutboxResponse, ErrorDetail> {
    let level = confirmed_progress(service, context).await?.level;
    check_enabled(FeatureLevel(level), Feature::OutboxFiles.level())?;
    require_writable(service)?;
    let page = request.page.clone().unwrap_or_default();
    let Opened {
        signer,
        is_signer_revoked,
        items,
    } = Box::pin(sealing::open(service, &page, context.remaining() / 4)).await?;
    let units = service.units()?;
    let is_trusted = |item: &Item| {
        let actors = [&item.envelope.actor, &item.queued.officer];
        is_open(&item.stored)
            && actors
                .iter()
                .all(|it| speaks_for(service, units.list(), signer, it))
    };
    let (items, untrusted): (Vec<_>, Vec<_>) = items.into_iter().partition(is_trusted);
    let now = Timestamp(service.clock.now_ms());
    let mut import = service.read_local(|view| Import::new(items, view, now))?;
    if is_signer_revoked {
        let text = "imported from a node whose certificate is revoked; check the paper and retry";
        let cause = ErrorDetail::new(Code::OutboxItemState, text);
        import.hold_for_review(&cause.because("outbox.revoked_node", &[]), now);
    }
    let (mut batch, mut decided) = (import.request(), 0);
    if !request.dry_run && !batch.items.is_empty() {
        batch.timeout_ms = context.remaining().as_millis() as u32;
        decided = import.settle(Box::pin(vouch::decide(service, signer, &batch)).await?, now);
    }
    let items = import.into_items();
    let response = v1::ImportOutboxResponse {
        items: items.iter().map(|it| it.to_wire().into()).collect(),
        keeper: service.facts.name.clone(),
        decided: decided as u32,
        untrusted: untrusted
            .iter()
            .map(|it| it.tracking().to_string())
            .collect(),
        is_signer_revoked,
    };
    if !request.dry_run && !items.is_empty() {
        let held_for = if signer == service.facts.id {
            0
        } else {
            signer.get()
        };
        let kept = queue::with(service, move |it| it.adopt(items, held_for)).await;
        kept.map_err(ErrorDetail::with_outcome_unknown)?;
        let operator = context.actor().principal.as_str();
        tracing::info!(
            operator,
            node = signer.get(),
            decided,
            "imported a page of an outbox"
        );
    }
    Ok(response)
}
