//! Validation of portraits and fingerprints, and their conversion for cards and matchers.

mod finger;
mod jpeg;
mod jpeg2000;
pub mod paper;
mod portrait;
mod resample;
mod resolution;
pub mod synthetic;

use std::io::Cursor;

use banyan_fingerprint::{Grey, PPI, capture, wsq};

pub use self::finger::finger_for_chip;
pub(crate) use self::portrait::Portrait;
pub use self::portrait::{portrait_rgb, prepare_portrait};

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
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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

/// Checks the limits, decodes the image, and refuses one that is unfit for a card.
pub fn check(kind: Kind, bytes: &[u8]) -> Result<Info, ImageError> {
    let image = decode(kind, bytes)?;
    let info = image.info;
    match kind {
        Kind::Fingerprint => drop(image.into_fingerprint()?),
        Kind::Portrait => drop(portrait::accept(image, bytes)?),
    }
    Ok(info)
}

/// Returns the pixels of a fingerprint at 500 ppi, if it passes [`check`].
pub fn fingerprint(bytes: &[u8]) -> Result<Grey, ImageError> {
    decode(Kind::Fingerprint, bytes)?.into_fingerprint()
}

/// A colour image with three bytes per pixel, stored row by row from the top.
#[derive(Clone)]
pub struct Rgb {
    pub width: usize,
    pub height: usize,
    pub pixels: Vec<u8>,
}

/// Returns a stored image and its media type for a browser. WSQ is converted to PNG.
pub fn displayable(bytes: &[u8]) -> Result<(&'static str, Vec<u8>), ImageError> {
    match bytes {
        [0xff, 0xd8, ..] => Ok(("image/jpeg", bytes.to_vec())),
        [0x89, b'P', b'N', b'G', ..] => Ok(("image/png", bytes.to_vec())),
        _ => {
            let Decoded { info, samples, .. } = decode(Kind::Fingerprint, bytes)?;
            let size = (info.width.into(), info.height.into());
            Ok((
                "image/png",
                grey_png(&samples, size, png::BitDepth::Eight).map_err(corrupt)?,
            ))
        }
    }
}

struct Decoded {
    info: Info,
    /// The width and height of `samples`. A large photo is decoded at a reduced size.
    size: [usize; 2],
    /// 1 for grey or 3 for RGB, plus 1 for alpha.
    channels: usize,
    /// The horizontal and vertical resolution that the file declares.
    density: Option<[u32; 2]>,
    samples: Vec<u8>,
}

impl Decoded {
    /// Returns the pixels at 500 ppi.
    fn into_grey(self) -> Result<Grey, ImageError> {
        let pixels = if self.channels == 1 {
            self.samples
        } else {
            self.samples
                .chunks_exact(self.channels)
                .map(over_white)
                .map(luma)
                .collect()
        };
        let image = Grey::new(self.size[0], self.size[1], pixels).ok_or(ImageError::Corrupt)?;
        Ok(image.scaled_from(self.info.ppi))
    }

    fn into_fingerprint(self) -> Result<Grey, ImageError> {
        let image = self.into_grey()?;
        capture::check(&image)?;
        Ok(image)
    }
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

fn decode(kind: Kind, bytes: &[u8]) -> Result<Decoded, ImageError> {
    let size = bytes.len();
    let mut image = match (kind, bytes) {
        (Kind::Portrait, _) if size > PHOTO_BYTES_MAX => Err(ImageError::PhotoTooLarge(size)),
        (Kind::Fingerprint, _) if size > BYTES_MAX => Err(ImageError::TooLarge(size)),
        (_, [0xff, 0xd8, ..]) => jpeg::decode(kind, bytes),
        (_, [0x89, b'P', b'N', b'G', ..]) => decode_png(kind, bytes),
        (Kind::Fingerprint, [0xff, 0xa0, ..]) => decode_wsq(bytes),
        (Kind::Fingerprint, _) => Err(ImageError::Unsupported("JPEG, PNG or WSQ")),
        (Kind::Portrait, [0, 0, 0, 12, b'j', b'P', ..] | [0xff, 0x4f, ..]) => {
            jpeg2000::decode(bytes)
        }
        (Kind::Portrait, _) => Err(ImageError::Unsupported("JPEG, PNG or JPEG 2000")),
    }?;
    if let (Kind::Fingerprint, Some(density)) = (kind, image.density) {
        image.info.ppi = resolution::accept(density)?;
    }
    Ok(image)
}

fn decode_wsq(bytes: &[u8]) -> Result<Decoded, ImageError> {
    let wsq::Decoded { image, ppi } = wsq::decode(bytes)?;
    Ok(Decoded {
        info: Info::within_limits(
            Kind::Fingerprint,
            Format::Wsq,
            image.width() as u32,
            image.height() as u32,
        )?,
        size: [image.width(), image.height()],
        channels: 1,
        density: ppi.map(|ppi| [ppi; 2]),
        samples: image.pixels().to_vec(),
    })
}

fn decode_png(kind: Kind, bytes: &[u8]) -> Result<Decoded, ImageError> {
    let mut decoder = png::Decoder::new(Cursor::new(bytes));
    decoder.set_transformations(png::Transformations::normalize_to_color8());
    decoder.set_ignore_text_chunk(true);
    decoder.set_ignore_iccp_chunk(true);
    let (width, height) = decoder.read_header_info().map_err(corrupt)?.size();
    let info = Info::within_limits(kind, Format::Png, width, height)?;
    let mut reader = decoder.read_info().map_err(corrupt)?;
    // The decoder panics on a palette that does not hold 256 or fewer whole colours.
    let palette_bytes = reader.info().palette.as_ref().map_or(0, |it| it.len());
    if reader.info().color_type == png::ColorType::Indexed
        && (!palette_bytes.is_multiple_of(3) || palette_bytes > 3 * 256)
    {
        return Err(ImageError::Corrupt);
    }
    let mut samples = vec![0; reader.output_buffer_size().ok_or(ImageError::Corrupt)?];
    let frame = reader.next_frame(&mut samples).map_err(corrupt)?;
    reader.finish().map_err(corrupt)?;
    Ok(Decoded {
        info,
        size: [width as usize, height as usize],
        channels: frame.color_type.samples(),
        density: resolution::of_png(reader.info()),
        samples,
    })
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
