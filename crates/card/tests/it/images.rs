//! Image limits, damaged files and conversion.

use banyan_card::image::{
    BYTES_MAX, ImageError, Kind, PHOTO_BYTES_MAX, check, displayable, fingerprint, portrait_rgb,
    synthetic,
};
use png::ColorType;
use rand::{RngExt, SeedableRng, rngs::StdRng};

use crate::fixture::{Fixture, person};

fn png(width: u32, height: u32, colour: ColorType) -> Vec<u8> {
    let mut file = Vec::new();
    let mut encoder = png::Encoder::new(&mut file, width, height);
    encoder.set_color(colour);
    encoder.set_depth(png::BitDepth::Sixteen);
    // Two shades, so that it is not a blank portrait.
    let shades = (0..width * height).map(|i| if i % width < width / 2 { 99 } else { 255 });
    let samples =
        Vec::from_iter(shades.flat_map(|it| std::iter::repeat_n(it, 2 * colour.samples())));
    encoder
        .write_header()
        .unwrap()
        .write_image_data(&samples)
        .unwrap();
    file
}

fn jpeg(progressive: bool) -> Vec<u8> {
    let mut file = Vec::new();
    let mut encoder = jpeg_encoder::Encoder::new(&mut file, 50);
    encoder.set_progressive(progressive);
    let pixels: Vec<_> = (0..65 * 67 * 3).map(|i| (i % 195 * 3) as u8).collect();
    encoder
        .encode(&pixels, 65, 67, jpeg_encoder::ColorType::Rgb)
        .unwrap();
    file
}

fn wsq() -> Vec<u8> {
    include_bytes!("../../../fingerprint/tests/synthetic.wsq").to_vec()
}

#[test]
fn limits_apply_before_decoding() {
    let refusal = |bytes: &[u8]| check(Kind::Portrait, bytes).unwrap().unwrap_err();
    assert!(matches!(
        refusal(&vec![0; PHOTO_BYTES_MAX + 1]),
        ImageError::PhotoTooLarge(_)
    ));
    assert_eq!(
        check(Kind::Fingerprint, &vec![0; BYTES_MAX + 1]).unwrap(),
        Err(ImageError::TooLarge(BYTES_MAX + 1))
    );
    assert!(matches!(refusal(&wsq()), ImageError::Unsupported(_)));
    assert!(matches!(
        refusal(&png(5_000, 1, ColorType::Rgb)[..41]),
        ImageError::Dimensions { .. }
    ));
    let mut huge = jpeg(false);
    let frame = huge
        .windows(2)
        .position(|pair| pair == [0xff, 0xc0])
        .unwrap();
    huge[frame + 5..frame + 9].fill(0xf0);
    assert!(matches!(refusal(&huge), ImageError::Dimensions { .. }));
}

#[test]
fn truncation_is_refused_and_damage_never_panics() {
    let mut rng = StdRng::seed_from_u64(1);
    for (kind, file) in [
        (Kind::Portrait, jpeg(false)),
        (Kind::Portrait, jpeg(true)),
        (Kind::Portrait, png(64, 64, ColorType::Rgb)),
        (Kind::Fingerprint, wsq()),
    ] {
        let decodes = |file: &[u8]| match kind {
            Kind::Portrait => portrait_rgb(file).unwrap().is_ok(),
            Kind::Fingerprint => check(kind, file).unwrap().is_ok(),
        };
        assert!(decodes(&file));
        for _ in 0..150 {
            let (mut damaged, at) = (file.clone(), rng.random_range(0..file.len()));
            assert!(!decodes(&file[..at]));
            damaged[at] = rng.random();
            let _ = check(Kind::Fingerprint, &damaged).unwrap();
        }
    }
    let ended_early = [&synthetic::portrait(1)[..2_000], &[0xff, 0xd9]].concat();
    assert_eq!(
        check(Kind::Fingerprint, &ended_early).unwrap(),
        Err(ImageError::Corrupt)
    );
}

#[test]
fn a_palette_of_partial_or_too_many_colours_is_refused() {
    for bytes in (1..=12).chain(765..=774) {
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, 64, 64);
        encoder.set_color(ColorType::Indexed);
        encoder.set_palette(vec![7; bytes]);
        let mut writer = encoder.write_header().unwrap();
        writer.write_image_data(&[0; 64 * 64]).unwrap();
        writer.finish().unwrap();
        let valid = bytes % 3 == 0 && bytes <= 768;
        let refusal = portrait_rgb(&file).unwrap().err();
        assert_eq!(refusal, (!valid).then_some(ImageError::Corrupt), "{bytes}");
    }
}

#[test]
fn portraits_that_earlier_releases_stored_become_a_jpeg_in_dg2() {
    let mut f = Fixture::new();
    f.images.fingers = vec![(10, wsq())];
    let grey_jpeg = crate::portraits::photo(64, 64, |x, _| if x < 9 { 0 } else { 200 });
    for portrait in [
        png(129, 641, ColorType::GrayscaleAlpha),
        png(64, 64, ColorType::Rgba),
        synthetic::fingerprint(1, 1, 1),
        grey_jpeg,
        jpeg(true),
    ] {
        f.images.portrait = portrait;
        let package = f.produce(&person()).unwrap();
        let record = |name: &str, magic: &[u8]| {
            let file = package.file(name).unwrap();
            &file[file.windows(4).position(|bytes| bytes == magic).unwrap()..]
        };
        let (face, finger) = (record("EF.DG2", b"FAC\0"), record("EF.DG3", b"FIR\0"));
        assert_eq!(face[8..12], (face.len() as u32).to_be_bytes());
        assert_eq!(face[46..48], [0xff, 0xd8]);
        let mut decoder = zune_jpeg::JpegDecoder::new(std::io::Cursor::new(&face[46..]));
        decoder.decode().unwrap();
        assert_eq!(face[36..38], decoder.info().unwrap().width.to_be_bytes());
        assert_eq!(finger[10..14], (finger.len() as u32).to_be_bytes());
        assert_eq!(finger[46..], wsq());
    }
}

