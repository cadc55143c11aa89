//! `banyan pki issue`, `renew`, `revoke` and `abis`.

use std::fmt::Write as _;
use std::path::PathBuf;

use banyan_domain::{AreaCode, Units};
use banyan_pki::identities::{self, Principal, PrincipalRole};
use banyan_pki::{Certificate, Directory, VALID_DAYS, contexts_file};
use banyan_topology::Topology;
use clap::{Args, ValueEnum};
use schemars::JsonSchema;
use serde::Serialize;

use super::read_topology;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;

#[derive(Debug, Args)]
pub(crate) struct Issue {
    /// Name of the principal, as it will appear in audit and access records
    name: String,
    /// The principal's role
    #[arg(long, value_enum, default_value = "registrar")]
    role: Role,
    /// A registrar's province (2 digits), district (3) or ward (5)
    #[arg(long, value_name = "CODE")]
    area: Option<String>,
    /// Site that serves the principal's reads [default: the area's site, or the central site]
    #[arg(long, value_name = "NAME")]
    site: Option<String>,
    #[command(flatten)]
    signing: Signing,
    #[command(flatten)]
    target: Target,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Role {
    Registrar,
    Centre,
    Operator,
    Auditor,
    Planner,
    Agency,
    Citizen,
}

#[derive(Debug, Args)]
pub(crate) struct Renew {
    /// Nodes or principals
    #[arg(value_name = "NAME", required_unless_present = "all")]
    names: Vec<String>,
    /// Renew all nodes and principals that are not revoked
    #[arg(long, conflicts_with = "names")]
    all: bool,
    #[command(flatten)]
    signing: Signing,
    #[command(flatten)]
    target: Target,
}

#[derive(Debug, Args)]
pub(crate) struct Revoke {
    /// Nodes or principals
    #[arg(value_name = "NAME", required = true)]
    names: Vec<String>,
    /// Revoke only the certificates that `renew` has replaced
    #[arg(long)]
    superseded: bool,
    #[command(flatten)]
    target: Target,
}

#[derive(Debug, Args)]
pub(crate) struct Abis {
    /// IP address or DNS name at which the voters reach banyan-abis
    host: String,
    #[command(flatten)]
    signing: Signing,
    #[command(flatten)]
    target: Target,
}

#[derive(Debug, Args)]
struct Signing {
    /// Topology file [default: topology.toml next to DIRECTORY]
    #[arg(long, value_name = "FILE")]
    topology: Option<PathBuf>,
    /// Certificate validity in days
    #[arg(long, default_value_t = VALID_DAYS, value_parser = clap::value_parser!(u32).range(1..=3650))]
    days: u32,
}

#[derive(Debug, Args)]
struct Target {
    /// Directory created by `init`, containing the CA keys
    #[arg(long, value_name = "DIRECTORY")]
    dir: PathBuf,
    /// Only show what would change
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    certificates: Vec<CertificateShape>,
}

#[derive(Serialize, JsonSchema)]
struct CertificateShape {
    file: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    identity: Option<String>,
    serial: String,
    expires: String,
}

impl Issue {
    pub(super) fn run(&self, global: &Global) -> Result<Exit, Failure> {
        let (directory, topology) = (self.target.open()?, self.signing.topology(&self.target)?);
        let issued = directory.issue(&self.principal(&topology)?, &topology, self.signing.days)?;
        let contexts = contexts_file(&self.target.dir);
        let next = format!(
            "Use it with: banyan --contexts {} --as {} ...",
            contexts.display(),
            self.name
        );
        Ok(self.target.report(global, "issued", &[issued], &next))
    }

