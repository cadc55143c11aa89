//! Fault injection for drills. Cut links and slow disks recover after a timeout.

pub(crate) mod lock;
mod programme;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use banyan_domain::NodeId;
use banyan_domain::values::Fault;
use banyan_storage::drill_full_until;
use banyan_wire::errors::Code;
use banyan_wire::v1::{
    CutLinksRequest, CutLinksResponse, DisturbDiskRequest, DisturbDiskResponse, ErrorDetail,
};

use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

/// The longest that links stay cut and a disk slow, in milliseconds.
const FOR_MS_MAX: u64 = 900_000;

/// The longest that a sync is delayed, in milliseconds: a disk that hangs for longer is a dead one.
const SYNC_DELAY_MS_MAX: u64 = 10_000;

/// What drills may do to a node.
pub struct Drills {
    cut_links: bool,
    disturb_disk: bool,
    /// Partition generation, so that an old timer does not heal a newer partition.
    cuts: Arc<Mutex<u64>>,
    /// Disk slowdown generation, used in the same way.
    slowdowns: Arc<Mutex<u64>>,
}

impl Drills {
    /// As the node's configuration has it.
    #[must_use]
    pub fn new(cut_links: bool, disturb_disk: bool) -> Self {
        Self {
            cut_links,
            disturb_disk,
            cuts: Arc::default(),
            slowdowns: Arc::default(),
        }
    }
}

/// Cuts the links to these members for a while, or heals all.
#[expect(
    clippy::disallowed_methods,
    reason = "what heals the links is waited for by nobody: a node that stops has none"
)]
pub(crate) async fn cut_links(
    service: &Service,
    _: &CallContext,
    request: &CutLinksRequest,
) -> Result<CutLinksResponse, ErrorDetail> {
    let links = service
        .consensus
        .links()
        .filter(|_| service.drills.cut_links);
    let links = links.ok_or_else(|| {
        let text = "drills may not cut this node's links: its configuration does not allow it";
        ErrorDetail::new(Code::LinksNotCut, text)
    })?;
    let CutLinksRequest { node_ids, for_ms } = request.clone();
    check_cut(service, &node_ids, for_ms)?;

    let mut cuts = service
        .drills
        .cuts
        .lock()
        .unwrap_or_else(PoisonError::into_inner);
    *cuts += 1;
    let this = *cuts;
    links.cut(node_ids.iter().copied(), node_ids.iter().copied());
    drop(cuts);
    if node_ids.is_empty() {
        tracing::info!("links are whole");
        return Ok(CutLinksResponse {});
    }
    tracing::warn!(?node_ids, for_ms, "links are cut for a drill");
    let counted = Arc::clone(&service.drills.cuts);
    tokio::spawn(async move {
        tokio::time::sleep(Duration::from_millis(for_ms)).await;
        let cuts = counted.lock().unwrap_or_else(PoisonError::into_inner);
        if *cuts == this {
            links.cut([], []);
            tracing::warn!("links that were cut for a drill heal by themselves");
        }
    });
    Ok(CutLinksResponse {})
}

/// Has the disk be slow for a while, as fast as before, or full.
#[expect(
    clippy::disallowed_methods,
    reason = "what heals the disk is waited for by nobody: a node that stops has none"
)]
pub(crate) async fn disturb_disk(
    service: &Service,
    _: &CallContext,
    &request: &DisturbDiskRequest,
) -> Result<DisturbDiskResponse, ErrorDetail> {
    if !service.drills.disturb_disk {
        let text = "drills may not disturb this node's disk: its configuration does not allow it";
        return Err(ErrorDetail::new(Code::DiskNotDisturbed, text));
    }
    check_disturbance(request)?;
    let disk = service.stores.disk().clone();
    if request.full {
        // The next start compares this with the machine's clock.
        let now = service.consensus.cluster_clock().local();
        let until = now.get() + request.for_ms.cast_signed();
        let recorded = drill_full_until(service.stores.directory()).write(&until);
        recorded.map_err(|error| ErrorDetail::new(Code::StorageFault, error.to_string()))?;
        tracing::warn!(for_ms = request.for_ms, "the disk is full for a drill");
        disk.fill();
        return Ok(DisturbDiskResponse {});
    }
    let slowdowns = Arc::clone(&service.drills.slowdowns);
    let mut count = slowdowns.lock().unwrap_or_else(PoisonError::into_inner);
    *count += 1;
    let this = *count;
    disk.delay_syncs(Duration::from_millis(request.sync_delay_ms));
    drop(count);
    tracing::warn!(
        sync_delay_ms = request.sync_delay_ms,
        for_ms = request.for_ms,
        "syncs are delayed for a drill"
    );
    if request.sync_delay_ms > 0 {
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_millis(request.for_ms)).await;
            let count = slowdowns.lock().unwrap_or_else(PoisonError::into_inner);
            if *count == this {
                disk.delay_syncs(Duration::ZERO);
                tracing::warn!("the disk is as fast as before by itself");
            }
        });
    }
    Ok(DisturbDiskResponse {})
}

fn check_cut(service: &Service, node_ids: &[u64], for_ms: u64) -> Result<(), ErrorDetail> {
    let mut faults = Faults::default();
    if !node_ids.is_empty() && !(1..=FOR_MS_MAX).contains(&for_ms) {
        let rule = format!("for_ms {for_ms} must be from 1 to {FOR_MS_MAX}");
        faults.0.push(Fault::new("for_ms", rule));
    }
    let members = service.consensus.status().members;
    let others = |id: &u64| *id != service.facts.id.get() && members.contains_key(&NodeId(*id));
    if let Some(id) = node_ids.iter().find(|id| !others(id)) {
        let rule = format!("{id} is not the id of another member");
        faults.0.push(Fault::new("node_ids", rule));
    }
    faults.none(())
}

fn check_disturbance(request: DisturbDiskRequest) -> Result<(), ErrorDetail> {
    let DisturbDiskRequest {
        sync_delay_ms,
        for_ms,
        full,
    } = request;
    let mut faults = Faults::default();
    let mut fault = |field, rule| faults.0.push(Fault::new(field, rule));
    if sync_delay_ms > SYNC_DELAY_MS_MAX {
        let rule = format!("sync_delay_ms {sync_delay_ms} must be at most {SYNC_DELAY_MS_MAX}");
        fault("sync_delay_ms", rule);
    }
    if (sync_delay_ms > 0 && for_ms == 0) || for_ms > FOR_MS_MAX {
        let rule = format!("for_ms {for_ms} must be from 1 to {FOR_MS_MAX}");
        fault("for_ms", rule);
    }
    if full && sync_delay_ms > 0 {
        let rule = "a full disk syncs nothing: leave sync_delay_ms out".to_owned();
        fault("full", rule);
    }
    faults.none(())
}
