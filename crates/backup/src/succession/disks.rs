//! The surviving data directories, as sources of a new history.

#![expect(
    clippy::disallowed_methods,
    reason = "runs only in a command, not while serving"
)]

use std::path::{Path, PathBuf};

use banyan_consensus::committed;
use banyan_consensus::restore::{hash_of, incarnation_of};
use banyan_domain::NodeId;
use banyan_storage::{LogRecord, LogStore, OpenError, ReadView, Shadow, StateStore, StoreOptions};
use banyan_wire::backup::Until;

use super::ledger::Ledger;
use super::parting::Parting;
use super::{Relation, Succession};
use crate::archive::payload_of;
use crate::error::{BackupError, Result, chain, local};
use crate::history::History;
use crate::manifest::CHUNK_BYTES;

/// The data directory of a stopped node.
#[derive(Clone)]
pub struct DiskSource {
    /// What the report calls it.
    pub name: String,
    /// The node whose data it holds.
    pub node: NodeId,
    /// Its path.
    pub directory: PathBuf,
    /// The options of its stores, with its master key.
    pub options: StoreOptions,
}

pub(crate) struct Disk {
    pub(crate) name: String,
    pub(crate) timeline: i64,
    /// `None` if the state cannot be read.
    pub(crate) incarnation: Option<u64>,
    /// The index of its last entry, committed or not.
    pub(crate) last: u64,
    /// Whether a state that was built from other sources has all that it has.
    pub(crate) is_covered: bool,
    log: LogStore,
    /// As far as the log is known to be committed.
    pub(crate) state: Option<StateStore>,
    /// Last, so that the stores close first.
    _shadow: Option<Shadow>,
}

/// The readable disks, except for those that another one includes.
#[derive(Default)]
pub(crate) struct Disks {
    pub(crate) all: Vec<Disk>,
    /// The last index of every disk that was read, by name.
    pub(crate) ends: Vec<(String, u64)>,
    /// What could not be read.
    pub(crate) unknown: Vec<String>,
    /// The disk whose entries were applied last.
    pub(crate) followed: Option<String>,
}

impl Disk {
    /// The log of a node whose state the caller has copied.
    pub(super) fn of_log(name: String, log: LogStore, history: History) -> Self {
        let bounds = log.bounds();
        Self {
            name,
            timeline: history.timeline,
            incarnation: Some(history.incarnation),
            last: bounds.last.or(bounds.purged).unwrap_or(0),
            is_covered: true,
            log,
            state: None,
            _shadow: None,
        }
    }

    fn entry(&self, index: u64) -> Result<Option<LogRecord>> {
        if self.log.bounds().purged >= Some(index) {
            return Ok(None);
        }
        let found = self.log.read(index..index + 1, 1).map_err(local)?.pop();
        Ok(found.filter(|it| it.index == index))
    }

    /// False if an entry cannot be read, so that both disks remain sources.
    fn includes(&self, other: &Self) -> bool {
        let hash = |disk: &Self| disk.entry(other.last).map(|it| it.map(|it| hash_of(&it)));
        let (Ok(ours), Ok(theirs)) = (hash(self), hash(other)) else {
            return false;
        };
        let is_equal = match ours.zip(theirs) {
            Some((ours, theirs)) => ours == theirs,
            None => self.incarnation == other.incarnation,
        };
        (self.timeline == other.timeline && self.last >= other.last && is_equal)
            && (self.state.is_some() || other.state.is_none())
    }

    /// Whether it was written in a later history than `history`.
    pub(crate) fn is_after(&self, history: History) -> bool {
        let incarnation = self.incarnation.unwrap_or(history.incarnation);
        (self.timeline, incarnation) > (history.timeline, history.incarnation)
    }

    pub(crate) fn is_before(&self, history: History) -> bool {
        !self.is_after(history) && !self.is_of(history)
    }

    pub(crate) fn is_of(&self, history: History) -> bool {
        self.timeline == history.timeline
            && self.incarnation.is_none_or(|it| it == history.incarnation)
    }

