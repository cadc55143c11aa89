//! Detects a file's format and decodes it to samples. Only `decoder` may call this.

use std::io::Cursor;

use banyan_fingerprint::wsq;

use super::decoder::Failure;
use super::{
    BYTES_MAX, Format, ImageError, Info, Kind, PHOTO_BYTES_MAX, corrupt, jpeg, jpeg2000, resolution,
};

pub(super) struct Decoded {
    pub(super) info: Info,
    /// The width and height of `samples`. A large photo is decoded at a reduced size.
    pub(super) size: [usize; 2],
    /// 1 for grey or 3 for RGB, plus 1 for alpha.
    pub(super) channels: usize,
    /// The horizontal and vertical resolution that the file declares.
    pub(super) density: Option<[u32; 2]>,
    pub(super) samples: Vec<u8>,
}

pub(super) fn decode(kind: Kind, bytes: &[u8]) -> Result<Decoded, Failure> {
    let size = bytes.len();
    let mut image = match (kind, bytes) {
        (Kind::Portrait, _) if size > PHOTO_BYTES_MAX => Err(ImageError::PhotoTooLarge(size)),
        (Kind::Fingerprint, _) if size > BYTES_MAX => Err(ImageError::TooLarge(size)),
        (_, [0xff, 0xd8, ..]) => Ok(jpeg::decode(kind, bytes)?),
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