    fn principal(&self, topology: &Topology) -> Result<Principal, Failure> {
        let (role, site) = match (self.role, &self.area) {
            (Role::Registrar, Some(area)) => {
                let province = area.clone();
                (
                    PrincipalRole::Registrar { province },
                    site_of(area, topology)?,
                )
            }
            (Role::Registrar, None) => return Err(Failure::usage("a registrar needs --area")),
            (_, Some(_)) => return Err(Failure::usage("only a registrar has an --area")),
            (Role::Centre, None) => (PrincipalRole::Centre, None),
            (Role::Operator, None) => (PrincipalRole::Operator, None),
            (Role::Auditor, None) => (PrincipalRole::Auditor, None),
            (Role::Planner, None) => (PrincipalRole::Planner, None),
            (Role::Agency, None) => (PrincipalRole::Agency, None),
            (Role::Citizen, None) => match identities::find(topology, &self.name) {
                Some(it) if it.role == PrincipalRole::Citizen && it.name == self.name => {
                    (it.role, None)
                }
                _ => {
                    return Err(Failure::usage(
                        "a citizen's name must be citizen-ID, with the person's record id",
                    ));
                }
            },
        };
        let home = self
            .site
            .as_deref()
            .or(site)
            .unwrap_or(identities::centre_site(topology));
        if topology.site(home).is_none() {
            return Err(Failure::usage(format!("the topology has no site {home}")));
        }
        Ok(Principal {
            name: self.name.clone(),
            home: home.to_owned(),
            role,
        })
    }
}

/// The site that serves an area's province, if there is one.
fn site_of<'a>(code: &str, topology: &'a Topology) -> Result<Option<&'a str>, Failure> {
    let area =
        AreaCode::parse(code).map_err(|fault| Failure::usage(format!("--area {code}: {fault}")))?;
    let units = Units::first_list();
    if units.today(area).is_none() {
        // Not an error: a reform may have created it.
        note(&format!(
            "warning: {code} is not in the built-in list of units; check it with `banyan unit get`"
        ));
    }
    let province = Some(units.province_around(area));
    let mut sites = topology.sites().iter();
    let site =
        sites.find(|site| site.province().and_then(|code| AreaCode::parse(code).ok()) == province);
    Ok(site.map(|site| site.name()))
}

impl Renew {
    pub(super) fn run(&self, global: &Global) -> Result<Exit, Failure> {
        let (directory, topology) = (self.target.open()?, self.signing.topology(&self.target)?);
        let names = if self.all {
            &directory.active_names(&topology)?
        } else {
            &self.names
        };
        let renewed = directory.renew(names, &topology, self.signing.days)?;
        let next =
            "Copy each certificate and its key to its holder. Nodes reload them automatically.";
        Ok(self.target.report(global, "renewed", &renewed, next))
    }
}

impl Revoke {
    pub(super) fn run(&self, global: &Global) -> Result<Exit, Failure> {
        let directory = self.target.open()?;
        let revoked = directory.revoke(&self.names, self.superseded)?;
        let next = format!(
            "Only files were changed. To put this in force, run `banyan cluster revoke --dir {}`, or install {} on the nodes.",
            self.target.dir.display(),
            directory.crl_file().display()
        );
        Ok(self.target.report(global, "revoked", &revoked, &next))
    }
}

impl Abis {
    pub(super) fn run(&self, global: &Global) -> Result<Exit, Failure> {
        let (directory, topology) = (self.target.open()?, self.signing.topology(&self.target)?);
        let issued = directory.issue_abis(&self.host, &topology, self.signing.days)?;
        let next = "Copy the files of that directory to the tls_dir of banyan-abis.";
        Ok(self.target.report(global, "issued", &[issued], next))
    }
}

impl Signing {
    fn topology(&self, target: &Target) -> Result<Topology, Failure> {
        match &self.topology {
            Some(file) => read_topology(file),
            None => read_topology(&target.dir.join("../topology.toml"))
                .map_err(|failure| failure.with_advice("Name the topology file with --topology.")),
        }
    }
}

impl Target {
    fn open(&self) -> Result<Directory, Failure> {
        Ok(Directory::open(&self.dir, self.dry_run)?)
    }

    fn report(
        &self,
        global: &Global,
        verb: &str,
        certificates: &[Certificate],
        next: &str,
    ) -> Exit {
        let certificates = certificates.iter().map(|one| CertificateShape {
            file: one.path.display().to_string(),
            identity: one.identity.as_ref().map(ToString::to_string),
            serial: hex::encode_upper(&one.serial),
            expires: humantime::format_rfc3339_seconds(one.not_after.into()).to_string(),
        });
        let shape = Shape {
            dry_run: self.dry_run,
            certificates: certificates.collect(),
        };
        global.output().answer(&shape, || {
            let count = shape.certificates.len();
            let would = if self.dry_run { "would be " } else { "" };
            let mut text = format!("{count} certificate(s) {would}{verb}.");
            for one in &shape.certificates {
                let _ = write!(text, "\n  {}, expiring {}", one.file, one.expires);
            }
            if !self.dry_run && count > 0 {
                let _ = write!(text, "\n{next}");
            }
            text
        });
        Exit::Done
    }
}
