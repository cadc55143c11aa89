//! Signs drill reports and verifies their signatures.
//!
//! Beside each file stands `<file>.sig`, an ECDSA signature over SHA-256 (FIPS 186-5, in DER) by the operator's key, and `operator.pem`, its
//! certificate. Nothing of this project is needed to check them:
//!
//! ```text
//! openssl x509 -in operator.pem -pubkey -noout > operator.pub
//! openssl dgst -sha256 -verify operator.pub -signature report.json.sig report.json
//! openssl verify -CAfile operator-ca.pem operator.pem
//! ```

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_wire::identity::{Identity, Subject};
use rcgen::{KeyPair, SigningKey as _};
use rustls_pki_types::{CertificateDer, UnixTime};
use time::OffsetDateTime;
use webpki::{EndEntityCert, KeyUsage, anchor_from_trusted_cert};

const SIGNER: &str = "operator.pem";

/// Why a report could not be signed, or is no evidence.
#[derive(Debug, thiserror::Error)]
pub enum EvidenceError {
    #[error("cannot use {path}")]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("{path} contains no signing key")]
    Key {
        path: PathBuf,
        #[source]
        source: rcgen::Error,
    },
    #[error("{path} holds no certificate")]
    Pem { path: PathBuf },
    #[error("{path} was not issued by this operator CA, or was not valid at the time of the drill")]
    Signer {
        path: PathBuf,
        #[source]
        source: webpki::Error,
    },
    #[error("{path} is not the certificate of an operator")]
    NotOperator { path: PathBuf },
    #[error("{path} does not match its signature")]
    Changed { path: PathBuf },
}

/// Signs files of a directory and puts the signer's certificate beside them.
///
/// # Errors
/// [`EvidenceError::File`], [`EvidenceError::Key`].
pub fn sign(
    folder: &Path,
    files: &[&str],
    certificate: &Path,
    key: &Path,
) -> Result<(), EvidenceError> {
    let refused = |source| EvidenceError::Key {
        path: key.to_owned(),
        source,
    };
    let pem = String::from_utf8_lossy(&read(key)?).into_owned();
    let signer = KeyPair::from_pem(&pem).map_err(refused)?;
    for file in files {
        let signature = signer.sign(&read(&folder.join(file))?).map_err(refused)?;
        write(&folder.join(format!("{file}.sig")), &signature)?;
    }
    write(&folder.join(SIGNER), &read(certificate)?)
}

/// Checks that an operator of this authority signed these files as they are now. Returns the operator's name, for instance `operator@central`.
///
/// `at`: when the drill ran; the certificate must have been valid then. A report stays evidence when its signer's certificate ends.
///
/// # Errors
/// [`EvidenceError`]: what speaks against it.
pub fn verify(
    folder: &Path,
    files: &[&str],
    authority: &Path,
    at: OffsetDateTime,
) -> Result<String, EvidenceError> {
    let path = folder.join(SIGNER);
    let signer = |source| EvidenceError::Signer {
        path: path.clone(),
        source,
    };
    let roots = certificates(authority)?;
    let anchors: Result<Vec<_>, _> = roots.iter().map(anchor_from_trusted_cert).collect();
    let chain = certificates(&path)?;
    let leaf = EndEntityCert::try_from(&chain[0]).map_err(signer)?;
    let since_epoch = Duration::from_secs(u64::try_from(at.unix_timestamp()).unwrap_or(0));
    leaf.verify_for_usage(
        webpki::ALL_VERIFICATION_ALGS,
        &anchors.map_err(signer)?,
        &chain[1..],
        UnixTime::since_unix_epoch(since_epoch),
        KeyUsage::client_auth(),
        None,
        None,
    )
    .map_err(signer)?;
    let Ok(Identity {
        subject: Subject::Operator { principal },
        ..
    }) = Identity::of_uris(leaf.valid_uri_names())
    else {
        return Err(EvidenceError::NotOperator { path });
    };
    for file in files {
        let path = folder.join(file);
        let signature = read(&folder.join(format!("{file}.sig")))?;
        let algorithm = webpki::ring::ECDSA_P256_SHA256;
        leaf.verify_signature(algorithm, &read(&path)?, &signature)
            .map_err(|_| EvidenceError::Changed { path })?;
    }
    Ok(principal.as_str().to_owned())
}

/// Returns at least one certificate.
fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, EvidenceError> {
    banyan_io::pem::parse(&read(path)?).map_err(|_| EvidenceError::Pem {
        path: path.to_owned(),
    })
}

fn read(path: &Path) -> Result<Vec<u8>, EvidenceError> {
    fs::read(path).map_err(|source| EvidenceError::File {
        path: path.to_owned(),
        source,
    })
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), EvidenceError> {
    fs::write(path, bytes).map_err(|source| EvidenceError::File {
        path: path.to_owned(),
        source,
    })
}

#[cfg(test)]
mod tests {
    use banyan_topology::Topology;

    use super::*;
    use banyan_pki as pki;

    const FILES: [&str; 2] = ["report.json", "report.html"];

    /// A directory with keys and two files.
    struct Filed {
        folder: tempfile::TempDir,
    }

    impl Filed {
        fn new() -> Filed {
            let folder = tempfile::tempdir().unwrap();
            let topology = Topology::parse(include_str!("../../../cluster/local.toml"));
            pki::create(&pki::Options {
                directory: &folder.path().join("pki"),
                topology: &topology.unwrap().topology,
                valid_days: 1,
            })
            .unwrap();
            for file in FILES {
                fs::write(folder.path().join(file), file).unwrap();
            }
            Filed { folder }
        }

        fn sign(&self, principal: &str) {
            let clients = self.folder.path().join("pki/clients");
            let (certificate, key) = (format!("{principal}.pem"), format!("{principal}.key"));
            let (certificate, key) = (clients.join(certificate), clients.join(key));
            sign(self.folder.path(), &FILES, &certificate, &key).unwrap();
        }

        fn verify(&self, authority: &str, at: OffsetDateTime) -> Result<String, EvidenceError> {
            let authority = self.folder.path().join("pki").join(authority);
            verify(self.folder.path(), &FILES, &authority, at)
        }
    }

    #[test]
    fn a_report_is_evidence_only_as_an_operator_signed_it() {
        let filed = Filed::new();
        let (authority, now) = ("operator-ca.pem", OffsetDateTime::now_utc());
        filed.sign("operator@central");
        assert_eq!(filed.verify(authority, now).unwrap(), "operator@central");

        let other = filed.verify("client-ca.pem", now).unwrap_err();
        assert!(matches!(other, EvidenceError::Signer { .. }), "{other}");
        let later = filed.verify(authority, now + time::Duration::days(3));
        assert!(matches!(later, Err(EvidenceError::Signer { .. })));

        // The centre's own certificate, checked against the authority that did issue it.
        filed.sign("centre@central");
        let centre = filed.verify("client-ca.pem", now).unwrap_err();
        assert!(
            matches!(centre, EvidenceError::NotOperator { .. }),
            "{centre}"
        );

        filed.sign("operator@central");
        fs::write(filed.folder.path().join(FILES[1]), "prettier").unwrap();
        let changed = filed.verify(authority, now).unwrap_err();
        assert!(
            changed
                .to_string()
                .ends_with("report.html does not match its signature")
        );
    }
}
