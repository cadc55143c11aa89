//! Compares what the hosts have with what they should have. Changes nothing.

mod changes;
mod secrets;
#[cfg(test)]
mod tests;
mod trust;
mod words;

use std::collections::BTreeSet;
use std::time::Duration;

use banyan_domain::FeatureLevel;
use banyan_topology::{Node, Topology};
use banyan_wire::v1::MemberStatus;
use schemars::JsonSchema;
use serde::Serialize;

use self::trust::trusts_another_ca;
use super::cluster::Members;
use super::directory::{
    BACKUP_KEY, Files, IMAGE_KEY, Kind, MASTER_KEY, Record, SHARED_KEYS, Wanted,
};
use super::hosts::{Host, Hosts};
use super::settings::{Package, Settings, TOPOLOGY, digest, is_province};
use super::{DeployError, Scope};
use crate::members::{differs, new_member};

const SKEW_MAX: Duration = Duration::from_secs(2);
/// Twice the default of `storage.disk_reserve`.
const FREE_MIN: u64 = 2 << 30;

/// Everything that a plan is made from, except the files.
pub(super) struct Survey<'a> {
    pub(super) settings: &'a Settings,
    pub(super) package: Option<&'a Package>,
    pub(super) record: Option<&'a Record>,
    /// The directory had master keys before this run, so it has set up nodes.
    pub(super) has_master_keys: bool,
    pub(super) hosts: &'a Hosts,
    pub(super) members: &'a Members,
}

/// What is to be done and, after a rollout, what came of it. This is the JSON result.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct Plan {
    pub(super) dry_run: bool,
    /// The number under which the hosts recorded this rollout.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) generation: Option<u64>,
    /// New files in the workstation's directory.
    pub(super) created: Vec<String>,
    pub(super) forms_cluster: bool,
    pub(super) nodes: Vec<Step>,
    /// Members whose IDs the topology does not list.
    pub(super) unlisted: Vec<Unlisted>,
    pub(super) warnings: Vec<String>,
    /// Why nothing, or nothing more, is done.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) blocked: Option<String>,
    #[serde(skip)]
    pub(super) never_started: BTreeSet<u64>,
}

