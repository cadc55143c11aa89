//! Requests to one site, with a timeout and a record of recent failure.
//!
//! A transfer may outlast the timeout as long as the site answers small requests. That works for
//! both backends, neither of which reports the progress of a write.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{FutureExt as _, TryStreamExt as _};
use object_store::path::Path;
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt, PutMode};
use tokio::time::{Instant, sleep, timeout};

use crate::directory::Directory;
use crate::error::SiteError;
use crate::{Location, SiteConfig, s3};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a site is tried last after it fails or hangs.
const DEMOTION: Duration = Duration::from_secs(10);
/// A site that answers, but moves fewer bytes per second than this, has stalled.
const RATE_MIN: u64 = 8_000;
/// With this much in transit, a slow reply says more about the line than about the site.
const LARGE_BYTES: u64 = 128 << 10;
const DIRECTORY_PAGE: usize = 1_024;

pub(crate) struct Site {
    pub(crate) name: String,
    /// The normalised location, used to detect sites that share storage.
    pub(crate) address: String,
    pub(crate) timeout: Duration,
    backend: Backend,
    state: Mutex<State>,
}

#[derive(Default)]
pub(crate) struct State {
    demoted_at: Option<Instant>,
    /// The size of the objects that are being sent or received.
    transit_bytes: u64,
    /// Why the site takes no new copies.
    pub(crate) excluded: Option<String>,
}

/// Counts an object as in transit until it is dropped.
struct InTransit<'a>(&'a Site, u64);

impl Drop for InTransit<'_> {
    fn drop(&mut self) {
        self.0.state().transit_bytes -= self.1;
    }
}

