//! The files of the directory that no node reads and that hold no secret. The voters' hosts keep a
//! copy from the last rollout, from which a lost directory is recovered.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fs, io};

use serde::{Deserialize, Serialize};

use super::directory::Record;
use super::error::{DeployError, unreadable};
use super::settings::{Settings, TOPOLOGY};

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Source {
    pub(super) generation: u64,
    pub(super) rollouts: BTreeSet<String>,
    /// Texts by their path in the directory.
    pub(super) files: BTreeMap<String, String>,
}

impl Source {
    pub(super) fn read(
        directory: &Path,
        settings: &Settings,
        record: &Record,
    ) -> Result<Self, DeployError> {
        let names = || settings.topology.nodes().iter().map(|it| it.name());
        let mut paths = vec![TOPOLOGY.to_owned(), "pki/contexts.toml".to_owned()];
        paths.extend(names().map(|it| format!("{it}.toml")));
        let folders = names().map(|it| format!("pki/nodes/{it}"));
        for folder in folders.chain(["pki/clients".to_owned()]) {
            let path = directory.join(&folder);
            let entries = fs::read_dir(&path).and_then(Iterator::collect::<io::Result<Vec<_>>>);
            let entries = optional(entries, &path)?.into_iter().flatten();
            paths.extend(entries.map(|it| format!("{folder}/{}", it.file_name().display())));
        }
        let mut files = BTreeMap::new();
        for file in paths.into_iter().filter(|it| belongs(it)) {
            let path = directory.join(&file);
            let text = optional(fs::read_to_string(&path), &path)?;
            // An outside CA may deliver a certificate and its key in one file.
            let text = text.filter(|it| !it.contains("PRIVATE KEY-----"));
            files.extend(text.map(|it| (file, it)));
        }
        Ok(Self {
            generation: record.generation,
            rollouts: record.rollouts.clone(),
            files,
        })
    }

    /// Reads a host's copy, without any file that does not belong in one.
    pub(super) fn parse(json: &str) -> Option<Self> {
        let mut source: Self = serde_json::from_str(json).ok()?;
        source.files.retain(|path, _| belongs(path));
        Some(source)
    }
}

fn belongs(path: &str) -> bool {
    let parts = Vec::from_iter(path.split('/'));
    let is_plain = parts
        .iter()
        .all(|it| !it.is_empty() && !it.starts_with('.'));
    is_plain
        && match parts.as_slice() {
            [name] | ["pki", name] => name.ends_with(".toml"),
            ["pki", "clients", name] => name.ends_with(".pem") || name.ends_with(".superseded"),
            ["pki", "nodes", _, name] => name.ends_with(".superseded"),
            _ => false,
        }
}

/// `None` if the file does not exist.
pub(super) fn optional<T>(read: io::Result<T>, path: &Path) -> Result<Option<T>, DeployError> {
    match read {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some).map_err(|error| unreadable(path, error)),
    }
}

#[cfg(test)]
mod tests {
    use super::super::settings::tests::settings;
    use super::*;

    #[test]
    fn the_copy_has_no_key_and_stays_inside_the_directory() {
        let (settings, folder) = (settings("").unwrap(), tempfile::tempdir().unwrap());
        let options = banyan_pki::Options {
            directory: &folder.path().join("pki"),
            topology: &settings.topology,
            valid_days: 1,
        };
        banyan_pki::create(&options).unwrap();
        let key = folder.path().join("pki/client-ca.key");
        fs::copy(key, folder.path().join("pki/clients/both.pem")).unwrap();
        let mut source = Source::read(folder.path(), &settings, &Record::default()).unwrap();
        let saved = source.files.clone();
        assert!(saved.contains_key("pki/clients/operator@central.pem"));
        assert!(saved.values().all(|it| !it.contains("PRIVATE")));

        for path in [
            "../a.toml",
            "/a.toml",
            "pki/nodes/../a.superseded",
            "deploy.json",
        ] {
            source.files.insert(path.into(), String::new());
        }
        let json = serde_json::to_string(&source).unwrap();
        assert_eq!(Source::parse(&json).unwrap().files, saved);
    }
}
