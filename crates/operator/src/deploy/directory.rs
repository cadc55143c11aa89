//! The workstation's directory: its certificates, its keys and its record of rollouts.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use banyan_client::Client;
use banyan_io::durable;
use banyan_pki::{self as pki, VALID_DAYS, identities};
use banyan_topology::{Node, Topology};
use serde::{Deserialize, Serialize};

use super::cluster::Members;
use super::error::{DeployError, unreadable, unwritable};
use super::failures::Failure;
use super::hosts::Hosts;
use super::plan::Plan;
use super::settings::{Config, PROVINCES_KEY, Settings, TOPOLOGY, digest, is_province};
use crate::cluster::files::new_key;
use crate::cluster::{access, find_banyand};
use crate::host::DEPLOY_RECORD;

/// The keys that several nodes share, and without which stored data cannot be read.
pub(super) const SHARED_KEYS: [&str; 3] = [BACKUP_KEY, IMAGE_KEY, "webhooks.key_file"];
pub(super) const BACKUP_KEY: &str = "backup.key_file";
pub(super) const IMAGE_KEY: &str = "images.key_file";
pub(super) const MASTER_KEY: &str = "encryption.key_file";
const TRIAL: &str = ".deploy-trial";

/// What the hosts cannot tell, such as whether an empty disk is new or lost.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Record {
    /// This directory began the cluster, and has not finished forming it.
    pub(super) forming: bool,
    /// The founding nodes that have never run.
    pub(super) never_started: BTreeSet<u64>,
    /// That of the latest rollout.
    #[serde(default)]
    pub(super) generation: u64,
    /// The IDs of all rollouts that this directory has seen.
    #[serde(default)]
    pub(super) rollouts: BTreeSet<String>,
    #[serde(default)]
    pub(super) failures: Vec<Failure>,
}

impl Record {
    pub(super) fn read(directory: &Path) -> Result<Option<Self>, DeployError> {
        let path = directory.join(DEPLOY_RECORD);
        match fs::read(&path).and_then(|it| Ok(serde_json::from_slice(&it)?)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            read => read.map(Some).map_err(|error| unreadable(&path, error)),
        }
    }

    pub(super) fn write(&self, directory: &Path) -> Result<(), DeployError> {
        let path = directory.join(DEPLOY_RECORD);
        let json = serde_json::to_vec_pretty(self).map_err(io::Error::other);
        json.and_then(|it| durable::replace(&path, &it))
            .map_err(unwritable(&path))
    }

    /// Takes over what the plan has found out.
    pub(super) fn learn(&mut self, plan: &Plan, hosts: &Hosts, topology: &Topology) {
        self.forming |= plan.forms_cluster;
        self.never_started.clone_from(&plan.never_started);
        let is_in_service = |node: &&Node| {
            hosts[node.name()]
                .as_ref()
                .is_ok_and(|it| it.is_enabled && it.data.is_some())
        };
        for node in topology.nodes().iter().filter(is_in_service) {
            self.never_started.remove(&node.id().get());
        }
    }
}

/// How a file may be installed. `host.sh` knows these names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Rolled back if the node is unhealthy.
    Replace,
    /// Rolled back too, but a new key stays after the old ones, since it may have been used.
    Keys,
    /// Never rolled back, since that would undo a revocation.
    Keep,
    /// Installed only if the host has none: a master key.
    New,
}

#[derive(Debug, Clone)]
pub(super) struct Wanted {
    pub(super) kind: Kind,
    pub(super) bytes: Vec<u8>,
}

impl Wanted {
    /// The digest of each hexadecimal key in it, in order, as a host reports them.
    pub(super) fn keys(&self) -> Vec<String> {
        let text = String::from_utf8_lossy(&self.bytes);
        hex_keys(&text).map(|it| digest(it.as_bytes())).collect()
    }
}

/// By node and path: what each host should have.
pub(super) type Files = BTreeMap<String, BTreeMap<String, Wanted>>;

pub(super) struct Directory<'a> {
    path: PathBuf,
    settings: &'a Settings,
    is_copy: bool,
}

impl Drop for Directory<'_> {
    fn drop(&mut self) {
        if self.is_copy {
            #[expect(
                clippy::let_underscore_must_use,
                reason = "the copy is inside its original, and the next run removes it or fails"
            )]
            let _ = fs::remove_dir_all(&self.path);
        }
    }
}

impl<'a> Directory<'a> {
    pub(super) fn at(path: &Path, settings: &'a Settings) -> Self {
        Self {
            path: path.to_owned(),
            settings,
            is_copy: false,
        }
    }

