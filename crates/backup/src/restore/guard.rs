//! Refuses to restore a node of a cluster that is alive, and chooses the restored timeline.
//!
//! A restored first voter stops every node of an earlier timeline that it reaches.

#![expect(
    clippy::disallowed_methods,
    reason = "runs only in a command, not while serving"
)]

use std::time::Duration;

use banyan_consensus::{Clock as _, SystemClock};
use banyan_storage::{TEST_TIMELINE, timeline_of};
use banyan_wire::backup::RestoreOptions;
use tokio::time::{Instant, sleep};

use super::members::Plan;
use super::{Destination, Surroundings};
use crate::Repository;
use crate::error::{BackupError, Result, or_damage};
use crate::history::{CONFLICT, Fork, QUIET_INTERVALS};

/// Release 0.2 did not record its interval. This was its default.
const DEFAULT_INTERVAL_MS: u64 = 5_000;
/// Long enough for any interval of up to a minute.
const WAIT_MAX_MS: u64 = QUIET_INTERVALS * 60_000;
/// If the voters were asked directly, the archive is only a second check.
const PROBED_WAIT_MAX_MS: u64 = 60_000;
const POLL: Duration = Duration::from_millis(200);
const CLOCK_ERROR_MAX_MS: i64 = 3_600_000;

#[derive(Clone, Copy)]
pub(super) struct Guard {
    pub(super) timeline: i64,
    /// Whether the nodes join a restored cluster that already runs.
    pub(super) joins: bool,
    /// The archive's progress, which must not change until the restore commits.
    quiet: Option<Progress>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Progress {
    /// The highest timeline, and that of the newest history.
    highest: i64,
    current: i64,
    /// The sum of the heads' positions.
    records: u64,
    written_ms: i64,
    interval_ms: u64,
}

impl Repository {
    pub(super) async fn guard(
        &self,
        surroundings: &Surroundings,
        (nodes, plan): (&[Destination], &Plan),
        options: &RestoreOptions,
    ) -> Result<Guard> {
        let progress = self.progress().await?;
        let has_first = plan.has_first();
        let unguarded = |timeline| Guard {
            timeline,
            joins: false,
            quiet: None,
        };
        let probed = match &surroundings.probe {
            Some(probe) if !options.dry_run && (options.test || !options.force) => {
                probe(
                    plan.members
                        .values()
                        .filter(|it| it.voter)
                        .cloned()
                        .collect(),
                )
                .await
            }
            _ => Vec::new(),
        };
        if options.test {
            return match probed.iter().find(|it| it.reply.timeline != TEST_TIMELINE) {
                None => Ok(unguarded(TEST_TIMELINE)),
                Some(voter) => Err(BackupError::Invalid(format!(
                    "{} is running and accepts these certificates; give the test copy a topology and certificates of its own",
                    voter.node
                ))),
            };
        }
        if options.force || options.dry_run {
            return Ok(unguarded(progress.next_timeline(has_first)));
        }

        let (mut live, mut survivor) = (None, None);
        for voter in probed {
            match voter.reply {
                reply if reply.has_quorum => {
                    live = Some((reply.timeline, format!("{} has a quorum", voter.node)))
                }
                // It was restored, and waits for the others.
                reply if reply.timeline > progress.highest => {}
                _ => survivor = Some(voter.node),
            }
        }
        let watch = progress.watch_time(SystemClock.now().get(), surroundings.probe.is_some());
        if live.is_none()
            && let Ok(time) = watch
            && self.advances(progress, time).await?
        {
            live = Some((progress.current, "its archive is advancing".into()));
        }
        match (live, survivor) {
            // These nodes missed a restore, and can join the cluster that it made.
            (Some((timeline, _)), _)
                if !has_first && nodes.iter().all(|it| it.predates(timeline)) =>
            {
                Ok(Guard {
                    joins: true,
                    ..unguarded(timeline)
                })
            }
            (Some((_, sign)), _) => Err(alive(&sign)),
            (None, Some(node)) if has_first => Err(BackupError::Invalid(format!(
                "{node} is running, and may have writes that the archive lacks. To recover from it, follow docs/runbooks/quorum-lost.md. To discard them, stop it or pass --force"
            ))),
            (None, _) => watch.map(|_| Guard {
                timeline: progress.next_timeline(has_first),
                joins: false,
                quiet: Some(progress),
            }),
        }
    }

