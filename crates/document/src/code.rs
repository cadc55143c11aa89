//! The text of a document's QR code: a compact JSON Web Signature (RFC 7515).

use std::collections::BTreeMap;

use banyan_domain::outbox::Tracking;
use banyan_domain::{CalendarDate, Timestamp};
use banyan_wire::v1::{DocumentFact, IssuedDocument};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use ring::digest::SHA256;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::keys::ALGORITHM;
use crate::words::{UNCONFIRMED, UNDER_REVIEW};
use crate::{KeyError, KeySet, Kind, SLIP, SigningKey};

/// More than a QR code holds, with room for line breaks.
pub const TEXT_BYTES_MAX: usize = 4_096;
/// Keeps the printed modules at 0.4 mm or more.
const PAYLOAD_BYTES_MAX: usize = 1_100;
/// Shorter facts, such as numbers, dates and states, always stay in the code.
const LONG_FACT_BYTES: usize = 60;
/// The letters and digits of a tracking number, with its prefix.
const TRACKING_SIGNS: usize = 17;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Invalid {
    #[error("this is not a document's code, or it is incomplete")]
    Malformed,
    #[error("the signature does not match, so the code was altered")]
    Altered,
    #[error("its key is not in the key set, which may be old or from another registry")]
    UnknownKey,
    #[error("its key is revoked, and the registry has not confirmed the facts")]
    RevokedKey,
}

impl Invalid {
    pub const ALL: &[Self] = &[
        Self::Malformed,
        Self::Altered,
        Self::UnknownKey,
        Self::RevokedKey,
    ];

    pub const fn word(self) -> &'static str {
        match self {
            Self::Malformed => "malformed",
            Self::Altered => "altered",
            Self::UnknownKey => "unknown_key",
            Self::RevokedKey => "revoked_key",
        }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Header {
    alg: String,
    kid: String,
}

/// What a code states. Times are Unix seconds. It holds personal data, so it has no `Debug`.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claims {
    /// The cluster's name.
    pub iss: String,
    /// The PIN, or the record number of a person without one.
    pub sub: String,
    /// The document's number.
    pub jti: String,
    pub iat: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exp: Option<i64>,
    pub kind: String,
    pub office: String,
    pub officer: String,
    pub facts: BTreeMap<String, String>,
    /// The [`digest`] of all printed facts.
    pub digest: String,
    /// The document omits or marks what the registry only inferred. Those issued below feature
    /// level 5 do not, and are verified by the rules of their time.
    #[serde(default, rename = "marks", skip_serializing_if = "std::ops::Not::not")]
    pub has_marks: bool,
}

/// The claims of a code whose signature matches.
pub struct Verified {
    pub claims: Claims,
    pub kind: &'static Kind,
    /// The key was revoked after the stated time of issue. A thief can state any time, so only the
    /// registry can still confirm such a document.
    pub is_key_revoked: bool,
}

impl Verified {
    /// The document with the facts that the code carries. [`KeySet::is_specimen`] gives the mark.
    pub fn document(&self, specimen: bool) -> IssuedDocument {
        IssuedDocument {
            specimen,
            ..self.claims.document(self.kind)
        }
    }

    /// Whether the registry's facts confirm the code. A thief can pad a code until a fact no longer
    /// fits, so one with a revoked key must carry every signed fact, and its kind's exact expiry.
    pub fn is_confirmed_by(&self, facts: &[DocumentFact]) -> bool {
        let Self { claims, kind, .. } = self;
        let mut signed = facts.iter().filter(|it| kind.signs(&it.name));
        let is_whole = claims.exp == kind.expiry(claims.issued())
            && signed.all(|it| claims.facts.contains_key(&it.name));
        claims.states(facts) && (is_whole || !self.is_key_revoked)
    }
}

fn may_be_dropped(name: &str, value: &str) -> bool {
    value.len() > LONG_FACT_BYTES && !["name", UNDER_REVIEW, UNCONFIRMED].contains(&name)
}

impl Claims {
    /// Drops the longest facts until the code is easy to scan, and signs the rest.
    pub fn sign(&mut self, key: &SigningKey) -> Result<String, KeyError> {
        while json(self).len() > PAYLOAD_BYTES_MAX {
            let long = self
                .facts
                .iter()
                .filter(|(name, value)| may_be_dropped(name, value));
            let Some(name) = long.max_by_key(|it| it.1.len()).map(|it| it.0.clone()) else {
                break;
            };
            self.facts.remove(&name);
        }
        let header = Header {
            alg: ALGORITHM.into(),
            kid: key.id(),
        };
        let message = [json(&header), json(self)]
            .map(|it| BASE64.encode(it))
            .join(".");
        Ok(format!("{message}.{}", key.sign(&message)?))
    }

    pub fn issued(&self) -> Timestamp {
        Timestamp(self.iat.saturating_mul(1_000))
    }

