//! Runs the Grafana dashboard's queries in a Prometheus that scrapes a real cluster.

use std::path::PathBuf;
use std::time::Duration;

use banyan_drill::checks::alerts::Alerts;
use banyan_drill::cluster::wait_for;
use serde_json::Value;

use crate::desk;

const DASHBOARD: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../cluster/monitoring/dashboard.json"
);

#[expect(clippy::disallowed_methods, reason = "tests take no arguments")]
fn prometheus() -> PathBuf {
    let tools = std::env::var_os("BANYAN_TOOLS").map(PathBuf::from);
    let unpacked = tools.map(|tools| tools.join("usr/bin/prometheus"));
    unpacked
        .filter(|path| path.exists())
        .unwrap_or_else(|| "prometheus".into())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Prometheus"]
async fn every_query_returns_data() {
    let (cluster, desk) = desk::cluster().await;
    // An error and a failed handshake, so that their counters exist.
    desk.types("banyan --as operator@central person get 040075930002")
        .ends_with(7);
    std::net::TcpStream::connect(cluster.topology().nodes()[0].client_endpoint()).unwrap();
    let prometheus = Alerts::watch(&cluster, &prometheus()).await.unwrap();

    let dashboard: Value = serde_json::from_slice(&std::fs::read(DASHBOARD).unwrap()).unwrap();
    let panels = dashboard["panels"].as_array().unwrap().iter();
    for target in panels.flat_map(|panel| panel["targets"].as_array().unwrap()) {
        let query = target["expr"].as_str().unwrap();
        let query = query
            .replace("$site", ".*")
            .replace("$__rate_interval", "1m");
        let data = wait_for::condition("data", Duration::from_secs(30), async || {
            let value = prometheus.ask(&query).await.expect(&query);
            value.ok_or_else(|| query.clone())
        });
        data.await.unwrap();
    }
    drop((prometheus, cluster));
    std::fs::remove_dir_all(&desk.folder).unwrap();
}
