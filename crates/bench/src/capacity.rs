//! `banyan-bench capacity`: updates the tables in `docs/operate/capacity.md`.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::Args;

use crate::markdown::{self, number, table};
use crate::ratios::Goal::{self, AtLeast, AtMost};
use crate::sheet::{Sheet, Size};

/// The population that the estimates assume.
const NATION: f64 = 100e6;
/// A link of 100 Mbit/s, in MB per hour.
const PROVINCE_LINK: f64 = 45_000.0;
/// 63 provinces join four at a time, the limit of one sending voter.
const JOIN_ROUNDS: f64 = 16.0;

/// Each figure's name, title and goal. A table shows those that its run measured.
#[rustfmt::skip]
const ROWS: &[(&str, &str, Option<Goal>)] = &[
    ("day_residents", "Residents of the province", None),
    ("day_registrars", "Registrars", None),
    ("day_per_s", "Highest rate, requests/s", None),
    ("day_read_p99_ms", "Read p99 at that rate, ms", None),
    ("day_document_p99_ms", "Document p99, ms", None),
    ("day_write_p99_ms", "Write p99, ms", None),
    ("day_look_ups_per_s", "Look-ups alone, per second", None),
    ("look_ups_to_postgres", "Look-ups / logged PostgreSQL", Some(AtLeast(3.5))),
    ("load_s", "Load time, s", None),
    ("load_time_at_ten_times", "Load time / at a tenth of the rows", Some(AtMost(11.0))),
    ("load_peak_mb", "Peak memory of the load, MB", None),
    ("load_disk_mb", "Peak disk use of the load, MB", None),
    ("rejected", "Rejected forms", None),
    ("offline_import_per_s", "Offline import, persons/s", Some(AtLeast(50_000.0))),
    ("offline_import_to_postgres", "Offline import / PostgreSQL `COPY`", Some(AtLeast(0.7))),
    ("online_import_per_s", "Online import, persons/s", Some(AtLeast(15_000.0))),
    ("bytes_per_person", "Disk per person, bytes", None),
    ("disk_to_postgres", "Disk use / PostgreSQL", Some(AtMost(0.55))),
    ("node_peak_mb", "Peak memory of a node, MB", Some(AtMost(1074.0))),
    ("read_p50_ms", "Look-up p50, ms", None),
    ("read_p99_ms", "Look-up p99, ms", None),
    ("name_and_date_p99_ms", "Search by name and birth date, p99, ms", None),
    ("name_only_p99_ms", "Search by name only, p99, ms", None),
    ("write_p99_ms", "Write p99, ms", None),
    ("p99_transfer_to_none", "Write p99 during a transfer / without", Some(AtMost(3.0))),
    ("pause_without_ms", "Write pause without a snapshot, ms", None),
    ("snapshot_pause_ms", "Write pause during a snapshot, ms", Some(AtMost(50.0))),
    ("join_s", "A province joins, s", None),
    ("transfer_mb_s", "Snapshot transfer, MB/s", None),
    ("copy_mb_s", "`cp` of a snapshot, MB/s", None),
    ("install_s", "Snapshot installation, s", None),
    ("restart_ready_s", "Restart after SIGKILL, s", Some(AtMost(3.0))),
    ("restart_after_stop_ready_s", "Restart after a clean stop, s", Some(AtMost(3.0))),
    ("backup_mb", "Backup size, MB", None),
    ("backup_s", "Backup, s", None),
    ("postgres_backup_s", "`pg_basebackup`, s", None),
    ("backup_to_postgres", "Backup time / PostgreSQL", Some(AtMost(2.0))),
    ("backup_peak_mb", "Peak memory of the node that backs up, MB", None),
    ("restore_s", "Restore, s", None),
    ("restore_to_postgres", "Restore time / PostgreSQL", Some(AtMost(1.5))),
    ("aged_restore_to_fresh", "Restore time with old access records / without", Some(AtMost(1.5))),
    ("restore_peak_mb", "Peak memory of the restore, MB", None),
    ("digest_s", "Digest, s", None),
    ("start_s", "Cluster start, s", None),
    ("import_s", "Import, s", None),
    ("catch_up_s", "Until the last node has caught up, further s", None),
    ("new_terms", "New terms during the import and catch-up", Some(AtMost(2.0))),
    ("all_nodes_mb", "Memory of all nodes, MB", None),
    ("sent_bytes_per_node", "Bytes sent per registration and node", None),
    ("link_registrations_per_s", "Registrations/s that fit 1 Gbit/s at the leader, calculated", None),
    ("longest_pause_ms", "Site-down drill: longest write pause, ms", None),
    ("acknowledged_writes", "Site-down drill: acknowledged writes", None),
    ("lost_acknowledged_writes", "Site-down drill: lost writes", None),
    ("equal_digests", "Nodes with equal digests", None),
];

