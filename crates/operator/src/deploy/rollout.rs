//! Carries out a plan, in an order that keeps the cluster in service.

mod watch;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use banyan_topology::Node;
use banyan_wire::v1;
use banyan_wire::v1::change_members_request::Change;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use tokio::sync::Mutex;

use super::cluster::{Cluster, Members, SETTLE};
use super::directory::{Files, Kind, Record};
use super::failures::Offer;
use super::history::Entry;
use super::hosts::{Hosts, LIMIT, in_parallel};
use super::plan::{Action, Outcome, Plan, Step, Unlisted};
use super::settings::{Package, Settings};
use crate::cluster::{access, wait_for};
use crate::host::{HostError, Presence, ask_host};
use crate::members::{self, new_member};

/// A package may have to cross a slow line.
const UPLOAD_LIMIT: Duration = Duration::from_secs(7_200);

/// Why a node's change did not finish.
enum Stop {
    /// Its host failed or refused before the node was restarted.
    Host(HostError),
    /// It must not be restarted now.
    Unsafe(String),
    Unhealthy(String),
    Membership(String),
}

impl From<HostError> for Stop {
    fn from(error: HostError) -> Self {
        Self::Host(error)
    }
}

pub(super) struct Rollout<'a> {
    pub(super) settings: &'a Settings,
    pub(super) package: Option<&'a Package>,
    pub(super) files: &'a Files,
    pub(super) hosts: &'a Hosts,
    pub(super) entry: Entry,
    /// The directory's `Source` in JSON.
    pub(super) source: String,
    pub(super) cluster: &'a Cluster<'a>,
    pub(super) before: &'a Members,
    pub(super) record: RefCell<Record>,
    pub(super) path: &'a Path,
    pub(super) wait: Duration,
    pub(super) needs_majority: bool,
    pub(super) ignore_outbox: bool,
    /// Whether a node may stop accepting HTTP connections from this machine.
    pub(super) may_close_http: bool,
    pub(super) progress: &'a dyn Fn(&str),
}

/// A rollout in progress.
struct Run<'a> {
    rollout: &'a Rollout<'a>,
    planned: Vec<(&'a Node, Step)>,
    plan: RefCell<&'a mut Plan>,
    /// Nodes that share a host take turns. The value says whether it has the package.
    hosts: BTreeMap<&'a str, Mutex<bool>>,
}

