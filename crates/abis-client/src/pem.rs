//! Reads PEM files, for both ends of a connection.

use std::path::Path;

use rustls::RootCertStore;
use rustls::pki_types::CertificateRevocationListDer;
use rustls::pki_types::pem::PemObject;

use crate::SetupError;

/// Returns the file's items of one type, of which there must be at least one.
pub fn read<T: PemObject>(path: &Path) -> Result<Vec<T>, SetupError> {
    let items = T::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<T>, _>>);
    match items.map_err(SetupError::file(path))? {
        items if items.is_empty() => Err(SetupError::file(path)(
            "it holds no PEM item of the expected type",
        )),
        items => Ok(items),
    }
}

/// Reads CA certificates.
pub fn roots(path: &Path) -> Result<RootCertStore, SetupError> {
    let mut roots = RootCertStore::empty();
    for certificate in read(path)? {
        roots.add(certificate).map_err(SetupError::file(path))?;
    }
    Ok(roots)
}

/// Reads revocation lists. The file may be missing, but not empty: that may be a failed copy.
pub fn crls(path: &Path) -> Result<Vec<CertificateRevocationListDer<'static>>, SetupError> {
    if path.try_exists().map_err(SetupError::file(path))? {
        read(path)
    } else {
        Ok(Vec::new())
    }
}
