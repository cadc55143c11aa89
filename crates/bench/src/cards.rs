//! Whole card life cycles per second, and the production worker's memory.
//!
//! Enrolment, production and delivery run one after the other, and the rate is taken over their
//! sum. The worker is the real `banyan card produce`, in its own process.

mod scans;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use banyan_drill::cluster::{LocalCluster, Options, PortPolicy, default_topology};
use banyan_drill::demo::write_report;
use banyan_drill::load::cards::{CardOffice, OFFICE, new_signer};
use banyan_drill::load::population;
use banyan_import::pipeline::{self, Pin};
use clap::Args;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde::Serialize;
use serde_json::json;

use crate::machine::Machine;
use crate::{folder, process};

#[derive(Args)]
pub(crate) struct Cards {
    /// Cards in each run. A card takes about 1.7 MB of disk until the benchmark ends.
    #[arg(long, value_delimiter = ',', default_value = "300,3000")]
    cards: Vec<usize>,
    /// Applications in flight.
    #[arg(long, default_value_t = 32, value_parser = clap::value_parser!(u16).range(1..))]
    clients: u16,
    /// Use the small images of `banyan card sample-images` instead of full-size scans.
    #[arg(long)]
    sample_images: bool,
    /// Topology file.
    #[arg(long, default_value = default_topology())]
    topology: PathBuf,
    /// Directory for the cluster and for cards.json.
    #[arg(long, default_value = "target/bench")]
    out: PathBuf,
}

#[derive(Debug, Serialize)]
struct Run {
    cards: usize,
    life_cycles_per_second: f64,
    enrol_seconds: f64,
    produce_seconds: f64,
    deliver_seconds: f64,
    worker_peak_bytes: u64,
}

#[expect(clippy::print_stdout, reason = "the figures are the program's output")]
pub(crate) async fn run(arguments: &Cards) -> Result<()> {
    let (out, data) = folder::of_run(&arguments.out, false)?;
    let machine = Machine::look(data.path())?;
    let options = Options {
        ports: PortPolicy::Free,
        ..Options::new(&arguments.topology, data.path().join("cluster"))
    };
    let mut cluster = LocalCluster::start(options).await?;
    let mut office = CardOffice::of(&cluster)?;
    if !arguments.sample_images {
        for image in &mut office.images {
            let file = scans::realistic(image.position.try_into()?);
            image.content = file.context("cannot generate an image")?.into();
        }
    }
    let signer = new_signer(&data.path().join("signers"))?;
    banyan_card::authority::issue_printer(data.path().join("signers"))?;
    // Some synthetic persons are dead or foreign.
    let forms = data.path().join("forms.csv");
    population::write(
        &forms,
        arguments.cards.iter().sum::<usize>() as u64 * 5 / 4 + 100,
        1,
    )?;
    let importing = pipeline::Options {
        sample_every: 1,
        ..Default::default()
    };
    let clients = [office.officer.clone()];
    let mut pins = pipeline::run(
        &clients,
        population::rows(&forms)?,
        &importing,
        &mut |_, _| Ok(()),
    )
    .await?
    .sample;

    let mut runs = Vec::new();
    for &cards in &arguments.cards {
        let start = Instant::now();
        enrol(&office, &mut pins, cards, arguments.clients.into()).await?;
        let enrolled = start.elapsed().as_secs_f64();
        let worker_peak_bytes = produce(&cluster, &signer, &data.path().join("packages")).await?;
        let produced = start.elapsed().as_secs_f64();
        let delivered = office.deliver().await?.len();
        let total = start.elapsed().as_secs_f64();
        ensure!(
            delivered == cards,
            "{delivered} of {cards} cards were delivered"
        );
        let run = Run {
            cards,
            life_cycles_per_second: cards as f64 / total,
            enrol_seconds: enrolled,
            produce_seconds: produced - enrolled,
            deliver_seconds: total - produced,
            worker_peak_bytes,
        };
        println!("{run:.1?}");
        runs.push(run);
    }
    cluster.stop(Duration::from_secs(30)).await?;
    let image_bytes: usize = office.images.iter().map(|image| image.content.len()).sum();
    let report = json!({ "machine": machine, "image_bytes": image_bytes, "runs": runs });
    Ok(write_report(&out.join("cards.json"), &report)?)
}

async fn enrol(
    office: &CardOffice,
    pins: &mut Vec<Pin>,
    mut wanted: usize,
    clients: usize,
) -> Result<()> {
    while wanted > 0 {
        ensure!(pins.len() >= wanted, "too few eligible persons");
        let applicants = pins.split_off(pins.len() - wanted);
        let mut results = stream::iter(&applicants)
            .map(|pin| office.enrol(&pin.0))
            .buffer_unordered(clients);
        while let Some(eligible) = results.try_next().await? {
            wanted -= usize::from(eligible);
        }
    }
    Ok(())
}

/// Runs the worker to its end and returns its highest resident memory.
async fn produce(cluster: &LocalCluster, signer: &Path, out: &Path) -> Result<u64> {
    let mut command = Command::new(std::env::current_exe()?.with_file_name("banyan"));
    command.args([
        "--as",
        &cluster.centre_name(),
        "card",
        "produce",
        "--office",
        OFFICE,
    ]);
    command.arg("--contexts").arg(cluster.layout().contexts());
    command
        .arg("--signer")
        .arg(signer)
        .arg("--printer")
        .arg(signer.with_file_name("printer.pem"))
        .arg("--out")
        .arg(out)
        .stdout(Stdio::null());
    let mut worker = tokio::process::Command::from(command)
        .kill_on_drop(true)
        .spawn()?;
    let id = worker.id().unwrap_or_default().try_into()?;
    let memory = || process::resident_peak(id).unwrap_or_default();
    let (status, peak) = process::peak(worker.wait(), memory).await;
    ensure!(status?.success(), "the worker failed");
    Ok(peak)
}
