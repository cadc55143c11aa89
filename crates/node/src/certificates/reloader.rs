//! Replaces a running node's certificates when their files change.
//!
//! New connections use the new set. An open connection ends only if the new set no longer trusts
//! the other side, so a renewal interrupts nothing.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use banyan_consensus::network::{PeerConfig, Reloadable};
use banyan_domain::NodeId;
use banyan_io::revocation::{CertificateId, CertificateIds};
use banyan_service::Service;
use banyan_service::cluster::jobs::{Job, Outcome, Placement};
use banyan_service::cluster::revocations::NodeCertificates;
use banyan_service::pipeline::clock::SharedClock;
use rustls::ServerConfig;

use super::{Credentials, PemFiles};
use crate::config::NodeConfig;
use crate::edge::authority::Authorities;
use crate::edge::tls::TlsError;
use crate::logging::chain;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Files that were refused are tried, and logged, again after this many polls.
const RETRY_POLLS: u64 = 60;

/// The certificates that a node currently uses.
pub struct Certificates {
    pub(super) config: NodeConfig,
    clock: SharedClock,
    active: Mutex<Credentials>,
    peer: Option<Reloadable<PeerConfig>>,
    pub(crate) grpc: Reloadable<ServerConfig>,
    pub(crate) http: Reloadable<ServerConfig>,
    pub(crate) authorities: Arc<Authorities>,
}

impl Certificates {
    pub(crate) fn new(
        active: Credentials,
        config: &NodeConfig,
        clock: &SharedClock,
        peer: Option<Reloadable<PeerConfig>>,
    ) -> Arc<Self> {
        let node = NodeId(config.node().id().get());
        Arc::new(Self {
            config: config.clone(),
            clock: Arc::clone(clock),
            peer,
            grpc: Arc::clone(&active.grpc).into(),
            http: Arc::clone(&active.http).into(),
            authorities: active.edge.authorities(config.topology().cluster(), node),
            active: Mutex::new(active),
        })
    }

    /// Returns the earliest expiry, in Unix seconds, in each loaded file: `peer`, `server`,
    /// `peer-ca`, `client-ca` and `operator-ca`.
    #[must_use]
    pub fn expiries(&self) -> Vec<(&'static str, i64)> {
        self.active().expiries()
    }

    /// Reloads the certificate directory and logs the result. Blocks.
    ///
    /// # Errors
    /// The files are unusable. The previous certificates stay in use, with the new revocation
    /// lists if those are valid.
    pub fn reload(&self) -> Result<(), TlsError> {
        self.load(&PemFiles::read(self.config.tls()))
    }

    /// The job that reloads changed files, and reports when the certificates in use expire.
    pub(crate) fn job(self: &Arc<Self>, service: &Service) -> Job {
        self.report_expiries(service);
        let this = Arc::clone(self);
        let init = move || (Arc::clone(&this), None);
        Job::new(
            "certificates",
            Placement::EveryNode,
            POLL_INTERVAL,
            init,
            |(this, seen), run| {
                let (polled, before) = (Arc::clone(this), seen.take());
                Box::pin(async move {
                    let directory = PemFiles::resource(this.config.tls());
                    let poll = directory.run(move || polled.poll(before));
                    let (files, polls) = seen.insert(poll.await.map_err(|it| it.to_string())?);
                    this.report_expiries(run.service);
                    if *polls > 0 && this.active().files != *files {
                        return Err("the files were refused; see `banyand config check`".to_owned());
                    }
                    Ok(Outcome::Done)
                })
            },
        )
    }

    pub(crate) fn report_expiries(&self, service: &Service) {
        for (name, not_after) in self.expiries() {
            service.set_certificate_expiry(name, not_after);
        }
    }

    /// Returns the files and the number of polls for which they have not changed. They are loaded
    /// only when seen twice, because a copy may be in progress.
    fn poll(&self, seen: Option<(PemFiles, u64)>) -> (PemFiles, u64) {
        let files = PemFiles::read(self.config.tls());
        let unchanged = match seen {
            Some((seen, polls)) if seen == files => polls + 1,
            _ => 0,
        };
        if unchanged % RETRY_POLLS == 1 && self.active().files != files {
            let _logged = self.load(&files);
        }
        (files, unchanged)
    }

    fn load(&self, files: &PemFiles) -> Result<(), TlsError> {
        let mut active = self.active();
        let now = self.clock.now_ms() / 1000;
        let replicated = Arc::clone(&active.replicated);
        let parse = |files| Credentials::refusing(files, &self.config, Arc::clone(&replicated));
        let checked = parse(files.clone())
            .and_then(|new| new.errors(now).into_iter().next().map_or(Ok(new), Err));
        let error = match checked {
            Ok(new) => {
                *active = self.install(new);
                tracing::info!("reloaded certificates and revocation lists");
                return Ok(());
            }
            Err(error) => error,
        };
        tracing::error!(error = chain(&error), "keeping the previous certificates");
        // A failed renewal must not delay a revocation, but an unmounted directory must not undo one.
        let fallback = active.files.with_crls_of(files);
        if fallback != active.files
            && fallback.crls().is_ok_and(|crls| !crls.is_empty())
            && let Ok(new) = parse(fallback)
        {
            *active = self.install(new);
            tracing::info!("reloaded revocation lists only");
        }
        Err(error)
    }

    fn install(&self, new: Credentials) -> Credentials {
        // First, so that a client of a new CA is recognised as soon as TLS lets it in.
        self.authorities
            .issuers
            .replace(Arc::clone(&new.edge.issuers));
        self.grpc.replace(Arc::clone(&new.grpc));
        self.http.replace(Arc::clone(&new.http));
        if let Some(peer) = &self.peer {
            peer.replace(Arc::clone(&new.peer));
        }
        new
    }

    pub(super) fn active(&self) -> MutexGuard<'_, Credentials> {
        self.active.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl NodeCertificates for Certificates {
    fn refuse(&self, revoked: CertificateIds) -> Result<(), String> {
        let mut active = self.active();
        let new = Credentials::refusing(active.files.clone(), &self.config, revoked);
        *active = self.install(new.map_err(|error| chain(&error))?);
        Ok(())
    }

    fn listed(&self) -> CertificateIds {
        Arc::clone(&self.active().listed)
    }

    fn own(&self) -> Option<CertificateId> {
        let files = &self.active().files;
        // These files were parsed when they were loaded.
        let chain = files.certificates(files.paths.peer_certificate()).ok()?;
        CertificateId::of(chain.first()?)
    }
}
