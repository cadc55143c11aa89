//! The repository as a source of a new history, and its record of earlier successions.

use std::collections::BTreeMap;
use std::path::Path;

use banyan_consensus::{Clock as _, SystemClock};
use banyan_domain::NodeId;
use banyan_storage::{Identity, InstallError, LogRecord, StateStore, StoreOptions, Stores};
use banyan_wire::backup::{RestoredState, Until};
use banyan_wire::json::timestamp;
use futures::TryStreamExt as _;
use serde::{Deserialize, Serialize};

use super::disks::{Disk, Disks, at_any_level, is_past};
use super::ledger::Ledger;
use super::{Relation, Succession};
use crate::Repository;
use crate::access::Expected;
use crate::archive::payload_of;
use crate::error::{BackupError, Result, chain, damaged, local, or_damage};
use crate::history::History;
use crate::manifest::{Backups, Manifest};
use crate::restore::members::Begun;
use crate::restore::with_stores;

/// What reports call the repository.
pub(crate) const ARCHIVE: &str = "the archive";
const REPORTS: &str = "reports";

/// A succession's report in the repository.
#[derive(Serialize, Deserialize)]
struct Filed {
    /// How far it has read each history, in the archive or on a disk.
    seen: Vec<(History, u64)>,
    state: RestoredState,
    /// Set by a restore, except in release 0.4 and earlier.
    #[serde(default)]
    begun: Option<Begun>,
}

/// Reads the histories of a repository.
pub(crate) struct Archive<'a> {
    pub(crate) repository: &'a Repository,
    pub(crate) backups: &'a Backups,
    allows_damage: bool,
    /// The damage that was tolerated.
    pub(crate) skipped: Vec<String>,
    /// The access records that the replayed histories refer to.
    pub(crate) access: Expected,
    /// The last index that was read of each history.
    pub(crate) seen: BTreeMap<History, u64>,
}

/// Where and how a discarded history is rebuilt.
#[derive(Clone, Copy)]
pub(crate) struct Workspace<'a> {
    pub(crate) path: &'a Path,
    pub(crate) identity: &'a Identity,
    pub(crate) options: &'a StoreOptions,
}

impl<'a> Archive<'a> {
    pub(crate) fn new(
        repository: &'a Repository,
        backups: &'a Backups,
        allows_damage: bool,
    ) -> Self {
        Self {
            repository,
            backups,
            allows_damage,
            skipped: Vec::new(),
            access: Expected::default(),
            seen: BTreeMap::new(),
        }
    }

    /// Handles damage that loses data, but still leaves a consistent state.
    pub(crate) fn tolerate(&mut self, result: Result<()>) -> Result<()> {
        let Err(BackupError::Damaged(cause)) = result else {
            return result;
        };
        if !self.allows_damage {
            let advice = "; --allow-incomplete restores without it";
            return Err(BackupError::Damaged(
                cause.trim_end_matches(advice).to_owned() + advice,
            ));
        }
        if !self.skipped.contains(&cause) {
            self.skipped.push(cause);
        }
        Ok(())
    }

    /// Applies a history's entries after the ledger's position, first from the archive and then
    /// from the disks. Returns the time until which the result is complete, unless it stopped at
    /// the restore point.
    pub(crate) async fn replay(
        &mut self,
        ledger: &mut Ledger<'_>,
        (history, disks): (History, &mut Disks),
        until: Until,
    ) -> Result<Option<i64>> {
        let (repository, stream) = (self.repository, history.stream());
        let (head, damage) = repository.required_head(&stream).await?;
        self.tolerate(damage.map_or(Ok(()), |cause| Err(BackupError::Damaged(cause))))?;
        self.access.add_all(&head.access);
        let from = ledger.position().index + 1;
        let mut log = repository.read(stream, &head, from).await?;
        let mut failure = None;
        while let Some(batch) = or_damage(log.next().await)?
            .map_err(|cause| failure = Some(cause))
            .unwrap_or_default()
        {
            let mut entries = Vec::new();
            for (index, record) in batch {
                let (term, bytes) = (record.term, record.payload);
                let entry = LogRecord { index, term, bytes };
                if is_past(&entry, until)? {
                    return ledger.replay(entries).await.map(|()| None);
                }
                self.access.add_entry(&payload_of(&entry.bytes)?);
                entries.push(entry);
            }
            ledger.replay(entries).await?;
        }
        let is_newest = self
            .backups
            .manifests
            .iter()
            .all(|it| it.history <= history);
        let is_reached = disks.follow(ledger, (history, is_newest), until).await?;
        match failure {
            Some(cause) if is_reached || ledger.position().index + 1 >= log.end => {
                repository.fall_back(cause)?;
            }
            Some(cause) => return Err(BackupError::Damaged(cause)),
            None => {}
        }
        let last_write = ledger.state.applied().map_or(0, |it| it.time.get());
        Ok((!is_reached).then_some(log.complete_ms.max(last_write - 1)))
    }

