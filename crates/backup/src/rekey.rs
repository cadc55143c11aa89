//! Encrypts objects again, so that old keys can be retired.

#![expect(
    clippy::disallowed_methods,
    reason = "runs only in a command, not while serving"
)]

use std::path::Path;

use banyan_objects::{Error, Keys};
use banyan_wire::backup::Rekeyed;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use crate::error::{BackupError, Result};
use crate::history::CONFLICT;
use crate::lease::Lock;
use crate::losses::ACCEPTED;
use crate::repository::{CONCURRENCY, MARKER, Repository, SPARE_MARKER};
use crate::verify::VERIFIED;

impl Repository {
    /// Rewrites every object that a key in the file `retire` encrypts, with the current key. It can
    /// be interrupted and repeated.
    pub async fn rekey(&self, retire: &Path, dry_run: bool) -> Result<Rekeyed> {
        let retired = Keys::load(retire).map_err(|it| BackupError::Invalid(it.to_string()))?;
        if retired.include_current_of(self.store.keys()) {
            let cause = "the key to retire is the first in the key file; put the new key first";
            return Err(BackupError::Invalid(cause.into()));
        }
        self.check(None).await?;
        let work = Box::pin(self.rekey_all(&retired, dry_run));
        if dry_run {
            work.await
        } else {
            self.check_owner()?;
            self.locked(Lock::Create, work).await
        }
    }

    async fn rekey_all(&self, retired: &Keys, dry_run: bool) -> Result<Rekeyed> {
        let mut result = Rekeyed {
            dry_run,
            ..Rekeyed::default()
        };
        let mut names = Vec::from([MARKER, SPARE_MARKER, VERIFIED, CONFLICT].map(String::from));
        let tops = [
            ACCEPTED,
            "access",
            "attachments",
            "backups",
            "cards",
            "chunks",
            "damaged",
            "log",
            "reports",
            "spares",
        ];
        let mut directories = Vec::from(tops.map(String::from));
        loop {
            let rekey = |name: String| async move {
                match self.store.rekey(&name, retired, dry_run).await {
                    // It was merged meanwhile, or is optional.
                    Err(Error::NotFound) => Ok(None),
                    rewritten => self.explain(&name, rewritten).map(Some),
                }
            };
            let mut done = stream::iter(names).map(rekey).buffer_unordered(CONCURRENCY);
            while let Some(rewritten) = done.try_next().await? {
                result.objects += u64::from(rewritten.is_some());
                result.rewritten += u64::from(rewritten == Some(true));
            }
            let Some(directory) = directories.pop() else {
                return Ok(result);
            };
            // One directory is listed at a time, because all images would not fit in memory.
            let below = self.directories(&directory).await?;
            names = match below.is_empty() {
                true => self.names(&directory).await?,
                false => Vec::new(),
            };
            directories.extend(below);
        }
    }
}
