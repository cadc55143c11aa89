//! Replaces a damaged state with a peer's (ADR 0071).
//!
//! The log, the vote and the journal stay. The mark of the damage is removed last, so no node runs
//! on the empty state, and an interrupted repair starts again.

use std::path::Path;
use std::{fs, io};

use banyan_io::durable;

use crate::{
    CheckpointManifest, Fault, FirstStart, Identity, OpenError, Setting, StoreOptions, Stores,
    damage, files,
};

pub(crate) const SET_ASIDE: &str = "damaged-state";
/// Exists while `state/` is the replacement.
const REFILLING: &str = "refilling.txt";
const REPLACEMENT: &str = "replacement.json";
const OVERRULED: &str = "overruled.json";
/// More repairs in one day point to a failing disk, which needs an operator.
const PER_DAY_MAX: usize = 3;
const DAY_MS: u64 = 86_400_000;

/// Whether a data directory is marked as damaged, and only in its state.
#[must_use]
pub fn needs_repair(directory: &Path) -> bool {
    matches!(damage::found(directory), Ok(Some(what)) if damage::is_of_state(&what))
}

/// When the state of a data directory was last repaired, in Unix milliseconds, oldest first.
#[must_use]
pub fn repair_times(directory: &Path) -> Setting<Vec<i64>> {
    Setting::at(directory, "repairs.json")
}

/// Whether another repair is allowed today.
#[must_use]
pub fn may_repair(directory: &Path, now_ms: i64) -> bool {
    repairs_today(directory, now_ms).len() < PER_DAY_MAX
}

fn repairs_today(directory: &Path, now_ms: i64) -> Vec<i64> {
    let mut times = repair_times(directory).read().unwrap_or_default();
    times.retain(|time| now_ms.abs_diff(*time) < DAY_MS);
    times
}

/// When the state or a single file was last repaired, in Unix milliseconds.
#[must_use]
pub fn last_repair(directory: &Path) -> Option<i64> {
    let state = repair_times(directory).read().unwrap_or_default().pop();
    state.max(file_repaired(directory).read().unwrap_or_default())
}

fn file_repaired(directory: &Path) -> Setting<Option<i64>> {
    Setting::at(directory, "file-repaired.json")
}

/// Records that a damaged file was replaced from what the node still had.
pub(crate) fn note_file_repaired(directory: &Path, file: &str) {
    tracing::error!(file, "a damaged file was replaced; check the disk");
    let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
    // The log has the event if the disk cannot take this.
    let _ = file_repaired(directory).write(&Some(now.as_millis() as i64));
}

/// The checkpoint in `incoming/` that has been verified and is to replace the state.
#[must_use]
pub fn replacement(directory: &Path) -> Setting<Option<CheckpointManifest>> {
    Setting::at(directory, REPLACEMENT)
}

/// Whether the state's records differ from the majority's, so that none may be served.
#[must_use]
pub fn is_overruled(directory: &Path) -> Setting<bool> {
    Setting::at(directory, OVERRULED)
}

/// Lets a node start on a state that [`needs_repair`], unless it is overruled or its replacement is
/// ready. Returns whether it did. Blocks.
///
/// # Errors
/// The mark cannot be renamed.
pub fn defer_repair(directory: &Path) -> io::Result<bool> {
    let markers = [REFILLING, REPLACEMENT, OVERRULED];
    if markers.iter().any(|it| directory.join(it).exists()) {
        return Ok(false);
    }
    rename(directory, damage::FILE, damage::UNSOUND).map(|()| true)
}

/// Reverses [`defer_repair`]. Blocks.
///
/// # Errors
/// The mark cannot be renamed.
pub fn resume_repair(directory: &Path) -> io::Result<()> {
    rename(directory, damage::UNSOUND, damage::FILE)
}

/// Whether the node runs, or has last run, on a damaged state.
#[must_use]
pub fn is_repair_deferred(directory: &Path) -> bool {
    damage::unsound(directory).is_some()
}

fn rename(directory: &Path, from: &str, to: &str) -> io::Result<()> {
    fs::rename(directory.join(from), directory.join(to))?;
    durable::sync(directory)
}

impl OpenError {
    /// If the state could not be opened because it is damaged, marks the directory for repair.
    pub fn mark_for_repair(&self, directory: &Path) {
        let fault = match self {
            Self::Damaged(fault) if fault.damaged && fault.store == "state" => fault.clone(),
            Self::Database {
                store: "state",
                source,
            } => {
                let text = source.to_string();
                let signs = ["Corruption", "No such file", "Input/output error"];
                if !signs.iter().any(|sign| text.contains(sign)) {
                    return;
                }
                Fault::damage("state", text)
            }
            _ => return,
        };
        damage::mark(directory, &fault);
    }
}

impl Stores {
    /// Opens a directory that [`needs_repair`], with an empty state. Blocks.
    ///
    /// # Errors
    /// As [`Stores::open`]; [`OpenError::FoundDamaged`] after three repairs in one day.
    pub fn open_for_repair(
        directory: &Path,
        identity: &Identity,
        options: &StoreOptions,
        now_ms: i64,
    ) -> Result<Self, OpenError> {
        let first_start = FirstStart::Refused;
        Self::open_with(directory, identity, first_start, options, Some(now_ms))
    }

    /// Lets the node start again. The state must be installed and fit the log. Blocks.
    ///
    /// # Errors
    /// A marker cannot be removed.
    pub fn end_repair(&self) -> io::Result<()> {
        for marker in [damage::UNSOUND, REPLACEMENT, OVERRULED, REFILLING] {
            let path = self.directory.join(marker);
            if path.exists() {
                durable::remove(&path)?;
            }
        }
        damage::clear(&self.directory)
    }
}

pub(crate) fn set_aside(directory: &Path, what: &str, now_ms: i64) -> Result<(), OpenError> {
    let failed = |source| OpenError::Io {
        path: directory.to_owned(),
        source,
    };
    let (state, refilling) = (directory.join("state"), directory.join(REFILLING));
    if !refilling.exists() {
        let (repairs, mut times) = (repair_times(directory), repairs_today(directory, now_ms));
        if times.len() >= PER_DAY_MAX {
            return Err(OpenError::FoundDamaged {
                path: directory.to_owned(),
                what: format!(
                    "{what}; it was already repaired {PER_DAY_MAX} times today (docs/runbooks/damage.md)"
                ),
            });
        }
        times.push(now_ms);
        repairs.write(&times).map_err(failed)?;
        if state.exists() {
            let aside = directory.join(SET_ASIDE);
            files::remove_directory(&aside).map_err(failed)?;
            fs::rename(&state, aside).map_err(failed)?;
            durable::sync(directory).map_err(failed)?;
        }
        durable::replace(&refilling, what.as_bytes()).map_err(failed)?;
    }
    // Checkpoints link to the damaged tables.
    files::remove_directory(&directory.join("checkpoints")).map_err(failed)?;
    files::remove_directory(&state).map_err(failed)
}
