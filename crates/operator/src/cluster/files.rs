//! The files of a local cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, Read, Seek, SeekFrom, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use banyan_topology::{SiteRole, Topology};
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde::{Deserialize, Serialize};

use super::process::ProcessMark;
use super::{ClusterError, Options};
use banyan_pki::identities;

const BUILTIN_TOPOLOGY: &str = "builtin:local";
const STATE_FILE: &str = "cluster.json";
const ENCRYPTION: &str = "# Beside the data, this key protects nothing. See docs/operate/encryption.md.\n\
                          [encryption]\nkey_file = \"master.key\"\n\n";
const PLAIN_TEXT: &str = "[encryption]\nplain_text = true\n\n";
/// How much of a log an error shows.
const TAIL_BYTES: u64 = 2000;

/// Where a cluster's files are. All paths are absolute.
#[derive(Debug, Clone)]
pub struct Layout {
    pub directory: PathBuf,
}

/// What runs.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct StateFile {
    pub(super) cluster: String,
    pub(super) banyand: PathBuf,
    pub(super) nodes: BTreeMap<String, ProcessMark>,
    /// Nodes that were made here and have not answered yet: these alone may form their data directories.
    #[serde(default)]
    pub(super) unformed: BTreeSet<String>,
    /// Nodes that somebody is ending and means to start again.
    #[serde(default)]
    pub(super) leaving: BTreeSet<String>,
    /// Ids of nodes that a recovery went on without. One that takes the place of another has an id of its own.
    #[serde(default)]
    pub(super) lost: BTreeSet<u64>,
}

/// Where the node's program was looked for.
#[derive(Debug, thiserror::Error)]
pub enum BinaryError {
    #[error("{path} is not a file: it was given as the node's program")]
    Given { path: PathBuf },
    #[error(
        "no banyand found (looked at {looked}): install it beside banyan with `make install`, or set BANYAND_BIN"
    )]
    NotFound { looked: String },
}

/// Finds the node's program: the given path, `BANYAND_BIN`, else beside the running program.
///
/// # Errors
/// [`BinaryError`].
#[expect(
    clippy::disallowed_methods,
    reason = "BANYAND_BIN is documented: tests have no command line"
)]
pub fn find_banyand(given: Option<&Path>) -> Result<PathBuf, BinaryError> {
    let named = given
        .map(Path::to_owned)
        .or_else(|| std::env::var_os("BANYAND_BIN").map(Into::into));
    if let Some(path) = named {
        return match path.canonicalize() {
            Ok(found) if found.is_file() => Ok(found),
            _ => Err(BinaryError::Given { path }),
        };
    }
    let here = std::env::current_exe().unwrap_or_default();
    // Cargo puts a test in `build/PACKAGE/HASH/out`, below the folder of the programs.
    let is_test = here.parent().is_some_and(|folder| folder.ends_with("out"));
    let mut folders = here
        .ancestors()
        .skip(1)
        .step_by(4)
        .take(if is_test { 2 } else { 1 });
    folders
        .find_map(|folder| Some(folder.join("banyand")).filter(|path| path.is_file()))
        .ok_or_else(|| BinaryError::NotFound {
            looked: here.with_file_name("banyand").display().to_string(),
        })
}

impl Layout {
    /// Makes the directory if it is missing.
    pub(super) fn new(directory: &Path) -> Result<Layout, ClusterError> {
        let used = |source| ClusterError::File {
            path: directory.to_owned(),
            source,
        };
        fs::create_dir_all(directory).map_err(used)?;
        Ok(Layout {
            directory: directory.canonicalize().map_err(used)?,
        })
    }

    pub fn pki(&self) -> PathBuf {
        self.directory.join("pki")
    }

    /// The certificate of those who issue operators theirs.
    pub fn operator_authority(&self) -> PathBuf {
        self.pki().join("operator-ca.pem")
    }

    /// The certificate and the key of a client.
    pub fn client_files(&self, principal: &str) -> (PathBuf, PathBuf) {
        let stem = self.pki().join("clients").join(principal);
        let file = |extension| stem.with_added_extension(extension);
        (file("pem"), file("key"))
    }

    /// The key that encrypts the cluster's backups.
    pub fn backup_key(&self) -> PathBuf {
        self.directory.join("backup.key")
    }

    pub fn contexts(&self) -> PathBuf {
        self.directory.join("contexts.toml")
    }

    pub fn topology(&self) -> PathBuf {
        self.directory.join("topology.toml")
    }

    pub fn node(&self, name: &str) -> PathBuf {
        self.directory.join("nodes").join(name)
    }

