//! Errors of setting up and using the client.

use std::fmt::Display;
use std::path::{Path, PathBuf};

/// A setting or a credential cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    /// The URL breaks this rule.
    #[error("the ABIS URL {0}")]
    Url(&'static str),
    /// A file is unreadable or malformed.
    #[error("cannot use {path}: {cause}")]
    File {
        /// The file.
        path: PathBuf,
        /// What is wrong with it.
        cause: String,
    },
    /// A PEM file is unreadable or malformed.
    #[error(transparent)]
    Pem(#[from] banyan_io::pem::FileError),
    /// The certificates, key and revocation lists do not fit together.
    #[error("cannot set up TLS: {0}")]
    Tls(String),
}

impl SetupError {
    /// Returns a function that blames an error on a file.
    pub fn file<E: Display>(path: &Path) -> impl Fn(E) -> Self {
        move |cause| Self::File {
            path: path.into(),
            cause: cause.to_string(),
        }
    }

    /// Wraps an error of the TLS library.
    pub fn tls(cause: impl Display) -> Self {
        Self::Tls(cause.to_string())
    }
}

/// A call failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// There is no usable answer. Every call is safe to retry.
    #[error("the ABIS is unavailable: {0}")]
    Unavailable(String),
    /// The request or its images are unusable, so a retry would fail too.
    #[error("the ABIS refused the request: {0}")]
    Refused(String),
    /// The ABIS does not have the person or encounter.
    #[error("the ABIS has no such record")]
    NotFound,
}