    /// A copy of the certificates and of the files that settings name. Needs the directory's lock.
    pub(super) fn copy_of(path: &Path, settings: &'a Settings) -> Result<Self, DeployError> {
        let copy = Self {
            path: path.join(TRIAL),
            settings,
            is_copy: true,
        };
        remove_leftover(&copy.path)?;
        fs::create_dir(&copy.path).map_err(unwritable(&copy.path))?;
        let configs = settings
            .topology
            .nodes()
            .iter()
            .map(|it| settings.config(it));
        let named = configs.flat_map(|it| it.files().map(|it| it.1));
        for file in BTreeSet::from_iter(named.chain(["pki"])) {
            let from = path.join(file);
            if from.exists() {
                copy_all(&from, &copy.path.join(file)).map_err(|error| unreadable(&from, error))?;
            }
        }
        Ok(copy)
    }

    /// Creates the certificates and keys that are missing, and returns a line for each.
    pub(super) fn prepare(&self, hosts: &Hosts) -> Result<Vec<String>, DeployError> {
        let mut created = self.prepare_certificates(hosts)?;
        let (topology, mut keys) = (&self.settings.topology, Vec::new());
        for node in topology.nodes() {
            for (key, file) in self.settings.config(node).files() {
                let path = self.path.join(file);
                if path.exists()
                    || file != PROVINCES_KEY && !self.may_create(&key, file, node, hosts)?
                {
                    continue;
                }
                write_key(&path, &new_key())?;
                keys.push(file);
            }
        }
        created.extend((!keys.is_empty()).then(|| format!("keys: {}", keys.join(", "))));
        created.extend(self.share_provinces_key()?);
        Ok(created)
    }

    /// Voters verify and restore what provinces archive, so their key files need that key too.
    fn share_provinces_key(&self) -> Result<Vec<String>, DeployError> {
        let topology = &self.settings.topology;
        let read = |file: &str| {
            let path = self.path.join(file);
            fs::read_to_string(&path).map_err(|error| unreadable(&path, error))
        };
        let key_file = |node| {
            self.settings
                .config(node)
                .files()
                .find(|it| it.0 == BACKUP_KEY)
                .map(|it| it.1)
        };
        let mut changed = Vec::new();
        if topology
            .nodes()
            .iter()
            .all(|it| key_file(it) != Some(PROVINCES_KEY))
        {
            return Ok(changed);
        }
        let theirs = read(PROVINCES_KEY)?;
        let central = topology
            .nodes()
            .iter()
            .filter(|it| !is_province(topology, it));
        for file in BTreeSet::from_iter(central.filter_map(key_file)) {
            let own = read(file)?;
            let missing =
                Vec::from_iter(hex_keys(&theirs).filter(|key| hex_keys(&own).all(|it| it != *key)));
            if !missing.is_empty() {
                write_key(
                    &self.path.join(file),
                    &format!("{}\n{}", own.trim_end(), missing.join("\n")),
                )?;
                changed.push(format!("a line for the provinces' key in {file}"));
            }
        }
        Ok(changed)
    }

    /// A new key must never take the place of one that encrypts something.
    fn may_create(
        &self,
        key: &str,
        file: &str,
        node: &Node,
        hosts: &Hosts,
    ) -> Result<bool, DeployError> {
        if key.starts_with("encryption.") {
            return Ok(key == MASTER_KEY
                && hosts[node.name()].as_ref().is_ok_and(|host| {
                    let was_in_use = host
                        .config(node.name())
                        .is_some_and(|it| it.text(key) == Some(file));
                    !(host.files.contains_key(file) || was_in_use && host.data.is_some())
                }));
        }
        let missing = |possible_user| DeployError::MissingFile {
            file: file.to_owned(),
            node: node.name().to_owned(),
            key: key.to_owned(),
            possible_user,
        };
        if !SHARED_KEYS.contains(&key) {
            return Err(missing(None));
        }
        for (name, host) in hosts {
            let is_voter = self
                .settings
                .topology
                .node(name)
                .is_some_and(Node::is_voter);
            let has_key = match host {
                Ok(host) => {
                    host.files.contains_key(file)
                        || host.config(name).is_some_and(|it| it.text(key).is_some())
                }
                Err(_) => is_voter && hosts.values().flatten().any(|it| it.data.is_some()),
            };
            if has_key {
                return Err(missing(Some(name.clone())));
            }
        }
        Ok(true)
    }

