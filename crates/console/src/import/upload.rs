//! Reads an uploaded file with the options of the import page.

use std::path::Path;

use axum::body::Bytes;
use banyan_domain::values::FaultReason;
use banyan_import::forms::{Column, Format, List, OpenFault, Reader, Rivals, Row, Settings};
use banyan_import::table::Options;
use banyan_import::{extends_batch, household_batches};
use banyan_wire::errors::Code;
use banyan_wire::v1;

use super::columns::{Header, assigned};
use crate::i18n::Language;
use crate::{Input, ui};

/// The browser sends the whole file with each batch, so larger files are for `banyan import`.
pub(super) const BYTES_MAX: usize = 4 << 20;
pub(super) const ROWS_MAX: u64 = 10_000;

/// The columns that make up a person's name, in their order.
const NAME_PARTS: [&str; 6] = [
    "full_name",
    "family_and_middle_name",
    "family_name",
    "middle_name",
    "given_name",
    "name_continued",
];

/// Asked while a file is read; `true` gives up.
pub(super) type Stop<'a> = &'a dyn Fn() -> bool;

/// A file with its options. Errors are sentences for the user.
#[derive(Clone)]
pub(super) struct Source {
    pub(super) language: Language,
    pub(super) file: Bytes,
    pub(super) input: Input,
    pub(super) office: String,
    pub(super) area: v1::Place,
}

/// One batch of a file.
#[derive(Default)]
pub(super) struct Upload {
    pub(super) header: Header,
    pub(super) notes: Vec<FaultReason>,
    pub(super) rows: Vec<Row>,
    /// Each row's name as written, which a row that cannot be parsed has too.
    pub(super) names: Vec<String>,
    /// Rows in the whole file.
    pub(super) total: u64,
    pub(super) hash: [u8; 32],
}

impl Source {
    fn options(&self) -> Options {
        let given = |name| {
            self.input
                .checked(name)
                .then(|| self.input.get(name).to_owned())
        };
        Options {
            encoding: given("encoding"),
            sheet: given("sheet"),
        }
    }

    fn format(&self) -> Format {
        Format::of_path(Path::new(self.input.get("file"))).unwrap_or(Format::Csv)
    }

    fn settings(&self) -> Result<Settings, FaultReason> {
        let (input, mut settings) = (&self.input, Settings::default());
        settings.table = self.options();
        for (position, target) in assigned(input) {
            settings.map.push(format!("{position}={target}").parse()?);
        }
        settings.include_hidden = input.checked("hidden_rows");
        if input.checked("ethnic_codes") {
            settings.ethnic_codes = Some(input.get("ethnic_codes").parse()?);
        }
        let number = format!("{}/{{line}}", input.get("list"));
        for (option, column, value) in [
            ("list", Column::FormNumber, number.as_str()),
            ("issued", Column::Issued, input.get("issued")),
            ("local", Column::PermanentProvince, &self.area.province),
            ("local", Column::PermanentDistrict, &self.area.district),
            ("local", Column::PermanentWard, &self.area.ward),
        ] {
            if input.checked(option) && !value.is_empty() {
                settings
                    .supplied
                    .push(format!("{}={value}", column.name()).parse()?);
            }
        }
        Ok(settings)
    }

    /// The text for a request that the page itself would not have sent.
    pub(super) fn invalid(&self) -> String {
        self.language.t(Code::InvalidFields.name()).to_owned()
    }

    /// Fails once the client has left or the time is up.
    pub(super) fn check(&self, stop: Stop<'_>) -> Result<(), String> {
        if stop() {
            return Err(self.language.t("import.too_slow").to_owned());
        }
        Ok(())
    }

    pub(super) fn open(&self, stop: Stop<'_>) -> Result<Reader<&[u8]>, String> {
        let mut settings = self.settings().map_err(|_| self.invalid())?;
        let open = |it: &Settings| Reader::open(&self.file[..], self.format(), it, stop);
        let lacks = |error: &OpenFault, column: Column| matches!(error, OpenFault::Header(it) if it.missing.contains(&column.name()));
        let mut opened = open(&settings);
        if opened.as_ref().is_err_and(|it| lacks(it, Column::Office)) {
            settings
                .supplied
                .extend(format!("office={}", self.office).parse());
            opened = open(&settings);
        }
        opened.map_err(|error| {
            let advice =
                lacks(&error, Column::FormNumber).then(|| self.language.t("import.number_needed"));
            ui::join(
                " ",
                [
                    self.language.reason_text(&error.reason()).as_str(),
                    advice.unwrap_or_default(),
                ],
            )
        })
    }

