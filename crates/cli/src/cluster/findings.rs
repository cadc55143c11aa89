//! The conditions of all members as one list, and as lines in which equal ones are merged.

use banyan_wire::conditions::{Area, area, severity_of};
use banyan_wire::forecast::word;
use banyan_wire::v1::{HealthCondition, Severity};
use schemars::JsonSchema;
use serde::Serialize;

use super::observe::Observation;

/// The condition of a node that did not answer this client.
pub(super) const NO_ANSWER: &str = "no_answer";
/// Refers to the causes, which are printed first.
pub(super) const SEE_CAUSE: &str = "see the cause above";
const NAMES_LISTED_MAX: usize = 5;

#[derive(Clone, Serialize, JsonSchema)]
pub(super) struct Finding {
    pub(super) node: String,
    pub(super) condition: String,
    severity: String,
    message: String,
    pub(super) runbook: String,
    #[serde(skip)]
    pub(super) detail: String,
    #[serde(skip)]
    pub(super) subjects: Vec<String>,
    #[serde(skip)]
    blocks: String,
    #[serde(skip)]
    pub(super) is_critical: bool,
    #[serde(skip)]
    pub(super) area: Area,
    /// Whether a printed cause accounts for it.
    #[serde(skip)]
    pub(super) is_folded: bool,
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
            detail: condition.detail.clone(),
            subjects: condition.subjects.clone(),
            blocks: condition.blocks.clone(),
            is_critical: severity == Severity::Critical,
            area: area(&condition.name),
            is_folded: false,
        }
    }

    pub(super) fn line(&self) -> String {
        format!("{}: {} ({})", self.node, self.message, self.runbook)
    }

    /// The message without its detail, which the cause gives.
    fn summary(&self) -> String {
        let summary = self.message.strip_suffix(&format!(": {}", self.detail));
        let summary = summary.unwrap_or(&self.message);
        match self.subjects.is_empty() {
            true => summary.to_owned(),
            false => format!("{summary} ({})", self.subjects.join(", ")),
        }
    }
}

/// Every condition, the critical ones first. `all_members` adds what the leader has heard from the
/// members that did not answer.
pub(super) fn findings(seen: &Observation, all_members: bool) -> Vec<Finding> {
    let (mut all, leader) = (Vec::new(), seen.leader());
    for node in seen.nodes() {
        for condition in &node.conditions {
            let mut finding = Finding::of(&node.node, condition, node.role != "learner");
            let leads = leader.is_some_and(|it| it.node_id == node.node_id);
            if leads && matches!(&*condition.blocks, "writes" | "readiness") {
                finding.area = Area::Writes;
            }
            all.push(finding);
        }
    }
    for member in seen.unanswered_members().iter().filter(|_| all_members) {
        let (conditions, at_voter) = (member.conditions.iter(), member.membership == "voter");
        all.extend(conditions.map(|it| Finding::of(&member.node, it, at_voter)));
    }
    for (node, answer) in &seen.answers {
        if let Err(reason) = answer {
            let silent = HealthCondition {
                name: NO_ANSWER.into(),
                message: format!("does not answer this client: {reason}"),
                runbook: "docs/runbooks/node-down.md".into(),
                detail: reason.clone(),
                ..Default::default()
            };
            all.push(Finding::of(node, &silent, false));
        }
    }
    all.sort_by_key(|it| !it.is_critical);
    all
}

/// One line for each distinct message. Of the folded findings, only the critical ones are named.
/// Those of the survival goal are left to the forecast.
pub(super) fn lines(findings: &[Finding]) -> Vec<String> {
    let listed = findings.iter().filter(|it| it.area != Area::Survival);
    let (folded, open): (Vec<_>, Vec<_>) = listed.partition(|it| it.is_folded);
    let critical = folded.into_iter().filter(|it| it.is_critical);
    let mut summaries = Vec::from_iter(critical.map(Finding::summary));
    summaries.sort();
    summaries.dedup();
    let summary = (!summaries.is_empty()).then(|| format!("{}; {SEE_CAUSE}", summaries.join("; ")));
    summary.into_iter().chain(merged(open)).collect()
}

/// One line for each distinct message, with all the nodes that report it.
pub(super) fn merged<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> Vec<String> {
    let mut groups = Vec::<(&Finding, Vec<&str>)>::new();
    for finding in findings {
        match groups.iter_mut().find(|it| it.0.message == finding.message) {
            Some((_, nodes)) => nodes.push(&finding.node),
            None => groups.push((finding, vec![&finding.node])),
        }
    }
    let line = |(first, nodes): (&Finding, Vec<&str>)| {
        let effect = match first.blocks.as_str() {
            "readiness" => "not ready: ",
            "writes" => "refuses writes: ",
            _ => "",
        };
        let (message, runbook) = (&first.message, &first.runbook);
        format!("{}: {effect}{message} ({runbook})", names(&nodes))
    };
    groups.into_iter().map(line).collect()
}

/// Lists names. One fault can affect dozens of provinces, so the list is bounded.
pub(super) fn names(all: &[impl AsRef<str>]) -> String {
    let listed = all.iter().take(NAMES_LISTED_MAX).map(AsRef::as_ref);
    let listed = Vec::from_iter(listed).join(", ");
    match all.len().saturating_sub(NAMES_LISTED_MAX) {
        0 => listed,
        more => format!("{listed} and {more} more"),
    }
}
