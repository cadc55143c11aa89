//! The sticky error of a data directory: after the first one, nothing works any more.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use banyan_domain::ViewFault;
use tokio::sync::watch;

use crate::damage;

/// This node must stop: a write, a sync or a stored record has failed.
///
/// Never retried. After a failed `fsync` the page cache may hold data as clean that never reached the disk, so that a
/// second try would report success for lost data (Rebello et al., "Can Applications Recover from fsync Failures?",
/// USENIX ATC 2020).
#[derive(Clone, Debug, thiserror::Error)]
#[error("{store} store has failed: {cause}")]
pub struct Fault {
    /// Which store: `log`, `state` or `journal`.
    pub store: &'static str,
    /// What was attempted and what came back. Holds no personal data.
    pub cause: Arc<str>,
    /// Stored content is not what was written: the data directory is refused from then on.
    pub damaged: bool,
}

impl Fault {
    /// A fault of `store` with its cause, in words.
    pub fn new(store: &'static str, cause: impl Into<Arc<str>>) -> Self {
        Self {
            store,
            cause: cause.into(),
            damaged: false,
        }
    }

    /// The same, for stored content that is not what was written.
    pub fn damage(store: &'static str, cause: impl Into<Arc<str>>) -> Self {
        Self {
            damaged: true,
            ..Self::new(store, cause)
        }
    }

    pub(crate) fn stopped(store: &'static str) -> Self {
        Self::new(store, "the store has been closed")
    }
}

impl Fault {
    /// What RocksDB says of an operation of `store` that has failed: content that fails its checksum is damage.
    pub(crate) fn of_rocksdb(store: &'static str, what: &str, error: &rocksdb::Error) -> Self {
        Self {
            damaged: error.kind() == rocksdb::ErrorKind::Corruption,
            ..Self::new(store, format!("{what}: {}", DatabaseError::from(error)))
        }
    }
}

/// What RocksDB says of an operation that has failed, up to where it names a key: a key of the state may be a person's number, and the words go
/// into logs.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct DatabaseError(String);

impl DatabaseError {
    pub(crate) fn of(words: &str) -> Self {
        let end = words.find("key").unwrap_or(words.len());
        Self(words[..end].trim_end().to_owned())
    }
}

impl From<&rocksdb::Error> for DatabaseError {
    fn from(error: &rocksdb::Error) -> Self {
        Self::of(error.as_ref())
    }
}

impl From<rocksdb::Error> for DatabaseError {
    fn from(error: rocksdb::Error) -> Self {
        Self::from(&error)
    }
}

impl From<ViewFault> for Fault {
    fn from(fault: ViewFault) -> Self {
        match &fault {
            ViewFault::Unreadable(_) => Self::new("state", fault.to_string()),
            ViewFault::Damaged(_) => Self::damage("state", fault.to_string()),
        }
    }
}

impl From<Fault> for io::Error {
    fn from(fault: Fault) -> Self {
        io::Error::other(fault)
    }
}

/// The first fault of a data directory, shared by its three stores: when one fails, all refuse.
#[derive(Clone, Debug, Default)]
pub struct FaultCell(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    first: OnceLock<Fault>,
    changed: watch::Sender<bool>,
    /// Where damage is written down.
    directory: Option<PathBuf>,
    /// Damage in the state that does not stop the node.
    unsound: Mutex<Option<String>>,
    /// The damage that the next entry has met.
    stalled: Mutex<Option<Fault>>,
}

impl Default for Inner {
    fn default() -> Self {
        Self {
            first: OnceLock::new(),
            changed: watch::Sender::new(false),
            directory: None,
            unsound: Mutex::default(),
            stalled: Mutex::default(),
        }
    }
}

impl FaultCell {
    pub(crate) fn of(directory: &Path) -> Self {
        Self(Arc::new(Inner {
            directory: Some(directory.to_owned()),
            unsound: Mutex::new(damage::unsound(directory)),
            ..Inner::default()
        }))
    }

    /// The first fault, if there has been one.
    #[must_use]
    pub fn get(&self) -> Option<Fault> {
        self.0.first.get().cloned()
    }

