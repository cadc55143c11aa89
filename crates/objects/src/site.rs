//! Requests to one site, with a timeout and a record of recent failure.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures::TryStreamExt;
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt};
use tokio::time::{Instant, timeout};

use crate::directory::Directory;
use crate::error::SiteError;
use crate::{Location, SiteConfig, s3};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a site is tried last after it fails or hangs.
const DEMOTION: Duration = Duration::from_secs(10);

pub(crate) struct Site {
    pub(crate) name: String,
    /// The normalised location, used to detect sites that share storage.
    pub(crate) address: String,
    pub(crate) timeout: Duration,
    backend: Backend,
    demoted_at: Mutex<Option<Instant>>,
}

enum Backend {
    Directory(Directory),
    S3(Arc<dyn ObjectStore>),
}

impl Site {
    pub(crate) fn open(config: &SiteConfig) -> Result<Self, String> {
        let (address, backend) = match &config.location {
            Location::Directory(root) => {
                let root = std::path::absolute(root).map_err(|error| error.to_string())?;
                let resolved = root
                    .canonicalize()
                    .unwrap_or_else(|_| root.components().collect());
                (
                    resolved.display().to_string(),
                    Backend::Directory(Directory::new(root)),
                )
            }
            Location::S3 {
                endpoint,
                bucket,
                region,
                credentials_file,
            } => {
                let endpoint = s3::parse_endpoint(endpoint)?;
                let store = s3::open(&endpoint, bucket, region, credentials_file)?;
                let address = format!("{}/{bucket}", endpoint.as_str().trim_end_matches('/'));
                (address, Backend::S3(Arc::new(store)))
            }
        };
        Ok(Self {
            name: config.site.clone(),
            address,
            timeout: REQUEST_TIMEOUT,
            backend,
            demoted_at: Mutex::default(),
        })
    }

    pub(crate) fn demote(&self) {
        *self.demoted_at() = Some(Instant::now());
    }

    pub(crate) fn recent_demotion(&self) -> Option<Instant> {
        self.demoted_at().filter(|at| at.elapsed() < DEMOTION)
    }

    pub(crate) async fn put(&self, path: &Path, object: Bytes) -> Result<(), SiteError> {
        self.request(async {
            match &self.backend {
                Backend::Directory(directory) => directory.put(path.as_ref(), object).await,
                Backend::S3(store) => Ok(store.put(path, object.into()).await.map(drop)?),
            }
        })
        .await
    }

    pub(crate) async fn get(&self, path: &Path) -> Result<Bytes, SiteError> {
        self.with_store(|store| async move { store.get(path).await?.bytes().await })
            .await
    }

    pub(crate) async fn head(&self, path: &Path) -> Result<(), SiteError> {
        self.with_store(|store| async move { store.head(path).await.map(drop) })
            .await
    }

    pub(crate) async fn list(&self, prefix: &Path) -> Result<Vec<String>, SiteError> {
        let objects = self.request(self.sizes(prefix)).await?;
        Ok(objects.into_iter().map(|(name, _)| name).collect())
    }

    /// Lists names and sizes. The timeout applies to each page, so any number can be listed.
    pub(crate) async fn sizes(&self, prefix: &Path) -> Result<Vec<(String, u64)>, SiteError> {
        let listing = self.with_store(|store| async move { Ok(store.list(Some(prefix))) });
        let (mut listing, mut objects) = (listing.await?, Vec::new());
        while let Some(meta) = self
            .request(async { Ok(listing.try_next().await?) })
            .await?
        {
            objects.push((String::from(meta.location), meta.size));
        }
        if let Backend::Directory(directory) = &self.backend {
            self.request(async {
                directory.remove_abandoned(prefix.as_ref()).await;
                // A root that disappeared meanwhile must not look like an empty site.
                directory.store().await
            })
            .await?;
        }
        Ok(objects)
    }

    pub(crate) async fn directories(&self, prefix: &Path) -> Result<Vec<Path>, SiteError> {
        let listed =
            self.with_store(|store| async move { store.list_with_delimiter(Some(prefix)).await });
        Ok(listed.await?.common_prefixes)
    }

    pub(crate) async fn delete(&self, path: &Path) -> Result<(), SiteError> {
        self.with_store(|store| async move { store.delete(path).await })
            .await
    }

    async fn with_store<T, F: Future<Output = object_store::Result<T>>>(
        &self,
        operation: impl FnOnce(Arc<dyn ObjectStore>) -> F,
    ) -> Result<T, SiteError> {
        self.request(async {
            match &self.backend {
                Backend::S3(store) => Ok(operation(store.clone()).await?),
                Backend::Directory(directory) => {
                    let result = operation(Arc::new(directory.store().await?)).await;
                    // A root that disappeared meanwhile must not look like an empty site.
                    directory.store().await?;
                    Ok(result?)
                }
            }
        })
        .await
    }

    async fn request<T>(
        &self,
        request: impl Future<Output = Result<T, SiteError>>,
    ) -> Result<T, SiteError> {
        let result = timeout(self.timeout, request)
            .await
            .unwrap_or_else(|_| Err(SiteError::Unreachable("timed out".into())));
        if matches!(result, Err(SiteError::Unreachable(_))) {
            self.demote();
        }
        result
    }

    fn demoted_at(&self) -> MutexGuard<'_, Option<Instant>> {
        self.demoted_at
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}
