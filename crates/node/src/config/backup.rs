//! The `[backup]` section: the key, the repository and the schedule.

use std::time::Duration;

use banyan_backup::{Schedule, Settings};
use banyan_wire::backup::absolute;
use banyan_wire::v1::BackupTarget;
use serde::Deserialize;
use serde_json::json;
use toml::Value;

use super::checks::PERIOD_MAX;
use super::read::{Reader, duration_text};

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawBackup {
    key_file: Option<Value>,
    url: Option<Value>,
    endpoint: Option<Value>,
    region: Option<Value>,
    credentials_file: Option<Value>,
    ca_file: Option<Value>,
    interval: Option<Value>,
    every: Option<Value>,
    verify_every: Option<Value>,
    max_age: Option<Value>,
    keep: Option<Value>,
    declined: Option<Value>,
}

impl RawBackup {
    pub(super) fn schedule(&self, reader: &mut Reader<'_>) -> Schedule {
        let mut it = Schedule::default();
        let mut period = |key, value: &Option<Value>, default| {
            reader.duration(key, value.as_ref(), default, Duration::ZERO..=PERIOD_MAX)
        };
        it.every = period("backup.every", &self.every, it.every);
        it.verify_every = period("backup.verify_every", &self.verify_every, it.verify_every);
        it.max_age = period(
            "backup.max_age",
            &self.max_age,
            it.max_age.max(2 * it.every),
        );
        it.keep = reader.count("backup.keep", self.keep.as_ref(), it.keep, 1..=10_000);
        it
    }

    pub(super) fn is_declined(&self, reader: &mut Reader<'_>) -> bool {
        let (key, value) = ("backup.declined", self.declined.as_ref());
        let is_declined = reader.flag(key, value);
        if is_declined && self.url.is_some() {
            reader.fault(key, value, "cannot be combined with backup.url");
        }
        is_declined
    }

    /// A node that declines backups needs a key only to take one on request.
    pub(super) fn read(self, is_declined: bool, reader: &mut Reader<'_>) -> Option<Settings> {
        if is_declined && self.key_file.is_none() {
            return None;
        }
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
            ca_file: absolute(base, &text("backup.ca_file", self.ca_file)),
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

pub(super) fn to_json(settings: &Settings, schedule: Schedule) -> serde_json::Value {
    let mut values = json!(settings.target);
    values["key_file"] = settings.key_file.display().to_string().into();
    for (key, time) in [
        ("interval", settings.interval),
        ("every", schedule.every),
        ("verify_every", schedule.verify_every),
        ("max_age", schedule.max_age),
    ] {
        values[key] = duration_text(time).into();
    }
    values["keep"] = schedule.keep.into();
    values
}
