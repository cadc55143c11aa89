//! Starts and stops the service and its background rebuild.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use banyan_abis_client::{Ids, Kind};
use banyan_objects::Keys;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

use crate::database::Database;
use crate::error::Failure;
use crate::listener::{Port, accept};
use crate::matcher::Matcher;
use crate::monitor::Metrics;
use crate::tls::Tls;
use crate::{Config, StartError};

/// Requests that may wait for a worker.
const QUEUE_MAX: usize = 32;
const REBUILD_RETRY_DELAY: Duration = Duration::from_secs(1);

/// A running service. Dropping it starts a shutdown without waiting for it.
#[derive(Debug)]
pub struct Server {
    address: SocketAddr,
    tasks: TaskTracker,
    stop: DropGuard,
}

pub(crate) struct Shared {
    pub(crate) database: Database,
    pub(crate) tls: Tls,
    pub(crate) metrics: Metrics,
    pub(crate) requests: Arc<Semaphore>,
    pub(crate) workers: Arc<Semaphore>,
    /// Searches queue apart, so that enrolments and verifications do not wait for them.
    pub(crate) searches: Arc<Semaphore>,
    pub(crate) searchers: Arc<Semaphore>,
    pub(crate) stop: CancellationToken,
    tasks: TaskTracker,
}

impl Server {
    /// Checks the certificates, keys and models. Returns the version of the face models, if any.
    pub fn check(config: &Config) -> Result<Option<String>, StartError> {
        let (_, _, matcher) = load(config)?;
        Ok(matcher.algorithm(Kind::Face).map(String::from))
    }

    /// Loads all templates, which blocks the calling thread, and starts to serve.
    pub async fn start(config: Config) -> Result<Self, StartError> {
        let shared = Shared::open(&config)?;
        let (listener, address) = bind(config.listen).await?;
        let tasks = shared.tasks.clone();
        if let Some(address) = config.monitor_listen {
            let (listener, address) = bind(address).await?;
            tracing::info!(%address, "serving health checks and metrics");
            tasks.spawn(accept(shared.clone(), listener, Port::Monitor));
        }
        tasks.spawn(accept(shared.clone(), listener, Port::Osia));

        let index = shared.database.index();
        let to_rebuild = Vec::from_iter(index.outdated.union(&index.old_key).cloned());
        for share in to_rebuild.chunks(to_rebuild.len() / config.workers() + 1) {
            tasks.spawn(rebuild(shared.clone(), share.into()));
        }
        let face_matching = shared
            .database
            .matcher
            .algorithm(Kind::Face)
            .unwrap_or("off");
        let (encounters, to_rebuild) = (index.entries.len(), to_rebuild.len());
        tracing::info!(%address, encounters, to_rebuild, face_matching, "serving OSIA");
        Ok(Self {
            address,
            tasks,
            stop: shared.stop.clone().drop_guard(),
        })
    }

    /// The URL for clients.
    pub fn url(&self) -> String {
        format!("https://{}", self.address)
    }

    /// Finishes running requests and releases the data directory.
    pub async fn stop(self) {
        drop(self.stop);
        self.tasks.close();
        self.tasks.wait().await;
    }
}

impl Shared {
    fn open(config: &Config) -> Result<Arc<Self>, StartError> {
        let (tls, keys, matcher) = load(config)?;
        let database =
            Database::open(config, keys, matcher).map_err(|source| StartError::Data {
                path: config.data_dir.clone(),
                source,
            })?;
        Ok(Arc::new(Self {
            database,
            tls,
            metrics: Metrics::default(),
            requests: Semaphore::new(config.workers() + QUEUE_MAX).into(),
            workers: Semaphore::new(config.workers()).into(),
            searches: Semaphore::new(config.workers() + QUEUE_MAX).into(),
            searchers: Semaphore::new(config.workers()).into(),
            stop: CancellationToken::new(),
            tasks: TaskTracker::new(),
        }))
    }

    /// Runs blocking work, for which a shutdown waits.
    pub(crate) async fn blocking<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> Result<T, Failure> + Send + 'static,
    ) -> Result<T, Failure> {
        let shared = self.clone();
        self.tasks
            .spawn_blocking(move || work(&shared))
            .await
            .map_err(|_| Failure::internal("the handler panicked"))?
    }
}

#[expect(clippy::disallowed_methods, reason = "runs before serving")]
fn load(config: &Config) -> Result<(Tls, Keys, Matcher), StartError> {
    let tls = Tls {
        directory: config.tls_dir.clone(),
        cluster: config.cluster.clone(),
    };
    tls.load()?;
    Ok((tls, Keys::load(&config.key_file)?, Matcher::load(config)?))
}

async fn bind(address: SocketAddr) -> Result<(TcpListener, SocketAddr), StartError> {
    let failed = |source| StartError::Listen { address, source };
    let listener = TcpListener::bind(address).await.map_err(failed)?;
    let bound = listener.local_addr().map_err(failed)?;
    Ok((listener, bound))
}

/// Rebuilds each encounter, retrying until it is current, damaged or deleted.
async fn rebuild(shared: Arc<Shared>, mut queue: Vec<Ids>) {
    while !shared.stop.is_cancelled()
        && let Some(ids) = queue.pop()
    {
        let (worker, next) = (shared.workers.acquire().await, ids.clone());
        let result = shared
            .blocking(move |shared| shared.database.rebuild(&next))
            .await;
        drop(worker);
        if result.is_err_and(|it| it.status.is_server_error()) {
            queue.insert(0, ids);
            shared
                .stop
                .run_until_cancelled(tokio::time::sleep(REBUILD_RETRY_DELAY))
                .await;
        }
    }
}
