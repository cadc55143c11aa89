//! Compares this node's wall clock with the other voters' before it stamps entries.
//!
//! Replicated time never goes back, so that one leader with a clock far ahead would move the nation's time for good: idempotency keys would expire
//! and records would bear a date that has not come. CockroachDB's nodes compare their clocks over their connections likewise
//! (<https://www.cockroachlabs.com/docs/stable/operational-faqs>, "clock synchronization").
//!
//! Only the difference counts, not the clocks' drift: what another voter's clock says now is what it said when it was asked, and the boot time that has
//! passed since.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use banyan_domain::{NodeId, Timestamp};
use banyan_seeded_bugs::{SeededBug, planted};

use crate::clock::millis;

/// Two voters' clocks may lie so far apart in a registry: 5 s
/// (`docs/internals/consensus.md#clocks`).
pub const OFFSET_MAX: Duration = Duration::from_secs(5);
/// A clock that was not heard for so long says nothing any more.
const HEARD_WITHIN: Duration = Duration::from_secs(10);

/// What another voter's clock said. Times of this machine are boot times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Heard {
    /// Its wall clock, in milliseconds since the epoch.
    pub(crate) wall: Timestamp,
    /// When it was asked, and when the answer was here: it was read in between.
    pub(crate) asked: Duration,
    pub(crate) answered: Duration,
}

impl Heard {
    fn round_trip(&self) -> Duration {
        self.answered.saturating_sub(self.asked)
    }

    /// How far that clock is ahead of `wall`, which was read at the boot time `now`, in milliseconds, and by how much that may be wrong.
    fn offset(&self, wall: Timestamp, now: Duration) -> (i64, i64) {
        let doubt = self.round_trip() / 2;
        let passed = now.saturating_sub(self.asked + doubt);
        let theirs = self.wall.get().saturating_add(millis(passed));
        (theirs.saturating_sub(wall.get()), millis(doubt))
    }
}

/// What the other voters' clocks say of this node's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClockVerdict {
    /// Most of those that were heard, this node's own included, agree with it.
    Agreed,
    /// As many are far from it as agree with it: one of two is wrong, and nothing shows which.
    Doubtful,
    /// Most are far from it.
    Outvoted,
    /// Too few agree to show anything: fewer than half of a set of voters, or none besides this node. The others were not heard, or lie elsewhere.
    Unheard,
}

/// Whose clocks have a say about this node's.
#[derive(Clone, Debug)]
pub(crate) struct Voters {
    /// This node. A leader that is being replaced is not in every set, and at last in none.
    pub(crate) own: NodeId,
    /// One set, or two while the membership is joint.
    pub(crate) sets: Vec<BTreeSet<NodeId>>,
}

impl Voters {
    /// Whether half of each set agree with this node's clock, and one other at least if there is any. To have heard as many is not enough: two
    /// machines of one site may follow one wrong source of time. Nor is half of both sets together: a machine and its successor would both
    /// count for their site.
    fn confirm(&self, agrees: impl Fn(NodeId) -> bool) -> bool {
        let half_of_each = self.sets.iter().all(|set| {
            let agreeing = set.iter().filter(|id| **id == self.own || agrees(**id));
            2 * agreeing.count() >= set.len()
        });
        let others = || self.sets.iter().flatten().filter(|id| **id != self.own);
        half_of_each && (others().next().is_none() || others().any(|id| agrees(*id)))
    }
}

/// The other voters' clocks, as far as they were heard. Clones share them.
#[derive(Clone, Debug)]
pub(crate) struct VoterClocks {
    readings: Arc<Mutex<BTreeMap<NodeId, Heard>>>,
    offset_max: Duration,
    /// None while this node neither votes nor leads.
    voters: Arc<Mutex<Option<Voters>>>,
}

impl VoterClocks {
    /// None heard yet. Two clocks may be `offset_max` apart.
    pub(crate) fn new(offset_max: Duration) -> Self {
        Self {
            readings: Arc::default(),
            offset_max,
            voters: Arc::default(),
        }
    }

    fn readings(&self) -> MutexGuard<'_, BTreeMap<NodeId, Heard>> {
        self.readings.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn voters(&self) -> MutexGuard<'_, Option<Voters>> {
        self.voters.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Only what is certain: a slow answer leaves the other clock that much room.
    fn far(&self, reading: &Heard, wall: Timestamp, now: Duration) -> bool {
        let (offset, doubt) = reading.offset(wall, now);
        offset.saturating_abs().saturating_sub(doubt) > millis(self.offset_max)
    }

    pub(crate) fn note(&self, node: NodeId, reading: Heard) {
        self.readings().insert(node, reading);
    }

