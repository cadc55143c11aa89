//! Watches a node after its change, and undoes a change that made it less healthy.

use std::cell::Cell;
use std::time::{Duration, Instant};

use banyan_topology::Node;
use banyan_wire::v1::change_members_request::Change;
use banyan_wire::v1::{self, StatusResponse};
use futures::future::join_all;

use super::super::cluster::is_heard;
use super::super::health::{Verdict, View, compare};
use super::super::hosts::accepts;
use super::super::plan::{Action, Step};
use super::{Rollout, Stop, ask_if_running, on};
use crate::host::HostError;
use crate::jobs;
use crate::members::new_member;

/// A node that fails soon after its start is not healthy.
const UPTIME_MIN_MS: u64 = 3_000;
/// A node reloads its certificates within 2 s, and a link that this breaks is silent 3 s later.
const RELOAD: Duration = Duration::from_secs(5);
/// A probe that has failed for this long is not waited for.
const FAILING_MAX: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(250);
const HOST_POLL: Duration = Duration::from_secs(3);

impl Rollout<'_> {
    /// Polls the node until `judge` finds it healthy. Fails early if its process ends.
    async fn watch(
        &self,
        node: &Node,
        judge: impl AsyncFn(StatusResponse) -> Verdict,
    ) -> Result<(), Stop> {
        let (began, mut asked_host, mut worse_since) = (Instant::now(), Instant::now(), None);
        loop {
            let verdict = match self.cluster.status(node.id().get()).await {
                Ok(status) => judge(status).await,
                Err(cause) => {
                    if asked_host.elapsed() >= HOST_POLL {
                        check_runs(node).await?;
                        asked_host = Instant::now();
                    }
                    Verdict::Unsettled(cause)
                }
            };
            let (cause, since) = match verdict {
                Verdict::Healthy => return Ok(()),
                Verdict::Unsettled(cause) => (cause, None),
                Verdict::Worse(cause) => (cause, worse_since.or(Some(Instant::now()))),
            };
            worse_since = since;
            if began.elapsed() >= self.wait || since.is_some_and(|it| it.elapsed() >= FAILING_MAX) {
                return Err(Stop::Unhealthy(format!(
                    "it is not healthy after {} s: {cause}",
                    began.elapsed().as_secs()
                )));
            }
            tokio::time::sleep(POLL).await;
        }
    }

    pub(super) async fn wait_until_responding(&self, node: &Node) -> Result<(), Stop> {
        self.watch(node, async |_| Verdict::Healthy).await
    }

    /// Waits until a node is as healthy as before. A voter must also have caught up, and share its
    /// stores and keys with `voters`.
    pub(super) async fn wait_until_healthy(
        &self,
        node: &Node,
        step: &Step,
        voters: &[&Node],
    ) -> Result<(), Stop> {
        let id = node.id().get();
        let was_heard = self.before.leader.as_ref().map(|it| is_heard(it, id));
        let is_new =
            step.actions.contains(&Action::FirstStart) || step.actions.contains(&Action::AddMember);
        let must_follow = match node.is_voter() {
            true => was_heard.is_some(),
            false => was_heard == Some(true) || is_new,
        };
        let leader = self.cluster.leader().await;
        let target = leader.map_or(0, |it| it.committed_index);
        let is_unread = Cell::new(step.is_reloaded);
        if step.is_reloaded {
            tokio::time::sleep(RELOAD).await;
        }
        let has_caught_up = async |status: &StatusResponse| {
            if !is_heard(&self.cluster.leader().await?, id) {
                return Err("the leader does not hear it".to_owned());
            }
            if !is_new && node.is_voter() && status.applied_index < target {
                let applied = status.applied_index;
                return Err(format!("it has applied {applied} of {target} entries"));
            }
            if is_unread.get() {
                self.check_files(node).await?;
                is_unread.set(false);
                return Err("it has only just read its files".into());
            }
            Ok(())
        };
        self.watch(node, async |status| {
            if status.uptime_ms < UPTIME_MIN_MS {
                return Verdict::Unsettled("it has only just started".into());
            }
            if !must_follow {
                return Verdict::Healthy;
            }
            match has_caught_up(&status).await {
                Err(cause) => Verdict::Unsettled(cause),
                Ok(()) => self.compare(node, step, &status, voters).await,
            }
        })
        .await
    }

    /// Makes a node that was not restarted renew what it reports about its files and keys.
    async fn check_files(&self, node: &Node) -> Result<(), String> {
        let job = v1::RunJobRequest {
            name: "restart-check".into(),
            ..Default::default()
        };
        let ran = Box::pin(jobs::run(&self.cluster.client, node.name(), &job)).await;
        ran.map(drop)
    }

    async fn compare(
        &self,
        node: &Node,
        step: &Step,
        status: &StatusResponse,
        voters: &[&Node],
    ) -> Verdict {
        let Some(before) = self.before.of(node) else {
            return Verdict::Healthy;
        };
        let (host, http) = (self.hosts[node.name()].as_ref(), node.http_endpoint());
        let was_open = host.is_ok_and(|it| it.has_open_http_port(node));
        if was_open && !self.may_close_http && !accepts(&http).await {
            return Verdict::Worse(format!(
                "this machine no longer reaches its HTTP port {http}"
            ));
        }
        // A voter that does not respond says nothing about this node.
        let asked = voters.iter().map(|it| self.cluster.status(it.id().get()));
        let now = Vec::from_iter(join_all(asked).await.into_iter().flatten());
        let then = Vec::from_iter(voters.iter().filter_map(|it| self.before.of(it).cloned()));
        let view = |node, voters| View { node, voters };
        // After an interrupted run, what the node reported may already be the change's doing.
        let before = (!step.is_resumed).then(|| view(before, &then));
        compare(before, view(status, &now))
    }

    /// Puts the previous files and package back, and returns a sentence about the result.
    pub(super) async fn roll_back(&self, node: &Node, step: &Step) -> String {
        if step.actions.contains(&Action::FirstStart) {
            return "Correct that, and run the command again.".into();
        }
        (self.progress)(&format!("{}: unhealthy; rolling back", node.name()));
        let flag = |name: &str, is_set: bool| if is_set { name } else { "" }.to_owned();
        let flags = [
            flag("restart", !step.is_reloaded),
            flag("package", step.fallback.is_some()),
        ];
        let restored = match on(node, "roll_back", flags).await {
            Ok(version) => version.trim().to_owned(),
            Err(error) => return format!("It could not be rolled back: {error}"),
        };
        let mut members = self.before.list().iter();
        let old = members.find(|it| it.node_id == node.id().get());
        if let Some(old) = old.filter(|_| step.actions.contains(&Action::UpdateMember)) {
            let member = v1::NewMember {
                peer_endpoint: old.peer_endpoint.clone(),
                client_endpoint: old.client_endpoint.trim_start_matches("https://").into(),
                ..new_member(&self.settings.topology, node)
            };
            if let Err(cause) = self.change_members(Change::Update(member), false).await {
                return format!(
                    "Its previous configuration is back, but not its membership: {cause}"
                );
            }
        }
        let has_settled = async |it: StatusResponse| match it.uptime_ms >= UPTIME_MIN_MS {
            true => Verdict::Healthy,
            false => Verdict::Unsettled(String::new()),
        };
        let package = match restored.as_str() {
            "" if step.has_new_program => " and the new package",
            "" => "",
            _ => " and package",
        };
        match self.watch(node, has_settled).await {
            Ok(()) => format!("It runs again with its previous configuration{package}."),
            Err(_) => format!("It has its previous configuration{package}, but does not respond."),
        }
    }
}

async fn check_runs(node: &Node) -> Result<(), Stop> {
    let Err(HostError::Failed(_)) = ask_if_running(node).await else {
        return Ok(());
    };
    let log = on(node, "logs", ["6".into()]).await;
    let log = log.unwrap_or_else(|it| format!("(it cannot be read: {it})"));
    Err(Stop::Unhealthy(format!(
        "it exited. The end of its log:\n{}",
        log.trim_end()
    )))
}