#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub(super) struct Step {
    pub(super) node: String,
    /// The version to install.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) package: Option<String>,
    pub(super) files: Vec<String>,
    /// The keys that differ from the installed configuration.
    pub(super) settings: Vec<String>,
    /// Secrets that no node of the host needs.
    pub(super) deleted: Vec<String>,
    pub(super) actions: BTreeSet<Action>,
    pub(super) outcome: Outcome,
    pub(super) problems: Vec<String>,
    pub(super) warnings: Vec<String>,
    /// The node must be restarted for its files to apply, whether or not this run does so.
    #[serde(skip)]
    pub(super) is_stale: bool,
    /// If it ends up unhealthy, the cause may be a change that other nodes would get too.
    #[serde(skip)]
    pub(super) is_indicative: bool,
    /// The running node reads its new files without a restart, and is then watched.
    #[serde(skip)]
    pub(super) is_reloaded: bool,
    /// An interrupted run has already restarted it with a change.
    #[serde(skip)]
    pub(super) is_resumed: bool,
    /// Its repository, its image stores or their keys change.
    #[serde(skip)]
    pub(super) changes_stores: bool,
    /// It starts a program with which it has not been seen healthy.
    #[serde(skip)]
    pub(super) has_new_program: bool,
    /// The host copies its package before it installs the new one.
    #[serde(skip)]
    pub(super) keeps_package: bool,
    /// The version that a rollback installs.
    #[serde(skip)]
    pub(super) fallback: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum Action {
    FirstStart,
    Start,
    Restart,
    /// Start at boot.
    Enable,
    AddMember,
    UpdateMember,
    Promote,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum Outcome {
    #[default]
    Unchanged,
    Pending,
    Done,
    /// A problem keeps it for a later run.
    Skipped,
    /// It was unhealthy after its change.
    Failed,
    /// `--only` or `--skip` excludes it.
    LeftOut,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Unlisted {
    pub(super) node: String,
    pub(super) id: u64,
    pub(super) is_voter: bool,
    /// `unchanged` unless `--remove` names it.
    pub(super) outcome: Outcome,
    pub(super) problems: Vec<String>,
}

impl Plan {
    pub(super) fn new(
        survey: &Survey<'_>,
        files: &Files,
        scope: &Scope,
    ) -> Result<Self, DeployError> {
        survey.check_not_outdated(files)?;
        let topology = &survey.settings.topology;
        let mut plan = Self {
            unlisted: survey.unlisted(&scope.remove)?,
            ..Self::default()
        };
        let ids = || topology.nodes().iter().map(|it| it.id().get()).collect();
        let has_run = |host: &Host| host.data.is_some() || host.is_enabled;
        let is_bare =
            !survey.hosts.values().flatten().any(has_run) && survey.members.list().is_empty();
        // Until a first start, the topology may still gain nodes.
        let is_new = is_bare
            && survey
                .record
                .map_or(!survey.has_master_keys, |it| it.forming);
        if is_bare && !is_new && survey.record.is_none() && !scope.no_start {
            let reason = "the hosts are empty, but this directory has set up nodes before. To restore a backup, begin with --no-start; for a new cluster, use a new directory";
            plan.blocked = Some(reason.into());
        }
        if let Some((package, level)) = survey.package.zip(survey.members.level)
            && package.level_max() < level
        {
            let message = format!(
                "release {} cannot read this cluster's data, which has feature level {level}",
                package.version
            );
            return Err(DeployError::Invalid(message));
        }
        let members = survey.members.list();
        let strangers = scope
            .remove
            .iter()
            .filter(|name| members.iter().all(|it| it.node != **name));
        plan.warnings
            .extend(strangers.map(|it| format!("--remove {it}: no member has this name")));
        let recorded = survey
            .record
            .map(|it| it.never_started.clone())
            .unwrap_or_default();
        plan.never_started = if is_new { ids() } else { recorded };
        let is_unformed = topology.voters().all(|it| {
            survey
                .members
                .of(it)
                .is_some_and(|it| it.members.is_empty())
        });
        plan.forms_cluster = is_new || is_unformed || survey.record.is_some_and(|it| it.forming);
        let steps = topology.nodes().iter();
        plan.nodes = Vec::from_iter(steps.map(|node| plan.step(survey, files, scope, node)));
        let mut steps = topology.nodes().iter().zip(&plan.nodes);
        if is_bare
            && steps.any(|(node, step)| {
                node.is_voter() && matches!(step.outcome, Outcome::Skipped | Outcome::LeftOut)
            })
            && is_new
        {
            plan.blocked = Some("a new cluster needs all of its voters".into());
        }
        plan.keep_unreplaced(topology, survey.members);
        plan.blocked = survey
            .why_not_rolling()
            .or_else(|| survey.why_not_older())
            .or(plan.blocked);
        if scope.no_start && !is_new {
            plan.forms_cluster = false;
        }
        plan.nodes
            .iter_mut()
            .for_each(|it| it.deleted.retain(|_| !scope.no_start));
        Ok(plan)
    }

    fn step(&self, survey: &Survey<'_>, files: &Files, scope: &Scope, node: &Node) -> Step {
        let bare = |outcome| Step {
            node: node.name().into(),
            outcome,
            ..Step::default()
        };
        if !scope.selects(node) {
            return bare(Outcome::LeftOut);
        }
        let mut step = bare(Outcome::Unchanged);
        let host = survey.hosts[node.name()].as_ref().map_err(String::clone);
        let planned = host.and_then(|host| {
            let site = Site {
                survey,
                plan: self,
                scope,
                node,
                host,
                files,
            };
            site.plan(&mut step)
        });
        if let Err(problem) = planned {
            step.problems.push(problem);
            return Step {
                problems: step.problems,
                ..bare(Outcome::Skipped)
            };
        }
        step.actions.retain(|_| !scope.no_start);
        let has_work = step.package.is_some() || !step.actions.is_empty();
        if has_work || !step.files.is_empty() || !step.deleted.is_empty() {
            step.outcome = Outcome::Pending;
        }
        step
    }

    /// Cancels the removal of each working learner whose site has a node that neither works nor
    /// joins. `members` is from before the rollout.
    pub(super) fn keep_unreplaced(&mut self, topology: &Topology, members: &Members) {
        let serves = |node: &Node, step: &Step| {
            members.is_working(node.id().get())
                || step.actions.contains(&Action::AddMember)
                    && matches!(step.outcome, Outcome::Pending | Outcome::Done)
        };
        for old in &mut self.unlisted {
            if old.is_voter || old.outcome != Outcome::Pending || !members.is_working(old.id) {
                continue;
            }
            let site = members.list().iter().find(|it| it.node_id == old.id);
            let site = site.map(|it| it.site.as_str());
            let mut steps = topology.nodes().iter().zip(&self.nodes);
            let missing = steps.find(|it| Some(it.0.site()) == site && !serves(it.0, it.1));
            if let Some((new, _)) = missing {
                old.outcome = Outcome::Skipped;
                old.problems.push(format!(
                    "it is kept, because its site's node {} is not in service; to remove it anyway, run `banyan member remove {}`",
                    new.name(),
                    old.node
                ));
            }
        }
    }

    pub(super) fn has_problems(&self) -> bool {
        let unlisted = self.unlisted.iter().map(|it| &it.problems);
        self.nodes
            .iter()
            .map(|it| &it.problems)
            .chain(unlisted)
            .any(|it| !it.is_empty())
    }
}

impl Survey<'_> {
    /// A node can run beside the previous release, but not beside an older one.
    fn why_not_rolling(&self) -> Option<String> {
        let is_too_old = |version: &&String| {
            FeatureLevel::of_earlier_release(version)
                .is_some_and(|level| level.0 + 1 < FeatureLevel::LATEST.0)
        };
        let (mut any_runs, mut too_old) = (false, None);
        for node in self.settings.topology.nodes() {
            let (host, status) = (self.hosts[node.name()].as_ref().ok(), self.members.of(node));
            let runs = status.is_some() || host.is_some_and(|it| it.is_running);
            let installed = host.and_then(|it| it.package.as_ref());
            let now = status.map(|it| &it.version).or(installed).filter(|_| runs);
            let next = self.package.map(|it| &it.version).or(installed);
            let version = now.into_iter().chain(next).find(is_too_old);
            any_runs |= runs;
            too_old = too_old.or(version.map(|version| (node.name(), version)));
        }
        let (name, version) = too_old.filter(|_| any_runs)?;
        Some(format!(
            "{name} runs or would run release {version}, which is too old for a rolling change. Stop every node with `systemctl stop banyand@NODE`, then apply the new package; see docs/runbooks/upgrade.md"
        ))
    }

    /// An earlier release than the leader's may be unable to read the data.
    fn why_not_older(&self) -> Option<String> {
        let (package, leader) = self.package.zip(self.members.leader.as_ref())?;
        let is_older = package.level_max() < u32::MAX && package.version != leader.version;
        (is_older && self.members.level.is_none()).then(|| {
            format!(
                "the leader did not say whether release {} can read its data; see `banyan upgrade status`",
                package.version
            )
        })
    }

    fn unlisted(&self, remove: &[String]) -> Result<Vec<Unlisted>, DeployError> {
        let nodes = self.settings.topology.nodes();
        let members = self.members.list().iter();
        let members =
            members.filter(|member| nodes.iter().all(|it| it.id().get() != member.node_id));
        let unlisted = Vec::from_iter(members.map(|it| Unlisted {
            node: it.node.clone(),
            id: it.node_id,
            is_voter: it.membership == "voter",
            outcome: if remove.contains(&it.node) {
                Outcome::Pending
            } else {
                Outcome::Unchanged
            },
            problems: Vec::new(),
        }));
        // A name that is no member any more, or whose successor has joined, is left from a rerun.
        let is_listed = |name: &&String| {
            unlisted.iter().all(|it| it.node != **name)
                && nodes
                    .iter()
                    .any(|it| it.name() == *name && self.member(it).is_some() && !self.has_data(it))
        };
        match remove.iter().find(is_listed) {
            Some(name) => Err(DeployError::Invalid(format!(
                "{TOPOLOGY} still lists {name} with its ID; delete it there, or give it a new ID"
            ))),
            None => Ok(unlisted),
        }
    }

    fn member(&self, node: &Node) -> Option<&MemberStatus> {
        self.members
            .list()
            .iter()
            .find(|it| it.node_id == node.id().get())
    }

    fn has_data(&self, node: &Node) -> bool {
        self.hosts[node.name()]
            .as_ref()
            .is_ok_and(|it| it.data.is_some())
    }
}

/// One node and its host. An `Err` is a problem that leaves the node untouched.
struct Site<'a> {
    survey: &'a Survey<'a>,
    plan: &'a Plan,
    scope: &'a Scope,
    node: &'a Node,
    host: &'a Host,
    files: &'a Files,
}

