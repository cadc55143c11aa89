//! `banyan verify`: whether everything that a node holds agrees with itself.

use std::time::Duration;

use banyan_operator::cluster::access::status_of_all;
use banyan_wire::v1::VerificationStatus;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::progress::CountBar;
use crate::shell::session::{Session, Usual};

/// How often the node is asked how far it is.
const ASKED_EVERY: Duration = Duration::from_millis(500);

/// The node goes on if this command is interrupted: given again, it joins.
#[derive(Debug, Args)]
pub(crate) struct Verify {}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    node: String,
    position: u64,
    persons: u64,
    versions: u64,
    seconds: f64,
    /// The first 100 violations.
    breaches: Vec<Breach>,
    breaches_total: u64,
}

#[derive(Serialize, JsonSchema)]
struct Breach {
    promise: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    person_id: Option<u64>,
    what: String,
}

pub(crate) async fn run(global: &Global, _: &Verify) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let node = choose_node(&session).await?;
    let mut status = session.client.start_verification(node).await?.answer;
    let mut bar = CountBar::new(status.persons, "persons", global.output().json);
    while status.running {
        tokio::time::sleep(ASKED_EVERY).await;
        status = session.client.get_verification(node).await?.answer;
        bar.update(status.persons_seen);
    }
    bar.clear();
    if !status.failure.is_empty() {
        return Err(Failure::new(Exit::Fault, status.failure));
    }
    if status.position == 0 {
        let text = "the node has no state yet, or it restarted during the verification";
        return Err(Failure::new(Exit::Unavailable, text).with_next("banyan verify"));
    }
    let shape = Shape::of(node, &status);
    global.output().answer(&shape, || words(&shape));
    Ok(if shape.breaches_total == 0 {
        Exit::Done
    } else {
        Exit::Fault
    })
}

/// The node of `--node`, or the context's first that responds. If none does, the call to the first
/// one reports the cause.
async fn choose_node(session: &Session) -> Result<&str, Failure> {
    if session.node.is_none() {
        let statuses = status_of_all(&session.client, &session.nodes).await;
        let responds = |node: &&String| statuses.get(*node).is_some_and(Result::is_ok);
        if let Some(node) = session.nodes.iter().find(responds) {
            return Ok(node.as_str());
        }
    }
    session.any_node()
}

impl Shape {
    fn of(node: &str, status: &VerificationStatus) -> Self {
        let breaches = status.breaches.iter().map(|breach| Breach {
            promise: breach.promise.clone(),
            person_id: (breach.person_id != 0).then_some(breach.person_id),
            what: breach.what.clone(),
        });
        Self {
            node: node.to_owned(),
            position: status.position,
            persons: status.persons_seen,
            versions: status.versions_seen,
            seconds: status.wall_ms as f64 / 1_000.0,
            breaches: breaches.collect(),
            breaches_total: status.breaches_total,
        }
    }
}

fn words(shape: &Shape) -> String {
    let mut text = format!(
        "{} at position {}: {} persons with {} versions in {:.1} s",
        shape.node, shape.position, shape.persons, shape.versions, shape.seconds
    );
    if shape.breaches_total == 0 {
        text.push_str("\nNo integrity violations found.");
        return text;
    }
    for breach in &shape.breaches {
        let whose = breach.person_id;
        let whose = whose.map_or_else(String::new, |person| format!(" (record {person})"));
        text.push_str(&format!(
            "\ninvariant violated: {}{whose}: {}",
            breach.promise, breach.what
        ));
    }
    let told = shape.breaches.len() as u64;
    if shape.breaches_total > told {
        text.push_str(&format!("\nand {} more", shape.breaches_total - told));
    }
    text
}
