//! The replicated drill lock and results.
//!
//! The lock is decided when a step is applied, from the ledger and the time in the step. So every
//! replica decides alike, whichever leader proposed the step and however late it commits.

use crate::internal_v1::{DrillLedger, DrillStep};
use crate::v1::{DrillLock, DrillOutcome, DrillPause, DrillRecord, DrillResult};

/// The results that are kept of each scenario, besides its last pass.
const RECORDS_KEPT: usize = 10;

impl DrillLedger {
    /// Applies a step. One that is refused, repeated or overtaken changes nothing.
    pub fn apply(&mut self, step: DrillStep) {
        if self.since_ms == 0 {
            self.since_ms = step.now_ms;
        }
        let Some(mut wanted) = step.lock else { return };
        let old = self.lock.clone().unwrap_or_default();
        let is_holder = old.id == wanted.id;
        let is_allowed = match is_holder {
            true => wanted.sequence > old.sequence && old.until_ms != 0,
            // A holder that has lost the lock cannot take it back.
            false => wanted.sequence == 1 && old.until_ms <= step.now_ms,
        };
        if !is_allowed {
            return;
        }
        let record = step
            .record
            .filter(|it| is_holder && it.scenario == old.scenario);
        if is_holder && record.is_none() && wanted.scenario == old.scenario {
            wanted.began_ms = old.began_ms;
        } else if let Some(unfinished) = old.unfinished(step.now_ms) {
            let (began_ms, ended_ms) = (old.began_ms, step.now_ms);
            self.keep(record.map_or(unfinished, |it| DrillRecord {
                began_ms,
                ended_ms,
                ..it
            }));
        }
        if is_holder && wanted.until_ms != 0 {
            wanted.until_ms = wanted.until_ms.max(old.until_ms);
        }
        self.lock = Some(wanted);
    }

    fn keep(&mut self, record: DrillRecord) {
        let scenario = record.scenario.clone();
        self.records.push(record);
        let own = self.records.iter().enumerate();
        let own = Vec::from_iter(own.filter(|it| it.1.scenario == scenario));
        let last_pass = own
            .iter()
            .rfind(|it| it.1.outcome() == DrillOutcome::Passed);
        let old = own.iter().rev().skip(RECORDS_KEPT).map(|it| it.0);
        for index in Vec::from_iter(old.filter(|it| Some(*it) != last_pass.map(|it| it.0))) {
            self.records.remove(index);
        }
    }

    /// The lock, if it is held at this time.
    #[must_use]
    pub fn holder(&self, now_ms: i64) -> Option<&DrillLock> {
        self.lock.as_ref().filter(|it| it.until_ms > now_ms)
    }

    /// The drill whose lock has expired, and that no later step has recorded yet.
    #[must_use]
    pub fn abandoned(&self, now_ms: i64) -> Option<DrillRecord> {
        let expired = self.lock.as_ref().filter(|it| it.until_ms <= now_ms);
        expired?.unfinished(now_ms)
    }
}

impl DrillLock {
    fn unfinished(&self, now_ms: i64) -> Option<DrillRecord> {
        (!self.scenario.is_empty()).then(|| DrillRecord {
            scenario: self.scenario.clone(),
            outcome: DrillOutcome::Unfinished.into(),
            operator: self.operator.clone(),
            workstation: self.workstation.clone(),
            began_ms: self.began_ms,
            ended_ms: now_ms.min(self.until_ms),
            ..DrillRecord::default()
        })
    }
}

impl DrillPause {
    /// Whether the pause was measured, and is within its objective.
    #[must_use]
    pub fn is_met(&self) -> bool {
        self.measured_ms.is_some_and(|it| it <= self.objective_ms)
    }
}

impl DrillResult {
    /// Reads a signed statement.
    #[must_use]
    pub fn parse(statement: &str) -> Option<Self> {
        serde_json::from_str(statement).ok()
    }

