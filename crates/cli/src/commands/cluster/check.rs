//! `banyan cluster check`: an exit code that tells scripts whether the cluster is healthy.

use banyan_operator::cluster::access;
use banyan_wire::v1::StatusResponse;
use serde::Serialize;

use super::status::{backup_line, confirmed_leader};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::global::Global;
use crate::session::{Session, Usual};

/// The conditions that fail the checks `replicas` and `backups`, on any node.
const REPLICAS: &str =
    "replicas_differ diverged member_diverged rolled_back member_rolled_back store_damaged";
const BACKUPS: &str = "backup_stale backup_damaged backup_conflict archive_stalled";

#[derive(Serialize)]
struct Shape {
    healthy: bool,
    checks: Vec<Check>,
}

#[derive(Serialize)]
struct Check {
    name: &'static str,
    passed: bool,
    detail: String,
}

pub(super) async fn run(global: &Global) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let answers = access::status_of_all(&session.client, &session.nodes).await;
    if answers.values().all(Result::is_err) {
        // A single call reports the cause with its error code.
        session.client.status(session.any_node()?).await?;
    }
    let checks = assess(&Vec::from_iter(answers.values().flatten()));
    let exit = match checks.iter().position(|it| !it.passed) {
        None => Exit::Done,
        Some(0) => Exit::Unavailable,
        Some(_) => Exit::Fault,
    };
    let shape = Shape {
        healthy: exit == Exit::Done,
        checks,
    };
    global.output().answer(&shape, || {
        let line = |it: &Check| {
            format!(
                "{:<6} {:<8} {}",
                if it.passed { "ok" } else { "FAILED" },
                it.name,
                it.detail
            )
        };
        Vec::from_iter(shape.checks.iter().map(line)).join("\n")
    });
    Ok(exit)
}

/// The first check is for a leader.
fn assess(nodes: &[&StatusResponse]) -> Vec<Check> {
    let check = |name, result: Result<String, String>| Check {
        name,
        passed: result.is_ok(),
        detail: result.unwrap_or_else(|it| it),
    };
    let none_of = |names: &str, fine: String| {
        let mut found = nodes
            .iter()
            .flat_map(|node| node.conditions.iter().map(move |it| (node, it)));
        match found.find(|(_, it)| names.split(' ').any(|name| name == it.name)) {
            Some((node, it)) => Err(format!("{}: {} ({})", node.node, it.message, it.runbook)),
            None => Ok(fine),
        }
    };
    let leader =
        confirmed_leader(nodes).ok_or_else(|| "no leader with a quorum answers".to_owned());
    let writes = leader.clone().and_then(|leader| {
        let blocker = leader
            .conditions
            .iter()
            .find(|it| matches!(&*it.blocks, "writes" | "readiness"));
        blocker.map_or(Ok("accepted".into()), |it| {
            Err(format!("{} ({})", it.message, it.runbook))
        })
    });
    let survival = leader.clone().and_then(|leader| {
        let detail = format!("goal {}: {}", leader.survival_goal, leader.survival_now);
        if leader.survival_now == "held" {
            Ok(detail)
        } else {
            Err(detail)
        }
    });
    let backups = match backup_line(nodes) {
        Some(line) if nodes.iter().all(|it| it.last_backup_ms == 0) => Err(line),
        line => Ok(line.unwrap_or_else(|| "not checked: no repository is configured".into())),
    };
    vec![
        check("leader", leader.map(|it| it.node.clone())),
        check("writes", writes),
        check("survival", survival),
        check(
            "replicas",
            none_of(REPLICAS, "no difference is known".into()),
        ),
        check("backups", none_of(BACKUPS, String::new()).and(backups)),
    ]
}

#[cfg(test)]
mod tests {
    use banyan_wire::v1::HealthCondition;

    use super::*;

    #[test]
    fn each_problem_fails_its_own_check() {
        let failed = |survival: &str, name: &str, blocks: &str| {
            let leader = StatusResponse {
                role: "leader".into(),
                survival_now: survival.into(),
                conditions: vec![HealthCondition {
                    name: name.into(),
                    blocks: blocks.into(),
                    ..Default::default()
                }],
                ..Default::default()
            };
            let checks = assess(&[&leader]).into_iter().filter(|it| !it.passed);
            Vec::from_iter(checks.map(|it| it.name)).join(" ")
        };
        assert_eq!(failed("held", "certificate_expiring", "nothing"), "");
        assert_eq!(
            failed("held", "no_quorum", "writes"),
            "leader writes survival"
        );
        assert_eq!(failed("held", "disk_low", "writes"), "writes");
        assert_eq!(
            failed("not held", "survival_at_risk", "nothing"),
            "survival"
        );
        assert_eq!(failed("held", "replicas_differ", "nothing"), "replicas");
        assert_eq!(failed("held", "backup_stale", "nothing"), "backups");
    }
}
