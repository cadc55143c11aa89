//! What a PKI directory needs to know about an issued certificate.

use std::fmt::Display;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use banyan_io::revocation::CertificateId;
use banyan_wire::identity::{Authority, Identity};
use rcgen::SerialNumber;
use time::OffsetDateTime;
use x509_parser::extensions::GeneralName;
use x509_parser::pem::Pem;

use crate::PkiError;

/// A certificate of a node or principal.
#[derive(Debug, Clone)]
pub struct Certificate {
    pub path: PathBuf,
    /// A server certificate has none.
    pub identity: Option<Identity>,
    pub serial: SerialNumber,
    pub not_after: OffsetDateTime,
    pub(crate) id: CertificateId,
    /// Its DNS names and IP addresses.
    pub(crate) hosts: Vec<String>,
}

impl Certificate {
    /// Parses all certificates in the text of a file.
    pub(crate) fn parse(path: &Path, text: &str) -> Result<Vec<Self>, PkiError> {
        let mut all = Vec::new();
        for pem in Pem::iter_from_buffer(text.as_bytes()) {
            let pem = pem.map_err(damaged(path))?;
            let parsed = pem.parse_x509().map_err(damaged(path))?;
            let names = parsed.subject_alternative_name().map_err(damaged(path))?;
            let names = names.iter().flat_map(|names| &names.value.general_names);
            let uris = names.clone().filter_map(|name| match name {
                GeneralName::URI(uri) => Some(*uri),
                _ => None,
            });
            all.push(Self {
                path: path.to_owned(),
                identity: Identity::of_uris(uris).ok(),
                serial: SerialNumber::from_slice(parsed.raw_serial()),
                not_after: parsed.validity().not_after.to_datetime(),
                id: CertificateId::from(&parsed),
                hosts: names.filter_map(host_of).collect(),
            });
        }
        Ok(all)
    }

    /// Parses the first certificate in the text of a file.
    pub(crate) fn first(path: &Path, text: &str) -> Result<Self, PkiError> {
        let first = Self::parse(path, text)?.into_iter().next();
        first.ok_or_else(|| damaged(path)("it holds no certificate"))
    }
}

fn host_of(name: &GeneralName<'_>) -> Option<String> {
    let address = match *name {
        GeneralName::DNSName(name) => return Some(name.to_owned()),
        GeneralName::IPAddress(bytes) => match <[u8; 4]>::try_from(bytes) {
            Ok(v4) => IpAddr::from(v4),
            Err(_) => IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?),
        },
        _ => return None,
    };
    Some(address.to_string())
}

/// The name of the CA that issues certificates with this identity.
pub(crate) fn authority_of(identity: Option<&Identity>) -> &'static str {
    match identity.map(Identity::authority) {
        Some(Authority::Peers) => "peer",
        Some(Authority::Clients) => "client",
        Some(Authority::Operators) => "operator",
        None => "server",
    }
}

pub(crate) fn damaged<E: Display>(path: &Path) -> impl Fn(E) -> PkiError {
    move |error| PkiError::Damaged {
        path: path.to_owned(),
        cause: error.to_string(),
    }
}
