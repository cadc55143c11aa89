//! Sends pending items in batches and records the replies.

use std::collections::BTreeSet;

use banyan_domain::Timestamp;
use banyan_wire::compiled::Compiled as _;
use banyan_wire::internal_v1::{VouchReply, VouchRequest};
use banyan_wire::v1::{OutboxReason, OutboxState};

use crate::{Error, Item, Outbox, Store, vouch};

/// The most items in one batch.
pub const BATCH_ITEMS_MAX: usize = 500;
/// A batch ends once it has reached this size.
pub(crate) const BATCH_BYTES: usize = 1 << 20;
/// How often one birth is sent to find out whether a spent quota has been renewed.
pub(crate) const QUOTA_PROBE_MS: u64 = 10_000;

/// Items in flight. If it is dropped, the next batch contains them again.
pub struct Batch {
    number: u64,
    /// The items as they were before this batch marked them.
    items: Vec<Item>,
}

impl Batch {
    /// The message for the leader. The caller sets its timeout.
    #[must_use]
    pub fn request(&self) -> VouchRequest {
        request_for(&self.items)
    }
}

pub(crate) fn request_for<'a>(items: impl IntoIterator<Item = &'a Item>) -> VouchRequest {
    let items = items.into_iter().map(|it| it.stored.vouched.clone());
    VouchRequest {
        items: items.map(Option::unwrap_or_default).collect(),
        ..VouchRequest::default()
    }
}

/// Whether a batch changes `maybe_sent`.
fn is_unsent(item: &Item) -> bool {
    item.state() == OutboxState::Waiting && !item.stored.maybe_sent
}

impl<S: Store> Outbox<S> {
    /// Marks up to `limit` of the oldest pending items as sent, and returns them.
    pub fn next_batch(
        &mut self,
        limit: usize,
        now: Timestamp,
    ) -> Result<Option<Batch>, Error<S::Error>> {
        self.finish_write()?;
        let (mut items, mut bytes, mut probed) = (Vec::new(), 0, BTreeSet::new());
        for (sequence, entry) in self.index.pending() {
            if items.len() >= limit || bytes >= BATCH_BYTES {
                break;
            }
            if entry.needs_quota
                && let Some(since) = self.paused.get(&entry.area)
                && (now.get().abs_diff(since.get()) < QUOTA_PROBE_MS || !probed.insert(entry.area))
            {
                continue;
            }
            let item = self.load(sequence)?;
            bytes += item.stored.encoded_size();
            items.push(item);
        }
        if items.is_empty() {
            return Ok(None);
        }
        let mut marked = Vec::from_iter(items.iter().filter(|it| is_unsent(it)).cloned());
        marked.iter_mut().for_each(|it| it.stored.maybe_sent = true);
        self.batch += 1;
        self.write(marked, Vec::new())?;
        let number = self.batch;
        Ok(Some(Batch { number, items }))
    }

    /// Records the reply to the latest batch, and returns how many items it decided. Any other
    /// reply counts as lost.
    pub fn settle(
        &mut self,
        batch: Batch,
        reply: VouchReply,
        now: Timestamp,
    ) -> Result<usize, Error<S::Error>> {
        self.finish_write()?;
        let results = match reply.error {
            None => reply.results,
            Some(error) if error.outcome_unknown => return Ok(0),
            Some(_) => vec![vouch::deferred(); batch.items.len()],
        };
        if batch.number != self.batch || results.len() != batch.items.len() {
            return Ok(0);
        }
        let (mut changed, mut decided, mut spent) = (Vec::new(), 0, Vec::new());
        for (mut item, result) in batch.items.into_iter().zip(results) {
            // It may have been exported, or handed over, while the batch was in flight.
            let Some(entry) = self.index.entry(item.stored.sequence) else {
                continue;
            };
            item.stored.exported = entry.exported;
            match result.state() {
                OutboxState::Unspecified => {}
                OutboxState::Waiting => {
                    if result.reason() == OutboxReason::Quota {
                        spent.push((item.area(), now));
                    }
                    // This removes the batch's own mark. An earlier one stays.
                    changed.extend(is_unsent(&item).then_some(item));
                }
                OutboxState::Accepted | OutboxState::NeedsReview | OutboxState::Withdrawn => {
                    if item.needs_quota() {
                        self.paused.remove(&item.area());
                    }
                    item.settle(result, now);
                    changed.push(item);
                    decided += 1;
                }
            }
        }
        self.paused.extend(spent);
        self.write(changed, Vec::new())?;
        Ok(decided)
    }
}
