//! A drill's verdict on each of its objectives.

use std::time::Duration;

use banyan_topology::objectives::Objectives;
use banyan_wire::v1::DrillPause;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rehearsal::Outcome;

/// Only `met` and `not_applicable` let a drill pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Judgement {
    Met,
    Missed,
    /// The service never resumed, or no surviving node was probed.
    NotMeasured,
    /// The drill took the majority away on purpose.
    NotApplicable,
}

/// A pause and its objective.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Pause {
    pub verdict: Judgement,
    pub objective_ms: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measured_ms: Option<u64>,
}

/// The objectives of a drill, and whether it met them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Verdicts {
    /// The longest time without an acknowledged write, from the fault to the end of the drill.
    pub writes: Pause,
    /// The longest time in which a node that was not struck served no linearizable read.
    pub reads: Pause,
    /// How long a pass is good for; absent if the scenario is never due.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub every_days: Option<u64>,
}

impl From<DrillPause> for Pause {
    fn from(pause: DrillPause) -> Self {
        Self {
            verdict: match pause.measured_ms {
                None => Judgement::NotMeasured,
                Some(_) if pause.is_met() => Judgement::Met,
                Some(_) => Judgement::Missed,
            },
            objective_ms: pause.objective_ms,
            measured_ms: pause.measured_ms,
        }
    }
}

impl Pause {
    fn judge(objective: Duration, measured: Option<Duration>, applies: bool) -> Self {
        let mut pause = Self::from(DrillPause {
            objective_ms: objective.as_millis() as u64,
            measured_ms: measured.map(|it| it.as_millis() as u64),
        });
        if !applies {
            pause.verdict = Judgement::NotApplicable;
        }
        pause
    }

    /// The figures for a signed result, if the objective applies.
    pub fn signed(self) -> Option<DrillPause> {
        (self.verdict != Judgement::NotApplicable).then_some(DrillPause {
            objective_ms: self.objective_ms,
            measured_ms: self.measured_ms,
        })
    }

    /// The verdict for people. `subject` is what paused, such as "writes".
    pub fn sentence(self, subject: &str) -> String {
        let (objective, measured) = (self.objective_ms, self.measured_ms.unwrap_or_default());
        let figures =
            format!("{subject} paused for {measured} ms; the objective is {objective} ms");
        match self.verdict {
            Judgement::Met => format!("Met: {figures}"),
            Judgement::Missed => format!("MISSED: {figures}"),
            Judgement::NotMeasured => format!(
                "NOT MEASURED: it is unknown how long {subject} paused; the objective is {objective} ms"
            ),
            Judgement::NotApplicable => {
                format!("Not applicable: this drill stops {subject} on purpose")
            }
        }
    }
}

impl Verdicts {
    /// Judges what a drill measured.
    pub fn of(outcome: &Outcome, objectives: Objectives) -> Self {
        let applies = !outcome.plan.stops_writes();
        // The return of the nodes can pause writes too.
        let writes = outcome.rto.map(|it| it.max(outcome.longest_pause));
        let reads = outcome.linearizable_read_wait;
        Self {
            writes: Pause::judge(objectives.write_pause, writes, applies),
            reads: Pause::judge(objectives.read_pause, reads, applies),
            every_days: objectives.every.map(|it| it.as_secs() / 86_400),
        }
    }

    fn pauses(self) -> impl Iterator<Item = (Pause, &'static str)> {
        [(self.writes, "writes"), (self.reads, "current reads")].into_iter()
    }

    /// The verdicts that fail the drill.
    pub fn misses(self) -> impl Iterator<Item = String> {
        let fails = |it: &Pause| matches!(it.verdict, Judgement::Missed | Judgement::NotMeasured);
        let missed = self.pauses().filter(move |it| fails(&it.0));
        missed.map(|(pause, subject)| pause.sentence(subject))
    }

    /// One sentence for each objective. `passed` is the result of the whole drill.
    pub fn sentences(self, passed: bool) -> Vec<String> {
        let counts = passed && self.writes.verdict != Judgement::NotApplicable;
        let interval = self.every_days.map(|days| match counts {
            true => format!("Met: this pass is good for {days} days"),
            false => format!("Not met: a pass is due every {days} days, and this drill is not one"),
        });
        let pauses = self
            .pauses()
            .map(|(pause, subject)| pause.sentence(subject));
        pauses.chain(interval).map(|it| it + ".").collect()
    }
}

#[cfg(test)]
mod tests {
    use banyan_topology::objectives::{OCCASIONAL, ROUTINE};

    use super::*;
    use crate::rehearsal::damage::Damage;
    use crate::rehearsal::scenario::Kind;

    #[test]
    fn only_a_measured_pause_within_its_objective_is_met() {
        for (measured, applies, verdict, fails) in [
            (Some(5), true, Judgement::Met, false),
            (Some(6), true, Judgement::Missed, true),
            (None, true, Judgement::NotMeasured, true),
            (None, false, Judgement::NotApplicable, false),
        ] {
            let measured = measured.map(Duration::from_secs);
            let pause = Pause::judge(Duration::from_secs(5), measured, applies);
            let verdicts = Verdicts {
                writes: pause,
                reads: pause,
                every_days: Some(90),
            };
            assert_eq!(
                (pause.verdict, verdicts.misses().count() == 2),
                (verdict, fails)
            );
            let sentences = verdicts.sentences(!fails);
            let met = sentences.iter().filter(|it| it.starts_with("Met"));
            assert_eq!(met.count(), if verdict == Judgement::Met { 3 } else { 0 });
        }
    }

    #[test]
    fn the_topology_knows_every_scenario() {
        assert_eq!(Kind::ALL.map(Kind::name), ROUTINE);
        assert!(Damage::ALL.iter().all(|it| OCCASIONAL.contains(&it.name())));
    }
}
