//! The `[checks]` section: how often replicas check themselves.

use std::time::Duration;

use serde::Deserialize;
use serde_json::json;
use toml::Value;

use super::read::{ByteCount, Reader, duration_text as time};

const DAY: Duration = Duration::from_secs(86_400);
pub(super) const PERIOD_MAX: Duration = Duration::from_secs(366 * 86_400);

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawChecks {
    digest_every: Option<Value>,
    scrub_every: Option<Value>,
    scrub_rate: Option<Value>,
    objects_period: Option<Value>,
}

/// A period of zero turns a check off.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Checks {
    pub(crate) digest_every: Duration,
    pub(crate) scrub_every: Duration,
    /// Per second.
    pub(crate) scrub_rate: ByteCount,
    /// The time within which every image and archived access record is checked.
    pub(crate) objects_period: Duration,
}

impl RawChecks {
    pub(super) fn read(&self, reader: &mut Reader<'_>) -> Checks {
        let mut period = |key, value: &Option<Value>| {
            reader.duration(key, value.as_ref(), DAY, Duration::ZERO..=PERIOD_MAX)
        };
        let [min, default, max] = [1, 8, 16_384].map(ByteCount::mebibytes);
        Checks {
            digest_every: period("checks.digest_every", &self.digest_every),
            scrub_every: period("checks.scrub_every", &self.scrub_every),
            scrub_rate: reader.bytes(
                "checks.scrub_rate",
                self.scrub_rate.as_ref(),
                default,
                min..=max,
            ),
            objects_period: reader.duration(
                "checks.objects_period",
                self.objects_period.as_ref(),
                banyan_backup::Schedule::default().check_period,
                DAY..=10 * PERIOD_MAX,
            ),
        }
    }
}

impl Checks {
    pub(super) fn to_json(self) -> serde_json::Value {
        json!({
            "digest_every": time(self.digest_every),
            "scrub_every": time(self.scrub_every),
            "scrub_rate": self.scrub_rate.to_string(),
            "objects_period": time(self.objects_period),
        })
    }
}
