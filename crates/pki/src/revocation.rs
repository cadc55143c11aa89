//! The certificate revocation lists (CRLs) of a PKI directory.

use std::path::{Path, PathBuf};

use banyan_document::{KEY_SET_FILE, KeySet};
use banyan_io::pem::{self, CertificateDer};
use banyan_io::revocation::{CertificateId, on_hold, permanent};
use banyan_wire::v1::{Revocations, RevokedCertificate, RevokedDocumentKey};
use rcgen::{CertificateRevocationListParams, KeyIdMethod, RevokedCertParams, SerialNumber};
use time::OffsetDateTime;
use x509_parser::pem::parse_x509_pem;
use x509_parser::{parse_x509_certificate, parse_x509_crl};

use crate::certificate::{authority_of, damaged};
use crate::{AUTHORITY_DAYS, Authority, Certificate, PkiError, Validity, files, node_directory};

/// The file that nodes read: the CRLs of all CAs.
pub(crate) const BUNDLE: &str = "crl.pem";
const AUTHORITIES: [&str; 4] = ["peer", "server", "client", "operator"];

pub(crate) fn is_revoked(directory: &Path, certificate: &Certificate) -> Result<bool, PkiError> {
    let entries = entries(directory, authority_of(certificate.identity.as_ref()))?;
    Ok(entries
        .iter()
        .any(|entry| entry.serial_number == certificate.serial))
}

/// What a directory's files revoke.
#[derive(Debug, Default)]
pub struct Revoked {
    /// What can be revoked for good.
    pub permanent: Revocations,
    /// The number of certificates that are only on hold.
    pub on_hold: usize,
    /// The issuers of lists that were left out, because no `*-ca.pem` can verify them.
    pub unknown_issuers: Vec<String>,
}

/// The certificates in the directory's `*-ca.pem` files.
fn authorities(directory: &Path) -> Result<Vec<CertificateDer<'static>>, PkiError> {
    let mut all = Vec::new();
    for name in files::list(directory)?
        .iter()
        .filter(|it| it.ends_with("-ca.pem"))
    {
        all.extend(pem::read(&directory.join(name))?);
    }
    Ok(all)
}

/// What the directory's files revoke, and `further` certificates.
pub(crate) fn revocations(directory: &Path, further: &[Certificate]) -> Result<Revoked, PkiError> {
    let (bundle, key_set) = (directory.join(BUNDLE), directory.join(KEY_SET_FILE));
    let (authorities, mut found, mut lists) =
        (authorities(directory)?, Revoked::default(), Vec::new());
    for der in pem::crls(&bundle)? {
        let (_, list) =
            parse_x509_crl(&der).map_err(|_| damaged(&bundle)("a list is malformed"))?;
        let issuer = list.issuer();
        let parsed = authorities.iter().flat_map(|it| parse_x509_certificate(it));
        let named = Vec::from_iter(
            parsed
                .map(|(_, ca)| ca)
                .filter(|ca| ca.subject().as_raw() == issuer.as_raw()),
        );
        if named.is_empty() {
            found.unknown_issuers.push(issuer.to_string());
        } else if named
            .iter()
            .any(|ca| list.verify_signature(ca.public_key()).is_ok())
        {
            lists.push(der.clone());
        } else {
            let cause = format!("the list of `{issuer}` is not signed by the CA of that name");
            return Err(damaged(&bundle)(cause));
        }
    }
    let (listed, all) = (permanent(&lists), &mut found.permanent);
    found.on_hold = on_hold(&lists).len();
    let ids = listed.iter().chain(further.iter().map(|it| &it.id));
    for CertificateId { serial, issuer } in ids.cloned() {
        all.certificates.push(RevokedCertificate { issuer, serial });
    }
    let json = files::read_optional(&key_set)?;
    if !json.is_empty() {
        for (id, seconds) in KeySet::parse(&json)
            .map_err(damaged(&key_set))?
            .revocations()
        {
            all.document_keys.push(RevokedDocumentKey {
                id: id.to_owned(),
                revoked_ms: seconds.saturating_mul(1_000),
            });
        }
    }
    Ok(found)
}

