//! Recovers from a full disk, a late key or a damaged state without an operator (ADR 0071).
//!
//! A storage fault is sticky, so the process restarts itself. Before it opens its ports again, it
//! waits for space and for its keys, and repairs its state. Meanwhile it is alive and not ready.

use std::sync::Arc;
use std::time::{Duration, Instant};

use banyan_consensus::{Member, StartError as ConsensusError};
use banyan_service::cluster::history::note_full_disk;
use banyan_service::cluster::metrics::Metrics;
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_storage::{
    Fault, FaultCell, OpenError, drill_full_until, is_encrypted, is_repair_deferred, needs_repair,
    replacement, resume_repair,
};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::error::StartError;
use super::listeners::{asynchronous, listen_error};
use super::monitor::Disk;
use super::opening::runtime;
use super::repair;
use crate::config::NodeConfig;
use crate::edge::http::{self, HttpParts};
use crate::logging::chain;
use crate::readiness::Readiness;

/// The [`Fault::store`] of the state.
const STATE: &str = "state";
const POLL: Duration = Duration::from_millis(100);
const RETRY: Duration = Duration::from_secs(1);
/// A process that fails at once restarts no more often than this.
const LIFE_MIN: Duration = Duration::from_secs(5);
/// The space that a start needs at least; it is limited to an eighth of the reserve.
const START_BYTES: u64 = 16 << 20;

/// A PKCS#11 module may not notice a new token until it is loaded again.
const KEY_WAIT: Duration = Duration::from_secs(30);

/// What follows [`Remedy::prepare`].
#[derive(PartialEq, Eq)]
pub(crate) enum Next {
    Start,
    Restart,
    Stop,
}

/// An error of the operating system that a restart may cure.
#[derive(Clone, Copy)]
enum SystemError {
    NoSpace,
    NoFile,
}

impl SystemError {
    /// RocksDB and OpenRaft pass on the system's errors only as text.
    fn is_in(self, cause: &str) -> bool {
        let signs: &[&str] = match self {
            Self::NoSpace => &["No space left on device", "quota exceeded"],
            Self::NoFile => &["No such file"],
        };
        signs.iter().any(|sign| cause.contains(sign))
    }
}

pub(crate) struct Remedy {
    config: NodeConfig,
    began: Instant,
    /// The end of the last full-disk drill before this process. Each drill records a new one.
    earlier_drill_ms: Option<i64>,
}

impl Remedy {
    pub(crate) fn of(config: &NodeConfig) -> Self {
        Self {
            config: config.clone(),
            began: Instant::now(),
            earlier_drill_ms: drill_end_ms(config),
        }
    }

    /// Whether a restart can cure what ended the node. `fault` is set if a store has failed.
    pub(crate) fn cures(&self, cause: &str, fault: Option<&Fault>) -> bool {
        let lacks_space = Self::is_lack_of_space(cause);
        if lacks_space && drill_end_ms(&self.config) != self.earlier_drill_ms {
            return self.drill_is_running();
        }
        let of_state = fault.filter(|it| it.store == STATE);
        // The next start finds out whether the state lacks the file.
        let lacks_file = of_state.is_some_and(|it| SystemError::NoFile.is_in(&it.cause));
        self.can_repair()
            || is_repair_deferred(self.config.data_dir()) && of_state.is_some()
            || lacks_space
            || lacks_file && !self.donors().is_empty()
    }

    pub(crate) fn is_lack_of_space(cause: &str) -> bool {
        SystemError::NoSpace.is_in(cause)
    }

    /// Whether a restart can cure the failure of a start. `faults` is empty unless the stores opened.
    pub(crate) fn cures_start(&self, error: &StartError, faults: &FaultCell) -> bool {
        match error {
            StartError::DataDirectory(OpenError::FoundDamaged { .. }) => return false,
            StartError::DataDirectory(OpenError::Key(error)) => {
                return Self::is_lack_of_space(&error.cause);
            }
            StartError::DataDirectory(error) if !self.donors().is_empty() => {
                error.mark_for_repair(self.config.data_dir());
            }
            StartError::DataDirectory(_) | StartError::Consensus(_) => {}
            _ => return false,
        }
        let cause = chain(error);
        let fault = match error {
            StartError::DataDirectory(OpenError::Damaged(fault)) => Some(fault.clone()),
            StartError::Consensus(ConsensusError::Recovery(_)) => fault_behind(faults, &cause),
            _ => None,
        };
        let curable = self.cures(&cause, fault.as_ref());
        if curable {
            self.note_failed_start(&cause);
        }
        curable
    }

    /// Records the end of a node that started on a damaged state and ran for `life`. The snapshot
    /// that is due at a start may fail just after it, and would do so at every restart.
    pub(crate) fn note_end_on_damage(&self, cause: &str, life: Duration) {
        if life < LIFE_MIN && !self.has_replacement() {
            self.note_failed_start(cause);
        }
    }

    fn note_failed_start(&self, cause: &str) {
        tracing::error!(cause, "the node cannot start");
        let directory = self.config.data_dir();
        if is_repair_deferred(directory) && !self.donors().is_empty() {
            // The next start then looks for a donor first.
            let _ = resume_repair(directory);
            if !Self::is_lack_of_space(cause) {
                let _ = repair::failed_start(directory).write(&Some(SystemClock.now_ms()));
            }
        }
    }

