//! The worker's output directory. A package waits in `.pending` until the registry has recorded
//! it, so the printer never sees one whose lease was lost.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use ring::digest::{SHA256, digest};

pub(crate) struct Spool {
    out: PathBuf,
    pending: PathBuf,
    /// The output directory, locked for as long as the worker runs.
    lock: File,
}

impl Spool {
    pub(crate) fn open(out: &Path) -> io::Result<Self> {
        let pending = out.join(".pending");
        fs::create_dir_all(&pending)?;
        let lock = File::open(out)?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => io::Error::other("another worker is using it"),
            TryLockError::Error(error) => error,
        })?;
        lock.sync_all()?;
        File::open(out.join(".."))?.sync_all()?;
        Ok(Self {
            out: out.to_owned(),
            pending,
            lock,
        })
    }

    pub(crate) fn path(&self, serial: u64) -> PathBuf {
        self.pending.join(serial.to_string())
    }

    /// The serial and digest of each pending package. Deletes partly written ones.
    pub(crate) fn pending(&self) -> io::Result<Vec<(u64, Vec<u8>)>> {
        let mut found = Vec::new();
        for entry in fs::read_dir(&self.pending)? {
            let path = entry?.path();
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if let Ok(serial) = name.parse() {
                let sod = fs::read(path.join("EF.SOD"))?;
                found.push((serial, digest(&SHA256, &sod).as_ref().to_vec()));
            } else if name.starts_with(".partial-") {
                fs::remove_dir_all(&path)?;
            }
        }
        Ok(found)
    }

    pub(crate) fn publish(&self, serial: u64) -> io::Result<()> {
        fs::rename(self.path(serial), self.out.join(serial.to_string()))?;
        self.lock.sync_all()
    }

    pub(crate) fn published(&self) -> io::Result<BTreeSet<u64>> {
        let mut serials = BTreeSet::new();
        for entry in fs::read_dir(&self.out)? {
            // Other names, such as that of the pending directory, are not packages.
            let serial = entry?.file_name().to_string_lossy().parse().ok();
            serials
                .extend(serial.filter(|serial| (101..=banyan_card::SERIAL_MAX).contains(serial)));
        }
        Ok(serials)
    }

    /// The PIN in a published package, if it can be read. [`Self::withdraw`] reads the same file
    /// first, and reports why it cannot.
    pub(crate) fn pin(&self, serial: u64) -> Option<String> {
        let qr = fs::read_to_string(self.out.join(serial.to_string()).join("qr.txt")).ok()?;
        qr.split_once('|').map(|(pin, _)| pin.to_owned())
    }

    /// Deletes a published package, unless it is another person's and so from another registry.
    pub(crate) fn withdraw(&self, serial: u64, pin: &str) -> io::Result<bool> {
        let package = self.out.join(serial.to_string());
        let ours = fs::read(package.join("qr.txt"))?.starts_with(format!("{pin}|").as_bytes());
        if ours {
            self.delete(&package, serial)?;
            self.lock.sync_all()?;
        }
        Ok(ours)
    }

    pub(crate) fn discard(&self, serial: u64) -> io::Result<()> {
        self.delete(&self.path(serial), serial)
    }

    /// Renames first, so that an interrupted deletion does not look like a package.
    fn delete(&self, package: &Path, serial: u64) -> io::Result<()> {
        let discarded = self.pending.join(format!(".partial-{serial}"));
        fs::rename(package, &discarded)?;
        fs::remove_dir_all(discarded)
    }
}
