//! The nodes that `--only` and `--skip` leave out.

use banyan_topology::{Node, Topology};

use super::settings::TOPOLOGY;
use super::{DeployError, Scope};

impl Scope {
    pub(super) fn selects(&self, node: &Node) -> bool {
        let is_in = |names: &[String]| names.iter().any(|it| it == node.name());
        !is_in(&self.skip) && (self.only.is_empty() || is_in(&self.only))
    }

    /// The voters' hosts have the record of rollouts, so only `--skip` keeps a run away from them.
    pub(super) fn contacts(&self, node: &Node) -> bool {
        self.selects(node) || node.is_voter() && self.skip.iter().all(|it| it != node.name())
    }

    pub(super) fn check(&self, topology: &Topology) -> Result<(), DeployError> {
        let mut names = self.only.iter().chain(&self.skip);
        if let Some(name) = names.find(|it| topology.node(it).is_none()) {
            return Err(DeployError::Invalid(format!(
                "{TOPOLOGY} has no node {name}"
            )));
        }
        let nodes = topology.nodes().iter();
        let (selected, others): (Vec<_>, Vec<_>) = nodes.partition(|it| self.selects(it));
        if selected.is_empty() {
            return Err(DeployError::Invalid("every node is left out".into()));
        }
        // Any two majorities share a voter, so each rollout sees the one before it.
        let skipped = topology.voters().filter(|it| !self.contacts(it)).count();
        if skipped > 0 && 2 * skipped >= topology.voters().count() {
            let text =
                "most voters' hosts must record the rollout; skip fewer voters, or use --only";
            return Err(DeployError::Invalid(text.into()));
        }
        for node in selected {
            if let Some(other) = others.iter().find(|it| it.host() == node.host()) {
                return Err(DeployError::Invalid(format!(
                    "{} and {} share the files of one host; select both or neither",
                    node.name(),
                    other.name()
                )));
            }
        }
        Ok(())
    }
}
