//! The state of a node's jobs, and the operations that show and start them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use banyan_domain::values::Fault;
use banyan_wire::v1::{self, ErrorDetail};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::cluster::backup::ACCESS_RESTORE;
use crate::{CallContext, Service};

/// A frequent job may fail for this long, as it does in every election, before that is reported.
pub(super) const FAILURE_GRACE: Duration = Duration::from_secs(10);

/// Jobs by name.
#[derive(Default)]
pub(crate) struct Board(Mutex<BTreeMap<String, Arc<Slot>>>);

pub(super) struct Slot {
    status: Mutex<v1::Job>,
    /// From when on a failure is a health condition.
    pub(super) reported_from: watch::Sender<Option<Instant>>,
    /// The number of runs that operators have asked for.
    pub(super) requests: watch::Sender<u64>,
}

impl Slot {
    pub(super) fn status(&self) -> MutexGuard<'_, v1::Job> {
        self.status.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A requested run fails when its job moves away. That concerns the caller, not this node's health:
/// no later run here would clear it.
pub(super) const fn is_failing_here(status: &v1::Job) -> bool {
    status.failing && status.active
}

impl Board {
    pub(super) fn register(&self, status: v1::Job) -> Arc<Slot> {
        let name = status.name.clone();
        let slot = Arc::new(Slot {
            status: Mutex::new(status),
            reported_from: watch::Sender::new(None),
            requests: watch::Sender::new(0),
        });
        self.slots().insert(name, Arc::clone(&slot));
        slot
    }

    pub(crate) fn list(&self) -> Vec<v1::Job> {
        self.slots()
            .values()
            .map(|it| it.status().clone())
            .collect()
    }

    /// The name and error of each job whose failure is a health condition.
    pub(crate) fn failing(&self) -> Vec<(String, String)> {
        let (slots, now) = (self.slots(), Instant::now());
        let due = slots
            .values()
            .filter(|it| it.reported_from.borrow().is_some_and(|at| at <= now));
        let failing = due.map(|it| it.status()).filter(|it| is_failing_here(it));
        failing
            .map(|it| (it.name.clone(), it.last_error.clone()))
            .collect()
    }

    /// Asks for a run of a job without waiting for it.
    pub(crate) fn request(&self, name: &str) -> Option<u64> {
        let slots = self.slots();
        let slot = slots.get(name).filter(|it| it.status().active)?;
        slot.requests.send_modify(|count| *count += 1);
        let request = *slot.requests.borrow();
        slot.status().requests = request;
        Some(request)
    }

    fn slots(&self) -> MutexGuard<'_, BTreeMap<String, Arc<Slot>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) async fn list_jobs(
    service: &Service,
    _: &CallContext,
    _: &v1::ListJobsRequest,
) -> Result<v1::ListJobsResponse, ErrorDetail> {
    Ok(v1::ListJobsResponse {
        node: service.facts.name.clone(),
        jobs: service.jobs.list(),
    })
}

pub(crate) async fn run_job(
    service: &Service,
    _: &CallContext,
    request: &v1::RunJobRequest,
) -> Result<v1::RunJobResponse, ErrorDetail> {
    if request.name == ACCESS_RESTORE {
        if let Some(agent) = &service.backups {
            agent.accept_lost_records(request.accept_lost_records);
        }
    } else if request.accept_lost_records {
        let rule = format!("applies only to the job {ACCESS_RESTORE}");
        return Err(ErrorDetail::invalid_fields(&[Fault::new(
            "accept_lost_records",
            rule,
        )]));
    }
    let Some(request) = service.jobs.request(&request.name) else {
        let slots = service.jobs.slots();
        let active = slots.iter().filter(|(_, slot)| slot.status().active);
        let names = Vec::from_iter(active.map(|(name, _)| name.as_str())).join(", ");
        let rule = format!("must be a job that is active on this node: {names}");
        return Err(ErrorDetail::invalid_fields(&[Fault::new("name", rule)]));
    };
    Ok(v1::RunJobResponse { request })
}
