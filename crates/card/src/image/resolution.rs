//! The resolution that a fingerprint file declares. Prints only match at the same scale.

use super::{ImageError, PPI};

/// Returns the resolution to assume for a declared one.
pub(super) fn accept([x, y]: [u32; 2]) -> Result<u16, ImageError> {
    match (x, y) {
        // Image libraries write a screen's density, such as 72 or 96, when they know no other.
        (..200, ..200) | (490..=510, 490..=510) => Ok(PPI),
        (511..=2_000, _) if x.abs_diff(y) <= x / 50 => Ok(x as u16),
        _ => Err(ImageError::Resolution(x, y)),
    }
}

/// Reads the JFIF header, which the decoder ignores.
pub(super) fn of_jpeg(file: &[u8]) -> Option<[u32; 2]> {
    let &[_, _, unit, x0, x1, y0, y1] = file.get(6..)?.strip_prefix(b"JFIF\0")?.first_chunk()?;
    let density = [[x0, x1], [y0, y1]].map(u16::from_be_bytes).map(u32::from);
    match unit {
        1 => Some(density),
        2 => Some(density.map(|per_centimetre| per_inch(100 * per_centimetre))),
        _ => None,
    }
}

pub(super) fn of_png(info: &png::Info<'_>) -> Option<[u32; 2]> {
    let density = info.pixel_dims?;
    (density.unit == png::Unit::Meter).then(|| [density.xppu, density.yppu].map(per_inch))
}

fn per_inch(per_metre: u32) -> u32 {
    (f64::from(per_metre) * 0.0254).round() as u32
}
