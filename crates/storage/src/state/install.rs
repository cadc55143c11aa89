//! Installing a received checkpoint: a new generation, verified and synced, then one rename.
//!
//! | step | a crash after it leaves |
//! |---|---|
//! | `Verified`: files match the manifest and are synced | the old state; the received files wait for the next offer |
//! | `LogDurable`: everything queued for the log is synced | the same |
//! | `Moved`: the directory is a generation, unused | the old state; the new generation is removed at open |
//! | `Opened`: RocksDB has opened it and the position agrees | the same |
//! | `Switched`: `CURRENT` names it, durably | the new state; the old generation is removed at open |
//! | `Swapped`: readers get it | the same |

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::sync::Arc;

use banyan_encrypted_fs::lock_names;
use banyan_io::durable;

use super::checkpoint::{CheckpointManifest, ManifestError};
use super::core::Core;
use super::generation::{Generation, generation_directory, write_pointer};
use super::inbox::InboxHold;
use super::verify::{Apart, VerifyError, verify_file, verify_records};
use super::view::{Applied, ReadView};
use crate::fault::{Fault, FaultCell};
use crate::{files, identity};

/// Disk that a transfer leaves free, beside a twentieth of what it brings: the node writes its log and its state meanwhile.
const SPARE_BYTES: u64 = 64 << 20;

/// A received file is synced after this many bytes. A sync of the Raft log or the access journal
/// waits for whatever the disk is writing, so one large sync at the end would stall them.
const SYNC_BYTES: u64 = 1 << 20;

/// How far an installation has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum InstallStep {
    /// The files match the manifest and are synced.
    Verified,
    /// Everything queued for the log is synced.
    LogDurable,
    /// The directory has become an unused generation.
    Moved,
    /// RocksDB has opened it.
    Opened,
    /// The pointer names it, durably.
    Switched,
    /// Readers get it.
    Swapped,
}

