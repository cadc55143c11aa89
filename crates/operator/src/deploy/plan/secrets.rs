//! Finds the secrets that a host has but should not have.

use std::path::Path;

use banyan_topology::Node;

use super::super::directory::BACKUP_KEY;
use super::super::hosts::Installed;
use super::super::settings::{PROVINCES_KEY, digest, is_province};
use super::{Site, Step};
use crate::host::CONFIG_DIR;

impl Site<'_> {
    /// Deletes or reports them. Only a secret that another node has too is deleted.
    pub(super) fn plan_secrets(&self, step: &mut Step) {
        let is_provincial = self.neighbours().all(|it| is_province(self.topology(), it));
        let voters_keys = self.voters_backup_keys();
        let reads_backups =
            |keys: &[String]| is_provincial && keys.iter().any(|it| voters_keys.contains(it));
        if reads_backups(&self.backup_keys(self.node)) {
            step.warnings.push(format!(
                "it has the voters' backup key, which decrypts every backup; set {BACKUP_KEY} = \"{PROVINCES_KEY}\" in [deploy.nodes.{}], and keep the voters' key out of that file",
                self.node.name()
            ));
        }
        for (path, installed) in self.host.files.iter().filter(|it| !self.is_needed(it.0)) {
            let is_secret = path.starts_with("secrets/");
            if is_secret && self.is_kept_elsewhere(path, installed) {
                step.deleted.push(path.clone());
            } else if reads_backups(&installed.keys) {
                step.warnings.push(format!(
                    "its {path} has the voters' backup key; delete that"
                ));
            } else if is_secret && self.files.values().any(|it| it.contains_key(path)) {
                step.warnings
                    .push(format!("it does not need its own {path}; delete that"));
            } else if is_secret && is_provincial {
                step.warnings.push(format!(
                    "no setting names its {path}; if that is unused, move it off the host"
                ));
            }
        }
    }

    /// The nodes of this host, including this one.
    fn neighbours(&self) -> impl Iterator<Item = &Node> {
        let nodes = self.topology().nodes().iter();
        nodes.filter(move |it| it.host() == self.node.host())
    }

    fn is_needed(&self, path: &str) -> bool {
        self.neighbours()
            .flat_map(|it| self.survey.settings.config(it).paths())
            .any(|it| is_same_file(it.1, path))
    }

    /// Backup keys are compared one by one, because the voters' file gains the provinces' key.
    fn is_kept_elsewhere(&self, path: &str, installed: &Installed) -> bool {
        self.topology().nodes().iter().any(|node| {
            let Some(copy) = self.files[node.name()].get(path) else {
                return false;
            };
            digest(&copy.bytes) == installed.digest
                || self.survey.settings.config(node).text(BACKUP_KEY) == Some(path)
                    && !installed.keys.is_empty()
                    && installed.keys.iter().all(|it| copy.keys().contains(it))
        })
    }

    /// The digests of the keys that encrypt backups. A file's later keys may be the provinces'.
    fn voters_backup_keys(&self) -> Vec<String> {
        self.topology()
            .voters()
            .filter_map(|it| self.backup_keys(it).into_iter().next())
            .collect()
    }

    /// The digests of the backup keys that a node will have, as far as they can be seen.
    fn backup_keys(&self, node: &Node) -> Vec<String> {
        let Some(path) = self.survey.settings.config(node).text(BACKUP_KEY) else {
            return Vec::new();
        };
        if let Some(wanted) = self.files[node.name()].get(path) {
            return wanted.keys();
        }
        let host = self.survey.hosts[node.name()].as_ref().ok();
        host.and_then(|host| host.files.iter().find(|it| is_same_file(path, it.0)))
            .map_or_else(Vec::new, |it| it.1.keys.clone())
    }
}

/// Whether a setting's relative or absolute path names this file of the configuration directory.
fn is_same_file(setting: &str, file: &str) -> bool {
    let directory = Path::new(CONFIG_DIR);
    directory.join(setting) == directory.join(file)
}
