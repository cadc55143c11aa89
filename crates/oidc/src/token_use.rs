//! Whether a validly signed token is of the right kind and for the right party. Providers mark
//! these things differently; `docs/operate/sign-in.md` says how.

use serde_json::Value;

use crate::{Settings, TokenError};

/// How long before the end of a sign-in the user must have authenticated, in seconds.
const AUTHENTICATION_AGE_MAX: i64 = 300;

pub(crate) fn audiences(claims: &Value) -> &[Value] {
    let audience = &claims["aud"];
    audience
        .as_array()
        .map_or(std::slice::from_ref(audience), Vec::as_slice)
}

/// Checks a bearer token. `typ` is from its header.
pub(crate) fn check_access(
    settings: &Settings,
    typ: &str,
    claims: &Value,
) -> Result<(), TokenError> {
    let has = |names: &[&str]| names.iter().any(|it| claims.get(it).is_some());
    let is_typed = typ.to_ascii_lowercase().trim_start_matches("application/") == "at+jwt";
    // Keycloak writes `typ` among the claims, and Cognito `token_use`.
    let stated = claims["typ"].as_str().or(claims["token_use"].as_str());
    let is_access = match stated.map(str::to_ascii_lowercase).as_deref() {
        Some("id" | "refresh" | "offline" | "logout") => false,
        _ if is_typed || settings.require_typ => is_typed,
        Some("bearer" | "access") => true,
        _ if has(&["scope", "scp"]) => true,
        _ => {
            let is_console =
                |it: &Value| it.as_str().is_some() && it.as_str() == settings.client_id.as_deref();
            !(settings.shared_audience
                || has(&["nonce", "at_hash", "c_hash", "events"])
                || audiences(claims).iter().any(is_console))
        }
    };
    if !is_access {
        return Err(TokenError::NotAccessToken);
    }
    let client = ["azp", "client_id", "appid"]
        .iter()
        .find_map(|it| claims[it].as_str());
    let mut allowed = settings.clients.iter().chain(&settings.client_id);
    if settings.clients.is_empty() || allowed.any(|it| Some(it.as_str()) == client) {
        return Ok(());
    }
    Err(TokenError::OtherClient)
}

/// Checks the ID token of a sign-in against its access token (OpenID Connect Core, 3.1.3.7).
pub(crate) fn check_identity(
    settings: &Settings,
    identity: &Value,
    access: &Value,
    now: i64,
) -> Result<(), &'static str> {
    let client = settings.client_id.as_deref().unwrap_or_default();
    let is_trusted = |it: &Value| it == client || *it == settings.audience;
    let is_party = match identity.get("azp") {
        Some(party) => party == client,
        None => audiences(identity).len() == 1,
    };
    if !is_party || !audiences(identity).iter().all(is_trusted) {
        return Err("the ID token is also for another client");
    }
    let users = identity
        .get(&settings.claim)
        .zip(access.get(&settings.claim));
    if users.is_some_and(|(one, other)| one != other) {
        return Err("the ID token and the access token are for different users");
    }
    let authenticated = identity["auth_time"]
        .as_f64()
        .ok_or("the ID token has no auth_time")?;
    if now.abs_diff(authenticated as i64) > AUTHENTICATION_AGE_MAX.unsigned_abs() {
        return Err("the user did not authenticate for this sign-in");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn settings() -> Settings {
        Settings {
            realm: crate::Realm::Officers,
            issuer: "https://id.example".into(),
            audience: "api".into(),
            claim: "sub".into(),
            client_id: Some("console".into()),
            client_secret_file: None,
            scope: "openid".into(),
            ca_file: None,
            key_refresh: Default::default(),
            require_typ: false,
            shared_audience: false,
            request_resource: true,
            clients: Vec::new(),
        }
    }

    #[test]
    fn only_access_tokens_of_allowed_clients_are_bearer_tokens() {
        let [usual, mut typed, mut shared, mut listed] = [(); 4].map(|()| settings());
        typed.require_typ = true;
        shared.shared_audience = true;
        listed.clients.push("batch".into());
        for (settings, typ, claims, accepted) in [
            (&usual, "JWT", json!({"aud": "api"}), true),
            (&usual, "JWT", json!({"typ": "Bearer", "nonce": "n"}), true),
            (&usual, "at+jwt", json!({"typ": "ID"}), false),
            (
                &usual,
                "JWT",
                json!({"typ": "ID", "scope": "openid"}),
                false,
            ),
            (&usual, "JWT", json!({"aud": "api", "nonce": "n"}), false),
            (&usual, "JWT", json!({"aud": "api", "at_hash": "h"}), false),
            (&usual, "JWT", json!({"aud": ["api", "console"]}), false),
            (&typed, "application/AT+JWT", json!({}), true),
            (
                &typed,
                "JWT",
                json!({"typ": "Bearer", "scope": "openid"}),
                false,
            ),
            (
                &shared,
                "JWT",
                json!({"nonce": "n", "scope": "openid"}),
                true,
            ),
            (&shared, "JWT", json!({"aud": "api"}), false),
            (&listed, "JWT", json!({"azp": "batch"}), true),
            (&listed, "at+jwt", json!({"client_id": "console"}), true),
            (&listed, "JWT", json!({"azp": "other"}), false),
            (&listed, "JWT", json!({}), false),
        ] {
            let cause = match settings.clients.is_empty() {
                true => TokenError::NotAccessToken,
                false => TokenError::OtherClient,
            };
            assert_eq!(
                check_access(settings, typ, &claims).err(),
                (!accepted).then_some(cause),
                "{typ} {claims}"
            );
        }
    }

    #[test]
    fn a_sign_in_needs_a_recent_login_of_the_same_user_for_this_client() {
        for (change, accepted) in [
            (json!({}), true),
            (json!({"aud": ["console", "api"], "azp": "console"}), true),
            (json!({"aud": ["console", "api"]}), false),
            (
                json!({"aud": ["console", "other"], "azp": "console"}),
                false,
            ),
            (json!({"azp": "other"}), false),
            (json!({"sub": "b"}), false),
            (json!({"auth_time": 699}), false),
            (json!({"auth_time": null}), false),
        ] {
            let mut identity = json!({"aud": "console", "sub": "a", "auth_time": 700});
            identity
                .as_object_mut()
                .unwrap()
                .extend(change.as_object().unwrap().clone());
            let checked = check_identity(&settings(), &identity, &json!({"sub": "a"}), 1_000);
            assert_eq!(checked.is_ok(), accepted, "{change}");
        }
    }
}
