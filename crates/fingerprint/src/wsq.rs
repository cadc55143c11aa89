//! A codec for WSQ, the FBI's wavelet compression for fingerprints.
//!
//! A file is a sequence of marked segments, as in JPEG: tables, a frame header, and blocks of
//! Huffman-coded coefficients. Even-length filters and restart intervals are refused.

mod encode;
mod entropy;
mod huffman;
mod reader;
mod synthesis;
mod wavelet;

pub use self::encode::{encode, is_plain};
use self::huffman::{Coefficients, Table};
use self::reader::Reader;
use self::synthesis::Rows;
use self::wavelet::{Filters, Region};
use crate::Grey;

/// The maximum of width times height, which bounds decoding time and memory.
pub const PIXELS_MAX: usize = 4 << 20;
/// Five halvings must leave at least one sample.
const SIDE_MIN: usize = 32;

const START: u16 = 0xffa0;
const END: u16 = 0xffa1;
const FRAME: u16 = 0xffa2;
const BLOCK: u16 = 0xffa3;
const TRANSFORM: u16 = 0xffa4;
const QUANTISATION: u16 = 0xffa5;
const HUFFMAN: u16 = 0xffa6;
const RESTART_INTERVAL: u16 = 0xffa7;
const COMMENT: u16 = 0xffa8;

/// A decoded file.
#[derive(Debug)]
pub struct Decoded {
    pub image: Grey,
    /// The resolution in the file's NIST comment, if it has one.
    pub ppi: Option<u32>,
}

/// Where and why decoding stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid WSQ at byte {offset}: {cause}")]
pub struct DecodeError {
    pub offset: usize,
    pub cause: Cause,
}

