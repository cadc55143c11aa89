//! Turns this node's open items into the pages of a file.

use banyan_domain::outbox::Tracking;
use banyan_outbox::BATCH_ITEMS_MAX;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail, OutboxFilePage, OutboxPageContent};
use bytes::Bytes;

use super::{queue, require_space, sealing};
use crate::pipeline::long_work::Size;
use crate::{CallContext, Service};

pub(super) const NO_KEYS: &str = "this node has no voter's key to encrypt to; it must be connected once after the upgrade to 0.5 is finalized";

pub(crate) async fn export_outbox(
    service: &Service,
    _: &CallContext,
    request: &v1::ExportOutboxRequest,
) -> Result<v1::ExportOutboxResponse, ErrorDetail> {
    let page = Some(page(service, request.after).await?);
    Ok(v1::ExportOutboxResponse { page })
}

/// The page that follows a sequence number.
pub(super) async fn page(service: &Service, after: u64) -> Result<OutboxFilePage, ErrorDetail> {
    let readers = service.outbox_readers();
    if readers.is_empty() {
        return Err(ErrorDetail::new(Code::FeatureNotEnabled, NO_KEYS));
    }
    require_space(service)?;
    let exported = queue::with(service, move |it| it.export(after, BATCH_ITEMS_MAX)).await?;
    let last = exported.items.last();
    let content = OutboxPageContent {
        cluster: service.facts.topology.cluster().to_owned(),
        node: service.facts.name.clone(),
        exported_ms: service.clock.now_ms(),
        after,
        last: last.map_or(after, |it| it.stored.sequence),
        has_more: exported.has_more,
        count: exported.items.len() as u32,
        witness: last.map_or_default(|it| witness(it.tracking())),
        ..OutboxPageContent::default()
    };
    let size = Size::Records(exported.items.len());
    let seal = || sealing::seal(service, content, exported.items, &readers);
    service.long_work.run("outboxes", size, seal).await
}

pub(super) fn witness(tracking: Tracking) -> Bytes {
    let hash = blake3::derive_key(
        "banyan outbox file witness",
        tracking.to_string().as_bytes(),
    );
    hash.to_vec().into()
}
