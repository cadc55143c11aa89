//! Pairs the fingers of two sets and fuses their scores.
//!
//! The fast edge score chooses the pairs, and BOZORTH3 runs only on those. Each pair's score is
//! standardised against unrelated fingers. The sum is divided by its own standard deviation, so
//! that one threshold serves any number of fingers.

use crate::edges::EdgeTable;
use crate::fingers::{FINGERS_MAX, UNKNOWN};
use crate::{Comparison, FingerScore, Fingers, Template};

/// The mean and standard deviation of a score between unrelated fingers of the tuning subjects.
struct Baseline(f32, f32);

const EDGES_ONLY: Baseline = Baseline(6.3, 3.5);
const EDGES_AND_BOZORTH: Baseline = Baseline(14.6, 5.7);
/// Scores of different fingers between the same two people are slightly correlated.
const CORRELATION: f32 = 0.07;
/// BOZORTH3 is slowest on prints that are this alike, and cannot change their outcome.
const SIMILARITY_CERTAIN: f32 = 100.0;
/// How much better the hands must fit when swapped for that pairing to be used.
const SWAP_MARGIN: f32 = 3.0;

/// Compares two sets of fingers. Missing fingers, unknown positions and swapped hands are allowed.
pub fn compare(probe: &Fingers, reference: &Fingers) -> Comparison {
    Probe::new(probe).compare(reference)
}

/// Fingers prepared for many comparisons, clearest first.
pub(crate) struct Probe<'a>(Vec<(u8, &'a Template, EdgeTable<'a>)>);

/// A finger of the probe and one of the reference, in that order.
struct Pair<'a> {
    indices: [usize; 2],
    positions: [u8; 2],
    templates: [&'a Template; 2],
    similarity: f32,
    /// Offsets the advantage of choosing the best of several fingers, in standard deviations.
    penalty: f32,
}

impl<'a> Probe<'a> {
    pub(crate) fn new(fingers: &'a Fingers) -> Self {
        Self(
            fingers
                .iter()
                .map(|(position, template)| (position, template, EdgeTable::new(template)))
                .collect(),
        )
    }

    /// Estimates the fused score without BOZORTH3, stopping after `limit` labelled pairs.
    pub(crate) fn estimate(&self, reference: &Fingers, limit: usize) -> f32 {
        let [direct, swapped] =
            [false, true].map(|swap| estimate(&self.pair(reference, swap, limit)));
        direct.max(swapped - SWAP_MARGIN)
    }

    pub(crate) fn compare(&self, reference: &Fingers) -> Comparison {
        let [direct, swapped] = [false, true].map(|swap| self.pair(reference, swap, FINGERS_MAX));
        let evidence = evidence(&direct, self.0.len() + reference.len());
        let pairs = if estimate(&swapped) - SWAP_MARGIN > estimate(&direct) {
            swapped
        } else {
            direct
        };
        let score = |pair: &Pair<'_>| FingerScore {
            probe: pair.positions[0],
            reference: pair.positions[1],
            score: pair.score(),
        };
        let fingers: Vec<_> = pairs.iter().map(score).collect();
        let total = fingers.iter().map(|finger| finger.score as f32).sum();
        Comparison {
            score: fuse(&pairs, total, EDGES_AND_BOZORTH),
            fingers,
            evidence,
        }
    }

    /// Pairs equal positions first, then unknown ones by similarity. No finger is used twice.
    fn pair(&self, reference: &'a Fingers, swap_hands: bool, limit: usize) -> Vec<Pair<'a>> {
        let mut pairs = Vec::new();
        if swap_hands && self.0.iter().all(|finger| finger.0 == UNKNOWN) {
            return pairs;
        }
        let mut compared = 0;
        for (i, &(position, template, ref table)) in self.0.iter().enumerate() {
            let wanted = if swap_hands {
                (position + 4) % 10 + 1
            } else {
                position
            };
            let before = pairs.len();
            for (j, (other, counterpart)) in reference.iter().enumerate() {
                let guessed = position == UNKNOWN || other == UNKNOWN;
                if guessed || other == wanted {
                    let choices = if guessed {
                        self.0.len().max(reference.len())
                    } else {
                        1
                    };
                    pairs.push(Pair {
                        indices: [i, j],
                        positions: [position, other],
                        templates: [template, counterpart],
                        similarity: table.similarity(counterpart),
                        penalty: 0.7 * (choices as f32).ln(),
                    });
                }
            }
            // Only a labelled counterpart is sure to be the same finger.
            compared += usize::from(pairs[before..].iter().any(|pair| !pair.is_guessed()));
            if compared == limit {
                break;
            }
        }
        pairs.sort_by(|a, b| {
            a.is_guessed()
                .cmp(&b.is_guessed())
                .then(b.similarity.total_cmp(&a.similarity))
        });
        let mut used = [[false; FINGERS_MAX]; 2];
        pairs.retain(|pair| {
            let [i, j] = pair.indices;
            let free = !used[0][i] && !used[1][j];
            used[0][i] |= free;
            used[1][j] |= free;
            free
        });
        pairs
    }
}

impl Pair<'_> {
    fn score(&self) -> u32 {
        let similarity = self.similarity.round() as u32;
        if self.similarity >= SIMILARITY_CERTAIN {
            return 2 * similarity;
        }
        similarity + self.templates[0].bozorth(self.templates[1])
    }

    fn is_guessed(&self) -> bool {
        self.positions.contains(&UNKNOWN)
    }
}

fn estimate(pairs: &[Pair<'_>]) -> f32 {
    fuse(
        pairs,
        pairs.iter().map(|pair| pair.similarity).sum(),
        EDGES_ONLY,
    )
}

fn fuse(pairs: &[Pair<'_>], total: f32, Baseline(mean, deviation): Baseline) -> f32 {
    let count = pairs.len().max(1) as f32;
    let penalty: f32 = pairs.iter().map(|pair| pair.penalty).sum();
    let variance = count * (1.0 + CORRELATION * (count - 1.0));
    (((total - count * mean) / deviation - penalty) / variance.sqrt()).max(0.0)
}

/// Counts the reliable minutiae that could exclude the person. A finger of unknown position may be
/// one that the other side lacks, unless the two sides have more than ten fingers in total.
fn evidence(pairs: &[Pair<'_>], fingers_total: usize) -> usize {
    let known = pairs.iter().filter(|pair| !pair.is_guessed()).count();
    let common = pairs
        .iter()
        .take(known.max(fingers_total.saturating_sub(FINGERS_MAX)));
    common
        .map(|pair| {
            pair.templates[0]
                .reliable_count()
                .min(pair.templates[1].reliable_count())
        })
        .sum()
}
