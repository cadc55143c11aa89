//! The topology's `[deploy]` section, and each node's configuration that follows from it.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Component, Path, PathBuf};
use std::process::{Command, Stdio};

use banyan_domain::FeatureLevel;
use banyan_topology::{Node, SiteRole, Topology};
use serde::Deserialize;
use sha2::{Digest as _, Sha256};
use toml::{Table, Value};

use super::error::{DeployError, unreadable};

/// The name of the topology file in a deployment's directory.
pub const TOPOLOGY: &str = "topology.toml";
const TEMPLATE: &str = include_str!("../../../../cluster/package/node.toml");
const BACKUP_KEY: &str = "secrets/backup.key";
/// Provinces archive their access records under this key, so they cannot read backups.
pub(super) const PROVINCES_KEY: &str = "secrets/backup-provinces.key";
/// Provinces get neither these sections nor their keys.
const CENTRAL_SECTIONS: [&str; 3] = ["images", "webhooks", "abis"];
/// A province must not get these files from the settings that it shares with the voters.
const SEPARATE_KEYS: [&str; 3] = [
    "backup.key_file",
    "encryption.key_file",
    "encryption.previous.key_file",
];

#[derive(Default, Deserialize)]
#[serde(default)]
struct Document {
    deploy: Section,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Section {
    package: Option<PathBuf>,
    settings: Table,
    sites: BTreeMap<String, Table>,
    nodes: BTreeMap<String, Table>,
}

/// What the operator asks for.
pub(super) struct Settings {
    pub(super) topology: Topology,
    package: Option<PathBuf>,
    configs: BTreeMap<String, Config>,
}

/// A node's configuration file.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Config(pub(super) Table);

/// The Debian package to install.
pub(super) struct Package {
    pub(super) path: PathBuf,
    pub(super) version: String,
    pub(super) digest: String,
    /// The digest of its `banyand`, which tells two builds of one version apart.
    pub(super) program: String,
}

impl Settings {
    pub(super) fn load(directory: &Path) -> Result<Self, DeployError> {
        let path = directory.join(TOPOLOGY);
        let text = fs::read_to_string(&path).map_err(|error| unreadable(&path, error))?;
        Self::parse(&text, |node| {
            let path = directory.join(format!("{node}.toml"));
            match fs::read_to_string(&path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
                read => read.map(Some).map_err(|error| unreadable(&path, error)),
            }
        })
    }

    /// `own_file` returns a node's `NODE.toml`, which takes the place of the template.
    pub(super) fn parse(
        text: &str,
        own_file: impl Fn(&str) -> Result<Option<String>, DeployError>,
    ) -> Result<Self, DeployError> {
        let invalid = |cause: String| DeployError::Invalid(format!("{TOPOLOGY}: {cause}"));
        let parsed = Topology::parse(text).map_err(|error| invalid(error.to_string()))?;
        if !parsed.unknown_keys.is_empty() {
            return Err(invalid(format!(
                "unknown keys: {}",
                parsed.unknown_keys.join(", ")
            )));
        }
        let topology = parsed.topology;
        let document = toml::from_str::<Document>(text);
        let section = document.map_err(|error| invalid(error.to_string()))?.deploy;
        if let Some(site) = section.sites.keys().find(|it| topology.site(it).is_none()) {
            return Err(invalid(format!(
                "deploy.sites.{site} names no site of this file"
            )));
        }
        if let Some(node) = section.nodes.keys().find(|it| topology.node(it).is_none()) {
            return Err(invalid(format!(
                "deploy.nodes.{node} names no node of this file"
            )));
        }
        let common = Config(section.settings);
        let mut configs = BTreeMap::new();
        for node in topology.nodes() {
            let name = node.name();
            let invalid = |cause: String| {
                DeployError::Invalid(format!("the configuration of {name}: {cause}"))
            };
            let is_province = is_province(&topology, node);
            let key = if is_province {
                PROVINCES_KEY
            } else {
                BACKUP_KEY
            };
            let template = || TEMPLATE.replace("n1", name).replace(BACKUP_KEY, key);
            let base = own_file(name)?.unwrap_or_else(template);
            let mut table: Table = base
                .parse()
                .map_err(|error| invalid(format!("{name}.toml: {error}")))?;
            let layers = [
                Some(&common.0),
                section.sites.get(node.site()),
                section.nodes.get(name),
            ];
            layers
                .into_iter()
                .flatten()
                .for_each(|it| overlay(&mut table, it));
            let mut config = Config(table);
            if is_province {
                config.trim_for_province();
            }
            config.check_layout(name).map_err(invalid)?;
            if is_province {
                config.check_separate_keys(&common).map_err(invalid)?;
            }
            configs.insert(name.to_owned(), config);
        }
        check_separate_credentials(&topology, &configs)?;
        let package = section.package;
        Ok(Self {
            topology,
            package,
            configs,
        })
    }