    fn prepare_certificates(&self, hosts: &Hosts) -> Result<Vec<String>, DeployError> {
        let (topology, path) = (&self.settings.topology, self.path.join("pki"));
        let options = |directory| pki::Options {
            directory,
            topology,
            valid_days: VALID_DAYS,
        };
        if !path.exists() {
            let mut found = hosts
                .iter()
                .filter(|it| it.1.as_ref().is_ok_and(|it| it.data.is_some()));
            if let Some((node, _)) = found.next() {
                return Err(DeployError::NoPki { node: node.clone() });
            }
            let staged = self.path.join("pki.new");
            remove_leftover(&staged)?;
            pki::create(&pki::Options {
                directory: &staged,
                ..options(&path)
            })?;
            durable::rename(&staged, &path).map_err(unwritable(&path))?;
            return Ok(vec![
                "certificate authorities, certificates and contexts in pki/".into(),
            ]);
        }
        let (directory, mut names) = (pki::Directory::open(&path, false)?, Vec::new());
        // With an outside CA, the operator supplies every certificate.
        let can_issue = |ca| path.join(format!("{ca}-ca.key")).exists();
        for node in topology.nodes() {
            if !pki::node_directory(&path, node.name()).exists() {
                pki::add_node(&options(&path), node.name())?;
            } else if can_issue("peer") && !directory.fits(node, topology)? {
                directory.renew(&[node.name().to_owned()], topology, VALID_DAYS)?;
            } else {
                continue;
            }
            names.push(node.name().to_owned());
            let registrar = format!("{}@{}", identities::REGISTRAR, node.site());
            let is_new =
                can_issue("client") && !path.join(format!("clients/{registrar}.pem")).exists();
            if let Some(principal) = identities::find(topology, &registrar).filter(|_| is_new) {
                directory.issue(&principal, topology, VALID_DAYS)?;
                names.push(registrar);
            }
        }
        let certificates =
            (!names.is_empty()).then(|| format!("certificates for {}", names.join(", ")));
        Ok(Vec::from_iter(certificates))
    }

    /// Gives the contexts the endpoints that are in service, which a stopped rollout leaves mixed.
    pub(super) fn refresh_contexts(&self, members: &Members) -> Result<(), DeployError> {
        if let Some(topology) = members.in_service(&self.settings.topology) {
            pki::Directory::open(&self.path.join("pki"), false)?.refresh_contexts(&topology)?;
        }
        Ok(())
    }

    pub(super) fn has_master_keys(&self) -> bool {
        let configs = self
            .settings
            .topology
            .nodes()
            .iter()
            .map(|it| self.settings.config(it));
        configs
            .flat_map(Config::files)
            .any(|(key, file)| key == MASTER_KEY && self.path.join(file).exists())
    }

    /// Runs `banyand config check` on every node's configuration, and returns the warnings. Each
    /// host checks again, with its own files, before it installs one. Only for a copy.
    pub(super) fn check(&self) -> Result<Vec<String>, DeployError> {
        #[derive(Deserialize)]
        struct Checked {
            faults: Vec<String>,
            warnings: Vec<String>,
        }
        let topology = &self.settings.topology;
        let write = |name: &str, text: String| {
            fs::write(self.path.join(name), text).map_err(unwritable(&self.path))
        };
        write(TOPOLOGY, topology.node_file())?;
        write("trial.key", new_key())?;
        let banyand =
            find_banyand(None).map_err(|error| DeployError::Invalid(access::reason(&error)))?;
        let (mut command, mut nodes) = (Command::new(banyand), Vec::new());
        command
            .args(["config", "check", "--json"])
            .current_dir(&self.path);
        for node in topology.nodes() {
            let mut config = self.settings.config(node).clone();
            let is_on_host = |(key, path): (String, &str)| {
                path.starts_with('/') && !key.starts_with("encryption.")
            };
            if config.paths().any(is_on_host) {
                continue;
            }
            config.0.insert(
                "encryption".into(),
                toml::toml! { key_file = "trial.key" }.into(),
            );
            // It must hold nothing, and be on another file system than the key.
            config.0["node"]["data_dir"] = "/proc/banyan".into();
            let file = format!("{}.toml", node.name());
            write(&file, config.0.to_string())?;
            command.arg(file);
            nodes.push(node.name());
        }
        if nodes.is_empty() {
            return Ok(Vec::new());
        }
        let output = command
            .output()
            .map_err(|error| DeployError::Failed(access::reason(&error)))?;
        let report =
            serde_json::from_slice::<serde_json::Value>(&output.stdout).unwrap_or_default();
        let checked = Vec::<Checked>::deserialize(&report["files"]).map_err(|_| {
            let said = String::from_utf8_lossy(&output.stderr);
            DeployError::Failed(format!("banyand config check failed: {said}"))
        })?;
        let lines = |of: fn(&Checked) -> &[String]| {
            let mut nodes_of = BTreeMap::<_, Vec<&str>>::new();
            for (node, checked) in nodes.iter().zip(&checked) {
                of(checked)
                    .iter()
                    .for_each(|it| nodes_of.entry(it.clone()).or_default().push(node));
            }
            let named = |it: Vec<&str>| {
                if it.len() == nodes.len() {
                    "every node".into()
                } else {
                    it.join(", ")
                }
            };
            Vec::from_iter(
                nodes_of
                    .into_iter()
                    .map(|(text, nodes)| format!("{}: {text}", named(nodes))),
            )
        };
        match lines(|it| &it.faults).as_slice() {
            [] => Ok(lines(|it| &it.warnings)),
            faults => Err(DeployError::Invalid(format!(
                "the configuration is invalid, and nothing was changed\n  {}",
                faults.join("\n  ")
            ))),
        }
    }

