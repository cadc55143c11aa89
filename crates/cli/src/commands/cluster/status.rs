//! `banyan cluster status`: what every node says of itself.

use std::collections::BTreeMap;

use banyan_drill::cluster::access;
use banyan_wire::v1;
use serde::Serialize;

use crate::exit::Exit;
use crate::failure::Failure;
use crate::global::Global;
use crate::output::{table, text_of};
use crate::session::{Session, Usual};

#[derive(Serialize)]
struct Shape {
    cluster: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    leader: Option<String>,
    survival_goal: String,
    survival_now: String,
    nodes: Vec<Node>,
}

#[derive(Serialize)]
struct Node {
    node: String,
    answers: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    /// `voter`, `learner`, or `none`: it runs and was taken out, or was not let in yet. Unknown of nodes that are silent and no members.
    #[serde(skip_serializing_if = "Option::is_none")]
    membership: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    site: Option<String>,
    #[serde(flatten)]
    status: Option<NodeStatus>,
}

#[derive(Serialize)]
struct NodeStatus {
    node_id: u64,
    role: String,
    term: u64,
    last_log_index: u64,
    committed_index: u64,
    applied_index: u64,
    behind: u64,
    snapshot_index: u64,
    purged_index: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    commit_time: Option<String>,
    persons: u64,
    /// Not among `persons`: those of drills.
    test_persons: u64,
    version: String,
    uptime_ms: u64,
    ready: bool,
    conditions: Vec<Condition>,
}

#[derive(Serialize)]
struct Condition {
    name: String,
    blocks: String,
    message: String,
    runbook: String,
}

/// Of a node that runs and is no member.
const NO_MEMBER: &str = "none";

pub(super) async fn run(global: &Global) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let nodes = match &session.node {
        Some(node) => vec![node.clone()],
        None => session.nodes.clone(),
    };
    let answers = access::status_of_all(&session.client, &nodes).await;
    if answers.values().all(Result::is_err) {
        // One call by itself says with its code why nobody answers: refused, not trusted, not there.
        session.client.status(session.any_node()?).await?;
    }
    // Who asks one node only wants to know of that one.
    let shape = shape_of(&answers, session.node.is_none());
    let silent = shape.nodes.iter().filter(|node| !node.answers).count();
    let exit = match (silent, &shape.leader) {
        (_, None) => Exit::Unavailable,
        (0, Some(_)) => Exit::Done,
        (_, Some(_)) => Exit::Partial,
    };
    global.output().answer(&shape, || status_words(&shape));
    Ok(exit)
}

fn shape_of(
    answers: &BTreeMap<String, Result<v1::StatusResponse, String>>,
    all_members: bool,
) -> Shape {
    let answered: Vec<&v1::StatusResponse> = answers
        .values()
        .filter_map(|answer| answer.as_ref().ok())
        .collect();
    let furthest = answered
        .iter()
        .map(|status| status.committed_index.max(status.applied_index))
        .max()
        .unwrap_or(0);
    // The newest opinion on who leads, and the leader's own on survival: only the leader knows who is alive.
    let newest = answered
        .iter()
        .max_by_key(|status| (status.leader_id != 0, status.term));
    let leader = newest.and_then(|status| {
        let member = status
            .members
            .iter()
            .find(|member| member.node_id == status.leader_id)?;
        Some(member.node.clone())
    });
    let speaker = access::leader(answered.iter().copied()).or(newest.copied());
    let members = speaker.map_or(&[][..], |status| &status.members);
    let mut nodes: Vec<Node> = answers
        .iter()
        .map(|(name, answer)| {
            let status = answer.as_ref().ok();
            let member = members.iter().find(|member| match status {
                Some(status) => member.node_id == status.node_id,
                None => member.node == *name,
            });
            let none = status.map(|_| NO_MEMBER.to_owned());
            Node {
                node: name.clone(),
                answers: status.is_some(),
                reason: answer.as_ref().err().cloned(),
                membership: member.map(|member| member.membership.clone()).or(none),
                site: status
                    .map(|it| &it.site)
                    .or(member.map(|it| &it.site))
                    .cloned(),
                status: status.map(|status| NodeStatus::of(status, furthest)),
            }
        })
        .collect();
    // An endpoint may have another name in the contexts file than its node.
    let asked = |member: &&v1::MemberStatus| {
        answers.contains_key(&member.node)
            || answered
                .iter()
                .any(|status| status.node_id == member.node_id)
    };
    let not_asked = members
        .iter()
        .filter(|member| all_members && !asked(member));
    nodes.extend(not_asked.map(|member| Node {
        node: member.node.clone(),
        answers: false,
        reason: Some("not queried: no endpoint in the contexts file".to_owned()),
        membership: Some(member.membership.clone()),
        site: Some(member.site.clone()),
        status: None,
    }));
    Shape {
        cluster: speaker
            .map(|status| status.cluster.clone())
            .unwrap_or_default(),
        leader,
        survival_goal: speaker
            .map(|status| status.survival_goal.clone())
            .unwrap_or_default(),
        survival_now: speaker
            .map(|status| status.survival_now.clone())
            .unwrap_or_default(),
        nodes,
    }
}