#[test]
fn portraits_follow_their_exif_orientation() {
    let mut f = Fixture::new();
    // 96 x 64, black except for the top left quarter.
    let pixels: Vec<u8> = (0..96 * 64)
        .flat_map(|i| [255 * u8::from(i % 96 < 48 && i / 96 < 32); 3])
        .collect();
    let expected = [
        (48, 0, 0),
        (48, 47, 0),
        (48, 47, 63),
        (48, 0, 63),
        (63, 0, 0),
        (63, 62, 0),
        (63, 62, 83),
        (63, 0, 83),
        (48, 0, 0),
    ];
    for (orientation, (width, x, y)) in (1..).zip(expected) {
        let mut file = Vec::new();
        jpeg_encoder::Encoder::new(&mut file, 90)
            .encode(&pixels, 96, 64, jpeg_encoder::ColorType::Rgb)
            .unwrap();
        let exif = b"\xff\xe1\0\x22Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0";
        f.images.portrait = [&file[..2], exif, &[orientation], &[0; 6], &file[2..]].concat();
        let package = f.produce(&person()).unwrap();
        let dg2 = package.file("EF.DG2").unwrap();
        let start = dg2.windows(4).position(|bytes| bytes == b"FAC\0").unwrap() + 46;
        let mut decoder = zune_jpeg::JpegDecoder::new(std::io::Cursor::new(&dg2[start..]));
        let upright = decoder.decode().unwrap();
        assert_eq!(decoder.dimensions().unwrap().0, width, "{orientation}");
        assert!(upright[3 * (y * width + x)] > 200, "{orientation}");
    }
}

#[test]
fn synthetic_capture_is_about_240_kb() {
    let fingers: usize = (1..=10)
        .chain(13..=15)
        .map(|finger| synthetic::fingerprint(0, finger, 1).len())
        .sum();
    let total = synthetic::portrait(0).len() + fingers;
    assert!((225_000..255_000).contains(&total), "{total}");
}

#[test]
fn other_images_are_not_fingerprints() {
    for file in [synthetic::portrait(1), png(200, 200, ColorType::Rgba)] {
        assert!(matches!(
            check(Kind::Fingerprint, &file).unwrap(),
            Err(ImageError::NotFingerprint(_))
        ));
    }
}

#[test]
fn wsq_is_displayed_as_an_equal_png() {
    let (media_type, file) = displayable(&wsq()).unwrap().unwrap();
    assert_eq!((media_type, &file[1..4]), ("image/png", &b"PNG"[..]));
    assert_eq!(
        fingerprint(&file).unwrap().unwrap(),
        fingerprint(&wsq()).unwrap().unwrap()
    );
}

#[test]
fn the_declared_resolution_is_applied_or_refused() {
    let print = fingerprint(&wsq()).unwrap().unwrap();
    let (width, height) = (print.width(), print.height());
    let doubled = |per_metre| {
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, 2 * width as u32, 2 * height as u32);
        encoder.set_color(ColorType::Rgb);
        encoder.set_compression(png::Compression::Fastest);
        encoder.set_pixel_dims(Some(png::PixelDimensions {
            xppu: per_metre,
            yppu: per_metre,
            unit: png::Unit::Meter,
        }));
        let rows = print.pixels().chunks(width).flat_map(|row| row.repeat(2));
        let samples: Vec<u8> = rows.flat_map(|pixel| [pixel; 6]).collect();
        encoder
            .write_header()
            .unwrap()
            .write_image_data(&samples)
            .unwrap();
        file
    };
    assert!(matches!(
        fingerprint(&doubled(2_835)).unwrap(),
        Err(ImageError::NotFingerprint(_))
    ));
    let file = doubled(39_370);
    assert_eq!(fingerprint(&file).unwrap().unwrap(), print);
    let mut f = Fixture::new();
    f.images.fingers = vec![(2, file)];
    let package = f.produce(&person()).unwrap();
    let dg3 = package.file("EF.DG3").unwrap();
    let record = dg3.windows(4).position(|bytes| bytes == b"FIR\0").unwrap();
    assert_eq!(dg3[record + 20..][..8], 500_u16.to_be_bytes().repeat(4));

    let mut file = Vec::new();
    jpeg_encoder::Encoder::new(&mut file, 80)
        .encode(
            print.pixels(),
            width as u16,
            height as u16,
            jpeg_encoder::ColorType::Luma,
        )
        .unwrap();
    for (unit_and_density, expected) in [
        ([1, 0, 96, 0, 96], Ok(500)),
        ([2, 0, 197, 0, 197], Ok(500)),
        ([1, 2, 88, 2, 88], Ok(600)),
        ([1, 1, 44, 1, 44], Err(ImageError::Resolution(300, 300))),
        ([1, 2, 88, 1, 244], Err(ImageError::Resolution(600, 500))),
    ] {
        file[13..18].copy_from_slice(&unit_and_density);
        assert_eq!(
            check(Kind::Fingerprint, &file)
                .unwrap()
                .map(|info| info.ppi),
            expected
        );
    }
}
