//! The `[documents]` section.

use std::path::PathBuf;

use banyan_service::documents::Settings;
use serde::Deserialize;
use toml::Value;

use super::read::Reader;

/// The address shares the QR code with the signed facts.
const URL_BYTES_MAX: usize = 100;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawDocuments {
    public_url: Option<Value>,
    public_page: Option<Value>,
    public_checks_per_minute: Option<Value>,
}

impl RawDocuments {
    pub(super) fn read(&self, key_dir: PathBuf, reader: &mut Reader<'_>) -> Settings {
        let (key, value) = ("documents.public_url", self.public_url.as_ref());
        let public_url = value.and_then(|_| reader.text(key, value));
        if public_url.as_deref().is_some_and(|it| !is_printable(it)) {
            let rule = format!(
                "must be like https://HOST/verify, in at most {URL_BYTES_MAX} ASCII characters"
            );
            reader.fault(key, value, rule);
        }
        Settings {
            key_dir,
            public_url,
            public_page: reader.flag("documents.public_page", self.public_page.as_ref()),
            public_checks_per_minute: reader.count(
                "documents.public_checks_per_minute",
                self.public_checks_per_minute.as_ref(),
                600,
                1..=1_000_000,
            ),
        }
    }
}

pub(super) fn to_json(settings: &Settings) -> serde_json::Value {
    serde_json::json!({
        "public_url": settings.public_url,
        "public_page": settings.public_page,
        "public_checks_per_minute": settings.public_checks_per_minute,
    })
}

fn is_printable(url: &str) -> bool {
    let host = url
        .strip_prefix("https://")
        .and_then(|it| it.strip_suffix("/verify"));
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b".-:[]".contains(&byte);
    url.len() <= URL_BYTES_MAX && host.is_some_and(|it| !it.is_empty() && it.bytes().all(is_plain))
}
