//! Encrypted objects at a single location.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use object_store::path::Path;
use tokio::time::Instant;

use crate::error::SiteError;
use crate::name::parse_name;
use crate::site::Site;
use crate::{Error, Keys, Location, SiteConfig, s3};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_DELAYS: [Duration; 2] = [Duration::from_millis(100), Duration::from_secs(1)];

/// Like [`Objects`](crate::Objects), but with one copy, so an object may be overwritten.
pub struct Store {
    site: Arc<Site>,
    /// Empty or ending in `/`. It is not authenticated, so the objects can be moved together.
    prefix: String,
    keys: Keys,
}

impl Store {
    /// Configures a store below `prefix`, which may be empty. The location need not be reachable.
    pub fn open(location: Location, prefix: &str, keys: Keys) -> Result<Self, String> {
        Self::open_trusting(location, prefix, keys, None)
    }

    /// As [`Self::open`]. An S3 endpoint is verified against `ca_file`, if given.
    pub fn open_trusting(
        location: Location,
        prefix: &str,
        keys: Keys,
        ca_file: Option<&std::path::Path>,
    ) -> Result<Self, String> {
        let retries = match location {
            Location::S3 { .. } => s3::PATIENCE,
            Location::Directory(_) => Duration::ZERO,
        };
        let (site, is_patient) = (String::new(), true);
        let options = s3::Options {
            ca_file,
            is_patient,
        };
        let mut site = Site::open(&SiteConfig { site, location }, options)?;
        site.timeout = REQUEST_TIMEOUT + retries;
        Ok(Self::at(Arc::new(site), parse_prefix(prefix)?, keys))
    }

    pub(crate) const fn at(site: Arc<Site>, prefix: String, keys: Keys) -> Self {
        Self { site, prefix, keys }
    }

    /// Stores an object atomically and durably.
    pub async fn put(&self, name: &str, data: &[u8]) -> Result<(), Error> {
        let (path, object) = (self.path(name)?, self.encrypt(name, data)?);
        retry(|| self.site.put(&path, object.clone())).await
    }

    /// Like [`Store::put`], but adds no version of an object that a bucket already has. It still
    /// needs the right to write. Pass the same data, because some stores overwrite the object.
    pub async fn put_if_absent(&self, name: &str, data: &[u8]) -> Result<(), Error> {
        let (path, object) = (self.path(name)?, self.encrypt(name, data)?);
        retry(|| self.site.put_if_absent(&path, object.clone())).await
    }

    /// Whether the store is in an S3 bucket, which may keep versions and delete markers.
    #[must_use]
    pub fn is_bucket(&self) -> bool {
        self.site.is_bucket()
    }

    /// Returns an object's authenticated data.
    pub async fn get(&self, name: &str) -> Result<Vec<u8>, Error> {
        let path = self.path(name)?;
        retry(|| async { self.keys.decrypt(name, &self.site.get(&path).await?) }).await
    }

    /// Returns whether an object exists, without verifying it.
    pub async fn contains(&self, name: &str) -> Result<bool, Error> {
        let path = self.path(name)?;
        found(retry(|| self.site.head(&path)).await)
    }

    /// Returns the sorted full names of the objects at any depth below a directory.
    pub async fn list(&self, directory: &str) -> Result<Vec<String>, Error> {
        let objects = self.sizes(directory).await?;
        Ok(objects.into_iter().map(|(name, _)| name).collect())
    }

    /// Like [`Store::list`], with each object's stored size.
    pub async fn sizes(&self, directory: &str) -> Result<Vec<(String, u64)>, Error> {
        let path = self.path(directory)?;
        let found = retry(|| self.site.sizes(&path)).await?.into_iter();
        let mut objects =
            Vec::from_iter(found.filter_map(|(path, size)| Some((self.name(&path)?, size))));
        objects.sort_unstable();
        Ok(objects)
    }

    /// Returns the sorted full names of the directories directly below one. Some may be empty.
    pub async fn directories(&self, directory: &str) -> Result<Vec<String>, Error> {
        let path = self.path(directory)?;
        let found = retry(|| self.site.directories(&path)).await?;
        let mut names = Vec::from_iter(found.iter().filter_map(|it| self.name(it.as_ref())));
        names.sort_unstable();
        Ok(names)
    }

    /// Encrypts an object with the current key if one of `retired` encrypts it now, and returns
    /// whether it does. With `dry_run`, nothing is written.
    pub async fn rekey(&self, name: &str, retired: &Keys, dry_run: bool) -> Result<bool, Error> {
        let path = self.path(name)?;
        let read = || async {
            let object = self.site.get(&path).await?;
            retired
                .has_key_of(&object)
                .then(|| retired.decrypt(name, &object))
                .transpose()
        };
        match retry(read).await? {
            Some(data) if !dry_run => self.put(name, &data).await.map(|()| true),
            data => Ok(data.is_some()),
        }
    }

    /// The keys of this store.
    #[must_use]
    pub fn keys(&self) -> &Keys {
        &self.keys
    }

    /// Deletes an object if it exists.
    pub async fn delete(&self, name: &str) -> Result<(), Error> {
        let path = self.path(name)?;
        found(retry(|| self.site.delete(&path)).await).map(drop)
    }

    fn encrypt(&self, name: &str, data: &[u8]) -> Result<Bytes, Error> {
        self.keys
            .encrypt(name, data)
            .map_err(|_| Error::Unavailable {
                causes: "encryption failed".into(),
            })
    }

    fn name(&self, path: &str) -> Option<String> {
        let name = path.strip_prefix(&self.prefix)?;
        parse_name(name).is_ok().then(|| name.to_owned())
    }

    fn path(&self, name: &str) -> Result<Path, Error> {
        Ok(format!("{}{}", self.prefix, parse_name(name)?).into())
    }

    /// The directory or bucket of a store, with its prefix.
    #[must_use]
    pub fn location(&self) -> String {
        let location = format!("{}/{}", self.site.address, self.prefix);
        location.trim_end_matches('/').to_owned()
    }
}

/// Validates a store's prefix. The result is empty or ends in `/`.
pub fn parse_prefix(prefix: &str) -> Result<String, String> {
    match prefix.trim_end_matches('/') {
        "" => Ok(String::new()),
        prefix if parse_name(prefix).is_ok() => Ok(format!("{prefix}/")),
        _ => Err("a prefix consists of letters, digits, `-`, `_`, `.` and `/`".into()),
    }
}

fn found(result: Result<(), Error>) -> Result<bool, Error> {
    match result {
        Err(Error::NotFound) => Ok(false),
        result => result.map(|()| true),
    }
}

async fn retry<T, F: Future<Output = Result<T, SiteError>>>(
    request: impl Fn() -> F,
) -> Result<T, Error> {
    let (mut delays, began) = (RETRY_DELAYS.into_iter(), Instant::now());
    loop {
        let delay = match request().await {
            Ok(value) => return Ok(value),
            Err(SiteError::Missing) => return Err(Error::NotFound),
            Err(SiteError::Corrupt(cause)) => {
                return Err(Error::Corrupt {
                    causes: cause.into(),
                });
            }
            Err(error @ (SiteError::Unreachable(_) | SiteError::NoBucket)) => {
                let causes = error.to_string();
                // The S3 client has used up its own retries if it took this long.
                let delay = delays.next().filter(|_| began.elapsed() < s3::PATIENCE / 2);
                delay.ok_or(Error::Unavailable { causes })?
            }
        };
        tokio::time::sleep(delay).await;
    }
}
