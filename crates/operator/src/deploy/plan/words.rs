//! A plan or its result as text.

use super::{Action, Outcome, Plan, Step};

/// More files than this are only counted.
const NAMED_MAX: usize = 4;

impl Plan {
    /// One line for each change, problem and warning, and a summary.
    pub fn words(&self) -> String {
        let verb = if self.dry_run || self.is_untouched() {
            "Would create"
        } else {
            "Created"
        };
        let mut lines = Vec::from_iter(self.created.iter().map(|it| format!("{verb} {it}.")));
        let width = self.nodes.iter().map(|it| it.node.len()).max().unwrap_or(0);
        let mut add = |node: &str, label: &str, text: &str| {
            lines.push(
                format!("{node:width$}  {label:8} {text}")
                    .trim_end()
                    .to_owned(),
            );
        };
        let label = |outcome| match outcome {
            Outcome::Pending if self.dry_run => "would",
            Outcome::Pending => "not done",
            Outcome::Done => "done",
            Outcome::Skipped => "skipped",
            Outcome::Failed => "FAILED",
            Outcome::Unchanged | Outcome::LeftOut => "problem",
        };
        for step in &self.nodes {
            let changes = step.changes();
            if !changes.is_empty() {
                add(&step.node, label(step.outcome), &changes);
            }
            let kind = if changes.is_empty() {
                label(step.outcome)
            } else {
                "problem"
            };
            step.problems
                .iter()
                .for_each(|it| add(&step.node, kind, it));
            step.warnings
                .iter()
                .for_each(|it| add(&step.node, "warning", it));
        }
        for old in &self.unlisted {
            let (node, id) = (&old.node, old.id);
            match old.outcome {
                Outcome::Unchanged => add(
                    node,
                    "warning",
                    &format!("member {id} is not in the topology; --remove {node} removes it"),
                ),
                outcome => add(
                    node,
                    label(outcome),
                    &format!("remove member {id} permanently"),
                ),
            }
            old.problems.iter().for_each(|it| add(node, "problem", it));
        }
        lines.extend(self.warnings.iter().map(|it| format!("warning: {it}")));
        lines.push(self.summary());
        lines.join("\n")
    }

    fn is_untouched(&self) -> bool {
        self.blocked.is_some()
            && self
                .nodes
                .iter()
                .all(|it| !matches!(it.outcome, Outcome::Done | Outcome::Failed))
            && self.forms_cluster
    }

    fn summary(&self) -> String {
        let sound = || self.nodes.iter().filter(|it| it.problems.is_empty());
        let count = |outcome| sound().filter(|it| it.outcome == outcome).count();
        let (changed, verb) = match self.dry_run {
            true => (count(Outcome::Pending), "to change"),
            false => (count(Outcome::Done), "changed"),
        };
        let left_out = count(Outcome::LeftOut);
        let left = self.nodes.len() - changed - count(Outcome::Unchanged) - left_out;
        let mut text = format!(
            "Nodes: {changed} {verb}, {} unchanged, {left} left for a later run.",
            count(Outcome::Unchanged)
        );
        if left_out > 0 {
            text += &format!(" Left out: {left_out}.");
        }
        if let Some(generation) = self.generation {
            text += &format!(" This was rollout {generation}.");
        }
        if let Some(reason) = &self.blocked {
            text += &format!("\nStopped: {reason}.");
        } else if self.dry_run && self.forms_cluster {
            text += " A new cluster would be formed.";
        }
        if self.dry_run {
            text += "\nNothing was done.";
        } else if self.blocked.is_none() && !self.created.is_empty() {
            text += "\nBack up this directory: it has the keys of the cluster and its backups.";
        }
        text
    }
}

impl Step {
    pub(crate) fn changes(&self) -> String {
        let mut parts = Vec::from_iter(self.package.iter().map(|it| format!("install {it}")));
        let is_config =
            |it: &&String| !self.settings.is_empty() && **it == format!("{}.toml", self.node);
        let files = Vec::from_iter(
            self.files
                .iter()
                .filter(|it| !is_config(it))
                .map(String::as_str),
        );
        parts.extend(
            (!self.settings.is_empty()).then(|| format!("change {}", self.settings.join(", "))),
        );
        parts.extend(match files.len() {
            0 => None,
            1..=NAMED_MAX => Some(format!("copy {}", files.join(", "))),
            count => Some(format!("copy {count} files")),
        });
        parts.extend(self.deleted.iter().map(|it| format!("delete {it}")));
        parts.extend(
            self.actions
                .iter()
                .map(|it| match it {
                    Action::FirstStart => "start for the first time",
                    Action::Start => "start",
                    Action::Restart => "restart",
                    Action::Enable => "enable at boot",
                    Action::AddMember => "add as a member",
                    Action::UpdateMember => "update its membership",
                    Action::Promote => "promote to voter",
                })
                .map(str::to_owned),
        );
        parts.join("; ")
    }
}
