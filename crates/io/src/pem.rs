//! Reads certificates, keys and revocation lists in PEM form. Reading a file blocks.

use std::fmt::Display;
use std::path::Path;

use rustls::RootCertStore;
use rustls::pki_types::CertificateRevocationListDer;
use rustls::pki_types::pem::{Error, PemObject};

/// A PEM file is unreadable, is malformed or lacks the expected item.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct FileError(String);

fn unusable(path: &Path, cause: impl Display) -> FileError {
    FileError(format!("cannot use {}: {cause}", path.display()))
}

/// Returns the items of one type, of which there must be at least one.
pub fn parse<T: PemObject>(bytes: &[u8]) -> Result<Vec<T>, Error> {
    let items = T::pem_slice_iter(bytes).collect::<Result<Vec<T>, _>>()?;
    if items.is_empty() {
        return Err(Error::NoItemsFound);
    }
    Ok(items)
}

/// Like [`parse`], for a file. It may start with a byte-order mark.
pub fn read<T: PemObject>(path: &Path) -> Result<Vec<T>, FileError> {
    load(path, "it holds no PEM item of the expected type")
}

fn load<T: PemObject>(path: &Path, if_empty: &str) -> Result<Vec<T>, FileError> {
    let bytes = std::fs::read(path).map_err(|error| unusable(path, error))?;
    let text = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes);
    parse(text).map_err(|error| match error {
        Error::NoItemsFound => unusable(path, if_empty),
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
