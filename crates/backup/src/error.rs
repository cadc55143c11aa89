//! Conversions to [`BackupError`].

use std::error::Error;

pub(crate) use banyan_wire::backup::BackupError;

pub(crate) type Result<T> = std::result::Result<T, BackupError>;

/// An error and its sources in one line.
pub(crate) fn chain(error: &dyn Error) -> String {
    match error.source() {
        Some(source) => format!("{error}: {}", chain(source)),
        None => error.to_string(),
    }
}

pub(crate) fn local(error: impl Error) -> BackupError {
    BackupError::Local(chain(&error))
}

pub(crate) fn unavailable(error: impl Error) -> BackupError {
    BackupError::Unavailable(chain(&error))
}

/// Separates damage, which a caller may work around, from other failures.
pub(crate) fn or_damage<T>(result: Result<T>) -> Result<std::result::Result<T, String>> {
    match result {
        Err(BackupError::Damaged(cause)) => Ok(Err(cause)),
        result => result.map(Ok),
    }
}

pub(crate) fn damaged(name: &str, cause: impl std::fmt::Display) -> BackupError {
    BackupError::Damaged(format!(
        "the backup is damaged or incomplete: {name}: {cause}"
    ))
}
