//! Range reads of the card system: queues and counts.

use std::collections::BTreeMap;

use banyan_domain::cards::{Backlog, CardId, CardKey, CardState, CardValue, CardView as _, Queue};
use banyan_domain::{CalendarDate, ProvinceCode, ViewFault};
use banyan_wire::record::decode_card_value;

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{Family, cards};

impl<S: Records> StateView<S> {
    /// Visits a queue in order, starting at `from`, until `visit` returns false.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn visit_card_queue(
        &self,
        queue: &Queue,
        state: CardState,
        from: Option<(CalendarDate, CardId)>,
        mut visit: impl FnMut((CalendarDate, CardId)) -> bool,
    ) -> Result<(), ViewFault> {
        let prefix = cards::queue_prefix(queue, state);
        let until = [&prefix[..], &[u8::MAX]].concat();
        let from = from.map_or(prefix, |(day, id)| {
            cards::key(&CardKey::Queued(queue.clone(), state, day, id))
        });
        self.records.scan(Family::Indexes, &from, &until, |key, _| {
            cards::parse_queued(key)
                .map(&mut visit)
                .ok_or_else(|| fault("a card queue key does not parse"))
        })
    }

    /// Up to `limit` files of a backlog, in order, starting after a file number.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn card_backlog(
        &self,
        backlog: Backlog,
        after: CardId,
        limit: usize,
    ) -> Result<Vec<CardId>, ViewFault> {
        // An empty backlog is polled often, and a scan would step over every deleted entry.
        if self.card_number(&CardKey::PendingCount(backlog))? == 0 {
            return Ok(Vec::new());
        }
        let from = cards::key(&CardKey::Pending(
            backlog,
            CardId(after.0.saturating_add(1)),
        ));
        let until = [cards::PENDING, backlog as u8 + 1];
        let mut files = Vec::new();
        self.records
            .scan(Family::Indexes, &from, &until, |key, _| {
                let id = key
                    .last_chunk()
                    .ok_or_else(|| fault("a card backlog key does not parse"))?;
                files.push(CardId(u64::from_be_bytes(*id)));
                Ok(files.len() < limit)
            })?;
        Ok(files)
    }

    /// The number of files by province and state, without zeros.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn card_counts(
        &self,
    ) -> Result<BTreeMap<(Option<ProvinceCode>, CardState), u64>, ViewFault> {
        let mut counts = BTreeMap::new();
        let (from, until) = ([cards::CARD_COUNT], [cards::CARD_COUNT + 1]);
        self.records
            .scan(Family::Indexes, &from, &until, |key, plain| {
                let key = cards::parse_count(key)
                    .ok_or_else(|| fault("a card count key does not parse"))?;
                let value = decode_card_value(&CardKey::Count(key.0, key.1), plain);
                if let CardValue::Number(count) = value.map_err(fault)? {
                    counts.insert(key, count);
                }
                Ok(true)
            })?;
        Ok(counts)
    }
}
