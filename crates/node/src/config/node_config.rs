//! The validated configuration of one node.

use std::fs;
use std::path::{Path, PathBuf};

use banyan_domain::FeatureLevel;
use banyan_service::cluster::health::Waivers;
use banyan_storage::KeyError;
use banyan_topology::{Node, Topology, TopologyError};
use toml::Value;

use super::fault::{ConfigFault, ConfigFaults, LoadError};
use super::images::ImageSettings;
use super::raw::{RawNodeConfig, guarding_section};
use super::read::Reader;
use super::sections::{
    self, Endpoints, Limits, LogSettings, RuntimeSettings, SnapshotSettings, StorageSettings,
    TlsFiles,
};

pub(super) const NO_ENCRYPTION: &str = "the configuration names no master key; set \
    encryption.key_file and run `banyand new-key`, or set encryption.plain_text = true to store \
    personal data unencrypted";

/// A node's configuration: valid by construction, with the topology that it names.
#[derive(Debug, Clone)]
pub struct NodeConfig {
    file: PathBuf,
    topology_file: PathBuf,
    topology: Topology,
    node: Node,
    data_dir: PathBuf,
    feature_level_max: FeatureLevel,
    tls: TlsFiles,
    /// Whether clients may use TLS 1.2. Peers never do.
    pub(crate) allows_tls12: bool,
    endpoints: Endpoints,
    log: LogSettings,
    storage: StorageSettings,
    snapshots: SnapshotSettings,
    limits: Limits,
    runtime: RuntimeSettings,
    numbers_per_day: usize,
    cut_links: bool,
    disturb_disk: bool,
    pub(crate) drill_reports: Option<PathBuf>,
    pub(crate) outbox_copy: Option<PathBuf>,
    pub(crate) images: Option<ImageSettings>,
    pub(crate) archive_access_after: std::time::Duration,
    pub(crate) webhooks: Option<super::webhooks::WebhookSettings>,
    pub(crate) abis: Option<super::abis::AbisSettings>,
    pub(crate) backup: Option<banyan_backup::Settings>,
    pub(crate) backup_schedule: banyan_backup::Schedule,
    pub(crate) encryption: Option<super::encryption::EncryptionSettings>,
    pub(crate) waivers: Waivers,
    pub(crate) documents: banyan_service::documents::Settings,
    pub(crate) checks: super::checks::Checks,
    pub(crate) oidc: Vec<banyan_oidc::Settings>,
    pub(crate) console_boundaries: Option<(PathBuf, std::sync::Arc<banyan_console::Boundaries>)>,
    pub(crate) console_idle_timeout: std::time::Duration,
    pub(crate) consent_issuer: Option<String>,
}

/// A configuration and the keys of its files that this version does not know.
#[derive(Debug, Clone)]
pub struct Loaded {
    /// The configuration.
    pub config: NodeConfig,
    /// Unknown keys with the file they stand in, in the order of the files.
    pub unknown_keys: Vec<String>,
}

impl NodeConfig {
    /// The master key, if the data directory is to be encrypted. It is read on first use.
    #[must_use]
    pub fn master_key(&self) -> Option<std::sync::Arc<dyn banyan_storage::MasterKey>> {
        Some(self.encryption.as_ref()?.master.clone())
    }

    /// Whether the file has neither a master key nor `encryption.plain_text`.
    pub(crate) fn omits_encryption(&self) -> bool {
        self.encryption.is_none() && !self.waivers.plain_text
    }

    /// Refuses to create a data directory in plain text by omission. An existing one still opens.
    pub(crate) fn check_new_directory(&self) -> Result<(), KeyError> {
        // Another user may not be able to look into it.
        let is_new = || matches!(self.data_dir.join("identity.json").try_exists(), Ok(false));
        if self.omits_encryption() && is_new() {
            return Err(KeyError {
                path: self.data_dir.clone(),
                cause: format!("it is new, and {NO_ENCRYPTION}"),
            });
        }
        Ok(())
    }

    /// Reads a node's file and the topology that it names. Relative paths start at the folder of the file.
    ///
    /// # Errors
    /// [`LoadError`] with every fault of both files.
    pub fn load(file: &Path) -> Result<Loaded, LoadError> {
        let text = fs::read_to_string(file).map_err(|source| LoadError::Unreadable {
            path: file.to_owned(),
            source,
        })?;
        Self::parse(file, &text)
    }

