//! `banyan pki`: file-based certificate authorities for a topology.

pub(crate) mod document_key;
pub(crate) mod lifecycle;

use std::path::{Path, PathBuf};

use banyan_operator::cluster::{default_topology, topology_text};
use banyan_pki::{self as pki, PkiError};
use banyan_topology::{Node, Topology};
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Generate CAs, certificates and contexts for a topology
    Init(Init),
    /// Issue certificates for a new node, using the CAs created by `init`
    Add(Add),
    /// Issue a certificate and a context for a principal
    Issue(lifecycle::Issue),
    /// Replace the keys and certificates of nodes or principals; the old ones stay valid
    Renew(lifecycle::Renew),
    /// Add the certificates of nodes or principals to crl.pem; see also `cluster revoke`
    Revoke(lifecycle::Revoke),
    /// Issue or renew the certificate of the biometric matching service
    Abis(lifecycle::Abis),
    /// Create, list, rotate or revoke the keys that sign issued documents
    DocumentKey(document_key::DocumentKey),
}

#[derive(Debug, Args)]
pub(crate) struct Add {
    /// Name of the node in the topology file
    #[arg(value_name = "NODE")]
    new: String,
    /// Directory created by `init`, containing the CA keys
    #[arg(long, value_name = "DIRECTORY")]
    dir: PathBuf,
    /// Topology file that defines the node
    #[arg(long, value_name = "FILE")]
    topology: PathBuf,
    /// Certificate validity in days
    #[arg(long, value_name = "DAYS", default_value_t = pki::VALID_DAYS, value_parser = clap::value_parser!(u32).range(1..=3650))]
    days: u32,
    /// Only show what would be created
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Init {
    /// Output directory; must be empty or not exist
    #[arg(long, value_name = "DIRECTORY")]
    dir: PathBuf,
    /// Topology file
    #[arg(long, value_name = "FILE", default_value = default_topology())]
    topology: PathBuf,
    /// Certificate validity in days
    #[arg(long, value_name = "DAYS", default_value_t = pki::VALID_DAYS, value_parser = clap::value_parser!(u32).range(1..=3650))]
    days: u32,
    /// Only show what would be created
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    directory: String,
    contexts: String,
    nodes: usize,
    principals: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct AddShape {
    dry_run: bool,
    node: String,
    directory: String,
    contexts: String,
    endpoint: String,
}

pub(crate) fn run(global: &Global, command: &Command) -> Result<Exit, Failure> {
    match command {
        Command::Init(init) => run_init(global, init),
        Command::Add(add) => run_add(global, add),
        Command::Issue(issue) => issue.run(global),
        Command::DocumentKey(key) => key.run(global),
        Command::Abis(abis) => abis.run(global),
        Command::Renew(renew) => renew.run(global),
        Command::Revoke(revoke) => revoke.run(global),
    }
}

impl From<PkiError> for Failure {
    fn from(error: PkiError) -> Self {
        let exit = match error {
            PkiError::NotEmpty { .. }
            | PkiError::NodeExists { .. }
            | PkiError::NameTaken { .. }
            | PkiError::AbisHost
            | PkiError::Pem(_)
            | PkiError::OtherIssuer { .. }
            | PkiError::Identity(_) => Exit::Usage,
            PkiError::NoNode { .. } | PkiError::NoCertificate { .. } | PkiError::Read { .. } => {
                Exit::NotFound
            }
            _ => Exit::Fault,
        };
        Self::because(exit, &error)
    }
}

fn run_add(global: &Global, add: &Add) -> Result<Exit, Failure> {
    let topology = read_topology(&add.topology)?;
    let options = pki::Options {
        directory: &add.dir,
        topology: &topology,
        valid_days: add.days,
    };
    let made = if add.dry_run {
        pki::check_add_node(&options, &add.new)
    } else {
        pki::add_node(&options, &add.new)
    };
    let folder = made?;
    let endpoint = topology.node(&add.new).map(Node::client_endpoint);
    let shape = AddShape {
        dry_run: add.dry_run,
        node: add.new.clone(),
        directory: folder.display().to_string(),
        contexts: pki::contexts_file(&add.dir).display().to_string(),
        endpoint: format!("https://{}", endpoint.unwrap_or_default()),
    };
    global.output().answer(&shape, || {
        let verb = if shape.dry_run { "Would make" } else { "Made" };
        format!(
            "{verb} certificates for {} in {}.\nTo let clients reach it, add this to their endpoints in {}:\n  {} = \"{}\"",
            shape.node, shape.directory, shape.contexts, shape.node, shape.endpoint
        )
    });
    Ok(Exit::Done)
}

fn run_init(global: &Global, init: &Init) -> Result<Exit, Failure> {
    let topology = read_topology(&init.topology)?;
    let shape = if init.dry_run {
        Shape {
            dry_run: true,
            directory: init.dir.display().to_string(),
            contexts: pki::contexts_file(&init.dir).display().to_string(),
            nodes: topology.nodes().len(),
            principals: banyan_pki::identities::principals(&topology)
                .into_iter()
                .map(|one| one.name)
                .collect(),
        }
    } else {
        let options = pki::Options {
            directory: &init.dir,
            topology: &topology,
            valid_days: init.days,
        };
        let made = pki::create(&options)?;
        Shape {
            dry_run: false,
            directory: made.directory.display().to_string(),
            contexts: made.contexts.display().to_string(),
            nodes: made.nodes,
            principals: made.principals,
        }
    };
    global.output().answer(&shape, || {
        let verb = if shape.dry_run { "Would make" } else { "Made" };
        format!(
            "{verb} certificates for {} nodes and {} principals in {}.\nprincipals  {}\ncontexts    {}\n\
             Keep the keys of the authorities (*-ca.key) away from the nodes.",
            shape.nodes,
            shape.principals.len(),
            shape.directory,
            shape.principals.join(", "),
            shape.contexts
        )
    });
    Ok(Exit::Done)
}

/// Reads and checks a topology file.
pub(crate) fn read_topology(path: &Path) -> Result<Topology, Failure> {
    let text = topology_text(path).map_err(|error| {
        Failure::new(
            Exit::NotFound,
            format!("cannot read {}: {error}", path.display()),
        )
    })?;
    let parsed = Topology::parse(&text).map_err(|error| Failure::because(Exit::Usage, &error))?;
    Ok(parsed.topology)
}
