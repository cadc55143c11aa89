//! Compares the ridges of two images, for prints whose minutiae are too unreliable to decide.
//!
//! A patch is fitted at a pair of minutiae, then its neighbours, and so on. Each may move a little,
//! because skin stretches. The ridges of different fingers soon fall out of step.

use std::collections::{BTreeSet, VecDeque};

use banyan_fingerprint::Grey;

use crate::placement::{Anchor, Placement};

/// The side of a square that has one ridge direction.
const BLOCK: usize = 8;
/// Filters reach no further than this.
const MARGIN: usize = 16;
/// The mean squared gradient below which a block is blank.
const ENERGY_MIN: f32 = 30.0;
/// A patch has this many samples on each side, `PITCH` pixels apart.
const SAMPLES: usize = 20;
const PITCH: f32 = 3.0;
/// The distance between patches, in pixels.
const STEP: f32 = 24.0;
/// The correlation from which a patch leads on to its neighbours.
const FOLLOW_MIN: f32 = 0.25;
/// Uncorrelated patches added to the mean, because a small area can fit by chance.
const PATCHES_ASSUMED: usize = 20;
/// Bounds the time of a comparison.
const PATCHES_MAX: usize = 200;

/// Ridge (-1), valley (1) or blank (0) for each pixel, in rows from the top.
pub(crate) struct Ridges {
    width: usize,
    height: usize,
    signs: Vec<i8>,
}

type Patch = [[i8; SAMPLES]; SAMPLES];

impl Ridges {
    /// Smooths along the ridges, which closes pores and gaps, and compares across them.
    pub(crate) fn new(image: &Grey) -> Self {
        let (width, height, pixels) = (image.width(), image.height(), image.pixels());
        let starts = |side: usize| (MARGIN..side.saturating_sub(MARGIN + BLOCK)).step_by(BLOCK);
        let mut signs = vec![0; pixels.len()];
        for corner in starts(height).flat_map(|y| starts(width).map(move |x| y * width + x)) {
            let Some((sin, cos)) = normal(image, corner).map(f32::sin_cos) else {
                continue;
            };
            let mut sums = [[0_i16; BLOCK]; BLOCK];
            for (across, weight) in [(-4.5, -1), (-1.0, 1), (1.0, 1), (4.5, -1)] {
                for along in [-7.5, -5.0, -2.5, 0.0, 2.5, 5.0, 7.5] {
                    let [x, y] = [across * cos - along * sin, across * sin + along * cos]
                        .map(|it| it.round() as isize);
                    let source = &pixels[corner.wrapping_add_signed(y * width as isize + x)..];
                    for (sums, row) in sums.iter_mut().zip(source.chunks(width)) {
                        for (sum, pixel) in sums.iter_mut().zip(&row[..BLOCK]) {
                            *sum = sum.wrapping_add(i16::from(*pixel).wrapping_mul(weight));
                        }
                    }
                }
            }
            for (sums, row) in sums.iter().zip(signs[corner..].chunks_mut(width)) {
                row[..BLOCK].copy_from_slice(&sums.map(|sum| sum.signum() as i8));
            }
        }
        Self {
            width,
            height,
            signs,
        }
    }

    /// Follows the ridges outwards from an anchor. Returns the mean correlation.
    pub(crate) fn follow(&self, other: &Self, Anchor { origin, place }: Anchor) -> f32 {
        let origin = Placement {
            centre: origin,
            right: [1.0, 0.0],
        };
        let (mut queue, mut seen) = (VecDeque::from([([0, 0], place)]), BTreeSet::from([[0, 0]]));
        let pixels = |cell: [i16; 2]| cell.map(|it| f32::from(it) * STEP);
        let mut fits = Vec::new();
        while let Some((cell, place)) = queue.pop_front()
            && fits.len() < PATCHES_MAX
        {
            let patch = self.patch(origin.moved(pixels(cell)));
            let (fit, place) = other.fit(&patch, place, if fits.is_empty() { 8 } else { 1 });
            fits.push(fit);
            for step in [[1, 0], [-1, 0], [0, 1], [0, -1]] {
                let next = [cell[0] + step[0], cell[1] + step[1]];
                if fit >= FOLLOW_MIN && seen.insert(next) {
                    queue.push_back((next, place.moved(pixels(step))));
                }
            }
        }
        fits.iter().sum::<f32>() / (fits.len() + PATCHES_ASSUMED) as f32
    }

    /// Improves a patch's place by at most `moves` small moves. Returns it with the correlation.
    fn fit(&self, patch: &Patch, start: Placement, moves: usize) -> (f32, Placement) {
        let rate = |place| {
            let found = self.patch(place);
            let pairs = patch.as_flattened().iter().zip(found.as_flattened());
            let sum = pairs.fold(0_i16, |sum, (a, b)| {
                sum.wrapping_add(a.wrapping_mul(*b).into())
            });
            (f32::from(sum) / SAMPLES.pow(2) as f32, place)
        };
        let mut best = rate(start);
        for _ in 0..moves {
            let (before, at) = best;
            let near = [-1.0, 1.0].map(|by| {
                [
                    at.moved([by, 0.0]),
                    at.moved([0.0, by]),
                    at.turned(0.04 * by),
                ]
            });
            for next in near.into_iter().flatten().map(rate) {
                best = if next.0 > best.0 { next } else { best };
            }
            if best.0 <= before {
                break;
            }
        }
        best
    }

    fn patch(&self, place: Placement) -> Patch {
        let fixed = |it: f32| (it * 65_536.0) as isize;
        let [x, y] = place.moved([-PITCH * (SAMPLES - 1) as f32 / 2.0; 2]).centre;
        let [x, y] = [x, self.height as f32 - y].map(fixed);
        let [cos, sin] = place.right.map(|it| fixed(PITCH * it));
        let mut patch = Patch::default();
        for (row, i) in patch.iter_mut().zip(0..) {
            let (mut x, mut y) = (x - i * sin, y - i * cos);
            for sample in row {
                let (column, line) = ((x >> 16) as usize, (y >> 16) as usize);
                if column < self.width && line < self.height {
                    *sample = self.signs[line * self.width + column];
                }
                (x, y) = (x + cos, y - sin);
            }
        }
        patch
    }
}

/// The direction across the ridges around a block, unless it is blank.
fn normal(image: &Grey, corner: usize) -> Option<f32> {
    let (width, pixels) = (image.width(), image.pixels());
    let (mut xx, mut yy, mut xy) = (0.0, 0.0, 0.0_f32);
    for y in (0..3 * BLOCK).step_by(2) {
        let start = corner + y * width - BLOCK * (width + 1);
        for at in (start..start + 3 * BLOCK).step_by(2) {
            let [x, y] =
                [1, width].map(|by| f32::from(pixels[at + by]) - f32::from(pixels[at - by]));
            (xx, yy, xy) = (xx + x * x, yy + y * y, xy + x * y);
        }
    }
    (xx + yy >= ENERGY_MIN * (3 * BLOCK / 2).pow(2) as f32).then(|| (2.0 * xy).atan2(xx - yy) / 2.0)
}
