//! The counts of card files that begin at feature level 5.

use std::collections::{BTreeMap, BTreeSet};

use super::retention::follow_reviews;
use crate::cards::{Card, CardKey, CardValue, CardView as _};
use crate::{Mutation, View, ViewFault};

impl Card {
    /// The counts that include the file: [`CardKey::Signed`] and [`CardKey::Reviews`].
    #[must_use]
    pub fn tallies(&self) -> BTreeSet<CardKey> {
        let signer = self.signer.filter(|_| self.state.is_current());
        let compared = self.checks.open().filter_map(|it| Some(it.other?.card));
        let evidence = compared.chain(self.awaits_review().then_some(self.id));
        let signed = signer.map(|it| CardKey::Signed(it, self.province));
        evidence.map(CardKey::Reviews).chain(signed).collect()
    }
}

/// Changes to those counts, summed because several files can share one.
#[derive(Default)]
pub(crate) struct Tallies(BTreeMap<CardKey, i64>);

impl Tallies {
    pub(crate) fn add(&mut self, card: &Card, change: i64) {
        for key in card.tallies() {
            *self.0.entry(key).or_default() += change;
        }
    }

    pub(crate) fn finish(self, view: &dyn View) -> Result<Vec<Mutation>, ViewFault> {
        let mut mutations = Vec::new();
        for (key, change) in self.0.into_iter().filter(|(_, change)| *change != 0) {
            let count = view.card_number(&key)?.saturating_add_signed(change);
            if let CardKey::Reviews(id) = key {
                mutations.extend(follow_reviews(view, id, count > 0)?);
            }
            let value = (count > 0).then_some(CardValue::Number(count));
            mutations.push(Mutation::SetCardEntry(key, value));
        }
        Ok(mutations)
    }
}
