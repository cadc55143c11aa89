//! Recovers from the loss of a quorum: continues the survivor's log with every longer source, and
//! starts a new history there (ADR 0038).
//!
//! Everything is planned on a copy of the survivor's state, so a dry run reports what the real one
//! does. The survivor changes last, in one write.

use std::collections::BTreeSet;

use banyan_consensus::network::Probed;
use banyan_consensus::recovery::{RecoveryError, Remains};
use banyan_consensus::restore::{hash_of, incarnation_of};
use banyan_consensus::{append_recovery, first_entry, install_recovery};
use banyan_domain::engine::Feature;
use banyan_domain::{NodeId, Position};
use banyan_storage::{Identity, LogRecord, Setting, Shadow, StoreOptions, Stores};
use banyan_wire::backup::{RestoredState, Until};

use super::archive::{ARCHIVE, Archive, Workspace};
use super::disks::{Disk, DiskSource, Disks, catch_up, follow};
use super::ledger::Ledger;
use super::take_over::{clear_scratch, release_scratch, scratch_of};
use super::{Relation, Succession};
use crate::Repository;
use crate::archive::witness;
use crate::error::{BackupError, Result, local, or_damage};
use crate::history::History;
use crate::manifest::Backups;

const REPORT: &str = "recovery-report.json";

/// A recovery from one stopped voter.
pub struct Recovery<'a> {
    /// Its stores.
    pub stores: &'a Stores,
    /// Their options.
    pub options: &'a StoreOptions,
    /// Its cluster and id.
    pub identity: &'a Identity,
    /// What it holds.
    pub remains: &'a Remains,
    /// The members that are gone for good.
    pub lost: &'a BTreeSet<NodeId>,
    /// The cluster's repository, or why it has none that this node can open.
    pub repository: std::result::Result<Repository, String>,
    /// Other surviving data directories.
    pub disks: &'a [DiskSource],
    /// The other members that are running.
    pub running: &'a [Probed],
    /// Continue from this voter's own log, although another source has more.
    pub discard_later: bool,
    /// Change nothing.
    pub dry_run: bool,
}

/// Why a recovery was not done.
#[derive(Debug)]
pub enum RecoveryFailure {
    /// The membership does not allow it.
    Membership(RecoveryError),
    /// A source needs a decision, or cannot be read.
    Source(BackupError),
}

impl From<BackupError> for RecoveryFailure {
    fn from(error: BackupError) -> Self {
        Self::Source(error)
    }
}

