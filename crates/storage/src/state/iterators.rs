//! Iterators that a snapshot reuses to read one person or household after another.
//!
//! Making an iterator opens a child for each memtable and recent table, which a seek on an existing
//! one does not. But an idle iterator pins those memtables and tables, so only a snapshot with a
//! short life may keep any.

use std::sync::{Mutex, MutexGuard, PoisonError};

use rocksdb::{DBRawIterator, ReadOptions};
use self_cell::self_cell;

use super::generation::{OwnedReader, Reader};
use super::schema::Family;

/// The iterators not in use, or `None` if none are kept. There are never more of a family than
/// were in use at once.
pub(super) struct Idle<'a>(Mutex<Option<Vec<(Family, DBRawIterator<'a>)>>>);

impl<'a> Idle<'a> {
    fn lock(&self) -> MutexGuard<'_, Option<Vec<(Family, DBRawIterator<'a>)>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn take(&self, family: Family) -> Option<DBRawIterator<'a>> {
        let mut guard = self.lock();
        let idle = guard.as_mut()?;
        let at = idle.iter().rposition(|(kept, _)| *kept == family)?;
        Some(idle.remove(at).1)
    }

    fn put(&self, family: Family, iterator: DBRawIterator<'a>) {
        if let Some(idle) = self.lock().as_mut() {
            idle.push((family, iterator));
        }
    }
}

self_cell! {
    /// A snapshot with its idle iterators.
    pub(super) struct RecordIterators {
        owner: OwnedReader,
        #[not_covariant]
        dependent: Idle,
    }
}

impl RecordIterators {
    /// Keeps no iterator until [`Self::set_reuse`] says so.
    pub(super) fn of(reader: OwnedReader) -> Self {
        Self::new(reader, |_| Idle(Mutex::new(None)))
    }

    pub(super) fn reader(&self) -> &Reader<'_> {
        self.borrow_owner().borrow_dependent()
    }

    /// Drops the idle iterators, and sets whether later ones are kept.
    pub(super) fn set_reuse(&self, reuses: bool) {
        self.with_dependent(|_, idle| {
            let _dropped_unlocked = std::mem::replace(&mut *idle.lock(), reuses.then(Vec::new));
        });
    }

    /// Lends an iterator whose seeks skip the tables that lack the record. It has no upper bound.
    pub(super) fn lend<T, E>(
        &self,
        family: Family,
        read: impl FnOnce(&mut DBRawIterator<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        self.with_dependent(|owner, idle| {
            let mut iterator = match idle.take(family) {
                Some(iterator) => iterator,
                None => new_iterator(owner, family),
            };
            // After a failure the iterator is dropped, because it could repeat the error.
            let found = read(&mut iterator)?;
            idle.put(family, iterator);
            Ok(found)
        })
    }

    #[cfg(test)]
    pub(super) fn idle_count(&self) -> usize {
        self.with_dependent(|_, idle| idle.lock().as_ref().map_or(0, Vec::len))
    }
}

fn new_iterator(owner: &OwnedReader, family: Family) -> DBRawIterator<'_> {
    let (reader, mut options) = (owner.borrow_dependent(), ReadOptions::default());
    options.set_prefix_same_as_start(true);
    reader
        .snapshot
        .raw_iterator_cf_opt(reader.family(family), options)
}
