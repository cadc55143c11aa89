//! The whole search: block, compare, train and score.

use crate::blocking::{self, Skipped};
use crate::scorer::{Score, Scorer};
use crate::table::Table;

/// Candidates less probable than this before training are dropped, to save memory and time.
const UNTRAINED_PROBABILITY_MIN: f64 = 1e-7;

/// Two records that may describe one person.
#[derive(Debug, Clone, PartialEq)]
pub struct Pair {
    /// The records' indexes in the table, in ascending order.
    pub records: [u32; 2],
    /// The score and its explanation.
    pub score: Score,
}

/// The result of [`find_duplicates`].
#[derive(Debug, Clone, PartialEq)]
pub struct Duplicates {
    /// The pairs at or above the threshold, most probable first.
    pub pairs: Vec<Pair>,
    /// The number of pairs compared.
    pub compared: usize,
    /// Blocks that were not compared. If there are any, duplicates may be missing.
    pub skipped: Vec<Skipped>,
}

/// Trains on the table and returns the pairs whose probability is at least `threshold`.
#[must_use]
pub fn find_duplicates(table: &Table, threshold: f64) -> Duplicates {
    let (candidates, skipped) = blocking::candidates(table);
    let compared = candidates.len();
    let mut scorer = Scorer::new(table);
    let (candidates, comparisons): (Vec<_>, Vec<_>) = candidates
        .into_iter()
        .filter(|&records| !table.are_distinct(records))
        .map(|records| (records, scorer.compare(records)))
        .filter(|(_, comparison)| scorer.probability(comparison) >= UNTRAINED_PROBABILITY_MIN)
        .unzip();
    scorer.train(&comparisons);
    let mut pairs: Vec<Pair> = candidates
        .into_iter()
        .zip(comparisons)
        .filter(|(_, comparison)| scorer.probability(comparison) >= threshold)
        .map(|(records, comparison)| Pair {
            records,
            score: scorer.explain(&comparison),
        })
        .collect();
    pairs.sort_by(|a, b| b.score.weight.total_cmp(&a.score.weight));
    Duplicates {
        pairs,
        compared,
        skipped,
    }
}