#[derive(Args)]
pub(crate) struct Capacity {
    /// Results of `banyan-bench day`, `scale` or `nation`
    #[arg(long, value_name = "FILE", default_value = "target/bench/scale.json")]
    from: PathBuf,
    /// The page whose tables are replaced
    #[arg(long, value_name = "FILE", default_value = "docs/operate/capacity.md")]
    page: PathBuf,
    /// Directory for the updated page
    #[arg(long, value_name = "FOLDER", default_value = "docs/operate")]
    to: PathBuf,
}

pub(crate) fn run(arguments: &Capacity) -> Result<()> {
    let from = arguments.from.display();
    let text = std::fs::read(&arguments.from).with_context(|| format!("cannot read {from}"))?;
    let sheet = serde_json::from_slice(&text).with_context(|| format!("cannot parse {from}"))?;
    markdown::update(&arguments.page, &arguments.to, &blocks(&sheet)?)
}

fn blocks(sheet: &Sheet) -> Result<Vec<(&str, String)>> {
    let last = sheet.sizes.last().context("nothing was measured")?;
    let cells = |name: &str| {
        let cells = sheet.sizes.iter().map(|size| match size.get(name) {
            Some(&count) if count < 100.0 && count.fract() == 0.0 => count.to_string(),
            value => number(value.copied()),
        });
        cells.collect::<Vec<_>>().join(" | ")
    };
    // The goals do not apply to the single voter of the large run.
    let large = sheet.block == "large";
    let with_goal = |row, goal: &str| {
        if large {
            row
        } else {
            format!("{row} | {goal}")
        }
    };
    let measured = ROWS
        .iter()
        .filter(|row| sheet.sizes.iter().any(|size| size.contains_key(row.0)));
    let rows = measured.map(|&(name, title, goal)| {
        let verdict = goal.map(|goal| goal.verdict(last.get(name).copied()));
        let row = format!("{title} | {}", cells(name));
        with_goal(row, &verdict.unwrap_or_default())
    });
    let header = with_goal(format!("Persons | {}", cells("persons")), "Goal");
    let postgres = sheet.postgres_version.as_ref();
    let text = format!(
        "{}\n- Command: `{}`\n- Banyan: {}\n- Machine: {}\n{}",
        table(&header, rows),
        sheet.command,
        sheet.build,
        sheet.machine,
        postgres.map_or(String::new(), |it| format!(
            "- Compared with: PostgreSQL {it}"
        )),
    );
    let mut blocks = vec![(sheet.block.as_str(), text)];
    blocks.extend(large.then(|| ("estimates", estimates(last))));
    Ok(blocks)
}

/// Extrapolates linearly from `size` to a nation.
fn estimates(size: &Size) -> String {
    let scaled =
        |name: &str, unit: f64| Some(size.get(name)? * NATION / size.get("persons")? / unit);
    let slow_join = || {
        let hours = scaled("state_mb", PROVINCE_LINK)? + scaled("install_s", 3_600.0)?;
        Some(hours.max(scaled("join_s", 3_600.0)?))
    };
    let rows = [
        ("State on each node, GB", scaled("state_mb", 1e3)),
        ("Load time, hours", scaled("load_s", 3_600.0)),
        ("Peak disk use of the load, GB", scaled("load_disk_mb", 1e3)),
        (
            "A province joins over a fast link, minutes",
            scaled("join_s", 60.0),
        ),
        ("A province joins over 100 Mbit/s, hours", slow_join()),
        (
            "All 63 do so, four at a time, hours",
            slow_join().map(|hours| hours * JOIN_ROUNDS),
        ),
        ("Digest, minutes", scaled("digest_s", 60.0)),
        ("Full backup, minutes", scaled("backup_s", 60.0)),
        (
            "Restore of the first voter, minutes",
            scaled("restore_s", 60.0),
        ),
    ];
    table(
        "Quantity | Estimate",
        rows.map(|(title, value)| format!("{title} | {}", number(value))),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_run_fills_its_part_of_the_published_page() -> Result<()> {
        let folder = tempfile::tempdir()?;
        let mut page =
            PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../docs/operate/capacity.md");
        for (block, name, value) in [
            ("scale", "restore_to_postgres", 1.6),
            ("large", "state_mb", 12_000.0),
            ("day", "look_ups_to_postgres", 3.6),
            ("nation", "new_terms", 2.0),
        ] {
            let to = folder.path().to_owned();
            let mut sheet = Sheet::new(&to, block)?;
            assert!(blocks(&sheet).is_err(), "empty results are refused");
            sheet.begin(20_000_000)?;
            sheet.set(name, value)?;
            let from = to.join(format!("{block}.json"));
            run(&Capacity { from, page, to })?;
            page = folder.path().join("capacity.md");
        }
        let text = std::fs::read_to_string(page)?;
        for part in [
            "| Restore time / PostgreSQL | 1.60 | ≤ 1.5, **not met** |",
            "| Look-ups / logged PostgreSQL | 3.60 | ≥ 3.5, met |",
            "catch-up | 2 | ≤ 2, met |",
            "| State on each node, GB | 60.0 |",
            "| Digest, minutes | – |",
        ] {
            assert!(text.contains(part), "{part}\n{text}");
        }
        Ok(())
    }
}
