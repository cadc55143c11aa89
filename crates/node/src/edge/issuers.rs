//! Finds the CA, client or operator, that a certificate chain belongs to.
//!
//! A chain ends at the first CA that the node is configured with. Otherwise a client CA that was
//! issued by the operator root could present itself as an intermediate and make operators.

use std::sync::Arc;

use banyan_consensus::network::Trust;
use banyan_io::revocation::Revoked;
use banyan_wire::identity::Authority;
use rustls::server::danger::ClientCertVerifier;
use rustls::{CertificateError, Error};
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, UnixTime};
use x509_parser::parse_x509_certificate;

use super::authority::IdentityFault;

/// A leaf and as many intermediates as webpki follows.
const CHAIN_MAX: usize = 7;

/// `None` accepts nothing.
type Verifier = Option<Arc<dyn ClientCertVerifier>>;

#[derive(Debug)]
pub(crate) struct Issuers {
    clients: Verifier,
    operators: Verifier,
    /// The public keys of all configured CAs.
    keys: Vec<Vec<u8>>,
}

impl Issuers {
    /// `others` are the CAs of peers and servers.
    pub(super) fn new(
        clients: &[CertificateDer<'static>],
        operators: &[CertificateDer<'static>],
        others: &[CertificateDer<'static>],
        crls: &[CertificateRevocationListDer<'static>],
        revoked: &Revoked,
    ) -> Arc<Self> {
        // `EdgeTls::server` reports what is wrong with unusable CAs or CRLs.
        let verifier = |roots| {
            let trust = Trust::new(roots, crls).ok()?;
            Some(revoked.guard(trust.clients().build().ok()?))
        };
        let all = [clients, operators, others].into_iter().flatten();
        let keys = all
            .flat_map(|der| parse_x509_certificate(der))
            .map(|(_, authority)| authority.public_key().raw.to_vec());
        Arc::new(Self {
            clients: verifier(clients),
            operators: verifier(operators),
            keys: keys.collect(),
        })
    }

    /// Verifies concatenated DER certificates, leaf first.
    pub(super) fn verify(&self, chain: &[u8], at: UnixTime) -> Result<Authority, IdentityFault> {
        let chain = self.split(chain)?;
        let (leaf, intermediates) = chain.split_first().ok_or(IdentityFault::Missing)?;
        let verify = |verifier: &Verifier| {
            let verifier = verifier.as_ref().ok_or(IdentityFault::UnknownAuthority)?;
            verifier
                .verify_client_cert(leaf, intermediates, at)
                .map_err(fault)
        };
        match (verify(&self.operators), verify(&self.clients)) {
            // A root in both files does not say which role its intermediates have.
            (Ok(_), Ok(_)) if !intermediates.is_empty() => Err(IdentityFault::WrongAuthority),
            (Ok(_), _) => Ok(Authority::Operators),
            (_, Ok(_)) => Ok(Authority::Clients),
            (Err(IdentityFault::UnknownAuthority), Err(fault)) | (Err(fault), _) => Err(fault),
        }
    }

    /// Returns the leaf and the intermediates that are not configured CAs.
    fn split<'a>(&self, mut bytes: &'a [u8]) -> Result<Vec<CertificateDer<'a>>, IdentityFault> {
        let mut chain = Vec::new();
        for _ in 0..CHAIN_MAX {
            if bytes.is_empty() {
                break;
            }
            let (rest, certificate) =
                parse_x509_certificate(bytes).map_err(|_| IdentityFault::Malformed)?;
            let key = certificate.public_key().raw;
            if chain.is_empty() || !self.keys.iter().any(|known| known == key) {
                chain.push(bytes[..bytes.len() - rest.len()].into());
            }
            bytes = rest;
        }
        Ok(chain)
    }
}

fn fault(error: Error) -> IdentityFault {
    match error {
        Error::InvalidCertificate(CertificateError::Revoked) => IdentityFault::Revoked,
        Error::InvalidCertificate(
            CertificateError::ExpiredContext { .. }
            | CertificateError::NotValidYetContext { .. }
            | CertificateError::InvalidPurposeContext { .. },
        ) => IdentityFault::NotValid,
        _ => IdentityFault::UnknownAuthority,
    }
}
