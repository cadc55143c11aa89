//! One open file, plain or encrypted. Offsets and sizes are those of the content.

use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::Path;
use std::{fmt, fs, io};

use nix::fcntl::{PosixFadviseAdvice, posix_fadvise};

use crate::header::{Cipher, DataKey, Format, HEADER_BYTES};

/// Why a file was not opened.
#[derive(Debug)]
pub(crate) enum Refusal {
    Damaged,
    Plain,
    UnknownKey,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Damaged => "the encryption header is damaged",
            Self::Plain => "the file is not encrypted",
            Self::UnknownKey => "the file was encrypted for another directory",
        })
    }
}

impl std::error::Error for Refusal {}

impl From<Refusal> for io::Error {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::UnknownKey => Self::other(refusal),
            _ => Self::new(io::ErrorKind::InvalidData, refusal),
        }
    }
}

/// The device and inode of a file.
pub type Inode = (u64, u64);

/// An open file.
pub struct File {
    pub(crate) raw: fs::File,
    pub(crate) format: Format,
    cipher: Option<Cipher>,
    /// Reads stop at this offset.
    end: u64,
}

impl File {
    pub(crate) fn plain(raw: fs::File) -> Self {
        Self {
            raw,
            format: Format::Plain,
            cipher: None,
            end: u64::MAX,
        }
    }

    pub(crate) fn unlock(raw: fs::File, keys: &[DataKey], allows_plain: bool) -> io::Result<Self> {
        let mut header = [0; HEADER_BYTES];
        let count = read_fully(&raw, &mut header, 0)?;
        let format = match Format::of(&header[..count]) {
            Format::Empty if allows_plain && raw.metadata()?.len() > HEADER_BYTES as u64 => {
                Format::Plain
            }
            format => format,
        };
        let cipher = match format {
            Format::Encrypted(id) => {
                let key = keys.iter().find(|it| it.id() == id);
                Some(key.ok_or(Refusal::UnknownKey)?.cipher(&header))
            }
            Format::Damaged => return Err(Refusal::Damaged.into()),
            Format::Plain if !allows_plain => return Err(Refusal::Plain.into()),
            Format::Plain | Format::Empty => None,
        };
        Ok(Self {
            raw,
            format,
            cipher,
            end: u64::MAX,
        })
    }

    /// Writes a header with a new salt, so that any earlier content is unreadable.
    pub(crate) fn begin(raw: fs::File, key: &DataKey) -> io::Result<Self> {
        let header = key.new_header()?;
        raw.write_all_at(&header, 0)?;
        Ok(Self {
            raw,
            format: Format::Encrypted(key.id()),
            cipher: Some(key.cipher(&header)),
            end: u64::MAX,
        })
    }

    /// Hides the zeros that some file systems leave at the end of a file after a power cut. They
    /// would decrypt to noise, which RocksDB takes for corruption.
    pub(crate) fn without_zero_tail(mut self) -> io::Result<Self> {
        // Ciphertext can end in zeros too. So few extra bytes read as an unfinished record header.
        const KEPT: u64 = 6;
        let (mut end, mut block) = (self.size()?, [0; 4_096]);
        while self.cipher.is_some() && end > 0 {
            let from = end.saturating_sub(block.len() as u64);
            let block = &mut block[..(end - from) as usize];
            read_fully(&self.raw, block, from + self.start())?;
            match block.iter().rposition(|byte| *byte != 0) {
                Some(last) if from + last as u64 + 1 + KEPT < self.size()? => {
                    self.end = from + last as u64 + 1 + KEPT;
                    break;
                }
                Some(_) => break,
                None => end = from,
            }
        }
        Ok(self)
    }

    /// Where the content starts.
    pub(crate) fn start(&self) -> u64 {
        self.cipher.as_ref().map_or(0, |_| HEADER_BYTES as u64)
    }

    pub(crate) fn inode(&self) -> io::Result<Inode> {
        self.raw.metadata().map(|it| (it.dev(), it.ino()))
    }

    /// The size of the content.
    pub fn size(&self) -> io::Result<u64> {
        match self.format {
            Format::Empty => Ok(0),
            _ => Ok(self.raw.metadata()?.len().saturating_sub(self.start())),
        }
    }

    /// Fills `data` as far as the content goes, and returns the count.
    pub fn read_at(&self, data: &mut [u8], offset: u64) -> io::Result<usize> {
        if self.format == Format::Empty {
            return Ok(0);
        }
        let count = read_fully(&self.raw, data, offset.saturating_add(self.start()))?;
        let count = (count as u64).min(self.end.saturating_sub(offset)) as usize;
        if let Some(cipher) = &self.cipher {
            cipher.apply(offset, &mut data[..count]);
        }
        Ok(count)
    }

    /// Asks the system to read a range in the background.
    pub fn read_ahead(&self, offset: u64, size: i64) {
        let offset = offset.saturating_add(self.start()).cast_signed();
        let _ = posix_fadvise(
            &self.raw,
            offset,
            size,
            PosixFadviseAdvice::POSIX_FADV_WILLNEED,
        );
    }

    /// Syncs what was written.
    pub fn sync(&self) -> io::Result<()> {
        self.raw.sync_data()
    }

    /// Writing different content at one offset twice would reuse the key stream.
    pub(crate) fn write_at(&self, data: &[u8], offset: u64) -> io::Result<()> {
        let Some(cipher) = &self.cipher else {
            return self.raw.write_all_at(data, offset);
        };
        let mut encrypted = data.to_vec();
        cipher.apply(offset, &mut encrypted);
        self.raw.write_all_at(&encrypted, offset + self.start())
    }
}

/// Reads a file's header, which needs no key.
pub fn format_of(path: &Path) -> io::Result<Format> {
    let mut header = [0; HEADER_BYTES];
    let count = read_fully(&fs::File::open(path)?, &mut header, 0)?;
    Ok(Format::of(&header[..count]))
}

/// Creates a file. An existing one is unlinked first, because it may have other links.
pub(crate) fn create(path: &Path) -> io::Result<fs::File> {
    remove(path)?;
    fs::File::create_new(path)
}

pub(crate) fn remove(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

fn read_fully(raw: &fs::File, data: &mut [u8], offset: u64) -> io::Result<usize> {
    let mut count = 0;
    while count < data.len() {
        match raw.read_at(&mut data[count..], offset + count as u64) {
            Ok(0) => break,
            Ok(more) => count += more,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(count)
}
