//! `banyan cluster status`: what every node says of itself.

use std::time::Duration;

use banyan_client::Client;
use banyan_operator::cluster::access;
use banyan_wire::conditions::severity_of;
use banyan_wire::forecast::{evidence_json, forecast_json, word};
use banyan_wire::v1;
use schemars::JsonSchema;
use serde::Serialize;

use super::causes::fold;
use super::findings::{findings, lines, names};
use super::observe::{Observation, confirmed_leader, has, observe};
use super::outlook::Outlook;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};
use crate::shell::session::{Session, Usual};

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    cluster: String,
    /// A node that itself confirms that it leads with a quorum.
    #[serde(skip_serializing_if = "Option::is_none")]
    leader: Option<String>,
    /// The node that up-to-date followers name, if it could not be asked.
    #[serde(skip_serializing_if = "Option::is_none")]
    unconfirmed_leader: Option<String>,
    /// When the newest restorable backup began.
    #[serde(skip_serializing_if = "Option::is_none")]
    last_backup: Option<String>,
    #[serde(skip)]
    backup_line: Option<String>,
    survival_goal: String,
    survival_now: String,
    /// `verdict` (`held`, `not_held` or `unknown`), the stops in force `now`, and `losses`, each
    /// with `lost`, `covered` and `stops`. A stop has `service`, `certainty`, `node`, `cause` and
    /// `by_design`.
    #[serde(skip_serializing_if = "Option::is_none")]
    forecast: Option<serde_json::Value>,
    #[serde(skip)]
    outlook: Outlook,
    /// The causes, and then the other conditions.
    #[serde(skip)]
    notes: Vec<String>,
    nodes: Vec<Node>,
}

#[derive(Serialize, JsonSchema)]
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
    /// What a node that does not answer this client has told the leader.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reported_conditions: Vec<Condition>,
    #[serde(flatten)]
    status: Option<NodeStatus>,
}

#[derive(Serialize, JsonSchema)]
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
    #[serde(skip_serializing_if = "Option::is_none")]
    evidence: Option<serde_json::Value>,
}

#[derive(Serialize, JsonSchema)]
struct Condition {
    name: String,
    blocks: String,
    severity: String,
    message: String,
    runbook: String,
}

fn conditions(all: &[v1::HealthCondition], at_voter: bool) -> Vec<Condition> {
    let shape = |it: &v1::HealthCondition| Condition {
        name: it.name.clone(),
        blocks: it.blocks.clone(),
        severity: word(severity_of(it, at_voter).as_str_name()),
        message: it.message.clone(),
        runbook: it.runbook.clone(),
    };
    all.iter().map(shape).collect()
}

fn reported(member: &v1::MemberStatus) -> Vec<Condition> {
    conditions(&member.conditions, member.membership == "voter")
}

/// The longest wait for the first probes after a start.
const EVIDENCE_WAIT: Duration = Duration::from_secs(3);
/// Of a node that runs and is no member.
const NO_MEMBER: &str = "none";
const NOT_QUERIED: &str = "not queried: no endpoint in the contexts file";

/// What `cluster status --json` prints about these nodes.
pub(super) async fn to_json(client: &Client, nodes: &[String]) -> serde_json::Value {
    let seen = observe(client, nodes, EVIDENCE_WAIT).await;
    serde_json::json!(shape_of(&seen, true))
}

pub(super) async fn run(global: &Global) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let nodes = match &session.node {
        Some(node) => vec![node.clone()],
        None => session.nodes.clone(),
    };
    let seen = observe(&session.client, &nodes, EVIDENCE_WAIT).await;
    if seen.nodes().is_empty() {
        super::leader::unanswered(&session, &nodes).await?;
    }
    // Who asks one node only wants to know of that one.
    let mut shape = shape_of(&seen, session.node.is_none());
    if let Some(named) = shape
        .unconfirmed_leader
        .clone()
        .filter(|it| !seen.answers.contains_key(it))
        && let Ok(read) = session.client.status(&named).await
    {
        shape.unconfirmed_leader = None;
        shape.leader = confirmed_leader(&[&read.answer]).map(|it| it.node.clone());
    }
    let silent = shape.nodes.iter().filter(|node| !node.answers).count();
    let exit = match (
        silent,
        shape.leader.as_ref().or(shape.unconfirmed_leader.as_ref()),
    ) {
        (_, None) => Exit::Unavailable,
        (0, Some(_)) => Exit::Done,
        (_, Some(_)) => Exit::Partial,
    };
    global.output().answer(&shape, || status_words(&shape));
    Ok(exit)
}

fn last_backup(nodes: &[&v1::StatusResponse]) -> Option<String> {
    banyan_wire::json::timestamp(nodes.iter().map(|it| it.last_backup_ms).max()?)
}

