//! Refuses every certificate whose issuer and serial number are on a revocation list, or in the
//! cluster's replicated set.
//!
//! webpki ignores a list whose issuing distribution point has no URI in common with the
//! certificate's, as after a CA has moved its lists.

use std::collections::BTreeSet;
use std::sync::Arc;

use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};
use x509_parser::certificate::X509Certificate;
use x509_parser::revocation_list::RevokedCertificate;
use x509_parser::x509::ReasonCode;
use x509_parser::{parse_x509_certificate, parse_x509_crl};

/// Identifies a certificate.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct CertificateId {
    /// In lower-case hexadecimal, without leading zeros.
    pub serial: String,
    /// The name of its CA.
    pub issuer: String,
}

impl CertificateId {
    /// Identifies the first certificate in DER. `None` if there is none.
    #[must_use]
    pub fn of(der: &[u8]) -> Option<Self> {
        let (_, certificate) = parse_x509_certificate(der).ok()?;
        Some(Self::from(&certificate))
    }
}

impl From<&X509Certificate<'_>> for CertificateId {
    fn from(certificate: &X509Certificate<'_>) -> Self {
        Self {
            serial: certificate.serial.to_str_radix(16),
            issuer: certificate.issuer().to_string(),
        }
    }
}

/// A shared set of certificates.
pub type CertificateIds = Arc<BTreeSet<CertificateId>>;

/// The certificates that these lists revoke for good, which excludes those on hold.
#[must_use]
pub fn permanent(lists: &[CertificateRevocationListDer<'_>]) -> CertificateIds {
    listed(lists, |entry| !is_on_hold(entry))
}

/// The certificates that these lists revoke only for the time being.
#[must_use]
pub fn on_hold(lists: &[CertificateRevocationListDer<'_>]) -> CertificateIds {
    listed(lists, is_on_hold)
}

fn is_on_hold(entry: &RevokedCertificate<'_>) -> bool {
    let temporary = [ReasonCode::CertificateHold, ReasonCode::RemoveFromCRL];
    entry
        .reason_code()
        .is_some_and(|(_critical, reason)| temporary.contains(&reason))
}

/// Malformed lists are left for webpki to report.
fn listed(
    lists: &[CertificateRevocationListDer<'_>],
    counts: impl Fn(&RevokedCertificate<'_>) -> bool,
) -> CertificateIds {
    let mut ids = BTreeSet::new();
    for (_, list) in lists.iter().flat_map(|it| parse_x509_crl(it)) {
        let issuer = list.issuer().to_string();
        let entries = list.iter_revoked_certificates().filter(|it| counts(it));
        ids.extend(entries.map(|entry| CertificateId {
            serial: entry.serial().to_str_radix(16),
            issuer: issuer.clone(),
        }));
    }
    Arc::new(ids)
}

/// The certificates to refuse. Clones share them.
#[derive(Debug, Clone)]
pub struct Revoked {
    listed: CertificateIds,
    replicated: CertificateIds,
}

impl Revoked {
    /// Combines the lists of a trusted file with the cluster's replicated set.
    #[must_use]
    pub fn new(lists: &[CertificateRevocationListDer<'_>], replicated: &CertificateIds) -> Self {
        Self {
            listed: listed(lists, |_| true),
            replicated: Arc::clone(replicated),
        }
    }

    /// Checks a certificate and its intermediates.
    ///
    /// # Errors
    /// One of them is revoked.
    pub fn check(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
    ) -> Result<(), Error> {
        let chain = intermediates.iter().map(|it| &**it).chain([&**leaf]);
        let mut ids = chain.filter_map(CertificateId::of);
        if ids.any(|id| self.listed.contains(&id) || self.replicated.contains(&id)) {
            return Err(CertificateError::Revoked.into());
        }
        Ok(())
    }

    /// Adds this check to a verifier of client certificates.
    #[must_use]
    pub fn guard(&self, verifier: Arc<dyn ClientCertVerifier>) -> Arc<dyn ClientCertVerifier> {
        Arc::new(Guarded(verifier, self.clone()))
    }
}

#[derive(Debug)]
struct Guarded(Arc<dyn ClientCertVerifier>, Revoked);

impl ClientCertVerifier for Guarded {
    fn verify_client_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let verified = self.0.verify_client_cert(leaf, intermediates, now)?;
        self.1.check(leaf, intermediates).map(|()| verified)
    }

    fn client_auth_mandatory(&self) -> bool {
        self.0.client_auth_mandatory()
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.0.root_hint_subjects()
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls12_signature(message, leaf, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls13_signature(message, leaf, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}
