//! `banyan digest`: whether all nodes hold the same state at one position.

use std::time::{Duration, Instant};

use banyan_operator::cluster::access;
use banyan_operator::digest::{self, NodeDigest};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};
use crate::shell::session::{Session, Usual};

const WAIT: Duration = Duration::from_secs(120);
const LEADER_POLL: Duration = Duration::from_millis(200);

#[derive(Debug, Args)]
pub(crate) struct Digest {
    /// How long to wait for each node, in seconds [default: 120, and longer while it is hashing]
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=86_400))]
    wait: Option<u64>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    /// False if any node's state is `unknown`.
    equal: bool,
    complete: bool,
    position: u64,
    nodes: Vec<Node>,
    /// Endpoints of the contexts file that neither answer nor are members: not waited for.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    left_out: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct Node {
    node: String,
    /// `ready` or `unknown`.
    state: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    digest: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    entries: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
}

pub(crate) async fn run(global: &Global, arguments: &Digest) -> Result<Exit, Failure> {
    if global.node.is_some() {
        return Err(Failure::usage(
            "a digest compares all nodes of the contexts file: omit --node",
        ));
    }
    let session = Session::open(global, Usual::Operator)?;
    // The mark waits for a leader, so the membership must too.
    let until = Instant::now() + global.deadline();
    let Strangers { left_out, unknown } = loop {
        match strangers(&session).await {
            None if Instant::now() < until => tokio::time::sleep(LEADER_POLL).await,
            found => break found.unwrap_or_default(),
        }
    };
    let mut nodes = session.nodes.clone();
    nodes.retain(|node| !left_out.contains(node));
    let compared = match arguments.wait.map(Duration::from_secs) {
        Some(wait) => digest::compare(&session.client, &nodes, wait).await?,
        None => digest::compare_patiently(&session.client, &nodes, WAIT).await?,
    };
    let asked = compared.nodes.iter();
    let asked = asked.map(|(name, node)| Node::of(name, node));
    let shape = Shape {
        equal: compared.equal() && unknown.is_empty(),
        complete: !compared.incomplete() && unknown.is_empty(),
        position: compared.position,
        nodes: asked.chain(unknown).collect(),
        left_out,
    };
    let exit = match (shape.equal, shape.complete) {
        (true, _) => Exit::Done,
        // Where all took part and differ, a promise is broken; where some took part, nothing is proved.
        (false, true) => Exit::Fault,
        (false, false) if ready_ones_differ(&shape.nodes) => Exit::Fault,
        (false, false) => Exit::Partial,
    };
    global.output().answer(&shape, || words(&shape));
    Ok(exit)
}

/// Where the contexts file and the membership differ.
#[derive(Default)]
struct Strangers {
    /// Nodes that the leader does not count among the members and that do not answer: taken out, they never will.
    left_out: Vec<String>,
    /// Members that the contexts file does not know: nothing is proved about them.
    unknown: Vec<Node>,
}

/// `None` if no node leads.
async fn strangers(session: &Session) -> Option<Strangers> {
    let answers = access::status_of_all(&session.client, &session.nodes).await;
    let answered: Vec<_> = answers
        .values()
        .filter_map(|one| one.as_ref().ok())
        .collect();
    let leader = access::leader(answered.iter().copied())?;
    let is_member = |name: &str| leader.members.iter().any(|member| member.node == name);
    let silent = answers.iter().filter(|(_, answer)| answer.is_err());
    let left_out = silent.map(|(name, _)| name.clone());
    // An endpoint may have another name in the contexts file than its node.
    let unknown = leader.members.iter().filter(|member| {
        let answers_here = answered.iter().any(|one| one.node_id == member.node_id);
        !answers_here && !answers.contains_key(&member.node)
    });
    let unknown = unknown.map(|member| {
        let reason = "not queried: no endpoint in the contexts file".to_owned();
        Node::of(&member.node, &NodeDigest::Unknown { reason })
    });
    Some(Strangers {
        left_out: left_out.filter(|name| !is_member(name)).collect(),
        unknown: unknown.collect(),
    })
}

impl Node {
    fn of(name: &str, node: &NodeDigest) -> Self {
        let node_name = name.to_owned();
        match node {
            NodeDigest::Ready { digest, entries } => Self {
                node: node_name,
                state: "ready",
                digest: Some(hex::encode(digest)),
                entries: Some(*entries),
                reason: None,
            },
            NodeDigest::Unknown { reason } => Self {
                node: node_name,
                state: "unknown",
                digest: None,
                entries: None,
                reason: Some(reason.clone()),
            },
        }
    }
}

fn ready_ones_differ(nodes: &[Node]) -> bool {
    let mut ready = nodes.iter().filter_map(|node| node.digest.as_ref());
    let first = ready.next();
    ready.any(|digest| Some(digest) != first)
}

fn words(shape: &Shape) -> String {
    let mut rows = table(["node", "state", "digest", "keys"]);
    for node in &shape.nodes {
        let digest = node.digest.as_deref().map_or_else(
            || node.reason.clone().unwrap_or_default(),
            |digest| digest.chars().take(16).collect(),
        );
        let entries = node
            .entries
            .map(|entries| entries.to_string())
            .unwrap_or_default();
        rows.add_row([node.node.clone(), node.state.to_owned(), digest, entries]);
    }
    let verdict = match (shape.equal, shape.complete) {
        (true, _) => "All nodes hold the same state.",
        (false, false) if !ready_ones_differ(&shape.nodes) => {
            "Some nodes returned no digest and were not verified."
        }
        (false, _) => "The nodes DIFFER.",
    };
    let left_out = match shape.left_out.join(", ") {
        names if names.is_empty() => names,
        names => format!("\nNot compared (not members): {names}."),
    };
    format!(
        "At position {}:\n{}\n\n{verdict}{left_out}",
        shape.position,
        text_of(&rows)
    )
}
