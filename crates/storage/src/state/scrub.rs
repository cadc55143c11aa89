//! Scrubs the state through a checkpoint, whose tables are links to the state's own.

use std::collections::BTreeSet;
use std::io;

use banyan_domain::ViewFault;
use nix::errno::Errno;

use super::checkpoint::{Checkpoint, CheckpointFile};
use super::digest;
use super::span::SPAN_BYTES;
use super::verify::{VerifyError, verify_digest, verify_file, verify_records};
use crate::fault::Fault;
use crate::files;
use crate::scrub::{Pace, ScrubError};

impl Checkpoint {
    /// Compares the files with the manifest, then reads every record. The second pass finds damage
    /// that was there before the manifest was written, and checks its digest. Blocks.
    ///
    /// # Errors
    /// [`ScrubError`].
    pub fn scrub(&self, pace: &mut Pace) -> Result<(), ScrubError> {
        for file in &self.manifest().files {
            self.scrub_file(file, pace)?;
        }
        let mut cancelled = None;
        let read = self.apart().read(self.directory(), |view| {
            digest::hash_paced(view.reader(), SPAN_BYTES, |bytes| {
                pace.spend(bytes)
                    .map_err(|error| ViewFault::Unreadable(cancelled.insert(error).to_string()))
            })
        });
        let found = read.map_err(|error| cancelled.unwrap_or_else(|| Fault::from(error).into()))?;
        verify_digest(self.manifest(), found).map_err(|error| error.into_fault().into())
    }

    fn scrub_file(&self, file: &CheckpointFile, pace: &mut Pace) -> Result<(), ScrubError> {
        let failed = |error: io::Error| Fault {
            damaged: matches!(
                error.kind(),
                io::ErrorKind::NotFound | io::ErrorKind::InvalidData
            ) || error.raw_os_error() == Some(Errno::EIO as i32),
            ..Fault::new("state", format!("{} cannot be read: {error}", file.name))
        };
        let source = self.apart().files.open(&self.directory().join(&file.name));
        let mut cancelled = None;
        let failed = |error| self.blame(&file.name, failed(error));
        let hash = files::hash(&source.map_err(failed)?, |count| {
            let spent = pace.spend(count);
            spent.map_err(|error| io::Error::other(cancelled.insert(error).to_string()))
        });
        if hash.map_err(|error| cancelled.unwrap_or_else(|| failed(error).into()))? != file.blake3 {
            let cause = format!("{} does not match its checksum", file.name);
            return Err(self.blame(&file.name, Fault::damage("state", cause)).into());
        }
        Ok(())
    }

    /// Checks the files of a checkpoint whose hashes are not `known`, and the records in them.
    /// Damage marks the state for replacement. Blocks.
    ///
    /// # Errors
    /// The damage, or the failure to read.
    pub fn scrub_new_files(&self, known: &BTreeSet<[u8; 32]>) -> Result<(), Fault> {
        let (apart, directory) = (self.apart(), self.directory());
        let mut manifest = self.manifest().clone();
        // Comparing it would read every record.
        manifest.digest = None;
        let check = || {
            let results = apart.map(&manifest.files, |file| {
                let is_known = file.name.ends_with(".sst") && known.contains(&file.blake3);
                Ok::<_, VerifyError>(is_known || verify_file(&apart.files, directory, file)?)
            });
            let mut sound = BTreeSet::new();
            for (file, is_sound) in manifest.files.iter().zip(results) {
                sound.extend(is_sound?.then_some(file.name.as_str()));
            }
            verify_records(directory, &manifest, apart, &sound)
        };
        check().map_err(|error| self.report(self.judge(error)))
    }
}
