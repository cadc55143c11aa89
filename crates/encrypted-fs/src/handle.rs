//! The files that RocksDB has open. A rewrite moves each handle to the new copy.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::{fs, io};

use nix::fcntl::{PosixFadviseAdvice, posix_fadvise};

use crate::file::{self, File, Inode};
use crate::{FileSystem, Format, lock_names};

#[derive(Clone, Copy)]
pub(crate) enum Mode<'a> {
    /// A short read, which may finish on a replaced file.
    Once,
    Random,
    Create,
    /// Overwrites this obsolete write-ahead log, under a new name and salt.
    Recycle(&'a Path),
    /// Recovery reopens a write-ahead log only to shorten it.
    Trim,
}

pub(crate) struct Handle {
    pub(crate) is_writer: bool,
    state: Mutex<State>,
}

pub(crate) struct State {
    pub(crate) file: Arc<File>,
    /// A writer's position. A recycled file is longer.
    pub(crate) end: u64,
    /// After a truncation or a failed write, an append would reuse the key stream.
    may_append: bool,
    /// The file's name may not be durable, so no sync may succeed.
    pub(crate) is_broken: bool,
}

/// The open handles of one file system.
#[derive(Default)]
pub(crate) struct Handles(Vec<(Inode, Weak<Handle>)>);

impl Handles {
    fn add(&mut self, inode: Inode, handle: &Arc<Handle>) {
        if self.0.len() == self.0.capacity() {
            self.0.retain(|it| it.1.strong_count() > 0);
            self.0.reserve(self.0.len());
        }
        self.0.push((inode, Arc::downgrade(handle)));
    }

    pub(crate) fn of(&self, inode: Inode) -> Vec<Arc<Handle>> {
        let found = self.0.iter().filter(|it| it.0 == inode);
        found.filter_map(|it| it.1.upgrade()).collect()
    }

    pub(crate) fn relabel(&mut self, from: Inode, to: Inode) {
        let found = self.0.iter_mut().filter(|it| it.0 == from);
        found.for_each(|it| it.0 = to);
    }
}

impl Handle {
    pub(crate) fn open(files: &FileSystem, path: &Path, mode: Mode<'_>) -> io::Result<Arc<Self>> {
        let _names = lock_names();
        let reopen = |path| fs::File::options().read(true).write(true).open(path);
        let name = path.file_name().unwrap_or_default().as_encoded_bytes();
        let file = match mode {
            Mode::Once if name.starts_with(b"MANIFEST-") => {
                files.open(path)?.without_zero_tail()?
            }
            Mode::Once | Mode::Random => files.open(path)?,
            Mode::Create => files.begin(file::create(path)?)?,
            Mode::Recycle(old) => {
                let raw = reopen(old)?;
                fs::rename(old, path)?;
                files.begin(raw)?
            }
            Mode::Trim => files.unlock(reopen(path)?)?,
        };
        if let Mode::Random = mode {
            advise_random(&file);
        }
        let inode = file.inode()?;
        let state = State {
            end: if let Mode::Trim = mode {
                file.size()?
            } else {
                0
            },
            file: Arc::new(file),
            may_append: matches!(mode, Mode::Create | Mode::Recycle(_)),
            is_broken: false,
        };
        let handle = Arc::new(Self {
            is_writer: !matches!(mode, Mode::Once | Mode::Random),
            state: Mutex::new(state),
        });
        if !matches!(mode, Mode::Once) {
            files.handles().add(inode, &handle);
        }
        Ok(handle)
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn file(&self) -> Arc<File> {
        Arc::clone(&self.state().file)
    }

    pub(crate) fn size(&self) -> io::Result<u64> {
        if self.is_writer {
            Ok(self.state().end)
        } else {
            self.file().size()
        }
    }

    pub(crate) fn append(&self, data: &[u8]) -> io::Result<()> {
        let mut state = self.state();
        if !std::mem::take(&mut state.may_append) {
            return Err(io::ErrorKind::Unsupported.into());
        }
        state.file.write_at(data, state.end)?;
        (state.end, state.may_append) = (state.end + data.len() as u64, true);
        Ok(())
    }

    /// Ends the file at `size` or at the writer's position, whichever is less.
    pub(crate) fn finish(&self, size: u64) -> io::Result<()> {
        let mut state = self.state();
        (state.end, state.may_append) = (state.end.min(size), false);
        let file = &state.file;
        if file.format == Format::Empty || file.size()? > state.end {
            file.raw.set_len(file.start() + state.end)?;
        }
        Ok(())
    }

    /// A concurrent rewrite syncs its own copy, so either file has the data afterwards.
    pub(crate) fn sync(&self) -> io::Result<()> {
        self.file().sync()?;
        if self.state().is_broken {
            return Err(nix::errno::Errno::EIO.into());
        }
        Ok(())
    }
}

pub(crate) fn advise_random(file: &File) {
    let _ = posix_fadvise(&file.raw, 0, 0, PosixFadviseAdvice::POSIX_FADV_RANDOM);
}
