//! The workloads and systems that a results file names. `docs/internals/performance.md` describes them.

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

/// A workload.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
#[value(rename_all = "snake_case")]
pub(crate) enum Row {
    #[serde(rename = "registry_writes_256")]
    #[value(name = "registry_writes_256")]
    RegistryWrites256,
    RegistryStreamWrites,
    #[serde(rename = "registry_write_1")]
    #[value(name = "registry_write_1")]
    RegistryWrite1,
    RegistryBatch,
    #[serde(rename = "local_read_64")]
    #[value(name = "local_read_64")]
    LocalRead64,
    LocalStreamRead,
    #[serde(rename = "linearizable_64")]
    #[value(name = "linearizable_64")]
    Linearizable64,
    Overload,
    TransferWrites,
    LearnerWrites,
    CompactionWrites,
    SteadyWrites,
    DelayedWrites,
    LeaderKill,
}

impl Row {
    pub(crate) fn title(self) -> &'static str {
        match self {
            Row::RegistryWrites256 => "Unary registrations",
            Row::RegistryStreamWrites => "Streamed registrations",
            Row::RegistryWrite1 => "Registrations, one client",
            Row::RegistryBatch => "Batched registrations",
            Row::LocalRead64 => "Unary local reads",
            Row::LocalStreamRead => "Streamed local reads",
            Row::Linearizable64 => "Linearizable reads",
            Row::Overload => "Overload",
            Row::TransferWrites => "Snapshot transfer",
            Row::LearnerWrites => "Learners",
            Row::CompactionWrites => "Compaction",
            Row::SteadyWrites => "Steady load",
            Row::DelayedWrites => "Distant voters",
            Row::LeaderKill => "Leader failure",
        }
    }
}

/// The software under test.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Product {
    Banyan,
    /// The server that `--baseline` names.
    #[value(skip)]
    Baseline,
    Etcd,
    Postgres,
}

/// A product in one configuration or condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum System {
    Banyan,
    BanyanRegistrar,
    BanyanUndelayed,
    BanyanDelayed,
    BanyanWide,
    BanyanLearners,
    BanyanOverloaded,
    BanyanTransferring,
    BanyanCompacting,
    Baseline,
    BaselineRegistrar,
    Etcd,
    EtcdFast,
    Postgres,
    PostgresLogged,
}

impl System {
    pub(crate) fn title(self) -> &'static str {
        match self {
            System::Banyan => "Banyan",
            System::BanyanRegistrar => "Banyan, registrar",
            System::BanyanUndelayed => "Banyan, no delay",
            System::BanyanDelayed => "Banyan, 15 ms apart",
            System::BanyanWide => "Banyan, 20 ms apart",
            System::BanyanLearners => "Banyan, 63 learners",
            System::BanyanOverloaded => "Banyan, overloaded",
            System::BanyanTransferring => "Banyan, transferring",
            System::BanyanCompacting => "Banyan, compacting",
            System::Baseline => "Baseline",
            System::BaselineRegistrar => "Baseline, registrar",
            System::Etcd => "etcd",
            System::EtcdFast => "etcd, short timeouts",
            System::Postgres => "PostgreSQL",
            System::PostgresLogged => "PostgreSQL, logged",
        }
    }

    pub(crate) fn product(self) -> Product {
        match self {
            System::Etcd | System::EtcdFast => Product::Etcd,
            System::Postgres | System::PostgresLogged => Product::Postgres,
            System::Baseline | System::BaselineRegistrar => Product::Baseline,
            _ => Product::Banyan,
        }
    }
}