/// The rest of a listing.
struct Listing(BoxStream<'static, object_store::Result<ObjectMeta>>);

enum Backend {
    Directory(Directory),
    S3(Arc<dyn ObjectStore>),
}

impl Site {
    pub(crate) fn open(config: &SiteConfig, options: s3::Options<'_>) -> Result<Self, String> {
        let (address, backend) = match &config.location {
            Location::Directory(root) => {
                let root = std::path::absolute(root).map_err(|error| error.to_string())?;
                let directory = Directory::new(root);
                let address = directory.resolved().display().to_string();
                (address, Backend::Directory(directory))
            }
            Location::S3 {
                endpoint,
                bucket,
                region,
                credentials_file,
            } => {
                let endpoint = s3::parse_endpoint(endpoint)?;
                let store = s3::open(&endpoint, (bucket, region), credentials_file, options)?;
                let address = format!("{}/{bucket}", endpoint.as_str().trim_end_matches('/'));
                (address, Backend::S3(Arc::new(store)))
            }
        };
        Ok(Self {
            name: config.site.clone(),
            address,
            timeout: REQUEST_TIMEOUT,
            backend,
            state: Mutex::default(),
        })
    }

    pub(crate) fn demote(&self) {
        self.state().demoted_at = Some(Instant::now());
    }

    pub(crate) fn recent_demotion(&self) -> Option<Instant> {
        self.state().demoted_at.filter(|at| at.elapsed() < DEMOTION)
    }

    pub(crate) fn is_transferring(&self) -> bool {
        self.state().transit_bytes >= LARGE_BYTES
    }

    pub(crate) async fn put(&self, path: &Path, object: Bytes) -> Result<(), SiteError> {
        self.transfer(path, object.len() as u64, async {
            match &self.backend {
                Backend::Directory(directory) => directory.put(path.as_ref(), object).await,
                Backend::S3(store) => Ok(store.put(path, object.into()).await.map(drop)?),
            }
        })
        .await
    }

    /// A directory overwrites the object, and so does a server that ignores the condition.
    pub(crate) async fn put_if_absent(&self, path: &Path, object: Bytes) -> Result<(), SiteError> {
        let Backend::S3(store) = &self.backend else {
            return self.put(path, object).await;
        };
        self.request(async {
            match store
                .put_opts(path, object.into(), PutMode::Create.into())
                .await
            {
                Ok(_) | Err(object_store::Error::AlreadyExists { .. }) => Ok(()),
                Err(error) => Err(error.into()),
            }
        })
        .await
    }

    pub(crate) const fn is_bucket(&self) -> bool {
        matches!(self.backend, Backend::S3(_))
    }

    pub(crate) async fn get(&self, path: &Path) -> Result<Bytes, SiteError> {
        if let Backend::S3(store) = &self.backend {
            let found = self.request(async { Ok(store.get(path).await?) }).await?;
            let (size, read) = (found.meta.size, async { Ok(found.bytes().await?) });
            return self.transfer(path, size, read).await;
        }
        let (size, name) = (self.request(self.size(path)).await?, path.clone());
        let read = self.run(|store| async move { store.get(&name).await?.bytes().await });
        self.transfer(path, size, read).await
    }

    pub(crate) async fn head(&self, path: &Path) -> Result<(), SiteError> {
        self.request(self.size(path)).await.map(drop)
    }

    pub(crate) async fn list(&self, prefix: &Path) -> Result<Vec<String>, SiteError> {
        let objects = self.sizes(prefix).await?;
        Ok(objects.into_iter().map(|(name, _)| name).collect())
    }

    /// Lists names and sizes. The timeout applies to each page, so any number can be listed.
    pub(crate) async fn sizes(&self, prefix: &Path) -> Result<Vec<(String, u64)>, SiteError> {
        let page_max = match self.backend {
            Backend::Directory(_) => DIRECTORY_PAGE,
            // The client fetches its own pages.
            Backend::S3(_) => 1,
        };
        let (below, mut objects) = (prefix.clone(), Vec::new());
        let listing = self.with_store(|store| async move { Ok(Listing(store.list(Some(&below)))) });
        let mut rest = Some(listing.await?);
        while let Some(listing) = rest {
            let page = self.with_store(move |_| next_page(listing, page_max));
            let (page, more) = page.await?;
            objects.extend(page);
            rest = more;
        }
        if let Backend::Directory(directory) = &self.backend {
            let removal = directory.remove_abandoned(prefix.as_ref());
            self.request(removal.map(Ok)).await?;
        }
        Ok(objects)
    }

    pub(crate) async fn directories(&self, prefix: &Path) -> Result<Vec<Path>, SiteError> {
        let prefix = prefix.clone();
        let listed =
            self.with_store(|store| async move { store.list_with_delimiter(Some(&prefix)).await });
        Ok(listed.await?.common_prefixes)
    }

    pub(crate) async fn delete(&self, path: &Path) -> Result<(), SiteError> {
        let path = path.clone();
        self.with_store(|store| async move { store.delete(&path).await })
            .await
    }

    async fn size(&self, path: &Path) -> Result<u64, SiteError> {
        let path = path.clone();
        let found = self.run(|store| async move { store.head(&path).await });
        Ok(found.await?.size)
    }

    async fn with_store<T: Send + 'static, F: Future<Output = object_store::Result<T>>>(
        &self,
        operation: impl FnOnce(Arc<dyn ObjectStore>) -> F + Send + 'static,
    ) -> Result<T, SiteError> {
        self.request(self.run(operation)).await
    }

    async fn run<T: Send + 'static, F: Future<Output = object_store::Result<T>>>(
        &self,
        operation: impl FnOnce(Arc<dyn ObjectStore>) -> F + Send + 'static,
    ) -> Result<T, SiteError> {
        match &self.backend {
            Backend::S3(store) => Ok(operation(store.clone()).await?),
            Backend::Directory(directory) => directory.with_store(operation).await,
        }
    }

    async fn request<T>(
        &self,
        request: impl Future<Output = Result<T, SiteError>>,
    ) -> Result<T, SiteError> {
        self.until(sleep(self.timeout), request).await
    }

    async fn transfer<T>(
        &self,
        path: &Path,
        bytes: u64,
        request: impl Future<Output = Result<T, SiteError>>,
    ) -> Result<T, SiteError> {
        self.state().transit_bytes += bytes;
        let (_counted, began) = (InTransit(self, bytes), Instant::now());
        let stalled = async {
            let mut allowed = Duration::ZERO;
            loop {
                sleep(self.timeout).await;
                // Concurrent transfers share the line.
                allowed = allowed.max(Duration::from_secs(self.state().transit_bytes / RATE_MIN));
                if began.elapsed() >= allowed {
                    return;
                }
                if let Err(_) | Ok(Err(SiteError::Unreachable(_))) =
                    timeout(2 * self.timeout, self.size(path)).await
                {
                    return;
                }
            }
        };
        self.until(Box::pin(stalled), request).await
    }

    async fn until<T>(
        &self,
        stalled: impl Future<Output = ()>,
        request: impl Future<Output = Result<T, SiteError>>,
    ) -> Result<T, SiteError> {
        let result = tokio::select! {
            biased;
            result = request => result,
            () = stalled => Err(SiteError::Unreachable("timed out".into())),
        };
        if result.as_ref().is_err_and(SiteError::is_unreachable) {
            self.demote();
        }
        result
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns up to `count` names with their sizes, and the listing unless it has ended.
async fn next_page(
    mut listing: Listing,
    count: usize,
) -> object_store::Result<(Vec<(String, u64)>, Option<Listing>)> {
    let mut page = Vec::new();
    while page.len() < count {
        match listing.0.try_next().await? {
            Some(meta) => page.push((String::from(meta.location), meta.size)),
            None => return Ok((page, None)),
        }
    }
    Ok((page, Some(listing)))
}
