//! A backup repository: object access and the format marker.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use banyan_io::blocking::Resource;
use banyan_objects::{Error, Keys, Location, Store, UNKNOWN_KEY};
use banyan_wire::v1::BackupTarget;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::error::{BackupError, Result, damaged, local, or_damage, unavailable};
use crate::settings::{is_private_tmp, locate};

/// Requests in flight. With the chunk size, this bounds memory.
pub(crate) const CONCURRENCY: usize = 4;
pub(crate) const MARKER: &str = "repository";
pub(crate) const SPARE_MARKER: &str = "spares/repository";
pub(crate) const DAMAGED: &str = "damaged";
const DIRECTORY_TIMEOUT: Duration = Duration::from_secs(30);
const FORMAT: u32 = 1;
const WRONG_KEY: &str = "wrong key";

/// The backups and archives of one cluster. Clones share their locks.
#[derive(Clone)]
pub struct Repository {
    pub(crate) target: BackupTarget,
    pub(crate) store: Arc<Store>,
    /// The locks that this process holds.
    pub(crate) held: Arc<Mutex<BTreeSet<String>>>,
    /// If spare copies may be used, the damage that they have covered.
    recovered: Option<Arc<Mutex<BTreeSet<String>>>>,
    /// The user who owns the directory, if this process must therefore not write to it.
    other_owner: Option<u32>,
}

#[derive(Serialize, Deserialize)]
struct Marker {
    format: u32,
    cluster: String,
}

impl Repository {
    /// Loads the keys and credentials. The repository need not exist. Blocks.
    #[expect(clippy::disallowed_methods, reason = "banned in turn")]
    pub fn open(target: BackupTarget, key_file: &Path) -> Result<Self> {
        let keys = Keys::load(key_file).map_err(|error| BackupError::Invalid(error.to_string()))?;
        let (location, prefix) = locate(&target)?;
        let ca_file = (!target.ca_file.is_empty()).then_some(Path::new(&target.ca_file));
        let store =
            Store::open_trusting(location, prefix, keys, ca_file).map_err(BackupError::Invalid)?;
        Ok(Self {
            target,
            store: Arc::new(store),
            held: Arc::default(),
            recovered: None,
            other_owner: None,
        })
    }

    /// Refuses all writes to a directory of a user other than root, whose nodes could not read the
    /// files that root creates. Call it if the process runs as root. Blocks.
    #[expect(clippy::disallowed_methods, reason = "runs only in a command")]
    pub fn protect_from_root(&mut self) -> Result<()> {
        if let (Location::Directory(path), _) = locate(&self.target)? {
            // The directory itself may be a mount point with another owner. One that cannot be read
            // fails the command later.
            let entries = [MARKER, SPARE_MARKER, "backups"].map(|it| path.join(it).metadata());
            let mut owners = entries.iter().flatten().map(std::fs::Metadata::uid);
            self.other_owner = owners.find(|it| *it != 0);
        }
        Ok(())
    }

    pub(crate) fn check_owner(&self) -> Result<()> {
        self.other_owner.map_or(Ok(()), |owner| {
            Err(BackupError::Invalid(format!(
                "{} belongs to user {owner}; run the command as that user, not as root",
                self.target.url
            )))
        })
    }

    /// A handle that reads spare copies in place of damaged objects.
    pub(crate) fn with_spares(&self) -> Self {
        Self {
            recovered: Some(Arc::default()),
            ..self.clone()
        }
    }

    /// Notes damage that the caller can work around, or fails if spares may not be used.
    pub(crate) fn fall_back(&self, cause: String) -> Result<()> {
        let Some(recovered) = &self.recovered else {
            return Err(BackupError::Damaged(cause));
        };
        recovered
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(cause);
        Ok(())
    }

    pub(crate) fn recovered(&self) -> Vec<String> {
        let all = self.recovered.iter();
        all.flat_map(|it| it.lock().unwrap_or_else(PoisonError::into_inner).clone())
            .collect()
    }

