//! Fitting a package to a chip.

use banyan_card::image::{finger_for_chip, synthetic};
use banyan_card::*;
use banyan_fingerprint::{Grey, synthetic::print, wsq};
use rand::{RngExt, SeedableRng, rngs::StdRng};

use crate::fixture::{Fixture, person};
use crate::portraits::photo;

#[test]
fn noise_and_long_texts_fit_every_chip() {
    let (mut f, mut rng) = (Fixture::new(), StdRng::seed_from_u64(1));
    f.images.portrait = photo(480, 640, |x, _| if x < 16 { 0 } else { rng.random() });
    f.images.fingers = [2, 7]
        .map(|at| (at, photo(800, 750, |_, _| rng.random())))
        .into();
    let (mut data, mut options) = (person(), ProduceOptions::default());
    authority::issue_printer(f.path("")).unwrap();
    options.printer = Some(PrinterKey::from_file(f.path("printer.pem")).unwrap());
    for text in [
        &mut data.residence,
        &mut data.native_place,
        &mut data.features,
        &mut data.father,
        &mut data.mother,
        &mut data.spouse,
        &mut options.birth_registration_place,
    ] {
        *text = "ễ".repeat(300);
    }
    for (chip, fingers) in [(32_768, 16_000), (65_536, 20_200), (131_072, 40_200)] {
        options.chip_bytes = chip;
        let package = f.produce_with(&data, &options).unwrap();
        let size = |name| package.file(&format!("EF.{name}")).unwrap().len();
        let names = "COM SOD CardAccess DG1 DG2 DG3 DG13 DG14 DG15".split(' ');
        assert!(names.map(size).sum::<usize>() <= chip && size("DG2") < 32_768);
        assert!((fingers / 2..fingers).contains(&size("DG3")), "{chip}");
    }
    options.chip_bytes = 4_000;
    let error = f.produce_with(&data, &options).unwrap_err();
    assert!(matches!(
        error,
        ProduceError::Fingerprint(2, image::ImageError::ChipShare(_))
    ));
}

/// A print in the top right corner of a large scan.
fn off_centre() -> Vec<u8> {
    let (print, mut pixels) = (print(1, 2, 1), vec![255; 1_200 * 1_000]);
    for (row, ridges) in pixels
        .chunks_mut(1_200)
        .zip(print.pixels().chunks(print.width()))
    {
        row[900..][..ridges.len()].copy_from_slice(ridges);
    }
    wsq::encode(&Grey::new(1_200, 1_000, pixels).unwrap(), 60_000).unwrap()
}

#[test]
fn a_large_scan_is_cropped_around_its_ridges() {
    let scan = off_centre();
    let (size, file) = finger_for_chip(&scan, 10_000).unwrap();
    let ink = |file| {
        image::fingerprint(file)
            .unwrap()
            .unwrap()
            .pixels()
            .iter()
            .filter(|it| **it < 128)
            .count()
    };
    assert_eq!(size, [400, 500]);
    assert!(ink(&file).abs_diff(ink(&scan)) < ink(&scan) / 20);
}

#[test]
#[ignore = "needs the Python package wsq"]
fn interop_nbis_decodes_our_wsq_to_the_same_pixels() {
    let (f, mut rng) = (Fixture::new(), StdRng::seed_from_u64(1));
    let fit = |file: Vec<u8>, bytes| finger_for_chip(&file, bytes).unwrap().1;
    for file in [
        off_centre(),
        fit(off_centre(), 7_777),
        fit(synthetic::fingerprint(1, 2, 1), 10_000),
        fit(photo(333, 457, |_, _| rng.random()), 90_000),
        fit(photo(301, 302, |_, _| 200), 10_000),
    ] {
        f.write("print.wsq", &file);
        f.run(
            "python3 -c 'import wsq, PIL.Image as image; \
            open(\"pixels\", \"wb\").write(image.open(\"print.wsq\").tobytes())'",
        )
        .unwrap();
        let (ours, theirs) = (wsq::decode(&file).unwrap().image, f.read("pixels"));
        assert_eq!(ours.pixels().len(), theirs.len());
        assert!(
            ours.pixels()
                .iter()
                .zip(theirs)
                .all(|(a, b)| a.abs_diff(b) <= 1)
        );
    }
}
