//! A scrape keeps every released metric, with its type and labels.

#[path = "../../../../chaos-tests/compatibility/pin.rs"]
mod pin;

use std::collections::BTreeSet;

use banyan_drill::cluster::wait_for;
use tokio::net::TcpStream;

use super::certificates::{CLUSTER, Leaf, Signer};
use super::cluster::{PATIENCE, TestCluster};
use super::http_edge::get_tls;

#[test]
fn metrics_only_grow() {
    // These have no samples until another voter is heard, a TLS handshake fails, and one more
    // loss would stop writes.
    let late = [
        "banyan_voter_clock_offset_seconds{",
        "banyan_tls_refusals_total{",
        "banyan_loss_stops{",
    ];
    let mut cluster = TestCluster::start(3);
    cluster.stop(2);
    let operator = format!("banyan://{CLUSTER}/operator/operator@central");
    let scrape = cluster.run(async {
        let address = ("127.0.0.1", cluster.http_ports[0]);
        drop(TcpStream::connect(address).await.unwrap());
        wait_for::condition("samples of every metric", PATIENCE, async || {
            let leaf = Leaf::new(&[&operator], Signer::Operator);
            let scrape = get_tls(&cluster, Some(leaf), "/metrics").await;
            match late.iter().find(|name| !scrape.contains(**name)) {
                Some(name) => Err(format!("{name} is missing")),
                None => Ok(scrape),
            }
        })
        .await
        .unwrap()
    });

    let mut lines = BTreeSet::new();
    for line in scrape.lines() {
        if let Some(name_and_type) = line.strip_prefix("# TYPE ") {
            lines.insert(name_and_type.to_owned());
        } else if line.starts_with("banyan_")
            && let Some((name, rest)) = line.split_once('{')
        {
            let (labels, _) = rest.split_once('}').unwrap();
            // In this family the label values say what is measured.
            if name == "banyan_raft_role" {
                lines.insert(format!("{name}{{{labels}}}"));
            }
            for (label, _) in labels.split(',').filter_map(|pair| pair.split_once('=')) {
                lines.insert(format!("{name} label {label}"));
            }
        }
    }
    pin::assert_only_grows("metrics.txt", &lines);
}
