//! WSQ coding, against the NBIS codec and on damaged files.

use std::{fs, io::Cursor, path::Path};

use banyan_fingerprint::wsq::{Cause, DecodeError, decode, encode, is_plain};
use banyan_fingerprint::{Grey, synthetic};
use rand::{RngExt, SeedableRng, rngs::StdRng};

/// Part of `synthetic::print(1, 2, 2)`, from column 40 and row 60, encoded by PyPI `wsq` 0.9.
const FILE: &[u8] = include_bytes!("../synthetic.wsq");

fn marker(code: u8) -> usize {
    FILE.windows(2)
        .position(|pair| pair == [0xff, code])
        .unwrap()
}

#[test]
fn a_synthetic_print_decodes_as_in_nbis() {
    let decoded = decode(FILE).unwrap();
    let image = decoded.image;
    assert_eq!(
        (image.width(), image.height(), decoded.ppi),
        (177, 183, Some(500))
    );
    let nbis_diagonal = [
        173, 255, 234, 83, 0, 0, 237, 253, 240, 35, 0, 215, 41, 3, 29, 70, 224, 155, 5, 1, 5, 0, 47,
    ];
    assert!(image.pixels().iter().step_by(8 * 178).eq(&nbis_diagonal));
    let original = synthetic::print(1, 2, 2);
    let crop = original
        .pixels()
        .chunks(original.width())
        .skip(60)
        .flat_map(|row| &row[40..217]);
    let error: usize = crop
        .zip(image.pixels())
        .map(|(a, b)| usize::from(a.abs_diff(*b)))
        .sum();
    assert!(error < 6 * image.pixels().len(), "{error}");
}

#[test]
#[expect(
    clippy::disallowed_methods,
    reason = "the environment locates the test data"
)]
#[ignore = "needs BANYAN_TEST_DATA"]
fn dataset_real_prints_decode_as_in_nbis() {
    let data = std::env::var_os("BANYAN_TEST_DATA").expect("BANYAN_TEST_DATA is set");
    for name in ["a001_02", "a002_07", "b001_02", "b002_07"] {
        let read = |ending| {
            fs::read(Path::new(&data).join(format!("fingerprints/wsq/{name}.{ending}"))).unwrap()
        };
        let mut png = png::Decoder::new(Cursor::new(read("decoded.png")))
            .read_info()
            .unwrap();
        let mut expected = vec![0; png.output_buffer_size().unwrap()];
        png.next_frame(&mut expected).unwrap();
        let image = decode(&read("wsq")).unwrap().image;
        assert_eq!(image.pixels().len(), expected.len());
        let errors = image
            .pixels()
            .iter()
            .zip(expected)
            .map(|(a, b)| a.abs_diff(b));
        let errors: Vec<_> = errors.filter(|&error| error > 0).collect();
        assert!(
            errors.len() <= 10 && errors.iter().all(|&error| error == 1),
            "{name}"
        );
    }
}

#[test]
fn errors_give_the_offset_and_the_cause() {
    let [frame, block, filters, table] = [0xa2, 0xa3, 0xa4, 0xa6].map(marker);
    let end = FILE.len() - 2;
    for (at, byte, offset, cause) in [
        (1, 0xd8, 0, Cause::Missing("start marker")),
        (frame, 0, frame, Cause::Corrupt("marker")),
        (frame + 3, 1, frame + 2, Cause::Corrupt("segment length")),
        (
            frame + 6,
            0xff,
            frame + 6,
            Cause::Dimensions {
                width: 177,
                height: 0xffb7,
            },
        ),
        (
            frame + 7,
            0,
            frame + 6,
            Cause::Dimensions {
                width: 177,
                height: 0,
            },
        ),
        (frame + 7, 180, end, Cause::CoefficientCount),
        (frame + 7, 190, end, Cause::CoefficientCount),
        (block + 4, 7, block + 2, Cause::Missing("Huffman table")),
        (table + 5, 3, table + 5, Cause::Corrupt("Huffman table")),
        (filters + 1, 0xa8, end, Cause::Missing("transform table")),
        (
            filters + 1,
            0xa7,
            filters,
            Cause::Unsupported("restart intervals"),
        ),
        (
            filters + 4,
            8,
            filters + 4,
            Cause::Unsupported("filters of even length"),
        ),
    ] {
        let mut file = FILE.to_vec();
        file[at] = byte;
        assert_eq!(decode(&file).unwrap_err(), DecodeError { offset, cause });
    }
}

