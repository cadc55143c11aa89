//! Generated drawings for demos and benchmarks. Different seeds give different files.

use jpeg_encoder::{ColorType, Encoder};

use crate::sod::sha256;

/// Draws a head-and-shoulders silhouette as a JPEG.
pub fn portrait(seed: u64) -> Vec<u8> {
    let random = sha256(&seed.to_be_bytes());
    let colour = [0, 1, 2].map(|i| f32::from(70 + 15 * i as u8 + random[i] / 10));
    let radius = 50.0 + f32::from(random[3] / 32);
    let (width, height) = (240_u16, 320_u16);
    let mut pixels = Vec::new();
    for y in (0..height).map(f32::from) {
        for x in (0..width).map(|x| f32::from(x) - 120.0) {
            let head = radius - distance(x, (y - 128.0) * 0.8);
            let body = 112.0 - distance(x, y - 320.0);
            let cover = head.max(body).clamp(0.0, 1.0);
            let background = 232.0 - y / 16.0;
            pixels.extend(colour.map(|value| (background + (value - background) * cover) as u8));
        }
    }
    let mut file = Vec::new();
    let mut encoder = Encoder::new(&mut file, 90);
    encoder
        .add_app_segment(15, seed.to_be_bytes().to_vec())
        .expect("the seed fits a segment");
    encoder
        .encode(&pixels, width, height, ColorType::Rgb)
        .expect("the pixels match the dimensions");
    file
}

/// Draws one impression of a subject's finger as a PNG. Impressions of the same finger match.
pub fn fingerprint(subject: u64, finger: u8, impression: u32) -> Vec<u8> {
    let print = banyan_fingerprint::synthetic::print(subject, finger, impression);
    // Six grey levels make the file about as small as a WSQ scan.
    let pixels: Vec<u8> = print.pixels().iter().map(|pixel| pixel / 43 * 51).collect();
    let size = (print.width() as u32, print.height() as u32);
    super::grey_png(&pixels, size, png::BitDepth::Eight).expect("the pixels match the dimensions")
}

fn distance(x: f32, y: f32) -> f32 {
    (x * x + y * y).sqrt()
}
