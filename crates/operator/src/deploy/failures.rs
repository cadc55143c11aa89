//! Changes that made a node unhealthy. Later runs give them to no node until told to retry.

use std::collections::BTreeMap;

use banyan_topology::Node;
use serde::{Deserialize, Serialize};

use super::directory::{Files, Kind};
use super::plan::Step;
use super::settings::{Package, Settings, digest};

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Failure {
    node: String,
    generation: u64,
    change: Change,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Change {
    /// The digest of its `banyand`.
    Package(String),
    /// The digest of each new value and file. Any of them may be the cause.
    Configuration {
        settings: BTreeMap<String, String>,
        files: BTreeMap<String, String>,
    },
}

/// What the directory would give the nodes.
#[derive(Clone, Copy)]
pub(super) struct Offer<'a> {
    pub(super) settings: &'a Settings,
    pub(super) package: Option<&'a Package>,
    pub(super) files: &'a Files,
}

impl Offer<'_> {
    fn setting(&self, node: &Node, key: &str) -> String {
        let values = self.settings.config(node).values();
        let value = values.get(key).map(|it| it.to_string());
        digest(value.unwrap_or_default().as_bytes())
    }

    /// `None` for a file that is never rolled back.
    fn file(&self, node: &Node, path: &str) -> Option<String> {
        let file = self.files[node.name()].get(path)?;
        matches!(file.kind, Kind::Replace | Kind::Keys).then(|| digest(&file.bytes))
    }

    /// What to remember if this step makes its node unhealthy.
    pub(super) fn failures(&self, node: &Node, step: &Step, generation: u64) -> Vec<Failure> {
        let settings = step.settings.iter();
        let settings = BTreeMap::from_iter(settings.map(|it| (it.clone(), self.setting(node, it))));
        let own = format!("{}.toml", node.name());
        let files = step.files.iter().filter(|it| **it != own);
        let files =
            BTreeMap::from_iter(files.filter_map(|it| Some((it.clone(), self.file(node, it)?))));
        let configuration = (!settings.is_empty() || !files.is_empty())
            .then_some(Change::Configuration { settings, files });
        let package = self.package.filter(|_| step.has_new_program);
        let package = package.map(|it| Change::Package(it.program.clone()));
        Vec::from_iter(
            package
                .into_iter()
                .chain(configuration)
                .map(|change| Failure {
                    node: node.name().to_owned(),
                    generation,
                    change,
                }),
        )
    }
}

impl Failure {
    /// Whether the directory still has all of the change.
    fn is_offered(&self, offer: Offer<'_>) -> bool {
        match &self.change {
            Change::Package(program) => offer.package.is_some_and(|it| it.program == *program),
            Change::Configuration { settings, files } => {
                offer.settings.topology.node(&self.node).is_none_or(|node| {
                    let has_file = |(path, old)| offer.file(node, path).as_ref() == Some(old);
                    settings.iter().all(|it| offer.setting(node, it.0) == *it.1)
                        && files.iter().map(|it| (it.0.as_str(), it.1)).all(has_file)
                })
            }
        }
    }

    /// Why a step is held back, if it would give its node any part of the change.
    pub(super) fn objection(&self, offer: Offer<'_>, node: &Node, step: &Step) -> Option<String> {
        let what = match &self.change {
            _ if !self.is_offered(offer) => return None,
            Change::Package(_) => step.has_new_program.then(|| "this package".to_owned())?,
            Change::Configuration { settings, files } => {
                let has_setting =
                    |key: &String| settings.get(key) == Some(&offer.setting(node, key));
                let has_file = |path: &String| {
                    files
                        .get(path)
                        .is_some_and(|it| offer.file(node, path).as_ref() == Some(it))
                };
                if !step.settings.iter().any(has_setting) && !step.files.iter().any(has_file) {
                    return None;
                }
                let parts = Vec::from_iter(settings.keys().chain(files.keys()).map(String::as_str));
                format!("this change of {}", parts.join(", "))
            }
        };
        Some(format!(
            "{} was unhealthy after {what} in rollout {}; correct it, or pass --retry",
            self.node, self.generation
        ))
    }

    /// A corrected configuration is forgotten, while a package is remembered until it is retried.
    pub(super) fn is_kept(&self, offer: Offer<'_>, retry: bool) -> bool {
        match self.is_offered(offer) {
            true => !retry,
            false => matches!(self.change, Change::Package(_)),
        }
    }
}