#[test]
fn every_truncation_is_refused() {
    for length in 0..FILE.len() {
        let error = decode(&FILE[..length]).unwrap_err();
        assert!(
            error.offset <= length && error.cause == Cause::Truncated,
            "{error}"
        );
    }
}

#[test]
fn damage_gives_an_error_or_a_whole_image() {
    let mut rng = StdRng::seed_from_u64(1);
    for end in [marker(0xa3), FILE.len()].repeat(500) {
        let mut file = FILE.to_vec();
        for _ in 0..rng.random_range(1..5) {
            file[rng.random_range(0..end)] = [0, 0xff, rng.random()][rng.random_range(0..3)];
        }
        match decode(&file).map(|decoded| decoded.image) {
            Ok(image) => assert_eq!(image.pixels().len(), image.width() * image.height()),
            Err(error) => assert!(error.offset <= file.len()),
        }
    }
}

#[test]
fn a_file_without_subbands_is_flat_at_every_small_size() {
    let mut file = [&FILE[..marker(0xa6)], &[0xff, 0xa1]].concat();
    file[marker(0xa5) + 7..][..64 * 6].fill(0);
    for side in 32..100 {
        file[marker(0xa2) + 6..][..4].copy_from_slice(&[0, side, 0, 131 - side]);
        let image = decode(&file).unwrap().image;
        assert!(image.pixels().windows(2).all(|pair| pair[0] == pair[1]));
    }
}

#[test]
fn any_image_is_encoded_within_its_limit_and_faithfully_if_there_is_room() {
    let (mut rng, print) = (StdRng::seed_from_u64(1), synthetic::print(1, 2, 1));
    for round in 0..120 {
        let [width, height] = [(); 2].map(|()| rng.random_range(32..200));
        let pixel = |at: usize| match round % 4 {
            0 => rng.random(),
            1 => round - 1,
            _ => print.pixels()[(at / width + 50) * print.width() + at % width + 30],
        };
        let image = Grey::new(width, height, (0..width * height).map(pixel).collect()).unwrap();
        let limit = rng.random_range(800..6_000);
        let file = encode(&image, limit).unwrap();
        assert!(file.len() <= limit && decode(&file).unwrap().ppi == Some(500));
        let copy = decode(&encode(&image, 1 << 20).unwrap()).unwrap().image;
        let pairs = image.pixels().iter().zip(copy.pixels());
        let error: usize = pairs.map(|(a, b)| usize::from(a.abs_diff(*b))).sum();
        assert!(round % 4 == 0 || error < 3 * width * height, "{round}");
    }
    assert_eq!(encode(&print, 500), None);
    assert_eq!(
        encode(&Grey::new(31, 40, vec![0; 1_240]).unwrap(), 9_000),
        None
    );
}

#[test]
fn comments_and_trailing_data_are_noticed() {
    assert!(is_plain(FILE) && is_plain(&encode(&synthetic::print(1, 2, 1), 9_000).unwrap()));
    assert!(!is_plain(&[FILE, b"x"].concat()));
    assert!(!is_plain(
        &[&FILE[..2], b"\xff\xa8\0\x06Name", &FILE[2..]].concat()
    ));
}

#[test]
fn filters_padded_with_zero_taps_give_the_same_image() {
    let at = marker(0xa4);
    let (low, high) = (&FILE[at + 6..][..5 * 6], &FILE[at + 36..][..4 * 6]);
    let header = [0xff, 0xa4, 0, 4 + 32 * 6, 31, 31];
    let file = [
        &FILE[..at],
        &header,
        low,
        &[0; 11 * 6],
        high,
        &[0; 12 * 6],
        &FILE[at + 60..],
    ]
    .concat();
    assert_eq!(decode(&file).unwrap().image, decode(FILE).unwrap().image);
}
