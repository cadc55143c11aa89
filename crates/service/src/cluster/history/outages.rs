//! The outages of writes, and their causes, that follow from the voters' events together.
//!
//! Writes stop while too many voters are stopped or without a leader to leave a majority, or while
//! the leader itself records that it accepts none.

use std::collections::BTreeSet;
use std::time::Duration;

use banyan_wire::v1::ClusterEvent;

use crate::cluster::health::Check;
use crate::cluster::timeline::{Timeline, event};

/// The leader was killed, frozen or cut off, until another was elected or it went on.
pub(super) const LEADER_SILENT: &str = "leader_silent";
/// A write to the leader's log did not finish.
pub(super) const DISK_STALLED: &str = "disk_stalled";
const NO_QUORUM: &str = Check::NO_QUORUM.name;
/// Causes that bring each other about. Of overlapping outages, the one named first gives the cause.
const LINKED: [&str; 4] = [
    DISK_STALLED,
    Check::VOTER_STALLED.name,
    NO_QUORUM,
    LEADER_SILENT,
];
/// A majority that is connected elects a leader within so many of the longest election waits.
const ELECTION_WAITS: u32 = 5;

/// The events of the voters that responded, with each outage once.
pub(super) fn with_outages(
    events: Vec<ClusterEvent>,
    voters: usize,
    election_max: Duration,
) -> Vec<ClusterEvent> {
    let (own, mut events): (Vec<_>, Vec<_>) =
        events.into_iter().partition(|it| it.kind == "outage");
    let own = own.into_iter().filter_map(|it| while_leading(it, &events));
    let (mut linked, others): (Vec<_>, Vec<_>) = own.partition(|it| rank(it).is_some());
    let stopped = without_majority(&events, voters, &["stopped"]);
    let election_ms = (ELECTION_WAITS * election_max).as_millis() as i64;
    for mut outage in without_majority(&events, voters, &["stopped", "cut_off", "leaderless"]) {
        let is_election = end(&outage) <= outage.began_ms + election_ms
            && !stopped.iter().any(|it| overlap(it, &outage));
        if is_election {
            outage.subject = LEADER_SILENT.to_owned();
        }
        linked.push(outage);
    }
    let mut outages = merge(linked);
    for outage in outages.iter_mut().filter(|it| is_for_space(it, &events)) {
        outage.subject = Check::DISK_FULL.name.to_owned();
    }
    events.extend(outages.into_iter().chain(others));
    events
}

fn end(event: &ClusterEvent) -> i64 {
    match event.ended_ms {
        0 => i64::MAX,
        ended_ms => ended_ms,
    }
}

fn overlap(one: &ClusterEvent, other: &ClusterEvent) -> bool {
    one.began_ms < end(other) && other.began_ms < end(one)
}

fn rank(outage: &ClusterEvent) -> Option<usize> {
    LINKED.iter().position(|it| *it == outage.subject)
}

/// What holds of an outage that a leader recorded. A hung leader does not know that it was replaced.
fn while_leading(mut outage: ClusterEvent, events: &[ClusterEvent]) -> Option<ClusterEvent> {
    // A write also looks stalled to a process that was frozen in the middle of it.
    let was_frozen =
        |it: &ClusterEvent| it.kind == "stopped" && it.node == outage.node && overlap(it, &outage);
    if outage.subject == DISK_STALLED && events.iter().any(was_frozen) {
        return None;
    }
    // Releases before 0.5 record no term.
    let replaces =
        |it: &&ClusterEvent| it.kind == "election" && (1..it.term).contains(&outage.term);
    match events.iter().filter(replaces).map(|it| it.began_ms).min() {
        Some(replaced_ms) if replaced_ms <= outage.began_ms => return None,
        Some(replaced_ms) => outage.ended_ms = replaced_ms.min(end(&outage)),
        None => {}
    }
    Some(outage)
}

/// The periods in which the voters without an event of these kinds were no majority.
fn without_majority(events: &[ClusterEvent], voters: usize, kinds: &[&str]) -> Vec<ClusterEvent> {
    let lost = Vec::from_iter(events.iter().filter(|it| kinds.contains(&&*it.kind)));
    let mut times = Vec::from_iter(lost.iter().flat_map(|it| [it.began_ms, it.ended_ms]));
    times.sort_unstable();
    let mut found = Timeline::default();
    for time in times {
        let then = lost
            .iter()
            .filter(|it| (it.began_ms..end(it)).contains(&time));
        let nodes = BTreeSet::from_iter(then.map(|it| &it.node));
        let outage = (nodes.len() * 2 >= voters).then(|| event("outage", NO_QUORUM, time, 0));
        found.set_open(Vec::from_iter(outage), time);
    }
    found.0
}

