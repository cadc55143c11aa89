//! A bounded list of cluster events.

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

#[cfg(test)]
mod tests {
    use super::*;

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
