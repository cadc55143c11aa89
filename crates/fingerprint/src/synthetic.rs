//! Seeded fingerprints of people who do not exist, for tests and demos.
//!
//! Ridges are the cosine of a phase field. A smooth term draws an arch, a loop or a whorl, and each
//! minutia adds a spiral, which starts or ends one ridge. These prints are much cleaner than real
//! ones, so they say nothing about accuracy.

use std::array::from_fn;
use std::f32::consts::TAU;

use crate::{Grey, slap_fingers};

/// A flat impression shows less of a finger than a rolled one.
const FLAT_WIDTH: usize = 192;
const FLAT_HEIGHT: usize = 256;
const MINUTIAE: usize = 64;
const MINUTIA_SPACING_MIN: f32 = 22.0;

/// Draws a finger at 500 ppi. Its impressions differ in placement, stretch and pressure. Positions
/// 13 to 15 give the flat images of the same subject's fingers.
pub fn print(subject: u64, finger: u8, impression: u32) -> Grey {
    match slap_fingers(finger) {
        [] => draw::<256, 320>(subject, finger, impression.into()),
        fingers => {
            let flat = |&it| draw::<FLAT_WIDTH, FLAT_HEIGHT>(subject, it, !u64::from(impression));
            side_by_side(&Vec::from_iter(fingers.iter().map(flat)))
        }
    }
}

/// Like [`print()`], at the size of an adult's finger on a live scanner.
pub fn live_size(subject: u64, finger: u8, impression: u32) -> Grey {
    match slap_fingers(finger) {
        [] => draw::<480, 576>(subject, finger, impression.into()),
        fingers => {
            let flat = |&it| draw::<320, 448>(subject, it, !u64::from(impression));
            side_by_side(&Vec::from_iter(fingers.iter().map(flat)))
        }
    }
}

/// Joins prints from left to right, without gaps and with the outer ones lower, as in a slap.
pub fn side_by_side(prints: &[Grey]) -> Grey {
    const DROP: usize = 40;
    let width = prints.iter().map(Grey::width).sum::<usize>().max(1);
    let height = prints.iter().map(Grey::height).fold(0, usize::max) + DROP;
    let (mut pixels, mut left) = (vec![255; width * height], 0);
    for (print, top) in prints.iter().zip([DROP, 0, 0].into_iter().cycle()) {
        for (row, y) in print.pixels.chunks_exact(print.width).zip(top..) {
            pixels[y * width + left..][..row.len()].copy_from_slice(row);
        }
        left += print.width;
    }
    Grey {
        width,
        height,
        pixels,
    }
}

fn draw<const WIDTH: usize, const HEIGHT: usize>(
    subject: u64,
    finger: u8,
    impression: u64,
) -> Grey {
    let mut random = Random(subject).fork(finger.into());
    let pattern = Pattern::new(&mut random);
    let mut random = random.fork(impression);
    let (sin, cos) = random.within(0.14).sin_cos();
    let shift = [random.within(12.0), random.within(12.0)];
    let stretch = [1.0 + random.within(0.02), 1.0 + random.within(0.02)];
    let pressure = 0.5 + random.within(0.12);
    let columns: [f32; WIDTH] = from_fn(|x| x as f32 - WIDTH as f32 / 2.0);
    let mut pixels = Vec::with_capacity(WIDTH * HEIGHT);
    for y in (0..HEIGHT).map(|y| y as f32 - HEIGHT as f32 / 2.0) {
        let ridges = pattern.ridges(
            &columns.map(|x| (x * cos - y * sin) * stretch[0] + shift[0]),
            &columns.map(|x| (x * sin + y * cos) * stretch[1] + shift[1]),
        );
        pixels.extend(columns.iter().zip(ridges).map(|(x, ridge)| {
            let [u, v] = [x / WIDTH as f32, y / HEIGHT as f32].map(|t| (2.0 * t).abs().powi(3));
            let contact = ((1.0 - u - v) * 12.0).clamp(0.0, 1.0);
            (255.0 * (1.0 - contact * (pressure + 0.7 * ridge).clamp(0.0, 1.0))) as u8
        }));
    }
    Grey {
        width: WIDTH,
        height: HEIGHT,
        pixels,
    }
}

/// Ridges run around a spine that descends from the core. Coordinates are pixels from the centre.
struct Pattern {
    core: [f32; 2],
    spine_length: f32,
    slant: f32,
    bend: f32,
    radians_per_pixel: f32,
    minutiae: Vec<[f32; 2]>,
}

impl Pattern {
    fn new(random: &mut Random) -> Self {
        let (core_y, spine_length) = match random.next() % 10 {
            0 => (150.0, 400.0),                          // arch
            1..=4 => (-10.0, 30.0 + random.within(25.0)), // whorl
            _ => (0.0, 400.0),                            // loop
        };
        let mut minutiae: Vec<[f32; 2]> = Vec::new();
        while minutiae.len() < MINUTIAE {
            let (x, y) = (random.within(130.0), random.within(160.0));
            if minutiae
                .iter()
                .all(|[u, v]| length(x - u, y - v) >= MINUTIA_SPACING_MIN)
            {
                minutiae.push([x, y]);
            }
        }
        Self {
            core: [random.within(25.0), core_y + random.within(30.0)],
            spine_length,
            slant: random.within(0.3),
            bend: random.within(0.0015),
            radians_per_pixel: TAU / (9.2 + random.within(0.6)),
            minutiae,
        }
    }

    /// Returns the ridge height, from -1 to 1, at a row of points.
    fn ridges<const WIDTH: usize>(&self, xs: &[f32; WIDTH], ys: &[f32; WIDTH]) -> [f32; WIDTH] {
        // Multiplying complex numbers adds their phases without an arctangent per minutia. The
        // scale keeps the product within the range of `f32`.
        let scale: f32 = 1.0 / if WIDTH > 256 { 185.0 } else { 150.0 };
        let (mut real, mut imaginary) = ([1.0_f32; WIDTH], [0.0_f32; WIDTH]);
        for ([x, y], winding) in self
            .minutiae
            .iter()
            .zip([scale, -scale].into_iter().cycle())
        {
            for i in 0..WIDTH {
                let (u, v) = ((xs[i] - x) * scale, (ys[i] - y) * winding);
                (real[i], imaginary[i]) = (
                    real[i] * u - imaginary[i] * v,
                    real[i] * v + imaginary[i] * u,
                );
            }
        }
        from_fn(|i| {
            let (x, y) = (xs[i] - self.core[0], ys[i] - self.core[1]);
            let across = x - y * (self.slant + self.bend * y.max(0.0));
            let distance = length(across, y - y.clamp(0.0, self.spine_length));
            let (sin, cos) = (distance * self.radians_per_pixel).sin_cos();
            (real[i] * cos - imaginary[i] * sin)
                / length(real[i], imaginary[i]).max(f32::MIN_POSITIVE)
        })
    }
}

fn length(x: f32, y: f32) -> f32 {
    (x * x + y * y).sqrt()
}

/// SplitMix64. A fixed algorithm keeps a subject's prints the same across library upgrades.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let z = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    fn fork(mut self, stream: u64) -> Self {
        Self(self.next() ^ stream)
    }

    /// Returns a uniform value between `-limit` and `limit`.
    fn within(&mut self, limit: f32) -> f32 {
        limit * (self.next() as i32 as f32 / i32::MAX as f32)
    }
}
