//! Finds the card files that have changed, at a cost that does not grow with the unchanged ones.

use std::collections::BTreeSet;

use banyan_domain::cards::{
    CardId, CardKey, CardView as _, EXPIRING_STATES, Queue, image_cutoff, retained_from,
};
use banyan_domain::{AuditRecord, CommandName, EventSequence, PersonId, Timestamp, ViewFault};

use super::records::Records;
use super::reservations::Series;
use super::view::StateView;

const PAGE: usize = 4_096;

type Read<T> = Result<T, ViewFault>;

/// The lowest number below `end` for which `is_before` fails, or `end`.
pub fn first_where_not(end: u64, is_before: impl Fn(u64) -> Read<bool>) -> Read<u64> {
    let (mut low, mut high) = (0, end);
    while low < high {
        let middle = low.midpoint(high);
        match is_before(middle)? {
            true => low = middle + 1,
            false => high = middle,
        }
    }
    Ok(low)
}

/// The files of everyone whom a command has named or changed from `since` on.
pub(super) fn card_files_since<S: Records>(
    view: &StateView<S>,
    since: Timestamp,
) -> Read<BTreeSet<CardId>> {
    let index = view.first_index_since(since)?;
    let sequence = first_where_not(view.next_in(Series::Events)?, |sequence| {
        let first = view.events_from(EventSequence(sequence), 1)?.pop();
        Ok(first.is_some_and(|it| it.log_index < index))
    })?;
    let mut persons = view.persons_changed_from(sequence)?;
    view.visit_audit(index, |it| persons.extend(it.person))?;
    files_of(view, persons)
}

impl<S: Records> StateView<S> {
    /// The files that may have got images from a log index on.
    pub fn captured_from(&self, index: u64) -> Read<BTreeSet<CardId>> {
        let mut persons = BTreeSet::new();
        self.visit_audit(index, |it| {
            persons.extend(it.person.filter(|_| it.command == CommandName::CaptureCard));
        })?;
        files_of(self, persons)
    }

    /// The applications whose images have expired since the cutoff was `earlier`.
    pub fn expired_since(&self, earlier: Timestamp) -> Read<Vec<CardId>> {
        let (span, mut files) = (earlier..image_cutoff(self)?, Vec::new());
        for (province, state) in self.card_counts()?.into_keys() {
            if !span.is_empty() && EXPIRING_STATES.contains(&state) {
                self.visit_card_queue(&Queue::Province(province), state, None, |(_, id)| {
                    files.push(id);
                    true
                })?;
            }
        }
        let mut expired = Vec::new();
        for id in files {
            let time = retained_from(self, &self.referenced_card(id)?)?;
            expired.extend(time.filter(|it| span.contains(it)).map(|_| id));
        }
        Ok(expired)
    }

    /// The log index from which the audit records are of a time or later.
    pub fn first_index_since(&self, since: Timestamp) -> Read<u64> {
        let end = self.applied()?.map_or(0, |it| it.position.index + 1);
        first_where_not(end, |index| {
            let first = self.audit_from(index, 0, 1)?.pop();
            Ok(first.is_some_and(|it| it.time < since))
        })
    }

    /// The records that have an event from `sequence` on.
    pub fn persons_changed_from(&self, mut sequence: u64) -> Read<BTreeSet<PersonId>> {
        let mut persons = BTreeSet::new();
        while let events = self.events_from(EventSequence(sequence), PAGE)?
            && let Some(last) = events.last()
        {
            sequence = last.sequence.get() + 1;
            persons.extend(events.iter().map(|it| it.person));
        }
        Ok(persons)
    }

    /// Visits the audit records from a log index on.
    pub fn visit_audit(&self, index: u64, mut visit: impl FnMut(&AuditRecord)) -> Read<()> {
        let mut from = (index, 0);
        while let records = self.audit_from(from.0, from.1, PAGE)?
            && let Some(last) = records.last()
        {
            from = (last.position.index, last.ordinal + 1);
            records.iter().for_each(&mut visit);
        }
        Ok(())
    }
}

fn files_of<S: Records>(
    view: &StateView<S>,
    persons: BTreeSet<PersonId>,
) -> Read<BTreeSet<CardId>> {
    let (mut files, mut pending) = (BTreeSet::new(), Vec::new());
    for person in persons {
        for key in [CardKey::Latest(person), CardKey::Inherited(person)] {
            pending.push(CardId(view.card_number(&key)?));
        }
        while let Some(id) = pending.pop() {
            if id.get() > 0 && files.insert(id) {
                let card = view.referenced_card(id)?;
                pending.extend(card.previous.into_iter().chain(card.replaces));
            }
        }
    }
    Ok(files)
}
