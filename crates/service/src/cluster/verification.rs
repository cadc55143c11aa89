//! Online integrity checks. One runs at a time, on its own thread; later callers join it.

use std::num::NonZeroUsize;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Instant;

use banyan_domain::View as _;
use banyan_storage::{IntegrityReport, Violation};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail, VerificationStatus};

use crate::pipeline::errors;
use crate::{CallContext, Service};

/// The running or most recent verification.
#[derive(Default)]
pub struct Verifications(Mutex<Option<Arc<Verification>>>);

struct Verification {
    /// Index of the newest entry in the state that is looked at.
    position: u64,
    persons: u64,
    started: Instant,
    reached: Mutex<Reached>,
}

/// How far it has come.
#[derive(Default)]
struct Reached {
    found: IntegrityReport,
    seconds: f64,
    /// Why it cannot be finished.
    failure: Option<String>,
}

impl Verification {
    fn reached(&self) -> MutexGuard<'_, Reached> {
        self.reached.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_over(&self) -> bool {
        let reached = self.reached();
        reached.found.finished || reached.failure.is_some()
    }

    fn tell(&self, found: &IntegrityReport) {
        let mut reached = self.reached();
        reached.found.clone_from(found);
        reached.seconds = self.started.elapsed().as_secs_f64();
    }

    fn status(&self) -> VerificationStatus {
        let reached = self.reached();
        let Reached {
            found,
            seconds,
            failure,
        } = &*reached;
        VerificationStatus {
            running: !found.finished && failure.is_none(),
            position: self.position,
            persons: self.persons,
            persons_seen: found.persons,
            versions_seen: found.versions,
            wall_ms: (seconds * 1_000.0) as u64,
            breaches: found.breaches.iter().map(breach_to_wire).collect(),
            breaches_total: found.breaches_total,
            failure: failure.clone().unwrap_or_default(),
        }
    }
}

fn breach_to_wire(breach: &Violation) -> v1::Breach {
    v1::Breach {
        promise: breach.promise.words().to_owned(),
        person_id: breach.person.map_or(0, |person| person.get()),
        what: breach.what.clone(),
    }
}

/// Starts a verification unless one is already running.
pub(crate) async fn start_verification(
    service: &Service,
    _: &CallContext,
    _: &v1::StartVerificationRequest,
) -> Result<VerificationStatus, ErrorDetail> {
    let mut current = verifications(service);
    if let Some(running) = current.as_ref().filter(|one| !one.is_over()) {
        return Ok(running.status());
    }
    let unread = |fault| errors::view_detail(&service.stores.fault(), fault);
    let view = service.stores.state.view();
    let view = view.map_err(|fault| errors::storage_detail(&fault))?;
    let counters = view.counters().map_err(unread)?;
    let verification = Arc::new(Verification {
        position: service.as_of(&view)?.position,
        persons: counters.records(),
        started: Instant::now(),
        reached: Mutex::default(),
    });
    let status = verification.status();
    // A weak reference, so that node shutdown cancels the verification.
    let told = Arc::downgrade(&verification);
    let fault = service.stores.fault();
    let work = move || {
        let view = view.for_one_pass();
        // These threads run at a lower priority than request handlers.
        let threads = thread::available_parallelism().map_or(1, NonZeroUsize::get);
        let ended = view.examine(threads, |found| match told.upgrade() {
            Some(verification) => {
                verification.tell(found);
                true
            }
            None => false,
        });
        if let (Err(error), Some(verification)) = (ended, told.upgrade()) {
            let detail = errors::view_detail(&fault, error);
            verification.reached().failure = Some(detail.message);
        }
    };
    let thread = thread::Builder::new().name("verification".to_owned());
    thread.spawn(work).map_err(|error| {
        let text = format!("no thread can be started: {error}");
        ErrorDetail::new(Code::NodeFault, text)
    })?;
    *current = Some(verification);
    Ok(status)
}

/// Returns the running verification, or the most recent one since the node started.
pub(crate) async fn get_verification(
    service: &Service,
    _: &CallContext,
    _: &v1::GetVerificationRequest,
) -> Result<VerificationStatus, ErrorDetail> {
    let current = verifications(service);
    let status = current.as_ref().map(|one| one.status());
    Ok(status.unwrap_or_default())
}

fn verifications(service: &Service) -> MutexGuard<'_, Option<Arc<Verification>>> {
    let current = service.verifications.0.lock();
    current.unwrap_or_else(PoisonError::into_inner)
}
