//! TLS between peers: version 1.3 only, one authority that signs peers and nothing else, checked on both sides.

use std::{fmt, sync::Arc};

use banyan_io::revocation::CertificateIds;
use banyan_wire::identity::{Identity, Subject};
use rustls::{
    ClientConfig, ServerConfig,
    client::{
        WebPkiServerVerifier,
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    },
    crypto::CryptoProvider,
    pki_types::{
        CertificateDer, CertificateRevocationListDer, PrivateKeyDer, ServerName, UnixTime,
        pem::PemObject as _,
    },
    server::danger::ClientCertVerifier,
    sign::{CertifiedKey, SingleCertAndKey},
};
use x509_parser::prelude::{FromDer as _, GeneralName, X509Certificate};

use crate::network::trust::Trust;

/// A node's certificate, its key, and the authority of peers. All PEM.
#[derive(Clone)]
pub struct PeerTls {
    /// Certificates of the peer CA, optionally followed by revocation lists.
    pub authority_pem: Vec<u8>,
    /// This node's certificate, with intermediates if there are any.
    pub certificate_pem: Vec<u8>,
    /// This node's key.
    pub key_pem: Vec<u8>,
}

impl fmt::Debug for PeerTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PeerTls")
    }
}

/// Certificates or keys that cannot be used.
#[derive(Debug, Clone, thiserror::Error)]
pub enum TlsError {
    /// A PEM file without a readable certificate.
    #[error("{what} holds no readable certificate")]
    NoCertificate {
        /// Which file.
        what: &'static str,
    },
    /// The authority cannot verify anything.
    #[error("the peers' authority cannot be used: {0}")]
    Authority(String),
    /// The certificate carries no identity, several, or one that does not parse.
    #[error("the certificate contains no Banyan identity: {0}")]
    Identity(String),
    /// The certificate names another cluster, another node, or no peer.
    #[error(
        "this node's certificate is for {found}, not for a peer of node {node} in cluster {cluster}"
    )]
    NotThisNode {
        /// What the certificate says.
        found: String,
        /// The node's id.
        node: u64,
        /// The cluster's name.
        cluster: String,
    },
    /// The node's key cannot be read, or does not fit its certificate.
    #[error("the peer certificate and its key cannot be used: {0}")]
    OwnKey(String),
}

/// The one identity that a certificate in DER carries, from its URI subject alternative names (ADR 0007).
///
/// # Errors
/// When the certificate does not parse, or carries no `banyan:` URI, or more than one.
pub fn identity_of_certificate(certificate: &[u8]) -> Result<Identity, TlsError> {
    let (_, parsed) = X509Certificate::from_der(certificate)
        .map_err(|error| TlsError::Identity(format!("not X.509: {error}")))?;
    let names = parsed
        .subject_alternative_name()
        .map_err(|error| TlsError::Identity(error.to_string()))?
        .ok_or_else(|| TlsError::Identity("no subject alternative name".to_owned()))?;
    let uris = names
        .value
        .general_names
        .iter()
        .filter_map(|name| match name {
            GeneralName::URI(uri) => Some(*uri),
            _ => None,
        });
    Identity::of_uris(uris).map_err(|error| TlsError::Identity(error.to_string()))
}

/// Checks that the node's own certificate says what the configuration says, before anything is started with it.
///
/// # Errors
/// The certificate is unreadable or names another node.
pub fn check_own(tls: &PeerTls, cluster: &str, node: u64) -> Result<(), TlsError> {
    let what = "peer certificate";
    let first = CertificateDer::pem_slice_iter(&tls.certificate_pem)
        .next()
        .and_then(Result::ok)
        .ok_or(TlsError::NoCertificate { what })?;
    let identity = identity_of_certificate(&first)?;
    if is_peer(&identity, cluster, node) {
        return Ok(());
    }
    Err(TlsError::NotThisNode {
        found: identity.to_string(),
        node,
        cluster: cluster.to_owned(),
    })
}

fn is_peer(identity: &Identity, cluster: &str, node: u64) -> bool {
    identity.cluster.as_str() == cluster
        && matches!(&identity.subject, Subject::Peer { node: id, .. } if id.get() == node)
}

/// A parsed [`PeerTls`], for both sides of a connection.
#[derive(Debug)]
pub struct PeerConfig {
    identity: Arc<SingleCertAndKey>,
    server: Arc<ServerConfig>,
    clients: Arc<dyn ClientCertVerifier>,
    servers: Arc<WebPkiServerVerifier>,
    revoked: banyan_io::revocation::Revoked,
}

