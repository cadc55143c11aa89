//! The workbooks that `banyan import` writes: a blank template, and refused rows to correct.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{anyhow, bail, ensure};
use banyan_import::forms::COLUMNS;
use banyan_import::table::write_workbook;
use schemars::JsonSchema;
use serde::Serialize;

use super::ledger::beside;
use super::{Import, Listed, open};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::new_file::{NewFile, create_numbered, numbered};

/// Bounds the workbook, which is built in memory.
const CORRECTION_ROWS_MAX: usize = 10_000;

/// With `--template`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Template<'a> {
    file: &'a str,
}

pub(super) fn write_template(global: &Global, path: &Path) -> Result<Exit, Failure> {
    if !path
        .extension()
        .is_some_and(|extension| extension.eq_ignore_ascii_case("xlsx"))
    {
        return Err(Failure::usage("the template's name must end in .xlsx"));
    }
    let header: Vec<String> = COLUMNS
        .iter()
        .map(|column| column.name().to_owned())
        .collect();
    let workbook = write_workbook(&header, &[]).map_err(|it| Failure::because(Exit::Fault, &it))?;
    let file = NewFile::create(path)?.publish(&workbook)?;
    global
        .output()
        .answer(&Template { file: &file }, || format!("wrote {file}"));
    Ok(Exit::Done)
}

/// The reasons in a file of rejected rows, by line.
pub(super) fn reasons(rejects: &Path) -> anyhow::Result<BTreeMap<u64, Vec<String>>> {
    let mut reasons = BTreeMap::<u64, Vec<String>>::new();
    for reject in csv::Reader::from_path(rejects)?.deserialize() {
        let Listed {
            line,
            field,
            reason,
            ..
        } = reject?;
        reasons
            .entry(line)
            .or_default()
            .push(format!("{field}: {reason}"));
        ensure!(
            reasons.len() <= CORRECTION_ROWS_MAX,
            "more than {CORRECTION_ROWS_MAX} rows were refused"
        );
    }
    Ok(reasons)
}

/// Copies the rows listed in `rejects` from the input to a workbook, each with its reasons.
pub(super) fn write_corrections(import: &Import, rejects: &Path) -> anyhow::Result<PathBuf> {
    let reasons = reasons(rejects)?;
    let Some(mut reader) = open(import)
        .map_err(|failure| anyhow!(failure.message))?
        .reader
        .into_table()
    else {
        bail!("the file is not a table");
    };
    let mut rows = Vec::new();
    for line in reasons.keys() {
        rows.push(reader.copy_at(*line)?);
    }
    let mut header: Vec<String> = reader.columns().map(|(name, _)| name.to_owned()).collect();
    for (cells, (line, reasons)) in rows.iter_mut().zip(reasons) {
        cells.resize(header.len(), String::new());
        cells.push(format!("line {line}: {}", reasons.join("; ")));
    }
    header.push("refusal".to_owned());
    let path = beside(&import.file, "corrections.xlsx");
    let workbook = write_workbook(&header, &rows)?;
    let (mut file, number) = create_numbered(&path)?;
    file.write_all(&workbook)?;
    Ok(numbered(&path, number))
}
