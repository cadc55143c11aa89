//! Brings a lost or outdated directory up to date from the hosts.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use banyan_io::durable;
use banyan_topology::Node;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer};
use schemars::JsonSchema;
use serde::Serialize;
use webpki::{BorrowedCertRevocationList, CertRevocationList};

use super::directory::Record;
use super::error::{DeployError, unwritable};
use super::history::Entry;
use super::hosts::{LIMIT, in_parallel};
use super::settings::{Settings, TOPOLOGY};
use super::source::{Source, optional};
use crate::host::{Presence, ask_host};

const AUTHORITIES: [&str; 4] = ["peer", "server", "client", "operator"];
const SOURCE: &str = ".deploy/source.json";
const ROLLOUT: &str = ".deploy/last";

/// Contents by path.
type Contents = BTreeMap<String, Vec<u8>>;

/// What `deploy recover` did.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct Recovered {
    dry_run: bool,
    /// The last rollout that the hosts know; 0 if they have recorded none.
    generation: u64,
    /// The files that were missing or differed.
    written: Vec<String>,
    /// The files that were replaced or no longer apply.
    set_aside: Vec<String>,
    /// Where those are now.
    folder: String,
    /// The CAs whose keys are not in the directory.
    keyless_authorities: Vec<String>,
    problems: Vec<String>,
}

impl Recovered {
    /// Whether every host was read, and they agree.
    pub fn is_complete(&self) -> bool {
        self.problems.is_empty()
    }

    /// The result as text.
    pub fn words(&self) -> String {
        let (write, keep) = match self.dry_run {
            true => ("Would write", "would be"),
            false => ("Wrote", "is"),
        };
        let mut lines = Vec::from_iter(self.problems.iter().map(|it| format!("problem: {it}")));
        let (count, generation) = (self.written.len(), self.generation);
        lines.push(format!(
            "{write} {count} files, as of rollout {generation}."
        ));
        let kept = self.set_aside.iter();
        lines.extend(kept.map(|it| format!("The previous {it} {keep} in {}/.", self.folder)));
        if !self.keyless_authorities.is_empty() {
            lines.push(format!(
                "These CAs have no key here: {}. See \"A lost or outdated directory\" in docs/operate/deployment.md.",
                self.keyless_authorities.join(", ")
            ));
        }
        lines.join("\n")
    }
}

/// Recovers the directory at `path`, beginning at the voter's host with this address.
///
/// # Errors
/// [`DeployError`].
pub async fn recover(path: &Path, address: &str, dry_run: bool) -> Result<Recovered, DeployError> {
    let _lock = super::lock(path)?;
    let (source, settings) = newest_source(path, address).await?;
    let mut nodes = Vec::from_iter(settings.topology.nodes());
    nodes.sort_by_key(|it| !it.is_voter());
    let fetched = in_parallel(&nodes, async |node| {
        let named = settings.config(node).files().map(|it| it.1.to_owned());
        let own = [format!("pki/nodes/{}", node.name()), ROLLOUT.to_owned()];
        fetch(node.host(), &Vec::from_iter(named.chain(own))).await
    });
    let hosts = Vec::from_iter(nodes.iter().copied().zip(fetched.await));
    let mut result = Recovered {
        dry_run,
        ..Recovered::default()
    };
    // Whether a node has ever run is not recovered, because an outdated answer loses data.
    let mut record = Record {
        generation: source.generation,
        rollouts: source.rollouts,
        ..Record::default()
    };
    record.failures = Record::read(path)?.unwrap_or_default().failures;
    let mut files = Contents::from_iter(source.files.into_iter().map(|it| (it.0, it.1.into())));
    for (node, found) in hosts {
        let (name, is_voter) = (node.name(), node.is_voter());
        let Ok(mut found) = found.inspect_err(|it| result.problems.push(format!("{name}: {it}")))
        else {
            continue;
        };
        let last = found.remove(ROLLOUT).unwrap_or_default();
        if let Some(last) = Entry::parse(&String::from_utf8_lossy(&last)) {
            record.generation = record.generation.max(last.generation * u64::from(is_voter));
            record.rollouts.insert(last.id);
        }
        for (file, bytes) in found {
            if *files.entry(file.clone()).or_insert_with(|| bytes.clone()) != bytes {
                let problem = format!("{name} has another {file}; the first node's was taken");
                result.problems.push(problem);
            }
        }
    }
    share_trust(path, &nodes, &mut files)?;
    result.generation = record.generation;
    result.install(path, &nodes, &files)?;
    if !dry_run {
        record.write(path)?;
    }
    Ok(result)
}

