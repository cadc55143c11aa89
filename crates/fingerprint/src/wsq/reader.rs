//! A bounds-checked cursor that knows its offset in the file.

use super::{Cause, DecodeError};

#[derive(Clone, Copy)]
pub(super) struct Reader<'a> {
    rest: &'a [u8],
    offset: usize,
}

impl<'a> Reader<'a> {
    pub(super) fn new(file: &'a [u8]) -> Self {
        Self {
            rest: file,
            offset: 0,
        }
    }

    pub(super) fn error(&self, cause: Cause) -> DecodeError {
        DecodeError {
            offset: self.offset,
            cause,
        }
    }

    pub(super) fn rest(&self) -> &'a [u8] {
        self.rest
    }

    pub(super) fn take(&mut self, count: usize) -> Result<&'a [u8], DecodeError> {
        let (taken, rest) = self
            .rest
            .split_at_checked(count)
            .ok_or(self.error(Cause::Truncated))?;
        self.rest = rest;
        self.offset += count;
        Ok(taken)
    }

    pub(super) fn u8(&mut self) -> Result<u8, DecodeError> {
        Ok(self.take(1)?[0])
    }

    pub(super) fn u16(&mut self) -> Result<u16, DecodeError> {
        Ok(u16::from_be_bytes([self.u8()?, self.u8()?]))
    }

    /// Reads a count of decimal places, then an unsigned integer of `bytes` bytes.
    pub(super) fn decimal(&mut self, bytes: usize) -> Result<f32, DecodeError> {
        let divisor = 10_f64.powi(self.u8()?.into());
        let value = self
            .take(bytes)?
            .iter()
            .fold(0.0, |sum, &byte| sum * 256.0 + f64::from(byte));
        Ok((value / divisor) as f32)
    }

    /// Reads a segment, whose leading length counts its own two bytes.
    pub(super) fn segment(&mut self) -> Result<Self, DecodeError> {
        let too_short = self.error(Cause::Corrupt("segment length"));
        let length = self.u16()?.checked_sub(2).ok_or(too_short)?;
        Ok(Self {
            offset: self.offset,
            rest: self.take(length.into())?,
        })
    }
}
