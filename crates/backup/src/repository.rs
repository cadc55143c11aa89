//! A backup repository: object access, the format marker and locks.

use std::path::Path;

use banyan_consensus::{Clock as _, SystemClock};
use banyan_objects::{Error, Keys, Location, Store};
use banyan_wire::v1::BackupTarget;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::error::{BackupError, Result, damaged, local};
use crate::settings::locate;

/// Requests in flight. With the chunk size, this bounds memory.
pub(crate) const CONCURRENCY: usize = 4;
const MARKER: &str = "repository";
const FORMAT: u32 = 1;
/// A lock of this age was left by a process that died.
const LOCK_EXPIRY_MS: i64 = 7 * 24 * 3_600_000;

/// The backups and archives of one cluster.
pub struct Repository {
    pub(crate) target: BackupTarget,
    store: Store,
}

#[derive(Serialize, Deserialize)]
struct Marker {
    format: u32,
    cluster: String,
}

impl Repository {
    /// Loads the keys and credentials. The repository need not exist.
    pub fn open(target: BackupTarget, key_file: &Path) -> Result<Self> {
        let keys = Keys::load(key_file).map_err(|error| BackupError::Invalid(error.to_string()))?;
        let (location, prefix) = locate(&target)?;
        let store = Store::open(location, prefix, keys).map_err(BackupError::Invalid)?;
        Ok(Self { target, store })
    }

    /// Creates the repository unless it exists.
    pub(crate) async fn initialise(&self, cluster: &str) -> Result<()> {
        let url = &self.target.url;
        if let (Location::Directory(path), _) = locate(&self.target)? {
            std::fs::create_dir_all(&path)
                .and_then(|()| std::fs::File::open(path.join(".."))?.sync_all())
                .map_err(|error| BackupError::Invalid(format!("cannot create {url}: {error}")))?;
        }
        if self.contains(MARKER).await? {
            return self.check(Some(cluster)).await;
        }
        // Pruning would delete other people's files here. A missing bucket fails the write below.
        for directory in ["backups", "chunks", "log"] {
            if self
                .names(directory)
                .await
                .is_ok_and(|names| !names.is_empty())
            {
                let cause = format!("{url} is not a backup repository, but contains {directory}/");
                return Err(BackupError::Invalid(cause));
            }
        }
        self.put_json(
            MARKER,
            &Marker {
                format: FORMAT,
                cluster: cluster.into(),
            },
        )
        .await
    }

    /// Checks that the repository exists. This needs no key.
    pub(crate) async fn check_exists(&self) -> Result<()> {
        let absent = matches!(locate(&self.target)?.0, Location::Directory(path) if matches!(path.try_exists(), Ok(false)));
        if absent || !self.contains(MARKER).await? {
            let cause = format!("no backup repository at {}", self.target.url);
            return Err(BackupError::NotFound(cause));
        }
        Ok(())
    }

    /// Checks the key, the format and, if given, the cluster's name.
    pub(crate) async fn check(&self, expected: Option<&str>) -> Result<()> {
        self.check_exists().await?;
        let Marker { format, cluster } = self.get_json(MARKER).await?;
        let cause = match expected {
            _ if format != FORMAT => format!("has format {format}; this release reads {FORMAT}"),
            Some(name) if name != cluster => format!("belongs to cluster {cluster}, not {name}"),
            _ => return Ok(()),
        };
        Err(BackupError::Invalid(format!("{} {cause}", self.target.url)))
    }

    /// Runs `work` under a lock of kind `own`, unless one of kind `other` exists. Both sides write
    /// before they look, so they never both proceed.
    pub(crate) async fn locked<T>(
        &self,
        own: &str,
        other: &str,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let now = SystemClock.now().get();
        let lock = format!("locks/{own}/{}.{now}", std::process::id());
        self.put(&lock, &[]).await?;
        let guarded = async {
            for name in self.names(&format!("locks/{other}")).await? {
                let time = name.rsplit('.').next().and_then(|time| time.parse().ok());
                if time.is_some_and(|time: i64| time > now - LOCK_EXPIRY_MS) {
                    return Err(BackupError::Unavailable(format!(
                        "`backup {other}` is running; if it was killed, delete {}/{name}",
                        self.target.url
                    )));
                }
            }
            work.await
        };
        let result = guarded.await;
        let released = self.delete(&lock).await;
        result.and_then(|value| released.map(|()| value))
    }

    pub(crate) async fn get(&self, name: &str) -> Result<Vec<u8>> {
        self.explain(name, self.store.get(name).await)
    }

    pub(crate) async fn put(&self, name: &str, data: &[u8]) -> Result<()> {
        self.explain(name, self.store.put(name, data).await)
    }

    pub(crate) async fn contains(&self, name: &str) -> Result<bool> {
        self.explain(name, self.store.contains(name).await)
    }

    pub(crate) async fn names(&self, directory: &str) -> Result<Vec<String>> {
        self.explain(directory, self.store.list(directory).await)
    }

    pub(crate) async fn delete(&self, name: &str) -> Result<()> {
        self.explain(name, self.store.delete(name).await)
    }

    pub(crate) async fn get_json<T: DeserializeOwned>(&self, name: &str) -> Result<T> {
        serde_json::from_slice(&self.get(name).await?).map_err(|error| damaged(name, error))
    }

    pub(crate) async fn put_json(&self, name: &str, value: &impl Serialize) -> Result<()> {
        self.put(name, &serde_json::to_vec(value).map_err(local)?)
            .await
    }

    fn explain<T>(&self, name: &str, result: std::result::Result<T, Error>) -> Result<T> {
        result.map_err(|error| match error {
            Error::Unavailable { causes } => BackupError::Unavailable(format!(
                "cannot access {}/{name}: {causes}",
                self.target.url
            )),
            Error::Corrupt { causes } if causes == "unknown key" => BackupError::Damaged(format!(
                "wrong key: {}/{name} is encrypted with a key that is not in the key file",
                self.target.url
            )),
            Error::Corrupt { causes } => damaged(name, causes),
            error => damaged(name, error),
        })
    }
}
