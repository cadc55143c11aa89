//! Recovers from a full disk, a late key or a damaged state without an operator (ADR 0071).
//!
//! A storage fault is sticky, so the process restarts itself. Before it opens its ports again, it
//! waits for space and for its keys, and repairs its state. Meanwhile it is alive and not ready.

use std::sync::Arc;
use std::time::{Duration, Instant};

use banyan_consensus::Member;
use banyan_service::clock::{Clock as _, SystemClock};
use banyan_service::metrics::Metrics;
use banyan_storage::internal::{is_encrypted, is_repair_deferred, replacement, resume_repair};
use banyan_storage::{OpenError, drill_full_until, needs_repair};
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

pub(crate) struct Remedy {
    config: NodeConfig,
    began: Instant,
}

impl Remedy {
    pub(crate) fn of(config: &NodeConfig) -> Self {
        Self {
            config: config.clone(),
            began: Instant::now(),
        }
    }

    /// Whether a restart can cure the fault that ended the node.
    pub(crate) fn cures(&self, cause: &str) -> bool {
        if cause.contains("a drill filled it") {
            return self.drill_is_running();
        }
        // The next start finds out whether the state lacks the file.
        let lacks_file = cause.contains("state store") && cause.contains("No such file");
        self.can_repair()
            || is_repair_deferred(self.config.data_dir()) && cause.contains("state store")
            || Self::is_lack_of_space(cause)
            || lacks_file && !self.donors().is_empty()
    }

    pub(crate) fn is_lack_of_space(cause: &str) -> bool {
        let signs = ["No space left on device", "quota exceeded"];
        signs.iter().any(|sign| cause.contains(sign))
    }

    /// Whether a restart can cure the failure of a start.
    pub(crate) fn cures_start(&self, error: &StartError) -> bool {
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
        let curable = self.cures(&cause);
        if curable && is_repair_deferred(self.config.data_dir()) && !self.donors().is_empty() {
            // The next start then looks for a donor first.
            let _ = resume_repair(self.config.data_dir());
        }
        if curable {
            tracing::error!(cause, "the node cannot start");
        }
        curable
    }

    pub(crate) fn pause_before_restart(&self) {
        let fetched = replacement(self.config.data_dir()).read();
        if !fetched.is_ok_and(|it| it.is_some()) {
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
        let until = drill_full_until(self.config.data_dir()).read();
        until.is_ok_and(|until| SystemClock.now_ms() < until)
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
