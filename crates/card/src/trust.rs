//! Trusted CSCAs and their revocation lists. An ICAO chain has no intermediate certificates.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use time::OffsetDateTime;
use x509_parser::prelude::{
    CertificateRevocationList, FromDer, KeyUsage, Pem, X509Certificate, X509Name,
};

use crate::authority::is_development;
use crate::certificate::{check_validity, is_document_signer};
use crate::crypto::{PublicKey, Scheme, Unsupported};
use crate::package::read_bounded;
use crate::tlv::{SEQUENCE, bits, descend, elements, sequence, significant, tagged};

/// Why a document signer cannot be trusted.
#[derive(Debug, thiserror::Error)]
pub enum TrustError {
    #[error("cannot read {path}")]
    Read { path: PathBuf, source: io::Error },
    #[error("the CSCA file must contain one or more certificates in PEM format")]
    Csca,
    #[error("the revocation list {path} {problem}")]
    Crl {
        path: PathBuf,
        problem: &'static str,
    },
    #[error("the certificate is not that of a document signer of a trusted CSCA")]
    Untrusted,
    #[error("the certificate of the signer or its CSCA has expired or is not yet valid")]
    Validity,
    #[error("the certificate chain uses an {0}")]
    Unsupported(Unsupported),
    #[error("the signer has been revoked")]
    Revoked,
    #[error("none of the revocation lists is from the signer's CSCA")]
    NoCrl,
    #[error("the CSCA's revocation list has been out of date since {}", crate::certificate::utc(.0))]
    StaleCrl(OffsetDateTime),
}

/// The CSCAs that may certify document signers.
#[derive(Debug, Clone)]
pub struct Trust {
    cscas: Vec<Pem>,
    crls: Vec<Crl>,
}

/// A revocation list whose signature has been verified.
#[derive(Debug, Clone)]
struct Crl {
    /// The present and former names of the CSCA that signed it.
    issuers: BTreeSet<Vec<u8>>,
    next_update: Option<OffsetDateTime>,
    serials: BTreeSet<Vec<u8>>,
}

impl Trust {
    /// Takes one or more PEM certificates, and files of revocation lists in PEM or DER format. If
    /// there is any list, each signer needs a current one from its CSCA.
    pub fn new(csca_pem: &[u8], crls: &[PathBuf]) -> Result<Self, TrustError> {
        // Other blocks, such as a key, may follow the certificates. Skipping a damaged one only
        // withholds trust: its signers and its lists are then refused.
        let text = String::from_utf8_lossy(csca_pem).replace('\u{feff}', "\n");
        let cscas: Vec<_> = Pem::iter_from_buffer(text.as_bytes())
            .map_while(Result::ok)
            .filter(|pem| pem.parse_x509().is_ok())
            .collect();
        if cscas.is_empty() {
            return Err(TrustError::Csca);
        }
        let mut trust = Self {
            cscas,
            crls: Vec::new(),
        };
        for path in crls {
            let file = read(path)?;
            let mut lists = pem::parse_many(&file).unwrap_or_default();
            // A damaged block must not be skipped. The file then fails as DER.
            let begun = file
                .windows(10)
                .filter(|text| text == b"-----BEGIN")
                .count();
            if lists.is_empty() || lists.len() != begun {
                lists = vec![pem::Pem::new("X509 CRL", file)];
            }
            for list in lists {
                trust.crls.push(trust.parse_crl(path, list.contents())?);
            }
        }
        Ok(trust)
    }

    pub(crate) fn from_files(csca: &Path, crls: &[PathBuf]) -> Result<Self, TrustError> {
        Self::new(&read(csca)?, crls)
    }

    /// Validates the chain at `signed_at`. Revocation is judged today, whatever its date, because
    /// a stolen key can backdate a signature.
    pub(crate) fn check(
        &self,
        signer: &X509Certificate<'_>,
        signed_at: OffsetDateTime,
    ) -> Result<(), TrustError> {
        let mut error = TrustError::Untrusted;
        let Some(signed) = Signed::parse(signer.as_raw()).filter(|_| is_document_signer(signer))
        else {
            return Err(error);
        };
        let current = |link: &X509Certificate<'_>| check_validity(link, signed_at).is_ok();
        for csca in self.issuers(signer.issuer(), KeyUsage::key_cert_sign) {
            // Release 0.2.0 also issued cards under CSCAs with Ed25519 or SHA-1.
            let older = || signer.verify_signature(Some(csca.public_key())).is_ok();
            match signed.is_by(&csca) {
                Ok(false) => {}
                Err(cause) if !older() => error = TrustError::Unsupported(cause),
                _ if current(&csca) && current(signer) => return self.check_revocation(signer),
                _ => error = TrustError::Validity,
            }
        }
        Err(error)
    }

