//! Packages as pymrtd reads them. `PYMRTD_DIR` names a checkout, since it has no published package.

use banyan_card::*;
use time::macros::date;

use crate::chains::chain;
use crate::fixture::{Fixture, person, variable};

/// Has pymrtd check a card, and returns what it read.
fn read(f: &Fixture, data: &CardData, options: &ProduceOptions) -> String {
    let package = f.produce_with(data, options).unwrap();
    package.write(f.path("card")).unwrap();
    f.run(
        "[ ! -e card/chip-keys.p7m ] ||
            openssl cms -decrypt -inform DER -in card/chip-keys.p7m -inkey printer.key -out secrets
        PYTHONPATH=$PYMRTD_DIR/src:$PYTHONPATH python3 -B reader.py card csca.pem secrets
        rm -r card",
    )
    .unwrap()
}

/// Without a second try, about three of these signatures would be unreadable for pymrtd.
#[test]
#[ignore = "slow"]
fn the_halves_of_an_ecdsa_signature_have_similar_lengths() {
    let f = Fixture::new();
    for _ in 0..1_500 {
        authority::issue_signer(f.path(""), "ds", None).unwrap();
        let (_, pem) = x509_parser::pem::parse_x509_pem(&f.read("ds.pem")).unwrap();
        let signature = pem.parse_x509().unwrap().signature_value.data;
        let r = signature[3];
        assert!(r.abs_diff(signature[5 + usize::from(r)]) < 2);
        for name in ["ds.pem", "ds.key"] {
            std::fs::remove_file(f.path(name)).unwrap();
        }
    }
}

#[test]
#[ignore = "needs OpenSSL and PYMRTD_DIR"]
fn interop_pymrtd_accepts_the_chain_and_every_data_group() {
    let checkout = variable("PYMRTD_DIR").unwrap_or_default();
    let is_checkout = std::path::Path::new(&checkout).join("src/pymrtd").is_dir();
    assert!(is_checkout, "PYMRTD_DIR must name a checkout of pymrtd");
    let (mut f, mut options) = (Fixture::new(), ProduceOptions::default());
    f.write("reader.py", include_str!("../pymrtd_reader.py"));
    let holder = "190123456 NGUYEN, THI DO QUYEN";
    let infant = CardData {
        birth: date!(2023 - 03 - 08).into(),
        ..person()
    };
    assert_eq!(
        read(&f, &infant, &options),
        format!("{holder} 2023-03-08 2030-03-08 [1, 3, 13]\n")
    );

    authority::issue_printer(f.path("")).unwrap();
    options.printer = Some(PrinterKey::from_file(f.path("printer.pem")).unwrap());
    let adult = format!("{holder} 1990-03-08 2030-03-08 [1, 2, 3, 13, 14, 15]\n");
    assert_eq!(read(&f, &person(), &options), adult);
    // The CSCA uses RSA, because pymrtd would reject a few of OpenSSL's ECDSA signatures.
    for (signer, signature) in [
        ("P-384", "-sha384"),
        ("brainpoolP256r1", "-sha256"),
        ("rsa:3072", "-sha256"),
        ("rsa:2048", "-sigopt rsa_padding_mode:pss"),
    ] {
        chain(&f, "rsa:2048", signer, signature);
        // pymrtd excludes the first second of a certificate's validity.
        options.signed_at = Some(time::OffsetDateTime::now_utc() + time::Duration::SECOND);
        f.signer = Signer::from_key_file(f.path("ds.pem"), f.path("ds.key")).unwrap();
        assert_eq!(read(&f, &person(), &options), adult, "{signer} {signature}");
    }
}
