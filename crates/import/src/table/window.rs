//! A sliding window over the input, decoded to UTF-8.

use std::io::{self, BufRead};

use encoding_rs::{Decoder, Encoding, UTF_8, UTF_16BE, UTF_16LE};

use super::{LINE_BYTES_MAX, OpenError, Options, child, workbook};

/// Enough for the longest line and its line end.
const LOOKAHEAD_BYTES: usize = LINE_BYTES_MAX + 3;

pub(crate) struct Window<R> {
    input: R,
    /// `None` for UTF-8, which is validated row by row.
    decoder: Option<Decoder>,
    buffer: Vec<u8>,
    position: usize,
    read_bytes: u64,
    consumed_bytes: u64,
    ended: bool,
    pub(super) is_workbook: bool,
}

impl<R: BufRead> Window<R> {
    pub(crate) fn new(input: R) -> Self {
        Self {
            input,
            decoder: None,
            buffer: Vec::new(),
            position: 0,
            read_bytes: 0,
            consumed_bytes: 0,
            ended: false,
            is_workbook: false,
        }
    }

    /// Detects the file type and encoding from the first bytes. `stop` abandons a workbook.
    pub(crate) fn detect(
        &mut self,
        options: &Options,
        stop: &dyn Fn() -> bool,
    ) -> Result<(), OpenError> {
        let malformed = |message: &str| OpenError::Malformed(message.to_owned());
        self.fill()?;
        let encoding = match self.buffer[..] {
            [b'P', b'K', 3, 4, ..] => {
                self.fill_to(workbook::BYTES_MAX + 1)?;
                self.buffer = child::to_csv(&self.buffer, options.sheet.as_deref(), stop)
                    .map_err(|error| malformed(&error.to_string()))?;
                self.is_workbook = true;
                return Ok(());
            }
            [0xd0, 0xcf, 0x11, 0xe0, ..] => {
                return Err(malformed(
                    "this is an .xls or encrypted workbook: save it as .xlsx without a password",
                ));
            }
            [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => {
                return Err(malformed("the file is in UTF-32: save it as UTF-8"));
            }
            [0xef, 0xbb, 0xbf, ..] => UTF_8,
            [0xff, 0xfe, ..] | [_, 0, ..] => UTF_16LE,
            [0xfe, 0xff, ..] | [0, _, ..] => UTF_16BE,
            // Single-byte code pages cannot be told apart, so the user has to name them.
            _ => Encoding::for_label(options.encoding.as_deref().unwrap_or("utf-8").as_bytes())
                .ok_or_else(|| malformed("--encoding must be a name such as windows-1258"))?,
        };
        if encoding != UTF_8 {
            let raw = std::mem::take(&mut self.buffer);
            let decoder = self.decoder.insert(encoding.new_decoder());
            decode(decoder, &raw, self.ended, &mut self.buffer);
        }
        Ok(self.fill()?)
    }

    /// Reads until the window holds the longest possible line, or the input ends.
    pub(super) fn fill(&mut self) -> io::Result<()> {
        self.fill_to(LOOKAHEAD_BYTES)
    }

    fn fill_to(&mut self, bytes: usize) -> io::Result<()> {
        while !self.ended && self.buffer.len() - self.position < bytes {
            if self.position > 4 * LOOKAHEAD_BYTES {
                self.buffer.drain(..std::mem::take(&mut self.position));
            }
            let chunk = match self.input.fill_buf() {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                chunk => chunk?,
            };
            let length = chunk.len().min(LOOKAHEAD_BYTES);
            self.ended = length == 0;
            match &mut self.decoder {
                Some(decoder) => decode(decoder, &chunk[..length], self.ended, &mut self.buffer),
                None => self.buffer.extend_from_slice(&chunk[..length]),
            }
            self.input.consume(length);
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
