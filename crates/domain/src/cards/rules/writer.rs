//! Writes a card file together with its history, queue entries and counts.

use std::collections::BTreeMap;

use crate::cards::card_queue_keys;
use crate::cards::{
    Card, CardCause, CardEvent, CardKey, CardState, CardValue, CardView as _, MadeCard, Tallies,
};
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::{Mutation, VersionNumber, ViewFault};

/// Collects the card mutations of one command.
pub(super) struct Writer<'a> {
    work: &'a Work<'a>,
    mutations: Vec<Mutation>,
    /// Changes to counts, summed because one command can move several files.
    counts: BTreeMap<CardKey, i64>,
    tallies: Tallies,
}

impl<'a> Writer<'a> {
    pub(super) fn new(work: &'a Work<'a>) -> Self {
        Self {
            work,
            mutations: Vec::new(),
            counts: BTreeMap::new(),
            tallies: Tallies::default(),
        }
    }

    pub(super) fn put(&mut self, key: CardKey, value: CardValue) {
        self.mutations
            .push(Mutation::SetCardEntry(key, Some(value)));
    }

    pub(super) fn remove(&mut self, key: CardKey) {
        self.mutations.push(Mutation::SetCardEntry(key, None));
    }

    pub(super) fn create(&mut self, card: Card) -> MadeCard {
        self.put(CardKey::Total, CardValue::Number(card.id.0));
        self.put(CardKey::Latest(card.person), CardValue::Number(card.id.0));
        self.write(None, card)
    }

    /// Stores the next version of a file, without the details that its new state has outlived.
    pub(super) fn update(
        &mut self,
        before: &Card,
        mut card: Card,
        cause: Option<CardCause>,
    ) -> MadeCard {
        card.version = VersionNumber(before.version.0.saturating_add(1));
        card.cause = cause;
        card.approval = card
            .approval
            .filter(|_| card.state == CardState::Approved || card.serial().is_some());
        card.lease_until = card
            .lease_until
            .filter(|_| card.state == CardState::Printing);
        card.signer = card.signer.filter(|_| card.serial().is_some());
        card.specimen &= card.serial().is_some();
        card.objection = card
            .objection
            .filter(|_| matches!(card.state, CardState::Returned | CardState::Rejected));
        card.digest = card.digest.filter(|_| card.serial().is_some());
        card.checks
            .holder_until
            .take_if(|_| card.state != CardState::Produced);
        if !card.state.is_open() {
            card.checks.drop_quality_findings();
        }
        self.mutations.extend(
            card_queue_keys(before)
                .into_iter()
                .map(|key| Mutation::SetCardEntry(key, None)),
        );
        *self
            .counts
            .entry(CardKey::Count(before.province, before.state))
            .or_default() -= 1;
        self.write(Some(before), card)
    }

    fn write(&mut self, before: Option<&Card>, card: Card) -> MadeCard {
        let recaptured = before.filter(|before| before.round() != card.round());
        let event = CardEvent {
            state: card.state,
            cause: card.cause,
            spoiled: before
                .and_then(Card::serial)
                .filter(|old| Some(*old) != card.serial()),
            superseded: recaptured.and_then(|before| before.capture.clone()),
            provenance: self.work.provenance(),
        };
        for key in card_queue_keys(&card) {
            self.put(key, CardValue::Number(0));
        }
        *self
            .counts
            .entry(CardKey::Count(card.province, card.state))
            .or_default() += 1;
        self.put(
            CardKey::Event(card.id, card.version),
            CardValue::Event(Box::new(event)),
        );
        self.store(before, card)
    }

    /// Stores a file and its backlog entries, without a new version or history entry.
    pub(super) fn store(&mut self, before: Option<&Card>, card: Card) -> MadeCard {
        for backlog in before.into_iter().flat_map(Card::backlogs) {
            self.mutations.push(Mutation::SetCardEntry(
                CardKey::Pending(backlog, card.id),
                None,
            ));
            *self
                .counts
                .entry(CardKey::PendingCount(backlog))
                .or_default() -= 1;
        }
        for backlog in card.backlogs() {
            self.put(CardKey::Pending(backlog, card.id), CardValue::Number(0));
            *self
                .counts
                .entry(CardKey::PendingCount(backlog))
                .or_default() += 1;
        }
        if Feature::CardTallies.indexes(self.work.features, card.person) {
            if let Some(before) = before {
                self.tallies.add(before, -1);
            }
            self.tallies.add(&card, 1);
        }
        let made = MadeCard::of(&card);
        self.put(CardKey::Card(card.id), CardValue::Card(Box::new(card)));
        made
    }

    pub(super) fn finish(mut self) -> Result<Vec<Mutation>, ViewFault> {
        for (key, change) in self.counts {
            let count = self
                .work
                .view
                .card_number(&key)?
                .saturating_add_signed(change);
            self.mutations.push(Mutation::SetCardEntry(
                key,
                (count > 0).then_some(CardValue::Number(count)),
            ));
        }
        self.mutations.extend(self.tallies.finish(self.work.view)?);
        Ok(self.mutations)
    }
}
