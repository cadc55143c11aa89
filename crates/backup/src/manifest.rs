//! A backup's manifest, and the chunks of its state files.

use banyan_storage::{CheckpointFile, CheckpointManifest};
use banyan_wire::v1::BackupSummary;
use futures::{Stream, StreamExt as _, stream};
use serde::{Deserialize, Serialize};

use crate::error::{BackupError, Result};
use crate::repository::{CONCURRENCY, Repository};

pub(crate) const CHUNK_BYTES: usize = 4 << 20;

/// One linear log. A restore starts a new timeline; recovery from quorum loss, a new incarnation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct History {
    pub(crate) timeline: i64,
    pub(crate) incarnation: u64,
}

impl History {
    pub(crate) fn of_stream(stream: &str) -> Option<Self> {
        let (timeline, incarnation) = stream.strip_prefix("log/")?.split_once('.')?;
        Some(Self {
            timeline: timeline.parse().ok()?,
            incarnation: incarnation.parse().ok()?,
        })
    }

    pub(crate) fn stream(self) -> String {
        format!("log/{}.{}", self.timeline, self.incarnation)
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Manifest {
    pub(crate) summary: BackupSummary,
    pub(crate) history: History,
    /// The backup has every write that was acknowledged before this time.
    pub(crate) started_ms: i64,
    /// It has no write that was stamped after this time.
    pub(crate) last_write_ms: i64,
    pub(crate) checkpoint: CheckpointManifest,
    /// Objects that list the backup's card images.
    pub(crate) image_lists: Vec<String>,
}

impl Manifest {
    pub(crate) fn name(&self) -> String {
        format!("backups/{}", self.summary.id)
    }
}

/// The offset and object name of each chunk of a file.
pub(crate) fn chunks(file: &CheckpointFile) -> Vec<(u64, String)> {
    let hash = blake3::Hash::from(file.blake3);
    let offsets = (0..file.size).step_by(CHUNK_BYTES).enumerate();
    offsets
        .map(|(number, offset)| (offset, format!("chunks/{hash}.{number}")))
        .collect()
}

impl Repository {
    /// All manifests, oldest first.
    pub(crate) async fn manifests(&self) -> Result<Vec<Manifest>> {
        let mut manifests: Vec<Manifest> = Vec::new();
        for name in self.names("backups").await? {
            manifests.push(self.get_json(&name).await?);
        }
        manifests.sort_by_key(|it| (it.history, it.checkpoint.index, it.started_ms));
        Ok(manifests)
    }

    /// Reads a state file as offsets and data, in order.
    pub(crate) fn read_file(
        &self,
        file: &CheckpointFile,
    ) -> impl Stream<Item = Result<(u64, Vec<u8>)>> {
        stream::iter(chunks(file))
            .map(move |(offset, name)| async move { Ok((offset, self.get(&name).await?)) })
            .buffered(CONCURRENCY)
    }
}

/// The backup with this id, or all backups. The result is not empty.
pub(crate) fn select<'a>(all: &'a [Manifest], id: Option<&str>) -> Result<Vec<&'a Manifest>> {
    let found = Vec::from_iter(
        all.iter()
            .filter(|it| id.is_none_or(|id| id == it.summary.id)),
    );
    if found.is_empty() {
        let cause = format!(
            "the repository has no complete backup {}",
            id.unwrap_or("yet")
        );
        return Err(BackupError::NotFound(cause));
    }
    Ok(found)
}
