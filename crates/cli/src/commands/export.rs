//! `banyan person export`: living persons as a QCVN 109 `CongdanCollection`.

use std::io::{self, BufWriter, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use banyan_qcvn::{Layout, NAMESPACE};
use banyan_wire::json::AsOf;
use banyan_wire::v1;
use clap::Args;
use tempfile::NamedTempFile;

use super::read::ReadHere;
use crate::as_of;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::global::Global;
use crate::session::{Session, Usual};

#[derive(Debug, Args)]
pub(crate) struct Export {
    /// XML file to create
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Export the residents of this province, district or ward; the centre can omit it to export
    /// all persons with a PIN
    #[arg(long, value_name = "CODE")]
    unit: Option<String>,
    #[command(flatten)]
    read: ReadHere,
}

pub(super) async fn run(global: &Global, export: Export) -> Result<Exit, Failure> {
    let name = export.file.display().to_string();
    if name == "-" || export.file.exists() {
        return Err(Failure::usage(format!(
            "{name}: give the name of a file that does not exist yet"
        )));
    }
    let request = v1::ScanPersonsRequest {
        unit: export.unit.unwrap_or_default(),
        page_size: 1_000,
        consistency: Some(export.read.freshness.consistency(false)?),
        purpose: export.read.purpose,
        ..Default::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let mut scan = match &session.node {
        Some(node) => session.client.scan_persons_from(node, request),
        None => session.client.scan_persons(request),
    };
    let cannot =
        |error: io::Error| Failure::new(Exit::Fault, format!("cannot write {name}: {error}"));
    let folder = export.file.parent().unwrap_or(Path::new("."));
    let mut out =
        BufWriter::new(NamedTempFile::with_prefix_in("partial-export-", folder).map_err(cannot)?);
    out.write_all(header(0, 0).as_bytes()).map_err(cannot)?;
    let (mut exported, mut omitted, mut as_of) = (0, 0_u64, None);
    while let Some(page) = scan.next().await? {
        as_of = page.answer.as_of;
        for person in &page.answer.persons {
            if let Some(data) = person.data.as_ref().filter(|_| is_representable(person)) {
                writeln!(out, "{}", Layout::Annex.citizen(&person.pin, data)).map_err(cannot)?;
                exported += 1;
            } else {
                omitted += 1;
            }
        }
    }
    let header = header(exported, as_of.as_ref().map_or(0, |it| it.commit_time_ms));
    finish(out, &header, &export.file).map_err(cannot)?;
    let shape = serde_json::json!({"file": name, "exported": exported, "omitted": omitted, "as_of": as_of.as_ref().map(AsOf::of)});
    global.output().answer(&shape, || {
        format!(
            "Wrote {exported} persons to {name}; omitted {omitted} deceased, missing, merged or \
             withheld.\n{}",
            as_of::sentence(as_of.as_ref())
        )
    });
    Ok(Exit::Done)
}

/// The format cannot mark a record as closed or incomplete.
fn is_representable(person: &v1::PersonVersion) -> bool {
    let is_merged = person
        .links
        .iter()
        .any(|it| it.tie() == v1::Tie::KeptRecord && it.ended.is_none());
    person.life_status() == v1::LifeStatus::Alive && person.withheld.is_empty() && !is_merged
}

/// Has a fixed length, so that it can be overwritten once the count is known.
fn header(count: u64, time_ms: i64) -> String {
    let local =
        UNIX_EPOCH + Duration::from_millis(time_ms.unsigned_abs()) + Duration::from_hours(7);
    let time = humantime::format_rfc3339_seconds(local)
        .to_string()
        .replace('Z', "+07:00");
    let end = format!("SoCongDan=\"{count}\">");
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <CongdanCollection xmlns=\"{NAMESPACE}\" ThoiDiemDuLieu=\"{time}\" {end:33}\n"
    )
}

fn finish(mut out: BufWriter<NamedTempFile>, header: &str, path: &Path) -> io::Result<()> {
    writeln!(out, "</CongdanCollection>")?;
    out.rewind()?;
    out.write_all(header.as_bytes())?;
    banyan_io::durable::publish_new(out.into_inner()?, path)
}
