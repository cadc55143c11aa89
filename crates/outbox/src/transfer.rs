//! Copies of items that leave for a file, arrive from one, or pass from a voter to their province.
//!
//! An item is marked as exported before any copy of it leaves, and stays so.

use std::collections::BTreeMap;

use banyan_domain::outbox::Tracking;
use banyan_wire::compiled::Compiled as _;
use banyan_wire::internal_v1::StoredOutboxItem;
use banyan_wire::record::outbox::progress;
use banyan_wire::v1::OutboxState;

use crate::delivery::BATCH_BYTES;
use crate::{Error, Item, Outbox, Store};

/// One page of open items, in intake order.
pub struct Exported {
    /// The items.
    pub items: Vec<Item>,
    /// Whether more follow.
    pub has_more: bool,
}

impl<S: Store> Outbox<S> {
    /// Marks up to `limit` open items that follow a sequence number as exported, and returns them.
    pub fn export(&mut self, after: u64, limit: usize) -> Result<Exported, Error<S::Error>> {
        self.finish_write()?;
        let open = self.index.after(after).filter(|(_, entry)| entry.is_open);
        let mut page = self.load_page(open.map(|(sequence, _)| sequence), limit)?;
        let mut marked = Vec::new();
        for item in page.items.iter_mut().filter(|it| !it.stored.exported) {
            item.stored.exported = true;
            marked.push(item.clone());
        }
        // The mark outdates no copy.
        let changed = self.changed;
        self.write(marked, Vec::new())?;
        self.changed = changed;
        Ok(page)
    }

    /// The lowest sequence number that was added or changed since the previous call.
    pub fn take_changed(&mut self) -> Option<u64> {
        self.changed.take()
    }

    /// The tracking number of the item with a sequence number.
    pub fn tracking_at(&self, sequence: u64) -> Option<Tracking> {
        self.index.entry(sequence).map(|it| it.tracking)
    }

    /// Adds another outbox's items. Of two copies of an item, the later attempt stays. A voter
    /// names the node that it holds them for; with 0 they become this node's own.
    pub fn adopt(&mut self, items: Vec<Item>, held_for: u64) -> Result<(), Error<S::Error>> {
        self.finish_write()?;
        let (mut put, mut next) = (BTreeMap::new(), self.index.next_sequence());
        for mut item in items {
            let own = match put.remove(&item.tracking()) {
                None => self
                    .index
                    .sequence(item.tracking())
                    .map(|it| self.load(it))
                    .transpose()?,
                repeated => repeated,
            };
            (item.stored.held_for, item.stored.sequence) = (held_for, next);
            match own {
                None => next += 1,
                Some(own) => item = later(own, item),
            }
            item.stored.exported = true;
            put.insert(item.tracking(), item);
        }
        // The reply to a batch in flight must not overwrite these.
        (self.batch, self.adoptions) = (self.batch + 1, self.adoptions + 1);
        let mut put = Vec::from_iter(put.into_values());
        put.sort_by_key(|it| it.stored.sequence);
        self.write(put, Vec::new())
    }

    /// Up to `limit` of the items that this voter holds for a node.
    pub fn held_for(&self, node: u64, limit: usize) -> Result<Vec<Item>, Error<S::Error>> {
        Ok(self.load_page(self.index.held_for(node), limit)?.items)
    }

    /// Drops items that another node has adopted, except those that have changed here since.
    pub fn release(&mut self, adopted: &[StoredOutboxItem]) -> Result<(), Error<S::Error>> {
        self.finish_write()?;
        let mut unchanged = Vec::new();
        for item in adopted {
            if self.index.entry(item.sequence).is_some()
                && self.load(item.sequence)?.stored == *item
            {
                unchanged.push(item.sequence);
            }
        }
        self.write(Vec::new(), unchanged)
    }

    fn load_page(
        &self,
        sequences: impl Iterator<Item = u64>,
        limit: usize,
    ) -> Result<Exported, Error<S::Error>> {
        let (mut items, mut bytes, mut rest) = (Vec::new(), 0, sequences.peekable());
        while let Some(sequence) = rest.next_if(|_| items.len() < limit && bytes < BATCH_BYTES) {
            let item = self.load(sequence)?;
            bytes += item.stored.encoded_size();
            items.push(item);
        }
        let has_more = rest.peek().is_some();
        Ok(Exported { items, has_more })
    }
}

/// The copy to keep, in the place of this node's own.
fn later(own: Item, other: Item) -> Item {
    let is_replaced = own.state() != OutboxState::Accepted
        && own.envelope.fingerprint == other.envelope.fingerprint
        && progress(&other.stored, &other.queued) > progress(&own.stored, &own.queued);
    // Two voters that hand an item to each other must not both drop it.
    let held_for = own.stored.held_for.min(other.stored.held_for);
    let sequence = own.stored.sequence;
    let mut kept = if is_replaced { other } else { own };
    (kept.stored.sequence, kept.stored.held_for) = (sequence, held_for);
    kept
}
