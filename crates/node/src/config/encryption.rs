//! The `[encryption]` section: where the master key is.

use std::path::Path;
use std::sync::Arc;

use serde::Deserialize;
use serde_json::json;
use toml::Value;

use super::read::{ByteCount, Reader};
use crate::master_key::{Configured, Source, Token};

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawEncryption {
    key_file: Option<Value>,
    credential: Option<Value>,
    pkcs11: Option<RawToken>,
    previous: Option<RawSource>,
    rewrite_rate: Option<Value>,
    plain_text: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct RawSource {
    key_file: Option<Value>,
    credential: Option<Value>,
    pkcs11: Option<RawToken>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct RawToken {
    module: Option<Value>,
    token: Option<Value>,
    key_label: Option<Value>,
    pin_file: Option<Value>,
}

#[derive(Debug, Clone)]
pub(crate) struct EncryptionSettings {
    pub(crate) master: Arc<Configured>,
    /// Per second.
    pub(crate) rewrite_rate: ByteCount,
}

impl RawEncryption {
    pub(super) fn is_plain_text(&self, reader: &mut Reader<'_>) -> bool {
        let (key, value) = ("encryption.plain_text", self.plain_text.as_ref());
        let is_plain = reader.flag(key, value);
        let has_key = self.key_file.is_some()
            || self.credential.is_some()
            || self.pkcs11.is_some()
            || self.previous.is_some();
        if is_plain && has_key {
            reader.fault(key, value, "cannot be combined with a master key");
        }
        is_plain
    }

    pub(super) fn read(
        self,
        file: &Path,
        data_dir: &Path,
        reader: &mut Reader<'_>,
    ) -> Option<EncryptionSettings> {
        let [min, default, max] = [1, 32, 16_384].map(ByteCount::mebibytes);
        let rewrite_rate = reader.bytes(
            "encryption.rewrite_rate",
            self.rewrite_rate.as_ref(),
            default,
            min..=max,
        );
        let previous = self
            .previous
            .and_then(|it| it.read("encryption.previous", reader));
        let current = RawSource {
            key_file: self.key_file,
            credential: self.credential,
            pkcs11: self.pkcs11,
        };
        let master = Configured {
            current: current.read("encryption", reader)?.into(),
            previous: previous.map(Into::into),
            config_file: file.to_owned(),
            data_dir: data_dir.to_owned(),
        };
        Some(EncryptionSettings {
            master: Arc::new(master),
            rewrite_rate,
        })
    }
}

impl RawSource {
    fn read(&self, section: &str, reader: &mut Reader<'_>) -> Option<Source> {
        let key = |name: &str| format!("{section}.{name}");
        match (&self.key_file, &self.credential, &self.pkcs11) {
            (Some(file), None, None) => reader.path(&key("key_file"), Some(file)).map(Source::File),
            (None, Some(name), None) => reader
                .text(&key("credential"), Some(name))
                .map(Source::Credential),
            (None, None, Some(it)) => {
                let module = reader.path(&key("pkcs11.module"), it.module.as_ref());
                let token = reader.text(&key("pkcs11.token"), it.token.as_ref());
                let key_label = reader.text(&key("pkcs11.key_label"), it.key_label.as_ref());
                let pin_file = reader.path(&key("pkcs11.pin_file"), it.pin_file.as_ref())?;
                Some(Source::Token(Box::new(Token {
                    module: module?,
                    token: token?,
                    key_label: key_label?,
                    pin_file,
                    rejected: Default::default(),
                })))
            }
            _ => {
                reader.fault(
                    section,
                    None,
                    "needs exactly one of key_file, credential and pkcs11",
                );
                None
            }
        }
    }
}

impl EncryptionSettings {
    pub(super) fn to_json(&self) -> serde_json::Value {
        let source = |source: &Source| match source {
            Source::File(path) => json!({ "key_file": path.to_string_lossy() }),
            Source::Credential(name) => json!({ "credential": name }),
            Source::Token(it) => json!({ "pkcs11": {
                "module": it.module.to_string_lossy(),
                "token": it.token,
                "key_label": it.key_label,
                "pin_file": it.pin_file.to_string_lossy(),
            }}),
        };
        let mut shown = source(&self.master.current.source);
        shown["previous"] = json!(self.master.previous.as_ref().map(|it| source(&it.source)));
        shown["rewrite_rate"] = self.rewrite_rate.to_string().into();
        shown
    }
}
