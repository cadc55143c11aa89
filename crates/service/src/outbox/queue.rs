//! Runs the blocking queue off the async threads, one caller at a time.

use std::sync::{Arc, Mutex, PoisonError};

use banyan_domain::AreaCode;
use banyan_domain::outbox::Tracking;
use banyan_outbox::{Error, Item, OPEN_ITEMS_MAX, Outbox, Store, Summary};
use banyan_storage::outbox::OutboxStore;
use banyan_storage::{Fault, Stores};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::StoredOutboxItem;
use banyan_wire::v1::{ErrorDetail, OutboxStatus};
use tokio::task::block_in_place;

use crate::Service;
use crate::pipeline::erased::spawn_blocking;
use crate::pipeline::errors;

pub(super) struct Disk(OutboxStore);

impl Store for Disk {
    type Error = Fault;

    fn get(&self, sequence: u64) -> Result<Option<StoredOutboxItem>, Fault> {
        self.0.get(sequence)
    }

    fn after(&self, sequence: u64, limit: usize) -> Result<Vec<StoredOutboxItem>, Fault> {
        self.0.after(sequence, limit)
    }

    fn write(&self, put: &[StoredOutboxItem], delete: &[u64]) -> Result<(), Fault> {
        self.0.write(put, delete)
    }
}

pub(crate) struct Queue {
    /// If it could not be opened, every use fails, including the job, which alerts the operators.
    outbox: Result<Arc<tokio::sync::Mutex<Outbox<Disk>>>, ErrorDetail>,
    summary: Mutex<Summary>,
}

impl Queue {
    pub(crate) fn open(stores: &Stores) -> Self {
        let outbox = Outbox::open(Disk(stores.outbox().clone()), OPEN_ITEMS_MAX)
            .map_err(|error| detail(stores, error));
        Self {
            // The error is kept, and every use of the outbox returns it.
            summary: Mutex::new(outbox.as_ref().map(Outbox::summary).unwrap_or_default()),
            outbox: outbox.map(|it| Arc::new(it.into())),
        }
    }

    pub(super) fn status(&self, visible: impl Fn(AreaCode) -> bool) -> OutboxStatus {
        self.summary().status(visible)
    }

    pub(super) const fn is_open(&self) -> bool {
        self.outbox.is_ok()
    }

    pub(super) fn has_pending(&self) -> bool {
        self.summary().has_pending()
    }

    pub(super) fn summary(&self) -> std::sync::MutexGuard<'_, Summary> {
        self.summary.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Once started, `work` completes even if the caller is cancelled.
pub(super) async fn with<T: Send + 'static>(
    service: &Service,
    work: impl FnOnce(&mut Outbox<Disk>) -> Result<T, Error<Fault>> + Send + 'static,
) -> Result<T, ErrorDetail> {
    let queue = Arc::clone(&service.outbox);
    let mut outbox = queue.outbox.clone()?.lock_owned().await;
    let working = spawn_blocking(move || {
        let result = work(&mut outbox);
        *queue.summary() = outbox.summary();
        result
    });
    let interrupted =
        |_| ErrorDetail::new(Code::OutcomeUnknown, "the outbox operation was interrupted");
    working
        .await
        .map_err(interrupted)?
        .map_err(|error| detail(&service.stores, error))
}

/// [`with`] for a change, which may take effect although the store reports a failure.
pub(super) async fn change(
    service: &Service,
    work: impl FnOnce(&mut Outbox<Disk>) -> Result<Item, Error<Fault>> + Send + 'static,
) -> Result<Item, ErrorDetail> {
    super::require_writable(service)?;
    with(service, work)
        .await
        .map_err(|error| match error.known_code() {
            Some(Code::StorageFault) => error.with_outcome_unknown(),
            _ => error,
        })
}

pub(super) fn get_blocking(
    service: &Service,
    tracking: Tracking,
) -> Result<Option<Item>, ErrorDetail> {
    let outbox = service.outbox.outbox.clone()?;
    let outbox = outbox
        .try_lock()
        .unwrap_or_else(|_| block_in_place(|| outbox.blocking_lock()));
    outbox
        .get(tracking)
        .map_err(|error| detail(&service.stores, error))
}

fn detail(stores: &Stores, error: Error<Fault>) -> ErrorDetail {
    match error {
        Error::Store(fault) => errors::storage_detail(&fault),
        Error::View(fault) => errors::view_detail(&stores.fault(), fault),
        Error::Damaged(_) => ErrorDetail::new(Code::DataCorrupt, error.to_string()),
        Error::Refused(refusal) => refusal.into(),
    }
}
