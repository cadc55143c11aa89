//! Cropping, smooth reduction and rotation of colour images.

use super::{Rgb, over_white};

/// Reduces the `crop` at `left` and `top` to `target`. Each size is a width and a height.
pub(super) fn reduce(
    samples: &[u8],
    size: [usize; 2],
    [left, top]: [usize; 2],
    crop: [usize; 2],
    target: [usize; 2],
) -> Rgb {
    let channels = samples.len() / (size[0] * size[1]);
    let rows = samples
        .chunks_exact(channels * size[0])
        .skip(top)
        .take(crop[1]);
    let rows = rows.map(|row| &row[channels * left..][..channels * crop[0]]);
    let [width, height] = target;
    let pixels = if channels == 3 && crop == target {
        Vec::from_iter(rows).concat()
    } else {
        let columns = narrow_and_transpose(rows, channels, crop[0], width);
        narrow_and_transpose(columns.chunks_exact(3 * crop[1]), 3, crop[1], height)
    };
    Rgb {
        width,
        height,
        pixels,
    }
}

/// Each new pixel is a mean with triangular weights that reach the centres of its neighbours.
fn narrow_and_transpose<'a>(
    rows: impl ExactSizeIterator<Item = &'a [u8]>,
    channels: usize,
    from: usize,
    to: usize,
) -> Vec<u8> {
    let (ratio, height) = (from as f32 / to as f32, rows.len());
    let kernels = Vec::from_iter((0..to).map(|column| {
        let centre = (column as f32 + 0.5) * ratio - 0.5;
        let reach = (centre - ratio + 1.0) as usize..from.min((centre + ratio).ceil() as usize);
        let weights = reach.clone().map(|x| ratio - (x as f32 - centre).abs());
        let total: f32 = weights.clone().sum();
        (
            reach.start,
            Vec::from_iter(weights.map(|weight| weight / total)),
        )
    }));
    let mut output = vec![[0; 3]; to * height];
    for (y, row) in rows.enumerate() {
        let row = Vec::from_iter(row.chunks_exact(channels).map(over_white));
        for (column, (start, weights)) in output.chunks_exact_mut(height).zip(&kernels) {
            let [mut red, mut green, mut blue] = [0.5; 3];
            for (pixel, weight) in row[*start..].iter().zip(weights) {
                red += weight * f32::from(pixel[0]);
                green += weight * f32::from(pixel[1]);
                blue += weight * f32::from(pixel[2]);
            }
            column[y] = [red as u8, green as u8, blue as u8];
        }
    }
    output.into_flattened()
}

/// Exchanges the axes if an EXIF orientation does.
pub(super) fn turned([x, y]: [usize; 2], orientation: u32) -> [usize; 2] {
    if orientation > 4 { [y, x] } else { [x, y] }
}

/// Applies an EXIF orientation.
pub(super) fn upright(image: Rgb, orientation: u32) -> Rgb {
    if orientation == 1 {
        return image;
    }
    let [width, height] = turned([image.width, image.height], orientation);
    let mut pixels = Vec::with_capacity(image.pixels.len());
    for at in 0..width * height {
        let [x, y] = turned([at % width, at / width], orientation);
        let (x, y) = match orientation {
            2 | 8 => (image.width - 1 - x, y),
            3 | 7 => (image.width - 1 - x, image.height - 1 - y),
            4 | 6 => (x, image.height - 1 - y),
            _ => (x, y),
        };
        pixels.extend(&image.pixels[3 * (y * image.width + x)..][..3]);
    }
    Rgb {
        width,
        height,
        pixels,
    }
}
