//! `banyan cluster check`: an exit code that tells scripts whether the cluster is healthy.
//!
//! Every condition of every member appears. The table of conditions gives its line and severity.

use std::collections::BTreeMap;
use std::time::Duration;

use banyan_operator::cluster::access;
use banyan_wire::conditions::{Area, area, severity_of};
use banyan_wire::forecast::{forecast_json, word};
use banyan_wire::v1::{HealthCondition, MemberStatus, Severity, StatusResponse, Verdict};
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::leader::unanswered;
use super::status::{backup_line, confirmed_leader, forecast_lines, unanswered_members};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};

/// The longest wait for the first probes after a start.
const EVIDENCE_WAIT: Duration = Duration::from_secs(10);
/// The longest wait for a voter to respond to the leader's next heartbeat.
const HEARTBEAT_WAIT: Duration = Duration::from_secs(3);
const POLL: Duration = Duration::from_millis(250);

type Answers = BTreeMap<String, Result<StatusResponse, String>>;

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    healthy: bool,
    checks: Vec<Check>,
    /// As in `cluster status`.
    #[serde(skip_serializing_if = "Option::is_none")]
    forecast: Option<serde_json::Value>,
}

#[derive(Serialize, JsonSchema)]
struct Check {
    name: &'static str,
    passed: bool,
    detail: String,
    findings: Vec<Finding>,
}

#[derive(Clone, Serialize, JsonSchema)]
struct Finding {
    node: String,
    condition: String,
    severity: String,
    message: String,
    runbook: String,
    #[serde(skip)]
    is_critical: bool,
    #[serde(skip)]
    area: Area,
}

pub(super) async fn run(global: &Global) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let mut answers = await_evidence(&session, &session.nodes, global.deadline()).await;
    if answers.values().all(Result::is_err) {
        unanswered(&session, &session.nodes).await?;
    }
    confirm_voters(&session, &mut answers).await;
    let checks = assess(&answers);
    let exit = match checks.iter().position(|it| !it.passed) {
        None => Exit::Done,
        Some(0) => Exit::Unavailable,
        Some(_) => Exit::Fault,
    };
    let leader = confirmed_leader(&Vec::from_iter(answers.values().flatten()));
    let forecast = leader.and_then(|it| it.forecast.as_ref());
    let shape = Shape {
        healthy: exit == Exit::Done,
        checks,
        forecast: forecast.map(forecast_json),
    };
    global.output().answer(&shape, || {
        let mut lines = Vec::new();
        for check in &shape.checks {
            let result = match (check.passed, check.findings.is_empty()) {
                (false, _) => "FAILED",
                (true, false) => "warn",
                (true, true) => "ok",
            };
            lines.push(format!("{result:<6} {:<8} {}", check.name, check.detail));
            // The detail and the forecast already say why the goal is not held.
            let others = check
                .findings
                .iter()
                .filter(|it| it.area != Area::Survival || !it.is_critical);
            let others = others.map(Finding::line);
            let mut more = Vec::from_iter(others.filter(|it| *it != check.detail));
            if check.name == "survival" {
                more.extend(forecast.into_iter().flat_map(forecast_lines));
            }
            lines.extend(more.iter().map(|it| format!("{:15} {it}", "")));
        }
        lines.join("\n")
    });
    Ok(exit)
}

/// Asks the nodes, and again while the leader's evidence is about to arrive.
pub(super) async fn await_evidence(
    session: &Session,
    nodes: &[String],
    within: Duration,
) -> Answers {
    let deadline = Instant::now() + within.min(EVIDENCE_WAIT);
    loop {
        let answers = access::status_of_all(&session.client, nodes).await;
        let leader = confirmed_leader(&Vec::from_iter(answers.values().flatten()));
        let is_pending = leader.is_some_and(|leader| {
            let forecast = leader.forecast.as_ref();
            forecast.is_some_and(|it| it.verdict() == Verdict::Unknown)
        });
        if !is_pending || Instant::now() + POLL >= deadline {
            return answers;
        }
        sleep(POLL).await;
    }
}

/// The leader counts a voter for a while after it has stopped. One that did not answer this client,
/// perhaps because of a firewall, therefore counts only if the leader hears from it afterwards.
async fn confirm_voters(session: &Session, answers: &mut Answers) {
    let (began, nodes) = (Instant::now(), Vec::from_iter(answers.values().flatten()));
    let Some(leader) = confirmed_leader(&nodes) else {
        return;
    };
    let (leader_id, mut voters) = (leader.node_id, doubted_voters(leader, &nodes));
    let mut answered = answers
        .iter_mut()
        .filter_map(|(name, answer)| Some((name, answer.as_mut().ok()?)));
    let Some((endpoint, leader)) = answered.find(|it| it.1.node_id == leader_id) else {
        return;
    };
    while !voters.is_empty() && began.elapsed() < HEARTBEAT_WAIT {
        sleep(POLL).await;
        let waited = began.elapsed();
        // A failed call confirms no voter.
        if let Ok(read) = session.client.status(endpoint).await {
            let members = read.answer.members.iter();
            let heard = members.filter(|it| was_heard_within(it, waited));
            heard.for_each(|member| voters.retain(|it| *it != member.node));
        }
    }
    if !voters.is_empty() {
        withdraw_forecast(leader, &voters);
    }
}

