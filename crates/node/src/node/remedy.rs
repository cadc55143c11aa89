//! Recovers from a full disk or a damaged state without an operator (ADR 0071).
//!
//! A storage fault is sticky, so the process restarts itself. Before it opens its ports again, it
//! waits for space or refills its state. Meanwhile it is alive and not ready.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use banyan_consensus::Member;
use banyan_consensus::repair::{RefillError, refill};
use banyan_domain::NodeId;
use banyan_service::clock::{Clock as _, SystemClock};
use banyan_service::cluster::plan::member;
use banyan_service::jobs::{Job, Outcome, Placement};
use banyan_service::metrics::Metrics;
use banyan_storage::{OpenError, Setting, Stores, drill_full_until, needs_repair};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::assembly::STORES_CLOSE_MAX;
use super::error::StartError;
use super::listeners::{asynchronous, listen_error};
use super::monitor::Disk;
use super::opening::{identity, runtime, store_options};
use crate::certificates::Credentials;
use crate::config::NodeConfig;
use crate::edge::http::{self, HttpParts};
use crate::logging::chain;
use crate::readiness::Readiness;

const POLL: Duration = Duration::from_millis(100);
const RETRY: Duration = Duration::from_secs(1);
const LOG_INTERVAL: Duration = Duration::from_secs(60);
/// A process that fails at once restarts no more often than this.
const LIFE_MIN: Duration = Duration::from_secs(5);
/// The space that a start needs at least; it is limited to an eighth of the reserve.
const START_BYTES: u64 = 16 << 20;

/// The membership is part of the state, so a repair needs a copy of the voters outside it.
fn saved_voters(directory: &Path) -> Setting<Vec<Member>> {
    Setting::at(directory, "voters.json")
}

/// Keeps [`saved_voters`] equal to the membership.
pub(super) fn voters_job() -> Job {
    Job::new(
        "voters",
        Placement::EveryNode,
        Duration::from_secs(5),
        Vec::new,
        |saved, run| {
            let members = run.service.consensus.status().members.into_values();
            let voters = Vec::from_iter(members.filter(|it| it.votes).map(|it| it.member));
            let file = saved_voters(run.service.stores.directory());
            Box::pin(async move {
                if voters.is_empty() || voters == *saved {
                    return Ok(Outcome::Idle);
                }
                let write =
                    tokio::task::spawn_blocking(move || file.write(&voters).map(|()| voters));
                *saved = async { write.await? }.await.map_err(|it| it.to_string())?;
                Ok(Outcome::Done)
            })
        },
    )
    .first_after(Duration::ZERO)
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
        if curable {
            tracing::error!(cause, "the node cannot start");
        }
        curable
    }

    pub(crate) fn pause_before_restart(&self) {
        if !self.can_repair() {
            std::thread::sleep(LIFE_MIN.saturating_sub(self.began.elapsed()));
        }
    }

    /// Waits for disk space and repairs the state, as needed. Returns false if a stop was asked
    /// for first. Blocks.
    pub(crate) fn prepare(&self, stop_asked: &dyn Fn() -> bool) -> Result<bool, StartError> {
        if self.is_full() {
            tracing::error!("the disk is full: this node resumes when there is space");
            let wait = async {
                while self.is_full() {
                    sleep(POLL).await;
                }
                Ok(())
            };
            if !self.not_ready("the disk is full", stop_asked, wait)? {
                return Ok(false);
            }
        }
        if self.can_repair() {
            return self.not_ready("the state is being repaired", stop_asked, self.repair());
        }
        Ok(true)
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

    /// The other voters, those at this node's site first.
    fn donors(&self) -> Vec<Member> {
        let (topology, own) = (self.config.topology(), member(self.config.node()));
        let known = saved_voters(self.config.data_dir())
            .read()
            .unwrap_or_default();
        let is_sole_voter = matches!(&known[..], [only] if only.node == own.node);
        let mut donors = known;
        // The file finds voters that have moved or joined since this node last ran.
        for planned in topology.voters().map(member).filter(|_| !is_sole_voter) {
            if !donors.contains(&planned) {
                donors.push(planned);
            }
        }
        donors.retain(|it| it.node != own.node);
        donors.sort_by_key(|it| (it.site != own.site, std::cmp::Reverse(it.node)));
        donors
    }

    async fn repair(&self) -> Result<(), StartError> {
        let (config, now) = (&self.config, SystemClock.now_ms());
        let tls = Credentials::at_start(config, now / 1_000)?
            .files
            .peer_tls()?;
        let (path, options) = (config.data_dir(), store_options(config));
        let stores = Stores::open_for_repair(path, &identity(config), &options, now)?;
        tracing::warn!("the damaged state was set aside; refilling it from another voter");
        let own = (
            config.topology().cluster(),
            NodeId(config.node().id().get()),
        );
        let mut logged = None;
        let position = 'refilled: loop {
            let mut causes = Vec::new();
            for donor in self.donors() {
                match refill(&stores, own, tls.clone(), &donor).await {
                    Ok(position) => break 'refilled position,
                    Err(RefillError::TakenOut) => {
                        stores.refuse_from_now_on();
                        return Err(OpenError::TakenOut { path: path.into() }.into());
                    }
                    Err(error) => causes.push(format!("{}: {error}", donor.name)),
                }
                stores.fault().check().map_err(OpenError::from)?;
            }
            if logged.is_none_or(|at: Instant| at.elapsed() >= LOG_INTERVAL) {
                logged = Some(Instant::now());
                tracing::error!(
                    causes = causes.join("; "),
                    "no voter can refill the state yet"
                );
            }
            sleep(RETRY).await;
        };
        tracing::info!(index = position.index, "the state was repaired");
        let closed = stores.closed();
        drop(stores);
        // The connection to the donor holds the stores until its task has run.
        let _ = tokio::task::spawn_blocking(move || closed.wait(STORES_CLOSE_MAX)).await;
        Ok(())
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
