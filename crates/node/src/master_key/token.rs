//! A master key in a PKCS#11 token, used with AES-GCM.

use std::fs;
use std::path::PathBuf;
use std::sync::OnceLock;

use banyan_io::pkcs11::{LoginError, login};
use cryptoki::error::Error;
use cryptoki::mechanism::Mechanism;
use cryptoki::mechanism::aead::GcmParams;
use cryptoki::object::{Attribute, ObjectClass, ObjectHandle};
use cryptoki::session::Session;

use super::CONTEXT;

const NONCE_BYTES: usize = 12;

#[derive(Clone, Debug)]
pub(crate) struct Token {
    pub(crate) module: PathBuf,
    pub(crate) token: String,
    pub(crate) key_label: String,
    pub(crate) pin_file: PathBuf,
    /// The hash of a PIN that was rejected. Tokens lock after a few attempts.
    pub(crate) rejected: OnceLock<blake3::Hash>,
}

fn text(error: Error) -> String {
    format!("the PKCS#11 token failed: {error}")
}

fn gcm(nonce: &mut [u8]) -> Result<Mechanism<'_>, String> {
    let parameters = GcmParams::new(nonce, CONTEXT.as_bytes(), 128.into());
    parameters.map(Mechanism::AesGcm).map_err(text)
}

impl Token {
    pub(super) fn pin(&self) -> Result<String, String> {
        let pin = fs::read_to_string(&self.pin_file);
        let pin = pin.map_err(|it| format!("cannot read {}: {it}", self.pin_file.display()))?;
        Ok(pin.trim_matches(['\u{feff}', '\r', '\n']).to_owned())
    }

    /// Why the token does not answer. A rejected PIN is an answer.
    pub(super) fn absence(&self) -> Option<String> {
        match self.login(&self.pin().ok()?, false) {
            Err(LoginError::Module(_)) if self.module.exists() => None,
            Err(error @ (LoginError::Module(_) | LoginError::Tokens(0) | LoginError::Token(_))) => {
                Some(self.explain(error))
            }
            _ => None,
        }
    }

    fn login(&self, pin: &str, writable: bool) -> Result<Session, LoginError> {
        let hash = blake3::hash(pin.as_bytes());
        if self.rejected.get() == Some(&hash) {
            return Err(LoginError::WrongPin);
        }
        let session = login(&self.module, &self.token, pin, writable);
        if let Err(LoginError::WrongPin) = session {
            let _ = self.rejected.set(hash);
        }
        session
    }

    fn explain(&self, error: LoginError) -> String {
        match error {
            LoginError::Module(cause) => format!("cannot load {}: {cause}", self.module.display()),
            LoginError::PinBlocked => {
                "the token's PIN is locked, has expired or has only one attempt left".to_owned()
            }
            LoginError::Tokens(count) => {
                format!("{count} PKCS#11 tokens are labelled {:?}", self.token)
            }
            LoginError::WrongPin => "the token rejected the PIN".to_owned(),
            LoginError::Token(error) => text(error),
        }
    }

    fn keys(&self, writable: bool) -> Result<(Session, Vec<ObjectHandle>), String> {
        let session = self.login(&self.pin()?, writable);
        let session = session.map_err(|error| self.explain(error))?;
        let found =
            session.find_objects(&[Attribute::Class(ObjectClass::SECRET_KEY), self.label()]);
        Ok((session, found.map_err(text)?))
    }

    fn key(&self) -> Result<(Session, ObjectHandle), String> {
        let (session, keys) = self.keys(false)?;
        match keys[..] {
            [key] => Ok((session, key)),
            _ => Err(format!(
                "the token has {} keys labelled {:?}",
                keys.len(),
                self.key_label
            )),
        }
    }

    fn label(&self) -> Attribute {
        Attribute::Label(self.key_label.as_bytes().to_vec())
    }

    pub(super) fn generate(&self) -> Result<(), String> {
        let (session, keys) = self.keys(true)?;
        if !keys.is_empty() {
            return Err(format!(
                "the token already has a key labelled {:?}",
                self.key_label
            ));
        }
        let attributes = [
            self.label(),
            Attribute::Token(true),
            Attribute::Private(true),
            Attribute::Sensitive(true),
            Attribute::Extractable(false),
            Attribute::Encrypt(true),
            Attribute::Decrypt(true),
            Attribute::ValueLen(32.into()),
        ];
        session
            .generate_key(&Mechanism::AesKeyGen, &attributes)
            .map(drop)
            .map_err(text)
    }

    pub(super) fn wrap(&self, secret: &[u8]) -> Result<Vec<u8>, String> {
        let ((session, key), mut nonce) = (self.key()?, super::random::<NONCE_BYTES>());
        // Some tokens write a nonce of their own into the buffer.
        let sealed = session
            .encrypt(&gcm(&mut nonce)?, key, secret)
            .map_err(text)?;
        Ok([&nonce[..], &sealed].concat())
    }

    pub(super) fn unwrap(&self, wrapped: &[u8]) -> Result<Vec<u8>, String> {
        let (session, key) = self.key()?;
        let (nonce, sealed) = wrapped
            .split_at_checked(NONCE_BYTES)
            .ok_or("it is too short")?;
        let opened = session.decrypt(&gcm(&mut nonce.to_vec())?, key, sealed);
        opened.map_err(|_| "the token's key does not decrypt it".into())
    }
}
