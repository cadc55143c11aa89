//! Why a deployment ended without a plan or a result.

use std::io;
use std::path::{Path, PathBuf};

use banyan_pki::PkiError;

/// A problem of the workstation or its directory. Those of single nodes are part of the plan.
#[derive(Debug, thiserror::Error)]
pub enum DeployError {
    /// The arguments or the files ask for something that cannot be done.
    #[error("{0}")]
    Invalid(String),
    #[error("{} has several packages", .0.display())]
    SeveralPackages(PathBuf),
    #[error("{node} belongs to a cluster already, but this directory has no pki/")]
    NoPki { node: String },
    #[error("{file} is missing, which {node} has as {key}")]
    MissingFile {
        file: String,
        node: String,
        key: String,
        /// A node that may already use the key, which is why no new one was made.
        possible_user: Option<String>,
    },
    /// Another copy of the directory has changed a voter since.
    #[error("{node} has {what}; nothing was changed")]
    Outdated { node: String, what: String },
    /// A host that is needed could not be read.
    #[error("{0}")]
    Unreachable(String),
    #[error("a deployment or a drill is running in this directory")]
    Busy,
    #[error("cannot read {}: {error}", .path.display())]
    Unreadable { path: PathBuf, error: io::Error },
    /// A file could not be written, or a program could not be run.
    #[error("{0}")]
    Failed(String),
    #[error(transparent)]
    Pki(#[from] PkiError),
}

pub(super) fn unreadable(path: &Path, error: io::Error) -> DeployError {
    let path = path.to_owned();
    DeployError::Unreadable { path, error }
}

pub(super) fn unwritable(path: &Path) -> impl Fn(io::Error) -> DeployError {
    move |error| DeployError::Failed(format!("cannot write {}: {error}", path.display()))
}
