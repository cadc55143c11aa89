//! Which drills this cluster can run, and when each is due.

use banyan_topology::objectives::scenarios;
use banyan_topology::{SurvivalGoal, Topology};
use banyan_wire::internal_v1::DrillLedger;
use banyan_wire::v1::{DrillOutcome, DrillProgramme, DrillSchedule};

use crate::Service;

/// What decides which scenarios a cluster can run.
#[derive(Clone, Copy)]
struct Means {
    voters: usize,
    learners: usize,
    cut_links: bool,
    disturb_disk: bool,
}

impl Service {
    /// `None` until the ledger is started, at feature level 5.
    pub(crate) fn drill_programme(&self) -> Option<DrillProgramme> {
        let (scenarios, now_ms) = self.drill_schedules();
        let facts = self.consensus.facts();
        let ledger = facts.drills.as_ref()?;
        let records = ledger.records.iter().cloned();
        Some(DrillProgramme {
            now_ms,
            since_ms: ledger.since_ms,
            lock: ledger.holder(now_ms).cloned(),
            scenarios,
            records: records.chain(ledger.abandoned(now_ms)).collect(),
        })
    }

    /// Every scenario's schedule, and the cluster's time. A test copy has none.
    pub(crate) fn drill_schedules(&self) -> (Vec<DrillSchedule>, i64) {
        let now_ms = self.consensus.cluster_clock().now().get();
        let facts = self.consensus.facts();
        let Some(ledger) = facts.drills.as_ref().filter(|_| !self.test_copy) else {
            return (Vec::new(), now_ms);
        };
        let members = self.consensus.status().members;
        let voters = members.values().filter(|it| it.votes).count();
        let means = Means {
            voters,
            learners: members.len() - voters,
            cut_links: self.drills.cut_links,
            disturb_disk: self.drills.disturb_disk,
        };
        // The file is read again while the node runs, so new objectives need no restart.
        let on_disk = self.observations().topology.clone();
        let topology: &Topology = on_disk.as_deref().unwrap_or(&self.facts.topology);
        let all = scenarios().map(|it| schedule(it, topology, means, ledger, now_ms));
        (all.collect(), now_ms)
    }
}

fn obstacle(scenario: &str, goal: SurvivalGoal, means: Means) -> &'static str {
    match scenario {
        "partition" | "province-cut-off" if !means.cut_links => "drills.cut_links is off",
        "slow-disk" | "disk-stall" | "disk-full" if !means.disturb_disk => {
            "drills.disturb_disk is off"
        }
        "province-cut-off" if means.learners == 0 => "the cluster has no province",
        "site-down" | "site-silent" | "partition" if goal != SurvivalGoal::Site => {
            "the survival goal does not cover a site"
        }
        "province-cut-off" | "slow-disk" | "restore" => "",
        _ if means.voters < 3 => "the cluster has fewer than three voters",
        _ => "",
    }
}

fn schedule(
    scenario: &str,
    topology: &Topology,
    means: Means,
    ledger: &DrillLedger,
    now_ms: i64,
) -> DrillSchedule {
    let objectives = topology.objectives(scenario);
    let obstacle = obstacle(scenario, topology.survival_goal(), means);
    let abandoned = ledger.abandoned(now_ms);
    let (mut passed_ms, mut has_failed) = (0, false);
    let records = ledger.records.iter().chain(&abandoned);
    for record in records.filter(|it| it.scenario == scenario) {
        match record.outcome() {
            DrillOutcome::Passed => (passed_ms, has_failed) = (record.began_ms, false),
            DrillOutcome::Uncounted => {}
            _ => has_failed = true,
        }
    }
    let every = objectives.every.filter(|_| obstacle.is_empty());
    let every_ms = every.map(|it| it.as_millis() as u64);
    let from_ms = if passed_ms == 0 {
        ledger.since_ms
    } else {
        passed_ms
    };
    DrillSchedule {
        scenario: scenario.to_owned(),
        obstacle: obstacle.to_owned(),
        every_ms: every_ms.unwrap_or(0),
        passed_ms,
        due_ms: every_ms.map_or(0, |it| from_ms.saturating_add_unsigned(it)),
        has_failed,
        write_pause_ms: objectives.write_pause.as_millis() as u64,
        read_pause_ms: objectives.read_pause.as_millis() as u64,
    }
}

#[cfg(test)]
mod tests {
    use banyan_wire::v1::{DrillLock, DrillRecord};

    use super::*;

    const INTERVAL_MS: i64 = 90 * 86_400_000;
    const MEANS: Means = Means {
        voters: 3,
        learners: 0,
        cut_links: true,
        disturb_disk: false,
    };

    fn state(scenario: &str, ledger: &DrillLedger) -> (i64, bool) {
        let file = include_str!("../../../../../cluster/three-sites.toml");
        let topology = Topology::parse(file).unwrap().topology;
        let it = schedule(scenario, &topology, MEANS, ledger, 100);
        (it.due_ms, it.has_failed)
    }

    #[test]
    fn only_a_pass_postpones_a_scenario_and_clears_its_failure() {
        let mut ledger = DrillLedger {
            since_ms: 1,
            ..Default::default()
        };
        assert_eq!(state("site-down", &ledger), (1 + INTERVAL_MS, false));
        for (began_ms, outcome, from_ms, has_failed) in [
            (2, DrillOutcome::Failed, 1, true),
            (3, DrillOutcome::Uncounted, 1, true),
            (4, DrillOutcome::Passed, 4, false),
            (5, DrillOutcome::Unfinished, 4, true),
            (6, DrillOutcome::Passed, 6, false),
        ] {
            ledger.records.push(DrillRecord {
                scenario: "site-down".into(),
                outcome: outcome.into(),
                began_ms,
                ..Default::default()
            });
            assert_eq!(
                state("site-down", &ledger),
                (from_ms + INTERVAL_MS, has_failed)
            );
            assert_eq!(state("partition", &ledger), (1 + INTERVAL_MS, false));
        }
        for (until_ms, has_failed) in [(101, false), (100, true)] {
            let scenario = "site-down".into();
            ledger.lock = Some(DrillLock {
                scenario,
                until_ms,
                ..Default::default()
            });
            assert_eq!(state("site-down", &ledger).1, has_failed);
        }
    }

    #[test]
    fn a_scenario_that_cannot_run_is_not_due() {
        for scenario in ["province-cut-off", "slow-disk", "disk-full", "rollback"] {
            assert_eq!(state(scenario, &DrillLedger::default()).0, 0, "{scenario}");
        }
    }
}
