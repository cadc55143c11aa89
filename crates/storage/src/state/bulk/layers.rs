//! The state during an import: segments in memory, above a snapshot of RocksDB.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::iter;
use std::rc::Rc;
use std::sync::Arc;

use banyan_domain::ViewFault;

use super::segment::{Change, Segment};
use super::summary::Summary;
use crate::state::records::{Records, Snapshot, open};
use crate::state::schema::Family;

/// A sealed value, or none if the key is absent.
type Found = Option<Rc<[u8]>>;

/// The snapshot may already hold the oldest segments, which then hide only their own copies.
pub(super) struct Layers<'a> {
    summary: &'a Summary,
    /// Newest first.
    segments: Vec<&'a Segment>,
    snapshot: Snapshot,
    /// Earlier searches, because some keys are read by every command.
    found: RefCell<BTreeMap<Vec<u8>, Found>>,
}

impl<'a> Layers<'a> {
    pub(super) fn new(
        summary: &'a Summary,
        oldest_first: impl DoubleEndedIterator<Item = &'a Arc<Segment>>,
        snapshot: Snapshot,
    ) -> Self {
        Self {
            summary,
            segments: oldest_first.rev().map(AsRef::as_ref).collect(),
            snapshot,
            found: RefCell::default(),
        }
    }

    fn search(&self, family: Family, key: &[u8]) -> Result<Found, ViewFault> {
        if let Some(found) = self.found.borrow().get(key) {
            return Ok(found.clone());
        }
        let segments = self.segments.iter();
        let mut nearest = segments.filter_map(|it| it.seek(family, key).next());
        let found: Found = match nearest.find(|it| it.key == key) {
            Some(change) => change.value.map(Rc::from),
            None => self.snapshot.sealed(family, key)?.as_deref().map(Rc::from),
        };
        self.found.borrow_mut().insert(key.to_vec(), found.clone());
        Ok(found)
    }

    /// The newest change of each key in a range, in order.
    fn changes(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
    ) -> impl Iterator<Item = Change<'a>> {
        let mut ranges = Vec::new();
        for segment in &self.segments {
            let range = segment.seek(family, from);
            let mut range = range.take_while(move |it| it.key < until).peekable();
            if range.peek().is_some() {
                ranges.push(range);
            }
        }
        iter::from_fn(move || {
            // Of equal keys this takes the first, which is the newest.
            let heads = ranges.iter_mut().filter_map(|it| it.peek().copied());
            let next = heads.min_by_key(|it| it.key)?;
            for range in &mut ranges {
                range.next_if(|it| it.key == next.key);
            }
            Some(next)
        })
    }
}

impl Records for Layers<'_> {
    fn get<T>(
        &self,
        family: Family,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Result<T, ViewFault>,
    ) -> Result<Option<T>, ViewFault> {
        let answer = |found: Option<&[u8]>| found.map(|it| decode(open(key, it)?)).transpose();
        match self.summary.get(family, key) {
            Some(found) => answer(found),
            None => answer(self.search(family, key)?.as_deref()),
        }
    }

    fn scan(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        if self.summary.excludes_range(family, from, until) {
            return Ok(());
        }
        let mut changes = self.changes(family, from, until).peekable();
        // Visits the changes up to a stored key and then that key, or all remaining changes.
        let mut advance = |stored: Option<(&[u8], &[u8])>| {
            let mut visible = stored;
            while let Some(change) = changes.next_if(|it| stored.is_none_or(|end| it.key <= end.0))
            {
                visible = visible.filter(|(key, _)| *key != change.key);
                if let Some(value) = change.value
                    && !visit(change.key, open(change.key, value)?)?
                {
                    return Ok(false);
                }
            }
            visible.map_or(Ok(true), |(key, plain)| visit(key, plain))
        };
        let mut wants_more = true;
        self.snapshot.scan(family, from, until, |key, plain| {
            wants_more = advance(Some((key, plain)))?;
            Ok(wants_more)
        })?;
        if wants_more {
            advance(None)?;
        }
        Ok(())
    }
}
