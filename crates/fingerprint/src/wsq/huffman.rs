//! Entropy decoding: canonical Huffman codes for coefficients and runs of zeros.

use super::{Cause, DecodeError, Reader};

const BAD_CODE: Cause = Cause::Corrupt("Huffman code");

pub(super) struct Table {
    /// The number of codes of each length from 1 to 16 bits.
    counts: Vec<u8>,
    /// In code order.
    symbols: Vec<u8>,
}

impl Table {
    pub(super) fn read(segment: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let overfull = segment.error(Cause::Corrupt("Huffman table"));
        let counts = segment.take(16)?.to_vec();
        let unused = |codes: u32, &count: &u8| (2 * codes).checked_sub(count.into());
        counts.iter().try_fold(1, unused).ok_or(overfull)?;
        let symbols = segment
            .take(counts.iter().copied().map(usize::from).sum())?
            .to_vec();
        Ok(Self { counts, symbols })
    }

    /// Appends the coefficients before the next marker. `output` never grows beyond `limit`.
    pub(super) fn decode_block(
        &self,
        file: &mut Reader<'_>,
        output: &mut Vec<i32>,
        limit: usize,
    ) -> Result<(), DecodeError> {
        let mut bits = Bits {
            file,
            byte: 0,
            unread: 0,
        };
        while !bits.only_padding_remains() {
            let (value, count) = match self.symbol(&mut bits)? {
                run @ 1..=100 => (0, run.into()),
                101 => (bits.read(8)?, 1),
                102 => (-bits.read(8)?, 1),
                103 => (bits.read(16)?, 1),
                104 => (-bits.read(16)?, 1),
                105 => (0, bits.read(8)?),
                106 => (0, bits.read(16)?),
                literal @ 107..=254 => (i32::from(literal) - 180, 1),
                0 | 255 => return Err(bits.file.error(BAD_CODE)),
            };
            let length = output.len() + count as usize;
            if length > limit {
                return Err(bits.file.error(Cause::CoefficientCount));
            }
            output.resize(length, value);
        }
        Ok(())
    }

    fn symbol(&self, bits: &mut Bits<'_, '_>) -> Result<u8, DecodeError> {
        // `rank` counts from the first code of the current length.
        let (mut rank, mut shorter) = (0, 0);
        for count in self.counts.iter().copied().map(usize::from) {
            rank = 2 * rank + bits.read(1)? as usize;
            if rank < count {
                return Ok(self.symbols[shorter + rank]);
            }
            rank -= count;
            shorter += count;
        }
        Err(bits.file.error(BAD_CODE))
    }
}

/// The bits of a block, in which a zero byte follows each 0xff to tell it from a marker.
struct Bits<'a, 'b> {
    file: &'a mut Reader<'b>,
    byte: u8,
    unread: u32,
}

impl Bits<'_, '_> {
    fn only_padding_remains(&self) -> bool {
        matches!(self.file.rest(), [0xff, 1..=0xff, ..]) && self.byte.trailing_ones() >= self.unread
    }

    fn read(&mut self, count: u8) -> Result<i32, DecodeError> {
        let mut value = 0;
        for _ in 0..count {
            if self.unread == 0 {
                (self.byte, self.unread) = (self.file.u8()?, 8);
                if self.byte == 0xff && self.file.u8()? != 0 {
                    return Err(self.file.error(BAD_CODE));
                }
            }
            self.unread -= 1;
            value = (value << 1) | i32::from((self.byte >> self.unread) & 1);
        }
        Ok(value)
    }
}
