//! The central access log and the audit trail (ADR 0064).
//!
//! ```text
//! journal ──shipper──► leader's store ◄──shipper──► other voters' stores ──retention──► objects
//!    ▲                       │ anchors, once a second site has the records
//!    └──── prunes ──── Raft log
//! ```

pub(crate) mod anchors;
pub(crate) mod audit;
mod chains;
mod changed_entries;
pub(crate) mod citizen;
pub(crate) mod list;
pub(crate) mod query;
pub(crate) mod receiver;
pub(crate) mod refusals;
pub(crate) mod relatives;
mod retention;
mod shipper;
pub(crate) mod verify;

pub use citizen::NAMED_AS_RELATIVE;
pub use relatives::AsRelatives;

use std::time::Duration;

use crate::Service;
use crate::cluster::jobs::Job;

pub(crate) fn jobs(service: &Service, archive_after: Duration) -> Vec<Job> {
    let mut jobs = vec![shipper::ship_job(), shipper::prune_job(), anchors::job()];
    // A test copy may share production's object store.
    let archives = service.images.is_some() && !service.test_copy;
    jobs.extend(archives.then(|| retention::job(archive_after)));
    jobs
}
