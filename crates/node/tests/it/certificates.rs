//! Certificates for tests: authorities of each kind, good leaves and bad ones.

use std::fs;
use std::path::Path;

use rcgen::string::Ia5String;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa,
    KeyPair, KeyUsagePurpose, RevocationReason, SanType,
};
use time::{Duration, OffsetDateTime};
use tonic::transport::Identity;

pub(crate) const CLUSTER: &str = "banyan-test";

const VALID: (Duration, Duration) = (Duration::minutes(-10), Duration::days(1));
pub(crate) const EXPIRED: (Duration, Duration) = (Duration::days(-2), Duration::days(-1));

type Authority = CertifiedIssuer<'static, KeyPair>;

/// The authorities of a test cluster.
pub(crate) struct Pki {
    document_key: String,
    pub(crate) nodes_valid: (Duration, Duration),
    pub(crate) peer: Authority,
    server: Authority,
    pub(crate) client: Authority,
    pub(crate) operator: Authority,
    /// An authority that nobody trusts.
    stranger: Authority,
}

/// Who signs a client certificate.
#[derive(Clone, Copy)]
pub(crate) enum Signer {
    Client,
    Operator,
    Peer,
    Stranger,
}

/// A client certificate to make.
pub(crate) struct Leaf {
    pub(crate) uris: Vec<String>,
    pub(crate) signer: Signer,
    pub(crate) valid: (Duration, Duration),
}

impl Leaf {
    pub(crate) fn new(uris: &[&str], signer: Signer) -> Self {
        let uris = uris.iter().map(|uri| (*uri).to_owned()).collect();
        Self {
            uris,
            signer,
            valid: VALID,
        }
    }

    pub(crate) fn expired(mut self) -> Self {
        self.valid = EXPIRED;
        self
    }
}

fn authority(name: &str) -> Authority {
    CertifiedIssuer::self_signed(authority_params(name), KeyPair::generate().unwrap()).unwrap()
}

pub(crate) fn intermediate(name: &str, parent: &Authority) -> Authority {
    CertifiedIssuer::signed_by(authority_params(name), KeyPair::generate().unwrap(), parent)
        .unwrap()
}

/// A client certificate followed by its issuer's.
pub(crate) fn chained(issuer: &Authority, identity: &str) -> Identity {
    let names = vec![uri(&format!("banyan://{CLUSTER}/{identity}"))];
    let (leaf, key) = sign(issuer, names, &[ExtendedKeyUsagePurpose::ClientAuth], VALID);
    Identity::from_pem(leaf + &issuer.pem(), key)
}

/// A revocation list with one certificate.
pub(crate) fn crl(issuer: &Authority, certificate: &str) -> String {
    crl_at(issuer, certificate, None)
}

/// The same, with an issuing distribution point.
pub(crate) fn crl_at(issuer: &Authority, certificate: &str, point: Option<&str>) -> String {
    list(issuer, certificate, point, None)
}

/// A list that puts one certificate on hold. It is not replicated, so only its nodes apply it.
pub(crate) fn hold(issuer: &Authority, certificate: &str) -> String {
    let reason = RevocationReason::CertificateHold;
    list(issuer, certificate, None, Some(reason))
}

fn list(
    issuer: &Authority,
    certificate: &str,
    point: Option<&str>,
    reason_code: Option<RevocationReason>,
) -> String {
    let (_, pem) = x509_parser::pem::parse_x509_pem(certificate.as_bytes()).unwrap();
    let now = OffsetDateTime::now_utc();
    let params = rcgen::CertificateRevocationListParams {
        this_update: now + EXPIRED.0,
        // An outdated list must stay in force.
        next_update: now + EXPIRED.1,
        crl_number: 1.into(),
        issuing_distribution_point: point.map(|it| rcgen::CrlIssuingDistributionPoint {
            distribution_point: rcgen::CrlDistributionPoint {
                uris: vec![it.into()],
            },
            scope: None,
        }),
        revoked_certs: vec![rcgen::RevokedCertParams {
            serial_number: pem.parse_x509().unwrap().raw_serial().to_vec().into(),
            revocation_time: now,
            reason_code,
            invalidity_date: None,
        }],
        key_identifier_method: rcgen::KeyIdMethod::Sha256,
    };
    params.signed_by(issuer).unwrap().pem().unwrap()
}

