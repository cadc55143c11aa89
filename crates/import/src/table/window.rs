//! A sliding window over the input, decoded to UTF-8.

use std::io::{self, BufRead};

use encoding_rs::{Decoder, Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

use super::sheet::Sheet;
use super::{LINE_BYTES_MAX, OpenFault, Options, child, workbook};
use crate::reasons;
use crate::values::Font;

/// Enough for the longest line and its line end.
const LOOKAHEAD_BYTES: usize = LINE_BYTES_MAX + 3;

pub(crate) struct Window<R> {
    /// `None` for a sheet, which is all in the buffer.
    input: Option<R>,
    /// `None` for UTF-8, which is validated row by row.
    decoder: Option<Decoder>,
    buffer: Vec<u8>,
    position: usize,
    read_bytes: u64,
    consumed_bytes: u64,
    ended: bool,
}

impl<R: BufRead> Window<R> {
    pub(crate) fn new(input: R) -> Self {
        Self {
            input: Some(input),
            ended: false,
            ..Self::of_text(Vec::new(), 0)
        }
    }

    /// A window over text that stands for `read_bytes` of a file.
    pub(super) fn of_text(buffer: Vec<u8>, read_bytes: u64) -> Self {
        Self {
            input: None,
            decoder: None,
            buffer,
            position: 0,
            read_bytes,
            consumed_bytes: 0,
            ended: true,
        }
    }

    /// Detects the file type and encoding from the first bytes. A workbook is read whole and
    /// returned as its sheets, unless `stop` abandons it.
    pub(crate) fn detect(
        &mut self,
        options: &Options,
        stop: &dyn Fn() -> bool,
    ) -> Result<Option<Vec<Sheet>>, OpenFault> {
        let malformed = OpenFault::Malformed;
        self.fill()?;
        if [workbook::ZIP_SIGNATURE, workbook::XLS_SIGNATURE]
            .iter()
            .any(|it| self.buffer.starts_with(it))
        {
            self.fill_to(workbook::BYTES_MAX + 1)?;
            let sheets = child::read(
                &std::mem::take(&mut self.buffer),
                options.sheet.as_deref(),
                stop,
            );
            return sheets.map(Some).map_err(|error| malformed(error.reason()));
        }
        let label = options.encoding.as_deref().unwrap_or("utf-8");
        let encoding = match self.buffer[..] {
            [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => {
                return Err(malformed(reasons::UTF32));
            }
            [0xef, 0xbb, 0xbf, ..] => UTF_8,
            [0xff, 0xfe, ..] | [_, 0, ..] => UTF_16LE,
            [0xfe, 0xff, ..] | [0, _, ..] => UTF_16BE,
            // Text in a legacy font may be saved as bytes or as UTF-8. Its cells are converted later.
            _ if Font::of_label(label).is_some() => match std::str::from_utf8(&self.buffer) {
                Err(error) if error.error_len().is_some() => WINDOWS_1252,
                _ => UTF_8,
            },
            // Single-byte code pages cannot be told apart, so the user has to name them.
            _ => {
                Encoding::for_label(label.as_bytes()).ok_or_else(|| malformed(reasons::ENCODING))?
            }
        };
        if encoding != UTF_8 {
            let raw = std::mem::take(&mut self.buffer);
            let decoder = self.decoder.insert(encoding.new_decoder());
            decode(decoder, &raw, self.ended, &mut self.buffer);
        }
        self.fill()?;
        Ok(None)
    }

    /// Returns to the start of a sheet.
    pub(super) fn rewind(&mut self) {
        (self.position, self.consumed_bytes) = (0, 0);
    }

    pub(super) fn read_bytes(&self) -> u64 {
        self.read_bytes
    }

    /// Whether [`Self::ahead`] reaches the end of the input.
    pub(super) fn sees_end(&self) -> bool {
        self.ended && self.buffer.len() - self.position < LOOKAHEAD_BYTES
    }

    /// Reads until the window holds the longest possible line, or the input ends.
    pub(super) fn fill(&mut self) -> io::Result<()> {
        self.fill_to(LOOKAHEAD_BYTES)
    }

    fn fill_to(&mut self, bytes: usize) -> io::Result<()> {
        while let Some(input) = &mut self.input
            && !self.ended
            && self.buffer.len() - self.position < bytes
        {
            if self.position > 4 * LOOKAHEAD_BYTES {
                self.buffer.drain(..std::mem::take(&mut self.position));
            }
            let chunk = match input.fill_buf() {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                chunk => chunk?,
            };
            let length = chunk.len().min(LOOKAHEAD_BYTES);
            self.ended = length == 0;
            match &mut self.decoder {
                Some(decoder) => decode(decoder, &chunk[..length], self.ended, &mut self.buffer),
                None => self.buffer.extend_from_slice(&chunk[..length]),
            }
            input.consume(length);
            self.read_bytes += length as u64;
        }
        Ok(())
    }

    pub(super) fn ahead(&self) -> &[u8] {
        let rest = &self.buffer[self.position..];
        &rest[..rest.len().min(LOOKAHEAD_BYTES)]
    }

    /// Input bytes consumed: exact for UTF-8 text, otherwise a proportional estimate.
    pub(crate) fn offset(&self) -> u64 {
        let consumed = u128::from(self.consumed_bytes);
        let decoded = consumed + (self.buffer.len() - self.position) as u128;
        (u128::from(self.read_bytes) * consumed / decoded.max(1)) as u64
    }
}

impl<R: BufRead> io::Read for Window<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let count = self.fill_buf()?.read(out)?;
        self.consume(count);
        Ok(count)
    }
}

impl<R: BufRead> BufRead for Window<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        self.fill_to(1)?;
        Ok(self.ahead())
    }

    fn consume(&mut self, bytes: usize) {
        self.position += bytes;
        self.consumed_bytes += bytes as u64;
    }
}

/// Appends decoded text. A malformed sequence becomes invalid UTF-8, so that its row is refused.
fn decode(decoder: &mut Decoder, mut raw: &[u8], last: bool, out: &mut Vec<u8>) {
    let mut chunk = [0; 4096];
    loop {
        let (result, read, written) =
            decoder.decode_to_utf8_without_replacement(raw, &mut chunk, last);
        out.extend_from_slice(&chunk[..written]);
        raw = &raw[read..];
        match result {
            encoding_rs::DecoderResult::InputEmpty => return,
            encoding_rs::DecoderResult::Malformed(..) => out.push(0xff),
            encoding_rs::DecoderResult::OutputFull => {}
        }
    }
}
