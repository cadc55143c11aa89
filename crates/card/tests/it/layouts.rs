//! The fields that are printed and stored in DG13.

use banyan_card::*;
use rand::{RngExt, SeedableRng, rngs::StdRng};
use time::macros::date;

use crate::fixture::{Fixture, person};

#[test]
fn a_portrait_is_needed_and_used_only_from_the_sixth_birthday() {
    let (mut f, mut data) = (Fixture::new(), person());
    (data.birth, data.issued) = (date!(2020 - 02 - 29).into(), date!(2026 - 02 - 27));
    let package = f.produce(&data).unwrap();
    assert!(package.file("EF.DG2").is_none());
    assert!(
        !package
            .file("card.pdf")
            .unwrap()
            .windows(4)
            .any(|it| it == b"JFIF")
    );
    f.images = Images {
        portrait: Vec::new(),
        fingers: Vec::new(),
    };
    let dg3_bytes = |it: &Package| it.file("EF.DG3").map(<[u8]>::len);
    assert_eq!(dg3_bytes(&package), dg3_bytes(&f.produce(&data).unwrap()));
    f.issue("infant", &data);
    f.verify("infant").unwrap();
    data.issued = date!(2026 - 02 - 28);
    assert!(matches!(f.produce(&data), Err(ProduceError::Portrait(_))));
}

#[test]
fn dg13_can_be_cut_at_consecutive_indexes() {
    let package = Fixture::new().produce(&person()).unwrap();
    let dg13 = package.file("EF.DG13").unwrap();
    let start = |index| {
        dg13.windows(5)
            .position(|it| it[0] == 0x30 && it[2..] == [2, 1, index])
            .unwrap()
    };
    assert!((1..=17).map(start).is_sorted());
    for (index, value) in [
        (1, "001190123456"),
        (6, "Kinh"),
        (15, "012345678"),
        (16, "0000000000004217"),
    ] {
        assert_eq!(&dg13[start(index) + 7..start(index + 1)], value.as_bytes());
    }
}

#[test]
fn the_early_check_agrees_with_production() {
    let (mut f, mut rng) = (Fixture::new(), StdRng::seed_from_u64(1));
    f.images.fingers.clear();
    let mut refused = 0;
    for issued in [date!(2024 - 06 - 30), date!(2024 - 07 - 01)].repeat(25) {
        let (mut data, mut options) = (CardData { issued, ..person() }, ProduceOptions::default());
        let texts = [
            &mut data.surname,
            &mut data.residence,
            &mut data.native_place,
            &mut data.features,
            &mut options.birth_registration_place,
        ];
        *texts[rng.random_range(0..5)] =
            ["１", "Ж", "W", "ị", "-"][rng.random_range(0..5)].repeat(rng.random_range(1..1_100));
        let early = check_printable(&data, &options).err();
        let late = f.produce_with(&data, &options).err();
        assert_eq!(format!("{early:?}"), format!("{late:?}"));
        refused += usize::from(early.is_some());
    }
    assert!((10..40).contains(&refused));
}

#[test]
#[ignore = "needs Poppler"]
fn interop_printed_fields_follow_the_law_of_the_issue_date() {
    let (f, mut options) = (Fixture::new(), ProduceOptions::default());
    options.birth_registration_place = "Xã Khai Sinh".into();
    let old = ["CÔNG DÂN", "Quê quán", "Nốt ruồi", "Cục Cảnh sát"];
    let new = ["Nơi cư trú", "Xã Khai Sinh", "Ngày hết hạn", "BỘ CÔNG AN"];
    for (issued, present, absent) in [
        (date!(2024 - 06 - 30), old, new),
        (date!(2024 - 07 - 01), new, old),
    ] {
        let package = f.produce_with(&CardData { issued, ..person() }, &options);
        f.write("card.pdf", package.unwrap().file("card.pdf").unwrap());
        let printed = f.run("pdftotext card.pdf -").unwrap();
        assert!(printed.contains("CỘNG HÒA XÃ HỘI CHỦ NGHĨA VIỆT NAM"));
        assert!(present.iter().all(|it| printed.contains(it)), "{printed}");
        assert!(!absent.iter().any(|it| printed.contains(it)), "{printed}");
    }
}
