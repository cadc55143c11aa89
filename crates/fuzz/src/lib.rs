//! Fuzz targets. `make fuzz` runs them; `inputs/NAME` holds the seeds and past findings of each.

use banyan_import::forms::{Collection, Format, Reader, Row};
use banyan_wire::confirmation::Claim;
use banyan_wire::v1::{self, call::Method};
use prost::Message as _;

/// Parses bytes, and returns whether they were valid. It must not panic.
pub type Target = fn(&[u8]) -> bool;

/// Every target, by name.
pub const TARGETS: [(&str, Target); 7] = [
    ("wsq", |bytes| {
        banyan_fingerprint::wsq::decode(bytes).is_ok()
    }),
    ("mrz", |bytes| !bytes.contains(&b'|') && scan(bytes)),
    ("qr", |bytes| bytes.contains(&b'|') && scan(bytes)),
    ("confirmation", confirmation),
    ("table", table),
    ("xml", xml),
    ("protobuf", protobuf),
];

fn scan(bytes: &[u8]) -> bool {
    let scan = banyan_card::scan::parse(&String::from_utf8_lossy(bytes));
    scan.inspect(|it| assert!(it.pin.len() == 12 && it.pin.bytes().all(|it| it.is_ascii_digit())))
        .is_ok()
}

fn confirmation(bytes: &[u8]) -> bool {
    let Some((claim, signature)) = Claim::decode(&String::from_utf8_lossy(bytes)) else {
        return false;
    };
    assert!(Claim::decode(&claim.encode(&signature)) == Some((claim, signature)));
    true
}

fn table(bytes: &[u8]) -> bool {
    // Workbooks are read in a child process, which may crash.
    if bytes.starts_with(b"PK") || bytes.starts_with(b"\xd0\xcf") {
        return false;
    }
    let reforms = banyan_import::reforms::read(bytes, &Default::default()).is_ok();
    forms(bytes, Format::Csv) | forms(bytes, Format::JsonLines) | reforms
}

fn xml(bytes: &[u8]) -> bool {
    let request = banyan_qcvn::soap::Request::parse(bytes).map_err(|fault| {
        assert!(banyan_qcvn::xml::parse(fault.to_xml().as_bytes()).is_ok());
    });
    let forms = Collection::open(bytes, &Default::default(), "C06", "1");
    request.is_ok() | forms.is_ok_and(has_valid)
}

fn forms(bytes: &[u8], format: Format) -> bool {
    Reader::open(bytes, format, &Default::default(), &|| false).is_ok_and(has_valid)
}

fn has_valid(rows: impl Iterator<Item = std::io::Result<Row>>) -> bool {
    rows.map_while(Result::ok)
        .filter(|row| row.content.is_ok())
        .count()
        > 0
}

/// A command that is accepted must also be read back from the log.
fn protobuf(bytes: &[u8]) -> bool {
    if banyan_wire::bounded::check::<v1::Call>(bytes).is_err() {
        return false;
    }
    let Ok(v1::Call {
        method: Some(Method::Submit(request)),
        ..
    }) = v1::Call::decode(bytes)
    else {
        return false;
    };
    let Ok(parsed) = banyan_wire::command::command_from_wire(&request.command.unwrap_or_default())
    else {
        return false;
    };
    let logged = banyan_wire::command::command_to_wire(&parsed.0, &parsed.1);
    assert!(banyan_wire::command::command_from_wire(&logged) == Ok(parsed));
    true
}

#[cfg(test)]
mod tests {
    use std::fs;

    /// Files named `valid-*` must parse. No file may cause a panic.
    #[test]
    fn seeds_parse_and_past_findings_stay_fixed() {
        for (name, target) in super::TARGETS {
            let mut valid = 0;
            for file in
                fs::read_dir(format!("{}/inputs/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
            {
                let file = file.unwrap();
                let is_seed = file.file_name().to_string_lossy().starts_with("valid-");
                assert!(
                    target(&fs::read(file.path()).unwrap()) || !is_seed,
                    "{file:?}"
                );
                valid += usize::from(is_seed);
            }
            assert!(valid > 0, "{name}");
        }
    }
}
