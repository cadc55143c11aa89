//! `banyan stats --month`: a month's changes to the population of a unit and its subunits.

use std::io;
use std::path::Path;

use banyan_reports::Sheet;
use banyan_wire::json::statistics::MonthlyReport;
use banyan_wire::{csv, v1};
use comfy_table::CellAlignment;
use tempfile::NamedTempFile;

use super::Stats;
use crate::as_of;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::global::Global;
use crate::output::{put, table, text_of};
use crate::session::{Session, Usual};

/// The unit's code and name come before the counts.
const TEXT_COLUMNS: usize = 2;

pub(super) async fn run(
    global: &Global,
    command: Stats,
    (year, month): (u32, u32),
) -> Result<Exit, Failure> {
    if command
        .out
        .iter()
        .any(|path| !has_extension(path, "xlsx") && !has_extension(path, "csv"))
    {
        return Err(Failure::usage("--out must end in .xlsx or .csv"));
    }
    let request = v1::GetMonthlyReportRequest {
        unit: command.unit.unwrap_or_default(),
        year,
        month,
        consistency: Some(command.freshness.consistency(false)?),
    };
    let session = Session::open(global, Usual::Nobody)?;
    let response = session
        .client
        .get_monthly_report(session.node.as_deref(), request)
        .await?
        .answer;
    let report = MonthlyReport::of(&response);
    let rows = report.rows();
    if let Some(path) = &command.out {
        write(path, &rows).map_err(|error| {
            Failure::new(
                Exit::Fault,
                format!("cannot write {}: {error}", path.display()),
            )
        })?;
    }
    if command.csv {
        put(&String::from_iter(rows.iter().map(|row| csv::line(row))));
        return Ok(Exit::Done);
    }
    global.output().answer(&report, || {
        let mut shown = table(["unit", "name", "opening", "births", "deaths", "moved in", "moved out", "closing"]);
        shown.add_rows(&rows[1..]);
        for column in shown.column_iter_mut().skip(TEXT_COLUMNS) {
            column.set_cell_alignment(CellAlignment::Right);
        }
        format!(
            "{}\n\nThe last row is the total for {year}-{month:02}. Moves include those between its communes.\n{}",
            text_of(&shown),
            as_of::sentence(response.as_of.as_ref())
        )
    });
    Ok(Exit::Done)
}

fn write(path: &Path, rows: &[Vec<String>]) -> io::Result<()> {
    let file =
        NamedTempFile::with_prefix_in("partial-report-", path.parent().unwrap_or(Path::new(".")))?;
    let mut sheet = match has_extension(path, "xlsx") {
        true => Sheet::xlsx(file, &rows[0])?,
        false => Sheet::csv(file, &rows[0])?,
    };
    for row in &rows[1..] {
        sheet.add_counts(row, TEXT_COLUMNS)?;
    }
    banyan_io::durable::publish_new(sheet.finish()?, path)
}

fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension()
        .is_some_and(|it| it.eq_ignore_ascii_case(extension))
}
