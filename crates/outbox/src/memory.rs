//! A store in memory whose writes can be made to fail, for tests and the simulator.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use banyan_wire::internal_v1::StoredOutboxItem;

use crate::Store;

/// How a write fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum WriteFailure {
    /// Nothing was stored.
    #[error("the write failed")]
    Lost,
    /// Everything was stored, but the caller does not learn it.
    #[error("the write was not confirmed")]
    Unconfirmed,
}

#[derive(Default)]
struct Contents {
    items: BTreeMap<u64, StoredOutboxItem>,
    writes: u64,
    failure: Option<(u64, WriteFailure)>,
}

/// Clones share their contents, so one can outlive an outbox as a disk does.
#[derive(Clone, Default)]
pub struct MemoryStore(Arc<Mutex<Contents>>);

impl MemoryStore {
    /// Makes one write fail, after `successes` others.
    pub fn fail_after(&self, successes: u64, failure: WriteFailure) {
        let mut contents = self.contents();
        contents.failure = Some((contents.writes + successes + 1, failure));
    }

    /// Loses every item, as a new disk does.
    pub fn erase(&self) {
        self.contents().items.clear();
    }

    /// The number of writes attempted.
    #[must_use]
    pub fn writes(&self) -> u64 {
        self.contents().writes
    }

    fn contents(&self) -> MutexGuard<'_, Contents> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Store for MemoryStore {
    type Error = WriteFailure;

    fn get(&self, sequence: u64) -> Result<Option<StoredOutboxItem>, WriteFailure> {
        Ok(self.contents().items.get(&sequence).cloned())
    }

    fn after(&self, sequence: u64, limit: usize) -> Result<Vec<StoredOutboxItem>, WriteFailure> {
        let contents = self.contents();
        let items = contents.items.range(sequence + 1..).take(limit);
        Ok(items.map(|(_, item)| item.clone()).collect())
    }

    fn write(&self, put: &[StoredOutboxItem], delete: &[u64]) -> Result<(), WriteFailure> {
        let contents = &mut *self.contents();
        contents.writes += 1;
        let failure = contents.failure.filter(|(at, _)| *at == contents.writes);
        let failure = failure.map(|(_, failure)| failure);
        if failure != Some(WriteFailure::Lost) {
            let items = &mut contents.items;
            items.extend(put.iter().map(|item| (item.sequence, item.clone())));
            for sequence in delete {
                items.remove(sequence);
            }
        }
        failure.map_or(Ok(()), Err)
    }
}