    pub(super) fn config(&self, node: &Node) -> &Config {
        &self.configs[node.name()]
    }

    /// The package that the topology names, or else the only one in the directory.
    pub(super) fn package(&self, directory: &Path) -> Result<Option<Package>, DeployError> {
        let entries = fs::read_dir(directory).and_then(Iterator::collect::<io::Result<Vec<_>>>);
        let names = entries
            .map_err(|error| unreadable(directory, error))?
            .into_iter()
            .filter_map(|it| it.file_name().into_string().ok());
        let found =
            Vec::from_iter(names.filter(|it| it.starts_with("banyan_") && it.ends_with(".deb")));
        let path = match (&self.package, found.as_slice()) {
            (Some(named), _) => directory.join(named),
            (None, []) => return Ok(None),
            (None, [only]) => directory.join(only),
            (None, _) => return Err(DeployError::SeveralPackages(directory.to_owned())),
        };
        let package = Package::read(&path);
        package.map(Some).map_err(|error| unreadable(&path, error))
    }
}

pub(super) fn is_province(topology: &Topology, node: &Node) -> bool {
    topology
        .site(node.site())
        .is_some_and(|it| it.role() == SiteRole::Province)
}

/// With the voters' S3 credentials, a province could delete the backups.
fn check_separate_credentials(
    topology: &Topology,
    configs: &BTreeMap<String, Config>,
) -> Result<(), DeployError> {
    let credentials = |node: &Node| {
        let files = configs[node.name()].files();
        let files = files.filter(|(key, _)| key.ends_with(".credentials_file"));
        Vec::from_iter(files.map(|(_, path)| path.to_owned()))
    };
    let voters = topology.nodes().iter().filter(|it| it.is_voter());
    let central = Vec::from_iter(voters.flat_map(credentials));
    for node in topology.nodes() {
        if is_province(topology, node) && credentials(node).iter().any(|it| central.contains(it)) {
            return Err(DeployError::Invalid(format!(
                "the configuration of {}: backup.credentials_file would copy the voters' \
                 credentials to this province; give it its own in [deploy.sites.{}]",
                node.name(),
                node.site()
            )));
        }
    }
    Ok(())
}

/// Merges tables key by key. Another source of the master key, or none, replaces the previous one.
fn overlay(table: &mut Table, over: &Table) {
    const KEY_SOURCES: [&str; 4] = ["key_file", "credential", "pkcs11", "plain_text"];
    for (key, value) in over {
        match (table.get_mut(key), value) {
            (Some(Value::Table(inner)), Value::Table(value)) => {
                if key == "encryption" && KEY_SOURCES.iter().any(|it| value.contains_key(*it)) {
                    inner.retain(|key, _| value.contains_key(key) || !KEY_SOURCES.contains(&key));
                }
                overlay(inner, value);
            }
            _ => drop(table.insert(key.clone(), value.clone())),
        }
    }
}

impl Config {
    /// Every value under its dotted key.
    pub(super) fn values(&self) -> BTreeMap<String, &Value> {
        let (mut values, mut tables) = (BTreeMap::new(), vec![(String::new(), &self.0)]);
        while let Some((prefix, table)) = tables.pop() {
            for (key, value) in table {
                match value {
                    Value::Table(inner) => tables.push((format!("{prefix}{key}."), inner)),
                    _ => drop(values.insert(format!("{prefix}{key}"), value)),
                }
            }
        }
        values
    }

    pub(super) fn text(&self, key: &str) -> Option<&str> {
        self.values().get(key)?.as_str()
    }

    pub(super) fn data_dir(&self) -> &str {
        self.text("node.data_dir").unwrap_or_default()
    }

    /// The settings that name a file, with its path.
    pub(super) fn paths(&self) -> impl Iterator<Item = (String, &str)> {
        let values = self.values().into_iter();
        let files = values.filter(|(key, _)| key.ends_with("_file") || key == "console.boundaries");
        files.filter_map(|(key, value)| Some((key, value.as_str()?)))
    }

    /// Those that are copied from the workstation. An absolute path is the host's own file.
    pub(super) fn files(&self) -> impl Iterator<Item = (String, &str)> {
        self.paths().filter(|(_, path)| !path.starts_with('/'))
    }