    /// Lists are matched by name, because a CSCA's newest key signs the list for all its keys.
    pub(crate) fn check_revocation(&self, signer: &X509Certificate<'_>) -> Result<(), TrustError> {
        let issuer = signer.issuer().as_raw();
        let lists = || self.crls.iter().filter(|crl| crl.issuers.contains(issuer));
        if lists().any(|crl| crl.serials.contains(significant(signer.raw_serial()))) {
            return Err(TrustError::Revoked);
        }
        let now = OffsetDateTime::now_utc();
        match lists().map(|crl| crl.next_update.unwrap_or(now)).max() {
            None if !self.crls.is_empty() => Err(TrustError::NoCrl),
            Some(due) if due < now => Err(TrustError::StaleCrl(due)),
            _ => Ok(()),
        }
    }

    fn parse_crl(&self, path: &Path, der: &[u8]) -> Result<Crl, TrustError> {
        let refuse = |problem| TrustError::Crl {
            path: path.into(),
            problem,
        };
        let (signed, (_, crl)) = Signed::parse(der)
            .zip(CertificateRevocationList::from_der(der).ok())
            .ok_or_else(|| refuse("is not a CRL in PEM or DER format"))?;
        let (mut issuers, mut unsupported) = (BTreeSet::new(), None);
        for csca in self.issuers(crl.issuer(), KeyUsage::crl_sign) {
            match signed.is_by(&csca) {
                Ok(true) => issuers.extend(self.names_of(&csca)),
                Ok(false) => {}
                Err(cause) => unsupported = unsupported.or(Some(cause)),
            }
        }
        if issuers.is_empty() {
            return Err(unsupported.map_or_else(
                || refuse("is not signed by a trusted CSCA"),
                TrustError::Unsupported,
            ));
        }
        if crl.extensions().iter().any(|item| item.critical) {
            return Err(refuse(
                "has a critical extension; only complete lists are supported",
            ));
        }
        Ok(Crl {
            issuers,
            next_update: crl.next_update().map(|time| time.to_datetime()),
            serials: crl
                .iter_revoked_certificates()
                .map(|entry| significant(entry.raw_serial()).to_vec())
                .collect(),
        })
    }

    /// A CSCA's name and its former names. A state has one CSCA, which may change its name (ICAO
    /// 9303 part 12), so a former name is one of the same country that has no later certificate.
    fn names_of(&self, csca: &X509Certificate<'_>) -> BTreeSet<Vec<u8>> {
        let name = |it: &X509Certificate<'_>| it.subject().as_raw().to_vec();
        let own = country(csca.subject());
        let (later, earlier): (Vec<_>, Vec<_>) = self
            .certificates()
            .filter(|it| it.is_ca() && own.is_some() && country(it.subject()) == own)
            .partition(|it| it.validity().not_before > csca.validity().not_before);
        let former = earlier
            .iter()
            .filter(|it| later.iter().all(|newer| name(newer) != name(it)));
        former.map(name).chain([name(csca)]).collect()
    }

    fn certificates(&self) -> impl Iterator<Item = X509Certificate<'_>> {
        self.cscas.iter().filter_map(|pem| pem.parse_x509().ok())
    }

    fn issuers(
        &self,
        name: &X509Name<'_>,
        allows: fn(&KeyUsage) -> bool,
    ) -> impl Iterator<Item = X509Certificate<'_>> {
        self.certificates().filter(move |csca| {
            csca.is_ca()
                && csca.subject().as_raw() == name.as_raw()
                && csca
                    .key_usage()
                    .is_ok_and(|usage| usage.is_none_or(|usage| allows(usage.value)))
        })
    }
}

/// The state that a CSCA belongs to. A development CSCA belongs to none.
fn country(name: &X509Name<'_>) -> Option<Vec<u8>> {
    let code = name.iter_country().next()?;
    (!is_development(name)).then(|| code.as_slice().to_ascii_uppercase())
}

/// The outer structure of a certificate or a revocation list.
struct Signed<'a> {
    body: &'a [u8],
    algorithm: &'a [u8],
    signature: &'a [u8],
}

impl<'a> Signed<'a> {
    /// Also checks the unsigned bytes, which x509-parser reads leniently.
    fn parse(der: &'a [u8]) -> Option<Self> {
        let body = elements(descend(der, &[0])?).next()?;
        let algorithm = tagged(descend(body, &[0])?, SEQUENCE)?;
        let signature = descend(der, &[0, 2])?.get(1..)?;
        let canonical = sequence(&[body, &sequence(&[algorithm]), &bits(signature)]);
        (der == canonical).then_some(Self {
            body,
            algorithm,
            signature,
        })
    }

    fn is_by(&self, csca: &X509Certificate<'_>) -> Result<bool, Unsupported> {
        let key = PublicKey::parse(csca.public_key().raw)?;
        Ok(key.verifies(Scheme::parse(self.algorithm)?, self.body, self.signature))
    }
}

fn read(path: &Path) -> Result<Vec<u8>, TrustError> {
    read_bounded(path).map_err(|source| TrustError::Read {
        path: path.into(),
        source,
    })
}
