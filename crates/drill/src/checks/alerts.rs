//! Runs Prometheus during a drill to check that the expected alert fires.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use serde::Serialize;
use serde_json::Value;
use tokio::process::{Child, Command};

use crate::cluster::wait_for::{self, Elapsed};
use crate::cluster::{LocalCluster, free_port};

/// The rules as they are shipped.
const RULES: &str = include_str!("../../../../cluster/monitoring/alerts.yml");
/// What is learned of every node, and judged, once in this time.
const EVERY: &str = "1s";
/// Time for Prometheus to begin to answer.
const READY_WITHIN: Duration = Duration::from_secs(30);
/// The longest that a rule looks back, and some time to judge it.
const SILENT_WITHIN: Duration = Duration::from_secs(360);

/// Prometheus at work. Ends with this value.
#[derive(Debug)]
pub struct Alerts {
    _process: Child,
    promtool: PathBuf,
    url: String,
}

/// Why alerts could not be watched.
#[derive(Debug, thiserror::Error)]
pub enum AlertsError {
    #[error("cannot use {path}")]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("no port is free for Prometheus")]
    Port(#[source] io::Error),
    #[error("promtool, which comes with Prometheus, cannot be used: {0}")]
    Promtool(String),
    #[error(transparent)]
    Elapsed(#[from] Elapsed),
}

#[derive(Serialize)]
struct Target {
    targets: Vec<String>,
    labels: Labels,
}

#[derive(Serialize)]
struct Labels {
    node: String,
    site: String,
}

impl Alerts {
    /// Starts `program` (Prometheus; `promtool` has to be beside it) on the nodes of a cluster. Its files are in the cluster's directory.
    ///
    /// # Errors
    /// [`AlertsError`].
    pub async fn watch(cluster: &LocalCluster, program: &Path) -> Result<Alerts, AlertsError> {
        let folder = cluster.layout().directory.join("prometheus");
        let used = |path: &Path| {
            let path = path.to_owned();
            move |source| AlertsError::File { path, source }
        };
        fs::create_dir_all(&folder).map_err(used(&folder))?;
        fs::write(folder.join("alerts.yml"), RULES).map_err(used(&folder))?;
        let settings = folder.join("prometheus.yml");
        fs::write(&settings, config(cluster).to_string()).map_err(used(&settings))?;
        let log = folder.join("prometheus.log");
        let log = fs::File::create(&log).map_err(used(&log))?;
        // Free again as soon as it is known, for Prometheus to take.
        let port = free_port("127.0.0.1").and_then(|listener| listener.local_addr());
        let port = port.map_err(AlertsError::Port)?.port();
        let process = Command::new(program)
            .arg(format!("--config.file={}", settings.display()))
            .arg(format!(
                "--storage.tsdb.path={}",
                folder.join("data").display()
            ))
            .arg(format!("--web.listen-address=127.0.0.1:{port}"))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .kill_on_drop(true)
            .spawn()
            .map_err(used(program))?;
        let alerts = Alerts {
            _process: process,
            promtool: program.with_file_name("promtool"),
            url: format!("http://127.0.0.1:{port}"),
        };
        let all = cluster.node_names().len() as f64;
        wait_for::condition("Prometheus to see all nodes", READY_WITHIN, async || {
            let seen = alerts.ask("count(up{job=\"banyan\"} == 1)").await;
            match seen {
                Ok(Some(count)) if count >= all => Ok(()),
                other => Err(format!("{other:?}")),
            }
        })
        .await?;
        Ok(alerts)
    }

    /// Returns as soon as an alert does not fire: what an earlier drill did may still be seen.
    ///
    /// # Errors
    /// [`AlertsError::Elapsed`]: it goes on firing.
    pub async fn silent(&self, alert: &str) -> Result<(), AlertsError> {
        let firing = format!("count(ALERTS{{alertname=\"{alert}\"}})");
        let silent = wait_for::condition("an alert to resolve", SILENT_WITHIN, async || match self
            .ask(&firing)
            .await
        {
            Ok(None) => Ok(()),
            other => Err(format!("{alert}: {other:?}")),
        });
        Ok(silent.await?)
    }

    /// Whether an alert fired since a moment.
    ///
    /// # Errors
    /// [`AlertsError::Promtool`].
    pub async fn fired(&self, alert: &str, since: Instant) -> Result<bool, AlertsError> {
        let seconds = since.elapsed().as_secs() + 1;
        let fired = format!(
            "count(max_over_time(ALERTS{{alertname=\"{alert}\",alertstate=\"firing\"}}[{seconds}s]))"
        );
        Ok(self.ask(&fired).await?.is_some())
    }

    /// The only value of an expression, if it has any.
    ///
    /// # Errors
    /// [`AlertsError::Promtool`].
    pub async fn ask(&self, expression: &str) -> Result<Option<f64>, AlertsError> {
        let unusable = |error: &dyn std::fmt::Display| AlertsError::Promtool(error.to_string());
        let output = Command::new(&self.promtool)
            .args(["query", "instant", "-o", "json", &self.url, expression])
            .output()
            .await
            .map_err(|error| unusable(&error))?;
        if !output.status.success() {
            return Err(unusable(&String::from_utf8_lossy(&output.stderr).trim()));
        }
        let answer: Value =
            serde_json::from_slice(&output.stdout).map_err(|error| unusable(&error))?;
        // [{"metric": {…}, "value": [TIME, "VALUE"]}]
        let value = answer.pointer("/0/value/1").and_then(Value::as_str);
        Ok(value.and_then(|value| value.parse().ok()))
    }
}

/// JSON is YAML, too.
fn config(cluster: &LocalCluster) -> Value {
    let layout = cluster.layout();
    let (certificate, key) = layout.client_files(&cluster.operator_name());
    let targets = cluster.topology().nodes().iter().map(|node| Target {
        targets: vec![node.http_endpoint()],
        labels: Labels {
            node: node.name().to_owned(),
            site: node.site().to_owned(),
        },
    });
    serde_json::json!({
        "global": { "scrape_interval": EVERY, "scrape_timeout": EVERY, "evaluation_interval": EVERY },
        "rule_files": ["alerts.yml"],
        "scrape_configs": [{
            "job_name": "banyan",
            "scheme": "https",
            "tls_config": {
                "ca_file": layout.pki().join("server-ca.pem"),
                "cert_file": certificate,
                "key_file": key,
            },
            "static_configs": targets.collect::<Vec<_>>(),
        }],
    })
}
