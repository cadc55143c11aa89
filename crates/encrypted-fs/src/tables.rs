//! Checks a table's records while RocksDB writes it, and stamps the table if all pass. Its block
//! checksums then show that the records still pass, without decompressing them.
#![expect(unsafe_code, reason = "RocksDB's C API has neither function")]

use std::ffi::c_void;
use std::slice;

use rocksdb::{AsRawPtr as _, Options};

/// A check of single records.
pub trait RecordCheck {
    /// Identifies the check in stored tables.
    const STAMP: u8;

    /// Whether a record passes.
    fn accepts(key: &[u8], value: &[u8]) -> bool;
}

type Accepts = unsafe extern "C" fn(*const u8, usize, *const u8, usize) -> bool;
type Reads = unsafe extern "C" fn(*mut c_void, u64, *mut u8, usize) -> usize;
type Source<'a> = &'a mut dyn FnMut(&mut [u8], u64) -> usize;

unsafe extern "C" {
    fn bny_stamp_tables(options: *mut c_void, accepts: Accepts, stamp: u8);
    fn bny_table_is_sound(reads: Reads, source: *mut c_void, size: u64, stamp: u8) -> bool;
}

/// Stamps the tables that are written with `options`. A table with a failing record is written
/// without a stamp.
pub fn stamp<C: RecordCheck>(options: &mut Options) {
    // SAFETY: the options are borrowed exclusively, and the pointer is not kept.
    unsafe { bny_stamp_tables(options.as_raw_ptr().cast(), accepts::<C>, C::STAMP) }
}

/// Whether a table of `size` bytes has the stamp and its blocks match their checksums. `read` fills
/// a buffer from an offset and returns the count. Data blocks are read in order.
pub fn is_sound<C: RecordCheck>(size: u64, mut read: Source<'_>) -> bool {
    // SAFETY: `read` is used only on this thread and during the call.
    unsafe { bny_table_is_sound(reads, (&raw mut read).cast(), size, C::STAMP) }
}

unsafe extern "C" fn accepts<C: RecordCheck>(
    key: *const u8,
    key_size: usize,
    value: *const u8,
    value_size: usize,
) -> bool {
    let bytes = |data, size| match size {
        0 => &[][..],
        // SAFETY: RocksDB passes two slices that outlive the call.
        _ => unsafe { slice::from_raw_parts(data, size) },
    };
    C::accepts(bytes(key, key_size), bytes(value, value_size))
}

unsafe extern "C" fn reads(source: *mut c_void, offset: u64, data: *mut u8, size: usize) -> usize {
    // SAFETY: `source` comes from `is_sound`. `data` has room for `size` bytes, which are
    // initialised before they are borrowed.
    let (read, data) = unsafe {
        data.write_bytes(0, size);
        (
            &mut *source.cast::<Source<'_>>(),
            slice::from_raw_parts_mut(data, size),
        )
    };
    read(data, offset).min(size)
}
