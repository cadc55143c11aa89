//! Error rates of fingerprint comparison, and the thresholds that they imply.

use std::collections::BTreeMap;

use banyan_biometrics::{
    Comparison, Decision, Fingers, IDENTIFY_THRESHOLD, VERIFY_THRESHOLD, compare,
};
use banyan_fingerprint::Grey;
use serde_json::{Value, json};

/// The data set's positions, ordered so that the first two are the index fingers.
pub(crate) const POSITIONS: [u8; 8] = [2, 7, 3, 8, 4, 9, 5, 10];

/// One person's two captures.
#[derive(Default)]
pub(crate) struct Subject {
    pub(crate) enrolled: Fingers,
    pub(crate) probe: Fingers,
    /// The images of `enrolled`, by position.
    pub(crate) images: BTreeMap<u8, Grey>,
    pub(crate) probe_images: BTreeMap<u8, Grey>,
}

impl Subject {
    /// Returns some of the probe's fingers, with their positions mapped by `label`.
    pub(crate) fn probe_of(&self, positions: &[u8], label: fn(u8) -> u8) -> Fingers {
        let mut fingers = Fingers::default();
        for (position, template) in self
            .probe
            .iter()
            .filter(|finger| positions.contains(&finger.0))
        {
            fingers
                .insert(label(position), template.clone())
                .expect("the labels are valid");
        }
        fingers
    }
}

/// Every probe against every enrolment. A finger refused at capture is missing, but its trial counts.
#[derive(Default)]
pub(crate) struct Trials {
    mates: Vec<Comparison>,
    non_mates: Vec<f32>,
    ranked_first: usize,
}

impl Trials {
    /// Splits each probe into disjoint groups of `count` fingers.
    pub(crate) fn run(subjects: &[Subject], count: usize, label: fn(u8) -> u8) -> Self {
        let mut trials = Self::default();
        for (i, subject) in subjects.iter().enumerate() {
            for positions in POSITIONS.chunks(count) {
                let probe = subject.probe_of(positions, label);
                let mut others: Vec<_> = subjects
                    .iter()
                    .map(|other| compare(&probe, &other.enrolled))
                    .collect();
                let mate = others.remove(i);
                trials.ranked_first +=
                    usize::from(others.iter().all(|other| other.score < mate.score));
                trials
                    .non_mates
                    .extend(others.iter().map(|other| other.score));
                trials.mates.push(mate);
            }
        }
        trials.non_mates.sort_by(f32::total_cmp);
        trials
    }

    /// Extrapolates to a false match rate, from an exponential fit to the top 2% of non-mates.
    pub(crate) fn threshold(&self, rate: f32) -> f32 {
        let tail = &self.non_mates[self.non_mates.len() * 98 / 100..];
        let excess = tail.iter().sum::<f32>() / tail.len() as f32 - tail[0];
        (tail[0] + excess * (0.02 / rate).ln()).ceil()
    }

    pub(crate) fn report(&self) -> Value {
        let errors = |threshold| {
            let mates = |decision| {
                self.mates
                    .iter()
                    .filter(|mate| mate.decision(threshold) == decision)
                    .count()
            };
            json!({
                "mates_rejected": mates(Decision::NoMatch),
                "mates_inconclusive": mates(Decision::Inconclusive),
                "false_matches": self.false_matches(threshold),
            })
        };
        json!({
            "mates": self.mates.len(),
            "lowest_mate": self.mates.iter().map(|mate| mate.score).reduce(f32::min),
            "non_mates": distribution(self.non_mates.clone()),
            "eer": self.equal_error_rate(),
            "rank1": self.ranked_first as f64 / self.mates.len() as f64,
            "verify": errors(VERIFY_THRESHOLD),
            "identify": errors(IDENTIFY_THRESHOLD),
        })
    }

    fn false_matches(&self, threshold: f32) -> usize {
        self.non_mates
            .iter()
            .filter(|&&score| score >= threshold)
            .count()
    }

    /// Returns the lowest value, over all thresholds, of the worse of the two error rates.
    fn equal_error_rate(&self) -> f64 {
        let worse = |at: &Comparison| {
            let missed = self
                .mates
                .iter()
                .filter(|mate| mate.score < at.score)
                .count();
            let false_match_rate =
                self.false_matches(at.score) as f64 / self.non_mates.len() as f64;
            false_match_rate.max(missed as f64 / self.mates.len() as f64)
        };
        self.mates.iter().map(worse).fold(1.0, f64::min)
    }
}

pub(crate) fn distribution(mut scores: Vec<f32>) -> Value {
    scores.sort_by(f32::total_cmp);
    let [p50, p90, p99] = [50, 90, 99].map(|percent| scores.get(scores.len() * percent / 100));
    json!({ "count": scores.len(), "p50": p50, "p90": p90, "p99": p99, "max": scores.last() })
}
