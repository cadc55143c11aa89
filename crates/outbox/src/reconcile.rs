//! Compares decided items with the replicated receipts, and prunes old ones.
//!
//! They differ after a restore or a recovery, or if another node queued the same request.

use banyan_domain::outbox::Hold;
use banyan_domain::{Timestamp, View, ViewFault};
use banyan_wire::internal_v1::VouchResult;
use banyan_wire::v1::{self, OutboxReason, OutboxState};

use crate::{Error, Item, Outbox, Store, vouch};

/// How long an accepted or withdrawn item is kept: 90 days.
pub const RETENTION_MS: i64 = 90 * 86_400_000;

impl<S: Store> Outbox<S> {
    /// Checks one page of items, and returns the `after` of the next page. `view` must follow a
    /// linearizable barrier that began after the last [`Self::settle`] and [`Self::adopt`], or lag
    /// would look like loss.
    pub fn reconcile(
        &mut self,
        view: &impl View,
        after: u64,
        now: Timestamp,
    ) -> Result<Option<u64>, Error<S::Error>> {
        self.finish_write()?;
        let page = self.page(after)?;
        let next = page.last().map(|item| item.stored.sequence);
        // Replicated time guards against a local clock that is far ahead.
        let horizon = now.min(view.counters()?.last_time).get() - RETENTION_MS;
        let (mut changed, mut old) = (Vec::new(), Vec::new());
        for mut item in page.into_iter().filter(|item| !item.is_pending()) {
            if correct(&mut item, view, now)? {
                changed.push(item);
            } else if is_final(item.state()) && item.stored.settled_ms < horizon {
                old.push(item.stored.sequence);
            }
        }
        self.write(changed, old)?;
        Ok(next)
    }
}

fn is_final(state: OutboxState) -> bool {
    matches!(state, OutboxState::Accepted | OutboxState::Withdrawn)
}

/// Brings an item in line with its receipt. Returns whether it changed.
pub(crate) fn correct(
    item: &mut Item,
    view: &impl View,
    now: Timestamp,
) -> Result<bool, ViewFault> {
    let outcome = item.receipt(view)?.map(|it| it.outcome(view)).transpose()?;
    let result = outcome.as_ref().map(vouch::decided);
    let place = |it: &Option<v1::Outcome>| it.as_ref().map(|it| (it.term, it.position));
    match (result.filter(|it| is_final(it.state())), item.state()) {
        (Some(result), state) => {
            if result.state() == state && place(&result.outcome) == place(&item.stored.outcome) {
                return Ok(false);
            }
            item.settle(result, now);
        }
        // The centre never recorded a final decision, so none was lost.
        (None, state) if !is_final(state) || item.stored.outcome.is_none() => return Ok(false),
        (None, OutboxState::Withdrawn) if item.queued.hold == Some(Hold::Withdrawn) => {
            item.stored.withdrawal_pending = true;
        }
        (None, _) => {
            if item.envelope.command.birth().is_some()
                && let Some(outcome) = item.stored.outcome.take()
                && let Some(v1::outcome::Result::Accepted(lost)) = outcome.result
            {
                item.stored.discarded_pins.push(lost.pin);
            }
            let undone = VouchResult {
                state: OutboxState::NeedsReview.into(),
                reason: OutboxReason::Undone.into(),
                ..VouchResult::default()
            };
            item.settle(undone, now);
        }
    }
    Ok(true)
}
