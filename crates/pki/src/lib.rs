//! File-based certificate authorities (CAs) for peers, servers, clients and operators.
//!
//! The CAs are separate so that a certificate of one kind can never pass for another.
//!
//! ```text
//! peer-ca.{pem,key}  client-ca.{pem,key}  operator-ca.{pem,key}  server-ca.{pem,key}
//! nodes/<node>/  peer.{pem,key} server.{pem,key} peer-ca.pem client-ca.pem operator-ca.pem server-ca.pem
//! nodes/abis/    server.{pem,key} peer-ca.pem, for the biometric matching service
//! clients/<principal>.{pem,key}
//! contexts.toml
//! document.key, document-keys.json   here and for each node: they sign and verify documents
//! <ca>-crl.pem   one CA's revocation list; crl.pem, here and for each node, holds them all
//! *.superseded   beside a certificate: the ones it replaced, kept so that they can be revoked
//! ```

#[cfg(test)]
mod tests;

mod certificate;
mod directory;
mod document_key;
mod files;
pub mod identities;
mod revocation;

use std::fs;
use std::io;
use std::net::IpAddr;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use banyan_topology::{Node, Topology};
use rcgen::string::Ia5String;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, SanType,
};
use time::{Duration, OffsetDateTime};

pub use certificate::Certificate;
pub use directory::Directory;
pub use document_key::DocumentKeys;
use files::{make_directory, refuse_if_used, write_file, write_pair};
pub use revocation::Revoked;

/// The default validity of a certificate, in days.
pub const VALID_DAYS: u32 = 365;
/// The name under which the biometric matching service has its certificate.
pub const ABIS: &str = "abis";
/// CAs outlive their certificates, so that a renewal needs no new CA.
const AUTHORITY_DAYS: u32 = 3650;
/// Certificates are valid from a little in the past, so that a clock that is behind accepts them.
const BACKDATED: Duration = Duration::minutes(10);

/// Permissions of a directory with keys.
const DIRECTORY_MODE: u32 = 0o700;

/// What to make.
#[derive(Debug)]
pub struct Options<'a> {
    /// For [`create`]: made if missing, must hold nothing. For [`add_node`]: what [`create`] has made.
    pub directory: &'a Path,
    pub topology: &'a Topology,
    /// Validity of node and client certificates, from now; 1 to 3650.
    pub valid_days: u32,
}

impl Options<'_> {
    fn check(&self) -> Result<(), PkiError> {
        if (1..=3650).contains(&self.valid_days) {
            return Ok(());
        }
        Err(PkiError::Validity {
            days: self.valid_days,
        })
    }
}

/// What was made.
#[derive(Debug, Clone)]
pub struct Made {
    pub directory: PathBuf,
    pub contexts: PathBuf,
    pub nodes: usize,
    pub principals: Vec<String>,
}

/// Why it was not made.
#[derive(Debug, thiserror::Error)]
pub enum PkiError {
    #[error(
        "{path} exists and is not empty: keys are never overwritten; choose another directory or remove it"
    )]
    NotEmpty { path: PathBuf },
    #[error(
        "{path} exists: keys are never overwritten; remove it for new ones, or give the node another name"
    )]
    NodeExists { path: PathBuf },
    #[error("the topology names no node {name}; it has {known}")]
    NoNode { name: String, known: String },
    #[error("{name} already has a certificate: renew it, or revoke it before issuing another")]
    NameTaken { name: String },
    #[error("{path} has no certificate for {name}")]
    NoCertificate { name: String, path: PathBuf },
    #[error(
        "{path} is not from this directory's CA: revoke it with `banyan cluster revoke`, or at the CA that issued it"
    )]
    OtherIssuer { path: PathBuf },
    #[error(transparent)]
    Identity(#[from] banyan_wire::identity::IdentityFault),
    #[error(
        "the ABIS certificate needs an IP address or DNS name, without a port: run `banyan pki abis HOST`"
    )]
    AbisHost,
    #[error(transparent)]
    Pem(#[from] banyan_io::pem::FileError),
    #[error("{path} is damaged: {cause}")]
    Damaged { path: PathBuf, cause: String },
    #[error("cannot read {path}")]
    Read {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("a validity of {days} days is outside 1 to 3650")]
    Validity { days: u32 },
    #[error("cannot write {path}")]
    Write {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("cannot make the certificate of {subject}")]
    Certificate {
        subject: String,
        #[source]
        source: rcgen::Error,
    },
}