    /// Fails if the cluster has come back while the restore ran.
    pub(super) async fn check_still_quiet(&self, guard: &Guard) -> Result<()> {
        match guard.quiet {
            Some(before) if before != self.progress().await? => {
                Err(alive("its archive has advanced"))
            }
            _ => Ok(()),
        }
    }

    /// Whether the archive changes within `time`.
    async fn advances(&self, before: Progress, time: Duration) -> Result<bool> {
        let end = Instant::now() + time;
        while Instant::now() < end {
            sleep(POLL).await;
            if self.progress().await? != before {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn progress(&self) -> Result<Progress> {
        let mut all = Progress::default();
        for history in self.histories().await? {
            (all.highest, all.current) = (all.highest.max(history.timeline), history.timeline);
            // A live cluster replaces a damaged head, which then counts as progress.
            if let Ok(Some(head)) = or_damage(self.head(&history.stream()).await)? {
                (all.records, all.interval_ms) = (all.records + head.next, head.interval_ms);
                all.written_ms = all.written_ms.max(head.complete_ms);
            }
        }
        if let Ok(Some(fork)) = or_damage(self.find_json::<Fork>(CONFLICT).await)? {
            all.written_ms = all.written_ms.max(fork.time_ms);
        }
        Ok(all)
    }
}

impl Progress {
    /// The time until the archive has been quiet for longer than a live one can be. Fails if that
    /// is too long to wait, because a shorter watch could miss a live cluster.
    fn watch_time(self, now_ms: i64, was_probed: bool) -> Result<Duration> {
        let interval = Some(self.interval_ms)
            .filter(|it| *it > 0)
            .unwrap_or(DEFAULT_INTERVAL_MS);
        let quiet_ms = (now_ms - self.written_ms).max(0) as u64;
        let wait_ms = (QUIET_INTERVALS * interval).saturating_sub(quiet_ms);
        if was_probed {
            return Ok(Duration::from_millis(wait_ms.min(PROBED_WAIT_MAX_MS)));
        }
        if wait_ms > WAIT_MAX_MS {
            return Err(BackupError::Invalid(format!(
                "the cluster may be alive: it archives only every {} seconds. Try again in {} minutes, or make sure that every voter is stopped and pass --force",
                interval / 1000,
                wait_ms.div_ceil(60_000)
            )));
        }
        Ok(Duration::from_millis(wait_ms))
    }

    /// A node that is restored without the first voter refuses every archived timeline, and adopts
    /// the first voter's on contact.
    fn next_timeline(self, has_first: bool) -> i64 {
        let now = SystemClock.now().get();
        // The old cluster's clock may have been ahead. It must not seem to have outlived this restore.
        let after = Some(self.written_ms + 1).filter(|it| *it < now + CLOCK_ERROR_MAX_MS);
        let earliest = if has_first {
            now.max(after.unwrap_or(0))
        } else {
            0
        };
        earliest.max(self.highest + 1)
    }
}

impl Destination {
    /// Whether the node has data from before the restore that began `timeline`. If that is unreadable,
    /// the node may not join, so its restore is refused.
    fn predates(&self, timeline: i64) -> bool {
        let own = timeline_of(&self.directory).read();
        self.directory.join("identity.json").exists()
            && own.is_ok_and(|it| (0..timeline).contains(&it))
    }
}

fn alive(sign: &str) -> BackupError {
    BackupError::Invalid(format!(
        "the cluster is alive: {sign}. To replace one node, follow docs/runbooks/machine-replaced.md. To try a restore, pass --test. To replace the whole registry, stop every voter or pass --force"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_archive_is_watched_for_four_intervals_or_the_restore_is_refused() {
        for (interval_ms, quiet_ms, seconds) in [
            (0, 0, Some(20)),
            (5_000, -9_000, Some(20)),
            (60_000, 0, Some(240)),
            (3_600_000, 60_000, None),
            (3_600_000, 14_390_000, Some(10)),
            (3_600_000, 15_000_000, Some(0)),
        ] {
            let progress = Progress {
                interval_ms,
                ..Progress::default()
            };
            assert!(progress.watch_time(quiet_ms, true).unwrap().as_secs() <= 60);
            let time = progress.watch_time(quiet_ms, false).ok();
            assert_eq!(time, seconds.map(Duration::from_secs));
        }
    }
}
