//! Issues, renews and revokes certificates in a directory made by [`create`](crate::create).

use std::fs::File;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use banyan_topology::{Node, Site, Topology};
use banyan_wire::identity::{Identity, principal_of};
use rcgen::ExtendedKeyUsagePurpose::ServerAuth;

use crate::certificate::{authority_of, damaged};
use crate::identities::{self, Principal, PrincipalRole};
use crate::{ABIS, Authority, Certificate, Leaf, Maker, Options, PkiError, Validity};
use crate::{
    contexts_file, files, find_node, host_names, node_directory, revocation, server_names,
};

/// An open PKI directory. It is locked, so that concurrent revocations cannot lose each other.
#[derive(Debug)]
pub struct Directory {
    path: PathBuf,
    dry_run: bool,
    _lock: File,
}

impl Directory {
    /// Waits for the lock. With `dry_run`, no method writes anything.
    pub fn open(path: &Path, dry_run: bool) -> Result<Self, PkiError> {
        let lock = File::open(path).map_err(files::unreadable(path))?;
        lock.lock().map_err(files::unreadable(path))?;
        Ok(Self {
            path: path.to_owned(),
            dry_run,
            _lock: lock,
        })
    }

    /// The file to copy to every node after a revocation.
    pub fn crl_file(&self) -> PathBuf {
        self.path.join(revocation::BUNDLE)
    }

    /// The topology's nodes and all principals, except those that are revoked.
    pub fn active_names(&self, topology: &Topology) -> Result<Vec<String>, PkiError> {
        let clients = files::list(&self.path.join("clients"))?;
        let clients = clients.iter().filter_map(|file| file.strip_suffix(".pem"));
        let mut names = Vec::new();
        for name in topology
            .nodes()
            .iter()
            .map(|node| node.name())
            .chain(clients)
        {
            if self.is_active(name)? {
                names.push(name.to_owned());
            }
        }
        Ok(names)
    }

    /// Issues a certificate for a new or revoked principal, and adds its context.
    pub fn issue(
        &self,
        principal: &Principal,
        topology: &Topology,
        days: u32,
    ) -> Result<Certificate, PkiError> {
        let name = &principal.name;
        if self.is_active(name)? || self.is_node(name) {
            return Err(PkiError::NameTaken { name: name.clone() });
        }
        let identity = Identity::parse(&principal.uri(topology))?;
        let contexts = files::read_optional(&contexts_file(&self.path))?;
        let certificate = self.sign_client(name, &identity, &self.maker(topology, days)?)?;
        if !self.dry_run && !contexts.contains(&format!("[contexts.\"{name}\"]")) {
            let contexts = contexts + &identities::render_context(topology, principal, "");
            files::replace(&self.path, &[("contexts.toml", &contexts)])?;
        }
        Ok(certificate)
    }

    /// Issues or renews the server certificate of the biometric matching service at `host`.
    pub fn issue_abis(
        &self,
        host: &str,
        topology: &Topology,
        days: u32,
    ) -> Result<Certificate, PkiError> {
        let is_label = |it: &str| {
            !it.is_empty()
                && it
                    .bytes()
                    .all(|it| it.is_ascii_alphanumeric() || it == b'-')
        };
        if host.parse::<IpAddr>().is_err() && !host.split('.').all(is_label) {
            return Err(PkiError::AbisHost);
        }
        if self.is_node(ABIS) || self.path.join(format!("clients/{ABIS}.pem")).exists() {
            return Err(PkiError::NameTaken { name: ABIS.into() });
        }
        let authority = Authority::read(&self.path, "server")?;
        let leaf = self.maker(topology, days)?.leaf(
            ABIS,
            host_names(host, ABIS),
            &[ServerAuth],
            &authority,
        )?;
        let folder = node_directory(&self.path, ABIS);
        if !self.dry_run {
            files::make_directory(&folder)?;
            for name in ["peer-ca.pem", revocation::BUNDLE] {
                let text = files::read_optional(&self.path.join(name))?;
                if !text.is_empty() {
                    files::replace(&folder, &[(name, &text)])?;
                }
            }
        }
        self.store(&folder, "server", &leaf)
    }