/// The directory that a node's `[tls] dir` names.
pub fn node_directory(pki: &Path, node: &str) -> PathBuf {
    pki.join("nodes").join(node)
}

/// The file that tells the command line whom it may act as.
pub fn contexts_file(pki: &Path) -> PathBuf {
    pki.join("contexts.toml")
}

/// [`create`] for a local cluster, whose documents are specimens.
///
/// # Errors
/// As [`create`].
pub fn create_local(options: &Options<'_>) -> Result<Made, PkiError> {
    let made = create(options)?;
    document_key::mark_as_specimen(options.directory)?;
    Ok(made)
}

/// Makes all authorities, certificates and contexts of a topology.
///
/// # Errors
/// [`PkiError`]; a directory that holds anything is refused before anything is written.
pub fn create(options: &Options<'_>) -> Result<Made, PkiError> {
    options.check()?;
    let directory = options.directory;
    refuse_if_used(directory)?;
    make_directory(directory)?;
    make_directory(&directory.join("nodes"))?;
    make_directory(&directory.join("clients"))?;

    let maker = Maker {
        topology: options.topology,
        validity: Validity::days(options.valid_days),
    };
    let authorities = Authorities {
        peer: maker.authority("peer")?,
        client: maker.authority("client")?,
        operator: maker.authority("operator")?,
        server: maker.authority("server")?,
    };
    for (name, authority) in authorities.each() {
        write_pair(
            directory,
            &format!("{name}-ca"),
            &authority.pem,
            authority.issuer.key(),
        )?;
    }
    document_key::update(directory, false, &[], false)?;
    for node in options.topology.nodes() {
        maker.write_node(directory, &authorities, node)?;
    }
    let principals = identities::principals(options.topology);
    for principal in &principals {
        maker.write_client(directory, &authorities, principal)?;
    }
    let contexts = contexts_file(directory);
    let text = identities::render_contexts(options.topology, &principals, "");
    write_file(&contexts, text.as_bytes(), 0o644)?;
    Ok(Made {
        directory: directory.to_owned(),
        contexts,
        nodes: options.topology.nodes().len(),
        principals: principals
            .into_iter()
            .map(|principal| principal.name)
            .collect(),
    })
}

/// Makes the certificates of one more node, by the authorities that [`create`] made in the directory; returned is the node's folder.
///
/// # Errors
/// [`PkiError`]; a node that has a folder already is refused before anything is written.
pub fn add_node(options: &Options<'_>, name: &str) -> Result<PathBuf, PkiError> {
    let (node, folder, authorities) = to_be_added(options, name)?;
    let maker = Maker {
        topology: options.topology,
        validity: Validity::days(options.valid_days),
    };
    // Of two who do this at once one fails here, and removes nothing of the other's.
    let made = fs::DirBuilder::new().mode(DIRECTORY_MODE).create(&folder);
    made.map_err(|source| PkiError::Write {
        path: folder.clone(),
        source,
    })?;
    if let Err(error) = maker.write_node(options.directory, &authorities, node) {
        // Half a folder would refuse the next try.
        let _ = fs::remove_dir_all(&folder);
        return Err(error);
    }
    Ok(folder)
}

/// The node's folder as [`add_node`] would make it, and makes nothing.
///
/// # Errors
/// As [`add_node`].
pub fn check_add_node(options: &Options<'_>, name: &str) -> Result<PathBuf, PkiError> {
    to_be_added(options, name).map(|(_, folder, _)| folder)
}

