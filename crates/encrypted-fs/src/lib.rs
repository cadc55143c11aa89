//! Encrypted files, and a RocksDB file system that uses them (ADR 0072).
//!
//! Everything here blocks. An error of kind `InvalidData` means that a file is damaged, or is plain
//! where that is no longer allowed.
#![deny(missing_docs)]

mod ffi;
mod file;
mod handle;
mod header;
pub mod ingest;
mod rewrite;
pub mod tables;

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::Duration;
use std::{fmt, fs, io};

pub use file::{File, Inode, format_of};
pub use header::{DataKey, Format, HEADER_BYTES, KeyId};

static NAMES: RwLock<()> = RwLock::new(());

/// Must be held while a store's file or directory is renamed, linked or removed, so that a rewrite
/// does not bring it back and a survey does not miss it. Any number of threads can hold it.
pub fn lock_names() -> RwLockReadGuard<'static, ()> {
    NAMES.read().unwrap_or_else(PoisonError::into_inner)
}

/// Excludes [`lock_names`], or gives up after about 100 ms. It never queues, because that would
/// block other threads behind a long removal.
#[must_use]
pub fn freeze_names() -> Option<RwLockWriteGuard<'static, ()>> {
    (0..100).find_map(|_| {
        let frozen = NAMES.try_write();
        frozen
            .map_err(|_| std::thread::sleep(Duration::from_millis(1)))
            .ok()
    })
}

/// The files of one data directory. They are plain until it has keys. Clones share the keys.
#[derive(Clone, Default)]
pub struct FileSystem(Arc<Shared>);

#[derive(Default)]
struct Shared {
    /// The keys, the active one first, and whether plain files are still read.
    keys: Mutex<(Arc<[DataKey]>, bool)>,
    handles: Mutex<handle::Handles>,
}

impl fmt::Debug for FileSystem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FileSystem").finish_non_exhaustive()
    }
}

impl FileSystem {
    /// New files get the first key, and all keys are used for reading.
    pub fn set_keys(&self, keys: impl IntoIterator<Item = DataKey>, allows_plain: bool) {
        let keys = (keys.into_iter().collect(), allows_plain);
        *self.0.keys.lock().unwrap_or_else(PoisonError::into_inner) = keys;
    }

    /// Whether new files are encrypted.
    #[must_use]
    pub fn is_encrypted(&self) -> bool {
        !self.keys().0.is_empty()
    }

    /// The environment for a database in this directory.
    pub fn env(&self) -> Result<rocksdb::Env, rocksdb::Error> {
        if self.is_encrypted() {
            Ok(ffi::env(self.clone()))
        } else {
            rocksdb::Env::new()
        }
    }

    /// Opens a file for reading.
    pub fn open(&self, path: &Path) -> io::Result<File> {
        self.unlock(fs::File::open(path)?)
    }

    /// Appends to a file, or creates it. The file must have `offset` bytes and no other link.
    pub fn append(&self, path: &Path, offset: u64, data: &[u8]) -> io::Result<File> {
        let _names = lock_names();
        let mut options = fs::File::options();
        let options = options.read(true).write(true).create(true).truncate(false);
        let mut file = self.unlock(options.open(path)?)?;
        let size = file.size()?;
        if size != offset || file.raw.metadata()?.nlink() > 1 {
            let cause = format!("the file has {size} bytes and cannot resume at {offset}");
            return Err(io::Error::new(io::ErrorKind::InvalidInput, cause));
        }
        if file.format == Format::Empty {
            file.raw.set_len(0)?;
            file = self.begin(file.raw)?;
        }
        file.write_at(data, offset)?;
        Ok(file)
    }

