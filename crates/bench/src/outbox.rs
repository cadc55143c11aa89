//! `banyan-bench outbox`: draining queued births, compared with importing them directly.
//!
//! Each measurement gets a new cluster, the same births and the same registrar. The drain is timed
//! from healing the link, so it includes the time that the node takes to find the leader again.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use banyan_client::{Client, new_key};
use banyan_drill::cluster::{LocalCluster, Options, PortPolicy, default_topology};
use banyan_drill::demo::days_ago;
use banyan_drill::load::commands;
use banyan_drill::load::outbox::Office;
use banyan_import::pipeline::{self, Row};
use banyan_wire::v1::Command;
use clap::Args;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde_json::{Value, json};

use crate::folder;
use crate::machine::Machine;
use crate::results::write_json;

const SITE: &str = "nghe-an";
const PROVINCE: &str = "40";
const TARGET_RATIO: f64 = 2.0;
const COUNTERS: usize = 8;
const TIMEOUT: Duration = Duration::from_secs(900);
const POLL: Duration = Duration::from_millis(20);

#[derive(Args)]
pub(crate) struct Outbox {
    /// Births to queue, and to import.
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    items: u32,
    /// Pairs of measurements; the median ratio is reported.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..))]
    rounds: u8,
    /// Directory for the clusters and for outbox.json.
    #[arg(long, default_value = "target/bench")]
    out: PathBuf,
}

#[expect(clippy::print_stdout, reason = "the figures are the program's output")]
pub(crate) async fn run(arguments: &Outbox) -> Result<()> {
    let (out, data) = folder::of_run(&arguments.out, false)?;
    let machine = Machine::look(data.path())?;
    let births = (0..arguments.items).map(|index| {
        let day = days_ago(2 + i64::from(index % 365))?;
        Ok(commands::birth(1, index.into(), day, Some(PROVINCE)))
    });
    let births = births.collect::<Result<Vec<_>>>()?;
    let (mut rounds, mut ratios) = (Vec::new(), Vec::new());
    for round in 0..arguments.rounds {
        let root = data.path().join(round.to_string());
        let imported = Box::pin(import(&root.join("import"), &births)).await?;
        let (drained, mut figures) = Box::pin(drain(&root.join("drain"), &births)).await?;
        figures["import_seconds"] = imported.into();
        println!("{figures}");
        rounds.push(figures);
        ratios.push(drained / imported);
    }
    ratios.sort_by(f64::total_cmp);
    let ratio = ratios[ratios.len() / 2];
    println!("Draining takes {ratio:.2} times as long as importing (target: {TARGET_RATIO}).");
    let report = json!({
        "machine": machine, "items": arguments.items, "rounds": rounds,
        "ratio": ratio, "target_ratio": TARGET_RATIO, "target_met": ratio <= TARGET_RATIO,
    });
    write_json(&out.join("outbox.json"), &report)
}

async fn start(directory: &Path) -> Result<(LocalCluster, Office)> {
    let mut cluster = LocalCluster::start(Options {
        ports: PortPolicy::Free,
        ..Options::new(default_topology(), directory)
    })
    .await?;
    let all = cluster.node_names();
    cluster.wait_caught_up(&all, TIMEOUT).await?;
    let mut office = Office::at(&cluster, SITE)?;
    // A drill's short timeouts would make the import repeat batches, and flatter the ratio.
    let patient = banyan_client::Options {
        deadline: TIMEOUT,
        try_timeout: Duration::from_secs(60),
        ..Default::default()
    };
    office.client = Client::with_options(office.client.context().clone(), patient)?;
    Ok((cluster, office))
}

async fn import(directory: &Path, births: &[Command]) -> Result<f64> {
    let (mut cluster, office) = start(directory).await?;
    let rows = (1..).zip(births).map(|(line, birth)| {
        Ok(Row {
            line,
            end_offset: line,
            form: String::new(),
            key: new_key(),
            content: Ok(birth.clone()),
        })
    });
    let options = pipeline::Options::default();
    let summary = pipeline::run(
        &[office.client.into()],
        rows,
        &options,
        &mut |_, _| Ok(()),
        &mut |_, _| (),
    )
    .await?;
    let imported = summary.progress.imported;
    ensure!(imported == births.len() as u64, "imported only {imported}");
    cluster.kill_all().await?;
    Ok(summary.elapsed.as_secs_f64())
}

async fn drain(directory: &Path, births: &[Command]) -> Result<(f64, Value)> {
    let (mut cluster, office) = start(directory).await?;
    let (all, count) = (cluster.node_names(), births.len() as u64);
    cluster.cut_off(&cluster.nodes_at(SITE)?, TIMEOUT).await?;
    office.wait_cut_off().await?;
    let started = Instant::now();
    stream::iter(births)
        .map(|birth| office.queue(new_key(), birth.clone()))
        .buffer_unordered(COUNTERS)
        .try_for_each(async |_| Ok(()))
        .await?;
    let (intake, mut status) = (started.elapsed(), office.status().await?);
    ensure!(status.waiting == count, "not all were queued: {status:?}");

    cluster.heal(&all).await?;
    let (started, mut first_outcome) = (Instant::now(), Duration::ZERO);
    while status.waiting > 0 {
        ensure!(started.elapsed() < TIMEOUT, "not drained: {status:?}");
        tokio::time::sleep(POLL).await;
        if status.waiting == count {
            first_outcome = started.elapsed();
        }
        status = office.status().await?;
    }
    let seconds = started.elapsed().as_secs_f64();
    cluster.wait_caught_up(&all, TIMEOUT).await?;
    let node = cluster.operator()?.status(&office.node).await?.answer;
    // Namesakes with one birthday may be held as probable duplicates.
    let (persons, held) = (node.persons, status.needs_review);
    ensure!(
        persons + held == count && held <= count / 100,
        "of {count} births, {persons} are registered and {held} need review"
    );
    cluster.kill_all().await?;
    let figures = json!({
        "intake_seconds": intake.as_secs_f64(), "drain_seconds": seconds,
        "first_outcome_seconds": first_outcome.as_secs_f64(), "needs_review": held,
    });
    Ok((seconds, figures))
}
