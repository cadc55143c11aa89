//! `banyan cluster check`: an exit code that tells scripts whether the cluster is healthy.
//!
//! Every condition of every member appears. The table of conditions gives its line and severity.

use std::time::Duration;

use banyan_wire::conditions::Area;
use banyan_wire::forecast::forecast_json;
use schemars::JsonSchema;
use serde::Serialize;

use super::causes::fold;
use super::findings::{Finding, SEE_CAUSE, findings, lines};
use super::leader::unanswered;
use super::observe::{Observation, observe};
use super::outlook::Outlook;
use super::status::backup_line;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};

/// The longest wait for the first probes after a start.
pub(super) const EVIDENCE_WAIT: Duration = Duration::from_secs(10);

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    pub(super) healthy: bool,
    checks: Vec<Check>,
    /// As in `cluster status`.
    #[serde(skip_serializing_if = "Option::is_none")]
    forecast: Option<serde_json::Value>,
    #[serde(skip)]
    causes: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct Check {
    name: &'static str,
    passed: bool,
    detail: String,
    findings: Vec<Finding>,
    /// What the text shows, with the findings folded.
    #[serde(skip)]
    lines: Vec<String>,
}

pub(super) async fn run(global: &Global) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let within = global.deadline().min(EVIDENCE_WAIT);
    let seen = observe(&session.client, &session.nodes, within).await;
    if seen.nodes().is_empty() {
        unanswered(&session, &session.nodes).await?;
    }
    let shape = Shape::of(&seen);
    global.output().answer(&shape, || shape.words());
    Ok(match shape.checks.iter().position(|it| !it.passed) {
        None => Exit::Done,
        Some(0) => Exit::Unavailable,
        Some(_) => Exit::Fault,
    })
}

impl Shape {
    pub(super) fn of(seen: &Observation) -> Self {
        let mut all = findings(seen, true);
        let causes = fold(seen, &mut all);
        let checks = assess(seen, &all);
        let forecast = seen.leader().and_then(|it| it.forecast.as_ref());
        Self {
            healthy: checks.iter().all(|it| it.passed),
            checks,
            forecast: forecast.map(forecast_json),
            causes,
        }
    }

    pub(super) fn words(&self) -> String {
        let mut text = Vec::from_iter(self.causes.iter().map(|it| format!("cause  {it}")));
        for check in &self.checks {
            let result = match (check.passed, check.findings.is_empty()) {
                (false, _) => "FAILED",
                (true, false) => "warn",
                (true, true) => "ok",
            };
            let first = check.lines.first().map_or(SEE_CAUSE, String::as_str);
            text.push(format!("{result:<6} {:<8} {first}", check.name));
            let more = check.lines.iter().skip(1);
            text.extend(more.map(|it| format!("{:15} {it}", "")));
        }
        text.join("\n")
    }
}

/// The first check is for a leader.
fn assess(seen: &Observation, all: &[Finding]) -> Vec<Check> {
    let (nodes, leader) = (seen.nodes(), seen.leader());
    let leader = leader.ok_or_else(|| "no leader with a quorum answers".to_owned());
    let check = |name, area: Option<Area>, summary: Result<String, String>| {
        let findings = Vec::from_iter(all.iter().filter(|it| Some(it.area) == area).cloned());
        let passed = summary.is_ok() && !findings.iter().any(|it| it.is_critical);
        let worst = findings.first().filter(|_| area != Some(Area::Survival));
        let mut lines = lines(&findings);
        let detail = match (summary, worst) {
            (Ok(_), Some(worst)) => worst.line(),
            (Err(_), Some(worst)) if worst.is_critical && leader.is_ok() => worst.line(),
            (Ok(summary) | Err(summary), _) => {
                lines.insert(0, summary.clone());
                summary
            }
        };
        if let (Some(Area::Survival), Ok(leader)) = (area, &leader)
            && leader.forecast.is_some()
        {
            let outlook = Outlook::of(leader);
            lines = vec![format!(
                "goal {}: {}",
                leader.survival_goal, outlook.verdict
            )];
            lines.extend(outlook.risks);
        }
        Check {
            name,
            passed,
            detail,
            findings,
            lines,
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
    use banyan_wire::v1::{Forecast, HealthCondition, MemberStatus, StatusResponse};

    use super::*;

    fn condition(name: &str, blocks: &str) -> Vec<HealthCondition> {
        vec![HealthCondition {
            name: name.into(),
            blocks: blocks.into(),
            ..Default::default()
        }]
    }

    fn checks(node: StatusResponse) -> Vec<Check> {
        let seen = Observation {
            answers: [("central-1".to_owned(), Ok(node))].into(),
            ..Default::default()
        };
        assess(&seen, &findings(&seen, true))
    }

    /// The checks that fail, and those that only warn.
    fn results(leader: StatusResponse) -> [String; 2] {
        let leader = StatusResponse {
            role: "leader".into(),
            forecast: Some(Forecast::default()),
            ..leader
        };
        let checks = checks(leader);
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
    fn declined_backups_are_named() {
        let node = StatusResponse {
            backups_declined: true,
            ..Default::default()
        };
        let checks = checks(node);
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