    /// The files of every node.
    pub(super) fn files(&self) -> Result<Files, DeployError> {
        let topology = &self.settings.topology;
        let (text, mut all) = (topology.node_file(), Files::new());
        for node in topology.nodes() {
            let (config, name) = (self.settings.config(node), node.name());
            let mut paths = Vec::new();
            for (key, file) in config.files() {
                // A host may have a master key of which the workstation has no copy.
                match key.starts_with("encryption.") {
                    true if !self.path.join(file).exists() => {}
                    true if key.ends_with("key_file") => paths.push((file.to_owned(), Kind::New)),
                    _ if SHARED_KEYS.contains(&&*key) => paths.push((file.to_owned(), Kind::Keys)),
                    _ => paths.push((file.to_owned(), Kind::Replace)),
                }
            }
            let folder = self.path.join(format!("pki/nodes/{name}"));
            let entries = fs::read_dir(&folder).and_then(Iterator::collect::<io::Result<Vec<_>>>);
            for entry in entries.map_err(|error| unreadable(&folder, error))? {
                let file = entry.file_name().to_string_lossy().into_owned();
                let kind = match file.as_str() {
                    "crl.pem" | "document.key" | "document-keys.json" => Kind::Keep,
                    _ if file.ends_with(".pem") || file.ends_with(".key") => Kind::Replace,
                    _ => continue,
                };
                paths.push((format!("pki/nodes/{name}/{file}"), kind));
            }
            let files = all.entry(name.to_owned()).or_default();
            for (file, kind) in paths {
                let path = self.path.join(&file);
                let bytes = fs::read(&path).map_err(|error| unreadable(&path, error))?;
                files.insert(file, Wanted { kind, bytes });
            }
            let written = |text: &str| Wanted {
                kind: Kind::Replace,
                bytes: format!(
                    "# Written by `banyan deploy`. Edit the workstation's {TOPOLOGY}.\n{text}"
                )
                .into(),
            };
            files.insert(format!("{name}.toml"), written(&config.0.to_string()));
            files.insert(TOPOLOGY.into(), written(&text));
        }
        Ok(all)
    }

    pub(super) fn operator(&self) -> Result<Client, DeployError> {
        let topology = &self.settings.topology;
        let name = format!(
            "{}@{}",
            identities::OPERATOR,
            identities::centre_site(topology)
        );
        let (nodes, pki) = (Vec::from_iter(topology.nodes()), self.path.join("pki"));
        let client = access::connect(topology, &pki, &name, &nodes, access::call_options());
        client.map_err(|error| DeployError::Invalid(access::reason(&error)))
    }
}

/// The keys in the text of a key file, in lower case.
fn hex_keys(text: &str) -> impl Iterator<Item = String> {
    let words = text.split(|it: char| !it.is_ascii_hexdigit());
    words.filter(|it| it.len() == 64).map(str::to_lowercase)
}

fn write_key(path: &Path, text: &str) -> Result<(), DeployError> {
    let staged = path.with_added_extension("new");
    fs::create_dir_all(path.with_file_name(""))
        .and_then(|()| durable::stage(&staged, 0o600, &[text.as_bytes(), b"\n"]))
        .and_then(|()| durable::rename(&staged, path))
        .map_err(unwritable(path))
}

/// Removes a directory that an interrupted run may have left.
fn remove_leftover(path: &Path) -> Result<(), DeployError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.map_err(unwritable(path)),
    }
}

fn copy_all(from: &Path, to: &Path) -> io::Result<()> {
    if !from.is_dir() {
        fs::create_dir_all(to.with_file_name(""))?;
        return fs::copy(from, to).map(drop);
    }
    fs::create_dir_all(to)?;
    fs::read_dir(from)?.try_for_each(|entry| {
        let name = entry?.file_name();
        copy_all(&from.join(&name), &to.join(name))
    })
}
