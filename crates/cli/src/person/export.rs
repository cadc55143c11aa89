//! `banyan person export`: residents as a list for spreadsheets, or as QCVN 109 XML.

use std::io;
use std::path::{Path, PathBuf};

use banyan_reports as reports;
use banyan_wire::json::AsOf;
use banyan_wire::v1;
use clap::{Args, ValueEnum};
use schemars::JsonSchema;
use serde::Serialize;
use tempfile::NamedTempFile;

use super::temporary::WhichStays;
use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::new_file::require_absent;
use crate::shell::read::ReadHere;
use crate::shell::session::{Session, Usual};

#[derive(Debug, Args)]
pub(crate) struct Export {
    /// File to create
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Export the residents of this province, district or ward; the centre can omit it to export
    /// all persons with a PIN as XML
    #[arg(long, value_name = "CODE")]
    unit: Option<String>,
    /// With --unit, export its temporary residents instead
    #[arg(long, requires = "unit")]
    temporary: bool,
    #[command(flatten)]
    stays: WhichStays,
    /// Write a list for clerks: Vietnamese headings and values, and dates with the day first
    #[arg(long)]
    vietnamese: bool,
    /// File format [default: csv or xlsx if the name ends so, otherwise xml]
    #[arg(long, value_name = "FORMAT")]
    format: Option<Format>,
    #[command(flatten)]
    read: ReadHere,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    Xml,
    Csv,
    Xlsx,
}

impl Format {
    fn of(path: &Path) -> Self {
        let extension = path.extension().and_then(|it| it.to_str());
        Self::from_str(extension.unwrap_or_default(), true).unwrap_or(Self::Xml)
    }
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape<'a> {
    file: &'a str,
    exported: u64,
    omitted: u64,
    as_of: Option<AsOf>,
}

pub(crate) async fn run(global: &Global, export: Export) -> Result<Exit, Failure> {
    let name = export.file.display().to_string();
    if name == "-" {
        return Err(Failure::usage("an export needs the name of a new file"));
    }
    require_absent(&export.file)?;
    let format = export.format.unwrap_or_else(|| Format::of(&export.file));
    if format != Format::Xml && export.unit.as_deref().is_none_or(str::is_empty) {
        return Err(Failure::usage("a resident list needs --unit CODE")
            .with_advice("To export all persons as QCVN 109 XML, add --format xml."));
    }
    let wording = match (export.vietnamese, format) {
        (false, _) => reports::Wording::Keys,
        (true, Format::Csv | Format::Xlsx) => reports::Wording::Vietnamese,
        (true, Format::Xml) => {
            return Err(Failure::usage("--vietnamese needs an .xlsx or .csv file"));
        }
    };
    let request = v1::ScanPersonsRequest {
        unit: export.unit.unwrap_or_default(),
        only: if export.temporary { "temporary" } else { "" }.to_owned(),
        page_size: 1_000,
        place_dates: format != Format::Xml,
        inferred: true,
        consistency: Some(export.read.freshness.consistency(false)?),
        purpose: export.read.purpose,
        ..export.stays.request()?
    };
    let session = Session::open(global, Usual::Nobody)?;
    let mut scan = session
        .client
        .scan_persons(session.node.as_deref(), request.clone());
    let cannot =
        |error: io::Error| Failure::new(Exit::Fault, format!("cannot write {name}: {error}"));
    let folder = export.file.parent().unwrap_or(Path::new("."));
    let file = NamedTempFile::with_prefix_in("partial-export-", folder).map_err(cannot)?;
    let kind = match format {
        Format::Xml => reports::Format::Xml,
        Format::Csv => reports::Format::Csv,
        Format::Xlsx => reports::Format::Xlsx,
    };
    let mut out = reports::Export::new(kind, wording, &request, file).map_err(cannot)?;
    let mut as_of = None;
    while let Some(page) = scan.next().await? {
        out.learn(&session, &page.answer, &request).await?;
        out.add(&page.answer).map_err(cannot)?;
        as_of = page.answer.as_of;
    }
    let (exported, omitted) = (out.exported, out.omitted);
    let time_ms = as_of.as_ref().map_or(0, |it| it.commit_time_ms);
    let file = out.finish(time_ms).map_err(cannot)?;
    banyan_io::durable::publish_new(file, &export.file).map_err(cannot)?;
    let shape = Shape {
        file: &name,
        exported,
        omitted,
        as_of: as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || {
        let reasons = match format {
            Format::Xml => "deceased, missing, merged or withheld",
            Format::Csv | Format::Xlsx => "withheld",
        };
        format!(
            "Wrote {exported} persons to {name}; omitted {omitted} {reasons}.\n{}",
            as_of::sentence(as_of.as_ref())
        )
    });
    Ok(Exit::Done)
}

#[cfg(test)]
mod tests {
    use super::Format;

    #[test]
    fn other_extensions_mean_xml() {
        for (name, format) in [
            ("a.XLSX", Format::Xlsx),
            ("a.csv", Format::Csv),
            ("a.txt", Format::Xml),
            ("csv", Format::Xml),
        ] {
            assert_eq!(Format::of(name.as_ref()), format, "{name}");
        }
    }
}
