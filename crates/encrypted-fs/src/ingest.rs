//! Adds finished tables to several column families at once.
#![expect(unsafe_code, reason = "RocksDB's C API ingests into only one family")]

use std::ffi::c_void;
use std::path::PathBuf;

use rocksdb::{AsColumnFamilyRef as _, AsRawPtr as _, ColumnFamily, DB};

/// A table that `SstFileWriter` has finished, on the file system of its database.
pub struct Table<'a> {
    /// The family that takes it.
    pub family: &'a ColumnFamily,
    /// Its file, which is moved into the database.
    pub path: PathBuf,
}

#[repr(C)]
struct RawTable {
    family: *mut c_void,
    path: *const u8,
    path_size: usize,
}

unsafe extern "C" {
    fn bny_ingest(
        db: *mut c_void,
        tables: *const RawTable,
        count: usize,
        error: *mut u8,
        error_size: usize,
    ) -> bool;
}

/// Moves at most one table for each family into `db`, durably. A crash leaves all of them there or
/// none. The families must be those of `db`. The error is RocksDB's message.
pub fn ingest(db: &DB, tables: &[Table<'_>]) -> Result<(), String> {
    let tables = Vec::from_iter(tables.iter().map(|table| {
        let path = table.path.as_os_str().as_encoded_bytes();
        RawTable {
            family: table.family.inner().cast(),
            path: path.as_ptr(),
            path_size: path.len(),
        }
    }));
    let mut error = [0_u8; 512];
    // SAFETY: all pointers are borrowed for the call, with their lengths, and none is kept.
    let is_ingested = unsafe {
        bny_ingest(
            db.as_raw_ptr().cast(),
            tables.as_ptr(),
            tables.len(),
            error.as_mut_ptr(),
            error.len(),
        )
    };
    if is_ingested {
        return Ok(());
    }
    let message = String::from_utf8_lossy(&error);
    Err(message.trim_end_matches('\0').to_owned())
}
