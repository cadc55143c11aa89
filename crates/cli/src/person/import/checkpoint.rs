//! How far an import came, in a small file beside its input, so that the next run goes on from there.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use banyan_domain::Timestamp;
use banyan_import::pipeline::{Progress, still_good};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Bytes at either end of the input by which it is known again.
const SAMPLE_BYTES: u64 = 1 << 20;

/// The file is written at most this often; what it misses is sent again and replayed.
const SAVE_EVERY: Duration = Duration::from_millis(500);

/// What the file holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct State {
    /// Hash of the input's size and both its ends.
    content: String,
    /// The registry that the rows went to.
    #[serde(default)]
    registry: String,
    /// When the keys of its rows are said to be made, in milliseconds: rows that are sent again keep theirs.
    #[serde(default)]
    keys_made_ms: i64,
    /// Whether the numbers were left to a campaign: rows that are sent again must ask for the same.
    #[serde(default)]
    pub(crate) pin_later: bool,
    /// False in files of releases that counted empty rows, headings or subtotals as refused rows.
    #[serde(default)]
    counts_persons: bool,
    pub(crate) rows: u64,
    pub(crate) imported: u64,
    pub(crate) replayed: u64,
    pub(crate) rejected: u64,
    #[serde(default)]
    pub(crate) classes: Classes,
    /// Length of the file of rejected rows up to here.
    pub(crate) rejects_bytes: u64,
    #[serde(default)]
    pub(crate) rejects_mark: crate::person::import::rejects::Mark,
}

/// The number of rows in each class, as the registry found them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Classes {
    pub(crate) new: u64,
    pub(crate) same: u64,
    pub(crate) changed: u64,
    pub(crate) stale: u64,
    pub(crate) ambiguous: u64,
    /// Of the ambiguous rows, the new ones that may be of a person anywhere in the country.
    #[serde(default)]
    pub(crate) queried: u64,
    /// Rows that wait for the centre to confirm them. They are neither imported nor rejected.
    #[serde(default)]
    pub(crate) referred: u64,
}

impl Classes {
    /// Adds the rows of an import that changes no record.
    pub(crate) const fn with(self, progress: &Progress) -> Self {
        Self {
            new: self.new + progress.imported - progress.same - progress.stale,
            same: self.same + progress.same,
            changed: self.changed + progress.changed,
            stale: self.stale + progress.stale,
            ambiguous: self.ambiguous + progress.ambiguous,
            queried: self.queried + progress.queried,
            referred: self.referred + progress.referred,
        }
    }
}

impl std::fmt::Display for Classes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "{} new, {} the same, {} older than their record, {} changed, {} in doubt",
            self.new, self.same, self.stale, self.changed, self.ambiguous
        )?;
        if self.queried > 0 {
            let (queried, unknown) = (self.queried, self.new + self.queried);
            write!(
                f,
                "; {queried} of {unknown} new rows queried for a namesake"
            )?;
        }
        if self.referred > 0 {
            write!(f, "; {} for the centre to confirm", self.referred)?;
        }
        Ok(())
    }
}

impl State {
    /// Nothing done yet of the input with that content, at that registry.
    pub(crate) fn start(
        content: String,
        registry: String,
        keys_made: Timestamp,
        pin_later: bool,
    ) -> Self {
        Self {
            content,
            registry,
            keys_made_ms: keys_made.get(),
            pin_later,
            counts_persons: true,
            rows: 0,
            imported: 0,
            replayed: 0,
            rejected: 0,
            classes: Classes::default(),
            rejects_bytes: 0,
            rejects_mark: Default::default(),
        }
    }

    /// When the keys of the rows are said to be made.
    pub(crate) const fn keys_made(&self) -> Timestamp {
        Timestamp(self.keys_made_ms)
    }

    /// The same, with keys that do not expire soon.
    pub(crate) fn with_good_keys(self, now: Timestamp) -> Self {
        let made = still_good(Some(self.keys_made()), now);
        Self {
            keys_made_ms: made.get(),
            ..self
        }
    }

    /// The same from the first row on: those that are in already are sent again, under the keys that they had.
    pub(crate) fn rewound(self) -> Self {
        let made = self.keys_made();
        Self::start(self.content, self.registry, made, self.pin_later)
    }

    /// The state after `progress` more than this one.
    pub(crate) fn advanced(&self, progress: &Progress, rejects_bytes: u64) -> Self {
        Self {
            content: self.content.clone(),
            registry: self.registry.clone(),
            keys_made_ms: self.keys_made_ms,
            pin_later: self.pin_later,
            counts_persons: true,
            rows: self.rows + progress.settled,
            imported: self.imported + progress.imported,
            replayed: self.replayed + progress.replayed,
            rejected: self.rejected + progress.rejected,
            classes: self.classes.with(progress),
            rejects_bytes,
            rejects_mark: self.rejects_mark.clone(),
        }
    }
}

/// Why an earlier run's progress cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CheckpointError {
    #[error("cannot read {}", path.display())]
    Read {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("{} is not a progress file", path.display())]
    Malformed { path: PathBuf },
    #[error("{} does not match the input: the input has changed", path.display())]
    OtherContent { path: PathBuf },
    #[error("{} belongs to an import into another registry, or of an older release", path.display())]
    OtherRegistry { path: PathBuf },
}

