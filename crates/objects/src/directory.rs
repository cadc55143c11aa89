//! Access to a directory site whose root can disappear.
//!
//! Writes bypass `LocalFileSystem`. It would recreate a missing root, and even with fsync enabled
//! it does not sync a parent directory that a concurrent write has just created.

#![expect(
    clippy::disallowed_methods,
    reason = "`Directory::run` makes every call"
)]

use std::fs::{self, Permissions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use banyan_io::blocking::Resource;
use banyan_io::durable;
use bytes::Bytes;
use futures::FutureExt as _;
use object_store::ObjectStore;
use object_store::local::LocalFileSystem;

use crate::error::SiteError;

/// A hung mount must not prevent a start.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(2);
const STAGED: &str = "#0";
/// A staged file of this age was left by a crash.
const ABANDONED: Duration = Duration::from_secs(86_400);

pub(crate) struct Directory {
    root: PathBuf,
    resource: Resource,
    /// The most mount points that the path to the root has crossed.
    mounts: Arc<AtomicUsize>,
}

impl Directory {
    pub(crate) fn new(root: PathBuf) -> Self {
        Self {
            resource: Resource::directory(&root),
            root,
            mounts: Arc::default(),
        }
    }

    /// Returns the root without links, or as configured if it is unreachable. Blocks briefly.
    pub(crate) fn resolved(&self) -> PathBuf {
        let root = self.root.clone();
        let resolve = move || root.canonicalize();
        let resolved = self
            .resource
            .run_blocking(RESOLVE_TIMEOUT, resolve)
            .flatten();
        resolved.unwrap_or_else(|_| self.root.components().collect())
    }

    /// Reads, lists or deletes. The result must hold no open file, because closing one can hang.
    pub(crate) async fn with_store<
        T: Send + 'static,
        F: Future<Output = object_store::Result<T>>,
    >(
        &self,
        operation: impl FnOnce(Arc<dyn ObjectStore>) -> F + Send + 'static,
    ) -> Result<T, SiteError> {
        let result = self.run(move |root| {
            // Outside a runtime, `LocalFileSystem` does its work in the first poll.
            let result = operation(Arc::new(LocalFileSystem::new_with_prefix(root)?));
            result.now_or_never().ok_or(ErrorKind::WouldBlock.into())
        });
        Ok(result.await??)
    }

    pub(crate) async fn put(&self, name: &str, object: Bytes) -> Result<(), SiteError> {
        let name = PathBuf::from(name);
        Ok(self.run(move |root| write(root, &name, &object)).await?)
    }

    /// Removes the files that interrupted writes have left in one directory, where permitted.
    pub(crate) async fn remove_abandoned(&self, directory: &str) {
        let directory = PathBuf::from(directory);
        let remove = move |root: &Path| {
            for entry in fs::read_dir(root.join(directory))?.flatten() {
                let name = entry.file_name();
                if name
                    .to_str()
                    .is_some_and(|it| it.starts_with(".tmp") && it.ends_with(STAGED))
                    && entry
                        .metadata()?
                        .modified()?
                        .elapsed()
                        .is_ok_and(|age| age > ABANDONED)
                {
                    fs::remove_file(entry.path())?;
                }
            }
            Ok(())
        };
        #[expect(
            clippy::let_underscore_must_use,
            reason = "the files hold no object, and readers may lack the right"
        )]
        let _ = self.run(remove).await;
    }

    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let (root, mounts) = (self.root.clone(), self.mounts.clone());
        let checked = move || {
            check_mounted(&root, &mounts)?;
            let result = work(&root)?;
            // A root that disappeared during the work must not look like an empty site.
            check_mounted(&root, &mounts).map(|()| result)
        };
        // The site sets the time limit, which depends on the size of a transfer.
        self.resource.run_within(Duration::MAX, checked).await?
    }
}

/// Fails if the root is missing, or if a mount has dropped and exposed the directory beneath it.
/// Mount points are counted, because a file system can return with another device number.
fn check_mounted(root: &Path, most: &AtomicUsize) -> io::Result<()> {
    if !root.try_exists()? {
        return Err(io::Error::other(format!("{} is missing", root.display())));
    }
    // The dot triggers an automount.
    let device = |path: &Path| path.join(".").metadata().map(|it| it.dev());
    let mut devices = root
        .ancestors()
        .map(device)
        .collect::<io::Result<Vec<_>>>()?;
    devices.dedup();
    if most.fetch_max(devices.len(), Ordering::Relaxed) > devices.len() {
        return Err(io::Error::other(format!(
            "{} is no longer mounted: mount it, or restart if it has moved to this disk",
            root.display()
        )));
    }
    Ok(())
}

/// Syncs each directory's entry before creating the next. A writer that finds a directory
/// therefore knows that its ancestors are durable, though the directory itself may not be yet.
fn create_directories(root: &Path, relative: &Path) -> io::Result<()> {
    let mut parent = root.to_owned();
    for segment in relative {
        let directory = parent.join(segment);
        match fs::create_dir(&directory) {
            Ok(()) => {
                // A service may be forbidden to set the group id bit, and some mounts have no modes.
                if share_like(&parent, &directory, 0o2770).is_err() {
                    #[expect(
                        clippy::let_underscore_must_use,
                        reason = "the probes find a store that others cannot read"
                    )]
                    let _ = share_like(&parent, &directory, 0o770);
                }
            }
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            Err(error) => return Err(error),
        }
        durable::sync(&parent)?;
        parent.push(segment);
    }
    Ok(())
}

/// Gives a new entry the group of `parent` and the rights that the group has there, whatever the
/// umask. Nodes with different user ids can then share a directory through a group.
fn share_like(parent: &Path, entry: &Path, mask: u32) -> io::Result<()> {
    let parent = parent.metadata()?;
    #[expect(
        clippy::let_underscore_must_use,
        reason = "a user outside the group does not share through it"
    )]
    let _ = std::os::unix::fs::chown(entry, None, Some(parent.gid()));
    fs::set_permissions(
        entry,
        Permissions::from_mode((parent.mode() | 0o700) & mask),
    )
}

/// Writes a file atomically and durably.
fn write(root: &Path, name: &Path, object: &[u8]) -> io::Result<()> {
    let relative = name.parent().unwrap_or(Path::new(""));
    let parent = root.join(relative);
    if !parent.is_dir() {
        create_directories(root, relative)?;
    }
    // `LocalFileSystem` does not list files whose names end in `#` and a number.
    let mut staged = tempfile::Builder::new()
        .suffix(STAGED)
        .tempfile_in(&parent)?;
    #[expect(
        clippy::let_underscore_must_use,
        reason = "some mounts have no modes; see above"
    )]
    let _ = share_like(&parent, staged.path(), 0o660);
    staged.as_file_mut().write_all(object)?;
    durable::publish(staged, &root.join(name))?;
    // A concurrent write may have created the parent without having synced its name yet.
    if let Some(above) = relative.parent() {
        durable::sync(&root.join(above))?;
    }
    Ok(())
}
