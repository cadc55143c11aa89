//! Node-local values that are kept as JSON files in the data directory.

use std::marker::PhantomData;
use std::path::{Path, PathBuf};
use std::{fs, io};

use banyan_io::durable;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::Stores;

/// One value. It has its default until it is written.
#[derive(Debug)]
pub struct Setting<T>(PathBuf, PhantomData<T>);

impl<T: Default + Serialize + DeserializeOwned> Setting<T> {
    /// The value in a file of a data directory, which need not be open.
    #[must_use]
    pub fn at(directory: &Path, file: &str) -> Self {
        Self(directory.join(file), PhantomData)
    }

    /// Reads the value. Blocks.
    ///
    /// # Errors
    /// The file cannot be read or parsed.
    pub fn read(&self) -> io::Result<T> {
        match fs::read(&self.0).and_then(|json| Ok(serde_json::from_slice(&json)?)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
            Err(error) => Err(io::Error::other(format!("{}: {error}", self.0.display()))),
            value => value,
        }
    }

    /// Replaces the value atomically and durably. Blocks.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn write(&self, value: &T) -> io::Result<()> {
        durable::replace(&self.0, &serde_json::to_vec(value)?)
    }
}

/// The timeline of a test restore. It is below every other, so its nodes can stop no other node.
pub const TEST_TIMELINE: i64 = -1;

/// The timeline of a data directory, which need not be open.
#[must_use]
pub fn timeline_of(directory: &Path) -> Setting<i64> {
    Setting::at(directory, "timeline.json")
}

/// The Unix time in milliseconds until which a drill keeps the disk full.
#[must_use]
pub fn drill_full_until(directory: &Path) -> Setting<i64> {
    Setting::at(directory, "drill-full-until.json")
}

/// The file in which a node keeps the revocations that it enforces. A restore leaves it in place.
pub(crate) const REVOCATIONS: &str = "revocations.json";
/// The file with the voters' public keys for outbox files. A restore leaves it in place too.
pub(crate) const OUTBOX_KEYS: &str = "outbox-keys.json";

impl Stores {
    /// The keys to which this node encrypts an exported outbox, by voter.
    #[must_use]
    pub fn outbox_keys<T>(&self) -> Setting<T> {
        Setting(self.directory.join(OUTBOX_KEYS), PhantomData)
    }

    /// The revocations that this node has learned, which its state may not have yet.
    #[must_use]
    pub fn revocations<T>(&self) -> Setting<T> {
        Setting(self.directory.join(REVOCATIONS), PhantomData)
    }

    /// The data directory.
    #[must_use]
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// The Unix time in milliseconds of the restore that this data descends from; 0 if none.
    #[must_use]
    pub fn timeline(&self) -> Setting<i64> {
        timeline_of(&self.directory)
    }

    /// Whether this data descends from a test restore. Blocks.
    #[must_use]
    pub fn is_test_copy(&self) -> bool {
        self.timeline().read().is_ok_and(|it| it == TEST_TIMELINE)
    }

    /// The repository that an operator last told this node to archive to.
    #[must_use]
    pub fn backup_target<T>(&self) -> Setting<T> {
        Setting(self.directory.join("backup-target.json"), PhantomData)
    }

    /// The URL at which this node last found a backup repository.
    #[must_use]
    pub fn repository_seen(&self) -> Setting<String> {
        Setting(self.directory.join("backup-seen.json"), PhantomData)
    }

    /// What a restore has left for the running node to read from the repository.
    #[must_use]
    pub fn access_restore<T>(&self) -> Setting<T> {
        Setting(self.directory.join("access-restore.json"), PhantomData)
    }

    /// The log index at which the replicas differed without a clear majority; 0 if they agree.
    #[must_use]
    pub fn replicas_differ(&self) -> Setting<u64> {
        Setting(self.directory.join("replicas-differ.json"), PhantomData)
    }
}