impl Rollout<'_> {
    pub(super) async fn run(&self, plan: &mut Plan) {
        let nodes = self.settings.topology.nodes();
        let run = Run {
            rollout: self,
            planned: nodes.iter().zip(plan.nodes.clone()).collect(),
            plan: RefCell::new(plan),
            hosts: nodes
                .iter()
                .map(|it| (it.host(), Mutex::new(false)))
                .collect(),
        };
        let has = |step: &Step, action| step.actions.contains(&action);
        let joins = |step: &Step| has(step, Action::AddMember);
        let starts = |step: &Step| {
            (has(step, Action::FirstStart) || has(step, Action::Start)) && !joins(step)
        };
        let disturbs =
            |step: &Step| (has(step, Action::Restart) || step.is_reloaded) && !joins(step);
        run.each(|_, step| !starts(step) && !disturbs(step) && !joins(step))
            .await;
        run.each(|node, step| node.is_voter() && starts(step)).await;
        if run
            .planned
            .iter()
            .any(|it| it.0.is_voter() && starts(&it.1))
            || self.record.borrow().forming
        {
            run.form().await;
        }
        let mut voters = run.pending(|node, step| node.is_voter() && disturbs(step));
        let responded = |index: usize| self.before.of(&nodes[index]).is_some();
        let leader = self.before.leader.as_ref().map(|it| it.node_id);
        voters.sort_by_key(|it| (responded(*it), leader == Some(nodes[*it].id().get())));
        // Only voters probe the stores, so one of them tries such a change before any province.
        if voters.iter().any(|it| run.planned[*it].1.changes_stores) {
            let has_tried = |index| responded(index) && run.planned[index].1.changes_stores;
            run.until_done(&voters, has_tried).await;
        }
        // One province goes first, so that a bad change does not reach them all.
        let mut provinces = run.pending(|node, step| {
            !node.is_voter() && (disturbs(step) || starts(step) && step.is_indicative)
        });
        provinces.sort_by_key(|it| disturbs(&run.planned[*it].1));
        run.until_done(&provinces, |_| true).await;
        run.each(|node, step| !node.is_voter() && !joins(step))
            .await;
        run.until_done(&voters, |_| false).await;
        // A replacement may have the name of the member that it replaces, or the address of one
        // that has stopped. Any other member serves until its replacement does.
        let is_in_the_way = |old: &Unlisted| {
            !self.before.is_working(old.id) || nodes.iter().any(|it| it.name() == old.node)
        };
        run.remove(|it| !it.is_voter && is_in_the_way(it)).await;
        run.each(|_, step| joins(step)).await;
        run.plan
            .borrow_mut()
            .keep_unreplaced(&self.settings.topology, self.before);
        run.remove(|it| !it.is_voter).await;
        run.promote().await;
        run.remove(|it| it.is_voter).await;
        if !run.plan.borrow().unlisted.is_empty() {
            // The leader may have been among them.
            run.expect_leader("at the end").await;
        }
    }

    async fn change_members(&self, change: Change, dry_run: bool) -> Result<(), String> {
        let request = v1::ChangeMembersRequest {
            change: Some(change),
            dry_run,
            ignore_outbox: self.ignore_outbox,
            ..Default::default()
        };
        let leader = self.cluster.wait_for_leader(SETTLE).await?.leader_endpoint;
        let asked = members::change(
            &self.cluster.client,
            &leader,
            request,
            Instant::now() + self.wait,
        )
        .await;
        let warning = asked.map_err(|it| it.to_string())?.outbox_warning;
        if !warning.is_empty() {
            (self.progress)(&format!("warning: {warning}"));
        }
        Ok(())
    }

    /// Waits until the other voters can do without this one.
    async fn wait_until_spare(&self, node: &Node) -> Result<(), Stop> {
        let id = node.id().get();
        if !node.is_voter() || !self.needs_majority {
            return Ok(());
        }
        let spare = wait_for::condition("a majority", SETTLE, async || {
            self.cluster.can_spare(id).await
        });
        let cluster = self.settings.topology.cluster();
        let refusal = |cause| {
            format!("it is not restarted: {cause}. Repair that, or pass --override {cluster}")
        };
        spare.await.map_err(|it| Stop::Unsafe(refusal(it.last)))
    }

    async fn hand_over(&self, node: &Node) {
        let leader = self.cluster.leader().await.ok();
        if let Some(leader) = leader.filter(|it| it.node_id == node.id().get()) {
            (self.progress)(&format!("{}: handing over leadership", node.name()));
            let transfer = self
                .cluster
                .client
                .transfer_leader(&leader.leader_endpoint, 0);
            #[expect(
                clippy::let_underscore_must_use,
                reason = "a node also hands over when it stops"
            )]
            let _ = tokio::time::timeout(SETTLE, transfer).await;
        }
    }
}

async fn on<const N: usize>(
    node: &Node,
    function: &str,
    more: [String; N],
) -> Result<String, HostError> {
    let call = [function.to_owned(), node.name().to_owned()]
        .into_iter()
        .chain(more);
    ask_host(
        node.host(),
        Presence::Seen,
        &Vec::from_iter(call),
        None,
        LIMIT,
    )
    .await
}

/// Does not wait for the line to return, or its outage would be blamed on the change.
async fn ask_if_running(node: &Node) -> Result<String, HostError> {
    let call = ["runs", node.name()];
    ask_host(node.host(), Presence::Unknown, &call, None, LIMIT).await
}

