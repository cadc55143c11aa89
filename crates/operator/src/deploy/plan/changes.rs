//! What a node's change puts at risk, and whether it may be tried at all.

use banyan_topology::Node;

use super::super::directory::{BACKUP_KEY, IMAGE_KEY, Kind};
use super::super::failures::Offer;
use super::super::history::Entry;
use super::super::hosts::Host;
use super::super::settings::{TOPOLOGY, level_max};
use super::trust::{lacking, trusts_another_ca};
use super::{DeployError, Files, Site, Step, Survey};

/// A change is staged in a copy of the configuration directory, which needs this much more.
const CONFIG_FREE_MIN: u64 = 1 << 20;

impl Survey<'_> {
    /// Refuses a directory that is behind a voter. A province that is ahead is only skipped, so
    /// that a compromised one blocks nothing.
    pub(super) fn check_not_outdated(&self, files: &Files) -> Result<(), DeployError> {
        for node in self.settings.topology.voters() {
            let host = self.hosts[node.name()].as_ref().ok();
            if let Some(what) = host.and_then(|it| self.unseen(node, it, files)) {
                let node = node.name().to_owned();
                return Err(DeployError::Outdated { node, what });
            }
        }
        Ok(())
    }

    /// What a host has that this directory would undo.
    fn unseen(&self, node: &Node, host: &Host, files: &Files) -> Option<String> {
        // What another cluster left on a host says nothing about this directory.
        if trusts_another_ca(node, host, files) {
            return None;
        }
        let is_seen = |last: &Entry| self.record.is_some_and(|it| it.rollouts.contains(&last.id));
        match Entry::parse(&host.last_rollout).filter(|it| !is_seen(it)) {
            Some(last) => Some(last.unseen()),
            None => lacking(node, host, files)
                .map(|(path, entry)| format!("{entry}, which {path} here lacks")),
        }
    }
}

impl Site<'_> {
    /// Refuses a host that cannot take a change from this directory.
    pub(super) fn check_changeable(&self) -> Result<(), String> {
        let host = self.host;
        if let Some(what) = self.survey.unseen(self.node, host, self.files) {
            return Err(format!(
                "it has {what}; see docs/operate/deployment.md#the-record-of-rollouts"
            ));
        }
        if host.is_read_only {
            return Err("its /etc/banyan is read-only".into());
        }
        if host
            .config_free_bytes
            .is_some_and(|it| it < CONFIG_FREE_MIN)
        {
            return Err("the file system of its /etc/banyan is full".into());
        }
        Ok(())
    }

    /// A rollback comes too late for what a voter has encrypted under a key that the others lack.
    pub(super) fn check_new_keys(&self, step: &Step) -> Result<(), String> {
        let file = |node: &Node, key| {
            let path = self.survey.settings.config(node).text(key)?;
            Some((path, self.files[node.name()].get(path)?.keys()))
        };
        for key in [IMAGE_KEY, BACKUP_KEY] {
            let Some((path, keys)) = file(self.node, key).filter(|_| self.node.is_voter()) else {
                continue;
            };
            let mut changed = step.files.iter().chain(&step.settings);
            let is_changed = changed.any(|it| it == path || it == key);
            let Some(first) = keys.first().filter(|_| is_changed) else {
                continue;
            };
            let lacks = |it: &&Node| file(it, key).is_some_and(|it| !it.1.contains(first));
            if let Some(other) = self.topology().voters().find(lacks) {
                return Err(format!(
                    "the first key of its {key} is not in the file of {}; give every voter that key",
                    other.name()
                ));
            }
        }
        Ok(())
    }

    /// Notes how the step's outcome is to be judged and undone.
    pub(super) fn plan_watch(&self, step: &mut Step) {
        let (host, members) = (self.host, self.survey.members);
        let files = &self.files[self.node.name()];
        let is_reversible = |path: &String| {
            path != TOPOLOGY && matches!(files[path].kind, Kind::Replace | Kind::Keys)
        };
        // A new list may revoke the certificates that the other nodes still use, so all of them
        // must get their new ones at once.
        step.is_reloaded = !step.is_stale
            && host.is_running
            && members.of(self.node).is_some()
            && step.files.iter().any(is_reversible)
            && !step.files.iter().any(|it| it.ends_with("/crl.pem"));
        step.is_resumed = host.is_restarted;

        let is_store = |key: &str| key.starts_with("backup.") || key.starts_with("images.");
        let mut named = self.survey.settings.config(self.node).files();
        step.changes_stores = step.settings.iter().any(|it| is_store(it))
            || named.any(|(key, path)| is_store(&key) && step.files.iter().any(|it| it == path));

        let kept = host.kept_package.as_ref();
        let kept = kept.filter(|_| host.is_old_program || host.is_unconfirmed);
        let running = host.package.as_ref();
        let running = running.filter(|_| host.is_running && !host.is_old_program);
        step.has_new_program = step.package.is_some() || host.is_old_program || kept.is_some();
        step.keeps_package = step.package.is_some() && kept.is_none() && running.is_some();
        let fallback = kept.or(running.filter(|_| step.keeps_package));
        let reads_data = |it: &&String| members.level.is_none_or(|level| level_max(it) >= level);
        step.fallback = fallback.filter(reads_data).cloned();
    }

    /// Holds back a change that has made a node unhealthy.
    pub(super) fn check_not_failed(&self, step: &Step) -> Result<(), String> {
        let offer = Offer {
            settings: self.survey.settings,
            package: self.survey.package,
            files: self.files,
        };
        let mut failures = self.survey.record.iter().flat_map(|it| &it.failures);
        let objection = failures.find_map(|it| it.objection(offer, self.node, step));
        objection.filter(|_| !self.scope.retry).map_or(Ok(()), Err)
    }
}
