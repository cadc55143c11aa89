//! One consistent set of certificates, keys and revocation lists, ready for use.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use banyan_consensus::network::{PeerConfig, check_own};
use banyan_io::revocation::{CertificateIds, permanent};
use rustls::{CertificateError, ServerConfig};
use rustls_pki_types::UnixTime;

use super::PemFiles;
use crate::config::NodeConfig;
use crate::edge::tls::{ClientCertificate, EdgeTls, TlsError, refused};

/// A certificate that expires within this many seconds causes a warning.
const EXPIRY_NOTICE: i64 = 30 * 86_400;

#[derive(Debug)]
pub(crate) struct Credentials {
    pub(crate) files: PemFiles,
    /// The certificates that `crl.pem` revokes for good.
    pub(super) listed: CertificateIds,
    /// Those that the cluster has revoked.
    pub(super) replicated: CertificateIds,
    pub(super) edge: EdgeTls,
    pub(super) grpc: Arc<ServerConfig>,
    pub(super) http: Arc<ServerConfig>,
    pub(super) peer: Arc<PeerConfig>,
    own: [Validity; 2],
    authorities: [Validity; 3],
}

/// The period in which all certificates of a file are valid, in Unix seconds.
#[derive(Debug)]
struct Validity {
    name: &'static str,
    path: PathBuf,
    not_before: i64,
    not_after: i64,
}

impl Credentials {
    /// Parses the files and checks that they belong together and to this node.
    pub(crate) fn parse(files: PemFiles, config: &NodeConfig) -> Result<Self, TlsError> {
        Self::refusing(files, config, CertificateIds::default())
    }

    /// Like [`Self::parse`], and also refuses the certificates of the replicated set.
    pub(super) fn refusing(
        files: PemFiles,
        config: &NodeConfig,
        replicated: CertificateIds,
    ) -> Result<Self, TlsError> {
        let paths = config.tls();
        let mut edge = EdgeTls::parse(&files, &replicated)?;
        edge.allows_tls12 = config.allows_tls12;
        let peer = files.peer_tls()?;
        let validity = |name, path| Validity::of(&files, name, path);
        let grpc_certificate = if config.oidc.is_empty() {
            ClientCertificate::Required
        } else {
            ClientCertificate::Optional
        };
        Ok(Self {
            grpc: edge.server(grpc_certificate, b"h2")?,
            http: edge.server(ClientCertificate::Optional, b"http/1.1")?,
            peer: check_own(&peer, config.topology().cluster(), config.node().id().get())
                .and_then(|()| PeerConfig::refusing(&peer, &replicated))
                .map_err(|source| TlsError::Peer {
                    path: paths.dir().to_owned(),
                    source,
                })?,
            own: [
                validity("peer", paths.peer_certificate())?,
                validity("server", paths.server_certificate())?,
            ],
            authorities: [
                validity("peer-ca", paths.peer_ca())?,
                validity("client-ca", paths.client_ca())?,
                validity("operator-ca", paths.operator_ca())?,
            ],
            listed: permanent(&files.crls()?),
            replicated,
            edge,
            files,
        })
    }

    /// Loads and checks the credentials of a starting node.
    pub(crate) fn at_start(config: &NodeConfig, now: i64) -> Result<Self, TlsError> {
        let credentials = Self::parse(PemFiles::read(config.tls()), config)?;
        for error in credentials.errors(now) {
            match error {
                // The clock may not be synchronised yet, and this resolves itself.
                TlsError::NotYetValid { .. } => tracing::warn!("{error}"),
                _ => return Err(error),
            }
        }
        for warning in credentials.warnings(now) {
            tracing::warn!("{warning}");
        }
        Ok(credentials)
    }

    /// Returns the reasons why peers or clients would refuse this node's certificates.
    pub(crate) fn errors(&self, now: i64) -> Vec<TlsError> {
        let [peer, server] = &self.own;
        let trusted = |()| {
            let chain = self.files.certificates(&peer.path)?;
            let now = UnixTime::since_unix_epoch(since_epoch(now));
            self.peer.verify(&chain, now).map_err(refused(&peer.path))
        };
        let checks = [peer.check(now).and_then(trusted), server.check(now)];
        checks.into_iter().filter_map(Result::err).collect()
    }

    /// Lists certificates that expire soon, and expired CAs, whose dates rustls ignores.
    pub(crate) fn warnings(&self, now: i64) -> Vec<String> {
        let own = self.own.iter().filter(|file| file.not_after >= now);
        own.chain(&self.authorities)
            .filter(|file| file.not_after < now + EXPIRY_NOTICE)
            .map(|file| {
                format!(
                    "{} is valid only until {}",
                    file.path.display(),
                    date(file.not_after)
                )
            })
            .collect()
    }

    pub(super) fn expiries(&self) -> Vec<(&'static str, i64)> {
        let files = self.own.iter().chain(&self.authorities);
        files.map(|file| (file.name, file.not_after)).collect()
    }
}

impl Validity {
    fn of(files: &PemFiles, name: &'static str, path: &Path) -> Result<Self, TlsError> {
        let (mut not_before, mut not_after) = (i64::MIN, i64::MAX);
        for der in files.certificates(path)? {
            let (_, certificate) = x509_parser::parse_x509_certificate(&der)
                .map_err(|_| refused(path)(CertificateError::BadEncoding.into()))?;
            not_before = not_before.max(certificate.validity().not_before.timestamp());
            not_after = not_after.min(certificate.validity().not_after.timestamp());
        }
        Ok(Self {
            name,
            path: path.to_owned(),
            not_before,
            not_after,
        })
    }

    fn check(&self, now: i64) -> Result<(), TlsError> {
        let path = self.path.clone();
        if now > self.not_after {
            let date = date(self.not_after);
            return Err(TlsError::Expired { path, date });
        }
        if now < self.not_before {
            let date = date(self.not_before);
            return Err(TlsError::NotYetValid { path, date });
        }
        Ok(())
    }
}

fn since_epoch(seconds: i64) -> Duration {
    Duration::from_secs(seconds.try_into().unwrap_or(0))
}

fn date(seconds: i64) -> String {
    humantime::format_rfc3339_seconds(UNIX_EPOCH + since_epoch(seconds)).to_string()
}