    fn keys(&self) -> (Arc<[DataKey]>, bool) {
        let keys = self.0.keys.lock();
        keys.unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn handles(&self) -> MutexGuard<'_, handle::Handles> {
        self.0
            .handles
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    fn unlock(&self, raw: fs::File) -> io::Result<File> {
        match self.keys() {
            (keys, _) if keys.is_empty() => Ok(File::plain(raw)),
            (keys, allows_plain) => File::unlock(raw, &keys, allows_plain),
        }
    }

    fn begin(&self, raw: fs::File) -> io::Result<File> {
        match self.keys().0.first() {
            Some(key) => File::begin(raw, key),
            None => Ok(File::plain(raw)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::handle::{Handle, Mode};
    use super::*;

    fn content(files: &FileSystem, path: &Path) -> Vec<u8> {
        let file = files.open(path).unwrap();
        let mut data = vec![0; file.size().unwrap() as usize];
        assert_eq!(file.read_at(&mut data, 0).unwrap(), data.len());
        data
    }

    fn with_new_key(files: &FileSystem) -> DataKey {
        let key = DataKey::generate().unwrap();
        let old = files.keys().0.to_vec();
        files.set_keys([key.clone()].into_iter().chain(old), true);
        key
    }

    #[test]
    fn a_writer_and_a_reader_continue_on_the_rewritten_file() {
        let (root, files) = (tempfile::tempdir().unwrap(), FileSystem::default());
        let [old, path, scratch] = ["old", "new", "scratch"].map(|it| root.path().join(it));
        with_new_key(&files);
        files.append(&old, 0, &[1; 9_000]).unwrap();
        let writer = Handle::open(&files, &path, Mode::Recycle(&old)).unwrap();
        writer.append(b"before ").unwrap();
        let reader = Handle::open(&files, &path, Mode::Random).unwrap();

        let key = with_new_key(&files);
        let mut meanwhile = |_| writer.append(b"during ");
        let paths = [path.clone()];
        files.rewrite(&paths, &scratch, &mut meanwhile).unwrap();
        files.set_keys([key], false);
        writer.append(b"after").unwrap();
        assert_eq!(content(&files, &path), b"before during after");
        assert_eq!(reader.size().unwrap(), 19);
        writer.finish(3).unwrap();
        assert!(writer.append(b"again").is_err());
        assert_eq!(content(&files, &path), b"bef");
    }

    #[test]
    fn zeros_after_a_manifest_leave_less_than_a_record_header() {
        let (root, files) = (tempfile::tempdir().unwrap(), FileSystem::default());
        with_new_key(&files);
        let path = root.path().join("MANIFEST-000001");
        files.append(&path, 0, &[1; 100]).unwrap();
        let raw = fs::File::options().write(true).open(&path).unwrap();
        raw.set_len(raw.metadata().unwrap().len() + 9_000).unwrap();
        let file = files.open(&path).unwrap().without_zero_tail().unwrap();
        let mut data = [0; 200];
        assert!((100..107).contains(&file.read_at(&mut data, 0).unwrap()));
        assert_eq!(data[..100], [1; 100]);
    }

    #[test]
    fn a_rewrite_keeps_links_and_never_undoes_a_removal_or_an_append() {
        let (root, files) = (tempfile::tempdir().unwrap(), FileSystem::default());
        let [a, b, c, scratch] = ["a", "b", "c", "scratch"].map(|it| root.path().join(it));
        fs::write(&a, "name").unwrap();
        let key = with_new_key(&files);
        let mut append = |_| files.append(&a, 4, b"!").map(drop);
        files
            .rewrite(std::slice::from_ref(&a), &scratch, &mut append)
            .unwrap();
        assert_eq!(fs::read(&a).unwrap(), b"name!");

        fs::hard_link(&a, &b).unwrap();
        fs::hard_link(&a, &c).unwrap();
        let paths = [a.clone(), b.clone(), c.clone()];
        files
            .rewrite(&paths, &scratch, &mut |_| fs::remove_file(&b))
            .unwrap();
        assert_eq!(format_of(&c).unwrap(), Format::Encrypted(key.id()));
        assert_eq!(content(&files, &a), b"name!");
        assert_eq!(fs::metadata(&a).unwrap().nlink(), 2);
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 2);

        fs::write(&b, "plain").unwrap();
        files.set_keys([key], false);
        assert_eq!(
            files.open(&b).err().unwrap().kind(),
            io::ErrorKind::InvalidData
        );
    }
}
