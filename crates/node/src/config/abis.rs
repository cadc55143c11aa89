//! The `[abis]` section: where a voter finds the biometric matcher.

use std::path::{Path, PathBuf};

use banyan_abis_client::{Options, parse_url};
use banyan_service::cards::{SCREENING_CONCURRENCY, SCREENING_CONCURRENCY_MAX};
use serde::Deserialize;
use serde_json::json;
use toml::Value;

use super::read::Reader;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawAbis {
    url: Option<Value>,
    ca_file: Option<Value>,
    cert_file: Option<Value>,
    key_file: Option<Value>,
    token_file: Option<Value>,
    concurrency: Option<Value>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AbisSettings {
    pub(crate) options: Options,
    /// Captures enrolled at once, and files screened at once, while this node leads.
    pub(crate) concurrency: usize,
}

impl RawAbis {
    pub(super) fn read(
        &self,
        tls_dir: &Path,
        has_images: bool,
        reader: &mut Reader<'_>,
    ) -> Option<AbisSettings> {
        if !has_images {
            reader.fault("abis", None, "needs an [images] section");
        }
        let url = reader.text("abis.url", self.url.as_ref())?;
        if let Err(rule) = parse_url(&url) {
            // The value is not quoted because it may contain credentials.
            reader.fault("abis.url", None, rule);
        }
        let mut options = Options::for_node(&url, tls_dir);
        if self.ca_file.is_some() {
            options.ca_file = reader.path("abis.ca_file", self.ca_file.as_ref());
            options.crl_file = None;
        }
        if self.token_file.is_some() {
            options.token_file = reader.path("abis.token_file", self.token_file.as_ref());
            options.identity = None;
        }
        if self.cert_file.is_some() || self.key_file.is_some() {
            let certificate = reader.path("abis.cert_file", self.cert_file.as_ref());
            options.identity =
                certificate.zip(reader.path("abis.key_file", self.key_file.as_ref()));
        }
        let concurrency = reader.count(
            "abis.concurrency",
            self.concurrency.as_ref(),
            SCREENING_CONCURRENCY,
            1..=SCREENING_CONCURRENCY_MAX,
        );
        Some(AbisSettings {
            options,
            concurrency,
        })
    }
}

pub(super) fn to_json(settings: &AbisSettings) -> serde_json::Value {
    let options = &settings.options;
    let text = |path: &PathBuf| path.display().to_string();
    json!({
        "url": options.url,
        "concurrency": settings.concurrency,
        "ca_file": options.ca_file.as_ref().map(text),
        "cert_file": options.identity.as_ref().map(|it| text(&it.0)),
        "key_file": options.identity.as_ref().map(|it| text(&it.1)),
        "token_file": options.token_file.as_ref().map(text),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unusable_settings_are_refused_by_key() {
        for (text, has_images, expected) in [
            ("url = 'https://a.example'", true, ""),
            ("url = 'https://a.example'", false, "abis"),
            ("", true, "abis.url"),
            ("url = 'https://a.example'\nconcurrency = 512", true, ""),
            (
                "url = 'https://a.example'\nconcurrency = 0",
                true,
                "abis.concurrency",
            ),
            ("url = 'http://a.example'", true, "abis.url"),
            (
                "url = 'https://a.example'\ncert_file = 'a'",
                true,
                "abis.key_file",
            ),
        ] {
            let base = Path::new(".");
            let mut reader = Reader {
                base,
                faults: Vec::new(),
            };
            toml::from_str::<RawAbis>(text)
                .unwrap()
                .read(base, has_images, &mut reader);
            assert_eq!(
                String::from_iter(reader.faults.into_iter().map(|it| it.key)),
                expected
            );
        }
    }
}