impl Run<'_> {
    fn pending(&self, select: impl Fn(&Node, &Step) -> bool) -> Vec<usize> {
        let plan = self.plan.borrow();
        let is_pending = |it: &usize| plan.nodes[*it].outcome == Outcome::Pending;
        (0..self.planned.len())
            .filter(is_pending)
            .filter(|it| select(self.planned[*it].0, &self.planned[*it].1))
            .collect()
    }

    async fn each(&self, select: impl Fn(&Node, &Step) -> bool) {
        in_parallel(&self.pending(select), async |index| {
            self.change(*index).await
        })
        .await;
    }

    /// Changes these nodes one at a time, until one that is `enough` is done.
    async fn until_done(&self, indexes: &[usize], enough: impl Fn(usize) -> bool) {
        let outcome = |index: usize| self.plan.borrow().nodes[index].outcome;
        for &index in indexes {
            if outcome(index) == Outcome::Pending {
                self.change(index).await;
            }
            if outcome(index) == Outcome::Done && enough(index) {
                break;
            }
        }
    }

    /// The other voters, except those that are yet to change their stores.
    fn settled_voters(&self, node: &Node) -> Vec<&Node> {
        let waiting = self.pending(|_, step| step.changes_stores);
        let settled = self.planned.iter().enumerate();
        let settled = settled
            .filter(|it| !waiting.contains(&it.0))
            .map(|it| it.1.0);
        settled.filter(|it| it.is_voter() && *it != node).collect()
    }

    /// Stops the rollout, and keeps later ones from giving the change to any node.
    fn reject(&self, node: &Node, step: &Step) {
        self.stop(format!("{} was unhealthy after its change", node.name()));
        if step.actions.contains(&Action::FirstStart) {
            return;
        }
        let rollout = self.rollout;
        let offer = Offer {
            settings: rollout.settings,
            package: rollout.package,
            files: rollout.files,
        };
        let failures = offer.failures(node, step, rollout.entry.generation);
        if let Err(cause) = self.remember(|it| it.failures.extend(failures)) {
            let warning = format!("the next run will not know that this change failed: {cause}");
            self.plan.borrow_mut().warnings.push(warning);
        }
    }

    fn is_stopped(&self) -> bool {
        self.plan.borrow().blocked.is_some()
    }

    fn stop(&self, reason: String) {
        self.plan.borrow_mut().blocked.get_or_insert(reason);
    }

    fn remember(&self, change: impl FnOnce(&mut Record)) -> Result<(), String> {
        let mut record = self.rollout.record.borrow_mut();
        change(&mut record);
        record.write(self.rollout.path).map_err(|it| it.to_string())
    }

    /// Changes one node, and notes the outcome.
    async fn change(&self, index: usize) {
        let (node, step) = &self.planned[index];
        let mut has_package = self.hosts[node.host()].lock().await;
        if self.is_stopped() {
            return;
        }
        let name = node.name();
        (self.rollout.progress)(&format!("{name}: {}", step.changes()));
        let (outcome, problem, stops) = match Box::pin(self.carry_out(node, step, &mut has_package))
            .await
        {
            Ok(()) => (Outcome::Done, None, false),
            // Each host checks a change for itself, so a province's refusal harms no other node.
            Err(Stop::Host(error)) => (Outcome::Skipped, Some(error.to_string()), node.is_voter()),
            Err(Stop::Unsafe(cause)) => (Outcome::Skipped, Some(cause), true),
            Err(Stop::Membership(cause)) => (Outcome::Skipped, Some(cause), false),
            Err(Stop::Unhealthy(cause)) => match ask_if_running(node).await {
                // A province whose line has failed says nothing about the change.
                Err(error @ HostError::Unreachable(_)) => {
                    (Outcome::Skipped, Some(error.to_string()), node.is_voter())
                }
                _ => {
                    if step.is_indicative {
                        self.reject(node, step);
                    }
                    let result = self.rollout.roll_back(node, step).await;
                    (Outcome::Failed, Some(format!("{cause}\n{result}")), false)
                }
            },
        };
        if stops {
            self.stop(format!("{name} could not be changed"));
        }
        let mut plan = self.plan.borrow_mut();
        plan.nodes[index].outcome = outcome;
        plan.nodes[index].problems.extend(problem);
        let left = plan
            .nodes
            .iter()
            .filter(|it| it.outcome == Outcome::Pending)
            .count();
        let result = if outcome == Outcome::Done {
            "done"
        } else {
            "NOT done"
        };
        (self.rollout.progress)(&format!("{name}: {result}, {left} to go"));
    }

    async fn carry_out(
        &self,
        node: &Node,
        step: &Step,
        has_package: &mut bool,
    ) -> Result<(), Stop> {
        let rollout = self.rollout;
        let has = |action| step.actions.contains(&action);
        let member = || new_member(&rollout.settings.topology, node);
        if has(Action::AddMember) {
            rollout
                .change_members(Change::Add(member()), true)
                .await
                .map_err(Stop::Membership)?;
        }
        if has(Action::Restart) {
            rollout.wait_until_spare(node).await?;
        }
        let recorded = rollout.entry.record(node, rollout.hosts, &rollout.source);
        if let Some(other) = recorded.await? {
            return Err(Stop::Unsafe(format!("it now has {}", other.unseen())));
        }
        if step.package.is_some() && !*has_package {
            self.install(node, step).await?;
            *has_package = true;
        }
        if !step.files.is_empty() || step.is_stale {
            self.configure(node, step).await?;
        }
        let starts = has(Action::FirstStart) || has(Action::Start) || has(Action::Restart);
        if starts {
            self.start(node, step).await?;
        }
        if has(Action::Enable) {
            on(node, "enable_unit", []).await?;
        }
        if has(Action::AddMember) {
            rollout
                .change_members(Change::Add(member()), false)
                .await
                .map_err(Stop::Membership)?;
        } else if has(Action::UpdateMember) {
            rollout
                .change_members(Change::Update(member()), false)
                .await
                .map_err(Stop::Membership)?;
        }
        if starts || step.is_reloaded {
            let voters = self.settled_voters(node);
            Box::pin(rollout.wait_until_healthy(node, step, &voters)).await?;
        }
        // A node that was left running on its old files keeps the mark that says so.
        if starts || !step.is_stale {
            let call = [&["confirm".into(), node.name().into()], &step.deleted[..]].concat();
            ask_host(node.host(), Presence::Seen, &call, None, LIMIT).await?;
        }
        Ok(())
    }

    async fn install(&self, node: &Node, step: &Step) -> Result<(), HostError> {
        let Some(package) = self.rollout.package else {
            return Ok(());
        };
        if step.keeps_package {
            on(node, "keep_package", []).await?;
        }
        let (call, file) = (["install_package", &package.digest], package.path.clone());
        let installed =
            ask_host(node.host(), Presence::Seen, &call, Some(file), UPLOAD_LIMIT).await;
        installed.map(drop)
    }

    /// Starts or restarts a node, and waits until it responds.
    async fn start(&self, node: &Node, step: &Step) -> Result<(), Stop> {
        let rollout = self.rollout;
        let responds = async || rollout.wait_until_responding(node).await;
        if step.actions.contains(&Action::FirstStart) {
            on(node, "first_start", []).await?;
            responds().await?;
            let id = node.id().get();
            self.remember(|it| _ = it.never_started.remove(&id))
                .map_err(Stop::Unsafe)?;
        } else if step.actions.contains(&Action::Restart) && node.is_voter() {
            rollout.wait_until_spare(node).await?;
            rollout.hand_over(node).await;
        }
        let restarted = on(node, "restart", []).await;
        restarted.map_err(|error| Stop::Unhealthy(error.to_string()))?;
        responds().await
    }

    async fn configure(&self, node: &Node, step: &Step) -> Result<(), HostError> {
        // The nodes of a host share files, so an interruption must leave all of them marked.
        let plan = self.pending(|it, step| it.host() == node.host() && step.is_stale);
        let stale = Vec::from_iter(plan.into_iter().map(|it| self.planned[it].0.name()));
        let mut call = vec![
            "configure".to_owned(),
            node.name().to_owned(),
            stale.join(" "),
        ];
        let files = self.rollout.files[node.name()].iter();
        for (path, file) in files.filter(|it| step.files.contains(it.0)) {
            let kind = match file.kind {
                Kind::Replace => "replace",
                Kind::Keys => "keys",
                Kind::Keep => "keep",
                Kind::New => "new",
            };
            call.extend([
                kind.into(),
                path.clone(),
                BASE64_STANDARD.encode(&file.bytes),
            ]);
        }
        ask_host(node.host(), Presence::Seen, &call, None, UPLOAD_LIMIT)
            .await
            .map(drop)
    }

    async fn expect_leader(&self, when: &str) {
        if self.rollout.cluster.wait_for_leader(SETTLE).await.is_err() {
            let warning = format!("the cluster had no leader {when}; see `banyan cluster status`");
            self.plan.borrow_mut().warnings.push(warning);
        }
    }

    /// Forms a new cluster, or gives voters that were stopped time to elect a leader.
    async fn form(&self) {
        let rollout = self.rollout;
        let topology = &rollout.settings.topology;
        let is_started = self.planned.iter().any(|it| !it.1.actions.is_empty())
            || !rollout.before.statuses.is_empty();
        if self.is_stopped() || !is_started {
            return;
        }
        if !rollout.record.borrow().forming {
            self.expect_leader("after its voters were started").await;
            return;
        }
        (rollout.progress)("forming the cluster");
        let formed = wait_for::condition(
            "forming the cluster",
            rollout.wait.min(4 * SETTLE),
            async || {
                // Only the leader can finish an interrupted attempt.
                let at = match rollout.cluster.leader().await {
                    Ok(leader) => leader.leader_endpoint,
                    Err(cause) => {
                        for voter in topology.voters() {
                            let found = rollout.cluster.status(voter.id().get()).await;
                            let found =
                                found.map_err(|cause| format!("{}: {cause}", voter.name()))?;
                            if !found.members.is_empty() {
                                return Err(cause);
                            }
                        }
                        topology.first_voter().map_or("", Node::name).to_owned()
                    }
                };
                rollout
                    .cluster
                    .client
                    .init_cluster(&at)
                    .await
                    .map_err(|error| access::reason(&error))
            },
        );
        let formed = formed.await.map_err(|it| it.to_string());
        if let Err(reason) = formed.and_then(|_| self.remember(|it| it.forming = false)) {
            self.stop(reason);
        }
    }

    /// One change promotes the new voters and demotes those that they replace.
    async fn promote(&self) {
        let (promoted, demoted) = {
            let plan = self.plan.borrow();
            let is_ready = |it: &usize| {
                plan.nodes[*it].outcome == Outcome::Done
                    && plan.nodes[*it].actions.contains(&Action::Promote)
            };
            let demoted = plan
                .unlisted
                .iter()
                .filter(|it| it.is_voter && it.outcome == Outcome::Pending);
            (
                Vec::from_iter((0..plan.nodes.len()).filter(is_ready)),
                Vec::from_iter(demoted.map(|it| it.id)),
            )
        };
        if self.is_stopped() || promoted.is_empty() && demoted.is_empty() {
            return;
        }
        (self.rollout.progress)("changing the voters");
        let change = Change::Voters(v1::ChangeVoters {
            promote_node_ids: promoted
                .iter()
                .map(|it| self.planned[*it].0.id().get())
                .collect(),
            demote_node_ids: demoted,
        });
        if let Err(cause) = self.rollout.change_members(change, false).await {
            promoted
                .into_iter()
                .for_each(|it| self.plan.borrow_mut().nodes[it].outcome = Outcome::Skipped);
            self.stop(format!("the voters were not changed: {cause}"));
        }
    }

    /// A failure is only a warning, because a removed member's machine is often gone.
    async fn disable_unit(&self, index: usize, id: u64) {
        let topology = &self.rollout.settings.topology;
        let Some(host) = self.rollout.before.vacated_host(id, topology) else {
            return;
        };
        let name = self.plan.borrow().unlisted[index].node.clone();
        if let Err(error) = ask_host(
            host,
            Presence::Unknown,
            &["disable_unit", name.as_str()],
            None,
            LIMIT,
        )
        .await
        {
            let warning = format!("banyand@{name} was not disabled on {host}: {error}");
            self.plan.borrow_mut().warnings.push(warning);
        }
    }

    async fn remove(&self, select: impl Fn(&Unlisted) -> bool) {
        let unlisted = self.plan.borrow().unlisted.len();
        for index in 0..unlisted {
            let id = {
                let old = &self.plan.borrow().unlisted[index];
                (old.outcome == Outcome::Pending && select(old)).then_some(old.id)
            };
            let Some(id) = id.filter(|_| !self.is_stopped()) else {
                continue;
            };
            let removed = self
                .rollout
                .change_members(Change::RemoveNodeId(id), false)
                .await;
            if removed.is_ok() {
                self.disable_unit(index, id).await;
            }
            let old = &mut self.plan.borrow_mut().unlisted[index];
            old.outcome = if removed.is_ok() {
                Outcome::Done
            } else {
                Outcome::Skipped
            };
            old.problems.extend(removed.err());
        }
    }
}