/// Reads these files of a host's configuration directory, and the files in these folders.
async fn fetch(address: &str, paths: &[String]) -> Result<Contents, String> {
    let call = [&["show_files".to_owned()], paths].concat();
    let text = ask_host(address, Presence::Unknown, &call, None, LIMIT).await;
    let is_asked = |file: &str| {
        let (folder, name) = file.rsplit_once('/').unwrap_or_default();
        let is_pki = name.ends_with(".pem") || name.ends_with(".key") || name.ends_with(".json");
        let is_folder = |it: &String| it == folder && it.starts_with("pki/nodes/") && is_pki;
        paths.iter().any(|it| it == file || is_folder(it))
    };
    let mut files = Contents::new();
    for line in text.map_err(|it| it.to_string())?.lines() {
        let (content, file) = line.split_once(' ').unwrap_or_default();
        let content = BASE64_STANDARD
            .decode(content)
            .map_err(|it| it.to_string())?;
        files.extend(is_asked(file).then(|| (file.to_owned(), content)));
    }
    Ok(files)
}

async fn saved_source(address: &str) -> Result<Option<Source>, String> {
    let found = fetch(address, &[SOURCE.to_owned()]).await?;
    let json = found.get(SOURCE).map(|it| String::from_utf8_lossy(it));
    Ok(json.and_then(|it| Source::parse(&it)))
}

/// The host at `address` may have missed a rollout, so the other voters are asked too.
async fn newest_source(path: &Path, address: &str) -> Result<(Source, Settings), DeployError> {
    let parse = |source: &Source| {
        let topology = source.files.get(TOPOLOGY).map_or("", String::as_str);
        Settings::parse(topology, |node| {
            Ok(source.files.get(&format!("{node}.toml")).cloned())
        })
    };
    let unreachable = |cause| DeployError::Unreachable(format!("{address}: {cause}"));
    let mut source = match saved_source(address).await.map_err(unreachable)? {
        Some(source) => source,
        None if path.join(TOPOLOGY).exists() => {
            Source::read(path, &Settings::load(path)?, &Record::default())?
        }
        None => installed_source(address).await.map_err(unreachable)?,
    };
    let settings = parse(&source)?;
    let voters = Vec::from_iter(settings.topology.voters());
    // A host that cannot be read is reported with its node.
    let others = in_parallel(&voters, async |it| saved_source(it.host()).await).await;
    for other in others.into_iter().flatten().flatten() {
        if other.generation > source.generation {
            source = other;
        }
    }
    let settings = parse(&source)?;
    Ok((source, settings))
}

/// Hosts that have recorded no rollout have only the topology and their own configurations.
async fn installed_source(address: &str) -> Result<Source, String> {
    let read = async |address: &str, file: String| {
        let found = fetch(address, std::slice::from_ref(&file))
            .await?
            .remove(&file);
        let found = found.ok_or(format!("{address} has no {file}"))?;
        Ok::<_, String>((file, String::from_utf8_lossy(&found).into_owned()))
    };
    let topology = read(address, TOPOLOGY.into()).await?;
    let parsed = banyan_topology::Topology::parse(&topology.1).map_err(|it| it.to_string())?;
    let configs = in_parallel(parsed.topology.nodes(), async |node| {
        let config = read(node.host(), format!("{}.toml", node.name())).await;
        config.map_err(|cause| format!("the configuration of {}: {cause}", node.name()))
    });
    let configs = configs.await.into_iter().chain([Ok(topology)]);
    Ok(Source {
        files: configs.collect::<Result<_, _>>()?,
        ..Source::default()
    })
}

