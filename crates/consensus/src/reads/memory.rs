//! What a node saves about time, so that its staleness bound and the cluster's time survive a
//! restart without a leader.
//!
//! A [`Mark`] says that the log up to a position holds every write acknowledged before a moment.
//! That is a fact about the log, so it stays true whatever the state loses in a crash. It is used
//! only while the state has applied that position.

use std::time::Duration;

use banyan_domain::Position;
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;
use serde::{Deserialize, Serialize};

use crate::{
    Consensus, OFFSET_MAX, clock::millis, cluster::time::Epoch, reads::barrier::applied_position,
    types::TypeConfig,
};

/// Limits the marks while the state is not being flushed.
const MARKS_MAX: usize = 32;

/// A moment on the boot clock, in nanoseconds. It is negative before the machine started.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Moment(i128);

impl Moment {
    fn of(boot_time: Duration) -> Self {
        Self(i128::try_from(boot_time.as_nanos()).unwrap_or(i128::MAX))
    }

    /// The time from this moment until `boot_time`.
    pub(crate) fn age(self, boot_time: Duration) -> Duration {
        let nanos = Self::of(boot_time).0.saturating_sub(self.0).max(0);
        Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Mark {
    incarnation: u64,
    term: u64,
    index: u64,
    /// On the boot clock.
    fresh_as_of_ms: i64,
}

/// Marks, oldest first: the newest one that a crash cannot undo, and those after it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Marks(Vec<Mark>);

impl Marks {
    fn add(&mut self, new: Mark, durable_index: u64) {
        let marks = &mut self.0;
        marks.retain(|it| it.incarnation == new.incarnation && it.index < new.index);
        marks.truncate(MARKS_MAX - 1);
        marks.push(new);
        let durable = marks.iter().rposition(|it| it.index <= durable_index);
        marks.drain(..durable.unwrap_or(0));
    }

    /// The latest moment as of which a state at this position is fresh.
    fn fresh_as_of(&self, incarnation: u64, applied: Position) -> Option<Moment> {
        let reached = self.0.iter().filter(|it| {
            it.incarnation == incarnation && it.index <= applied.index && it.term <= applied.term
        });
        let latest = reached.map(|it| it.fresh_as_of_ms).max()?;
        Some(Moment(i128::from(latest) * 1_000_000))
    }
}

/// Where a [`Memory`] is saved or recalled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// Identifies this boot of the machine, and so its boot clock. Empty if unknown.
    pub boot_id: String,
    /// The restore that the data descends from.
    pub timeline: i64,
}

/// A node's staleness bound and the cluster's time, in a form that can be stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Memory {
    origin: Origin,
    /// The local clocks when this was saved.
    wall_ms: i64,
    boot_ms: i64,
    epoch: Option<Epoch>,
    marks: Marks,
}

impl Memory {
    /// What still holds, in terms of the boot clock that now shows `boot_ms`.
    fn carry(mut self, here: &Origin, wall_ms: i64, boot_ms: i64) -> (Option<Epoch>, Marks) {
        if self.origin.timeline != here.timeline {
            return (None, Marks::default());
        }
        let is_boot_known = !here.boot_id.is_empty() && !self.origin.boot_id.is_empty();
        if is_boot_known && self.origin.boot_id == here.boot_id && self.boot_ms <= boot_ms {
            return (self.epoch, self.marks);
        }
        // Only the wall clock spans a reboot. At least the machine's uptime has passed.
        let least = if is_boot_known { boot_ms } else { 0 };
        let passed = wall_ms.saturating_sub(self.wall_ms);
        let then = self
            .epoch
            .map_or(self.wall_ms, |it| it.time(self.wall_ms, self.boot_ms));

        // A clock that was wrong has either kept its error or been corrected. Of the two readings,
        // take the earlier one that is possible.
        let floor = then.saturating_add(least);
        let readings = [then.saturating_add(passed), wall_ms];
        let time = readings.into_iter().filter(|it| *it >= floor).min();
        let epoch = self.epoch.map(|epoch| match (epoch, time) {
            (Epoch::At(_), Some(time)) => Epoch::At(time.saturating_sub(boot_ms)),
            _ => Epoch::NotBefore(floor.saturating_sub(boot_ms)),
        });
        if passed < least {
            return (epoch, Marks::default());
        }
        // For staleness, take the longer time, with a margin for the hardware clock's precision.
        let most = passed.max(wall_ms.saturating_sub(then));
        let saved_at = boot_ms.saturating_sub(most.saturating_add(millis(OFFSET_MAX)));
        for mark in &mut self.marks.0 {
            let age = self.boot_ms.saturating_sub(mark.fresh_as_of_ms);
            mark.fresh_as_of_ms = saved_at.saturating_sub(age);
        }
        (epoch, self.marks)
    }
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// What to save for the next start. A crash keeps the state up to `durable_index`.
    #[must_use]
    pub fn memory(&self, origin: Origin, durable_index: u64) -> Memory {
        // Read before the position, so that the position covers it.
        let confirmed = self.fresh_as_of();
        let Position { term, index } = applied_position(self.raft());
        let mark = confirmed.map(|moment| Mark {
            incarnation: self.incarnation(),
            term,
            index,
            fresh_as_of_ms: millis(moment),
        });
        let epoch = *self.cluster_clock().epoch();
        let (wall, boot) = (self.cluster_clock().local(), self.boot_time());
        let mut marks = self.barriers().marks();
        if let Some(mark) = mark {
            marks.add(mark, durable_index);
        }
        Memory {
            origin,
            wall_ms: wall.get(),
            boot_ms: millis(boot),
            epoch,
            marks: marks.clone(),
        }
    }