/// Adds the certificates to their CAs' lists and copies the bundle to each node's directory.
/// Repeating an interrupted call completes it.
pub(crate) fn revoke(
    directory: &Path,
    certificates: &[Certificate],
    dry_run: bool,
) -> Result<(), PkiError> {
    let mut lists = Vec::new();
    for authority in AUTHORITIES {
        let issued = |one: &&Certificate| authority_of(one.identity.as_ref()) == authority;
        let revoked: Vec<_> = certificates.iter().filter(issued).collect();
        let pem = if revoked.is_empty() {
            files::read_optional(&list_file(directory, authority))?
        } else {
            extend(directory, authority, &revoked)?
        };
        if !pem.is_empty() {
            lists.push((format!("{authority}-crl.pem"), pem));
        }
    }
    if dry_run || lists.is_empty() {
        return Ok(());
    }
    let bundle: String = lists.iter().map(|(_, pem)| pem.as_str()).collect();
    let mut all: Vec<_> = lists.iter().map(|(name, pem)| (&**name, &**pem)).collect();
    all.push((BUNDLE, &bundle));
    files::replace(directory, &all)?;
    let nodes = files::list(&directory.join("nodes"))?;
    let nodes = nodes.iter().map(|node| node_directory(directory, node));
    nodes
        .filter(|node| node.is_dir())
        .try_for_each(|node| files::replace(&node, &[(BUNDLE, &bundle)]))
}

/// Refuses a certificate that none of the directory's lists can revoke.
pub(crate) fn require_own(directory: &Path, certificates: &[Certificate]) -> Result<(), PkiError> {
    for certificate in certificates {
        let name = authority_of(certificate.identity.as_ref());
        let (authority, path) = (
            Authority::read(directory, name)?,
            directory.join(format!("{name}-ca.pem")),
        );
        let (_, pem) = parse_x509_pem(authority.pem.as_bytes()).map_err(damaged(&path))?;
        let issuer = pem.parse_x509().map_err(damaged(&path))?;
        if certificate.id.issuer != issuer.subject().to_string() {
            return Err(PkiError::OtherIssuer {
                path: certificate.path.clone(),
            });
        }
    }
    Ok(())
}

/// Returns the CA's list with these certificates added, in PEM.
fn extend(directory: &Path, name: &str, certificates: &[&Certificate]) -> Result<String, PkiError> {
    let authority = Authority::read(directory, name)?;
    let path = directory.join(format!("{name}-ca.pem"));
    let mut revoked_certs = entries(directory, name)?;
    for certificate in certificates {
        let serial = &certificate.serial;
        if !revoked_certs.iter().any(|one| one.serial_number == *serial) {
            revoked_certs.push(entry(serial.clone(), OffsetDateTime::now_utc()));
        }
    }
    let validity = Validity::days(AUTHORITY_DAYS);
    let params = CertificateRevocationListParams {
        this_update: validity.from,
        next_update: validity.until,
        // Entries are never removed, so this grows with every change.
        crl_number: (revoked_certs.len() as u64).into(),
        issuing_distribution_point: None,
        revoked_certs,
        key_identifier_method: KeyIdMethod::Sha256,
    };
    let signed = params
        .signed_by(&authority.issuer)
        .and_then(|crl| crl.pem());
    signed.map_err(damaged(&path))
}

fn list_file(directory: &Path, authority: &str) -> PathBuf {
    directory.join(format!("{authority}-crl.pem"))
}

fn entries(directory: &Path, authority: &str) -> Result<Vec<RevokedCertParams>, PkiError> {
    let path = list_file(directory, authority);
    if !path.try_exists().map_err(files::unreadable(&path))? {
        return Ok(Vec::new());
    }
    let text = files::read_optional(&path)?;
    let (_, pem) = parse_x509_pem(text.as_bytes()).map_err(damaged(&path))?;
    let (_, crl) = parse_x509_crl(&pem.contents).map_err(damaged(&path))?;
    let entries = crl.iter_revoked_certificates().map(|one| {
        entry(
            SerialNumber::from_slice(one.raw_serial()),
            one.revocation_date.to_datetime(),
        )
    });
    Ok(entries.collect())
}

fn entry(serial_number: SerialNumber, revocation_time: OffsetDateTime) -> RevokedCertParams {
    RevokedCertParams {
        serial_number,
        revocation_time,
        reason_code: None,
        invalidity_date: None,
    }
}
