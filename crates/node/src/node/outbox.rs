//! Reads the outbox of a stopped node, and carries it to another. Both block.

use std::path::Path;

use anyhow::ensure;
use banyan_consensus::stored_facts;
use banyan_domain::{CalendarDate, NodeId, Timestamp};
use banyan_service::cluster::site_by_id;
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_service::pipeline::trust::site_speaks_for;
use banyan_storage::{Stores, outbox};
use banyan_wire::internal_v1::StoredOutboxItem;

use super::assembly::STORES_CLOSE_MAX;
use super::error::StartError;
use super::opening::{open_stores, store_options};
use crate::config::NodeConfig;

/// The items in a data directory that this node's current or previous master key opens.
///
/// # Errors
/// It is in use or of another cluster, its key is missing, or it is damaged and `salvage` is false.
pub fn read(
    config: &NodeConfig,
    directory: &Path,
    salvage: bool,
) -> Result<Vec<StoredOutboxItem>, StartError> {
    let read = if salvage {
        outbox::salvage
    } else {
        outbox::read
    };
    Ok(read(
        directory,
        config.topology().cluster(),
        &store_options(config),
    )?)
}

/// Adds items to this node's outbox, and returns those that it lacked.
///
/// # Errors
/// The node runs or has never run, or it could not deliver one of the open items.
pub fn adopt(
    config: &NodeConfig,
    items: Vec<StoredOutboxItem>,
) -> anyhow::Result<Vec<StoredOutboxItem>> {
    let stores = open_stores(config, banyan_storage::FirstStart::Refused)?;
    let adopted =
        deliverable(config, &stores, items).and_then(|it| Ok(stores.outbox().adopt(it)?));
    let closed = stores.closed();
    drop(stores);
    let _ = closed.wait(STORES_CLOSE_MAX);
    adopted
}

/// Leaves out the settled items of other provinces, and refuses their open ones.
fn deliverable(
    config: &NodeConfig,
    stores: &Stores,
    items: Vec<StoredOutboxItem>,
) -> anyhow::Result<Vec<StoredOutboxItem>> {
    let view = stores.state.view()?;
    let today = CalendarDate::in_viet_nam(Timestamp(SystemClock.now_ms()));
    let (units, node) = (view.shared_units()?.on(today), config.node());
    let facts = stored_facts(&stores.state.membership().unwrap_or_default())?;
    let site = site_by_id(&facts, config.topology(), NodeId(node.id().get()));
    let mut own = Vec::new();
    for item in items {
        let queued = outbox::queued(&item)?;
        if site_speaks_for(site.as_ref(), units, &queued.officer) {
            own.push(item);
        } else {
            ensure!(
                !outbox::is_open(&item),
                "{} cannot deliver {}, which is from another province; nothing was adopted. Use a \
                 node of that province. If its units were reformed, let the node catch up first",
                node.name(),
                queued.tracking()
            );
        }
    }
    Ok(own)
}
