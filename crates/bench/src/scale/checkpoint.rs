//! The files of a checkpoint: how many bytes they have, and how fast they are copied by a program that does nothing else.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use nix::fcntl::{PosixFadviseAdvice, posix_fadvise};

use crate::process::Launch;

const COPIED_WITHIN: Duration = Duration::from_secs(3_600);
/// Tables are merged long after they were written: so long none has come or gone once that is over.
const QUIET_FOR: Duration = Duration::from_secs(5);
const QUIET_WITHIN: Duration = Duration::from_secs(120);

/// The newest checkpoint in a node's data directory.
///
/// # Errors
/// That there is none.
pub(super) fn newest(data: &Path) -> anyhow::Result<PathBuf> {
    let folder = data.join("checkpoints");
    let mut newest = None;
    for entry in fs::read_dir(&folder)? {
        // Named by its position; one that is being taken has a word for a name.
        let index: Option<u64> = entry?
            .file_name()
            .to_str()
            .and_then(|name| name.parse().ok());
        newest = newest.max(index);
    }
    let newest = newest.with_context(|| format!("no checkpoint in {}", folder.display()))?;
    Ok(folder.join(newest.to_string()))
}

/// Has the system forget what it holds in memory of the files, so that whoever reads them next reads the disk.
///
/// # Errors
/// What the file system says.
pub(super) fn evict(checkpoint: &Path) -> anyhow::Result<()> {
    for entry in fs::read_dir(checkpoint)? {
        let file = File::open(entry?.path())?;
        file.sync_all()?;
        posix_fadvise(&file, 0, 0, PosixFadviseAdvice::POSIX_FADV_DONTNEED)?;
    }
    Ok(())
}

/// Copies the files with `cp` into a folder that does not exist, and removes them; megabytes a second until the system has them, but not its disk.
///
/// # Errors
/// That `cp` fails.
pub(super) fn copy(checkpoint: &Path, to: &Path) -> anyhow::Result<f64> {
    let copying = Launch {
        name: "cp".to_owned(),
        program: PathBuf::from("/bin/cp"),
        arguments: vec![
            "--recursive".to_owned(),
            "--reflink=never".to_owned(),
            checkpoint.display().to_string(),
            to.display().to_string(),
        ],
        log: to.with_extension("log"),
        user: None,
    };
    let begun = Instant::now();
    copying.run(COPIED_WITHIN)?;
    let took = begun.elapsed();
    let mut bytes = 0;
    for entry in fs::read_dir(to)? {
        bytes += entry?.metadata()?.len();
    }
    fs::remove_dir_all(to)?;
    ensure!(bytes > 0, "the checkpoint is empty");
    Ok(bytes as f64 / 1e6 / took.as_secs_f64())
}

/// Waits until the tables below these folders stay what they are. What is measured before shares the machine with the merging.
///
/// # Errors
/// That the folders cannot be read.
pub(crate) async fn quiet(folders: &[PathBuf]) -> anyhow::Result<bool> {
    let begun = Instant::now();
    let all = || -> anyhow::Result<Vec<_>> { folders.iter().map(|one| tables(one)).collect() };
    let (mut seen, mut since) = (all()?, Instant::now());
    while since.elapsed() < QUIET_FOR {
        if begun.elapsed() > QUIET_WITHIN {
            return Ok(false);
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
        let now = all()?;
        if now != seen {
            (seen, since) = (now, Instant::now());
        }
    }
    Ok(true)
}

/// The tables below a folder, with their sizes in bytes.
///
/// # Errors
/// That the folder cannot be read.
pub(crate) fn tables(folder: &Path) -> anyhow::Result<BTreeMap<PathBuf, u64>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        // Compaction removes files meanwhile.
        let Ok(metadata) = path.symlink_metadata() else {
            continue;
        };
        if metadata.is_dir() {
            found.append(&mut tables(&path)?);
        } else if path.extension().is_some_and(|kind| kind == "sst") {
            found.insert(path, metadata.len());
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_checkpoint_is_copied_and_its_tables_are_counted() {
        let data = tempfile::tempdir().unwrap();
        for name in ["checkpoints/9", "checkpoints/10", "checkpoints/new"] {
            fs::create_dir_all(data.path().join(name)).unwrap();
        }
        let checkpoint = newest(data.path()).unwrap();
        assert!(checkpoint.ends_with("10"));
        for (name, bytes) in [("000007.sst", 300_000), ("MANIFEST", 7)] {
            fs::write(checkpoint.join(name), vec![7; bytes]).unwrap();
        }
        evict(&checkpoint).unwrap();
        let to = data.path().join("copy");
        assert!(copy(&checkpoint, &to).unwrap() > 0.0);
        assert!(!to.exists());
        let tables = tables(data.path()).unwrap();
        assert_eq!(tables.into_values().collect::<Vec<_>>(), [300_000]);
    }
}
