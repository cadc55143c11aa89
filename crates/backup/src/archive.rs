//! Appends committed log entries to a repository, after checking that they continue its history.

use std::time::Duration;

use banyan_consensus::{BarrierError, Clock as _, SystemClock, restore};
use banyan_domain::Position;
use banyan_domain::registers::attachments::{AttachmentView as _, Upload};
use banyan_storage::{LogRecord, ReadView};
use banyan_wire::internal_v1::{ArchivedPayload, ArchivedRecord};
use prost::Message as _;

use crate::error::{BackupError, Result, local, or_damage};
use crate::history::{CONFLICT, Fork, History};
use crate::images::{self, Reuse};
use crate::manifest::CHUNK_BYTES;
use crate::repository::is_wrong_key;
use crate::stream::{Gap, Head};
use crate::{Replica, Repository};

const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);
/// Replacing a silent leader can outlast one attempt, because nobody sees its connections close.
const CATCH_UP_ATTEMPTS: u32 = 3;
const TAKE_OVER: &str =
    "if this cluster is the one to keep, run `banyan backup create --take-over`";

/// The parts of a log entry that backups read.
pub(crate) fn payload_of(bytes: &[u8]) -> Result<ArchivedPayload> {
    ArchivedPayload::decode(bytes).map_err(local)
}

/// The log index and time of the first command from `index` on.
pub(crate) fn witness(view: &ReadView, index: u64) -> Result<Option<(u64, i64)>> {
    let first = view.audit_from(index, 0, 1).map_err(local)?;
    Ok(first.first().map(|it| (it.position.index, it.time.get())))
}

/// Repeats a read barrier that has timed out.
async fn persist<F: Future<Output = std::result::Result<(), BarrierError>>>(
    attempt: impl Fn() -> F,
) -> std::result::Result<(), BarrierError> {
    for _ in 1..CATCH_UP_ATTEMPTS {
        match attempt().await {
            Err(BarrierError::Unconfirmed(_) | BarrierError::Behind { .. }) => {}
            result => return result,
        }
    }
    attempt().await
}

/// This cluster's place in a repository.
pub(crate) struct Claim {
    pub(crate) history: History,
    /// `None` until the history's first backup begins.
    pub(crate) head: Option<Head>,
    /// Why no backup may be added.
    pub(crate) conflict: Option<String>,
    /// Whether the log does not continue the archive, so that nothing may be written.
    pub(crate) is_forked: bool,
    /// The archived history that a restore would choose, if this cluster's is not archived.
    pub(crate) passed_over_for: Option<History>,
}

impl Claim {
    /// Whether this cluster may write its log and its access records.
    pub(crate) fn may_write(&self) -> bool {
        self.conflict.is_none() || (self.head.is_some() && !self.is_forked)
    }
}

impl Replica {
    pub(crate) fn view(&self) -> Result<ReadView> {
        self.stores.state.view().map_err(local)
    }

    /// The applied position and the history that it belongs to, on branch 0.
    pub(crate) fn position(&self) -> Result<(Position, History)> {
        let view = self.view()?;
        let applied = view.applied().map_err(local)?.map(|it| it.position);
        let membership = view.membership().map_err(local)?.unwrap_or_default();
        Ok((applied.unwrap_or_default(), self.history(&membership)?))
    }

    pub(crate) fn history(&self, membership: &[u8]) -> Result<History> {
        Ok(History {
            branch: 0,
            timeline: self.stores.timeline().read().map_err(local)?,
            incarnation: restore::incarnation_of(membership).map_err(local)?,
        })
    }

    /// Waits until the state has every write acknowledged before now, and returns that time.
    pub(crate) async fn catch_up(&self) -> Result<i64> {
        let now = SystemClock.now().get();
        let caught_up = persist(|| self.try_to_catch_up()).await;
        caught_up.map(|()| now).map_err(|error| {
            BackupError::Unavailable(format!("the node is not up to date: {error}"))
        })
    }

    async fn try_to_catch_up(&self) -> std::result::Result<(), BarrierError> {
        let barrier = self.consensus.barrier(CATCH_UP_TIMEOUT).await?;
        self.consensus.reach(barrier, CATCH_UP_TIMEOUT).await
    }