    /// Rebuilds the end of a backup's history, and discards it in favour of `own`. Returns whether
    /// `own` has writes that this history lacks.
    pub(crate) async fn discard(
        &mut self,
        succession: &mut Succession,
        own: &StateStore,
        (newest, relation): (&Manifest, Relation),
        (disks, workspace): (&mut Disks, Workspace<'_>),
    ) -> Result<bool> {
        let path = workspace
            .path
            .join(newest.history.stream().replace('/', "-"));
        let compare = |stores: Stores| async move {
            let (state, followed) = (&stores.state, disks.followed.take());
            let is_built = Box::pin(self.rebuild(state, newest, disks)).await?;
            disks.followed = followed;
            if !is_built {
                return Ok(false);
            }
            self.note_end(newest.history, state, disks)?;
            let later = state.view().map_err(local)?.for_one_pass();
            let own = own.view().map_err(local)?;
            succession.discard(&own, &later, relation).map_err(local)?;
            let parting = super::parting::Parting::of(&own, &later);
            Ok(parting.map_err(local)?.own_goes_on)
        };
        let options = at_any_level(workspace.options);
        let goes_on = with_stores(&path, workspace.identity, &options, compare).await?;
        #[expect(clippy::disallowed_methods, reason = "in the data directory")]
        std::fs::remove_dir_all(path).map_err(local)?;
        Ok(goes_on)
    }

    /// Records that `state` is the end of `history`.
    pub(crate) fn note_end(
        &mut self,
        history: History,
        state: &StateStore,
        disks: &mut Disks,
    ) -> Result<()> {
        let index = state.applied().map_or(0, |it| it.position.index);
        self.seen.insert(history, index);
        disks.cover(history, state)
    }

    /// Builds the final state of a backup's history, or goes on with it. Returns false if no backup
    /// of that history can be read.
    async fn rebuild(
        &mut self,
        state: &StateStore,
        newest: &Manifest,
        disks: &mut Disks,
    ) -> Result<bool> {
        let (lenient, mut failure) = (self.repository.with_spares(), None);
        let all = self.backups.manifests.iter().rev();
        for base in all.filter(|it| it.history == newest.history) {
            match or_damage(Box::pin(lenient.install(state, base)).await)? {
                Err(cause) => drop(failure.get_or_insert(cause)),
                Ok(()) => {
                    let ledger = &mut Ledger::private(state, NodeId(0));
                    let replayed = self.replay(ledger, (base.history, disks), Until::End).await;
                    self.tolerate(replayed.and_then(|_| reaches(state, base, newest)))?;
                    return Ok(true);
                }
            }
        }
        self.tolerate(Err(BackupError::Damaged(failure.unwrap_or_default())))?;
        Ok(false)
    }

    /// Enters the end of the archive in a report, and says what lies beyond it.
    pub(crate) async fn describe(&self, report: &mut RestoredState) -> Result<Option<String>> {
        let Some(newest) = self.backups.manifests.last() else {
            return Ok(None);
        };
        let (head, _) = self
            .repository
            .required_head(&newest.history.stream())
            .await?;
        let last = head.next.saturating_sub(1).max(newest.checkpoint.index);
        report.sources.insert(ARCHIVE.into(), last);
        Ok(timestamp(head.complete_ms.max(newest.started_ms)))
    }

    /// What this succession has read, for [`Repository::file_report`].
    pub(crate) fn seen_with(&self, disks: &Disks) -> Vec<(History, u64)> {
        let of_disk = |it: &Disk| {
            let (branch, timeline, incarnation) = (0, it.timeline, it.incarnation?);
            let history = History {
                branch,
                timeline,
                incarnation,
            };
            Some((history, it.last))
        };
        let archived = self.seen.iter().map(|(history, last)| (*history, *last));
        archived
            .chain(disks.all.iter().filter_map(of_disk))
            .collect()
    }
}

impl Repository {
    /// Installs a backup, unless an interrupted run has done so.
    pub(crate) async fn install(&self, state: &StateStore, manifest: &Manifest) -> Result<()> {
        if let Some(cause) = &manifest.damage {
            self.fall_back(cause.clone())?;
        }
        if state
            .applied()
            .is_some_and(|it| it.position.index >= manifest.checkpoint.index)
        {
            return Ok(());
        }
        let incoming = state
            .begin_install(manifest.checkpoint.clone())
            .map_err(local)?;
        let needs = incoming.needs().map_err(local)?;
        let files = &manifest.checkpoint.files;
        let mut chunks = self.read_from(files, needs.clone());
        let starts = BTreeMap::from_iter(needs);
        while let Some((file, offset, data)) = chunks.try_next().await? {
            let held = starts[&file].saturating_sub(offset);
            let rest = data.get(held as usize..).unwrap_or_default();
            incoming.write(file, offset + held, rest).map_err(local)?;
        }
        let verified = incoming.verified().map_err(|error| match error {
            InstallError::Verify(_) => damaged(&manifest.name(), chain(&error)),
            error => local(error),
        })?;
        state.install(verified).await.map(drop).map_err(local)
    }

