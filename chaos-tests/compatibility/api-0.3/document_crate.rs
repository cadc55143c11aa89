//! `banyan_document` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    document::Claims::document(&document::Claims, &document::Kind) -> wire::v1::IssuedDocument;
    document::Claims::is_expired(&document::Claims, domain::Timestamp) -> bool;
    document::Claims::issued(&document::Claims) -> domain::Timestamp; document::Claims::sign(&mut
    document::Claims, &document::SigningKey) -> Result<String, document::KeyError>;
    document::Claims::states(&document::Claims, &[wire::v1::DocumentFact]) -> bool;
    document::Invalid::word(document::Invalid) -> &str; document::KeySet::add(&mut document::KeySet,
    &document::SigningKey) -> (); document::KeySet::ids(&document::KeySet) -> [Vec<&str>; 2];
    document::KeySet::parse(&str) -> Result<document::KeySet, document::KeyError>;
    document::KeySet::revoke(&mut document::KeySet, &str, i64) -> bool;
    document::KeySet::to_json(&document::KeySet) -> String;
    document::KeySet::trusts(&document::KeySet, &document::SigningKey) -> bool;
    document::KeySet::verify(&document::KeySet, &str) -> Result<document::Verified,
    document::Invalid>; document::Kind::expiry(&document::Kind, domain::Timestamp) -> Option<i64>;
    document::Kind::facts(&document::Kind) -> _; document::Kind::find(&str) ->
    Option<&document::Kind>; document::Kind::signs(&document::Kind, &str) -> bool;
    document::SigningKey::generate() -> Result<String, document::KeyError>;
    document::SigningKey::id(&document::SigningKey) -> String; document::SigningKey::parse(&str) ->
    Result<document::SigningKey, document::KeyError>;
    document::Verified::is_confirmed_by(&document::Verified, &[wire::v1::DocumentFact]) -> bool;
    document::bare_code(&str) -> String; document::digest(&str, &[wire::v1::DocumentFact]) ->
    String; document::is_legacy(&str) -> bool; document::slip_number(&str) ->
    Option<domain::outbox::Tracking>; document::tracking_number(&str) ->
    Option<domain::outbox::Tracking>; document::words::Language::find(document::words::Language,
    &str) -> Option<&str>; document::words::Language::label(document::words::Language, &str) ->
    &str; document::words::Language::rows(document::words::Language, &wire::v1::IssuedDocument) ->
    Vec<(&str, String)>; document::words::Language::value(document::words::Language, &str, &str) ->
    String;
}

closed_enums! {
    document::Subject { Pin, Birth, Death, Marriage, MaritalStatus, Residence, CardApplication,
    Intake } document::words::Language { English, Vietnamese }
}

closed_structs! {
    document::Claims { iss: String, sub: String, jti: String, iat: i64, exp: Option<i64>, kind:
    String, office: String, officer: String, facts: std::collections::BTreeMap<String, String>,
    digest: String }
}

implements! {
    [Clone + Copy + Debug + Display + Eq + Error + PartialEq + Send + Sync] document::Invalid;
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] document::Subject,
    document::words::Language; [Clone + Eq + PartialEq + Send + Serialize + Sync] document::Claims;
    [Debug + Default + Send + Serialize + Sync] document::KeySet; [Debug + Display + Error + Send +
    Sync] document::KeyError; [Debug + Send + Sync] document::Kind; [Send + Sync]
    document::Verified, document::SigningKey;
}

items! {
    document::Invalid::ALL: &[document::Invalid]; document::KEY_FILE: &str; document::KEY_SET_FILE:
    &str; document::KINDS: &[document::Kind]; document::SLIP: &document::Kind;
}

open_enums! {
    document::Invalid { Malformed, Altered, UnknownKey, RevokedKey } document::KeyError {
    PrivateKey, KeySet { 0: usize }, Random }
}

paths! {
    document { Claims, Invalid, KEY_FILE, KEY_SET_FILE, KINDS, KeyError, KeySet, Kind, SLIP,
    SigningKey, Subject, Verified, bare_code, digest, is_legacy, slip_number, tracking_number }
    document::words { Language }
}

readable_structs! {
    document::Kind { subject: document::Subject, name: &str, prefix: &str, valid_days: Option<u16> }
    document::Verified { claims: document::Claims, kind: &document::Kind, is_key_revoked: bool }
}
