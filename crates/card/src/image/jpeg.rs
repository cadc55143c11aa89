//! JPEG decoding, and recognition of files that can go on a chip unchanged.

use zune_jpeg::JpegDecoder;
use zune_jpeg::zune_core::{bytestream::ZCursor, colorspace::ColorSpace, options::DecoderOptions};

use super::decoder::Failure;
use super::formats::Decoded;
use super::portrait::HEIGHT;
use super::{Format, ImageError, Info, Kind, PHOTO_PIXELS_MAX, PIXELS_MAX, corrupt, resolution};

const BASELINE: u8 = 0xc0;
pub(super) const END: u8 = 0xd9;
pub(super) const SCAN: u8 = 0xda;
/// Huffman tables, quantisation tables and the restart interval.
const TABLES: [u8; 3] = [0xc4, 0xdb, 0xdd];

pub(super) fn decode(kind: Kind, bytes: &[u8]) -> Result<Decoded, Failure> {
    // The decoder's size limits are lifted so that ours, which have a clearer error, apply.
    let options = DecoderOptions::default()
        .set_strict_mode(true)
        .set_max_width(usize::MAX)
        .set_max_height(usize::MAX);
    let mut decoder = JpegDecoder::new_with_options(ZCursor::new(bytes), options);
    decoder.decode_headers().map_err(corrupt)?;
    let header = decoder.info().ok_or(ImageError::Corrupt)?;
    let (width, height) = (header.width.into(), header.height.into());
    let info = Info::within_limits(kind, Format::Jpeg, width, height)?;
    let space = match header.components {
        1 => ColorSpace::Luma,
        3 => ColorSpace::RGB,
        _ => return Err(ImageError::Unsupported("greyscale or RGB, not CMYK").into()),
    };
    let (size, samples) = if width * height > PIXELS_MAX {
        decode_reduced(bytes, width, height)?
    } else {
        decoder.set_options(options.jpeg_set_out_colorspace(space));
        (
            [info.width, info.height],
            decoder.decode().map_err(corrupt)?,
        )
    };
    let (size, channels) = (size.map(usize::from), space.num_components());
    if !has_end(bytes) || samples.len() != size[0] * size[1] * channels {
        return Err(ImageError::Corrupt.into());
    }
    Ok(Decoded {
        info,
        size,
        channels,
        density: resolution::of_jpeg(bytes),
        samples,
    })
}

/// Decodes at a half, a quarter or an eighth of the size.
fn decode_reduced(bytes: &[u8], width: u32, height: u32) -> Result<([u16; 2], Vec<u8>), Failure> {
    let mut decoder = jpeg_decoder::Decoder::new(bytes);
    decoder.read_info().map_err(corrupt)?;
    let header = decoder.info().ok_or(ImageError::Corrupt)?;
    // Every scan is a pass over the image, and a progressive file keeps all its coefficients.
    let scans_max = match header.coding_process {
        jpeg_decoder::CodingProcess::DctSequential => 3,
        _ if width * height <= PHOTO_PIXELS_MAX => 32,
        _ => return Err(ImageError::Dimensions { width, height }.into()),
    };
    let scans = markers(bytes).filter(|(marker, _)| *marker == SCAN);
    if [header.width, header.height].map(u32::from) != [width, height] || scans.count() > scans_max
    {
        return Err(ImageError::Corrupt.into());
    }
    let factor = (header.width.min(header.height) / HEIGHT as u16).max(2);
    let size = decoder
        .scale(header.width / factor, header.height / factor)
        .map_err(corrupt)?;
    match decoder.decode() {
        // The decoder could not start its threads.
        Err(jpeg_decoder::Error::Io(error)) if error.raw_os_error().is_some() => {
            Err(Failure::System(error))
        }
        samples => Ok((size.into(), samples.map_err(corrupt)?)),
    }
}

/// Whether a file has an end marker, which is the same in JPEG 2000. Decoders do not require it.
pub(super) fn has_end(bytes: &[u8]) -> bool {
    bytes.windows(2).rev().any(|pair| pair == [0xff, END])
}

/// Whether a file is baseline JFIF, as ISO/IEC 19794-5 requires, and holds only the image.
pub(super) fn is_plain(bytes: &[u8]) -> bool {
    let others = markers(bytes).filter(|(marker, _)| !TABLES.contains(marker));
    bytes.starts_with(b"\xff\xd8\xff\xe0\0\x10JFIF\0")
        && matches!(
            Vec::from_iter(others.take(4))[..],
            [(0xe0, _), (BASELINE, _), (SCAN, _), (END, [])]
        )
}

/// The markers of the first image, each with the rest of the file.
pub(super) fn markers(mut rest: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    std::iter::from_fn(move || {
        loop {
            rest = &rest[rest.iter().position(|byte| *byte == 0xff)? + 1..];
            let (&marker, after) = rest.split_first()?;
            rest = match marker {
                0 | 0xd0..=0xd8 | 0xff => continue,
                END => &[],
                _ => after.get(u16::from_be_bytes(*after.first_chunk()?).into()..)?,
            };
            return Some((marker, after));
        }
    })
}
