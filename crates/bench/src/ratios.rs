//! The ratios that are promised, each with its goal, and how they come out of the runs.

mod keys;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::results::Run;
use crate::rows::{Row, System};

pub(crate) use keys::KEYS;

/// Which figure of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Measure {
    PerSecond,
    /// Throughput, however many calls failed.
    Goodput,
    RefusalP99Ms,
    P50,
    P99,
    Stop,
    /// The servers' CPU time per operation.
    ServerCpu,
}

impl Measure {
    /// The figure, unless the run has none or failed too often to have one.
    fn of(self, run: &Run) -> Option<f64> {
        let figures = &run.figures;
        let value = match self {
            Measure::PerSecond => figures.per_second,
            Measure::Goodput => return Some(figures.per_second),
            Measure::RefusalP99Ms => return Some(figures.refusals.as_ref()?.p99_us as f64 / 1e3),
            Measure::P50 => figures.p50_us as f64,
            Measure::P99 => figures.p99_us as f64,
            Measure::Stop => figures.stop_ms?,
            Measure::ServerCpu => figures.cpu_us?.of(run.system.product()),
        };
        // More than one call in a thousand without its answer: what the others took says little.
        let sound = figures.errors * 1000 <= figures.calls;
        (value > 0.0 && (sound || self == Measure::Stop)).then_some(value)
    }
}

/// One side of a ratio.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Side(pub(crate) Row, pub(crate) System, pub(crate) Measure);

/// What the alternations come to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Over {
    Median,
    Greatest,
}

/// What is wanted.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Goal {
    AtLeast(f64),
    AtMost(f64),
}

impl Goal {
    /// Describes the goal and whether `value` meets it.
    pub(crate) fn verdict(self, value: Option<f64>) -> String {
        let (goal, met) = match self {
            Goal::AtLeast(bound) => (format!("≥ {bound}"), value.map(|value| value >= bound)),
            Goal::AtMost(bound) => (format!("≤ {bound}"), value.map(|value| value <= bound)),
        };
        match met {
            Some(true) => format!("{goal}, met"),
            Some(false) => format!("{goal}, **not met**"),
            None => goal,
        }
    }
}

/// A promised ratio: the first side over the second, in each alternation.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Key {
    pub(crate) name: &'static str,
    pub(crate) title: &'static str,
    pub(crate) top: Side,
    /// `None` for an absolute figure.
    pub(crate) bottom: Option<Side>,
    pub(crate) over: Over,
    pub(crate) goal: Option<Goal>,
}

/// The alternations of a ratio.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Spread {
    /// What stands for it: the median, or the greatest where that is what was promised.
    pub(crate) median: f64,
    pub(crate) least: f64,
    pub(crate) greatest: f64,
    /// In the order of the alternations.
    pub(crate) each: Vec<f64>,
}

/// The middle value; the mean of the two middle ones of an even number. `None` of nothing.
pub(crate) fn median(values: &[f64]) -> Option<f64> {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let middle = sorted.len() / 2;
    let upper = *sorted.get(middle)?;
    if sorted.len() % 2 == 1 {
        return Some(upper);
    }
    Some(f64::midpoint(*sorted.get(middle - 1)?, upper))
}

impl Key {
    pub(crate) fn sides(&self) -> impl Iterator<Item = Side> {
        std::iter::once(self.top).chain(self.bottom)
    }

    /// The ratio in each alternation, and what they come to.
    ///
    /// # Errors
    /// Why there is none, in words.
    pub(crate) fn spread(&self, runs: &[Run]) -> Result<Spread, String> {
        let alternations: BTreeSet<u32> = runs.iter().map(|run| run.alternation).collect();
        let each: Vec<f64> = alternations
            .into_iter()
            .filter_map(|alternation| {
                let value = |side| value(runs, side, alternation);
                Some(value(self.top)? / self.bottom.map_or(Some(1.0), value)?)
            })
            .collect();
        let Some(median) = median(&each) else {
            return Err("not run, or more than 0.1% of the calls failed".to_owned());
        };
        let least = each.iter().copied().fold(f64::INFINITY, f64::min);
        let greatest = each.iter().copied().fold(f64::NEG_INFINITY, f64::max);
        Ok(Spread {
            median: match self.over {
                Over::Median => median,
                Over::Greatest => greatest,
            },
            least,
            greatest,
            each,
        })
    }
}

