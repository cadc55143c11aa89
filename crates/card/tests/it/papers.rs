//! The check of scanned documents.

use banyan_card::image::paper::{Format, Refusal, check};
use banyan_card::image::synthetic;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

fn pdf(object: &[u8]) -> Vec<u8> {
    [
        b"%PDF-1.7\n1 0 obj",
        object,
        b"\nendobj\nstartxref\n9\n%%EOF\n",
    ]
    .concat()
}

fn packed(objects: &[u8]) -> Vec<u8> {
    let data = miniz_oxide::deflate::compress_to_vec_zlib(objects, 1);
    pdf(&[
        b"<</Type/ObjStm/Filter/FlateDecode>>stream\r\n",
        &data[..],
        b"\nendstream",
    ]
    .concat())
}

fn samples() -> [(Vec<u8>, Format); 3] {
    let mut png = Vec::new();
    let mut writer = png::Encoder::new(&mut png, 64, 64).write_header().unwrap();
    writer.write_image_data(&[200; 64 * 64]).unwrap();
    writer.finish().unwrap();
    [
        (synthetic::portrait(1), Format::Jpeg),
        (png, Format::Png),
        (packed(b"<</Type/Page>>"), Format::Pdf),
    ]
}

#[test]
fn whole_files_pass_cut_ones_fail_and_damage_never_panics() {
    let mut rng = StdRng::seed_from_u64(1);
    for (file, format) in samples() {
        assert_eq!(check(&file), Ok(format));
        assert_eq!(check(&[&file[..], &[0; 4096]].concat()), Ok(format));
        for _ in 0..500 {
            assert_eq!(
                check(&file[..rng.random_range(8..file.len() - 1)]),
                Err(Refusal::Damaged)
            );
            let mut changed = file.clone();
            changed[rng.random_range(0..file.len().min(700))] = rng.random();
            assert!(check(&changed).ok().is_none_or(|it| it == format));
        }
    }
}

#[test]
fn a_pdf_is_judged_by_its_names_and_not_by_its_text_or_pixels() {
    for (object, expected) in [
        (
            r"<</Type/Page/Title(a (b) \) /JS)>> % /Encrypt",
            Ok(Format::Pdf),
        ),
        (
            "<</Type/Page>>stream\n(/JS /Encrypt\nendstream",
            Ok(Format::Pdf),
        ),
        ("<</Type/Page/AA<</O<</J#53(x)>>>>>>", Err(Refusal::Active)),
        ("<</Type/EmbeddedFile>>", Err(Refusal::Active)),
        ("<</Type/Page/Encrypt 2 0 R>>", Err(Refusal::Encrypted)),
        ("<</Type/Pages>>", Err(Refusal::Damaged)),
    ] {
        for file in [pdf(object.as_bytes()), packed(object.as_bytes())] {
            assert_eq!(check(&file), expected, "{object}");
        }
    }
    let bomb = packed(&[b"/Page", &vec![b' '; 33 << 20][..]].concat());
    assert_eq!(check(&bomb), Err(Refusal::Damaged));
}

#[test]
fn other_files_are_refused() {
    assert_eq!(check(b""), Err(Refusal::Empty));
    for start in [
        &b"<html>"[..],
        b"<svg/>",
        b"II*\0",
        b"PK\x03\x04",
        b"\0\0\0\x18ftypheic",
    ] {
        assert_eq!(
            check(&[start, &pdf(b"/Page")].concat()),
            Err(Refusal::Format)
        );
    }
}
