//! The layout of the 64 subbands and the inverse wavelet transform.

use std::ops::Range;

use super::{Cause, DecodeError, Reader};

const TAPS_MAX: u8 = 31;

/// An interval on one axis of the coefficient plane.
#[derive(Clone, Copy)]
struct Span {
    start: usize,
    length: usize,
    /// The highpass half comes first. Decimation mirrors the spectrum of each second half, and
    /// subbands are stored in order of frequency.
    mirrored: bool,
}

impl Span {
    /// The lowpass half gets the odd sample.
    fn halves(self) -> [Self; 2] {
        let first = (self.length + usize::from(!self.mirrored)) / 2;
        [
            Self {
                start: self.start,
                length: first,
                mirrored: false,
            },
            Self {
                start: self.start + first,
                length: self.length - first,
                mirrored: true,
            },
        ]
    }
}

#[derive(Clone, Copy)]
pub(super) struct Region {
    x: Span,
    y: Span,
}

impl Region {
    /// Returns the indices of each row, in a plane that is `stride` wide.
    pub(super) fn rows(self, stride: usize) -> impl Iterator<Item = Range<usize>> {
        (self.y.start..self.y.start + self.y.length).map(move |y| {
            let start = y * stride + self.x.start;
            start..start + self.x.length
        })
    }
}

#[derive(Default)]
pub(super) struct Layout {
    /// The subbands, in file order.
    pub(super) bands: Vec<Region>,
    /// The regions that the encoder split in four, children before parents.
    pub(super) splits: Vec<Region>,
}

impl Layout {
    pub(super) fn new(width: usize, height: usize) -> Self {
        let [x, y] = [width, height].map(|length| Span {
            start: 0,
            length,
            mirrored: false,
        });
        let mut layout = Self::default();
        layout.visit(Region { x, y }, &[]);
        layout
    }

    /// `path` lists the quadrants that lead to `region`, numbered in reading order.
    fn visit(&mut self, region: Region, path: &[usize]) {
        if matches!(path, [] | [_] | [0, 0..=2] | [0, 0..=2, _] | [0, 0, 0, 0]) {
            for quadrant in 0..4 {
                let (x, y) = (
                    region.x.halves()[quadrant % 2],
                    region.y.halves()[quadrant / 2],
                );
                self.visit(Region { x, y }, &[path, &[quadrant]].concat());
            }
            self.splits.push(region);
        } else {
            self.bands.push(region);
        }
    }
}

/// The lowpass and highpass synthesis filters, each from its centre tap outwards.
pub(super) struct Filters([Vec<f32>; 2]);

impl Filters {
    /// The file holds the analysis filters. Negating the odd taps of one gives the synthesis
    /// filter of the other channel.
    pub(super) fn read(mut segment: Reader<'_>) -> Result<Self, DecodeError> {
        let at = segment;
        let mut filters = [Vec::new(), Vec::new()];
        for (filter, &taps) in filters.iter_mut().rev().zip(segment.take(2)?) {
            if taps.is_multiple_of(2) {
                return Err(at.error(Cause::Unsupported("filters of even length")));
            }
            if taps > TAPS_MAX {
                return Err(at.error(Cause::Corrupt("filter length")));
            }
            for tap in 0..=taps / 2 {
                let negative = (segment.u8()? != 0) != (tap % 2 == 1);
                let magnitude = segment.decimal(4)?;
                filter.push(if negative { -magnitude } else { magnitude });
            }
        }
        Ok(Self(filters))
    }

    /// Replaces the four quadrants of a region with the signal that they encode.
    pub(super) fn join(&self, plane: &mut [f32], stride: usize, region: &Region) {
        let mut samples = region
            .rows(stride)
            .map(|row| &plane[row])
            .collect::<Vec<_>>()
            .concat();
        for span in [region.y, region.x] {
            samples = self.join_and_transpose(&samples, span);
        }
        for (row, joined) in region
            .rows(stride)
            .zip(samples.chunks_exact(region.x.length))
        {
            plane[row].copy_from_slice(joined);
        }
    }

    /// Interleaves the lowpass and highpass rows, reflects them at both ends and filters them.
    fn join_and_transpose(&self, input: &[f32], span: Span) -> Vec<f32> {
        let (width, height) = (input.len() / span.length, span.length);
        let starts = if span.mirrored {
            [height / 2, 0]
        } else {
            [0, height.div_ceil(2)]
        };
        let period = 2 * (height - 1);
        let reach = isize::from(TAPS_MAX / 2);
        let (mut output, mut sums) = (vec![0.0; input.len()], vec![0.0; width]);
        for y in 0..height {
            sums.fill(0.0);
            for offset in -reach..=reach {
                let wrapped = (y as isize + offset).unsigned_abs() % period;
                let source = wrapped.min(period - wrapped);
                let Some(weight) = self.0[source % 2].get(offset.unsigned_abs()) else {
                    continue;
                };
                let row = &input[(starts[source % 2] + source / 2) * width..];
                for (sum, sample) in sums.iter_mut().zip(row) {
                    *sum += weight * sample;
                }
            }
            for (column, sum) in output.chunks_exact_mut(height).zip(&sums) {
                column[y] = *sum;
            }
        }
        output
    }
}
