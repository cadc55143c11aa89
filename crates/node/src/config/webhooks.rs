//! The `[webhooks]` section.

use std::fs::File;
use std::io::{self, Read as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::Arc;

use banyan_service::sharing::feed::Webhooks;
use banyan_topology::SiteRole;
use reqwest::Url;
use serde::Deserialize;
use serde_json::json;
use toml::Value;

use super::read::Reader;
use crate::webhooks::{Sender, parse_url};

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawWebhooks {
    allow: Option<Value>,
    key_file: Option<Value>,
    ca_file: Option<Value>,
}

/// A validated section, with its files loaded.
#[derive(Debug, Clone)]
pub(crate) struct WebhookSettings {
    pub(crate) webhooks: Arc<Webhooks>,
    pub(super) shown: serde_json::Value,
}

impl RawWebhooks {
    /// A province never delivers and must not hold the key, so it ignores the section.
    pub(super) fn read(&self, site: SiteRole, reader: &mut Reader<'_>) -> Option<WebhookSettings> {
        if site == SiteRole::Province {
            return None;
        }
        let allow = self.allow_list(reader);
        let ca_file = self
            .ca_file
            .as_ref()
            .and_then(|it| reader.path("webhooks.ca_file", Some(it)));
        let key_file = reader.path("webhooks.key_file", self.key_file.as_ref())?;
        let shown = json!({
            "allow": Vec::from_iter(allow.iter().map(Url::as_str)),
            "key_file": key_file.to_string_lossy(),
            "ca_file": ca_file.as_ref().map(|it| it.to_string_lossy()),
        });
        let key = load_key(&key_file).map_err(|error| {
            reader.fault(
                "webhooks.key_file",
                self.key_file.as_ref(),
                error.to_string(),
            )
        });
        let sender = Sender::new(allow, ca_file.as_deref()).map_err(|error| {
            reader.fault("webhooks.ca_file", self.ca_file.as_ref(), error.to_string())
        });
        let webhooks = Arc::new(Webhooks {
            transport: Box::new(sender.ok()?),
            key: key.ok()?,
        });
        Some(WebhookSettings { webhooks, shown })
    }

    fn allow_list(&self, reader: &mut Reader<'_>) -> Vec<Url> {
        let entries = self.allow.as_ref().map(Value::as_array);
        if entries == Some(None) {
            reader.fault("webhooks.allow", None, "must be a list of URLs");
        }
        let read = |(at, entry): (usize, &Value)| {
            let url = parse_url(entry.as_str().unwrap_or_default());
            let url = url.and_then(|it| {
                it.query()
                    .is_none()
                    .then_some(it)
                    .ok_or("must not have a query")
            });
            // The value is not repeated, because it may hold a password.
            url.map_err(|rule| reader.fault(&format!("webhooks.allow[{at}]"), None, rule))
                .ok()
        };
        entries
            .flatten()
            .into_iter()
            .flatten()
            .enumerate()
            .filter_map(read)
            .collect()
    }
}

fn load_key(path: &Path) -> io::Result<[u8; 32]> {
    let file = File::open(path)?;
    if file.metadata()?.permissions().mode() & 0o007 != 0 {
        return Err(io::Error::other(
            "must not be accessible to other users; run chmod o=",
        ));
    }
    let text = io::read_to_string(file.take(1_024))?;
    hex::FromHex::from_hex(text.trim_start_matches('\u{feff}').trim())
        .map_err(|_| io::Error::other("must hold 64 hexadecimal digits"))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn unsafe_settings_are_refused_by_key_and_provinces_load_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("key");
        for (line, digits, mode, expected) in [
            ("", 64, 0o600, ""),
            ("", 63, 0o600, "webhooks.key_file"),
            ("", 64, 0o644, "webhooks.key_file"),
            ("ca_file = 'key'", 64, 0o600, "webhooks.ca_file"),
            ("allow = 'https://a.example'", 64, 0o600, "webhooks.allow"),
            (
                "allow = ['https://a.example', 'http://a.example']",
                64,
                0o600,
                "webhooks.allow[1]",
            ),
            (
                "allow = ['https://a.example/?a']",
                64,
                0o600,
                "webhooks.allow[0]",
            ),
        ] {
            fs::write(&file, format!("\u{feff}{}\r\n", "a".repeat(digits))).unwrap();
            fs::set_permissions(&file, fs::Permissions::from_mode(mode)).unwrap();
            let raw: RawWebhooks = toml::from_str(&format!("key_file = 'key'\n{line}")).unwrap();
            let mut reader = Reader {
                base: folder.path(),
                faults: Vec::new(),
            };
            assert!(raw.read(SiteRole::Province, &mut reader).is_none());
            raw.read(SiteRole::Central, &mut reader);
            assert_eq!(
                String::from_iter(reader.faults.into_iter().map(|it| it.key)),
                expected
            );
        }
    }
}
