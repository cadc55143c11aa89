//! Signs residence confirmations with the peer key, whose CA every node already trusts.

use std::time::Duration;

use banyan_service::documents::confirmation::{NodeSigner, Signature};
use rustls::crypto::ring::sign::any_supported_type;
use rustls_pki_types::{CertificateDer, UnixTime};
use x509_parser::parse_x509_certificate;

use super::Certificates;

impl NodeSigner for Certificates {
    fn sign(&self, message: &[u8], now_ms: i64) -> Option<Signature> {
        let files = self.active().files.clone();
        let key = any_supported_type(&files.key(files.paths.peer_key()).ok()?).ok()?;
        let chain = files.certificates(files.paths.peer_certificate()).ok()?;
        let schemes = banyan_io::tls::provider()
            .signature_verification_algorithms
            .supported_schemes();
        let signature = Signature {
            bytes: key.choose_scheme(&schemes)?.sign(message).ok()?,
            chain: chain.iter().map(|der| der.to_vec()).collect(),
        };
        self.verify(message, &signature, now_ms)
            .then_some(signature)
    }

    fn verify(&self, message: &[u8], signature: &Signature, signed_ms: i64) -> bool {
        let chain: Vec<_> = signature
            .chain
            .iter()
            .map(|der| CertificateDer::from_slice(der))
            .collect();
        let signed =
            UnixTime::since_unix_epoch(Duration::from_millis(signed_ms.try_into().unwrap_or(0)));
        if self.active().peer.verify(&chain, signed).is_err() {
            return false;
        }
        let Some(Ok((_, leaf))) = chain.first().map(|der| parse_x509_certificate(der)) else {
            return false;
        };
        let key = &leaf.public_key().subject_public_key.data;
        let mut algorithms = banyan_io::tls::provider()
            .signature_verification_algorithms
            .all
            .iter();
        algorithms.any(|it| it.verify_signature(key, message, &signature.bytes).is_ok())
    }
}
