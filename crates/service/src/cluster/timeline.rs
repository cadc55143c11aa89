//! A bounded list of cluster events, and the outages that follow from several nodes' lists.

use banyan_wire::v1::ClusterEvent;

/// Counted by kind, so that frequent events never displace an outage.
const KEPT_PER_KIND: usize = 50;

/// One node's events, in the order recorded.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Timeline(pub(super) Vec<ClusterEvent>);

pub(super) fn event(kind: &str, subject: &str, began_ms: i64, ended_ms: i64) -> ClusterEvent {
    ClusterEvent {
        kind: kind.to_owned(),
        subject: subject.to_owned(),
        began_ms,
        ended_ms,
        ..Default::default()
    }
}

impl Timeline {
    pub(super) fn add(&mut self, new: ClusterEvent) {
        let is_old = |it: &ClusterEvent| it.kind == new.kind && it.ended_ms != 0;
        if self.0.iter().filter(|it| is_old(it)).count() >= KEPT_PER_KIND
            && let Some(oldest) = self.0.iter().position(is_old)
        {
            self.0.remove(oldest);
        }
        self.0.push(new);
    }

    /// Adds a moment, unless the same thing was recorded in the `quiet_ms` before it.
    pub(super) fn note(&mut self, kind: &str, subject: &str, time_ms: i64, quiet_ms: i64) {
        let repeats = |it: &ClusterEvent| {
            it.kind == kind
                && it.subject == subject
                && (time_ms - quiet_ms..=time_ms).contains(&it.began_ms)
        };
        if !self.0.iter().any(repeats) {
            self.add(event(kind, subject, time_ms, time_ms));
        }
    }

    /// Opens the periods in `current` that are new, and ends all others.
    pub(super) fn set_open(&mut self, current: Vec<ClusterEvent>, now_ms: i64) {
        let same = |a: &ClusterEvent, b: &ClusterEvent| a.kind == b.kind && a.subject == b.subject;
        for open in self.0.iter_mut().filter(|it| it.ended_ms == 0) {
            if !current.iter().any(|it| same(it, open)) {
                open.ended_ms = now_ms.max(open.began_ms);
            }
        }
        for new in current {
            if !self.0.iter().any(|it| it.ended_ms == 0 && same(it, &new)) {
                self.add(new);
            }
        }
    }
}

/// The periods in which too many voters were stopped or without a leader to leave a majority.
pub(super) fn outages(events: &[ClusterEvent], voters: usize) -> Vec<ClusterEvent> {
    let lost = Vec::from_iter(
        events
            .iter()
            .filter(|it| matches!(&*it.kind, "stopped" | "cut_off")),
    );
    let mut times = Vec::from_iter(lost.iter().flat_map(|it| [it.began_ms, it.ended_ms]));
    times.sort_unstable();
    let mut found = Timeline::default();
    for time in times {
        let then = lost
            .iter()
            .filter(|it| it.began_ms <= time && (it.ended_ms == 0 || time < it.ended_ms));
        let nodes = std::collections::BTreeSet::from_iter(then.map(|it| &it.node));
        let outage = (nodes.len() * 2 >= voters).then(|| event("outage", "no_quorum", time, 0));
        found.set_open(Vec::from_iter(outage), time);
    }
    found.0
}

#[cfg(test)]
mod tests {
    use super::*;

    fn periods(events: &[(&str, &str, i64, i64)], voters: usize) -> Vec<(i64, i64)> {
        let events = events
            .iter()
            .map(|&(node, kind, began, ended)| ClusterEvent {
                node: node.into(),
                ..event(kind, "", began, ended)
            });
        Vec::from_iter(
            outages(&Vec::from_iter(events), voters)
                .iter()
                .map(|it| (it.began_ms, it.ended_ms)),
        )
    }

    #[test]
    fn only_the_loss_of_a_majority_is_an_outage() {
        let rolling = [
            ("a", "stopped", 1, 5),
            ("a", "cut_off", 4, 6),
            ("b", "stopped", 6, 9),
        ];
        assert_eq!(periods(&rolling, 3), []);
        let killed = [
            ("a", "stopped", 1, 5),
            ("a", "cut_off", 5, 9),
            ("b", "stopped", 2, 8),
            ("c", "stopped", 3, 20),
        ];
        assert_eq!(periods(&killed, 3), [(2, 9)]);
        assert_eq!(periods(&killed, 5), [(3, 8)]);
        assert_eq!(
            periods(&[("a", "cut_off", 4, 0), ("b", "cut_off", 5, 0)], 4),
            [(5, 0)]
        );
    }

    #[test]
    fn frequent_events_do_not_displace_an_outage() {
        let mut timeline = Timeline::default();
        for time in [1, 2] {
            timeline.set_open(vec![event("outage", "disk_low", time, 0)], time);
        }
        timeline.set_open(Vec::new(), 3);
        for time in 4..500 {
            timeline.note("job_failed", "archive", time, 1);
        }
        assert_eq!(timeline.0[0], event("outage", "disk_low", 1, 3));
        assert_eq!(timeline.0.len(), 1 + KEPT_PER_KIND);
    }
}
