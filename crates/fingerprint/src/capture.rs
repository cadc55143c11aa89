//! The capture check: does an image show enough fingerprint ridges?
//!
//! A block has ridges if it changes little in one direction and repeats across it. A print has many
//! such blocks, whose direction turns gradually. This catches mistakes, not forged fingers.

use crate::Grey;

const BLOCK: usize = 16;
/// The longest shift at which a block is compared with itself.
const MARGIN: usize = 24;
/// The mean difference between nearby pixels below which a block is blank.
const CONTRAST_MIN: u32 = 4;
/// About 20 mm² of clear ridges.
const RIDGE_BLOCKS_MIN: usize = 30;
const RIDGE_PERCENT_MIN: usize = 10;
/// The mean distance between ridges, in pixels. An adult's is about 9.
const PERIOD: std::ops::Range<f32> = 6.0..13.0;

/// Why an image is not a usable fingerprint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("image is blank or too faint; capture the finger again")]
    Blank,
    #[error("image is not a fingerprint, or has too few clear ridges; capture the finger again")]
    NoRidges,
    #[error("image is not a fingerprint: its lines are straight")]
    Straight,
    #[error("image is not a fingerprint, or its resolution is wrong; scan at 500 ppi")]
    Spacing,
}

/// Checks a 500 ppi image of one or several fingers.
pub fn check(image: &Grey) -> Result<(), Refusal> {
    let [columns, rows] =
        [image.width, image.height].map(|side| side.saturating_sub(2 * MARGIN) / BLOCK);
    let mut textured = 0;
    let mut map = vec![None; columns * rows];
    for (i, ridges) in map.iter_mut().enumerate() {
        let (x, y) = (MARGIN + i % columns * BLOCK, MARGIN + i / columns * BLOCK);
        let start = y * image.width + x;
        let mut block = Block {
            image,
            start,
            rows: Default::default(),
        };
        for (row, line) in block
            .rows
            .iter_mut()
            .zip(image.pixels[start..].chunks(image.width))
        {
            row.copy_from_slice(&line[..BLOCK]);
        }
        let has_contrast = |x, y| block.difference(x, y) >= CONTRAST_MIN * (BLOCK * BLOCK) as u32;
        if has_contrast(3, 0) || has_contrast(0, 3) {
            textured += 1;
            *ridges = block.ridges();
        }
    }
    let flow = continuous(&map, columns);
    let mean = |of: fn(&Ridges) -> f32| flow.iter().map(of).sum::<f32>() / flow.len() as f32;
    // Four times the angle makes perpendicular lines count as one direction, as in grids and text.
    let straightness = mean(|r| (4.0 * r.normal).cos()).hypot(mean(|r| (4.0 * r.normal).sin()));
    // Text is nearly as straight as a flat arch, but little of it looks like ridges.
    let straightness_max = if 2 * flow.len() > textured { 0.92 } else { 0.7 };
    if textured == 0 {
        Err(Refusal::Blank)
    } else if flow.len() < RIDGE_BLOCKS_MIN.max(textured * RIDGE_PERCENT_MIN / 100) {
        Err(Refusal::NoRidges)
    } else if straightness > straightness_max {
        Err(Refusal::Straight)
    } else if !PERIOD.contains(&mean(|r| r.period)) {
        Err(Refusal::Spacing)
    } else {
        Ok(())
    }
}

#[derive(Clone, Copy)]
struct Ridges {
    /// The direction across the ridges, in radians.
    normal: f32,
    period: f32,
}

/// Keeps the blocks whose ridges continue into at least two of their four neighbours.
fn continuous(map: &[Option<Ridges>], columns: usize) -> Vec<Ridges> {
    let at = |x: usize, y: usize| *map.chunks_exact(columns).nth(y)?.get(x)?;
    let continued = |i: usize| {
        let (x, y, ridges) = (i % columns, i / columns, map[i]?);
        let neighbours = [
            at(x.wrapping_sub(1), y),
            at(x + 1, y),
            at(x, y.wrapping_sub(1)),
            at(x, y + 1),
        ];
        let parallel = |other: &Ridges| (other.normal - ridges.normal).sin().abs() < 0.45;
        (neighbours.into_iter().flatten().filter(parallel).count() >= 2).then_some(ridges)
    };
    (0..map.len()).filter_map(continued).collect()
}

/// A square at least [`MARGIN`] pixels from every edge.
struct Block<'a> {
    image: &'a Grey,
    start: usize,
    rows: [[u8; BLOCK]; BLOCK],
}

impl Block<'_> {
    fn ridges(&self) -> Option<Ridges> {
        let energy = |x, y| (self.difference(x, y) as f32).powi(2);
        let normal =
            (energy(1, 1) - energy(1, -1)).atan2(2.0 * (energy(1, 0) - energy(0, 1))) / 2.0;
        let (sin, cos) = normal.sin_cos();
        // The same as `f32::round`, which is a library call.
        let round = |it: f32| (f64::from(it) + 0.5_f64.copysign(it.into())) as isize;
        let shifted = |x, y| self.difference(round(x), round(y)) as f32;
        let along = shifted(-4.0 * sin, 4.0 * cos);
        // The difference peaks at half a period and falls to a trough at a whole one.
        let (mut peak, mut previous) = (0.0_f32, 0.0);
        for distance in (2..=MARGIN).map(|distance| distance as f32) {
            let across = shifted(distance * cos, distance * sin);
            if across > previous && previous < 0.87 * peak {
                return (along < 0.72 * peak).then_some(Ridges {
                    normal,
                    period: distance - 1.0,
                });
            }
            (peak, previous) = (peak.max(across), across);
        }
        None
    }

    /// Returns the sum of absolute differences from the block at an offset.
    fn difference(&self, x: isize, y: isize) -> u32 {
        let Grey { width, pixels, .. } = self.image;
        let mut at = self.start.wrapping_add_signed(y * *width as isize + x);
        let mut total = 0_u32;
        // An overflow check would prevent vectorisation.
        for rows in self.rows.as_chunks::<4>().0 {
            let mut other = [[0; BLOCK]; 4];
            for row in &mut other {
                row.copy_from_slice(&pixels[at..at.wrapping_add(BLOCK)]);
                at = at.wrapping_add(*width);
            }
            for (a, b) in rows.iter().zip(&other) {
                total = total.wrapping_add(
                    a.iter()
                        .zip(b)
                        .fold(0_u32, |sum, (a, b)| sum.wrapping_add(a.abs_diff(*b).into())),
                );
            }
        }
        total
    }
}
