//! `banyan-bench capacity`: updates the tables in `docs/operate/capacity.md` from `scale.json`.

use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;

use super::sizes::{Report, Size};
use crate::markdown::{self, number, table};
use crate::ratios::Goal::{self, AtLeast, AtMost};

/// The population that the estimates assume.
const NATION: f64 = 100e6;
const PROVINCES: f64 = 63.0;
/// Link speeds of a province and of the centre, in bits per second.
const PROVINCE_LINE: f64 = 100e6;
const CENTRE_LINE: f64 = 1e9;
/// Provinces that one voter sends a snapshot to at one time (`TRANSFERS_MAX` of the consensus crate).
const JOINING_AT_ONCE: f64 = 4.0;
/// Voters beside the leader (`cluster/national.toml`).
const OTHER_VOTERS: f64 = 4.0;
/// Approximate overhead of a log entry: actor, key, fingerprint, salt.
const ENVELOPE_BYTES: f64 = 80.0;

/// A title, the goal at the largest size, and the figure.
type Row = (&'static str, Option<Goal>, fn(&Size) -> Option<f64>);

#[rustfmt::skip]
const ROWS: &[Row] = &[
    ("Disk per person, bytes", None, |size| Some(size.bytes_per_person)),
    ("Disk use / PostgreSQL", Some(AtMost(0.55)),
        |size| Some(size.bytes_per_person / size.postgres.as_ref()?.bytes_per_person)),
    ("Memory per voter, MB", Some(AtMost(1074.0)), |size| Some(size.rss_mb)),
    ("Read p50, ms", None, |size| Some(size.point_read_p50_us? as f64 / 1e3)),
    ("Read p99, ms", None, |size| Some(size.point_read_p99_us? as f64 / 1e3)),
    ("Write p99, ms", None, |size| size.write_p99_ms),
    ("Write p99 during a transfer / without", Some(AtMost(3.0)),
        |size| Some(size.write_p99_during_transfer_ms? / size.write_p99_ms?)),
    ("Write pause without a snapshot, ms", None, |size| size.pause_without_ms),
    ("Write pause during a snapshot, ms", Some(AtMost(50.0)), |size| size.snapshot_pause_ms),
    ("Snapshot transfer, MB/s", None, |size| size.transfer_mb_s),
    ("`cp` of the same files, MB/s", None, |size| size.copy_mb_s),
    ("Snapshot installation, s", None, |size| size.install_s),
    ("Restart after SIGKILL, s", Some(AtMost(3.0)), |size| size.restart_ready_s),
    ("Restart after a clean stop, s", Some(AtMost(3.0)), |size| size.restart_after_stop_ready_s),
    ("Online import, persons/s", Some(AtLeast(15_000.0)), |size| size.online_import_per_s),
    ("Offline import, persons/s", Some(AtLeast(50_000.0)), |size| size.offline_import_per_s),
    ("Offline import / PostgreSQL `COPY`", Some(AtLeast(1.0)),
        |size| Some(size.offline_import_per_s? / size.postgres.as_ref()?.copy_per_s)),
];

/// What to write.
#[derive(Args)]
pub(crate) struct Page {
    /// Results of `banyan-bench scale`
    #[arg(long, value_name = "FILE", default_value = "target/bench/scale.json")]
    from: PathBuf,
    /// The page whose tables are replaced
    #[arg(long, value_name = "FILE", default_value = "docs/operate/capacity.md")]
    page: PathBuf,
    /// Directory for the updated page
    #[arg(long, value_name = "FOLDER", default_value = "docs/operate")]
    to: PathBuf,
}

/// Writes the page.
///
/// # Errors
/// Fails if the results are empty or invalid, or on an I/O error.
pub(crate) fn write(arguments: &Page) -> anyhow::Result<()> {
    let from = arguments.from.display();
    let text = std::fs::read(&arguments.from).with_context(|| format!("cannot read {from}"))?;
    let report: Report =
        serde_json::from_slice(&text).with_context(|| format!("cannot parse {from}"))?;
    let largest = report.sizes.last().context("nothing was measured")?;
    let cells = |of: fn(&Size) -> Option<f64>| {
        let cells: Vec<_> = report.sizes.iter().map(of).map(number).collect();
        cells.join(" | ")
    };
    let header = format!(
        "Persons | {} | Goal at the largest size",
        cells(|size| Some(size.persons as f64))
    );
    let rows = ROWS.iter().map(|&(title, goal, of)| {
        let verdict = goal.map(|goal| goal.verdict(of(largest)));
        format!("{title} | {} | {}", cells(of), verdict.unwrap_or_default())
    });
    let postgres = largest
        .postgres
        .as_ref()
        .map_or("not run", |postgres| &postgres.version);
    let conditions = format!(
        "- Banyan: {}\n- Compared with: PostgreSQL {postgres}\n- Machine: {}",
        report.build, report.machine
    );
    let blocks = [
        ("conditions", conditions),
        ("sizes", table(&header, rows)),
        ("estimates", estimates(largest, report.command_bytes)),
    ];
    markdown::update(&arguments.page, &arguments.to, &blocks)
}

/// Extrapolates linearly from `size` to a nation.
fn estimates(size: &Size, command_bytes: u64) -> String {
    let state = size.bytes_per_person * NATION;
    let transfer = state * 8.0 / PROVINCE_LINE / 3_600.0;
    let install = size
        .install_s
        .map(|seconds| seconds * NATION / size.persons as f64 / 3_600.0);
    let rounds = (PROVINCES / JOINING_AT_ONCE).ceil();
    let entry = command_bytes as f64 + ENVELOPE_BYTES;
    let link = CENTRE_LINE / 8.0 / (entry * (PROVINCES + OTHER_VOTERS));
    let import = size
        .online_import_per_s
        .map(|rate| NATION / rate.min(link) / 3_600.0);
    let rows = [
        ("State on each node, GB", Some(state / 1e9)),
        ("Transfer to one province, hours", Some(transfer)),
        ("Installation at one province, hours", install),
        (
            "All provinces join, hours",
            install.map(|install| rounds * (transfer + install)),
        ),
        ("Log entry of one registration, bytes", Some(entry)),
        (
            "Registrations per second that the leader's link carries",
            Some(link),
        ),
        ("Online import of everyone, hours", import),
    ];
    table(
        "Quantity | Estimate",
        rows.map(|(title, value)| format!("{title} | {}", number(value))),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::machine::Machine;

    fn page(sizes: &[Value]) -> anyhow::Result<String> {
        let folder = tempfile::tempdir()?;
        let arguments = Page {
            from: folder.path().join("scale.json"),
            page: concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/../../docs/operate/capacity.md"
            )
            .into(),
            to: folder.path().to_owned(),
        };
        let report = json!({
            "machine": Machine::default(), "programs": "release", "command_bytes": 500, "sizes": sizes,
        });
        crate::results::write_json(&arguments.from, &report)?;
        write(&arguments)?;
        Ok(std::fs::read_to_string(folder.path().join("capacity.md"))?)
    }

    #[test]
    fn page_shows_sizes_goals_and_national_estimates() {
        let size = |persons: u64, pause: u64| {
            json!({
                "persons": persons, "snapshot_pause_ms": pause, "rss_mb": 200,
                "bytes_per_person": 300, "online_import_per_s": 5000,
            })
        };
        let text = page(&[size(300_000, 40), size(3_000_000, 60)]).unwrap();
        for part in [
            "| Persons | 300,000 | 3,000,000 |",
            "| Write pause during a snapshot, ms | 40.0 | 60.0 | ≤ 50, **not met** |",
            "| Memory per voter, MB | 200 | 200 | ≤ 1074, met |",
            "| Restart after SIGKILL, s | – | – | ≤ 3 |",
            "| State on each node, GB | 30.0 |",
            // 580 bytes, sent 67 times: the link is slower than the measured import.
            "link carries | 3,217 |",
            "| Online import of everyone, hours | 8.64 |",
        ] {
            assert!(text.contains(part), "{part}\n{text}");
        }
    }

    #[test]
    fn empty_results_are_refused() {
        assert_eq!(page(&[]).unwrap_err().to_string(), "nothing was measured");
    }
}
