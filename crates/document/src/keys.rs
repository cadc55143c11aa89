//! The document key, and the published set of its public keys.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use ring::digest::{SHA256, digest};
use ring::rand::SystemRandom;
use ring::signature::{
    ECDSA_P256_SHA256_FIXED, ECDSA_P256_SHA256_FIXED_SIGNING as SIGNING, EcdsaKeyPair,
    KeyPair as _, UnparsedPublicKey,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The private key, in a PKI directory and in each node's `tls.dir`.
pub const KEY_FILE: &str = "document.key";
/// The key set, beside it.
pub const KEY_SET_FILE: &str = "document-keys.json";
pub(crate) const ALGORITHM: &str = "ES256";

#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    #[error("not a P-256 private key in PKCS#8 PEM form")]
    PrivateKey,
    #[error("not a JSON Web Key Set of P-256 keys (line {0})")]
    KeySet(usize),
    #[error("the system's random number generator failed")]
    Random,
}

pub struct SigningKey(EcdsaKeyPair);

impl SigningKey {
    /// Returns a new key in PEM form.
    pub fn generate() -> Result<String, KeyError> {
        let der = EcdsaKeyPair::generate_pkcs8(&SIGNING, &SystemRandom::new());
        let der = der.map_err(|_| KeyError::Random)?;
        Ok(pem::encode(&pem::Pem::new("PRIVATE KEY", der.as_ref())))
    }

    pub fn parse(text: &str) -> Result<Self, KeyError> {
        let pem = pem::parse(text).map_err(|_| KeyError::PrivateKey)?;
        let pair = EcdsaKeyPair::from_pkcs8(&SIGNING, pem.contents(), &SystemRandom::new());
        pair.map(Self).map_err(|_| KeyError::PrivateKey)
    }

    pub fn id(&self) -> String {
        hex::encode(&digest(&SHA256, self.0.public_key().as_ref()).as_ref()[..6])
    }

    pub(crate) fn sign(&self, message: &str) -> Result<String, KeyError> {
        let signature = self.0.sign(&SystemRandom::new(), message.as_bytes());
        Ok(BASE64.encode(signature.map_err(|_| KeyError::Random)?))
    }

    /// Signs claims as a JSON Web Token.
    pub fn sign_token(&self, claims: &serde_json::Value) -> Result<String, KeyError> {
        let header = serde_json::json!({"alg": ALGORITHM, "typ": "JWT", "kid": self.id()});
        let message = [&header, claims]
            .map(|part| BASE64.encode(part.to_string()))
            .join(".");
        Ok(format!("{message}.{}", self.sign(&message)?))
    }

    /// The public half, as a JSON Web Key.
    pub fn to_jwk(&self) -> String {
        serde_json::to_string(&self.public()).expect("a key is strings")
    }

    fn public(&self) -> PublicKey {
        // An uncompressed point: a tag, then both coordinates.
        let (x, y) = self.0.public_key().as_ref()[1..].split_at(32);
        PublicKey {
            kid: self.id(),
            kty: "EC".into(),
            crv: "P-256".into(),
            alg: ALGORITHM.into(),
            x: BASE64.encode(x),
            y: BASE64.encode(y),
            revoked_at: None,
            specimen: false,
        }
    }
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct PublicKey {
    kid: String,
    kty: String,
    crv: String,
    alg: String,
    x: String,
    y: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    revoked_at: Option<i64>,
    /// The key belongs to a local cluster, so its documents have no legal effect.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) specimen: bool,
}

impl PublicKey {
    pub(crate) fn verifies(&self, message: &str, signature: &[u8]) -> bool {
        let [x, y] = [&self.x, &self.y].map(|it| BASE64.decode(it).unwrap_or_default());
        UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, [vec![4], x, y].concat())
            .verify(message.as_bytes(), signature)
            .is_ok()
    }
}

/// A JSON Web Key Set. Revoked keys have a list of their own, which other libraries do not read.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct KeySet {
    keys: Vec<PublicKey>,
    #[serde(default)]
    revoked: Vec<PublicKey>,
}

impl KeySet {
    pub fn parse(text: &str) -> Result<Self, KeyError> {
        serde_json::from_str(text.trim_start_matches('\u{feff}'))
            .map_err(|error| KeyError::KeySet(error.line()))
    }

    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("keys are strings and numbers") + "\n"
    }

    /// Adds a key. The successor of a specimen key is one too.
    pub fn add(&mut self, key: &SigningKey) {
        let specimen = self.is_specimen();
        self.keys.push(PublicKey {
            specimen,
            ..key.public()
        });
    }

    /// Marks every key as one that signs specimens.
    pub fn mark_as_specimen(&mut self) {
        for key in self.keys.iter_mut().chain(&mut self.revoked) {
            key.specimen = true;
        }
    }

    /// Whether the set has keys, and all of them sign specimens.
    pub fn is_specimen(&self) -> bool {
        let mut all = self.keys.iter().chain(&self.revoked).peekable();
        all.peek().is_some() && all.all(|key| key.specimen)
    }

    /// Whether this key signs specimens.
    pub fn signs_specimens(&self, key: &SigningKey) -> bool {
        self.find(&key.id()).is_some_and(|it| it.0.specimen)
    }

    pub fn trusts(&self, key: &SigningKey) -> bool {
        let specimen = self.signs_specimens(key);
        self.find(&key.id())
            == Some((
                &PublicKey {
                    specimen,
                    ..key.public()
                },
                None,
            ))
    }

    /// Revokes a key as of `now`, in Unix seconds. Returns whether the set knows the key.
    pub fn revoke(&mut self, id: &str, now: i64) -> bool {
        let revoked_at = Some(now);
        let found = self.keys.extract_if(.., |key| key.kid == id);
        self.revoked
            .extend(found.map(|key| PublicKey { revoked_at, ..key }));
        self.find(id).is_some()
    }

    /// The time of each key's revocation in Unix seconds, by its id.
    pub fn revocations(&self) -> BTreeMap<&str, i64> {
        let ids = self
            .keys
            .iter()
            .chain(&self.revoked)
            .map(|key| key.kid.as_str());
        ids.filter_map(|id| Some((id, self.find(id)?.1?))).collect()
    }

    /// The ids of the trusted keys and of the revoked ones.
    pub fn ids(&self) -> [Vec<&str>; 2] {
        [&self.keys, &self.revoked].map(|keys| keys.iter().map(|key| key.kid.as_str()).collect())
    }

    /// A key, and the time of its revocation.
    pub(crate) fn find(&self, id: &str) -> Option<(&PublicKey, Option<i64>)> {
        let revoked = self
            .revoked
            .iter()
            .map(|key| (key, key.revoked_at.or(Some(0))));
        let trusted = self.keys.iter().map(|key| (key, key.revoked_at));
        revoked.chain(trusted).find(|(key, _)| key.kid == id)
    }
}
