//! Turns a photo into a portrait: upright, 3:4, at most 480 x 640, and without metadata.

use std::io::Cursor;

use jpeg_encoder::{ColorType, Encoder};

use super::resample::{reduce, turned, upright};
use super::{BYTES_MAX, Decoded, ImageError, Kind, Rgb, corrupt, decode, jpeg, luma};

pub(super) const HEIGHT: usize = 640;
/// About 290 pixels per inch on the card.
const HEIGHT_MIN: usize = 320;
/// The JPEG quality for storage and print.
const QUALITY: u8 = 88;
/// The heights and qualities to try for a chip.
const REDUCTIONS: [(usize, u8); 7] = [
    (640, 70),
    (640, 50),
    (480, 50),
    (400, 45),
    (320, 45),
    (320, 25),
    (240, 20),
];

/// Checks a photo and returns the JPEG to store. A file that is already a portrait is unchanged.
pub fn prepare_portrait(bytes: &[u8]) -> Result<Vec<u8>, ImageError> {
    Ok(accept(decode(Kind::Portrait, bytes)?, bytes)?.jpeg)
}

/// Returns the pixels of a portrait, upright and scaled to at most 640 per side.
pub fn portrait_rgb(bytes: &[u8]) -> Result<Rgb, ImageError> {
    let Decoded { size, samples, .. } = decode(Kind::Portrait, bytes)?;
    let longest = size[0].max(size[1]).max(HEIGHT);
    let target = size.map(|side| (side * HEIGHT).div_ceil(longest));
    Ok(upright(
        reduce(&samples, size, size, target),
        orientation(bytes),
    ))
}

pub(super) fn accept(photo: Decoded, file: &[u8]) -> Result<Portrait, ImageError> {
    let size = photo.size;
    let portrait = Portrait::crop(photo, file)?;
    if portrait.image.height < HEIGHT_MIN {
        let [width, height] = turned(size, orientation(file));
        Err(ImageError::TinyPortrait(width, height))
    } else {
        portrait.unless_blank()
    }
}

/// A baseline colour JPEG and its pixels.
pub(crate) struct Portrait {
    pub(crate) jpeg: Vec<u8>,
    pub(crate) image: Rgb,
}

impl Portrait {
    /// Converts a stored image of any size. Release 0.2.0 also stored small and blank ones.
    pub(crate) fn new(file: &[u8]) -> Result<Self, ImageError> {
        Self::crop(decode(Kind::Portrait, file)?, file)?.unless_blank()
    }

    fn unless_blank(self) -> Result<Self, ImageError> {
        if is_blank(&self.image) {
            return Err(ImageError::BlankPortrait);
        }
        Ok(self)
    }

    /// Lowers the quality, then the size, until the file fits.
    pub(crate) fn within(self, bytes_max: usize) -> Result<Self, ImageError> {
        if self.jpeg.len() <= bytes_max {
            return Ok(self);
        }
        let size = [self.image.width, self.image.height];
        for (height, quality) in REDUCTIONS {
            let image = reduce(&self.image.pixels, size, size, frame(height.min(size[1])));
            let smaller = Self::encode(image, quality)?;
            if smaller.jpeg.len() <= bytes_max {
                return Ok(smaller);
            }
        }
        Err(ImageError::ChipShare(bytes_max))
    }

    fn crop(photo: Decoded, file: &[u8]) -> Result<Self, ImageError> {
        let orientation = orientation(file);
        let [width, height] = turned(photo.size, orientation);
        let height = height.min(width / 3 * 4);
        let [crop, target] = [height, height.min(HEIGHT)].map(|it| turned(frame(it), orientation));
        let image = upright(
            reduce(&photo.samples, photo.size, crop, target),
            orientation,
        );
        let has_format = target == [photo.info.width, photo.info.height].map(usize::from);
        if has_format && photo.channels == 3 && file.len() <= BYTES_MAX && jpeg::is_plain(file) {
            let jpeg = file.to_vec();
            return Ok(Self { jpeg, image });
        }
        Self::encode(image, QUALITY)
    }

    fn encode(image: Rgb, quality: u8) -> Result<Self, ImageError> {
        let (mut jpeg, width, height) = (Vec::new(), image.width as u16, image.height as u16);
        Encoder::new(&mut jpeg, quality)
            .encode(&image.pixels, width, height, ColorType::Rgb)
            .map_err(corrupt)?;
        Ok(Self { jpeg, image })
    }
}

/// The largest 3:4 size within a height.
fn frame(height: usize) -> [usize; 2] {
    [height / 4 * 3, height / 4 * 4]
}

/// Looks for cells of a coarse grid that differ from their neighbours on both sides. Averaging
/// removes sensor noise, and the even shading of a bare wall cancels out.
fn is_blank(image: &Rgb) -> bool {
    const COLUMNS: usize = 15;
    const ROWS: usize = 20;
    const CONTRAST_MIN: usize = 6;
    const CELLS_MIN: usize = 18;
    let (side, pixels) = (image.height / ROWS, image.pixels.as_chunks().0);
    let cells = Vec::from_iter((0..COLUMNS * ROWS).map(|cell| {
        let start = side * (cell / COLUMNS * image.width + cell % COLUMNS);
        let square = (0..side).flat_map(|y| &pixels[start + y * image.width..][..side]);
        square.map(|pixel| usize::from(luma(*pixel))).sum::<usize>() / (side * side)
    }));
    // The border may hold a time stamp or a frame.
    let inner = (3..ROWS - 3).flat_map(|y| (2..COLUMNS - 2).map(move |x| y * COLUMNS + x));
    let distinct = inner
        .filter(|at| cells[*at].abs_diff(cells[at - 2].midpoint(cells[at + 2])) >= CONTRAST_MIN);
    distinct.count() < CELLS_MIN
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
