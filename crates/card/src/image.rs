//! Validation of portraits and fingerprints, and their conversion for cards and matchers.

mod resolution;
pub mod synthetic;

use std::io::Cursor;

use banyan_fingerprint::{Grey, PPI, capture, wsq};
use jpeg_encoder::{ColorType, Encoder};
use zune_jpeg::JpegDecoder;
use zune_jpeg::zune_core::{bytestream::ZCursor, colorspace::ColorSpace, options::DecoderOptions};

/// The size limit of an image file.
pub const BYTES_MAX: usize = 2 << 20;
/// The minimum width and height, in pixels.
pub const SIDE_MIN: u32 = 64;
/// The maximum width and height, in pixels.
pub const SIDE_MAX: u32 = 4_096;
/// The maximum of width times height, which bounds decoding time and memory.
pub const PIXELS_MAX: u32 = 4 << 20;

const PORTRAIT_BYTES_MAX: usize = 32_000;
const PORTRAIT_SIDE_MAX: usize = 640;

/// The file format, detected from the content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Jpeg,
    Png,
    Wsq,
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
    fn within_limits(format: Format, width: u32, height: u32) -> Result<Self, ImageError> {
        if width.min(height) < SIDE_MIN
            || width.max(height) > SIDE_MAX
            || width * height > PIXELS_MAX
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
        "image of {width} x {height} pixels is outside the limits: {SIDE_MIN} to {SIDE_MAX} per \
         side and {PIXELS_MAX} in total"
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
}

/// Checks the limits and decodes the image. A fingerprint must also pass the capture check.
pub fn check(kind: Kind, bytes: &[u8]) -> Result<Info, ImageError> {
    let image = decode(kind, bytes)?;
    let info = image.info;
    if kind == Kind::Fingerprint {
        image.into_fingerprint()?;
    }
    Ok(info)
}