    /// Whether it has entries with commands after `index`, or may have purged some.
    pub(crate) fn has_commands_after(&self, index: u64) -> Result<bool> {
        let mut next = index + 1;
        if self.log.bounds().purged >= Some(next) {
            // A state that cannot be read may have some.
            let view = self.state.as_ref().and_then(|it| it.view().ok());
            let first = view.and_then(|it| it.audit_from(next, 0, 1).ok());
            if first.is_none_or(|it| !it.is_empty()) {
                return Ok(true);
            }
            next = self.log.bounds().purged.unwrap_or(0) + 1;
        }
        while let entries = read(&self.log, next, self.last)?
            && let Some(last) = entries.last()
        {
            next = last.index + 1;
            for entry in &entries {
                if payload_of(&entry.bytes)?.batch.is_some() {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Where its committed state parts from `own`; `None` if it cannot be read. The disk is then
    /// judged by its log, and reported if that goes further.
    pub(crate) fn parting(&self, own: &ReadView) -> Option<Parting> {
        Parting::of(own, &self.state.as_ref()?.view().ok()?).ok()
    }

    /// The term and index at which its log ends, if it has the ledger's last entry and more.
    fn continuation(
        &self,
        ledger: &Ledger<'_>,
        own: &ReadView,
    ) -> Result<Option<(Option<u64>, u64)>> {
        let at = ledger.position();
        let is_same = |it: LogRecord| {
            it.term == at.term && ledger.last_hash.is_none_or(|hash| hash == hash_of(&it))
        };
        // Reverted disks can repeat a term with other content.
        let is_forked = |it: Parting| it.own_goes_on && it.other_goes_on;
        let has_entry = match self.log.bounds().purged == Some(at.index) {
            true => self.state.is_some(),
            false => self.entry(at.index)?.is_some_and(is_same),
        };
        if self.last <= at.index || !has_entry || self.parting(own).is_some_and(is_forked) {
            return Ok(None);
        }
        Ok(Some((self.entry(self.last)?.map(|it| it.term), self.last)))
    }

    /// Applies the rest of its log to its state.
    pub(crate) async fn finish(&self) -> Result<Option<&StateStore>> {
        if let Some(state) = &self.state {
            let mut ledger = Ledger::private(state, NodeId(0));
            follow(&self.log, self.last, &mut ledger, Until::End).await?;
        }
        Ok(self.state.as_ref())
    }
}

/// The options for a discarded history, which may have had an upgrade that is being undone.
pub(super) fn at_any_level(options: &StoreOptions) -> StoreOptions {
    StoreOptions {
        feature_level_max: banyan_domain::FeatureLevel::LATEST,
        ..options.clone()
    }
}

fn read(log: &LogStore, first: u64, last: u64) -> Result<Vec<LogRecord>> {
    match first <= last {
        true => log.read(first..last + 1, CHUNK_BYTES).map_err(local),
        false => Ok(Vec::new()),
    }
}

/// Whether an entry comes after the restore point.
pub(super) fn is_past(entry: &LogRecord, until: Until) -> Result<bool> {
    Ok(match until {
        Until::End => false,
        Until::Time(time) => {
            let payload = payload_of(&entry.bytes)?;
            payload.batch.is_some_and(|it| it.leader_time_ms > time)
                || payload.upgrade.is_some_and(|it| it.leader_time_ms > time)
                || payload.feed.is_some_and(|it| it.leader_time_ms > time)
        }
        Until::Position(last) => entry.index > last,
    })
}

/// Applies a log's entries through `last`. Returns whether it stopped at the restore point.
pub(super) async fn follow(
    log: &LogStore,
    last: u64,
    ledger: &mut Ledger<'_>,
    until: Until,
) -> Result<bool> {
    loop {
        let next = ledger.state.applied().map_or(0, |it| it.position.index + 1);
        let mut entries = read(log, next, last)?;
        let mut past = None;
        for (at, entry) in entries.iter().enumerate().rev() {
            past = is_past(entry, until)?.then_some(at).or(past);
        }
        entries.truncate(past.unwrap_or(usize::MAX));
        let is_done = entries.is_empty() || past.is_some();
        ledger.replay(entries).await?;
        if is_done {
            return Ok(past.is_some());
        }
    }
}

/// Applies the entries that a log knows to be committed.
pub(super) async fn catch_up(log: &LogStore, state: &StateStore) -> Result<()> {
    let last = committed(log).map_err(local)?;
    let last = last.min(log.bounds().last.unwrap_or(0));
    let mut ledger = Ledger::private(state, NodeId(0));
    follow(log, last, &mut ledger, Until::End).await.map(drop)
}

impl Disks {
    /// Adds a directory, through a copy below `scratch`. One that an operator `named` must be
    /// readable; the caller has locked any other.
    pub(crate) async fn add(
        &mut self,
        source: &DiskSource,
        named: bool,
        cluster: &str,
        scratch: &Path,
    ) -> Result<()> {
        let (name, directory) = (&source.name, source.directory.as_path());
        if !named && !directory.join("log").exists() {
            return Ok(());
        }
        let scratch = scratch.join(format!("disk-{}", self.ends.len()));
        let options = at_any_level(&source.options);
        let shadow = Shadow::of_stopped((directory, !named), cluster, &scratch, &options);
        let unreadable = |error: &OpenError| format!("{name} cannot be read: {}", chain(error));
        let shadow = match shadow {
            Ok(shadow) => shadow,
            Err(error @ OpenError::Key(_)) if named => {
                let advice = "name its master key as encryption.previous, or pass its node's configuration file to --disk";
                return Err(BackupError::Invalid(format!(
                    "{}; {advice}",
                    unreadable(&error)
                )));
            }
            Err(error) if named => return Err(BackupError::Invalid(unreadable(&error))),
            Err(error) => {
                let cause = unreadable(&error);
                self.unknown
                    .push(format!("what is only on a disk: {cause}"));
                return Ok(());
            }
        };
        let history = History {
            branch: 0,
            timeline: shadow.timeline,
            incarnation: 0,
        };
        let mut disk = Disk::of_log(name.clone(), shadow.log.clone(), history);
        (disk.incarnation, disk.is_covered) = (None, false);
        // Without its state the log still counts, and `discard` reports what it has beyond the rest.
        if let Ok(state) = &shadow.state
            && catch_up(&shadow.log, state).await.is_ok()
        {
            let applied = state.applied().map_or(0, |it| it.position.index);
            disk.last = disk.last.max(applied);
            disk.incarnation = incarnation_of(&state.membership().unwrap_or_default()).ok();
            disk.state = Some(state.clone());
        }
        disk._shadow = Some(shadow);
        self.ends.push((name.clone(), disk.last));
        if disk.last > 0 && !self.all.iter().any(|it| it.includes(&disk)) {
            self.all.retain(|it| it.is_covered || !disk.includes(it));
            self.all.push(disk);
        }
        Ok(())
    }

    /// Continues a state of `history` with the disk that goes on furthest. With `is_newest`, that
    /// may be one that was recovered since. Returns whether it stopped at the restore point.
    pub(crate) async fn follow(
        &mut self,
        ledger: &mut Ledger<'_>,
        (history, is_newest): (History, bool),
        until: Until,
    ) -> Result<bool> {
        let own = ledger.view()?;
        let mut fitting = Vec::new();
        for disk in &self.all {
            let is_recovered =
                is_newest && disk.timeline == history.timeline && disk.is_after(history);
            if !disk.is_of(history) && !is_recovered {
                continue;
            }
            match disk.continuation(ledger, &own) {
                Ok(end) => fitting.extend(end.map(|it| (it, disk))),
                Err(error) => self
                    .unknown
                    .push(format!("what the log on {} has: {error}", disk.name)),
            }
        }
        // As in an election, a later term counts for more than length.
        let Some((_, disk)) = fitting.into_iter().rev().max_by_key(|it| it.0) else {
            return Ok(false);
        };
        let before = ledger.position();
        let is_reached = follow(&disk.log, disk.last, ledger, until).await?;
        if ledger.position() != before {
            self.followed = Some(disk.name.clone());
        }
        Ok(is_reached)
    }

    /// Marks the disks that have nothing beyond `end`, the final state of `history`.
    pub(crate) fn cover(&mut self, history: History, end: &StateStore) -> Result<()> {
        let view = end.view().map_err(local)?;
        let index = end.applied().map_or(0, |it| it.position.index);
        let incarnation = incarnation_of(&end.membership().unwrap_or_default()).map_err(local)?;
        let history = History {
            incarnation,
            ..history
        };
        for disk in self.all.iter_mut().filter(|it| !it.is_after(history)) {
            let applied = disk.state.as_ref().and_then(StateStore::applied);
            let is_behind = |at: u64| at <= index || disk.is_before(history);
            disk.is_covered |= match (disk.parting(&view), applied) {
                (Some(parting), Some(applied)) => {
                    !parting.other_goes_on
                        && (parting.own_goes_on || is_behind(applied.position.index))
                }
                _ => disk.is_of(history) && disk.last <= index,
            };
        }
        Ok(())
    }

    /// Discards what the disks have beyond all other sources, and enters them in the report.
    pub(crate) async fn discard(
        &mut self,
        succession: &mut Succession,
        (own, history): (&StateStore, History),
    ) -> Result<()> {
        self.all
            .sort_by_key(|it| (it.timeline, it.incarnation, it.last));
        for disk in self.all.iter().filter(|it| !it.is_covered) {
            let relation = match disk.timeline == history.timeline {
                true => Relation::Continuation,
                false => Relation::Branch,
            };
            let discarded = async {
                let unreadable = || BackupError::Local("its state is unreadable".into());
                let later = disk.finish().await?.ok_or_else(unreadable)?;
                let later = later.view().map_err(local)?.for_one_pass();
                let own = own.view().map_err(local)?;
                succession.discard(&own, &later, relation).map_err(local)
            };
            if let Err(error) = discarded.await {
                let (name, last) = (&disk.name, disk.last);
                self.unknown
                    .push(format!("what {name} has up to position {last}: {error}"));
            }
        }
        succession.report.unknown.append(&mut self.unknown);
        succession.report.sources.extend(self.ends.iter().cloned());
        Ok(())
    }
}