    pub fn is_expired(&self, now: Timestamp) -> bool {
        let term = Kind::find(&self.kind).and_then(|kind| kind.expiry(self.issued()));
        self.exp
            .into_iter()
            .chain(term)
            .any(|end| now.get() / 1_000 >= end)
    }

    /// Whether these are the printed facts. Those in the code are compared too, so that a stolen
    /// key cannot put false ones beside a true digest, or leave out a death.
    pub fn states(&self, facts: &[DocumentFact]) -> bool {
        let is_among = |fact| facts.iter().any(|it| (&it.name, &it.value) == fact);
        let is_left_out = |it: &DocumentFact| {
            Kind::find(&self.kind).is_some_and(|kind| kind.signs(&it.name))
                && !self.facts.contains_key(&it.name)
                && !may_be_dropped(&it.name, &it.value)
        };
        self.digest == digest(&self.jti, facts)
            && self.facts.iter().all(is_among)
            && !facts.iter().any(is_left_out)
    }

    /// The document with the facts that the code carries.
    pub fn document(&self, kind: &Kind) -> IssuedDocument {
        let last_day = |exp: i64| {
            let end = exp.saturating_sub(1).saturating_mul(1_000);
            CalendarDate::in_viet_nam(Timestamp(end)).to_string()
        };
        let facts = kind.facts().filter_map(|(name, _)| {
            Some(DocumentFact {
                name: name.into(),
                value: self.facts.get(name)?.clone(),
            })
        });
        IssuedDocument {
            kind: self.kind.clone(),
            number: self.jti.clone(),
            issued: CalendarDate::in_viet_nam(self.issued()).to_string(),
            expires: self.exp.map(last_day).unwrap_or_default(),
            office: self.office.clone(),
            officer: self.officer.clone(),
            facts: facts.collect(),
            specimen: false,
        }
    }
}

impl KeySet {
    /// Checks the signature of scanned text. It does not check the expiry.
    pub fn verify(&self, scanned: &str) -> Result<Verified, Invalid> {
        let code = bare_code(scanned);
        let (message, signature) = code.rsplit_once('.').ok_or(Invalid::Malformed)?;
        let (header, payload) = message.split_once('.').ok_or(Invalid::Malformed)?;
        let (header, signature) = (decode::<Header>(header)?, BASE64.decode(signature).ok());
        let signature = signature.filter(|it| it.len() == 64 && header.alg == ALGORITHM);
        let signature = signature.ok_or(Invalid::Malformed)?;
        let (key, revoked_at) = self.find(&header.kid).ok_or(Invalid::UnknownKey)?;
        // Among real keys, a specimen would be valid and lose its mark.
        if key.specimen && !self.is_specimen() {
            return Err(Invalid::UnknownKey);
        }
        if !key.verifies(message, &signature) {
            return Err(Invalid::Altered);
        }
        let claims: Claims = decode(payload)?;
        if revoked_at.is_some_and(|at| claims.iat > at) {
            return Err(Invalid::RevokedKey);
        }
        Ok(Verified {
            kind: Kind::find(&claims.kind).ok_or(Invalid::Malformed)?,
            claims,
            is_key_revoked: revoked_at.is_some(),
        })
    }
}

/// Removes white space, the URL and ZBar's label from scanned text. Too long a text becomes empty.
pub fn bare_code(scanned: &str) -> String {
    if scanned.len() > TEXT_BYTES_MAX {
        return String::new();
    }
    let code = scanned
        .rsplit(['#', ':', '\u{feff}'])
        .next()
        .unwrap_or_default();
    code.split_whitespace().collect()
}

/// Whether the code has the format of release 0.2.0, which only a node can verify.
pub fn is_legacy(scanned: &str) -> bool {
    bare_code(scanned).starts_with("BNY1.")
}

/// Reads a typed tracking number. Its prefix is required, since many names would pass without.
pub fn tracking_number(text: &str) -> Option<Tracking> {
    let signs = text.chars().filter(|it| it.is_alphanumeric()).count();
    Tracking::parse(text)
        .ok()
        .filter(|_| signs == TRACKING_SIGNS)
}

/// The tracking number in a scanned slip. This does not check the signature.
pub fn slip_number(scanned: &str) -> Option<Tracking> {
    let claims: Claims = decode(bare_code(scanned).split('.').nth(1)?).ok()?;
    tracking_number(&claims.sub).filter(|_| claims.kind == SLIP.name)
}

/// The first 128 bits of a SHA-256 hash over a document's number and facts.
pub fn digest(number: &str, facts: &[DocumentFact]) -> String {
    let mut pairs: Vec<_> = facts.iter().map(|it| [&it.name, &it.value]).collect();
    pairs.sort();
    BASE64.encode(&ring::digest::digest(&SHA256, &json(&(number, pairs))).as_ref()[..16])
}

fn json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("claims are strings and numbers")
}

fn decode<T: DeserializeOwned>(part: &str) -> Result<T, Invalid> {
    let bytes = BASE64.decode(part).map_err(|_| Invalid::Malformed)?;
    serde_json::from_slice(&bytes).map_err(|_| Invalid::Malformed)
}