    /// Creates the repository, which must not exist.
    pub(crate) async fn initialise(&self, cluster: &str) -> Result<()> {
        let url = &self.target.url;
        if let (Location::Directory(path), _) = locate(&self.target)? {
            if on_directory(&path, is_private_tmp).await? {
                let cause = format!("{url} would be deleted when the node stops (PrivateTmp)");
                return Err(BackupError::Invalid(cause));
            }
            #[expect(
                clippy::disallowed_methods,
                reason = "runs on the directory's `Resource`"
            )]
            let create = |path: &Path| {
                std::fs::create_dir_all(path)?;
                std::fs::File::open(path.join(".."))?.sync_all()
            };
            on_directory(&path, create)
                .await?
                .map_err(|error| BackupError::Invalid(format!("cannot create {url}: {error}")))?;
        }
        // Pruning would delete other people's files here.
        for directory in ["backups", "chunks", "log", "spares"] {
            let is_used = !self.names(directory).await?.is_empty();
            // Another node may be creating it.
            if is_used && !self.contains(MARKER).await? {
                let cause = format!("{url} is not a backup repository, but contains {directory}/");
                return Err(BackupError::Invalid(cause));
            }
        }
        self.write_marker(cluster, &[MARKER, SPARE_MARKER]).await
    }

    /// Checks the repository for a writer, and replaces a marker that is missing or damaged.
    pub(crate) async fn repair_marker(&self, cluster: &str) -> Result<()> {
        self.with_spares().check(Some(cluster)).await?;
        for name in [MARKER, SPARE_MARKER] {
            if self.needs_upload(name).await? {
                self.write_marker(cluster, &[name]).await?;
            }
        }
        Ok(())
    }

    async fn write_marker(&self, cluster: &str, names: &[&str]) -> Result<()> {
        let (format, cluster) = (FORMAT, cluster.to_owned());
        let marker = Marker { format, cluster };
        for name in names {
            self.put_json(name, &marker).await?;
        }
        Ok(())
    }

    /// Checks that the repository exists. A learner's key need not be able to read it.
    pub(crate) async fn check_exists(&self) -> Result<()> {
        #[expect(
            clippy::disallowed_methods,
            reason = "runs on the directory's `Resource`"
        )]
        let is_absent = |path: &Path| matches!(path.try_exists(), Ok(false));
        let absent = match locate(&self.target)?.0 {
            Location::Directory(path) => on_directory(&path, is_absent).await?,
            Location::S3 { .. } => false,
        };
        if absent
            || !(self.contains(MARKER).await?
                || self.contains(SPARE_MARKER).await?
                || self.has_readable_backup().await?)
        {
            let cause = format!("no backup repository at {}", self.target.url);
            return Err(BackupError::NotFound(cause));
        }
        Ok(())
    }

    /// Checks the key, the format and, if given, the cluster's name.
    pub(crate) async fn check(&self, expected: Option<&str>) -> Result<()> {
        self.check_exists().await?;
        let marker = match or_damage(self.get_json(MARKER).await)? {
            Ok(marker) => marker,
            Err(cause) => match or_damage(self.get_json(SPARE_MARKER).await)? {
                Ok(spare) => self.fall_back(cause).map(|()| spare)?,
                // Release 0.2 wrote no spare. A manifest proves the key.
                Err(_) if self.has_readable_backup().await? => return self.fall_back(cause),
                Err(_) => return Err(BackupError::Damaged(cause)),
            },
        };
        let Marker { format, cluster } = marker;
        let cause = match expected {
            _ if format != FORMAT => format!("has format {format}; this release reads {FORMAT}"),
            Some(name) if name != cluster => format!("belongs to cluster {cluster}, not {name}"),
            _ => return Ok(()),
        };
        Err(BackupError::Invalid(format!("{} {cause}", self.target.url)))
    }

    async fn has_readable_backup(&self) -> Result<bool> {
        match self.names("backups").await?.last() {
            Some(name) => Ok(or_damage(self.get(name).await)?.is_ok()),
            None => Ok(false),
        }
    }

    pub(crate) async fn get(&self, name: &str) -> Result<Vec<u8>> {
        self.explain(name, self.store.get(name).await)
    }

    /// Whether an object is missing or damaged. Fails for one under an unknown key, which must not
    /// be overwritten.
    pub(crate) async fn needs_upload(&self, name: &str) -> Result<bool> {
        match self.store.get(name).await {
            Err(Error::Corrupt { causes }) if causes != UNKNOWN_KEY => Ok(true),
            Err(Error::NotFound) => Ok(true),
            found => self.explain(name, found).map(|_| false),
        }
    }

    /// Has the next backup replace an object.
    pub(crate) async fn note_damage(&self, name: &str) -> Result<()> {
        self.put(&damage_note(name), name.as_bytes()).await
    }

    /// The objects that were found damaged, by the names of their notes.
    pub(crate) async fn noted_damage(&self) -> Result<BTreeMap<String, String>> {
        let mut noted = BTreeMap::new();
        for note in self.names(DAMAGED).await? {
            // A damaged note still reports damage, and the next verification names the object again.
            let name = or_damage(self.get(&note).await)?.unwrap_or_default();
            noted.insert(note, String::from_utf8_lossy(&name).into_owned());
        }
        Ok(noted)
    }

    pub(crate) async fn put(&self, name: &str, data: &[u8]) -> Result<()> {
        self.check_owner()?;
        self.explain(name, self.store.put(name, data).await)
    }

    pub(crate) async fn contains(&self, name: &str) -> Result<bool> {
        self.explain(name, self.store.contains(name).await)
    }

    pub(crate) async fn names(&self, directory: &str) -> Result<Vec<String>> {
        self.explain(directory, self.store.list(directory).await)
    }

    pub(crate) async fn sizes(&self, directory: &str) -> Result<Vec<(String, u64)>> {
        self.explain(directory, self.store.sizes(directory).await)
    }

    pub(crate) async fn directories(&self, directory: &str) -> Result<Vec<String>> {
        self.explain(directory, self.store.directories(directory).await)
    }

    pub(crate) async fn delete(&self, name: &str) -> Result<()> {
        self.explain(name, self.store.delete(name).await)
    }

    pub(crate) async fn get_json<T: DeserializeOwned>(&self, name: &str) -> Result<T> {
        serde_json::from_slice(&self.get(name).await?).map_err(|error| damaged(name, error))
    }

    /// `None` if the object does not exist.
    pub(crate) async fn find_json<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>> {
        match self.store.get(name).await {
            Err(Error::NotFound) => Ok(None),
            found => {
                serde_json::from_slice(&self.explain(name, found)?).map_err(|it| damaged(name, it))
            }
        }
    }

    pub(crate) async fn put_json(&self, name: &str, value: &impl Serialize) -> Result<()> {
        self.put(name, &serde_json::to_vec(value).map_err(local)?)
            .await
    }

    pub(crate) fn explain<T>(
        &self,
        name: &str,
        result: std::result::Result<T, Error>,
    ) -> Result<T> {
        result.map_err(|error| match error {
            Error::Unavailable { causes } => BackupError::Unavailable(format!(
                "cannot access {}/{name}: {causes}",
                self.target.url
            )),
            Error::Corrupt { causes } if causes == UNKNOWN_KEY => BackupError::Damaged(format!(
                "{WRONG_KEY}: {}/{name} is encrypted with a key that is not in the key file",
                self.target.url
            )),
            Error::Corrupt { causes } => damaged(name, causes),
            error => damaged(name, error),
        })
    }
}

async fn on_directory<T: Send + 'static>(path: &Path, work: fn(&Path) -> T) -> Result<T> {
    let (directory, path) = (Resource::directory(path), path.to_owned());
    let result = directory.run_within(DIRECTORY_TIMEOUT, move || work(&path));
    result.await.map_err(unavailable)
}

fn damage_note(name: &str) -> String {
    format!("{DAMAGED}/{}", blake3::hash(name.as_bytes()))
}

/// Whether damage means that the key file lacks a key.
pub(crate) fn is_wrong_key(cause: &str) -> bool {
    cause.starts_with(WRONG_KEY)
}