/// The voters that did not answer, and on which the leader's verdict "held" may rest.
fn doubted_voters(leader: &StatusResponse, answered: &[&StatusResponse]) -> Vec<String> {
    let forecast = leader.forecast.as_ref();
    if forecast.is_some_and(|it| it.verdict() != Verdict::Held) {
        return Vec::new();
    }
    let is_discounted = |member: &MemberStatus| {
        let mut conditions = leader.conditions.iter();
        conditions.any(|it| it.name == "member_silent" && it.detail == member.node)
    };
    let members = unanswered_members(leader, answered).into_iter();
    let voters = members.filter(|it| it.membership == "voter" && !is_discounted(it));
    voters.map(|it| it.node.clone()).collect()
}

fn was_heard_within(member: &MemberStatus, time: Duration) -> bool {
    member.acknowledged_known && Duration::from_millis(member.acknowledged_ms_ago) < time
}

fn withdraw_forecast(leader: &mut StatusResponse, voters: &[String]) {
    let cause = format!(
        "neither this client nor the leader gets a response from {}",
        voters.join(", ")
    );
    leader.survival_now = format!("unknown: {cause}");
    if let Some(forecast) = &mut leader.forecast {
        forecast.set_verdict(Verdict::Unknown);
        forecast.losses.clear();
    }
    leader.conditions.push(HealthCondition {
        name: "survival_unknown".into(),
        message: cause,
        runbook: "docs/runbooks/node-down.md".into(),
        ..Default::default()
    });
}

impl Finding {
    fn of(node: &str, condition: &HealthCondition, at_voter: bool) -> Self {
        let severity = severity_of(condition, at_voter);
        Self {
            node: node.to_owned(),
            condition: condition.name.clone(),
            severity: word(severity.as_str_name()),
            message: condition.message.clone(),
            runbook: condition.runbook.clone(),
            is_critical: severity == Severity::Critical,
            area: area(&condition.name),
        }
    }

    fn line(&self) -> String {
        format!("{}: {} ({})", self.node, self.message, self.runbook)
    }
}

/// Every condition, the critical ones first.
fn findings(answers: &Answers, leader: Option<&StatusResponse>) -> Vec<Finding> {
    let nodes = Vec::from_iter(answers.values().flatten());
    let mut all = Vec::new();
    for node in &nodes {
        for condition in &node.conditions {
            let mut finding = Finding::of(&node.node, condition, node.role != "learner");
            let leads = leader.is_some_and(|it| it.node_id == node.node_id);
            if leads && matches!(&*condition.blocks, "writes" | "readiness") {
                finding.area = Area::Writes;
            }
            all.push(finding);
        }
    }
    for member in leader
        .into_iter()
        .flat_map(|it| unanswered_members(it, &nodes))
    {
        let at_voter = member.membership == "voter";
        all.extend(
            member
                .conditions
                .iter()
                .map(|it| Finding::of(&member.node, it, at_voter)),
        );
    }
    for (node, answer) in answers {
        if let Err(reason) = answer {
            let silent = HealthCondition {
                name: "no_answer".into(),
                message: format!("does not answer this client: {reason}"),
                runbook: "docs/runbooks/node-down.md".into(),
                ..Default::default()
            };
            all.push(Finding::of(node, &silent, false));
        }
    }
    all.sort_by_key(|it| !it.is_critical);
    all
}

