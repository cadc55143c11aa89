//! `banyan-bench ward`: how the cost of a ward's pages grows with the rest of the country.

mod registry;

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use serde_json::json;

use crate::access::percentile;
use crate::machine::{self, Machine};
use crate::peers::say;
use crate::results::write_json;
use crate::systems::banyan::NodeOverrides;
use crate::{cpu, folder};
use registry::{OFFICER, Registry};

const RATIO_MAX: f64 = 1.5;
const LOOK_UPS_MAX: f64 = 10.0;
const PER_ROUND: u32 = 4;

const LOOK_UP: &str = "persons/2";
const START: &str = "start";
/// An auditor's query for the commands of the ward's officer.
const AUDIT: &str = "audit";
/// Each path below `/console/` with its variants.
#[rustfmt::skip]
const PAGES: [(&str, &str); 10] = [
    (LOOK_UP, ""),
    (START, ""),
    ("tasks?queue=", "tasks corrections duplicates voids pins recent"),
    ("cards?queue=", "open capture check approve produce deliver overdue expiring expired"),
    ("counter/moves", ""),
    ("lists/", "residents temporary absent short-stays unsettled incomplete findings"),
    ("reports", ""),
    ("reports/quality", ""),
    ("map?unit=", registry::WARD),
    (AUDIT, ""),
];

#[derive(Args)]
pub(crate) struct Ward {
    /// Folder for the clusters and for ward.json
    #[arg(long, value_name = "FOLDER", default_value = "target/bench")]
    out: PathBuf,
    /// Persons outside the ward in the smaller registry; the other has ten times as many
    #[arg(long, value_name = "COUNT", default_value_t = 3_000, value_parser = clap::value_parser!(u32).range(100..))]
    persons: u32,
    /// Times to alternate between the registries for each page
    #[arg(long, value_name = "COUNT", default_value_t = 9, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// The reform of July 2025
    #[arg(
        long,
        value_name = "FILE",
        default_value = "cluster/reforms/2025-07.csv"
    )]
    reform: PathBuf,
    /// The first of ten ports for the nodes [default: any free ones]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..65_000))]
    port: Option<u16>,
    /// Keep the clusters' data
    #[arg(long)]
    keep: bool,
    #[command(flatten)]
    node: NodeOverrides,
}

pub(crate) async fn run(arguments: &Ward) -> Result<()> {
    arguments.node.install();
    let (out, data) = folder::of_run(&arguments.out, arguments.keep)?;
    let sizes = [1, 10].map(|it| it * u64::from(arguments.persons));
    let mut registries = Vec::new();
    for (offset, size) in [0, 5].into_iter().zip(sizes) {
        let (folder, port) = (
            data.path().join(size.to_string()),
            arguments.port.map(|it| it + offset),
        );
        registries.push(Box::pin(Registry::start(&folder, port, size, &arguments.reform)).await?);
    }
    cpu::wait_until_idle().await;
    let (mut pages, mut worst, mut look_up, mut start) = (json!({}), 0.0_f64, 0.0, 0.0);
    for (path, variants) in PAGES {
        for page in variants.split(' ').map(|it| format!("{path}{it}")) {
            let [small, large] = measure(&registries, &page, arguments.rounds)
                .await
                .context(page.clone())?;
            let ratio = large / small;
            say(&format!(
                "{page:26} {small:8.0} µs {large:8.0} µs {ratio:6.2}"
            ));
            pages[&page] = json!({"cpu_us": [small, large], "ratio": ratio});
            worst = worst.max(ratio);
            match path {
                LOOK_UP => look_up = large,
                START => start = large,
                _ => {}
            }
        }
    }
    let look_ups = start / look_up;
    say(&format!(
        "The largest ratio is {worst:.2} (target: {RATIO_MAX})."
    ));
    say(&format!(
        "The start page costs {look_ups:.1} look-ups (target: {LOOK_UPS_MAX})."
    ));
    let report = json!({
        "machine": Machine::look(&out)?, "build": machine::build(), "persons": sizes,
        "pages": pages, "ratio_max": worst, "start_page_look_ups": look_ups,
        "targets_met": worst <= RATIO_MAX && look_ups <= LOOK_UPS_MAX,
    });
    write_json(&out.join("ward.json"), &report)
}

/// Returns each node's median CPU time for a page, in microseconds.
async fn measure(registries: &[Registry], page: &str, rounds: u32) -> Result<[f64; 2]> {
    let mut samples = [Vec::new(), Vec::new()];
    // The first round opens the connection and fills the caches.
    for round in 0..=rounds {
        for (registry, samples) in registries.iter().zip(&mut samples) {
            let before = cpu::threads_us(registry.process);
            ensure!(before > 0.0, "cannot read the node's CPU time");
            for _ in 0..PER_ROUND {
                fetch(registry, page).await?;
            }
            let used = cpu::threads_us(registry.process) - before;
            samples.extend((round > 0).then_some(used / f64::from(PER_ROUND)));
        }
    }
    Ok(samples.map(|it| percentile(it, 50)))
}

async fn fetch(registry: &Registry, page: &str) -> Result<()> {
    let origin = &registry.origin;
    let request = match page {
        AUDIT => registry
            .auditor
            .post(format!("{origin}/api/v1/audit/list"))
            .header("content-type", "application/json")
            .body(json!({"principal": OFFICER}).to_string()),
        _ => registry.officer.get(format!("{origin}/console/{page}")),
    };
    let response = request.send().await?;
    ensure!(response.status() == 200, "status {}", response.status());
    let body = response.text().await?;
    // These two succeed even if the expensive read did not finish.
    let is_complete = match page {
        START => body.contains("queue=pins"),
        AUDIT => body.contains(OFFICER),
        _ => true,
    };
    ensure!(is_complete, "the response is incomplete");
    Ok(())
}