    /// As [`NodeConfig::load`], with the text of the node's file at hand.
    ///
    /// # Errors
    /// As [`NodeConfig::load`].
    pub fn parse(file: &Path, text: &str) -> Result<Loaded, LoadError> {
        let malformed = |message: String| LoadError::Malformed {
            path: file.to_owned(),
            message,
        };
        let (mut unknown_keys, mut faults) = (Vec::new(), Vec::new());
        let deserializer =
            toml::Deserializer::parse(text).map_err(|error| malformed(error.to_string()))?;
        let raw: RawNodeConfig = serde_ignored::deserialize(deserializer, |path| {
            // An optional section appears as `NAME.?`.
            let key = path.to_string().replace(".?", "");
            match guarding_section(&key) {
                Some(section) => {
                    let rule = format!(
                        "is not a key that this version knows, and [{section}] guards data"
                    );
                    faults.push(ConfigFault::new(&key, None, rule));
                }
                None => unknown_keys.push(format!("{}: {key}", file.display())),
            }
        })
        .map_err(|error| malformed(error.to_string()))?;
        let base = file.parent().unwrap_or(Path::new("."));
        let mut reader = Reader { base, faults };
        let built = build(file, raw, &mut reader, &mut unknown_keys);
        match built {
            Some(config) if reader.faults.is_empty() => Ok(Loaded {
                config,
                unknown_keys,
            }),
            _ => Err(LoadError::Faulty {
                path: file.to_owned(),
                faults: ConfigFaults(reader.faults),
                unknown_keys,
            }),
        }
    }

    /// The file it was read from.
    #[must_use]
    pub fn file(&self) -> &Path {
        &self.file
    }

    /// The topology's file.
    #[must_use]
    pub fn topology_file(&self) -> &Path {
        &self.topology_file
    }

    /// The cluster that this node belongs to.
    #[must_use]
    pub fn topology(&self) -> &Topology {
        &self.topology
    }

    /// This node in the topology.
    #[must_use]
    pub fn node(&self) -> &Node {
        &self.node
    }

    /// Where it keeps its stores.
    #[must_use]
    pub fn data_dir(&self) -> &Path {
        &self.data_dir
    }

    /// The highest feature level that this node accepts and reports to the leader.
    #[must_use]
    pub fn feature_level_max(&self) -> FeatureLevel {
        self.feature_level_max
    }

    /// Its certificates and keys.
    #[must_use]
    pub fn tls(&self) -> &TlsFiles {
        &self.tls
    }

    /// Where it listens.
    #[must_use]
    pub fn endpoints(&self) -> &Endpoints {
        &self.endpoints
    }

    /// Its log lines.
    #[must_use]
    pub fn log(&self) -> &LogSettings {
        &self.log
    }

    /// Budgets of its stores.
    #[must_use]
    pub fn storage(&self) -> &StorageSettings {
        &self.storage
    }

    /// When it takes snapshots, and what it keeps behind them.
    #[must_use]
    pub fn snapshots(&self) -> &SnapshotSettings {
        &self.snapshots
    }

    /// Bounds of its edges.
    #[must_use]
    pub fn limits(&self) -> &Limits {
        &self.limits
    }

    /// Its threads.
    #[must_use]
    pub fn runtime(&self) -> &RuntimeSettings {
        &self.runtime
    }

    /// Numbers that the registrars of one area get in a day while this node leads.
    #[must_use]
    pub fn numbers_per_day(&self) -> usize {
        self.numbers_per_day
    }

    /// Whether operators may have it cut its links to other nodes for a while, for drills.
    #[must_use]
    pub fn cut_links(&self) -> bool {
        self.cut_links
    }

    /// Whether operators may have its disk be slow for a while, or full, for drills.
    #[must_use]
    pub fn disturb_disk(&self) -> bool {
        self.disturb_disk
    }
}