fn authority_params(name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn uri(text: &str) -> SanType {
    SanType::URI(Ia5String::try_from(text.to_owned()).unwrap())
}

fn sign(
    authority: &Authority,
    names: Vec<SanType>,
    usages: &[ExtendedKeyUsagePurpose],
    valid: (Duration, Duration),
) -> (String, String) {
    let now = OffsetDateTime::now_utc();
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "leaf");
    params.subject_alt_names = names;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = usages.to_vec();
    params.not_before = now + valid.0;
    params.not_after = now + valid.1;
    let key = KeyPair::generate().unwrap();
    let certificate = params.signed_by(&key, authority).unwrap();
    (certificate.pem(), key.serialize_pem())
}

impl Pki {
    pub(crate) fn new() -> Self {
        Self {
            nodes_valid: VALID,
            peer: authority("test peers"),
            server: authority("test servers"),
            client: authority("test clients"),
            operator: authority("test operators"),
            stranger: authority("test strangers"),
            document_key: banyan_document::SigningKey::generate().unwrap(),
        }
    }

    /// Writes what `[tls] dir` of a node holds.
    pub(crate) fn write_node(&self, folder: &Path, id: u64, name: &str, role: &str) {
        use ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
        let valid = self.nodes_valid;
        let host = || {
            vec![
                SanType::IpAddress([127, 0, 0, 1].into()),
                SanType::DnsName(Ia5String::try_from(name.to_owned()).unwrap()),
            ]
        };
        fs::create_dir_all(folder).unwrap();
        let mut peer_names = host();
        peer_names.push(uri(&format!("banyan://{CLUSTER}/peer/{id}/{role}")));
        let (peer, peer_key) = sign(&self.peer, peer_names, &[ServerAuth, ClientAuth], valid);
        let (server, server_key) = sign(&self.server, host(), &[ServerAuth], valid);
        let mut keys = banyan_document::KeySet::default();
        keys.add(&banyan_document::SigningKey::parse(&self.document_key).unwrap());
        for (file, content) in [
            ("document.key", self.document_key.clone()),
            ("document-keys.json", keys.to_json()),
            ("peer.pem", peer),
            ("peer.key", peer_key),
            ("server.pem", server),
            ("server.key", server_key),
            ("peer-ca.pem", self.peer.pem()),
            ("client-ca.pem", self.client.pem()),
            ("operator-ca.pem", self.operator.pem()),
        ] {
            fs::write(folder.join(file), content).unwrap();
        }
    }

    pub(crate) fn server_ca(&self) -> String {
        self.server.pem()
    }

    pub(crate) fn leaf(&self, leaf: &Leaf) -> (String, String) {
        let signer = match leaf.signer {
            Signer::Client => &self.client,
            Signer::Operator => &self.operator,
            Signer::Peer => &self.peer,
            Signer::Stranger => &self.stranger,
        };
        let names = leaf.uris.iter().map(|text| uri(text)).collect();
        sign(
            signer,
            names,
            &[ExtendedKeyUsagePurpose::ClientAuth],
            leaf.valid,
        )
    }

    pub(crate) fn identity(&self, leaf: &Leaf) -> Identity {
        let (certificate, key) = self.leaf(leaf);
        Identity::from_pem(certificate, key)
    }

    pub(crate) fn registrar(&self, principal: &str, area: &str) -> Identity {
        let uri = format!("banyan://{CLUSTER}/client/{principal}/registrar/{area}");
        self.identity(&Leaf::new(&[&uri], Signer::Client))
    }

    pub(crate) fn centre(&self) -> Identity {
        let uri = format!("banyan://{CLUSTER}/client/centre@central/centre/-");
        self.identity(&Leaf::new(&[&uri], Signer::Client))
    }

    pub(crate) fn operator(&self) -> Identity {
        let uri = format!("banyan://{CLUSTER}/operator/operator@central");
        self.identity(&Leaf::new(&[&uri], Signer::Operator))
    }
}