fn value(runs: &[Run], side: Side, alternation: u32) -> Option<f64> {
    let Side(row, system, measure) = side;
    runs.iter()
        .find(|run| run.row == row && run.system == system && run.alternation == alternation)
        .and_then(|run| measure.of(run))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::cpu::Cpu;
    use crate::figures::Figures;
    use crate::results::Results;
    use crate::rows::Row::{RegistryWrites256, SteadyWrites};
    use crate::rows::System::{Banyan, Etcd};

    /// The keys of the first release that are still measured.
    const PROMISED: [&str; 17] = [
        "registry_writes_256_to_etcd",
        "registry_writes_256_to_postgres",
        "registry_stream_writes_to_etcd",
        "registry_stream_writes_to_postgres",
        "registry_write_1_p50_to_etcd",
        "registry_write_1_p50_to_postgres",
        "registry_batch_to_etcd",
        "local_read_64_to_etcd",
        "local_read_64_to_postgres",
        "local_stream_read_to_postgres",
        "linearizable_64_to_etcd",
        "leader_kill_to_etcd_defaults",
        "leader_kill_to_etcd_same_timeouts",
        "delayed_to_undelayed",
        "p99_63_learners_to_none",
        "p99_to_p50_median",
        "p99_to_p50_worst",
    ];

    fn run(row: Row, system: System, alternation: u32, per_second: f64) -> Run {
        let figures = Figures {
            per_second,
            calls: 1000,
            ..Figures::default()
        };
        Run {
            row,
            system,
            alternation,
            figures,
        }
    }

    fn ratio(name: &str) -> &'static Key {
        KEYS.iter().find(|key| key.name == name).unwrap()
    }

    #[test]
    fn results_have_every_released_key_and_no_duplicate() {
        let mut results = Results::default();
        let reasons = BTreeMap::from([(Row::RegistryBatch, "a reason".to_owned())]);
        results.settle(&reasons);
        let written: serde_json::Value =
            serde_json::from_slice(&serde_json::to_vec(&results).unwrap()).unwrap();
        let keys: BTreeSet<&str> = written["ratios"]
            .as_object()
            .unwrap()
            .keys()
            .map(String::as_str)
            .collect();
        assert!(keys.is_superset(&BTreeSet::from(PROMISED)));
        assert_eq!(keys.len(), KEYS.len());
        for name in PROMISED {
            assert!(written["ratios"][name].is_null(), "{name}");
            assert!(
                !written["missing"][name].as_str().unwrap().is_empty(),
                "{name}"
            );
        }
        assert_eq!(written["missing"]["registry_batch_to_etcd"], "a reason");
    }

    #[test]
    fn median_is_the_middle() {
        assert_eq!(median(&[]), None);
        assert_eq!(median(&[3.0]), Some(3.0));
        assert_eq!(median(&[9.0, 1.0, 2.0]), Some(2.0));
        assert_eq!(median(&[4.0, 1.0, 2.0, 9.0]), Some(3.0));
    }

    #[test]
    fn ratio_pairs_runs_of_one_alternation() {
        let mut runs = Vec::new();
        for (alternation, ours, theirs) in [(1, 300.0, 100.0), (2, 100.0, 100.0), (3, 800.0, 200.0)]
        {
            runs.push(run(RegistryWrites256, Etcd, alternation, theirs));
            runs.push(run(RegistryWrites256, Banyan, alternation, ours));
        }
        // Without its pair: left out.
        runs.push(run(RegistryWrites256, Banyan, 4, 1e9));
        let spread = ratio("registry_writes_256_to_etcd").spread(&runs).unwrap();
        assert_eq!(spread.each, [3.0, 1.0, 4.0]);
        assert_eq!(
            (spread.median, spread.least, spread.greatest),
            (3.0, 1.0, 4.0)
        );
        assert!(
            ratio("registry_writes_256_to_postgres")
                .spread(&runs)
                .is_err()
        );
    }

    #[test]
    fn each_side_of_a_cpu_ratio_counts_only_its_own_nodes() {
        let sides = [(Banyan, 150.0, 9.0), (System::Baseline, 9.0, 200.0)];
        let runs = sides.map(|(system, banyan, baseline)| {
            let mut run = run(RegistryWrites256, system, 1, 1.0);
            run.figures.cpu_us = Some(Cpu {
                banyan,
                baseline,
                ..Cpu::default()
            });
            run
        });
        let spread = ratio("registry_writes_256_cpu_to_baseline").spread(&runs);
        assert_eq!(spread.unwrap().each, [0.75]);
    }

    #[test]
    fn run_with_many_errors_is_not_sound() {
        let mut runs = vec![
            run(RegistryWrites256, Etcd, 1, 10.0),
            run(RegistryWrites256, Banyan, 1, 20.0),
        ];
        let key = ratio("registry_writes_256_to_etcd");
        assert!(key.spread(&runs).is_ok());
        runs[0].figures.errors = 2;
        assert!(key.spread(&runs).is_err());
    }

    #[test]
    fn collapse_under_overload_is_a_result() {
        let mut runs = [
            run(Row::Overload, Banyan, 1, 100.0),
            run(Row::Overload, System::BanyanOverloaded, 1, 0.0),
        ];
        runs[1].figures.errors = 500;
        let spread = ratio("overload_goodput_to_capacity").spread(&runs);
        assert_eq!(spread.unwrap().each, [0.0]);
    }

    #[test]
    fn worst_is_the_greatest_of_the_runs() {
        let figures = |p50_us, p99_us| Figures {
            p50_us,
            p99_us,
            calls: 1,
            ..Figures::default()
        };
        let runs: Vec<Run> = [(10, 20), (10, 90), (10, 30)]
            .into_iter()
            .zip(1..)
            .map(|((p50, p99), alternation)| Run {
                row: SteadyWrites,
                system: Banyan,
                alternation,
                figures: figures(p50, p99),
            })
            .collect();
        let value = |name| ratio(name).spread(&runs).unwrap().median;
        assert_eq!(value("p99_to_p50_median"), 3.0);
        assert_eq!(value("p99_to_p50_worst"), 9.0);
    }
}