impl PeerConfig {
    /// Parses the certificates, key and revocation lists.
    ///
    /// # Errors
    /// One of them is unusable, or the key does not match the certificate.
    pub fn new(tls: &PeerTls) -> Result<Arc<Self>, TlsError> {
        Self::refusing(tls, &CertificateIds::default())
    }

    /// Like [`Self::new`], and also refuses the certificates of the replicated set.
    ///
    /// # Errors
    /// As [`Self::new`].
    pub fn refusing(tls: &PeerTls, replicated: &CertificateIds) -> Result<Arc<Self>, TlsError> {
        let roots: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&tls.authority_pem).collect();
        let crls: Result<Vec<_>, _> =
            CertificateRevocationListDer::pem_slice_iter(&tls.authority_pem).collect();
        let trust = Trust::new(
            &roots.map_err(bad_authority)?,
            &crls.map_err(bad_authority)?,
        )
        .map_err(bad_authority)?;
        let revoked = trust.revoked(replicated);
        let clients = revoked.guard(trust.clients().build().map_err(bad_authority)?);

        let chain: Result<_, _> = CertificateDer::pem_slice_iter(&tls.certificate_pem).collect();
        let key = PrivateKeyDer::from_pem_slice(&tls.key_pem).map_err(bad_key)?;
        let key = CertifiedKey::from_der(chain.map_err(bad_key)?, key, &provider());
        let identity = Arc::new(SingleCertAndKey::from(key.map_err(bad_key)?));
        let mut server = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&rustls::version::TLS13])
            .map_err(bad_key)?
            .with_client_cert_verifier(Arc::clone(&clients))
            .with_cert_resolver(identity.clone());
        server.alpn_protocols = vec![b"h2".to_vec()];
        Ok(Arc::new(Self {
            identity,
            server: Arc::new(server),
            clients,
            revoked,
            servers: trust.servers().map_err(bad_authority)?,
        }))
    }

    /// Verifies the chain of a connecting peer, leaf first.
    ///
    /// # Errors
    /// The chain is revoked, is not from the peer CA, or is not valid at that time.
    pub fn verify(&self, chain: &[CertificateDer<'_>], at: UnixTime) -> Result<(), rustls::Error> {
        let (leaf, rest) = chain
            .split_first()
            .ok_or(rustls::Error::NoCertificatesPresented)?;
        self.clients.verify_client_cert(leaf, rest, at).map(drop)
    }

    pub(crate) fn server(&self) -> Arc<ServerConfig> {
        Arc::clone(&self.server)
    }

    /// The configuration for connecting to `node`.
    pub(crate) fn client(&self, cluster: &str, node: u64) -> Result<ClientConfig, rustls::Error> {
        let mut client = ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(self.verifier(cluster, node)))
            .with_client_cert_resolver(self.identity.clone());
        client.alpn_protocols = vec![b"h2".to_vec()];
        Ok(client)
    }

    fn verifier(&self, cluster: &str, node: u64) -> PeerVerifier {
        PeerVerifier {
            chain: Arc::clone(&self.servers),
            revoked: self.revoked.clone(),
            cluster: cluster.to_owned(),
            node,
        }
    }
}

/// Returns a test of whether a configuration rejects the other side of this new connection. It
/// uses the time of the handshake: a peer that has since renewed must not lose its connection.
pub(crate) fn rejects(connection: &rustls::CommonState) -> impl Fn(&PeerConfig) -> bool + use<> {
    let chain = connection.peer_certificates().unwrap_or_default().to_vec();
    let connected = UnixTime::now();
    move |config| config.verify(&chain, connected).is_err()
}

pub(crate) fn provider() -> Arc<CryptoProvider> {
    CryptoProvider::get_default()
        .cloned()
        .unwrap_or_else(banyan_io::tls::provider)
}

fn bad_authority(error: impl fmt::Display) -> TlsError {
    TlsError::Authority(error.to_string())
}

fn bad_key(error: impl fmt::Display) -> TlsError {
    TlsError::OwnKey(error.to_string())
}

/// Verifies the chain and the host name as rustls does, then that the certificate names the node that was meant. A peer
/// that answers at another's address (a swapped port, a stale topology) must not be taken for it: its votes and
/// acknowledgements would be counted as the other's.
#[derive(Debug)]
struct PeerVerifier {
    chain: Arc<WebPkiServerVerifier>,
    revoked: banyan_io::revocation::Revoked,
    cluster: String,
    node: u64,
}

