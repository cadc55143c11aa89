//! The `[oidc.officers]`, `[oidc.citizens]`, `[console]` and `[consent]` sections.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use banyan_console::Boundaries;
use banyan_oidc::{Realm, Settings, parse_endpoint};
use serde::Deserialize;
use serde_json::json;
use toml::Value;

use super::read::{Reader, duration_text};

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawConsole {
    idle_timeout: Option<Value>,
    boundaries: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawConsent {
    issuer: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawOidc {
    officers: Option<RawProvider>,
    citizens: Option<RawProvider>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct RawProvider {
    issuer: Option<Value>,
    audience: Option<Value>,
    claim: Option<Value>,
    client_id: Option<Value>,
    client_secret_file: Option<Value>,
    scope: Option<Value>,
    ca_file: Option<Value>,
    key_refresh: Option<Value>,
    require_typ: Option<Value>,
    shared_audience: Option<Value>,
    request_resource: Option<Value>,
    clients: Option<Value>,
}

impl RawConsole {
    pub(super) fn boundaries(&self, reader: &mut Reader<'_>) -> Option<(PathBuf, Arc<Boundaries>)> {
        let (key, value) = ("console.boundaries", Some(self.boundaries.as_ref()?));
        let file = reader.path(key, value)?;
        let loaded =
            Boundaries::load(&file).map_err(|error| reader.fault(key, value, error.to_string()));
        Some((file, Arc::new(loaded.ok()?)))
    }

    pub(super) fn idle_timeout(&self, reader: &mut Reader<'_>) -> Duration {
        let [default, min, max] = [900, 60, 43_200].map(Duration::from_secs);
        reader.duration(
            "console.idle_timeout",
            self.idle_timeout.as_ref(),
            default,
            min..=max,
        )
    }
}

impl RawConsent {
    pub(super) fn issuer(&self, reader: &mut Reader<'_>) -> Option<String> {
        let key = "consent.issuer";
        let issuer = banyan_oidc::issuer::parse(&reader.text(key, Some(self.issuer.as_ref()?))?);
        if issuer.is_none() {
            // The value is not repeated, because it may hold a password.
            reader.fault(key, None, "must be like https://HOST or https://HOST:PORT");
        }
        issuer
    }
}

impl RawOidc {
    pub(super) fn read(self, reader: &mut Reader<'_>) -> Vec<Settings> {
        let sections = [
            (Realm::Officers, self.officers),
            (Realm::Citizens, self.citizens),
        ];
        let all: Vec<_> = sections
            .into_iter()
            .filter_map(|(realm, raw)| raw?.read(realm, reader))
            .collect();
        if let [officers, citizens] = all.as_slice()
            && (&officers.issuer, &officers.audience) == (&citizens.issuer, &citizens.audience)
        {
            reader.fault(
                "oidc.citizens.audience",
                None,
                "must differ from oidc.officers.audience if the issuer is the same",
            );
        }
        for one in &all {
            if !one.shared_audience
                && all.iter().any(|it| {
                    it.issuer == one.issuer && it.client_id.as_ref() == Some(&one.audience)
                })
            {
                let rule = "must differ from client_id, unless shared_audience is set";
                reader.fault(&format!("oidc.{}.audience", one.realm.name()), None, rule);
            }
        }
        all
    }
}

impl RawProvider {
    fn read(self, realm: Realm, reader: &mut Reader<'_>) -> Option<Settings> {
        let key = |name: &str| format!("oidc.{}.{name}", realm.name());
        let issuer = reader.text(&key("issuer"), self.issuer.as_ref());
        if let Some(Err(rule)) = issuer.as_deref().map(parse_endpoint) {
            // The value is not repeated, because it may hold a password.
            reader.fault(&key("issuer"), None, rule);
        }
        let audience = reader.text(&key("audience"), self.audience.as_ref());
        // No standard claim holds a PIN, so citizens have no default.
        let claim = self
            .claim
            .or_else(|| (realm == Realm::Officers).then(|| "sub".into()));
        let claim = reader.text(&key("claim"), claim.as_ref());
        let [default, min, max] = [300, 1, 3_600].map(Duration::from_secs);
        let key_refresh = reader.duration(
            &key("key_refresh"),
            self.key_refresh.as_ref(),
            default,
            min..=max,
        );
        let require_typ = reader.flag(&key("require_typ"), self.require_typ.as_ref());
        let shared_audience = reader.flag(&key("shared_audience"), self.shared_audience.as_ref());
        let request_resource = self.request_resource.unwrap_or(true.into());
        let request_resource = reader.flag(&key("request_resource"), Some(&request_resource));
        let clients = self.clients.map_or_else(Vec::new, |value| {
            value.clone().try_into().unwrap_or_else(|_| {
                reader.fault(
                    &key("clients"),
                    Some(&value),
                    "must be a list of client ids",
                );
                Vec::new()
            })
        });
        let base = reader.base;
        let mut optional = |name, value: Option<Value>| reader.text(&key(name), Some(&value?));
        Some(Settings {
            client_id: optional("client_id", self.client_id),
            client_secret_file: optional("client_secret_file", self.client_secret_file)
                .map(|it| base.join(it)),
            ca_file: optional("ca_file", self.ca_file).map(|it| base.join(it)),
            scope: optional("scope", self.scope).unwrap_or_else(|| "openid".to_owned()),
            realm,
            key_refresh,
            require_typ,
            shared_audience,
            request_resource,
            clients,
            issuer: issuer?,
            audience: audience?,
            claim: claim?,
        })
    }
}

pub(super) fn to_json(providers: &[Settings]) -> serde_json::Value {
    let section = |it: &Settings| {
        let values = json!({
            "issuer": it.issuer,
            "audience": it.audience,
            "claim": it.claim,
            "client_id": it.client_id,
            "client_secret_file": it.client_secret_file.as_ref().map(|path| path.to_string_lossy()),
            "scope": it.scope,
            "require_typ": it.require_typ,
            "shared_audience": it.shared_audience,
            "request_resource": it.request_resource,
            "clients": it.clients,
            "ca_file": it.ca_file.as_ref().map(|path| path.to_string_lossy()),
            "key_refresh": duration_text(it.key_refresh),
        });
        (it.realm.name(), values)
    };
    providers.iter().map(section).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsafe_provider_settings_are_refused_by_key() {
        let good = r#"
            officers = { issuer = "https://id.example", audience = "api", client_id = "web" }
            citizens = { issuer = "https://id.example", audience = "portal", claim = "pin" }"#;
        for (from, to, expected) in [
            ("", "", ""),
            ("https://id.example", "http://127.0.0.1:1", ""),
            ("https:", "http:", "oidc.officers.issuer"),
            ("//id", "//user:secret@id", "oidc.officers.issuer"),
            ("portal", "api", "oidc.citizens.audience"),
            ("web", "api", "oidc.officers.audience"),
            ("claim", "scope", "oidc.citizens.claim"),
        ] {
            let mut reader = Reader {
                base: ".".as_ref(),
                faults: Vec::new(),
            };
            toml::from_str::<RawOidc>(&good.replacen(from, to, 1))
                .unwrap()
                .read(&mut reader);
            let keys: String = reader.faults.into_iter().map(|fault| fault.key).collect();
            assert_eq!(keys, expected, "{to}");
        }
    }
}
