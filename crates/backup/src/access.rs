//! Archives the chains of access records.
//!
//! Each node archives its journal, which covers what it could not ship. The leader archives its
//! access store, which covers what was pruned earlier and the nodes that have no backup key.

mod chain;

use std::collections::BTreeMap;

use banyan_objects::{Error, Objects};
use banyan_storage::ChainError;
use banyan_wire::internal_v1::{AccessSegment, ArchivedRecord, ChainHead};
use banyan_wire::record::access::ChainId;
pub(crate) use chain::Expected;
use futures::{StreamExt as _, stream};

use crate::create::Upload;
use crate::error::{BackupError, Result, local, or_damage};
use crate::repository::CONCURRENCY;
use crate::stream::{Gap, Head, cover, segment_name};
use crate::{Replica, Repository};

/// In the order of a restore: journals continue what was shipped.
pub(crate) const DIRECTORIES: [&str; 2] = [SHIPPED, JOURNALS];
const SHIPPED: &str = "access/shipped";
const JOURNALS: &str = "access/journals";
const OBJECT_BYTES: usize = 1 << 20;

/// Returns a segment with its records, reading them from the object store if it is archived.
pub async fn with_records(
    segment: AccessSegment,
    objects: Option<&Objects>,
) -> std::result::Result<AccessSegment, ChainError> {
    if !segment.is_archived() {
        return Ok(segment);
    }
    let objects = objects
        .ok_or_else(|| ChainError::store("archived access records need the [images] store"))?;
    let (id, next) = (segment.id(), segment.next);
    match Box::pin(objects.get(&segment.object_name())).await {
        Ok(object) => segment
            .with_object(object)
            .ok_or(ChainError::Damaged(id, next)),
        Err(Error::Corrupt { .. }) => Err(ChainError::Damaged(id, next)),
        Err(Error::NotFound) => Err(ChainError::Missing(id, next)),
        Err(error) => Err(ChainError::store(error)),
    }
}

impl Replica {
    /// Archives the journal if `may_write`. In any case, a journal that was reverted to older data
    /// continues as a new chain, so that it cannot be spliced into its own archive.
    pub(crate) async fn archive_journal(
        &self,
        repository: &Repository,
        may_write: bool,
    ) -> Result<()> {
        let journal = &self.stores.journal;
        let Some(id) = journal.chain().map_err(local)? else {
            return Ok(());
        };
        let head = repository.chain_head(JOURNALS, id).await?;
        let archived = id.at(head.next, head.last.clone().into());
        if !head.last.is_empty() && journal.branch_if_forked(&archived).map_err(local)? {
            tracing::error!(chain = %id, "the journal contradicts its archive and continues as a new chain");
            return Box::pin(self.archive_journal(repository, may_write)).await;
        }
        if may_write {
            let end = journal.sequences().end;
            self.archive_chain(repository, (JOURNALS, id), head, end)
                .await?;
        }
        Ok(())
    }

    /// Archives the access store, and returns the ends of its chains. A broken one delays no other.
    pub(crate) async fn archive_shipped(
        &self,
        repository: &Repository,
    ) -> Result<BTreeMap<String, u64>> {
        let heads = self.stores.access.heads().map_err(local)?;
        let ends = Vec::from_iter(heads.0.into_iter().map(|(id, head)| (id, head.next)));
        let archive = |(id, end)| async move {
            let head = repository.chain_head(SHIPPED, id).await?;
            self.archive_chain(repository, (SHIPPED, id), head, end)
                .await
        };
        let results = stream::iter(ends.clone())
            .map(archive)
            .buffer_unordered(CONCURRENCY);
        results
            .collect::<Vec<_>>()
            .await
            .into_iter()
            .collect::<Result<()>>()?;
        Ok(ends
            .into_iter()
            .map(|(id, end)| (chain::name_of(id), end))
            .collect())
    }

    /// Uploads again the records that the repository has lost. Without `read_all`, they are only
    /// listed.
    async fn repair_chain(
        &self,
        repository: &Repository,
        id: ChainId,
        end: u64,
        read_all: bool,
    ) -> Result<()> {
        let stream = chain::stream_of(SHIPPED, id);
        let (mut head, mut from) = (repository.chain_head(SHIPPED, id).await?, 1);
        while from < end {
            let mut reader = repository.read(stream.clone(), &head, from).await?;
            // The records from the first damage on are uploaded again below.
            while read_all && let Ok(Some(batch)) = or_damage(reader.next().await)? {
                from += batch.len() as u64;
            }
            if !read_all {
                from = from.max(reader.listed_end);
            }
            for (start, end) in &reader.unreadable {
                repository
                    .delete(&segment_name(&stream, &(*start..*end)))
                    .await?;
            }
            match head.gap_at(from) {
                Some(gap) => from = gap.entries.end,
                None => break,
            }
        }
        if from < end {
            head.gaps.retain(|gap| gap.entries.end <= from);
            (head.next, head.last) = (from, Vec::new());
            self.archive_chain(repository, (SHIPPED, id), head, end)
                .await?;
        }
        // The journal's own stream only repeats these records, unless it is further.
        let journal = chain::stream_of(JOURNALS, id);
        if let Some((guessed, Some(cause))) = repository.head_or_guess(&journal).await?
            && !crate::repository::is_wrong_key(&cause)
        {
            repository.put_head(&journal, &guessed).await?;
        }
        Ok(())
    }

