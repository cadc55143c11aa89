//! A development country signing CA (CSCA). Cards signed under it are marked SPECIMEN.

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use banyan_io::durable;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PublicKeyData, SignatureAlgorithm,
};
use time::{Duration, OffsetDateTime};
use x509_parser::prelude::{Pem, X509Name};

use crate::signer::{check_validity, read_as, read_key, short_id};
use crate::{Pkcs11, SignerError};

/// The organisation name that identifies a development CSCA.
const DEVELOPMENT: &str = "Banyan development";
const CSCA_LIFETIME: Duration = Duration::days(30 * 365);
const SIGNER_LIFETIME: Duration = Duration::days(3 * 365);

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
}

/// Creates `csca.pem` and `csca.key` in `dir`. Fails if either exists.
pub fn init(dir: impl AsRef<Path>) -> Result<(), AuthorityError> {
    let key = KeyPair::generate()?;
    let mut params = parameters(
        &format!("CSCA {}", short_id(key.der_bytes())),
        CSCA_LIFETIME,
    );
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    save(
        dir.as_ref(),
        "csca",
        &params.self_signed(&key)?.pem(),
        Some(&key),
    )
}

/// Issues `NAME.pem` under the CSCA in `dir`, with a new key in `token` or else in `NAME.key`.
pub fn issue_signer(
    dir: impl AsRef<Path>,
    name: &str,
    token: Option<&Pkcs11>,
) -> Result<(), AuthorityError> {
    let dir = dir.as_ref();
    let allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    if !(1..=64).contains(&name.len()) || !name.chars().all(allowed) {
        return Err(AuthorityError::Name);
    }
    let (issuer, expires) = read_issuer(dir)?;
    let mut params = parameters(name, SIGNER_LIFETIME);
    params.not_after = params.not_after.min(expires);
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.use_authority_key_identifier_extension = true;
    if let Some(token) = token {
        return token.generate(|point| {
            save(
                dir,
                name,
                &params.signed_by(&Point(point), &issuer)?.pem(),
                None,
            )
        });
    }
    let key = KeyPair::generate()?;
    save(
        dir,
        name,
        &params.signed_by(&key, &issuer)?.pem(),
        Some(&key),
    )
}

pub(crate) fn is_development(name: &X509Name<'_>) -> bool {
    name.iter_organization()
        .any(|value| value.as_slice() == DEVELOPMENT.as_bytes())
}

struct Point<'a>(&'a [u8]);

impl PublicKeyData for Point<'_> {
    fn der_bytes(&self) -> &[u8] {
        self.0
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &rcgen::PKCS_ECDSA_P256_SHA256
    }
}

/// Returns the CSCA and its expiry time.
fn read_issuer(dir: &Path) -> Result<(Issuer<'static, KeyPair>, OffsetDateTime), SignerError> {
    let key = read_key(&dir.join("csca.key"))?;
    read_as(
        &dir.join("csca.pem"),
        "a current certificate for csca.key",
        |text| {
            let pem = Pem::iter_from_buffer(text.as_bytes()).next()?.ok()?;
            let csca = pem.parse_x509().ok()?;
            check_validity(&csca, OffsetDateTime::now_utc()).ok()?;
            if csca.public_key().subject_public_key.data != key.der_bytes() {
                return None;
            }
            Some((
                Issuer::from_ca_cert_pem(text, key).ok()?,
                csca.validity().not_after.to_datetime(),
            ))
        },
    )
}

fn parameters(name: &str, lifetime: Duration) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params
        .distinguished_name
        .push(DnType::OrganizationName, DEVELOPMENT);
    params.distinguished_name.push(DnType::CommonName, name);
    // Backdated to tolerate clock skew between machines.
    params.not_before = OffsetDateTime::now_utc() - Duration::DAY;
    params.not_after = params.not_before + lifetime;
    params
}

/// Writes the key first, so that a certificate never exists without its key.
fn save(
    dir: &Path,
    name: &str,
    certificate: &str,
    key: Option<&KeyPair>,
) -> Result<(), AuthorityError> {
    let paths = ["key", "pem"].map(|extension| dir.join(name).with_extension(extension));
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
    let result = create(certificate_path, certificate);
    if result.is_err() && key.is_some() && !certificate_path.exists() {
        let _ = fs::remove_file(key_path);
    }
    result.map_err(failed)
}
