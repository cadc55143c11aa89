//! Compression to a given file size.

use std::ops::Range;

use super::entropy::{self, Block};
use super::wavelet::{Filters, Layout};
use super::{COMMENT, END, FRAME, PIXELS_MAX, QUANTISATION, Reader, SIDE_MIN, START, TRANSFORM};
use crate::{Grey, PPI};

/// The standard 9-tap and 7-tap analysis filters from the centre outwards, in billionths.
const TAPS: [&[i32]; 2] = [
    &[
        852_698_679,
        377_402_856,
        -110_624_404,
        -23_849_465,
        37_828_456,
    ],
    &[788_485_616, -418_092_273, -40_689_418, 64_538_883],
];
/// The subbands of each block. The last four are never transmitted.
const BLOCKS: [Range<usize>; 3] = [0..19, 19..52, 52..60];
/// The width of the zero bin relative to the others.
const ZERO_BIN: f32 = 1.2;
/// Bounds on the lowest subbands' bin width, which keep all widths and indices within 16 bits.
const STEPS: Range<f32> = 1.0..3_000.0;

/// Compresses a 500 ppi image to at most `bytes_max` bytes, and usually to over 93% of that.
///
/// Returns `None` if it cannot fit, or if [`decode`](super::decode) would refuse its dimensions.
pub fn encode(image: &Grey, bytes_max: usize) -> Option<Vec<u8>> {
    let Grey {
        width,
        height,
        ref pixels,
    } = *image;
    if width.min(height) < SIDE_MIN || width.max(height) > 0xffff || pixels.len() > PIXELS_MAX {
        return None;
    }
    // `PIXELS_MAX` rules out overflow, and a check would prevent vectorisation.
    let sum = pixels
        .iter()
        .fold(0_u32, |sum, it| sum.wrapping_add((*it).into()));
    let mean = (sum as usize / pixels.len()) as u8;
    let reach = pixels.iter().map(|it| it.abs_diff(mean)).fold(1, u8::max);
    let (mean, scale) = (f32::from(mean), f32::from(reach) / 128.0);
    let mut plane: Vec<_> = pixels
        .iter()
        .map(|it| (f32::from(*it) - mean) / scale)
        .collect();
    let layout = Layout::new(width, height);
    Filters(TAPS.map(|taps| taps.iter().map(|tap| *tap as f32 / 1e9).collect()))
        .split(&mut plane, width, &layout);
    let band = |index: usize| {
        let rows = layout.bands[index].rows(width).map(|row| &plane[row]);
        Band::new(index, Vec::from_iter(rows).concat())
    };
    let bands: Vec<_> = (0..BLOCKS[2].end).map(band).collect();
    let frame: [&[u8]; 6] = [
        &[0, 255], // black and white
        &(height as u16).to_be_bytes(),
        &(width as u16).to_be_bytes(),
        &decimal(mean),
        &decimal(scale),
        &[2, 0, 0], // encoder class; no certified implementation number
    ];
    let (header, frame) = (header(width, height), frame.concat());
    search(bytes_max, |step| {
        write(header.clone(), &frame, &bands, step)
    })
}

/// Whether a file has no trailing data, and no comment but a NIST description of its format.
pub fn is_plain(file: &[u8]) -> bool {
    let describes_format = |line: &str| match line.split_once(' ') {
        Some((
            "NIST_COM" | "PIX_WIDTH" | "PIX_HEIGHT" | "PIX_DEPTH" | "PPI" | "LOSSY" | "WSQ_BITRATE",
            value,
        )) => value.parse::<f32>().is_ok(),
        _ => matches!(line, "COLORSPACE GRAY" | "COMPRESSION WSQ"),
    };
    // Table entries that look like markers can only cause a needless `false`.
    (2..file.len()).all(
        |at| match u16::from_be_bytes([file[at - 2], file[at - 1]]) {
            END => false,
            COMMENT => Reader::new(&file[at..]).segment().is_ok_and(|comment| {
                String::from_utf8_lossy(comment.rest())
                    .lines()
                    .all(describes_format)
            }),
            _ => true,
        },
    )
}

