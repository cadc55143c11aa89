//! Master keys and the encrypted object format.
//!
//! ```text
//! "BNYO" | version (1 byte) | key id (8) | salt (32) | ciphertext | tag (16)
//! ```
//!
//! Each write derives an AES-256-GCM key from the master key and a random salt with HKDF-SHA256.
//! That key encrypts one message, so the nonce is zero and GCM's limit on messages per key does not
//! apply. The header and the object's name are associated data, and the tag is the checksum.

use std::path::Path;
use std::{fmt, fs, io};

use bytes::Bytes;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce};
use ring::error::Unspecified;
use ring::rand::{SecureRandom, SystemRandom};
use ring::{hkdf, hmac};

use crate::error::{OpenError, SiteError, UNKNOWN_KEY};

const MAGIC_AND_VERSION: &[u8] = b"BNYO\x01";
const KEY_BYTES: usize = 32;
const ID_BYTES: usize = 8;
const SALT_BYTES: usize = 32;
const HEADER_BYTES: usize = MAGIC_AND_VERSION.len() + ID_BYTES + SALT_BYTES;

/// One or more master keys. The first encrypts and all decrypt.
#[derive(Clone)]
pub struct Keys(Vec<Key>);

impl Keys {
    /// Reads one key of 64 hex digits per line, skipping blank lines and `#` comment lines.
    #[expect(clippy::disallowed_methods, reason = "banned in turn")]
    pub fn load(path: impl AsRef<Path>) -> Result<Self, OpenError> {
        let path = path.as_ref();
        let invalid = |cause| OpenError::Keys {
            path: path.into(),
            cause,
        };
        let bytes = fs::read(path).map_err(|error| invalid(error.to_string()))?;
        let text = String::from_utf8_lossy(&bytes);
        let text = text.trim_start_matches('\u{feff}');
        let mut keys = Vec::new();
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            if !line.is_empty() && !line.starts_with('#') {
                let malformed = || invalid(format!("line {number} is not 64 hex digits"));
                keys.push(Key::parse(line).ok_or_else(malformed)?);
            }
        }
        if keys.is_empty() {
            return Err(invalid("the file contains no key".into()));
        }
        Ok(Self(keys))
    }

    /// Encrypts data for a caller that stores it by itself. The result opens only under `name`.
    pub fn seal(&self, name: &str, data: &[u8]) -> io::Result<Bytes> {
        self.encrypt(name, data)
            .map_err(|_| io::Error::other("encryption failed"))
    }

    /// Authenticates and decrypts the result of [`Keys::seal`].
    pub fn unseal(&self, name: &str, object: &[u8]) -> io::Result<Vec<u8>> {
        self.decrypt(name, object).map_err(io::Error::other)
    }

    /// Names the first key without revealing it.
    pub fn current_id(&self) -> String {
        self.0[0].name()
    }

    /// Whether an object was encrypted with the first key.
    pub fn is_current(&self, object: &[u8]) -> bool {
        object
            .strip_prefix(MAGIC_AND_VERSION)
            .is_some_and(|rest| rest.starts_with(&self.0[0].id))
    }

    /// Whether an object was encrypted with any of these keys.
    pub(crate) fn has_key_of(&self, object: &[u8]) -> bool {
        let header = object.strip_prefix(MAGIC_AND_VERSION).unwrap_or_default();
        self.0.iter().any(|key| header.starts_with(&key.id))
    }

    /// Whether these keys include the one with which `other` encrypts.
    pub fn include_current_of(&self, other: &Self) -> bool {
        self.0.iter().any(|key| key.id == other.0[0].id)
    }

    pub(crate) fn encrypt(&self, name: &str, data: &[u8]) -> Result<Bytes, Unspecified> {
        let key = &self.0[0];
        let mut salt = [0; SALT_BYTES];
        SystemRandom::new().fill(&mut salt)?;
        let mut object = Vec::with_capacity(HEADER_BYTES + data.len() + AES_256_GCM.tag_len());
        for part in [MAGIC_AND_VERSION, &key.id, &salt, data] {
            object.extend_from_slice(part);
        }
        let (header, body) = object.split_at_mut(HEADER_BYTES);
        let (cipher, nonce) = key.derive(&salt);
        let tag = cipher.seal_in_place_separate_tag(nonce, associated_data(header, name), body)?;
        object.extend_from_slice(tag.as_ref());
        Ok(object.into())
    }

    pub(crate) fn decrypt(&self, name: &str, object: &[u8]) -> Result<Vec<u8>, SiteError> {
        let (header, body) = object
            .split_at_checked(HEADER_BYTES)
            .ok_or(SiteError::Corrupt("truncated"))?;
        let (id, salt) = header
            .strip_prefix(MAGIC_AND_VERSION)
            .ok_or(SiteError::Corrupt("unknown format"))?
            .split_at(ID_BYTES);
        let key = self.0.iter().find(|key| key.id == id);
        let Some(key) = key else {
            // Damage to the id must not pass for another key's object, which is never replaced.
            let is_own = |key: &Key| {
                let repaired = [MAGIC_AND_VERSION, &key.id, salt, body].concat();
                self.decrypt(name, &repaired).is_ok()
            };
            let is_damaged = self.0.iter().any(is_own);
            return Err(SiteError::Corrupt(match is_damaged {
                true => "damaged key id",
                false => UNKNOWN_KEY,
            }));
        };
        let (cipher, nonce) = key.derive(salt);
        let mut data = body.to_vec();
        let length = cipher
            .open_in_place(nonce, associated_data(header, name), &mut data)
            .map_err(|_| SiteError::Corrupt("checksum mismatch"))?
            .len();
        data.truncate(length);
        Ok(data)
    }

    /// Derives a secret for another purpose from each key, the current one first.
    #[must_use]
    pub fn secrets_for(&self, purpose: &str) -> Vec<Vec<u8>> {
        let derive = |key: &Key| {
            let mac = hmac::Key::new(hmac::HMAC_SHA256, &key.secret);
            hmac::sign(&mac, purpose.as_bytes()).as_ref().to_vec()
        };
        self.0.iter().map(derive).collect()
    }

    /// Names all keys without revealing them, the current one first.
    #[must_use]
    pub fn ids(&self) -> Vec<String> {
        self.0.iter().map(Key::name).collect()
    }
}

