//! Fellegi-Sunter scoring and its training by expectation maximisation.
//!
//! A pair is a duplicate, one of the model's relations, or unrelated. All odds in this module are
//! relative to "unrelated". Every estimate is smoothed towards the model's priors, which therefore
//! decide in a small table.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use crate::compare::{Comparator, Level};
use crate::model::{Frequency, Likeness, Model, Relation};
use crate::table::Table;

/// The number of random pairs from which u is estimated.
const SAMPLE_PAIRS_MAX: u64 = 100_000;
const ITERATIONS: usize = 12;
/// The prior number of duplicate pairs per record, and its weight in records.
const PRIOR_RATE: f64 = 0.01;
const PRIOR_RECORDS: f64 = 1000.0;
/// The weight of the m priors, in pairs.
const PRIOR_PAIRS: f64 = 50.0;
/// Limits m to a multiple of its prior. In a table without duplicates, training could otherwise
/// conclude that duplicates look like twins.
const M_GROWTH_MAX: f64 = 4.0;
/// The same limit for names that are more typical of relatives than of duplicates, such as Lan and
/// Loan. Training cannot tell such a twin from a typing error.
const AMBIGUOUS_M_GROWTH_MAX: f64 = 1.5;

type ByLevel = [f64; Level::COUNT];

/// The comparison of each field of a pair; `None` if either value is missing.
pub(crate) type Comparison = Box<[Option<Observation>]>;

#[derive(Clone, Copy)]
pub(crate) struct Observation {
    level: Level,
    /// The probability of this level in a random pair, adjusted for term frequency.
    u: f32,
}

/// One field's contribution to a score.
#[derive(Debug, Clone, PartialEq)]
pub struct Evidence {
    /// The field's name.
    pub field: &'static str,
    /// The level of agreement, or `None` if either value is missing.
    pub level: Option<Level>,
    /// log2(m / u); zero if either value is missing.
    pub weight: f64,
}

/// A pair's score and its explanation. Weights are in bits.
#[derive(Debug, Clone, PartialEq)]
pub struct Score {
    /// The estimated probability that both records describe one person.
    pub probability: f64,
    /// The log odds: the sum of the prior, evidence and alternative weights.
    pub weight: f64,
    /// The log odds that a random pair is a duplicate.
    pub prior_weight: f64,
    /// One entry for each field of the model.
    pub evidence: Vec<Evidence>,
    /// The most likely other explanation: a relation's name, or `unrelated`.
    pub alternative: &'static str,
    /// The deduction for agreement that the relations also explain. Never positive.
    pub alternative_weight: f64,
}

pub(crate) struct Scorer<'a> {
    table: &'a Table,
    /// The number of possible pairs.
    pairs: f64,
    m: Vec<ByLevel>,
    u: Vec<ByLevel>,
    duplicate_prior: f64,
    relation_priors: Vec<f64>,
}

impl<'a> Scorer<'a> {
    /// Estimates u from the table and takes everything else from the priors.
    pub(crate) fn new(table: &'a Table) -> Self {
        let records = f64::from(table.records());
        let fields = table.model.fields.len();
        let sample = random_pairs(table.records().into());
        let mut scorer = Self {
            table,
            pairs: (records * (records - 1.0) / 2.0).max(1.0),
            m: vec![ByLevel::default(); fields],
            u: (0..fields)
                .map(|field| estimate_u(table, field, &sample))
                .collect(),
            duplicate_prior: 0.0,
            relation_priors: vec![0.0; table.model.relations.len()],
        };
        scorer.maximise(&Counts {
            duplicates: PRIOR_RATE * records,
            ..scorer.expected_counts(&[])
        });
        scorer
    }

    pub(crate) fn compare(&self, pair: [u32; 2]) -> Comparison {
        let observe = |(field, u): (usize, &ByLevel)| {
            let (level, others) = self.table.compare(field, pair)?;
            let expected = f64::from(self.table.present(field)) * u[Level::Exact as usize];
            // Agreement on a common value is weaker evidence.
            let frequency = match level {
                Level::Different => 1.0,
                _ => f64::from(others + 1) / (expected + 1.0),
            };
            let u = (u[level as usize] * frequency).min(1.0) as f32;
            Some(Observation { level, u })
        };
        self.u.iter().enumerate().map(observe).collect()
    }

    pub(crate) fn train(&mut self, comparisons: &[Comparison]) {
        for _ in 0..ITERATIONS {
            self.maximise(&self.expected_counts(comparisons));
        }
    }

    pub(crate) fn probability(&self, comparison: &Comparison) -> f64 {
        let duplicate = self.duplicate_odds(comparison);
        duplicate / (duplicate + 1.0 + self.relation_odds(comparison).sum::<f64>())
    }

    pub(crate) fn explain(&self, comparison: &Comparison) -> Score {
        let model = self.table.model;
        let evidence = comparison.iter().enumerate().map(|(field, seen)| Evidence {
            field: model.fields[field].name,
            level: seen.map(|seen| seen.level),
            weight: seen.map_or(0.0, |seen| self.bayes_factor(field, seen).log2()),
        });
        let (mut alternative, mut highest, mut total) = ("unrelated", 1.0, 1.0);
        for (relation, odds) in model.relations.iter().zip(self.relation_odds(comparison)) {
            total += odds;
            if odds > highest {
                (alternative, highest) = (relation.name, odds);
            }
        }
        Score {
            probability: self.probability(comparison),
            weight: (self.duplicate_odds(comparison) / total).log2(),
            prior_weight: self.duplicate_prior.log2(),
            evidence: evidence.collect(),
            alternative,
            alternative_weight: -total.log2(),
        }
    }