impl Recovery<'_> {
    /// Returns where the new incarnation begins, and the report. Blocks.
    pub async fn run(&self) -> std::result::Result<(Position, RestoredState), RecoveryFailure> {
        let scratch = scratch_of(self.stores);
        clear_scratch(&scratch)?;
        let workspace = Workspace {
            path: &scratch,
            identity: self.identity,
            options: self.options,
        };
        let result = Box::pin(self.plan_and_write(workspace)).await;
        release_scratch(&scratch);
        result
    }

    async fn plan_and_write(
        &self,
        workspace: Workspace<'_>,
    ) -> std::result::Result<(Position, RestoredState), RecoveryFailure> {
        let (stores, node) = (self.stores, NodeId(self.identity.node));
        let own = workspace.path.join("own");
        let copy = tokio::task::block_in_place(|| Shadow::of_open(stores, &own, self.options));
        let copy = copy.map_err(local)?;
        let state = copy.state.as_ref().map_err(local)?;
        catch_up(&stores.log, state).await?;
        let history = History {
            branch: 0,
            timeline: copy.timeline,
            incarnation: incarnation_of(&state.membership().unwrap_or_default()).map_err(local)?,
        };
        let mut ledger = Ledger::private(state, node);
        ledger.recorded = Some(Vec::new());

        let own = format!("the disk of {}", self.remains.members[&node].name);
        let (mut succession, mut disks) = (Succession::default(), Disks::default());
        disks.ends.push((own.clone(), self.remains.last.index));
        let log = Disk::of_log(own.clone(), stores.log.clone(), history);
        disks.all.push(log);
        for source in self.disks {
            let cluster = &self.identity.cluster;
            disks.add(source, true, cluster, workspace.path).await?;
        }
        let opened = self.open_repository().await;
        let mut archive = match &opened {
            Ok((repository, backups)) => Some(Archive::new(repository, backups, true)),
            Err(cause) => {
                let unknown = &mut succession.report.unknown;
                unknown.push(format!("what the archive holds, because {cause}"));
                None
            }
        };

        let sources = (archive.as_mut(), &mut disks);
        let source = self.lengthen(&mut ledger, history, sources).await?;
        succession.keep(&ledger.view()?, source.as_ref().unwrap_or(&own))?;
        disks.cover(history, state)?;
        if let Some(archive) = &mut archive {
            let place = (&mut disks, workspace);
            self.discard_archive(archive, &mut succession, (&ledger, history), place)
                .await?;
        }
        disks.discard(&mut succession, (state, history)).await?;
        self.check_sources(&mut succession, ledger.position())?;

        let first = first_entry(state, self.remains, node, self.lost);
        let first = first.map_err(RecoveryFailure::Membership)?;
        let (term, index) = (first.term, first.index);
        ledger.replay(vec![first]).await?;
        let (mut report, refused) = Box::pin(succession.begin(&mut ledger)).await?;
        let refused = refused
            .iter()
            .map(|it| format!("one restriction's effect: {it}"));
        report.unknown.extend(refused);
        if !self.dry_run {
            // Below level 4, the other survivors may not know these entries.
            let is_known = Feature::Succession.is_on(ledger.features()?);
            let written = match ledger.recorded.filter(|_| is_known) {
                Some(records) => append_recovery(stores, node, records).await,
                None => install_recovery(stores, node, state).await,
            };
            written.map_err(local)?;
            if let Some(archive) = archive {
                let seen = archive.seen_with(&disks);
                archive.repository.try_to_file(seen, &mut report).await;
            }
            let file = Setting::at(stores.directory(), REPORT);
            file.write(&report).map_err(local)?;
        }
        Ok((Position { term, index }, report))
    }

    async fn open_repository(&self) -> std::result::Result<(Repository, Backups), String> {
        let repository = self.repository.clone()?.with_spares();
        let read = async {
            repository.check(Some(&self.identity.cluster)).await?;
            repository.backups().await
        };
        let backups = read.await.map_err(|it| it.to_string())?;
        Ok((repository, backups))
    }

    /// Applies the survivor's last entries and those of longer sources. Returns the source of the
    /// last one, unless the survivor has it.
    async fn lengthen(
        &self,
        ledger: &mut Ledger<'_>,
        history: History,
        (archive, disks): (Option<&mut Archive<'_>>, &mut Disks),
    ) -> Result<Option<String>> {
        let own_end = self.remains.last;
        // An empty state has no position at which another source could join.
        if self.discard_later || ledger.state.applied().is_none() {
            follow(&self.stores.log, own_end.index, ledger, Until::End).await?;
        }
        if self.discard_later {
            return Ok(None);
        }
        if let Some(archive) = archive
            && let Some(archived) = self.shared_history(archive, ledger, history).await?
        {
            let replayed = archive.replay(ledger, (archived, disks), Until::End).await;
            archive.tolerate(replayed.map(drop))?;
        } else {
            disks.follow(ledger, (history, true), Until::End).await?;
        }
        let followed = disks.followed.take().unwrap_or(ARCHIVE.into());
        Ok((ledger.position() != own_end).then_some(followed))
    }

    /// The archived history of the survivor's, unless their logs contradict each other.
    async fn shared_history(
        &self,
        archive: &Archive<'_>,
        ledger: &Ledger<'_>,
        own: History,
    ) -> Result<Option<History>> {
        let (repository, at) = (archive.repository, ledger.position());
        let branch = repository
            .histories()
            .await?
            .last()
            .map_or(0, |it| it.branch);
        let history = History { branch, ..own };
        let Some((head, _)) = repository.head_or_guess(&history.stream()).await? else {
            return Ok(None);
        };
        if let Some(command) = head.witness.filter(|it| it.0 <= at.index)
            && witness(&ledger.view()?, command.0)? != Some(command)
        {
            return Ok(None);
        }
        let mut log = repository.read(history.stream(), &head, at.index).await?;
        // The replay reports damage.
        let batch = or_damage(log.next().await)?.ok().flatten();
        let Some((index, first)) = batch.into_iter().flatten().next() else {
            return Ok(Some(history));
        };
        let (term, bytes) = (first.term, first.payload);
        let archived = hash_of(&LogRecord { index, term, bytes });
        let own = self.stores.log.read(index..index + 1, 1).map_err(local)?;
        let is_same = term == at.term
            && own
                .iter()
                .all(|it| it.index != index || hash_of(it) == archived);
        Ok(is_same.then_some(history))
    }

    /// Discards the archived histories that go beyond the ledger.
    async fn discard_archive(
        &self,
        archive: &mut Archive<'_>,
        succession: &mut Succession,
        (ledger, own): (&Ledger<'_>, History),
        (disks, workspace): (&mut Disks, Workspace<'_>),
    ) -> Result<()> {
        let (repository, backups) = (archive.repository, archive.backups);
        let branch = repository
            .histories()
            .await?
            .last()
            .map_or(0, |it| it.branch);
        let (own, index) = (History { branch, ..own }, ledger.position().index);
        for newest in backups.newest_from(own) {
            let (head, _) = repository.required_head(&newest.history.stream()).await?;
            let is_held =
                |it: (u64, i64)| witness(&ledger.view()?, it.0).map(|own| own == Some(it));
            if newest.history.timeline == own.timeline
                && head.next.max(newest.checkpoint.index + 1) <= index + 1
                && head.witness.map_or(Ok(true), is_held)?
            {
                archive.seen.insert(newest.history, index);
                continue;
            }
            let relation = match newest.history.timeline == own.timeline {
                true => Relation::Continuation,
                false => Relation::Branch,
            };
            let place = (&mut *disks, workspace);
            Box::pin(archive.discard(succession, ledger.state, (newest, relation), place)).await?;
        }
        archive.describe(&mut succession.report).await?;
        let skipped = archive.skipped.iter();
        let skipped = skipped.map(|it| format!("part of the archive: {it}"));
        succession.report.unknown.extend(skipped);
        Ok(())
    }

    /// Refuses to leave a longer source behind unasked, and reports the members that were not read.
    fn check_sources(&self, succession: &mut Succession, end: Position) -> Result<()> {
        if succession.loses_writes() && !self.discard_later {
            let count: u64 = succession.commands.values().sum();
            return Err(BackupError::Invalid(format!(
                "the archive or another disk has {count} later writes that do not continue this node's log. To keep them, restore instead (docs/operate/backup.md#restore). To give them up, pass --discard-later"
            )));
        }
        let (mut ahead, mut unread) = (Vec::new(), Vec::new());
        let others = self.remains.members.iter();
        for (id, member) in others.filter(|it| it.0.get() != self.identity.node) {
            let name = member.name.as_str();
            let running = self.running.iter().find(|it| it.node == name);
            let reply = running.map(|it| &it.reply).filter(|it| it.last_index > 0);
            let disk = self.disks.iter().find(|it| it.node == *id);
            let read = disk.and_then(|it| succession.report.sources.get(&it.name));
            let is_ahead = reply
                .map(|it| (it.last_term, it.last_index) > (end.term, end.index))
                .or(read.map(|last| *last > end.index));
            if is_ahead == Some(true) && !self.lost.contains(id) {
                ahead.push(name);
            } else if is_ahead != Some(false) && read.is_none() {
                unread.push(name);
            }
        }
        if !ahead.is_empty() {
            return Err(BackupError::Invalid(format!(
                "these nodes have a longer log than the recovery keeps, and would diverge: {}. Stop the one with the longest and pass its data directory with --disk, recover from it if it votes, or add them to --lost",
                ahead.join(", ")
            )));
        }
        if !unread.is_empty() {
            let (index, names) = (end.index, unread.join(", "));
            let cause = format!("writes after position {index} that are only on {names}");
            succession.report.unknown.push(cause);
        }
        Ok(())
    }
}