fn build(
    file: &Path,
    raw: RawNodeConfig,
    reader: &mut Reader<'_>,
    unknown_keys: &mut Vec<String>,
) -> Option<NodeConfig> {
    let name = reader.text("node.name", raw.node.name.as_ref());
    let topology_file = reader.path("node.topology", raw.node.topology.as_ref());
    let data_dir = reader.path("node.data_dir", raw.node.data_dir.as_ref());
    let latest = FeatureLevel::LATEST.0 as usize;
    let level_max = reader.count(
        "node.feature_level_max",
        raw.node.feature_level_max.as_ref(),
        latest,
        1..=latest,
    );
    let tls_dir = reader.path("tls.dir", raw.tls.dir.as_ref());
    let min_version = reader.word(
        "tls.min_version",
        raw.tls.min_version.as_ref(),
        &["1.3", "1.2"],
    );
    let listen = sections::listen(&raw.listen, reader);
    let log = sections::log(&raw.log, reader);
    let storage = sections::storage(&raw.storage, reader);
    let snapshots = sections::snapshots(&raw.snapshots, reader);
    let limits = sections::limits(&raw.limits, reader);
    let runtime = sections::runtime(&raw.runtime, reader);
    let numbers_per_day = reader.count(
        "registrars.numbers_per_day",
        raw.registrars.numbers_per_day.as_ref(),
        10_000,
        1..=1_000_000_000,
    );
    let drill_reports = raw.drills.reports_dir.as_ref();
    let drill_reports = drill_reports.and_then(|it| reader.path("drills.reports_dir", Some(it)));
    let outbox_copy = raw.outbox.copy_dir.as_ref();
    let outbox_copy = outbox_copy.and_then(|it| reader.path("outbox.copy_dir", Some(it)));
    let cut_links = reader.flag("drills.cut_links", raw.drills.cut_links.as_ref());
    let disturb_disk = reader.flag("drills.disturb_disk", raw.drills.disturb_disk.as_ref());
    let topology_value = raw.node.topology.as_ref();
    let topology = topology_file
        .as_deref()
        .and_then(|path| topology(path, topology_value, reader, unknown_keys));
    let (name, topology) = (name?, topology?);
    let place = topology.node(&name).cloned().and_then(|node| {
        let site = topology.site(node.site()).cloned()?;
        Some((node, site))
    });
    let Some((node, site)) = place else {
        let known: Vec<&str> = topology.nodes().iter().map(Node::name).collect();
        let rule = format!(
            "names no node of node.topology, which knows: {}",
            known.join(", ")
        );
        reader.fault("node.name", raw.node.name.as_ref(), rule);
        return None;
    };
    let endpoints = listen.endpoints(&node);
    // A province never leads, so it ignores the section.
    let abis = raw
        .abis
        .filter(|_| site.role() != banyan_topology::SiteRole::Province);
    let abis = abis.and_then(|it| it.read(tls_dir.as_deref()?, raw.images.is_some(), reader));
    let images = raw
        .images
        .and_then(|images| ImageSettings::read(&images, &topology, reader));
    let waivers = Waivers {
        plain_text: (raw.encryption.as_ref()).is_some_and(|it| it.is_plain_text(reader)),
        backups: raw.backup.as_ref().is_some_and(|it| it.is_declined(reader)),
    };
    Some(NodeConfig {
        waivers,
        images,
        abis,
        archive_access_after: raw.access_log.read(reader),
        webhooks: raw.webhooks.and_then(|it| it.read(site.role(), reader)),
        encryption: raw
            .encryption
            .filter(|_| !waivers.plain_text)
            .and_then(|it| it.read(file, data_dir.as_deref()?, reader)),
        documents: raw
            .documents
            .read(tls_dir.clone().unwrap_or_default(), reader),
        checks: raw.checks.read(reader),
        backup_schedule: raw
            .backup
            .as_ref()
            .map(|it| it.schedule(reader))
            .unwrap_or_default(),
        backup: raw
            .backup
            .and_then(|backup| backup.read(waivers.backups, reader)),
        oidc: raw.oidc.read(reader),
        console_boundaries: raw.console.boundaries(reader),
        console_idle_timeout: raw.console.idle_timeout(reader),
        consent_issuer: raw.consent.issuer(reader),
        file: file.to_owned(),
        topology_file: topology_file?,
        topology,
        node,
        data_dir: data_dir?,
        tls: TlsFiles::in_dir(tls_dir?),
        allows_tls12: min_version == "1.2",
        endpoints,
        log,
        storage,
        snapshots,
        limits,
        runtime,
        feature_level_max: FeatureLevel(level_max as u32),
        numbers_per_day,
        cut_links,
        drill_reports,
        disturb_disk,
        outbox_copy,
    })
}

fn topology(
    path: &Path,
    value: Option<&Value>,
    reader: &mut Reader<'_>,
    unknown_keys: &mut Vec<String>,
) -> Option<Topology> {
    let text = match fs::read_to_string(path) {
        Ok(text) => text,
        Err(error) => {
            reader.fault("node.topology", value, format!("cannot be read: {error}"));
            return None;
        }
    };
    let here = path.display();
    match Topology::parse(&text) {
        Ok(parsed) => {
            unknown_keys.extend(
                parsed
                    .unknown_keys
                    .iter()
                    .map(|key| format!("{here}: {key}")),
            );
            Some(parsed.topology)
        }
        Err(TopologyError::Syntax(message)) => {
            reader.fault("node.topology", value, format!("is not TOML: {message}"));
            None
        }
        Err(TopologyError::Faults {
            faults,
            unknown_keys: unknown,
        }) => {
            unknown_keys.extend(unknown.iter().map(|key| format!("{here}: {key}")));
            reader
                .faults
                .extend(faults.into_iter().map(|fault| ConfigFault {
                    key: format!("{here}: {}", fault.key),
                    value: (!fault.value.is_empty()).then_some(fault.value),
                    rule: fault.problem,
                }));
            None
        }
    }
}
