//! The signature algorithms of ICAO 9303 part 12, and their keys.

mod brainpool512;
mod curve;
mod key;
mod scheme;

use ring::rand::{SecureRandom, SystemRandom};
use x509_parser::asn1_rs::Oid;
use x509_parser::objects::{oid_registry, oid2sn};

pub(crate) use curve::{CURVES, Curve, P256, P384, balanced, der_signature};
pub(crate) use key::{PrivateKey, PublicKey};
pub(crate) use scheme::{Hash, Method, Scheme};

/// An algorithm, curve or key size that Banyan cannot use.
#[derive(Debug, Clone, thiserror::Error)]
#[error("unsupported {0}")]
pub struct Unsupported(pub(crate) String);

impl Unsupported {
    fn oid(kind: &str, oid: &[u8]) -> Self {
        if !(1..=32).contains(&oid.len()) {
            return Self(format!("{kind} encoding"));
        }
        let oid = Oid::new(oid.into());
        Self(match oid2sn(&oid, oid_registry()) {
            Ok(name) => format!("{kind} {name} ({oid})"),
            Err(_) => format!("{kind} {oid}"),
        })
    }
}

pub(crate) fn random<const N: usize>() -> Option<[u8; N]> {
    let mut bytes = [0; N];
    SystemRandom::new().fill(&mut bytes).ok()?;
    Some(bytes)
}