/// Finds a step whose file nearly fills the limit, assuming that size follows a power of the step.
fn search(bytes_max: usize, write: impl Fn(f32) -> Vec<u8>) -> Option<Vec<u8>> {
    let (mut range, mut step, mut best) = (STEPS, 32.0_f32, None);
    for _ in 0..10 {
        let file = write(step);
        let filled = file.len() as f32 / bytes_max as f32;
        if file.len() > bytes_max {
            range.start = step;
        } else if filled > 0.93 || step < 1.5 * STEPS.start {
            return Some(file);
        } else {
            (range.end, best) = (step, Some(file));
        }
        step *= (filled / 0.97).powf(1.4);
        if !range.contains(&step) {
            step = (range.start * range.end).sqrt();
        }
    }
    best.or_else(|| Some(write(STEPS.end)).filter(|file| file.len() <= bytes_max))
}

struct Band {
    samples: Vec<f32>,
    /// The bin width relative to that of the lowest subbands.
    weight: f32,
}

impl Band {
    fn new(index: usize, samples: Vec<f32>) -> Self {
        let variance = samples.iter().map(|it| it * it).sum::<f32>() / samples.len() as f32;
        let weight = if index < 4 {
            1.0
        } else {
            10.0 / variance.max(2.0).ln()
        };
        Self { samples, weight }
    }
}

fn header(width: usize, height: usize) -> Vec<u8> {
    let mut file = START.to_be_bytes().to_vec();
    let comment = format!(
        "NIST_COM 8\nPIX_WIDTH {width}\nPIX_HEIGHT {height}\nPIX_DEPTH 8\nPPI {PPI}\nLOSSY 1\n\
         COLORSPACE GRAY\nCOMPRESSION WSQ"
    );
    segment(&mut file, COMMENT, comment.as_bytes());
    let mut filters = vec![9, 7];
    for tap in TAPS.concat() {
        filters.extend([u8::from(tap < 0), 9]);
        filters.extend(tap.unsigned_abs().to_be_bytes());
    }
    segment(&mut file, TRANSFORM, &filters);
    file
}

fn write(mut file: Vec<u8>, frame: &[u8], bands: &[Band], step: f32) -> Vec<u8> {
    let mut table = vec![2, 0, 44]; // the standard bin centre, 0.44
    let blocks = BLOCKS.map(|range| {
        let (mut block, mut zeros) = (Block::default(), 0);
        for band in &bands[range] {
            let width = step * band.weight;
            table.extend([width, ZERO_BIN * width].map(decimal).as_flattened());
            let threshold = ZERO_BIN * width / 2.0;
            for samples in band.samples.chunks(64) {
                let (mut marks, mut next) = (exceeding(samples, threshold), 0);
                while marks != 0 {
                    let at = marks.trailing_zeros() as usize;
                    block.zeros(zeros + at - next);
                    block.value(
                        ((samples[at].abs() - threshold) / width + 1.0) as u16,
                        samples[at] < 0.0,
                    );
                    (zeros, next, marks) = (0, at + 1, marks & (marks - 1));
                }
                zeros += samples.len() - next;
            }
        }
        block.zeros(zeros);
        block
    });
    table.resize(3 + 64 * 6, 0);
    segment(&mut file, QUANTISATION, &table);
    segment(&mut file, FRAME, frame);
    entropy::write(&mut file, 0, &blocks[..1]);
    entropy::write(&mut file, 1, &blocks[1..]);
    file.extend(END.to_be_bytes());
    file
}

/// One bit for each of up to 64 samples, found without branches.
fn exceeding(samples: &[f32], threshold: f32) -> u64 {
    let mut flags = [[0; 8]; 8];
    for (flag, sample) in flags.as_flattened_mut().iter_mut().zip(samples) {
        *flag = u8::from(sample.abs() > threshold);
    }
    // The product gathers the lowest bit of each byte in the highest byte.
    u64::from_le_bytes(
        flags.map(|it| (u64::from_le_bytes(it).wrapping_mul(0x0102_0408_1020_4080) >> 56) as u8),
    )
}

pub(super) fn segment(file: &mut Vec<u8>, marker: u16, content: &[u8]) {
    file.extend(marker.to_be_bytes());
    file.extend((content.len() as u16 + 2).to_be_bytes());
    file.extend(content);
}

/// A count of decimal places, then as many digits as fit 16 bits.
fn decimal(mut value: f32) -> [u8; 3] {
    let mut places = 0;
    while value > 0.0 && value < 6_500.0 {
        (value, places) = (value * 10.0, places + 1);
    }
    let [high, low] = (value.round() as u16).to_be_bytes();
    [places, high, low]
}