    /// The file's own columns; none if it is no table.
    pub(super) fn header(&self, stop: Stop<'_>) -> Header {
        match self.format() {
            Format::Csv => {
                Reader::header(&self.file[..], &self.options(), stop).unwrap_or_default()
            }
            Format::JsonLines => Header::new(),
        }
    }

    /// The positions of about `count` rows after those that are done or surveyed.
    fn next_batch(&self, count: usize) -> Vec<usize> {
        let (households, done) = (households(&self.input), self.input.number::<u16>("done"));
        let mut skip = usize::from(done);
        if !self.input.checked("surveyed") {
            skip += households.len();
            return Vec::from_iter(skip..skip + count);
        }
        for batch in household_batches(&households, count) {
            if skip < batch.len() {
                return batch;
            }
            skip -= batch.len();
        }
        Vec::new()
    }

    /// Keeps the rows of the next batch.
    pub(super) fn read(&self, count: usize, stop: Stop<'_>) -> Result<Upload, String> {
        let (mut reader, wanted) = (self.open(stop)?, self.next_batch(count));
        let settings = self.settings().map_err(|_| self.invalid())?;
        let update = self
            .input
            .checked("update")
            .then(|| self.input.get("reason"));
        if update.is_some_and(|it| it.trim().is_empty()) {
            return Err(self.language.t("import.reason_needed").to_owned());
        }
        let mut list = List::new(&settings, update, self.input.checked("distinct"));
        list.open(&mut reader);
        let mut rivals = Rivals::default();
        let mut upload = Upload {
            header: reader
                .columns()
                .map(|(name, it)| (name.to_owned(), Some(it)))
                .collect(),
            hash: blake3::hash(&self.file).into(),
            ..Upload::default()
        };
        let may_extend = update.is_none() && matches!(self.input.get("step"), "check" | "import");
        let mut is_kept = false;
        while let Some(row) = list.next(&mut reader) {
            self.check(stop)?;
            let row = row.map_err(|error| {
                let reason = error
                    .get_ref()
                    .and_then(|it| it.downcast_ref::<FaultReason>());
                reason.map_or_else(|| self.invalid(), |it| self.language.reason_text(it))
            })?;
            rivals.learn(&row);
            upload.total += 1;
            if upload.total > ROWS_MAX {
                return Err(self.language.t("import.too_large").to_owned());
            }
            let kept = upload.rows.len();
            is_kept = match wanted.get(kept) {
                Some(at) => *at == upload.total as usize - 1,
                None => {
                    may_extend
                        && is_kept
                        && extends_batch(row.content.as_ref().ok(), kept - wanted.len())
                }
            };
            if is_kept {
                let cells = reader.cells_at(row.line).unwrap_or_default();
                upload.names.push(written_name(&upload.header, &cells));
                upload.rows.push(row);
            }
        }
        if upload.total == 0 {
            return Err(self.language.t("import.no_rows").to_owned());
        }
        upload.rows.iter_mut().for_each(|it| rivals.tell(it));
        upload.notes = reader.notes();
        Ok(upload)
    }
}

/// The households of an update's first rows, which the browser holds.
pub(super) fn households(input: &Input) -> Vec<u64> {
    let ids = input.get("households").split_whitespace();
    Vec::from_iter(ids.map(|it| it.parse().unwrap_or(0)))
}

fn written_name(header: &Header, cells: &[String]) -> String {
    let text = match cells {
        // A row that cannot be split is whole in its first cell.
        [whole, rest @ ..] if rest.iter().all(String::is_empty) => whole.clone(),
        _ => {
            let position = |part| header.iter().position(|it| it.1.as_deref() == Some(part));
            ui::join(
                " ",
                NAME_PARTS
                    .into_iter()
                    .filter_map(|it| cells.get(position(it)?)),
            )
        }
    };
    format!("{text:.80}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_follows_the_survey_and_then_the_households() {
        for (fields, expected) in [
            ("done=2", [2, 3]),
            ("households=7+9", [2, 3]),
            ("households=7+9+7+9&surveyed=on", [0, 2]),
            ("households=7+9+7+9&surveyed=on&done=2", [1, 3]),
        ] {
            let source = Source {
                language: Language::English,
                file: Bytes::new(),
                input: Input::parse(fields),
                office: String::new(),
                area: v1::Place::default(),
            };
            assert_eq!(source.next_batch(2), expected, "{fields}");
        }
    }
}