/// Decodes a stored fingerprint without judging it again.
pub(crate) fn fingerprint_info(bytes: &[u8]) -> Result<Info, ImageError> {
    decode(Kind::Fingerprint, bytes).map(|image| image.info)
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

/// Returns the pixels of a portrait, upright and scaled to at most 640 per side.
pub fn portrait_rgb(bytes: &[u8]) -> Result<Rgb, ImageError> {
    Ok(decode(Kind::Portrait, bytes)?.upright(orientation(bytes)))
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

/// A three-component JPEG for the chip and the printed card.
pub(crate) struct Portrait {
    pub(crate) jpeg: Vec<u8>,
    pub(crate) width: u16,
    pub(crate) height: u16,
}

impl Portrait {
    /// Keeps a small, upright colour JPEG as it is, and rotates, scales and re-encodes any other portrait.
    pub(crate) fn new(bytes: &[u8]) -> Result<Self, ImageError> {
        let image = decode(Kind::Portrait, bytes)?;
        let Info {
            format,
            width,
            height,
            ..
        } = image.info;
        let small = usize::from(width.max(height)) <= PORTRAIT_SIDE_MAX
            && bytes.len() <= PORTRAIT_BYTES_MAX;
        let orientation = orientation(bytes);
        if small && orientation == 1 && format == Format::Jpeg && image.channels == 3 {
            return Ok(Self {
                jpeg: bytes.to_vec(),
                width,
                height,
            });
        }
        let upright = image.upright(orientation);
        let (width, height) = (upright.width as u16, upright.height as u16);
        let mut jpeg = Vec::new();
        for quality in [85, 70, 50] {
            jpeg.clear();
            Encoder::new(&mut jpeg, quality)
                .encode(&upright.pixels, width, height, ColorType::Rgb)
                .map_err(corrupt)?;
            if jpeg.len() <= PORTRAIT_BYTES_MAX {
                break;
            }
        }
        Ok(Self {
            jpeg,
            width,
            height,
        })
    }
}

/// Returns the EXIF orientation, or 1 (upright) if the file has no valid one.
fn orientation(bytes: &[u8]) -> u32 {
    exif::Reader::new()
        .continue_on_error(true)
        .read_from_container(&mut Cursor::new(bytes))
        .or_else(|error| error.distill_partial_result(drop))
        .ok()
        .and_then(|exif| {
            exif.get_field(exif::Tag::Orientation, exif::In::PRIMARY)?
                .value
                .get_uint(0)
        })
        .filter(|value| (1..=8).contains(value))
        .unwrap_or(1)
}

struct Decoded {
    info: Info,
    /// 1 for grey or 3 for RGB, plus 1 for alpha.
    channels: usize,
    /// The horizontal and vertical resolution that the file declares.
    density: Option<[u32; 2]>,
    samples: Vec<u8>,
}

impl Decoded {
    fn into_fingerprint(self) -> Result<Grey, ImageError> {
        let (width, height) = (usize::from(self.info.width), usize::from(self.info.height));
        let pixels = if self.channels == 1 {
            self.samples
        } else {
            let luma = |i| {
                let [red, green, blue] = self.average(i % width, i / width, 1).map(u16::from);
                ((77 * red + 150 * green + 29 * blue) >> 8) as u8
            };
            (0..width * height).map(luma).collect()
        };
        let image = Grey::new(width, height, pixels)
            .ok_or(ImageError::Corrupt)?
            .scaled_from(self.info.ppi);
        capture::check(&image)?;
        Ok(image)
    }

    /// Applies an EXIF orientation and scales down to the size of a card's portrait.
    fn upright(&self, orientation: u32) -> Rgb {
        let Info { width, height, .. } = self.info;
        let factor = usize::from(width.max(height)).div_ceil(PORTRAIT_SIDE_MAX);
        let (columns, rows) = (width / factor as u16, height / factor as u16);
        let transpose = |x, y| if orientation > 4 { (y, x) } else { (x, y) };
        let (width, height) = transpose(columns, rows);
        let mut pixels = Vec::new();
        for y in 0..height {
            for x in 0..width {
                let (x, y) = transpose(x, y);
                let (x, y) = match orientation {
                    2 | 8 => (columns - 1 - x, y),
                    3 | 7 => (columns - 1 - x, rows - 1 - y),
                    4 | 6 => (x, rows - 1 - y),
                    _ => (x, y),
                };
                pixels.extend(self.average(
                    usize::from(x) * factor,
                    usize::from(y) * factor,
                    factor,
                ));
            }
        }
        Rgb {
            width: width.into(),
            height: height.into(),
            pixels,
        }
    }

    /// Returns the mean RGB colour of a square, over a white background.
    fn average(&self, left: usize, top: usize, side: usize) -> [u8; 3] {
        let mut sums = [0; 3];
        for y in top..top + side {
            let start = (y * usize::from(self.info.width) + left) * self.channels;
            for pixel in self.samples[start..].chunks_exact(self.channels).take(side) {
                let alpha = match *pixel {
                    [_, alpha] | [_, _, _, alpha] => usize::from(alpha),
                    _ => 255,
                };
                for (channel, sum) in sums.iter_mut().enumerate() {
                    let value = pixel[if self.channels < 3 { 0 } else { channel }];
                    *sum += usize::from(value) * alpha + 255 * (255 - alpha);
                }
            }
        }
        sums.map(|sum| (sum / (255 * side * side)) as u8)
    }
}

fn decode(kind: Kind, bytes: &[u8]) -> Result<Decoded, ImageError> {
    if bytes.len() > BYTES_MAX {
        return Err(ImageError::TooLarge(bytes.len()));
    }
    let mut image = match (kind, bytes) {
        (_, [0xff, 0xd8, ..]) => decode_jpeg(bytes),
        (_, [0x89, b'P', b'N', b'G', ..]) => decode_png(bytes),
        (Kind::Fingerprint, [0xff, 0xa0, ..]) => decode_wsq(bytes),
        (Kind::Fingerprint, _) => Err(ImageError::Unsupported("JPEG, PNG or WSQ")),
        (Kind::Portrait, _) => Err(ImageError::Unsupported("JPEG or PNG")),
    }?;
    if let (Kind::Fingerprint, Some(density)) = (kind, image.density) {
        image.info.ppi = resolution::accept(density)?;
    }
    Ok(image)
}

fn decode_wsq(bytes: &[u8]) -> Result<Decoded, ImageError> {
    let wsq::Decoded { image, ppi } = wsq::decode(bytes)?;
    Ok(Decoded {
        info: Info::within_limits(Format::Wsq, image.width() as u32, image.height() as u32)?,
        channels: 1,
        density: ppi.map(|ppi| [ppi; 2]),
        samples: image.pixels().to_vec(),
    })
}

fn decode_jpeg(bytes: &[u8]) -> Result<Decoded, ImageError> {
    // The decoder's size limits are lifted so that ours, which have a clearer error, apply.
    let options = DecoderOptions::default()
        .set_strict_mode(true)
        .set_max_width(usize::MAX)
        .set_max_height(usize::MAX);
    let mut decoder = JpegDecoder::new_with_options(ZCursor::new(bytes), options);
    decoder.decode_headers().map_err(corrupt)?;
    let header = decoder.info().ok_or(ImageError::Corrupt)?;
    let info = Info::within_limits(Format::Jpeg, header.width.into(), header.height.into())?;
    let space = match header.components {
        1 => ColorSpace::Luma,
        3 => ColorSpace::RGB,
        _ => return Err(ImageError::Unsupported("greyscale or RGB, not CMYK")),
    };
    decoder.set_options(options.jpeg_set_out_colorspace(space));
    let (samples, channels) = (decoder.decode().map_err(corrupt)?, space.num_components());
    let has_end = bytes.windows(2).rev().any(|pair| pair == [0xff, 0xd9]);
    if !has_end || samples.len() != usize::from(info.width) * usize::from(info.height) * channels {
        return Err(ImageError::Corrupt);
    }
    Ok(Decoded {
        info,
        channels,
        density: resolution::of_jpeg(bytes),
        samples,
    })
}

fn decode_png(bytes: &[u8]) -> Result<Decoded, ImageError> {
    let mut decoder = png::Decoder::new(Cursor::new(bytes));
    decoder.set_transformations(png::Transformations::normalize_to_color8());
    decoder.set_ignore_text_chunk(true);
    decoder.set_ignore_iccp_chunk(true);
    let (width, height) = decoder.read_header_info().map_err(corrupt)?.size();
    let info = Info::within_limits(Format::Png, width, height)?;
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
