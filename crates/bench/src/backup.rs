//! `banyan-bench backup`: backup and restore beside `pg_basebackup`, for the same persons.

mod aged;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use banyan_drill::backup::Participants;
use banyan_drill::cluster::find_banyand;
use banyan_wire::backup::Restored;
use banyan_wire::v1::{BackupTarget, RunBackupRequest};
use clap::Args;
use serde_json::{Value, json};

use crate::authority::Authority;
use crate::machine::Machine;
use crate::persons::Persons;
use crate::results::write_json;
use crate::scale::beginning;
use crate::systems::banyan::VOTERS;
use crate::systems::postgres::Postgres;
use crate::{folder, process};

const TIMEOUT: Duration = Duration::from_secs(900);
const COPY_ROWS: u64 = 250_000;

#[derive(Args)]
pub(crate) struct Backup {
    /// Persons in each system.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(1..))]
    persons: u64,
    /// Skip PostgreSQL.
    #[arg(long)]
    alone: bool,
    /// Also time a restore from a repository with this many days of 68 nodes' access records.
    #[arg(long, default_value_t = 0)]
    access_days: u64,
    /// Directory for the data and for backup.json.
    #[arg(long, default_value = "target/bench")]
    out: PathBuf,
}

pub(crate) async fn run(arguments: &Backup) -> Result<()> {
    process::until_told_to_end(Box::pin(measure(arguments))).await
}

#[expect(clippy::print_stdout, reason = "the figures are the program's output")]
async fn measure(arguments: &Backup) -> Result<()> {
    let (out, data) = folder::of_run(&arguments.out, false)?;
    let (persons, count) = (Persons::new()?, arguments.persons);
    let mut report = json!({ "machine": Machine::look(data.path())?, "persons": count });
    report["banyan"] = Box::pin(banyan(&data.path().join("banyan"), &persons, arguments)).await?;
    println!("Banyan: {:#}", report["banyan"]);
    if !arguments.alone {
        report["postgres"] =
            Box::pin(postgres(&data.path().join("postgres"), &persons, count)).await?;
        println!("PostgreSQL: {:#}", report["postgres"]);
    }
    write_json(&out.join("backup.json"), &report)
}

async fn banyan(root: &Path, persons: &Persons, arguments: &Backup) -> Result<Value> {
    let count = arguments.persons;
    let forms = |path: &Path| persons.write_forms(path, count);
    let mut cluster = Box::pin(beginning::with(root, count, forms))
        .await?
        .0
        .cluster;
    let (operator, voters) = (cluster.operator()?, VOTERS.map(str::to_owned));
    let url = root.join("repository").display().to_string();
    let request = RunBackupRequest {
        target: Some(BackupTarget {
            url: url.clone(),
            ..Default::default()
        }),
        ..Default::default()
    };
    let nodes = Participants::find(&operator, &voters)
        .await
        .context("no voter responds")?;
    let source = cluster.process_ids()[&nodes.source];
    nix::unistd::sync();

    let (idle, started) = (process::resident(source)?, Instant::now());
    let mut peak = idle;
    let mut create = Box::pin(nodes.create(&operator, request));
    let created = loop {
        peak = peak.max(process::resident(source)?);
        if let Ok(created) = tokio::time::timeout(Duration::from_millis(10), &mut create).await {
            break created?;
        }
    };
    let backup = started.elapsed();

    cluster.kill(&voters).await?;
    for voter in &voters {
        std::fs::remove_dir_all(cluster.layout().node(voter).join("data"))?;
    }
    nix::unistd::sync();
    let started = Instant::now();
    // GNU time reports the peak of the largest descendant, in KiB.
    let output = tokio::process::Command::new("/usr/bin/time")
        .args(["-f", "%M"])
        .arg(find_banyand(None)?.with_file_name("banyan"))
        .args([
            "backup", "restore", "--json", "--force", "--from", &url, "--dir",
        ])
        .arg(&cluster.layout().directory)
        .output()
        .await
        .context("cannot run GNU time")?;
    let text = String::from_utf8(output.stdout)?;
    let restored: Restored = serde_json::from_str(&text).context(text)?;
    ensure!(restored.state.is_some_and(|state| state.persons == count));
    cluster.start_node(&voters[0])?;
    cluster.wait_answering(&voters[..1], TIMEOUT).await?;
    let restore = started.elapsed();
    voters
        .iter()
        .try_for_each(|voter| cluster.start_node(voter))?;
    cluster.wait_caught_up(&voters, TIMEOUT).await?;
    let mut report = json!({
        "backup_bytes": created.backup.uploaded_bytes,
        "backup_seconds": backup.as_secs_f64(),
        "backup_node_idle_bytes": idle,
        "backup_node_peak_bytes": peak,
        "restore_seconds": restore.as_secs_f64(),
        "restore_three_voters_seconds": started.elapsed().as_secs_f64(),
        "restore_peak_bytes": String::from_utf8(output.stderr)?.trim().parse::<u64>()? << 10,
    });
    if arguments.access_days > 0 {
        cluster.kill(&voters).await?;
        let compared = aged::compare(&mut cluster, &url, arguments.access_days);
        report["aged_repository"] = Box::pin(compared).await?;
    }
    Ok(report)
}

async fn postgres(root: &Path, persons: &Persons, count: u64) -> Result<Value> {
    let (authority, servers) = (Authority::create(&root.join("pki"))?, root.join("servers"));
    let postgres = Postgres::start(&servers, &authority).await?;
    for from in (0..count).step_by(COPY_ROWS as usize) {
        postgres
            .copy(persons, from..count.min(from + COPY_ROWS))
            .await?;
    }
    let [backup, restore] = postgres
        .back_up_and_restore(&servers, &authority, count)
        .await?;
    let bytes = folder::bytes(&servers.join("backup"));
    Ok(json!({ "backup_bytes": bytes, "backup_seconds": backup, "restore_seconds": restore }))
}