fn merge(mut outages: Vec<ClusterEvent>) -> Vec<ClusterEvent> {
    outages.sort_by_key(|it| it.began_ms);
    outages.dedup_by(|later, first| {
        if !overlap(first, later) {
            return false;
        }
        let cause = if rank(later) < rank(first) {
            &*later
        } else {
            &*first
        };
        let last = if end(later) > end(first) {
            &*later
        } else {
            &*first
        };
        *first = event("outage", &cause.subject, first.began_ms, last.ended_ms);
        true
    });
    outages
}

/// Whether the nodes that were missed, the leader or a majority, were waiting for disk space.
fn is_for_space(outage: &ClusterEvent, events: &[ClusterEvent]) -> bool {
    let before = |it: &&ClusterEvent| it.kind == "election" && it.began_ms <= outage.began_ms;
    let leader = events.iter().filter(before).max_by_key(|it| it.term);
    let is_missed = |it: &&ClusterEvent| {
        let is_leader = leader.is_some_and(|elected| elected.subject == it.node);
        it.kind == "stopped" && overlap(it, outage) && (is_leader || outage.subject == NO_QUORUM)
    };
    let mut missed = events.iter().filter(is_missed).peekable();
    missed.peek().is_some() && missed.all(|it| it.subject == Check::DISK_FULL.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes and gives `NODE KIND[:SUBJECT] START END [TERM]`, separated by commas. An election
    /// takes at most 5 ms.
    fn outages(voters: usize, events: &str) -> String {
        let parse = |line: &str| {
            let words = Vec::from_iter(line.split_whitespace());
            let (kind, subject) = words[1].split_once(':').unwrap_or((words[1], ""));
            let number = |at: usize| words.get(at).map_or(0, |it| it.parse::<i64>().unwrap());
            ClusterEvent {
                node: words[0].to_owned(),
                term: number(4).unsigned_abs(),
                ..event(kind, subject, number(2), number(3))
            }
        };
        let events = Vec::from_iter(events.split(',').map(parse));
        let found = with_outages(events, voters, Duration::from_millis(1));
        let found = found.iter().filter(|it| it.kind == "outage");
        let show = |it: &ClusterEvent| format!("{} {} {}", it.subject, it.began_ms, it.ended_ms);
        Vec::from_iter(found.map(show)).join(", ")
    }

    const REPLACED: &str = "a election:a 1 1 1, b leaderless 10 12, c leaderless 10 13, \
                            b election:b 12 12 2";

    #[test]
    fn only_the_loss_of_a_majority_is_an_outage() {
        assert_eq!(
            outages(3, "a stopped 1 5, a cut_off 4 6, b stopped 6 9"),
            ""
        );
        assert_eq!(outages(3, "c stopped 1 50, c leaderless 1 51"), "");
        let killed = "a stopped 1 5, a cut_off 5 9, b stopped 2 8, c stopped 3 20";
        assert_eq!(outages(3, killed), "no_quorum 2 9");
        assert_eq!(outages(5, killed), "no_quorum 3 8");
        assert_eq!(outages(4, "a cut_off 4 0, b cut_off 5 0"), "no_quorum 5 0");
        assert_eq!(
            outages(3, "a cut_off 4 40, b cut_off 5 40"),
            "no_quorum 5 40"
        );
    }

    #[test]
    fn a_lost_leader_stops_writes_until_the_election_and_gives_the_cause() {
        for (leader, expected) in [
            ("", "leader_silent 10 12"),
            (", a stopped 9 90", "leader_silent 10 13"),
            (
                ", a stopped 9 90, a outage:leader_silent 9 90 1",
                "leader_silent 9 13",
            ),
            (", a stopped:disk_full 9 90", "disk_full 10 13"),
            (", a outage:disk_stalled 8 0 1", "disk_stalled 8 12"),
            (
                ", a stopped 9 90, a outage:disk_stalled 9 91 1",
                "leader_silent 10 13",
            ),
            (", a outage:clock_skewed 20 0 1", "leader_silent 10 12"),
        ] {
            assert_eq!(
                outages(3, &format!("{REPLACED}{leader}")),
                expected,
                "{leader}"
            );
        }
    }

    #[test]
    fn a_leader_that_hangs_in_its_place_is_an_outage() {
        let hung = "a stopped 9 90, a outage:leader_silent 9 90 1";
        assert_eq!(outages(3, hung), "leader_silent 9 90");
        let all = format!("{hung}, b stopped 10 91, c stopped 10 92");
        assert_eq!(outages(3, &all), "no_quorum 9 91");
    }

    #[test]
    fn an_outage_from_an_older_release_is_kept_whole() {
        let events = "a outage:disk_low 20 30, a election:a 1 1 1";
        assert_eq!(outages(3, events), "disk_low 20 30");
    }
}
