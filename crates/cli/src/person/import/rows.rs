//! The rows of an import, from a table or from QCVN 109 XML.

use std::collections::VecDeque;
use std::io::{self, BufRead as _};

use banyan_domain::values::FaultReason;
use banyan_import::forms::{self, Collection, Format, Reader, Row, Settings};

use banyan_import::forms::{List, Rivals};

use super::{Import, Input};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;

/// Rows that are read ahead to find the rivals of a row.
const AHEAD_ROWS: usize = 10_000;

pub(super) struct Rows {
    source: Source,
    list: List,
    /// `None` for forms in the template's columns, each of which is a paper of its own.
    rivals: Option<Rivals>,
    ahead: VecDeque<io::Result<Row>>,
    is_read: bool,
}

enum Source {
    Table(Box<Reader<Input>>),
    Xml(Box<Collection<Input>>),
}

impl Source {
    fn open(import: &Import, settings: &Settings, mut input: Input) -> Result<Self, Failure> {
        let options = &settings.table;
        let format = import.format.map(Format::from);
        if format.is_none() && is_xml(import, &mut input)? {
            if import
                .file
                .extension()
                .is_some_and(|it| it.eq_ignore_ascii_case("xls"))
            {
                return Err(Failure::usage(
                    "this .xls file holds HTML or XML: open it in a spreadsheet and save it as .xlsx",
                ));
            }
            let (Some(office), Some(document)) = (&import.office, &import.document) else {
                return Err(Failure::usage(
                    "an XML file does not name its source: give --office and --document",
                ));
            };
            if !import.map.is_empty() || !import.set.is_empty() || options.sheet.is_some() {
                return Err(Failure::usage(
                    "--map, --set and --sheet do not apply to XML",
                ));
            }
            let collection =
                Collection::open(input, options, office, document).map_err(unreadable)?;
            return Ok(Self::Xml(Box::new(
                collection.with_ethnic_codes(settings.ethnic_codes),
            )));
        }
        let format = format
            .or_else(|| Format::of_path(&import.file))
            .unwrap_or(Format::Csv);
        // In an update, these flags describe the corrections. JSON has no cells for them to fill.
        let mut settings = settings.clone();
        if format == Format::JsonLines && import.update {
            settings.supplied.clone_from(&import.set);
        }
        let reader = Reader::open(input, format, &settings, &|| false);
        reader.map(|it| Self::Table(Box::new(it))).map_err(|error| {
            let failure = Failure::because(Exit::Usage, &error);
            match error {
                forms::OpenFault::Header(_) | forms::OpenFault::Empty => failure
                    .with_advice(
                        "Assign a column with --map 3=full_name, or ignore it with --map 3=-. Supply a \
                         missing one with --office, --document or --set COLUMN=VALUE.",
                    )
                    .with_next("banyan synth --citizens 1   # shows the columns"),
                _ => failure,
            }
        })
    }
}

impl Rows {
    pub(super) fn open(import: &Import, input: Input) -> Result<Self, Failure> {
        let settings = import.settings()?;
        let mut source = Source::open(import, &settings, input)?;
        let update = import.reason.as_deref().filter(|_| import.update);
        let mut list = List::new(&settings, update, import.distinct);
        match &mut source {
            Source::Table(reader) => list.open(reader),
            Source::Xml(collection) if import.update => collection.for_update(),
            Source::Xml(_) => {}
        }
        let is_list = match &source {
            Source::Table(it) => {
                !settings.supplied.is_empty() || it.columns().any(|it| it.0 != it.1)
            }
            Source::Xml(_) => true,
        };
        Ok(Self {
            source,
            list,
            rivals: is_list.then(Rivals::default),
            ahead: VecDeque::new(),
            is_read: false,
        })
    }

    pub(super) fn table(&self) -> Option<&Reader<Input>> {
        match &self.source {
            Source::Table(reader) => Some(reader),
            Source::Xml(_) => None,
        }
    }

    pub(super) fn into_table(self) -> Option<Box<Reader<Input>>> {
        match self.source {
            Source::Table(reader) => Some(reader),
            Source::Xml(_) => None,
        }
    }

    pub(super) fn notes(&self) -> Vec<String> {
        self.notes_except(&[])
    }

    pub(super) fn notes_except(&self, unwanted: &[FaultReason]) -> Vec<String> {
        let notes = match &self.source {
            Source::Table(reader) => reader.notes(),
            Source::Xml(collection) => collection.notes(),
        };
        let wanted = notes.iter().filter(|note| !unwanted.contains(note));
        wanted.map(ToString::to_string).collect()
    }

    pub(super) fn blank_rows(&self) -> u64 {
        self.table().map_or(0, Reader::blank_rows)
    }

    pub(super) fn columns(&self) -> impl Iterator<Item = (&str, String)> {
        self.table().into_iter().flat_map(Reader::columns)
    }

    pub(super) fn skip_rows(&mut self, count: u64) -> Result<(), Failure> {
        let skipped = match &mut self.source {
            Source::Table(reader) => reader.skip_rows(count),
            Source::Xml(collection) => collection.skip_rows(count),
        };
        skipped.map_err(unreadable)
    }
}

impl Iterator for Rows {
    type Item = io::Result<Row>;

    fn next(&mut self) -> Option<Self::Item> {
        let wanted = self.rivals.as_ref().map_or(1, |_| AHEAD_ROWS);
        while self.ahead.len() < wanted
            && self.ahead.back().is_none_or(Result::is_ok)
            && let Some(row) = self.read()
        {
            if let (Some(rivals), Ok(row)) = (&mut self.rivals, &row) {
                rivals.learn(row);
            }
            self.ahead.push_back(row);
        }
        // A list's footer can refuse the rows above it, and a pipe has not been checked before.
        if self.table().is_some() && self.ahead.back().is_some_and(Result::is_err) {
            self.ahead.drain(..self.ahead.len() - 1);
        }
        let mut row = self.ahead.pop_front()?;
        if let (Some(rivals), Ok(row)) = (&self.rivals, &mut row) {
            rivals.tell(row);
        }
        Some(row)
    }
}

impl Rows {
    /// Reads one more row from the file.
    fn read(&mut self) -> Option<io::Result<Row>> {
        if self.is_read {
            return None;
        }
        let row = match &mut self.source {
            Source::Table(reader) => self.list.next(reader),
            Source::Xml(collection) => Some(collection.next()?.map(|mut row| {
                self.list.describe(&mut row, (0, 0));
                row
            })),
        };
        self.is_read = row.is_none();
        row
    }
}

/// Decides by the file's name, or by its first character in UTF-8 or UTF-16.
fn is_xml(import: &Import, input: &mut Input) -> Result<bool, Failure> {
    let mut start = input.fill_buf().map_err(unreadable)?.iter();
    let extension = import.file.extension();
    Ok(extension.is_some_and(|it| it.eq_ignore_ascii_case("xml"))
        || start.find(|it| !b"\xef\xbb\xbf\xff\xfe\0 \t\r\n".contains(it)) == Some(&b'<'))
}

pub(super) fn unreadable(error: io::Error) -> Failure {
    let exit = if error.kind() == io::ErrorKind::InvalidData {
        Exit::Usage
    } else {
        Exit::Fault
    };
    Failure::new(exit, format!("cannot read the input: {error}"))
}