/// Derives the files of `pki/` itself from the voters' folders, and gives every node the newest.
fn share_trust(path: &Path, nodes: &[&Node], files: &mut Contents) -> Result<(), DeployError> {
    let voters = nodes.iter().filter(|it| it.is_voter());
    let folders = Vec::from_iter(voters.map(|it| format!("pki/nodes/{}", it.name())));
    // Lists and key sets only grow, so the longest is the newest.
    let newest = |files: &Contents, name: &str, by: &str| {
        let size = |folder: &&String| files.get(&format!("{folder}/{by}")).map(Vec::len);
        files
            .get(&format!("{}/{name}", folders.iter().max_by_key(size)?))
            .cloned()
    };
    if newest(files, "peer-ca.pem", "peer-ca.pem").is_none() {
        let cause = "no voter's host has certificates, or none could be read";
        return Err(DeployError::Unreachable(cause.into()));
    }
    let lists = newest(files, "crl.pem", "crl.pem").unwrap_or_default();
    for authority in AUTHORITIES {
        let name = format!("{authority}-ca.pem");
        let Some(trusted) = newest(files, &name, &name) else {
            continue;
        };
        let file = path.join("pki").join(&name);
        let own = optional(fs::read(&file), &file)?.unwrap_or_else(|| trusted.clone());
        let first = CertificateDer::from_pem_slice(&own).ok();
        let mut all = CertificateDer::pem_slice_iter(&trusted).flatten();
        let Some(certificate) = first.filter(|own| all.any(|it| it == *own)) else {
            return Err(DeployError::Invalid(format!(
                "the voters do not trust this directory's pki/{name}; recover into an empty directory"
            )));
        };
        let list = list_of(&certificate, &String::from_utf8_lossy(&lists));
        files.extend(list.map(|it| (format!("pki/{authority}-crl.pem"), it.into())));
        files.insert(format!("pki/{name}"), own);
    }
    for (name, by) in [
        ("crl.pem", "crl.pem"),
        ("document.key", "document-keys.json"),
        ("document-keys.json", "document-keys.json"),
    ] {
        let Some(bytes) = newest(files, name, by) else {
            continue;
        };
        for folder in nodes.iter().map(|it| format!("pki/nodes/{}", it.name())) {
            if files.contains_key(&format!("{folder}/peer.pem")) || path.join(&folder).exists() {
                files.insert(format!("{folder}/{name}"), bytes.clone());
            }
        }
        files.insert(format!("pki/{name}"), bytes);
    }
    Ok(())
}

/// The list in a bundle whose issuer this certificate names.
fn list_of(authority: &[u8], bundle: &str) -> Option<String> {
    let mut lists = bundle.split_inclusive("-----END X509 CRL-----");
    let list = lists.find(|pem| {
        let der = CertificateRevocationListDer::from_pem_slice(pem.as_bytes());
        der.is_ok_and(|der| {
            let list = BorrowedCertRevocationList::from_der(&der).map(CertRevocationList::from);
            list.is_ok_and(|list| {
                let name = list.issuer();
                !name.is_empty() && authority.windows(name.len()).any(|it| it == name)
            })
        })
    })?;
    Some(format!("{}\n", list.trim()))
}

impl Recovered {
    /// Writes the files that differ, and moves what they replace into a new folder.
    fn install(
        &mut self,
        path: &Path,
        nodes: &[&Node],
        files: &Contents,
    ) -> Result<(), DeployError> {
        let exists = |file: &String| path.join(file).exists();
        let configs = nodes.iter().map(|it| format!("{}.toml", it.name()));
        self.set_aside = Vec::from_iter(configs.filter(|it| exists(it) && !files.contains_key(it)));
        for (file, bytes) in files {
            let old = optional(fs::read(path.join(file)), &path.join(file))?;
            if old.as_ref() == Some(bytes) {
                continue;
            }
            self.written.push(file.clone());
            // The key of a principal's earlier certificate does not fit the new one.
            let client = file
                .strip_suffix(".pem")
                .filter(|it| it.starts_with("pki/clients/"));
            let stale = client.map(|it| format!("{it}.key")).into_iter();
            self.set_aside
                .extend(stale.chain([file.clone()]).filter(exists));
        }
        let keyless = AUTHORITIES
            .into_iter()
            .filter(|it| !exists(&format!("pki/{it}-ca.key")));
        self.keyless_authorities = keyless.map(str::to_owned).collect();
        let mut folders = (1..u32::MAX).map(|it| format!("replaced-{it}"));
        self.folder = folders.find(|it| !exists(it)).unwrap_or_default();
        if self.dry_run {
            return Ok(());
        }
        let make_parent = |file: &Path| durable::create_directory(&file.with_file_name(""), 0o700);
        for file in &self.set_aside {
            let to = path.join(&self.folder).join(file);
            make_parent(&to)
                .and_then(|()| durable::rename(&path.join(file), &to))
                .map_err(unwritable(&to))?;
        }
        for file in &self.written {
            let to = path.join(file);
            let staged = to.with_added_extension("new");
            make_parent(&to)
                .and_then(|()| durable::stage(&staged, 0o600, &[&files[file]]))
                .and_then(|()| durable::rename(&staged, &to))
                .map_err(unwritable(&to))?;
        }
        Ok(())
    }
}
