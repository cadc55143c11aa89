//! The provider's metadata. It names no agency and no purpose.

use banyan_domain::{FIELDS, PersonField};
use serde_json::{Value, json};

use super::{KEYS, TOKEN};
use crate::crypto::ALGORITHMS;

pub(super) fn document(issuer: &str) -> Value {
    json!({
        "issuer": issuer,
        "authorization_endpoint": format!("{issuer}/console/authorize"),
        "token_endpoint": format!("{issuer}{TOKEN}"),
        "jwks_uri": format!("{issuer}{KEYS}"),
        "scopes_supported": ["openid"],
        "response_types_supported": ["code"],
        "response_modes_supported": ["query"],
        "grant_types_supported": ["authorization_code"],
        "code_challenge_methods_supported": ["S256"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["ES256"],
        "token_endpoint_auth_methods_supported": ["tls_client_auth", "private_key_jwt"],
        "token_endpoint_auth_signing_alg_values_supported": ALGORITHMS,
        "authorization_response_iss_parameter_supported": true,
        "claims_parameter_supported": false,
        "request_parameter_supported": false,
        "request_uri_parameter_supported": false,
        "claims_supported": [
            "iss", "sub", "aud", "iat", "exp", "auth_time", "acr", "nonce",
            "consent_id", "consent_expires", "consented_by", "verified_claims",
        ],
        "verified_claims_supported": true,
        "trust_frameworks_supported": ["banyan"],
        "claims_in_verified_claims_supported": verified_claims(),
    })
}

/// The names that `verified_claims.claims` can have.
fn verified_claims() -> Vec<&'static str> {
    let mut names = vec!["pin", "life_status"];
    for info in FIELDS.iter().filter(|info| info.shared.is_some()) {
        match info.field {
            PersonField::Name => names.extend(["name", "given_name", "middle_name", "family_name"]),
            PersonField::BirthDate => names.push("birthdate"),
            PersonField::Sex => names.push("gender"),
            PersonField::PermanentResidence => names.extend(["address", info.name]),
            _ => names.push(info.name),
        }
    }
    names
}
