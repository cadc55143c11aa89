//! Names of uploaded scans.
//!
//! An id holds the hour of the upload, so an unused upload expires without any state. The rest of
//! the id is a hash of the file and the event, so an upload cannot be attached anywhere else.

use std::fmt;

use super::Attachment;
use crate::values::codes::coded;
use crate::values::faults::FaultReason;
use crate::{PersonId, Timestamp, VersionNumber};

const USABLE_HOURS: u32 = 24;

/// Hours since 1970 in UTC.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Hour(pub u32);

impl Hour {
    /// The hour that contains a time.
    #[must_use]
    pub fn of(time: Timestamp) -> Self {
        Self(u32::try_from(time.get() / 3_600_000).unwrap_or(0))
    }

    /// Whether this hour's uploads can no longer be attached.
    #[must_use]
    pub fn has_expired(self, now: Timestamp) -> bool {
        Self::of(now).0.saturating_sub(self.0) > USABLE_HOURS
    }
}

/// The id of a scan, written as 32 hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct AttachmentId(pub [u8; 16]);

impl AttachmentId {
    /// Parses an id.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        let is_hex = text.len() == 32 && text.bytes().all(|it| it.is_ascii_hexdigit());
        let bits = u128::from_str_radix(text, 16).ok().filter(|_| is_hex);
        bits.map(|it| Self(it.to_be_bytes()))
            .ok_or_else(|| FaultReason::from("must be 32 hexadecimal digits"))
    }

    /// The hour of the upload.
    #[must_use]
    pub const fn hour(self) -> Hour {
        Hour((u128::from_be_bytes(self.0) >> 96) as u32)
    }
}

impl fmt::Display for AttachmentId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

coded! {
    /// The format of a scan. Its label is the file extension.
    ScanFormat {
        /// JPEG.
        Jpeg = 1 "jpg",
        /// PNG.
        Png = 2 "png",
        /// PDF.
        Pdf = 3 "pdf",
    }
}

impl ScanFormat {
    /// The media type.
    #[must_use]
    pub const fn media_type(self) -> &'static str {
        match self {
            Self::Jpeg => "image/jpeg",
            Self::Png => "image/png",
            Self::Pdf => "application/pdf",
        }
    }
}

/// Describes a file's content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScanFile {
    /// The format.
    pub format: ScanFormat,
    /// The size.
    pub bytes: u32,
    /// The hash.
    pub hash: blake3::Hash,
}

impl ScanFile {
    /// Describes content of a known format.
    #[must_use]
    pub fn of(format: ScanFormat, content: &[u8]) -> Self {
        Self {
            format,
            bytes: u32::try_from(content.len()).unwrap_or(u32::MAX),
            hash: blake3::hash(content),
        }
    }
}

/// A file that was stored for an event. Clients treat its text form as opaque.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Upload {
    /// The id, which also names the stored object.
    pub id: AttachmentId,
    /// The version that the event made.
    pub version: VersionNumber,
    /// The file.
    pub file: ScanFile,
}

impl Upload {
    /// Names an upload. `scans` are the record's: a file that was withdrawn gets a new id.
    #[must_use]
    pub fn new(
        hour: Hour,
        event: (PersonId, VersionNumber),
        file: ScanFile,
        scans: &[Attachment],
    ) -> Self {
        let earlier = scans
            .iter()
            .filter(|it| it.upload.file == file && it.events.contains(&event));
        let (person, version) = event;
        let mut id = [0; 16];
        blake3::Hasher::new()
            .update(&person.0.to_be_bytes())
            .update(&version.0.to_be_bytes())
            .update(&(earlier.count() as u64).to_be_bytes())
            .update(&file.format.code().to_be_bytes())
            .update(&file.bytes.to_be_bytes())
            .update(file.hash.as_bytes())
            .finalize_xof()
            .fill(&mut id);
        id[..4].copy_from_slice(&hour.0.to_be_bytes());
        Self {
            id: AttachmentId(id),
            version,
            file,
        }
    }

    /// Parses the text form.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        let mut parts = text.splitn(5, '.');
        let mut read = || {
            let id = AttachmentId::parse(parts.next()?).ok()?;
            let version = VersionNumber(parts.next()?.parse().ok()?);
            let (bytes, hash) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
            let extension = parts.next()?;
            let format = *ScanFormat::ALL.iter().find(|it| it.label() == extension)?;
            let file = ScanFile {
                format,
                bytes,
                hash,
            };
            Some(Self { id, version, file })
        };
        read().ok_or_else(|| FaultReason::from("must be the value that the upload returned"))
    }
}

impl fmt::Display for Upload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, version, file } = self;
        let (bytes, hash, extension) = (file.bytes, file.hash, file.format.label());
        write!(f, "{id}.{version}.{bytes}.{hash}.{extension}")
    }
}