    /// Refuses if there has been a fault.
    ///
    /// # Errors
    /// The first fault.
    pub fn check(&self) -> Result<(), Fault> {
        match self.0.first.get() {
            None => Ok(()),
            Some(fault) => Err(fault.clone()),
        }
    }

    /// Resolves with the first fault; pends for ever if there is none.
    pub async fn occurred(&self) -> Fault {
        let mut changed = self.0.changed.subscribe();
        loop {
            if let Some(fault) = self.get() {
                return fault;
            }
            if changed.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Records `fault` unless an earlier one stands, and returns the one that stands. Damage is written down in any case.
    pub fn set(&self, fault: Fault) -> Fault {
        if let Some(directory) = self.0.directory.as_ref().filter(|_| fault.damaged) {
            damage::mark(directory, &fault);
        }
        let mut new = false;
        let standing = self
            .0
            .first
            .get_or_init(|| {
                new = true;
                fault
            })
            .clone();
        if new {
            tracing::error!(store = standing.store, cause = %standing.cause, "storage fault: this node must stop");
            self.0.changed.send_replace(true);
        }
        standing
    }

    /// The damage that keeps this node from applying entries. It can still serve reads and keep its
    /// log.
    #[must_use]
    pub fn apply_stall(&self) -> Option<Fault> {
        stalled(self).clone()
    }

    /// Records that the whole state has been read or replaced.
    pub fn clear_state_damage(&self) {
        // Only a restart resumes apply.
        if self.apply_stall().is_some() {
            return;
        }
        if let (Some(_), Some(directory)) = (unsound(self).take(), &self.0.directory) {
            damage::mark_unsound(directory, None);
        }
    }

    /// Records a fault that a read of the state has met, and returns it. Damage only marks the
    /// state for replacement, because the rest of it can still be read. Any other fault stops the
    /// node.
    pub fn report_read(&self, fault: Fault) -> Fault {
        // A state that is known to be damaged may also lack files.
        if !fault.damaged && self.state_damage().is_none() {
            return self.set(fault);
        }
        let mut unsound = unsound(self);
        if unsound.is_none() {
            tracing::error!(cause = %fault.cause, "the state is damaged; serving what is readable");
            *unsound = Some(fault.to_string());
            if let Some(directory) = &self.0.directory {
                damage::mark_unsound(directory, unsound.as_deref());
            }
        }
        fault
    }

    /// The damage that was found in the state, which is still in use.
    #[must_use]
    pub fn state_damage(&self) -> Option<String> {
        unsound(self).clone()
    }
}

fn unsound(cell: &FaultCell) -> MutexGuard<'_, Option<String>> {
    let unsound = cell.0.unsound.lock();
    unsound.unwrap_or_else(PoisonError::into_inner)
}

fn stalled(cell: &FaultCell) -> MutexGuard<'_, Option<Fault>> {
    let stalled = cell.0.stalled.lock();
    stalled.unwrap_or_else(PoisonError::into_inner)
}

/// As [`FaultCell::report_read`], for a read by apply. No entry is applied until the state is
/// replaced.
pub(crate) fn report_apply(cell: &FaultCell, fault: Fault) -> Fault {
    let fault = cell.report_read(fault);
    if cell.get().is_none() && stalled(cell).replace(fault.clone()).is_none() {
        tracing::error!(cause = %fault.cause, "no entry can be applied until the state is replaced");
    }
    fault
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_rocksdb_says_ends_before_the_first_key() {
        // RocksDB, db/version_builder.cc, of a file of the index of numbers.
        let words = "Corruption: force_consistency_checks(VersionBuilder): L1 has overlapping ranges: file #12 largest key: \
                     '20303031303930303030303031' seq:7, type:1 vs. file #13 smallest key: '20303031303930303030303030' seq:9, type:1";
        let said = DatabaseError::of(words).to_string();
        assert!(said.ends_with("file #12 largest"), "{said}");
        let plain = "IO error: No space left on device";
        assert_eq!(DatabaseError::of(plain).to_string(), plain);
    }
}