    fn has_replacement(&self) -> bool {
        let fetched = replacement(self.config.data_dir()).read();
        fetched.is_ok_and(|it| it.is_some())
    }

    pub(crate) fn pause_before_restart(&self) {
        if !self.has_replacement() {
            std::thread::sleep(LIFE_MIN.saturating_sub(self.began.elapsed()));
        }
    }

    /// Waits for disk space and keys, and repairs the state, as needed. Blocks.
    pub(crate) fn prepare(&self, stop_asked: &dyn Fn() -> bool) -> Result<Next, StartError> {
        if self.is_full() {
            tracing::error!("the disk is full: this node resumes when there is space");
            let wait = async {
                while self.is_full() {
                    sleep(POLL).await;
                }
                Ok(())
            };
            if !self.not_ready("the disk is full", stop_asked, wait)? {
                return Ok(Next::Stop);
            }
            note_full_disk(self.config.data_dir());
        }
        if let Some(cause) = self.late_key() {
            tracing::error!(cause, "a key is not available: this node starts when it is");
            let began = Instant::now();
            let wait = async {
                while self.late_key().is_some() && began.elapsed() < KEY_WAIT {
                    sleep(RETRY).await;
                }
                Ok(())
            };
            return Ok(
                match self.not_ready("a key is not available", stop_asked, wait)? {
                    true if began.elapsed() < KEY_WAIT => self.prepare(stop_asked)?,
                    true => Next::Restart,
                    false => Next::Stop,
                },
            );
        }
        let repair = repair::before_start(&self.config);
        if self.can_repair()
            && !self.not_ready("the state is being repaired", stop_asked, repair)?
        {
            return Ok(Next::Stop);
        }
        Ok(Next::Start)
    }

    fn is_full(&self) -> bool {
        let disk = Disk::of(&self.config).reclaim();
        disk.is_ok_and(|it| it.available_bytes < START_BYTES.min(it.reserve_bytes / 8))
            || self.drill_is_running()
    }

    fn drill_is_running(&self) -> bool {
        drill_end_ms(&self.config).is_some_and(|until| SystemClock.now_ms() < until)
    }

    fn can_repair(&self) -> bool {
        needs_repair(self.config.data_dir()) && !self.donors().is_empty()
    }

    fn donors(&self) -> Vec<Member> {
        repair::donors(&self.config)
    }

    /// Why a key that this node has used before cannot be reached now. A wrong key is not waited for.
    fn late_key(&self) -> Option<String> {
        let config = &self.config;
        let master = config.encryption.as_ref().map(|it| &it.master);
        let master = master.filter(|_| is_encrypted(config.data_dir()));
        let images = config.images.as_ref();
        #[expect(clippy::disallowed_methods, reason = "in the data directory")]
        let images = images.filter(|_| config.data_dir().join("log").exists());
        let absent = master.and_then(|it| it.current.absence());
        absent.or_else(|| crate::master_key::absence_of(&images?.key_file))
    }

    /// Runs `work` while the health listener gives `reason`. Returns false after a stop request.
    fn not_ready(
        &self,
        reason: &'static str,
        stop_asked: &dyn Fn() -> bool,
        work: impl Future<Output = Result<(), StartError>>,
    ) -> Result<bool, StartError> {
        let (node, address) = (self.config.node(), self.config.endpoints().health());
        let listener = std::net::TcpListener::bind(address)
            .map_err(|source| listen_error("health", &address.to_string(), source))?;
        let readiness = Readiness::default();
        readiness.set_probe(move || Err(reason));
        let parts = HttpParts {
            metrics: Arc::new(Metrics::new(
                self.config.topology().cluster(),
                node.name(),
                node.site(),
            )),
            refresh: Arc::new(|| {}),
            readiness: Arc::new(readiness),
            clock: Arc::new(SystemClock),
        };
        let runtime = runtime("remedy", 2)?;
        let result = runtime.block_on(async {
            let listener = asynchronous("health", listener)?;
            runtime.spawn(http::serve_plain(parts, listener, CancellationToken::new()));
            let stopped = async {
                while !stop_asked() {
                    sleep(POLL).await;
                }
            };
            tokio::select! {
                result = Box::pin(work) => result.map(|()| true),
                () = stopped => Ok(false),
            }
        });
        runtime.shutdown_timeout(RETRY);
        result
    }
}

/// The fault behind a storage failure of consensus. A failed read of a damaged state is not sticky,
/// so such a state is blamed unless a store has recorded a fault.
pub(super) fn fault_behind(faults: &FaultCell, cause: &str) -> Option<Fault> {
    let of_state = || faults.state_damage().map(|_| Fault::new(STATE, cause));
    faults.get().or_else(of_state)
}

fn drill_end_ms(config: &NodeConfig) -> Option<i64> {
    drill_full_until(config.data_dir()).read().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_failed_store_does_not_depend_on_the_message() {
        let faults = FaultCell::default();
        let blamed = |cause: &str| fault_behind(&faults, cause).map(|it| it.store);
        assert_eq!(blamed("state store has failed"), None);
        faults.report_read(Fault::damage(STATE, "wrong checksum"));
        assert_eq!(blamed("no snapshot"), Some(STATE));
        faults.set(Fault::new("log", "sync failed"));
        assert_eq!(blamed("state store has failed"), Some("log"));
    }
}
