//! The `[backup]` section: the key, the repository and the archiving interval.

use std::time::Duration;

use banyan_backup::Settings;
use banyan_wire::backup::absolute;
use banyan_wire::v1::BackupTarget;
use serde::Deserialize;
use serde_json::json;
use toml::Value;

use super::read::Reader;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawBackup {
    key_file: Option<Value>,
    url: Option<Value>,
    endpoint: Option<Value>,
    region: Option<Value>,
    credentials_file: Option<Value>,
    interval: Option<Value>,
}

impl RawBackup {
    pub(super) fn read(self, reader: &mut Reader<'_>) -> Option<Settings> {
        let base = reader.base;
        let mut text = |key, value: Option<Value>| {
            value
                .and_then(|value| reader.text(key, Some(&value)))
                .unwrap_or_default()
        };
        let target = BackupTarget {
            url: absolute(base, &text("backup.url", self.url)),
            endpoint: text("backup.endpoint", self.endpoint),
            region: text("backup.region", self.region),
            credentials_file: absolute(
                base,
                &text("backup.credentials_file", self.credentials_file),
            ),
        };
        let [default, min, max] = [5, 1, 3_600].map(Duration::from_secs);
        let settings = Settings {
            target,
            interval: reader.duration(
                "backup.interval",
                self.interval.as_ref(),
                default,
                min..=max,
            ),
            key_file: reader.path("backup.key_file", self.key_file.as_ref())?,
        };
        if let Err(error) = settings.check() {
            reader.fault("backup.url", None, error.to_string());
        }
        Some(settings)
    }
}

pub(super) fn to_json(settings: &Settings) -> serde_json::Value {
    let mut values = json!(settings.target);
    values["key_file"] = settings.key_file.display().to_string().into();
    values["interval"] = humantime::format_duration(settings.interval)
        .to_string()
        .into();
    values
}
