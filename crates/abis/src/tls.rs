//! Mutual TLS that admits only the cluster's voters.
//!
//! The files are read on every use, which is cheap beside matching. A renewal or revocation
//! therefore applies at once, even to open connections, and unusable files admit nobody.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use axum::http::StatusCode;
use banyan_abis_client::SetupError;
use banyan_io::blocking::Resource;
use banyan_io::pem;
use banyan_wire::identity::{Identity, PermittedRole, Subject};
use rustls::ServerConfig;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use x509_parser::extensions::GeneralName;
use x509_parser::{parse_x509_certificate, parse_x509_crl};

use crate::error::Failure;

const THREADS: usize = 8;

#[derive(Clone)]
pub(crate) struct Tls {
    pub(crate) directory: PathBuf,
    pub(crate) cluster: String,
}

impl Tls {
    /// Runs one of the methods below, which block.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self) -> T + Send + 'static,
    ) -> Result<T, Failure> {
        let name = format!("certificates in {}", self.directory.display());
        let (files, tls) = (Resource::new(name, THREADS), self.clone());
        let result = files.run(move || work(&tls)).await;
        result.map_err(Failure::unavailable)
    }

    /// Like [`Tls::load`], while serving.
    pub(crate) async fn current(&self) -> Result<(ServerConfig, i64), String> {
        let loaded = self.read(Self::load).await.map_err(|it| it.message)?;
        loaded.map_err(|it| it.to_string())
    }

    /// Returns the configuration for a handshake, and the certificate's expiry in Unix seconds.
    pub(crate) fn load(&self) -> Result<(ServerConfig, i64), SetupError> {
        let [path, key] = &["server.pem", "server.key"].map(|name| self.directory.join(name));
        let chain: Vec<CertificateDer<'_>> = pem::read(path)?;
        let expiry = parse_x509_certificate(&chain[0])
            .map_err(SetupError::file(path))?
            .1
            .validity()
            .not_after;
        if expiry.timestamp() < UnixTime::now().as_secs().cast_signed() {
            return Err(SetupError::file(path)(format!("it expired on {expiry}")));
        }
        let config = ServerConfig::builder_with_provider(banyan_io::tls::provider())
            .with_protocol_versions(&[&rustls::version::TLS13])
            .map_err(SetupError::tls)?
            .with_client_cert_verifier(self.verifier()?)
            .with_single_cert(chain, pem::read(key)?.remove(0))
            .map_err(SetupError::file(key))?;
        Ok((config, expiry.timestamp()))
    }

    /// Checks that a connection's certificate is still valid and is a voter's.
    pub(crate) fn authorise(&self, chain: &[CertificateDer<'_>]) -> Result<(), Failure> {
        let verifier = self.verifier().map_err(Failure::internal)?;
        let refused = || {
            Failure::new(
                StatusCode::FORBIDDEN,
                "the caller needs a valid certificate of one of this cluster's voters",
            )
        };
        let (leaf, intermediates) = chain.split_first().ok_or_else(refused)?;
        verifier
            .verify_client_cert(leaf, intermediates, UnixTime::now())
            .map_err(|_| refused())?;
        let Identity { cluster, subject } = identity(leaf).ok_or_else(refused)?;
        let voter = matches!(
            subject,
            Subject::Peer {
                standing: PermittedRole::Voter,
                ..
            }
        );
        (voter && cluster.as_str() == self.cluster)
            .then_some(())
            .ok_or_else(refused)
    }

    fn verifier(&self) -> Result<Arc<dyn ClientCertVerifier>, SetupError> {
        let path = &self.directory.join("crl.pem");
        let (crls, mut issuers) = (pem::crls(path)?, BTreeSet::new());
        for crl in &crls {
            // webpki would ignore the second list.
            if !issuers.insert(
                parse_x509_crl(crl)
                    .map_err(SetupError::file(path))?
                    .1
                    .issuer()
                    .to_string(),
            ) {
                return Err(SetupError::file(path)(
                    "a CA has more than one revocation list",
                ));
            }
        }
        let roots = pem::roots(&self.directory.join("peer-ca.pem"))?;
        let revoked = banyan_io::revocation::Revoked::new(&crls, &Arc::default());
        WebPkiClientVerifier::builder_with_provider(roots.into(), banyan_io::tls::provider())
            .with_crls(crls)
            .allow_unknown_revocation_status()
            .build()
            .map(|verifier| revoked.guard(verifier))
            .map_err(SetupError::file(path))
    }
}

fn identity(der: &[u8]) -> Option<Identity> {
    let (_, certificate) = parse_x509_certificate(der).ok()?;
    let names = &certificate
        .subject_alternative_name()
        .ok()??
        .value
        .general_names;
    let uris = names.iter().filter_map(|name| {
        if let GeneralName::URI(uri) = name {
            Some(*uri)
        } else {
            None
        }
    });
    Identity::of_uris(uris).ok()
}
