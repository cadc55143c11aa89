//! Whose data directory this is: cluster, node and format.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use banyan_domain::FeatureLevel;
use banyan_io::durable;
use serde::{Deserialize, Serialize};

/// The newest format of data directories and checkpoints that this program reads. A directory has
/// the format of its state's feature level, so the previous release can open it until the cluster
/// is upgraded (ADR 0059).
pub const FORMAT_VERSION: u32 = FeatureLevel::LATEST.storage_format();
/// The oldest format that this program reads: that of the first release.
pub const FORMAT_VERSION_MIN: u32 = FeatureLevel::FIRST.storage_format();

/// The least format of an encrypted directory. Earlier releases would take its files for corrupt.
pub(crate) const FORMAT_ENCRYPTED: u32 = FeatureLevel::RELEASE_0_3.storage_format();

pub(crate) fn is_supported(format: u32) -> bool {
    (FORMAT_VERSION_MIN..=FORMAT_VERSION).contains(&format)
}

/// The part of an error message that explains an unsupported format.
pub(crate) fn unsupported(format: u32) -> String {
    let cause = if format > FORMAT_VERSION {
        "a newer release wrote it, so run that release or a later one"
    } else {
        "it predates the first release and cannot be migrated"
    };
    format!(
        "has format {format}, this program reads formats {FORMAT_VERSION_MIN} to {FORMAT_VERSION}: {cause}"
    )
}

/// Written for earlier releases, which read it. A cluster's incarnation is counted from its memberships (ADR 0038).
const FIRST_INCARNATION: u64 = 1;

pub(crate) const FILE: &str = "identity.json";
const FORMING: &str = "identity.forming";

/// Whether a data directory without identity may be formed.
///
/// A node whose disk was wiped has forgotten its votes and entries. Formed anew under its old id it could vote a second time in a term, and
/// two leaders of one term could commit different entries at one index. So forming needs somebody's word that this id never ran before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FirstStart {
    /// A directory without identity is refused.
    Refused,
    /// A directory without identity is formed if it is empty, or if an earlier first start was not finished in it. One that has an
    /// identity is opened as it is, so that a repeated first start does no harm.
    Permitted,
}

/// Names the cluster and the node that a data directory belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// Name of the cluster, as in its topology.
    pub cluster: String,
    /// Number of the node, unique in the cluster for ever.
    pub node: u64,
}

#[derive(Serialize, Deserialize)]
struct StoredIdentity {
    format: u32,
    incarnation: u64,
    #[serde(flatten)]
    identity: Identity,
}

/// Read first: a newer format may change every other field of an identity or a manifest.
#[derive(Deserialize)]
pub(crate) struct FormatField {
    pub(crate) format: u32,
}

/// Why a directory's identity was refused.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// The directory belongs to another cluster.
    #[error("data directory {} belongs to cluster {found:?}, this node is configured for cluster {configured:?}", path.display())]
    Cluster {
        /// The data directory.
        path: PathBuf,
        /// The cluster in the directory.
        found: String,
        /// The cluster in the configuration.
        configured: String,
    },
    /// The directory belongs to another node.
    #[error("data directory {} belongs to node {found}, this node is configured as node {configured}", path.display())]
    Node {
        /// The data directory.
        path: PathBuf,
        /// The node number in the directory.
        found: u64,
        /// The node number in the configuration.
        configured: u64,
    },
    /// The directory has an older, newer or unknown format.
    #[error("data directory {} {}", path.display(), unsupported(*found))]
    Format {
        /// The data directory.
        path: PathBuf,
        /// The format in the directory.
        found: u32,
    },
    /// The directory is empty or not there, and forming it was not permitted.
    #[error("data directory {} holds no identity: no node was ever started on it, or all its data is lost", path.display())]
    NotFormed {
        /// The directory.
        path: PathBuf,
    },
    /// A first start broke off in the directory, and finishing it was not permitted.
    #[error("data directory {} holds a first start that was not finished", path.display())]
    Unfinished {
        /// The directory.
        path: PathBuf,
    },
    /// Something is in the directory, but nothing says whose it is.
    #[error("directory {} is not empty and has no {FILE}: it is no data directory of this program, or has lost its identity", path.display())]
    Missing {
        /// The directory.
        path: PathBuf,
    },
    /// The identity file is there but cannot be understood.
    #[error("identity file {} cannot be read", path.display())]
    Unreadable {
        /// The identity file.
        path: PathBuf,
        /// What is wrong with it.
        #[source]
        source: serde_json::Error,
    },
    /// Reading or writing failed.
    #[error("identity of data directory {} could not be read or written", path.display())]
    Io {
        /// The directory.
        path: PathBuf,
        /// The error of the system.
        #[source]
        source: io::Error,
    },
}

/// What [`begin`] found.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Found {
    /// The directory was made before and belongs to us.
    Formed,
    /// The directory is new; [`complete`] is called once the stores have been made.
    Forming,
}

