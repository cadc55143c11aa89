//! Counts the card files that were written below feature level 5.

use std::ops::Range;

use crate::cards::{CardView as _, Tallies};
use crate::{Mutation, PersonId, View, ViewFault};

/// Adds the own files of each record to their tallies. This also keeps the images of open reviews.
pub(super) fn tally(view: &dyn View, persons: Range<u64>) -> Result<Vec<Mutation>, ViewFault> {
    let mut tallies = Tallies::default();
    for person in persons.map(PersonId) {
        let mut next = view.latest_card(person)?;
        while let Some(card) = next {
            tallies.add(&card, 1);
            next = card
                .previous
                .map(|id| view.referenced_card(id))
                .transpose()?;
        }
    }
    tallies.finish(view)
}
