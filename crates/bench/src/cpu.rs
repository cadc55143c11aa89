//! CPU time of the load generator and of the servers that it started, from `/proc`.

use std::collections::BTreeMap;
use std::fs;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike as _;
use nix::unistd::Pid;
use serde::{Deserialize, Serialize};

use crate::rows::Product;

/// Linux reports CPU time in hundredths of a second (`USER_HZ`).
const TICK_US: f64 = 10_000.0;
/// The servers are idle when together they use at most this share of a core in one interval.
const IDLE_SHARE: f64 = 0.2;
const IDLE_INTERVAL: Duration = Duration::from_millis(200);
const IDLE_TIMEOUT: Duration = Duration::from_secs(2);

/// The nodes of `--baseline`, whose processes have the same name as those under test.
pub(crate) static BASELINE: OnceLock<Vec<i32>> = OnceLock::new();

/// User and system time in microseconds, summed over all processes of each kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Cpu {
    pub(crate) generator: f64,
    pub(crate) banyan: f64,
    #[serde(default)]
    pub(crate) baseline: f64,
    pub(crate) etcd: f64,
    pub(crate) postgres: f64,
    /// Time that the hypervisor withheld from this machine.
    pub(crate) stolen: f64,
}

impl Cpu {
    /// Returns the time used so far.
    pub(crate) fn now() -> Cpu {
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        let stats = entries.filter_map(|entry| fs::read_to_string(entry.path().join("stat")).ok());
        let totals = fs::read_to_string("/proc/stat").unwrap_or_default();
        let steal = totals
            .split_whitespace()
            .nth(8)
            .and_then(|ticks| ticks.parse().ok());
        let baseline = BASELINE.get().map_or(&[][..], Vec::as_slice);
        Cpu {
            stolen: steal.unwrap_or(0.0) * TICK_US,
            ..Cpu::sum(std::process::id(), baseline, &stats.collect::<Vec<_>>())
        }
    }

    fn sum(generator: u32, baseline: &[i32], stats: &[String]) -> Cpu {
        let all: BTreeMap<_, _> = stats
            .iter()
            .filter_map(|stat| Process::parse(stat))
            .collect();
        let mut cpu = Cpu::default();
        for (id, process) in &all {
            // PostgreSQL's backends are children of the server that we started.
            let grandparent = all.get(&process.parent).map(|parent| parent.parent);
            if *id == generator {
                cpu.generator = process.own_us;
            } else if process.parent == generator || grandparent == Some(generator) {
                let total = match process.name {
                    "etcd" => &mut cpu.etcd,
                    "postgres" => &mut cpu.postgres,
                    _ if baseline.contains(&id.cast_signed()) => &mut cpu.baseline,
                    _ => &mut cpu.banyan,
                };
                *total += process.own_us + process.exited_children_us;
            }
        }
        cpu
    }

    /// Returns the time used since `earlier`, divided by `count`.
    pub(crate) fn since(self, earlier: Cpu, count: u64) -> Cpu {
        let each = |now: f64, before: f64| (now - before).max(0.0) / count.max(1) as f64;
        Cpu {
            generator: each(self.generator, earlier.generator),
            banyan: each(self.banyan, earlier.banyan),
            baseline: each(self.baseline, earlier.baseline),
            etcd: each(self.etcd, earlier.etcd),
            postgres: each(self.postgres, earlier.postgres),
            stolen: each(self.stolen, earlier.stolen),
        }
    }

    pub(crate) fn of(self, product: Product) -> f64 {
        match product {
            Product::Banyan => self.banyan,
            Product::Baseline => self.baseline,
            Product::Etcd => self.etcd,
            Product::Postgres => self.postgres,
        }
    }
}

/// Waits briefly for background work to end, so that one system's compaction or replay does not
/// slow the next system's run.
pub(crate) async fn wait_until_idle() {
    wait_until_idle_within(IDLE_TIMEOUT).await;
}

pub(crate) async fn wait_until_idle_within(timeout: Duration) {
    let started = Instant::now();
    while started.elapsed() < timeout {
        let before = Cpu::now();
        tokio::time::sleep(IDLE_INTERVAL).await;
        let used = Cpu::now().since(before, 1);
        let servers = used.banyan + used.baseline + used.etcd + used.postgres;
        if servers <= IDLE_SHARE * IDLE_INTERVAL.as_micros() as f64 {
            return;
        }
    }
}

/// Returns the microseconds that a running process has run, more precisely than [`Cpu`].
pub(crate) fn process_us(process: i32) -> Option<f64> {
    let clock = nix::time::clock_getcpuclockid(Pid::from_raw(process)).ok()?;
    Some(Duration::from(clock.now().ok()?).as_secs_f64() * 1e6)
}

/// Returns the microseconds that this program's children have run, of those it has waited for.
pub(crate) fn ended_children_us() -> nix::Result<f64> {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    Ok((usage.user_time() + usage.system_time()).num_microseconds() as f64)
}

/// Returns the microseconds that a process and its children have run.
pub(crate) fn with_children_us(process: i32) -> f64 {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let times = entries.filter_map(|entry| {
        // `/proc/self` and `/proc/thread-self` repeat a process.
        entry.file_name().to_str()?.parse::<u32>().ok()?;
        let stat = fs::read_to_string(entry.path().join("stat")).ok()?;
        let (id, it) = Process::parse(&stat)?;
        [id, it.parent]
            .contains(&process.cast_unsigned())
            .then_some(it.own_us + it.exited_children_us)
    });
    times.sum()
}

/// Returns the parent of a running process.
pub(crate) fn parent(process: i32) -> Option<i32> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    Process::parse(&stat)?.1.parent.try_into().ok()
}

struct Process<'a> {
    name: &'a str,
    parent: u32,
    own_us: f64,
    exited_children_us: f64,
}

impl<'a> Process<'a> {
    /// Parses `/proc/ID/stat`. Field numbers are those of proc(5).
    fn parse(stat: &'a str) -> Option<(u32, Self)> {
        let (id, rest) = stat.split_once(" (")?;
        let (name, rest) = rest.rsplit_once(") ")?;
        let field = |number: usize| rest.split(' ').nth(number - 3);
        let time = |number| Some(field(number)?.parse::<f64>().ok()? * TICK_US);
        let process = Process {
            name,
            parent: field(4)?.parse().ok()?,
            own_us: time(14)? + time(15)?,
            exited_children_us: time(16)? + time(17)?,
        };
        Some((id.parse().ok()?, process))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_our_own_servers_are_counted() {
        let stat =
            |id, name, parent| format!("{id} ({name}) S {parent} 0 0 0 -1 0 0 0 0 0 1 2 3 4 20");
        let stats = [
            stat(10, "a (b) c", 1),
            stat(11, "postgres", 10),
            stat(12, "postgres", 11),
            stat(13, "banyand", 10),
            stat(14, "etcd", 1),
            stat(16, "banyand", 10),
            "15 (truncated) S 10".to_owned(),
        ];
        let expected = Cpu {
            generator: 30.0,
            banyan: 100.0,
            baseline: 100.0,
            etcd: 0.0,
            postgres: 200.0,
            stolen: 0.0,
        };
        assert_eq!(
            Cpu::sum(10, &[16], &stats).since(Cpu::default(), 1000),
            expected
        );
    }
}
