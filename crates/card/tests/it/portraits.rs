//! From a photo to a portrait.

use banyan_card::ProduceError;
use banyan_card::image::{ImageError, portrait_rgb, prepare_portrait, synthetic};
use jpeg_encoder::{ColorType, Encoder};
use rand::{RngExt, SeedableRng, rngs::StdRng};

use crate::fixture::{Fixture, person, variable};

/// A dark oval on a light 240 x 320 background, in four tiles, encoded by OpenJPEG.
const JP2: &[u8] = include_bytes!("../oval.jp2");

/// A grey JPEG. `shade` gets the distances from the centre.
pub(crate) fn photo(width: u16, height: u16, mut shade: impl FnMut(u16, u16) -> u8) -> Vec<u8> {
    let (mut file, mut pixels) = (Vec::new(), Vec::new());
    for y in 0..height {
        pixels.extend((0..width).map(|x| shade(x.abs_diff(width / 2), y.abs_diff(height / 2))));
    }
    Encoder::new(&mut file, 95)
        .encode(&pixels, width, height, ColorType::Luma)
        .unwrap();
    file
}

#[test]
fn photos_are_cropped_and_scaled_without_distortion() {
    for (width, height, expected) in [
        (481, 641, (480, 640)),
        (640, 480, (360, 480)),
        (1_920, 1_080, (480, 640)),
        (720, 1_280, (480, 640)),
        (3_024, 4_032, (480, 640)),
    ] {
        // A dark square on stripes that are too fine for a reduced portrait.
        let side = width.min(height) / 5;
        let file = photo(width, height, |x, y| {
            if x.max(y) < side {
                0
            } else {
                160 + x as u8 % 2 * 80
            }
        });
        let stored = prepare_portrait(&file).unwrap().unwrap();
        assert_eq!(prepare_portrait(&stored).unwrap().unwrap(), stored);
        let image = portrait_rgb(&stored).unwrap().unwrap();
        assert_eq!((image.width, image.height), expected);
        let at = |x, y| image.pixels[3 * (y * image.width + x)];
        let across = (0..image.width).filter(|x| at(*x, image.height / 2) < 90);
        let down = (0..image.height).filter(|y| at(image.width / 2, *y) < 90);
        assert!(across.count().abs_diff(down.count()) <= 2, "{width}");
        assert!(
            width < 700 || (9..99).all(|x| at(x, 9).abs_diff(200) < 16),
            "{width}"
        );
        assert!(prepare_portrait(&file[..file.len() / 2]).unwrap().is_err());
    }
}

#[test]
fn blank_and_tiny_photos_are_refused() {
    let (mut f, mut rng) = (Fixture::new(), StdRng::seed_from_u64(1));
    // Release 0.2.0 stored such files, so production must refuse them too.
    let mut is_never_signed = |file| {
        f.images.portrait = file;
        matches!(
            f.produce(&person()),
            Err(ProduceError::Portrait(ImageError::BlankPortrait))
        )
    };
    for file in [
        photo(480, 640, |_, _| 0),
        photo(480, 640, |_, _| 255),
        photo(480, 640, |_, _| rng.random()),
        photo(480, 640, |x, y| {
            220 - (f32::from(x).hypot(y.into()) / 50.0).powi(2) as u8
        }),
        photo(480, 640, |x, y| if y > 280 { x as u8 } else { 0 }),
    ] {
        assert_eq!(
            prepare_portrait(&file).unwrap().err(),
            Some(ImageError::BlankPortrait)
        );
        assert!(is_never_signed(file));
    }
    for (width, height) in [(64, 64), (239, 900), (900, 319)] {
        let refusal = prepare_portrait(&photo(width, height, |x, _| x as u8))
            .unwrap()
            .unwrap_err();
        assert_eq!(
            refusal,
            ImageError::TinyPortrait(width.into(), height.into())
        );
        assert!(is_never_signed(photo(width, height, |_, _| 0)));
    }
}

#[test]
fn only_baseline_jpeg_without_metadata_is_stored_printed_and_signed() {
    let (mut f, plain) = (Fixture::new(), synthetic::portrait(1));
    assert_eq!(prepare_portrait(&plain).unwrap().unwrap(), plain);
    let tagged = |at, marker| {
        [
            &plain[..at],
            &[0xff, marker, 0, 10],
            b"Invented",
            &plain[at..],
        ]
        .concat()
    };
    let mut progressive = Vec::new();
    let mut encoder = Encoder::new(&mut progressive, 80);
    encoder.set_progressive(true);
    encoder
        .encode(
            &portrait_rgb(&plain).unwrap().unwrap().pixels,
            240,
            320,
            ColorType::Rgb,
        )
        .unwrap();
    let holds = |file: &[u8], part: &[u8]| file.windows(part.len()).any(|it| it == part);
    for file in [
        tagged(2, 0xe1),
        tagged(20, 0xe1),
        tagged(20, 0xfe),
        tagged(plain.len() - 2, 0xfe),
        [&plain[..], b"Invented"].concat(),
        progressive,
        JP2.to_vec(),
    ] {
        let stored = prepare_portrait(&file).unwrap().unwrap();
        f.images.portrait = file;
        let package = f.produce(&person()).unwrap();
        for output in [
            &stored,
            package.file("EF.DG2").unwrap(),
            package.file("card.pdf").unwrap(),
        ] {
            assert!(holds(output, b"\xff\xc0\0\x11") && !holds(output, b"Invented"));
        }
    }
}

#[test]
fn jpeg_2000_survives_damage() {
    let find = |marker| {
        JP2.windows(2)
            .position(|pair| pair == [0xff, marker])
            .unwrap()
    };
    let start = find(0x4f);
    assert_eq!(
        prepare_portrait(&JP2[start..]).unwrap().unwrap(),
        prepare_portrait(JP2).unwrap().unwrap()
    );
    let mut rng = StdRng::seed_from_u64(1);
    for _ in 0..200 {
        assert!(
            portrait_rgb(&JP2[start..rng.random_range(start..JP2.len())])
                .unwrap()
                .is_err()
        );
        let mut damaged = JP2.to_vec();
        damaged[rng.random_range(0..find(0x93) + 20)] = rng.random();
        if let Ok(image) = portrait_rgb(&damaged).unwrap() {
            assert_eq!(image.pixels.len(), 3 * image.width * image.height);
        }
    }
}

#[test]
#[ignore = "needs BANYAN_TEST_DATA"]
fn dataset_real_portraits_are_accepted_even_at_a_third_of_their_brightness() {
    for entry in std::fs::read_dir(variable("BANYAN_TEST_DATA").unwrap() + "/faces/images").unwrap()
    {
        let (file, mut dark) = (std::fs::read(entry.unwrap().path()).unwrap(), Vec::new());
        let pixels = Vec::from_iter(
            portrait_rgb(&file)
                .unwrap()
                .unwrap()
                .pixels
                .iter()
                .map(|it| it / 3),
        );
        Encoder::new(&mut dark, 80)
            .encode(&pixels, 480, 640, ColorType::Rgb)
            .unwrap();
        prepare_portrait(&file)
            .unwrap()
            .and(prepare_portrait(&dark).unwrap())
            .unwrap();
    }
}
