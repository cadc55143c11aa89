//! The operations on objects, each spanning several sites.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use futures::future::BoxFuture;
use object_store::path::Path;

use crate::error::{SiteError, UNKNOWN_KEY};
use crate::failover::{Replies, gather};
use crate::name::parse_name;
use crate::site::Site;
use crate::{Error, Keys, OpenError, SiteConfig, Store, s3};

const COPIES: usize = 2;

/// A store that encrypts objects and keeps each at two or more sites.
///
/// A name has at most 255 bytes, in segments separated by `/`. A segment consists of ASCII letters,
/// digits, `-`, `_` and `.`, and does not start with `.`. Names are not encrypted. Do not use one
/// object's name as the directory of another.
///
/// Always store the same data under a given name. Copies have no version, so after an overwrite
/// with different data a read can return either value.
pub struct Objects {
    sites: Vec<Arc<Site>>,
    keys: Keys,
    fallback: OnceLock<Fallback>,
}

/// Returns an object's data from elsewhere.
pub type Fallback = Box<dyn Fn(&str) -> BoxFuture<'static, Option<Vec<u8>>> + Send + Sync>;

/// The result of [`Objects::list`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Listing {
    /// The full names of the objects found at any site.
    pub names: BTreeSet<String>,
    /// The sites that could not be listed.
    pub unreachable: Vec<String>,
}

impl Objects {
    /// Configures the sites, given in order of preference. They need not be reachable.
    pub fn open(configs: &[SiteConfig], keys: Keys) -> Result<Self, OpenError> {
        Self::open_trusting(configs, keys, &BTreeMap::new())
    }

    /// As [`Self::open`]. The sites named in `ca_files` trust those CAs instead of the system's.
    pub fn open_trusting(
        configs: &[SiteConfig],
        keys: Keys,
        ca_files: &BTreeMap<String, PathBuf>,
    ) -> Result<Self, OpenError> {
        if configs.len() < COPIES {
            return Err(OpenError::TooFewSites(configs.len()));
        }
        let mut sites: Vec<Arc<Site>> = Vec::new();
        for config in configs {
            let invalid = |cause| OpenError::Site {
                site: config.site.clone(),
                cause,
            };
            let options = s3::Options {
                ca_file: ca_files.get(&config.site).map(PathBuf::as_path),
                is_patient: false,
            };
            let site = Site::open(config, options).map_err(invalid)?;
            if sites.iter().any(|other| other.name == site.name) {
                return Err(invalid("the site is listed twice".into()));
            }
            if let Some(other) = sites.iter().find(|other| other.address == site.address) {
                return Err(invalid(format!("same location as site {}", other.name)));
            }
            sites.push(Arc::new(site));
        }
        Ok(Self {
            sites,
            keys,
            fallback: OnceLock::new(),
        })
    }

    /// Stores an object durably at two sites. A failed call can leave copies and is safe to retry.
    /// A copy under an unknown key is never overwritten.
    pub async fn put(&self, name: &str, data: &[u8]) -> Result<(), Error> {
        let path = parse_name(name)?;
        let object = self
            .keys
            .encrypt(name, data)
            .map_err(|_| Error::Unavailable {
                causes: "encryption failed".into(),
            })?;
        let sites = self.sites.iter().collect();
        self.write(sites, COPIES, &path, object).await
    }

    /// Returns the data of the first good copy.
    pub async fn get(&self, name: &str) -> Result<Vec<u8>, Error> {
        match self.read(&parse_name(name)?, 1).await.into_copy() {
            Ok((_, data)) => Ok(data),
            Err(error) => self.fall_back(name).await.ok_or(error),
        }
    }

    async fn fall_back(&self, name: &str) -> Option<Vec<u8>> {
        self.fallback.get()?(name).await
    }

    /// Returns whether two sites have the object, without verifying its contents. Fails if the
    /// answer depends on an unreachable site.
    pub async fn is_durable(&self, name: &str) -> Result<bool, Error> {
        let path = parse_name(name)?;
        let replies = gather(&self.sites, COPIES, |site| site.head(&path)).await;
        let found = replies.succeeded.len();
        if found < COPIES && found + replies.unreachable_count() >= COPIES {
            return Err(replies.unavailable());
        }
        Ok(found >= COPIES)
    }

    /// Returns whether two sites have a good copy. Fails if none has.
    pub async fn verify(&self, name: &str) -> Result<bool, Error> {
        let replies = self.read(&parse_name(name)?, COPIES).await;
        let intact = replies.succeeded.len() >= COPIES;
        replies.into_copy().map(|_| intact)
    }