/// What is wrong with a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Cause {
    #[error("the data is truncated")]
    Truncated,
    #[error("the {0} is missing")]
    Missing(&'static str),
    #[error("the {0} is corrupt")]
    Corrupt(&'static str),
    #[error("{0} are not supported")]
    Unsupported(&'static str),
    #[error("{width} x {height} pixels is outside the limits")]
    Dimensions { width: u16, height: u16 },
    #[error("the number of coefficients does not match the image size")]
    CoefficientCount,
}

/// Decodes a file. Bytes after its end marker are ignored.
pub fn decode(bytes: &[u8]) -> Result<Decoded, DecodeError> {
    let mut file = Reader::new(bytes);
    if file.u16()? != START {
        return Err(Reader::new(bytes).error(Cause::Missing("start marker")));
    }
    let mut decoder = Decoder::default();
    loop {
        let at = file;
        match file.u16()? {
            END => return decoder.finish().map_err(|cause| at.error(cause)),
            FRAME if decoder.frame.is_none() => decoder.frame = Some(Frame::read(file.segment()?)?),
            BLOCK => decoder.read_block(&mut file)?,
            TRANSFORM => decoder.filters = Some(Filters::read(file.segment()?)?),
            QUANTISATION => decoder.bins = Some(Bins::read_table(file.segment()?)?),
            HUFFMAN => decoder.read_tables(file.segment()?)?,
            RESTART_INTERVAL => {
                if file.segment()?.u16()? != 0 {
                    return Err(at.error(Cause::Unsupported("restart intervals")));
                }
            }
            COMMENT => decoder.ppi = decoder.ppi.or(resolution(file.segment()?.rest())),
            _ => return Err(at.error(Cause::Corrupt("marker"))),
        }
    }
}

#[derive(Default)]
struct Decoder {
    frame: Option<Frame>,
    filters: Option<Filters>,
    bins: Option<Vec<Bins>>,
    tables: [Option<Table>; 8],
    ppi: Option<u32>,
    coefficients: Coefficients,
}

impl Decoder {
    fn read_tables(&mut self, mut segment: Reader<'_>) -> Result<(), DecodeError> {
        while !segment.rest().is_empty() {
            let unknown = segment.error(Cause::Corrupt("Huffman table number"));
            let slot = self
                .tables
                .get_mut(usize::from(segment.u8()?))
                .ok_or(unknown)?;
            *slot = Some(Table::read(&mut segment)?);
        }
        Ok(())
    }

    fn read_block(&mut self, file: &mut Reader<'_>) -> Result<(), DecodeError> {
        let at = *file;
        let frame = self
            .frame
            .as_ref()
            .ok_or(at.error(Cause::Missing("frame header")))?;
        let Some(Some(table)) = self.tables.get(usize::from(file.segment()?.u8()?)) else {
            return Err(at.error(Cause::Missing("Huffman table")));
        };
        table.decode_block(file, &mut self.coefficients, frame.width * frame.height)
    }

    fn finish(self) -> Result<Decoded, Cause> {
        let Frame {
            width,
            height,
            mean,
            scale,
        } = self.frame.ok_or(Cause::Missing("frame header"))?;
        let filters = self.filters.ok_or(Cause::Missing("transform table"))?;
        let bins = self.bins.ok_or(Cause::Missing("quantisation table"))?;
        let (mut rest, mut done, mut index) = (&self.coefficients.nonzero[..], 0, 0);
        let mut rows = Rows::new(Region::whole(width, height), &[], &filters, &mut |band| {
            let (bins, start) = (bins[index], done);
            if bins.width > 0.0 {
                done += band.x.length * band.y.length;
            }
            let (nonzero, later) = rest.split_at(rest.partition_point(|it| (it.0 as usize) < done));
            (rest, index) = (later, index + 1);
            Rows::Band {
                bins,
                nonzero,
                start,
            }
        });
        if done != self.coefficients.count {
            return Err(Cause::CoefficientCount);
        }
        let (mut row, mut pixels) = (vec![0.0; width], Vec::with_capacity(width * height));
        for _ in 0..height {
            rows.next(&mut row);
            // Adding 2^23 leaves the rounded value in the lowest bits. A cast would not vectorise.
            pixels.extend(row.iter().map(|sample| {
                ((sample * scale + mean).clamp(0.0, 255.0) + 8_388_608.0).to_bits() as u8
            }));
        }
        Ok(Decoded {
            image: Grey {
                width,
                height,
                pixels,
            },
            ppi: self.ppi,
        })
    }
}

struct Frame {
    width: usize,
    height: usize,
    mean: f32,
    scale: f32,
}

impl Frame {
    fn read(mut segment: Reader<'_>) -> Result<Self, DecodeError> {
        let _black_and_white_calibration = segment.take(2)?;
        let at = segment;
        let (height, width) = (segment.u16()?, segment.u16()?);
        let frame = Self {
            width: width.into(),
            height: height.into(),
            mean: segment.decimal(2)?,
            scale: segment.decimal(2)?,
        };
        if frame.width.min(frame.height) < SIDE_MIN || frame.width * frame.height > PIXELS_MAX {
            return Err(at.error(Cause::Dimensions { width, height }));
        }
        Ok(frame)
    }
}

/// The quantiser of one subband. A subband with a width of zero is not transmitted.
#[derive(Clone, Copy)]
struct Bins {
    centre: f32,
    width: f32,
    zero_width: f32,
}

impl Bins {
    fn read_table(mut segment: Reader<'_>) -> Result<Vec<Self>, DecodeError> {
        let centre = segment.decimal(2)?;
        (0..64)
            .map(|_| {
                Ok(Self {
                    centre,
                    width: segment.decimal(2)?,
                    zero_width: segment.decimal(2)?,
                })
            })
            .collect()
    }

    /// `bin` is not zero.
    fn value(&self, bin: i32) -> f32 {
        let bin = bin as f32;
        1_f32.copysign(bin) * (self.width * (bin.abs() - self.centre) + self.zero_width / 2.0)
    }
}

fn resolution(comment: &[u8]) -> Option<u32> {
    let fields = String::from_utf8_lossy(comment.strip_prefix(b"NIST_COM")?);
    let value = fields
        .split(['\n', '\0'])
        .find_map(|line| line.strip_prefix("PPI "))?;
    value.trim().parse().ok()
}
