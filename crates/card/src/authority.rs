//! Certificates for document signers: requests to a real country signing CA (CSCA), and a
//! development CSCA whose cards are marked SPECIMEN.

mod profile;

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use banyan_io::durable;
use rcgen::{CertificateParams, DnType, KeyPair, KeyUsagePurpose, SigningKey};
use time::{OffsetDateTime, PrimitiveDateTime};
use x509_parser::prelude::X509Name;

use self::profile::{Issuer, Role};
use crate::certificate::{check_validity, extension};
use crate::crypto::{P256, PrivateKey, PublicKey, Scheme, balanced};
use crate::signer::{read_key, read_pem, short_id};
use crate::tlv::{CONTEXT_0, bits, descend, integer, sequence, tlv};
use crate::{Pkcs11, SignerError, token::TokenKey};

/// The kinds of key that [`request_signer`] can generate.
pub const KEY_ALGORITHMS: &[&str] = &[
    "p256",
    "p384",
    "p521",
    "brainpool256",
    "brainpool384",
    "brainpool512",
    "rsa2048",
    "rsa3072",
    "rsa4096",
];

/// The organisation name that identifies a development CSCA.
const DEVELOPMENT: &str = "Banyan development";

/// Why a CSCA or a signer could not be created.
#[derive(Debug, thiserror::Error)]
pub enum AuthorityError {
    #[error("{0} already exists")]
    Exists(PathBuf),
    #[error("a signer name must have 1 to 64 ASCII letters, digits, hyphens or underscores")]
    Name,
    #[error("cannot write to {path}")]
    Write { path: PathBuf, source: io::Error },
    #[error(transparent)]
    Certificate(#[from] rcgen::Error),
    #[error(transparent)]
    Key(#[from] SignerError),
    #[error("an organisation name must have 1 to 64 characters")]
    Organisation,
    #[error("the token already has a {0} key with this label")]
    OtherAlgorithm(String),
    #[error("the new key {key:?} has no certificate and cannot be removed ({removal}); delete it")]
    KeyLeft {
        /// Its path, or its label in the token.
        key: String,
        removal: String,
        source: Box<Self>,
    },
}

impl AuthorityError {
    /// Adds the failure, if any, to remove the key that was generated before this error.
    pub(crate) fn after_removing(self, key: &str, removal: Result<(), impl ToString>) -> Self {
        match removal {
            Ok(()) => self,
            Err(error) => Self::KeyLeft {
                key: key.into(),
                removal: error.to_string(),
                source: Box::new(self),
            },
        }
    }
}

/// Creates `csca.pem` and `csca.key` in `dir`. Fails if either exists.
pub fn init(dir: impl AsRef<Path>) -> Result<(), AuthorityError> {
    let key = new_key()?;
    let public = public_key(&key);
    let issuer = Issuer {
        name: profile::name(
            DEVELOPMENT,
            &format!("CSCA {}", short_id(key.public_key_raw())),
        ),
        key_identifier: public.identifier(),
        scheme: public.default_scheme(),
        expires: PrimitiveDateTime::MAX.assume_utc(),
    };
    let body = profile::body(Role::Csca, &issuer.name, &public, &issuer);
    let signature = balanced(|| key.sign(&body))?;
    let certificate = signed_pem("CERTIFICATE", &body, issuer.scheme, &signature);
    save(dir.as_ref(), "csca.pem", &certificate, Some(&key))
}

/// Issues `NAME.pem` under the CSCA in `dir`, with a new key in `token` or else in `NAME.key`.
pub fn issue_signer(
    dir: impl AsRef<Path>,
    name: &str,
    token: Option<&Pkcs11>,
) -> Result<(), AuthorityError> {
    let dir = dir.as_ref();
    check_name(name)?;
    let (issuer, issuer_key) = read_issuer(dir)?;
    let certify = |public: &PublicKey, key| {
        let body = profile::body(
            Role::Signer,
            &profile::name(DEVELOPMENT, name),
            public,
            &issuer,
        );
        let signature = issuer_key
            .sign(issuer.scheme, &body)
            .ok_or(SignerError::KeyMismatch)?;
        let certificate = signed_pem("CERTIFICATE", &body, issuer.scheme, &signature);
        save(dir, &format!("{name}.pem"), &certificate, key)
    };
    if let Some(token) = token {
        return token.generate(P256.name, |public| certify(public, None));
    }
    let key = new_key()?;
    certify(&public_key(&key), Some(&key))
}

/// Creates `printer.pem` and `printer.key` in `dir`, to try the hand-over of chip keys.
pub fn issue_printer(dir: impl AsRef<Path>) -> Result<(), AuthorityError> {
    let (key, mut params) = (new_key()?, CertificateParams::default());
    params
        .distinguished_name
        .push(DnType::CommonName, "Banyan development printer");
    params.key_usages = vec![KeyUsagePurpose::KeyAgreement];
    save(
        dir.as_ref(),
        "printer.pem",
        &params.self_signed(&key)?.pem(),
        Some(&key),
    )
}

/// Writes the PKCS#10 request `NAME.csr` in `dir` for the key in `token`. If there is no such key,
/// it is generated with one of [`KEY_ALGORITHMS`], by default P-256.
pub fn request_signer(
    dir: impl AsRef<Path>,
    name: &str,
    organisation: &str,
    token: &Pkcs11,
    algorithm: Option<&str>,
) -> Result<(), AuthorityError> {
    check_name(name)?;
    if !(1..=64).contains(&organisation.chars().count()) {
        return Err(AuthorityError::Organisation);
    }
    let request = |public: &PublicKey| {
        if algorithm.is_some_and(|wanted| wanted != public.algorithm()) {
            return Err(AuthorityError::OtherAlgorithm(public.algorithm()));
        }
        let (subject, scheme) = (profile::name(organisation, name), public.default_scheme());
        let body = sequence(&[
            &integer(&[0]),
            &subject,
            &public.encode(),
            &tlv(CONTEXT_0, &[]),
        ]);
        let signature = TokenKey::new(token).sign(scheme, &body)?;
        if !public.verifies(scheme, &body, &signature) {
            return Err(SignerError::KeyMismatch.into());
        }
        let request = signed_pem("CERTIFICATE REQUEST", &body, scheme, &signature);
        save(dir.as_ref(), &format!("{name}.csr"), &request, None)
    };
    match token.public_key()? {
        Some(public) => request(&public),
        None => token.generate(algorithm.unwrap_or(P256.name), request),
    }
}

pub(crate) fn is_development(name: &X509Name<'_>) -> bool {
    name.iter_organization()
        .any(|value| value.as_slice() == DEVELOPMENT.as_bytes())
}

fn check_name(name: &str) -> Result<(), AuthorityError> {
    let allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    ((1..=64).contains(&name.len()) && name.chars().all(allowed))
        .then_some(())
        .ok_or(AuthorityError::Name)
}

pub(crate) fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

/// The public half of a key from [`new_key`].
pub(crate) fn public_key(key: &KeyPair) -> PublicKey {
    PublicKey::Ec(&P256, key.public_key_raw().to_vec())
}

fn signed_pem(label: &str, body: &[u8], scheme: Scheme, signature: &[u8]) -> String {
    let block = pem::Pem::new(label, sequence(&[body, &scheme.encode(), &bits(signature)]));
    pem::encode_config(
        &block,
        pem::EncodeConfig::new().set_line_ending(pem::LineEnding::LF),
    )
}

fn read_issuer(dir: &Path) -> Result<(Issuer, PrivateKey), SignerError> {
    let key = read_key(&dir.join("csca.key"))?;
    let expected = "a current certificate for csca.key";
    let issuer = read_pem(&dir.join("csca.pem"), expected, |pem| {
        let csca = pem.parse_x509().ok()?;
        check_validity(&csca, OffsetDateTime::now_utc()).ok()?;
        let (public, scheme) = PublicKey::for_signing(&csca).ok()?;
        let identifier = extension(&csca, profile::SUBJECT_KEY).and_then(|id| descend(id, &[0]));
        public
            .verifies(scheme, &[], &key.sign(scheme, &[])?)
            .then(|| Issuer {
                name: csca.subject().as_raw().to_vec(),
                key_identifier: identifier.map_or_else(|| public.identifier(), Vec::from),
                scheme,
                expires: csca.validity().not_after.to_datetime(),
            })
    })?;
    Ok((issuer, key))
}

/// Writes the key first, so that a certificate never exists without its key.
fn save(
    dir: &Path,
    name: &str,
    certificate: &str,
    key: Option<&KeyPair>,
) -> Result<(), AuthorityError> {
    let paths = [dir.join(name).with_extension("key"), dir.join(name)];
    if let Some(path) = paths.iter().find(|path| path.symlink_metadata().is_ok()) {
        return Err(AuthorityError::Exists(path.clone()));
    }
    let [key_path, certificate_path] = &paths;
    let create = |path: &Path, text: &str| {
        durable::create_directory(dir, 0o700)?;
        let mut file = tempfile::NamedTempFile::new_in(dir)?;
        file.write_all(text.as_bytes())?;
        durable::publish_new(file, path)
    };
    let failed = |source| AuthorityError::Write {
        path: dir.into(),
        source,
    };
    if let Some(key) = key {
        create(key_path, &key.serialize_pem()).map_err(failed)?;
    }
    match create(certificate_path, certificate).map_err(failed) {
        Err(error) if key.is_some() && !certificate_path.exists() => {
            Err(error.after_removing(&key_path.to_string_lossy(), fs::remove_file(key_path)))
        }
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use std::error::Error as _;

    use super::*;

    #[test]
    fn a_key_that_stays_behind_is_reported_with_the_first_error() {
        let after = |removal| AuthorityError::Name.after_removing("ds.key", removal);
        assert!(matches!(after(Ok(())), AuthorityError::Name));
        let error = after(Err("read-only"));
        let text = error.to_string();
        assert!(
            text.contains("ds.key") && text.contains("read-only"),
            "{text}"
        );
        let cause = error.source().unwrap().to_string();
        assert_eq!(cause, AuthorityError::Name.to_string());
    }
}
