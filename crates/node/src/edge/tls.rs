//! TLS of the client and the HTTP edge: version 1.3 and optionally 1.2, roots and keys from the node's certificate folder.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use banyan_consensus::network::{self, Trust};
use banyan_domain::NodeId;
use banyan_io::revocation::{CertificateIds, Revoked};
use rustls::ServerConfig;
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer};

use super::authority::Authorities;
use super::issuers::Issuers;
use crate::certificates::PemFiles;

/// Why the certificates of a node could not be used.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file could not be read or is not PEM.
    #[error("cannot read {what} from {path}")]
    Unreadable {
        /// Which part of the set.
        what: &'static str,
        /// The file.
        path: PathBuf,
        /// What the reader said.
        #[source]
        source: banyan_io::pem::Fault,
    },
    /// A file holds no certificate.
    #[error("{path} holds no certificate")]
    Empty {
        /// The file.
        path: PathBuf,
    },
    /// Roots, certificate and key do not make a TLS configuration.
    #[error("cannot set up TLS with {path}")]
    Refused {
        /// The certificate's file.
        path: PathBuf,
        /// What the TLS library said.
        #[source]
        source: rustls::Error,
    },
    /// The roots for client certificates were not accepted.
    #[error("cannot check client certificates against {path}")]
    Roots {
        /// The roots' file.
        path: PathBuf,
        /// What the TLS library said.
        #[source]
        source: rustls::server::VerifierBuilderError,
    },
    /// The peer certificate, its key or its CA is not usable.
    #[error("cannot set up peer TLS from {path}")]
    Peer {
        /// The certificate directory.
        path: PathBuf,
        /// The cause.
        #[source]
        source: network::TlsError,
    },
    /// One of the node's own certificates has expired.
    #[error("{path} expired on {date}: renew it, or check the clock")]
    Expired {
        /// The file.
        path: PathBuf,
        /// The end of its validity.
        date: String,
    },
    /// One of the node's own certificates is not valid yet.
    #[error("{path} is not valid before {date}: check the clock")]
    NotYetValid {
        /// The file.
        path: PathBuf,
        /// The start of its validity.
        date: String,
    },
}

/// Whether a connection without a client certificate is let in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientCertificate {
    /// The handshake fails without one.
    Required,
    /// The handshake succeeds; each route decides.
    Optional,
}

/// What the client and HTTP edges need of the certificate folder.
#[derive(Debug)]
pub struct EdgeTls {
    files: PemFiles,
    roots: Vec<CertificateDer<'static>>,
    crls: Vec<CertificateRevocationListDer<'static>>,
    revoked: Revoked,
    pub(crate) issuers: Arc<Issuers>,
    pub(crate) allows_tls12: bool,
}

impl EdgeTls {
    /// Reads the roots of clients and operators.
    ///
    /// # Errors
    /// [`TlsError`] when a file is missing, is not PEM or holds no certificate.
    pub(crate) fn parse(files: &PemFiles, replicated: &CertificateIds) -> Result<Self, TlsError> {
        let paths = &files.paths;
        let crls = files.crls()?;
        let revoked = Revoked::new(&crls, replicated);
        let roots = |path: &Path| {
            let roots = files.certificates(path)?;
            Trust::new(&roots, &[]).map_err(refused(path))?;
            Ok::<_, TlsError>(roots)
        };
        let (clients, operators) = (roots(paths.client_ca())?, roots(paths.operator_ca())?);
        let others = [paths.peer_ca(), &paths.server_ca()]
            .map(|path| files.certificates(path).unwrap_or_default());
        Ok(Self {
            files: files.clone(),
            issuers: Issuers::new(&clients, &operators, &others.concat(), &crls, &revoked),
            revoked,
            roots: [clients, operators].concat(),
            crls,
            allows_tls12: false,
        })
    }

    /// Who may be behind a certificate of these authorities, for actors that this node admits.
    #[must_use]
    pub fn authorities(&self, cluster: &str, node: NodeId) -> Arc<Authorities> {
        Authorities::new(cluster.to_owned(), node, Arc::clone(&self.issuers))
    }

    /// A server configuration: the node's server certificate, client certificates checked against both authorities.
    ///
    /// # Errors
    /// [`TlsError`] when certificate and key do not fit or the roots are not usable.
    pub fn server(
        &self,
        certificate: ClientCertificate,
        protocol: &[u8],
    ) -> Result<Arc<ServerConfig>, TlsError> {
        let provider = banyan_io::tls::provider();
        let paths = &self.files.paths;
        let trust = Trust::new(&self.roots, &self.crls).map_err(refused(&paths.crl()))?;
        let verifier = trust.clients();
        let verifier = match certificate {
            ClientCertificate::Required => verifier,
            ClientCertificate::Optional => verifier.allow_unauthenticated(),
        }
        .build()
        .map_err(|source| TlsError::Roots {
            path: paths.crl(),
            source,
        })?;
        let refused = &refused(paths.server_certificate());
        let chain = self.files.certificates(paths.server_certificate())?;
        let key = self.files.key(paths.server_key())?;
        let only_tls13 = &[&rustls::version::TLS13];
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(if self.allows_tls12 {
                rustls::ALL_VERSIONS
            } else {
                only_tls13
            })
            .map_err(refused)?
            .with_client_cert_verifier(self.revoked.guard(verifier))
            .with_single_cert(chain, key)
            .map_err(refused)?;
        config.alpn_protocols = vec![protocol.to_vec()];
        Ok(Arc::new(config))
    }
}

pub(crate) fn refused(path: &Path) -> impl Fn(rustls::Error) -> TlsError {
    move |source| TlsError::Refused {
        path: path.to_owned(),
        source,
    }
}
