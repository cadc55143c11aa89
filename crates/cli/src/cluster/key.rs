//! `banyan key`: shows and rotates the keys that encrypt the nodes' data directories.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use banyan_operator::cluster::access::reason;
use banyan_wire::json::timestamp;
use banyan_wire::v1;
use clap::Subcommand;
use futures::future::join_all;
use indicatif::HumanBytes;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{note, table, text_of};
use crate::shell::session::{Session, Usual};

/// How long `--wait` lets a node retry a conversion that fails without progress.
const FAILING_MAX: Duration = Duration::from_secs(30);

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Show the bytes under each key on each node; --node shows one node
    Status {
        /// First wait until no plain file or earlier data key remains
        #[arg(long)]
        wait: bool,
    },
    /// Give each node, or --node, a new data key; files are rewritten in the background
    Rotate {
        /// Instead wrap the key ring with the master key that is configured now
        #[arg(long)]
        master: bool,
        /// Wait until the earlier data keys have been dropped
        #[arg(long)]
        wait: bool,
        /// Only show the nodes and their keys
        #[arg(long)]
        dry_run: bool,
    },
}

#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Shape {
    nodes: Vec<Node>,
    /// The cause for each node that did not answer, or refused.
    failed: BTreeMap<String, String>,
}

#[derive(Serialize, JsonSchema)]
struct Node {
    node: String,
    encrypted: bool,
    master_key: String,
    converting: bool,
    #[serde(skip)]
    failing: bool,
    /// Plain, or under an earlier key.
    bytes_to_rewrite: u64,
    keys: Vec<Key>,
    warnings: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct Key {
    directory: String,
    key: String,
    state: String,
    created: Option<String>,
    files: u64,
    bytes: u64,
}

impl From<v1::KeyStatus> for Node {
    fn from(status: v1::KeyStatus) -> Self {
        let outdated = status
            .usage
            .iter()
            .filter(|it| matches!(&*it.state, "plain" | "retiring"));
        let key = |it: &v1::KeyUsage| Key {
            directory: it.directory.clone(),
            key: it.key.clone(),
            state: it.state.clone(),
            created: timestamp(it.created_ms),
            files: it.files,
            bytes: it.bytes,
        };
        Self {
            bytes_to_rewrite: outdated.map(|it| it.bytes).sum(),
            keys: status.usage.iter().map(key).collect(),
            node: status.node,
            encrypted: !status.master_key.is_empty(),
            master_key: status.master_key,
            converting: status.converting,
            failing: status.failing,
            warnings: status.warnings,
        }
    }
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let nodes = session
        .node
        .clone()
        .map_or_else(|| session.nodes.clone(), |node| vec![node]);
    let mut shape = ask(&session, &nodes, None).await?;
    let wait = match command {
        Command::Status { wait } => wait,
        Command::Rotate { dry_run: true, .. } => false,
        Command::Rotate { .. }
            if shape.nodes.iter().all(|it| !it.encrypted) && shape.failed.is_empty() =>
        {
            return Err(Failure::usage(format!(
                "there is no key to rotate{}",
                notes(&shape)
            )));
        }
        Command::Rotate { master, wait, .. } => {
            let before = std::mem::replace(&mut shape, ask(&session, &nodes, Some(master)).await?);
            for node in shape.nodes.iter_mut().filter(|_| master) {
                if before
                    .nodes
                    .iter()
                    .any(|it| (&it.node, &it.master_key) == (&node.node, &node.master_key))
                {
                    node.warnings
                        .push("the master key is unchanged: the configuration has no other".into());
                }
            }
            wait
        }
    };
    let mut pause = Duration::from_millis(100);
    let (mut progressed, mut least) = (Instant::now(), u64::MAX);
    while wait && shape.nodes.iter().any(|it| it.converting) {
        let converting = || shape.nodes.iter().filter(|it| it.converting);
        let left = converting().map(|it| it.bytes_to_rewrite).sum();
        if left < least || converting().any(|it| !it.failing) {
            (progressed, least) = (Instant::now(), left);
        } else if progressed.elapsed() > FAILING_MAX {
            let cause = "stopped waiting; the node keeps trying";
            shape
                .failed
                .extend(converting().map(|it| (it.node.clone(), cause.into())));
            break;
        }
        if pause >= Duration::from_secs(2) && !global.json {
            note(notes(&shape).trim_start());
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(Duration::from_secs(5));
        let answering = Vec::from_iter(
            nodes
                .iter()
                .filter(|it| !shape.failed.contains_key(*it))
                .cloned(),
        );
        let later = ask(&session, &answering, None).await?;
        shape.nodes = later.nodes;
        shape.failed.extend(later.failed);
    }
    if session.node.is_none()
        && let Some(node) = nodes.iter().find(|it| !shape.failed.contains_key(*it))
    {
        for member in Box::pin(session.client.status(node)).await?.answer.members {
            if shape.nodes.iter().all(|it| it.node != member.node) {
                let cause = || "not reached: check its endpoint in the contexts file".to_owned();
                shape.failed.entry(member.node).or_insert_with(cause);
            }
        }
    }
    for node in shape.nodes.iter().filter(|it| wait && !it.encrypted) {
        shape
            .failed
            .insert(node.node.clone(), "its files stay plain".into());
    }
    global.output().answer(&shape, || describe(&shape));
    Ok(if shape.failed.is_empty() {
        Exit::Done
    } else {
        Exit::Partial
    })
}

/// With `master`, each node first rotates its master key (true) or data key (false).
async fn ask(session: &Session, nodes: &[String], master: Option<bool>) -> Result<Shape, Failure> {
    let one = async |node: &String| match master {
        None => Box::pin(session.client.get_keys(node)).await,
        Some(master) => Box::pin(session.client.rotate_key(node, master)).await,
    };
    let (mut shape, mut failure) = (Shape::default(), None);
    for (node, answer) in nodes.iter().zip(join_all(nodes.iter().map(one)).await) {
        match answer {
            Ok(read) => shape.nodes.push(read.answer.into()),
            Err(error) => {
                let said = error
                    .detail()
                    .map(|it| format!("{} {}: {}", it.code, it.name, it.message));
                shape
                    .failed
                    .insert(node.clone(), said.unwrap_or_else(|| reason(&error)));
                failure = Some(error.into());
            }
        }
    }
    failure
        .filter(|_| shape.nodes.is_empty())
        .map_or(Ok(shape), Err)
}

fn describe(shape: &Shape) -> String {
    let mut rows = table(["node", "master key", "data key", "state", "files", "size"]);
    for node in &shape.nodes {
        for it in &node.keys {
            let name = format!("{} {}", node.node, it.directory);
            let (files, size) = (it.files.to_string(), HumanBytes(it.bytes).to_string());
            rows.add_row([
                name.trim_end(),
                if matches!(&*it.state, "active" | "retiring") {
                    &node.master_key
                } else {
                    ""
                },
                &it.key,
                &it.state,
                &files,
                &size,
            ]);
        }
    }
    text_of(&rows) + &notes(shape)
}

/// One line for each remark, with the nodes that it applies to.
fn notes(shape: &Shape) -> String {
    let mut notes = BTreeMap::<String, Vec<&str>>::new();
    for node in &shape.nodes {
        let left = HumanBytes(node.bytes_to_rewrite);
        let state = match (node.encrypted, node.converting) {
            (false, _) => Some("not encrypted; see docs/operate/encryption.md".into()),
            (_, true) => Some(format!("converting, {left} left to rewrite")),
            _ => None,
        };
        for text in state.into_iter().chain(node.warnings.iter().cloned()) {
            notes.entry(text).or_default().push(&node.node);
        }
    }
    for (node, cause) in &shape.failed {
        notes.entry(cause.clone()).or_default().push(node);
    }
    let notes = notes
        .iter()
        .map(|(text, nodes)| format!("\n{}: {text}", nodes.join(", ")));
    notes.collect()
}
