//! The public keys of an agency's account, each as the JSON of a JWK.

use std::fs::File;
use std::path::PathBuf;

use serde_json::Value;

use crate::documents::verify;
use crate::shell::failure::Failure;

/// Each file has a JWK or a JWK Set. The registry checks the keys, but a private one is never sent.
pub(super) fn read(files: &[PathBuf]) -> Result<Vec<String>, Failure> {
    let mut keys = Vec::new();
    for path in files {
        let name = path.display().to_string();
        let bytes = verify::read(&name, File::open(path))?;
        let json: Value = serde_json::from_slice(&bytes).unwrap_or_default();
        let set = json["keys"]
            .as_array()
            .cloned()
            .unwrap_or_else(|| vec![json]);
        if set.is_empty() || !set.iter().all(|key| key["kty"].is_string()) {
            return Err(Failure::usage(format!(
                "{name} must have a JWK or a JWK Set, as JSON"
            )));
        }
        let is_private = |key: &Value| {
            ["d", "p", "q", "k"]
                .iter()
                .any(|member| key.get(member).is_some())
        };
        if set.iter().any(is_private) {
            return Err(Failure::usage(format!(
                "{name} has a private key; give only the public one"
            )));
        }
        keys.extend(set.iter().map(Value::to_string));
    }
    Ok(keys)
}

/// The key's type, curve and id, as far as it has them.
pub(super) fn describe(jwk: &str) -> String {
    let json: Value = serde_json::from_str(jwk).unwrap_or_default();
    let members = ["kty", "crv", "kid"].into_iter();
    Vec::from_iter(members.filter_map(|name| json[name].as_str())).join(" ")
}
