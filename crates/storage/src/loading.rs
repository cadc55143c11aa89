//! What is known of a population that is loaded into a data directory, before its node runs for the first time.
//!
//! What is loaded has no log: a cluster that began with half of it would never learn of the other half. So the directory is marked until all is in it. Afterwards the
//! mark stays under another name, and whoever was interrupted at the very end finds out that nothing is missing.

use std::path::Path;
use std::{fs, io};

use banyan_io::durable;

const UNFINISHED: &str = "loading.txt";
const FINISHED: &str = "loaded.txt";

/// What was written with the mark, while the load is not finished.
pub(crate) fn unfinished(directory: &Path) -> io::Result<Option<String>> {
    read(&directory.join(UNFINISHED))
}

/// What was written with the mark of the last load that was finished.
pub(crate) fn finished(directory: &Path) -> io::Result<Option<String>> {
    read(&directory.join(FINISHED))
}

fn read(file: &Path) -> io::Result<Option<String>> {
    match fs::read_to_string(file) {
        Ok(text) => Ok(Some(text.lines().next().unwrap_or_default().to_owned())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Marks the directory, durably.
pub(crate) fn begin(directory: &Path, what: &str) -> io::Result<()> {
    let why = "A population is loaded into this directory before its node runs.";
    let text = format!("{what}\n{why}\n");
    durable::replace(&directory.join(UNFINISHED), text.as_bytes())
}

/// Lets nodes start on the directory, durably.
pub(crate) fn end(directory: &Path) -> io::Result<()> {
    fs::rename(directory.join(UNFINISHED), directory.join(FINISHED))?;
    durable::sync(directory)
}
