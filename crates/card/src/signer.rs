//! The document signer: a certificate and its key, in a file or a PKCS#11 token.

use std::path::{Path, PathBuf};
use std::{fmt, io};

use time::{Date, Duration, OffsetDateTime};
use x509_parser::prelude::{FromDer, Pem, X509Certificate};
use zeroize::Zeroizing;

use crate::certificate::{check_usage, check_validity, is_document_signer, utc};
use crate::crypto::{PrivateKey, PublicKey, Scheme, Unsupported};
use crate::{Pkcs11, Trust, TrustError, package::read_bounded, sod::sha256, token::TokenKey};

/// No certificate outlasts a card without an expiry date, so it must cover this much of its life.
const UNLIMITED_CARD_COVER: Duration = Duration::days(3_650);
const SELF_TEST: &[u8] = b"Banyan document signer self-test";

/// Why a signer could not be opened or could not sign.
#[derive(Debug, thiserror::Error)]
pub enum SignerError {
    #[error("cannot read {path}")]
    Read { path: PathBuf, source: io::Error },
    #[error("{path} does not contain {expected}")]
    Content {
        path: PathBuf,
        expected: &'static str,
    },
    #[error(
        "the certificate has expired or is not yet valid: it runs from {} to {}",
        utc(.from), utc(.until)
    )]
    Validity {
        from: OffsetDateTime,
        until: OffsetDateTime,
    },
    #[error("the key does not belong to the certificate")]
    KeyMismatch,
    #[error("cannot sign with the key file")]
    Sign(#[source] rcgen::Error),
    #[error("cannot load PKCS#11 module {path}")]
    Module {
        path: PathBuf,
        source: cryptoki::error::Error,
    },
    #[error("expected one PKCS#11 {object} labelled {label:?}, found {found}")]
    Label {
        object: &'static str,
        label: String,
        found: usize,
    },
    #[error("the system's random number generator failed")]
    Random,
    #[error("the token already has a key labelled {0:?}")]
    KeyExists(String),
    /// Do not retry automatically: tokens lock after a few wrong PINs.
    #[error("the token rejected the PIN")]
    WrongPin,
    #[error(transparent)]
    Token(#[from] cryptoki::error::Error),
    /// Someone must log in with the vendor's tool, or reset the PIN.
    #[error("the token's PIN is locked, has expired or has only one attempt left")]
    PinBlocked,
    #[error(transparent)]
    Unsupported(#[from] Unsupported),
    #[error("the certificate's {0} is malformed")]
    Extension(&'static str),
    #[error("the key may only sign within its usage period, from {} to {}", utc(.from), utc(.until))]
    UsagePeriod {
        from: OffsetDateTime,
        until: OffsetDateTime,
    },
    #[error("the certificate is for the document types {0:?}, and not for ID cards")]
    DocumentType(Vec<String>),
    #[error("the card would outlive the signer's certificate, which ends on {0}")]
    Outlived(Date),
    #[error(transparent)]
    Trust(#[from] TrustError),
}

impl SignerError {
    /// Returns whether the token is absent or failing, so that a retry is safe and may succeed.
    pub fn is_transient(&self) -> bool {
        matches!(
            self,
            Self::Token(_)
                | Self::Label {
                    object: "token",
                    found: 0,
                    ..
                }
        )
    }
}

/// Signs cards. One signer can be shared between threads.
pub struct Signer {
    certificate: Vec<u8>,
    public: PublicKey,
    pub(crate) scheme: Scheme,
    key: Key,
    may_be_outlived: bool,
    /// The files of the CSCA and its revocation lists.
    trust: Option<(PathBuf, Vec<PathBuf>)>,
}

enum Key {
    File(PrivateKey),
    Token(TokenKey),
}

impl Signer {
    /// Opens a PEM certificate and its unencrypted PEM key.
    pub fn from_key_file(
        cert: impl AsRef<Path>,
        key: impl AsRef<Path>,
    ) -> Result<Self, SignerError> {
        Self::from_key_file_at(cert, key, OffsetDateTime::now_utc())
    }

    /// Like [`Self::from_key_file`], with the caller's clock.
    pub fn from_key_file_at(
        cert: impl AsRef<Path>,
        key: impl AsRef<Path>,
        now: OffsetDateTime,
    ) -> Result<Self, SignerError> {
        Self::open(cert.as_ref(), Key::File(read_key(key.as_ref())?), now)
    }

    /// Opens a PEM certificate whose key is in a token.
    pub fn from_pkcs11(cert: impl AsRef<Path>, token: &Pkcs11) -> Result<Self, SignerError> {
        Self::open(
            cert.as_ref(),
            Key::Token(TokenKey::new(token)),
            OffsetDateTime::now_utc(),
        )
    }

    /// Allows cards that expire after the signer's certificate.
    pub fn allow_outliving_cards(&mut self) {
        self.may_be_outlived = true;
    }

    /// Checks the signer against a file of CSCA certificates and their revocation lists. If it
    /// passes, [`Self::check`] reads the same files again each time.
    pub fn require_trust(&mut self, csca: &Path, crls: &[PathBuf]) -> Result<(), TrustError> {
        Trust::from_files(csca, crls)?.check(&self.certificate(), OffsetDateTime::now_utc())?;
        self.trust = Some((csca.into(), crls.into()));
        Ok(())
    }

    /// Checks that the signer is still trusted and can sign.
    pub fn check(&self) -> Result<(), SignerError> {
        let now = OffsetDateTime::now_utc();
        if let Some((csca, crls)) = &self.trust {
            Trust::from_files(csca, crls)?.check(&self.certificate(), now)?;
        }
        self.sign(SELF_TEST, now).map(drop)
    }

    /// Checks that the certificate lasts until a card's last day, or for ten more years if the
    /// card never expires. Specimens are exempt: development signers of 0.2.0 last three years.
    pub fn check_card_expiry(&self, expires: Option<Date>) -> Result<(), SignerError> {
        let until = self.certificate().validity().not_after.to_datetime().date();
        let needed =
            expires.unwrap_or_else(|| OffsetDateTime::now_utc().date() + UNLIMITED_CARD_COVER);
        (needed <= until || self.may_be_outlived || self.is_specimen())
            .then_some(())
            .ok_or(SignerError::Outlived(until))
    }

    /// Returns the first 16 hex digits of the certificate's SHA-256 fingerprint.
    pub fn id(&self) -> String {
        short_id(&self.certificate)
    }

    /// Returns an id like [`Self::id`], but of the public key: all its certificates share it.
    pub fn key_id(&self) -> String {
        key_id(&self.certificate())
    }

    /// Returns whether a development CSCA issued this signer.
    pub fn is_specimen(&self) -> bool {
        crate::authority::is_development(self.certificate().issuer())
    }

    pub(crate) fn certificate(&self) -> X509Certificate<'_> {
        X509Certificate::from_der(&self.certificate)
            .expect("the certificate was parsed on opening")
            .1
    }

    /// Verifies each signature, so that a replaced key or a faulty token cannot spoil cards.
    pub(crate) fn sign(&self, message: &[u8], now: OffsetDateTime) -> Result<Vec<u8>, SignerError> {
        let certificate = self.certificate();
        check_validity(&certificate, now)?;
        check_usage(&certificate, now)?;
        let signature = match &self.key {
            Key::File(key) => key
                .sign(self.scheme, message)
                .ok_or(SignerError::KeyMismatch)?,
            Key::Token(key) => key.sign(self.scheme, message)?,
        };
        self.public
            .verifies(self.scheme, message, &signature)
            .then_some(signature)
            .ok_or(SignerError::KeyMismatch)
    }

    fn open(path: &Path, key: Key, now: OffsetDateTime) -> Result<Self, SignerError> {
        let expected = "a document signer certificate in PEM format";
        let (certificate, algorithms) = read_pem(path, expected, |pem| {
            let parsed = pem.parse_x509().ok().filter(is_document_signer)?;
            Some((parsed.as_raw().to_vec(), PublicKey::for_signing(&parsed)))
        })?;
        let (public, scheme) = algorithms?;
        let signer = Self {
            certificate,
            public,
            scheme,
            key,
            may_be_outlived: false,
            trust: None,
        };
        signer.sign(SELF_TEST, now)?;
        Ok(signer)
    }
}

impl fmt::Debug for Signer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Signer").field(&self.id()).finish()
    }
}

/// What a signer's certificate says without its key.
#[derive(Debug)]
pub struct SignerIdentity {
    /// See [`Signer::id`].
    pub id: String,
    /// See [`Signer::key_id`].
    pub key_id: String,
    /// Whether the CSCA's lists revoke the certificate.
    pub is_listed: bool,
}

/// Reads a signer's certificate, which may have expired.
pub fn identify_signer(
    path: &Path,
    csca: Option<&Path>,
    crls: &[PathBuf],
) -> Result<SignerIdentity, SignerError> {
    let trust = csca.map(|it| Trust::from_files(it, crls)).transpose()?;
    let expected = "a document signer certificate in PEM format";
    let (id, key_id, checked) = read_pem(path, expected, |pem| {
        let parsed = pem.parse_x509().ok().filter(is_document_signer)?;
        let checked = trust.as_ref().map(|it| it.check_revocation(&parsed));
        Some((short_id(parsed.as_raw()), key_id(&parsed), checked))
    })?;
    let is_listed = match checked {
        Some(Err(TrustError::Revoked)) => true,
        Some(Err(error)) => return Err(error.into()),
        _ => false,
    };
    Ok(SignerIdentity {
        id,
        key_id,
        is_listed,
    })
}

/// Omits the algorithm, because certificates of one key may name its curve or spell it out. The
/// registry stores these ids, so this must never change.
fn key_id(certificate: &X509Certificate<'_>) -> String {
    short_id(&certificate.public_key().subject_public_key.data)
}

/// Returns the first PEM block of a file that `parse` accepts.
pub(crate) fn read_pem<T>(
    path: &Path,
    expected: &'static str,
    parse: impl FnMut(Pem) -> Option<T>,
) -> Result<T, SignerError> {
    let bytes = read_bounded(path).map_err(|source| SignerError::Read {
        path: path.into(),
        source,
    })?;
    let bytes = Zeroizing::new(bytes);
    let blocks = pem::parse_many(&bytes).unwrap_or_default();
    let mut blocks = blocks.into_iter().map(|block| Pem {
        label: block.tag().into(),
        contents: block.into_contents(),
    });
    blocks.find_map(parse).ok_or_else(|| SignerError::Content {
        path: path.into(),
        expected,
    })
}

pub(crate) fn read_key(path: &Path) -> Result<PrivateKey, SignerError> {
    let expected = "an unencrypted private key in PEM format";
    Ok(read_pem(path, expected, PrivateKey::parse)??)
}

pub(crate) fn short_id(bytes: &[u8]) -> String {
    sha256(bytes).map(|byte| format!("{byte:02x}"))[..8].concat()
}
