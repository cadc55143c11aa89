//! Signs residence confirmations and outbox files with the peer key, whose CA every node already trusts.

use std::time::Duration;

use banyan_consensus::network::{PeerConfig, identity_of_certificate};
use banyan_domain::NodeId;
use banyan_service::documents::confirmation::{NodeSigner, Signature, SignedBy};
use banyan_wire::identity::Subject;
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

    fn secret_for(&self, purpose: &str) -> Option<Vec<u8>> {
        let files = &self.active().files;
        let key = files.key(files.paths.peer_key()).ok()?;
        Some(blake3::derive_key(purpose, key.secret_der()).to_vec())
    }

    fn identify(&self, message: &[u8], signature: &Signature, signed_ms: i64) -> Option<SignedBy> {
        let chain: Vec<_> = signature
            .chain
            .iter()
            .map(|der| CertificateDer::from_slice(der))
            .collect();
        let signed =
            UnixTime::since_unix_epoch(Duration::from_millis(signed_ms.try_into().unwrap_or(0)));
        let is_revoked = self.active().peer.verify(&chain, signed).is_err();
        if is_revoked {
            // Only a revocation may be the cause.
            let trusted = self.active().files.without_crls().peer_tls().ok()?;
            PeerConfig::new(&trusted)
                .ok()?
                .verify(&chain, signed)
                .ok()?;
        }
        let identity = identity_of_certificate(chain.first()?).ok()?;
        let Subject::Peer { node, .. } = identity.subject else {
            return None;
        };
        let (_, leaf) = parse_x509_certificate(chain.first()?).ok()?;
        let key = &leaf.public_key().subject_public_key.data;
        let mut algorithms = banyan_io::tls::provider()
            .signature_verification_algorithms
            .all
            .iter();
        let is_valid = identity.cluster.as_str() == self.config.topology().cluster()
            && algorithms.any(|it| it.verify_signature(key, message, &signature.bytes).is_ok());
        is_valid.then_some(SignedBy {
            node: NodeId(node.get()),
            is_revoked,
        })
    }
}