    pub fn node_config(&self, name: &str) -> PathBuf {
        self.node(name).join("node.toml")
    }

    /// The key that wraps a node's key ring.
    pub fn master_key(&self, name: &str) -> PathBuf {
        self.node(name).join("master.key")
    }

    /// Fails if a node's configuration names a master key that is gone. The node would wait for it.
    pub(super) fn check_master_key(&self, name: &str) -> Result<(), ClusterError> {
        let config = fs::read_to_string(self.node_config(name)).unwrap_or_default();
        let path = self.master_key(name);
        if !config.contains(ENCRYPTION.trim_end()) || path.exists() {
            return Ok(());
        }
        let code = banyan_wire::errors::Code::EncryptionKey;
        let cause = format!(
            "{} {}: {} is missing",
            code.label(),
            code.name(),
            path.display()
        );
        let source = io::Error::other(cause);
        Err(ClusterError::File { path, source })
    }

    pub fn node_log(&self, name: &str) -> PathBuf {
        self.node(name).join("banyand.log")
    }

    /// Where the reports of drills are filed.
    pub fn drills(&self) -> PathBuf {
        self.directory.join("drills")
    }

    /// Where [`LocalCluster::copy_of`](super::LocalCluster::copy_of) puts the copy of a node.
    pub(super) fn copy(&self) -> PathBuf {
        self.directory.join("copy")
    }

    fn state(&self) -> PathBuf {
        self.directory.join(STATE_FILE)
    }

    pub(super) fn read_state(&self) -> Result<Option<StateFile>, ClusterError> {
        let path = self.state();
        let text = match fs::read_to_string(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => return Err(ClusterError::File { path, source }),
        };
        serde_json::from_str(&text)
            .map(Some)
            .map_err(|error| ClusterError::StateFile {
                path,
                reason: error.to_string(),
            })
    }

    pub(super) fn write_state(&self, state: &StateFile) -> Result<(), ClusterError> {
        let path = self.state();
        let written = serde_json::to_vec_pretty(state)
            .map_err(io::Error::other)
            .and_then(|bytes| banyan_io::durable::replace(&path, &bytes));
        written.map_err(|source| ClusterError::File { path, source })
    }

    pub(super) fn read_topology(&self) -> Result<Topology, ClusterError> {
        read_topology(&self.topology())
    }

    pub(super) fn write_topology(&self, topology: &Topology) -> Result<(), ClusterError> {
        write(&self.topology(), &topology.to_toml())
    }

    pub(super) fn write_contexts(&self, topology: &Topology) -> Result<(), ClusterError> {
        let principals = identities::principals(topology);
        write(
            &self.contexts(),
            &identities::render_contexts(topology, &principals, "pki/"),
        )
    }

    pub(super) fn add_citizen(
        &self,
        topology: &Topology,
        person: u64,
    ) -> Result<String, ClusterError> {
        let citizen = identities::Principal::citizen(topology, person);
        let pki = banyan_pki::Directory::open(&self.pki(), false)?;
        if !self.client_files(&citizen.name).0.exists() {
            pki.issue(&citizen, topology, banyan_pki::VALID_DAYS)?;
            let (path, context) = (
                self.contexts(),
                identities::render_context(topology, &citizen, "pki/"),
            );
            let file = fs::File::options().append(true).open(&path);
            file.and_then(|mut file| file.write_all(context.as_bytes()))
                .map_err(|source| ClusterError::File { path, source })?;
        }
        Ok(citizen.name)
    }

    /// The directory that stands in for a site's image store.
    pub fn images(&self, site: &str) -> PathBuf {
        self.directory.join("images").join(site)
    }

