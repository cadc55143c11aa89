//! The MRZ, and scans of it and of the QR code.

use banyan_card::{CardData, PartialDate, SERIAL_MAX, Sex, scan};
use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};

use crate::fixture::{Fixture, person, text};

/// Returns the zones of cards with difficult names, each with its expected last line.
fn transliterated(f: &Fixture) -> [(String, &'static str); 4] {
    [
        ("Nguyễn", "Thị Đỗ Quyên", "NGUYEN<<THI<DO<QUYEN<<<<<<<<<<"),
        ("", "H'Mẫu", "HMAU<<<<<<<<<<<<<<<<<<<<<<<<<<"),
        (
            "Tôn Nữ",
            "Hoàng Thương Nguyệt Phương Anh",
            "TON<NU<<HOANG<THUONG<NGU<P<ANH",
        ),
        (&"Lê ".repeat(12), "An", "LE<LE<LE<LE<LE<LE<LE<LE<LEL<<A"),
    ]
    .map(|(surname, given, line)| {
        let data = CardData {
            surname: surname.into(),
            given_names: given.into(),
            expires: None,
            sex: Sex::Unspecified,
            ..person()
        };
        (text(&f.produce(&data).unwrap(), "mrz.txt").to_owned(), line)
    })
}

#[test]
fn names_are_transliterated_and_truncated() {
    for (mrz, line) in transliterated(&Fixture::new()) {
        assert_eq!(mrz.lines().last(), Some(line));
    }
}

#[test]
#[ignore = "needs the Python package mrz"]
fn interop_python_mrz_accepts_transliterated_names_and_rejects_an_altered_date() {
    let f = Fixture::new();
    let check = |mrz: &str| {
        f.write("mrz.txt", mrz.trim());
        let script = "python3 -c 'from mrz.checker.td1 import TD1CodeChecker as check; \
            print(bool(check(open(0).read())))' <mrz.txt";
        f.run(script).unwrap() == "True\n"
    };
    for (mrz, _) in transliterated(&f) {
        assert!(check(&mrz), "{mrz}");
        assert!(!check(&mrz.replace("900308", "900309")));
    }
}

#[test]
fn random_scans_round_trip_and_a_damaged_mrz_never_names_another_card() {
    let (mut f, mut rng) = (Fixture::new(), StdRng::seed_from_u64(1));
    f.images.fingers.clear();
    for _ in 0..10 {
        let data = CardData {
            pin: format!("{:012}", rng.random_range(0..10_u64.pow(12))),
            serial: rng.random_range(0..=SERIAL_MAX),
            birth: PartialDate {
                year: rng.random_range(1900..2020),
                month: None,
                day: None,
            },
            residence: "a|01012020|SN:00000000001".into(),
            ..person()
        };
        let package = f.produce(&data).unwrap();
        let expected = Ok(scan::Scan {
            pin: data.pin,
            serial: Some(data.serial),
            holder: None,
        });
        let (mrz, qr) = (text(&package, "mrz.txt"), text(&package, "qr.txt"));
        assert_eq!(&mrz[33..37], "<<<<");
        assert_eq!(
            scan::parse(&format!("\u{feff} {qr}|extra"))
                .map(|it| scan::Scan { holder: None, ..it }),
            expected
        );
        for separator in ["", " ", "\r", "\r\n", "\t\n"] {
            assert_eq!(
                scan::parse(&mrz.to_lowercase().replace('\n', separator)),
                expected
            );
        }
        for _ in 0..500 {
            let (mut damaged, at) = (mrz.to_owned(), rng.random_range(0..mrz.len()));
            damaged.replace_range(
                at..=at,
                ["", "0", "7", "A", "<", "|", "ễ"].choose(&mut rng).unwrap(),
            );
            let result = scan::parse(&damaged);
            assert!(result.is_err() || result == expected, "{damaged}");
        }
    }
}

#[test]
fn an_mrz_belongs_only_to_the_data_that_it_was_printed_for() {
    let package = Fixture::new().produce(&person()).unwrap();
    let mrz = text(&package, "mrz.txt");
    assert!(scan::is_mrz_of(&mrz.to_lowercase(), &person()));
    let other = CardData {
        given_names: "Khác".into(),
        ..person()
    };
    assert!(!scan::is_mrz_of(mrz, &other));
}

#[test]
fn serial_is_optional_but_never_partial() {
    let qr = "001090123456||Lê Văn Mẫu|01011990|Nam|Xã Ví Dụ|01012022";
    let mrz = "IDVNM0901234562001090123456<<3 9001011M3001019VNM<<<<<<<<<<<4 \
        NGUYEN<<VAN<A<<<<<<<<<<<<<<<<<";
    assert_eq!(
        [qr, mrz].map(|text| scan::parse(text).unwrap().serial),
        [None; 2]
    );
    assert!(scan::parse(&format!("{qr}|SN:00042")).is_err());
}

#[test]
fn official_and_earlier_qr_codes_scan() {
    let qr = "001190123456||Lê  Thị Mẫu|00001990|Nữ|Xã Ví Dụ|01012022";
    for (rest, serial) in [
        ("", None),
        ("||||", None),
        ("|001190654321|Lê Văn Cha|Vi Thị Mẹ|", None),
        ("|SN:00000000101", Some(101)),
        ("|||||SN:00000000102", Some(102)),
    ] {
        let scan = scan::parse(&format!("{qr}{rest}\r\n")).unwrap();
        let holder = scan.holder.unwrap();
        assert_eq!(
            (scan.serial, &*holder.name, holder.sex),
            (serial, "Lê Thị Mẫu", Some(Sex::Female))
        );
        assert_eq!(
            (holder.birth.unwrap().year, holder.issued.year()),
            (1990, 2022)
        );
    }
    assert_eq!(
        scan::parse(&qr.replace("01012022", "30022022")),
        Err(scan::ScanError::Field("issue date"))
    );
    let package = Fixture::new().produce(&person()).unwrap();
    assert!(text(&package, "qr.txt").ends_with("|29022024|||||SN:00000004217\n"));
}
