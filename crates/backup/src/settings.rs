//! A node's backup configuration, and repository URLs.

use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_io::blocking::Resource;
use banyan_objects::Location;
use banyan_wire::v1::BackupTarget;

use crate::error::{BackupError, Result};

/// The `[backup]` section.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// The encryption keys.
    pub key_file: PathBuf,
    /// Defaults for requests. If it has a URL, the node writes to no other repository.
    pub target: BackupTarget,
    /// The time between two rounds of archiving.
    pub interval: Duration,
}

/// When nodes take, verify and prune backups. A time of zero turns its feature off.
#[derive(Debug, Clone, Copy)]
pub struct Schedule {
    /// The time between two backups.
    pub every: Duration,
    /// The time between two verifications.
    pub verify_every: Duration,
    /// A newest backup of this age is reported as stale.
    pub max_age: Duration,
    /// The number of scheduled backups to keep.
    pub keep: usize,
    /// The time within which verifications read every image and access record.
    pub check_period: Duration,
}

impl Default for Schedule {
    fn default() -> Self {
        let day = Duration::from_secs(86_400);
        Self {
            every: day,
            verify_every: day,
            max_age: 2 * day,
            keep: 7,
            check_period: 180 * day,
        }
    }
}

impl Settings {
    /// Fills the empty fields of a target with the configured values.
    #[must_use]
    pub fn complete(&self, target: &BackupTarget) -> BackupTarget {
        let or =
            |given: &str, default: &str| if given.is_empty() { default } else { given }.to_owned();
        BackupTarget {
            url: or(&target.url, &self.target.url),
            endpoint: or(&target.endpoint, &self.target.endpoint),
            region: or(&target.region, &self.target.region),
            credentials_file: or(&target.credentials_file, &self.target.credentials_file),
            ca_file: or(&target.ca_file, &self.target.ca_file),
        }
    }

    /// Validates the configured repository without contacting it.
    pub fn check(&self) -> Result<()> {
        if self.target.url.is_empty() {
            return Ok(());
        }
        locate(&self.target).map(drop)
    }
}

/// The location of a repository and its prefix there. Errors do not quote the URL, which may
/// contain credentials.
pub(crate) fn locate(target: &BackupTarget) -> Result<(Location, &str)> {
    let invalid = |cause: &str| Err(BackupError::Invalid(cause.into()));
    let path = target.url.strip_prefix("file://").unwrap_or(&target.url);
    if path.starts_with('/') {
        return Ok((Location::Directory(path.into()), ""));
    }
    let Some(path) = target.url.strip_prefix("s3://") else {
        return invalid("the repository must be a path or s3://BUCKET/PREFIX");
    };
    if target.endpoint.is_empty() || target.credentials_file.is_empty() {
        return invalid("an S3 repository needs an endpoint and a credentials file");
    }
    banyan_objects::parse_endpoint(&target.endpoint).map_err(BackupError::Invalid)?;
    let (bucket, prefix) = path.split_once('/').unwrap_or((path, ""));
    banyan_objects::parse_prefix(prefix).map_err(BackupError::Invalid)?;
    let region = Some(target.region.as_str()).filter(|region| !region.is_empty());
    let location = Location::S3 {
        endpoint: target.endpoint.clone(),
        bucket: bucket.into(),
        region: region.unwrap_or("us-east-1").into(),
        credentials_file: target.credentials_file.as_str().into(),
    };
    Ok((location, prefix))
}

/// Whether a directory is in a temporary file system that systemd deletes when the service stops.
/// Blocks.
#[expect(
    clippy::disallowed_methods,
    reason = "runs on the directory's `Resource`"
)]
pub(crate) fn is_private_tmp(directory: &Path) -> bool {
    let (mounts, path) = (
        std::fs::read_to_string("/proc/self/mountinfo"),
        without_links(directory),
    );
    // Without `/proc` there is no systemd, and so no private directory.
    mounts.unwrap_or_default().lines().any(|line| {
        matches!(Vec::from_iter(line.split(' '))[..], [_, _, _, source, point, ..]
            if source.contains("/systemd-private-") && path.starts_with(point))
    })
}

/// Whether two URLs name the same repository.
pub(crate) async fn is_same_place(one: &str, other: &str) -> bool {
    one == other || resolved(one).await == resolved(other).await
}

/// A URL in a form for comparing. A path that hangs stays as it is, so that a dead former
/// repository does not prevent the use of a new one.
async fn resolved(url: &str) -> PathBuf {
    let path = Path::new(url.strip_prefix("file://").unwrap_or(url));
    if !path.is_absolute() {
        return path.into();
    }
    let (directory, owned) = (Resource::directory(path), path.to_owned());
    let resolved = directory.run(move || without_links(&owned)).await;
    resolved.unwrap_or_else(|_| path.into())
}

/// Removes links and `..` from the existing part of a path. Blocks.
#[expect(
    clippy::disallowed_methods,
    reason = "runs on the directory's `Resource`"
)]
fn without_links(path: &Path) -> PathBuf {
    let resolve = |part: &Path| {
        Some(
            part.canonicalize()
                .ok()?
                .join(path.strip_prefix(part).ok()?),
        )
    };
    path.ancestors()
        .find_map(resolve)
        .unwrap_or_else(|| path.into())
}
