//! Which workloads run on which systems, how often and for how long.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, value_parser};

use crate::load::Window;
use crate::rows::Product;
use crate::rows::Row::{self, *};
use crate::rows::System::{self, *};

/// A group of rows that share their servers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    Peers,
    Overload,
    Transfer,
    Learners,
    Compaction,
    Kills,
    Delay,
}

/// The rows in running order, with their default number of alternations.
#[rustfmt::skip]
const ROWS: &[(Phase, Row, u32, &[System])] = &[
    (Phase::Peers, RegistryWrites256, 5, &[Etcd, Postgres, Banyan, Baseline]),
    (Phase::Peers, RegistryStreamWrites, 5, &[Postgres, Banyan, Baseline]),
    (Phase::Peers, RegistryBatch, 3, &[Banyan, Baseline]),
    (Phase::Peers, RegistryWrite1, 3, &[Etcd, Postgres, Banyan, Baseline]),
    (Phase::Peers, LocalRead64, 5, &[Etcd, PostgresLogged, Postgres, Banyan]),
    (Phase::Peers, LocalStreamRead, 5,
        &[Baseline, Banyan, BaselineRegistrar, BanyanRegistrar, Postgres, PostgresLogged]),
    (Phase::Peers, Linearizable64, 3, &[Etcd, Banyan]),
    (Phase::Peers, SteadyWrites, 3, &[Banyan]),
    (Phase::Overload, Overload, 5, &[Banyan, BanyanOverloaded]),
    (Phase::Transfer, TransferWrites, 5, &[Banyan, BanyanTransferring]),
    (Phase::Learners, LearnerWrites, 5, &[Banyan, BanyanLearners]),
    (Phase::Compaction, CompactionWrites, 5, &[Banyan, BanyanCompacting]),
    (Phase::Kills, LeaderKill, 3, &[Etcd, EtcdFast, Banyan, BanyanWide]),
    (Phase::Delay, DelayedWrites, 3, &[BanyanUndelayed, BanyanDelayed]),
];

/// Options that change the default plan.
#[derive(Args, Default)]
pub(crate) struct Selection {
    /// Smoke test: run each row once, for a second
    #[arg(long)]
    pub(crate) quick: bool,
    /// Measure only these rows
    #[arg(long, value_name = "ROW,...", value_delimiter = ',')]
    only: Vec<Row>,
    /// Measure only these systems
    #[arg(long, value_name = "SYSTEM,...", value_delimiter = ',')]
    systems: Vec<Product>,
    /// Another banyand, such as the last release, to alternate with on the main rows
    #[arg(long, value_name = "FILE")]
    baseline: Option<PathBuf>,
    /// Length of each run [default: 2 to 4, depending on the row]
    #[arg(long, value_parser = value_parser!(u64).range(1..=600))]
    seconds: Option<u64>,
    /// Runs of each row on each system [default: 3 or 5, depending on the row]
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..=100))]
    alternations: Option<u32>,
    /// Persons to register before measuring [default: depends on the row]
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u64).range(1..=10_000_000))]
    persons: Option<u64>,
}

/// The plan of one phase.
pub(crate) struct Plan {
    pub(crate) phase: Phase,
    pub(crate) alternations: u32,
    pub(crate) window: Window,
    pub(crate) quick: bool,
    pub(crate) persons: Option<u64>,
    pub(crate) baseline: Option<PathBuf>,
    runs: Vec<(Row, System, u32)>,
}

impl Selection {
    /// Returns the plans of the phases that have something to measure.
    pub(crate) fn plans(&self) -> Vec<Plan> {
        let phases = ROWS.chunk_by(|one, next| one.0 == next.0);
        phases.filter_map(|rows| self.plan(rows)).collect()
    }

    fn plan(&self, rows: &[(Phase, Row, u32, &[System])]) -> Option<Plan> {
        let mut runs = Vec::new();
        for &(_, row, default, systems) in rows {
            let count = self
                .alternations
                .unwrap_or(if self.quick { 1 } else { default });
            for &system in systems {
                let selected = match system.product() {
                    Product::Baseline => self.baseline.is_some(),
                    product => selects(&self.systems, &product),
                };
                if selected && selects(&self.only, &row) {
                    runs.extend((1..=count).map(|alternation| (row, system, alternation)));
                }
            }
        }
        runs.sort_by_key(|(_, _, alternation)| *alternation);
        let phase = rows.first()?.0;
        let seconds = self.seconds.unwrap_or(match phase {
            _ if self.quick => 1,
            Phase::Peers | Phase::Kills => 3,
            _ => 4,
        });
        Some(Plan {
            phase,
            alternations: runs.last()?.2,
            window: Window {
                warm_up: Duration::from_millis(if self.quick { 200 } else { 500 }),
                counted: Duration::from_secs(seconds),
            },
            quick: self.quick,
            persons: self.persons,
            baseline: self.baseline.clone(),
            runs,
        })
    }
}

fn selects<T: PartialEq>(filter: &[T], value: &T) -> bool {
    filter.is_empty() || filter.contains(value)
}

impl Plan {
    /// Returns the row, system and alternation of each run, in running order.
    pub(crate) fn runs(&self) -> Vec<(Row, System, u32)> {
        self.runs.clone()
    }

    /// Returns what one alternation measures on a product.
    pub(crate) fn rows_of(&self, product: Product) -> Vec<(Row, System)> {
        let first = self
            .runs
            .iter()
            .filter(|run| run.2 == 1 && run.1.product() == product);
        first.map(|&(row, system, _)| (row, system)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ratios::{KEYS, Side};

    #[test]
    fn default_plan_measures_every_ratio_at_least_three_times() {
        let selection = Selection {
            baseline: Some("banyand".into()),
            ..Selection::default()
        };
        let runs: Vec<_> = selection.plans().iter().flat_map(Plan::runs).collect();
        for key in KEYS {
            for Side(row, system, _) in key.sides() {
                assert!(runs.contains(&(row, system, 3)), "{}", key.name);
            }
        }
    }

    #[test]
    fn selected_systems_alternate_on_the_selected_rows() {
        let selection = Selection {
            only: vec![LocalRead64],
            systems: vec![Product::Banyan, Product::Etcd],
            alternations: Some(2),
            ..Selection::default()
        };
        let runs: Vec<_> = selection.plans().iter().flat_map(Plan::runs).collect();
        let expected = [(Etcd, 1), (Banyan, 1), (Etcd, 2), (Banyan, 2)];
        assert_eq!(
            runs,
            expected.map(|(system, number)| (LocalRead64, system, number))
        );
    }
}