impl Site<'_> {
    fn topology(&self) -> &Topology {
        &self.survey.settings.topology
    }

    fn plan(&self, step: &mut Step) -> Result<(), String> {
        self.check_host(step)?;
        self.check_changeable()?;
        self.check_keys(step)?;
        step.package = self.package()?;
        self.compare_files(step);
        self.check_new_keys(step)?;
        self.plan_secrets(step);
        self.plan_membership(step)?;
        let host = self.host;
        let is_changed = step.package.is_some() || !step.files.is_empty() || host.is_unconfirmed;
        step.is_stale |= step.package.is_some() || host.is_old_program || host.is_unconfirmed;
        self.plan_watch(step);
        self.check_not_failed(step)?;
        step.is_indicative = host.is_running
            || host.is_unconfirmed && host.data.is_some()
            || self.node.is_voter() && is_changed;
        if host.data.is_none() && !host.is_running
            || self.is_founder() && !host.is_enabled && !host.is_running
        {
            match self.why_not_first_start() {
                None => step.actions.extend([Action::FirstStart, Action::Enable]),
                Some(problem) => {
                    step.actions.clear();
                    step.problems.push(problem);
                }
            }
        } else if host.data.is_none() {
            return Err(format!(
                "it runs, but not on {}",
                self.survey.settings.config(self.node).data_dir()
            ));
        } else if host.has_fatal_error && !(host.has_failed_start && step.is_stale) {
            // Its disk may have lost a write. Only a failed start is retried, with another package
            // or setting.
            return Err("it stopped with a fatal error; read its log before you start it".into());
        } else {
            step.actions
                .extend((!host.is_enabled).then_some(Action::Enable));
            step.actions.extend(match host.is_running {
                true => step.is_stale.then_some(Action::Restart),
                false => Some(Action::Start),
            });
        }
        if step.actions.is_empty()
            && host.is_running
            && self.survey.members.of(self.node).is_none()
            && !host.is_hidden
        {
            step.warnings
                .push("it runs, but did not respond; see `banyan cluster status`".into());
        }
        Ok(())
    }

    fn is_founder(&self) -> bool {
        self.plan.never_started.contains(&self.node.id().get())
    }

    /// An ID that has run must not start on an empty disk: it has forgotten its votes and writes.
    fn why_not_first_start(&self) -> Option<String> {
        let (member, name) = (self.survey.member(self.node), self.node.name());
        let has_written = member.is_some_and(|it| it.matched_known && it.matched_index > 0);
        let has_leader = self.survey.members.leader.is_some();
        let is_new = match member {
            _ if self.is_founder() => {
                self.host.data.is_some() || !has_written && !self.host.is_enabled
            }
            Some(_) => false,
            None => has_leader,
        };
        let lost = format!(
            "it is not started, because it has no data in {}",
            self.survey.settings.config(self.node).data_dir()
        );
        (!is_new).then(|| match has_leader {
            true => format!(
                "{lost}. Mount its disk, or replace it: give it a new id, and pass --remove {name}"
            ),
            false => format!(
                "{lost}, and no leader confirms that it is new. Mount its disk, or restore a backup"
            ),
        })
    }

    fn check_host(&self, step: &mut Step) -> Result<(), String> {
        let (node, host) = (self.node, self.host);
        if let Some(data) = &host.data
            && (data.cluster.as_str(), data.node) != (self.topology().cluster(), node.id().get())
        {
            let folder = self.survey.settings.config(node).data_dir();
            return Err(match data.node {
                0 => format!("{folder}/identity.json is unreadable"),
                id => format!(
                    "{folder} holds the data of node {id} of cluster {}; stop that node and archive the directory",
                    data.cluster
                ),
            });
        }
        if host.skew > SKEW_MAX {
            return Err(format!(
                "its clock differs from this machine's by {} s",
                host.skew.as_secs()
            ));
        }
        if let Some(port) = host.taken_ports(node).first() {
            return Err(format!("another program listens on port {port}"));
        }
        let mut problems = Vec::new();
        if host.free_bytes < FREE_MIN {
            problems.push(format!(
                "its data disk has only {} MiB free",
                host.free_bytes >> 20
            ));
        }
        if host.is_hidden {
            let problem = format!("this machine cannot reach {}", node.client_endpoint());
            return Err(problem);
        }
        if host.is_http_hidden {
            step.warnings.push(format!(
                "this machine cannot reach its HTTP port {}; check that users of the console and the API can",
                node.http_endpoint()
            ));
        }
        let is_loopback = |it: &Node| {
            it.host()
                .parse::<std::net::IpAddr>()
                .is_ok_and(|it| it.is_loopback())
        };
        if host.own_address.is_some_and(|it| it.is_loopback())
            && !is_loopback(node)
            && self
                .survey
                .settings
                .config(node)
                .text("listen.peer")
                .is_none()
        {
            problems.push(format!(
                "{} is a loopback address there; correct /etc/hosts, or set [listen]",
                node.host()
            ));
        }
        // A broken link is the problem of the new node, or else of the learner.
        let rank = |it: &Node| (!self.survey.has_data(it), !it.is_voter());
        let peers = self
            .topology()
            .nodes()
            .iter()
            .filter(|it| rank(node) >= rank(it));
        let cannot_reach = |from: &Node, to: &Node| {
            self.survey.hosts[from.name()]
                .as_ref()
                .is_ok_and(|it| it.cannot_reach.iter().any(|it| it == to.name()))
        };
        for peer in peers {
            if cannot_reach(node, peer) {
                problems.push(format!(
                    "it cannot reach {} at {}",
                    peer.name(),
                    peer.peer_endpoint()
                ));
            }
            if cannot_reach(peer, node) && rank(node) > rank(peer) {
                problems.push(format!(
                    "{} cannot reach it at {}",
                    peer.name(),
                    node.peer_endpoint()
                ));
            }
        }
        // A node that is in service still gets its changes.
        let blocking = host.data.is_none().then(|| problems.pop()).flatten();
        step.problems.extend(problems);
        blocking.map_or(Ok(()), Err)
    }

    /// Refuses files that would cut the node off from its peers or its data.
    fn check_keys(&self, step: &mut Step) -> Result<(), String> {
        let (name, host) = (self.node.name(), self.host);
        let (config, files) = (self.survey.settings.config(self.node), &self.files[name]);
        if host.data.is_some() && trusts_another_ca(self.node, host, self.files) {
            return Err("it trusts another CA than this directory's pki/".into());
        }
        // A node's keys are guarded even if its configuration there is missing or damaged.
        let installed = host.config(name);
        let installed = installed.as_ref().or(host.data.as_ref().map(|_| config));
        for key in SHARED_KEYS {
            let old = installed.and_then(|it| host.files.get(it.text(key)?));
            let (Some(old), Some(new)) = (old, config.text(key).and_then(|it| files.get(it)))
            else {
                continue;
            };
            // The first key encrypts. Images are never re-encrypted, and a province only writes.
            let needed = match key {
                IMAGE_KEY => usize::MAX,
                _ => usize::from(key != BACKUP_KEY || !is_province(self.topology(), self.node)),
            };
            let new = new.keys();
            if old.keys.iter().take(needed).any(|it| !new.contains(it)) {
                return Err(format!(
                    "{key} lacks a key that the node uses; keep that key in the file"
                ));
            }
        }
        let Some((_, path)) = config.files().find(|it| it.0 == MASTER_KEY) else {
            return Ok(());
        };
        if host.has_one_disk && host.data.is_none() {
            step.warnings
                .push("its master key would be on its data disk; mount a separate one".into());
        }
        match (host.files.get(path), files.get(path)) {
            (None, None) => {
                return Err(format!(
                    "its master key {path} is neither on the host nor here"
                ));
            }
            (Some(_), None) => step.warnings.push(format!(
                "this directory has no copy of its master key {path}"
            )),
            (Some(old), Some(new)) if old.digest != digest(&new.bytes) => {
                step.warnings.push(format!(
                    "it keeps its master key, but {path} here differs from it"
                ));
            }
            _ => {}
        }
        Ok(())
    }

    fn package(&self) -> Result<Option<String>, String> {
        let (host, program) = (self.host, self.host.program.as_ref());
        let Some(package) = self.survey.package else {
            let missing = "Banyan is not installed; put banyan_VERSION_ARCH.deb in this directory";
            return program.map(|_| None).ok_or(missing.into());
        };
        if let Some((_, path)) = program.filter(|it| it.1.starts_with("/usr/local/")) {
            return Err(format!("{path} would hide the package's program"));
        }
        let is_current = host.package.as_ref() == Some(&package.version)
            && program.is_some_and(|it| it.0 == package.program);
        Ok((!is_current).then(|| package.version.clone()))
    }

    fn compare_files(&self, step: &mut Step) {
        let (node, host) = (self.node, self.host);
        let (config, installed) = (self.survey.settings.config(node), host.config(node.name()));
        let old_topology = host.topology().map(|it| it.for_nodes());
        let topology = self.topology().for_nodes();
        let is_current = |path: &String, wanted: &Wanted| match path.strip_suffix(".toml") {
            _ if path == TOPOLOGY => old_topology.as_ref() == Some(&topology),
            Some(name) if name == node.name() => installed.as_ref() == Some(config),
            _ => host
                .files
                .get(path)
                .is_some_and(|it| wanted.kind == Kind::New || it.digest == digest(&wanted.bytes)),
        };
        let files = self.files[node.name()].iter();
        step.files = files
            .filter(|it| !is_current(it.0, it.1))
            .map(|it| it.0.clone())
            .collect();
        if let Some(installed) = &installed {
            let (old, new) = (installed.values(), config.values());
            let keys = BTreeSet::from_iter(old.keys().chain(new.keys()));
            step.settings = keys
                .into_iter()
                .filter(|it| old.get(*it) != new.get(*it))
                .cloned()
                .collect();
        }
        // Certificates and backup keys are reloaded, and the other members come from the replicated membership.
        let own_part = |it: &Topology| {
            let site = it
                .site(node.site())
                .map(|it| (it.role(), it.province().map(str::to_owned)));
            (
                it.timing(),
                it.survival_goal(),
                it.preferred_sites().to_vec(),
                it.node(node.name()).cloned(),
                site,
            )
        };
        let is_other = |old: &Topology| own_part(old) != own_part(&topology);
        let is_reloaded = |path: &String| {
            path == TOPOLOGY || path.starts_with("pki/") || config.text(BACKUP_KEY) == Some(path)
        };
        step.is_stale =
            old_topology.as_ref().is_none_or(is_other) || !step.files.iter().all(is_reloaded);
    }

    fn plan_membership(&self, step: &mut Step) -> Result<(), String> {
        let (node, members) = (self.node, self.survey.members);
        let Some(member) = self.survey.member(node) else {
            if members.leader.is_none() {
                return Ok(());
            }
            let name = node.name();
            match self.plan.unlisted.iter().find(|it| it.node == name) {
                Some(old) if old.is_voter => {
                    return Err(format!(
                        "voter {} has its name; first run `banyan member demote {name} --override {}`",
                        old.id,
                        self.topology().cluster()
                    ));
                }
                Some(old) if old.outcome != Outcome::Pending => {
                    return Err(format!(
                        "member {} has its name; pass --remove {name} to replace that one",
                        old.id
                    ));
                }
                _ => step.actions.extend(
                    [Action::AddMember]
                        .into_iter()
                        .chain(node.is_voter().then_some(Action::Promote)),
                ),
            }
            return Ok(());
        };
        if (member.node.as_str(), member.site.as_str()) != (node.name(), node.site()) {
            return Err(format!(
                "its id belongs to {} at {}; a new name or site needs a new id",
                member.node, member.site
            ));
        }
        match (member.membership == "voter", node.is_voter()) {
            (true, false) => {
                return Err(format!(
                    "it still votes; first run `banyan member demote {}`",
                    node.name()
                ));
            }
            (false, true) => drop(step.actions.insert(Action::Promote)),
            _ => {}
        }
        let with_site = members.leader.is_some() && !member.site_role.is_empty();
        if differs(member, &new_member(self.topology(), node), with_site) {
            step.actions.insert(Action::UpdateMember);
        }
        Ok(())
    }
}
