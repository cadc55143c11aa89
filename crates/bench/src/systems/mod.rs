//! The systems that are measured: how each is started, and the calls that the load generator makes to it.

pub(crate) mod banyan;
pub(crate) mod delayed;
pub(crate) mod etcd;
pub(crate) mod etcd_messages;
pub(crate) mod postgres;

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::persons::{Persons, Registration};

/// Pause of a client between two tries of a write while a leader is gone.
pub(crate) const RETRY_PAUSE: std::time::Duration = std::time::Duration::from_millis(5);

/// The directory in which `make bench-tools` installs etcd and PostgreSQL.
fn tools() -> std::io::Result<PathBuf> {
    #[expect(
        clippy::disallowed_methods,
        reason = "the Makefile says where its tools are"
    )]
    let tools = std::env::var_os("BANYAN_TOOLS").unwrap_or_else(|| "target/tools".into());
    std::path::absolute(tools)
}

/// Persons to register at one system: each is handed out once.
#[derive(Clone)]
pub(crate) struct Source {
    persons: Arc<Persons>,
    next: Arc<AtomicU64>,
}

impl Source {
    pub(crate) fn new(persons: Arc<Persons>) -> Source {
        Source::after(persons, 0)
    }

    /// Without the first persons, who are in.
    pub(crate) fn after(persons: Arc<Persons>, count: u64) -> Source {
        let next = Arc::new(AtomicU64::new(count));
        Source { persons, next }
    }

    pub(crate) fn next(&self) -> Registration {
        self.persons
            .registration(self.next.fetch_add(1, Ordering::Relaxed))
    }
}

/// The numbers that reads are drawn from, evenly and from a seed.
#[derive(Clone)]
pub(crate) struct Pins {
    pins: Arc<Vec<String>>,
    // One generator for all callers would be waited for.
    random: Arc<Vec<Mutex<ChaCha8Rng>>>,
}

impl Pins {
    pub(crate) fn of(pins: Vec<String>) -> Pins {
        let random = (0..64).map(|stream| {
            let mut random = ChaCha8Rng::seed_from_u64(1);
            random.set_stream(stream);
            Mutex::new(random)
        });
        Pins {
            pins: Arc::new(pins),
            random: Arc::new(random.collect()),
        }
    }

    pub(crate) fn draw(&self, slot: usize) -> String {
        let random = &self.random[slot % self.random.len()];
        let mut random = random.lock().unwrap_or_else(PoisonError::into_inner);
        self.pins[random.random_range(0..self.pins.len())].clone()
    }
}