fn to_be_added<'a>(
    options: &Options<'a>,
    name: &str,
) -> Result<(&'a Node, PathBuf, Authorities), PkiError> {
    options.check()?;
    let directory = options.directory;
    let node = find_node(options.topology, name)?;
    let folder = node_directory(directory, name);
    if folder.exists() {
        return Err(PkiError::NodeExists { path: folder });
    }
    let authorities = Authorities {
        peer: Authority::read(directory, "peer")?,
        client: Authority::read(directory, "client")?,
        operator: Authority::read(directory, "operator")?,
        server: Authority::read(directory, "server")?,
    };
    Ok((node, folder, authorities))
}

fn find_node<'a>(topology: &'a Topology, name: &str) -> Result<&'a Node, PkiError> {
    topology.node(name).ok_or_else(|| {
        let known: Vec<&str> = topology.nodes().iter().map(Node::name).collect();
        PkiError::NoNode {
            name: name.to_owned(),
            known: known.join(", "),
        }
    })
}

struct Authority {
    pem: String,
    issuer: Issuer<'static, KeyPair>,
}

impl Authority {
    fn read(directory: &Path, name: &str) -> Result<Authority, PkiError> {
        let text = |ends: &str| {
            let path = directory.join(format!("{name}-ca.{ends}"));
            fs::read_to_string(&path).map_err(|source| PkiError::Read { path, source })
        };
        let (pem, key) = (text("pem")?, text("key")?);
        let issuer = KeyPair::from_pem(&key).and_then(|key| Issuer::from_ca_cert_pem(&pem, key));
        let issuer = issuer.map_err(|source| PkiError::Certificate {
            subject: format!("the {name} authority"),
            source,
        })?;
        Ok(Authority { pem, issuer })
    }
}

struct Authorities {
    peer: Authority,
    client: Authority,
    operator: Authority,
    server: Authority,
}

impl Authorities {
    fn each(&self) -> [(&'static str, &Authority); 4] {
        [
            ("peer", &self.peer),
            ("client", &self.client),
            ("operator", &self.operator),
            ("server", &self.server),
        ]
    }
}

#[derive(Clone, Copy)]
struct Validity {
    from: OffsetDateTime,
    until: OffsetDateTime,
}

impl Validity {
    fn days(days: u32) -> Validity {
        let now = OffsetDateTime::now_utc();
        Validity {
            from: now - BACKDATED,
            until: now + Duration::days(i64::from(days)),
        }
    }
}

/// A certificate in PEM and its key.
type Leaf = (String, KeyPair);

struct Maker<'a> {
    topology: &'a Topology,
    validity: Validity,
}

