//! The minutiae of one finger: extraction, stored form and BOZORTH3 comparison.
//!
//! ```text
//! version:u8  count:u8  (x:u16  y:u16  degrees:u16  quality:u8) * count     big-endian
//! ```

use std::cmp::Reverse;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use banyan_fingerprint::{Grey, PPI};
use fprint_mindtct::{GrayImage, detect_minutiae};

use crate::edges::{self, Edge};
use crate::stars::{self, Star};

/// Names the extractor. Templates made under another name must be rebuilt from their images.
pub const ALGORITHM: &str = "nbis-mindtct-1";
/// Changes together with [`ALGORITHM`].
const VERSION: u8 = 1;

const MINUTIAE_MIN: usize = fprint_bozorth3::MIN_COMPUTABLE_BOZORTH_MINUTIAE;
pub(crate) const MINUTIAE_MAX: usize = 64;
/// Minutiae below this quality are mostly false, and only fill a template up to [`FILL`].
const QUALITY_MIN: u8 = 12;
const FILL: usize = 25;
pub(crate) const QUALITY_RELIABLE: u8 = 25;
/// A rolled finger fits in 1.6 inches. Larger images are cropped, which bounds extraction time.
pub(crate) const SIDE_MAX: usize = 800;
const PARALLEL_PAIRS_MAX: usize = 160;
/// BOZORTH3 returns this in place of a score when its work queue overflows.
const BOZORTH_OVERFLOW: u32 = 4_000;

/// A ridge ending or fork, in 500 ppi pixels from the bottom left corner.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Minutia {
    pub x: u16,
    pub y: u16,
    /// Anticlockwise from the x axis, below 360.
    pub degrees: u16,
    /// From 0 to 100.
    pub quality: u8,
}

/// Why a template could not be made or read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TemplateError {
    #[error("fingerprint has fewer than {MINUTIAE_MIN} minutiae; capture the finger again")]
    TooFewMinutiae,
    #[error("template has version {0}, not {VERSION}; rebuild it from the image")]
    Version(u8),
    #[error("template of {0} bytes does not match its header")]
    Length(usize),
    #[error("minutia {0} of the template is out of range")]
    Minutia(usize),
}

/// One impression of one finger. Clones share their data.
#[derive(Clone, PartialEq, Eq)]
pub struct Template {
    /// Best quality first.
    minutiae: Arc<[Minutia]>,
    pub(crate) edges: Arc<[Edge]>,
    pub(crate) stars: Arc<[Star]>,
}

impl Template {
    /// Finds the minutiae in a 500 ppi image of one finger.
    pub fn extract(image: &Grey) -> Result<Self, TemplateError> {
        Self::from_minutiae(detect(image, window(image)))
    }

    /// Keeps the best of the given minutiae.
    pub fn from_minutiae(mut minutiae: Vec<Minutia>) -> Result<Self, TemplateError> {
        let invalid = |m: &Minutia| {
            usize::from(m.x.max(m.y)) > SIDE_MAX || m.degrees >= 360 || m.quality > 100
        };
        if let Some(index) = minutiae.iter().position(invalid) {
            return Err(TemplateError::Minutia(index));
        }
        if minutiae.len() < MINUTIAE_MIN {
            return Err(TemplateError::TooFewMinutiae);
        }
        minutiae.sort_by_key(|minutia| Reverse(minutia.quality));
        let usable = minutiae.partition_point(|minutia| minutia.quality >= QUALITY_MIN);
        minutiae.truncate(usable.clamp(FILL, MINUTIAE_MAX));
        let neighbours = edges::neighbours(&minutiae, edges::REFERENCE_NEIGHBOURS);
        Ok(Self {
            edges: edges::of_reference(&minutiae, &neighbours).into(),
            stars: stars::of_reference(&minutiae, &neighbours).into(),
            minutiae: minutiae.into(),
        })
    }

