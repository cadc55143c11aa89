//! Output files. No command replaces a file, because its user may have edited it.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use crate::shell::failure::Failure;

/// Refuses a name that is taken, so that a command can stop before it does any work.
pub(crate) fn require_absent(path: &Path) -> Result<(), Failure> {
    if path.symlink_metadata().is_ok() {
        let failure = Failure::usage(format!("{} exists already", path.display()));
        return Err(failure.with_advice("Give a new name, or move that file away."));
    }
    Ok(())
}

/// An output file that is known to be writable, and appears only when it is complete.
pub(crate) struct NewFile {
    file: NamedTempFile,
    path: PathBuf,
}

impl NewFile {
    pub(crate) fn create(path: &Path) -> Result<Self, Failure> {
        require_absent(path)?;
        let folder = path.parent().unwrap_or(Path::new(""));
        Ok(Self {
            file: NamedTempFile::new_in(folder).map_err(|it| unwritable(path, &it))?,
            path: path.to_owned(),
        })
    }

    /// Returns the file's name. Fails if another program has taken it meanwhile.
    pub(crate) fn publish(self, content: &[u8]) -> Result<String, Failure> {
        let Self { mut file, path } = self;
        file.write_all(content)
            .and_then(|()| banyan_io::durable::publish_new(file, &path))
            .map_err(|it| unwritable(&path, &it))?;
        Ok(path.display().to_string())
    }
}

/// Writes a JSON report to a new file, and creates its folder.
pub(crate) fn write_report(path: &Path, report: &impl serde::Serialize) -> Result<(), Failure> {
    let folder = path.parent().map_or(Ok(()), fs::create_dir_all);
    folder.map_err(|it| unwritable(path, &it))?;
    let text = serde_json::to_string_pretty(report).unwrap_or_default() + "\n";
    NewFile::create(path)?.publish(text.as_bytes()).map(drop)
}

/// Creates the first free [`numbered`] name of a path, and returns the file and its number.
pub(crate) fn create_numbered(path: &Path) -> io::Result<(File, u32)> {
    let mut number = 1;
    loop {
        match File::create_new(numbered(path, number)) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => number += 1,
            created => return Ok((created?, number)),
        }
    }
}

/// `a.csv`, then `a.2.csv`, `a.3.csv` and so on.
pub(crate) fn numbered(path: &Path, number: u32) -> PathBuf {
    match path.extension() {
        _ if number < 2 => path.to_owned(),
        Some(extension) => path
            .with_extension(number.to_string())
            .with_added_extension(extension),
        None => path.with_added_extension(number.to_string()),
    }
}

fn unwritable(path: &Path, error: &io::Error) -> Failure {
    Failure::usage(format!("cannot write {}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_kept_whenever_it_appears() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.corrections.xlsx");
        let late = NewFile::create(&path).unwrap();
        fs::write(&path, "edited").unwrap();
        assert!(late.publish(b"new").is_err() && NewFile::create(&path).is_err());
        for expected in ["a.corrections.2.xlsx", "a.corrections.3.xlsx"] {
            let (_, number) = create_numbered(&path).unwrap();
            assert_eq!(numbered(&path, number), folder.path().join(expected));
        }
        assert_eq!(fs::read_to_string(&path).unwrap(), "edited");
    }
}
