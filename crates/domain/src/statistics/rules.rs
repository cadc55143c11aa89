//! Maintains the counts of the [statistics](crate::statistics).

pub(super) mod census;
mod movements;

use std::collections::BTreeMap;

use crate::cards::{Card, CardId, CardValue, CardView as _};
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::person::state::history;
use crate::statistics::{Cell, Census, Fact, RowKey};
use crate::{FeatureLevel, Mutation, PersonVersion, View, ViewFault};

/// Changes to counts that the view does not show yet.
#[derive(Default)]
pub(crate) struct Deltas(Vec<(RowKey, Cell, i32)>);

impl Deltas {
    /// The changes that one command causes. `versions` pairs each new version with its predecessor.
    pub(crate) fn of_command<'a>(
        work: &Work<'_>,
        versions: impl Iterator<Item = (Option<&'a PersonVersion>, &'a PersonVersion)>,
        mutations: &'a [Mutation],
    ) -> Result<Self, ViewFault> {
        let mut deltas = Self::default();
        let versions: Vec<_> = versions.collect();
        // The cards that may now count differently, as they will be.
        let mut cards = BTreeMap::<CardId, Card>::new();
        for &(before, after) in &versions {
            let census = Census::of(work.features, after.person);
            // A merge or a parting can change a record's past without its present values.
            let changes_past = |it| work.has(Feature::Timeline) && census.needs_history(it, after);
            if before.is_some_and(|it| it.is_indexed_like(after) && !changes_past(it)) {
                continue;
            }
            deltas.follow(work.view, census, before, after)?;
            if let Some(before) = before {
                let counted = |it: &PersonVersion| {
                    (
                        Fact::resident(&it.data),
                        census.locality(it),
                        it.is_emigrant(),
                        it.is_closed(),
                    )
                };
                if counted(before) != counted(after) {
                    cards.extend(
                        work.view
                            .delivered_card(after.person)?
                            .map(|it| (it.id, it)),
                    );
                }
            }
        }
        for mutation in mutations {
            if let Mutation::SetCardEntry(_, Some(CardValue::Card(card))) = mutation
                && (card.state.was_delivered() || card.imported)
            {
                cards.insert(card.id, (**card).clone());
            }
        }
        let changed = |person| {
            let after = versions.iter().find(|(_, after)| after.person == person);
            after.map_or_else(|| work.record(person), |(_, after)| Ok((*after).clone()))
        };
        for card in cards.values() {
            if let Some(old) = work.view.card(card.id)? {
                deltas.add(
                    Census::of_card(work.features, &old, |person| work.record(person))?,
                    -1,
                );
            }
            deltas.add(Census::of_card(work.features, card, changed)?, 1);
        }
        Ok(deltas)
    }

    fn follow(
        &mut self,
        view: &dyn View,
        census: Census,
        before: Option<&PersonVersion>,
        after: &PersonVersion,
    ) -> Result<(), ViewFault> {
        match before {
            None => self.add(census.facts(view, &[after])?, 1),
            Some(before) if census.needs_history(before, after) => {
                let history = history(view, after.person)?;
                let versions = Vec::from_iter(history.iter().rev().chain([after]));
                self.add(census.facts(view, &versions[..history.len()])?, -1);
                self.add(census.facts(view, &versions)?, 1);
            }
            Some(before) => {
                self.add(census.of_newest(before), -1);
                self.add(census.of_newest(after), 1);
            }
        }
        Ok(())
    }

    /// Counts a record by the rules of `target` instead of the level before it, except for its
    /// card. `history` is newest first.
    pub(crate) fn recount(
        &mut self,
        view: &dyn View,
        history: &[PersonVersion],
        target: FeatureLevel,
    ) -> Result<(), ViewFault> {
        let versions = Vec::from_iter(history.iter().rev());
        let old = Census(FeatureLevel(target.0 - 1)).facts(view, &versions)?;
        let new = Census(target).facts(view, &versions)?;
        if old != new {
            self.add(old, -1);
            self.add(new, 1);
        }
        Ok(())
    }

    /// Reads and rewrites only the rows with a net change.
    pub(crate) fn finish(mut self, view: &dyn View) -> Result<Vec<Mutation>, ViewFault> {
        self.0.sort_unstable();
        let cells = self
            .0
            .chunk_by(|one, next| (one.0, one.1) == (next.0, next.1));
        let net = cells.map(|all| (all[0].0, all[0].1, all.iter().map(|it| it.2).sum::<i32>()));
        let net: Vec<_> = net.filter(|(.., by)| *by != 0).collect();
        let mut mutations = Vec::new();
        for changes in net.chunk_by(|one, next| one.0 == next.0) {
            let row = changes[0].0;
            let mut counts = view.statistics_row(&row)?;
            for &(_, cell, by) in changes {
                match counts.binary_search_by_key(&cell, |(cell, _)| *cell) {
                    Ok(at) => counts[at].1 = counts[at].1.saturating_add_signed(by),
                    Err(at) => counts.insert(at, (cell, by.try_into().unwrap_or(0))),
                }
            }
            counts.retain(|(_, count)| *count > 0);
            mutations.push(Mutation::SetStatisticsRow(row, counts));
        }
        Ok(mutations)
    }

    pub(crate) fn add(&mut self, facts: impl IntoIterator<Item = Fact>, by: i32) {
        for fact in facts {
            self.0.extend(fact.rows().map(|row| (row, fact.cell, by)));
        }
    }
}
