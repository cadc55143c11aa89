//! A fast similarity score, from a hash table of the edges between neighbouring minutiae.
//!
//! An edge's key is its length and the directions of its ends, which do not change when the finger
//! moves or turns. Two edges with similar keys vote for pairing their ends. The score counts the
//! votes of the pairs that fit one alignment of the two prints.

use std::cmp::Reverse;
use std::ops::Range;

use crate::placement::{Anchor, Placement};
use crate::template::{MINUTIAE_MAX, Minutia, Template};

const LENGTH: Range<f32> = 15.0..120.0;
pub(crate) const REFERENCE_NEIGHBOURS: usize = 6;
/// More than in a reference, so that false minutiae do not hide the true neighbours.
const PROBE_NEIGHBOURS: usize = 10;
/// The number of values of each of a key's three features.
const BINS: i32 = 32;
pub(crate) const KEYS: usize = BINS.pow(3) as usize;
/// A key that matches nothing, because no edge is this short.
pub(crate) const NO_EDGE: u16 = BINS.pow(2) as u16;
const ALIGNMENTS: usize = 5;
const PAIRS: usize = MINUTIAE_MAX * MINUTIAE_MAX;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Edge {
    key: u16,
    ends: [u8; 2],
}

pub(crate) fn of_reference(minutiae: &[Minutia], neighbours: &[Vec<u8>]) -> Vec<Edge> {
    let edge = |ends| Edge {
        key: key_of(minutiae, ends),
        ends,
    };
    undirected(neighbours).into_iter().map(edge).collect()
}

/// The edges of a probe, in both directions, under their own and all adjacent keys.
pub(crate) struct EdgeTable<'a> {
    minutiae: &'a [Minutia],
    /// The index in `ends` at which each key's edges begin.
    starts: Vec<u16>,
    ends: Vec<[u8; 2]>,
}

const _: () = assert!(MINUTIAE_MAX * PROBE_NEIGHBOURS * 2 * 27 <= u16::MAX as usize);

impl<'a> EdgeTable<'a> {
    pub(crate) fn new(probe: &'a Template) -> Self {
        let minutiae = probe.minutiae();
        let mut edges = Vec::new();
        for ends in undirected(&neighbours(minutiae, PROBE_NEIGHBOURS))
            .into_iter()
            .flat_map(|[a, b]| [[a, b], [b, a]])
        {
            edges.extend(keys_around(minutiae, ends).map(|key| Edge { key, ends }));
        }
        // A counting sort by key.
        let (mut starts, mut ends) = (vec![0_u16; KEYS + 1], vec![[0; 2]; edges.len()]);
        for edge in &edges {
            starts[usize::from(edge.key)] += 1;
        }
        for key in 0..KEYS {
            starts[key + 1] += starts[key];
        }
        for edge in edges {
            let start = &mut starts[usize::from(edge.key)];
            *start -= 1;
            ends[usize::from(*start)] = edge.ends;
        }
        Self {
            minutiae,
            starts,
            ends,
        }
    }

    /// Returns a score that is scaled to resemble BOZORTH3's for unrelated fingers.
    pub(crate) fn similarity(&self, reference: &Template) -> f32 {
        self.align(reference).map_or(0.0, |it| it.0)
    }

    /// Where the probe lies in the reference when they are best aligned.
    pub(crate) fn place(&self, reference: &Template) -> Option<Placement> {
        Some(
            self.align(reference)?
                .1
                .anchor()
                .locate(centre(self.minutiae)),
        )
    }

    /// The likeliest alignments, each with its support.
    pub(crate) fn anchors(&self, reference: &Template) -> Vec<(u32, Anchor)> {
        let pairs = self.best_pairs(&self.hits(reference), reference.minutiae());
        pairs
            .iter()
            .take(2 * ALIGNMENTS)
            .map(|it| (it.aligned_support(&pairs), it.anchor()))
            .collect()
    }

    /// The two pairs of minutiae that each pair of similar edges votes for.
    fn hits(&self, reference: &Template) -> Vec<[u16; 2]> {
        let mut hits = Vec::with_capacity(2_048);
        for edge in &*reference.edges {
            let [start, end] = [0, 1].map(|i| usize::from(self.starts[usize::from(edge.key) + i]));
            let pair = |ends: &[u8; 2], i: usize| {
                u16::from(ends[i]) * MINUTIAE_MAX as u16 + u16::from(edge.ends[i])
            };
            hits.extend(
                self.ends[start..end]
                    .iter()
                    .map(|ends| [pair(ends, 0), pair(ends, 1)]),
            );
        }
        hits
    }

    /// Returns the score, and the pair on which the prints are aligned.
    fn align(&self, reference: &Template) -> Option<(f32, Pair)> {
        let hits = self.hits(reference);
        let pairs = self.best_pairs(&hits, reference.minutiae());
        let (support, anchor) = pairs
            .iter()
            .take(ALIGNMENTS)
            .map(|anchor| (anchor.aligned_support(&pairs), anchor))
            .max_by_key(|it| it.0)?;
        // Dense or regular prints collect more hits by chance.
        Some((
            7.0 * support as f32 / (hits.len() as f32 + 50.0).sqrt(),
            *anchor,
        ))
    }

