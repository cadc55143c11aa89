//! This machine's own wall clock in the course of a run.
//!
//! No fault of a run moves it, but whoever runs the machine may: the clock of a virtual machine that was halted is set when it goes on. All nodes see such
//! a step, and their stamps follow it. So it is read all the time, and a stamp is held against what it showed then.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use banyan_drill::load::history::History;
use tokio::task::JoinSet;

const READ_EVERY: Duration = Duration::from_millis(250);
/// A smaller difference between the two clocks from one reading to the next is not worth telling.
const STEP_MIN_MS: i64 = 500;

/// What the wall clock showed at a time on the clock of the run.
#[derive(Debug, Clone, Copy)]
struct Reading {
    at: Duration,
    wall_ms: i64,
    /// The latest time that it has shown so far. Stamps never go back, whatever it does.
    latest_ms: i64,
}

/// Readings in the order of their times.
#[derive(Debug, Default)]
pub(super) struct Readings {
    readings: Vec<Reading>,
    steps: Vec<String>,
}

impl Readings {
    fn add(&mut self, at: Duration, wall_ms: i64) {
        let mut latest_ms = wall_ms;
        if let Some(before) = self.readings.last() {
            let passed = at.saturating_sub(before.at).as_millis() as i64;
            // Where the clock would be now: it may have been set back a moment ago.
            let expected = before.wall_ms + passed;
            latest_ms = latest_ms.max(expected).max(before.latest_ms);
            let ahead = wall_ms - expected;
            if ahead.abs() >= STEP_MIN_MS {
                let second = at.as_secs();
                self.steps
                    .push(format!("{ahead} ms ahead, {second} s after the start"));
            }
        }
        self.readings.push(Reading {
            at,
            wall_ms,
            latest_ms,
        });
    }

    /// When and how far the clock was set, for people.
    pub(super) fn steps(&self) -> &[String] {
        &self.steps
    }

    /// The earliest and the latest stamp, in milliseconds since 1970, that this clock would give to something between two times of the run.
    pub(super) fn between(&self, from: Duration, until: Duration) -> (i64, i64) {
        let first = self.readings.partition_point(|reading| reading.at <= from);
        let last = self.readings.partition_point(|reading| reading.at < until);
        let around = self.readings.iter().take(last + 1);
        let around = around.skip(first.saturating_sub(1));
        let earliest = around.clone().map(|reading| reading.wall_ms).min();
        let latest = around.map(|reading| reading.latest_ms).max();
        (earliest.unwrap_or_default(), latest.unwrap_or_default())
    }
}

/// Reads the clock until it is ended.
pub(super) struct Wall {
    history: History,
    readings: Arc<Mutex<Readings>>,
    /// Ends with this.
    _reader: JoinSet<()>,
}

impl Wall {
    /// `history`: whose clock is that of the run.
    pub(super) fn watch(history: &History) -> Self {
        let mut reader = JoinSet::new();
        let wall = (history.clone(), Arc::<Mutex<Readings>>::default());
        let (history, readings) = wall.clone();
        read(&history, &readings);
        reader.spawn(async move {
            loop {
                tokio::time::sleep(READ_EVERY).await;
                read(&history, &readings);
            }
        });
        Self {
            history: wall.0,
            readings: wall.1,
            _reader: reader,
        }
    }

    /// Everything up to now.
    pub(super) fn end(self) -> Readings {
        read(&self.history, &self.readings);
        std::mem::take(&mut *self.readings.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

fn read(history: &History, readings: &Mutex<Readings>) {
    let mut readings = readings.lock().unwrap_or_else(PoisonError::into_inner);
    readings.add(history.now(), wall_ms());
}

/// Milliseconds since 1970.
#[expect(
    clippy::disallowed_methods,
    reason = "the stamps of the nodes are held against it"
)]
fn wall_ms() -> i64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    since
        .ok()
        .and_then(|since| i64::try_from(since.as_millis()).ok())
        .unwrap_or(0)
}

pub(super) mod scenarios {
    use super::*;

    /// A clock read each second: `steps` are the seconds that it is ahead of the run's clock.
    pub(in crate::process) fn readings(steps: &[i64]) -> Readings {
        let mut readings = Readings::default();
        for (second, ahead) in (0..).zip(steps) {
            readings.add(Duration::from_secs(second), (second as i64 + ahead) * 1000);
        }
        readings
    }

    pub fn a_stamp_is_held_against_what_the_clock_showed_around_it() {
        let between = |readings: &Readings, from, until| {
            readings.between(Duration::from_millis(from), Duration::from_millis(until))
        };
        let right = readings(&[0; 6]);
        assert_eq!(between(&right, 1_500, 2_500), (1_000, 3_000));
        assert_eq!(between(&right, 2_000, 2_000), (2_000, 2_000));
        assert_eq!(
            between(&right, 4_500, 9_000),
            (4_000, 5_000),
            "no later one"
        );
        // Set 25 s ahead after the second second.
        let ahead = readings(&[0, 0, 0, 25, 25, 25]);
        assert_eq!(between(&ahead, 1_500, 1_800), (1_000, 2_000));
        assert_eq!(between(&ahead, 1_500, 2_500), (1_000, 28_000));
        assert_eq!(between(&ahead, 3_500, 3_800), (28_000, 29_000));
        // Set back: stamps stay where they were until the clock is there again.
        let back = readings(&[25, 25, 0, 0, 0]);
        assert_eq!(between(&back, 2_500, 3_500), (2_000, 27_000));
        assert_eq!(back.steps(), ["-25000 ms ahead, 2 s after the start"]);
    }
}