/// The size of an object that holds `data_bytes`.
#[must_use]
pub fn stored_size(data_bytes: u64) -> u64 {
    data_bytes + (HEADER_BYTES + AES_256_GCM.tag_len()) as u64
}

impl fmt::Debug for Keys {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Keys").finish_non_exhaustive()
    }
}

#[derive(Clone)]
struct Key {
    id: [u8; ID_BYTES],
    secret: [u8; KEY_BYTES],
}

impl Key {
    fn name(&self) -> String {
        format!("{:016x}", u64::from_be_bytes(self.id))
    }

    fn parse(text: &str) -> Option<Self> {
        let mut secret = [0; KEY_BYTES];
        hex::decode_to_slice(text, &mut secret).ok()?;
        let mac = hmac::Key::new(hmac::HMAC_SHA256, &secret);
        let id = *hmac::sign(&mac, b"banyan object key id")
            .as_ref()
            .first_chunk()?;
        Some(Self { id, secret })
    }

    fn derive(&self, salt: &[u8]) -> (LessSafeKey, Nonce) {
        let key = hkdf::Salt::new(hkdf::HKDF_SHA256, salt)
            .extract(&self.secret)
            .expand(&[b"banyan object key"], &AES_256_GCM)
            .expect("an AES key is within HKDF's output limit")
            .into();
        (
            LessSafeKey::new(key),
            Nonce::assume_unique_for_key([0; NONCE_LEN]),
        )
    }
}

fn associated_data(header: &[u8], name: &str) -> Aad<Vec<u8>> {
    Aad::from([header, name.as_bytes()].concat())
}
