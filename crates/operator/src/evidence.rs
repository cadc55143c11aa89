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
use banyan_wire::v1::{DrillRecord, DrillResult};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use rcgen::{KeyPair, SigningKey as _};
use rustls_pki_types::{CertificateDer, UnixTime};
use sha2::{Digest as _, Sha256};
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
    for file in files {
        let signature = signature(&read(&folder.join(file))?, key)?;
        write(&folder.join(format!("{file}.sig")), &signature)?;
    }
    write(&folder.join(SIGNER), &read(certificate)?)
}

/// Signs a message with the key in a file.
///
/// # Errors
/// [`EvidenceError::File`], [`EvidenceError::Key`].
pub fn signature(message: &[u8], key: &Path) -> Result<Vec<u8>, EvidenceError> {
    let signer = KeyPair::from_pem(&String::from_utf8_lossy(&read(key)?));
    let signed = signer.and_then(|it| it.sign(message));
    signed.map_err(|source| EvidenceError::Key {
        path: key.to_owned(),
        source,
    })
}

/// A file's SHA-256 in hexadecimal.
///
/// # Errors
/// [`EvidenceError::File`].
pub fn sha256(file: &Path) -> Result<String, EvidenceError> {
    Ok(hex::encode(Sha256::digest(read(file)?)))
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
    let chain = certificates(&path)?;
    let (leaf, operator) = operator_of(&chain, path, authority, at.unix_timestamp())?;
    for file in files {
        let path = folder.join(file);
        let signature = read(&folder.join(format!("{file}.sig")))?;
        if !has_signed(&leaf, &read(&path)?, &signature) {
            return Err(EvidenceError::Changed { path });
        }
    }
    Ok(operator)
}

/// Checks that the record's operator signed its statement for this cluster, and that the record
/// says what the statement does.
///
/// # Errors
/// [`EvidenceError`]: what speaks against it.
pub fn verify_record(
    record: &DrillRecord,
    cluster: &str,
    authority: &Path,
) -> Result<(), EvidenceError> {
    let decode = |text: &String| BASE64_STANDARD.decode(text).unwrap_or_default();
    let chain = Vec::from_iter(record.certificates.iter().map(|it| decode(it).into()));
    let name = "the signer's certificate".into();
    let (leaf, operator) = operator_of(&chain, name, authority, record.ended_ms / 1000)?;
    let agrees = DrillResult::parse(&record.statement).is_some_and(|it| {
        it.cluster == cluster && it.scenario == record.scenario && it.outcome() == record.outcome()
    });
    let is_signed = has_signed(
        &leaf,
        record.statement.as_bytes(),
        &decode(&record.signature),
    );
    match is_signed && agrees && operator == record.operator {
        true => Ok(()),
        false => Err(EvidenceError::Changed {
            path: "the result".into(),
        }),
    }
}

fn has_signed(leaf: &EndEntityCert<'_>, message: &[u8], signature: &[u8]) -> bool {
    let mut algorithms = webpki::ALL_VERIFICATION_ALGS.iter();
    algorithms.any(|it| leaf.verify_signature(*it, message, signature).is_ok())
}

/// The first certificate of a chain and its operator's name, if it was valid at `seconds`.
fn operator_of<'a>(
    chain: &'a [CertificateDer<'a>],
    path: PathBuf,
    authority: &Path,
    seconds: i64,
) -> Result<(EndEntityCert<'a>, String), EvidenceError> {
    let Some((first, intermediates)) = chain.split_first() else {
        return Err(EvidenceError::Pem { path });
    };
    let signer = |source| EvidenceError::Signer {
        path: path.clone(),
        source,
    };
    let roots = certificates(authority)?;
    let anchors: Result<Vec<_>, _> = roots.iter().map(anchor_from_trusted_cert).collect();
    let leaf = EndEntityCert::try_from(first).map_err(signer)?;
    let since_epoch = Duration::from_secs(u64::try_from(seconds).unwrap_or(0));
    leaf.verify_for_usage(
        webpki::ALL_VERIFICATION_ALGS,
        &anchors.map_err(signer)?,
        intermediates,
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
    Ok((leaf, principal.as_str().to_owned()))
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
    fn a_record_is_evidence_only_if_it_says_what_was_signed() {
        let filed = Filed::new();
        let pki = filed.folder.path().join("pki");
        let statement = r#"{"cluster":"c","scenario":"site-down","passed":false}"#;
        let signed = signature(
            statement.as_bytes(),
            &pki.join("clients/operator@central.key"),
        );
        let chain = certificates(&pki.join("clients/operator@central.pem")).unwrap();
        let record = DrillRecord {
            scenario: "site-down".into(),
            outcome: banyan_wire::v1::DrillOutcome::Failed.into(),
            operator: "operator@central".into(),
            ended_ms: OffsetDateTime::now_utc().unix_timestamp() * 1000,
            statement: statement.into(),
            signature: BASE64_STANDARD.encode(signed.unwrap()),
            certificates: chain.iter().map(|it| BASE64_STANDARD.encode(it)).collect(),
            ..Default::default()
        };
        let authority = pki.join("operator-ca.pem");
        verify_record(&record, "c", &authority).unwrap();
        verify_record(&record, "other", &authority).unwrap_err();
        verify_record(&record, "c", &pki.join("client-ca.pem")).unwrap_err();
        let mut prettier = record;
        prettier.set_outcome(banyan_wire::v1::DrillOutcome::Passed);
        verify_record(&prettier, "c", &authority).unwrap_err();
        prettier.statement = statement.replace("false", "true");
        verify_record(&prettier, "c", &authority).unwrap_err();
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
