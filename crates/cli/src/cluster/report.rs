//! `banyan cluster report`: one archive of what a support request needs from every node.
//!
//! It reads only what nodes already keep free of secrets and personal data: their status, metrics
//! and logs, and the output of `banyand config show`.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use banyan_client::Client;
use banyan_io::{durable, https};
use banyan_operator::cluster::{Layout, access, find_banyand};
use banyan_operator::deploy::in_parallel;
use banyan_operator::{HostError, Presence, ask_host};
use banyan_pki::identities;
use banyan_topology::Node;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::cluster::pki::read_topology;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;

#[derive(Debug, Args)]
pub(crate) struct Report {
    /// Directory of `deploy` or `cluster up`
    #[arg(long, value_name = "DIRECTORY", default_value = crate::shell::session::usual_directory())]
    dir: PathBuf,
    /// ZIP file to create [default: banyan-report-TIME.zip]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Newest log lines of each node
    #[arg(long, value_name = "COUNT", default_value_t = 5_000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    lines: u32,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    file: String,
    nodes: usize,
    missing: Vec<Missing>,
}

#[derive(Serialize, JsonSchema)]
struct Missing {
    node: String,
    file: &'static str,
    cause: String,
}

type Part = (&'static str, Result<String, String>);

pub(super) async fn run(global: &Global, arguments: &Report) -> Result<Exit, Failure> {
    let layout = Layout {
        directory: arguments.dir.clone(),
    };
    let topology = read_topology(&layout.topology())?;
    let operator = format!(
        "{}@{}",
        identities::OPERATOR,
        identities::centre_site(&topology)
    );
    let nodes = Vec::from_iter(topology.nodes());
    let client = access::connect(
        &topology,
        &layout.pki(),
        &operator,
        &nodes,
        access::call_options(),
    );
    let client = client.map_err(|error| Failure::because(Exit::Usage, &error))?;
    let now = time::OffsetDateTime::now_utc().truncate_to_second();
    let time = humantime::format_rfc3339_seconds(now.into())
        .to_string()
        .replace(['-', ':'], "");
    let path = arguments
        .out
        .clone()
        .unwrap_or(format!("banyan-report-{time}.zip").into());
    crate::shell::new_file::require_absent(&path)?;
    let collected = in_parallel(&nodes, async |node| {
        let on_host = from_host(&layout, node, arguments.lines, global.deadline());
        let (mut parts, metrics) = tokio::join!(on_host, metrics(&client, node, global.deadline()));
        parts.push(("metrics.txt", metrics));
        parts
    });
    // The topology's commands and settings could hold a password.
    let mut files = vec![("topology.toml".to_owned(), topology.for_nodes().to_toml())];
    let mut shape = Shape {
        file: path.display().to_string(),
        nodes: nodes.len(),
        missing: Vec::new(),
    };
    let names = Vec::from_iter(nodes.iter().map(|it| it.name().to_owned()));
    let status = super::status::to_json(&client, &names).await;
    files.push(("status.json".into(), format!("{status:#}\n")));
    for (node, parts) in nodes.iter().map(|it| it.name()).zip(collected.await) {
        for (file, part) in parts {
            match part {
                Ok(text) => files.push((format!("nodes/{node}/{file}"), text)),
                Err(cause) => shape.missing.push(Missing {
                    node: node.into(),
                    file,
                    cause,
                }),
            }
        }
    }
    let summary = serde_json::json!({ "time": time, "version": *banyan_domain::VERSION_TEXT, "missing": shape.missing });
    files.push(("report.json".into(), format!("{summary:#}\n")));
    write(&path, &files).map_err(|error| {
        Failure::new(
            Exit::Fault,
            format!("cannot write {}: {error}", path.display()),
        )
    })?;
    global.output().answer(&shape, || {
        let missing = shape
            .missing
            .iter()
            .map(|it| format!("{}: no {}: {}\n", it.node, it.file, it.cause));
        format!(
            "{}Wrote the report of {} nodes to {}.",
            String::from_iter(missing),
            shape.nodes,
            shape.file
        )
    });
    Ok(if shape.missing.is_empty() {
        Exit::Done
    } else {
        Exit::Partial
    })
}

async fn metrics(client: &Client, node: &Node, limit: Duration) -> Result<String, String> {
    let tls = client
        .context()
        .tls_config(true)
        .map_err(|it| access::reason(&it))?;
    let fetch = async {
        let http = https::client(tls)
            .connect_timeout(Duration::from_secs(5))
            .timeout(limit)
            .build()?;
        let response = http
            .get(format!("https://{}/metrics", node.http_endpoint()))
            .send()
            .await?;
        response.error_for_status()?.text().await
    };
    fetch.await.map_err(|error| access::reason(&error))
}

/// The versions, configuration and log, from this machine for a local cluster.
async fn from_host(layout: &Layout, node: &Node, lines: u32, limit: Duration) -> Vec<Part> {
    let (name, lines) = (node.name(), lines.to_string());
    let (config, log) = (layout.node_config(name), layout.node_log(name));
    if log.exists() {
        let banyand = find_banyand(None).unwrap_or_else(|_| "banyand".into());
        return vec![
            (
                "versions.txt",
                output(Command::new(&banyand).arg("--version")),
            ),
            (
                "config.txt",
                output(
                    Command::new(&banyand)
                        .args(["config", "show", "--config"])
                        .arg(config),
                ),
            ),
            (
                "log.txt",
                output(Command::new("tail").args(["-n", &lines, "--"]).arg(log)),
            ),
        ];
    }
    let (mut parts, mut unreachable) = (Vec::new(), None);
    for (file, function) in [
        ("versions.txt", "versions"),
        ("config.txt", "show_config"),
        ("log.txt", "logs"),
    ] {
        let text = match &unreachable {
            Some(cause) => Err(String::clone(cause)),
            None => ask_host(
                node.host(),
                Presence::Unknown,
                &[function, name, &lines],
                None,
                limit,
            )
            .await
            .map_err(|error| {
                unreachable = matches!(error, HostError::Unreachable(_)).then(|| error.to_string());
                error.to_string()
            }),
        };
        parts.push((file, text));
    }
    parts
}

fn output(command: &mut Command) -> Result<String, String> {
    let output = command.output().map_err(|error| error.to_string())?;
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).into()),
        false => Err(String::from_utf8_lossy(&output.stderr).trim().into()),
    }
}

fn write(path: &Path, files: &[(String, String)]) -> io::Result<()> {
    let folder = fs::canonicalize(Path::new(".").join(path).with_file_name(""))?;
    let mut archive = ZipWriter::new(tempfile::NamedTempFile::new_in(folder)?);
    for (name, text) in files {
        archive.start_file(name, SimpleFileOptions::default().unix_permissions(0o600))?;
        archive.write_all(text.as_bytes())?;
    }
    durable::publish_new(archive.finish()?, path)
}