    /// Removes the settings whose secrets a province would hold without using them.
    fn trim_for_province(&mut self) {
        self.0.retain(|key, _| !CENTRAL_SECTIONS.contains(&key));
        // Without a URL, the node follows the cluster's repository, which may be in S3.
        let is_directory = self
            .text("backup.url")
            .is_some_and(|it| !it.is_empty() && !it.starts_with("s3://"));
        if is_directory && let Some(Value::Table(backup)) = self.0.get_mut("backup") {
            backup.remove("credentials_file");
        }
        if let Some(Value::Table(realms)) = self.0.get_mut("oidc") {
            for realm in realms.iter_mut().filter_map(|it| it.1.as_table_mut()) {
                if !realm.contains_key("client_id") {
                    realm.remove("client_secret_file");
                }
            }
        }
    }

    fn check_separate_keys(&self, common: &Self) -> Result<(), String> {
        for (key, path) in common.files() {
            if SEPARATE_KEYS.contains(&key.as_str()) && self.text(&key) == Some(path) {
                return Err(format!(
                    "{key} in [deploy.settings] would copy the voters' key to this province; set it only for the voters' sites or nodes"
                ));
            }
        }
        Ok(())
    }

    fn check_layout(&self, node: &str) -> Result<(), String> {
        let tls = format!("pki/nodes/{node}");
        for (key, fixed) in [
            ("node.name", node),
            ("node.topology", TOPOLOGY),
            ("tls.dir", &tls),
        ] {
            if self.text(key) != Some(fixed) {
                return Err(format!("{key} must be {fixed:?}"));
            }
        }
        if !self.data_dir().starts_with('/') {
            return Err("node.data_dir must be an absolute path".into());
        }
        let is_plain = |path: &str| {
            let parts = PathBuf::from_iter(
                Path::new(path)
                    .components()
                    .filter(|it| matches!(it, Component::Normal(_))),
            );
            !path.is_empty()
                && parts.as_os_str() == path
                && !path.starts_with('.')
                && !path.contains(char::is_control)
        };
        match self.files().find(|(_, path)| !is_plain(path)) {
            Some((key, path)) => Err(format!(
                "{key} = {path:?} must be absolute, or a plain path inside the directory, such as \"secrets/NAME\""
            )),
            None => Ok(()),
        }
    }
}

impl Package {
    /// The highest feature level whose data it reads.
    pub(super) fn level_max(&self) -> u32 {
        level_max(&self.version)
    }

