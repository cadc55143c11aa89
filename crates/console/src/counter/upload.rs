//! Reads one batch of rows from an uploaded file.

use std::path::Path;
use std::time::{Duration, Instant};

use banyan_import::forms::{Format, Mapping, Reader, Row};
use banyan_import::table::Options;

use crate::Input;
use crate::i18n::Language;

/// The browser sends the whole file with each batch, so larger files are for `banyan import`.
pub(super) const BYTES_MAX: usize = 4 << 20;
const ROWS_MAX: u64 = 10_000;
/// Limits how long one workbook keeps other uploads waiting.
const WORKBOOK_TIME_MAX: Duration = Duration::from_secs(60);

pub(super) struct Upload {
    /// Each header name and the column that it is read as.
    pub(super) columns: Vec<(String, String)>,
    pub(super) notes: Vec<String>,
    pub(super) rows: Vec<Row>,
    /// Rows in the whole file.
    pub(super) total: u64,
    pub(super) hash: [u8; 32],
}

impl Upload {
    /// Keeps `count` rows after the first `skip`. An error is a sentence for the user.
    pub(super) fn read(
        language: Language,
        file: &[u8],
        input: &Input,
        skip: u64,
        count: usize,
        is_abandoned: impl Fn() -> bool,
    ) -> Result<Self, String> {
        let too_large = || language.t("import.too_large").to_owned();
        if file.len() > BYTES_MAX {
            return Err(too_large());
        }
        let unreadable = |error: &dyn ToString| {
            // The reader's messages name command-line flags; the page has a field for each.
            let flags = [
                ("--encoding", "import.encoding"),
                ("--sheet", "import.sheet"),
                ("--map", "import.map"),
            ];
            flags
                .iter()
                .fold(language.rules(&error.to_string()), |text, (flag, key)| {
                    text.replace(flag, &format!("“{}”", language.t(key)))
                })
        };
        let given = |name| input.checked(name).then(|| input.get(name).to_owned());
        let options = Options {
            encoding: given("encoding"),
            sheet: given("sheet"),
        };
        let map: Result<Vec<Mapping>, _> = input
            .get("map")
            .split_terminator(';')
            .map(str::parse)
            .collect();
        let map = map.map_err(|rule| format!("{}: {rule}", language.t("import.map")))?;
        let format = Format::of_path(Path::new(input.get("file"))).unwrap_or(Format::Csv);
        let started = Instant::now();
        let stop = || is_abandoned() || started.elapsed() > WORKBOOK_TIME_MAX;
        let mut reader = Reader::open_until(file, format, &options, &map, &stop)
            .map_err(|error| unreadable(&error))?;
        let columns = reader
            .columns()
            .map(|(name, target)| (name.to_owned(), target))
            .collect();
        let mut upload = Self {
            columns,
            notes: Vec::new(),
            rows: Vec::new(),
            total: 0,
            hash: blake3::hash(file).into(),
        };
        for row in &mut reader {
            let row = row.map_err(|error| unreadable(&error))?;
            upload.total += 1;
            if upload.total > ROWS_MAX {
                return Err(too_large());
            }
            if upload.total > skip && upload.rows.len() < count {
                upload.rows.push(row);
            }
        }
        if upload.total == 0 {
            return Err(language.t("import.no_rows").to_owned());
        }
        upload.notes = reader.notes();
        Ok(upload)
    }
}