    /// Replaces the keys and certificates of these nodes and principals; the old ones stay valid.
    /// A principal keeps its identity. A node's identity and address come from the topology. Its
    /// further server names do too if its site lists any, and are otherwise kept.
    pub fn renew(
        &self,
        names: &[String],
        topology: &Topology,
        days: u32,
    ) -> Result<Vec<Certificate>, PkiError> {
        let maker = self.maker(topology, days)?;
        // Look up every name before changing anything.
        let current: Result<Vec<_>, _> = names.iter().map(|name| self.current(name)).collect();
        let mut renewed = Vec::new();
        for (name, current) in names.iter().zip(current?) {
            if let [client] = current.as_slice() {
                if name == ABIS && client.identity.is_none() {
                    return Err(PkiError::AbisHost);
                }
                let identity = client
                    .identity
                    .as_ref()
                    .ok_or("it has no banyan:// identity");
                renewed.push(self.sign_client(
                    name,
                    identity.map_err(damaged(&client.path))?,
                    &maker,
                )?);
                continue;
            }
            let [peers, servers] = ["peer", "server"].map(|ca| Authority::read(&self.path, ca));
            let (node, kept) = (find_node(topology, name)?, further_names(name, &current));
            let further = server_names(topology, node).unwrap_or(&kept);
            for (stem, leaf) in maker.node_leaves(node, further, &peers?, &servers?)? {
                renewed.push(self.store(&node_directory(&self.path, name), stem, &leaf)?);
            }
        }
        Ok(renewed)
    }

    /// Whether a node's certificates have the identity and the names that the topology gives it.
    pub fn fits(&self, node: &Node, topology: &Topology) -> Result<bool, PkiError> {
        let current = self.current(node.name())?;
        let [peer, server] = current.as_slice() else {
            return Ok(false);
        };
        let identity = Identity::parse(&identities::of_node(topology, node))?;
        let host = canonical(node.host());
        let has_listed_names = |listed: &[String]| {
            let listed = Vec::from_iter(listed.iter().map(|it| canonical(it)));
            let further = further_names(node.name(), &current);
            listed.iter().all(|it| server.hosts.contains(it))
                && further.iter().all(|it| listed.contains(it))
        };
        Ok(peer.identity == Some(identity)
            && current.iter().all(|it| it.hosts.contains(&host))
            && server_names(topology, node).is_none_or(has_listed_names))
    }

    /// Gives the contexts that `pki` wrote the topology's current endpoints, and leaves edited ones
    /// alone. Returns whether the file differed.
    pub fn refresh_contexts(&self, topology: &Topology) -> Result<bool, PkiError> {
        let old = files::read_optional(&contexts_file(&self.path))?;
        let sections = old.trim_end().split("\n\n");
        let sections = sections.map(|it| self.refreshed(it, topology).unwrap_or(it.to_owned()));
        let new = Vec::from_iter(sections).join("\n\n");
        let differs = new != old.trim_end();
        if differs && !self.dry_run {
            files::replace(&self.path, &[("contexts.toml", &(new + "\n"))])?;
        }
        Ok(differs)
    }

    fn refreshed(&self, section: &str, topology: &Topology) -> Option<String> {
        let (name, _) = section.strip_prefix("[contexts.\"")?.split_once('"')?;
        let (head, endpoints) = section.split_once(".endpoints]\n")?;
        let home = head.lines().find_map(|it| it.strip_prefix("home = "));
        let home = home.unwrap_or_default().trim_matches('"');
        let site = topology.node(home).map(Node::site);
        let site = site.or(topology.site(home).map(Site::name));
        let principal = identities::find(topology, name).or_else(|| {
            let role = match authority_of(self.current(name).ok()?.first()?.identity.as_ref()) {
                "operator" => PrincipalRole::Operator,
                _ => PrincipalRole::Centre,
            };
            let home = site.unwrap_or(identities::centre_site(topology)).to_owned();
            let name = name.to_owned();
            Some(Principal { name, home, role })
        })?;
        let new = identities::render_context(topology, &principal, "");
        let is_generated = |line: &str| line.starts_with("home = ") || new.contains(line);
        let is_node = |line: &str| line.split_once(" = ").is_some_and(|it| self.is_node(it.0));
        (head.lines().all(is_generated) && endpoints.lines().all(is_node))
            .then(|| new.trim().into())
    }

    /// Revokes every certificate ever issued to these names, or only those that were replaced.
    pub fn revoke(
        &self,
        names: &[String],
        superseded_only: bool,
    ) -> Result<Vec<Certificate>, PkiError> {
        let revoked = self.issued_to(names, superseded_only)?;
        revocation::require_own(&self.path, &revoked)?;
        revocation::revoke(&self.path, &revoked, self.dry_run)?;
        Ok(revoked)
    }

    /// Like [`Self::revoke`], but also takes certificates of earlier CAs. The lists cannot revoke
    /// those, so the caller must add the result to the cluster's replicated set.
    pub fn revoke_for_cluster(
        &self,
        names: &[String],
        superseded_only: bool,
    ) -> Result<Vec<Certificate>, PkiError> {
        let revoked = self.issued_to(names, superseded_only)?;
        revocation::revoke(&self.path, &revoked, self.dry_run)?;
        Ok(revoked)
    }

