//! Trusted CA certificates and certificate revocation lists (CRLs).
//!
//! A CA without a CRL has revoked nothing. A CRL stays in force after its next-update time, so
//! that a disconnected province keeps working.

use std::{collections::BTreeSet, sync::Arc};

use banyan_io::revocation::{CertificateIds, Revoked};
use rustls::{
    RootCertStore,
    client::WebPkiServerVerifier,
    pki_types::{CertificateDer, CertificateRevocationListDer},
    server::{ClientCertVerifierBuilder, VerifierBuilderError, WebPkiClientVerifier},
};

use crate::network::tls::provider;

/// What a certificate chain is verified against.
#[derive(Debug)]
pub struct Trust {
    roots: Arc<RootCertStore>,
    crls: Vec<CertificateRevocationListDer<'static>>,
}

impl Trust {
    /// Combines CA certificates with CRLs, which may include those of other CAs.
    ///
    /// # Errors
    /// A certificate or CRL is malformed, a CA has two CRLs, or a CRL has a bad signature.
    pub fn new(
        authorities: &[CertificateDer<'static>],
        crls: &[CertificateRevocationListDer<'static>],
    ) -> Result<Self, rustls::Error> {
        let mut roots = RootCertStore::empty();
        for authority in authorities {
            roots.add(authority.clone())?;
        }
        check_crls(authorities, crls).map_err(rustls::Error::General)?;
        Ok(Self {
            roots: Arc::new(roots),
            crls: crls.to_vec(),
        })
    }

    /// The revoked certificates, whatever distribution points they name.
    #[must_use]
    pub(crate) fn revoked(&self, replicated: &CertificateIds) -> Revoked {
        Revoked::new(&self.crls, replicated)
    }

    /// Starts a verifier of client certificates. Pass the result to [`Revoked::guard`].
    #[must_use]
    pub fn clients(&self) -> ClientCertVerifierBuilder {
        WebPkiClientVerifier::builder_with_provider(Arc::clone(&self.roots), provider())
            .with_crls(self.crls.clone())
            .allow_unknown_revocation_status()
    }

    pub(crate) fn servers(&self) -> Result<Arc<WebPkiServerVerifier>, VerifierBuilderError> {
        WebPkiServerVerifier::builder_with_provider(Arc::clone(&self.roots), provider())
            .with_crls(self.crls.clone())
            .allow_unknown_revocation_status()
            .build()
    }
}

/// webpki uses only the first CRL with the issuer's name, and refuses all of that issuer's
/// certificates if the CRL's signature is bad. Both mistakes must be caught before a reload.
fn check_crls(
    authorities: &[CertificateDer<'_>],
    crls: &[CertificateRevocationListDer<'_>],
) -> Result<(), String> {
    let mut issuers = BTreeSet::new();
    for crl in crls {
        let (_, crl) =
            x509_parser::parse_x509_crl(crl).map_err(|_| "a revocation list is malformed")?;
        let issuer = crl.issuer();
        if !issuers.insert(issuer.as_raw().to_vec()) {
            return Err(format!("`{issuer}` has more than one revocation list"));
        }
        let parsed = authorities
            .iter()
            .flat_map(|authority| x509_parser::parse_x509_certificate(authority));
        for (_, authority) in parsed.filter(|(_, one)| one.subject().as_raw() == issuer.as_raw()) {
            crl.verify_signature(authority.public_key()).map_err(|_| {
                format!("the revocation list of `{issuer}` is not signed by the CA of that name")
            })?;
        }
    }
    Ok(())
}