    fn read(path: &Path) -> io::Result<Self> {
        let digest = digest_of(File::open(path)?)?;
        let path = std::path::absolute(path)?;
        let fields = Command::new("dpkg-deb")
            .args(["--show", "--showformat=${Package} ${Version}"])
            .arg(&path)
            .output();
        let fields =
            fields.map_err(|error| io::Error::other(format!("cannot run dpkg-deb: {error}")))?;
        let fields = String::from_utf8_lossy(&fields.stdout);
        let not_banyan = || io::Error::other("it is not an intact Debian package of Banyan");
        let version = fields
            .strip_prefix("banyan ")
            .ok_or_else(not_banyan)?
            .to_owned();
        let unpack = r#"set -o pipefail; dpkg-deb --fsys-tarfile "$0" | tar -xO ./usr/bin/banyand"#;
        let mut bash = Command::new("bash");
        let mut child = bash
            .args(["-c", unpack])
            .arg(&path)
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()?;
        let program = digest_of(child.stdout.take().ok_or_else(not_banyan)?)?;
        if !child.wait()?.success() {
            return Err(not_banyan());
        }
        Ok(Self {
            path,
            version,
            digest,
            program,
        })
    }
}

/// The highest feature level whose data this release reads.
pub(super) fn level_max(version: &str) -> u32 {
    FeatureLevel::of_earlier_release(version).map_or(u32::MAX, |level| level.0)
}

/// SHA-256 in hexadecimal, as the hosts' `sha256sum` prints it.
pub(super) fn digest(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

fn digest_of(input: impl Read) -> io::Result<String> {
    // The system's program is many times faster than an unoptimised build of the library.
    let mut sum = Command::new("sha256sum")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    io::copy(
        &mut { input },
        &mut sum.stdin.take().ok_or(io::ErrorKind::BrokenPipe)?,
    )?;
    let output = sum.wait_with_output()?.stdout;
    Ok(String::from_utf8_lossy(&output).chars().take(64).collect())
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Three voters and the province `n4`.
    pub(crate) fn settings(more: &str) -> Result<Settings, DeployError> {
        let example = include_str!("../../../../cluster/three-sites.toml");
        let (example, _) = example.split_once("\n[deploy").unwrap();
        let province = "[[sites]]\nname = 'nghe-an'\ntitle = 'Nghệ An'\nrole = 'province'\n\
                        province = '40'\naddress = '127.0.4.1'\n\
                        [[nodes]]\nid = 4\nname = 'n4'\nsite = 'nghe-an'\nrole = 'learner'";
        Settings::parse(&format!("{example}\n{province}\n{more}"), |_| Ok(None))
    }

    #[test]
    fn a_node_gets_the_closest_setting_and_a_province_no_central_key() {
        let settings = settings(
            "[deploy.settings]\nlog.level = 'warn'\nimages.key_file = 'secrets/images.key'\n\
             [deploy.sites.recovery]\nlog.level = 'debug'\nencryption.credential = 'master'\n\
             [deploy.nodes.n2]\nlog.format = 'json'",
        );
        let settings = settings.unwrap();
        let config = |name| settings.config(settings.topology.node(name).unwrap());
        let files = |name| Vec::from_iter(config(name).files().map(|it| it.1));
        assert_eq!(
            files("n1"),
            ["secrets/backup.key", "keys/n1.key", "secrets/images.key"]
        );
        assert_eq!(files("n2"), ["secrets/backup.key", "secrets/images.key"]);
        assert_eq!(files("n4"), [PROVINCES_KEY, "keys/n4.key"]);
        assert_eq!(config("n1").text("log.level"), Some("warn"));
        assert_eq!(config("n2").text("log.level"), Some("debug"));
        assert_eq!(config("n2").text("log.format"), Some("json"));
    }

    #[test]
    fn a_common_key_is_refused_if_it_would_be_copied_to_a_province() {
        for key in SEPARATE_KEYS {
            let common = format!("[deploy.settings]\n{key} = 'a.key'");
            let message = settings(&common).err().unwrap().to_string();
            assert!(message.contains(&format!("n4: {key} in")), "{message}");
            for text in [
                format!("{common}\n[deploy.sites.nghe-an]\n{key} = 'b.key'"),
                format!("[deploy.sites.central]\n{key} = 'a.key'"),
                format!("[deploy.settings]\n{key} = '/on/the/host.key'"),
            ] {
                assert!(settings(&text).is_ok(), "{text}");
            }
        }
    }

    #[test]
    fn a_province_never_gets_the_voters_credentials() {
        let file = "backup.credentials_file = 'a'";
        for text in [
            format!("[deploy.settings]\n{file}"),
            format!("[deploy.settings]\nbackup.url = 's3://backups'\n{file}"),
            format!("[deploy.sites.central]\n{file}\n[deploy.nodes.n4]\n{file}"),
        ] {
            let message = settings(&text).err().unwrap().to_string();
            assert!(message.contains("n4: backup.credentials_file"), "{message}");
        }
    }

    #[test]
    fn plain_text_replaces_the_master_key_of_the_template() {
        let settings = settings("[deploy.nodes.n4]\nencryption.plain_text = true").unwrap();
        assert_eq!(settings.configs["n4"].text("encryption.key_file"), None);
    }

    #[test]
    fn a_province_gets_a_common_secret_only_if_it_uses_it() {
        let (s3, oidc) = (
            "backup.credentials_file",
            "oidc.officers.client_secret_file",
        );
        for (key, own, expected) in [
            (s3, "backup.url = '/mnt/backups'", None),
            (s3, "backup.credentials_file = 'own'", Some("own")),
            (oidc, "", None),
            (oidc, "oidc.officers.client_id = 'a'", Some("common")),
            (
                oidc,
                "oidc.officers = { client_id = 'a', client_secret_file = 'own' }",
                Some("own"),
            ),
            ("images.sites.central.credentials_file", "", None),
            ("abis.token_file", "", None),
        ] {
            let text =
                format!("[deploy.settings]\n{key} = 'common'\n[deploy.sites.nghe-an]\n{own}");
            let configs = settings(&text).unwrap().configs;
            assert_eq!(configs["n1"].text(key), Some("common"), "{text}");
            assert_eq!(configs["n4"].text(key), expected, "{text}");
        }
    }

    #[test]
    fn a_mistake_is_refused_with_its_place() {
        for (text, cause) in [
            ("[deploy]\npackages = 'a'", "unknown field `packages`"),
            ("[settings]\na = 1", "unknown keys: settings"),
            ("[deploy.sites.hue]", "deploy.sites.hue names no site"),
            ("[deploy.nodes.n9]", "deploy.nodes.n9 names no node"),
            (
                "[deploy.settings]\nnode.name = 'n1'",
                "n2: node.name must be",
            ),
            ("[deploy.settings]\nnode.data_dir = 'data'", "absolute path"),
            (
                "[deploy.settings]\nbackup.key_file = '../a'",
                "backup.key_file",
            ),
            (
                "[deploy.settings]\nbackup.key_file = 'a//b'",
                "backup.key_file",
            ),
            (
                "[deploy.settings]\nbackup.ca_file = \"a\\nb\"",
                "backup.ca_file",
            ),
        ] {
            let message = settings(text).err().unwrap().to_string();
            assert!(message.contains(cause), "{message}");
        }
    }
}