    /// Reads what [`Self::to_bytes`] wrote.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, TemplateError> {
        let records = match *bytes {
            [VERSION, count, ref records @ ..] if records.len() == 7 * usize::from(count) => {
                records
            }
            [] | [VERSION, ..] => return Err(TemplateError::Length(bytes.len())),
            [version, ..] => return Err(TemplateError::Version(version)),
        };
        let minutiae = records.as_chunks::<7>().0.iter().map(|record| {
            let [x, y, degrees] = [0, 2, 4].map(|i| u16::from_be_bytes([record[i], record[i + 1]]));
            Minutia {
                x,
                y,
                degrees,
                quality: record[6],
            }
        });
        Self::from_minutiae(minutiae.collect())
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = vec![VERSION, self.minutiae.len() as u8];
        for minutia in self.minutiae() {
            bytes.extend(
                [minutia.x, minutia.y, minutia.degrees]
                    .map(u16::to_be_bytes)
                    .as_flattened(),
            );
            bytes.push(minutia.quality);
        }
        bytes
    }

    pub fn minutiae(&self) -> &[Minutia] {
        &self.minutiae
    }

    pub(crate) fn reliable_count(&self) -> usize {
        self.minutiae
            .partition_point(|minutia| minutia.quality >= QUALITY_RELIABLE)
    }

    pub(crate) fn bozorth(&self, reference: &Self) -> u32 {
        let convert = |m: &Minutia| {
            fprint_bozorth3::Minutia::from_xyt(m.x.into(), m.y.into(), m.degrees.into())
        };
        let [probe, reference] = [self, reference].map(|side| {
            uncrowded(&side.minutiae)
                .iter()
                .map(convert)
                .collect::<Vec<_>>()
        });
        match fprint_bozorth3::match_score(&probe, &reference) {
            BOZORTH_OVERFLOW => 0,
            score => score,
        }
    }
}

/// Omits the minutiae, which are personal data.
impl fmt::Debug for Template {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Template").finish_non_exhaustive()
    }
}

pub(crate) fn crop(image: &Grey, [columns, rows]: [Range<usize>; 2]) -> Option<Grey> {
    let lines = image
        .pixels()
        .chunks_exact(image.width())
        .take(rows.end)
        .skip(rows.start);
    let pixels: Vec<u8> = lines
        .flat_map(|line| &line[columns.clone()])
        .copied()
        .collect();
    Grey::new(columns.len(), rows.len(), pixels)
}

/// Finds all minutiae in some columns and rows of an image.
pub(crate) fn detect(image: &Grey, area: [Range<usize>; 2]) -> Vec<Minutia> {
    let part = crop(image, area);
    let Some(Ok(image)) = part
        .as_ref()
        .map(|it| GrayImage::new(it.pixels(), it.width(), it.height(), PPI))
    else {
        return Vec::new();
    };
    let minutiae = detect_minutiae(image).into_iter().map(|found| Minutia {
        x: found.x as u16,
        y: found.y as u16,
        degrees: found.theta as u16,
        quality: found.quality as u8,
    });
    minutiae.collect()
}

/// Returns the longest prefix with few close, parallel pairs. BOZORTH3 can take many seconds on a
/// regular texture, in which every pair resembles every other.
fn uncrowded(minutiae: &[Minutia]) -> &[Minutia] {
    let mut pairs = 0;
    for (index, a) in minutiae.iter().enumerate() {
        let crowds = |b: &&Minutia| {
            a.x.abs_diff(b.x).max(a.y.abs_diff(b.y)) <= 75
                && !(13..348).contains(&a.degrees.abs_diff(b.degrees))
        };
        pairs += minutiae[..index].iter().filter(crowds).count();
        if pairs > PARALLEL_PAIRS_MAX {
            return &minutiae[..index];
        }
    }
    minutiae
}

/// Returns the [`SIDE_MAX`] adjacent columns, and likewise rows, that have the most detail.
pub(crate) fn window(image: &Grey) -> [Range<usize>; 2] {
    let (mut columns, mut rows) = (vec![0; image.width()], vec![0; image.height()]);
    for (line, row) in image.pixels().chunks_exact(image.width()).zip(&mut rows) {
        for (pair, column) in line.windows(2).zip(&mut columns) {
            let detail = u64::from(pair[0].abs_diff(pair[1]));
            *row += detail;
            *column += detail;
        }
    }
    [columns, rows].map(|detail| {
        let length = detail.len().min(SIDE_MAX);
        (0..=detail.len() - length)
            .map(|start| start..start + length)
            .max_by_key(|range| detail[range.clone()].iter().sum::<u64>())
            .unwrap_or(0..length)
    })
}
