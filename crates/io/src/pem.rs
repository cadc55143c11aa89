//! Reads certificates, keys and revocation lists in PEM form. Reading a file blocks.

use std::fmt::Display;
use std::path::Path;

use rustls::RootCertStore;
pub use rustls::pki_types::CertificateDer;
use rustls::pki_types::CertificateRevocationListDer;
use rustls::pki_types::pem::PemObject;

const BEGIN: &str = "-----BEGIN ";
const END: &str = "-----END ";

/// A PEM file is unreadable, is malformed or lacks the expected item.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct FileError(String);

fn unusable(path: &Path, cause: impl Display) -> FileError {
    FileError(format!("cannot use {}: {cause}", path.display()))
}

/// Why the bytes of a file are not usable PEM.
#[derive(Debug, thiserror::Error)]
pub enum Fault {
    /// The file cannot be read.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// No item has the wanted type.
    #[error("it holds no PEM item of the expected type")]
    NoItem,
    /// Some or all of it is not text.
    #[error("it holds binary data, such as DER or UTF-16; convert it to PEM text")]
    Binary,
    /// Its BEGIN and END lines do not pair up.
    #[error("an item lacks its BEGIN or END line; the file may be truncated")]
    Incomplete,
    /// The base64 or a boundary line is damaged.
    #[error("an item is damaged")]
    Damaged,
}

/// Puts each BEGIN at the start of a line, where a reader looks for it. In files that were joined,
/// it can follow a byte-order mark or the previous END. Refuses what a reader would skip unnoticed.
pub fn normalised(bytes: &[u8]) -> Result<String, Fault> {
    let text = String::from_utf8_lossy(bytes);
    let text = text.trim_end_matches('\0');
    if text.contains(|it| it < '\t') {
        return Err(Fault::Binary);
    }
    let mut parts = text.split(BEGIN).map(|part| part.matches(END).count());
    if parts.next() != Some(0) || parts.any(|ends| ends != 1) {
        return Err(Fault::Incomplete);
    }
    Ok(text.replace(BEGIN, &format!("\n{BEGIN}")))
}

/// Returns the items of one type, of which there must be at least one.
pub fn parse<T: PemObject>(bytes: &[u8]) -> Result<Vec<T>, Fault> {
    let text = normalised(bytes)?;
    let items: Result<Vec<T>, _> = T::pem_slice_iter(text.as_bytes()).collect();
    let items = items.map_err(|_| Fault::Damaged)?;
    if items.is_empty() {
        return Err(Fault::NoItem);
    }
    Ok(items)
}

/// Like [`parse`], for a file.
pub fn read<T: PemObject>(path: &Path) -> Result<Vec<T>, FileError> {
    load(path, "it holds no PEM item of the expected type")
}

fn load<T: PemObject>(path: &Path, if_empty: &str) -> Result<Vec<T>, FileError> {
    let bytes = std::fs::read(path).map_err(|error| unusable(path, error))?;
    parse(&bytes).map_err(|error| match error {
        Fault::NoItem => unusable(path, if_empty),
        error => unusable(path, error),
    })
}

/// Reads CA certificates.
pub fn roots(path: &Path) -> Result<RootCertStore, FileError> {
    let mut roots = RootCertStore::empty();
    for certificate in load(path, "it has no PEM certificate")? {
        roots
            .add(certificate)
            .map_err(|error| unusable(path, error))?;
    }
    Ok(roots)
}

/// Reads revocation lists. The file may be missing, but not empty: that may be a failed copy.
pub fn crls(path: &Path) -> Result<Vec<CertificateRevocationListDer<'static>>, FileError> {
    if path.try_exists().map_err(|error| unusable(path, error))? {
        read(path)
    } else {
        Ok(Vec::new())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIST: &str = "-----BEGIN X509 CRL-----\nMAMCAQE=\n-----END X509 CRL-----";

    fn count(text: &str) -> Result<usize, Fault> {
        parse::<CertificateRevocationListDer<'_>>(text.as_bytes()).map(|it| it.len())
    }

    #[test]
    fn joined_files_lose_no_item() {
        for before in ["", "\u{feff}", "Issuer: CN=a\n"] {
            for (newline, after) in [("\n", ""), ("\n", "\n"), ("\r\n", "\r\n")] {
                let file = format!("{before}{}{after}", LIST.replace('\n', newline));
                assert_eq!(count(&file.repeat(3)).unwrap(), 3, "{file:?}");
            }
        }
    }

    #[test]
    fn a_part_that_cannot_be_read_refuses_the_file() {
        let after = |rest: &str| count(&format!("{LIST}\n{rest}"));
        assert!(matches!(after("0\u{3}\u{2}\u{1}\u{1}"), Err(Fault::Binary)));
        assert!(matches!(after("-\0-\0-\0"), Err(Fault::Binary)));
        assert!(matches!(after(&LIST[25..]), Err(Fault::Incomplete)));
        assert!(matches!(after(&LIST[..30]), Err(Fault::Incomplete)));
        assert!(matches!(
            after(&LIST.replace("MAM", "M!M")),
            Err(Fault::Damaged)
        ));
    }
}
