//! The mark in a data directory in which stored content was found damaged.
//!
//! Most damage is found whenever the directory is opened, and refused then. What is found in a table later is not: restarted on it, a node would
//! run, and lead, until somebody asks for the damaged part again. So the finding is written down, and the directory is refused from then on.

use std::fs;
use std::io;
use std::path::Path;

use banyan_io::durable;

use crate::fault::Fault;

pub(crate) const FILE: &str = "damaged.txt";
/// Like [`FILE`], but the node runs on the state until it has a replacement.
pub(crate) const UNSOUND: &str = "unsound.txt";

pub(crate) fn unsound(directory: &Path) -> Option<String> {
    let what = fs::read(directory.join(UNSOUND)).ok()?;
    Some(String::from_utf8_lossy(&what).trim_end().to_owned())
}

/// Sets or removes the mark. If that fails, the next scrub decides again.
pub(crate) fn mark_unsound(directory: &Path, what: Option<&str>) {
    let path = directory.join(UNSOUND);
    let written = match what {
        Some(what) => durable::replace(&path, format!("{what}\n").as_bytes()),
        None => durable::remove(&path),
    };
    if let Err(error) = written {
        tracing::error!(%error, "cannot update {UNSOUND}");
    }
}

/// What was found damaged in the directory; nothing as a rule.
pub(crate) fn found(directory: &Path) -> io::Result<Option<String>> {
    match fs::read_to_string(directory.join(FILE)) {
        Ok(what) => Ok(Some(what.trim_end().to_owned())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Whether a mark is about the state alone, which another replica can replace.
pub(crate) fn is_of_state(what: &str) -> bool {
    what.starts_with("state store ")
}

pub(crate) fn clear(directory: &Path) -> io::Result<()> {
    durable::remove(&directory.join(FILE))
}

/// Marks the directory, durably. That this fails changes nothing for the running node, which stops on the fault in any case.
pub(crate) fn mark(directory: &Path, fault: &Fault) {
    // Repairable damage must not hide damage that is not.
    if matches!(found(directory), Ok(Some(what)) if !is_of_state(&what)) {
        return;
    }
    if let Err(error) = durable::replace(&directory.join(FILE), format!("{fault}\n").as_bytes()) {
        tracing::error!(%error, "the data directory could not be marked as damaged");
    }
}
