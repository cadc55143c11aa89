//! `banyan-bench nation`: an import and a site failure on the 68 nodes of `cluster/national.toml`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use banyan_drill::cluster::{LocalCluster, Options};
use clap::{Args, value_parser};

use crate::sheet::Sheet;
use crate::systems::banyan::{self, Banyan, NodeOverrides};
use crate::{cli, folder, process};

const TIMEOUT: Duration = Duration::from_secs(900);
/// A link of 1 Gbit/s, in bytes per second.
const LEADER_LINK: f64 = 125e6;

#[derive(Args)]
pub(crate) struct Nation {
    /// Directory for nation.json and the cluster's temporary data
    #[arg(long, value_name = "FOLDER", default_value = "target/bench")]
    out: PathBuf,
    /// Persons to import
    #[arg(long, value_name = "COUNT", default_value_t = 10_000, value_parser = value_parser!(u64).range(1..))]
    persons: u64,
    /// Skip the site-down drill and its digest
    #[arg(long)]
    no_drill: bool,
    #[command(flatten)]
    nodes: NodeOverrides,
    /// Keep the nodes' data and logs
    #[arg(long)]
    keep: bool,
}

pub(crate) async fn run(arguments: &Nation) -> Result<()> {
    arguments.nodes.install();
    let (out, data) = folder::of_run(&arguments.out, arguments.keep)?;
    let (folder, persons) = (data.path(), arguments.persons);
    let mut sheet = Sheet::new(&out, "nation")?;
    sheet.begin(persons)?;
    cli::synth(folder, persons, 1).await?;
    let topology = folder.join("national.toml");
    std::fs::write(&topology, on_loopback())?;
    let options = Options {
        ready_within: TIMEOUT,
        ..banyan::local(topology, &folder.join("cluster"))
    };
    let started = Instant::now();
    let cluster = LocalCluster::start(options).await?;
    sheet.set("start_s", started.elapsed().as_secs_f64())?;
    let mut banyan = Banyan { cluster };

    let before = banyan.leader_status().await?;
    let nodes = banyan.cluster.topology().nodes().iter();
    let others = nodes.filter(|node| node.name() != before.node);
    let endpoints: Vec<_> = others.map(|node| node.peer_endpoint()).collect();
    let mut traffic = Traffic::default();
    let sent_before = traffic.sample(&endpoints)?;
    ensure!(sent_before > 0, "ss reports no TCP byte counts");
    let importing = Box::pin(async {
        let command = "--contexts cluster/contexts.toml --as centre@central import forms.csv";
        sheet.set("import_s", cli::run(folder, command).await?.seconds)?;
        let started = Instant::now();
        let position = banyan.leader_status().await?.committed_index;
        // One at a time, because polling all 68 nodes would slow them down.
        for node in banyan.cluster.node_names() {
            banyan
                .cluster
                .wait_applied(&[node], position, TIMEOUT)
                .await?;
        }
        sheet.set("catch_up_s", started.elapsed().as_secs_f64())
    });
    tokio::select! {
        imported = importing => imported?,
        failed = traffic.follow(&endpoints) => failed?,
    }
    let sent = (traffic.sample(&endpoints)? - sent_before) as f64 / persons as f64;
    let after = banyan.leader_status().await?;
    ensure!(
        after.persons == persons,
        "{} of {persons} persons were imported",
        after.persons
    );
    sheet.set("new_terms", (after.term - before.term) as f64)?;
    sheet.set("sent_bytes_per_node", sent / endpoints.len() as f64)?;
    sheet.set("link_registrations_per_s", LEADER_LINK / sent)?;
    let processes = banyan.cluster.process_ids().into_values();
    let memory = processes.map(process::proportional).sum::<Result<u64>>()?;
    sheet.set("all_nodes_mb", memory as f64 / 1e6)?;
    if arguments.no_drill {
        return Ok(());
    }

    let drill = cli::run(folder, "drill run site-down --dir cluster").await?;
    let report = drill.output;
    ensure!(
        report["passed"] == true && report["state_digest_equal"] == true,
        "the drill failed: {}",
        report["broken"]
    );
    for name in [
        "longest_pause_ms",
        "acknowledged_writes",
        "lost_acknowledged_writes",
    ] {
        sheet.set(name, report["drill"][name].as_f64().context(name)?)?;
    }
    sheet.set("equal_digests", banyan.cluster.node_names().len() as f64)?;
    sheet.set("drill_s", drill.seconds)
}

/// The national topology with every node on this machine.
fn on_loopback() -> String {
    let lines = include_str!("../../../cluster/national.toml").lines();
    let lines = lines.map(|line| match line {
        "[ports]" => "[ports]\nadd_node_id = true",
        _ if line.starts_with("address = ") => "address = \"127.0.0.1\"",
        _ => line,
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// The TCP payload that each connection has received, according to the kernel.
#[derive(Default)]
struct Traffic(BTreeMap<String, u64>);

impl Traffic {
    /// Returns the bytes received so far at these listening addresses.
    fn sample(&mut self, endpoints: &[String]) -> Result<u64> {
        let filter = format!("src {}", endpoints.join(" or src "));
        let listed = Command::new("ss").args(["-tinHO", &filter]).output();
        let listed = listed.context("cannot run ss; install iproute2")?;
        ensure!(
            listed.status.success(),
            "ss: {}",
            String::from_utf8_lossy(&listed.stderr)
        );
        Ok(self.add(&String::from_utf8(listed.stdout)?))
    }

    /// Keeps sampling, because a connection's count disappears when it closes.
    async fn follow(&mut self, endpoints: &[String]) -> Result<()> {
        loop {
            tokio::time::sleep(Duration::from_secs(1)).await;
            self.sample(endpoints)?;
        }
    }

    fn add(&mut self, listing: &str) -> u64 {
        self.0.extend(listing.lines().filter_map(|line| {
            let mut words = line.split_whitespace().skip(3);
            let connection = format!("{} {}", words.next()?, words.next()?);
            let bytes = words.find_map(|word| word.strip_prefix("bytes_received:"))?;
            Some((connection, bytes.parse::<u64>().ok()?))
        }));
        self.0.values().sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_68_nodes_are_on_loopback() {
        let parsed = banyan_topology::Topology::parse(&on_loopback()).unwrap();
        let hosts = parsed.topology.nodes().iter().map(|node| node.host());
        assert_eq!(hosts.collect::<Vec<_>>(), ["127.0.0.1"; 68]);
    }

    #[test]
    fn closed_connections_still_count() {
        let mut traffic = Traffic::default();
        let totals = [(1, 10), (1, 30), (2, 5)].map(|(port, bytes)| {
            traffic.add(&format!(
                "ESTAB 0 0 a:7 a:{port} bytes_sent:9 bytes_received:{bytes}"
            ))
        });
        assert_eq!(totals, [10, 30, 35]);
    }
}
