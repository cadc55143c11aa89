//! The hosts' record of rollouts, which keeps an older copy of the directory from undoing one.
//!
//! A rollout is recorded on the voters' hosts before anything changes, and on any other host before
//! that one changes. A host accepts it only if its last rollout is still the one that the plan saw.

use std::collections::BTreeMap;

use banyan_topology::Node;
use nix::unistd::{User, getuid};
use serde::{Deserialize, Serialize};

use super::directory::Record;
use super::error::DeployError;
use super::hosts::{Hosts, LIMIT};
use super::plan::{Outcome, Plan};
use crate::cluster::files::new_key;
use crate::host::{HostError, Presence, ask_host};

/// One line of a host's `rollouts` file.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Entry {
    pub(super) generation: u64,
    /// Random, because two copies of a directory can reach the same generation.
    pub(super) id: String,
    time: String,
    /// The account and the workstation.
    by: String,
    /// What was planned for each node.
    changes: BTreeMap<String, String>,
}

impl Entry {
    /// The rollout that carries out this plan, unless the plan changes nothing.
    pub(super) fn of(plan: &Plan, record: &Record) -> Option<Self> {
        let steps = plan
            .nodes
            .iter()
            .filter(|it| it.outcome == Outcome::Pending);
        let removed = plan.unlisted.iter();
        let removed = removed.filter(|it| it.outcome == Outcome::Pending);
        let changes = BTreeMap::from_iter(
            steps
                .map(|it| (it.node.clone(), it.changes()))
                .chain(removed.map(|it| (format!("{} ({})", it.node, it.id), "remove".into()))),
        );
        let now = banyan_client::new_key().made().get();
        (!changes.is_empty()).then(|| Self {
            generation: record.generation.saturating_add(1),
            id: new_key().chars().take(16).collect(),
            time: banyan_wire::json::timestamp(now).unwrap_or_default(),
            by: account(),
            changes,
        })
    }

    /// A damaged line counts as none, so that the next rollout can repair the file.
    pub(super) fn parse(line: &str) -> Option<Self> {
        serde_json::from_str(line).ok()
    }

    /// Appends this to the record of a node's host. A voter also gets the `source` of the
    /// directory. Returns the rollout that came in between, if one did.
    pub(super) async fn record(
        &self,
        node: &Node,
        hosts: &Hosts,
        source: &str,
    ) -> Result<Option<Self>, HostError> {
        let line = serde_json::to_string(self).map_err(|it| HostError::Failed(it.to_string()))?;
        let seen = hosts[node.name()].as_ref();
        let seen = seen.map_or("", |it| it.last_rollout.as_str());
        let source = if node.is_voter() { source } else { "" };
        let call = ["record", seen, &line, source];
        let last = ask_host(node.host(), Presence::Seen, &call, None, LIMIT).await?;
        Ok((last.trim_end() != line).then(|| Self::parse(&last).unwrap_or_default()))
    }

    /// Records this on the voters' hosts, in the order of their IDs. Of two rollouts that begin at
    /// once, the second therefore stops at the first host.
    pub(super) async fn claim(
        &self,
        voters: impl Iterator<Item = &Node>,
        hosts: &Hosts,
        source: &str,
    ) -> Result<Vec<String>, DeployError> {
        let mut voters = Vec::from_iter(voters.filter(|it| hosts[it.name()].is_ok()));
        voters.sort_by_key(|it| it.id());
        let mut warnings = Vec::new();
        for node in voters {
            match self.record(node, hosts, source).await {
                Ok(None) => {}
                Ok(Some(other)) => {
                    let (node, what) = (node.name().to_owned(), other.unseen());
                    return Err(DeployError::Outdated { node, what });
                }
                Err(error) => warnings.push(format!(
                    "{} did not record this rollout: {error}",
                    node.name()
                )),
            }
        }
        Ok(warnings)
    }

    /// Names this as a rollout of another copy of the directory.
    pub(super) fn unseen(&self) -> String {
        let (generation, by, time) = (self.generation, &self.by, &self.time);
        format!("rollout {generation} by {by} at {time}, which this directory has not seen")
    }
}

fn account() -> String {
    let user = User::from_uid(getuid()).ok().flatten();
    let user = user.map_or_else(|| getuid().to_string(), |it| it.name);
    // The name only informs, so a workstation without one may still deploy.
    let machine = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    format!("{user}@{}", machine.trim())
}
