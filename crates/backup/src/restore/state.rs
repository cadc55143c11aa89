//! Rebuilds the first voter's state from a backup, the archive and the surviving disks.

use banyan_consensus::{copy_state, restore};
use banyan_domain::FeatureLevel;
use banyan_domain::engine::Feature;
use banyan_storage::{StateStore, Stores, mark_resumable};
use banyan_wire::backup::{RestoredState, Until};
use banyan_wire::internal_v1::ClusterFacts;
use banyan_wire::json::timestamp;

use super::{Destination, Restore, offer_older};
use crate::error::{BackupError, Result, local, or_damage};
use crate::images::{self, Page};
use crate::manifest::Manifest;
use crate::succession::archive::{ARCHIVE, Workspace, reaches};
use crate::succession::disks::Disks;
use crate::succession::ledger::Ledger;
use crate::succession::{Relation, Succession};

impl<'a> Restore<'a> {
    /// `bases` are the backups to try, newest first.
    pub(super) async fn state(
        &mut self,
        node: &Destination,
        stores: &Stores,
        bases: &[&'a Manifest],
    ) -> Result<()> {
        let (state, path, id) = (&stores.state, stores.directory(), node.id());
        let base = self.install_first(state, bases).await?;
        let mut disks = self.open_disks(node, stores, base).await?;
        let mut ledger = Ledger::private(state, id);
        let is_at_end = self
            .replay(&mut ledger, (base, bases[0]), &mut disks)
            .await?;
        if is_at_end {
            self.archive.note_end(base.history, state, &mut disks)?;
            self.adopt_longer_disk(stores, base, &mut disks).await?;
        }
        let mut succession = Succession::default();
        let source = disks.followed.take().unwrap_or(ARCHIVE.into());
        succession.keep(&ledger.view()?, &source)?;
        if let Until::Position(_) = self.options.until {
            let (digest, _) = state.digest_now().map_err(local)?;
            succession.report.digest = Some(blake3::Hash::from(digest).to_string());
        }
        let workspace = Workspace {
            path,
            identity: &node.identity,
            options: &node.options,
        };
        let place = (&mut disks, workspace);
        Box::pin(self.discard_later(&mut succession, (state, base, is_at_end), place)).await?;
        disks
            .discard(&mut succession, (state, base.history))
            .await?;
        if let Some(time) = self.archive.describe(&mut succession.report).await? {
            let unread = self.unread_voters(&succession.report);
            let cause = format!("writes after {time} that reached only the disks of {unread}");
            succession
                .report
                .unknown
                .extend((!unread.is_empty()).then_some(cause));
        }
        succession.is_damaged = !self.archive.skipped.is_empty();
        Box::pin(self.access(stores)).await?;
        Box::pin(self.images(node, stores)).await?;

        let archived = self.archive.backups.manifests.iter();
        let incarnations = archived.map(|it| it.history.incarnation);
        let incarnations = incarnations.chain(disks.all.iter().filter_map(|it| it.incarnation));
        let incarnation = incarnations.fold(0, u64::max) + 1;
        self.seen = self.archive.seen_with(&disks);
        drop(disks);
        mark_resumable(path, None).map_err(local)?;
        // Reserving needs level 3. Without it the level stays, so a restore can undo an upgrade.
        if succession.is_empty() && ledger.features()?.level < FeatureLevel::RELEASE_0_3 {
            self.report.state = Some(succession.report);
        } else {
            let (report, refused) = Box::pin(succession.begin(&mut ledger)).await?;
            self.report.state = Some(report);
            for cause in refused {
                self.archive.tolerate(Err(BackupError::Damaged(cause)))?;
            }
        }
        // An outdated topology may not describe every member's site.
        let mut known = ClusterFacts::default();
        if self.plan.is_archived && Feature::ClusterFacts.is_on(ledger.features()?) {
            known.members.clone_from(&self.plan.archived.facts.members);
        }
        let begun = restore::begin(stores, id, &self.plan.members, known, incarnation).await;
        begun.map(drop).map_err(local)
    }

    /// The names of the archived voters whose disks are not among the report's sources.
    fn unread_voters(&self, report: &RestoredState) -> String {
        let disks = self.replaced.iter().chain(&self.surroundings.disks);
        let read = disks.filter(|it| report.sources.get(&it.name) > Some(&0));
        let read = Vec::from_iter(read.map(|it| it.node));
        let archived = self.plan.archived.members.values();
        let unread = archived.filter(|it| it.voter && !read.contains(&it.node));
        Vec::from_iter(unread.map(|it| it.name.as_str())).join(", ")
    }

    /// Installs the first backup or, if the options allow it, the first that is not damaged.
    async fn install_first(
        &mut self,
        state: &StateStore,
        bases: &[&'a Manifest],
    ) -> Result<&'a Manifest> {
        let (repository, mut failure) = (self.archive.repository, None);
        for base in bases {
            let Err(cause) = or_damage(Box::pin(repository.install(state, base)).await)? else {
                self.report.backup.clone_from(&base.summary.id);
                self.archive.access.add_all(&base.access);
                if !base.checked {
                    let anchors = state.view().map_err(local)?.access_anchors();
                    for head in anchors.map_err(local)?.0.values() {
                        self.archive.access.add(head.id(), head.next);
                    }
                }
                return Ok(base);
            };
            offer_older(repository.fall_back(cause.clone()), bases.get(1).copied())?;
            failure.get_or_insert(cause);
        }
        Err(BackupError::Damaged(failure.unwrap_or_default()))
    }

    async fn open_disks(
        &self,
        node: &Destination,
        stores: &Stores,
        base: &Manifest,
    ) -> Result<Disks> {
        let (mut disks, cluster) = (Disks::default(), &node.identity.cluster);
        let replaced = self.replaced.iter().map(|it| (it, false));
        for (source, named) in replaced.chain(self.surroundings.disks.iter().map(|it| (it, true))) {
            disks
                .add(source, named, cluster, stores.directory())
                .await?;
        }
        // A test copy's writes are nobody's, and an earlier succession has dealt with old disks.
        disks.all.retain(|it| it.timeline >= 0);
        for disk in disks.all.iter_mut().filter(|it| it.is_before(base.history)) {
            disk.is_covered = !self.archive.repository.lacks_writes_of(disk).await?;
        }
        Ok(disks)
    }

    /// Replays to the restore point. Returns whether that is the end of the base's history.
    async fn replay(
        &mut self,
        ledger: &mut Ledger<'_>,
        (base, newest): (&Manifest, &Manifest),
        disks: &mut Disks,
    ) -> Result<bool> {
        let (options, archive, until) = (self.options, &mut self.archive, self.options.until);
        let end = match until {
            Until::End if options.backup.is_some() && !options.replay => {
                let (repository, stream) = (archive.repository, base.history.stream());
                let (head, damage) = repository.required_head(&stream).await?;
                let index = ledger.position().index;
                let has_more = head.next > index + 1 || disks.all.iter().any(|it| it.last > index);
                return Ok(damage.is_none() && !has_more);
            }
            Until::End => {
                let replayed = archive.replay(ledger, (base.history, disks), until).await;
                let is_whole = replayed.is_ok() || options.backup.is_none();
                archive.tolerate(replayed.and_then(|_| reaches(ledger.state, base, newest)))?;
                let (head, _) = archive
                    .repository
                    .required_head(&base.history.stream())
                    .await?;
                let has_gap = head.next > ledger.position().index + 1 && options.backup.is_some();
                return Ok(is_whole && !has_gap);
            }
            _ => match archive.replay(ledger, (base.history, disks), until).await? {
                None => return Ok(false),
                Some(complete_ms) => complete_ms.max(base.started_ms),
            },
        };
        let index = ledger.position().index;
        let end = match until {
            Until::Time(time) if time > end => timestamp(end).unwrap_or_default(),
            Until::Position(last) if last > index => format!("position {index}"),
            _ => {
                let (head, _) = archive
                    .repository
                    .required_head(&base.history.stream())
                    .await?;
                return Ok(head.next <= index + 1);
            }
        };
        Err(BackupError::NotFound(format!(
            "the archive after backup {} is complete only until {end}; choose an earlier point, name a later backup with --backup, or omit --until",
            base.summary.id
        )))
    }

    /// Takes the state of a disk that has every archived write and more, if no log leads there.
    async fn adopt_longer_disk(
        &mut self,
        stores: &Stores,
        base: &Manifest,
        disks: &mut Disks,
    ) -> Result<()> {
        if self.options.backup.is_some() || !matches!(self.options.until, Until::End) {
            return Ok(());
        }
        let state = &stores.state;
        disks
            .all
            .sort_by_key(|it| (it.timeline, it.incarnation, it.last));
        for at in (0..disks.all.len()).rev() {
            let disk = &disks.all[at];
            let parting = disk.parting(&state.view().map_err(local)?);
            let is_open = !disk.is_covered && !disk.is_before(base.history);
            let Some(parting) = parting.filter(|it| is_open && it.other_goes_on) else {
                continue;
            };
            let index = state.applied().map_or(0, |it| it.position.index);
            if parting.own_goes_on || disk.last < index {
                return Err(BackupError::Invalid(format!(
                    "two histories fit: {} and the archive each have writes that the other lacks. To restore the archive's, pass --backup {} --replay. To keep the disk's, start its cluster and run `banyan backup create --take-over`",
                    disk.name, base.summary.id
                )));
            }
            mark_resumable(stores.directory(), None).map_err(local)?;
            let copied = match disk.finish().await {
                Ok(Some(from)) => copy_state(from, state).await.map_err(local),
                other => Err(other
                    .err()
                    .unwrap_or(BackupError::Local("it has no state".into()))),
            };
            match copied {
                Ok(checkpoint) => drop(state.install(checkpoint).await.map_err(local)?),
                Err(error) => {
                    let cause = format!(
                        "{} is newer than the archive, but damaged: {error}",
                        disk.name
                    );
                    self.archive.tolerate(Err(BackupError::Damaged(cause)))?;
                    continue;
                }
            }
            let history = crate::history::History {
                timeline: disk.timeline,
                ..base.history
            };
            disks.followed = Some(disk.name.clone());
            disks.cover(history, state)?;
        }
        Ok(())
    }

    /// Discards each archived history that goes beyond the restore point.
    async fn discard_later(
        &mut self,
        succession: &mut Succession,
        (state, base, is_at_end): (&StateStore, &Manifest, bool),
        (disks, workspace): (&mut Disks, Workspace<'_>),
    ) -> Result<()> {
        let ends = self.archive.backups.newest_from(base.history);
        for newest in ends
            .iter()
            .filter(|it| !is_at_end || it.history != base.history)
        {
            let (history, place) = (newest.history, (&mut *disks, workspace));
            let relation = if ends.iter().any(|it| history.is_abandoned_by(it.history)) {
                Relation::Abandoned
            } else if history.timeline == base.history.timeline {
                Relation::Continuation
            } else {
                Relation::Branch
            };
            let discarded = self
                .archive
                .discard(succession, state, (newest, relation), place);
            let goes_on = Box::pin(discarded).await?;
            // The first history of a take-over says which writes of that time were meant to stay.
            let is_take_over = ends
                .iter()
                .find(|it| it.history.branch > base.history.branch);
            let is_take_over = is_take_over.is_some_and(|it| it.history == history);
            if is_take_over
                && goes_on
                && history.timeline == base.history.timeline
                && self.options.backup.is_none()
            {
                return Err(BackupError::Invalid(format!(
                    "two histories fit: at that time the archive has writes that a later take-over gave up. To restore them, add --backup {}. For the history that was kept, choose an earlier time, or its backup {}",
                    base.summary.id, newest.summary.id
                )));
            }
        }
        Ok(())
    }

    /// Leaves the images to the running node or, if it cannot read the repository, refills them.
    async fn images(&mut self, node: &Destination, stores: &Stores) -> Result<()> {
        let lacking = or_damage(self.archive.backups.check_images())?;
        self.report.skipped.extend(lacking.err());
        let view = stores.state.view().map_err(local)?;
        for page in Page::all(&view)? {
            let names = page.names(&view)?;
            if names.is_empty() {
                continue;
            }
            let store = images::required(node.images.as_ref())?;
            if self.may_defer() || self.options.dry_run {
                self.report.images_deferred = self.may_defer();
                let pending = crate::agent::images::pending(stores);
                return pending.write(&Some(Default::default())).map_err(local);
            }
            for (_, cause) in self.archive.repository.refill(store, page, names).await? {
                self.archive.tolerate(Err(BackupError::Damaged(cause)))?;
            }
        }
        Ok(())
    }
}
