//! Paces compaction so that it delays requests little (`docs/internals/storage.md#compaction`).
//!
//! RocksDB's rate limiter counts bytes per file write, so a compaction still holds a core for
//! milliseconds at a time. A compaction filter sees every key and can pause far more often.
//! Flushes do not pass through it.

use std::ffi::CStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use rocksdb::compaction_filter::{CompactionFilter, Decision};
use rocksdb::compaction_filter_factory::{CompactionFilterContext, CompactionFilterFactory};

const NAME: &CStr = c"banyan.pacing";
/// A paced compaction alternates between this much work and a pause.
const SLICE: Duration = Duration::from_micros(150);
const PAUSE: Duration = Duration::from_micros(400);
const KEYS_PER_CLOCK_READ: u64 = 16;
/// The command rate is measured over this time.
const WINDOW: Duration = Duration::from_millis(100);

/// Tells running compactions about the load.
#[derive(Clone)]
pub(crate) struct Pacing(Arc<Load>);

struct Load {
    quiet_rate: f64,
    commands: AtomicU64,
    allowed: AtomicBool,
}

impl Pacing {
    pub(crate) fn new(quiet_commands_per_second: u32) -> Self {
        Self(Arc::new(Load {
            quiet_rate: quiet_commands_per_second.into(),
            commands: AtomicU64::new(0),
            allowed: AtomicBool::new(false),
        }))
    }

    pub(crate) fn count(&self, commands: u64) {
        self.0.commands.fetch_add(commands, Relaxed);
    }

    /// Sets whether compactions may pause. They never do above the quiet command rate.
    pub(crate) fn allow(&self, allowed: bool) {
        self.0.allowed.store(allowed, Relaxed);
    }

    fn start(&self, now: Instant) -> Pacer {
        Pacer {
            load: Arc::clone(&self.0),
            keys: 0,
            resumed: now,
            window: (now, self.0.commands.load(Relaxed)),
            quiet: true,
        }
    }
}

impl CompactionFilterFactory for Pacing {
    type Filter = Pacer;

    fn create(&mut self, _: CompactionFilterContext) -> Pacer {
        self.start(Instant::now())
    }

    fn name(&self) -> &CStr {
        NAME
    }
}

/// The filter of one compaction. It keeps every key.
pub(crate) struct Pacer {
    load: Arc<Load>,
    keys: u64,
    resumed: Instant,
    /// The start of the current window, and the command count at that time.
    window: (Instant, u64),
    quiet: bool,
}

impl Pacer {
    /// None at full speed. Within a slice the pause is zero, which offers the core to a waiting
    /// thread: a write wakes many threads in turn, and each would wait for the rest of a slice.
    fn pause(&mut self, now: Instant) -> Option<Duration> {
        let (since, before) = self.window;
        if now - since >= WINDOW {
            let commands = self.load.commands.load(Relaxed);
            let rate = (commands - before) as f64 / (now - since).as_secs_f64();
            self.quiet = rate <= self.load.quiet_rate;
            self.window = (now, commands);
        }
        let pause = PAUSE * u32::from(now - self.resumed >= SLICE);
        (self.quiet && self.load.allowed.load(Relaxed)).then_some(pause)
    }
}

impl CompactionFilter for Pacer {
    fn filter(&mut self, _level: u32, _key: &[u8], _value: &[u8]) -> Decision {
        self.keys += 1;
        if self.keys.is_multiple_of(KEYS_PER_CLOCK_READ) {
            match self.pause(Instant::now()) {
                None => {}
                Some(Duration::ZERO) => std::thread::yield_now(),
                Some(pause) => {
                    std::thread::sleep(pause);
                    self.resumed = Instant::now();
                }
            }
        }
        Decision::Keep
    }

    fn name(&self) -> &CStr {
        NAME
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_compaction_pauses_after_its_slice_if_allowed() {
        let (pacing, start) = (Pacing::new(1_000), Instant::now());
        let mut pacer = pacing.start(start);
        assert_eq!(pacer.pause(start + SLICE), None);
        pacing.allow(true);
        assert_eq!(pacer.pause(start + SLICE / 2), Some(Duration::ZERO));
        assert_eq!(pacer.pause(start + SLICE), Some(PAUSE));
    }

    #[test]
    fn an_import_suspends_the_pauses_of_a_running_compaction() {
        let (pacing, start) = (Pacing::new(1_000), Instant::now());
        pacing.allow(true);
        let mut pacer = pacing.start(start);
        for (window, (commands, pauses)) in (1..).zip([(99, true), (101, false), (0, true)]) {
            pacing.count(commands);
            assert_eq!(pacer.pause(start + WINDOW * window).is_some(), pauses);
        }
    }
}
