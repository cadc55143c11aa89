//! A private copy of a node's log and state, which can be read and changed without touching the
//! original. Tables are linked where possible, so a copy costs little time and space.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use crate::encryption::{KEY_RING, SPARE_KEY_RING, Unlocked};
use crate::lock::{Closed, Hold};
use crate::{
    FaultCell, LogStore, OpenError, StateStore, StoreOptions, Stores, files, identity, timeline_of,
};

const CLOSE_TIMEOUT: Duration = Duration::from_secs(600);
const COPIED: [&str; 3] = [identity::FILE, KEY_RING, SPARE_KEY_RING];

/// Dropping it deletes the copy. Drop its views first.
#[derive(Debug)]
pub struct Shadow {
    /// The log, which must only be read.
    pub log: LogStore,
    /// The state, or why it cannot be opened.
    pub state: Result<StateStore, OpenError>,
    /// The timeline of the original.
    pub timeline: i64,
    /// Last, so that the stores close first.
    _scratch: Scratch,
}

#[derive(Debug)]
struct Scratch(PathBuf, Option<Closed>);

impl Drop for Scratch {
    fn drop(&mut self) {
        if let Some(closed) = &self.1 {
            let _ = closed.wait(CLOSE_TIMEOUT);
        }
        // The next copy removes what is left.
        let _ = files::remove_directory(&self.0);
    }
}

impl Shadow {
    /// Copies a stopped node's directory to `scratch`, even one that the node refuses to open.
    /// Unless the caller `holds_lock`, a directory that is in use is refused. Blocks.
    ///
    /// # Errors
    /// It belongs to another cluster, or its keys or its log cannot be read.
    pub fn of_stopped(
        (source, holds_lock): (&Path, bool),
        cluster: &str,
        scratch: &Path,
        options: &StoreOptions,
    ) -> Result<Self, OpenError> {
        // A disk may be mounted read-only.
        let _hold = match (!holds_lock).then(|| Hold::take(source)) {
            Some(Err(error @ OpenError::Locked { .. })) => return Err(error),
            hold => hold,
        };
        identity::check_cluster(source, cluster)?;
        Unlocked::check(source, options.master_key.as_ref())?;
        Self::open(source, scratch, options, None, || {
            for name in ["log", "log.watermark"] {
                copy(&source.join(name), &scratch.join(name))?;
            }
            // Opening reports a state that is incomplete.
            let _ = copy(&source.join("state"), &scratch.join("state"));
            Ok(())
        })
    }

    /// Copies the state of open stores to `scratch`. The log is theirs. Blocks.
    ///
    /// # Errors
    /// No checkpoint can be taken or copied.
    pub fn of_open(
        stores: &Stores,
        scratch: &Path,
        options: &StoreOptions,
    ) -> Result<Self, OpenError> {
        let applied = stores.state.applied();
        let checkpoint = applied.map(|_| stores.state.checkpoint().wait());
        let checkpoint = checkpoint.transpose()?;
        let log = Some((stores.log.clone(), checkpoint.is_none()));
        Self::open(stores.directory(), scratch, options, log, || {
            let Some(checkpoint) = checkpoint else {
                return Ok(());
            };
            copy(checkpoint.directory(), &scratch.join("state/1"))?;
            fs::write(scratch.join("state/CURRENT"), "1\n")
        })
    }

    /// `borrowed` is the original's log, and whether the state starts empty.
    fn open(
        source: &Path,
        path: &Path,
        options: &StoreOptions,
        borrowed: Option<(LogStore, bool)>,
        fill: impl FnOnce() -> io::Result<()>,
    ) -> Result<Self, OpenError> {
        let mut scratch = Scratch(path.to_owned(), None);
        let prepare = || {
            files::remove_directory(path)?;
            files::create_directory(path)?;
            for name in COPIED.iter().filter(|it| source.join(it).exists()) {
                copy(&source.join(name), &path.join(name))?;
            }
            fill()?;
            timeline_of(source).read()
        };
        let timeline = prepare().map_err(|error| OpenError::Io {
            path: source.to_owned(),
            source: error,
        })?;
        let options = &StoreOptions {
            loading: true,
            ..options.clone()
        };
        let hold = Hold::take(path)?;
        scratch.1 = Some(hold.closed());
        // A plain directory's copy stays plain, so that its files can go back.
        let master = options.master_key.as_ref();
        let master = master.filter(|_| crate::encryption::is_encrypted(path));
        let encryption = Unlocked::check(path, master)?.open(false, &hold)?;
        let files = encryption.map(|it| it.files()).unwrap_or_default();
        let shared = options.share(hold, files);
        let shared = Arc::new(shared.map_err(|error| OpenError::Database {
            store: "log",
            source: error.into(),
        })?);
        // Each store has its own fault, so that a damaged state leaves the log readable.
        let (is_new, fault) = (borrowed.is_some(), FaultCell::default);
        let own = LogStore::open(&path.join("log"), options, &shared, fault(), is_new)?;
        let (log, is_empty) = borrowed.unwrap_or_else(|| (own.clone(), false));
        Ok(Self {
            state: StateStore::open(path, options, &shared, fault(), own, is_empty),
            log,
            timeline,
            _scratch: scratch,
        })
    }
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_dir() {
        files::create_directory(to)?;
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name();
            copy(&from.join(&name), &to.join(&name))?;
        }
    } else if from.extension().is_none_or(|it| it != "sst") || files::hard_link(from, to).is_err() {
        // Unlike `fs::copy`, this does not make the copy of a read-only file read-only.
        io::copy(&mut fs::File::open(from)?, &mut fs::File::create_new(to)?)?;
    }
    Ok(())
}
