//! The replicated state of the card system: one typed key space behind [`View::card_entry`].

use std::collections::BTreeSet;

use super::{Capture, Card, CardEvent, CardId, CardState};
use crate::{CalendarDate, Office, PersonId, ProvinceCode, VersionNumber, View, ViewFault};

/// A work queue. Each file is in its province's and in its office's.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Queue {
    /// The files of a province.
    Province(Option<ProvinceCode>),
    /// The files of an office.
    Office(Office),
}

/// The key of an entry.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum CardKey {
    /// A file.
    Card(CardId),
    /// An entry of a file's history.
    Event(CardId, VersionNumber),
    /// The number of a person's latest file. Only that file can be open.
    Latest(PersonId),
    /// A file's place in a queue.
    Queued(Queue, CardState, CalendarDate, CardId),
    /// The number of a province's files in a state.
    Count(Option<ProvinceCode>, CardState),
    /// The number of files.
    Total,
    /// The holidays of a year.
    Holidays(u16),
    /// A province's campaign target.
    Target(ProvinceCode),
    /// The number of serials that a file number used in history that a restore discarded.
    ReservedPrints(CardId),
}

/// The value of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CardValue {
    /// A file.
    Card(Box<Card>),
    /// A history entry.
    Event(Box<CardEvent>),
    /// A count or a file number; 0 for a queue entry.
    Number(u64),
    /// Holidays.
    Days(BTreeSet<CalendarDate>),
}

impl Card {
    /// The file's queue entries. Current cards are ordered by expiry and other files by deadline.
    #[must_use]
    pub fn queue_keys(&self) -> [CardKey; 2] {
        let day = if self.state.is_current() {
            self.expires().unwrap_or(CalendarDate::MAX)
        } else {
            self.due
        };
        [
            Queue::Province(self.province),
            Queue::Office(self.office.clone()),
        ]
        .map(|queue| CardKey::Queued(queue, self.state, day, self.id))
    }
}

/// Typed reads of card entries. Each fails only if the state cannot be read.
pub trait CardView: View {
    /// A file by number.
    fn card(&self, id: CardId) -> Result<Option<Card>, ViewFault> {
        Ok(match self.card_entry(&CardKey::Card(id))? {
            Some(CardValue::Card(card)) => Some(*card),
            _ => None,
        })
    }

    /// A file that another entry refers to.
    fn referenced_card(&self, id: CardId) -> Result<Card, ViewFault> {
        self.card(id)?
            .ok_or_else(|| ViewFault::Unreadable(format!("card file {id} is missing")))
    }

    /// The history entry for one version of a file.
    fn card_event(&self, id: CardId, version: VersionNumber) -> Result<CardEvent, ViewFault> {
        match self.card_entry(&CardKey::Event(id, version))? {
            Some(CardValue::Event(event)) => Ok(*event),
            _ => Err(ViewFault::Unreadable(format!(
                "version {version} of card file {id} is missing"
            ))),
        }
    }

    /// Every capture of a file, including superseded ones.
    fn captures(&self, card: &Card) -> Result<Vec<Capture>, ViewFault> {
        let mut all = Vec::from_iter(card.capture.clone());
        if card.round() > 1 {
            for version in 1..=card.version.get() {
                all.extend(self.card_event(card.id, VersionNumber(version))?.superseded);
            }
        }
        Ok(all)
    }

    /// A person's latest file.
    fn latest_card(&self, person: PersonId) -> Result<Option<Card>, ViewFault> {
        let id = self.card_number(&CardKey::Latest(person))?;
        (id > 0)
            .then(|| self.referenced_card(CardId(id)))
            .transpose()
    }

    /// The last card delivered to a person. No other can be valid.
    fn delivered_card(&self, person: PersonId) -> Result<Option<Card>, ViewFault> {
        match self.latest_card(person)? {
            Some(latest) if !latest.state.was_delivered() => latest
                .replaces
                .map(|id| self.referenced_card(id))
                .transpose(),
            latest => Ok(latest),
        }
    }

    /// The number under a key; 0 if there is none.
    fn card_number(&self, key: &CardKey) -> Result<u64, ViewFault> {
        Ok(match self.card_entry(key)? {
            Some(CardValue::Number(number)) => number,
            _ => 0,
        })
    }

    /// The holidays of a year and the next.
    fn holidays_from(&self, year: u16) -> Result<BTreeSet<CalendarDate>, ViewFault> {
        let mut all = BTreeSet::new();
        for year in [year, year + 1] {
            if let Some(CardValue::Days(days)) = self.card_entry(&CardKey::Holidays(year))? {
                all.extend(days);
            }
        }
        Ok(all)
    }
}

impl<V: View> CardView for V {}
