//! Alignment and resampling of portraits.

use banyan_card::image::Rgb;

pub(super) type Point = [f32; 2];
/// The eyes, the nose tip and the mouth corners. Each pair goes from left to right in the image.
pub(super) type Landmarks = [Point; 5];

pub(super) fn distance(a: Point, b: Point) -> f32 {
    (a[0] - b[0]).hypot(a[1] - b[1])
}

pub(super) fn centre(points: &Landmarks) -> Point {
    [0, 1].map(|axis| points.iter().map(|point| point[axis]).sum::<f32>() / points.len() as f32)
}

/// Returns the rotation, scaling and shift that maps `from` to `to` with the least squared error.
pub(super) fn similarity(from: Landmarks, to: Landmarks) -> impl Fn(Point) -> Point {
    let (source, target) = (centre(&from), centre(&to));
    let (mut dot, mut cross, mut norm) = (0.0, 0.0, 0.0);
    for (from, to) in from.iter().zip(to) {
        let (x, y) = (from[0] - source[0], from[1] - source[1]);
        let (u, v) = (to[0] - target[0], to[1] - target[1]);
        dot += x * u + y * v;
        cross += x * v - y * u;
        norm += x * x + y * y;
    }
    let (cos, sin) = (dot / norm, cross / norm);
    move |point| {
        let (x, y) = (point[0] - source[0], point[1] - source[1]);
        [cos * x - sin * y + target[0], sin * x + cos * y + target[1]]
    }
}

/// Interpolates bilinearly. Everything outside the image is black.
pub(super) fn sample(image: &Rgb, [x, y]: Point) -> [f32; 3] {
    let (left, top) = (x.floor(), y.floor());
    let mut colour = [0.0; 3];
    for (column, row) in [
        (left, top),
        (left + 1.0, top),
        (left, top + 1.0),
        (left + 1.0, top + 1.0),
    ] {
        if contains(image, [column, row]) {
            let weight = (1.0 - (x - column).abs()) * (1.0 - (y - row).abs());
            let pixel = &image.pixels[3 * (row as usize * image.width + column as usize)..];
            for (sum, value) in colour.iter_mut().zip(pixel) {
                *sum += weight * f32::from(*value);
            }
        }
    }
    colour
}

pub(super) fn contains(image: &Rgb, [x, y]: Point) -> bool {
    (0.0..image.width as f32).contains(&x) && (0.0..image.height as f32).contains(&y)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_known_transform_is_recovered() {
        let known = |[x, y]: Point| [1.2 * x - 0.5 * y + 7.0, 0.5 * x + 1.2 * y - 3.0];
        let from = [[1.0, 1.0], [9.0, 1.0], [5.0, 5.0], [2.0, 8.0], [8.0, 9.0]];
        assert!(
            distance(
                similarity(from, from.map(known))([40.0, 3.0]),
                known([40.0, 3.0])
            ) < 1e-3
        );
    }

    #[test]
    fn sampling_blends_neighbours_and_pads_with_black() {
        let image = Rgb {
            width: 2,
            height: 1,
            pixels: vec![0, 40, 80, 100, 40, 0],
        };
        assert_eq!(sample(&image, [0.25, 0.0]), [25.0, 40.0, 60.0]);
        assert_eq!(sample(&image, [1.0, -0.5]), [50.0, 20.0, 0.0]);
        assert_eq!(sample(&image, [f32::NAN, 1e30]), [0.0; 3]);
    }
}
