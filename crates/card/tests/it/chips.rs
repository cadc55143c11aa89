//! Chip keys and their hand-over to the printer.

use banyan_card::*;

use crate::fixture::{Fixture, person};

const FILES: [&str; 4] = ["EF.DG14", "EF.DG15", "chip-keys.p7m", "EF.CardAccess"];

fn issue(f: &Fixture, name: &str, printer: &str) -> Package {
    let options = ProduceOptions {
        printer: Some(PrinterKey::from_file(f.path(printer)).unwrap()),
        ..ProduceOptions::default()
    };
    let package = f.produce_with(&person(), &options).unwrap();
    package.write(f.path(name)).unwrap();
    f.verify(name).unwrap();
    package
}

#[test]
fn chip_files_are_unique_and_signed() {
    let f = Fixture::new();
    for unsuitable in ["one.pem", "one.key"] {
        assert!(PrinterKey::from_file(f.path(unsuitable)).is_err());
    }
    authority::issue_printer(f.path("")).unwrap();
    let [first, second] = ["a", "b"].map(|name| issue(&f, name, "printer.pem"));
    assert!(
        FILES[..3]
            .iter()
            .all(|name| first.file(name) != second.file(name))
    );
    f.issue("plain", &person());
    for name in FILES {
        let refused = |card| assert!(f.verify(card).unwrap_err().to_string().contains(name));
        let [own, added] = ["a", "plain"].map(|card| format!("{card}/{name}"));
        std::fs::rename(f.path(&own), f.path(&added)).unwrap();
        refused("a");
        refused("plain");
        f.write(&own, "altered");
        refused("a");
        std::fs::rename(f.path(&added), f.path(&own)).unwrap();
    }
}

#[test]
#[ignore = "needs OpenSSL, Poppler, asn1crypto and python-ecdsa"]
fn interop_printer_opens_the_keys_and_a_reader_accepts_the_chip() {
    let f = Fixture::new();
    f.write("reader.py", include_str!("../reader.py"));
    for kind in [
        "ec -pkeyopt group:P-256",
        "ec -pkeyopt group:P-384",
        "rsa:2048",
    ] {
        f.run(&format!(
            "openssl req -x509 -nodes -newkey {kind} -subj /CN=Printer -keyout p.key -out p.pem
            openssl pkey -in p.key -pubout -out p.pub"
        ))
        .unwrap();
        for printer in ["p.pem", "p.pub"] {
            issue(&f, "card", printer);
            let decrypt = "openssl cms -decrypt -inform DER -in card/chip-keys.p7m -inkey";
            assert!(f.run(&format!("{decrypt} one.key")).is_err());
            let secrets = f.run(&format!("{decrypt} p.key")).unwrap();
            f.run(&format!("{decrypt} p.key -recip p.pem -out secrets"))
                .unwrap();
            assert!(
                f.run("pdftotext card/card.pdf -")
                    .unwrap()
                    .contains(&secrets[5..11])
            );
            f.run("python3 reader.py card csca.pem secrets; rm -r card")
                .unwrap();
        }
    }
}