    /// Writes every node's configuration. Nodes outside the provinces get the image key and one
    /// image directory for each of their sites, if there are at least two.
    pub(super) fn write_node_configs(
        &self,
        topology: &Topology,
        options: &Options,
        encrypted: bool,
    ) -> Result<(), ClusterError> {
        let sites = topology
            .sites()
            .iter()
            .filter(|site| site.role() != SiteRole::Province);
        let sites: Vec<&str> = sites.map(|site| site.name()).collect();
        let mut section = String::from("[images]\nkey_file = \"images.key\"\n");
        for site in &sites {
            let path = self.images(site);
            fs::create_dir_all(&path).map_err(|source| ClusterError::File { path, source })?;
            section.push_str(&format!("sites.{site}.dir = \"../../images/{site}\"\n"));
        }
        section.push('\n');
        let backup = "[backup]\nkey_file = \"../../backup.key\"\ninterval = \"1s\"\n";
        let declined = match options.declines_backups {
            true => "declined = true\n",
            false => "",
        };
        let encryption = if encrypted { ENCRYPTION } else { PLAIN_TEXT };
        let consent = topology.first_voter().map_or_else(String::new, |voter| {
            format!(
                "[consent]\nissuer = \"https://{}\"\n\n",
                voter.http_endpoint()
            )
        });
        let common = format!("{consent}{backup}{declined}\n{encryption}");
        section.push_str(&common);
        // A key that is already here may be needed to restore into this cluster.
        if !self.backup_key().exists() {
            write_key(self.backup_key(), &new_key())?;
        }
        let key = new_key();
        for node in topology.nodes() {
            if sites.len() < 2 || !sites.contains(&node.site()) {
                self.write_node_config(node.name(), options, &common)?;
            } else {
                self.write_node_config(node.name(), options, &section)?;
                write_key(self.node(node.name()).join("images.key"), &key)?;
            }
            // A key that is already here may belong to data.
            if encrypted && !self.master_key(node.name()).exists() {
                write_key(self.master_key(node.name()), &new_key())?;
            }
        }
        Ok(())
    }

    pub(super) fn write_node_config(
        &self,
        name: &str,
        options: &Options,
        sections: &str,
    ) -> Result<(), ClusterError> {
        let data = match &options.data_root {
            Some(root) => root.join(name),
            None => PathBuf::from("data"),
        };
        let folder = self.node(name);
        fs::create_dir_all(&folder).map_err(|source| ClusterError::File {
            path: folder,
            source,
        })?;
        // Debug quoting of a path is TOML's for everything that a path of ours holds.
        let text = format!(
            "[node]\nname = {name:?}\ntopology = \"../../topology.toml\"\ndata_dir = {data:?}\n\n\
             [tls]\ndir = \"../../pki/nodes/{name}\"\n\n\
             {sections}[log]\nformat = \"json\"\nlevel = \"info\"\n\n\
             # Loads register in minutes what an area does in a year.\n\
             [registrars]\nnumbers_per_day = 1000000000\n\n[drills]\ncut_links = true\ndisturb_disk = true\nreports_dir = \"../../drills\"\n\n{}{}",
            options.extra_config,
            options
                .particular
                .get(name)
                .map_or("", |particular| particular.extra_config.as_str()),
        );
        write(&self.node_config(name), &text)
    }
}

/// The topology to use when none is given: the checkout's file if it exists, else the built-in copy.
pub fn default_topology() -> &'static str {
    let file = "cluster/local.toml";
    if Path::new(file).exists() {
        file
    } else {
        BUILTIN_TOPOLOGY
    }
}

/// Reads a topology file, or returns the embedded topology for the name `builtin:local`.
///
/// # Errors
/// The file cannot be read.
pub fn topology_text(path: &Path) -> io::Result<String> {
    if path == Path::new(BUILTIN_TOPOLOGY) {
        return Ok(include_str!("../../../../cluster/local.toml").to_owned());
    }
    fs::read_to_string(path)
}

pub(super) fn read_topology(path: &Path) -> Result<Topology, ClusterError> {
    let text = topology_text(path).map_err(|source| ClusterError::File {
        path: path.to_owned(),
        source,
    })?;
    Topology::parse(&text)
        .map(|parsed| parsed.topology)
        .map_err(|source| ClusterError::Topology {
            path: path.to_owned(),
            source,
        })
}

/// Returns a random key as 64 hex digits.
pub fn new_key() -> String {
    hex::encode(rand::make_rng::<StdRng>().random::<[u8; 32]>())
}

pub(super) fn write_key(path: PathBuf, key: &str) -> Result<(), ClusterError> {
    let file = fs::File::options()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(&path);
    file.and_then(|mut file| writeln!(file, "{key}").and_then(|()| file.sync_all()))
        .map_err(|source| ClusterError::File { path, source })
}

pub(super) fn write(path: &Path, text: &str) -> Result<(), ClusterError> {
    fs::write(path, text).map_err(|source| ClusterError::File {
        path: path.to_owned(),
        source,
    })
}

/// The last lines of a log, for an error.
pub(super) fn tail(path: &Path) -> String {
    let read = || -> io::Result<String> {
        let mut file = fs::File::open(path)?;
        let size = file.metadata()?.len();
        file.seek(SeekFrom::Start(size.saturating_sub(TAIL_BYTES)))?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    };
    read().unwrap_or_else(|error| format!("(its log cannot be read: {error})"))
}