/// The first check is for a leader.
fn assess(answers: &Answers) -> Vec<Check> {
    let nodes = Vec::from_iter(answers.values().flatten());
    let leader = confirmed_leader(&nodes);
    let all = findings(answers, leader);
    let leader = leader.ok_or_else(|| "no leader with a quorum answers".to_owned());
    let check = |name, area: Option<Area>, summary: Result<String, String>| {
        let findings = Vec::from_iter(all.iter().filter(|it| Some(it.area) == area).cloned());
        let passed = summary.is_ok() && !findings.iter().any(|it| it.is_critical);
        let worst = findings.first().filter(|_| area != Some(Area::Survival));
        let detail = match (summary, worst) {
            (Ok(_), Some(worst)) => worst.line(),
            (Err(_), Some(worst)) if worst.is_critical && leader.is_ok() => worst.line(),
            (Ok(summary) | Err(summary), _) => summary,
        };
        Check {
            name,
            passed,
            detail,
            findings,
        }
    };
    let survival = leader.clone().and_then(|leader| {
        let detail = format!("goal {}: {}", leader.survival_goal, leader.survival_now);
        match (&leader.forecast, &*leader.survival_now) {
            (Some(_), _) => Ok(detail),
            (None, "held") => Ok(format!(
                "{detail} by the count of voters; the leader's release tests no links"
            )),
            (None, _) => Err(detail),
        }
    });
    let backups = match backup_line(&nodes) {
        Some(line) if nodes.iter().all(|it| it.last_backup_ms == 0) => Err(line),
        Some(line) => Ok(line),
        None if nodes.iter().any(|it| it.backups_declined)
            && leader.as_ref().ok().is_none_or(|it| it.backups_declined) =>
        {
            Ok("declined in the configuration (backup.declined)".into())
        }
        // Only a leader reports `backups_missing`.
        None => leader
            .clone()
            .map(|_| "not checked: no repository is configured".into()),
    };
    let services = leader.clone().map(|_| "no fault is known".into());
    vec![
        check("leader", None, leader.clone().map(|it| it.node.clone())),
        check(
            "writes",
            Some(Area::Writes),
            leader.clone().map(|_| "accepted".into()),
        ),
        check("survival", Some(Area::Survival), survival),
        check(
            "replicas",
            Some(Area::Replicas),
            Ok("no difference is known".into()),
        ),
        check("backups", Some(Area::Backups), backups),
        check("services", Some(Area::Services), services),
        check(
            "nodes",
            Some(Area::Nodes),
            Ok(format!("{} report no condition", nodes.len())),
        ),
    ]
}

#[cfg(test)]
mod tests {
    use banyan_wire::v1::Forecast;

    use super::*;

    fn condition(name: &str, blocks: &str) -> Vec<HealthCondition> {
        vec![HealthCondition {
            name: name.into(),
            blocks: blocks.into(),
            ..Default::default()
        }]
    }

    /// The checks that fail, and those that only warn.
    fn results(leader: StatusResponse) -> [String; 2] {
        let leader = StatusResponse {
            role: "leader".into(),
            forecast: Some(Forecast::default()),
            ..leader
        };
        let checks = assess(&[("central-1".to_owned(), Ok(leader))].into());
        [false, true].map(|passed| {
            let checks = checks.iter().filter(|it| it.passed == passed);
            let names = checks.filter(|it| !passed || !it.findings.is_empty());
            Vec::from_iter(names.map(|it| it.name)).join(" ")
        })
    }

    #[test]
    fn each_condition_appears_in_its_own_check() {
        for (name, blocks, expected) in [
            ("certificate_expiring", "nothing", ["", "nodes"]),
            (
                "no_quorum",
                "writes",
                ["leader writes survival backups services", ""],
            ),
            ("disk_low", "writes", ["writes", ""]),
            ("survival_at_risk", "nothing", ["survival", ""]),
            ("survival_unknown", "nothing", ["survival", ""]),
            ("replicas_differ", "nothing", ["replicas", ""]),
            ("backups_missing", "nothing", ["backups", ""]),
            ("backup_stale", "nothing", ["backups", ""]),
            ("cannot_restart", "nothing", ["nodes", ""]),
            ("of_a_later_release", "nothing", ["", "nodes"]),
        ] {
            let leader = StatusResponse {
                conditions: condition(name, blocks),
                ..Default::default()
            };
            assert_eq!(results(leader), expected, "{name}");
        }
    }

    #[test]
    fn only_a_voter_that_the_leader_still_counts_is_doubted() {
        let member = |(node_id, membership): (u64, &str)| MemberStatus {
            node_id,
            node: format!("n{node_id}"),
            membership: membership.into(),
            ..Default::default()
        };
        let members = [(1, "voter"), (2, "voter"), (3, "voter"), (4, "learner")];
        let mut leader = StatusResponse {
            node_id: 1,
            members: members.map(member).into(),
            conditions: condition("member_silent", "nothing"),
            ..Default::default()
        };
        leader.conditions[0].detail = "n3".into();
        let doubted = doubted_voters(&leader, &[&leader]);
        assert_eq!(doubted, ["n2"]);
        withdraw_forecast(&mut leader, &doubted);
        assert_eq!(results(leader), ["survival", "nodes"]);
    }

    #[test]
    fn declined_backups_are_named() {
        let node = StatusResponse {
            backups_declined: true,
            ..Default::default()
        };
        let checks = assess(&[("central-1".to_owned(), Ok(node))].into());
        let backups = checks.iter().find(|it| it.name == "backups").unwrap();
        assert!(backups.passed && backups.detail.starts_with("declined"));
    }

    #[test]
    fn a_member_behind_a_firewall_is_checked_through_the_leader() {
        for (membership, expected) in [("voter", ["nodes", ""]), ("learner", ["", "nodes"])] {
            let member = MemberStatus {
                node_id: 2,
                membership: membership.into(),
                conditions: condition("cannot_restart", "nothing"),
                ..Default::default()
            };
            let leader = StatusResponse {
                members: vec![member],
                ..Default::default()
            };
            assert_eq!(results(leader), expected, "{membership}");
        }
    }
}
