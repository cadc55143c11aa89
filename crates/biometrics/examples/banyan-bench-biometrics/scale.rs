//! Speed and losses of the shortlist, in galleries filled with generated distractors.

use std::collections::BTreeMap;
use std::convert::identity;

use anyhow::Result;
use banyan_biometrics::{Fingers, Gallery, IDENTIFY_THRESHOLD, Minutia, Template, compare};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Value, json};

use crate::accuracy::{POSITIONS, Subject, distribution};
use crate::cpu_seconds;

/// Each search's exhaustive time is extrapolated from this many distractors.
const SAMPLE: usize = 40;
/// The side of the patches that move as a whole, in pixels.
const PATCH: u16 = 32;

/// Searches for `subjects`, whose keys are their indices, among distractors made from `donors`.
pub(crate) fn run(subjects: &[Subject], donors: &[Subject], persons: usize) -> Result<[Value; 4]> {
    let mut rng = StdRng::seed_from_u64(1);
    let mut gallery = Gallery::default();
    for (key, subject) in subjects.iter().enumerate() {
        gallery.insert(key, subject.enrolled.clone());
    }
    let captures = donors
        .iter()
        .flat_map(|donor| [&donor.enrolled, &donor.probe]);
    for (key, donor) in (subjects.len()..persons).zip(captures.cycle()) {
        gallery.insert(key, distractor(donor, &mut rng)?);
    }
    let rows = [(8, false), (2, false), (1, false), (8, true)];
    Ok(rows.map(|(count, shifted)| measure(&gallery, subjects, &POSITIONS[..count], shifted)))
}

/// Moves each of a hand's four fingers to the next position.
pub(crate) fn shift(position: u8) -> u8 {
    if position.is_multiple_of(5) {
        position - 3
    } else {
        position + 1
    }
}

fn measure(
    gallery: &Gallery<usize>,
    subjects: &[Subject],
    positions: &[u8],
    shifted: bool,
) -> Value {
    let (mut search_seconds, mut sample_seconds, mut scores) = (0.0, 0.0, Vec::new());
    let (mut lost, mut matching, mut matching_lost, mut first, mut false_hits) = (0, 0, 0, 0, 0);
    let mut highest_non_mate = 0.0_f32;
    for (mate, subject) in subjects.iter().enumerate() {
        let labelled = subject.probe_of(positions, identity);
        let probe = subject.probe_of(positions, if shifted { shift } else { identity });
        let start = cpu_seconds();
        let found = gallery.search(&probe, |_| true);
        search_seconds += cpu_seconds() - start;

        let from = subjects.len() + mate * SAMPLE % (gallery.len() - subjects.len() - SAMPLE);
        let start = cpu_seconds();
        let sample = gallery.search_exhaustively(&probe, |key| (from..from + SAMPLE).contains(key));
        sample_seconds += cpu_seconds() - start;
        scores.extend(sample.iter().map(|entry| entry.1.score));

        let rank = found
            .iter()
            .position(|entry| entry.0 == mate && entry.1.score > 0.0);
        let matches = compare(&labelled, &subject.enrolled).score >= IDENTIFY_THRESHOLD;
        let rival = found
            .iter()
            .find(|entry| entry.0 != mate)
            .map_or(0.0, |entry| entry.1.score);
        lost += u32::from(rank.is_none());
        first += u32::from(rank == Some(0));
        matching += u32::from(matches);
        matching_lost +=
            u32::from(matches && rank.is_none_or(|it| found[it].1.score < IDENTIFY_THRESHOLD));
        false_hits += u32::from(rival >= IDENTIFY_THRESHOLD);
        highest_non_mate = highest_non_mate.max(rival);
    }
    let searches = subjects.len() as f64;
    let exhaustive_seconds = sample_seconds * gallery.len() as f64 / SAMPLE as f64;
    json!({
        "persons": gallery.len(),
        "fingers": positions.len(),
        "shifted": shifted,
        "searches": subjects.len(),
        "search_seconds": search_seconds / searches,
        "exhaustive_seconds_extrapolated": exhaustive_seconds / searches,
        "speedup": exhaustive_seconds / search_seconds,
        "mates_lost": f64::from(lost) / searches,
        "rank1": f64::from(first) / searches,
        "mates_above_threshold": matching,
        "mates_above_threshold_lost": matching_lost,
        "searches_with_false_hit": false_hits,
        "highest_non_mate": highest_non_mate,
        "distractor_scores": distribution(scores),
    })
}

/// Keeps a real capture's ridge flow, density and quality, but moves each patch of minutiae at
/// random, so that the result is a different finger.
fn distractor(donor: &Fingers, rng: &mut StdRng) -> Result<Fingers> {
    let mut fingers = Fingers::default();
    for (position, template) in donor.iter() {
        let mut shifts = BTreeMap::new();
        let moved = template.minutiae().iter().map(|minutia| {
            let patch = shifts.entry((minutia.x / PATCH, minutia.y / PATCH));
            let [x, y] = *patch.or_insert_with(|| [(); 2].map(|()| rng.random_range(0..48)));
            // Random shifts spread the minutiae out; shrinking restores their density.
            Minutia {
                x: (minutia.x + x) * 9 / 10,
                y: (minutia.y + y) * 9 / 10,
                ..*minutia
            }
        });
        fingers.insert(position, Template::from_minutiae(moved.collect())?)?;
    }
    Ok(fingers)
}
