//! The contents of the certificate directory, read once so that they can be compared and parsed.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::{fmt, fs};

use banyan_consensus::PeerTls;
use banyan_io::blocking::Resource;
use banyan_io::pem::{self, Fault};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer};

use crate::config::TlsFiles;
use crate::edge::tls::TlsError;

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct PemFiles {
    pub(crate) paths: TlsFiles,
    contents: BTreeMap<PathBuf, Result<Vec<u8>, ErrorKind>>,
}

impl fmt::Debug for PemFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The contents include private keys.
        self.paths.fmt(f)
    }
}

impl PemFiles {
    /// Where a running node calls [`PemFiles::read`].
    pub(crate) fn resource(paths: &TlsFiles) -> Resource {
        Resource::new(format!("certificates in {}", paths.dir().display()), 2)
    }

    /// An unreadable file is reported when it is used. Blocks.
    #[expect(
        clippy::disallowed_methods,
        reason = "runs at the start, or on a `Resource`"
    )]
    pub(crate) fn read(paths: &TlsFiles) -> Self {
        let contents = [
            paths.peer_certificate(),
            paths.peer_key(),
            paths.peer_ca(),
            paths.server_certificate(),
            paths.server_key(),
            &paths.server_ca(),
            paths.client_ca(),
            paths.operator_ca(),
            &paths.crl(),
        ]
        .map(|path| {
            (
                path.to_owned(),
                fs::read(path).map_err(|error| error.kind()),
            )
        });
        Self {
            paths: paths.clone(),
            contents: contents.into(),
        }
    }

    /// Returns these files with the revocation lists of `newer`.
    pub(super) fn with_crls_of(&self, newer: &Self) -> Self {
        let (mut files, path) = (self.clone(), self.paths.crl());
        let crls = newer.bytes(&path).map(<[u8]>::to_vec);
        files.contents.insert(path, crls);
        files
    }

    pub(super) fn without_crls(&self) -> Self {
        let mut files = self.clone();
        files.contents.remove(&self.paths.crl());
        files
    }

    pub(crate) fn certificates(
        &self,
        path: &Path,
    ) -> Result<Vec<CertificateDer<'static>>, TlsError> {
        self.parse("certificates", path)
            .map_err(|error| match error {
                TlsError::Unreadable {
                    path,
                    source: Fault::NoItem,
                    ..
                } => TlsError::Empty { path },
                other => other,
            })
    }

    pub(crate) fn key(&self, path: &Path) -> Result<PrivateKeyDer<'static>, TlsError> {
        Ok(self.parse("a private key", path)?.swap_remove(0))
    }

    /// The file is optional, but an empty one is an error: it may be a failed copy.
    pub(crate) fn crls(&self) -> Result<Vec<CertificateRevocationListDer<'static>>, TlsError> {
        let path = self.paths.crl();
        match self.bytes(&path) {
            Err(ErrorKind::NotFound) => Ok(Vec::new()),
            _ => self.parse("revocation lists", &path),
        }
    }

    pub(crate) fn peer_tls(&self) -> Result<PeerTls, TlsError> {
        let paths = &self.paths;
        // Parsed here first, so that an error names its file.
        self.certificates(paths.peer_ca())?;
        self.certificates(paths.peer_certificate())?;
        self.key(paths.peer_key())?;
        self.crls()?;
        let bytes = |path: &Path| {
            let text = pem::normalised(self.bytes(path).unwrap_or_default());
            text.unwrap_or_default().into_bytes()
        };
        Ok(PeerTls {
            authority_pem: [bytes(paths.peer_ca()), bytes(&paths.crl())].join(&b'\n'),
            certificate_pem: bytes(paths.peer_certificate()),
            key_pem: bytes(paths.peer_key()),
        })
    }

    fn bytes(&self, path: &Path) -> Result<&[u8], ErrorKind> {
        let content = self.contents.get(path).ok_or(ErrorKind::NotFound)?;
        content.as_deref().map_err(|kind| *kind)
    }

    /// Returns at least one item.
    fn parse<T: PemObject>(&self, what: &'static str, path: &Path) -> Result<Vec<T>, TlsError> {
        let unreadable = |source| TlsError::Unreadable {
            what,
            path: path.to_owned(),
            source,
        };
        let bytes = self
            .bytes(path)
            .map_err(|kind| unreadable(Fault::Io(kind.into())))?;
        pem::parse(bytes).map_err(unreadable)
    }
}