    /// Returns each probe minutia with its likeliest counterpart, best first. A hit supports the
    /// pair at each of its ends with the other votes for the pair at the opposite end.
    fn best_pairs(&self, hits: &[[u16; 2]], reference: &[Minutia]) -> Vec<Pair> {
        let (mut votes, mut support) = ([0_u16; PAIRS], [0_u16; PAIRS]);
        for &pair in hits.as_flattened() {
            votes[usize::from(pair)] += 1;
        }
        // Support in the high bits and the counterpart in the low ones, for a branchless maximum.
        let mut best = [0; MINUTIAE_MAX];
        for [a, b] in hits.iter().map(|hit| hit.map(usize::from)) {
            for (pair, opposite) in [(a, b), (b, a)] {
                support[pair] = support[pair].saturating_add(votes[opposite] - 1);
                let best = &mut best[pair / MINUTIAE_MAX];
                *best =
                    (usize::from(support[pair]) * MINUTIAE_MAX + pair % MINUTIAE_MAX).max(*best);
            }
        }
        let mut pairs = Vec::with_capacity(MINUTIAE_MAX);
        for (&probe, best) in self.minutiae.iter().zip(best) {
            let (support, index) = (best / MINUTIAE_MAX, best % MINUTIAE_MAX);
            if support > 0 {
                let reference = reference[index];
                let rotation = (360 + reference.degrees - probe.degrees) % 360;
                pairs.push(Pair {
                    probe,
                    reference,
                    index: index as u8,
                    rotation,
                    support: support as u32,
                });
            }
        }
        pairs.sort_by_key(|pair| Reverse(pair.support));
        pairs
    }
}

/// Two minutiae that may be the same.
#[derive(Clone, Copy)]
struct Pair {
    probe: Minutia,
    reference: Minutia,
    /// The index of `reference` in its template.
    index: u8,
    rotation: u16,
    support: u32,
}

impl Pair {
    fn anchor(&self) -> Anchor {
        let (sin, cos) = f32::from(self.rotation).to_radians().sin_cos();
        let [origin, centre] = [self.probe, self.reference].map(|it| [it.x, it.y].map(f32::from));
        Anchor {
            origin,
            place: Placement {
                centre,
                right: [cos, sin],
            },
        }
    }

    /// Aligns the prints on this pair and sums the support of the pairs that then coincide.
    fn aligned_support(&self, pairs: &[Self]) -> u32 {
        let (sin, cos) = f32::from(self.rotation).to_radians().sin_cos();
        let (mut total, mut used) = (0, [false; MINUTIAE_MAX]);
        for pair in pairs {
            if (26..335).contains(&pair.rotation.abs_diff(self.rotation)) {
                continue;
            }
            let ([x, y], [u, v]) = (
                offset(self.probe, pair.probe),
                offset(self.reference, pair.reference),
            );
            let error = length([x * cos - y * sin - u, x * sin + y * cos - v]);
            // Skin stretches, so the tolerance grows with distance.
            if error < 8.0 + 0.15 * length([x, y]) && !used[usize::from(pair.index)] {
                used[usize::from(pair.index)] = true;
                total += pair.support;
            }
        }
        total
    }
}

/// Returns the `count` nearest neighbours of each minutia.
pub(crate) fn neighbours(minutiae: &[Minutia], count: usize) -> Vec<Vec<u8>> {
    let mut near = Vec::new();
    let nearest = |&from: &Minutia| {
        let distances = minutiae.iter().map(|&to| length(offset(from, to)));
        near.extend(
            distances
                .zip(0_u8..)
                .filter(|(distance, _)| LENGTH.contains(distance)),
        );
        near.sort_by(|a, b| a.0.total_cmp(&b.0));
        near.drain(..).take(count).map(|it| it.1).collect()
    };
    minutiae.iter().map(nearest).collect()
}

/// Returns each edge between neighbours once.
fn undirected(neighbours: &[Vec<u8>]) -> Vec<[u8; 2]> {
    let mut edges = Vec::new();
    for (near, a) in neighbours.iter().zip(0_u8..) {
        edges.extend(near.iter().map(|&b| [a.min(b), a.max(b)]));
    }
    edges.sort_unstable_by_key(|&ends| u16::from_be_bytes(ends));
    edges.dedup();
    edges
}

pub(crate) fn key_of(minutiae: &[Minutia], ends: [u8; 2]) -> u16 {
    key(features(minutiae, ends))
}

/// An edge's key and all adjacent ones.
pub(crate) fn keys_around(minutiae: &[Minutia], ends: [u8; 2]) -> impl Iterator<Item = u16> {
    let [length, bearing, turn] = features(minutiae, ends).map(|bin| bin - 1);
    (0..27).map(move |i| key([length + i / 9, bearing + i / 3 % 3, turn + i % 3]))
}

pub(crate) fn centre(minutiae: &[Minutia]) -> [f32; 2] {
    let add = |[x, y]: [f32; 2], it: &Minutia| [x + f32::from(it.x), y + f32::from(it.y)];
    minutiae
        .iter()
        .fold([0.0; 2], add)
        .map(|sum| sum / minutiae.len() as f32)
}

/// Quantises an edge's length, and its bearing and far end relative to its first minutia.
fn features(minutiae: &[Minutia], ends: [u8; 2]) -> [i32; 3] {
    let [from, to] = ends.map(|end| minutiae[usize::from(end)]);
    let [x, y] = offset(from, to);
    let relative = |degrees: f32| (degrees - f32::from(from.degrees)) * BINS as f32 / 360.0;
    let size = 25.0 * (length([x, y]) / 50.0 + 1.0).ln();
    [
        size,
        relative(y.atan2(x).to_degrees()),
        relative(to.degrees.into()),
    ]
    .map(|bin| bin.round() as i32)
}

fn key(features: [i32; 3]) -> u16 {
    features
        .iter()
        .fold(0, |key, bin| key * BINS + bin.rem_euclid(BINS)) as u16
}

fn offset(from: Minutia, to: Minutia) -> [f32; 2] {
    [
        f32::from(to.x) - f32::from(from.x),
        f32::from(to.y) - f32::from(from.y),
    ]
}

fn length([x, y]: [f32; 2]) -> f32 {
    (x * x + y * y).sqrt()
}
