//! The signed report of a restore drill.

use std::fs;
use std::path::{Path, PathBuf};

use banyan_wire::backup::Restored;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::drill_report::ReportError;
use super::evidence;
use crate::cluster::LocalCluster;

/// The content of `report.json`.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct RestoreReport {
    pub scenario: String,
    pub cluster: String,
    /// RFC 3339, UTC.
    pub began: String,
    pub passed: bool,
    pub repository: String,
    /// The cluster had no repository, so the drill took a backup and deleted it afterwards.
    pub temporary_backup: bool,
    /// The log index at which the digests were compared.
    pub position: u64,
    pub live_digest: String,
    pub state_digest_equal: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restored: Option<Restored>,
    /// From the start of the restore until all voters had the state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_seconds: Option<f64>,
    pub broken: Vec<String>,
}

impl RestoreReport {
    pub const FILE: &str = "report.json";
    pub const SCENARIO: &str = "restore";

    pub(crate) fn new(cluster: &str) -> Self {
        let now = OffsetDateTime::now_utc().truncate_to_second();
        Self {
            scenario: Self::SCENARIO.into(),
            cluster: cluster.into(),
            began: now.format(&Rfc3339).unwrap_or_default(),
            ..Self::default()
        }
    }

    /// Writes and signs the report, and returns its directory.
    ///
    /// # Errors
    /// [`ReportError`].
    pub fn file(&self, cluster: &LocalCluster) -> Result<PathBuf, ReportError> {
        let name = format!("{}-{}", self.began.replace(['-', ':'], ""), self.scenario);
        let folder = cluster.layout().drills().join(name);
        let path = folder.join(Self::FILE);
        fs::create_dir_all(&folder)
            .and_then(|()| fs::write(&path, serde_json::to_string_pretty(self)? + "\n"))
            .map_err(|source| ReportError::File { path, source })?;
        let (certificate, key) = cluster.layout().client_files(&cluster.operator_name());
        evidence::sign(&folder, &[Self::FILE], &certificate, &key)?;
        Ok(folder)
    }

    /// The report in a directory, if it is of this kind.
    pub fn read(folder: &Path) -> Option<Self> {
        serde_json::from_slice(&fs::read(folder.join(Self::FILE)).ok()?).ok()
    }

    /// Verifies the signature in the report's directory and returns the signer.
    ///
    /// # Errors
    /// [`ReportError::Evidence`].
    pub fn verify(&self, folder: &Path, authority: &Path) -> Result<String, ReportError> {
        let began =
            OffsetDateTime::parse(&self.began, &Rfc3339).unwrap_or(OffsetDateTime::UNIX_EPOCH);
        Ok(evidence::verify(folder, &[Self::FILE], authority, began)?)
    }
}