/// Why a checkpoint was not installed.
#[derive(Debug, thiserror::Error)]
pub enum InstallError {
    /// What was received does not match its manifest, and was removed. Receive it again.
    #[error(transparent)]
    Verify(#[from] VerifyError),
    /// The checkpoint is older than the state.
    #[error("checkpoint at index {offered} is older than the state at index {applied}")]
    Older {
        /// Index of the checkpoint.
        offered: u64,
        /// Index of the state.
        applied: u64,
    },
    /// RocksDB cannot open it, or it holds another position than its manifest says. It was removed, and the old state stays.
    #[error("checkpoint cannot be used: {0}")]
    Unusable(String),
    /// Another one is being received, verified or installed: there is one at a time. Try again when it has ended.
    #[error("another checkpoint is being received or installed")]
    Busy,
    /// It does not fit on the disk. Nothing of it was received.
    #[error("the checkpoint needs {lacking} more bytes, but only {free} are free on the disk")]
    Space {
        /// Bytes that would have to be received.
        lacking: u64,
        /// Bytes that the disk has left.
        free: u64,
    },
    /// A file of the checkpoint could not be received.
    #[error("checkpoint file could not be received")]
    Receive(#[source] io::Error),
    /// The node must stop.
    #[error(transparent)]
    Fault(#[from] Fault),
}

impl From<ManifestError> for InstallError {
    fn from(error: ManifestError) -> Self {
        Self::Verify(error.into())
    }
}

/// A checkpoint that is being received into a directory of its own. What is there already stays when receiving begins again
/// with the same manifest, so that a broken transfer resumes, and another checkpoint takes over the tables that both have. It goes when the state has
/// come as far without it.
#[derive(Debug)]
pub struct Incoming {
    directory: PathBuf,
    manifest: CheckpointManifest,
    fault: FaultCell,
    apart: Apart,
    hold: InboxHold,
}

/// A checkpoint that was received whole, compared with its manifest and synced: what
/// [`StateStore::install`](super::StateStore::install) takes, so that its thread only switches.
#[derive(Debug)]
pub struct VerifiedCheckpoint {
    directory: PathBuf,
    manifest: CheckpointManifest,
    _hold: InboxHold,
}

impl VerifiedCheckpoint {
    /// What it holds.
    #[must_use]
    pub fn manifest(&self) -> &CheckpointManifest {
        &self.manifest
    }
}

impl Incoming {
    pub(super) fn begin(core: &Core, manifest: CheckpointManifest) -> Result<Self, InstallError> {
        manifest.check()?;
        let (format, max) = (manifest.format, core.options.feature_level_max);
        if format > max.storage_format() {
            return Err(InstallError::Unusable(format!(
                "it has format {format}, but node.feature_level_max is {max}; raise or remove it"
            )));
        }
        let name = blake3::hash(&manifest.encode()).to_hex();
        let mut own = core.checkpoints().clone();
        let is_damaged = core.fault.state_damage().is_some();
        own.retain(|checkpoint| !is_damaged && !checkpoint.is_spoiled());
        let (directory, hold) = core
            .inbox()
            .begin(name.get(..32).unwrap_or_default(), &manifest, &own)
            .map_err(InstallError::Receive)?
            .ok_or(InstallError::Busy)?;
        let incoming = Self {
            directory,
            manifest,
            fault: core.fault.clone(),
            apart: Apart::of(&core.options, &core.shared),
            hold,
        };
        incoming.find_room(core)?;
        Ok(incoming)
    }

    /// What other transfers have left stays while the disk has room for as much as this one's whole state beside what is lacking.
    fn find_room(&self, core: &Core) -> Result<(), InstallError> {
        let lacking = self.lacking()?;
        let needed = lacking.saturating_add(SPARE_BYTES + lacking / 20);
        if self.free()? < needed.saturating_add(self.manifest.bytes()) {
            let removed = core.inbox().remove_others(&self.directory);
            removed.map_err(InstallError::Receive)?;
        }
        let free = self.free()?;
        if lacking > 0 && needed > free {
            return Err(InstallError::Space { lacking, free });
        }
        Ok(())
    }

    /// Bytes that the disk has left for this program.
    fn free(&self) -> Result<u64, InstallError> {
        files::free(&self.directory).map_err(InstallError::Receive)
    }

    /// What is to be received.
    #[must_use]
    pub fn manifest(&self) -> &CheckpointManifest {
        &self.manifest
    }

    /// What is still needed: (number of the file in the manifest, offset from which on), in order. Blocks.
    ///
    /// # Errors
    /// [`InstallError::Receive`].
    pub fn needs(&self) -> Result<Vec<(usize, u64)>, InstallError> {
        let mut needs = Vec::new();
        for (number, file) in self.manifest.files.iter().enumerate() {
            let path = self.directory.join(&file.name);
            match self.apart.files.open(&path).and_then(|it| it.size()) {
                Ok(size) if size == file.size => {}
                Ok(size) if size < file.size => needs.push((number, size)),
                Err(error) if error.kind() == io::ErrorKind::NotFound => needs.push((number, 0)),
                Err(error) if error.raw_os_error().is_some() => {
                    return Err(InstallError::Receive(error));
                }
                // It is too long, or its header is unusable.
                _ => {
                    let _names = lock_names();
                    fs::remove_file(&path).map_err(InstallError::Receive)?;
                    needs.push((number, 0));
                }
            }
        }
        Ok(needs)
    }

    /// Bytes that are still needed. Blocks.
    ///
    /// # Errors
    /// [`InstallError::Receive`].
    pub fn lacking(&self) -> Result<u64, InstallError> {
        let needs = self.needs()?;
        let sizes = needs.iter().map(|(number, offset)| {
            let file = self.manifest.files.get(*number);
            file.map_or(0, |file| file.size.saturating_sub(*offset))
        });
        Ok(sizes.fold(0, u64::saturating_add))
    }

    /// Writes `data` at the end of file number `file`, which must be at `offset`. Blocks.
    ///
    /// # Errors
    /// [`InstallError::Receive`]: no such file, another offset, more bytes than the manifest says, or an error of the system.
    /// [`InstallError::Fault`] if a sync failed.
    pub fn write(&self, file: usize, offset: u64, data: &[u8]) -> Result<(), InstallError> {
        let refuse =
            |text: String| InstallError::Receive(io::Error::new(io::ErrorKind::InvalidInput, text));
        let Some(entry) = self.manifest.files.get(file) else {
            return Err(refuse(format!(
                "no file {file} among {}",
                self.manifest.files.len()
            )));
        };
        let end = offset.saturating_add(data.len() as u64);
        if end > entry.size {
            return Err(refuse(format!(
                "file {file} of {} bytes cannot take byte {end}",
                entry.size
            )));
        }
        // This refuses a link, which is also a table of this node's own state.
        let target = self
            .apart
            .files
            .append(&self.directory.join(&entry.name), offset, data);
        let target = target.map_err(InstallError::Receive)?;
        if self.apart.is_offline() {
            target
                .write_back(offset, data.len() as u64)
                .map_err(|error| self.unsynced(&error))?;
        } else if end == entry.size || end / SYNC_BYTES > offset / SYNC_BYTES {
            target.sync().map_err(|error| self.unsynced(&error))?;
        }
        Ok(())
    }

    /// A failed sync stops the node: a retry could report success for data that is lost.
    fn unsynced(&self, error: &io::Error) -> Fault {
        let cause = format!("sync of a received checkpoint: {error}");
        self.fault.set(Fault::new("state", cause))
    }

    /// Compares what was received with the manifest and checks its tables, so that damage is found before anyone relies on it, and makes it
    /// durable. Files that differ are removed: [`needs`](Self::needs) names them again when the same checkpoint is begun again. Reads and syncs everything; blocks, for as long as the disk takes, and so belongs on a thread that nobody waits for.
    ///
    /// # Errors
    /// [`InstallError::Verify`] for the first file that differs; [`InstallError::Receive`] if one could not be removed;
    /// [`InstallError::Fault`] if a sync failed: the node must stop.
    pub fn verified(self) -> Result<VerifiedCheckpoint, InstallError> {
        self.fault.check()?;
        let sound = self.remove_damaged()?;
        verify_records(&self.directory, &self.manifest, &self.apart, &sound)?;
        files::sync_all_in(&self.directory).map_err(|error| self.unsynced(&error))?;
        Ok(VerifiedCheckpoint {
            directory: self.directory,
            manifest: self.manifest,
            _hold: self.hold,
        })
    }

    /// Removes every file that differs from the manifest, and returns the first difference as the error. Left in place they would have their full
    /// length, would not be asked for again, and the same checkpoint would be refused for ever.
    /// Returns the names of the [sound](verify_file) tables.
    fn remove_damaged(&self) -> Result<BTreeSet<&str>, InstallError> {
        let (mut first, mut sound) = (None, BTreeSet::new());
        let files = &self.manifest.files;
        let checks = self.apart.map(files, |file| {
            verify_file(&self.apart.files, &self.directory, file)
        });
        for (file, check) in files.iter().zip(checks) {
            if let Ok(true) = check {
                sound.insert(file.name.as_str());
            }
            let Err(error) = check else {
                continue;
            };
            let path = self.directory.join(&file.name);
            let linked = fs::metadata(&path).is_ok_and(|found| found.nlink() > 1);
            if linked && !matches!(error, VerifyError::Io { .. }) {
                // It has rotted in the state, whose tables the next transfer therefore does not link.
                self.fault
                    .report_read(Fault::damage("state", error.to_string()));
            }
            tracing::warn!(%error, "removing a received file that does not match the manifest");
            let _names = lock_names();
            match fs::remove_file(&path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    return Err(InstallError::Receive(error));
                }
                _ => {}
            }
            if linked {
                // An unreadable sector, perhaps. What stands in its place, though empty, is not linked again but received.
                File::create(path).map_err(InstallError::Receive)?;
            }
            first.get_or_insert(error);
        }
        first.map_or(Ok(sound), |error| Err(error.into()))
    }
}

/// Installs what was received, verified and synced. Runs on the apply thread: nothing is applied meanwhile. Takes it by value, so that the
/// next one can be received as soon as whoever asked is answered; what is too old is removed by the upkeep thread.
pub(super) fn install(core: &Core, verified: VerifiedCheckpoint) -> Result<Applied, InstallError> {
    core.fault.check()?;
    let manifest = &verified.manifest;
    let root = &core.paths.state;
    let io_fault = |error: io::Error| {
        InstallError::Fault(
            core.fault
                .set(Fault::new("state", format!("install: {error}"))),
        )
    };
    let reached = |step: InstallStep| {
        if let Some(observe) = core.options.install_observer {
            observe(step);
        }
    };
    if let Some(applied) = core.applied()
        && applied.position.index > manifest.index
    {
        return Err(InstallError::Older {
            offered: manifest.index,
            applied: applied.position.index,
        });
    }
    reached(InstallStep::Verified);

    // The state must not get ahead of what this node has promised in its log.
    core.log.barrier().wait()?;
    reached(InstallStep::LogDurable);

    let number = core.current().number + 1;
    let target = generation_directory(root, number);
    files::remove_directory(&target).map_err(io_fault)?;
    files::rename(&verified.directory, &target).map_err(io_fault)?;
    durable::sync(&core.paths.incoming).map_err(io_fault)?;
    durable::sync(root).map_err(io_fault)?;
    reached(InstallStep::Moved);

    let (generation, applied, membership) = match open(core, number, manifest) {
        Ok(opened) => opened,
        Err(error) => {
            files::remove_directory(&target).map_err(io_fault)?;
            return Err(error);
        }
    };
    reached(InstallStep::Opened);

    // RocksDB syncs what it writes while opening; the names of those files are synced here.
    durable::sync(&target).map_err(io_fault)?;
    identity::raise_format(&core.paths.data, manifest.format).map_err(io_fault)?;
    write_pointer(root, number).map_err(io_fault)?;
    reached(InstallStep::Switched);

    core.replace(generation, applied, membership, &manifest.files);
    core.fault.clear_state_damage();
    reached(InstallStep::Swapped);
    Ok(applied)
}

fn open(
    core: &Core,
    number: u64,
    manifest: &CheckpointManifest,
) -> Result<(Arc<Generation>, Applied, Option<bytes::Bytes>), InstallError> {
    let generation = Generation::open(&core.paths.state, number, &core.options, &core.shared)
        .map_err(|error| InstallError::Unusable(error.to_string()))?;
    let generation = Arc::new(generation);
    let view = ReadView::of(Arc::clone(&generation))?;
    let (applied, membership) = view
        .applied()
        .and_then(|applied| Ok((applied, view.membership()?)))
        .map_err(|error| InstallError::Unusable(error.to_string()))?;
    match applied {
        Some(applied)
            if applied.position == manifest.position()
                && membership.as_deref().unwrap_or_default() == manifest.membership =>
        {
            Ok((generation, applied, membership))
        }
        _ => Err(InstallError::Unusable(format!(
            "its position is not the one of its manifest ({}, {})",
            manifest.term, manifest.index
        ))),
    }
}
