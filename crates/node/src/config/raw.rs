//! The file as written: names of sections and keys, nothing checked.
//!
//! Leaves are untyped on purpose: serde stops at the first value of the wrong type, and all faults are to be
//! reported together. `read` gives each leaf its type.

use serde::Deserialize;
use toml::Value;

use super::backup::RawBackup;
use super::images::RawImages;
use super::sign_in::{RawConsent, RawConsole, RawOidc};

/// A node must not run without a setting that was meant for one of these sections.
const GUARDING_SECTIONS: [&str; 9] = [
    "encryption",
    "backup",
    "images",
    "tls",
    "oidc",
    "webhooks",
    "abis",
    "access_log",
    "outbox",
];

/// The section that guards data which an unknown dotted key is in, or is a misspelling of.
pub(super) fn guarding_section(key: &str) -> Option<&'static str> {
    let name = key.rsplit('.').next().unwrap_or(key).to_lowercase();
    GUARDING_SECTIONS.into_iter().find(|&section| {
        key.split('.').next() == Some(section)
            || strsim::damerau_levenshtein(&name, section) <= section.len() / 3
    })
}

/// A node's configuration file.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawNodeConfig {
    pub(super) node: RawNode,
    pub(super) tls: RawTls,
    pub(super) listen: RawListen,
    pub(super) log: RawLog,
    pub(super) storage: RawStorage,
    pub(super) snapshots: RawSnapshots,
    pub(super) limits: RawLimits,
    pub(super) runtime: RawRuntime,
    pub(super) registrars: RawRegistrars,
    pub(super) drills: RawDrills,
    pub(super) outbox: RawOutbox,
    pub(super) access_log: super::access_log::RawAccessLog,
    pub(super) encryption: Option<super::encryption::RawEncryption>,
    pub(super) documents: super::documents::RawDocuments,
    pub(super) checks: super::checks::RawChecks,
    pub(super) webhooks: Option<super::webhooks::RawWebhooks>,
    pub(super) abis: Option<super::abis::RawAbis>,
    pub(super) images: Option<RawImages>,
    pub(super) backup: Option<RawBackup>,
    pub(super) oidc: RawOidc,
    pub(super) console: RawConsole,
    pub(super) consent: RawConsent,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawNode {
    pub(super) name: Option<Value>,
    pub(super) topology: Option<Value>,
    pub(super) data_dir: Option<Value>,
    pub(super) feature_level_max: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawTls {
    pub(super) min_version: Option<Value>,
    pub(super) dir: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawListen {
    pub(super) peer: Option<Value>,
    pub(super) client: Option<Value>,
    pub(super) http: Option<Value>,
    pub(super) health: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawLog {
    pub(super) format: Option<Value>,
    pub(super) level: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawStorage {
    pub(super) disk_reserve: Option<Value>,
    pub(super) memory_budget: Option<Value>,
    pub(super) block_cache: Option<Value>,
    pub(super) background_threads: Option<Value>,
    pub(super) open_files_max: Option<Value>,
    pub(super) memtable: Option<Value>,
    pub(super) log_tail: Option<Value>,
    pub(super) compression: Option<Value>,
    pub(super) journal_max: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawSnapshots {
    pub(super) after_log: Option<Value>,
    pub(super) after_entries: Option<Value>,
    pub(super) keep_log: Option<Value>,
    pub(super) keep_entries: Option<Value>,
    pub(super) send_rate: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawLimits {
    pub(super) request_deadline_max: Option<Value>,
    pub(super) requests_in_flight_max: Option<Value>,
    pub(super) connections_max: Option<Value>,
    pub(super) drain_deadline: Option<Value>,
    pub(super) scan_idle_max: Option<Value>,
    pub(super) scan_total_max: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawRuntime {
    pub(super) raft_threads: Option<Value>,
    pub(super) edge_threads: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawRegistrars {
    pub(super) numbers_per_day: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawOutbox {
    pub(super) copy_dir: Option<Value>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct RawDrills {
    pub(super) cut_links: Option<Value>,
    pub(super) disturb_disk: Option<Value>,
    pub(super) reports_dir: Option<Value>,
}