    /// These vote from now on; none if this node neither votes nor leads, or does not know yet.
    pub(crate) fn among(&self, voters: Option<Voters>) {
        *self.voters() = voters;
    }

    /// Forgets all but these.
    pub(crate) fn keep(&self, nodes: impl Fn(NodeId) -> bool) {
        self.readings().retain(|node, _| nodes(*node));
    }

    /// Whether this voter's clock was heard lately.
    pub(crate) fn heard(&self, node: NodeId, now: Duration) -> bool {
        let readings = self.readings();
        readings
            .get(&node)
            .is_some_and(|reading| fresh(reading, now))
    }

    /// The longest of the other voters' last round trips; zero if none was heard.
    pub(crate) fn round_trip_max(&self) -> Duration {
        let readings = self.readings();
        let longest = readings.values().map(Heard::round_trip).max();
        longest.unwrap_or_default()
    }

    /// By how much each voter that was heard lately is ahead of `wall`, read at the boot time `now`; negative: behind. Milliseconds.
    pub(crate) fn offsets(&self, wall: Timestamp, now: Duration) -> BTreeMap<NodeId, i64> {
        let readings = self.readings();
        let lately = readings.iter().filter(|(_, reading)| fresh(reading, now));
        lately
            .map(|(node, reading)| (*node, reading.offset(wall, now).0))
            .collect()
    }

    /// Whether this node may stamp a proposal with `wall`, read at the boot time `now`.
    pub(crate) fn verdict(&self, wall: Timestamp, now: Duration) -> ClockVerdict {
        let readings = self.readings();
        let lately = readings.values().filter(|reading| fresh(reading, now));
        let (mut agree, mut differ) = (1_usize, 0_usize);
        for reading in lately {
            if self.far(reading, wall, now) {
                differ += 1;
            } else {
                agree += 1;
            }
        }
        let agrees = |node| {
            let reading = readings.get(&node).filter(|reading| fresh(reading, now));
            reading.is_some_and(|reading| {
                !self.far(reading, wall, now) || planted(SeededBug::ClocksNotCounted)
            })
        };
        let voters = self.voters();
        let confirmed = voters.as_ref().is_some_and(|voters| voters.confirm(agrees));
        match differ.cmp(&agree) {
            std::cmp::Ordering::Less if !confirmed => ClockVerdict::Unheard,
            std::cmp::Ordering::Less => ClockVerdict::Agreed,
            std::cmp::Ordering::Equal => ClockVerdict::Doubtful,
            std::cmp::Ordering::Greater => ClockVerdict::Outvoted,
        }
    }

    /// Whether too few clocks were heard lately to confirm `wall`, although none contradicts it.
    pub(crate) fn only_lacks_answers(&self, wall: Timestamp, now: Duration) -> bool {
        let differs = |reading: &Heard| fresh(reading, now) && self.far(reading, wall, now);
        let any_differs = self.readings().values().any(differs);
        !any_differs && self.verdict(wall, now) == ClockVerdict::Unheard
    }

    /// Whether this voter's clock was heard lately, and most of those that were, this node's own among them, agree with it.
    pub(crate) fn most_agree_with(&self, node: NodeId, wall: Timestamp, now: Duration) -> bool {
        let readings = self.readings();
        // What is far is far by more than both answers leave open.
        let offset = |reading: &Heard| reading.offset(wall, now);
        let lately = readings.iter().filter(|(_, reading)| fresh(reading, now));
        let others = lately.filter(|(other, _)| **other != node);
        let clocks: Vec<_> = std::iter::once((0, 0))
            .chain(others.map(|(_, reading)| offset(reading)))
            .collect();
        let Some((theirs, doubt)) = readings
            .get(&node)
            .filter(|reading| fresh(reading, now))
            .map(offset)
        else {
            return false;
        };
        let far = |(other, other_doubt): &&(i64, i64)| {
            let apart = theirs.saturating_sub(*other).saturating_abs();
            apart.saturating_sub(doubt + other_doubt) > millis(self.offset_max)
        };
        let differ = clocks.iter().filter(far).count();
        // With its own it is one more that agrees.
        differ < clocks.len() - differ + 1
    }

    /// Whether this voter's clock is known to be far from this node's.
    pub(crate) fn differs(&self, node: NodeId, wall: Timestamp, now: Duration) -> bool {
        let readings = self.readings();
        let reading = readings.get(&node).filter(|reading| fresh(reading, now));
        reading.is_some_and(|reading| self.far(reading, wall, now))
    }
}

