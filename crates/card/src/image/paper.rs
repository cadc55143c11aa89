//! Checks that a scanned document is a complete JPEG, PNG or PDF. Scans are stored unchanged, so
//! no image is held in memory at its full size.

mod pdf;

use std::io::Cursor;

use serde::{Deserialize, Serialize};

use super::{SIDE_MIN, decoder, jpeg};

const PIXELS_MAX: u64 = 110_000_000;

/// The file format, detected from the content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Format {
    Jpeg,
    Png,
    Pdf,
}

/// Why a scan was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    #[error("the file is empty")]
    Empty,
    #[error("the file is not a JPEG, PNG or PDF; save or export it in one of these formats")]
    Format,
    #[error("the file is damaged or incomplete; scan or copy it again")]
    Damaged,
    #[error("an image needs {SIDE_MIN} pixels per side, and has at most 110 million in total")]
    Dimensions,
    #[error("the PDF is protected by a password; save it without one")]
    Encrypted,
    #[error("the PDF contains scripts or other files; print it to a new PDF")]
    Active,
}

/// Returns the format of a usable scan.
pub fn check(bytes: &[u8]) -> Result<Format, Refusal> {
    decoder::check_paper(bytes).map_err(damaged)?
}

/// Performs [`decoder::Task::Paper`].
pub(super) fn parse(bytes: &[u8]) -> Result<Format, Refusal> {
    match bytes {
        [] => Err(Refusal::Empty),
        [0xff, 0xd8, ..] => check_jpeg(bytes).map(|()| Format::Jpeg),
        [0x89, b'P', b'N', b'G', ..] => check_png(bytes).map(|()| Format::Png),
        _ => pdf::check(bytes).map(|()| Format::Pdf),
    }
}

fn check_size(width: u32, height: u32) -> Result<(), Refusal> {
    let fits = width.min(height) >= SIDE_MIN && u64::from(width) * u64::from(height) <= PIXELS_MAX;
    fits.then_some(()).ok_or(Refusal::Dimensions)
}

fn check_jpeg(bytes: &[u8]) -> Result<(), Refusal> {
    let mut decoder = jpeg_decoder::Decoder::new(bytes);
    decoder.read_info().map_err(damaged)?;
    let header = decoder.info().ok_or(Refusal::Damaged)?;
    check_size(header.width.into(), header.height.into())?;
    let mut markers = jpeg::markers(bytes).map(|(marker, _)| marker);
    let is_complete = markers.any(|it| it == jpeg::SCAN) && markers.any(|it| it == jpeg::END);
    is_complete.then_some(()).ok_or(Refusal::Damaged)
}

fn check_png(bytes: &[u8]) -> Result<(), Refusal> {
    let mut decoder = png::Decoder::new(Cursor::new(bytes));
    decoder.set_ignore_text_chunk(true);
    decoder.set_ignore_iccp_chunk(true);
    let (width, height) = decoder.read_header_info().map_err(damaged)?.size();
    check_size(width, height)?;
    let mut reader = decoder.read_info().map_err(damaged)?;
    while reader.next_row().map_err(damaged)?.is_some() {}
    reader.finish().map_err(damaged)
}

fn damaged<E>(_: E) -> Refusal {
    Refusal::Damaged
}
