//! Generated images with the dimensions and file sizes of a live scanner's and a camera's.

use std::sync::LazyLock;

use banyan_card::image::{portrait_rgb, synthetic};
use banyan_fingerprint::{Grey, synthetic::live_size, wsq};
use banyan_issuance::images::generated_impression;
use banyan_wire::v1::{CardImage, ImagePosition};
use jpeg_encoder::{ColorType, Encoder};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};

const INDEX_FINGERS: [u8; 2] = [2, 7];

/// The images of one applicant.
#[derive(Clone)]
pub(super) struct Scans {
    pub(super) capture: Vec<CardImage>,
    /// Both index fingers, scanned again on delivery.
    pub(super) live: Vec<CardImage>,
}

impl Scans {
    pub(super) fn of(subject: u64, is_small: bool) -> Option<Self> {
        if is_small {
            let mut live = generated_impression(subject, 2);
            live.retain(|it| INDEX_FINGERS.map(i32::from).contains(&it.position));
            let capture = generated_impression(subject, 1);
            return Some(Self { capture, live });
        }
        let prints = (1..=10).chain(13..=15).map(|it| scan(subject, it, 1));
        static PORTRAIT: LazyLock<Option<Vec<u8>>> = LazyLock::new(portrait);
        let portrait = PORTRAIT.clone().map(|file| CardImage {
            position: ImagePosition::Portrait.into(),
            content: file.into(),
        });
        Some(Self {
            capture: Option::from_iter(prints.chain([portrait]))?,
            live: Option::from_iter(INDEX_FINGERS.map(|it| scan(subject, it, 2)))?,
        })
    }

    /// These scans with another subject's right thumb, which is cheaper than a whole new set.
    pub(super) fn with_thumb_of(mut self, subject: u64, is_small: bool) -> Option<Self> {
        let position = ImagePosition::RightThumb;
        let thumb = self
            .capture
            .iter_mut()
            .find(|it| it.position() == position)?;
        thumb.content = match is_small {
            true => synthetic::fingerprint(subject, position as u8, 1).into(),
            false => scan(subject, position as u8, 1)?.content,
        };
        Some(self)
    }
}

/// A grainy print in the middle of the scanner's glass.
fn scan(subject: u64, position: u8, impression: u32) -> Option<CardImage> {
    let (width, height, bytes) = match position {
        ..=10 => (800, 750, 40_000),
        _ => (1_600, 1_000, 100_000),
    };
    let print = live_size(subject, position, impression);
    let mut grain = vec![0_u8; print.pixels().len()];
    StdRng::seed_from_u64(subject).fill(&mut grain[..]);
    let corner = (height - print.height()) / 2 * width + (width - print.width()) / 2;
    let (mut pixels, columns) = (vec![255; width * height], print.width());
    for (at, &pixel) in print.pixels().iter().enumerate() {
        if pixel < 255 {
            pixels[corner + at / columns * width + at % columns] = pixel ^ (grain[at] % 32);
        }
    }
    Some(CardImage {
        position: position.into(),
        content: wsq::encode(&Grey::new(width, height, pixels)?, bytes)?.into(),
    })
}

/// A grainy 480 x 640 JPEG, as `banyan card capture` makes of a photo.
fn portrait() -> Option<Vec<u8>> {
    let (drawing, mut rng) = (
        portrait_rgb(&synthetic::portrait(1)).ok()?.ok()?,
        StdRng::seed_from_u64(1),
    );
    let pixels = Vec::from_iter((0..480 * 640).flat_map(|at| {
        let pixel: [u8; 3] = drawing.pixels.as_chunks().0[at / 960 * drawing.width + at % 480 / 2];
        let grain = rng.random_range(-7..7);
        pixel.map(|value| value.saturating_add_signed(grain))
    }));
    let mut file = Vec::new();
    Encoder::new(&mut file, 88)
        .encode(&pixels, 480, 640, ColorType::Rgb)
        .ok()?;
    Some(file)
}