impl Maker<'_> {
    fn params(&self, common_name: &str) -> CertificateParams {
        let mut params = CertificateParams::default();
        let mut subject = DistinguishedName::new();
        subject.push(
            DnType::OrganizationName,
            format!("Banyan {}", self.topology.cluster()),
        );
        subject.push(DnType::CommonName, common_name);
        params.distinguished_name = subject;
        params.not_before = self.validity.from;
        params.not_after = self.validity.until;
        params
    }

    fn authority(&self, name: &str) -> Result<Authority, PkiError> {
        let subject = format!("{name} CA");
        let make = || {
            let key = generate_key()?;
            // Revocation lists are matched by name, so a CA's successor needs a different one.
            let bytes = key.public_key_raw().iter().rev().take(4);
            let suffix: String = bytes.map(|byte| format!("{byte:02x}")).collect();
            let mut params = self.params(&format!("{subject} {suffix}"));
            params.not_after = Validity::days(AUTHORITY_DAYS).until;
            // No authority below this one.
            params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
            params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
            let pem = params.self_signed(&key)?.pem();
            let issuer = Issuer::new(params, key);
            Ok(Authority { pem, issuer })
        };
        make().map_err(|source| PkiError::Certificate { subject, source })
    }

    fn leaf(
        &self,
        subject: &str,
        names: Result<Vec<SanType>, rcgen::Error>,
        usages: &[ExtendedKeyUsagePurpose],
        authority: &Authority,
    ) -> Result<Leaf, PkiError> {
        let make = || {
            let mut params = self.params(subject);
            params.subject_alt_names = names?;
            params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
            params.extended_key_usages = usages.to_vec();
            params.use_authority_key_identifier_extension = true;
            let key = generate_key()?;
            let certificate = params.signed_by(&key, &authority.issuer)?;
            Ok((certificate.pem(), key))
        };
        make().map_err(|source| PkiError::Certificate {
            subject: subject.to_owned(),
            source,
        })
    }

    fn node_leaves(
        &self,
        node: &Node,
        further_names: &[String],
        peers: &Authority,
        servers: &Authority,
    ) -> Result<[(&'static str, Leaf); 2], PkiError> {
        use ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
        let identity = identities::of_node(self.topology, node);
        let peer_names = host_names(node.host(), node.name()).and_then(|mut names| {
            names.push(uri(&identity)?);
            Ok(names)
        });
        let peer = self.leaf(node.name(), peer_names, &[ServerAuth, ClientAuth], peers)?;
        let further = further_names.iter().map(String::as_str);
        let names = [node.host(), node.name()].into_iter().chain(further);
        let names = names.map(host_name).collect();
        let server = self.leaf(node.name(), names, &[ServerAuth], servers)?;
        Ok([("peer", peer), ("server", server)])
    }

    fn client_leaf(
        &self,
        name: &str,
        identity: &str,
        authority: &Authority,
    ) -> Result<Leaf, PkiError> {
        let names = uri(identity).map(|name| vec![name]);
        self.leaf(
            name,
            names,
            &[ExtendedKeyUsagePurpose::ClientAuth],
            authority,
        )
    }

    fn write_node(
        &self,
        directory: &Path,
        authorities: &Authorities,
        node: &Node,
    ) -> Result<(), PkiError> {
        let folder = node_directory(directory, node.name());
        make_directory(&folder)?;
        let further = server_names(self.topology, node).unwrap_or_default();
        let leaves = self.node_leaves(node, further, &authorities.peer, &authorities.server)?;
        for (name, (pem, key)) in leaves {
            write_pair(&folder, name, &pem, &key)?;
        }
        let crls = files::read_optional(&directory.join(revocation::BUNDLE))?;
        if !crls.is_empty() {
            write_file(&folder.join(revocation::BUNDLE), crls.as_bytes(), 0o644)?;
        }
        for (name, authority) in authorities.each() {
            let path = folder.join(format!("{name}-ca.pem"));
            write_file(&path, authority.pem.as_bytes(), 0o644)?;
        }
        document_key::copy(directory, &folder)
    }

    fn write_client(
        &self,
        directory: &Path,
        authorities: &Authorities,
        principal: &identities::Principal,
    ) -> Result<(), PkiError> {
        let authority = if principal.is_operator() {
            &authorities.operator
        } else {
            &authorities.client
        };
        let (pem, key) =
            self.client_leaf(&principal.name, &principal.uri(self.topology), authority)?;
        write_pair(&directory.join("clients"), &principal.name, &pem, &key)
    }
}

fn generate_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}

fn uri(text: &str) -> Result<SanType, rcgen::Error> {
    Ok(SanType::URI(Ia5String::try_from(text.to_owned())?))
}

/// The names under which a node is called: its host, and its own name for those who map it.
fn host_names(host: &str, name: &str) -> Result<Vec<SanType>, rcgen::Error> {
    [host, name].into_iter().map(host_name).collect()
}

fn host_name(host: &str) -> Result<SanType, rcgen::Error> {
    Ok(match host.parse::<IpAddr>() {
        Ok(address) => SanType::IpAddress(address),
        Err(_) => SanType::DnsName(Ia5String::try_from(host.to_owned())?),
    })
}

fn server_names<'a>(topology: &'a Topology, node: &Node) -> Option<&'a [String]> {
    topology.site(node.site())?.server_names()
}
