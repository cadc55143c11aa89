//! A backup's manifest, and the chunks of its state files.
//!
//! Backups share chunks, so one lost chunk could spoil all of them. Each file therefore has a parity
//! object, the XOR of its chunks, from which any one of them can be rebuilt.

use std::collections::{BTreeMap, BTreeSet};

use banyan_storage::{CheckpointFile, CheckpointManifest};
use banyan_wire::v1::BackupSummary;
use futures::{Stream, StreamExt as _, stream};
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;

use crate::error::{BackupError, Result, local, or_damage};
use crate::history::History;
use crate::lists::ListInfo;
use crate::losses::ACCEPTED;
use crate::repository::{CONCURRENCY, Repository};

pub(crate) const CHUNK_BYTES: usize = 4 << 20;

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
    /// Whether every record was read before the upload. Release 0.2 did not, and wrote neither
    /// spares nor the fields below.
    #[serde(default)]
    pub(crate) checked: bool,
    /// Whether a node took it by itself. Only these are pruned automatically.
    #[serde(default)]
    pub(crate) scheduled: bool,
    /// For each access chain, the number after the last record that the repository must have.
    #[serde(default)]
    pub(crate) access: BTreeMap<String, u64>,
    /// What each of `image_lists` covers. Empty before release 0.4.
    #[serde(default)]
    pub(crate) lists: Vec<ListInfo>,
    /// The repository no longer has the images of applications that were abandoned before this.
    #[serde(default)]
    pub(crate) image_cutoff_ms: i64,
    /// The number of changes to subscriptions, topics and customer lists. Unset before release 0.4.
    #[serde(default)]
    pub(crate) feed_revision: Option<u64>,
    /// Set if only the spare copy could be read.
    #[serde(skip)]
    pub(crate) damage: Option<String>,
}

impl Manifest {
    pub(crate) fn name(&self) -> String {
        format!("backups/{}", self.summary.id)
    }

    /// The names of its chunks and image lists.
    pub(crate) fn chunk_names(&self) -> impl Iterator<Item = String> {
        let state = self.checkpoint.files.iter().flat_map(chunks);
        state.map(|(_, name)| name).chain(self.image_lists.clone())
    }
}

/// The backups of a repository.
#[derive(Default)]
pub(crate) struct Backups {
    /// Oldest first.
    pub(crate) manifests: Vec<Manifest>,
    /// The causes for which no copy of a manifest can be read, by id. Ids sort by time.
    pub(crate) unreadable: BTreeMap<String, String>,
    /// The names of the acceptances of lost images.
    pub(crate) accepted: BTreeSet<String>,
}

impl Backups {
    /// The backup with this id, or all that can be read. The result is not empty.
    pub(crate) fn select(&self, id: Option<&str>) -> Result<Vec<&Manifest>> {
        let is_meant = |other: &str| id.is_none_or(|id| id == other);
        let found = Vec::from_iter(self.manifests.iter().filter(|it| is_meant(&it.summary.id)));
        if !found.is_empty() {
            return Ok(found);
        }
        Err(
            match self.unreadable.iter().find(|(other, _)| is_meant(other)) {
                Some((_, cause)) => BackupError::Damaged(cause.clone()),
                None => BackupError::NotFound(format!(
                    "the repository has no complete backup {}",
                    id.unwrap_or("yet")
                )),
            },
        )
    }

    /// The newest backup of each history from `first` on.
    pub(crate) fn newest_from(&self, first: History) -> Vec<&Manifest> {
        let later = self.manifests.iter().filter(|it| it.history >= first);
        let newest = BTreeMap::from_iter(later.map(|it| (it.history, it)));
        newest.into_values().collect()
    }
}

pub(crate) fn spare(name: &str) -> String {
    format!("spares/{name}")
}

pub(crate) fn parity_name(file: &CheckpointFile) -> String {
    format!("spares/parity/{}", blake3::Hash::from(file.blake3))
}

pub(crate) fn add_to_parity(parity: &mut Vec<u8>, chunk: &[u8]) {
    parity.resize(parity.len().max(chunk.len()), 0);
    for (sum, byte) in parity.iter_mut().zip(chunk) {
        *sum ^= byte;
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
    pub(crate) async fn backups(&self) -> Result<Backups> {
        // A spare is written after its manifest and deleted before it.
        let spares = self.names(&spare("backups")).await?;
        let mut names = BTreeSet::from_iter(self.names("backups").await?);
        // Older spares were left by release 0.2's prune.
        let oldest = names.first().cloned();
        let spared = spares.iter().filter_map(|it| it.strip_prefix("spares/"));
        names.extend(
            spared
                .filter(|it| Some(*it) > oldest.as_deref())
                .map(String::from),
        );
        let (mut manifests, mut unreadable) = (Vec::<Manifest>::new(), BTreeMap::new());
        for name in names {
            match or_damage(self.get_json(&name).await)? {
                Ok(manifest) => manifests.push(manifest),
                Err(cause) => match or_damage(self.get_json(&spare(&name)).await)? {
                    Ok(manifest) => manifests.push(Manifest {
                        damage: Some(cause),
                        ..manifest
                    }),
                    Err(_) => drop(unreadable.insert(name["backups/".len()..].to_owned(), cause)),
                },
            }
        }
        manifests.sort_by_key(|it| (it.history, it.checkpoint.index, it.started_ms));
        Ok(Backups {
            manifests,
            unreadable,
            accepted: BTreeSet::from_iter(self.names(ACCEPTED).await?),
        })
    }

    /// Reads state files in order, as each chunk's file number, offset and data.
    pub(crate) fn read_files<'a>(
        &'a self,
        files: &'a [CheckpointFile],
    ) -> impl Stream<Item = Result<(usize, u64, Vec<u8>)>> + Unpin + 'a {
        self.read_from(files, (0..files.len()).map(|it| (it, 0)).collect())
    }

    /// The same for some of the files, each from the chunk that holds an offset.
    pub(crate) fn read_from<'a>(
        &'a self,
        files: &'a [CheckpointFile],
        starts: Vec<(usize, u64)>,
    ) -> impl Stream<Item = Result<(usize, u64, Vec<u8>)>> + Unpin + 'a {
        let of_file = move |(number, start): (usize, u64)| {
            let needed = chunks(&files[number]).into_iter();
            std::iter::repeat(number).zip(needed.skip(start as usize / CHUNK_BYTES))
        };
        let all = Vec::from_iter(starts.into_iter().flat_map(of_file));
        let read = move |(number, (offset, name)): (usize, (u64, String))| async move {
            // A task decrypts the chunk while the caller works on earlier ones.
            let (this, mut task) = (self.clone(), JoinSet::new());
            task.spawn(async move { this.get(&name).await });
            let read = task.join_next().await.expect("a task was spawned");
            let cause = match or_damage(read.map_err(local)?)? {
                Ok(data) => return Ok((number, offset, data)),
                Err(cause) => cause,
            };
            let rebuilt = or_damage(self.rebuild(&files[number], offset).await)?;
            let data = rebuilt.map_err(|_| BackupError::Damaged(cause.clone()))?;
            self.fall_back(cause).map(|()| (number, offset, data))
        };
        stream::iter(all).map(read).buffered(CONCURRENCY)
    }

    async fn rebuild(&self, file: &CheckpointFile, offset: u64) -> Result<Vec<u8>> {
        let mut data = self.get(&parity_name(file)).await?;
        for (_, name) in chunks(file).into_iter().filter(|it| it.0 != offset) {
            add_to_parity(&mut data, &self.get(&name).await?);
        }
        data.truncate((file.size - offset) as usize);
        Ok(data)
    }
}
