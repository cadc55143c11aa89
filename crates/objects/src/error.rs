//! Errors of opening and using the store. None contains a key, a credential or object data.

use std::io;
use std::path::PathBuf;

/// The keys or the site configuration cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The key file is unreadable or malformed.
    #[error("cannot load keys from {path}: {cause}")]
    Keys {
        /// The key file.
        path: PathBuf,
        /// What is wrong with it.
        cause: String,
    },
    /// Fewer than two sites are configured.
    #[error("object storage needs at least 2 sites, found {0}")]
    TooFewSites(usize),
    /// A site's configuration is invalid or repeats another's.
    #[error("cannot configure object storage at site {site}: {cause}")]
    Site {
        /// The site's name.
        site: String,
        /// What is wrong with it.
        cause: String,
    },
}

/// An operation on objects failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// Every site answered and none has the object.
    #[error("object not found")]
    NotFound,
    /// Every site answered and no copy can be decrypted.
    #[error("object has no readable copy ({causes})")]
    Corrupt {
        /// The sites that failed, each with its cause.
        causes: String,
    },
    /// Too few sites answered. The operation is safe to retry.
    #[error("object storage is unavailable ({causes})")]
    Unavailable {
        /// The sites that failed, each with its cause.
        causes: String,
    },
    /// The name breaks the rules given at [`Objects`](crate::Objects).
    #[error("invalid object name")]
    InvalidName,
}

/// The cause of [`Error::Corrupt`] from a [`Store`](crate::Store) whose keys lack the object's.
pub const UNKNOWN_KEY: &str = "unknown key";

/// The failure of one request to one site.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SiteError {
    #[error("no copy")]
    Missing,
    #[error("{0}")]
    Corrupt(&'static str),
    #[error("{0}")]
    Unreachable(String),
    /// Unreachable for reads, since the site may be misconfigured. Some servers create the bucket
    /// on the first write.
    #[error("bucket does not exist")]
    NoBucket,
}

impl SiteError {
    pub(crate) const fn is_unreachable(&self) -> bool {
        matches!(self, Self::Unreachable(_) | Self::NoBucket)
    }
}

impl From<io::Error> for SiteError {
    fn from(error: io::Error) -> Self {
        Self::Unreachable(error.to_string())
    }
}

impl From<object_store::Error> for SiteError {
    fn from(error: object_store::Error) -> Self {
        let mut cause: &dyn std::error::Error = &error;
        while let Some(source) = cause.source() {
            cause = source;
        }
        let text = cause.to_string();
        if text.contains("<Code>NoSuchBucket<") {
            return Self::NoBucket;
        }
        if matches!(error, object_store::Error::NotFound { .. }) {
            return Self::Missing;
        }
        // Keep only the error code of the response body, which can echo the access key and the signed request.
        let code = text
            .split_once("<Code>")
            .and_then(|it| it.1.split_once('<'));
        let code = code
            .map(|it| it.0)
            .filter(|it| it.len() <= 64 && it.chars().all(char::is_alphanumeric));
        let code = code.map(|code| format!(", {code}")).unwrap_or_default();
        Self::Unreachable(match text.split(": ").collect::<Vec<_>>()[..] {
            [start, status, ..] if start.ends_with("status code") => format!("HTTP {status}{code}"),
            [start, ..] if start.starts_with("Server returned") => start.into(),
            _ => text,
        })
    }
}
