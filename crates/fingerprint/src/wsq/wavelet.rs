//! The layout of the 64 subbands and the wavelet filters.

use std::array::from_fn;
use std::ops::Range;

use super::{Cause, DecodeError, Reader};

const TAPS_MAX: u8 = 31;

/// An interval on one axis of the coefficient plane.
#[derive(Clone, Copy)]
pub(super) struct Span {
    start: usize,
    pub(super) length: usize,
    /// The highpass half comes first. Decimation mirrors the spectrum of each second half, and
    /// subbands are stored in order of frequency.
    mirrored: bool,
}

impl Span {
    /// Where a filtered sample is stored: even ones are lowpass, odd ones highpass.
    fn place(self, sample: usize) -> usize {
        let starts = if self.mirrored {
            [self.length / 2, 0]
        } else {
            [0, self.length.div_ceil(2)]
        };
        starts[sample % 2] + sample / 2
    }

    /// The half in which a filtered sample is stored.
    pub(super) fn half(self, sample: usize) -> usize {
        (sample % 2) ^ usize::from(self.mirrored)
    }

    /// The number of even or odd samples.
    pub(super) fn count(self, parity: usize) -> usize {
        (self.length + 1 - parity) / 2
    }

    /// Extends the signal by reflection at both ends.
    pub(super) fn reflect(self, sample: isize) -> usize {
        let mut sample = sample.unsigned_abs();
        while sample >= self.length {
            sample = sample.abs_diff(2 * (self.length - 1));
        }
        sample
    }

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
    pub(super) x: Span,
    pub(super) y: Span,
}

impl Region {
    pub(super) fn whole(width: usize, height: usize) -> Self {
        let [x, y] = [width, height].map(|length| Span {
            start: 0,
            length,
            mirrored: false,
        });
        Self { x, y }
    }

    /// `None` for a subband. `path` lists the quadrants that lead here, numbered in reading order.
    pub(super) fn quadrants(self, path: &[usize]) -> Option<[Self; 4]> {
        let quadrant = |i: usize| Self {
            x: self.x.halves()[i % 2],
            y: self.y.halves()[i / 2],
        };
        matches!(path, [] | [_] | [0, 0..=2] | [0, 0..=2, _] | [0, 0, 0, 0])
            .then(|| from_fn(quadrant))
    }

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
        let mut layout = Self::default();
        layout.visit(Region::whole(width, height), &[]);
        layout
    }

    fn visit(&mut self, region: Region, path: &[usize]) {
        if let Some(quadrants) = region.quadrants(path) {
            for (i, quadrant) in quadrants.into_iter().enumerate() {
                self.visit(quadrant, &[path, &[i]].concat());
            }
            self.splits.push(region);
        } else {
            self.bands.push(region);
        }
    }
}

/// The filters that give even and odd samples, each from its centre tap outwards.
pub(super) struct Filters(pub(super) [Vec<f32>; 2]);

impl Filters {
    /// The file holds the analysis filters. Negating the odd taps of one gives the synthesis
    /// filter of the other channel.
    pub(super) fn read(mut segment: Reader<'_>) -> Result<Self, DecodeError> {
        let at = segment;
        let mut filters = [Vec::new(), Vec::new()];
        for (channel, &taps) in [1, 0].into_iter().zip(segment.take(2)?) {
            if taps.is_multiple_of(2) {
                return Err(at.error(Cause::Unsupported("filters of even length")));
            }
            if taps > TAPS_MAX {
                return Err(at.error(Cause::Corrupt("filter length")));
            }
            for tap in 0..=taps / 2 {
                let negative = (segment.u8()? != 0) != (tap % 2 == 1);
                let magnitude = segment.decimal(4)?;
                let filter = &mut filters[usize::from(channel + tap) % 2];
                filter.resize(filter.len().max(usize::from(tap) + 1), 0.0);
                filter[usize::from(tap)] = if negative { -magnitude } else { magnitude };
            }
        }
        Ok(Self(filters))
    }

    /// The distance of the outermost tap from the centre.
    pub(super) fn reach(&self) -> usize {
        self.0[0].len().max(self.0[1].len()) - 1
    }

