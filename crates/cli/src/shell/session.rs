//! A connection to the cluster as somebody: contexts are found, the principal chosen, nodes named.

use std::path::{Path, PathBuf};

use banyan_client::{Client, Context, Contexts, Options};

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;

/// Where a local cluster leaves its contexts unless told otherwise.
const DEMO_CONTEXTS: &str = "target/demo/contexts.toml";

/// A client that acts as one principal.
pub(crate) struct Session {
    pub(crate) client: Client,
    /// What the registry is known by: the same name may be given again, the nodes' authority is not.
    pub(crate) registry: String,
    /// Names of all nodes that the context lists, in its order.
    pub(crate) nodes: Vec<String>,
    /// The node asked for with `--node`.
    pub(crate) node: Option<String>,
}

/// Who is meant where `--as` says nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Usual {
    /// The only operator of the contexts file: for commands that only operators may give.
    Operator,
    /// Nobody: reading and writing persons is always done in somebody's name.
    Nobody,
}

impl Session {
    /// Finds the context and makes the client. Nothing is sent yet.
    pub(crate) fn open(global: &Global, usual: Usual) -> Result<Self, Failure> {
        let contexts = load(global)?;
        let principal = principal(global, &contexts, usual)?;
        let context = contexts
            .context(&principal)
            .map_err(|error| Failure::because(Exit::Usage, &error))?;
        let nodes: Vec<String> = context
            .targets()
            .iter()
            .map(|target| target.name.clone())
            .collect();
        let node = chosen_node(global, &context, &nodes)?;
        let registry = registry_mark(&context);
        let options = Options {
            deadline: global.deadline(),
            ..Options::default()
        };
        let client = Client::with_options(context, options)
            .map_err(|error| Failure::because(Exit::Usage, &error))?;
        Ok(Self {
            client,
            registry,
            nodes,
            node,
        })
    }

    /// Like [`Self::open`], for the cluster that a PKI directory belongs to.
    pub(crate) fn open_for(global: &Global, usual: Usual, pki: &Path) -> Result<Self, Failure> {
        let own = Some(banyan_pki::contexts_file(pki)).filter(|path| path.is_file());
        if let Some((own, given)) = own.as_ref().zip(global.contexts.as_ref())
            && let Some((ours, theirs)) = authority(own).zip(authority(given))
            && ours != theirs
        {
            return Err(Failure::usage(format!(
                "{} and {} are not for one cluster",
                pki.display(),
                given.display()
            )));
        }
        let contexts = global.contexts.clone().or(own);
        Self::open(
            &Global {
                contexts,
                ..global.clone()
            },
            usual,
        )
    }

    /// The node of `--node`, or the context's first.
    pub(crate) fn any_node(&self) -> Result<&str, Failure> {
        self.node
            .as_deref()
            .or_else(|| self.nodes.first().map(String::as_str))
            .ok_or_else(|| Failure::usage("the context names no endpoint"))
    }
}

fn registry_mark(context: &Context) -> String {
    let mut hasher = blake3::Hasher::new_derive_key("banyan, what a registry is known by, 1");
    hasher.update(context.authority_pem());
    let authority = hasher.finalize().to_hex();
    format!("{} {authority}", context.cluster().unwrap_or_default())
}

fn load(global: &Global) -> Result<Contexts, Failure> {
    let Some(path) = contexts_file(global)?.filter(|path| path.is_file()) else {
        let looked = match &global.contexts {
            Some(given) => given.display().to_string(),
            None => listed(&usual_places()),
        };
        return Err(Failure::new(
            Exit::NotFound,
            format!("no contexts file; looked for {looked}"),
        )
        .with_advice("Start a local cluster, or name the file with --contexts.")
        .with_next("banyan cluster up"));
    };
    Contexts::load(&path).map_err(|error| Failure::because(Exit::Usage, &error))
}

/// The file of `--contexts`, or else the first default one that exists. Default files of different
/// clusters are refused, because their principals and nodes can have the same names.
pub(crate) fn contexts_file(global: &Global) -> Result<Option<PathBuf>, Failure> {
    if global.contexts.is_some() {
        return Ok(global.contexts.clone());
    }
    let mut found = usual_places();
    found.retain(|path| path.is_file());
    let differ = |pair: &[PathBuf]| authority(&pair[0]) != authority(&pair[1]);
    if found.windows(2).any(differ) {
        let files = listed(&found);
        return Err(Failure::usage(format!(
            "these contexts files are not all for one cluster: {files}"
        ))
        .with_advice("Name one with --contexts or BANYAN_CONTEXTS."));
    }
    Ok(found.into_iter().next())
}

/// The server CA of the file's first usable context.
fn authority(path: &Path) -> Option<Vec<u8>> {
    let contexts = Contexts::load(path).ok()?;
    let context = contexts
        .names()
        .find_map(|name| contexts.context(name).ok())?;
    Some(context.authority_pem().to_vec())
}

fn listed(paths: &[PathBuf]) -> String {
    Vec::from_iter(paths.iter().map(|path| path.display().to_string())).join(", ")
}

fn usual_places() -> Vec<PathBuf> {
    let mut places = vec![PathBuf::from(DEMO_CONTEXTS)];
    if let Some(home) = std::env::home_dir() {
        places.push(home.join(".config/banyan/contexts.toml"));
    }
    places.push(PathBuf::from("pki/contexts.toml"));
    places
}

/// The current directory if it describes a cluster, and otherwise that of the demo.
pub(crate) fn usual_directory() -> &'static str {
    let exists = |path| Path::new(path).exists();
    if exists("topology.toml") && exists("pki") && !exists(DEMO_CONTEXTS) {
        "."
    } else {
        "target/demo"
    }
}

fn principal(global: &Global, contexts: &Contexts, usual: Usual) -> Result<String, Failure> {
    if let Some(principal) = &global.principal {
        return Ok(principal.clone());
    }
    let operators: Vec<&str> = contexts
        .names()
        .filter(|name| name.starts_with("operator@"))
        .collect();
    if let (Usual::Operator, [only]) = (usual, operators.as_slice()) {
        return Ok((*only).to_owned());
    }
    let known: Vec<&str> = contexts.names().collect();
    Err(Failure::usage(format!(
        "select a principal with --as; the contexts file has {}",
        known.join(", ")
    ))
    .with_next("banyan --as PRINCIPAL ..."))
}

fn chosen_node(
    global: &Global,
    context: &Context,
    nodes: &[String],
) -> Result<Option<String>, Failure> {
    let Some(wanted) = &global.node else {
        return Ok(None);
    };
    match context.target(wanted) {
        Some(target) => Ok(Some(target.name.clone())),
        None => Err(Failure::new(
            Exit::NotFound,
            format!(
                "no node is called {wanted}; the context has {}",
                nodes.join(", ")
            ),
        )),
    }
}
