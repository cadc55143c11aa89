//! `banyan-bench backup`: the backup stage of `scale`, with the flags and report of release 0.2.0.

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, value_parser};
use serde_json::json;

use super::{Scale, Stage};
use crate::results::write_json;

#[derive(Args)]
pub(crate) struct Backup {
    /// Persons in each system
    #[arg(long, default_value_t = 1_000_000, value_parser = value_parser!(u64).range(1..=1_000_000_000))]
    persons: u64,
    /// Skip PostgreSQL
    #[arg(long)]
    alone: bool,
    /// Directory for backup.json and the systems' temporary data
    #[arg(long, default_value = "target/bench")]
    out: PathBuf,
}

impl Backup {
    pub(crate) async fn run(self) -> Result<()> {
        let scale = Scale {
            report: Some(self.out.join("backup.json")),
            out: self.out,
            persons: vec![self.persons],
            alone: self.alone,
            only: vec![Stage::Backup],
            ..Scale::default()
        };
        let sheet = Box::pin(super::run(&scale)).await?;
        let size = &sheet.sizes[0];
        let bytes = |name: &str| (size[name] * 1e6).round() as u64;
        let mut report = json!({ "machine": sheet.machine, "persons": self.persons });
        report["banyan"] = json!({
            "backup_bytes": bytes("backup_mb"),
            "backup_seconds": size["backup_s"],
            "backup_node_idle_bytes": bytes("backup_idle_mb"),
            "backup_node_peak_bytes": bytes("backup_peak_mb"),
            "restore_seconds": size["restore_s"],
            "restore_three_voters_seconds": size["restore_all_voters_s"],
            "restore_peak_bytes": bytes("restore_peak_mb"),
        });
        if !self.alone {
            report["postgres"] = json!({
                "backup_bytes": bytes("postgres_backup_mb"),
                "backup_seconds": size["postgres_backup_s"],
                "restore_seconds": size["postgres_restore_s"],
            });
        }
        write_json(&sheet.path, &report)
    }
}