    fn bayes_factor(&self, field: usize, seen: Observation) -> f64 {
        self.m[field][seen.level as usize] / f64::from(seen.u)
    }

    fn duplicate_odds(&self, comparison: &Comparison) -> f64 {
        let fields = comparison.iter().enumerate();
        let factors = fields.filter_map(|(field, &seen)| Some(self.bayes_factor(field, seen?)));
        self.duplicate_prior * factors.product::<f64>()
    }

    fn relation_odds(&self, comparison: &Comparison) -> impl Iterator<Item = f64> {
        let relations = self.table.model.relations.iter().zip(&self.relation_priors);
        relations.map(|(relation, prior)| prior * self.relation_factor(relation, comparison))
    }

    fn relation_factor(&self, relation: &Relation, comparison: &Comparison) -> f64 {
        let factors = relation.fields.iter().filter_map(|&(field, likeness)| {
            let seen = (*comparison.get(field)?)?;
            Some(match likeness {
                Likeness::Shared(share) => share * self.bayes_factor(field, seen) + (1.0 - share),
                Likeness::Levels(levels) => {
                    let (_, probability) = levels.iter().find(|(level, _)| *level == seen.level)?;
                    probability / f64::from(seen.u)
                }
            })
        });
        factors.product()
    }

    fn expected_counts(&self, comparisons: &[Comparison]) -> Counts {
        let mut counts = Counts {
            duplicates: 0.0,
            relations: vec![0.0; self.relation_priors.len()],
            levels: vec![ByLevel::default(); self.m.len()],
        };
        for comparison in comparisons {
            let duplicate = self.duplicate_odds(comparison);
            let relations: Vec<f64> = self.relation_odds(comparison).collect();
            let total = duplicate + 1.0 + relations.iter().sum::<f64>();
            counts.duplicates += duplicate / total;
            for (count, odds) in counts.relations.iter_mut().zip(relations) {
                *count += odds / total;
            }
            for (levels, seen) in counts.levels.iter_mut().zip(comparison) {
                if let Some(seen) = seen {
                    levels[seen.level as usize] += duplicate / total;
                }
            }
        }
        counts
    }

    fn maximise(&mut self, counts: &Counts) {
        let (model, records) = (self.table.model, f64::from(self.table.records()));
        let rate = (counts.duplicates + PRIOR_RATE * PRIOR_RECORDS) / (records + PRIOR_RECORDS);
        self.duplicate_prior = rate * records / self.pairs;
        for (index, relation) in model.relations.iter().enumerate() {
            let assumed = match relation.frequency {
                Frequency::PerRecord(rate) => rate * records / self.pairs,
                Frequency::Sharing(field) => self.u[field][Level::Exact as usize],
            };
            // Blocking drops most related pairs, so their count is only a lower bound.
            let rate = counts.relations[index] / (records + PRIOR_RECORDS);
            self.relation_priors[index] = assumed.max(rate * records / self.pairs);
        }
        for (index, (m, levels)) in self.m.iter_mut().zip(&counts.levels).enumerate() {
            let total = levels.iter().sum::<f64>() + PRIOR_PAIRS;
            for &(level, prior, _) in model.fields[index].priors {
                let estimate = (levels[level as usize] + prior * PRIOR_PAIRS) / total;
                m[level as usize] = estimate.min(m_max(model, index, level, prior));
            }
        }
    }
}

fn m_max(model: &Model, field: usize, level: Level, prior: f64) -> f64 {
    let mut likenesses = model.relations.iter().flat_map(|relation| relation.fields);
    let is_typical = likenesses.any(|&(related, likeness)| match likeness {
        Likeness::Levels(levels) if related == field => levels
            .iter()
            .any(|&(it, share)| it == level && share > prior),
        _ => false,
    });
    match model.fields[field].comparator {
        Comparator::Name if is_typical => prior * AMBIGUOUS_M_GROWTH_MAX,
        _ => prior * M_GROWTH_MAX,
    }
}

/// Expected numbers of pairs under the current parameters.
struct Counts {
    duplicates: f64,
    relations: Vec<f64>,
    /// Duplicates by field and level.
    levels: Vec<ByLevel>,
}

/// Draws pairs of distinct records. The hasher has fixed keys, so the sample is repeatable.
fn random_pairs(records: u64) -> Vec<[u32; 2]> {
    let hasher = BuildHasherDefault::<DefaultHasher>::new();
    let size = SAMPLE_PAIRS_MAX.min(records * records.saturating_sub(1) / 2);
    let draw = |index| {
        let left = index * records / size;
        let right = (left + 1 + hasher.hash_one(index) % (records - 1)) % records;
        [left as u32, right as u32]
    };
    (0..size).map(draw).collect()
}

fn estimate_u(table: &Table, field: usize, sample: &[[u32; 2]]) -> ByLevel {
    let mut counts = ByLevel::default();
    for (level, _) in sample.iter().filter_map(|&pair| table.compare(field, pair)) {
        counts[level as usize] += 1.0;
    }
    let total: f64 = counts.iter().sum();
    let mut u = ByLevel::default();
    for &(level, _, prior) in table.model.fields[field].priors {
        // The prior counts as one occurrence in 1 / prior pairs.
        u[level as usize] = (counts[level as usize] + 1.0) / (total + 1.0 / prior);
    }
    u
}
