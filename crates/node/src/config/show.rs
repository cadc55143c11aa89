//! `config show`: the values in force, defaults included, keys and certificates by path only.

use serde_json::{Value, json};

use super::node_config::NodeConfig;
use super::read::{ByteCount, duration_text as time};
use super::sections::LogFormat;

impl NodeConfig {
    /// The values in force, as stable JSON. Secrets are never part of it: key files are named, not shown.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let node = self.node();
        let path = |path: &std::path::Path| path.display().to_string();
        let mut values = json!({
            "node": {
                "name": node.name(),
                "id": node.id().get(),
                "role": node.role().as_str(),
                "site": node.site(),
                "cluster": self.topology().cluster(),
                "topology": path(self.topology_file()),
                "data_dir": path(self.data_dir()),
                "feature_level_max": self.feature_level_max().0,
            },
            "tls": {
                "dir": path(self.tls().dir()),
                "min_version": if self.allows_tls12 { "1.2" } else { "1.3" },
                "peer_certificate": path(self.tls().peer_certificate()),
                "peer_key": hidden(self.tls().peer_key()),
                "peer_ca": path(self.tls().peer_ca()),
                "server_certificate": path(self.tls().server_certificate()),
                "server_key": hidden(self.tls().server_key()),
                "crl": path(&self.tls().crl()),
                "client_ca": path(self.tls().client_ca()),
                "operator_ca": path(self.tls().operator_ca()),
            },
            "listen": {
                "peer": self.endpoints().peer(),
                "client": self.endpoints().client(),
                "http": self.endpoints().http(),
                "health": self.endpoints().health().to_string(),
            },
            "log": {
                "format": match self.log().format() {
                    LogFormat::Human => "human",
                    LogFormat::Json => "json",
                },
                "level": self.log().level().to_string(),
            },
            "storage": {
                "disk_reserve": self.storage().disk_reserve().map(|bytes| bytes.to_string()),
                "block_cache": self.storage().block_cache().to_string(),
                "background_threads": self.storage().background_threads(),
                "open_files_max": self.storage().open_files_max(),
                "memtable": self.storage().memtable().to_string(),
                "log_tail": self.storage().log_tail().to_string(),
                "compression": self.storage().compression,
                "journal_max": self.storage().journal_max().to_string(),
            },
            "snapshots": {
                "after_log": self.snapshots().after_log().to_string(),
                "after_entries": self.snapshots().after_entries(),
                "keep_log": self.snapshots().keep_log().to_string(),
                "keep_entries": self.snapshots().keep_entries(),
                "send_rate": self.snapshots().send_rate().map(|rate| ByteCount(rate.get()).to_string()),
            },
            "limits": {
                "request_deadline_max": time(self.limits().request_deadline_max()),
                "requests_in_flight_max": self.limits().requests_in_flight_max(),
                "connections_max": self.limits().connections_max(),
                "drain_deadline": time(self.limits().drain_deadline()),
                "scan_idle_max": time(self.limits().scan_idle_max()),
                "scan_total_max": time(self.limits().scan_total_max()),
            },
            "runtime": {
                "raft_threads": self.runtime().raft_threads(),
                "edge_threads": self.runtime().edge_threads(),
            },
            "registrars": {
                "numbers_per_day": self.numbers_per_day(),
            },
            "drills": {
                "cut_links": self.cut_links(),
                "disturb_disk": self.disturb_disk(),
                "reports_dir": self.drill_reports.as_ref().map(|it| it.to_string_lossy()),
            },
            "outbox": { "copy_dir": self.outbox_copy.as_ref().map(|it| it.to_string_lossy()) },
            "images": self.images.as_ref().map(|images| images.to_json()),
            "access_log": { "archive_after": time(self.archive_access_after) },
            "abis": self.abis.as_ref().map(super::abis::to_json),
            "webhooks": self.webhooks.as_ref().map(|it| &it.shown),
            "backup": self.backup.as_ref().map(|it| super::backup::to_json(it, self.backup_schedule)),
            "encryption": self.encryption.as_ref().map(|it| it.to_json()),
            "documents": super::documents::to_json(&self.documents),
            "checks": self.checks.to_json(),
            "oidc": super::sign_in::to_json(&self.oidc),
            "consent": { "issuer": self.consent_issuer },
            "console": {
                "idle_timeout": time(self.console_idle_timeout),
                "boundaries": self.console_boundaries.as_ref().map(|(file, _)| file.to_string_lossy()),
            },
            "timing": {
                "heartbeat": time(self.topology().timing().heartbeat),
                "election_min": time(self.topology().timing().election_min),
                "election_max": time(self.topology().timing().election_max),
            },
        });
        if self.waivers.plain_text {
            values["encryption"]["plain_text"] = true.into();
        }
        if self.waivers.backups {
            values["backup"]["declined"] = true.into();
        }
        values
    }

    /// The values in force, one to a line: `section.key = value`.
    #[must_use]
    pub fn to_lines(&self) -> String {
        let mut lines = String::new();
        if let Value::Object(sections) = self.to_json() {
            for (section, values) in sections {
                if let Value::Object(values) = values {
                    for (key, value) in values {
                        lines.push_str(&format!("{section}.{key} = {value}\n"));
                    }
                }
            }
        }
        lines
    }
}

fn hidden(path: &std::path::Path) -> String {
    format!("(hidden, in {})", path.display())
}