    /// Compares `own`, this cluster's history, with what the repository holds.
    pub(crate) async fn claim(&self, repository: &Repository, own: History) -> Result<Claim> {
        let all = repository.histories().await?;
        let branch = all.last().map_or(0, |it| it.branch);
        let history = History { branch, ..own };
        let head = repository.head_or_guess(&history.stream()).await?;
        if let Some((_, Some(cause))) = head
            .as_ref()
            .filter(|it| it.1.as_deref().is_some_and(is_wrong_key))
        {
            // A guessed head would overwrite it.
            return Err(BackupError::Damaged(cause.clone()));
        }
        let mut head = head.map(|(head, _)| head).filter(|head| head.next > 0);
        let mut is_forked = false;
        if let Some(head) = &mut head {
            self.check_origin(head).await?;
            is_forked = !self.continues(repository, history, head).await?;
        } else if let Some(before) = all.iter().rfind(|it| it.timeline == own.timeline)
            && let Ok(Some(mut head)) = or_damage(repository.head(&before.stream()).await)?
        {
            self.check_origin(&mut head).await?;
        }
        let conflict = if is_forked {
            Some("this cluster's log does not continue the archive, as after a revert to older disks".into())
        } else if all.last().is_some_and(|newest| *newest > history) {
            Some(
                "a cluster that was restored or recovered later has written to the repository"
                    .into(),
            )
        } else {
            repository.rival(&all, history).await?
        };
        let is_kept_out = is_forked || conflict.is_some() && head.is_none();
        Ok(Claim {
            passed_over_for: all
                .last()
                .copied()
                .filter(|it| is_kept_out && *it <= history),
            history,
            head,
            conflict: conflict.map(|cause: String| format!("{cause}; {TAKE_OVER}")),
            is_forked,
        })
    }

    /// Records that this cluster runs without being archived, so that a restore says so.
    pub(crate) async fn note_fork(&self, repository: &Repository, claim: &Claim) -> Result<()> {
        let Some(history) = claim.passed_over_for else {
            return Ok(());
        };
        let fork = Fork {
            history,
            time_ms: SystemClock.now().get(),
            was_restored: !claim.is_forked,
        };
        repository.put_json(CONFLICT, &fork).await
    }

    /// Whether this node's history includes the end of the archive. True if it cannot tell yet.
    pub(crate) async fn continues(
        &self,
        repository: &Repository,
        history: History,
        head: &mut Head,
    ) -> Result<bool> {
        let index = head.next - 1;
        if self.position()?.0.index < index {
            // Either this node lags, or the cluster has lost entries.
            if self.try_to_catch_up().await.is_err() {
                return Ok(true);
            }
            if self.position()?.0.index < index {
                return Ok(false);
            }
        }
        if let Some(command) = head.witness
            && self.witness(command.0)? != Some(command)
        {
            return Ok(false);
        }
        let Some(own) = self.committed(index, 1)?.into_iter().next() else {
            return Ok(true);
        };
        if head.last.is_empty() && head.gap_at(index).is_none() {
            let mut reader = repository.read(history.stream(), head, index).await?;
            // Verification reports a damaged segment.
            let archived = or_damage(reader.next().await)?.ok().flatten();
            if let Some((_, record)) = archived.into_iter().flatten().next() {
                let (term, bytes) = (record.term, record.payload);
                head.last = restore::hash_of(&LogRecord { index, term, bytes }).into();
            }
        }
        Ok(head.last.is_empty() || head.last == restore::hash_of(&own))
    }

    fn witness(&self, index: u64) -> Result<Option<(u64, i64)>> {
        witness(&self.view()?, index)
    }

    async fn check_origin(&self, head: &mut Head) -> Result<()> {
        if head.origin.is_some() && self.witness(0)?.is_none() {
            // This node may not have received the cluster's first command yet.
            Box::pin(self.catch_up()).await?;
        }
        let origin = self.witness(0)?.map(|(_, time)| time);
        if head.origin.is_some() && head.origin != origin {
            let cause = "the repository belongs to another cluster with the same name";
            return Err(BackupError::Invalid(cause.into()));
        }
        head.origin = origin;
        Ok(())
    }

    /// Makes the archive continue after a backup at `index`, unless it can from where it is.
    /// Returns the backup's history.
    pub(crate) async fn start_archive(
        &self,
        repository: &Repository,
        (own, index): (History, u64),
        take_over: bool,
        interval: Duration,
    ) -> Result<History> {
        let mut claim = self.claim(repository, own).await?;
        match claim.conflict {
            Some(cause) if !take_over => return Err(BackupError::Invalid(cause)),
            Some(_) => (claim.history.branch, claim.head) = (claim.history.branch + 1, None),
            None => {}
        }
        let (stream, mut head) = (claim.history.stream(), claim.head.unwrap_or_default());
        if head.next > 0 {
            if head.next > index || self.holds(head.next) {
                // A head that could not be read is replaced.
                if !matches!(or_damage(repository.head(&stream).await)?, Ok(Some(_))) {
                    repository.put_head(&stream, &head).await?;
                }
                return Ok(claim.history);
            }
            // Another voter may still have the entries.
            tokio::time::sleep((2 * interval).min(CATCH_UP_TIMEOUT)).await;
            if or_damage(repository.head(&stream).await)?
                .is_ok_and(|it| it.is_some_and(|it| it.next > head.next))
            {
                return Ok(claim.history);
            }
        }
        head.gaps.push(Gap {
            entries: head.next..index + 1,
            complete_ms: head.complete_ms,
            hash: Vec::new(),
        });
        let last = self.committed(index, 1)?.first().map(restore::hash_of);
        (head.next, head.last) = (index + 1, last.map(Vec::from).unwrap_or_default());
        self.check_origin(&mut head).await?;
        repository.put_head(&stream, &head).await?;
        Ok(claim.history)
    }

