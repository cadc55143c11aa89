//! Reads the stable keys of the reports that `banyan drill` files as `TIME-SCENARIO/report.json`.

#![expect(
    clippy::disallowed_methods,
    reason = "`list` makes every call on a `Resource`"
)]

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufReader, Read as _};
use std::path::Path;
use std::sync::Arc;
use std::time::UNIX_EPOCH;

use banyan_io::blocking::Resource;
use banyan_wire::v1::DrillSummary;
use serde_json::Value;

const REPORTS_MAX: usize = 50;
const REPORT_BYTES_MAX: u64 = 8 << 20;
const VIOLATIONS_MAX: usize = 10;
const TEXT_CHARS_MAX: usize = 500;

/// The latest reports, newest first. An unreadable report is listed by its folder only.
pub(super) async fn list(directory: Arc<Path>) -> io::Result<Vec<DrillSummary>> {
    let reports = Resource::new(format!("drill reports in {}", directory.display()), 2);
    reports.run(move || read_all(&directory)).await?
}

fn read_all(directory: &Path) -> io::Result<Vec<DrillSummary>> {
    // The first drill creates the directory.
    if !directory.try_exists()? {
        return Ok(Vec::new());
    }
    let mut files = BTreeSet::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let file = entry.path().join("report.json");
        if file.is_file() {
            files.insert((entry.file_name(), file));
        }
        if files.len() > REPORTS_MAX {
            files.pop_first();
        }
    }
    let summaries = files.iter().rev().map(|(folder, file)| DrillSummary {
        folder: folder.to_string_lossy().into_owned(),
        // An unreadable report is listed with its folder and an empty scenario.
        ..read(file).unwrap_or_default()
    });
    Ok(summaries.collect())
}

fn read(file: &Path) -> Option<DrillSummary> {
    let reader = BufReader::new(File::open(file).ok()?.take(REPORT_BYTES_MAX));
    let report: Value = serde_json::from_reader(reader).ok()?;
    // A restore drill has its figures at the top level.
    let drill = report.get("drill").unwrap_or(&report);
    let restored_ms = drill["ready_seconds"]
        .as_f64()
        .map(|seconds| (seconds * 1e3) as u64);
    let began = humantime::parse_rfc3339(report["began"].as_str()?).ok()?;
    let text = |value: &Value| Some(value.as_str()?.chars().take(TEXT_CHARS_MAX).collect());
    let violations = report["broken"].as_array()?.iter().take(VIOLATIONS_MAX);
    Some(DrillSummary {
        folder: String::new(),
        scenario: text(&drill["scenario"])?,
        began_ms: began
            .duration_since(UNIX_EPOCH)
            .ok()?
            .as_millis()
            .try_into()
            .ok()?,
        passed: report["passed"].as_bool()?,
        recovery_ms: drill["rto_ms"].as_u64().or(restored_ms),
        acknowledged_writes: drill["acknowledged_writes"].as_u64(),
        lost_writes: drill["lost_acknowledged_writes"].as_u64(),
        violations: violations.filter_map(text).collect(),
    })
}