    async fn archive_chain(
        &self,
        repository: &Repository,
        (directory, id): (&str, ChainId),
        mut head: Head,
        end: u64,
    ) -> Result<()> {
        let stream = chain::stream_of(directory, id);
        if head.next == 0 {
            let held = cover(repository.segments(&stream).await?, 1);
            head.next = held.last().map_or(1, |segment| segment.end);
            repository.put_head(&stream, &head).await?;
        }
        while head.next < end {
            let (mut records, mut next, mut bytes) = (Vec::new(), head.next, 0);
            while bytes < OBJECT_BYTES && next < end {
                let Some(segment) = self.segment(directory, id, next).await? else {
                    break;
                };
                if segment.first > next {
                    if !records.is_empty() {
                        break;
                    }
                    head.gaps.push(Gap {
                        entries: next..segment.first,
                        complete_ms: 0,
                        hash: segment.previous.to_vec(),
                    });
                    head.next = segment.first;
                } else if !head.last.is_empty() && head.last != segment.previous {
                    return Err(local(ChainError::Fork(id, next)));
                }
                (next, head.last) = (segment.next, segment.hash.to_vec());
                for payload in segment.records {
                    bytes += payload.len();
                    records.push(ArchivedRecord {
                        payload,
                        ..Default::default()
                    });
                }
            }
            if records.is_empty() {
                break;
            }
            repository.append(&stream, &mut head, records).await?;
        }
        Ok(())
    }

    async fn segment(
        &self,
        directory: &str,
        id: ChainId,
        from: u64,
    ) -> Result<Option<AccessSegment>> {
        if directory == JOURNALS {
            return self.stores.journal.segment(from).map_err(local);
        }
        let Some(segment) = self.stores.access.segment(id, from).map_err(local)? else {
            return Ok(None);
        };
        let segment = with_records(segment, self.images.as_ref())
            .await
            .map_err(local)?;
        Ok(Some(segment.starting_at(from)))
    }
}

impl Upload<'_> {
    /// Archives the access store, uploads again what the repository has lost, and returns what it
    /// must hold. A failure must not prevent the backup, so it is left in `incomplete`.
    pub(crate) async fn access(&mut self) -> Result<BTreeMap<String, u64>> {
        let (replica, repository) = (self.replica, self.repository);
        let heads = replica.stores.access.heads().map_err(local)?;
        self.incomplete = replica.archive_shipped(repository).await.err();
        for (id, head) in &heads.0 {
            let read_all = self.options.full || self.suspect.contains(&object_of(*id));
            let repaired = replica.repair_chain(repository, *id, head.next, read_all);
            match repaired.await {
                Err(error @ BackupError::Unavailable(_)) => return Err(error),
                Err(error) => self.incomplete = Some(error),
                Ok(()) => {}
            }
        }
        let ends = heads.0.iter();
        Ok(BTreeMap::from_iter(
            ends.map(|(id, head)| (chain::name_of(*id), head.next)),
        ))
    }
}

/// What a note of damage calls a chain.
pub(crate) fn object_of(id: ChainId) -> String {
    chain::stream_of(SHIPPED, id)
}

impl Repository {
    /// The end of every stream of access records whose hash is known.
    pub(crate) async fn chain_ends(&self) -> Result<Vec<ChainHead>> {
        // A directory that is not mounted would list nothing.
        self.check_exists().await?;
        let mut reads = Vec::new();
        for directory in DIRECTORIES {
            let streams = self.directories(directory).await?;
            for id in streams.iter().filter_map(|name| chain::id_of(name)) {
                reads.push(async move {
                    let head = self.chain_head(directory, id).await?;
                    Ok((!head.last.is_empty()).then(|| id.at(head.next, head.last.into())))
                });
            }
        }
        let ends = stream::iter(reads).buffered(chain::HEADS_CONCURRENCY);
        let ends = ends.collect::<Vec<_>>().await;
        ends.into_iter().filter_map(Result::transpose).collect()
    }

    /// The head for a writer; the default if it is missing or unreadable, so that it is rebuilt.
    async fn chain_head(&self, directory: &str, id: ChainId) -> Result<Head> {
        let head = or_damage(self.head(&chain::stream_of(directory, id)).await)?;
        Ok(head.ok().flatten().unwrap_or_default())
    }
}
