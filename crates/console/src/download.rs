//! Spreadsheet downloads. Each is built whole and in memory, so a failure never leaves a partial
//! file with the user, or unencrypted data on the node.

use std::io::{self, Cursor};
use std::time::Duration;

use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use banyan_reports::{Format, Sheet};
use banyan_service::pipeline::erased::spawn_blocking;
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;
use maud::{Html, html};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use crate::{Input, Page};

/// The most rows in a download or a printout.
pub(crate) const ROWS_MAX: usize = 100_000;
const WAIT_MAX: Duration = Duration::from_secs(15);
/// Together with the wait, below the response timeout of `banyan console`.
const WORK_MAX: Duration = Duration::from_secs(70);
static TURN: Semaphore = Semaphore::const_new(1);

pub(crate) type File = Cursor<Vec<u8>>;

/// The format of the button that was pressed.
pub(crate) fn format(input: &Input) -> Option<Format> {
    match input.get("download") {
        "csv" => Some(Format::Csv),
        "xlsx" => Some(Format::Xlsx),
        "xml" => Some(Format::Xml),
        _ => None,
    }
}

pub(crate) fn buttons(page: &Page) -> Html {
    html! {
        button.button.secondary name="download" value="xlsx" { (page.t("report.as_xlsx")) }
        button.button.secondary name="download" value="csv" { (page.t("report.as_csv")) }
    }
}

/// Runs work that holds many records in memory: one at a time, and for a bounded time.
pub(crate) async fn in_turn<T>(
    work: impl Future<Output = Result<T, ErrorDetail>>,
) -> Result<T, ErrorDetail> {
    let busy = |_| {
        ErrorDetail::new(Code::Overloaded, "another export is running").because("filter_busy", &[])
    };
    let slow = |_| {
        ErrorDetail::new(Code::QueryIncomplete, "the export takes too long")
            .because("filter_slow", &[])
    };
    let _turn = timeout(WAIT_MAX, TURN.acquire()).await.map_err(busy)?;
    timeout(WORK_MAX, work).await.map_err(slow)?
}

pub(crate) fn check_size(page: &Page, rows: usize) -> Result<(), ErrorDetail> {
    if rows <= ROWS_MAX {
        return Ok(());
    }
    Err(ErrorDetail::new(Code::QueryIncomplete, "too many rows")
        .because("filter_too_large", &[&page.number(ROWS_MAX as u64)]))
}

pub(crate) fn unwritable(error: io::Error) -> ErrorDetail {
    ErrorDetail::new(
        Code::NodeFault,
        format!("cannot write the export: {}", error.kind()),
    )
}

/// Sends a table. `heads` are message keys, and the columns `counts` hold numbers.
pub(crate) async fn table(
    page: &Page,
    name: &str,
    format: Format,
    heads: &[&str],
    rows: Vec<Vec<String>>,
    counts: std::ops::Range<usize>,
) -> Result<Response, ErrorDetail> {
    let heads = Vec::from_iter(heads.iter().map(|key| page.t(key).to_owned()));
    let format = if format == Format::Xml {
        Format::Csv
    } else {
        format
    };
    let write = move || {
        let mut sheet = match format {
            Format::Xlsx => Sheet::xlsx(File::default(), &heads)?,
            _ => Sheet::csv(File::default(), &heads)?,
        };
        for row in rows {
            sheet.add_counts(&row, counts.clone())?;
        }
        sheet.finish()
    };
    send(page, name, format, write).await
}

/// Writes a file off the async threads, and sends it under `name` and today's date.
pub(crate) async fn send(
    page: &Page,
    name: &str,
    format: Format,
    write: impl FnOnce() -> io::Result<File> + Send + 'static,
) -> Result<Response, ErrorDetail> {
    let file = async { spawn_blocking(write).await? };
    let bytes = file.await.map_err(unwritable)?.into_inner();
    let (extension, media_type) = match format {
        Format::Csv => ("csv", "text/csv; charset=utf-8"),
        Format::Xlsx => (
            "xlsx",
            "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
        ),
        Format::Xml => ("xml", "application/xml"),
    };
    let (name, day) = (
        name.trim_end_matches('-'),
        banyan_wire::json::date(&page.today()),
    );
    let file = format!("attachment; filename=\"{name}_{day}.{extension}\"");
    Ok((
        [
            (header::CONTENT_TYPE, media_type),
            (header::CONTENT_DISPOSITION, &file),
        ],
        bytes,
    )
        .into_response())
}