    /// Archives the entries through `last`. The cluster had acknowledged no others at `fresh_ms`.
    pub(crate) async fn archive_log(
        &self,
        repository: &Repository,
        (history, head): (History, &mut Head),
        last: u64,
        fresh_ms: i64,
    ) -> Result<()> {
        let stream = history.stream();
        if head.next > last + 1 {
            return Ok(());
        }
        while head.next <= last {
            let mut entries = self.committed(head.next, CHUNK_BYTES)?;
            entries.retain(|entry| entry.index <= last);
            let Some(end) = entries.last() else {
                let cause = "log entries were purged before they were archived; a backup is due";
                return Err(BackupError::Unavailable(cause.into()));
            };
            let (end, mut records) = (end.index, Vec::new());
            for entry in entries {
                let payload = payload_of(&entry.bytes)?;
                if entry.index == end {
                    head.last = restore::hash_of(&entry).into();
                }
                let witness = payload.batch.is_some().then_some(entry.index);
                let images = self.save_captures(repository, payload).await?;
                head.witness = witness.map(|index| (index, 0)).or(head.witness);
                records.push(ArchivedRecord {
                    payload: entry.bytes,
                    term: entry.term,
                    images,
                });
            }
            if let Some((index, _)) = head.witness {
                head.witness = self.witness(index)?.filter(|it| it.0 <= end);
            }
            repository.append(&stream, head, records).await?;
        }
        // A time in the future came from a wrong clock.
        if fresh_ms > head.complete_ms || head.complete_ms > SystemClock.now().get() {
            head.complete_ms = fresh_ms;
            repository.put_head(&stream, head).await?;
        }
        Ok(())
    }

    pub(crate) fn holds(&self, index: u64) -> bool {
        let first = self.stores.log.bounds().first;
        first.is_some_and(|first| first <= index)
    }

    /// Up to `bytes` of applied entries, and at least one; none if `first` was purged.
    fn committed(&self, first: u64, bytes: usize) -> Result<Vec<LogRecord>> {
        let applied = self
            .stores
            .state
            .applied()
            .map(|it| it.position)
            .unwrap_or_default();
        let read = |first: u64, bytes| {
            if !self.holds(first) {
                return Ok(Vec::new());
            }
            let entries = self.stores.log.read(first..applied.index + 1, bytes);
            let entries = entries.map_err(local)?;
            let was_purged = entries.first().is_none_or(|it| it.index != first);
            Ok(if was_purged { Vec::new() } else { entries })
        };
        // After a snapshot is installed, the log can hold uncommitted entries below the applied
        // position. If it has the applied entry, all earlier ones are committed.
        if read(applied.index, 1)?
            .first()
            .is_none_or(|it| it.term != applied.term)
        {
            return Ok(Vec::new());
        }
        read(first, bytes)
    }

    /// Uploads the images and scans that an entry adds, before the entry itself is archived.
    async fn save_captures(
        &self,
        repository: &Repository,
        payload: ArchivedPayload,
    ) -> Result<Vec<String>> {
        let mut names = Vec::new();
        for envelope in payload.batch.unwrap_or_default().commands {
            let command = envelope.command.unwrap_or_default();
            if let Some(Ok(Upload { id, .. })) =
                command.attach_scan.map(|it| Upload::parse(&it.upload))
                && self.view()?.attachment(id).map_err(local)?.is_some()
            {
                names.push(banyan_wire::attachments::object_name(id));
            }
            if let Some(step) = command.card
                && step.capture.is_some()
            {
                names.extend(images::referenced(
                    &self.view()?,
                    std::iter::once(step.card),
                )?);
            }
        }
        // An image that cannot be saved stays in the list, so that verification reports it.
        let saved = repository.save_images(self.images.as_ref(), names.clone(), Reuse::Present);
        saved.await?;
        Ok(names)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn a_barrier_is_repeated_while_no_leader_confirms_it() {
        let silent = BarrierError::Unconfirmed("no response".into());
        for (error, failures, succeeds) in [
            (silent.clone(), CATCH_UP_ATTEMPTS - 1, true),
            (silent, CATCH_UP_ATTEMPTS, false),
            (BarrierError::Stopped, 1, false),
        ] {
            let made = Cell::new(0);
            let attempt = || {
                let fails = made.replace(made.get() + 1) < failures;
                std::future::ready(if fails { Err(error.clone()) } else { Ok(()) })
            };
            assert_eq!(persist(attempt).now_or_never().unwrap().is_ok(), succeeds);
        }
    }
}