    /// Replaces an image with its subbands.
    pub(super) fn split(&self, plane: &mut [f32], stride: usize, layout: &Layout) {
        let mut scratch = vec![0.0; plane.len()];
        for region @ &Region { x, y } in layout.splits.iter().rev() {
            let mut phases = Phases::new(x, self);
            for (row, output) in region.rows(stride).zip(scratch.chunks_exact_mut(x.length)) {
                let (pairs, last) = plane[row].as_chunks::<2>();
                phases.input(0)[pairs.len()..].copy_from_slice(last);
                for parity in 0..2 {
                    for (sample, pair) in phases.input(parity).iter_mut().zip(pairs) {
                        *sample = pair[parity];
                    }
                }
                let mut halves: [_; 2] = output.split_at_mut(x.halves()[0].length).into();
                halves.swap(0, x.half(0));
                phases.filter(self, halves);
            }
            for row in 0..y.length {
                let output = &mut plane[(y.start + y.place(row)) * stride + x.start..][..x.length];
                convolve(output, &self.0[row % 2], |offset| {
                    &scratch[y.reflect(row as isize + offset) * x.length..]
                });
            }
        }
    }
}

/// A row whose even and odd samples are kept apart, so that each tap reads consecutive values.
pub(super) struct Phases {
    samples: [Vec<f32>; 2],
    margin: usize,
    /// Each index in the margins, and the index that it mirrors.
    reflections: [Vec<[usize; 2]>; 2],
}

impl Phases {
    pub(super) fn new(x: Span, filters: &Filters) -> Self {
        let margin = filters.reach().div_ceil(2);
        let reflections = |parity| {
            let end = margin + x.count(parity);
            let source = |at: usize| x.reflect((2 * at + parity) as isize - 2 * margin as isize);
            (0..margin)
                .chain(end..end + margin)
                .map(|at| [at, margin + source(at) / 2])
                .collect()
        };
        Self {
            samples: from_fn(|parity| vec![0.0; x.count(parity) + 2 * margin]),
            margin,
            reflections: from_fn(reflections),
        }
    }

    pub(super) fn input(&mut self, parity: usize) -> &mut [f32] {
        let end = self.samples[parity].len() - self.margin;
        &mut self.samples[parity][self.margin..end]
    }

    /// Writes the even and the odd samples of the filtered row.
    pub(super) fn filter(&mut self, filters: &Filters, outputs: [&mut [f32]; 2]) {
        for (samples, reflections) in self.samples.iter_mut().zip(&self.reflections) {
            for &[at, source] in reflections {
                samples[at] = samples[source];
            }
        }
        for (parity, output) in outputs.into_iter().enumerate() {
            convolve(output, &filters.0[parity], |offset| {
                let at = (2 * self.margin + parity).wrapping_add_signed(offset);
                &self.samples[at % 2][at / 2..]
            });
        }
    }
}

/// Applies a symmetric filter. `shifted` returns the input at an offset from the centre tap.
pub(super) fn convolve<'a>(output: &mut [f32], taps: &[f32], shifted: impl Fn(isize) -> &'a [f32]) {
    match taps.len() {
        4 => return convolve_at_once::<4>(output, taps, shifted),
        5 => return convolve_at_once::<5>(output, taps, shifted),
        _ => {}
    }
    for (sum, sample) in output.iter_mut().zip(shifted(0)) {
        *sum = taps[0] * sample;
    }
    for (offset, weight) in (1..).zip(&taps[1..]) {
        for ((sum, before), after) in output.iter_mut().zip(shifted(-offset)).zip(shifted(offset)) {
            *sum += weight * (before + after);
        }
    }
}

/// The same sums in one pass, for the lengths of the standard filters.
// As a function of its own, it is known not to write to its input, and so is vectorised.
#[inline(never)]
fn convolve_at_once<'a, const TAPS: usize>(
    output: &mut [f32],
    taps: &[f32],
    shifted: impl Fn(isize) -> &'a [f32],
) {
    let (taps, length) = (&taps[..TAPS], output.len());
    let mut inputs = [[&[][..]; 2]; TAPS];
    for (pair, offset) in inputs.iter_mut().zip(0..) {
        *pair = [&shifted(-offset)[..length], &shifted(offset)[..length]];
    }
    for i in 0..length {
        let mut sum = taps[0] * inputs[0][0][i];
        for tap in 1..TAPS {
            sum += taps[tap] * (inputs[tap][0][i] + inputs[tap][1][i]);
        }
        output[i] = sum;
    }
}
