//! The published ratios and their goals. The names are stable keys of `peers.json`.

use super::Goal::{AtLeast, AtMost};
use super::Measure::*;
use super::{Goal, Key, Measure, Over, Side};
use crate::rows::Row::{self, *};
use crate::rows::System::{self, *};

/// `docs/internals/performance.md` shows those with a goal, in this order.
#[rustfmt::skip]
pub(crate) const KEYS: &[Key] = &[
    key("overload_goodput_to_capacity", "Unary goodput under overload / capacity",
        Overload, BanyanOverloaded, Goodput).over(Overload, Banyan, PerSecond).goal(AtLeast(0.9)),
    key("overload_refusal_p99_ms", "Refusal p99 under overload, ms",
        Overload, BanyanOverloaded, RefusalP99Ms).goal(AtMost(50.0)),
    key("p99_transfer_to_none", "Write p99 during a snapshot transfer / without",
        TransferWrites, BanyanTransferring, P99).over(TransferWrites, Banyan, P99).goal(AtMost(3.0)),
    key("p99_63_learners_to_none", "Write p99 with 63 learners / none",
        LearnerWrites, BanyanLearners, P99).over(LearnerWrites, Banyan, P99).goal(AtMost(1.5)),
    key("local_stream_read_to_postgres", "Streamed local reads / unary PostgreSQL",
        LocalStreamRead, Banyan, PerSecond).over(LocalRead64, Postgres, PerSecond).goal(AtLeast(3.0)),
    key("local_read_64_to_postgres", "Unary local reads / PostgreSQL",
        LocalRead64, Banyan, PerSecond).over(LocalRead64, Postgres, PerSecond).goal(AtLeast(0.7)),
    key("local_read_64_to_etcd", "Unary local reads / etcd",
        LocalRead64, Banyan, PerSecond).over(LocalRead64, Etcd, PerSecond).goal(AtLeast(2.0)),
    key("registry_stream_writes_to_etcd", "Streamed registrations / unary etcd",
        RegistryStreamWrites, Banyan, PerSecond).over(RegistryWrites256, Etcd, PerSecond).goal(AtLeast(2.0)),
    key("registry_writes_256_to_etcd", "Unary registrations / etcd",
        RegistryWrites256, Banyan, PerSecond).over(RegistryWrites256, Etcd, PerSecond).goal(AtLeast(1.3)),
    key("local_stream_read_registrar_to_postgres_pipelined", "A registrar's streamed reads / pipelined PostgreSQL",
        LocalStreamRead, BanyanRegistrar, PerSecond).over(LocalStreamRead, Postgres, PerSecond).goal(AtLeast(0.8)),
    key("p99_compaction_to_none", "Write p99 during compaction / without",
        CompactionWrites, BanyanCompacting, P99).over(CompactionWrites, Banyan, P99).goal(AtMost(1.3)),
    key("delayed_p99_to_p50", "Write p99 / p50 with distant voters",
        DelayedWrites, BanyanDelayed, P99).over(DelayedWrites, BanyanDelayed, P50).goal(AtMost(5.0)),
    key("local_read_64_to_postgres_logged", "Unary local reads / logged PostgreSQL",
        LocalRead64, Banyan, PerSecond).over(LocalRead64, PostgresLogged, PerSecond),
    key("local_stream_read_to_postgres_pipelined", "Streamed local reads / pipelined PostgreSQL",
        LocalStreamRead, Banyan, PerSecond).over(LocalStreamRead, Postgres, PerSecond),
    key("local_stream_read_to_postgres_pipelined_logged", "Streamed local reads / pipelined, logged PostgreSQL",
        LocalStreamRead, Banyan, PerSecond).over(LocalStreamRead, PostgresLogged, PerSecond),
    key("local_stream_read_registrar_to_centre", "Streamed local reads, registrar / centre",
        LocalStreamRead, BanyanRegistrar, PerSecond).over(LocalStreamRead, Banyan, PerSecond),
    key("linearizable_64_to_etcd", "Linearizable reads / etcd",
        Linearizable64, Banyan, PerSecond).over(Linearizable64, Etcd, PerSecond),
    key("registry_writes_256_to_postgres", "Unary registrations / PostgreSQL",
        RegistryWrites256, Banyan, PerSecond).over(RegistryWrites256, Postgres, PerSecond),
    key("registry_stream_writes_to_postgres", "Streamed registrations / unary PostgreSQL",
        RegistryStreamWrites, Banyan, PerSecond).over(RegistryWrites256, Postgres, PerSecond),
    key("registry_stream_writes_to_postgres_pipelined", "Streamed registrations / pipelined PostgreSQL",
        RegistryStreamWrites, Banyan, PerSecond).over(RegistryStreamWrites, Postgres, PerSecond).goal(AtLeast(2.0)),
    key("registry_batch_to_etcd", "Batched registrations / unary etcd",
        RegistryBatch, Banyan, PerSecond).over(RegistryWrites256, Etcd, PerSecond),
    key("registry_write_1_p50_to_etcd", "Registration p50, one client / etcd",
        RegistryWrite1, Banyan, P50).over(RegistryWrite1, Etcd, P50).goal(AtMost(1.0)),
    key("registry_write_1_p50_to_postgres", "Registration p50, one client / PostgreSQL",
        RegistryWrite1, Banyan, P50).over(RegistryWrite1, Postgres, P50),
    key("leader_kill_to_etcd_defaults", "Failover time / etcd",
        LeaderKill, Banyan, Stop).over(LeaderKill, Etcd, Stop),
    key("leader_kill_to_etcd_same_timeouts", "Failover time / etcd with short timeouts",
        LeaderKill, Banyan, Stop).over(LeaderKill, EtcdFast, Stop),
    key("delayed_to_undelayed", "Registrations with distant voters / without delay",
        DelayedWrites, BanyanDelayed, PerSecond).over(DelayedWrites, BanyanUndelayed, PerSecond),
    key("p99_to_p50_median", "Steady load p99 / p50",
        SteadyWrites, Banyan, P99).over(SteadyWrites, Banyan, P50),
    key("p99_to_p50_worst", "Steady load p99 / p50, worst run",
        SteadyWrites, Banyan, P99).over(SteadyWrites, Banyan, P50).worst(),
    key("registry_writes_256_to_baseline", "Unary registrations / baseline",
        RegistryWrites256, Banyan, PerSecond).over(RegistryWrites256, Baseline, PerSecond),
    key("registry_stream_writes_to_baseline", "Streamed registrations / baseline",
        RegistryStreamWrites, Banyan, PerSecond).over(RegistryStreamWrites, Baseline, PerSecond),
    key("registry_batch_to_baseline", "Batched registrations / baseline",
        RegistryBatch, Banyan, PerSecond).over(RegistryBatch, Baseline, PerSecond),
    key("registry_write_1_p50_to_baseline", "Registration p50, one client / baseline",
        RegistryWrite1, Banyan, P50).over(RegistryWrite1, Baseline, P50),
    key("registry_writes_256_cpu_to_baseline", "CPU for a unary registration / baseline",
        RegistryWrites256, Banyan, ServerCpu).over(RegistryWrites256, Baseline, ServerCpu),
    key("registry_stream_writes_cpu_to_baseline", "CPU for a streamed registration / baseline",
        RegistryStreamWrites, Banyan, ServerCpu).over(RegistryStreamWrites, Baseline, ServerCpu),
    key("registry_batch_cpu_to_baseline", "CPU for a batched registration / baseline",
        RegistryBatch, Banyan, ServerCpu).over(RegistryBatch, Baseline, ServerCpu),
    key("registry_write_1_cpu_to_baseline", "CPU for one client's registration / baseline",
        RegistryWrite1, Banyan, ServerCpu).over(RegistryWrite1, Baseline, ServerCpu),
    key("local_stream_read_to_baseline", "Streamed local reads / baseline",
        LocalStreamRead, Banyan, PerSecond).over(LocalStreamRead, Baseline, PerSecond),
    key("local_stream_read_registrar_to_baseline", "A registrar's streamed reads / baseline",
        LocalStreamRead, BanyanRegistrar, PerSecond).over(LocalStreamRead, BaselineRegistrar, PerSecond),
];

const fn key(
    name: &'static str,
    title: &'static str,
    row: Row,
    system: System,
    measure: Measure,
) -> Key {
    Key {
        name,
        title,
        top: Side(row, system, measure),
        bottom: None,
        over: Over::Median,
        goal: None,
    }
}

impl Key {
    const fn over(mut self, row: Row, system: System, measure: Measure) -> Key {
        self.bottom = Some(Side(row, system, measure));
        self
    }

    const fn goal(mut self, goal: Goal) -> Key {
        self.goal = Some(goal);
        self
    }

    const fn worst(mut self) -> Key {
        self.over = Over::Greatest;
        self
    }
}
