//! Validation of portraits and fingerprints, and their conversion for cards and matchers.
//!
//! Banyan's programs decode in child processes with limits. In any other program these functions
//! decode in the calling thread, where a crafted file can exhaust the memory.

pub(crate) mod decoder;
pub(crate) mod finger;
mod formats;
mod jpeg;
mod jpeg2000;
pub(crate) mod operations;
pub mod paper;
mod portrait;
mod resample;
mod resolution;
pub mod synthetic;

pub use decoder::{
    DECODERS_MAX, DecoderUnavailable, Verdict, check_decoder, check_paper, isolate_images,
};
pub use operations::{
    CROP_CENTRE, check, crop_portrait, displayable, fingerprint, portrait_rgb, prepare_portrait,
};

use banyan_fingerprint::{PPI, capture, wsq};
use serde::{Deserialize, Serialize};

pub(crate) use self::portrait::Portrait;

/// The size limit of a fingerprint file, and of any stored image.
pub const BYTES_MAX: usize = 2 << 20;
/// The minimum width and height, in pixels.
pub const SIDE_MIN: u32 = 64;
/// A fingerprint's maximum width and height, in pixels.
pub const SIDE_MAX: u32 = 4_096;
/// A fingerprint's maximum of width times height, which bounds decoding time and memory.
pub const PIXELS_MAX: u32 = 4 << 20;

/// The size limit of a photo that becomes a portrait.
pub const PHOTO_BYTES_MAX: usize = 24 << 20;
const PHOTO_SIDE_MAX: u32 = 16_384;
const PHOTO_PIXELS_MAX: u32 = 13_000_000;
/// A baseline JPEG is never in memory at its full size.
const BASELINE_PIXELS_MAX: u32 = 110_000_000;

/// The file format, detected from the content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Format {
    Jpeg,
    Png,
    Wsq,
    Jpeg2000,
}

/// What an image shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Portrait,
    Fingerprint,
}

/// The format and dimensions of an accepted image.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Info {
    pub format: Format,
    pub width: u16,
    pub height: u16,
    /// A fingerprint's resolution: 500 unless the file declares a higher one.
    pub ppi: u16,
}

impl Info {
    fn within_limits(
        kind: Kind,
        format: Format,
        width: u32,
        height: u32,
    ) -> Result<Self, ImageError> {
        let (side_max, pixels_max) = match (kind, format) {
            (Kind::Fingerprint, _) => (SIDE_MAX, PIXELS_MAX),
            (Kind::Portrait, Format::Jpeg) => (PHOTO_SIDE_MAX, BASELINE_PIXELS_MAX),
            (Kind::Portrait, _) => (PHOTO_SIDE_MAX, PHOTO_PIXELS_MAX),
        };
        if width.min(height) < SIDE_MIN
            || width.max(height) > side_max
            || width * height > pixels_max
        {
            return Err(ImageError::Dimensions { width, height });
        }
        Ok(Self {
            format,
            width: width as u16,
            height: height as u16,
            ppi: PPI,
        })
    }
}

/// Why an image was refused. JPEG and PNG decoder messages are omitted: they can quote the file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ImageError {
    #[error("image of {0} bytes exceeds the maximum of {BYTES_MAX}")]
    TooLarge(usize),
    #[error(
        "image of {width} x {height} pixels is outside the limits: a fingerprint has {SIDE_MIN} to \
         {SIDE_MAX} per side and {PIXELS_MAX} in total; a portrait has from 240 x 320 to 13 \
         million, or 110 million as a baseline JPEG"
    )]
    Dimensions { width: u32, height: u32 },
    #[error("unsupported image format: expected {0}")]
    Unsupported(&'static str),
    #[error("image is corrupt or truncated")]
    Corrupt,
    #[error(transparent)]
    Wsq(#[from] wsq::DecodeError),
    #[error("image declares {0} x {1} ppi; scan at 500 to 2000 ppi, equal on both axes")]
    Resolution(u32, u32),
    #[error(transparent)]
    NotFingerprint(#[from] capture::Refusal),
    #[error("photo of {0} bytes exceeds the maximum of {PHOTO_BYTES_MAX}")]
    PhotoTooLarge(usize),
    #[error("portrait is too small: it has {0} x {1} pixels and needs at least 240 x 320")]
    TinyPortrait(usize, usize),
    #[error("portrait is blank or has too little contrast; take the photo again")]
    BlankPortrait,
    #[error("image cannot be compressed to the {0} bytes that the chip has for it")]
    ChipShare(usize),
}

/// Returns the width, the height and the WSQ file of a print at 500 ppi.
pub fn finger_for_chip(file: &[u8], bytes_max: usize) -> Result<([u16; 2], Vec<u8>), ImageError> {
    finger::for_chip(finger::decode(file).map_err(corrupt)??, file, bytes_max)
}

/// A colour image with three bytes per pixel, stored row by row from the top.
#[derive(Clone)]
pub struct Rgb {
    pub width: usize,
    pub height: usize,
    pub pixels: Vec<u8>,
}

/// Converts a pixel of one to four channels to RGB.
#[inline]
fn over_white(pixel: &[u8]) -> [u8; 3] {
    let (colour, alpha) = match *pixel {
        [red, green, blue] => return [red, green, blue],
        [red, green, blue, alpha] => ([red, green, blue], alpha),
        [grey, alpha] => ([grey; 3], alpha),
        _ => return [pixel[0]; 3],
    };
    colour.map(|value| 255 - (u16::from(255 - value) * u16::from(alpha)).div_ceil(255) as u8)
}

fn luma([red, green, blue]: [u8; 3]) -> u8 {
    ((77 * u16::from(red) + 150 * u16::from(green) + 29 * u16::from(blue)) >> 8) as u8
}

pub(crate) fn grey_png(
    pixels: &[u8],
    (width, height): (u32, u32),
    depth: png::BitDepth,
) -> Result<Vec<u8>, png::EncodingError> {
    let mut file = Vec::new();
    let mut encoder = png::Encoder::new(&mut file, width, height);
    encoder.set_depth(depth);
    if depth == png::BitDepth::Eight {
        // The fastest mode compresses fingerprints poorly.
        encoder.set_deflate_compression(png::DeflateCompression::Level(2));
        encoder.set_filter(png::Filter::NoFilter);
    } else {
        encoder.set_compression(png::Compression::Fastest);
    }
    let mut writer = encoder.write_header()?;
    writer.write_image_data(pixels)?;
    writer.finish()?;
    Ok(file)
}

fn corrupt<E>(_: E) -> ImageError {
    ImageError::Corrupt
}
