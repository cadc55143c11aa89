//! `banyan leader transfer`: moves leadership to a voter.

use std::time::Duration;

use banyan_client::CallError;
use banyan_operator::cluster::access::status_of_all;
use banyan_wire::v1;
use clap::{Args, Subcommand};
use futures::future::join_all;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};

const HEARD_WITHIN_MS: u64 = 100;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Transfer leadership to another voter
    Transfer(Transfer),
}

#[derive(Debug, Args)]
pub(crate) struct Transfer {
    /// Voter to transfer leadership to [default: the most up-to-date one]
    #[arg(long, value_name = "NODE")]
    to: Option<String>,
    /// Minutes to suspend automatic leader transfer to a preferred site
    #[arg(long, value_name = "MINUTES", requires = "to", value_parser = clap::value_parser!(u64).range(1..=1440))]
    stay: Option<u64>,
    /// Only show the current leader and the target
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    leader_before: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    leader: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stays_minutes: Option<u64>,
}

pub(crate) async fn run(global: &Global, command: &Command) -> Result<Exit, Failure> {
    let Command::Transfer(transfer) = command;
    let session = Session::open(global, Usual::Operator)?;
    let status = leader_status(&session).await?;
    let wanted = transfer
        .to
        .as_deref()
        .map(|name| voter(&status, name))
        .transpose()?;
    let leader_before = name_of(&status, status.leader_id);
    if let (Some(id), Some(leader)) = (wanted, &leader_before) {
        refuse_silent(&session, leader, id).await?;
    }
    let leader = if transfer.dry_run {
        transfer.to.clone()
    } else {
        let node = session.any_node()?;
        let moved = match transfer.stay {
            Some(minutes) => {
                let (to, time) = (wanted.unwrap_or(0), Duration::from_secs(60 * minutes));
                session.client.transfer_leader_to_stay(node, to, time).await
            }
            None => {
                let to = wanted.unwrap_or(0);
                session.client.transfer_leader(node, to).await
            }
        };
        name_of(&status, moved?.answer.leader_id)
    };
    let shape = Shape {
        dry_run: transfer.dry_run,
        leader_before,
        leader,
        stays_minutes: transfer.stay,
    };
    global.output().answer(&shape, || {
        let before = shape.leader_before.as_deref().unwrap_or("nobody");
        let after = shape
            .leader
            .as_deref()
            .unwrap_or("the best caught-up voter");
        let stays = shape.stays_minutes.map_or_else(String::new, |minutes| {
            format!(
                ", and leadership stays there for {minutes} min regardless of the preferred site"
            )
        });
        if shape.dry_run {
            format!("Would transfer leadership from {before} to {after}{stays}. Nothing was done.")
        } else {
            format!("{after} leads{stays}; before, {before} did.")
        }
    });
    Ok(Exit::Done)
}

/// The leader's status, because another node's list of members may be old. If the leader cannot be
/// reached, the status of the chosen node, or else of the most current one.
pub(super) async fn leader_status(session: &Session) -> Result<v1::StatusResponse, Failure> {
    let nodes = match &session.node {
        Some(node) => std::slice::from_ref(node),
        None => &session.nodes[..],
    };
    let answers = status_of_all(&session.client, nodes).await;
    let status = match most_current(answers.into_values().flatten()) {
        Some(status) => status,
        None => unanswered(session, nodes).await?,
    };
    if status.role != "leader"
        && !status.leader_endpoint.is_empty()
        && let Ok(read) = session.client.status(&status.leader_endpoint).await
        && read.answer.role == "leader"
        && read.answer.term >= status.term
    {
        return Ok(read.answer);
    }
    Ok(status)
}

fn most_current(all: impl Iterator<Item = v1::StatusResponse>) -> Option<v1::StatusResponse> {
    all.max_by_key(|it| {
        (
            it.leader_id != 0,
            it.term,
            it.role == "leader",
            it.applied_index,
        )
    })
}

/// Asks again after no node has answered, to fail with the cause and its exit code. A refusal, such
/// as that of a revoked certificate, says more than another node's silence.
pub(super) async fn unanswered(
    session: &Session,
    nodes: &[String],
) -> Result<v1::StatusResponse, Failure> {
    let results = join_all(nodes.iter().map(|it| session.client.status(it))).await;
    let best = results
        .into_iter()
        .min_by_key(|result| result.as_ref().err().map(CallError::is_retryable));
    let best = best.ok_or_else(|| Failure::usage("the context names no endpoint"))?;
    Ok(best?.answer)
}

/// Fails if neither the leader nor this client hears the voter. The client would retry in vain.
async fn refuse_silent(session: &Session, leader: &str, id: u64) -> Result<(), Failure> {
    let leader = [leader.to_owned()];
    let mut answers = status_of_all(&session.client, &leader)
        .await
        .into_values()
        .flatten();
    let Some(status) = answers.next().filter(|it| it.node_id != id) else {
        return Ok(());
    };
    let Some(member) = status.members.iter().find(|it| it.node_id == id) else {
        return Ok(());
    };
    let is_heard = member.acknowledged_known && member.acknowledged_ms_ago < HEARD_WITHIN_MS;
    let asked = status_of_all(&session.client, std::slice::from_ref(&member.node));
    if is_heard || asked.await.values().any(Result::is_ok) {
        return Ok(());
    }
    let message = format!("{} does not respond, so it cannot lead", member.node);
    Err(Failure::new(Exit::Unavailable, message).with_next("banyan cluster status"))
}

fn voter(status: &v1::StatusResponse, name: &str) -> Result<u64, Failure> {
    let members = &status.members;
    match members.iter().find(|member| member.node == name) {
        Some(member) if member.membership == "voter" => Ok(member.node_id),
        Some(_) => Err(
            Failure::usage(format!("{name} is a learner and cannot lead"))
                .with_next("banyan cluster status"),
        ),
        None => {
            let known: Vec<&str> = members.iter().map(|member| member.node.as_str()).collect();
            Err(Failure::new(
                Exit::NotFound,
                format!("no member is called {name}; there are {}", known.join(", ")),
            ))
        }
    }
}

fn name_of(status: &v1::StatusResponse, node_id: u64) -> Option<String> {
    let member = status
        .members
        .iter()
        .find(|member| member.node_id == node_id)?;
    Some(member.node.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_leader_or_else_the_furthest_node_is_the_most_current() {
        let nodes = [("leader", 8), ("follower", 9), ("learner", 2)];
        let nodes = nodes.map(|(role, applied_index)| v1::StatusResponse {
            role: role.into(),
            leader_id: 1,
            applied_index,
            ..Default::default()
        });
        let role = |from: usize| most_current(nodes[from..].iter().cloned()).unwrap().role;
        assert_eq!([role(0), role(1)], ["leader", "follower"]);
    }
}