    /// How the result counts.
    #[must_use]
    pub fn outcome(&self) -> DrillOutcome {
        let mut pauses = self.writes.iter().chain(&self.reads);
        match self.passed && pauses.all(DrillPause::is_met) {
            false => DrillOutcome::Failed,
            true if self.stops_writes => DrillOutcome::Uncounted,
            true => DrillOutcome::Passed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A step that holds the lock for 100 ms.
    fn step(id: &str, sequence: u64, scenario: &str, now_ms: i64) -> DrillStep {
        let lock = DrillLock {
            id: id.into(),
            sequence,
            scenario: scenario.into(),
            began_ms: now_ms,
            until_ms: now_ms + 100,
            ..Default::default()
        };
        DrillStep {
            now_ms,
            lock: Some(lock),
            record: None,
        }
    }

    fn result(sequence: u64, outcome: DrillOutcome) -> DrillStep {
        let record = DrillRecord {
            scenario: "site-down".into(),
            outcome: outcome.into(),
            ..Default::default()
        };
        DrillStep {
            record: Some(record),
            ..step("a", sequence, "", 2)
        }
    }

    fn holder(ledger: &DrillLedger, now_ms: i64) -> &str {
        ledger.holder(now_ms).map_or("", |it| &it.id)
    }

    #[test]
    fn the_lock_passes_on_only_after_it_expires_and_the_drill_is_then_unfinished() {
        let mut ledger = DrillLedger::default();
        ledger.apply(step("a", 1, "site-down", 1));
        ledger.apply(step("a", 2, "site-down", 50));
        ledger.apply(step("b", 1, "", 149));
        assert_eq!((holder(&ledger, 149), ledger.abandoned(149)), ("a", None));
        let abandoned = ledger.abandoned(150).unwrap();
        assert_eq!(
            (abandoned.outcome(), abandoned.began_ms),
            (DrillOutcome::Unfinished, 1)
        );
        ledger.apply(step("b", 1, "", 160));
        ledger.apply(step("a", 3, "site-down", 999));
        assert_eq!((holder(&ledger, 160), holder(&ledger, 999)), ("b", ""));
        assert_eq!(ledger.records, [abandoned]);
    }

    #[test]
    fn repeated_and_late_steps_change_nothing() {
        let mut release = step("a", 3, "", 3);
        release.lock.as_mut().unwrap().until_ms = 0;
        let steps = [
            step("a", 1, "site-down", 1),
            result(2, DrillOutcome::Passed),
            release,
        ];
        let mut ledger = DrillLedger::default();
        for (index, step) in steps.iter().enumerate() {
            ledger.apply(step.clone());
            let once = ledger.clone();
            steps[..=index]
                .iter()
                .for_each(|it| ledger.apply(it.clone()));
            assert_eq!(ledger, once);
        }
        assert_eq!((holder(&ledger, 4), ledger.records.len()), ("", 1));
    }

    #[test]
    fn the_records_are_bounded_and_keep_the_last_pass() {
        let mut ledger = DrillLedger::default();
        for round in 0..30 {
            let outcome = if round < 5 {
                DrillOutcome::Passed
            } else {
                DrillOutcome::Failed
            };
            ledger.apply(step("a", 2 * round + 1, "site-down", 1));
            ledger.apply(result(2 * round + 2, outcome));
        }
        assert_eq!(ledger.records.len(), RECORDS_KEPT + 1);
        assert_eq!(ledger.records[0].outcome(), DrillOutcome::Passed);
    }

    #[test]
    fn a_pause_that_was_not_measured_fails() {
        let outcome = |measured_ms| {
            let reads = Some(DrillPause {
                objective_ms: 5,
                measured_ms,
            });
            DrillResult {
                passed: true,
                reads,
                ..Default::default()
            }
            .outcome()
        };
        assert_eq!(outcome(Some(5)), DrillOutcome::Passed);
        assert_eq!([outcome(Some(6)), outcome(None)], [DrillOutcome::Failed; 2]);
    }
}
