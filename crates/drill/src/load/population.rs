//! Writes a synthetic population to a file and reads it back for import.

use std::fs::File;
use std::io::{self, BufReader, BufWriter};
use std::path::Path;

use banyan_import::forms::{Format, Reader};
use banyan_synth::{Population, PopulationSpec};

pub use banyan_import::pipeline::importable;
use banyan_import::pipeline::{Row, keys_made};

/// Writes the forms of that many citizens as CSV. The same arguments give the same bytes. Returns the number of rows.
///
/// # Errors
/// What the file system says.
pub fn write(path: &Path, citizens: u64, seed: u64) -> io::Result<u64> {
    let out = BufWriter::new(File::create(path)?);
    let spec = PopulationSpec {
        citizens,
        seed,
        dirt: 0.0,
    };
    Ok(Population::new(spec).write(out, Format::Csv)?.rows)
}

/// Reads a file of forms, row by row; keys are of the time of [`keys_made`].
///
/// # Errors
/// The file cannot be opened, or its head is not that of a file of forms.
pub fn rows(path: &Path) -> io::Result<impl Iterator<Item = io::Result<Row>> + Send + use<>> {
    let file = File::open(path)?;
    let made = keys_made(file.metadata()?.modified().ok());
    let reader = Reader::open(
        BufReader::new(file),
        Format::Csv,
        &Default::default(),
        &|| false,
    )
    .map_err(io::Error::other)?;
    Ok(reader.map(move |row| row.map(|row| importable(row, made))))
}
