//! Converts a fingerprint to grey pixels at 500 ppi, and fits it into its share of a chip.

use banyan_fingerprint::{Grey, PPI, capture, wsq};

use super::decoder::{Picture, Task, Verdict, picture};
use super::formats::Decoded;
use super::{Format, ImageError, luma, over_white};

/// Stronger compression blurs the ridges, so a larger print is cropped instead.
const RATIO_MAX: usize = 20;
/// Weaker compression only makes the chip slower to read.
const RATIO_MIN: usize = 5;
const HEADER_BYTES: usize = 1_000;

pub(crate) fn decode(file: &[u8]) -> Verdict<Picture> {
    picture(Task::Fingerprint, file)
}

/// Performs [`Task::Fingerprint`].
pub(super) fn to_grey(print: Decoded) -> Picture {
    let pixels = if print.channels == 1 {
        print.samples
    } else {
        let colours = print.samples.chunks_exact(print.channels).map(over_white);
        colours.map(luma).collect()
    };
    Picture {
        info: print.info,
        uncropped: print.size,
        size: print.size,
        pixels,
        jpeg: Vec::new(),
    }
}

pub(super) fn accept(print: Picture) -> Result<Grey, ImageError> {
    let image = at_500_ppi(print)?;
    capture::check(&image)?;
    Ok(image)
}

fn at_500_ppi(print: Picture) -> Result<Grey, ImageError> {
    let image = Grey::new(print.size[0], print.size[1], print.pixels).ok_or(ImageError::Corrupt)?;
    Ok(image.scaled_from(print.info.ppi))
}

/// [`super::finger_for_chip`] for a file that is already decoded.
pub(crate) fn for_chip(
    decoded: Picture,
    file: &[u8],
    bytes_max: usize,
) -> Result<([u16; 2], Vec<u8>), ImageError> {
    let info = decoded.info;
    if (info.format, info.ppi) == (Format::Wsq, PPI)
        && file.len() <= bytes_max
        && wsq::is_plain(file)
    {
        return Ok(([info.width, info.height], file.to_vec()));
    }
    let no_room = || ImageError::ChipShare(bytes_max);
    let print = crop(at_500_ppi(decoded)?, RATIO_MAX * bytes_max).ok_or_else(no_room)?;
    let bytes = bytes_max.min(HEADER_BYTES + print.pixels().len() / RATIO_MIN);
    let file = wsq::encode(&print, bytes).ok_or_else(no_room)?;
    Ok(([print.width() as u16, print.height() as u16], file))
}

/// Keeps an area of about 4:5 around the middle of the ridges.
fn crop(print: Grey, pixels_max: usize) -> Option<Grey> {
    if print.pixels().len() <= pixels_max {
        return Some(print);
    }
    let width = (pixels_max * 4 / 5)
        .isqrt()
        .max(pixels_max / print.height())
        .min(print.width());
    let height = pixels_max.checked_div(width)?.min(print.height());
    let rows = Vec::from_iter(print.pixels().chunks_exact(print.width()));
    let (mut total, mut across, mut down) = (1, 0, 0);
    // Four pixels are about half the distance between ridges. Squaring suppresses faint noise.
    for y in (4..print.height()).step_by(4) {
        for x in (4..print.width()).step_by(4) {
            let change = |other| usize::from(rows[y][x].abs_diff(other)).pow(2);
            let weight = change(rows[y][x - 4]) + change(rows[y - 4][x]);
            (total, across, down) = (total + weight, across + weight * x, down + weight * y);
        }
    }
    let left = (across / total)
        .saturating_sub(width / 2)
        .min(print.width() - width);
    let top = (down / total)
        .saturating_sub(height / 2)
        .min(print.height() - height);
    let kept = rows[top..][..height]
        .iter()
        .map(|row| &row[left..][..width]);
    Grey::new(width, height, Vec::from_iter(kept).concat())
}
