//! The functions that `shim.cc` calls. It passes valid pointers, and frees each box once.
#![expect(unsafe_code, reason = "RocksDB's file system interface is C++")]
#![expect(
    clippy::redundant_allocation,
    reason = "C++ needs a pointer to the `Arc` itself"
)]

use std::ffi::{CStr, OsStr, c_char, c_int, c_void};
use std::os::fd::AsRawFd as _;
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;
use std::sync::{Arc, RwLockReadGuard};
use std::{io, slice};

use nix::errno::Errno;
use nix::libc;

use crate::file::{File, Refusal};
use crate::handle::{Handle, Mode};
use crate::{FileSystem, lock_names};

pub(crate) fn env(files: FileSystem) -> rocksdb::Env {
    unsafe extern "C" {
        fn bny_create_env(files: *mut c_void) -> *mut c_void;
    }
    // SAFETY: the shim takes over the box and returns a new `rocksdb_env_t`.
    unsafe { rocksdb::Env::from_raw(bny_create_env(Box::into_raw(Box::new(files)).cast()).cast()) }
}

fn code(result: io::Result<()>) -> c_int {
    let Err(error) = result else { return 0 };
    match error.get_ref().and_then(|it| it.downcast_ref()) {
        Some(Refusal::Damaged) => -1,
        Some(Refusal::Plain) => -2,
        Some(Refusal::UnknownKey) => -3,
        None => error.raw_os_error().unwrap_or(libc::EINVAL),
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn bny_open(
    files: &FileSystem,
    name: *const c_char,
    mode: c_int,
    recycled: *const c_char,
    file: &mut Option<Box<Arc<Handle>>>,
) -> c_int {
    // SAFETY: `name` is a C string, and so is `recycled` unless it is null.
    let path = |it| Path::new(OsStr::from_bytes(unsafe { CStr::from_ptr(it) }.to_bytes()));
    let mode = match mode {
        0 => Mode::Once,
        1 => Mode::Random,
        2 if recycled.is_null() => Mode::Create,
        2 => Mode::Recycle(path(recycled)),
        _ => Mode::Trim,
    };
    code(Handle::open(files, path(name), mode).map(|it| *file = Some(Box::new(it))))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn bny_read(
    file: &Arc<Handle>,
    at: u64,
    data: *mut u8,
    size: &mut usize,
) -> c_int {
    // SAFETY: `data` has room for `size` bytes, which are initialised before they are borrowed.
    let data = unsafe {
        data.write_bytes(0, *size);
        slice::from_raw_parts_mut(data, *size)
    };
    code(file.file().read_at(data, at).map(|count| *size = count))
}

#[unsafe(no_mangle)]
extern "C" fn bny_size(file: &Arc<Handle>, size: &mut u64) -> c_int {
    code(file.size().map(|it| *size = it))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn bny_append(file: &Arc<Handle>, data: *const u8, size: usize) -> c_int {
    // SAFETY: `data` holds `size` bytes.
    code(file.append(unsafe { slice::from_raw_parts(data, size) }))
}

#[unsafe(no_mangle)]
extern "C" fn bny_finish(file: &Arc<Handle>, size: u64) -> c_int {
    code(file.finish(size))
}

#[unsafe(no_mangle)]
extern "C" fn bny_sync(file: &Arc<Handle>) -> c_int {
    code(file.sync())
}

#[unsafe(no_mangle)]
extern "C" fn bny_write_back(file: &Arc<Handle>, offset: u64, size: u64) -> c_int {
    code(file.file().write_back(offset, size))
}

impl File {
    /// Starts writing a range to the disk, so that the final sync is short.
    pub fn write_back(&self, offset: u64, size: u64) -> io::Result<()> {
        let [offset, size] = [offset + self.start(), size].map(u64::cast_signed);
        let (descriptor, flags) = (self.raw.as_raw_fd(), libc::SYNC_FILE_RANGE_WRITE);
        // SAFETY: the descriptor is open, and no memory is passed.
        match Errno::result(unsafe { libc::sync_file_range(descriptor, offset, size, flags) }) {
            Ok(_) | Err(Errno::ENOSYS) => Ok(()),
            Err(errno) => Err(errno.into()),
        }
    }
}

#[unsafe(no_mangle)]
extern "C" fn bny_free_file(_: Box<Arc<Handle>>) {}

#[unsafe(no_mangle)]
extern "C" fn bny_free_keys(_: Box<FileSystem>) {}

#[unsafe(no_mangle)]
extern "C" fn bny_lock_names() -> Box<RwLockReadGuard<'static, ()>> {
    Box::new(lock_names())
}

#[unsafe(no_mangle)]
extern "C" fn bny_unlock_names(_: Box<RwLockReadGuard<'static, ()>>) {}