impl ServerCertVerifier for PeerVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let verified = self.chain.verify_server_cert(
            end_entity,
            intermediates,
            server_name,
            ocsp_response,
            now,
        )?;
        self.revoked.check(end_entity, intermediates)?;
        let identity = identity_of_certificate(end_entity)
            .map_err(|error| rustls::Error::General(error.to_string()))?;
        if is_peer(&identity, &self.cluster, self.node) {
            return Ok(verified);
        }
        Err(rustls::Error::General(format!(
            "reached {identity}, not node {} of cluster {}",
            self.node, self.cluster
        )))
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _certificate: &CertificateDer<'_>,
        _signature: &rustls::DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Err(rustls::Error::General(
            "peers speak TLS 1.3 only".to_owned(),
        ))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &rustls::DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chain
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<rustls::SignatureScheme> {
        self.chain.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair, SanType};
    use rustls::{ClientConnection, ServerConnection, SupportedProtocolVersion};

    use super::*;

    /// Certificates of node 2, which is at 127.0.0.1.
    fn node_2() -> PeerTls {
        let authority_key = KeyPair::generate().unwrap();
        let mut authority = CertificateParams::new(Vec::new()).unwrap();
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority_pem = authority.self_signed(&authority_key).unwrap().pem();
        let issuer = Issuer::new(authority, authority_key);
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(vec!["127.0.0.1".to_owned()]).unwrap();
        params
            .subject_alt_names
            .push(SanType::URI("banyan://c/peer/2/voter".try_into().unwrap()));
        PeerTls {
            authority_pem: authority_pem.into_bytes(),
            certificate_pem: params.signed_by(&key, &issuer).unwrap().pem().into_bytes(),
            key_pem: key.serialize_pem().into_bytes(),
        }
    }

    fn chain_and_key(tls: &PeerTls) -> (Vec<CertificateDer<'static>>, PrivateKeyDer<'static>) {
        let chain = CertificateDer::pem_slice_iter(&tls.certificate_pem)
            .collect::<Result<_, _>>()
            .unwrap();
        (chain, PrivateKeyDer::from_pem_slice(&tls.key_pem).unwrap())
    }

    /// Shakes hands in memory; the error of whichever side refuses.
    fn shake(client: ClientConfig, server: Arc<ServerConfig>) -> Result<(), rustls::Error> {
        let name = ServerName::try_from("127.0.0.1").unwrap();
        let mut client = ClientConnection::new(Arc::new(client), name).unwrap();
        let mut server = ServerConnection::new(server).unwrap();
        for _ in 0..10 {
            let mut bytes = Vec::new();
            while client.wants_write() {
                client.write_tls(&mut bytes).unwrap();
            }
            server.read_tls(&mut &bytes[..]).unwrap();
            server.process_new_packets()?;
            let mut bytes = Vec::new();
            while server.wants_write() {
                server.write_tls(&mut bytes).unwrap();
            }
            client.read_tls(&mut &bytes[..]).unwrap();
            client.process_new_packets()?;
        }
        assert!(!client.is_handshaking() && !server.is_handshaking());
        Ok(())
    }

    fn client(tls: &PeerTls, versions: &[&'static SupportedProtocolVersion]) -> ClientConfig {
        let (chain, key) = chain_and_key(tls);
        ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(versions)
            .unwrap()
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(
                PeerConfig::new(tls).unwrap().verifier("c", 2),
            ))
            .with_client_auth_cert(chain, key)
            .unwrap()
    }

    /// The server of another program: the right certificate, whatever version is asked of it.
    fn lax_server(
        tls: &PeerTls,
        versions: &[&'static SupportedProtocolVersion],
    ) -> Arc<ServerConfig> {
        let (chain, key) = chain_and_key(tls);
        let config = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(versions)
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(chain, key)
            .unwrap();
        Arc::new(config)
    }

    const V12: &[&SupportedProtocolVersion] = &[&rustls::version::TLS12];
    const V13: &[&SupportedProtocolVersion] = &[&rustls::version::TLS13];

    #[test]
    fn the_peer_port_speaks_tls_1_3_only() {
        let tls = node_2();
        let server = || PeerConfig::new(&tls).unwrap().server();
        shake(client(&tls, V13), server()).unwrap();
        shake(client(&tls, rustls::ALL_VERSIONS), server()).unwrap();
        let mut client = client(&tls, V12);
        client.alpn_protocols = vec![b"h2".to_vec()];
        let refused = shake(client, server()).unwrap_err();
        assert!(
            matches!(refused, rustls::Error::PeerIncompatible(_)),
            "{refused}"
        );
    }

    #[test]
    fn a_peer_that_answers_in_tls_1_2_is_not_spoken_to() {
        let tls = node_2();
        let all = rustls::ALL_VERSIONS;
        shake(client(&tls, all), lax_server(&tls, V13)).unwrap();
        let refused = shake(client(&tls, all), lax_server(&tls, V12)).unwrap_err();
        assert!(refused.to_string().contains("TLS 1.3"), "{refused}");
    }
}
