//! The conditions that a node can report, made from the table in `banyan_wire`.

use banyan_consensus::Role;
use banyan_wire::conditions::severity;
use banyan_wire::v1;

/// What a node cannot do while a condition holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Blocks {
    /// The condition is a warning.
    Nothing,
    /// Accepting writes as the leader.
    Writes,
    /// Serving linearizable reads.
    Consistency,
    /// The node should get no traffic.
    Readiness,
}

impl Blocks {
    /// The name in status responses and metric labels.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Nothing => "nothing",
            Self::Writes => "writes",
            Self::Consistency => "consistency",
            Self::Readiness => "readiness",
        }
    }
}

/// One kind of problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Check {
    /// The stable name.
    pub name: &'static str,
    /// Its effect.
    pub blocks: Blocks,
    /// A description that is safe to show without authentication.
    pub summary: &'static str,
    /// The page that says what to do.
    pub runbook: &'static str,
}

macro_rules! checks {
    ($($check:ident $name:literal $blocks:ident $weight:ident $area:ident $page:literal $summary:literal;)+) => {
        impl Check {
            $(#[doc = $summary] pub const $check: Self = Self {
                name: $name,
                blocks: Blocks::$blocks,
                summary: $summary,
                runbook: concat!("docs/", $page),
            };)+

            /// Every check.
            pub const ALL: &[Self] = &[$(Self::$check),+];
        }
    };
}

banyan_wire::health_conditions!(checks);

/// A check that currently fails.
#[derive(Clone, Debug)]
pub struct Condition {
    /// The check.
    pub check: Check,
    /// Names and figures for operators; may be empty.
    pub detail: String,
    /// The two ends of a link, an image store's site, a job or a service; may be empty.
    pub subjects: Vec<String>,
}

impl From<Condition> for v1::HealthCondition {
    fn from(condition: Condition) -> Self {
        let (check, detail) = (condition.check, condition.detail);
        let separator = if detail.is_empty() { "" } else { ": " };
        Self {
            name: check.name.to_owned(),
            blocks: check.blocks.name().to_owned(),
            message: format!("{}{separator}{detail}", check.summary),
            runbook: check.runbook.to_owned(),
            detail,
            severity: severity(check.name, true).into(),
            subjects: condition.subjects,
        }
    }
}

/// A node's health at one moment.
#[derive(Clone, Debug)]
pub struct Health {
    /// The node's role.
    pub role: Role,
    /// Empty if the node is healthy.
    pub conditions: Vec<Condition>,
}

impl Health {
    /// The summary of the first condition with this effect.
    #[must_use]
    pub fn blocker(&self, blocks: Blocks) -> Option<&'static str> {
        let found = self.conditions.iter().find(|it| it.check.blocks == blocks);
        found.map(|condition| condition.check.summary)
    }

    /// Whether this check fails.
    #[must_use]
    pub fn has(&self, check: Check) -> bool {
        self.conditions.iter().any(|it| it.check == check)
    }

    /// The severity of a check on this node.
    pub(crate) fn severity(&self, check: Check) -> v1::Severity {
        severity(check.name, self.role != Role::Learner)
    }

    /// The conditions as they are sent to clients and voters.
    pub(crate) fn reported(&self) -> Vec<v1::HealthCondition> {
        let report = |it: &Condition| v1::HealthCondition {
            severity: self.severity(it.check).into(),
            ..it.clone().into()
        };
        self.conditions.iter().map(report).collect()
    }

    pub(super) fn add(&mut self, check: Check, detail: impl Into<String>) {
        self.add_about(check, &[], detail.into());
    }

    pub(super) fn add_about(&mut self, check: Check, subjects: &[&str], detail: String) {
        let subjects = subjects.iter().map(|it| (*it).to_owned()).collect();
        self.conditions.push(Condition {
            check,
            detail,
            subjects,
        });
    }
}
