//! The `[objectives]` section: how long a drill may pause the cluster, and how often it is due.

use std::collections::BTreeMap;
use std::time::Duration;

use toml::{Table, Value};

use crate::check::Faults;
use crate::model::Topology;

/// The scenarios that are due by default, from planned work to the worst loss.
pub const ROUTINE: [&str; 10] = [
    "leader-transfer",
    "rolling-restart",
    "slow-disk",
    "disk-stall",
    "disk-full",
    "node-down",
    "site-down",
    "site-silent",
    "province-cut-off",
    "partition",
];
/// The drills that need a scratch cluster. One is due only if it has its own `every_days`.
pub const OCCASIONAL: [&str; 4] = ["restore", "recover", "bit-rot", "rollback"];

const WRITE_PAUSE: &str = "write_pause_ms";
const READ_PAUSE: &str = "read_pause_ms";
const EVERY: &str = "every_days";
const EVERY_DAYS_DEFAULT: u64 = 90;
/// By default, writes may pause for this many elections and [`CLIENT_MARGIN`].
const ELECTIONS: u32 = 3;
/// For clients to give up on a silent node and to find the new leader.
const CLIENT_MARGIN: Duration = Duration::from_secs(2);
/// By default, current reads may pause for this much longer than writes.
const READ_MARGIN: Duration = Duration::from_secs(1);

/// The values that the file states, by their dotted keys below the section.
pub(crate) type Stated = BTreeMap<String, u64>;

/// What a drill of one scenario must achieve.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Objectives {
    /// The longest time without an acknowledged write.
    pub write_pause: Duration,
    /// The longest time in which a surviving node serves no linearizable read.
    pub read_pause: Duration,
    /// How long a pass is good for. `None`: the scenario is never due.
    pub every: Option<Duration>,
}

/// The names of all drills.
pub fn scenarios() -> impl Iterator<Item = &'static str> {
    ROUTINE.into_iter().chain(OCCASIONAL)
}

impl Topology {
    /// A scenario's own objectives, or else the common ones, or else the defaults.
    pub fn objectives(&self, scenario: &str) -> Objectives {
        let own = |key: &str| self.objectives.get(&format!("{scenario}.{key}")).copied();
        let stated = |key: &str| own(key).or_else(|| self.objectives.get(key).copied());
        let pause = |key| stated(key).map(Duration::from_millis);
        let write_pause =
            pause(WRITE_PAUSE).unwrap_or(self.timing.election_max * ELECTIONS + CLIENT_MARGIN);
        let days = match ROUTINE.contains(&scenario) {
            true => stated(EVERY).or(Some(EVERY_DAYS_DEFAULT)),
            false => own(EVERY),
        };
        Objectives {
            write_pause,
            read_pause: pause(READ_PAUSE).unwrap_or(write_pause + READ_MARGIN),
            every: days
                .filter(|it| *it > 0)
                .map(|it| Duration::from_hours(it * 24)),
        }
    }
}

/// Reads the section, and adds to `unknown` the keys that nothing knows.
pub(crate) fn check(section: Table, faults: &mut Faults, unknown: &mut Vec<String>) -> Stated {
    let mut entries = Vec::new();
    for (name, value) in section {
        match value {
            Value::Table(own) if scenarios().any(|it| it == name) => {
                let own = own.into_iter();
                entries.extend(own.map(|(key, value)| (format!("{name}.{key}"), key, value)));
            }
            value => entries.push((name.clone(), name, value)),
        }
    }
    let mut stated = Stated::new();
    for (path, key, value) in entries {
        let (min, max) = match key.as_str() {
            WRITE_PAUSE | READ_PAUSE => (1, 3_600_000),
            EVERY => (0, 3_650),
            _ => {
                unknown.push(format!("objectives.{path}"));
                continue;
            }
        };
        match value.as_integer().filter(|it| (min..=max).contains(it)) {
            Some(number) => drop(stated.insert(path, number.unsigned_abs())),
            None => {
                let rule = format!("must be a whole number from {min} to {max}");
                faults.add(format!("objectives.{path}"), value, rule);
            }
        }
    }
    stated
}