    /// Ensures that two reachable sites have a good copy, and returns whether it wrote one. The
    /// object keeps its key.
    pub async fn repair(&self, name: &str) -> Result<bool, Error> {
        let path = parse_name(name)?;
        let replies = self.read(&path, COPIES).await;
        let lacking = COPIES - replies.succeeded.len();
        if lacking == 0 {
            return Ok(false);
        }
        let targets = self
            .sites
            .iter()
            .filter(|site| replies.failed.contains_key(site.name.as_str()))
            .collect();
        match replies.into_copy() {
            Ok((object, _)) => self.write(targets, lacking, &path, object).await?,
            Err(error) => {
                let data = self.fall_back(name).await.ok_or(error.clone())?;
                let stored = Box::pin(self.put(name, &data)).await;
                stored.map_err(|_| error)?;
            }
        }
        Ok(true)
    }

    /// Lists the objects at any depth below a directory-like prefix, which may be empty or end in
    /// `/`. The timeout applies to each page. Fails if no site answers.
    pub async fn list(&self, prefix: &str) -> Result<Listing, Error> {
        let prefix = match prefix {
            "" => Path::default(),
            _ => parse_name(prefix.strip_suffix('/').unwrap_or(prefix))?,
        };
        let replies = gather(&self.sites, self.sites.len(), |site| site.list(&prefix)).await;
        if replies.succeeded.is_empty() {
            return Err(replies.unavailable());
        }
        let names = replies.succeeded.into_values().flatten();
        Ok(Listing {
            names: names.filter(|name| parse_name(name).is_ok()).collect(),
            unreachable: replies.failed.into_keys().map(String::from).collect(),
        })
    }

    /// The full names of the directories directly below one, at any site. Some may be empty.
    /// Fails if no site answers. [`Self::list`] names the sites that do not.
    pub async fn directories(&self, parent: &str) -> Result<BTreeSet<String>, Error> {
        let path = parse_name(parent)?;
        let replies = gather(&self.sites, self.sites.len(), |site| {
            site.directories(&path)
        })
        .await;
        if replies.succeeded.is_empty() {
            return Err(replies.unavailable());
        }
        Ok(replies
            .succeeded
            .into_values()
            .flatten()
            .map(String::from)
            .collect())
    }

    /// Deletes the object, if present, and returns the sites that failed and may keep a copy.
    /// Returns an error if every site fails.
    pub async fn delete(&self, name: &str) -> Result<Vec<String>, Error> {
        let path = parse_name(name)?;
        let replies = gather(&self.sites, self.sites.len(), |site| site.delete(&path)).await;
        if replies.unreachable_count() == self.sites.len() {
            return Err(replies.unavailable());
        }
        let mut failed = replies.failed;
        failed.retain(|_, error| error.is_unreachable());
        Ok(failed.into_keys().map(String::from).collect())
    }

    async fn write(
        &self,
        sites: Vec<&Arc<Site>>,
        copies: usize,
        path: &Path,
        object: Bytes,
    ) -> Result<(), Error> {
        let object = &object;
        let replies = gather(sites, copies, |site| async move {
            let excluded = site.state().excluded.clone();
            if let Some(cause) = excluded {
                return Err(SiteError::Unreachable(cause));
            }
            let found = site.get(path).await;
            match found.and_then(|old| self.keys.decrypt(path.as_ref(), &old)) {
                Err(error @ (SiteError::Unreachable(_) | SiteError::Corrupt(UNKNOWN_KEY))) => {
                    Err(error)
                }
                _ => site.put(path, object.clone()).await,
            }
        })
        .await;
        if replies.succeeded.len() < copies {
            return Err(replies.unavailable());
        }
        Ok(())
    }

    /// Reads up to `copies` good copies, each as stored and as decrypted.
    async fn read(&self, path: &Path, copies: usize) -> Replies<'_, (Bytes, Vec<u8>)> {
        gather(&self.sites, copies, |site| async move {
            let object = site.get(path).await?;
            let data = self.keys.decrypt(path.as_ref(), &object)?;
            Ok((object, data))
        })
        .await
    }

    /// Stores no new copies at a site while a cause is given. Its copies can still be read.
    pub fn exclude(&self, site: &str, cause: Option<String>) {
        if let Some(site) = self.sites.iter().find(|it| it.name == site) {
            site.state().excluded = cause;
        }
    }

    /// The keys in use.
    #[must_use]
    pub const fn keys(&self) -> &Keys {
        &self.keys
    }

    /// Sets where reads and repairs find an object of which no site returns a good copy. Only
    /// the first call counts.
    pub fn set_fallback(&self, fallback: Fallback) {
        self.fallback.get_or_init(|| fallback);
    }

    /// Each site by itself, with its name, in order of preference.
    #[must_use]
    pub fn stores(&self) -> Vec<(String, Store)> {
        let store = |site| Store::at(Arc::clone(site), String::new(), self.keys.clone());
        let sites = self.sites.iter();
        sites.map(|site| (site.name.clone(), store(site))).collect()
    }
}

impl fmt::Debug for Objects {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sites: Vec<_> = self.sites.iter().map(|site| &site.name).collect();
        formatter.debug_tuple("Objects").field(&sites).finish()
    }
}