    /// Files a report for later successions, and for the restores of the other nodes.
    pub(crate) async fn file_report(
        &self,
        seen: Vec<(History, u64)>,
        state: &RestoredState,
        begun: Option<Begun>,
    ) -> Result<()> {
        let name = format!("{REPORTS}/{}", SystemClock.now().get());
        let state = state.clone();
        self.put_json(&name, &Filed { seen, state, begun }).await
    }

    /// Files the report of a recovery or take-over, which is complete without that. A failure is
    /// entered in the report.
    pub(crate) async fn try_to_file(&self, seen: Vec<(History, u64)>, state: &mut RestoredState) {
        if let Err(error) = self.file_report(seen, state, None).await {
            state.unknown.push(format!(
                "whether a later restore reports the same losses again, because this report could not be filed: {error}"
            ));
        }
    }

    /// Without a damaged report, a later command only repeats work or asks for `--force`.
    async fn filed(&self) -> Result<Vec<Filed>> {
        let mut all = Vec::new();
        for name in self.names(REPORTS).await? {
            all.extend(or_damage(self.get_json::<Filed>(&name).await)?);
        }
        Ok(all)
    }

    /// How far earlier successions have read each history.
    pub(crate) async fn seen(&self) -> Result<Vec<(History, u64)>> {
        let filed = self.filed().await?.into_iter();
        Ok(filed.flat_map(|it| it.seen).collect())
    }

    /// The latest restore of a first voter, unless a cluster has archived since.
    pub(crate) async fn pending_restore(&self) -> Result<Option<Begun>> {
        let archived = self.histories().await?.iter().map(|it| it.timeline).max();
        let begun = self.filed().await?.into_iter().filter_map(|it| it.begun);
        let latest = begun.max_by_key(|it| it.timeline);
        Ok(latest.filter(|it| Some(it.timeline) > archived))
    }

    /// Whether a disk has commands that are neither archived nor known to a succession.
    pub(crate) async fn lacks_writes_of(&self, disk: &Disk) -> Result<bool> {
        let mut known = self.seen().await?;
        for history in self.histories().await? {
            let (head, _) = self.required_head(&history.stream()).await?;
            known.push((history, head.next.saturating_sub(1)));
        }
        let ends = known.iter().filter(|it| disk.is_of(it.0));
        disk.has_commands_after(ends.map(|it| it.1).max().unwrap_or(0))
    }
}

/// Fails unless the log after `base` has brought the state as far as the backup `newest`.
pub(crate) fn reaches(state: &StateStore, base: &Manifest, newest: &Manifest) -> Result<()> {
    let index = state.applied().map_or(0, |it| it.position.index);
    if base.history == newest.history && index >= newest.checkpoint.index {
        return Ok(());
    }
    let cause = format!("the log after backup {} does not reach it", base.summary.id);
    Err(damaged(&newest.name(), cause))
}
