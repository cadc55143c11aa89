//! Whether the node is alive, and whether it serves.
//!
//! Alive: no fault has stopped it. Ready: no health condition blocks readiness, and it is not stopping. Whether
//! a leader is reachable does not count: a province that is cut off still answers local reads, and says how old they are.
//! What else it can do at the moment is told apart ([`Serves`]).

use std::fmt;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// What a node that is ready does at the moment, beyond local reads, which it always answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Serves {
    /// One of leader, follower, candidate, learner, stopped.
    pub role: &'static str,
    /// Whether a leader that a majority follows has lately confirmed this node's state.
    pub linearizable_reads: bool,
    /// Whether this node is the leader and no health condition blocks writes.
    pub writes: bool,
}

/// What the node serves, or why it does not.
type Probe = Box<dyn Fn() -> Result<Serves, &'static str> + Send + Sync>;

/// Shared by the edges and the parts that know.
#[derive(Default)]
pub struct Readiness {
    probe: OnceLock<Probe>,
    stopping: AtomicBool,
    fault: OnceLock<&'static str>,
}

impl fmt::Debug for Readiness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Readiness").field(&self.ready()).finish()
    }
}

impl Readiness {
    /// `Err` with the reason once a fault has stopped the node.
    ///
    /// # Errors
    /// What kind of fault it was.
    pub fn alive(&self) -> Result<(), &'static str> {
        self.fault.get().map_or(Ok(()), |fault| Err(*fault))
    }

    /// What the node serves.
    ///
    /// # Errors
    /// Why it serves nothing.
    pub fn ready(&self) -> Result<Serves, &'static str> {
        self.alive()?;
        if self.stopping.load(Ordering::Acquire) {
            return Err("stopping");
        }
        let probe = self.probe.get().ok_or("starting")?;
        probe()
    }

    /// From now on `probe` says what the node serves, or why it does not; it is asked each time. The first one counts.
    pub fn set_probe(
        &self,
        probe: impl Fn() -> Result<Serves, &'static str> + Send + Sync + 'static,
    ) {
        let _ = self.probe.set(Box::new(probe));
    }

    /// The node begins to stop, for good.
    pub fn set_stopping(&self) {
        self.stopping.store(true, Ordering::Release);
    }

    /// A fault has stopped the node; the first one counts.
    pub fn set_fault(&self, kind: &'static str) {
        let _ = self.fault.set(kind);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stopping_node_never_becomes_ready_again() {
        let readiness = Readiness::default();
        assert_eq!(readiness.ready(), Err("starting"));
        let serves = Serves {
            role: "learner",
            linearizable_reads: true,
            writes: false,
        };
        readiness.set_probe(move || Ok(serves));
        assert_eq!(readiness.ready(), Ok(serves));
        readiness.set_stopping();
        assert_eq!(readiness.ready(), Err("stopping"));
        assert_eq!(readiness.alive(), Ok(()));
        readiness.set_fault("storage fault");
        assert_eq!(readiness.alive(), Err("storage fault"));
    }
}
