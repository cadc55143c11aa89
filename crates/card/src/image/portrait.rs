//! Turns a photo into a portrait: upright, 3:4, at most 480 x 640, and without metadata.

use std::io::Cursor;

use jpeg_encoder::{ColorType, Encoder};

use super::decoder::{Picture, Task, Verdict, picture};
use super::formats::Decoded;
use super::operations::CROP_CENTRE;
use super::resample::{reduce, turned, upright};
use super::{BYTES_MAX, ImageError, Rgb, corrupt, jpeg, luma};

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

/// Performs [`Task::Photo`].
pub(super) fn shrink(photo: Decoded, file: &[u8]) -> Picture {
    let (size, orientation) = (photo.size, orientation(file));
    let longest = size[0].max(size[1]).max(HEIGHT);
    let target = size.map(|side| (side * HEIGHT).div_ceil(longest));
    let image = upright(
        reduce(&photo.samples, size, [0, 0], size, target),
        orientation,
    );
    Picture {
        info: photo.info,
        uncropped: turned(size, orientation),
        size: [image.width, image.height],
        pixels: image.pixels,
        jpeg: Vec::new(),
    }
}

/// The corner and size of the part of a photo that is kept, before it is turned upright.
///
/// `position` is the percentage of the excess that is cut from the upright photo's left or top.
/// CSS defines `object-position` in the same way, and the console's preview relies on that.
pub(super) fn window(size: [usize; 2], orientation: u32, position: u8) -> [[usize; 2]; 2] {
    let [width, height] = turned(size, orientation);
    let kept = turned(frame(height.min(width / 3 * 4)), orientation);
    let mirrored = [[2, 3, 7, 8], [3, 4, 6, 7]].map(|it| it.contains(&orientation));
    let position = usize::from(position.min(100));
    let corner = [0, 1].map(|axis| {
        let share = if mirrored[axis] {
            100 - position
        } else {
            position
        };
        (size[axis] - kept[axis]) * share / 100
    });
    [corner, kept]
}

/// Performs [`Task::Portrait`].
pub(super) fn crop(photo: Decoded, file: &[u8], position: u8) -> Result<Picture, ImageError> {
    let orientation = orientation(file);
    let uncropped = turned(photo.size, orientation);
    let [corner, crop] = window(photo.size, orientation, position);
    let [_, height] = turned(crop, orientation);
    let target = turned(frame(height.min(HEIGHT)), orientation);
    let image = upright(
        reduce(&photo.samples, photo.size, corner, crop, target),
        orientation,
    );
    let has_format = target == [photo.info.width, photo.info.height].map(usize::from);
    let is_portrait = has_format && photo.channels == 3 && file.len() <= BYTES_MAX;
    let jpeg = if is_portrait && jpeg::is_plain(file) {
        file.to_vec()
    } else {
        encode(&image, QUALITY)?
    };
    Ok(Picture {
        info: photo.info,
        uncropped,
        size: [image.width, image.height],
        pixels: image.pixels,
        jpeg,
    })
}

pub(super) fn accept(cropped: Picture) -> Result<Portrait, ImageError> {
    if cropped.size[1] < HEIGHT_MIN {
        let [width, height] = cropped.uncropped;
        return Err(ImageError::TinyPortrait(width, height));
    }
    Portrait::from(cropped).unless_blank()
}

/// A baseline colour JPEG and its pixels.
pub(crate) struct Portrait {
    pub(crate) jpeg: Vec<u8>,
    pub(crate) image: Rgb,
}

impl Portrait {
    /// Converts a stored image of any size. Release 0.2.0 also stored small and blank ones.
    pub(crate) fn decode(file: &[u8]) -> Verdict<Self> {
        Ok(
            picture(Task::Portrait(CROP_CENTRE), file)?
                .and_then(|it| Self::from(it).unless_blank()),
        )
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
            let image = reduce(
                &self.image.pixels,
                size,
                [0, 0],
                size,
                frame(height.min(size[1])),
            );
            let jpeg = encode(&image, quality)?;
            if jpeg.len() <= bytes_max {
                return Ok(Self { jpeg, image });
            }
        }
        Err(ImageError::ChipShare(bytes_max))
    }
}

impl From<Picture> for Portrait {
    fn from(picture: Picture) -> Self {
        let ([width, height], pixels, jpeg) = (picture.size, picture.pixels, picture.jpeg);
        let image = Rgb {
            width,
            height,
            pixels,
        };
        Self { jpeg, image }
    }
}

fn encode(image: &Rgb, quality: u8) -> Result<Vec<u8>, ImageError> {
    let (mut jpeg, width, height) = (Vec::new(), image.width as u16, image.height as u16);
    Encoder::new(&mut jpeg, quality)
        .encode(&image.pixels, width, height, ColorType::Rgb)
        .map_err(corrupt)?;
    Ok(jpeg)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_crop_moves_across_the_upright_photo_in_every_orientation() {
        let pixels = Vec::from_iter(0..=239_u8);
        let cut = |pixels: &[u8], size, orientation, position| {
            let [corner, kept] = window(size, orientation, position);
            upright(reduce(pixels, size, corner, kept, kept), orientation).pixels
        };
        for orientation in 1..=8 {
            let size = [20, 4];
            let shown = upright(reduce(&pixels, size, [0, 0], size, size), orientation);
            for position in [0, 100] {
                assert_eq!(
                    cut(&pixels, size, orientation, position),
                    cut(&shown.pixels, [shown.width, shown.height], 1, position)
                );
            }
        }
        for (position, left) in [(0, 0), (CROP_CENTRE, 140), (100, 281), (255, 281)] {
            assert_eq!(window([641, 480], 1, position), [[left, 0], [360, 480]]);
        }
    }
}