/// `None` if no node has a repository.
pub(super) fn backup_line(nodes: &[&v1::StatusResponse]) -> Option<String> {
    let voters = nodes.iter().filter(|it| !it.backup_repository.is_empty());
    let url = &voters.max_by_key(|it| it.last_backup_ms)?.backup_repository;
    Some(format!(
        "newest restorable backup in {url}: {}",
        last_backup(nodes)
            .as_deref()
            .unwrap_or(match access::leader(nodes.iter().copied()) {
                Some(_) => "none",
                None => "unknown without a leader; run `banyan backup list`",
            })
    ))
}

fn shape_of(seen: &Observation, all_members: bool) -> Shape {
    let (answers, answered) = (&seen.answers, seen.nodes());
    let furthest = answered
        .iter()
        .map(|status| status.committed_index.max(status.applied_index))
        .max()
        .unwrap_or(0);
    // The newest opinion on who leads, and the leader's own on survival: only the leader knows who is alive.
    let newest = answered
        .iter()
        .max_by_key(|status| (status.leader_id != 0, status.term));
    let leader = confirmed_leader(&answered).map(|status| status.node.clone());
    let is_current =
        |status: &&&v1::StatusResponse| !has(status, "stale") && !has(status, "staleness_unknown");
    let has_answered = |id| answered.iter().any(|status| status.node_id == id);
    let naming = answered
        .iter()
        .filter(is_current)
        .max_by_key(|status| status.term);
    let unconfirmed_leader = naming
        .filter(|it| leader.is_none() && !has_answered(it.leader_id))
        .and_then(|status| {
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
                reported_conditions: member
                    .filter(|_| status.is_none())
                    .map(reported)
                    .unwrap_or_default(),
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
    let not_asked = Vec::from_iter(
        members
            .iter()
            .filter(|member| all_members && !asked(member)),
    );
    let mut all = findings(seen, all_members);
    let mut notes = Vec::from_iter(fold(seen, &mut all).iter().map(|it| format!("cause: {it}")));
    notes.extend(lines(&all));
    if !not_asked.is_empty() {
        let nodes = Vec::from_iter(not_asked.iter().map(|it| &it.node));
        notes.push(format!("{}: {NOT_QUERIED}", names(&nodes)));
    }
    nodes.extend(not_asked.into_iter().map(|member| Node {
        node: member.node.clone(),
        answers: false,
        reason: Some(NOT_QUERIED.to_owned()),
        membership: Some(member.membership.clone()),
        site: Some(member.site.clone()),
        reported_conditions: reported(member),
        status: None,
    }));
    let forecast = speaker.and_then(|status| status.forecast.as_ref());
    Shape {
        cluster: speaker
            .map(|status| status.cluster.clone())
            .unwrap_or_default(),
        leader,
        unconfirmed_leader,
        last_backup: last_backup(&answered),
        backup_line: backup_line(&answered),
        survival_goal: speaker
            .map(|status| status.survival_goal.clone())
            .unwrap_or_default(),
        survival_now: speaker
            .map(|status| status.survival_now.clone())
            .unwrap_or_default(),
        forecast: forecast.map(forecast_json),
        outlook: speaker.map(Outlook::of).unwrap_or_default(),
        notes,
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
            conditions: conditions(&status.conditions, status.role != "learner"),
            evidence: status.evidence.as_deref().map(evidence_json),
        }
    }
}

fn status_words(shape: &Shape) -> String {
    let mut rows = table([
        "node", "site", "member", "role", "term", "applied", "behind", "persons", "up",
    ]);
    for node in &shape.nodes {
        let member = node.membership.clone().unwrap_or_default();
        let site = node.site.clone().unwrap_or_default();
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
            None => rows.add_row([node.node.clone(), site, member, "no answer".to_owned()]),
        };
    }
    let mut notes = String::from_iter(shape.notes.iter().map(|it| format!("\n{it}")));
    if !notes.is_empty() {
        notes.push('\n');
    }
    let leader = match (&shape.leader, &shape.unconfirmed_leader) {
        (None, Some(node)) => {
            format!("leader unknown: followers name {node}, which is unreachable")
        }
        (leader, _) => format!("led by {}", leader.as_deref().unwrap_or("nobody")),
    };
    let backup = shape
        .backup_line
        .as_ref()
        .map(|it| format!("\n{it}"))
        .unwrap_or_default();
    let losses = shape.outlook.notes.iter().chain(&shape.outlook.risks);
    let losses = String::from_iter(losses.map(|it| format!("\n{it}")));
    format!(
        "cluster {}, {leader}\n{}\n{notes}{backup}{losses}\nsurvival goal {}: {}",
        shape.cluster,
        text_of(&rows),
        shape.survival_goal,
        shape.outlook.verdict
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
        let answers = std::collections::BTreeMap::from([
            ("central-1".to_owned(), Ok(says(1, "leader"))),
            ("central-2".to_owned(), Ok(says(2, "learner"))),
            ("central-3".to_owned(), Err("silent".to_owned())),
        ]);
        let seen = Observation {
            answers,
            ..Default::default()
        };
        let told = |all| -> Vec<(String, Option<String>, bool)> {
            let nodes = shape_of(&seen, all).nodes.into_iter();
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
