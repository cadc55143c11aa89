//! `banyan outbox status`: the open items of every node, as a voter knows them.

use std::time::Duration;

use banyan_wire::json::outbox::NodeOutbox;
use banyan_wire::v1;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::moment;
use crate::shell::output::{table, text_of};
use crate::shell::session::Session;

/// How long a node is asked alone before the next one is asked too.
const STAGGER: Duration = Duration::from_secs(1);

#[derive(Serialize, JsonSchema)]
pub(crate) struct Outboxes {
    nodes: Vec<NodeOutbox>,
}

pub(super) async fn status(global: &Global, session: &Session) -> Result<Exit, Failure> {
    let asked = match global.node {
        Some(_) => session.node.as_slice(),
        None => &session.nodes,
    };
    let nodes = ask_a_voter(session, asked).await?;
    let shape = Outboxes {
        nodes: nodes.iter().map(NodeOutbox::of).collect(),
    };
    global.output().answer(&shape, || list(&nodes));
    Ok(match nodes.iter().all(|it| it.status.is_some()) {
        true => Exit::Done,
        false => Exit::Partial,
    })
}

/// Takes the first voter that responds.
async fn ask_a_voter(session: &Session, nodes: &[String]) -> Result<Vec<v1::NodeOutbox>, Failure> {
    let request = v1::ListOutboxRequest {
        limit: 1,
        // Past every item, so that nobody's record is read.
        after: u64::MAX,
        all_nodes: true,
        ..Default::default()
    };
    let ask = async |(turn, node): (u32, &String)| {
        tokio::time::sleep(STAGGER * turn).await;
        session
            .client
            .list_outbox(Some(node), request.clone())
            .await
    };
    let (mut replies, mut failure) = (FuturesUnordered::from_iter((0..).zip(nodes).map(ask)), None);
    while let Some(reply) = replies.next().await {
        match reply {
            Ok(read) if !read.answer.nodes.is_empty() => return Ok(read.answer.nodes),
            Ok(_) => {}
            Err(error) => failure = Some(error.into()),
        }
    }
    let text = "only voters show all outboxes, and only to the centre and to operators";
    let refusal = Failure::new(Exit::Denied, text).with_next("banyan outbox list");
    Err(failure.unwrap_or(refusal))
}

/// What a voter's list leaves out, so that its own empty outbox does not pass for the country's.
pub(super) fn others(nodes: &[v1::NodeOutbox], own: &str) -> String {
    let is_empty = |it: &v1::NodeOutbox| it.status.as_ref().is_some_and(|it| it.open == 0);
    let others = nodes.iter().filter(|it| it.node != own && !is_empty(it));
    match Vec::from_iter(others.cloned()) {
        _ if nodes.is_empty() => String::new(),
        others if others.is_empty() => "\nNo other node has open items.".to_owned(),
        others => format!("\n\nOther nodes:\n{}", list(&others)),
    }
}

fn list(nodes: &[v1::NodeOutbox]) -> String {
    let mut table = table(["node", "site", "open items", "oldest"]);
    for it in nodes {
        let counts = it.status.as_ref().or(it.last_status.as_ref());
        let oldest = counts
            .filter(|it| it.open > 0)
            .map(|it| age(it.oldest_open_ms));
        table.add_row([&it.node, &it.site, &open(it), &oldest.unwrap_or_default()]);
    }
    text_of(&table)
}

fn open(outbox: &v1::NodeOutbox) -> String {
    let since = || format!("unknown since {}", moment::local(outbox.unknown_since_ms));
    match (&outbox.status, &outbox.last_status) {
        (Some(it), _) if it.needs_review > 0 => {
            format!("{} ({} to review)", it.open, it.needs_review)
        }
        (Some(it), _) => it.open.to_string(),
        (None, Some(last)) if last.open > 0 => format!("{}, when it had {}", since(), last.open),
        (None, Some(_)) => since(),
        (None, None) => "unknown; it has not reported to this voter".to_owned(),
    }
}

/// In whole minutes after the first.
fn age(intake_ms: i64) -> String {
    let now = time::OffsetDateTime::now_utc().unix_timestamp();
    let seconds = (now - intake_ms / 1_000).max(0).unsigned_abs();
    let rounded = if seconds < 60 {
        seconds
    } else {
        seconds - seconds % 60
    };
    humantime::format_duration(Duration::from_secs(rounded)).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_silent_node_is_never_shown_as_empty() {
        for last in [None, Some(0), Some(4)] {
            let silent = v1::NodeOutbox {
                node: "nghe-an-1".into(),
                unknown_since_ms: 1_772_323_200_000,
                last_status: last.map(|open| v1::OutboxStatus {
                    open,
                    ..Default::default()
                }),
                ..Default::default()
            };
            let text = open(&silent);
            assert!(
                text.starts_with("unknown") && !text.contains("had 0"),
                "{text}"
            );
            assert!(others(&[silent], "central-1").contains(&text));
        }
    }
}
