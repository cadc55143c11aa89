//! Maintains the counts of the [statistics](crate::statistics).

use std::collections::BTreeMap;

use super::work::{Work, history};
use crate::cards::{Card, CardId, CardValue, CardView as _};
use crate::internal::Feature;
use crate::statistics::{Cell, Fact, Home, RowKey};
use crate::{Mutation, PersonVersion, View, ViewFault};

/// Changes to counts that the view does not show yet.
#[derive(Default)]
pub(super) struct Deltas(Vec<(RowKey, Cell, i32)>);

impl Deltas {
    /// The changes that one command causes. `versions` pairs each new version with its predecessor.
    pub(super) fn of_command<'a, V: View>(
        work: &Work<'_, V>,
        versions: impl Iterator<Item = (Option<&'a PersonVersion>, &'a PersonVersion)>,
        mutations: &'a [Mutation],
    ) -> Result<Self, ViewFault> {
        let mut deltas = Self::default();
        let versions: Vec<_> = versions.collect();
        // The cards that may now count differently, as they will be.
        let mut cards = BTreeMap::<CardId, Card>::new();
        for &(before, after) in &versions {
            if before.is_some_and(|it| it.is_indexed_like(after)) {
                continue;
            }
            deltas.add(Fact::of_record(after), 1);
            if let Some(before) = before {
                deltas.add(Fact::of_record(before), -1);
                deltas.add(Fact::of_move(before, after).into_iter().flatten(), 1);
                let counted = |it: &PersonVersion| {
                    (Fact::resident(&it.data), it.is_emigrant(), it.is_closed())
                };
                if counted(before) != counted(after) {
                    cards.extend(
                        work.view
                            .delivered_card(after.person)?
                            .map(|it| (it.id, it)),
                    );
                }
            }
            if Feature::MonthlyCounts.indexes(work.features, after.person) {
                deltas.follow_months(work.view, before, after)?;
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
                deltas.add(Fact::of_held_card(&old, |person| work.record(person))?, -1);
            }
            deltas.add(Fact::of_held_card(card, changed)?, 1);
        }
        Ok(deltas)
    }

    fn follow_months(
        &mut self,
        view: &impl View,
        before: Option<&PersonVersion>,
        after: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let mut homes = vec![Home::of(after)];
        if let Some(before) = before {
            if !Fact::changes_months(before, after) {
                return Ok(());
            }
            homes.extend(history(view, after.person)?.iter().map(Home::of));
            self.add(Fact::of_months(before, &homes[1..]), -1);
        }
        self.add(Fact::of_months(after, &homes), 1);
        Ok(())
    }

    /// Counts the movements of a record of feature level 2. `versions` is newest first.
    pub(super) fn add_months(&mut self, versions: &[PersonVersion]) {
        let homes: Vec<_> = versions.iter().map(Home::of).collect();
        self.add(
            versions
                .first()
                .into_iter()
                .flat_map(|newest| Fact::of_months(newest, &homes)),
            1,
        );
    }

    /// Counts a record of feature level 1, which has no cards. `versions` is newest first.
    pub(super) fn add_history(&mut self, versions: &[PersonVersion]) {
        self.add(versions.first().into_iter().flat_map(Fact::of_record), 1);
        let moves = versions
            .windows(2)
            .filter_map(|pair| Fact::of_move(&pair[1], &pair[0]));
        self.add(moves.flatten(), 1);
    }

    /// Reads and rewrites only the rows with a net change.
    pub(super) fn finish(mut self, view: &impl View) -> Result<Vec<Mutation>, ViewFault> {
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

    fn add(&mut self, facts: impl IntoIterator<Item = Fact>, by: i32) {
        for fact in facts {
            self.0.extend(fact.rows().map(|row| (row, fact.cell, by)));
        }
    }
}
