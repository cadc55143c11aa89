//! What an import keeps while rows are sent: how far it came, and what was refused.

use std::io;
use std::path::{Path, PathBuf};

use banyan_client::new_key;
use banyan_domain::ImportId;
use banyan_import::pipeline::{Progress, Reject, import_id};

use super::{Import, Source, from_pipe};
use crate::person::import::checkpoint::{Checkpoint, CheckpointError, State};
use crate::person::import::rejects::RejectsFile;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::new_file::require_absent;
use crate::shell::progress::ImportBar;

/// What is kept while rows are sent.
pub(super) struct Ledger {
    pub(super) id: ImportId,
    pub(super) start: State,
    pub(super) state: State,
    pub(super) rejects: RejectsFile,
    checkpoint: Option<Checkpoint>,
    pub(super) bar: ImportBar,
    by_bytes: bool,
}

impl Ledger {
    /// Goes on with what an earlier run left, unless the import is to begin anew.
    pub(super) fn open(
        global: &Global,
        import: &Import,
        source: &Source,
        registry: &str,
    ) -> Result<Self, Failure> {
        let pipe = source.file.is_none();
        let checkpoint = (!pipe || import.progress.is_some()).then(|| {
            Checkpoint::new(
                import
                    .progress
                    .clone()
                    .unwrap_or_else(|| beside(&import.file, "progress.json")),
            )
        });
        let length = source.file.as_ref().map(|(bytes, _)| *bytes);
        let mark = source.mark().to_owned();
        // Not even --restart replaces a named file that holds something else.
        if let (Some(path), Some(checkpoint)) = (&import.progress, &checkpoint)
            && let Err(CheckpointError::Malformed { .. } | CheckpointError::Read { .. }) =
                checkpoint.load(&mark, registry)
        {
            require_absent(path)?;
        }
        let start = match &checkpoint {
            Some(checkpoint) if !import.restart => earlier(import, checkpoint, &mark, registry)?
            .map(|state| state.with_good_keys(new_key().made()))
            // Nothing shows that a pipe brings the same rows again.
            .map(|state| if pipe { state.rewound() } else { state }),
            _ => None,
        }
        .unwrap_or_else(|| {
            let registry = registry.to_owned();
            State::start(mark, registry, source.keys_made, import.pin_later)
        });
        let path = import
            .rejected
            .clone()
            .unwrap_or_else(|| beside(&import.file, "rejected.csv"));
        let rejects = RejectsFile::resumed(&path, start.rejects_bytes, &start.rejects_mark)
            .map_err(|error| {
                Failure::new(
                    Exit::Fault,
                    format!("cannot use {}: {error}", path.display()),
                )
            })?;
        if import.rejected.is_some() && rejects.path().is_none() {
            require_absent(&path)?;
        }
        Ok(Self {
            id: import_id(source.mark().as_bytes(), start.keys_made()),
            state: start.clone(),
            start,
            rejects,
            checkpoint,
            bar: ImportBar::new(length, global.json),
            by_bytes: length.is_some(),
        })
    }

    pub(super) fn observe(&mut self, progress: &Progress, rejects: &[Reject]) -> io::Result<()> {
        // A resumed import knows a new file as its own only from the saved progress.
        let creates_file = self.rejects.path().is_none() && !rejects.is_empty();
        self.rejects.append(rejects)?;
        self.state = self.start.advanced(progress, self.rejects.bytes());
        self.state.rejects_mark = self.rejects.mark();
        self.bar.update(
            if self.by_bytes {
                progress.end_offset
            } else {
                progress.settled
            },
            &Progress {
                settled: self.state.rows,
                rejected: self.state.rejected,
                ..*progress
            },
        );
        self.save(creates_file)
    }

    pub(super) fn save(&mut self, now: bool) -> io::Result<()> {
        match &mut self.checkpoint {
            Some(checkpoint) => checkpoint.save(&self.state, now),
            None => Ok(()),
        }
    }

    /// All rows are settled: there is nothing to go on with.
    pub(super) fn close(&self) -> io::Result<()> {
        self.checkpoint.as_ref().map_or(Ok(()), Checkpoint::remove)
    }
}

fn earlier(
    import: &Import,
    checkpoint: &Checkpoint,
    mark: &str,
    registry: &str,
) -> Result<Option<State>, Failure> {
    let state = checkpoint.load(mark, registry).map_err(|error| {
        let failure = Failure::because(Exit::Usage, &error);
        match error {
            CheckpointError::OtherContent { .. }
            | CheckpointError::OtherRegistry { .. }
            | CheckpointError::Malformed { .. } => {
                failure.with_advice("Start over with --restart: rows are not imported twice.")
            }
            CheckpointError::Read { .. } => failure,
        }
    })?;
    match state {
        Some(state) if state.pin_later != import.pin_later => {
            let begun = if state.pin_later { "with" } else { "without" };
            let text = format!(
                "this import was started {begun} --pin-later and must be resumed the same way"
            );
            Err(Failure::usage(text))
        }
        state => Ok(state),
    }
}

/// `forms.csv` and `rejected.csv` make `forms.csv.rejected.csv`; a pipe's files stand in the current directory.
pub(super) fn beside(file: &Path, extension: &str) -> PathBuf {
    if from_pipe(file) {
        return PathBuf::from(format!("stdin.{extension}"));
    }
    let mut name = file.as_os_str().to_owned();
    name.push(".");
    name.push(extension);
    PathBuf::from(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_stand_beside_the_input() {
        assert_eq!(
            beside(Path::new("a/forms.csv"), "rejected.csv"),
            PathBuf::from("a/forms.csv.rejected.csv")
        );
        assert_eq!(
            beside(Path::new("-"), "progress.json"),
            PathBuf::from("stdin.progress.json")
        );
    }
}