/// Counted from the question: an answer may have lain here for as long as this node was paused, and half of that time is held in its favour.
fn fresh(reading: &Heard, now: Duration) -> bool {
    now.saturating_sub(reading.asked) <= HEARD_WITHIN
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Duration = Duration::from_secs(1_000);
    const WALL: Timestamp = Timestamp(1_700_000_000_000);

    /// This node is node 1.
    fn voting(sets: &[&[u64]]) -> Voters {
        let sets = sets
            .iter()
            .map(|set| set.iter().copied().map(NodeId).collect());
        Voters {
            own: NodeId(1),
            sets: sets.collect(),
        }
    }

    /// Nodes 1 to `count` vote.
    fn first(count: usize) -> Voters {
        voting(&[&(1..).take(count).collect::<Vec<_>>()])
    }

    /// Clocks of other voters, so many milliseconds ahead of ours, heard a second ago within 10 ms.
    fn clocks(ahead: &[i64]) -> VoterClocks {
        let clocks = VoterClocks::new(OFFSET_MAX);
        clocks.among(Some(first(1 + ahead.len())));
        for (node, ahead) in (2..).zip(ahead) {
            clocks.note(NodeId(node), heard(*ahead, 10));
        }
        clocks
    }

    fn heard(ahead: i64, took_ms: u64) -> Heard {
        let asked = NOW - Duration::from_secs(1);
        let answered = asked + Duration::from_millis(took_ms);
        let read = asked + Duration::from_millis(took_ms / 2);
        let wall = Timestamp(WALL.get() - millis(NOW - read) + ahead);
        Heard {
            wall,
            asked,
            answered,
        }
    }

    #[test]
    fn one_wrong_clock_among_three_never_stamps() {
        let hour = 3_600_000;
        let table = [
            (&[][..], ClockVerdict::Agreed, "the only voter"),
            (&[0], ClockVerdict::Agreed, "the only other one agrees"),
            (&[4_999, -4_999], ClockVerdict::Agreed, "within the bound"),
            (&[hour, 0], ClockVerdict::Agreed, "another one is wrong"),
            (&[hour, hour], ClockVerdict::Outvoted, "ours is behind"),
            (&[-hour, -hour], ClockVerdict::Outvoted, "ours is ahead"),
            (&[hour, -hour], ClockVerdict::Outvoted, "no two agree"),
            (&[-hour], ClockVerdict::Doubtful, "one of two is wrong"),
            (&[hour, hour, 0, 0], ClockVerdict::Agreed, "three of five"),
            (
                &[hour, hour, hour, 0],
                ClockVerdict::Outvoted,
                "two of five",
            ),
        ];
        for (ahead, verdict, why) in table {
            assert_eq!(
                clocks(ahead).verdict(WALL, NOW),
                verdict,
                "{why}: {ahead:?}"
            );
        }
    }

    #[test]
    fn a_leader_with_a_wrong_clock_knows_whose_is_right() {
        // Ours and that of node 3 are an hour ahead of the three others.
        let clocks = clocks(&[-3_600_000, 0, -3_600_000, -3_600_000]);
        assert_eq!(clocks.verdict(WALL, NOW), ClockVerdict::Outvoted);
        let trusted = |node| clocks.most_agree_with(NodeId(node), WALL, NOW);
        assert_eq!([2, 3, 4, 5].map(trusted), [true, false, true, true]);
        assert!(!trusted(6), "never heard");
    }

    #[test]
    fn a_clock_is_not_believed_before_half_of_the_voters_were_heard() {
        let clocks = VoterClocks::new(OFFSET_MAX);
        let verdict = || clocks.verdict(WALL, NOW);
        assert_eq!(verdict(), ClockVerdict::Unheard, "not known to vote");
        clocks.among(Some(first(1)));
        assert_eq!(verdict(), ClockVerdict::Agreed, "the only voter");
        // Of so many voters so many others must have been heard.
        for (voters, needed) in [(2, 1), (3, 1), (4, 1), (5, 2), (7, 3)] {
            clocks.among(Some(first(voters)));
            clocks.keep(|_| false);
            for heard_so_far in 0..voters {
                let enough = heard_so_far >= needed;
                let wanted = if enough {
                    ClockVerdict::Agreed
                } else {
                    ClockVerdict::Unheard
                };
                assert_eq!(
                    verdict(),
                    wanted,
                    "{heard_so_far} others of {voters} voters"
                );
                clocks.note(NodeId(2 + heard_so_far as u64), heard(0, 10));
            }
        }
        clocks.among(None);
        assert_eq!(verdict(), ClockVerdict::Unheard, "votes no more");
    }

    #[test]
    fn two_clocks_of_one_site_that_are_wrong_alike_are_not_half_of_five() {
        // Ours and that of node 2 are an hour ahead; of the three others one is heard.
        let clocks = clocks(&[0, -3_600_000]);
        clocks.among(Some(first(5)));
        assert_eq!(clocks.verdict(WALL, NOW), ClockVerdict::Unheard);
        clocks.note(NodeId(4), heard(0, 10));
        assert_eq!(clocks.verdict(WALL, NOW), ClockVerdict::Agreed);
    }

    /// The simulation's seed 243423.
    #[test]
    fn a_machine_and_its_successor_do_not_both_count_for_their_sites_wrong_clock() {
        // Nodes 1, 2 and the new node 3 stand at a site that is an hour ahead. Of the three others only node 4 is heard.
        let before = &[1, 2, 4, 5, 6][..];
        let table = [
            (
                &[before, &[1, 3, 4, 5, 6]][..],
                "its neighbour is being replaced",
            ),
            (&[before, &[2, 3, 4, 5, 6]], "the leader is being replaced"),
            (&[&[2, 3, 4, 5, 6]], "the leader votes no more"),
            (&[before, &[1, 2, 3, 4, 5]], "half of the new set only"),
            (&[&[1, 2, 3, 4, 5], before], "half of the old set only"),
        ];
        for (sets, when) in table {
            let clocks = clocks(&[0, 0, -3_600_000]);
            clocks.among(Some(voting(sets)));
            assert_eq!(clocks.verdict(WALL, NOW), ClockVerdict::Unheard, "{when}");
            // Where clocks are true, the quorum that commits is enough to stamp.
            clocks.note(NodeId(4), heard(0, 10));
            assert_eq!(clocks.verdict(WALL, NOW), ClockVerdict::Agreed, "{when}");
        }
    }

    #[test]
    fn a_step_of_our_own_clock_shows_before_anybody_is_asked_again() {
        let clocks = clocks(&[0, 3]);
        let stepped = Timestamp(WALL.get() + 86_400_000);
        assert_eq!(clocks.verdict(stepped, NOW), ClockVerdict::Outvoted);
        let later = NOW + Duration::from_secs(5);
        let kept_time = Timestamp(WALL.get() + 5_000);
        assert_eq!(clocks.verdict(kept_time, later), ClockVerdict::Agreed);
        assert_eq!(clocks.offsets(kept_time, later)[&NodeId(3)], 3);
    }

    #[test]
    fn a_slow_answer_gives_the_other_clock_the_benefit_of_its_doubt() {
        let clocks = VoterClocks::new(OFFSET_MAX);
        clocks.note(NodeId(2), heard(6_000, 900));
        assert!(clocks.differs(NodeId(2), WALL, NOW));
        clocks.note(NodeId(2), heard(5_400, 900));
        assert!(!clocks.differs(NodeId(2), WALL, NOW));
        assert!(!clocks.differs(NodeId(3), WALL, NOW), "never heard");
    }

    #[test]
    fn an_answer_that_lay_here_through_a_long_pause_confirms_nothing() {
        let clocks = clocks(&[0]);
        // It was answered at once. This machine then stood still for two hours, and its wall clock has made up for only one of them.
        let woken = NOW + Duration::from_hours(2);
        let late = Heard {
            wall: WALL,
            asked: NOW,
            answered: woken,
        };
        clocks.note(NodeId(2), late);
        let behind = Timestamp(WALL.get() + 3_600_000);
        assert_eq!(clocks.verdict(behind, woken), ClockVerdict::Unheard);
    }

    #[test]
    fn a_clock_that_fell_silent_is_forgotten() {
        let clocks = clocks(&[3_600_000, 3_600_000]);
        let silent = NOW + HEARD_WITHIN;
        let wall = Timestamp(WALL.get() + millis(HEARD_WITHIN));
        assert_eq!(clocks.verdict(wall, silent), ClockVerdict::Unheard);
        assert!(!clocks.heard(NodeId(2), silent) && clocks.heard(NodeId(2), NOW));
        clocks.keep(|node| node == NodeId(3));
        assert_eq!(clocks.offsets(WALL, NOW).len(), 1);
    }

    #[test]
    fn silent_voters_do_not_disagree() {
        let later = Timestamp(WALL.get() + 120_000);
        assert!(clocks(&[0, 0]).only_lacks_answers(later, NOW + Duration::from_mins(2)));
        assert!(!clocks(&[0, 0]).only_lacks_answers(WALL, NOW));
        let disputed = clocks(&[0, -3_600_000]);
        disputed.among(Some(first(5)));
        assert!(!disputed.only_lacks_answers(WALL, NOW));
    }
}