/// Checks the directory's identity, or starts a new directory.
///
/// A directory without identity is only ever filled with permission, and then only when it was empty or when the marker of an
/// unfinished first start lies in it: losing the identity file must not turn into losing the data.
pub(crate) fn begin(
    directory: &Path,
    identity: &Identity,
    first_start: FirstStart,
) -> Result<Found, IdentityError> {
    let io_error = |source| IdentityError::Io {
        path: directory.to_owned(),
        source,
    };
    match fs::read(directory.join(FILE)) {
        Ok(content) => {
            check(directory, identity, &content)?;
            remove_forming(directory).map_err(io_error)?;
            if first_start == FirstStart::Permitted {
                tracing::info!(
                    directory = %directory.display(),
                    "--first-start is ignored: the data directory is already initialised"
                );
            }
            return Ok(Found::Formed);
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(io_error(error)),
    }
    let mut names = Vec::new();
    for entry in fs::read_dir(directory).map_err(io_error)? {
        names.push(entry.map_err(io_error)?.file_name());
    }
    // A new ext4 volume has a `lost+found`. A crash may have left one of the files staged.
    let is_staged = |name: &str| name.starts_with("identity.") && name.ends_with(".new");
    names.retain(|name| {
        name != "lock" && name != "lost+found" && !is_staged(&name.to_string_lossy())
    });
    let unfinished = names.iter().any(|name| name == FORMING);
    if !names.is_empty() && !unfinished || crate::outbox::exists(directory) {
        return Err(IdentityError::Missing {
            path: directory.to_owned(),
        });
    }
    if first_start == FirstStart::Refused {
        let path = directory.to_owned();
        return Err(if unfinished {
            IdentityError::Unfinished { path }
        } else {
            IdentityError::NotFormed { path }
        });
    }
    if unfinished {
        // The first start did not finish. Nothing in it was ever acknowledged: identity comes before the first vote.
        for name in names.iter().filter(|name| *name != FORMING) {
            let path = directory.join(name);
            let removed = if path.is_dir() {
                fs::remove_dir_all(&path)
            } else {
                fs::remove_file(&path)
            };
            removed.map_err(io_error)?;
        }
    } else {
        durable::replace(&directory.join(FORMING), b"").map_err(io_error)?;
    }
    tracing::warn!(
        directory = %directory.display(),
        cluster = identity.cluster,
        node = identity.node,
        "forming a new data directory: this node has never run before under this id"
    );
    Ok(Found::Forming)
}

/// Writes the identity, durably, after the stores of a new directory have been made.
pub(crate) fn complete(
    directory: &Path,
    identity: &Identity,
    is_encrypted: bool,
) -> Result<(), IdentityError> {
    let io_error = |source| IdentityError::Io {
        path: directory.to_owned(),
        source,
    };
    let stored = StoredIdentity {
        format: if is_encrypted {
            FORMAT_ENCRYPTED
        } else {
            FORMAT_VERSION_MIN
        },
        incarnation: FIRST_INCARNATION,
        identity: identity.clone(),
    };
    let mut content =
        serde_json::to_vec_pretty(&stored).map_err(|source| IdentityError::Unreadable {
            path: directory.join(FILE),
            source,
        })?;
    content.push(b'\n');
    durable::replace(&directory.join(FILE), &content).map_err(io_error)?;
    remove_forming(directory).map_err(io_error)
}

/// Raises the directory's format, durably. Called before any data of that format is written, so
/// that an older release never opens it.
pub(crate) fn raise_format(directory: &Path, format: u32) -> io::Result<()> {
    let file = directory.join(FILE);
    let mut stored: StoredIdentity = serde_json::from_slice(&fs::read(&file)?)?;
    if stored.format >= format {
        // A process that was killed after the rename may not have synced it.
        return durable::sync(directory);
    }
    tracing::info!(
        from = stored.format,
        to = format,
        "raising the storage format"
    );
    stored.format = format;
    let content = serde_json::to_string_pretty(&stored)? + "\n";
    durable::replace(&file, content.as_bytes())
}

/// Removes the marker of an unfinished first start. It must not outlive the first start: should the identity be lost one day, the marker
/// would say that nothing in the directory matters.
fn remove_forming(directory: &Path) -> io::Result<()> {
    durable::remove(&directory.join(FORMING))
}

/// Checks the cluster and format of any node's directory, unless it has lost its identity.
pub(crate) fn check_cluster(directory: &Path, cluster: &str) -> Result<(), IdentityError> {
    let (path, cluster) = (directory.to_owned(), cluster.to_owned());
    let content = match fs::read(directory.join(FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        content => content.map_err(|source| IdentityError::Io { path, source })?,
    };
    match check(directory, &Identity { cluster, node: 0 }, &content) {
        Err(IdentityError::Node { .. }) => Ok(()),
        result => result,
    }
}

fn check(directory: &Path, identity: &Identity, content: &[u8]) -> Result<(), IdentityError> {
    let path = directory.to_owned();
    let unreadable = |source| IdentityError::Unreadable {
        path: directory.join(FILE),
        source,
    };
    let FormatField { format: found } = serde_json::from_slice(content).map_err(unreadable)?;
    if !is_supported(found) {
        return Err(IdentityError::Format { path, found });
    }
    let stored: StoredIdentity = serde_json::from_slice(content).map_err(unreadable)?;
    if stored.identity.cluster != identity.cluster {
        return Err(IdentityError::Cluster {
            path,
            found: stored.identity.cluster,
            configured: identity.cluster.clone(),
        });
    }
    if stored.identity.node != identity.node {
        return Err(IdentityError::Node {
            path,
            found: stored.identity.node,
            configured: identity.node,
        });
    }
    Ok(())
}
