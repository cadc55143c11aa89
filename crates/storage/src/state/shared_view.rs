//! The view that readers share until the next write.
//!
//! A RocksDB snapshot takes the database's mutex twice, and each view reads its markers again.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::generation::Generation;
use super::view::ReadView;
use crate::fault::Fault;

#[derive(Default)]
pub(super) struct SharedView(Mutex<Option<Latest>>);

struct Latest {
    /// The generation and RocksDB's sequence number, read before the snapshot was taken.
    revision: (u64, u64),
    view: Arc<ReadView>,
}

impl Drop for Latest {
    /// A scan may hold the view for much longer, and must not pin memtables.
    fn drop(&mut self) {
        self.view.records.set_reuse(false);
    }
}

impl SharedView {
    /// A view with every write that the generation completed before this call.
    pub(super) fn of(&self, generation: Arc<Generation>) -> Result<Arc<ReadView>, Fault> {
        let revision = (generation.number, generation.db.latest_sequence_number());
        if let Some(latest) = self.latest().as_ref().filter(|it| it.revision == revision) {
            return Ok(Arc::clone(&latest.view));
        }
        let view = Arc::new(ReadView::of(generation)?);
        view.records.set_reuse(true);
        let latest = Latest {
            revision,
            view: Arc::clone(&view),
        };
        let _dropped_unlocked = self.latest().replace(latest);
        Ok(view)
    }

    /// Drops the view, which would pin old versions and its generation on a node without reads.
    pub(super) fn release(&self) {
        let _dropped_unlocked = self.latest().take();
    }

    fn latest(&self) -> MutexGuard<'_, Option<Latest>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
