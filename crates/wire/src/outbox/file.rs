//! The framing of an exported outbox. Its pages are defined in `outbox_file.proto`.

use std::io::{self, ErrorKind, Read};

use bytes::Bytes;
use prost::Message as _;

use crate::internal_v1::{StoredOutboxItem, StoredOutboxItems};
use crate::v1::{OutboxFilePage, OutboxPageContent};

/// The first line of a file, and of every signed message.
pub const MAGIC: &[u8] = b"banyan outbox 1\n";
/// Well above the largest page that a node writes.
const PAGE_BYTES_MAX: usize = 3 << 20;

/// Why a file, or a part of it, cannot be read.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum FileError {
    #[error("it is not an outbox file, or it was compressed or converted on the way")]
    Format,
    #[error("it is cut short, so later items are missing")]
    Truncated,
    #[error("a part of it is damaged or missing")]
    Damaged,
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl OutboxFilePage {
    /// The page as it is appended to a file.
    #[must_use]
    pub fn framed(&self) -> Vec<u8> {
        let page = self.encode_to_vec();
        [&(page.len() as u32).to_be_bytes()[..], &page].concat()
    }

    /// The content, whose signature this does not check.
    #[must_use]
    pub fn unverified(&self) -> Option<OutboxPageContent> {
        OutboxPageContent::decode(self.content.clone()).ok()
    }
}

/// The plain text of a page.
#[must_use]
pub fn encode_items(items: Vec<StoredOutboxItem>) -> Vec<u8> {
    StoredOutboxItems { items }.encode_to_vec()
}

/// The reverse of [`encode_items`].
#[must_use]
pub fn decode_items(plain: &[u8]) -> Option<Vec<StoredOutboxItem>> {
    Some(StoredOutboxItems::decode(plain).ok()?.items)
}

/// A page with its unverified content.
pub struct Page {
    /// What the leader verifies.
    pub signed: OutboxFilePage,
    /// What the page says about itself.
    pub content: OutboxPageContent,
}

/// The pages of a file. It goes on after an error for as long as it can find the next page.
pub struct Pages<R> {
    /// `None` once the end is reached.
    reader: Option<R>,
    /// The `after` of the next page; unknown after a damaged one.
    expected: Option<u64>,
    has_more: bool,
    /// A page that was found after a gap.
    delayed: Option<Page>,
}

impl<R: Read> Pages<R> {
    /// Reads the first line.
    ///
    /// # Errors
    /// The file is of another kind, or cannot be read.
    pub fn open(mut reader: R) -> Result<Self, FileError> {
        if up_to(&mut reader, MAGIC.len())? != MAGIC {
            return Err(FileError::Format);
        }
        Ok(Self {
            reader: Some(reader),
            expected: Some(0),
            has_more: true,
            delayed: None,
        })
    }

    fn frame(&mut self) -> Result<Option<Bytes>, FileError> {
        let Some(mut reader) = self.reader.take() else {
            return Ok(None);
        };
        let length = match <[u8; 4]>::try_from(up_to(&mut reader, 4)?) {
            Ok(length) => u32::from_be_bytes(length) as usize,
            Err(part) if part.is_empty() && !self.has_more => return Ok(None),
            Err(_) => return Err(FileError::Truncated),
        };
        if !(1..=PAGE_BYTES_MAX).contains(&length) {
            return Err(FileError::Damaged);
        }
        let mut frame = vec![0; length];
        match reader.read_exact(&mut frame) {
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Err(FileError::Truncated),
            read => Ok(read?),
        }?;
        self.reader = Some(reader);
        Ok(Some(frame.into()))
    }

    fn page(&mut self, frame: Bytes) -> Result<Page, FileError> {
        let expected = self.expected.take();
        self.has_more = false;
        let signed = OutboxFilePage::decode(frame).map_err(|_| FileError::Damaged)?;
        let content = signed.unverified().ok_or(FileError::Damaged)?;
        (self.expected, self.has_more) = (Some(content.last), content.has_more);
        let page = Page { signed, content };
        if expected.is_some_and(|it| it != page.content.after) {
            self.delayed = Some(page);
            return Err(FileError::Damaged);
        }
        Ok(page)
    }
}

impl<R: Read> Iterator for Pages<R> {
    type Item = Result<Page, FileError>;

    fn next(&mut self) -> Option<Self::Item> {
        if let Some(page) = self.delayed.take() {
            return Some(Ok(page));
        }
        Some(self.frame().transpose()?.and_then(|it| self.page(it)))
    }
}

fn up_to(reader: &mut impl Read, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    reader.take(length as u64).read_to_end(&mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frames() -> [Vec<u8>; 3] {
        [0, 1, 2].map(|after| {
            let content = OutboxPageContent {
                after,
                last: after + 1,
                has_more: after < 2,
                ..Default::default()
            };
            let page = OutboxFilePage {
                content: content.encode_to_vec().into(),
                signature: vec![7; 8].into(),
                chain: Vec::new(),
            };
            page.framed()
        })
    }

    /// The pages that can be read, and whether the file had no error.
    fn read(file: &[u8]) -> (Vec<Vec<u8>>, bool) {
        let Ok(pages) = Pages::open(file) else {
            return (Vec::new(), false);
        };
        let pages = Vec::from_iter(pages);
        let whole = pages.iter().flatten().map(|it| it.signed.framed());
        (whole.collect(), pages.iter().all(Result::is_ok))
    }

    #[test]
    fn no_shortened_or_changed_file_reads_like_the_whole() {
        let file = [MAGIC, &frames().concat()].concat();
        let whole = (frames().to_vec(), true);
        assert_eq!(read(&file), whole);
        for at in 0..file.len() {
            assert!(!read(&file[..at]).1, "cut at {at}");
            for bit in 0..8 {
                let mut changed = file.clone();
                changed[at] ^= 1 << bit;
                assert_ne!(read(&changed), whole, "bit {bit} of byte {at}");
            }
        }
    }

    #[test]
    fn the_pages_around_a_missing_one_are_read() {
        let [first, _, third] = frames();
        let file = [MAGIC, &first, &third].concat();
        assert_eq!(read(&file), (vec![first, third], false));
    }
}
