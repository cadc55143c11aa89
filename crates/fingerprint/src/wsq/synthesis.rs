//! The inverse wavelet transform, one row at a time.
//!
//! Each region asks its quadrants for rows and keeps only those that its filters still need, so
//! the work stays in the cache. Rows of zeros, which fill the finest subbands, are not filtered.

use super::Bins;
use super::wavelet::{Filters, Phases, Region, convolve};

/// The rows of a region, from the top.
pub(super) enum Rows<'a> {
    Band {
        bins: Bins,
        /// The indices and values that remain.
        nonzero: &'a [(u32, i32)],
        /// The index at which the next row starts.
        start: usize,
    },
    Joined(Box<Joined<'a>>),
}

impl<'a> Rows<'a> {
    /// `band` is called for each subband, in file order.
    pub(super) fn new(
        region: Region,
        path: &[usize],
        filters: &'a Filters,
        band: &mut impl FnMut(Region) -> Self,
    ) -> Self {
        let Some(quadrants) = region.quadrants(path) else {
            return band(region);
        };
        let kept = (2 * filters.reach() + 1).next_power_of_two();
        Self::Joined(Box::new(Joined {
            region,
            filters,
            quadrants: [0, 1, 2, 3]
                .map(|i| Self::new(quadrants[i], &[path, &[i]].concat(), filters, band)),
            phases: Phases::new(region.x, filters),
            filtered: [0, 1].map(|parity| vec![0.0; region.x.count(parity)]),
            ring: vec![vec![0.0; region.x.length]; kept],
            rows_read: 0,
            rows_written: 0,
            zero_from: 0,
        }))
    }

    /// Writes the next row. Returns false only if it is all zeros.
    pub(super) fn next(&mut self, output: &mut [f32]) -> bool {
        match self {
            Self::Joined(joined) => joined.next(output),
            Self::Band {
                bins,
                nonzero,
                start,
            } => {
                output.fill(0.0);
                let mut rest = *nonzero;
                while let [(at, bin), later @ ..] = rest
                    && let Some(sample) = output.get_mut(*at as usize - *start)
                {
                    (*sample, rest) = (bins.value(*bin), later);
                }
                *start += output.len();
                std::mem::replace(nonzero, rest).len() > rest.len()
            }
        }
    }
}

pub(super) struct Joined<'a> {
    region: Region,
    filters: &'a Filters,
    quadrants: [Rows<'a>; 4],
    phases: Phases,
    /// The even and odd samples of the row being read.
    filtered: [Vec<f32>; 2],
    /// The latest rows, filtered horizontally. Their number is a power of two.
    ring: Vec<Vec<f32>>,
    rows_read: usize,
    rows_written: usize,
    /// The first output row that no nonzero row read so far affects.
    zero_from: usize,
}

impl Joined<'_> {
    fn next(&mut self, output: &mut [f32]) -> bool {
        let (row, y) = (self.rows_written, self.region.y);
        self.rows_written += 1;
        while self.rows_read < y.length.min(row + self.filters.reach() + 1) {
            self.read();
        }
        if row >= self.zero_from {
            output.fill(0.0);
            return false;
        }
        convolve(output, &self.filters.0[row % 2], |offset| {
            &self.ring[y.reflect(row as isize + offset) & (self.ring.len() - 1)]
        });
        true
    }

    fn read(&mut self) {
        let (Region { x, y }, row) = (self.region, self.rows_read);
        self.rows_read += 1;
        let mut has_signal = false;
        for parity in 0..2 {
            has_signal |=
                self.quadrants[2 * y.half(row) + x.half(parity)].next(self.phases.input(parity));
        }
        let slot = row & (self.ring.len() - 1);
        let output = &mut self.ring[slot];
        if !has_signal {
            return output.fill(0.0);
        }
        self.zero_from = row + self.filters.reach() + 1;
        let [even, odd] = &mut self.filtered;
        self.phases.filter(self.filters, [even, odd]);
        let (pairs, last) = output.as_chunks_mut();
        last.copy_from_slice(&even[pairs.len()..]);
        for ((pair, even), odd) in pairs.iter_mut().zip(&*even).zip(&*odd) {
            *pair = [*even, *odd];
        }
    }
}