/// The progress file of one import.
#[derive(Debug)]
pub(crate) struct Checkpoint {
    path: PathBuf,
    saved: Option<Instant>,
}

impl Checkpoint {
    pub(crate) fn new(path: PathBuf) -> Self {
        Self { path, saved: None }
    }

    /// What an earlier run left, if it left anything for this content and this registry.
    pub(crate) fn load(
        &self,
        content: &str,
        registry: &str,
    ) -> Result<Option<State>, CheckpointError> {
        let path = self.path.clone();
        let text = match std::fs::read_to_string(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => return Err(CheckpointError::Read { path, source }),
        };
        match serde_json::from_str::<State>(&text) {
            Ok(state) if state.content != content => Err(CheckpointError::OtherContent { path }),
            // Nothing is missing here that another one has.
            Ok(state) if state.registry != registry && state.rows == 0 => Ok(None),
            // Rows that another one has would be missing here, and nobody would know.
            Ok(state) if state.registry != registry => Err(CheckpointError::OtherRegistry { path }),
            // Skipping that many rows could skip too far. The registry recognises those it has.
            Ok(state) if !state.counts_persons && state.rejected > 0 => Ok(None),
            Ok(state) => Ok(Some(state)),
            Err(_) => Err(CheckpointError::Malformed { path }),
        }
    }

    /// Saves the state, unless that was done a moment ago and `now` does not insist.
    pub(crate) fn save(&mut self, state: &State, now: bool) -> io::Result<()> {
        if !now && self.saved.is_some_and(|saved| saved.elapsed() < SAVE_EVERY) {
            return Ok(());
        }
        banyan_io::durable::replace(&self.path, &serde_json::to_vec_pretty(state)?)?;
        self.saved = Some(Instant::now());
        Ok(())
    }

    /// Removes the file: the import is complete.
    pub(crate) fn remove(&self) -> io::Result<()> {
        match std::fs::remove_file(&self.path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }
}

/// What an input is known by: BLAKE3 of its size, its first and its last MiB. Hashing all of a national file would take
/// minutes; a change between the ends still gives the changed rows keys of their own.
pub(crate) fn content_mark(file: &mut File) -> io::Result<String> {
    let size = file.metadata()?.len();
    let mut hasher = blake3::Hasher::new_derive_key("banyan import, what a file is known by, 1");
    hasher.update(&size.to_le_bytes());
    for start in [0, size.saturating_sub(SAMPLE_BYTES)] {
        file.seek(SeekFrom::Start(start))?;
        let mut sample = Vec::new();
        Read::by_ref(file)
            .take(SAMPLE_BYTES)
            .read_to_end(&mut sample)?;
        hasher.update(&sample);
    }
    file.seek(SeekFrom::Start(0))?;
    Ok(hasher.finalize().to_hex().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_that_may_have_counted_other_rows_is_dropped() {
        let folder = tempfile::tempdir().unwrap();
        let mut checkpoint = Checkpoint::new(folder.path().join("progress.json"));
        for (counts_persons, rejected, resumed) in
            [(false, 1, None), (false, 0, Some(9)), (true, 1, Some(9))]
        {
            let start = State::start("c".into(), "r".into(), Timestamp(7), false);
            checkpoint
                .save(
                    &State {
                        counts_persons,
                        rejected,
                        rows: 9,
                        ..start
                    },
                    true,
                )
                .unwrap();
            let state = checkpoint.load("c", "r").unwrap();
            assert_eq!(state.map(|it| it.rows), resumed);
        }
    }

    #[test]
    fn progress_is_found_again_for_the_same_content_and_registry_only() {
        let folder = tempfile::tempdir().unwrap();
        let input = folder.path().join("forms.csv");
        std::fs::write(&input, "one").unwrap();
        let content = content_mark(&mut File::open(&input).unwrap()).unwrap();
        let mut checkpoint = Checkpoint::new(folder.path().join("forms.csv.progress.json"));
        assert!(checkpoint.load(&content, "here").unwrap().is_none());
        let begun = State::start(content.clone(), "elsewhere".to_owned(), Timestamp(7), false);
        checkpoint.save(&begun, true).unwrap();
        assert!(checkpoint.load(&content, "here").unwrap().is_none());
        let progress = Progress {
            settled: 5,
            imported: 4,
            rejected: 1,
            ..Progress::default()
        };
        let state = State::start(content.clone(), "here".to_owned(), Timestamp(7), false)
            .advanced(&progress, 77);
        checkpoint.save(&state, true).unwrap();
        assert_eq!(
            checkpoint.load(&content, "here").unwrap().as_ref(),
            Some(&state)
        );
        let rewound = state.rewound();
        assert_eq!((rewound.rows, rewound.rejects_bytes), (0, 0));
        assert_eq!(rewound.keys_made(), Timestamp(7));
        assert!(matches!(
            checkpoint.load(&content, "elsewhere"),
            Err(CheckpointError::OtherRegistry { .. })
        ));
        std::fs::write(&input, "two").unwrap();
        let other = content_mark(&mut File::open(&input).unwrap()).unwrap();
        assert!(matches!(
            checkpoint.load(&other, "here"),
            Err(CheckpointError::OtherContent { .. })
        ));
        checkpoint.remove().unwrap();
        assert!(checkpoint.load(&content, "here").unwrap().is_none());
    }
}
