//! Node-local values that are kept as JSON files in the data directory.

use std::marker::PhantomData;
use std::path::PathBuf;
use std::{fs, io};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{Stores, files};

/// One value. It has its default until it is written.
#[derive(Debug)]
pub struct Setting<T>(PathBuf, PhantomData<T>);

impl<T: Default + Serialize + DeserializeOwned> Setting<T> {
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
        files::write_atomically(&self.0, &serde_json::to_vec(value)?)
    }
}

impl Stores {
    /// The Unix time in milliseconds of the restore that this data descends from; 0 if none.
    #[must_use]
    pub fn timeline(&self) -> Setting<i64> {
        Setting(self.directory.join("timeline.json"), PhantomData)
    }

    /// The repository that an operator last told this node to archive to.
    #[must_use]
    pub fn backup_target<T>(&self) -> Setting<T> {
        Setting(self.directory.join("backup-target.json"), PhantomData)
    }
}
