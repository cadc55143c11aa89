//! Collected forms (DC01) as flat rows: the one shape in which persons enter and leave as CSV or JSON Lines.
//!
//! [`Writer`] writes rows, [`Reader`] reads them back as commands. Column names are stable ([`Column`]); a file may
//! hold them in any order and leave out those it does not need. See `docs/guides/import.md`.

pub mod cards;
mod collection;
mod column;
mod command;
mod corrections;
mod faults;
mod footer;
mod form;
mod header;
mod heading;
mod household;
mod json;
mod layout;
pub(crate) mod list;
mod names;
#[cfg(test)]
mod office_tests;
mod origin;
mod placeholder;
mod places;
mod reader;
mod repair;
pub(crate) mod rivals;
mod sections;
mod settings;
mod sheets;
mod tally;
#[cfg(test)]
mod tests;
mod title;
mod writer;

pub use collection::Collection;
pub use column::{COLUMNS, Column};
pub use command::{column_of, command_of, parse_date};
pub use faults::{OpenFault, RowFault};
pub use form::Form;
pub use header::{HeaderFault, Mapping};
pub use list::List;
pub use origin::Origin;
pub use reader::{LINE_BYTES_MAX, Reader, Row};
pub use rivals::Rivals;
pub use settings::{EthnicCodes, Settings, Supplied};
pub use writer::Writer;

use std::path::Path;

/// How rows are written in a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// A table with a header. Written as RFC 4180 CSV; read from any file that [`crate::table`]
    /// supports, including workbooks.
    Csv,
    /// One JSON object to a line, its members named after the columns, its values strings.
    JsonLines,
}

impl Format {
    /// The format that a file's name suggests: `.csv`, or `.jsonl`, `.ndjson` and `.json` for JSON Lines.
    #[must_use]
    pub fn of_path(path: &Path) -> Option<Self> {
        let extension = path.extension()?.to_str()?.to_ascii_lowercase();
        match extension.as_str() {
            "csv" => Some(Self::Csv),
            "jsonl" | "ndjson" | "json" => Some(Self::JsonLines),
            _ => None,
        }
    }
}