    /// Takes over what an earlier run saved. Call it before the node serves anybody.
    pub fn recall(&self, memory: Memory, here: &Origin) {
        let (wall, boot) = (self.cluster_clock().local(), self.boot_time());
        let (epoch, marks) = memory.carry(here, wall.get(), millis(boot));
        *self.barriers().marks() = marks;
        let mut known = self.cluster_clock().epoch();
        *known = known.or(epoch);
    }

    /// The staleness that reads claim: [`Consensus::staleness`], or until a leader has confirmed
    /// this run, the bound that an earlier run saved.
    #[must_use]
    pub fn staleness_bound(&self) -> Option<Duration> {
        Some(self.fresh_bound()?.age(self.boot_time()))
    }

    /// The moment behind [`Consensus::staleness_bound`]. Read it before opening a snapshot.
    pub(crate) fn fresh_bound(&self) -> Option<Moment> {
        self.fresh_as_of().map(Moment::of).or_else(|| {
            let (applied, incarnation) = (applied_position(self.raft()), self.incarnation());
            self.barriers().marks().fresh_as_of(incarnation, applied)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAVED: i64 = 1_800_000_000_000;
    const MINUTE: i64 = 60_000;
    const DAY: i64 = 1_440 * MINUTE;

    fn origin(boot_id: &str, timeline: i64) -> Origin {
        let boot_id = boot_id.to_owned();
        Origin { boot_id, timeline }
    }

    fn mark(index: u64, fresh_as_of_ms: i64) -> Mark {
        Mark {
            incarnation: 1,
            term: 2,
            index,
            fresh_as_of_ms,
        }
    }

    /// Saved after a day of uptime, a minute after the last barrier, with this clock error.
    fn saved(error: i64) -> Memory {
        Memory {
            origin: origin("a", 0),
            wall_ms: SAVED + error,
            boot_ms: DAY,
            epoch: Some(Epoch::At(SAVED - DAY)),
            marks: Marks(vec![mark(10, DAY - MINUTE)]),
        }
    }

    fn staleness(marks: &Marks, index: u64, boot_ms: i64) -> Option<i64> {
        let moment = marks.fresh_as_of(1, Position { term: 2, index })?;
        let boot_time = Duration::from_millis(boot_ms.unsigned_abs());
        Some(millis(moment.age(boot_time)))
    }

    #[test]
    fn within_one_boot_the_wall_clock_does_not_matter() {
        for error in [0, 60 * DAY, -60 * DAY] {
            let (wall, boot) = (SAVED + MINUTE + error, DAY + MINUTE);
            let (epoch, marks) = saved(0).carry(&origin("a", 0), wall, boot);
            assert_eq!(staleness(&marks, 10, boot), Some(2 * MINUTE));
            assert_eq!(epoch.unwrap().time(wall, boot), SAVED + MINUTE);
        }
    }

    #[test]
    fn after_a_reboot_the_claimed_staleness_is_never_less_than_the_truth() {
        // A day has passed, the last minute of it since the boot.
        let (now, least) = (SAVED + DAY, DAY + MINUTE + 5_000);
        // The clock's error before and after, the staleness, and the cluster's time.
        for (before, after, claimed, time) in [
            (0, 0, Some(least), now),
            (60 * DAY, 60 * DAY, Some(least + 60 * DAY), now),
            (-60 * DAY, -60 * DAY, Some(least), now),
            (60 * DAY, 0, None, now),
            (-60 * DAY, 0, Some(least + 60 * DAY), now),
            (MINUTE, 0, Some(least), now - MINUTE),
            (0, -now, None, SAVED + MINUTE),
            (0, -DAY, None, SAVED + MINUTE),
        ] {
            let (epoch, marks) = saved(before).carry(&origin("b", 0), now + after, MINUTE);
            let found = epoch.unwrap().time(now + after, MINUTE);
            let found = (staleness(&marks, 10, MINUTE), found);
            assert_eq!(found, (claimed, time), "{before}, {after}");
        }
    }

    #[test]
    fn a_mark_holds_only_for_its_history_and_once_its_position_is_applied() {
        let mut marks = Marks::default();
        for (index, durable) in [(10_u64, 0), (20, 10), (30, 25), (40, 25)] {
            marks.add(mark(index, index.cast_signed()), durable);
        }
        let claimed = [19, 25, 39, 40].map(|applied| staleness(&marks, applied, 100));
        assert_eq!(claimed, [None, Some(80), Some(70), Some(60)]);
        for (incarnation, term) in [(2, 2), (1, 1)] {
            let applied = Position { term, index: 40 };
            assert!(marks.fresh_as_of(incarnation, applied).is_none());
        }
        let restored = saved(0).carry(&origin("a", 7), SAVED, DAY);
        assert_eq!(restored, (None, Marks::default()));
    }
}
