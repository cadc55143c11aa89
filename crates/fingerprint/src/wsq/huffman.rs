//! Entropy decoding: canonical Huffman codes for coefficients and runs of zeros.

use std::iter::repeat_n;

use super::{Cause, DecodeError, Reader};

const BAD_CODE: Cause = Cause::Corrupt("Huffman code");
/// Codes of up to this length are looked up in a table.
const SHORT_BITS: u8 = 10;

#[derive(Default)]
pub(super) struct Coefficients {
    pub(super) count: usize,
    /// Indices and values.
    pub(super) nonzero: Vec<(u32, i32)>,
}

pub(super) struct Table {
    /// The number of codes of each length from 1 to 16 bits.
    counts: Vec<u8>,
    /// In code order.
    symbols: Vec<u8>,
    /// The code that each value of [`SHORT_BITS`] bits starts with.
    short: Vec<Short>,
}

#[derive(Clone, Copy)]
struct Short {
    length: u8,
    value: i8,
    /// The number of coefficients, or 0 for an escape or an invalid symbol.
    count: u8,
}

impl Short {
    fn new(symbol: u8, length: u8) -> Self {
        let (value, count) = match symbol {
            1..=100 => (0, symbol),
            107..=254 => (symbol.wrapping_sub(180) as i8, 1),
            _ => (0, 0),
        };
        Self {
            length,
            value,
            count,
        }
    }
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
        let lengths = (1..=SHORT_BITS)
            .zip(&counts)
            .flat_map(|(length, &count)| repeat_n(length, count.into()));
        let short = lengths
            .zip(&symbols)
            .flat_map(|(length, &symbol)| {
                repeat_n(Short::new(symbol, length), 1 << (SHORT_BITS - length))
            })
            .collect();
        Ok(Self {
            counts,
            symbols,
            short,
        })
    }

    /// Appends the coefficients before the next marker. `output` never grows beyond `limit`.
    pub(super) fn decode_block(
        &self,
        file: &mut Reader<'_>,
        output: &mut Coefficients,
        limit: usize,
    ) -> Result<(), DecodeError> {
        let mut bits = Bits {
            file,
            byte: 0,
            unread: 0,
        };
        while !bits.only_padding_remains() {
            if self.decode_short(&mut bits, output, limit)? {
                continue;
            }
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
            let length = output.count + count as usize;
            if length > limit {
                return Err(bits.file.error(Cause::CoefficientCount));
            }
            if value != 0 {
                output.nonzero.push((output.count as u32, value));
            }
            output.count = length;
        }
        Ok(())
    }

    /// Decodes short codes from the next few bytes, and returns whether there were any. It stops
    /// before 0xff, escapes and errors, which are read bit by bit.
    fn decode_short(
        &self,
        bits: &mut Bits<'_, '_>,
        output: &mut Coefficients,
        limit: usize,
    ) -> Result<bool, DecodeError> {
        let Some(ahead) = bits.file.rest().first_chunk::<8>() else {
            return Ok(false);
        };
        let available =
            bits.unread + 8 * ahead[..7].iter().position(|it| *it == 0xff).unwrap_or(7) as u32;
        let mut window =
            ((u64::from(bits.byte) << 56) | (u64::from_be_bytes(*ahead) >> 8)) << (8 - bits.unread);
        let (mut used, mut count, mut end) = (0, output.count, output.nonzero.len());
        while used + u32::from(SHORT_BITS) <= available
            && let Some(code) = self.short.get((window >> (64 - SHORT_BITS)) as usize)
            && code.count > 0
            && count + usize::from(code.count) <= limit
        {
            // Taking a run of zeros off again is faster than an unpredictable branch.
            output.nonzero.push((count as u32, code.value.into()));
            end += usize::from(code.value != 0);
            output.nonzero.truncate(end);
            count += usize::from(code.count);
            used += u32::from(code.length);
            window <<= code.length;
        }
        output.count = count;
        let taken = bits
            .file
            .take(used.saturating_sub(bits.unread).div_ceil(8) as usize)?;
        bits.byte = *taken.last().unwrap_or(&bits.byte);
        bits.unread = bits.unread.wrapping_sub(used) % 8;
        Ok(used > 0)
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