impl NodeStatus {
    fn of(status: &v1::StatusResponse, furthest: u64) -> Self {
        Self {
            node_id: status.node_id,
            role: status.role.clone(),
            term: status.term,
            last_log_index: status.last_log_index,
            committed_index: status.committed_index,
            applied_index: status.applied_index,
            behind: furthest.saturating_sub(status.applied_index),
            snapshot_index: status.snapshot_index,
            purged_index: status.purged_index,
            commit_time: banyan_wire::json::timestamp(status.commit_time_ms),
            persons: status.persons,
            test_persons: status.test_persons,
            version: status.version.clone(),
            uptime_ms: status.uptime_ms,
            ready: !status.members.is_empty()
                && status.conditions.iter().all(|it| it.blocks != "readiness"),
            conditions: status
                .conditions
                .iter()
                .cloned()
                .map(|it| Condition {
                    name: it.name,
                    blocks: it.blocks,
                    message: it.message,
                    runbook: it.runbook,
                })
                .collect(),
        }
    }
}

fn status_words(shape: &Shape) -> String {
    let mut rows = table([
        "node", "site", "member", "role", "term", "applied", "behind", "persons", "up",
    ]);
    let mut notes = Vec::new();
    for node in &shape.nodes {
        let member = node.membership.clone().unwrap_or_default();
        let site = node.site.clone().unwrap_or_default();
        let conditions = node.status.iter().flat_map(|status| &status.conditions);
        // The last line reports the survival goal.
        for it in conditions.filter(|it| it.name != "survival_at_risk") {
            let effect = match it.blocks.as_str() {
                "readiness" => "not ready: ",
                "writes" => "refuses writes: ",
                _ => "",
            };
            notes.push(format!(
                "\n{}: {effect}{} ({})",
                node.node, it.message, it.runbook
            ));
        }
        match &node.status {
            Some(status) => rows.add_row([
                node.node.clone(),
                site,
                member,
                status.role.clone(),
                status.term.to_string(),
                status.applied_index.to_string(),
                status.behind.to_string(),
                status.persons.to_string(),
                format!("{} s", status.uptime_ms / 1000),
            ]),
            None => {
                // Below the table, which a sentence would make wide.
                let reason = node.reason.as_deref().unwrap_or_default();
                notes.push(format!("\n{}: {reason}", node.node));
                rows.add_row([node.node.clone(), site, member, "no answer".to_owned()])
            }
        };
    }
    if !notes.is_empty() {
        notes.push("\n".to_owned());
    }
    let notes = notes.concat();
    let leader = shape.leader.as_deref().unwrap_or("nobody");
    // Others go on naming the one that they heard last.
    let is_silent = |node: &Node| node.node == leader && !node.answers;
    let doubt = match shape.nodes.iter().any(is_silent) {
        true => ", which is unreachable: there may be no leader",
        false => "",
    };
    format!(
        "cluster {}, led by {leader}{doubt}\n{}\n{notes}\nsurvival goal {}: {}",
        shape.cluster,
        text_of(&rows),
        shape.survival_goal,
        shape.survival_now
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_that_nobody_asked_and_nodes_that_are_no_members_are_told() {
        let member = |node_id, node: &str| v1::MemberStatus {
            node_id,
            node: node.to_owned(),
            membership: "voter".to_owned(),
            ..v1::MemberStatus::default()
        };
        let says = |node_id, role: &str| v1::StatusResponse {
            node_id,
            role: role.to_owned(),
            members: vec![member(1, "central-1"), member(8, "central-4")],
            leader_id: 1,
            ..v1::StatusResponse::default()
        };
        let answers = BTreeMap::from([
            ("central-1".to_owned(), Ok(says(1, "leader"))),
            ("central-2".to_owned(), Ok(says(2, "learner"))),
            ("central-3".to_owned(), Err("silent".to_owned())),
        ]);
        let told = |all| -> Vec<(String, Option<String>, bool)> {
            let nodes = shape_of(&answers, all).nodes.into_iter();
            nodes
                .map(|node| (node.node, node.membership, node.answers))
                .collect()
        };
        let is = |node: &str, membership: Option<&str>, answers| {
            (node.to_owned(), membership.map(str::to_owned), answers)
        };
        let asked = vec![
            is("central-1", Some("voter"), true),
            is("central-2", Some("none"), true),
            is("central-3", None, false),
        ];
        assert_eq!(told(false), asked);
        let not_asked = is("central-4", Some("voter"), false);
        assert_eq!(told(true), [asked, vec![not_asked]].concat());
    }
}
