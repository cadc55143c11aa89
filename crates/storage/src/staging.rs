//! Builds new content for a data directory and swaps it in. Everything stays inside the
//! directory, which may be a mount point.

use std::ffi::OsString;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use banyan_io::durable;
use banyan_wire::record::outbox::StoredOutboxItem;

use crate::encryption::{KEY_RING, SPARE_KEY_RING};
use crate::lock::Hold;
use crate::{OpenError, StoreOptions, files, identity, outbox};

pub(crate) const STAGED: &str = "restoring";
pub(crate) const REPLACED: &str = "replaced-";
/// These leave first and arrive last, so an outbox in the directory always has its key ring.
const ORDER: [&str; 5] = [
    identity::FILE,
    outbox::WATERMARK,
    outbox::STORE,
    KEY_RING,
    SPARE_KEY_RING,
];
/// Names the work in the staged directory while a later run may continue it.
const RESUMABLE: &str = "resumable.txt";

/// A locked data directory. Dropping it discards what was staged.
#[derive(Debug)]
pub struct Staging {
    directory: PathBuf,
    hold: Hold,
    is_kept: bool,
}

/// Says for which work the data staged at `path` can be continued, if any.
///
/// # Errors
/// The mark cannot be written.
pub fn mark_resumable(path: &Path, work: Option<&str>) -> io::Result<()> {
    let path = path.join(RESUMABLE);
    match work {
        Some(work) => durable::replace(&path, work.as_bytes()),
        None if path.exists() => durable::remove(&path),
        None => Ok(()),
    }
}

impl Staging {
    /// Locks a data directory, creating it if needed.
    ///
    /// # Errors
    /// It is in use, belongs to another user, or cannot be written.
    pub fn begin(directory: &Path) -> Result<Self, OpenError> {
        Self::open(directory, None)
    }

    /// As [`Self::begin`], but keeps what was staged for the same `work`.
    ///
    /// # Errors
    /// As [`Self::begin`].
    pub fn resume(directory: &Path, work: &str) -> Result<Self, OpenError> {
        Self::open(directory, Some(work))
    }

    fn open(directory: &Path, work: Option<&str>) -> Result<Self, OpenError> {
        let failed = |source| OpenError::Io {
            path: directory.to_owned(),
            source,
        };
        let (user, absolute) = (nix::unistd::geteuid(), std::path::absolute(directory));
        // Root could create the directory anywhere, and the node could then not open it.
        if !user.is_root() {
            files::create_directory(directory).map_err(failed)?;
        }
        let absolute = absolute.map_err(failed)?;
        let mut existing = absolute.ancestors();
        if let Some((path, owner)) = existing.find_map(|it| Some((it, it.metadata().ok()?.uid())))
            && owner != user.as_raw()
        {
            let path = path.display();
            let cause = format!("{path} belongs to user {owner}; run the command as that user");
            return Err(failed(io::Error::other(cause)));
        }
        files::create_directory(directory).map_err(failed)?;
        let hold = Hold::take(directory)?;
        let staged = fs::read_to_string(directory.join(STAGED).join(RESUMABLE));
        if work.is_none() || staged.ok().as_deref() != work {
            files::remove_directory(&directory.join(STAGED)).map_err(failed)?;
        }
        Ok(Self {
            directory: directory.to_owned(),
            hold,
            is_kept: false,
        })
    }

    /// Where to build the new content.
    #[must_use]
    pub fn path(&self) -> PathBuf {
        self.directory.join(STAGED)
    }

    /// Whether a commit would replace anything.
    ///
    /// # Errors
    /// The directory cannot be listed.
    pub fn has_data(&self) -> io::Result<bool> {
        Ok(!content(&self.directory)?.is_empty())
    }

    /// The items of the outbox that a commit would replace, or that an interrupted one has moved.
    ///
    /// # Errors
    /// There is an outbox, and it cannot be read or belongs to another cluster.
    pub fn outbox(
        &self,
        cluster: &str,
        options: &StoreOptions,
    ) -> Result<Vec<StoredOutboxItem>, OpenError> {
        let path = self.directory.clone();
        let home = self
            .outbox_home()
            .map_err(|source| OpenError::Io { path, source })?;
        outbox::read_held(&home, cluster, options, self.hold.clone())
    }

    fn outbox_home(&self) -> io::Result<PathBuf> {
        let own = &self.directory;
        if own.join(identity::FILE).exists() || outbox::exists(own) {
            return Ok(own.clone());
        }
        let Some(replaced) = self.set_aside()?.filter(|it| outbox::exists(it)).max() else {
            return Ok(own.clone());
        };
        for ring in [KEY_RING, SPARE_KEY_RING] {
            if own.join(ring).exists() && lacks_all(&replaced, &content(own)?) {
                fs::rename(own.join(ring), replaced.join(ring))?;
                durable::sync(&replaced)?;
            }
        }
        Ok(replaced)
    }

    fn set_aside(&self) -> io::Result<impl Iterator<Item = PathBuf>> {
        let entries = fs::read_dir(&self.directory)?.flatten();
        let replaced = entries.filter(|it| it.file_name().to_string_lossy().starts_with(REPLACED));
        Ok(replaced.map(|it| it.path()))
    }

    /// Swaps in the new content, and returns the directory that the old content was moved to. The
    /// identity leaves first and arrives last, so no node starts on a partial swap.
    ///
    /// # Errors
    /// A file cannot be moved.
    pub fn commit(self, label: &str) -> io::Result<Option<PathBuf>> {
        let old = content(&self.directory)?;
        // Completes an interrupted swap, so that the old files stay with their key ring.
        let replaced = self
            .set_aside()?
            .max()
            .filter(|it| it.join(identity::FILE).exists() && lacks_all(it, &old))
            .unwrap_or_else(|| self.directory.join(format!("{REPLACED}{label}")));
        for name in &old {
            files::create_directory(&replaced)?;
            fs::rename(self.directory.join(name), replaced.join(name))?;
            durable::sync(&replaced)?;
            durable::sync(&self.directory)?;
        }
        for name in content(&self.path())?.iter().rev() {
            fs::rename(self.path().join(name), self.directory.join(name))?;
            durable::sync(&self.directory)?;
        }
        Ok((!old.is_empty()).then_some(replaced))
    }

    /// The directories that earlier restores have set aside in a data directory.
    #[must_use]
    pub fn replaced(&self) -> Vec<PathBuf> {
        self.set_aside().into_iter().flatten().collect()
    }

    /// Unlocks a directory. Returns whether its staged data stays for a later run.
    #[must_use]
    pub fn suspend(mut self) -> bool {
        self.is_kept = self.path().join(RESUMABLE).exists();
        self.is_kept
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        // The next restore removes what is left.
        if !self.is_kept {
            let _ = files::remove_directory(&self.path());
        }
    }
}

fn lacks_all(directory: &Path, names: &[OsString]) -> bool {
    names.iter().all(|name| !directory.join(name).exists())
}

/// The entries that belong to a node, in the order in which they leave.
fn content(directory: &Path) -> io::Result<Vec<OsString>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(directory)? {
        let name = entry?.file_name();
        let text = name.to_string_lossy();
        if !matches!(
            &*text,
            "lock"
                | "lost+found"
                | STAGED
                | crate::ballast::FILE
                | crate::settings::REVOCATIONS
                | crate::settings::OUTBOX_KEYS
        ) && !text.starts_with(REPLACED)
        {
            names.push(name);
        }
    }
    names.sort_by_key(|name| {
        ORDER
            .iter()
            .position(|it| name == it)
            .unwrap_or(ORDER.len())
    });
    Ok(names)
}