    fn issued_to(
        &self,
        names: &[String],
        superseded_only: bool,
    ) -> Result<Vec<Certificate>, PkiError> {
        let mut revoked = Vec::new();
        for name in names {
            for current in self.current(name)? {
                let path = current.path.with_extension("superseded");
                let earlier = Certificate::parse(&path, &files::read_optional(&path)?)?;
                // An interrupted renewal may have listed the current certificate.
                revoked.extend(
                    earlier
                        .into_iter()
                        .filter(|one| one.serial != current.serial),
                );
                revoked.extend((!superseded_only).then_some(current));
            }
        }
        Ok(revoked)
    }

    /// What `crl.pem` and the document key set revoke, and `further` certificates.
    pub fn revocations(&self, further: &[Certificate]) -> Result<crate::Revoked, PkiError> {
        revocation::revocations(&self.path, further)
    }

    /// Revokes these document keys, makes a new one if asked to or if none is usable, and copies
    /// the result into every node's folder.
    pub fn document_key(
        &self,
        rotate: bool,
        revoke: &[String],
    ) -> Result<crate::DocumentKeys, PkiError> {
        crate::document_key::update(&self.path, rotate, revoke, self.dry_run)
    }

    fn maker<'a>(&self, topology: &'a Topology, valid_days: u32) -> Result<Maker<'a>, PkiError> {
        let options = Options {
            directory: &self.path,
            topology,
            valid_days,
        };
        options.check()?;
        Ok(Maker {
            topology,
            validity: Validity::days(valid_days),
        })
    }

    fn is_node(&self, name: &str) -> bool {
        node_directory(&self.path, name).join("peer.pem").exists()
    }

    fn is_active(&self, name: &str) -> Result<bool, PkiError> {
        match self.current(name) {
            Err(PkiError::NoCertificate { .. }) => Ok(false),
            current => Ok(!revocation::is_revoked(&self.path, &current?[0])?),
        }
    }

    /// A principal's certificate, or a node's peer and server certificates.
    fn current(&self, name: &str) -> Result<Vec<Certificate>, PkiError> {
        // This also keeps the name from leaving the directory.
        principal_of(name)?;
        let client = self.path.join(format!("clients/{name}.pem"));
        let abis = node_directory(&self.path, ABIS).join("server.pem");
        let paths = if self.is_node(name) {
            let node = node_directory(&self.path, name);
            vec![node.join("peer.pem"), node.join("server.pem")]
        } else if client.exists() {
            vec![client]
        } else if name == ABIS && abis.exists() {
            vec![abis]
        } else {
            return Err(PkiError::NoCertificate {
                name: name.to_owned(),
                path: self.path.clone(),
            });
        };
        let read = |path: &PathBuf| Certificate::first(path, &files::read_optional(path)?);
        paths.iter().map(read).collect()
    }

    fn sign_client(
        &self,
        name: &str,
        identity: &Identity,
        maker: &Maker<'_>,
    ) -> Result<Certificate, PkiError> {
        let authority = Authority::read(&self.path, authority_of(Some(identity)))?;
        let leaf = maker.client_leaf(name, &identity.to_string(), &authority)?;
        self.store(&self.path.join("clients"), name, &leaf)
    }

    fn store(&self, folder: &Path, stem: &str, (pem, key): &Leaf) -> Result<Certificate, PkiError> {
        let [history_file, key_file, pem_file] =
            ["superseded", "key", "pem"].map(|extension| format!("{stem}.{extension}"));
        if !self.dry_run {
            let read = |file| files::read_optional(&folder.join(file));
            let history = read(&history_file)? + &read(&pem_file)?;
            if !history.is_empty() {
                files::replace(folder, &[(&history_file, &history)])?;
            }
            files::replace(
                folder,
                &[(&key_file, &key.serialize_pem()), (&pem_file, pem)],
            )?;
        }
        Certificate::first(&folder.join(pem_file), pem)
    }
}

/// The names that a node's server certificate has beyond the node's own name and address.
fn further_names(node: &str, certificates: &[Certificate]) -> Vec<String> {
    let [peer, server] = certificates else {
        return Vec::new();
    };
    let is_further = |it: &&String| *it != node && !peer.hosts.contains(it);
    server.hosts.iter().filter(is_further).cloned().collect()
}

fn canonical(host: &str) -> String {
    host.parse::<IpAddr>()
        .map_or(host.to_owned(), |it| it.to_string())
}
