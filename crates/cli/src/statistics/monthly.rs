//! `banyan stats --month`: a month's changes to the population of a unit and its subunits.

use std::io::{self, Cursor};
use std::path::Path;

use banyan_reports::{ORIGIN_COLUMNS, Sheet};
use banyan_wire::json::statistics::MonthlyReport;
use banyan_wire::{csv, v1};
use comfy_table::CellAlignment;

use super::Stats;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::new_file::NewFile;
use crate::shell::output::{note, put, table, text_of};
use crate::shell::session::{Session, Usual};
use crate::shell::{as_of, moment};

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
    let file = command.out.as_deref().map(NewFile::create).transpose()?;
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
    if let Some((file, path)) = file.zip(command.out.as_deref()) {
        let as_of = response.as_of.as_ref();
        let origin = banyan_reports::origin((year, month), as_of, moment::local, "unknown");
        let content = encode(path, &rows, &origin);
        file.publish(&content.map_err(|error| Failure::because(Exit::Fault, &error))?)?;
    }
    if command.csv {
        put(&String::from_iter(rows.iter().map(|row| csv::line(row))));
        note(&as_of::sentence(response.as_of.as_ref()));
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

fn encode(path: &Path, rows: &[Vec<String>], origin: &[String]) -> io::Result<Vec<u8>> {
    let mut header = rows[0].clone();
    header.extend(ORIGIN_COLUMNS.map(str::to_owned));
    let file = Cursor::new(Vec::<u8>::new());
    let mut sheet = match has_extension(path, "xlsx") {
        true => Sheet::xlsx(file, &header)?,
        false => Sheet::csv(file, &header)?,
    };
    for row in &rows[1..] {
        sheet.add_counts(&[row.as_slice(), origin].concat(), TEXT_COLUMNS..row.len())?;
    }
    Ok(sheet.finish()?.into_inner())
}

fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension()
        .is_some_and(|it| it.eq_ignore_ascii_case(extension))
}
