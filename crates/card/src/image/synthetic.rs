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
    // The seed is drawn as faint squares along the top, because metadata is not stored.
    let (triples, _) = pixels.as_chunks_mut::<3>();
    for (at, pixel) in triples.iter_mut().take(24 * 240).enumerate() {
        let bit = seed.unbounded_shr((at / (8 * 240) * 30 + at % 240 / 8) as u32) & 1;
        *pixel = [pixel[0] + bit as u8; 3];
    }
    let mut file = Vec::new();
    Encoder::new(&mut file, 90)
        .encode(&pixels, width, height, ColorType::Rgb)
        .expect("the pixels match the dimensions");
    file
}

/// Draws one impression of a subject's finger as a PNG. Impressions of the same finger match.
/// Positions 13 to 15 give the flat images of those fingers.
pub fn fingerprint(subject: u64, finger: u8, impression: u32) -> Vec<u8> {
    let print = banyan_fingerprint::synthetic::print(subject, finger, impression);
    // Few grey levels keep the files small: six for a finger, and three for a slap.
    let pixels = print.pixels().iter();
    let pixels: Vec<u8> = match finger {
        13..=15 => pixels.map(|pixel| pixel / 86 * 127 + 1).collect(),
        _ => pixels.map(|pixel| pixel / 43 * 51).collect(),
    };
    let size = (print.width() as u32, print.height() as u32);
    super::grey_png(&pixels, size, png::BitDepth::Eight).expect("the pixels match the dimensions")
}

fn distance(x: f32, y: f32) -> f32 {
    (x * x + y * y).sqrt()
}
